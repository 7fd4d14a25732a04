/* SPDX-License-Identifier: GPL-2.0-or-later */
/* world_server.h - the hvcluster program against clusterd's real views of a test's world. */
#ifndef HV_TESTS_UNIT_WORLD_SERVER_H
#define HV_TESTS_UNIT_WORLD_SERVER_H

#include "clusterd/requests/kept_cache.h"
#include "clusterd/requests/views.h"
#include "proto/message.h"
#include "tests/unit/brain_world.h"
#include "tests/unit/cli_check.h"

static struct world *served;
static struct rl_status served_log = {.phase = RL_ACTIVE, .coordinator = 1, .quorate = true};
static struct vote_info served_votes;
static struct nodelist served_list;
static const char *served_name = "lab";

static inline struct world *serve(struct world *w)
{
	served_log.votes = served_log.votes_total = (uint32_t)cluster_node_count(w->c);
	served_log.votes_needed = served_log.votes / 2 + 1;
	served_votes = (struct vote_info){
	    .known = true, .expected = served_log.votes, .quorum = served_log.votes_needed};
	for (hv_node_id id = 1; id <= served_log.votes; id++) {
		served_log.view[served_log.n_view++] = id;
		served_list.nodes[served_list.n_nodes].id = id;
		served_list.nodes[served_list.n_nodes++].votes = 1;
	}
	return served = w;
}

static inline enum server_act answer_from_world(const Hv__ControlRequest *request, unsigned n,
						Hv__ControlResponse *ret)
{
	static Hv__ControlResponse *response;
	static struct progress progress;
	static struct kept_cache kept;
	const struct view v = {.c = served->c,
			       .status = &served_log,
			       .progress = &progress,
			       .votes = &served_votes,
			       .list = &served_list,
			       .kept = &kept,
			       .self = 1,
			       .role = ADMIN,
			       .current = served_log.quorate,
			       .now_us = served->now_us,
			       .cluster_name = served_name};

	message_freep(&response);
	response = MESSAGE_NEW(control_response);
	response->node = hv_xstrdup("host1");
	response->stale = !v.current;
#define ANSWER(body, name, ...)                                                                    \
	if (request->body_case == HV__CONTROL_REQUEST__BODY_##body)                                \
		response->rc = view_##name(&v, request->name, response);
#define HANDLE(...)
	REQUEST_LIST(ANSWER, HANDLE)
#undef ANSWER
#undef HANDLE
	*ret = *response;
	return SERVER_ANSWER;
}

/* Runs "hvcluster WORDS", which must succeed. */
static inline struct run *ask(const char *words)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", words);

	return runs(answer_from_world, line, 0);
}

#endif
