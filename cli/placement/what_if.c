/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/placement/what_if.h"

#include "base/clock.h"
#include "cli/output/format.h"
#include "cli/output/show_protection.h"
#include "cli/vm/move_plan.h"
#include "cli/host/zones.h"
#include "proto/message.h"
#include "proto/move_obstacles.h"

#include <string.h>
#include <unistd.h>

#define FORECAST_MS 60000 /* other users' questions may come first */

static enum hv_rc ask(struct cli *cli, const Hv__WhatIfRequest *question, bool quiet,
		      Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__MoveObstacles fitting = move_obstacles_within(
	    question->obstacles, geteuid() == 0 ? SIZE_MAX : MOVE_OBSTACLES_USER_BYTES);
	Hv__WhatIfRequest sent = *question;
	enum client_result result;

	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_WHAT_IF;
	sent.obstacles = fitting.n_items ? &fitting : NULL;
	request.what_if = &sent;
	result = client_ask(&cli->client, cli->service, &request, FORECAST_MS, &r);
	if (result != CLIENT_ANSWERED || r->body_case != HV__CONTROL_RESPONSE__BODY_WHAT_IF)
		return quiet ? HV_FAILED
			     : cli_check_answer(cli, result, r, HV__CONTROL_RESPONSE__BODY_WHAT_IF);
	*ret = steal_ptr(r);
	return HV_OK;
}

enum hv_rc what_if_ask_command(struct cli *cli, Hv__Command *command, Hv__MoveObstacles *obstacles,
			       bool quiet, Hv__ControlResponse **ret)
{
	Hv__WhatIfRequest question = HV__WHAT_IF_REQUEST__INIT;

	question.command = command;
	question.tries_unfit = true;
	question.obstacles = obstacles;
	return ask(cli, &question, quiet, ret);
}

/* ---- the answer */

static void show_fences(const struct out *o, const Hv__WhatIfResponse *w)
{
	char buf[FORMAT_LEN];

	for (size_t i = 0; i < w->n_fences; i++) {
		const Hv__WhatIfFence *f = w->fences[i];

		if (*f->by)
			out_printf(o, PLAIN, "%s is fenced by %s, after %s.\n", f->node, f->by,
				   format_duration(buf, f->after_ms));
		else
			out_printf(o, RED, "%s is not proven off.\n", f->node);
	}
}

static bool is_harmed(const Hv__WhatIfVm *vm)
{
	return strcmp(vm->change, "down") == 0 || strcmp(vm->change, "stuck") == 0;
}

static const char *outcome_words(const Hv__WhatIfVm *vm)
{
	if (!is_harmed(vm))
		return vm->change;
	return strcmp(vm->change, "down") == 0 ? "stays down" : "cannot leave";
}

static void show_changes(const struct out *o, const Hv__WhatIfResponse *w)
{
	_cleanup_(table_done) struct table t = {0};
	struct remedies remedies = {0};
	char buf[FORMAT_LEN];

	if (!w->n_vms)
		return;
	table_init(&t, 0, "VM|OUTCOME|FROM|TO|>AFTER|WHY");
	for (size_t i = 0; i < w->n_vms; i++) {
		const Hv__WhatIfVm *vm = w->vms[i];

		table_cell(&t, PLAIN, "%s", vm->name);
		table_cell(&t, is_harmed(vm) ? RED : GREEN, "%s", outcome_words(vm));
		table_cell(&t, PLAIN, "%s", vm->from);
		table_cell(&t, PLAIN, "%s", is_harmed(vm) ? "" : vm->to);
		table_cell(&t, PLAIN, "%s",
			   vm->after_ms && !is_harmed(vm) ? format_duration(buf, vm->after_ms)
							  : "");
		table_cell(&t, PLAIN, "%s", vm->reason);
		remedies_add(&remedies, vm->name, vm->remedy);
	}
	table_print(&t, o);
	if (w->vms_total > w->n_vms)
		out_printf(o, DIM, "and %zu more\n", w->vms_total - w->n_vms);
	remedies_show(&remedies, o);
}

static void show_sum(const struct out *o, const Hv__WhatIfResponse *w)
{
	char buf[FORMAT_LEN];

	if (!w->vms_total)
		out_printf(o, PLAIN, "No VM would be started, stopped or moved.\n");
	if (w->vms_down)
		out_printf(o, RED, "%u VM%s would stay down.\n", w->vms_down,
			   w->vms_down == 1 ? "" : "s");
	if (w->vms_stuck)
		out_printf(o, RED, "%u VM%s could not leave.\n", w->vms_stuck,
			   w->vms_stuck == 1 ? "" : "s");
	if (w->duration_ms && w->vms_total > w->vms_down + w->vms_stuck)
		out_printf(
		    o, PLAIN, "This would take about %s, by %s.\n",
		    format_duration(buf, w->duration_ms),
		    w->measured
			? "the times that this cluster has measured"
			: "usual times for the steps that this cluster has not measured lately");
	if (w->vms_disks_uncounted)
		out_printf(o, YELLOW, "Copying the local disks of %u VM%s is not counted.\n",
			   w->vms_disks_uncounted, w->vms_disks_uncounted == 1 ? "" : "s");
}

static void show_dead_devices(const struct out *o, const Hv__WhatIfResponse *w)
{
	const Hv__WhatIfDeadDevices *dead = w->dead_devices;
	const char *when =
	    *w->zone ? "Without the zone's fence devices" : "If the BMC dies with its host,";
	char buf[FORMAT_LEN];

	if (!dead || !dead->n_fences)
		return;
	if (dead->never_ends)
		out_printf(o, YELLOW,
			   "%s the failover never ends: it waits for 'hvcluster fence confirm'.\n",
			   when);
	else if (*w->zone && dead->duration_ms == w->duration_ms)
		out_printf(o, PLAIN, "The zone's BMCs and other fence devices count as dead.\n");
	else
		out_printf(o, PLAIN, "If the BMC dies with its host, it takes about %s.\n",
			   format_duration(buf, dead->duration_ms));
	if (!dead->never_ends && dead->vms_down > w->vms_down)
		out_printf(o, RED, "Then %u more of the VMs would stay down.\n",
			   dead->vms_down - w->vms_down);
}

static void show_answer(const struct out *o, const Hv__WhatIfResponse *w)
{
	if (*w->refusal) {
		out_printf(o, RED, "The command would be refused:\n");
		out_wrapped(o, 2, w->refusal);
		if (*w->hint)
			out_printf(o, PLAIN, "  try: %s\n", w->hint);
		return;
	}
	if (*w->note)
		out_wrapped(o, 0, w->note);
	show_fences(o, w);
	show_changes(o, w);
	show_sum(o, w);
	show_dead_devices(o, w);
	if (!w->n_unprotected)
		return;
	out_printf(o, RED, "Afterwards %u more VM%s would not be protected:\n",
		   w->unprotected_total, w->unprotected_total == 1 ? "" : "s");
	show_unprotected(o, w->unprotected, w->n_unprotected, w->unprotected_total);
}

/* The forecast names the VMs that take disks along, and is repeated with what hosts object to. */
static enum hv_rc ask_about_drain(struct cli *cli, Hv__WhatIfRequest question,
				  Hv__ControlResponse **ret)
{
	_cleanup_message_ Hv__MoveObstacles *obstacles = MESSAGE_NEW(move_obstacles);
	_cleanup_message_ Hv__DrainPlan *plans = MESSAGE_NEW(drain_plan);
	uint64_t end_ms = mono_ms() + MOVE_CHECKS_MS;

	question.obstacles = obstacles;
	for (;;) {
		_cleanup_response_ Hv__ControlResponse *r = NULL;
		enum hv_rc rc = ask(cli, &question, false, &r);
		size_t known = obstacles->n_items;

		if (rc != HV_OK || !r)
			return rc;
		move_plan_survey(cli, r->what_if, end_ms, plans, obstacles);
		if (obstacles->n_items == known) {
			move_plan_count_disks(plans, r->what_if);
			*ret = steal_ptr(r);
			return HV_OK;
		}
	}
}

static enum hv_rc ask_and_show(struct cli *cli, Hv__WhatIfRequest *question)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	bool drains =
	    question->command && question->command->body_case == HV__COMMAND__BODY_NODE_DRAIN;
	enum hv_rc rc =
	    drains ? ask_about_drain(cli, *question, &r) : ask(cli, question, false, &r);

	if (rc != HV_OK || !r)
		return rc;
	if (cli->options.json) {
		json_show(cli, r, json_of(&r->what_if->base), false);
		return HV_OK;
	}
	show_stale(cli, r);
	show_answer(&cli->out, r->what_if);
	out_printf(&cli->out, DIM, "This is a forecast. Nothing was changed.\n");
	return HV_OK;
}

/* ---- the questions */

enum hv_rc what_if_show_command(struct cli *cli, Hv__Command *command)
{
	Hv__WhatIfRequest question = HV__WHAT_IF_REQUEST__INIT;

	question.command = command;
	question.protection = true;
	return ask_and_show(cli, &question);
}

enum hv_rc cmd_what_if_lose(struct cli *cli)
{
	Hv__WhatIfRequest question = HV__WHAT_IF_REQUEST__INIT;
	enum hv_rc rc = HV_OK;

	if (!cli->n_args && !cli->options.zone)
		return cli_fail(cli, HV_USAGE, "hvcluster help what-if lose",
				"'what-if lose' needs a HOST, or " OPT("--zone"));
	if (cli->options.zone) {
		rc = zones_check_name(cli, cli->options.zone);
		question.zone = (char *)cli->options.zone;
	}
	for (size_t i = 0; rc == HV_OK && i < cli->n_args; i++)
		rc = cli_check_name(cli, "host", cli->args[i]);
	question.lose = (char **)cli->args;
	question.n_lose = cli->n_args;
	return rc == HV_OK ? ask_and_show(cli, &question) : rc;
}

enum hv_rc cmd_what_if_drain(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodeDrain drain = HV__NODE_DRAIN__INIT;
	enum hv_rc rc = cli_check_name(cli, "host", cli->args[0]);

	drain.node = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_NODE_DRAIN;
	command.node_drain = &drain;
	return rc == HV_OK ? what_if_show_command(cli, &command) : rc;
}

enum hv_rc cmd_what_if_start(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;
	const char *node = NULL;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc == HV_OK)
		rc = cli_node(cli, 1, cli->options.on, &node);
	start.name = (char *)cli->args[0];
	start.node = (char *)(node ? node : "");
	command.body_case = HV__COMMAND__BODY_VM_START;
	command.vm_start = &start;
	return rc == HV_OK ? what_if_show_command(cli, &command) : rc;
}

/* The rule's own command reads the words, and comes back to what_if_show_command(). */
enum hv_rc cmd_what_if_rule(struct cli *cli)
{
	bool add = strcmp(cli->args[0], "add") == 0, remove = strcmp(cli->args[0], "remove") == 0;

	if (add ? cli->n_args < 3 : !remove || cli->n_args != 2)
		return cli_fail(cli, HV_USAGE, "hvcluster help what-if rule",
				"'what-if rule' needs 'add' or 'remove', and that command's words");
	memmove(cli->args, cli->args + 1, cli->n_args * sizeof(*cli->args));
	cli->n_args--;
	return add ? cmd_rule_add(cli) : cmd_rule_remove(cli);
}

enum hv_rc cmd_what_if_storage_loss(struct cli *cli)
{
	Hv__WhatIfRequest question = HV__WHAT_IF_REQUEST__INIT;
	const char *node = NULL;
	enum hv_rc rc = cli_node(cli, 1, NULL, &node);

	if (rc == HV_OK && *cli->args[0] != '/')
		rc = cli_check_name(cli, "storage", cli->args[0]);
	question.storage = (char *)cli->args[0];
	question.storage_node = (char *)(node ? node : "");
	return rc == HV_OK ? ask_and_show(cli, &question) : rc;
}
