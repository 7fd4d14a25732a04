/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/balance_step.h"

#include "resource/controller/admin.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/balance.h"
#include "resource/controller/moves.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/rule.h"
#include "resource/placement/spread.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"

#define HOUR_US (3600 * HV_US_PER_S)
#define DAY_US (24 * HOUR_US)

bool balance_is_automatic(const struct cluster *c)
{
	return !c->tuning.sticky && c->tuning.placement != PLACE_PACK && !balance_by_brain(c);
}

hv_op_id balance_op(const struct cluster *c)
{
	return c->balance_op;
}

static const char *node_hindrance(const struct node *n)
{
	if (n->state == NODE_FENCING || n->state == NODE_MANAGER_DOWN)
		return "a host has failed, and its failover is not over";
	if (n->admin == NODE_DRAINING)
		return "a host is being drained";
	if (n->leaving != NODE_STAYS && node_is_member(n))
		return "a host is about to go down";
	return NULL;
}

static bool any_recovers(const struct cluster *c)
{
	for (size_t i = 0; i < c->ready.count; i++)
		if (((const struct vm *)c->ready.items[i])->recover_from)
			return true;
	return c->vms_in_state[VM_RECOVERING] || cluster_barrier(c);
}

const char *balance_hindrance(const struct cluster *c)
{
	if (c->site.phase != SITE_UP)
		return "the site is shut down";
	if (!is_armed(c))
		return "the cluster is disarmed";
	if (c->roll.state == ROLL_RUNNING)
		return "a rolling update is in progress";
	if (any_recovers(c))
		return "a host has failed, and its failover is not over";
	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_hindrance(c->nodes[i]))
			return node_hindrance(c->nodes[i]);
	return NULL;
}

bool balance_must_wait(const struct cluster *c)
{
	return c->vms_in_state[VM_STARTING] || c->vms_in_state[VM_MIGRATING] ||
	       c->vms_in_state[VM_RESUMING] || c->movers.count || c->relocating.count;
}

/* A soft partner stays behind, and would be moved after the VM by its rule. */
static bool has_soft_partner(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++)
		if (vm->rules[i]->kind == HV__RULE_KIND__RULE_TOGETHER && !vm->rules[i]->hard)
			return true;
	return false;
}

bool balance_may_go(struct cluster *c, const struct vm *vm, const struct node *to)
{
	struct standing here, there;

	if (!moves_free(c, vm) || !vm->live_migration || vm->uneasy || vm->home || vm->removing ||
	    rules_tied(vm) || has_soft_partner(vm))
		return false;
	here = rules_standing(c, vm, vm->node);
	there = rules_standing(c, vm, to->id);
	return standing_cmp(&there, &here) >= 0 && placement_fit(c, vm, to, true) == FIT_OK;
}

bool balance_rests(const struct cluster *c, const struct vm *vm, hv_node_id to)
{
	return vm->balance_from &&
	       c->now_us < vm->balance_rest_us + (to == vm->balance_from ? DAY_US : 0);
}

/* ---- steps */

bool balance_step_valid(const Hv__BalanceStep *step)
{
	for (size_t i = 0; i < step->n_moves; i++)
		if (strnlen(step->moves[i]->reason, HV_TEXT_MAX) == HV_TEXT_MAX)
			return false;
	return step->n_moves <= SPREAD_MOVES_MAX && strnlen(step->note, HV_TEXT_MAX) < HV_TEXT_MAX;
}

static bool is_possible(struct cluster *c, const Hv__BalanceMove *move)
{
	struct vm *vm = vm_find_name(c, move->vm), *m;
	const struct node *from = node_find_name(c, move->from), *to = node_find_name(c, move->to);

	if (!vm || !from || !to || vm->node != from->id)
		return false;
	for (size_t i = 0; (m = spread_member(vm, i)); i++)
		if (!balance_may_go(c, m, to))
			return false;
	return true;
}

/* A VM rests for an hour, and for a day if it has to move again within a day after that. */
static void begin_rest(struct cluster *c, struct vm *vm)
{
	bool again = vm->balance_from && c->now_us < vm->balance_rest_us + DAY_US;

	vm->balance_from = vm->node;
	vm->balance_rest_us = c->now_us + (again ? DAY_US : HOUR_US);
	moves_count(c, vm);
}

static void begin_move(struct cluster *c, const Hv__BalanceMove *move)
{
	struct vm *vm = vm_find_name(c, move->vm), *m;
	hv_node_id to = node_find_name(c, move->to)->id;
	_cleanup_free_ char *reason = hv_xstrdup(move->reason);

	hv_text_flatten(reason);
	for (size_t i = 0; (m = spread_member(vm, i)); i++) {
		struct operation *req =
		    request_begin(c, m, REQ_MIGRATE, OP_F_NAMED | OP_F_BALANCE, 0, to);

		if (!req)
			return;
		req->parent = c->balance_op;
		op_touch(c, req);
		m->migrate_attempts = 0;
		begin_rest(c, m);
		vm_reason(c, m, WHY(BALANCE, .text = reason));
	}
}

static void end_op(struct cluster *c, enum hv_rc rc, const char *text)
{
	_cleanup_free_ char *flat = hv_xstrdup(text);

	hv_text_flatten(flat);
	journal(c, SEV_NOTICE, "balance", "", "running", rc == HV_OK ? "done" : "ended", flat);
	op_end(c, op_get(c, c->balance_op), rc, flat);
	c->balance_op = 0;
}

struct answer admin_balance_step(struct cluster *c, const char *actor, const Hv__BalanceStep *cmd)
{
	struct operation *op = op_get(c, c->balance_op);
	bool possible = cmd->op == c->balance_op && !balance_hindrance(c) &&
			!balance_must_wait(c) && (op || !cmd->automatic || balance_is_automatic(c));

	(void)actor;
	for (size_t i = 0; i < cmd->n_moves; i++)
		possible = possible && is_possible(c, cmd->moves[i]);
	if (!possible)
		return answer_no(HV_TRY_AGAIN, NULL, "the cluster has changed since the plan");
	for (size_t i = 0; i < cmd->n_moves; i++)
		begin_move(c, cmd->moves[i]);
	if (op && cmd->n_moves)
		op_progress(c, op, op->done, op->done + (cmd->vms_left & UINT16_MAX));
	else if (op)
		end_op(c, cmd->unknown ? HV_REFUSED : HV_OK, cmd->note);
	return answer_ok(0);
}

/* ---- the operation */

struct answer admin_balance(struct cluster *c, const char *actor, const Hv__Balance *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);
	const char *hindrance = balance_hindrance(c);
	const struct operation *op;

	(void)cmd;
	if (c->balance_op)
		return answer_ok(c->balance_op);
	if (c->tuning.placement == PLACE_PACK)
		return answer_no(HV_REFUSED, "hvcluster settings set placement load",
				 "with 'placement pack' VMs are not spread over the hosts");
	if (hindrance)
		return answer_no(HV_BUSY, "hvcluster status", "nothing moves for balance now: %s",
				 hindrance);
	op = op_begin(c, &(struct op_spec){.kind = OP_BALANCE}, NULL);
	if (!op)
		return answer_no(HV_LIMIT, "hvcluster status",
				 "too many operations are in progress");
	c->balance_op = op->id;
	journal(c, SEV_NOTICE, "balance", "", "", "running", cause);
	return answer_ok(op->id);
}

struct answer admin_balance_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	_cleanup_free_ char *text =
	    hv_xasprintf("cancelled by %s; a migration that has begun goes on", actor);

	(void)op;
	end_op(c, HV_CANCELLED, text);
	return answer_ok(0);
}

static void count_move(struct cluster *c, const struct operation *req)
{
	struct operation *op = op_get(c, c->balance_op);
	const struct vm *vm = cluster_vm(c, req->vm);
	_cleanup_free_ char *text = NULL;

	if (req->state == OP_DONE) {
		op_progress(c, op, op->done + 1, op->total > op->done ? op->total : op->done + 1);
		return;
	}
	text = hv_xasprintf("%s has not moved to %s: %.300s", vm ? vm->name : "a VM",
			    node_name(c, req->target),
			    req->text && *req->text ? req->text : hv_rc_text(req->rc));
	end_op(c, HV_FAILED, text);
}

void balance_op_settle(struct cluster *c)
{
	if (c->balance_op && balance_hindrance(c))
		end_op(c, HV_CANCELLED, balance_hindrance(c));
	for (size_t i = 0; c->balance_op && i < c->n_touched_ops; i++) {
		const struct operation *req = c->touched_ops[i];

		if (req->parent == c->balance_op && req->state != OP_RUNNING)
			count_move(c, req);
	}
}
