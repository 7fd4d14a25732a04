/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore.h - what the tasks "restore" and "replace" have in common. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_TASK_RESTORE_H
#define HV_RESOURCE_CONTROLLER_TASK_RESTORE_H

#include "proto/vmfiles.pb-c.h"
#include "resource/state/cluster_priv.h"

/* Is one of the new folders on a local storage? */
bool restore_makes_local_files(const struct cluster *c, const Hv__VmFiles *files);
/* The VM has the new files. It keeps their run, so that a repeated `backups restore` leaves it alone. */
void restore_note_run(const struct cluster *c, struct vm *vm, const Hv__VmFiles *files);
/* Call with the result of each step. */
void restore_note_result(struct cluster *c, const struct vm *vm, const Hv__VmFiles *files,
			 enum hv_rc rc);
/* VmInfo.restore_run, on the heap. */
char *restore_run_of(const struct vm *vm);

#endif
