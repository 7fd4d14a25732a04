/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/balance_plan.h"

#include "proto/message.h"
#include "resource/brain.h"
#include "resource/controller/balance.h"
#include "resource/controller/balance_step.h"
#include "resource/controller/move_budget.h"
#include "resource/forecast/outcome.h"
#include "resource/forecast/survive.h"
#include "resource/placement/spread.h"
#include "resource/state/vm_load.h"

#define UNMEASURED_PERCENT 10 /* of the running VMs: with more there is no plan */
#define VETOES_MAX 12	      /* each takes a forecast for every host */

struct planner {
	const struct image *state;
	struct cluster *c; /* a copy, on which the moves are made */
	const struct balance_question *q;
	Hv__BalancePlan *plan;
};

static void note(struct planner *p, char *text)
{
	message_set(&p->plan->note, text);
	free(text);
}

/* ---- figures */

struct shares {
	uint32_t cpu, memory; /* percent of a host */
};

static uint32_t percent(uint64_t part, uint64_t whole)
{
	return whole ? (uint32_t)((part * 100 + whole / 2) / whole) : 0;
}

static struct shares shares_of(const struct node *n)
{
	return (struct shares){percent(n->vms_load_cpu, (uint64_t)n->cpus * LOAD_CPU),
			       percent(node_load_mib(n), n->mem_mib)};
}

static void list_hosts(struct planner *p)
{
	for (size_t i = 0; i < p->c->n_nodes; i++) {
		const struct node *n = p->c->nodes[i];
		Hv__BalanceHost *host;

		if (n->state != NODE_ONLINE)
			continue;
		host = MESSAGE_NEW(balance_host);
		message_set(&host->name, n->name);
		host->vm_count = (uint32_t)n->owned.count;
		host->cpu_percent = shares_of(n).cpu;
		host->memory_percent = shares_of(n).memory;
		host->short_of_memory = node_short_of_memory(n);
		MESSAGE_APPEND(p->plan, hosts, host);
	}
}

static void set_hosts_after(struct planner *p)
{
	for (size_t i = 0; i < p->plan->n_hosts; i++) {
		Hv__BalanceHost *host = p->plan->hosts[i];
		struct shares after = shares_of(node_find_name(p->c, host->name));

		host->cpu_after_percent = after.cpu;
		host->memory_after_percent = after.memory;
	}
}

static bool lacks_figures(struct planner *p)
{
	size_t running = 0;

	for (size_t i = 0; i < p->c->vms.count; i++) {
		const struct vm *vm = p->c->vms.items[i];

		running += vm->state == VM_RUNNING;
		p->plan->unmeasured += vm->state == VM_RUNNING && !vm->load_known;
	}
	return (size_t)p->plan->unmeasured * 100 > running * UNMEASURED_PERCENT;
}

/* ---- moves */

static Hv__BalanceMove *make_move(struct planner *p, struct vm *vm, hv_node_id to)
{
	Hv__BalanceMove *move = MESSAGE_NEW(balance_move);
	struct vm *m;

	message_set(&move->vm, vm->name);
	message_set(&move->from, node_name(p->c, vm->node));
	message_set(&move->to, node_name(p->c, to));
	for (size_t i = 0; (m = spread_member(vm, i)); i++) {
		if (m != vm)
			MESSAGE_APPEND(move, with, hv_xstrdup(m->name));
		move->copy_mib += vm_load_mib(m);
		vm_set_node(p->c, m, to);
	}
	MESSAGE_APPEND(p->plan, moves, move);
	return move;
}

static void make_load_move(struct planner *p, const struct spread_move *planned)
{
	const struct node *from = node_get(p->c, planned->vm->node),
			  *to = node_get(p->c, planned->to);
	struct shares a = shares_of(from), b = shares_of(to);
	bool pressure = node_short_of_memory(from);
	Hv__BalanceMove *move = make_move(p, planned->vm, planned->to);
	struct shares a2 = shares_of(from), b2 = shares_of(to);
	int64_t by_cpu = ((int64_t)a.cpu - b.cpu) * (a.cpu - a2.cpu + 1);
	int64_t by_memory = ((int64_t)a.memory - b.memory) * (a.memory - a2.memory + 1);
	bool memory = pressure || by_memory > by_cpu;
	const char *cause = pressure			    ? "is short of memory"
			    : by_cpu <= 0 && by_memory <= 0 ? "exchanges VMs with a busier host"
			    : memory			    ? "uses more memory"
							    : "is busier";
	_cleanup_free_ char *reason =
	    hv_xasprintf("%s %s: its %s goes from %u%% to %u%%, that of %s from %u%% to %u%%",
			 from->name, cause, memory ? "memory use" : "CPU load",
			 memory ? a.memory : a.cpu, memory ? a2.memory : a2.cpu, to->name,
			 memory ? b.memory : b.cpu, memory ? b2.memory : b2.cpu);

	message_set(&move->reason, reason);
	message_set(&move->resource, memory ? "memory" : "cpu");
	move->gain_percent = memory ? a.memory - a2.memory : a.cpu - a2.cpu;
	move->needs_next = !planned->pays;
}

static bool is_new(const struct planner *p, uint64_t since_us)
{
	return p->q->purpose == BALANCE_AUTOMATIC &&
	       p->c->now_us < since_us + p->c->tuning.load_window_us;
}

static bool takes_part(void *user, const struct node *n)
{
	return node_reachable(n) && node_takes_vms(n) &&
	       (!is_new(user, n->since_us) || node_short_of_memory(n));
}

/* A host that is short of memory cannot wait for a VM's rest to end. */
static bool may_go(void *user, struct vm *vm, const struct node *to)
{
	struct planner *p = user;
	bool urgent = node_short_of_memory(node_get(p->c, vm->node));

	return vm->load_known && !moves_enough(p->c, vm) && !balance_refused(p->c, vm, to->id) &&
	       (urgent || !(balance_rests(p->c, vm, to->id) || is_new(p, vm->since_us))) &&
	       balance_may_go(p->c, vm, to);
}

static void plan_by_load(struct planner *p)
{
	static const struct spread_ops ops = {.host = takes_part, .may_go = may_go};
	struct spread_move moves[SPREAD_MOVES_MAX];
	size_t count = spread_search(p->c, &ops, p, moves);

	for (size_t i = 0; i < count; i++)
		make_load_move(p, &moves[i]);
}

static void plan_by_size(struct planner *p)
{
	hv_node_id to;
	struct vm *vm;

	while (p->plan->n_moves < SPREAD_MOVES_MAX && (vm = balance_next(p->c, &to)))
		message_set(&make_move(p, vm, to)->reason, balance_reason(p->c));
}

size_t balance_plan_step_end(const Hv__BalancePlan *plan, size_t first)
{
	while (first < plan->n_moves && plan->moves[first++]->needs_next)
		;
	return first;
}

static void keep_moves(struct planner *p, size_t count)
{
	while (p->plan->n_moves > count) {
		_cleanup_message_ Hv__BalanceMove *move = p->plan->moves[--p->plan->n_moves];
		struct vm *vm = vm_find_name(p->c, move->vm), *m;

		for (size_t i = 0; (m = spread_member(vm, i)); i++)
			vm_set_node(p->c, m, node_find_name(p->c, move->from)->id);
	}
}

/* ---- survive */

/* Judges the first `count` moves together. */
static enum hv_rc judge(const struct planner *p, size_t count)
{
	Hv__BalanceStep step = HV__BALANCE_STEP__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	struct survive_verdict verdict;
	struct cluster *outcome;
	enum hv_rc rc;

	step.op = p->c->balance_op;
	step.moves = p->plan->moves;
	step.n_moves = count;
	cmd.body_case = HV__COMMAND__BODY_BALANCE_STEP;
	cmd.balance_step = &step;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = &cmd;
	/* survive_judge() lets pass what the brain refuses in the forecast. */
	outcome = outcome_of(p->state, &ev, NULL);
	if (!outcome)
		return HV_REFUSED;
	cluster_free(outcome);
	verdict = survive_judge(p->state, &ev, p->q->go_on, p->q->arg);
	rc = verdict.rc;
	survive_verdict_done(&verdict);
	return rc;
}

/* *ret_cleared: the number of moves before the step that has failed. */
static enum hv_rc clear_steps(const struct planner *p, size_t *ret_cleared)
{
	enum hv_rc rc = HV_OK;

	*ret_cleared = 0;
	while (p->c->tuning.survive && rc == HV_OK && *ret_cleared < p->plan->n_moves &&
	       (!*ret_cleared || p->q->purpose == BALANCE_SHOW)) {
		size_t end = balance_plan_step_end(p->plan, *ret_cleared);

		rc = judge(p, end);
		*ret_cleared = rc == HV_OK ? end : *ret_cleared;
	}
	return rc;
}

/* On the copy the move counts as one that has failed. After two, other VMs get their chance. */
static void veto(struct planner *p, const Hv__BalanceMove *move)
{
	struct vm *vm = vm_find_name(p->c, move->vm);

	if (vm->n_refused)
		vm->live_migration = false;
	else
		vm_nodes_add(&vm->refused, &vm->n_refused, node_find_name(p->c, move->to)->id);
	vm->refused_us = p->c->now_us;
}

static void plan_moves(struct planner *p)
{
	for (unsigned vetoes = 0;; vetoes++) {
		size_t cleared;
		enum hv_rc rc;

		if (p->c->tuning.placement == PLACE_LOAD)
			plan_by_load(p);
		else
			plan_by_size(p);
		rc = clear_steps(p, &cleared);
		if (rc == HV_OK)
			return;
		note(p, hv_xasprintf(rc == HV_CANCELLED
					 ? "there was no time to check them against survive=%u"
					 : "survive=%u forbids those that would gain more",
				     p->c->tuning.survive));
		if (rc == HV_CANCELLED || vetoes == VETOES_MAX) {
			keep_moves(p, cleared);
			return;
		}
		veto(p, p->plan->moves[cleared]);
		keep_moves(p, 0);
	}
}

/* ---- the plan */

static void say_why_none(struct planner *p)
{
	for (size_t i = 0; i < p->plan->n_hosts; i++) {
		if (!p->plan->hosts[i]->short_of_memory)
			continue;
		note(p, hv_xasprintf("%s is short of memory, and no other host can take one of "
				     "its VMs now",
				     p->plan->hosts[i]->name));
		return;
	}
	note(p, hv_xstrdup("no move that is allowed now is worth its cost"));
}

static void make_plan(struct planner *p)
{
	const char *hindrance = balance_hindrance(p->c);
	bool by_load = p->c->tuning.placement == PLACE_LOAD;

	message_set(&p->plan->placement, cluster_setting(p->c, "placement"));
	p->plan->automatic = !p->c->tuning.sticky;
	p->plan->op = p->c->balance_op;
	if (by_load)
		list_hosts(p);
	p->plan->waiting = true;
	if (by_load && lacks_figures(p))
		note(p, hv_xasprintf("%u %s not been measured for load_window_s (%s s) yet",
				     p->plan->unmeasured,
				     p->plan->unmeasured == 1 ? "VM has" : "VMs have",
				     cluster_setting(p->c, "load_window_s")));
	else if (hindrance || balance_must_wait(p->c))
		note(p, hv_xstrdup(hindrance ? hindrance : "VMs are starting or migrating"));
	else
		p->plan->waiting = false;
	if (p->c->tuning.placement == PLACE_PACK)
		note(p, hv_xstrdup("with 'placement pack' VMs are not spread over the hosts"));
	else if (!p->plan->waiting)
		plan_moves(p);
	if (!p->plan->n_moves && !*p->plan->note)
		say_why_none(p);
	set_hosts_after(p);
}

Hv__BalancePlan *balance_plan_make(const struct image *state, const struct balance_question *q)
{
	const char *why = NULL;
	struct planner p = {.state = state,
			    .c = brain_decode(state, &why),
			    .q = q,
			    .plan = MESSAGE_NEW(balance_plan)};

	hv_assert(p.c);
	if (q->now_us > p.c->now_us)
		p.c->now_us = q->now_us;
	make_plan(&p);
	cluster_free(p.c);
	return p.plan;
}

Hv__BalanceStep balance_plan_first_step(const Hv__BalancePlan *plan, uint64_t op)
{
	Hv__BalanceStep step = HV__BALANCE_STEP__INIT;

	step.op = op;
	step.automatic = !op;
	step.moves = plan->moves;
	step.n_moves = balance_plan_step_end(plan, 0);
	for (size_t i = 0; i < plan->n_moves; i++)
		step.vms_left += 1 + (uint32_t)plan->moves[i]->n_with;
	step.unknown = plan->waiting;
	step.note = plan->note;
	return step;
}
