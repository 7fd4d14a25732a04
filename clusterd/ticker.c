/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/ticker.h"

#include "resource/placement/proof_time.h"

#include <string.h>

#define PATIENCE_US (200 * HV_US_PER_MS)

static uint32_t detect_ms(const struct nodelist *list)
{
	return list->token_ms + list->consensus_ms;
}

static bool same_nodes(const struct cluster *c, const struct nodelist *list)
{
	size_t configured = 0;

	if (proof_time_is_news(c, detect_ms(list)))
		return false;
	for (size_t i = 0; i < cluster_node_count(c); i++)
		configured += cluster_node_at(c, i)->configured;
	if (configured != list->n_nodes)
		return false;
	for (size_t i = 0; i < list->n_nodes; i++) {
		const struct nodelist_node *want = &list->nodes[i];
		const struct node *n = cluster_node(c, want->id);

		if (!n || !n->configured || n->votes != want->votes ||
		    strcmp(n->name, want->name) != 0)
			return false;
	}
	return true;
}

static uint64_t propose_nodes(const struct nodelist *list, const struct ticker_ops *ops, void *user)
{
	Hv__ConfiguredNode nodes[HV_MAX_NODES], *pointers[HV_MAX_NODES];
	Hv__NodesConfigured body = HV__NODES_CONFIGURED__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	for (size_t i = 0; i < list->n_nodes; i++) {
		hv__configured_node__init(&nodes[i]);
		nodes[i].id = list->nodes[i].id;
		nodes[i].name = (char *)list->nodes[i].name;
		nodes[i].votes = list->nodes[i].votes;
		pointers[i] = &nodes[i];
	}
	body.nodes = pointers;
	body.detect_ms = detect_ms(list);
	body.n_nodes = list->n_nodes;
	ev.body_case = HV__EVENT__BODY_NODES_CONFIGURED;
	ev.nodes_configured = &body;
	return ops->propose(user, &ev, false);
}

/* Ticks pass a barrier, because they make the cluster try a failed fence again. */
static uint64_t propose_tick(bool barrier, const struct ticker_ops *ops, void *user)
{
	Hv__Tick body = HV__TICK__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	ev.body_case = HV__EVENT__BODY_TICK;
	ev.tick = &body;
	return ops->propose(user, &ev, barrier);
}

uint64_t ticker_reconcile(struct ticker *t, const struct cluster *c, const struct nodelist *list,
			  const struct rl_status *status, uint64_t now_us,
			  const struct ticker_ops *ops, void *user)
{
	uint64_t due;

	if (status->barrier == 0 && !ops->pending(user, t->nodes_mark) && !same_nodes(c, list))
		t->nodes_mark = propose_nodes(list, ops, user);
	due = brain_next_deadline_us(c);
	if (!due || ops->pending(user, t->tick_mark))
		return 0;
	if (due > now_us)
		return due;
	/* If a tick did not move its deadline, the next one waits. */
	if (due == t->ticked_due_us && now_us - t->ticked_at_us < PATIENCE_US)
		return t->ticked_at_us + PATIENCE_US;
	t->ticked_due_us = due;
	t->ticked_at_us = now_us;
	t->tick_mark = propose_tick(status->barrier > 0, ops, user);
	return 0;
}
