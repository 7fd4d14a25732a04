/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backups restore: hands the plan to the cluster, and follows its operation. */
#include "cli/backups/restore_many.h"

#include "base/text.h"
#include "cli/await.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "resource/state/restore_list.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>

#define PARALLEL 2

size_t many_count(const struct many *m, enum many_stage stage)
{
	size_t count = 0;

	for (size_t i = 0; i < m->n_vms; i++)
		count += m->vms[i]->stage == stage;
	return count;
}

void many_tell(struct await *a, const struct many_vm *vm, const char *done)
{
	struct cli *cli = a->cli;

	progress_clear(&a->progress);
	if (cli->options.json)
		return;
	if (vm->rc != HV_OK)
		out_printf(&cli->out, RED, "vm %s: not %s: %s\n", vm->name, done, vm->remark);
	else
		out_printf(&cli->out, PLAIN, "vm %s: %s\n", vm->name, done);
	fflush(cli->out.file);
}

size_t many_parallel(const struct many *m)
{
	size_t tasks = many_count(m, MANY_PLANNED) + many_count(m, MANY_RESTORING);
	size_t parallel = m->typed.parallel ? m->typed.parallel : PARALLEL;

	return tasks && tasks < parallel ? tasks : parallel;
}

/* ---- following */

/* An earlier command may have listed VMs that this one has not. */
static struct many_vm *vm_of(struct many *m, const Hv__RestoreItem *item)
{
	struct many_vm *vm;

	for (size_t i = 0; i < m->n_vms; i++)
		if (strcmp(m->vms[i]->uuid, item->uuid) == 0)
			return m->vms[i];
	vm = hv_xcalloc(1, sizeof(*vm));
	*vm = (struct many_vm){
	    .name = hv_xstrdup(item->name), .uuid = hv_xstrdup(item->uuid), .json = json_object()};
	MESSAGE_APPEND(m, vms, vm);
	return vm;
}

static void take_facts(struct many_vm *vm, const Hv__RestoreItemInfo *info)
{
	const Hv__RestoreItem *item = info->item;

	if (*item->point) {
		text_set(&vm->target, item->target);
		text_set(&vm->point, item->point);
		vm->point_wall_ms = item->point_wall_ms;
		vm->replaces = item->replaces;
	}
	if (*info->warning)
		many_warn(vm, info->warning);
	if (vm->rc != HV_OK)
		free(steal_ptr(vm->remark));
	if (*item->text && !info->waits &&
	    (item->rc || !vm->remark || item->start != vm->wants_start))
		text_set(&vm->remark, item->text);
	vm->rc = HV_OK;
	vm->skipped = false;
	vm->earlier |= info->earlier && !vm->restored;
	vm->wants_start = item->start;
}

static void warn_of_retention(struct many_vm *vm)
{
	if (!vm->restored && vm->replaces && vm->rc != HV_OK && vm->rc != HV_CORRUPT)
		many_warn(vm,
			  "the next run of a backup job may delete its restore point; 'hvcluster "
			  "backups pin' keeps that");
}

static void take_item(struct many *m, struct await *a, const Hv__RestoreItemInfo *info)
{
	bool is_over = strcmp(info->stage, restore_stage_name(RESTORE_OVER)) == 0;
	struct many_vm *vm = vm_of(m, info->item);

	/* The plan's outcome stays, unless an earlier command's plan has worked. */
	if (vm->stage == MANY_OVER && (!*info->item->point || info->item->rc)) {
		warn_of_retention(vm);
		return;
	}
	take_facts(vm, info);
	if (info->waits && !vm->told_wait) {
		vm->told_wait = true;
		progress_clear(&a->progress);
		cli_notice(m->cli, NOTICE_WAITING, "vm %s waits: %s", vm->name, info->item->text);
	}
	if (info->restored && !vm->restored && !info->earlier)
		many_tell(a, vm, "restored");
	if (info->runs && !vm->runs && vm->wants_start)
		many_tell(a, vm, "started");
	vm->restored = info->restored;
	vm->runs |= info->runs;
	vm->stage = is_over ? MANY_OVER : MANY_RESTORING;
	if (!info->item->rc)
		return;
	many_end(vm, (enum hv_rc)info->item->rc, "%s", info->item->text);
	warn_of_retention(vm);
	many_tell(a, vm, vm->restored && vm->wants_start ? "started" : "restored");
}

static int by_turn(const void *left, const void *right)
{
	uint32_t a = (*(Hv__RestoreItemInfo *const *)left)->turn;
	uint32_t b = (*(Hv__RestoreItemInfo *const *)right)->turn;

	return (a > b) - (a < b);
}

static enum hv_rc follow(struct many *m)
{
	_cleanup_free_ char *hint =
	    hv_xasprintf(CMD("hvcluster op show %" PRIu64 " --wait") ", on any host", m->op);
	_cleanup_await_ struct await a = {.cli = m->cli,
					  .what = "the restore goes on, but",
					  .hint = hint,
					  .pause_ms = AWAIT_SLOW_MS};
	uint64_t index = 0;

	cli_notice(m->cli, NOTICE_RESTORE_PLAN,
		   "the cluster goes on if this command ends; " QUOTED_CMD(
		       "hvcluster op cancel %" PRIu64) " stops the restore",
		   m->op);
	for (;;) {
		_cleanup_message_ Hv__RestoreListResponse *list = NULL;
		enum hv_rc rc = many_ask_items(&a, m->op, index, &list);

		if (!list)
			return rc;
		if (list->n_items)
			qsort(list->items, list->n_items, sizeof(*list->items), by_turn);
		for (size_t i = 0; i < list->n_items; i++)
			take_item(m, &a, list->items[i]);
		if (list->op->ended)
			return HV_OK;
		index = list->index;
		list->op->done = list->op->total = 0; /* the share of the data says more */
		await_progress(&a, "restoring", list->op);
	}
}

static bool has_work(const struct many *m)
{
	for (size_t i = 0; i < m->n_vms; i++) {
		const struct many_vm *vm = m->vms[i];

		if (vm->stage < MANY_RESTORED || (vm->stage == MANY_RESTORED && vm->wants_start))
			return true;
	}
	return m->op;
}

enum hv_rc many_run(struct many *m)
{
	_cleanup_message_ Hv__RestoreListResponse *runs = NULL;
	enum hv_rc rc;

	if (!has_work(m))
		return HV_OK;
	rc = many_ask_runs(m->cli, &runs);
	if (rc == HV_OK && !runs)
		return many_run_former(m);
	if (rc == HV_OK)
		rc = many_send(m);
	return rc == HV_OK ? follow(m) : rc;
}
