/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans and records the removals and merges of a snapshot task. The tree does not change between the two. */
#include "resource/controller/task/snapshot_plan.h"

#include "proto/message.h"
#include "resource/state/journal.h"

bool snapshot_plan_remove(const struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_tree *t = &vm->snapshots;

	snapshot_clear_lists(d);
	for (size_t i = 0; i < t->n_files; i++)
		if (snapshot_file_removable(t, &t->files[i]))
			MESSAGE_APPEND(d, files, hv_xstrdup(t->files[i].path));
	return d->n_files;
}

/* Ascending: a backing file that becomes removable here is left for the next round. */
void snapshot_record_removed(struct vm *vm)
{
	struct snapshot_tree *t = &vm->snapshots;

	for (size_t i = 0; i < t->n_files;) {
		if (snapshot_file_removable(t, &t->files[i]))
			snapshot_file_drop(t, &t->files[i]);
		else
			i++;
	}
}

/*
 * After a failed snapshot QEMU writes to the files below the new overlays. An unfinished merge would
 * take those for files that nobody writes to, so the new overlays go first.
 */
const struct snapshot_file *snapshot_task_merge(const struct vm *vm)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);
	const struct snapshot_tree *t = &vm->snapshots;
	bool undoes = d->compares && d->action == HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE;

	for (size_t i = t->n_files; undoes && i-- > 0;)
		if (t->files[i].attached && snapshot_file_mergeable(t, &t->files[i]))
			return &t->files[i];
	return snapshot_next_merge(t);
}

bool snapshot_plan_merge(const struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_tree *t = &vm->snapshots;
	const struct snapshot_file *overlay = snapshot_task_merge(vm);

	if (!overlay)
		return false;
	snapshot_clear_lists(d);
	MESSAGE_APPEND(d, disks, snapshot_new_disk(t, overlay->backing, overlay->path));
	for (size_t i = 0; i < t->n_files; i++)
		if (t->files[i].backing == overlay->id)
			MESSAGE_APPEND(d, files, hv_xstrdup(t->files[i].path));
	return true;
}

void snapshot_record_merged(struct cluster *c, struct vm *vm)
{
	struct snapshot_tree *t = &vm->snapshots;
	const struct snapshot_file *overlay = snapshot_task_merge(vm);

	if (!overlay)
		return;
	if (overlay->loose) {
		const char *base = snapshot_file_get(t, overlay->backing)->path;

		journal(c, SEV_NOTICE, "vm", vm->name, "detached disk", "merged", base);
		task_note(vm, "the detached disk %s is %s now", overlay->path, base);
	}
	snapshot_merged(t, snapshot_file_get(t, overlay->id));
}

/* ---- detached branches */

/* Is the disk free of snapshots, and kept from being one file only by its branches? */
static bool is_only_branched(const struct snapshot_tree *t, uint32_t root)
{
	size_t tops = 0;

	for (const struct snapshot_file *f = t->files; f < t->files + t->n_files; f++) {
		if (snapshot_file_root(t, f->id) != root)
			continue;
		if (snapshot_of_file(t, f->id) || (f->top && !f->attached && !f->loose) ||
		    (f->backing && snapshot_file_get(t, f->backing)->top))
			return false;
		tops += f->top;
	}
	return tops > 1;
}

const struct snapshot_file *snapshot_next_branch(const struct snapshot_tree *t)
{
	for (size_t i = 0; i < t->n_files; i++) {
		const struct snapshot_file *f = &t->files[i];

		if (f->top && !f->attached && f->backing &&
		    is_only_branched(t, snapshot_file_root(t, f->id)))
			return f;
	}
	return NULL;
}

bool snapshot_plan_separate(const struct vm *vm, Hv__SnapshotTask *d)
{
	const struct snapshot_file *branch = snapshot_next_branch(&vm->snapshots);

	if (!branch)
		return false;
	snapshot_clear_lists(d);
	MESSAGE_APPEND(d, disks, snapshot_new_disk(&vm->snapshots, branch->backing, branch->path));
	return true;
}

void snapshot_record_separated(struct vm *vm, enum hv_rc rc)
{
	struct snapshot_tree *t = &vm->snapshots;
	const struct snapshot_file *branch = snapshot_next_branch(t);

	if (!branch)
		return;
	if (rc == HV_OK) {
		task_note(vm, "the detached disk %s is kept, as a file of its own", branch->path);
		snapshot_file_drop(t, snapshot_file_get(t, branch->id));
		return;
	}
	task_note(vm, "nothing is merged into %s, because the detached disk %s lies on it and %s",
		  snapshot_file_get(t, branch->backing)->path, branch->path,
		  rc == HV_REFUSED ? "something else needs these files"
				   : "could not be copied: see 'hvcluster op list --all'");
	snapshot_file_get(t, branch->id)->loose = false;
}
