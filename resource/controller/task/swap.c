/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/swap.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"

#define AS_NEW_VM SAME_WITHOUT("--swap") ", for a new VM"

/* ---- snapshots */

static const char *target_of(const Hv__TrashMove *move)
{
	return *move->to ? move->to : move->from;
}

static char *add_layers(struct snapshot_tree *t, const Hv__TrashReturn *back)
{
	for (size_t i = 0; i < back->n_moves; i++) {
		const Hv__TrashMove *move = back->moves[i];
		const struct snapshot_file *base = snapshot_file_find(t, move->lies_on);

		if (!*move->lies_on)
			continue;
		if (!base || !base->format || base->top)
			return hv_xasprintf("its base %.300s is no snapshot of the VM any more",
					    move->lies_on);
		if (t->n_files == SNAPSHOT_FILES_MAX || snapshot_file_find(t, target_of(move)))
			return hv_xstrdup("the VM's snapshots have no room for its files");
		snapshot_file_add(t, target_of(move), move->format, base->id)->created = true;
	}
	return NULL;
}

static char *drop_layers(struct snapshot_tree *t, const char *top, Hv__Replacement *lower)
{
	struct snapshot_file *f = snapshot_file_find(t, top);

	if (!f || !f->top)
		return NULL;
	f->top = f->attached = false;
	if (!snapshot_file_removable(t, f))
		return hv_xasprintf("the VM's snapshots need %.300s", top);
	for (bool is_top = true; f && snapshot_file_removable(t, f); is_top = false) {
		uint32_t backing = f->backing;

		if (lower && !is_top)
			MESSAGE_APPEND(lower, old_files, hv_xstrdup(f->path));
		snapshot_file_drop(t, f);
		f = backing ? snapshot_file_get(t, backing) : NULL;
	}
	return NULL;
}

/* Without the entry's word: the snapshot that the returning disks lie on. */
static void choose_current(struct snapshot_tree *t, const Hv__TrashReturn *back)
{
	const struct vm_snapshot *s = snapshot_find(t, back->record->current_snapshot);

	for (size_t i = 0; !s && i < back->n_moves; i++) {
		const struct snapshot_file *base = snapshot_file_find(t, back->moves[i]->lies_on);

		s = base ? snapshot_of_file(t, base->id) : NULL;
	}
	if (s)
		snapshot_set_current(t, s->name);
}

static char *branch(struct snapshot_tree *t, const Hv__TrashReturn *back, const Hv__Replacement *r,
		    Hv__Replacement *lower)
{
	char *why = add_layers(t, back);

	for (size_t i = 0; !why && i < t->n_files; i++) {
		struct snapshot_file *f = &t->files[i];

		f->attached = texts_have(back->disks, back->n_disks, f->path);
		f->top |= f->attached;
		f->loose &= !f->attached;
	}
	for (size_t i = 0; !why && i < r->n_old_files; i++)
		why = drop_layers(t, r->old_files[i], lower);
	choose_current(t, back);
	return why;
}

/* A storage's own snapshots go to the trash with their volume. */
static char *splits_volume(const struct snapshot_tree *t, const Hv__TrashReturn *back,
			   const Hv__Replacement *r)
{
	for (size_t i = 0; i < t->n_files; i++) {
		const char *path = t->files[i].path, *at = *path == '/' ? NULL : strchr(path, '@');
		_cleanup_free_ char *volume = at ? hv_xstrndup(path, (size_t)(at - path)) : NULL;

		if (volume && texts_have(r->old_files, r->n_old_files, volume) &&
		    !swap_exchanges_snapshots(back))
			return hv_xasprintf(
			    "the snapshots of %.300s would be lost: delete them first", volume);
	}
	return NULL;
}

static char *writes_to_base(const struct snapshot_tree *t, const Hv__TrashReturn *back)
{
	for (size_t i = 0; i < back->n_disks; i++) {
		const struct snapshot_file *f = snapshot_file_find(t, back->disks[i]);

		if (f && !f->top)
			return hv_xasprintf("its disk %.300s is part of a snapshot now", f->path);
	}
	return NULL;
}

char *swap_tree(const struct vm *vm, const Hv__VmFiles *files, struct snapshot_tree *ret,
		Hv__Replacement *lower)
{
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);
	char *why;

	if (!back)
		return hv_xstrdup("the request is malformed");
	why = splits_volume(&vm->snapshots, back, files->replacement);
	if (!why)
		why = writes_to_base(&vm->snapshots, back);
	if (why)
		return why;
	if (swap_exchanges_snapshots(back))
		return untrash_tree(back, ret) ? NULL : hv_xstrdup("its snapshots are damaged");
	*ret = snapshot_tree_copy(&vm->snapshots);
	why = branch(ret, back, files->replacement, lower);
	return why || snapshot_tree_valid(ret) ? why : hv_xstrdup("its description is damaged");
}

/* ---- the task */

/* One host has to see the files of both states. */
static struct answer check_host(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct node *home =
	    local_place(c, vm) ? cluster_node(c, fitness_disk_host(vm)) : NULL;
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster vm migrate %s %s", vm->name, n->name);

	if (!home || home == n)
		return answer_ok(0);
	return answer_no(HV_REFUSED, hint,
			 "the entry is on %s, and the disks of VM " SUBJECT " are on %s", n->name,
			 vm->name, home->name);
}

struct answer swap_admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			 const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);
	_cleanup_tree_ struct snapshot_tree tree = {0};
	_cleanup_free_ char *why = NULL;
	struct answer a;

	if (!gate_open(c, GATE_WHOLE_UNDO))
		return answer_closed(gate_level(GATE_WHOLE_UNDO), gate_what(GATE_WHOLE_UNDO));
	if (!back || files->backup || files->instant || !*cmd->node || *back->new_uuid ||
	    strcmp(back->uuid, vm->uuid) != 0)
		return answer_no(HV_BAD_INPUT, NULL, "the request to swap a state is malformed");
	if (vm->is_template)
		return answer_no(HV_REFUSED, AS_NEW_VM,
				 "VM " SUBJECT " is a template, whose disks do not change",
				 vm->name);
	if (!task_trashes(c, cmd) && files->replacement->n_old_files)
		return answer_no(HV_REFUSED, "hvcluster settings set trash_days 3",
				 "the trash is off, so the present state of VM " SUBJECT
				 " would be lost",
				 vm->name);
	why = swap_tree(vm, files, &tree, NULL);
	if (why)
		return answer_no(HV_REFUSED, AS_NEW_VM,
				 "entry %s cannot go back into VM " SUBJECT ", because %s",
				 back->id, vm->name, why);
	a = check_host(c, vm, cluster_node_by_name(c, cmd->node));
	return a.rc == HV_OK ? untrash_check_entry(c, back) : a;
}

void swap_switched(struct cluster *c, struct vm *vm, const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);
	_cleanup_free_ char *cause = hv_xasprintf("entry %s of the trash", back->id);
	struct snapshot_tree tree = {0};
	_cleanup_free_ char *why = swap_tree(vm, files, &tree, NULL);

	/* The snapshots have not changed since swap_admit(), and no step changes the data. */
	if (why)
		snapshot_tree_done(&tree);
	snapshot_tree_done(&vm->snapshots);
	vm->snapshots = tree;
	for (size_t i = 0; i < back->n_moves; i++)
		vm->snapshots.half_reverted |= back->moves[i]->overwrites;
	if (local_place(c, vm))
		vm->fitness.disk_host = vm->task->named;
	if (!files->replacement->keeps_disks)
		overlay_settled(vm);
	journal(c, SEV_NOTICE, "vm", vm->name, "disks", "swapped", cause);
}
