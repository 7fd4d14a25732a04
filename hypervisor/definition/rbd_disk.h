/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_disk.h - reads and writes the <source> of a disk on Ceph. */
#ifndef HV_HYPERVISOR_DEFINITION_RBD_DISK_H
#define HV_HYPERVISOR_DEFINITION_RBD_DISK_H

#include "hypervisor/definition/kept.h"
#include "proto/ceph.pb-c.h"
#include "proto/rbd_source.h"

/* The image as the XML has it, without a key. The caller frees. NULL: the disk is not on Ceph. */
Hv__RbdImage *rbd_disk_read(xmlNodePtr disk);
/* Sets the monitors, and the user if the way names its secret by usage. */
void rbd_disk_set_way(xmlNodePtr disk, const Hv__RbdImage *way);
/* Puts the disk on a raw image in the storage with this place and source. */
void rbd_disk_write(xmlNodePtr disk, const char *place, const char *source, const char *name);

#endif
