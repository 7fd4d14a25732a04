/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * checkpoint.h - how far a restore has written a disk, so that a repeated step goes on there, on any host.
 *
 * A checkpoint is a small file (storage/small_file.h) beside the new volume, and is saved only after a
 * flush. Later segments may be written in part, and are written again. Chunks of zeros are never
 * written, so those still read as zeros. A checkpoint that does not match in every respect is ignored.
 *
 * A file has one, at first empty, until all files are whole. So a host that has died in the step can tell
 * later that its local files are not those which another host has finished.
 */
#ifndef HV_HYPERVISOR_VM_BACKUP_CHECKPOINT_H
#define HV_HYPERVISOR_VM_BACKUP_CHECKPOINT_H

#include "proto/vmbackup.pb-c.h"
#include "storage/volume.h"

/* Not hidden, so a release without checkpoints deletes it together with the disk. */
#define CHECKPOINT_NAME "checkpoint"

struct checkpoint {
	size_t next;	      /* the segments before this one are durable */
	uint64_t taken_bytes; /* of the storage, as far as is known */
	Hv__Salvage *report;  /* of those segments, on the heap; NULL: none */
};

/* Zeros: the disk begins again, and what an earlier run has left of it is removed. */
struct checkpoint checkpoint_resume(const Hv__BackupRun *run, const Hv__BasisDisk *d,
				    struct volume v);
/* Before the volume is made. */
void checkpoint_begin(struct volume v);
void checkpoint_save(const Hv__BackupRun *run, const Hv__BasisDisk *d, struct volume v, size_t next,
		     const Hv__Salvage *report);
void checkpoint_delete(struct volume v);
/* An empty one does not count. */
bool checkpoint_exists(struct volume v);
/* Deletes the visible files in the folder, except for checkpoints and their disks. */
void checkpoint_clear_others(const char *folder);

#endif
