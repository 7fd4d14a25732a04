/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshot_review.h - the last step of a task that has detached a disk, or has failed in a snapshot's
 * step: compares the VM's snapshot tree with its files.
 *
 * PURE. A difference is told in the task's answer and as an event. The tree and the task's outcome
 * stay as they are, because only `vm snapshot-merge` may give up what the files lack.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_SNAPSHOT_REVIEW_H
#define HV_RESOURCE_CONTROLLER_TASK_SNAPSHOT_REVIEW_H

#include "resource/controller/task/task_kind.h"

#define REVIEW "snapshot-review"
/* For the kind's table. */
#define REVIEW_STEP                                                                                \
	{REVIEW, STEP_YIELDS, .on_interrupt = TASK_END, .timeout_s = 30, .optional = true}

/* In place of TASK_END. Returns REVIEW if one is due, and then has replaced the task's data. */
const char *snapshot_review_begin(const struct cluster *c, struct vm *vm);
/* Returns TASK_END. */
const char *snapshot_review_result(struct cluster *c, struct vm *vm, enum hv_rc rc);

#endif
