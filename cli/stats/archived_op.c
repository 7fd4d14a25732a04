/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/stats/archived_op.h"

#include "cli/pause.h"
#include "cli/stats/archive.h"
#include "proto/message.h"

#include <inttypes.h>

#define LAG_MS 500 /* an archive, or this host's state, may be a moment behind */

static bool take(const Hv__EndedOp *ended, uint64_t id, Hv__ControlResponse *r)
{
	Hv__OpInfo *op = message_unpack(&hv__op_info__descriptor, ended->info);

	if (!op || op->id != id) {
		message_freep(&op);
		return false;
	}
	op->ended_ago_ms = r->wall_ms > ended->wall_ms ? r->wall_ms - ended->wall_ms : 0;
	r->rc = HV_OK;
	r->body_case = HV__CONTROL_RESPONSE__BODY_OP;
	r->op = op;
	return true;
}

/* Why the host's silence on an operation proves nothing; NULL: it does. The caller frees. */
static char *doubt_of(const struct host_reply *h)
{
	const Hv__ActionLines *found = h->body;

	if (found && !*found->problem && !found->n_ops)
		return NULL;
	return hv_xasprintf("the archive of %s cannot be asked: %s", h->node,
			    !found	   ? h->text
			    : found->n_ops ? "its entry is damaged"
					   : found->problem);
}

/* Returns as doubt_of(). */
static char *search(struct cli *cli, uint64_t id, Hv__ControlResponse *r)
{
	Hv__ActionQuery request = HV__ACTION_QUERY__INIT;
	struct host_query query = {.kind = HV_QUERY_ACTIONS,
				   .request = &request.base,
				   .quiet = true,
				   .timeout_ms = ARCHIVE_WAIT_MS};
	_cleanup_free_ char *doubt = NULL;

	request.op = id;
	/* This host's archive comes first, so that a host that hangs delays nothing. */
	for (int all = 0; all <= 1; all++) {
		_cleanup_replies_ struct host_replies replies = {0};

		query.all = all;
		if (cli_query(cli, &query, &replies) != HV_OK && all)
			return hv_xstrdup("the archives of the hosts cannot be asked");
		for (size_t i = 0; i < replies.count; i++) {
			const Hv__ActionLines *found = replies.at[i].body;

			if (found && found->n_ops && take(found->ops[0], id, r))
				return NULL;
			if (all && !doubt)
				doubt = doubt_of(&replies.at[i]);
		}
	}
	return steal_ptr(doubt);
}

static void ask_state_again(struct cli *cli, uint64_t id, Hv__ControlResponse **r)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__OpRequest op = HV__OP_REQUEST__INIT;
	Hv__ControlResponse *again = NULL;

	op.id = id;
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_OP;
	request.op = &op;
	if (client_ask(&cli->client, cli->service, &request, ARCHIVE_WAIT_MS, &again) !=
	    CLIENT_ANSWERED)
		return;
	response_freep(r);
	*r = again;
}

static void explain(uint64_t id, const char *doubt, Hv__ControlResponse *r)
{
	_cleanup_free_ char *text = NULL;

	if (!doubt && r->stale)
		doubt = "this host is not part of the active cluster";
	if (doubt)
		text = hv_xasprintf("operation %" PRIu64 " is not among the recent ones, and %s",
				    id, doubt);
	else
		text = hv_xasprintf("there is no operation %" PRIu64 ", nor was there one that the "
				    "archives still keep",
				    id);
	r->rc = doubt ? HV_TRY_AGAIN : HV_NOT_FOUND;
	message_set(&r->text, text);
	message_set(&r->hint,
		    doubt ? "the same command again, or on another host" : "hvcluster op history");
}

void archived_op_fill(struct cli *cli, uint64_t id, Hv__ControlResponse **r)
{
	_cleanup_free_ char *doubt = NULL;

	if ((*r)->rc != HV_NOT_FOUND)
		return;
	doubt = search(cli, id, *r);
	if ((*r)->rc != HV_NOT_FOUND)
		return;
	pause_within(LAG_MS, 0);
	ask_state_again(cli, id, r);
	if ((*r)->rc == HV_NOT_FOUND && !doubt)
		doubt = search(cli, id, *r);
	if ((*r)->rc == HV_NOT_FOUND)
		explain(id, doubt, *r);
}
