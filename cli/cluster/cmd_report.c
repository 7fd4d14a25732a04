/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/cli.h"
#include "cli/output/format.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>

/* The VM with the least time at `offset`, or with `latest` the greatest; NULL if none has one. */
static const Hv__FailoverVm *extreme_vm(const Hv__FailoverReport *r, size_t offset, bool latest)
{
	const Hv__FailoverVm *found = NULL;
	uint64_t best = 0;

	for (size_t i = 0; i < r->n_vms; i++) {
		uint64_t us = *(const uint64_t *)((const char *)r->vms[i] + offset);

		if (us == FORMAT_NEVER || (found && (latest ? us <= best : us >= best)))
			continue;
		found = r->vms[i];
		best = us;
	}
	return found;
}

static uint64_t phase_us(const json_t *phase)
{
	return (uint64_t)json_integer_value(json_object_get(phase, "at_us"));
}

/* Adds a row, unless the event has not happened. Fencing may begin before every node has the view. */
static void add_phase(json_t *phases, const char *name, uint64_t us, const char *text)
{
	size_t at = json_array_size(phases);

	if (us == FORMAT_NEVER)
		return;
	while (at && phase_us(json_array_get(phases, at - 1)) > us)
		at--;
	json_array_insert_new(phases, at,
			      json_pack("{ss sI so}", "name", name, "at_us", (json_int_t)us, "text",
					json_text(text)));
}

static void add_vm_phase(json_t *phases, const char *name, uint64_t us, const char *what,
			 const Hv__FailoverVm *vm)
{
	_cleanup_free_ char *text = hv_xasprintf("%s: %s on %s", what, vm->name, vm->node);

	add_phase(phases, name, us, text);
}

static bool by_watchdog(const Hv__FailoverReport *r)
{
	return strcmp(r->fence_outcome, "watchdog") == 0;
}

static const char *fence_end_text(const Hv__FailoverReport *r)
{
	if (strcmp(r->fence_outcome, "none") == 0)
		return "fence ended without proof that it is off";
	return by_watchdog(r) ? "watchdog: its timeout has passed" : "fence agent: it is off";
}

static json_t *timeline(const Hv__FailoverReport *r)
{
	const Hv__FailoverVm *began = extreme_vm(r, offsetof(Hv__FailoverVm, began_us), false);
	const Hv__FailoverVm *first = extreme_vm(r, offsetof(Hv__FailoverVm, running_us), false);
	const Hv__FailoverVm *last = extreme_vm(r, offsetof(Hv__FailoverVm, running_us), true);
	json_t *phases = json_array();

	add_phase(phases, "detected", 0, "detected: corosync reported the loss");
	add_phase(phases, "view", r->view_us, "view committed: every host knows");
	add_phase(phases, "fence-began", r->fence_began_us, "fence started");
	add_phase(phases, "fence-ended", r->fence_ended_us, fence_end_text(r));
	add_phase(phases, "fenced", r->fenced_us, "fenced: the proof is committed");
	if (began)
		add_vm_phase(phases, "first-start", began->began_us, "first start", began);
	if (first)
		add_vm_phase(phases, "first-running", first->running_us, "first VM running", first);
	if (last && last != first)
		add_vm_phase(phases, "last-running", last->running_us, "last VM running", last);
	return phases;
}

static void show_timeline(const struct out *o, const Hv__FailoverReport *r)
{
	_cleanup_(table_done) struct table t = {0};
	json_auto_t *phases = timeline(r);
	uint64_t before_us = FORMAT_NEVER;
	char buf[FORMAT_LEN];

	table_init(&t, 2, ">AFTER|>STEP|PHASE");
	for (size_t i = 0; i < json_array_size(phases); i++) {
		const json_t *phase = json_array_get(phases, i);
		uint64_t us = phase_us(phase);

		table_cell(&t, PLAIN, "%s", format_us(buf, us));
		table_cell(&t, DIM, "%s", format_step_us(buf, before_us, us));
		table_cell(&t, PLAIN, "%s", json_string_value(json_object_get(phase, "text")));
		before_us = us;
	}
	table_print(&t, o);
}

static void show_failover_vms(const struct out *o, const Hv__FailoverReport *r)
{
	_cleanup_(table_done) struct table t = {0};
	char a[FORMAT_LEN], b[FORMAT_LEN], c[FORMAT_LEN], d[FORMAT_LEN];

	if (!r->n_vms)
		return;
	fputc('\n', o->file);
	table_init(&t, 2, "VM|HOST|>DECIDED|>START BEGAN|>CREATED|>RUNNING|RESULT");
	for (size_t i = 0; i < r->n_vms; i++) {
		const Hv__FailoverVm *vm = r->vms[i];
		bool running = vm->running_us != FORMAT_NEVER;

		table_cell(&t, PLAIN, "%s", vm->name);
		table_cell(&t, PLAIN, "%s", *vm->node ? vm->node : "-");
		table_cell(&t, PLAIN, "%s", format_us(a, vm->decided_us));
		table_cell(&t, PLAIN, "%s", format_us(b, vm->began_us));
		table_cell(&t, PLAIN, "%s", format_us(c, vm->ended_us));
		table_cell(&t, running ? GREEN : YELLOW, "%s",
			   running   ? format_us(d, vm->running_us)
			   : r->done ? "-"
				     : "not yet");
		table_cell(&t, RED, "%s", running ? "" : vm->result);
	}
	table_print(&t, o);
}

static void show_report(const struct out *o, const Hv__FailoverReport *r)
{
	uint64_t now = format_now_ms();
	char moment[FORMAT_LEN], ago[FORMAT_LEN];

	out_printf(o, BOLD, "Failover %" PRIu64 ": %s was lost", r->id, r->victim);
	out_printf(o, PLAIN, " at %s (%s), %s\n", format_moment(moment, r->wall_ms, now),
		   format_ago(ago, r->wall_ms, now), r->done ? "over" : "not over yet");
	if (r->undecided_ms)
		out_printf(o, PLAIN,
			   "  nothing could be decided for %s; the times count from then\n",
			   format_duration(moment, r->undecided_ms));
	if (*r->proof)
		out_printf(o, PLAIN, "  proof that it was off: %s\n", r->proof);
	fputc('\n', o->file);
	show_timeline(o, r);
	show_failover_vms(o, r);
	if (r->own_first_us == FORMAT_NEVER || !r->n_vms)
		return;
	out_printf(o, BOLD, "\nhvcluster's own share: ");
	out_printf(o, PLAIN, "%s for the first VM", format_step_us(moment, 0, r->own_first_us) + 1);
	if (r->own_last_us != FORMAT_NEVER)
		out_printf(o, PLAIN, ", %s for the last",
			   format_step_us(moment, 0, r->own_last_us) + 1);
	out_printf(o, DIM,
		   "\n  (all but %s and libvirt's work; corosync noticed the loss before 0)\n",
		   by_watchdog(r)			   ? "the wait for the watchdog"
		   : strcmp(r->fence_outcome, "none") == 0 ? "the wait for a proof"
							   : "the fence agent's run");
}

static json_t *report_json(const Hv__FailoverReport *r)
{
	json_t *object = json_of(&r->base);

	json_object_set_new(object, "phases", timeline(r));
	return object;
}

static enum hv_rc ask_report(struct cli *cli, uint64_t id, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__ReportRequest report = HV__REPORT_REQUEST__INIT;

	report.id = id;
	request.body_case = HV__CONTROL_REQUEST__BODY_REPORT_FAILOVER;
	request.report_failover = &report;
	return cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_REPORT_FAILOVER, ret);
}

static enum hv_rc show_all_reports(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *status = NULL;
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_STATUS, &status);
	json_auto_t *reports = json_array();

	if (rc != HV_OK)
		return rc;
	show_stale(cli, status);
	for (uint64_t i = 0; i < status->status->failovers && i < HV_MAX_FAILOVERS; i++) {
		_cleanup_response_ Hv__ControlResponse *response = NULL;

		rc = ask_report(cli, status->status->failovers - i, &response);
		if (rc != HV_OK)
			return rc;
		if (cli->options.json) {
			json_array_append_new(reports, report_json(response->report_failover));
		} else {
			fputs(i ? "\n" : "", cli->out.file);
			show_report(&cli->out, response->report_failover);
		}
	}
	if (cli->options.json)
		json_show(cli, status, json_pack("{sO}", "reports", reports), false);
	else if (!status->status->failovers)
		out_printf(&cli->out, PLAIN, "No failover has happened yet.\n");
	return HV_OK;
}

/* Without a word, *ret stays. */
static enum hv_rc read_number(struct cli *cli, const char *hint, int64_t *ret)
{
	if (cli->n_args && !hv_parse_number(cli->args[0], 1, INT64_MAX, ret))
		return cli_fail(cli, HV_BAD_INPUT, hint, SUBJECT " is not the number of a failover",
				cli->args[0]);
	return HV_OK;
}

enum hv_rc cmd_report_failover(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	int64_t id = 0;
	enum hv_rc rc;

	if (cli->options.all && cli->n_args)
		return cli_fail(cli, HV_USAGE, "one of them",
				OPT("--all") " does not take a number");
	if (cli->options.all)
		return show_all_reports(cli);
	rc = read_number(cli, "hvcluster report failover, for the latest", &id);
	if (rc == HV_OK)
		rc = ask_report(cli, (uint64_t)id, &response);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show(cli, response, report_json(response->report_failover), false);
		return HV_OK;
	}
	show_stale(cli, response);
	show_report(&cli->out, response->report_failover);
	return HV_OK;
}

enum hv_rc cmd_report_acknowledge(struct cli *cli)
{
	Hv__FailoverAcknowledge body = HV__FAILOVER_ACKNOWLEDGE__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	_cleanup_free_ char *subject = NULL;
	int64_t id = 0;
	enum hv_rc rc = read_number(cli, "hvcluster status, which shows the numbers", &id);

	if (rc != HV_OK)
		return rc;
	subject = id ? hv_xasprintf("failover %" PRId64, id) : hv_xstrdup("all failovers");
	body.id = (uint64_t)id;
	command.body_case = HV__COMMAND__BODY_FAILOVER_ACKNOWLEDGE;
	command.failover_acknowledge = &body;
	return cli_command(cli, &command,
			   &(struct request_words){.subject = subject,
						   .done = "acknowledged",
						   .look = "hvcluster status"});
}
