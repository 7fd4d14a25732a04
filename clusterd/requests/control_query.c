/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Host queries of clients (proto/query_kind.h). The answer carries a socket to query-relay, so
 * replies and streams do not pass through clusterd. A client has at most one relay.
 */
#include "clusterd/grants/granted.h"
#include "clusterd/requests/control_priv.h"
#include "clusterd/requests/query_plan.h"
#include "clusterd/requests/relay.h"
#include "proto/message.h"

#include <errno.h>
#include <string.h>

struct client_query {
	struct client_query *next;
	uint64_t client;
	Hv__QueryPlan *plan;
	struct relay *relay; /* NULL: waits for its audit entry */
};

void control_query_drop(struct control *ctl, uint64_t client)
{
	struct client_query *q = CLIENT_TAKE(ctl->queries, client);

	if (!q)
		return;
	relay_free(q->relay);
	message_freep(&q->plan);
	free(q);
}

void control_query_drop_all(struct control *ctl)
{
	while (ctl->queries)
		control_query_drop(ctl, ctl->queries->client);
}

bool control_query_start(struct control *ctl, uint64_t client, const struct view *v)
{
	struct client_query *q = CLIENT_FIND(ctl->queries, client);
	Hv__ControlResponse *r;
	int fd;

	if (!q)
		return false;
	r = control_response_new();
	q->relay = relay_start(q->plan, &fd);
	if (!q->relay) {
		view_fail(r, HV_FAILED, SAME_COMMAND " on another host",
			  "query-relay cannot be started: %s", strerror(errno));
		control_respond(ctl, client, v, HV_FAILED, r);
		return true;
	}
	r->body_case = HV__CONTROL_RESPONSE__BODY_QUERY;
	r->query = MESSAGE_NEW(query_response);
	for (size_t i = 0; i < q->plan->n_targets; i++)
		MESSAGE_APPEND(r->query, nodes, hv_xstrdup(q->plan->targets[i]->node));
	ctl->ops.attach(ctl->user, client, fd);
	control_respond(ctl, client, v, HV_OK, r);
	return true;
}

Hv__Command *control_query(struct control *ctl, uint64_t client, const struct view *v,
			   const Hv__QueryRequest *req)
{
	_cleanup_message_ Hv__ControlResponse *refusal = control_response_new();
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	enum hv_rc rc = query_plan_fill(v, req, plan, refusal);
	struct client_query *q;

	if (rc != HV_OK) {
		control_respond(ctl, client, v, rc, steal_ptr(refusal));
		return NULL;
	}
	granted_query_plan(v, plan);
	control_token_watch(ctl, client, v, plan->query);
	q = hv_xcalloc(1, sizeof(*q));
	*q = (struct client_query){.next = ctl->queries, .client = client, .plan = steal_ptr(plan)};
	ctl->queries = q;
	if (query_kind_has(req->kind, QUERY_AUDITED))
		return query_plan_audit(q->plan);
	control_query_start(ctl, client, v);
	return NULL;
}
