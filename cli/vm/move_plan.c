/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/move_plan.h"

#include "base/clock.h"
#include "base/plural.h"
#include "cli/dry_run.h"
#include "cli/query.h"
#include "cli/placement/what_if.h"
#include "proto/message.h"
#include "proto/move_obstacles.h"

#include <string.h>

#define UNCHECKED_DISKS "its local files were not checked"

static void merge(Hv__MoveTarget *to, Hv__MoveTarget *from)
{
	message_set(&to->unchecked, from->unchecked);
	for (size_t i = 0; i < from->n_obstacles; i++)
		MESSAGE_APPEND(to, obstacles, from->obstacles[i]);
	from->n_obstacles = 0;
}

static enum hv_rc add_host_obstacles(struct cli *cli, Hv__MovePlan *plan,
				     Hv__MoveObstacles *obstacles, bool quiet)
{
	_cleanup_replies_ struct host_replies replies = {0};
	Hv__MoveCheckQuery check = HV__MOVE_CHECK_QUERY__INIT;
	const struct host_query query = {
	    .kind = strcmp(plan->method, "copy") == 0 ? HV_QUERY_CARRY_CHECK : HV_QUERY_MOVE_CHECK,
	    .request = &check.base,
	    .vm = plan->vm,
	    .quiet = quiet};
	const Hv__MoveCheckAnswer *answer;
	Hv__MoveTarget *asked[HV_MAX_NODES];
	char *nodes[HV_MAX_NODES];
	size_t count = 0;
	enum hv_rc rc;

	for (size_t i = 0; i < plan->n_targets && i < HV_MAX_NODES; i++) {
		if (*plan->targets[i]->unchecked)
			continue;
		asked[count] = plan->targets[i];
		nodes[count++] = plan->targets[i]->node;
	}
	if (!count)
		return HV_OK;
	check.nodes = nodes;
	check.n_nodes = count;
	check.method = plan->method;
	rc = cli_query(cli, &query, &replies);
	if (rc != HV_OK)
		return rc;
	answer = replies.at[0].body;
	plan->disk_bytes = answer ? answer->disk_bytes : 0;
	if (replies.at[0].rc == HV_OBSTACLE) {
		message_set(&plan->refusal, replies.at[0].text);
		move_obstacles_add(obstacles, plan->vm, "", plan->refusal);
	}
	for (size_t i = 0; i < count; i++) {
		if (answer && i < answer->n_targets)
			merge(asked[i], answer->targets[i]);
		else
			message_set(&asked[i]->unchecked, replies.at[0].text);
		move_obstacles_add_target(obstacles, plan->vm, asked[i]);
	}
	return HV_OK;
}

static enum hv_rc ask_plan(struct cli *cli, Hv__MovePlanRequest *body, Hv__MoveObstacles *obstacles,
			   Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_MOVE_PLAN;
	request.move_plan = body;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_MOVE_PLAN, ret);
	return rc == HV_OK ? add_host_obstacles(cli, (*ret)->move_plan, obstacles, false) : rc;
}

static const Hv__WhatIfVm *outcome_of(const Hv__WhatIfResponse *forecast, const char *vm)
{
	for (size_t i = 0; i < forecast->n_vms; i++)
		if (strcmp(forecast->vms[i]->name, vm) == 0)
			return forecast->vms[i];
	return NULL;
}

/* The cluster's obstacles are those of now. The forecast knows what has moved by the VM's turn. */
static void drop_cluster_obstacles(Hv__MoveTarget *t)
{
	size_t kept = 0;

	for (size_t i = 0; i < t->n_obstacles; i++) {
		if (strcmp(t->obstacles[i]->kind, "cluster") == 0)
			message_freep(&t->obstacles[i]);
		else
			t->obstacles[kept++] = t->obstacles[i];
	}
	t->n_obstacles = kept;
}

static void block_free_targets(Hv__MovePlan *plan, const char *why)
{
	for (size_t i = 0; i < plan->n_targets; i++) {
		Hv__MoveTarget *t = plan->targets[i];

		if (t->n_obstacles)
			continue;
		MESSAGE_APPEND(t, obstacles, MESSAGE_NEW(obstacle));
		message_set(&t->obstacles[0]->kind, "cluster");
		message_set(&t->obstacles[0]->text, why);
	}
}

/* A host's answer about the running guest can still rule out the forecast's target. */
static void take_target(Hv__MovePlan *plan, const char *to)
{
	for (size_t i = 0; !*plan->refusal && i < plan->n_targets; i++) {
		Hv__MoveTarget *t = plan->targets[i];
		bool chosen = strcmp(t->node, to) == 0;

		if (chosen)
			drop_cluster_obstacles(t);
		if (chosen && !t->n_obstacles)
			message_set(&plan->target, to);
		plan->possible = plan->possible || !t->n_obstacles;
	}
}

static bool is_move(const Hv__WhatIfVm *vm)
{
	return vm && *vm->to && strcmp(vm->to, vm->from) != 0 && !*vm->reason;
}

static void take_forecast(Hv__MovePlan *plan, const Hv__WhatIfResponse *forecast)
{
	const Hv__WhatIfVm *vm = outcome_of(forecast, plan->vm);

	if (is_move(vm))
		take_target(plan, vm->to);
	else
		block_free_targets(plan, *forecast->refusal  ? forecast->refusal
					 : vm && *vm->reason ? vm->reason
							     : "the cluster would not move the VM");
}

static void begin_row(struct table *t, const Hv__MovePlan *plan, const char *node)
{
	table_cell(t, plan->possible ? PLAIN : RED, "%s", plan->vm);
	table_cell(t, PLAIN, "%s", plan->method);
	table_cell(t, PLAIN, "%s", node);
}

static void add_rows(struct table *t, const Hv__MovePlan *plan)
{
	if (*plan->refusal || !plan->n_targets) {
		begin_row(t, plan, "any");
		table_cell(t, RED, "%s", *plan->refusal ? plan->refusal : "there is no other host");
		return;
	}
	for (size_t i = 0; i < plan->n_targets; i++) {
		const Hv__MoveTarget *target = plan->targets[i];

		for (size_t k = 0; k < target->n_obstacles; k++) {
			begin_row(t, plan, target->node);
			table_cell(t, RED, "%s", target->obstacles[k]->text);
		}
		if (target->n_obstacles)
			continue;
		begin_row(t, plan, target->node);
		if (*target->unchecked)
			table_cell(t, YELLOW, "not checked: %s", target->unchecked);
		else
			table_cell(t, GREEN, "none%s",
				   plan->n_targets > 1 && strcmp(target->node, plan->target) == 0
				       ? "; the VM would go here"
				       : "");
	}
}

static void show_plans(struct cli *cli, const Hv__ControlResponse *response,
		       Hv__MovePlan *const *plans, size_t count)
{
	struct table t;

	if (cli->options.json)
		return;
	show_stale(cli, response);
	table_init(&t, 0, "VM|METHOD|TO|OBSTACLE");
	for (size_t i = 0; i < count; i++)
		add_rows(&t, plans[i]);
	if (count)
		table_print(&t, &cli->out);
	table_done(&t);
}

/* A plan that is not `possible` has its obstacles in the table. */
static enum hv_rc try_moves(struct cli *cli, const Hv__Command *command,
			    const Hv__MoveObstacles *obstacles, bool possible)
{
	enum hv_rc rc =
	    dry_run_try(cli, command,
			(struct plan_trial){
			    .as_view = true, .tells_obstacles = possible, .obstacles = obstacles});

	return possible && rc == HV_OK ? HV_OK : HV_REFUSED;
}

/* `refused`: the command is, although the plans have found no obstacle. */
static void show_verdict(struct cli *cli, Hv__MovePlan *const *plans, size_t count, bool refused)
{
	size_t possible = 0;

	for (size_t i = 0; i < count; i++)
		possible += plans[i]->possible;
	if (refused)
		out_printf(&cli->out, PLAIN, "The command would be refused.");
	else if (count == 1)
		out_printf(&cli->out, PLAIN, "%s %s move.", plans[0]->vm,
			   possible ? "can" : "cannot");
	else
		out_printf(&cli->out, PLAIN, "%zu of %zu VM%s can move.", possible, count,
			   plural(count));
	out_printf(&cli->out, PLAIN, " Nothing was changed.\n");
}

/* Without a forecast, as on a host without quorum, the obstacles are still worth showing. */
static void forecast_migration(struct cli *cli, Hv__Command *command, Hv__MoveObstacles *obstacles,
			       Hv__MovePlan *plan)
{
	_cleanup_response_ Hv__ControlResponse *forecast = NULL;

	if (strcmp(plan->method, "copy") == 0) { /* no guest moves, so the plan has the target */
		_cleanup_free_ char *chosen = hv_xstrdup(plan->target);

		message_set(&plan->target, "");
		take_target(plan, chosen);
		return;
	}
	if (what_if_ask_command(cli, command, obstacles, true, &forecast) == HV_OK)
		take_forecast(plan, forecast->what_if);
	else
		take_target(plan, "");
}

enum hv_rc migrate_dry_run(struct cli *cli, Hv__Command *command)
{
	_cleanup_message_ Hv__MoveObstacles *obstacles = MESSAGE_NEW(move_obstacles);
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__MovePlanRequest request = HV__MOVE_PLAN_REQUEST__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	request.vm = command->vm_migrate->name;
	request.node = command->vm_migrate->node;
	request.save = command->vm_migrate->save;
	request.force = command->vm_migrate->force;
	if (rc == HV_OK)
		rc = ask_plan(cli, &request, obstacles, &r);
	if (rc != HV_OK)
		return rc;
	forecast_migration(cli, command, obstacles, r->move_plan);
	show_plans(cli, r, &r->move_plan, 1);
	rc = try_moves(cli, command, obstacles, r->move_plan->possible);
	r->move_plan->possible = rc == HV_OK;
	if (cli->options.json)
		json_show(cli, r, json_of(&r->move_plan->base), false);
	else
		show_verdict(cli, &r->move_plan, 1, false);
	return rc;
}

static int drain_order(const void *a, const void *b)
{
	const Hv__VmInfo *x = *(Hv__VmInfo *const *)a, *y = *(Hv__VmInfo *const *)b;

	if (x->priority != y->priority)
		return x->priority > y->priority ? -1 : 1;
	return strcmp(x->name, y->name);
}

static enum hv_rc add_awaited_work(struct cli *cli, Hv__DrainPlan *drain)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_node(cli, &r);

	for (size_t i = 0; rc == HV_OK && i < r->node_show->n_drain_waits_for; i++) {
		MESSAGE_APPEND(drain, waits_for, hv_xstrdup(r->node_show->drain_waits_for[i]));
		if (!cli->options.json)
			out_printf(&cli->out, PLAIN, "The drain would be held by %s\n",
				   drain->waits_for[i]);
	}
	return rc;
}

/*
 * The forecast names each VM that the drain moves or that stays. Any other one leaves by itself, or
 * arrives and goes back.
 */
static void drop_leaving(struct cli *cli, Hv__DrainPlan *drain, const Hv__WhatIfResponse *forecast)
{
	size_t kept = 0;

	if (*forecast->refusal || forecast->n_vms != forecast->vms_total)
		return;
	for (size_t i = 0; i < drain->n_vms; i++) {
		if (outcome_of(forecast, drain->vms[i]->vm)) {
			drain->vms[kept++] = drain->vms[i];
			continue;
		}
		if (!cli->options.json)
			out_printf(&cli->out, PLAIN,
				   "%s is on its way, and will not stay on the host.\n",
				   drain->vms[i]->vm);
		message_freep(&drain->vms[i]);
	}
	drain->n_vms = kept;
}

/* `vm migrate` is refused while a VM is busy, as when it arrives. A drain waits for that. */
static void await_busy(Hv__MovePlan *plan, const Hv__WhatIfResponse *forecast)
{
	const Hv__WhatIfVm *vm = outcome_of(forecast, plan->vm);

	if (!*plan->refusal || plan->n_targets || !is_move(vm))
		return;
	MESSAGE_APPEND(plan, targets, MESSAGE_NEW(move_target));
	message_set(&plan->targets[0]->node, vm->to);
	message_set(&plan->targets[0]->unchecked, plan->refusal);
	message_set(&plan->refusal, "");
}

/* A drain is not held by a save that fails: the guest is shut down instead. */
static void warn_of_restarts(struct cli *cli, const Hv__DrainPlan *drain)
{
	for (size_t i = 0; !cli->options.json && i < drain->n_vms; i++)
		if (strcmp(drain->vms[i]->method, "save") == 0 && !drain->vms[i]->possible &&
		    !*drain->vms[i]->refusal)
			out_printf(&cli->out, YELLOW,
				   "If its memory cannot be saved, %s is shut down and started on "
				   "another host.\n",
				   drain->vms[i]->vm);
}

enum hv_rc drain_dry_run(struct cli *cli, Hv__Command *command)
{
	_cleanup_message_ Hv__DrainPlan *drain = MESSAGE_NEW(drain_plan);
	_cleanup_message_ Hv__MoveObstacles *obstacles = MESSAGE_NEW(move_obstacles);
	_cleanup_response_ Hv__ControlResponse *list = NULL, *forecast = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_VM_LIST, &list);

	if (rc != HV_OK)
		return rc;
	if (list->vm_list->n_vms)
		qsort(list->vm_list->vms, list->vm_list->n_vms, sizeof(void *), drain_order);
	drain->possible = true;
	for (size_t i = 0; i < list->vm_list->n_vms; i++) {
		_cleanup_response_ Hv__ControlResponse *r = NULL;
		Hv__MovePlanRequest request = HV__MOVE_PLAN_REQUEST__INIT;

		request.vm = list->vm_list->vms[i]->name;
		rc = ask_plan(cli, &request, obstacles, &r);
		if (rc != HV_OK)
			return rc;
		MESSAGE_APPEND(drain, vms, steal_ptr(r->move_plan));
	}
	rc = what_if_ask_command(cli, command, obstacles, false, &forecast);
	if (rc == HV_OK)
		rc = add_awaited_work(cli, drain);
	if (rc != HV_OK)
		return rc;
	drop_leaving(cli, drain, forecast->what_if);
	for (size_t i = 0; i < drain->n_vms; i++) {
		await_busy(drain->vms[i], forecast->what_if);
		take_forecast(drain->vms[i], forecast->what_if);
		drain->possible = drain->possible && drain->vms[i]->possible;
	}
	show_plans(cli, list, drain->vms, drain->n_vms);
	warn_of_restarts(cli, drain);
	rc = try_moves(cli, command, obstacles, drain->possible);
	if (!cli->options.json)
		show_verdict(cli, drain->vms, drain->n_vms, drain->possible && rc != HV_OK);
	drain->possible = rc == HV_OK;
	if (cli->options.json)
		json_show(cli, list, json_of(&drain->base), false);
	return rc;
}

/* ---- what-if */

/* False for a viewer, and for a VM that is busy: a drain waits for that. */
static bool ask_quietly(struct cli *cli, char *vm, Hv__MoveObstacles *obstacles,
			Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__MovePlanRequest body = HV__MOVE_PLAN_REQUEST__INIT;

	body.vm = vm;
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_MOVE_PLAN;
	request.move_plan = &body;
	return client_ask(&cli->client, cli->service, &request, MOVE_CHECKS_MS, ret) ==
		   CLIENT_ANSWERED &&
	       (*ret)->body_case == HV__CONTROL_RESPONSE__BODY_MOVE_PLAN &&
	       !*(*ret)->move_plan->refusal &&
	       add_host_obstacles(cli, (*ret)->move_plan, obstacles, true) == HV_OK;
}

/* Disks share the source's link, so each VM also waits for the disks of those before it. */
static void add_disk_times(Hv__WhatIfResponse *f)
{
	_cleanup_free_ uint64_t *bytes = hv_xcalloc(f->n_vms + 1, sizeof(*bytes));
	uint64_t all = 0;

	for (size_t i = 0; i < f->n_vms; i++) {
		const Hv__WhatIfVm *vm = f->vms[i];

		all += vm->disk_bytes;
		for (size_t k = 0; vm->disk_bytes && k < f->n_vms; k++)
			if (k == i || f->vms[k]->after_ms > vm->after_ms ||
			    (f->vms[k]->after_ms == vm->after_ms && f->vms[k]->disk_bytes))
				bytes[k] += vm->disk_bytes;
	}
	for (size_t i = 0; i < f->n_vms; i++)
		f->vms[i]->after_ms += bytes[i] * 1000 / f->disk_bytes_per_s;
	f->duration_ms += all * 1000 / f->disk_bytes_per_s;
}

static const Hv__MovePlan *plan_of(const Hv__DrainPlan *plans, const char *vm)
{
	for (size_t i = 0; i < plans->n_vms; i++)
		if (strcmp(plans->vms[i]->vm, vm) == 0)
			return plans->vms[i];
	return NULL;
}

void move_plan_survey(struct cli *cli, const Hv__WhatIfResponse *forecast, uint64_t end_ms,
		      Hv__DrainPlan *plans, Hv__MoveObstacles *obstacles)
{
	for (size_t i = 0; i < forecast->n_vms && mono_ms() <= end_ms; i++) {
		_cleanup_response_ Hv__ControlResponse *r = NULL;
		const Hv__WhatIfVm *vm = forecast->vms[i];

		if (vm->with_disks && !plan_of(plans, vm->name) &&
		    ask_quietly(cli, vm->name, obstacles, &r))
			MESSAGE_APPEND(plans, vms, steal_ptr(r->move_plan));
	}
}

static bool is_checked(const Hv__MovePlan *plan, const char *node)
{
	for (size_t i = 0; plan && i < plan->n_targets; i++)
		if (strcmp(plan->targets[i]->node, node) == 0)
			return !*plan->targets[i]->unchecked;
	return false;
}

static const char *host_obstacle(const Hv__MovePlan *plan, const char *node)
{
	for (size_t i = 0; i < plan->n_targets; i++) {
		const Hv__MoveTarget *t = plan->targets[i];

		for (size_t k = 0; strcmp(t->node, node) == 0 && k < t->n_obstacles; k++)
			if (strcmp(t->obstacles[k]->kind, "cluster") != 0)
				return t->obstacles[k]->text;
	}
	return NULL;
}

/* For an obstacle that did not fit into the request: a drain tries the next host. False: none is left. */
static bool find_way(const Hv__MovePlan *plan, Hv__WhatIfVm *vm)
{
	const char *why = *plan->refusal ? plan->refusal : host_obstacle(plan, vm->to);

	if (!why)
		return true;
	for (size_t i = 0; !*plan->refusal && i < plan->n_targets; i++) {
		if (!plan->targets[i]->n_obstacles) {
			message_set(&vm->to, plan->targets[i]->node);
			return true;
		}
	}
	message_set(&vm->to, "");
	message_set(&vm->change, "stuck");
	message_set(&vm->reason, why);
	return false;
}

void move_plan_count_disks(const Hv__DrainPlan *plans, Hv__WhatIfResponse *forecast)
{
	for (size_t i = 0; i < forecast->n_vms; i++) {
		Hv__WhatIfVm *vm = forecast->vms[i];
		const Hv__MovePlan *plan = plan_of(plans, vm->name);

		if (!vm->with_disks)
			continue;
		if (plan && !find_way(plan, vm)) {
			forecast->vms_stuck++;
			forecast->vms_disks_uncounted -=
			    forecast->vms_disks_uncounted && !vm->to_copy;
			continue;
		}
		if (!is_checked(plan, vm->to))
			message_set(&vm->reason, UNCHECKED_DISKS);
		vm->disk_bytes = plan && !vm->to_copy ? plan->disk_bytes : 0;
		if (forecast->vms_disks_uncounted && vm->disk_bytes)
			forecast->vms_disks_uncounted--;
	}
	if (forecast->disk_bytes_per_s)
		add_disk_times(forecast);
}
