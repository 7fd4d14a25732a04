/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/original_mover.h"

#include "base/condition.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/originals.h"
#include "clusterd/requests/prepare_vm_add.h"
#include "hypervisor/definition/originals.h"
#include "proto/diskmove.pb-c.h"
#include "proto/message.h"
#include "resource/controller/storage/storage_drain.h"
#include "resource/controller/task/task.h"

#define LOOK_US (2 * HV_US_PER_S)
#define SETTLE_US (5 * HV_US_PER_S)
#define REFUSED_US (30 * HV_US_PER_S)

struct original_try {
	char uuid[HV_UUID_LEN + 1], name[HV_NAME_MAX + 1];
	hv_op_id after_op; /* the proposed move is the VM's first task after this operation */
	bool proposed;
	bool changed; /* an original has, says the VM's host */
	bool corrupt; /* the latest move has found damage that no verdict explains */
	uint64_t not_before_us;
};

/* ---- the tries */

static bool may_have_original(const struct vm *vm)
{
	return vm && vm->xml && originals_mentioned(vm->xml->data, vm->xml->len);
}

static struct original_try *try_of(struct original_mover *m, const struct vm *vm)
{
	struct original_try *t;

	for (size_t i = 0; i < m->n_tries; i++)
		if (strcmp(m->tries[i].uuid, vm->uuid) == 0)
			return &m->tries[i];
	m->tries = hv_xrealloc(m->tries, m->n_tries + 1, sizeof(*m->tries));
	t = &m->tries[m->n_tries++];
	*t = (struct original_try){0};
	snprintf(t->uuid, sizeof(t->uuid), "%s", vm->uuid);
	snprintf(t->name, sizeof(t->name), "%s", vm->name);
	return t;
}

static size_t meet(void *user, const char *uuid _unused_, const struct vm *vm)
{
	if (may_have_original(vm))
		try_of(user, vm);
	return 1;
}

static const struct operation *move_of(const struct cluster *c, const struct original_try *t)
{
	for (size_t i = 0; i < cluster_op_count(c); i++) {
		const struct operation *op = cluster_op_at(c, i);

		if (op->id > t->after_op && op->kind == OP_VM_TASK && strcmp(op->vm, t->uuid) == 0)
			return op;
	}
	return NULL;
}

/* These come of a failover, or of another command, and pass by themselves. */
static bool passes(enum hv_rc rc)
{
	return rc == HV_TRY_AGAIN || rc == HV_NODE_LOST || rc == HV_BUSY;
}

/* A changed original may be put back before any verdict on it was seen. Its check costs no copy. */
static uint64_t pause_after_us(const struct operation *op)
{
	if (!op || passes(op->rc))
		return SETTLE_US;
	if (op->rc == HV_OK)
		return 0;
	return op->rc == HV_CORRUPT ? REFUSED_US : ORIGINAL_RETRY_US;
}

static void take_result(const struct cluster *c, struct original_try *t, uint64_t now_us)
{
	const struct operation *op = move_of(c, t);
	bool corrupt = op && op->rc == HV_CORRUPT;
	bool awaits_verdict = corrupt && !t->corrupt;
	bool failed = op && op->rc != HV_OK && !passes(op->rc);

	if (op && !op->ended_us)
		return;
	t->corrupt = corrupt;
	t->proposed = false;
	t->not_before_us = now_us + pause_after_us(op);
	/* The damage may be a changed original, which the host reports before the next try. */
	if (awaits_verdict)
		return;
	condition_set(CONDITION_ORIGINAL_NEEDED, t->name,
		      !failed	 ? NULL
		      : op->text ? op->text
				 : hv_rc_text(op->rc));
}

/* A host that has not yet checked the present definition changes nothing. */
static void take_verdict(const struct cluster *c, const struct vm *vm, struct original_try *t)
{
	const struct node *host = vm->node ? cluster_node(c, vm->node) : NULL;
	const char *verdict = host ? vm_verdict(vm, host) : "";
	bool was_changed = t->changed;

	if (!verdict)
		return;
	t->changed = host && vm_verdict_has(vm, host, CODE_CHANGED);
	if (t->changed || was_changed) {
		condition_set(CONDITION_ORIGINAL_ALTERED, t->name, t->changed ? verdict : NULL);
		/* A move that has failed had this cause, or is tried again. */
		condition_clear(CONDITION_ORIGINAL_NEEDED, t->name);
		t->corrupt = false;
	}
	if (was_changed && !t->changed)
		t->not_before_us = 0;
}

static void review_tries(struct original_mover *m, const struct cluster *c, uint64_t now_us)
{
	for (size_t i = m->n_tries; i-- > 0;) {
		struct original_try *t = &m->tries[i];
		const struct vm *vm = cluster_vm(c, t->uuid);
		_cleanup_free_ char *gone =
		    vm && strcmp(vm->name, t->name) == 0 ? originals_out_of_reach(c, vm) : NULL;

		condition_set(CONDITION_ORIGINAL_GONE, t->name, gone);
		if (!may_have_original(vm) || strcmp(vm->name, t->name) != 0) {
			condition_clear(CONDITION_ORIGINAL_NEEDED, t->name);
			condition_clear(CONDITION_ORIGINAL_ALTERED, t->name);
			*t = m->tries[--m->n_tries];
			meet(m, NULL, vm);
			continue;
		}
		if (t->proposed)
			take_result(c, t, now_us);
		take_verdict(c, vm, t);
	}
}

void original_mover_done(struct original_mover *m)
{
	if (m->n_tries) {
		condition_clear(CONDITION_ORIGINAL_NEEDED, NULL);
		condition_clear(CONDITION_ORIGINAL_GONE, NULL);
		condition_clear(CONDITION_ORIGINAL_ALTERED, NULL);
	}
	free(m->tries);
	*m = (struct original_mover){0};
}

/* ---- a move */

/* Of the first disk that is to move; NULL: none is. */
static Hv__VmTask *task_of(const struct vm *vm)
{
	_cleanup_doc_ xmlDocPtr doc = originals_definition(vm);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		const struct original o = original_of(disk);
		Hv__DiskMove move = HV__DISK_MOVE__INIT;
		Hv__VmTask *task;

		if (!o.file || !*o.move_to)
			continue;
		move.device = (char *)device_key(disk);
		move.to = (char *)o.move_to;
		move.bytes_per_s = o.bytes_per_s;
		move.force = o.move_forced;
		task = MESSAGE_NEW(vm_task);
		message_set(&task->name, vm->name);
		message_set(&task->kind, task_move.name);
		task->summary = hv_xasprintf("disk move %.16s %.200s", move.device, move.to);
		hv_text_flatten(task->summary);
		task->data = message_pack(&move.base);
		return task;
	}
	return NULL;
}

static bool is_admitted(const struct cluster *c, Hv__VmTask *task, struct original_try *t,
			uint64_t now_us)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	struct answer a = {.rc = prepare_vm_task(c, task, &plan)};
	const char *text;

	if (a.rc == HV_OK)
		a = task_would_begin(c, task);
	text = a.text ? a.text : plan.text;
	if (a.rc != HV_OK && !passes(a.rc))
		condition_set(CONDITION_ORIGINAL_NEEDED, t->name, text ? text : hv_rc_text(a.rc));
	if (a.rc != HV_OK)
		t->not_before_us = now_us + (passes(a.rc) ? SETTLE_US : REFUSED_US);
	free(a.text);
	answer_drop_hint(&a);
	return a.rc == HV_OK;
}

static uint64_t propose(Hv__VmTask *task, const struct original_mover_ops *ops, void *user)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	cmd.actor = (char *)"import";
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = task;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = &cmd;
	return ops->propose(user, &ev);
}

/* The VM that has waited longest; NULL: none may move now. */
static const struct vm *next_vm(struct original_mover *m, const struct cluster *c, uint64_t now_us)
{
	const struct vm *next = NULL;
	uint64_t since_us = now_us + 1;
	size_t moving = 0;

	for (size_t i = 0; i < m->n_tries; i++) {
		const struct original_try *t = &m->tries[i];
		const struct vm *vm = cluster_vm(c, t->uuid);
		const bool is_sooner =
		    t->not_before_us < since_us ||
		    (next && t->not_before_us == since_us && strcmp(vm->name, next->name) < 0);

		moving += vm->task && strcmp(vm->task->kind, task_move.name) == 0;
		if (is_sooner && !t->proposed && !t->changed && vm->state == VM_RUNNING &&
		    !vm->task && !vm->op && !vm->request) {
			next = vm;
			since_us = t->not_before_us;
		}
	}
	return moving < ORIGINAL_MOVES_MAX ? next : NULL;
}

uint64_t original_mover_reconcile(struct original_mover *m, const struct cluster *c,
				  uint64_t now_us, const struct original_mover_ops *ops, void *user)
{
	_cleanup_message_ Hv__VmTask *task = NULL;
	const struct vm *vm;
	struct original_try *t;

	if (!vm_follow(&m->follower, c, meet, m))
		return now_us + 1;
	if (storage_drain_hindrance(c) || (m->mark && ops->pending(user, m->mark)))
		return 0;
	if (now_us < m->not_before_us)
		return m->not_before_us;
	m->not_before_us = now_us + LOOK_US;
	review_tries(m, c, now_us);
	vm = next_vm(m, c, now_us);
	if (!vm)
		return m->n_tries ? m->not_before_us : 0;
	t = try_of(m, vm);
	task = task_of(vm);
	if (!task) {
		t->not_before_us = now_us + ORIGINAL_RETRY_US;
	} else if (is_admitted(c, task, t, now_us)) {
		t->after_op =
		    cluster_op_count(c) ? cluster_op_at(c, cluster_op_count(c) - 1)->id : 0;
		t->proposed = true;
		m->mark = propose(task, ops, user);
	}
	return m->not_before_us;
}
