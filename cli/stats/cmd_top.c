/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `hvcluster top`: live on a terminal, once otherwise. */
#include "base/clock.h"
#include "cli/output/format.h"
#include "cli/stats/screen.h"
#include "cli/stats/top_tables.h"
#include "cli/parse/values.h"

#include <jansson.h>
#include <string.h>

#define REFRESH_MS 2000
#define WAIT_MS 2000

/* The first letter of each is its key. */
static const char *const orders[TOP_ORDERS] = {"cpu", "memory", "disk", "network", "vm"};

struct top {
	struct cli *cli;
	const char *node;
	enum top_order order;
	bool live;
	struct host_replies hosts;
};

static void top_done(struct top *t)
{
	host_replies_done(&t->hosts);
}

static enum hv_rc ask(struct top *t, bool quiet)
{
	Hv__StatsQuery request = HV__STATS_QUERY__INIT;
	const struct host_query query = {.kind = HV_QUERY_STATS,
					 .request = &request.base,
					 .node = t->node,
					 .all = !t->node,
					 .quiet = quiet,
					 .timeout_ms = WAIT_MS};

	request.vms = !t->cli->options.hosts;
	request.brief = !t->cli->options.json;
	request.watched = t->live;
	host_replies_done(&t->hosts);
	if (t->node && !quiet)
		return cli_query_one(t->cli, &query, &t->hosts);
	return cli_query(t->cli, &query, &t->hosts);
}

static void show_json(const struct top *t)
{
	json_t *nodes = json_array();

	for (size_t i = 0; i < t->hosts.count; i++) {
		const struct host_reply *r = &t->hosts.at[i];
		_cleanup_free_ char *error = format_clean(r->body ? "" : r->text, false);

		json_array_append_new(nodes, json_pack("{ss so ss}", "name", r->node, "statistics",
						       r->body ? json_of(r->body) : json_null(),
						       "statistics_error", error));
	}
	json_show(t->cli, t->hosts.response, json_pack("{so}", "nodes", nodes), false);
}

static void draw(const struct top *t)
{
	_cleanup_free_ char *text = NULL;
	char moment[FORMAT_LEN];
	struct out o;
	size_t len;

	out_init(&o, t->cli->out.file, t->cli->out.colour ? COLOUR_ALWAYS : COLOUR_NEVER);
	o.file = open_memstream(&text, &len);
	hv_assert(o.file);
	out_printf(&o, PLAIN, "%s  by %s  ", format_moment(moment, wall_ms(), wall_ms()),
		   orders[t->order]);
	out_text(&o, DIM, "sort: [c]pu [m]emory [d]isk [n]etwork [v]m  [q]uit");
	fputs("\n\n", o.file);
	top_tables(&o, &t->hosts, t->order);
	fclose(o.file);
	screen_draw(text);
}

/* Draws and takes keys until new figures are due. False: the user quits. */
static bool interact(struct top *t)
{
	uint64_t due_ms = mono_ms() + REFRESH_MS;

	for (uint64_t now_ms = mono_ms(); now_ms < due_ms; now_ms = mono_ms()) {
		int key;

		draw(t);
		key = screen_key((int)(due_ms - now_ms));
		if (key == EOF)
			return false;
		for (enum top_order i = 0; i < TOP_ORDERS; i++)
			if (key == orders[i][0])
				t->order = i;
	}
	return true;
}

/* An error is reported on the normal screen, where it stays visible. */
static enum hv_rc run_live(struct top *t)
{
	enum hv_rc rc = HV_OK;

	screen_open(t->cli->in, t->cli->out.file);
	while (rc == HV_OK && interact(t))
		rc = ask(t, true);
	screen_close();
	return rc == HV_OK ? HV_OK : cli_query_report(t->cli, &t->hosts);
}

enum hv_rc cmd_top(struct cli *cli)
{
	const struct options *o = &cli->options;
	_cleanup_(top_done) struct top t = {.cli = cli,
					    .live = cli->out.redraws && !o->json && !o->once};
	enum hv_rc rc;

	for (size_t i = 0; i < TOP_ORDERS; i++)
		if (value_is(o->sort, orders[i]))
			t.order = i;
	rc = cli_node(cli, 0, o->node, &t.node);
	if (rc == HV_OK)
		rc = ask(&t, false);
	if (rc != HV_OK)
		return rc;
	if (t.live)
		return run_live(&t);
	if (o->json)
		show_json(&t);
	else
		top_tables(&cli->out, &t.hosts, t.order);
	return HV_OK;
}
