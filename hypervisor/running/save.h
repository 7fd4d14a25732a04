/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * save.h - memory files: the steps of SAVE, and what START and RESUME do with such a file.
 *
 * SAVE pauses the guest first and never resumes it. libvirt resumes only guests that it has paused
 * itself, so a complete file proves that the guest has not run since, also to a job that is sent
 * again after a crash. resource/controller/vm/saved.h has the cluster's side.
 *
 * A file name without a folder is beside the VM's first disk file. If it has none, the memory is in its
 * Ceph pool (hypervisor/storage/staging.h), or else in KEPT_SPARE_FOLDER.
 */
#ifndef HV_HYPERVISOR_RUNNING_SAVE_H
#define HV_HYPERVISOR_RUNNING_SAVE_H

#include "hypervisor/conn.h"
#include "hypervisor/job/job.h"
#include "hypervisor/storage/save_path.h"

/* ---- save_file.c. `xml` is the VM's definition. */
/* Failures are ignored, and neither Ceph nor a LUN's lock is waited for. */
void save_delete_leftover(struct job *j);
/* Deletes the staging file if the START has ended. Returns `step`. */
enum job_step save_after_start(const struct job *j, enum job_step step);
/* Restores the job's memory file, paused, on the disks of `xml`. NULL: *ret_why, which the caller frees. */
virDomainPtr save_restore(struct job *j, virConnectPtr v, const char *xml, char **ret_why);

#endif
