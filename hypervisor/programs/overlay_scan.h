/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * overlay_scan.h - finds overlays of disks: qcow2 files that name a disk as their base (backing
 * file). An external snapshot makes one, and the VM writes to it from then on.
 *
 * A base is recognised by what it is (device and inode), not by how it is spelled. Reading may hang
 * as long as the storage does: this runs in storage-probe, a process of its own.
 */
#ifndef HV_HYPERVISOR_PROGRAMS_OVERLAY_SCAN_H
#define HV_HYPERVISOR_PROGRAMS_OVERLAY_SCAN_H

#include "base/base.h"

#include <stdio.h>

/*
 * Looks at each of `places` (a folder: at each file in it; a file: at its bases, too), and prints a
 * line for every overlay that lies on one of `disks`, or on another such overlay:
 *
 *   WRITTEN CREATED BASE-WRITTEN HAS-DATA BASE-IS-DEVICE <tab> PATH <tab> BASE
 *
 * Times are microseconds since 1970 by the clock of the storage; CREATED is 0 where the file system
 * does not tell. BASE is the disk as it was given, or the PATH of the overlay below. False: a place
 * cannot be looked at, and `out` has the reason instead. Files come before folders in `places`.
 */
bool overlay_scan(char *const *disks, size_t n_disks, char *const *places, size_t n_places,
		  FILE *out);

#endif
