/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rolls: begin, continue and cancel one, and show or follow it. */
#include "cli/maintenance/cmd_roll.h"

#include "cli/output/effects.h"
#include "cli/await.h"
#include "cli/confirm.h"
#include "cli/parse/values.h"

#include <string.h>

#define LOOK "hvcluster roll status"

static bool is_running(const Hv__RollResponse *r)
{
	return strcmp(r->state, "running") == 0;
}

static const Hv__RollHost *current_host(const Hv__RollResponse *r)
{
	for (size_t i = 0; i < r->n_hosts; i++)
		if (strcmp(r->hosts[i]->name, r->current) == 0)
			return r->hosts[i];
	return NULL;
}

/* ---- showing */

static void show_output(const struct out *o, const Hv__RollHost *h)
{
	if (!h || !*h->output)
		return;
	out_printf(o, BOLD, "\nThe update program of %s printed last:\n", h->name);
	for (const char *line = h->output; *line; line += *line == '\n') {
		int len = (int)strcspn(line, "\n");

		out_printf(o, PLAIN, "  %.*s\n", len, line);
		line += len;
	}
}

static void show_hosts(const struct out *o, const Hv__RollResponse *r)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "HOST|STATE|REBOOT|LATEST CHECK");
	for (size_t i = 0; i < r->n_hosts; i++) {
		const Hv__RollHost *h = r->hosts[i];

		table_cell(&t, PLAIN, "%s", h->name);
		table_cell(&t, PLAIN, "%s", h->state);
		table_cell(&t, h->needs_reboot ? YELLOW : PLAIN, "%s",
			   h->needs_reboot ? "needed"
			   : h->rebooted   ? "done"
					   : "");
		table_cell(&t, PLAIN, "%s", h->finding);
	}
	table_print(&t, o);
}

static void time_cell(struct table *t, uint64_t ms)
{
	if (ms)
		table_cell(t, PLAIN, "%.1f s", (double)ms / 1000);
	else
		table_cell(t, DIM, "-");
}

static void show_phases(const struct out *o, const Hv__RollResponse *r)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "PHASE|>FORECAST|>MEASURED|REMARK");
	for (size_t i = 0; i < r->n_drill_phases; i++) {
		const Hv__DrillPhase *p = r->drill_phases[i];

		table_cell(&t, PLAIN, "%s", p->text);
		time_cell(&t, p->forecast_ms);
		time_cell(&t, p->measured_ms);
		table_cell(&t, YELLOW, "%s", p->note);
	}
	table_print(&t, o);
}

/* A drill has a forecast from the moment at which it takes its host away. */
static bool has_phases(const Hv__RollResponse *r)
{
	return r->n_drill_phases && r->drill_phases[0]->forecast_ms;
}

static const char *state_word(const Hv__RollResponse *r)
{
	if (!*r->drill || strcmp(r->state, "done") != 0)
		return r->state;
	return r->rc == HV_OK ? "passed" : has_phases(r) ? "failed" : "refused";
}

static void show_roll(const struct out *o, const Hv__RollResponse *r)
{
	if (!r->op) {
		out_printf(o, PLAIN, "There has been no rolling update.\n");
		return;
	}
	out_printf(o, BOLD, "%s %s: ",
		   r->dry_run  ? "Dry run"
		   : *r->drill ? "Drill"
			       : "Roll",
		   state_word(r));
	out_printf(o, PLAIN, "%s.\n", r->text);
	if (*r->hint)
		out_printf(o, PLAIN, "To go on: %s.\n", r->hint);
	out_printf(o, PLAIN, "\n");
	if (has_phases(r))
		show_phases(o, r);
	else
		show_hosts(o, r);
}

/* ---- following */

/* A dry run or a drill that finds faults has its result, which is shown as any other. */
static enum hv_rc conclude(struct cli *cli, const Hv__ControlResponse *response, bool cancelling)
{
	const Hv__RollResponse *r = response->roll;
	enum hv_rc rc = cancelling && r->rc == HV_CANCELLED ? HV_OK : (enum hv_rc)r->rc;

	if (rc != HV_OK && !r->dry_run && !has_phases(r)) {
		rc = cli_fail(cli, rc, *r->hint ? r->hint : LOOK, "%s %s: %s",
			      *r->drill ? "drill" : "roll", state_word(r), r->text);
		if (!cli->options.json)
			show_output(&cli->err, current_host(r));
	} else if (cli->options.json) {
		json_show(cli, response, json_of(&r->base), false);
	} else {
		show_roll(&cli->out, r);
		if (is_running(r))
			out_printf(&cli->out, DIM, "\n  follow it: " LOOK " --wait\n");
		else if (*r->hint && strcmp(r->state, "done") == 0 && !r->dry_run && !*r->drill)
			rc = upgrade_offer_finish(cli);
	}
	return rc;
}

/* Asks until the roll has ended; without --wait until all hosts are checked. */
static enum hv_rc follow_and_conclude(struct cli *cli, bool cancelling)
{
	_cleanup_await_ struct await a = {.cli = cli,
					  .what = "the rolling update goes on, but",
					  .hint = "hvcluster roll status --wait"};
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__RollRequest roll = HV__ROLL_REQUEST__INIT;

	request.body_case = HV__CONTROL_REQUEST__BODY_ROLL;
	request.roll = &roll;
	while (cli_await(&a, &request)) {
		const Hv__RollResponse *r = a.answer->roll;
		bool checked = strcmp(r->phase, "checking") != 0;

		if (!is_running(r) || (checked && !cli->options.wait))
			return conclude(cli, a.answer, cancelling);
		if (checked)
			await_step(&a, "[%u/%zu] %s", r->done + 1, r->n_hosts, r->text);
	}
	return await_fail(&a, "the rolling update has not ended after %u s, and goes on",
			  cli->options.timeout_s);
}

enum hv_rc roll_send_and_follow(struct cli *cli, Hv__Command *command)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	const char *subject = command->body_case == HV__COMMAND__BODY_DRILL ? "drill" : "roll";
	enum hv_rc rc = cli_send(
	    cli, command, &(struct request_words){.subject = subject, .look = LOOK}, &response);

	if (rc != HV_OK)
		return rc;
	return follow_and_conclude(cli, command->body_case == HV__COMMAND__BODY_ROLL_CANCEL);
}

/* ---- the commands */

static Hv__RollOptions options_of(const struct cli *cli)
{
	Hv__RollOptions o = HV__ROLL_OPTIONS__INIT;

	o.restart_vms = cli->options.restart_vms;
	o.stop_tied = cli->options.stop_tied_vms;
	o.update_timeout_s = cli->options.update_timeout_s;
	o.host_timeout_s = cli->options.host_timeout_s;
	return o;
}

static Hv__RollReboot reboot_of(const char *choice)
{
	if (value_is(choice, "only"))
		return HV__ROLL_REBOOT__REBOOT_ONLY;
	if (value_is(choice, "always"))
		return HV__ROLL_REBOOT__REBOOT_ALWAYS;
	return value_is(choice, "never") ? HV__ROLL_REBOOT__REBOOT_NEVER
					 : HV__ROLL_REBOOT__REBOOT_IF_NEEDED;
}

enum hv_rc roll_loses(struct cli *cli, struct loss *loss)
{
	if (!cli->options.dry_run)
		loss_add(loss, "%s drained%s rebooted, one after the other.",
			 cli->n_args ? "These hosts are" : "All hosts are",
			 value_is(cli->options.reboot, "only") ? " and" : ", updated and perhaps");
	if (!cli->options.dry_run && cli->options.stop_tied_vms)
		loss_add(loss,
			 "VMs that no other host can run are down while their host is updated.");
	return HV_OK;
}

enum hv_rc cmd_roll(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__Roll roll = HV__ROLL__INIT;
	Hv__RollOptions options = options_of(cli);
	enum hv_rc rc = HV_OK;

	roll.reboot = reboot_of(cli->options.reboot);
	for (size_t i = 0; i < cli->n_args && rc == HV_OK; i++)
		rc = cli_check_name(cli, "host", cli->args[i]);
	if (rc != HV_OK)
		return rc;
	roll.nodes = (char **)cli->args;
	roll.n_nodes = cli->n_args;
	roll.dry_run = cli->options.dry_run;
	roll.options = &options;
	command.body_case = HV__COMMAND__BODY_ROLL;
	command.roll = &roll;
	return roll_send_and_follow(cli, &command);
}

enum hv_rc cmd_roll_continue(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__RollContinue more = HV__ROLL_CONTINUE__INIT;
	Hv__RollOptions options = options_of(cli);

	more.options = &options;
	more.skip = cli->options.skip;
	command.body_case = HV__COMMAND__BODY_ROLL_CONTINUE;
	command.roll_continue = &more;
	/* A trial holds the roll still, and real checks would replace the roll that has stopped. */
	if (cli->options.dry_run)
		effects_lack(cli, "the remaining drains, with the VMs that they move or shut down");
	return roll_send_and_follow(cli, &command);
}

enum hv_rc cmd_roll_cancel(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__RollCancel cancel = HV__ROLL_CANCEL__INIT;

	command.body_case = HV__COMMAND__BODY_ROLL_CANCEL;
	command.roll_cancel = &cancel;
	return roll_send_and_follow(cli, &command);
}

/* The host that was named, else the last one whose program has printed something. */
static const Hv__RollHost *host_to_show(const struct cli *cli, const Hv__RollResponse *r)
{
	const Hv__RollHost *found = NULL;

	for (size_t i = 0; i < r->n_hosts; i++)
		if (cli->n_args ? strcmp(cli->args[0], r->hosts[i]->name) == 0
				: *r->hosts[i]->output)
			found = r->hosts[i];
	return found;
}

enum hv_rc cmd_roll_status(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__RollRequest roll = HV__ROLL_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_ROLL;
	request.roll = &roll;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_ROLL, &response);
	if (rc != HV_OK)
		return rc;
	if (cli->n_args && !(cli->options.wait && response->stale) &&
	    !host_to_show(cli, response->roll))
		return cli_fail(cli, HV_NOT_FOUND, LOOK,
				"the latest rolling update has no host " SUBJECT, cli->args[0]);
	if (cli->options.wait)
		return follow_and_conclude(cli, false);
	if (cli->options.json) {
		json_show(cli, response, json_of(&response->roll->base), false);
		return HV_OK;
	}
	show_stale(cli, response);
	show_roll(&cli->out, response->roll);
	show_output(&cli->out, host_to_show(cli, response->roll));
	return HV_OK;
}
