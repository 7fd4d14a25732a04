/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `balance` and `balance apply`. */
#include "base/plural.h"
#include "cli/cli.h"
#include "cli/output/format.h"

#include <inttypes.h>
#include <string.h>

static void share_cell(struct table *t, enum colour colour, uint32_t now, uint32_t after)
{
	if (now == after)
		table_cell(t, colour, "%u%%", now);
	else
		table_cell(t, colour, "%u%% -> %u%%", now, after);
}

static void show_hosts(struct cli *cli, const Hv__BalancePlan *plan)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "HOST|VMS|CPU|MEMORY|REMARK");
	for (size_t i = 0; i < plan->n_hosts; i++) {
		const Hv__BalanceHost *host = plan->hosts[i];

		table_cell(&t, PLAIN, "%s", host->name);
		table_cell(&t, PLAIN, "%u", host->vm_count);
		share_cell(&t, PLAIN, host->cpu_percent, host->cpu_after_percent);
		share_cell(&t, PLAIN, host->memory_percent, host->memory_after_percent);
		table_cell(&t, RED, "%s", host->short_of_memory ? "short of memory" : "");
	}
	table_print(&t, &cli->out);
	if (plan->unmeasured)
		out_printf(&cli->out, YELLOW, "These figures include estimates for %u VM%s.\n",
			   plan->unmeasured, plural(plan->unmeasured));
	out_printf(&cli->out, PLAIN, "\n");
}

static void show_moves(struct cli *cli, const Hv__BalancePlan *plan)
{
	_cleanup_(table_done) struct table t = {0};
	char buf[FORMAT_LEN];

	table_init(&t, 0, "VM|FROM|TO|COPIES|GAIN|REASON");
	for (size_t i = 0; i < plan->n_moves; i++) {
		const Hv__BalanceMove *move = plan->moves[i];

		if (move->n_with)
			table_cell(&t, PLAIN, "%s and %zu more", move->vm, move->n_with);
		else
			table_cell(&t, PLAIN, "%s", move->vm);
		table_cell(&t, PLAIN, "%s", move->from);
		table_cell(&t, PLAIN, "%s", move->to);
		table_cell(&t, PLAIN, "%s", format_mib(buf, move->copy_mib));
		if (*move->resource)
			table_cell(&t, GREEN, "%u%% %s", move->gain_percent, move->resource);
		else
			table_cell(&t, PLAIN, "%s", "");
		table_cell(&t, PLAIN, "%s", move->reason);
	}
	table_print(&t, &cli->out);
	out_printf(&cli->out, PLAIN, "\n");
}

static void show_plan(struct cli *cli, const Hv__BalancePlan *plan)
{
	const struct out *o = &cli->out;

	if (plan->n_hosts)
		show_hosts(cli, plan);
	if (plan->n_moves)
		show_moves(cli, plan);
	if (*plan->note)
		out_printf(o, PLAIN, "No %smoves: %s.\n", plan->n_moves ? "further " : "",
			   plan->note);
	if (plan->op)
		out_printf(o, PLAIN, "VMs are being moved: hvcluster op show %" PRIu64 " --wait\n",
			   plan->op);
	else if (plan->automatic)
		out_printf(o, PLAIN, "The cluster moves VMs by itself, since stickiness is off.\n");
	else if (plan->n_moves)
		out_printf(o, PLAIN,
			   "Nothing was changed. To move them: hvcluster balance apply\n");
	if (strcmp(plan->placement, "load") != 0)
		out_printf(o, DIM,
			   "placement is '%s'. To go by measured load: hvcluster settings set "
			   "placement load\n",
			   plan->placement);
}

enum hv_rc cmd_balance(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__BalanceRequest body = HV__BALANCE_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_BALANCE;
	request.balance = &body;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_BALANCE, &r);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show(cli, r, json_of(&r->balance->base), false);
		return HV_OK;
	}
	show_stale(cli, r);
	show_plan(cli, r->balance);
	return HV_OK;
}

enum hv_rc cmd_balance_apply(struct cli *cli)
{
	const struct request_words words = {"cluster", "balanced", "hvcluster balance", NULL, NULL};
	Hv__Command command = HV__COMMAND__INIT;
	Hv__Balance body = HV__BALANCE__INIT;

	command.body_case = HV__COMMAND__BODY_BALANCE;
	command.balance = &body;
	return cli_command(cli, &command, &words);
}
