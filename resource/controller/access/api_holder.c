/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/access/api_holder.h"

#include "proto/condition_list.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

/* A host that is about to go is better than none. */
enum fitness { UNFIT, GOING, FIT };

static enum fitness judge(const struct node *n, const char **ret_why)
{
	*ret_why = "the former holder is not online";
	if (!n || n->state != NODE_ONLINE || !n->configured)
		return UNFIT;
	*ret_why = "the former holder does not serve the API";
	if (node_has_condition(n, API_DOWN_CODE))
		return UNFIT;
	*ret_why = "the former holder cannot use the address";
	if (node_has_condition(n, API_ADDRESS_CODE))
		return UNFIT;
	*ret_why = "the former holder is drained, or is about to go down";
	return n->admin != NODE_ACTIVE || n->leaving || n->going || n->in_transit ? GOING : FIT;
}

bool api_holder_can_serve(const struct cluster *c, hv_node_id id)
{
	const char *ignored;

	return judge(cluster_node(c, id), &ignored) != UNFIT;
}

/* Whoever has asked for the drain through the address may wait for its end. */
static bool ends_its_drain(const struct cluster *c, const struct node *holder)
{
	return holder->drain_op && gate_open(c, GATE_HOLDER_DRAINS);
}

void api_holder_settle(struct cluster *c)
{
	const struct node *former, *best;
	const char *why, *ignored;
	enum fitness to_beat;

	if (!c->api.enabled || !c->api.address) {
		c->api.holder = 0;
		return;
	}
	former = cluster_node(c, c->api.holder);
	to_beat = judge(former, &why);
	if (to_beat == GOING && ends_its_drain(c, former))
		return;
	best = to_beat == UNFIT ? NULL : former;
	for (size_t i = 0; i < c->n_nodes && to_beat != FIT; i++) {
		enum fitness fitness = judge(c->nodes[i], &ignored);

		if (fitness > to_beat) {
			best = c->nodes[i];
			to_beat = fitness;
		}
	}
	if ((best ? best->id : 0) == c->api.holder)
		return;
	journal(c, best ? SEV_NOTICE : SEV_WARNING, "api", "holder", former ? former->name : "none",
		best ? best->name : "none",
		c->api.holder ? why : "it can hold the cluster's address");
	c->api.holder = best ? best->id : 0;
}
