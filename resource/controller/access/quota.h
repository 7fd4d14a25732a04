/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * quota.h - what projects use, and the refusal of growth above a quota (doc/internals/rights.md).
 *
 * PURE. A VM counts with the largest of what it has, what waits for its next start, and what its task
 * has reserved. A task reserves when its command is accepted, and again when a host has found that
 * it needs more. Hosts measure the disks in the task's own steps (hypervisor/task/measure.c), before
 * the VM gets them, so a wrong size in a command gains nothing.
 *
 * Only the commands VmAdd, VmTask and VmBackup are judged. So what the cluster begins by itself, or for
 * a replica, never meets a quota. Nor does a job: a quota must not end a VM's backups.
 */
#ifndef HV_RESOURCE_CONTROLLER_ACCESS_QUOTA_H
#define HV_RESOURCE_CONTROLLER_ACCESS_QUOTA_H

#include "resource/controller/answer.h"

void quota_add_use(const struct cluster *c, const struct vm *vm, struct project_amounts *sum);
struct project_amounts quota_use(const struct cluster *c, const struct project *p);
bool quota_knows_snapshots(const struct vm *vm);

struct answer quota_check(const struct cluster *c, const Hv__Command *cmd);
/* The warning for a command whose new VM will lose its devices (vm_devices.h), or NULL. The caller frees. */
char *quota_devices_warning(const struct cluster *c, const Hv__Command *cmd);
/* The command was accepted. */
void quota_reserve(struct cluster *c, const Hv__Command *cmd);
/* Takes the sizes that a step has found. Returns why the step must fail, or NULL; the caller frees. */
char *quota_step_done(const struct cluster *c, struct vm *vm, const Hv__StepResult *r);
/* After a change of the VM's project, or a measurement. `disks` may be NULL. */
void quota_set_disks(struct vm *vm, const Hv__DiskTotal *disks);
void quota_set_snapshots(const struct cluster *c, struct vm *vm, const Hv__DiskTotal *disks);
/* For a host: the files that count as snapshot data; without `all` those not yet measured. As texts_set(). */
void quota_snapshot_files(const struct cluster *c, const struct vm *vm, bool all, char ***ret,
			  size_t *ret_count);

#endif
