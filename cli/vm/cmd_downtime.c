/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm history` and `report availability`. */
#include "base/clock.h"
#include "cli/cli.h"
#include "cli/output/format.h"
#include "cli/output/show.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#define CLOCK_SLACK_MS 5000
#define PERIOD_HINT "hvcluster report availability --since 2026-11 --until 2026-12"

/* Failovers take seconds, so tenths matter. */
static const char *format_span(char buf[FORMAT_LEN], uint64_t ms)
{
	if (ms < 1000 || ms >= 60000)
		return ms ? format_duration(buf, ms) : "-";
	snprintf(buf, FORMAT_LEN, "%" PRIu64 ".%" PRIu64 " s", ms / 1000, ms % 1000 / 100);
	return buf;
}

/* ---- history */

static char *phases_text(const Hv__OutageInfo *o)
{
	char *text = hv_xstrdup(""), span[FORMAT_LEN];

	for (size_t i = 0; i < o->n_phases; i++) {
		_cleanup_free_ char *before = text;

		text = hv_xasprintf("%s%s%s %s", before, i ? ", " : "", o->phases[i]->name,
				    format_span(span, o->phases[i]->duration_ms));
	}
	return text;
}

static void show_history(const struct out *out, const Hv__VmHistoryResponse *h)
{
	_cleanup_(table_done) struct table t = {0};
	char buf[FORMAT_LEN];

	if (!h->since_wall_ms) {
		out_printf(out, PLAIN, "%s has no history: recording begins when the VM runs.\n",
			   h->vm);
		return;
	}
	out_printf(out, BOLD, "%s: %zu outage%s since %s\n", h->vm, h->n_outages,
		   h->n_outages == 1 ? "" : "s", format_date(buf, h->since_wall_ms));
	if (!h->n_outages)
		return;
	table_init(&t, 0, "BEGAN|>DURATION|>UNOBSERVED|KIND|HOST|PHASES|CAUSE");
	for (size_t i = 0; i < h->n_outages; i++) {
		const Hv__OutageInfo *o = h->outages[i];
		_cleanup_free_ char *phases = phases_text(o);

		table_cell(&t, PLAIN, "%s", format_date(buf, o->began_wall_ms));
		table_cell(&t, PLAIN, "%s%s", format_span(buf, o->duration_ms),
			   o->ongoing ? " so far" : "");
		table_cell(&t, YELLOW, "%s",
			   o->unobserved_ms ? format_span(buf, o->unobserved_ms) : "");
		table_cell(&t, o->planned ? DIM : RED, "%s", o->planned ? "planned" : "unplanned");
		table_cell(&t, PLAIN, "%s", o->node);
		table_cell(&t, PLAIN, "%s", phases);
		table_cell(&t, PLAIN, "%s", o->cause);
	}
	table_print(&t, out);
	if (h->dropped)
		out_printf(out, DIM, "Older outages that are no longer kept: %u\n", h->dropped);
}

enum hv_rc cmd_vm_history(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc == HV_OK)
		rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_VM_HISTORY, &response);
	if (rc != HV_OK || !show_begin(cli, response))
		return rc;
	show_history(&cli->out, response->vm_history);
	return HV_OK;
}

/* ---- availability */

static enum hv_rc read_date(struct cli *cli, const char *option, const char *text, uint64_t *ret_ms)
{
	if (!text || format_parse_date(text, ret_ms))
		return HV_OK;
	return cli_fail(cli, HV_BAD_INPUT, PERIOD_HINT,
			LEAD_OPT("%s") SUBJECT
			" is not a date such as 2026, 2026-11, 2026-11-05 or 2026-11-05T14:30",
			option, text);
}

static enum hv_rc read_period(struct cli *cli, Hv__AvailabilityRequest *query)
{
	uint64_t now = format_now_ms(), until = now;
	enum hv_rc rc = read_date(cli, "--since", cli->options.since, &query->since_wall_ms);

	if (rc == HV_OK)
		rc = read_date(cli, "--until", cli->options.until_date, &until);
	if (rc != HV_OK)
		return rc;
	query->until_wall_ms = until < now ? until : now;
	if (query->since_wall_ms < query->until_wall_ms)
		return HV_OK;
	return cli_fail(cli, HV_BAD_INPUT, PERIOD_HINT,
			"the period is empty: " OPT("--since") " %s",
			until < now ? "is not before --until" : "is in the future");
}

/* The first answer brings the cluster's date. If this host's clock is wrong, so was the period. */
static enum hv_rc ask_availability(struct cli *cli, Hv__AvailabilityRequest *query,
				   Hv__ControlResponse **ret)
{
	enum hv_rc rc =
	    cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_AVAILABILITY, &query->base, ret);

	if (rc != HV_OK || llabs((long long)(format_now_ms() - wall_ms())) < CLOCK_SLACK_MS)
		return rc;
	hv__control_response__free_unpacked(steal_ptr(*ret), NULL);
	query->after = "";
	rc = read_period(cli, query);
	if (rc != HV_OK)
		return rc;
	return cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_AVAILABILITY, &query->base, ret);
}

static void percent_cell(struct table *t, enum colour colour, uint64_t ppm)
{
	if (ppm == FORMAT_NEVER)
		table_cell(t, DIM, "-");
	else
		table_cell(t, colour, "%" PRIu64 ".%04" PRIu64 " %%", ppm / 10000, ppm % 10000);
}

static void outages_cell(struct table *t, enum colour colour, uint32_t count, uint64_t ms)
{
	char span[FORMAT_LEN];

	if (count)
		table_cell(t, colour, "%s (%u)", format_span(span, ms), count);
	else
		table_cell(t, DIM, "-");
}

static void show_availability(const struct out *out, const Hv__AvailabilityResponse *report)
{
	_cleanup_(table_done) struct table t = {0};
	char buf[FORMAT_LEN], until[FORMAT_LEN];

	if (!report->n_vms) {
		out_printf(out, PLAIN, "The cluster has no VM.\n");
		return;
	}
	out_printf(out, BOLD, "Availability from %s until %s\n",
		   report->since_wall_ms ? format_date(buf, report->since_wall_ms)
					 : "the first record",
		   format_date(until, report->until_wall_ms));
	table_init(
	    &t, 0,
	    "VM|>AVAILABILITY|>UNPLANNED|>LONGEST|>PLANNED|>UNOBSERVED|>UPTIME|>RECORDED|REMARK");
	for (size_t i = 0; i < report->n_vms; i++) {
		const Hv__VmAvailability *a = report->vms[i];

		table_cell(&t, PLAIN, "%s", a->name);
		percent_cell(&t, BOLD, a->availability_ppm);
		outages_cell(&t, RED, a->unplanned_outages, a->unplanned_ms);
		table_cell(&t, PLAIN, "%s", format_span(buf, a->longest_unplanned_ms));
		outages_cell(&t, PLAIN, a->planned_outages, a->planned_ms);
		table_cell(&t, YELLOW, "%s",
			   a->unobserved_ms ? format_span(buf, a->unobserved_ms) : "");
		percent_cell(&t, PLAIN, a->uptime_ppm);
		table_cell(&t, PLAIN, "%s", format_span(buf, a->recorded_ms));
		table_cell(&t, YELLOW, "%s",
			   a->truncated ? "older outages are no longer kept" : "");
	}
	table_print(&t, out);
	out_printf(out, DIM,
		   "AVAILABILITY leaves planned outages out; UPTIME counts them as downtime.\n");
}

enum hv_rc cmd_report_availability(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__AvailabilityRequest query = HV__AVAILABILITY_REQUEST__INIT;
	enum hv_rc rc = read_period(cli, &query);

	if (rc == HV_OK && cli->n_args) {
		rc = cli_check_name(cli, "VM", cli->args[0]);
		query.vm = (char *)cli->args[0];
	}
	if (rc == HV_OK)
		rc = ask_availability(cli, &query, &response);
	if (rc != HV_OK || !show_begin(cli, response))
		return rc;
	show_availability(&cli->out, response->availability);
	return HV_OK;
}
