/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/trash.h"

#include "proto/removed_disk.h"
#include "resource/state/level.h"
#include "resource/state/setting.h"

bool task_trashes(const struct cluster *c, const Hv__VmTask *cmd)
{
	return cluster_trash_days(c) && !cmd->purge;
}

bool task_fills_trash(const struct task_kind *kind, const void *data)
{
	if (kind == &task_snapshot)
		return ((const Hv__SnapshotTask *)data)->action ==
		       HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT;
	if (kind == &task_replace || kind == &task_fill)
		return ((const Hv__VmFiles *)data)->replacement;
	return kind == &task_delete || (kind == &task_change && change_removed_disk(data));
}

/* The first gives way if both do not fit. It may be NULL. */
static char *joined(const char *first, const char *second)
{
	size_t room = HV_TEXT_MAX - strlen("; "), len = strlen(second);
	_cleanup_free_ char *cut = hv_xstrndup(first ? first : "", len < room ? room - len : 0);

	return hv_xasprintf("%s%s%s", cut, *cut ? "; " : "", second);
}

void trash_take_remark(const struct cluster *c, struct vm *vm, const char *remark)
{
	struct vm_task *t = vm->task;
	_cleanup_free_ char *former = NULL;

	if (!remark || !*remark || !gate_open(c, GATE_TRASH) ||
	    (t->trash_text && text_mentions(t->trash_text, remark)))
		return;
	former = t->trash_text;
	t->trash_text = joined(former && !text_mentions(remark, former) ? former : NULL, remark);
}

/* The steps of the other tasks name what they delete. */
static bool replaces_state(const struct vm *vm)
{
	const struct task_kind *kind = task_kind_find(vm->task->kind);
	_cleanup_task_data_ void *data = NULL;

	if (!vm->task->data || vm->task->data->missing ||
	    (kind != &task_snapshot && kind != &task_replace && kind != &task_fill))
		return false;
	data = task_data(vm, kind->data);
	return task_fills_trash(kind, data);
}

void trash_end_answer(const struct cluster *c, struct vm *vm)
{
	struct vm_task *t = vm->task;
	_cleanup_free_ char *text = NULL;

	if (!t->rc && !t->trashes && cluster_trash_days(c) && replaces_state(vm))
		trash_take_remark(c, vm, "the former state is deleted, and not in the trash");
	if (!t->trash_text)
		return;
	text = t->text;
	t->text = joined(text, t->trash_text);
}
