/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * snapshot_plan.h - between the snapshot tree and the task's data: snapshot_plan_*() fill in a step's
 * arguments, snapshot_record_*() enter a step's result into the tree.
 *
 * PURE. The data comes back from hosts, so it is checked before each use. False: the task has failed.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_SNAPSHOT_PLAN_H
#define HV_RESOURCE_CONTROLLER_TASK_SNAPSHOT_PLAN_H

#include "proto/snapshot.pb-c.h"
#include "resource/controller/task/task_kind.h"

#define SNAPSHOT_FORMER "before-revert"
#define SNAPSHOT_MALFORMED "a host has sent a malformed result"

/* snapshot_inspect.c */
void snapshot_plan_inspect(const struct vm *vm, Hv__SnapshotTask *d);
/* Compares the tree with the survey. With *ret_moves the definition is to be changed first. */
bool snapshot_record_survey(struct cluster *c, struct vm *vm, Hv__SnapshotTask *d, bool *ret_moves);
/* Takes the snapshots that the task deletes off the list. */
void snapshot_drop_asked(struct snapshot_tree *t, const Hv__SnapshotTask *d);
void snapshot_plan_check(const struct vm *vm, Hv__SnapshotTask *d);
bool snapshot_record_disks(struct vm *vm, const Hv__SnapshotTask *d);

/* snapshot_plan.c. Both list the new files in the tree. */
bool snapshot_plan_create(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d);
bool snapshot_plan_revert(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d);
/* Lists the state that a revert replaces as the snapshot d->former. */
void snapshot_record_former(const struct cluster *c, struct vm *vm, Hv__SnapshotTask *d);
/* The VM's definition names the new overlays now. */
bool snapshot_record_overlays(struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d);
bool snapshot_record_taken(const struct cluster *c, struct vm *vm, const Hv__SnapshotTask *d);

/* Is one of d->disks on Ceph? */
bool snapshot_has_images(const Hv__SnapshotTask *d);
/* Fails the task, and returns false. */
_printf_(3, 4) bool snapshot_fail(struct vm *vm, enum hv_rc rc, const char *fmt, ...);
void snapshot_clear_lists(Hv__SnapshotTask *d);
Hv__SnapshotDisk *snapshot_new_disk(const struct snapshot_tree *t, uint32_t base,
				    const char *overlay);

/* snapshot_cleanup.c. The overlay that the VM's snapshot task merges next, or NULL. */
const struct snapshot_file *snapshot_task_merge(const struct vm *vm);
/* For these two, false means that there is nothing to do. */
bool snapshot_plan_remove(const struct vm *vm, Hv__SnapshotTask *d);
bool snapshot_plan_merge(const struct vm *vm, Hv__SnapshotTask *d);
void snapshot_record_removed(struct vm *vm);
void snapshot_record_merged(struct cluster *c, struct vm *vm);
/*
 * A revert that attaches a disk again branches off below the file that was detached and kept. After the
 * disk's last snapshot that file becomes independent, so that the rest can be merged. NULL: none is due.
 */
const struct snapshot_file *snapshot_next_branch(const struct snapshot_tree *t);
bool snapshot_plan_separate(const struct vm *vm, Hv__SnapshotTask *d);
void snapshot_record_separated(struct vm *vm, enum hv_rc rc);
/*
 * Turns the present disks in `d` into those of a revert that has not begun. Any name beside the base
 * stands for an overlay's.
 */
void snapshot_sketch_revert(const struct snapshot_tree *t, const struct vm_snapshot *s,
			    Hv__SnapshotTask *d);

#endif
