/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The questions of list_change.h: what the node list is, and what a change waits for. */
#include "resource/controller/members/list_address.h"
#include "resource/controller/members/list_change.h"
#include "resource/controller/members/list_steps.h"
#include "resource/controller/members/list_timers.h"
#include "resource/controller/members/quorum_device.h"
#include "resource/state/level.h"

bool list_two_node(const struct cluster *c)
{
	unsigned voters = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		voters += c->nodes[i]->listed && c->nodes[i]->list_votes;
	return voters == 2 && !c->list.device;
}

bool list_agrees(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n->listed != n->configured || (n->listed && n->votes != n->list_votes))
			return false;
	}
	return true;
}

const struct node *list_out_of_reach(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n->listed && !n->never_online && n->state != NODE_ONLINE &&
		    (n->state != NODE_OFFLINE || n->in_ring))
			return n;
	}
	return NULL;
}

const struct node *list_pair_member_off(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && list_two_node(c); i++)
		if (c->nodes[i]->list_votes && c->nodes[i]->state == NODE_OFFLINE)
			return c->nodes[i];
	return NULL;
}

bool list_distrusts_time(const struct cluster *c)
{
	return c->list.change != LIST_STILL && (list_two_node(c) || quorum_device_unsettled(c));
}

bool list_is_ours(const struct operation *op)
{
	return op->kind == OP_RING_FILE || op->kind == OP_RING_RELOAD ||
	       op->kind == OP_RING_LEAVE || op->kind == OP_RING_PREPARE ||
	       op->kind == OP_RING_CHECK || op->kind == OP_RING_DEVICE;
}

bool list_lets_go(const struct node *n)
{
	return (n->in_transit || n->never_online) && list_node_empty(n) && !n->barrier &&
	       !n->fence_wanted;
}

bool list_is_dropping(const struct node *n)
{
	return n->in_transit && !n->listed;
}

bool list_is_known(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && gate_open(c, GATE_NODE_LIST); i++)
		if (c->nodes[i]->configured)
			return true;
	return false;
}

bool list_vacant(const struct cluster *c, const struct node *n)
{
	bool never_member = n->never_online && !n->incarnation;

	return (n->said_goodbye || never_member || !n->configured) && list_node_empty(n) &&
	       list_is_known(c);
}

char *list_text(const struct cluster *c)
{
	const struct host_list *l = &c->list;
	const struct node *n = list_out_of_reach(c);
	const char *verb = l->change == LIST_JOIN      ? "joins"
			   : l->change == LIST_ADDRESS ? "gets another address"
						       : "is being removed";

	if (list_is_edit(l))
		verb = "is being changed";
	for (size_t i = 0; i < c->n_nodes && l->change == LIST_STILL && !l->problem; i++)
		if (c->nodes[i]->replaces)
			return hv_xasprintf(
			    "the replacement of %s is not finished: repeat 'hvcluster host "
			    "replace' on the new machine, or run 'hvcluster host remove %s'",
			    c->nodes[i]->replaces, c->nodes[i]->name);
	if (l->change == LIST_STILL)
		return l->problem ? hv_xasprintf("the node list was not changed for %s: %s",
						 l->name ? l->name : "?", l->problem)
				  : NULL;
	if (list_timers_stuck(c))
		return hv_xasprintf(
		    "%s cannot be restored: %s; it is tried again. If corosync.conf is wrong, "
		    "correct it on one host and repeat 'hvcluster quorum tune' there",
		    l->name, l->problem);
	if (l->problem && l->phase != PHASE_UNDOING)
		return hv_xasprintf("%s %s: %s; it is tried again", l->name, verb, l->problem);
	if (l->change == LIST_ADDRESS && l->phase != PHASE_UNDOING && list_address_absent(c))
		return hv_xasprintf(
		    "%s %s: the cluster waits for %s; if that host stays off, run 'hvcluster fence "
		    "confirm', and the change goes on within 30 minutes",
		    l->name, verb, list_address_absent(c)->name);
	if (n && n->id != l->node)
		return hv_xasprintf("%s %s: the cluster waits for %s, which is %s", l->name, verb,
				    n->name,
				    n->in_ring ? "up without clusterd" : node_state_name(n->state));
	return hv_xasprintf("%s %s: %s", l->name, verb, list_phase_meaning(l->phase));
}
