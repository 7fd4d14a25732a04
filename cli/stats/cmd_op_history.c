/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `op history`: who did what, from the archives of all hosts. */
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/stats/archive.h"
#include "proto/archive.h"
#include "cli/parse/values.h"
#include "proto/message.h"

#include <inttypes.h>
#include <jansson.h>
#include <string.h>
#include <sys/param.h>

#define DATE_HINT "hvcluster op history --since 2h"
#define LINES 50

static int compare_age(const Hv__ActionLine *a, const Hv__ActionLine *b)
{
	if (a->wall_ms != b->wall_ms)
		return a->wall_ms > b->wall_ms ? -1 : 1;
	return (a->id < b->id) - (a->id > b->id);
}

static bool is_running(const Hv__ActionLine *l)
{
	return strcmp(l->result, "running") == 0;
}

/* Of the copies of one line, that of a host which has seen its end and its user comes first. */
static int newest_first(const void *left, const void *right)
{
	const Hv__ActionLine *a = *(Hv__ActionLine *const *)left,
			     *b = *(Hv__ActionLine *const *)right;
	int order = compare_age(a, b);

	return order ? order : 2 * (is_running(a) - is_running(b)) + !*a->user - !*b->user;
}

/* Appends the newest `limit` lines of all replies to `all`. Returns their number. */
static size_t merge(struct cli *cli, const struct host_replies *replies, size_t limit, bool first,
		    Hv__ActionLines *all)
{
	_cleanup_free_ Hv__ActionLine **lines = NULL;
	size_t count = 0, before = all->n_lines;

	for (size_t i = 0; i < replies->count; i++) {
		const Hv__ActionLines *host = replies->at[i].body;

		if (!host)
			continue;
		if (first)
			archive_tell_problem(cli, replies->at[i].node, host->problem);
		lines = hv_xrealloc(lines, count + host->n_lines + 1, sizeof(void *));
		for (size_t k = 0; k < host->n_lines; k++)
			lines[count++] = host->lines[k];
	}
	if (count)
		qsort(lines, count, sizeof(void *), newest_first);
	for (size_t i = 0; i < count && all->n_lines - before < limit; i++)
		if (!i || compare_age(lines[i - 1], lines[i]) != 0)
			MESSAGE_APPEND(all, lines, message_copy(&lines[i]->base));
	return all->n_lines - before;
}

static void keep_action(Hv__ActionLines *all, const char *action)
{
	size_t kept = 0;

	for (size_t i = 0; i < all->n_lines; i++)
		if (strcmp(all->lines[i]->action, action) == 0)
			all->lines[kept++] = all->lines[i];
		else
			hv__action_line__free_unpacked(all->lines[i], NULL);
	all->n_lines = kept;
}

/* Reads more lines than `wanted` if there are more. */
static enum hv_rc read_lines(struct cli *cli, Hv__ActionQuery *query, size_t wanted,
			     Hv__ActionLines *all)
{
	query->limit = (uint32_t)MIN(wanted + 1, ACTIONS_PAGE_MAX);
	for (bool first = true, more = true; more && all->n_lines <= wanted; first = false) {
		_cleanup_replies_ struct host_replies replies = {0};
		enum hv_rc rc = archive_ask(cli, HV_QUERY_ACTIONS, &query->base, first, &replies);

		if (rc != HV_OK)
			return rc;
		more = merge(cli, &replies, query->limit, first, all) == query->limit;
		if (more) {
			query->before_ms = all->lines[all->n_lines - 1]->wall_ms;
			query->before_id = all->lines[all->n_lines - 1]->id;
			query->limit = ACTIONS_PAGE_MAX;
		}
		if (cli->options.action)
			keep_action(all, cli->options.action);
	}
	return HV_OK;
}

/* An archive gets the end a moment after the client does, or never if its host was away. */
static void ask_for_end(struct cli *cli, Hv__ActionLine *l)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__OpRequest op = HV__OP_REQUEST__INIT;

	op.id = l->op;
	request.body_case = HV__CONTROL_REQUEST__BODY_OP;
	request.op = &op;
	request.version = HV_IPC_VERSION;
	if (client_ask(&cli->client, cli->service, &request, ARCHIVE_WAIT_MS, &response) !=
		CLIENT_ANSWERED ||
	    response->stale)
		return;
	if (response->body_case != HV__CONTROL_RESPONSE__BODY_OP) {
		message_set(&l->result, "unknown");
		return;
	}
	l->took_ms = response->op->age_ms;
	message_set(&l->text, response->op->text);
	if (response->op->ended)
		message_set(&l->result,
			    action_result(response->op->rc, response->op->switched_off));
}

static enum hv_rc read_place(struct cli *cli, const char *text, Hv__ActionQuery *query)
{
	_cleanup_free_ char *copy = hv_xstrdup(text);
	char *id = copy;
	const char *date = strsep(&id, ".");
	int64_t date_ms, number;

	if (!id || !hv_parse_number(date, 1, INT64_MAX, &date_ms) ||
	    !hv_parse_number(id, 0, INT64_MAX, &number))
		return cli_fail(
		    cli, HV_BAD_INPUT, "hvcluster op history --until DATE",
		    OPT("--before") ": " SUBJECT_CUT(80) " is not the 'next' of a former answer",
		    text);
	if (!query->before_ms || (uint64_t)date_ms < query->before_ms) {
		query->before_ms = (uint64_t)date_ms;
		query->before_id = (uint64_t)number;
	}
	return HV_OK;
}

/* A VM or host need not exist: the actions of one that was removed are still there. */
static enum hv_rc read_filter(struct cli *cli, Hv__ActionQuery *query)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = o->vm ? cli_check_name(cli, "VM", o->vm) : HV_OK;
	char *uuid;

	if (rc == HV_OK && o->node)
		rc = cli_check_name(cli, "host", o->node);
	if (rc == HV_OK)
		rc = value_past(cli, "--since", o->since, DATE_HINT, &query->since_ms);
	if (rc == HV_OK)
		rc = value_past(cli, "--until", o->until_date, DATE_HINT, &query->before_ms);
	if (rc == HV_OK && o->before)
		rc = read_place(cli, o->before, query);
	if (rc != HV_OK)
		return rc;
	uuid = o->vm ? archive_find_vm(cli, o->vm) : NULL;
	if (uuid)
		query->uuid = uuid;
	else if (o->vm)
		message_set(&query->vm, o->vm);
	message_set(&query->node, o->node ? o->node : "");
	message_set(&query->user, o->user ? o->user : "");
	/* Hosts have no filter by action, but a search spares them most other lines. */
	message_set(&query->search, o->search ? o->search : o->action ? o->action : "");
	query->failed = o->failed;
	return HV_OK;
}

static enum colour colour_of(const Hv__ActionLine *l)
{
	if (strcmp(l->result, "done") == 0)
		return GREEN;
	if (strcmp(l->result, "failed") == 0 || strcmp(l->result, "refused") == 0)
		return RED;
	return strcmp(l->result, "unchanged") == 0 || strcmp(l->result, "accepted") == 0 ? PLAIN
											 : YELLOW;
}

static void show_table(struct cli *cli, Hv__ActionLine *const *lines, size_t count)
{
	_cleanup_(table_done) struct table t = {0};
	char buf[FORMAT_LEN];

	table_init(&t, 0, "TIME|USER|ACTION|VM|HOST|RESULT|>TOOK|DETAILS");
	for (size_t i = 0; i < count; i++) {
		const Hv__ActionLine *l = lines[i];
		bool moves = *l->node && *l->target && strcmp(l->node, l->target) != 0;

		table_cell(&t, PLAIN, "%s", format_date(buf, l->wall_ms));
		table_cell(&t, PLAIN, "%s", *l->user ? l->user : "-");
		table_cell(&t, BOLD, "%s", l->action);
		table_cell(&t, PLAIN, "%s", l->vm);
		table_cell(&t, PLAIN, "%s%s%s", *l->node ? l->node : l->target, moves ? " to " : "",
			   moves ? l->target : "");
		table_cell(&t, colour_of(l), "%s",
			   strcmp(l->result, "switched-off") == 0 ? "switched off" : l->result);
		table_cell(&t, PLAIN, "%s", l->took_ms ? format_duration(buf, l->took_ms) : "");
		table_cell(&t, PLAIN, "%s%s%s%s%s", l->details, *l->details && *l->text ? ": " : "",
			   l->text,
			   !*l->effects		     ? ""
			   : *l->details || *l->text ? "; also: "
						     : "also: ",
			   l->effects);
	}
	table_print(&t, &cli->out);
}

static void show_lines(struct cli *cli, const Hv__ControlResponse *origin,
		       const Hv__ActionLines *all, size_t count)
{
	_cleanup_free_ char *next =
	    count < all->n_lines
		? hv_xasprintf("%" PRIu64 ".%" PRIu64, all->lines[count - 1]->wall_ms,
			       all->lines[count - 1]->id)
		: hv_xstrdup("");
	json_t *array;

	if (!cli->options.json) {
		show_stale(cli, origin);
		show_table(cli, all->lines, count);
		if (!count)
			cli_notice(cli, NOTICE_NOTHING_FOUND,
				   "none of the recorded actions matches");
		else if (*next && !cli->options.given[OPT_ACTIONS_LINES])
			cli_notice(cli, NOTICE_TRUNCATED,
				   "there are older actions: --lines or --since shows them");
		return;
	}
	array = json_array();
	for (size_t i = 0; i < count; i++)
		json_array_append_new(array, json_of(&all->lines[i]->base));
	json_show(cli, origin, json_pack("{so ss}", "actions", array, "next", next), false);
}

enum hv_rc cmd_op_history(struct cli *cli)
{
	_cleanup_message_ Hv__ActionQuery *query = MESSAGE_NEW(action_query);
	_cleanup_message_ Hv__ActionLines *all = MESSAGE_NEW(action_lines);
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__SettingsRequest settings = HV__SETTINGS_REQUEST__INIT;
	size_t wanted = cli->options.given[OPT_ACTIONS_LINES] ? cli->options.lines
			: cli->options.since		      ? UINT32_MAX
							      : LINES;
	enum hv_rc rc;

	/* "2h" counts from the cluster's date, which comes with any answer. */
	request.body_case = HV__CONTROL_REQUEST__BODY_SETTINGS;
	request.settings = &settings;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_SETTINGS, &response);
	if (rc == HV_OK)
		rc = read_filter(cli, query);
	if (rc == HV_OK)
		rc = read_lines(cli, query, wanted, all);
	if (rc != HV_OK)
		return rc;
	wanted = MIN(wanted, all->n_lines);
	for (size_t i = 0; i < wanted; i++)
		if (is_running(all->lines[i]))
			ask_for_end(cli, all->lines[i]);
	show_lines(cli, response, all, wanted);
	return HV_OK;
}
