/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/query.h"

#include "base/clock.h"
#include "base/frame_io.h"
#include "cli/query_pending.h"
#include "proto/message.h"

#include <string.h>

#define ACCEPT_MS 30000 /* clusterd may have to commit an audit entry */

void host_replies_done(struct host_replies *replies)
{
	for (size_t i = 0; i < replies->count; i++) {
		message_freep(&replies->at[i].body);
		message_freep(&replies->at[i].envelope);
	}
	message_freep(&replies->response);
	memset(replies, 0, sizeof(*replies));
}

static enum client_result submit(struct cli *cli, const struct host_query *query,
				 Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__QueryRequest body = HV__QUERY_REQUEST__INIT;
	uint32_t accept_ms = query->accept_ms ? query->accept_ms : ACCEPT_MS;
	enum client_result result;

	body.kind = query->kind;
	body.vm = (char *)(query->vm ? query->vm : "");
	body.node = (char *)(query->node ? query->node : "");
	body.all = query->all;
	body.only_reads = query->only_reads;
	if (query->request)
		body.body = message_pack(query->request);
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_QUERY;
	request.query = &body;
	result = client_ask(&cli->client, cli->service, &request, accept_ms, ret);
	free(body.body.data);
	if (result == CLIENT_ANSWERED && (*ret)->rc == HV_OK &&
	    ((*ret)->body_case != HV__CONTROL_RESPONSE__BODY_QUERY || !cli->client.has_attached ||
	     !(*ret)->query->n_nodes || (*ret)->query->n_nodes > HV_MAX_NODES))
		result = CLIENT_GARBLED;
	return result;
}

/* Stores the envelopes as they arrive. Returns why some are missing. */
static enum hv_rc collect(struct host_replies *replies, uint64_t deadline_ms)
{
	for (size_t n = 0; n < replies->count; n++) {
		_cleanup_message_ Hv__QueryReply *envelope = NULL;
		uint64_t now = mono_ms();
		enum hv_rc rc =
		    frame_receive(replies->stream, &hv__query_reply__descriptor,
				  now < deadline_ms ? (unsigned)(deadline_ms - now) : 0, &envelope);

		if (rc != HV_OK)
			return rc;
		for (size_t i = 0; envelope && i < replies->count; i++)
			if (!replies->at[i].envelope &&
			    strcmp(replies->at[i].node, envelope->node) == 0)
				replies->at[i].envelope = steal_ptr(envelope);
	}
	return HV_OK;
}

static void open_envelope(struct host_reply *r, const struct query_kind *kind, bool late)
{
	_cleanup_free_ char *hint = NULL;

	if (!r->envelope) {
		r->envelope = MESSAGE_NEW(query_reply);
		r->envelope->rc = late ? HV_TIMEOUT : HV_UNCERTAIN;
		r->envelope->text = hv_xasprintf("%s has not answered %s", r->node,
						 late ? "in time" : "before the connection ended");
	}
	r->rc = (enum hv_rc)r->envelope->rc;
	if (r->rc == HV_OK)
		r->body = message_unpack(kind->reply, r->envelope->body);
	if (r->rc == HV_OK && !r->body)
		r->rc = HV_PROTOCOL;
	r->text = *r->envelope->text ? r->envelope->text : hv_rc_text(r->rc);
	hint = wording_hint(r->envelope->wording, r->envelope->hint);
	message_set(&r->envelope->hint, hint);
	r->hint = *r->envelope->hint ? r->envelope->hint : "hvcluster status";
}

enum hv_rc cli_query_begin(struct cli *cli, const struct host_query *query,
			   struct host_replies *ret, struct pending_query *ret_pending)
{
	const struct query_kind *kind = query_kind_find(query->kind);
	uint32_t timeout_ms =
	    query->timeout_ms ? query->timeout_ms : kind->timeout_ms + 1000 * QUERY_CONNECT_S;
	enum hv_rc rc = HV_OK;

	if (query->vm && !query->quiet)
		rc = cli_check_name(cli, "VM", query->vm);
	if (rc != HV_OK)
		return rc;
	ret->result = submit(cli, query, &ret->response);
	rc = ret->result == CLIENT_ANSWERED ? (enum hv_rc)ret->response->rc : HV_NO_DAEMON;
	if (rc != HV_OK)
		return query->quiet ? rc : cli_query_report(cli, ret);
	ret->stream = cli->client.attached;
	ret->count = ret->response->query->n_nodes;
	for (size_t i = 0; i < ret->count; i++)
		ret->at[i].node = ret->response->query->nodes[i];
	*ret_pending =
	    (struct pending_query){kind, mono_ms() + timeout_ms, ret->stream, cli->client};
	client_init(&cli->client);
	return HV_OK;
}

void cli_query_await(const struct pending_query *pending, struct host_replies *replies)
{
	enum hv_rc rc = collect(replies, pending->deadline_ms);

	for (size_t i = 0; i < replies->count; i++)
		open_envelope(&replies->at[i], pending->kind, rc == HV_TIMEOUT);
}

void cli_query_end(struct pending_query *pending)
{
	client_done(&pending->client);
	pending->fd = -1;
}

enum hv_rc cli_query(struct cli *cli, const struct host_query *query, struct host_replies *ret)
{
	struct pending_query pending = {0};
	enum hv_rc rc = cli_query_begin(cli, query, ret, &pending);

	if (!pending.kind)
		return rc;
	cli->client = pending.client; /* the next request closes the stream */
	cli_query_await(&pending, ret);
	return HV_OK;
}

enum hv_rc cli_query_one(struct cli *cli, const struct host_query *query, struct host_replies *ret)
{
	enum hv_rc rc = cli_query(cli, query, ret);
	const struct host_reply *r = &ret->at[0];

	if (rc != HV_OK)
		return rc;
	return r->rc == HV_OK || query->quiet ? r->rc : cli_query_report(cli, ret);
}

enum hv_rc cli_query_report(struct cli *cli, const struct host_replies *replies)
{
	const struct host_reply *r = &replies->at[0];
	_cleanup_free_ char *text = NULL;

	if (!replies->count)
		return cli_check_answer(cli, replies->result, replies->response,
					HV__CONTROL_RESPONSE__BODY_QUERY);
	text = wording_text(r->envelope ? r->envelope->wording : NULL, r->text);
	return cli_fail(cli, r->rc, r->hint, AS_WORDED, text);
}
