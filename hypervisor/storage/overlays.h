/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * overlays.h - the disks of a VM whose host died are looked at before its start: a snapshot that
 * was taken in the host's last seconds is known to nobody, and what the guest has written since is
 * in its overlay.
 *
 *   job.find_overlays   finds overlays on the VM's disks. If there are any, nothing is started: the
 *                       job ends with HV_HELD and job.found, and the cluster decides.
 *   job.overlays        what was decided: these are put on the disks at the bottom of their chains.
 *
 * Looked for are the folders of the VM's own disks; for a disk that is a device job.places.
 */
#ifndef HV_HYPERVISOR_STORAGE_OVERLAYS_H
#define HV_HYPERVISOR_STORAGE_OVERLAYS_H

#include "hypervisor/job/job.h"

#define OVERLAYS_LOOK_MS 30000

/* Called on a worker. False: the job is finished. */
bool overlays_settle(struct job *j);

#endif
