/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm stats`, `host stats` and `storage stats`: the load of an hour up to a year, from the archives. */
#include "cli/output/notice.h"
#include "cli/stats/archive.h"
#include "cli/stats/figures.h"
#include "proto/archive.h"
#include "proto/storage_kind.h"
#include "cli/parse/values.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>

/* The points are borrowed from the replies; NULL: no host knows one. */
struct load {
	enum load_range range;
	uint64_t first_ms;
	size_t count;
	const Hv__LoadPoint **points;
};

static uint64_t mean_at(const struct load *l, size_t at, enum load_figure figure)
{
	const Hv__LoadPoint *p = l->points[at];

	return p && figure < p->n_samples && p->samples[figure] ? p->means[figure] : FORMAT_NEVER;
}

static uint64_t peak_at(const struct load *l, size_t at, enum load_figure figure)
{
	uint64_t mean = mean_at(l, at, figure);

	return mean == FORMAT_NEVER ? mean : mean + l->points[at]->above[figure];
}

static uint64_t samples_of(const Hv__LoadPoint *p)
{
	uint64_t samples = 0;

	if (!p || p->n_means != p->n_samples || p->n_above != p->n_samples)
		return 0;
	for (size_t i = 0; i < p->n_samples; i++)
		samples += p->samples[i];
	return samples;
}

/* Of each step, the host counts that has missed least of it. */
static void merge(struct cli *cli, const struct host_replies *replies, struct load *l)
{
	for (size_t i = 0; i < replies->count; i++) {
		const Hv__LoadPoints *host = replies->at[i].body;

		if (!host)
			continue;
		archive_tell_problem(cli, replies->at[i].node, host->problem);
		l->first_ms = host->first_s * 1000;
		for (size_t at = 0; at < MIN(host->n_points, l->count); at++)
			if (samples_of(host->points[at]) > samples_of(l->points[at]))
				l->points[at] = host->points[at];
	}
}

/* ---- as JSON */

static json_t *json_series(const struct load *l, enum load_figure figure,
			   uint64_t (*value_at)(const struct load *, size_t, enum load_figure))
{
	json_t *values = json_array();

	for (size_t at = 0; at < l->count; at++) {
		uint64_t value = value_at(l, at, figure);

		json_array_append_new(
		    values, value == FORMAT_NEVER ? json_null() : json_integer((json_int_t)value));
	}
	return values;
}

/* The step with the highest peak; `count`: the figure is not known. */
static size_t peak_step(const struct load *l, enum load_figure figure)
{
	size_t best = l->count;

	for (size_t at = 0; at < l->count; at++)
		if (peak_at(l, at, figure) != FORMAT_NEVER &&
		    (best == l->count || peak_at(l, at, figure) >= peak_at(l, best, figure)))
			best = at;
	return best;
}

static json_t *json_load(const struct load *l)
{
	static const char *const keys[] = {
#define X(NAME, key) #key,
	    LOAD_FIGURES(X)
#undef X
	};
	json_t *figures = json_object();

	for (enum load_figure f = 0; f < LOAD_FIGURE_COUNT; f++)
		if (peak_step(l, f) < l->count)
			json_object_set_new(figures, keys[f],
					    json_pack("{soso}", "means", json_series(l, f, mean_at),
						      "peaks", json_series(l, f, peak_at)));
	return json_pack("{ss sI sI so}", "range", range_info(l->range)->name, "first_wall_ms",
			 (json_int_t)l->first_ms, "step_ms",
			 (json_int_t)range_info(l->range)->step_s * 1000, "figures", figures);
}

/* ---- as a table */

/* CPU is a share of the processors of that time. */
static uint64_t as_shown(const struct load *l, size_t at, enum load_figure figure, uint64_t value)
{
	uint64_t cpus = mean_at(l, at, LOAD_CPUS);

	return figure == LOAD_CPU && cpus != FORMAT_NEVER ? figure_share(value, (uint32_t)cpus)
							  : value;
}

static uint64_t mean_between(const struct load *l, size_t from, size_t to, enum load_figure figure)
{
	double sum = 0, samples = 0;

	for (size_t at = from; at < to; at++) {
		uint64_t mean = mean_at(l, at, figure);

		if (mean == FORMAT_NEVER)
			continue;
		sum +=
		    (double)as_shown(l, at, figure, mean) * (double)l->points[at]->samples[figure];
		samples += (double)l->points[at]->samples[figure];
	}
	return samples > 0 ? (uint64_t)(sum / samples + 0.5) : FORMAT_NEVER;
}

static uint64_t full_height(const struct load *l, const struct figure_row *row)
{
	enum load_figure size = row->figure >= LOAD_SIZE ? LOAD_SIZE : LOAD_MEMORY;
	size_t at = peak_step(l, size);

	if (row->unit == UNIT_MIB)
		return at < l->count ? peak_at(l, at, size) : 0;
	return row->unit == UNIT_PERMILLE ? 1000 : FULL_RATE;
}

static void add_row(struct table *t, const struct out *o, const struct load *l,
		    const struct figure_row *row)
{
	uint64_t parts[SPARKLINE_MINUTES], step_ms = range_info(l->range)->step_s * UINT64_C(1000);
	Hv__Series series = HV__SERIES__INIT;
	size_t peak = peak_step(l, row->figure);
	char buf[FORMAT_LEN], line[SPARKLINE_LEN];

	if (peak == l->count)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		parts[i] = mean_between(l, i * l->count / ARRAY_SIZE(parts),
					(i + 1) * l->count / ARRAY_SIZE(parts), row->figure);
	series.minutes = parts;
	series.n_minutes = ARRAY_SIZE(parts);
	table_cell(t, PLAIN, "%s", row->name);
	table_cell(t, PLAIN, "%s",
		   figure_text(buf, mean_between(l, 0, l->count, row->figure), row->unit));
	table_cell(t, PLAIN, "%s",
		   figure_text(buf, as_shown(l, peak, row->figure, peak_at(l, peak, row->figure)),
			       row->unit));
	table_cell(t, PLAIN, "%.*s", l->range == RANGE_YEAR ? 10 : 16,
		   format_date(buf, l->first_ms + peak * step_ms));
	table_cell(t, CYAN, "%s",
		   sparkline(line, &series,
			     o->width >= 120		   ? 60
			     : o->width >= 90 || !o->width ? 30
							   : 20,
			     full_height(l, row), o->utf8));
}

static void show_load(struct cli *cli, const struct load *l)
{
	_cleanup_(table_done) struct table t = {0};
	char from[FORMAT_LEN], step[FORMAT_LEN];

	table_init(&t, 0, "FIGURE|>MEAN|>HIGHEST MINUTE|AROUND|COURSE");
	for (const struct figure_row *row = figure_rows; row->name; row++)
		add_row(&t, &cli->out, l, row);
	if (!table_rows(&t)) {
		cli_notice(cli, NOTICE_NOTHING_FOUND,
			   "no load of %s is recorded for the last %s; it is recorded each minute, "
			   "and of a VM only while it runs",
			   cli->args[0], range_info(l->range)->name);
		return;
	}
	out_printf(&cli->out, BOLD, "%s, last %s (since %.16s, in steps of %s)\n", cli->args[0],
		   range_info(l->range)->name, format_date(from, l->first_ms),
		   format_duration(step, range_info(l->range)->step_s * UINT64_C(1000)));
	table_print(&t, &cli->out);
}

/* ---- the commands */

static enum load_range range_of(const char *choice)
{
	for (enum load_range range = 0; range < RANGE_COUNT; range++)
		if (value_is(choice, range_info(range)->name))
			return range;
	return RANGE_DAY;
}

/* Takes `subject`. */
static enum hv_rc show_stats(struct cli *cli, char *subject)
{
	_cleanup_free_ char *owned = subject;
	_cleanup_free_ const Hv__LoadPoint **points = NULL;
	_cleanup_replies_ struct host_replies replies = {0};
	Hv__LoadQuery query = HV__LOAD_QUERY__INIT;
	struct load l = {.range = range_of(cli->options.range)};
	enum hv_rc rc;

	query.subject = owned;
	query.range = l.range;
	query.now_s = format_now_ms() / 1000;
	rc = archive_ask(cli, HV_QUERY_LOAD, &query.base, true, &replies);
	if (rc != HV_OK)
		return rc;
	l.count = range_info(l.range)->steps;
	l.points = points = hv_xcalloc(l.count, sizeof(void *));
	merge(cli, &replies, &l);
	if (cli->options.json) {
		json_show(cli, replies.response, json_load(&l), false);
		return HV_OK;
	}
	show_stale(cli, replies.response);
	show_load(cli, &l);
	return HV_OK;
}

enum hv_rc cmd_vm_stats(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_ask_vm(cli, false, false, &response);

	return rc == HV_OK ? show_stats(cli, load_subject_of_vm(response->vm_show->vm->uuid)) : rc;
}

enum hv_rc cmd_host_stats(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	enum hv_rc rc = cli_ask_node(cli, &response);

	return rc == HV_OK ? show_stats(cli, load_subject_of_host(response->node_show->node->name))
			   : rc;
}

enum hv_rc cmd_storage_stats(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__StorageListRequest request = HV__STORAGE_LIST_REQUEST__INIT;
	const char *host = cli->options.node;
	const Hv__StorageItem *s;
	enum hv_rc rc;

	request.name = (char *)cli->args[0];
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &request.base, &response);
	if (rc != HV_OK)
		return rc;
	if (!response->storage_list->n_storages)
		return cli_fail_unlisted(cli);
	s = response->storage_list->storages[0];
	if (strcmp(s->kind, storage_kind_name(STORAGE_KIND_LOCAL)) != 0) {
		if (host)
			cli_notice(cli, NOTICE_UNDERSTOOD, "%s has the same figures on all hosts",
				   s->name);
		return show_stats(cli, load_subject_of_storage(s->place, NULL));
	}
	if (!host)
		host = s->n_only_hosts == 1 ? s->only_hosts[0] : response->node;
	if (!cli->options.node && !cli->options.json)
		cli_notice(
		    cli, NOTICE_UNDERSTOOD,
		    "%s is a local storage: these are the figures of %s (--host names another)",
		    s->name, host);
	return show_stats(cli, load_subject_of_storage(s->place, host));
}
