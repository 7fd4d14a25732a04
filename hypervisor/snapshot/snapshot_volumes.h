/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot_volumes.h - the part of the snapshot steps that a storage does itself (CAN_SNAPSHOT). False: the job has failed. */
#ifndef HV_HYPERVISOR_SNAPSHOT_SNAPSHOT_VOLUMES_H
#define HV_HYPERVISOR_SNAPSHOT_SNAPSHOT_VOLUMES_H

#include "hypervisor/storage/staging.h"
#include "hypervisor/snapshot/snapshot_step.h"

/* The first of d->disks that is a file, or with `by_storage` such a volume; or NULL. */
const Hv__SnapshotDisk *snapshot_first_disk(const Hv__SnapshotTask *d, bool by_storage);
/* Do the storages of d->disks take writes? A guest is neither paused nor stopped for one that hangs. */
bool snapshot_volumes_probe(struct step *s, const Hv__SnapshotTask *d);
/* A revert discards the present state of the VM, but not that of an image which it has given up. */
bool snapshot_volumes_check_detached(struct step *s, const Hv__SnapshotTask *d);
/* Takes the storages' snapshots of d->disks anew, side by side. Blocks, but not for long if the VM runs. */
bool snapshot_volumes_take(struct step *s, const Hv__SnapshotTask *d);

/* The next functions use step.state, and are called until they return JOB_DONE. */
enum job_step snapshot_volumes_store_memory(struct step *s);
/* Removes those of d->files that have no path. */
enum job_step snapshot_volumes_remove(struct step *s);

#endif
