/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backups restore: sends the list of VMs to the cluster, and reads it back. */
#include "cli/backups/restore_many.h"

#include "base/text.h"
#include "cli/await.h"
#include "cli/dry_run.h"
#include "proto/message.h"
#include "resource/state/restore_list.h"

#define LOOK "hvcluster op list"
#define PAGE_BYTES (HV_EVENT_MAX - 8192)

/* ---- reading */

enum hv_rc many_ask_runs(struct cli *cli, Hv__RestoreListResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *status = NULL, *r = NULL;
	Hv__RestoreListRequest query = HV__RESTORE_LIST_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_STATUS, &status);

	if (rc != HV_OK || status->status->feature < gate_level(GATE_RESTORE_LIST))
		return rc;
	request.body_case = HV__CONTROL_REQUEST__BODY_RESTORE_LIST;
	request.restore_list = &query;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_RESTORE_LIST, &r);
	if (rc == HV_OK)
		*ret = steal_ptr(r->restore_list);
	return rc;
}

/* The first page's index and operation count, since its items may change while later ones are read. */
enum hv_rc many_ask_items(struct await *a, uint64_t op, uint64_t changed_after,
			  Hv__RestoreListResponse **ret)
{
	_cleanup_message_ Hv__RestoreListResponse *all = NULL;
	Hv__RestoreListRequest query = HV__RESTORE_LIST_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_RESTORE_LIST;
	request.restore_list = &query;
	query.op = op;
	query.changed_after = changed_after;
	if (!cli_await(a, &request))
		return await_fail(a, "the restore has not ended, and goes on");
	all = steal_ptr(a->answer->restore_list);
	if (!all->op)
		return cli_fail(a->cli, HV_PROTOCOL, LOOK, "clusterd's answer has no operation");
	while (all->more && all->n_items) {
		Hv__RestoreListResponse *page;

		query.after = all->items[all->n_items - 1]->item->uuid;
		if (!await_look(a, &request, 0))
			return await_fail_look(a);
		page = a->answer->restore_list;
		for (size_t i = 0; i < page->n_items; i++)
			MESSAGE_APPEND(all, items, page->items[i]);
		all->more = page->more;
		page->n_items = 0;
	}
	*ret = steal_ptr(all);
	return HV_OK;
}

enum hv_rc many_find_recovery(struct many *m, bool *ret_complete)
{
	_cleanup_message_ Hv__RestoreListResponse *list = NULL;
	enum hv_rc rc = many_ask_runs(m->cli, &list);

	*ret_complete = false;
	for (size_t i = 0; list && i < list->n_runs; i++) {
		if (!list->runs[i]->recovery)
			continue;
		text_set(&m->run, list->runs[i]->run);
		m->op = list->runs[i]->op;
		m->recovery = true;
		*ret_complete = list->runs[i]->complete;
	}
	return rc;
}

/* ---- sending */

static enum hv_rc send_page(struct many *m, Hv__BackupRestore *page)
{
	const struct request_words words = {"the restore", "begun", LOOK, NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc;

	message_set(&page->run, m->run);
	page->op = m->op;
	page->recovery = m->recovery;
	page->since_index = m->since_index;
	command.body_case = HV__COMMAND__BODY_BACKUP_RESTORE;
	command.backup_restore = page;
	rc = cli_send(m->cli, &command, &words, &response);
	if (response)
		m->op = response->command->op;
	return rc;
}

enum hv_rc many_begin_recovery(struct many *m)
{
	_cleanup_message_ Hv__BackupRestore *page = MESSAGE_NEW(backup_restore);
	enum hv_rc rc = lookup_gate(m->cli, GATE_RESTORE_LIST);
	bool complete;

	m->recovery = true;
	m->op = 0;
	if (rc == HV_OK)
		rc = send_page(m, page);
	return rc == HV_OK ? many_find_recovery(m, &complete) : rc;
}

/* NULL: the VM has failed. */
static Hv__VmTask *task_of(struct many *m, struct many_vm *vm)
{
	_cleanup_message_ Hv__VmTask *task = NULL;
	struct many_turn turn;

	m->cli->task_held = &task;
	many_turn_begin(m, vm, &turn);
	many_turn_end(m, vm, &turn, restore_send(m->cli, &vm->restore));
	m->cli->task_held = NULL;
	if (task && hv__vm_task__get_packed_size(task) > PAGE_BYTES)
		many_end(vm, HV_TOO_LARGE, "its definition is too large");
	return vm->rc == HV_OK ? steal_ptr(task) : NULL;
}

static Hv__RestoreItem *item_of(const struct many_vm *vm, bool has_task)
{
	Hv__RestoreItem *item = MESSAGE_NEW(restore_item);

	message_set(&item->name, vm->name);
	message_set(&item->uuid, vm->uuid);
	if (vm->stage == MANY_OVER) {
		item->rc = vm->runs ? HV_OK : vm->rc;
		item->replaces = item->rc && vm->replaces;
		item->text = hv_xstrndup(vm->remark ? vm->remark : "", HV_TEXT_MAX - 1);
		hv_text_flatten(item->text);
		return item;
	}
	if (has_task) {
		message_set(&item->target, vm->target);
		message_set(&item->point, vm->point);
		item->point_wall_ms = vm->point_wall_ms;
		item->bytes = vm->bytes;
	}
	message_set(&item->host, vm->host ? vm->host : "");
	message_set(&item->after, vm->after ? vm->after : "");
	item->replaces = has_task ? vm->replaces : vm->stage == MANY_RESTORING;
	item->as_template = vm->as_template;
	item->start = vm->wants_start;
	item->ran_here = vm->restore.runs_here;
	return item;
}

/* Takes the tasks of the VMs from *next on, as far as they fit. A target may hold any name. */
static Hv__BackupRestore *fill_page(const struct many *m, Hv__VmTask **tasks, size_t *next)
{
	_cleanup_message_ Hv__RestoreTasks *taken = MESSAGE_NEW(restore_tasks);
	Hv__BackupRestore *page = MESSAGE_NEW(backup_restore);
	size_t bytes = 0, i;

	for (i = *next; i < m->n_vms && page->n_items < RESTORE_PAGE_ITEMS; i++) {
		_cleanup_message_ Hv__RestoreItem *item = item_of(m->vms[i], tasks[i]);

		if (m->vms[i]->skipped || !hv_name_valid(item->name) || !hv_uuid_valid(item->uuid))
			continue;
		bytes += hv__restore_item__get_packed_size(item) +
			 (tasks[i] ? hv__vm_task__get_packed_size(tasks[i]) : 0);
		if (bytes > PAGE_BYTES && page->n_items)
			break;
		MESSAGE_APPEND(page, items, steal_ptr(item));
		if (tasks[i])
			MESSAGE_APPEND(taken, tasks, steal_ptr(tasks[i]));
	}
	*next = i;
	page->tasks = message_pack(&taken->base);
	page->last = i == m->n_vms;
	page->parallel = (uint32_t)many_parallel(m);
	page->bytes_per_s = m->shared.bytes_per_s / page->parallel;
	page->off = hv_xstrndup(m->typed.off ? m->typed.off : "", HV_TEXT_MAX - 1);
	hv_text_flatten(page->off);
	return page;
}

/* All tasks are made first, because that asks the hosts, and the cluster waits for each next page. */
enum hv_rc many_send(struct many *m)
{
	_cleanup_free_ Hv__VmTask **tasks = hv_xcalloc(m->n_vms + 1, sizeof(*tasks));
	size_t next = 0;
	enum hv_rc rc;

	for (size_t i = 0; i < m->n_vms; i++)
		if (m->vms[i]->stage == MANY_PLANNED)
			tasks[i] = task_of(m, m->vms[i]);
	if (!m->recovery)
		m->op = 0; /* if it has ended since the plan, a new one does the rest */
	do {
		_cleanup_message_ Hv__BackupRestore *page = fill_page(m, tasks, &next);

		rc = send_page(m, page);
	} while (rc == HV_OK && next < m->n_vms);
	for (size_t i = 0; i < m->n_vms; i++)
		message_freep(&tasks[i]);
	return rc;
}

/* The cluster admits each task and each start of the list like an administrator's. */
void many_hold(struct many *m)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;

	for (size_t i = 0; i < m->n_vms; i++) {
		struct many_vm *vm = m->vms[i];
		_cleanup_message_ Hv__VmTask *task =
		    vm->stage == MANY_PLANNED ? task_of(m, vm) : NULL;

		if (task) {
			command.body_case = HV__COMMAND__BODY_VM_TASK;
			command.vm_task = task;
			dry_run_hold(&command);
		}
		if (!vm->wants_start || !(task || vm->stage == MANY_RESTORED))
			continue;
		start.name = vm->name;
		command.body_case = HV__COMMAND__BODY_VM_START;
		command.vm_start = &start;
		dry_run_hold(&command);
	}
}
