/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * hvrack - takes clusterd's place on a lab host, and shows clients 32 nodes with 5,000 running VMs.
 * Brain, views and control socket are clusterd's. Commands are refused.
 *
 * Prints "ready". Then each line of standard input is a node's number: the node fails and its VMs
 * are recovered, while the node that failed before returns. Ends with its input.
 */
#include "base/clock.h"
#include "clusterd/background/protection_keeper.h"
#include "clusterd/requests/control.h"
#include "clusterd/requests/forecast_answer.h"
#include "clusterd/requests/forecast_process.h"
#include "clusterd/requests/ipc_server.h"
#include "proto/ipc.h"
#include "resource/state/level.h"
#include "tests/bench/rack.h"

#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#define NODES 32
#define QUORUM (NODES / 2 + 1)

static qb_loop_t *loop;
static struct rack *rack;
static struct control *control;
static struct ipc_server *server;
static struct protection_keeper *keeper;

static bool fill_view(void *user, struct view *ret, enum hv_rc *ret_rc, const char **ret_why)
{
	static const struct vote_info votes = {.known = true, .expected = NODES, .quorum = QUORUM};
	static struct nodelist list = {.self = 1, .n_nodes = NODES};
	static struct progress progress;
	static struct rl_status status;

	status = (struct rl_status){.phase = RL_ACTIVE,
				    .coordinator = 1,
				    .quorate = true,
				    .votes_needed = QUORUM,
				    .votes_total = NODES,
				    .applied_index = rack->index};
	for (hv_node_id id = 1; id <= NODES; id++) {
		struct nodelist_node *node = &list.nodes[id - 1];

		*node = (struct nodelist_node){.id = id, .votes = 1};
		snprintf(node->name, sizeof(node->name), "host%u", id);
		if (id == rack->away)
			continue;
		status.members[status.n_members++] = id;
		status.view[status.n_view++] = id;
		status.votes++;
	}
	*ret = (struct view){.c = rack->c,
			     .status = &status,
			     .progress = &progress,
			     .self = 1,
			     .current = true,
			     .now_us = rack->now_us,
			     .cluster_name = "rack",
			     .list = &list,
			     .seen.votes = &votes};
	return true;
}

static void renew_forecast(void *user)
{
	protection_keeper_look(keeper, rack->c, mono_us());
}

static bool give_forecast(void *user, struct view *v, uint64_t *ticket)
{
	renew_forecast(user);
	return protection_keeper_ask(keeper, v, ticket);
}

static uint64_t refuse_proposal(void *user, const Hv__Event *ev, enum rl_entry_type type,
				hv_node_id fenced)
{
	return 0;
}

static void reply(void *user, uint64_t client, const uint8_t *payload, size_t len)
{
	ipc_server_reply(server, client, payload, len);
}

static void attach(void *user, uint64_t client, int fd)
{
	ipc_server_attach(server, client, fd);
}

static void on_request(void *user, uint64_t client, const struct peer *peer, const uint8_t *payload,
		       size_t len)
{
	control_request(control, client, peer, payload, len);
}

static void on_malformed(void *user, uint64_t client, enum hv_rc rc, const char *why)
{
	control_malformed(control, client, rc, why);
}

static void on_gone(void *user, uint64_t client)
{
	control_gone(control, client);
}

static int32_t on_input(int32_t fd, int32_t events, void *user)
{
	hv_node_id returning = rack->away;
	char line[16];

	if (!fgets(line, sizeof(line), stdin)) {
		qb_loop_stop(loop);
		return -1;
	}
	rack->now_us +=
	    3600 * HV_US_PER_S; /* failures in quick succession would engage the brake */
	rack->away = (hv_node_id)strtoul(line, NULL, 10);
	rack_view(rack);
	if (returning)
		rack_report(rack, returning);
	rack_all_succeed(rack);
	control_settled(control);
	return 0;
}

int main(int argc, char **argv)
{
	static const struct rack_size size = {.vms = 5000, .nodes = NODES};
	static const struct control_ops control_ops = {.view = fill_view,
						       .propose = refuse_proposal,
						       .reply = reply,
						       .attach = attach,
						       .protection = give_forecast};
	static const struct ipc_server_ops server_ops = {
	    .request = on_request, .malformed = on_malformed, .gone = on_gone};
	_cleanup_free_ char *error = NULL;

	forecast_process_enter(argv, forecast_answer);
	rack = rack_new(&size);
	rack->level = HV_LEVEL;
	rack_view(rack);
	loop = qb_loop_create();
	control = control_new(loop, &control_ops, NULL);
	control_set_current(control, true);
	keeper = protection_keeper_new(control_forecaster(control), renew_forecast, NULL);
	renew_forecast(NULL);
	server = ipc_server_new(loop, HV_IPC_NAME, &server_ops, NULL, &error);
	if (!server) {
		fprintf(stderr, "hvrack: %s\n", error);
		return 1;
	}
	setvbuf(stdin, NULL, _IONBF, 0);
	qb_loop_poll_add(loop, QB_LOOP_MED, STDIN_FILENO, POLLIN, NULL, on_input);
	puts("ready");
	fflush(stdout);
	qb_loop_run(loop);
	ipc_server_free(server);
	protection_keeper_free(keeper);
	control_free(control);
	rack_free(rack);
	return 0;
}
