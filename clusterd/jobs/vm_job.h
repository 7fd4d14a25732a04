/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_job.h - parts of a job for hypervisord that follow from the state. */
#ifndef HV_CLUSTERD_JOBS_VM_JOB_H
#define HV_CLUSTERD_JOBS_VM_JOB_H

#include "proto/hypervisor.pb-c.h"
#include "resource/state/cluster.h"

/* Sets how long the job may take in all, and how long without progress. */
void vm_job_limits(const struct cluster *c, const struct operation *op, Hv__HvJob *job);
/* For a start: names the VM's last host, if its latest firmware state may be only there. Borrows. */
void vm_job_last_host(const struct cluster *c, const struct vm *vm, Hv__HvJob *job);
/* The same for a step on `host`, which may copy the state of a stopped VM or of a clone's original. */
void vm_job_source_host(const struct cluster *c, const struct vm *vm, hv_node_id host,
			Hv__HvJob *job);
/*
 * For a stop: may a paused copy on `host` run, so that its guest can shut down? Not the copy of a
 * migration (I1), nor one whose memory is being written to a file or has come from one.
 */
bool vm_job_may_resume(const struct vm *vm, hv_node_id host);

typedef bool vm_xml_fn(const struct vm *vm, char **ret, size_t *ret_len, char **ret_why);
/* NULL: the operation is no step of a task. The result borrows from the state. */
Hv__HvTask *vm_job_task(const struct cluster *c, const struct operation *op, vm_xml_fn *xml);
void vm_job_task_freep(Hv__HvTask **task);

#endif
