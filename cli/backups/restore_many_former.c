/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backups restore below level 19: the command itself begins the tasks, and starts the restored VMs. */
#include "cli/backups/restore_many.h"

#include "base/clock.h"
#include "base/text.h"
#include "cli/await.h"
#include "cli/output/notice.h"
#include "cli/pause.h"
#include "cli/stats/archived_op.h"
#include "cli/vm/order.h"

#include <jansson.h>
#include <string.h>

#define RETRY_MS 2000
#define BUSY_MS 600000

struct running {
	struct many *m;
	struct await await;
	size_t parallel;
};

/* ---- restoring */

/* The command itself makes a VM stop and start, when it restores one that this VM depends on. */
static bool waits_while_busy(struct running *r, struct many_vm *vm)
{
	if (vm->rc != HV_BUSY)
		return false;
	if (!vm->busy_since_ms) {
		vm->busy_since_ms = mono_ms();
		cli_notice(r->m->cli, NOTICE_WAITING, "vm %s waits: %s", vm->name, vm->remark);
	}
	vm->retry_ms = mono_ms() + RETRY_MS;
	return mono_ms() < vm->busy_since_ms + BUSY_MS;
}

static void begin_restore(struct running *r, struct many_vm *vm)
{
	uint64_t limit = r->m->shared.bytes_per_s;
	Hv__BackupSource *source = vm->restore.answer->plan->files->backup;
	_cleanup_free_ char *remark = vm->remark ? hv_xstrdup(vm->remark) : NULL;
	struct many_turn turn;

	if (source)
		source->bytes_per_s = limit / r->parallel;
	progress_clear(&r->await.progress);
	many_turn_begin(r->m, vm, &turn);
	many_turn_end(r->m, vm, &turn, restore_send(r->m->cli, &vm->restore));
	if (waits_while_busy(r, vm)) {
		free(vm->remark);
		vm->remark = steal_ptr(remark);
		vm->rc = HV_OK;
		vm->stage = MANY_PLANNED;
		return;
	}
	if (vm->rc != HV_OK) {
		many_tell(&r->await, vm, "restored");
		return;
	}
	vm->op = (uint64_t)json_integer_value(json_object_get(vm->json, "op"));
	vm->stage = MANY_RESTORING;
}

static void begin_restores(struct running *r)
{
	size_t count = many_count(r->m, MANY_RESTORING);

	for (size_t i = 0; i < r->m->n_vms && count < r->parallel; i++) {
		struct many_vm *vm = r->m->vms[i];

		if (vm->stage != MANY_PLANNED || mono_ms() < vm->retry_ms)
			continue;
		begin_restore(r, vm);
		count += vm->stage == MANY_RESTORING;
	}
}

/* ---- starting */

/* The first of the command's VMs that `vm` needs, and that does not run. One that is over comes first. */
static const struct many_vm *awaited_by(const struct many *m, const struct many_vm *vm)
{
	const struct many_vm *awaited = NULL;

	for (size_t i = 0; i < m->rules->rule_list->n_rules; i++) {
		const Hv__RuleInfo *rule = m->rules->rule_list->rules[i];

		if (!rule_is_dependency(rule) || strcmp(rule->vms[0], vm->name) != 0)
			continue;
		for (size_t k = 0; k < m->n_vms; k++) {
			const struct many_vm *other = m->vms[k];

			if (strcmp(other->name, rule->vms[1]) == 0 && !other->runs &&
			    !other->skipped && (!awaited || other->stage == MANY_OVER))
				awaited = other;
		}
	}
	return awaited;
}

static void begin_start(struct running *r, struct many_vm *vm)
{
	const struct request_words words = {vm->name, "started", "hvcluster vm list", NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;
	struct many_turn turn;

	start.name = vm->name;
	command.body_case = HV__COMMAND__BODY_VM_START;
	command.vm_start = &start;
	progress_clear(&r->await.progress);
	many_turn_begin(r->m, vm, &turn);
	many_turn_end(r->m, vm, &turn, cli_send(r->m->cli, &command, &words, &response));
	vm->op = response ? response->command->op : 0;
	vm->runs = response && !vm->op;
	vm->stage = vm->op ? MANY_STARTING : MANY_OVER;
	if (!vm->op)
		many_tell(&r->await, vm, "started");
}

static void begin_starts(struct running *r)
{
	for (size_t i = 0; i < r->m->n_vms; i++) {
		struct many_vm *vm = r->m->vms[i];
		const struct many_vm *awaited;

		if (vm->stage != MANY_RESTORED)
			continue;
		awaited = awaited_by(r->m, vm);
		if (vm->wants_start && !awaited) /* the plan may be hours old */
			many_ask_sites(r->m, vm);
		if (!vm->wants_start) {
			vm->stage = MANY_OVER;
		} else if (!awaited) {
			begin_start(r, vm);
		} else if (awaited->stage == MANY_OVER) {
			many_end(vm, HV_HELD, "it depends on VM %s, which was not %s",
				 awaited->name, awaited->restored ? "started" : "restored");
			many_tell(&r->await, vm, "started");
		}
	}
}

/* ---- following */

static void take_end(struct running *r, struct many_vm *vm, enum hv_rc rc, const char *text)
{
	bool started = vm->stage == MANY_STARTING;

	if (rc != HV_OK) {
		many_end(vm, rc, "%s", *text ? text : hv_rc_text(rc));
	} else if (started) {
		vm->runs = true;
		vm->stage = MANY_OVER;
	} else {
		vm->restored = true;
		vm->stage = MANY_RESTORED;
		if (*text && !vm->remark)
			vm->remark = hv_xstrdup(text);
	}
	many_tell(&r->await, vm, started ? "started" : "restored");
}

static enum hv_rc follow(struct running *r, struct many_vm *vm, unsigned wait_ms)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__OpRequest op = HV__OP_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_OP;
	request.op = &op;
	op.id = vm->op;
	op.wait_ms = wait_ms;
	if (!await_look(&r->await, &request, wait_ms))
		return await_fail_look(&r->await);
	response = steal_ptr(r->await.answer);
	archived_op_fill(r->m->cli, vm->op, &response);
	if (response->rc != HV_OK || response->body_case != HV__CONTROL_RESPONSE__BODY_OP) {
		take_end(r, vm, HV_UNCERTAIN,
			 "its operation cannot be followed: repeat the command");
	} else if (response->op->ended) {
		take_end(r, vm, (enum hv_rc)response->op->rc, response->op->text);
	} else {
		vm->permille = response->op->permille;
	}
	return HV_OK;
}

/* Large VMs weigh more. */
static void show_progress(struct running *r)
{
	_cleanup_buffer_ struct buffer names = {0};
	Hv__OpInfo all = HV__OP_INFO__INIT;
	double total = 0, done = 0;

	for (size_t i = 0; i < r->m->n_vms; i++) {
		const struct many_vm *vm = r->m->vms[i];
		double weight = (double)vm->bytes + 1;

		total += weight;
		if (vm->stage == MANY_RESTORING)
			buffer_join(&names, ", ", "%s %u %%", vm->name, vm->permille / 10);
		if (vm->stage != MANY_PLANNED)
			done += vm->stage == MANY_RESTORING ? weight * vm->permille / 1000 : weight;
	}
	if (!names.len)
		return;
	all.permille = (uint32_t)(done * 1000 / total);
	all.text = names.data;
	await_progress(&r->await, "restoring", &all);
}

static enum hv_rc follow_all(struct running *r)
{
	unsigned wait_ms = AWAIT_SLOW_MS;
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < r->m->n_vms; i++) {
		struct many_vm *vm = r->m->vms[i];

		if (vm->stage != MANY_RESTORING && vm->stage != MANY_STARTING)
			continue;
		rc = follow(r, vm, wait_ms);
		wait_ms = 0;
	}
	if (wait_ms && many_count(r->m, MANY_PLANNED))
		pause_within(wait_ms, 0); /* only busy VMs are left */
	return rc;
}

enum hv_rc many_run_former(struct many *m)
{
	struct running r = {.m = m, .parallel = many_parallel(m)};
	enum hv_rc rc = HV_OK;

	r.await = (struct await){.cli = m->cli,
				 .what = "the restores that have begun go on, but",
				 .hint = SAME_COMMAND " again, without " OPT("--again"),
				 .takes_stale = true, /* an operation's end is final */
				 .takes_refusals = true};
	while (rc == HV_OK && many_count(m, MANY_OVER) < m->n_vms) {
		begin_starts(&r);
		begin_restores(&r);
		show_progress(&r);
		rc = follow_all(&r);
	}
	await_done(&r.await);
	return rc;
}
