/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `host log`: the systemd journal of any host. */
#include "base/clock.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "cli/parse/values.h"
#include "proto/message.h"

#include <jansson.h>
#include <string.h>

#define LINES 50
#define SEARCH_MS 15000 /* without a match; the answer then says where to go on */

/* Moves the piece's lines to `all`. */
static void take_piece(Hv__JournalLines *all, Hv__JournalLines *piece)
{
	for (size_t i = 0; i < piece->n_lines; i++)
		MESSAGE_APPEND(all, lines, piece->lines[i]);
	piece->n_lines = 0;
	message_set(&all->next, piece->next);
	if (piece->reached_wall_ms)
		all->reached_wall_ms = piece->reached_wall_ms;
}

static enum hv_rc read_lines(struct cli *cli, Hv__JournalQuery *request, size_t wanted,
			     Hv__JournalLines *all, struct host_replies *last)
{
	const struct host_query query = {
	    .kind = HV_QUERY_JOURNAL, .request = &request->base, .node = cli->args[0]};
	uint64_t end_ms = mono_ms() + SEARCH_MS;

	do {
		size_t had = all->n_lines;
		enum hv_rc rc;

		request->lines = (uint32_t)(wanted - had);
		host_replies_done(last);
		rc = cli_query_one(cli, &query, last);
		if (rc != HV_OK)
			return rc;
		take_piece(all, last->at[0].body);
		message_set(&request->before, all->next);
		if (all->n_lines > had && !*request->search)
			end_ms = mono_ms() + SEARCH_MS;
	} while (all->n_lines < wanted && *all->next && mono_ms() < end_ms);
	return HV_OK;
}

static void print_lines(struct cli *cli, const Hv__JournalLines *all, size_t wanted)
{
	char date[FORMAT_LEN];

	for (size_t i = all->n_lines; i > 0; i--) {
		const Hv__JournalLine *line = all->lines[i - 1];

		out_printf(&cli->out, DIM, "%s ", format_date(date, line->wall_ms));
		out_printf(&cli->out,
			   strcmp(line->severity, "error") == 0	    ? RED
			   : strcmp(line->severity, "warning") == 0 ? YELLOW
								    : PLAIN,
			   "%s: %s", line->source, line->text);
		out_printf(&cli->out, PLAIN, "\n");
	}
	if (all->n_lines < wanted && *all->next)
		cli_notice(cli, NOTICE_TRUNCATED, "searched back to %s; --until goes on from there",
			   format_date(date, all->reached_wall_ms));
	else if (!all->n_lines)
		cli_notice(cli, NOTICE_NOTHING_FOUND, "the journal of %s has no such line",
			   cli->args[0]);
}

enum hv_rc cmd_host_log(struct cli *cli)
{
	_cleanup_message_ Hv__JournalQuery *request = MESSAGE_NEW(journal_query);
	_cleanup_message_ Hv__JournalLines *all = MESSAGE_NEW(journal_lines);
	_cleanup_replies_ struct host_replies replies = {0};
	const struct options *o = &cli->options;
	size_t wanted = o->given[OPT_LOG_LINES] ? o->lines : LINES;
	enum hv_rc rc = cli_check_name(cli, "host", cli->args[0]);
	json_t *object;

	if (rc == HV_OK)
		rc = value_past(cli, "--until", o->until_date, "hvcluster host log HOST --until 2h",
				&request->until_ms);
	message_set(&request->before, o->before ? o->before : "");
	message_set(&request->unit, o->unit ? o->unit : "");
	message_set(&request->search, o->search ? o->search : "");
	request->warnings = o->warnings;
	if (rc == HV_OK)
		rc = read_lines(cli, request, wanted, all, &replies);
	if (rc != HV_OK)
		return rc;
	if (!o->json) {
		print_lines(cli, all, wanted);
		return HV_OK;
	}
	object = json_of(&all->base);
	json_object_set_new(object, "node", json_text(replies.at[0].node));
	json_show(cli, replies.response, object, false);
	return HV_OK;
}
