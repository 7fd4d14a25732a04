/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms_backup.h - backups in the simulator (option --backups): jobs that are due every few seconds,
 * and commands. A step may fail, give way or lose its answer, and ends with its hypervisord.
 *
 * B1: no two steps work on one VM's repository.
 * B2: no point is made of a stopped VM that the cluster ran while it was read.
 * B3: each entry does to the VMs what it would do without the backups in progress.
 * B4: when all is healed, no VM that can be read still waits for a job, no copy waits, and no
 *     target waits for the configuration. L2 covers the runs. At all times, a job's copy or its
 *     verification is cancelled when the VM's backup could begin.
 * B5: a host runs one test boot at most, in memory that no VM has, and none while a VM comes there.
 * B6: no points expire while the cluster has their VM.
 * B7: a slice of a verification takes no place that a due backup could have.
 */
#ifndef HV_TESTS_SIM_VMS_BACKUP_H
#define HV_TESTS_SIM_VMS_BACKUP_H

#include "resource/brain.h"

struct backup_run;
struct sim;
struct host;
struct mind;

void vms_backup_setup(struct sim *s);
void vms_backup_ask(struct sim *s);
/* HV_OK: the step is at work. Any other code is its result. */
enum hv_rc vms_backup_step(struct mind *m, const struct operation *op);
void vms_backup_cancel(struct sim *s, const struct host *h, hv_op_id op);
void vms_backup_writers_end(struct sim *s, const struct host *h);
/* The cluster has let the VM run. */
void vms_backup_written(struct sim *s, int k);
/* Valid until the next call. */
Hv__StepResult *vms_backup_result(struct mind *m, const struct operation *op);
/* Before and after an entry is applied. */
void vms_backup_before(struct mind *m, uint64_t index, const Hv__Event *ev);
void vms_backup_after(struct mind *m, uint64_t index);
const char *vms_backup_wrong(const struct cluster *c, char *buf, size_t size);

/* ---- vms_backup_room.c */
/* Fills `room` of the result, by the number `n`. `run` may be NULL. */
void vms_backup_add_room(const struct backup_run *run, uint64_t n, Hv__BackupResult *r);
void vms_backup_check_slices(struct mind *m, uint64_t index);

#endif
