/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The task "untrash": an entry of the trash becomes a stopped VM. PURE.
 *
 * The VM exists from the beginning, so files that are on their way always have an owner. It goes again only
 * when all of them are back in the trash. So no step is given up: it waits for its host, unless another
 * one has the storages.
 */
#include "base/text.h"
#include "proto/message.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/task/trash.h"
#include "resource/controller/vm/ties.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"

#define TAKE UNTRASH_TAKE
#define UNDO UNTRASH_UNDO
#define END UNTRASH_END
#define START "start"

static const struct task_step steps[] = {
    {TAKE, STEP_ON_NAMED_HOST | STEP_CANCELLABLE, .next = END, .on_error = UNDO,
     .timeout_s = STEP_LONG_S},
    {UNDO, STEP_ON_NAMED_HOST, .on_error = UNDO, .timeout_s = STEP_LONG_S},
    {END, STEP_ON_NAMED_HOST, .on_error = END, .timeout_s = STEP_LONG_S},
    {START, .flags = STEP_START},
};

static Hv__TrashReturn *way_of(const struct vm *vm)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);

	return untrash_way(files);
}

const struct vm *untrash_vm_of(const struct cluster *c, const char *id)
{
	for (size_t i = 0; i < c->tasks.count; i++) {
		const struct vm *vm = c->tasks.items[i];
		const struct task_kind *kind = task_kind_find(vm->task->kind);
		_cleanup_message_ Hv__TrashReturn *back =
		    kind == &task_untrash || kind == &task_replace ? way_of(vm) : NULL;

		if (back && strcmp(back->id, id) == 0)
			return vm;
	}
	return NULL;
}

struct answer untrash_check_source(const struct cluster *c, const char *uuid)
{
	const struct vm *vm = cluster_vm(c, uuid);
	const struct task_kind *kind = vm && vm->task ? task_kind_find(vm->task->kind) : NULL;

	if (kind == &task_delete || kind == &task_snapshot || (kind && task_at(vm, "files-drop")) ||
	    (kind && task_at(vm, "change-delete")))
		return answer_no(HV_BUSY, "hvcluster op list", "VM " SUBJECT " is busy: %s",
				 vm->name, vm->task->summary);
	return answer_ok(0);
}

/* ---- snapshots */

/* *ret_rest is the name of a storage's own snapshot, with its "@". */
static const Hv__TrashMove *move_of(const Hv__TrashReturn *back, const char *path,
				    const char **ret_rest)
{
	for (size_t i = 0; i < back->n_moves; i++) {
		*ret_rest = text_after(path, back->moves[i]->from);
		if (*ret_rest && (!**ret_rest || (**ret_rest == '@' && *path != '/')))
			return back->moves[i];
	}
	return NULL;
}

/* Only saved memory may stay behind. */
static void follow_move(struct snapshot_tree *t, struct snapshot_file *f,
			const Hv__TrashReturn *back)
{
	const char *rest = NULL;
	const Hv__TrashMove *move = move_of(back, f->path, &rest);
	_cleanup_free_ char *path = move && *move->to ? hv_xasprintf("%s%s", move->to, rest) : NULL;

	if (texts_have(back->staying, back->n_staying, f->path))
		return;
	for (struct vm_snapshot *s = t->items; s && s < t->items + t->n_items; s++) {
		if (!move && s->memory == f->id)
			s->memory = s->differs = 0;
		if (move && *move->hash && s->definition == f->id)
			text_set(&s->definition_hash, move->hash);
	}
	if (path)
		text_set(&f->path, path);
	if (!move)
		snapshot_file_drop(t, f);
}

bool untrash_tree(const Hv__TrashReturn *back, struct snapshot_tree *ret)
{
	if (!snapshot_tree_decode(back->record->snapshots.data, back->record->snapshots.len, ret))
		return false;
	for (size_t i = ret->n_files; i-- > 0;)
		follow_move(ret, &ret->files[i], back);
	return snapshot_tree_valid(ret);
}

/* ---- the task */

struct answer untrash_check_entry(const struct cluster *c, const Hv__TrashReturn *back)
{
	if (untrash_vm_of(c, back->id))
		return answer_no(HV_BUSY, "hvcluster op list", "entry %s is being restored already",
				 back->id);
	return untrash_check_source(c, back->uuid);
}

static bool starts(const struct cluster *c, const Hv__VmFiles *files)
{
	return files->start && gate_open(c, GATE_WHOLE_UNDO);
}

static struct answer admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			   const void *data)
{
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(data);
	_cleanup_tree_ struct snapshot_tree tree = {0};

	if (!gate_open(c, GATE_TRASH))
		return answer_closed(gate_level(GATE_TRASH), gate_what(GATE_TRASH));
	if (!back || !*cmd->node || *cmd->other || !untrash_tree(back, &tree))
		return answer_no(HV_BAD_INPUT, NULL, "the request to bring back a VM is malformed");
	if (starts(c, data) && back->record->is_template)
		return answer_no(HV_REFUSED, SAME_WITHOUT("--start"),
				 "VM " SUBJECT " is a template, so it cannot be started",
				 back->name);
	return untrash_check_entry(c, back);
}

static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);

	task_restore_attributes(c, vm, files, back->record->attributes);
	if (local_place(c, vm))
		vm->fitness.disk_host = vm->task->named;
	return next;
}

static void taken(struct cluster *c, struct vm *vm, const Hv__TrashReturn *back)
{
	vm->task->provisional = false;
	if (!untrash_tree(back, &vm->snapshots))
		snapshot_tree_done(&vm->snapshots);
	vm->is_template = back->record->is_template && vm->intent == INTENT_STOPPED;
	if (vm->is_template)
		vm->template_id =
		    back->record->template_id ? back->record->template_id : c->now_us + c->index;
}

static bool sees_places(const struct cluster *c, const Hv__TrashReturn *back, const struct node *n)
{
	for (size_t i = 0; i < back->n_places; i++) {
		const struct storage *s = cluster_storage_of(c, back->places[i]);

		if (!s || !s->marker || local_path(c, back->places[i]) ||
		    !storage_standing_usable(storage_standing(s, n)))
			return false;
	}
	return node_reachable(n) && !n->in_transit && !n->said_goodbye;
}

/* A swap also works on the VM's present files. */
static bool can_take_over(const struct cluster *c, const struct vm *vm, const Hv__VmFiles *files,
			  const struct node *n)
{
	return !files->replacement || (files->replacement->shared && !local_place(c, vm) &&
				       !storage_lacking(c, vm, n, NULL));
}

bool untrash_outlast_host(struct cluster *c, struct vm *vm, const Hv__VmFiles *files)
{
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);
	struct vm_task *t = vm->task;
	const struct node *n;

	for (size_t i = 0; i < c->n_nodes; i++)
		if (sees_places(c, back, c->nodes[i]) && can_take_over(c, vm, files, c->nodes[i]))
			t->named = c->nodes[i]->id;
	n = cluster_node(c, t->named);
	if (!n || !n->configured)
		return false;
	if (t->flags & STEP_CANCELLABLE) { /* the others cannot fail the task */
		t->rc = HV_OK;
		free(steal_ptr(t->text));
		t->codes = 0;
	}
	return true;
}

static const char *started(struct cluster *c, struct vm *vm, enum hv_rc rc)
{
	_cleanup_free_ char *why = rc == HV_OK ? NULL : steal_ptr(vm->task->text);

	if (why)
		vm->task->text = hv_xasprintf("the VM is back, but does not run yet: %.300s", why);
	ties_return_after_start(c, vm);
	return TASK_END;
}

static const char *take_result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	_cleanup_message_ Hv__TrashReturn *back = untrash_way(files);

	if (!back)
		return TASK_END;
	if (task_at(vm, START))
		return started(c, vm, rc);
	if (rc == HV_NODE_LOST)
		return untrash_outlast_host(c, vm, files)
			   ? task_step_find(&task_untrash, vm->task->step)->name
			   : TASK_END;
	if (task_at(vm, TAKE) && rc == HV_OK) {
		taken(c, vm, back);
		ties_return(c, vm, back, starts(c, files));
	}
	return task_at(vm, END) && rc == HV_OK && starts(c, files) ? START : next;
}

const struct task_kind task_untrash = {
    .name = "untrash",
    .flags = TASK_CREATES | TASK_OWNS_DISKS,
    .data = &hv__vm_files__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .admit = admit,
    .begin = begin,
    .result = take_result,
};
