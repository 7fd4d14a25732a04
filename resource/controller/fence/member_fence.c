/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/member_fence.h"

#include "proto/condition_list.h"
#include "resource/controller/fence/fence_outlets.h"
#include "resource/controller/fence/fence_window.h"
#include "resource/controller/fence/fencing.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/node_state.h"
#include "resource/state/failover.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#define TELL_EVERY_US (3600 * HV_US_PER_S)
#define TURNS_MAX 3 /* the evidence grows old meanwhile */

/*
 * A host without its log commits nothing, and no witness is counted. But one of two hosts goes on
 * alone, by two_node or with its witness, unless it has reported otherwise.
 */
static bool others_have_quorum(const struct cluster *c, const struct node *n)
{
	uint32_t all = 0, left = 0, voters = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *o = c->nodes[i];

		all += o->votes;
		voters += o->votes != 0;
		if (o != n && node_is_member(o) && !o->fence_wanted && !o->log_lost_us &&
		    o->leaving == NODE_STAYS && !node_has_condition(o, NEEDS_BOTH_CODE))
			left += o->votes;
	}
	return 2 * left > all || (voters == 2 && 2 * left == all);
}

static const char *why_spared(const struct cluster *c, const struct node *n)
{
	if (!others_have_quorum(c, n))
		return "the other hosts might have no quorum without it";
	if (fence_window_is_full(c, n))
		return "too many hosts were fenced within fence_window_s";
	return NULL;
}

static void tell_spared(struct cluster *c, struct node *n, const char *why)
{
	_cleanup_free_ char *cause = NULL;

	if (n->spared_us && c->now_us < n->spared_us + TELL_EVERY_US)
		return;
	cause = hv_xasprintf("%s; 'hvcluster fence host %s' fences it even so", why, n->name);
	journal(c, SEV_ERROR, "node", n->name, node_state_name(n->state), "not fenced", cause);
	n->spared_us = c->now_us;
	node_touch(c, n);
}

bool member_fence_spares(struct cluster *c, struct node *n)
{
	const char *why = why_spared(c, n);

	if (why)
		tell_spared(c, n, why);
	return why != NULL;
}

bool member_fence_want(struct cluster *c, struct node *n, struct why why)
{
	if (!gate_open(c, GATE_MEMBER_FENCE) || n->fence_forced)
		return node_want_fence(c, n, why);
	if (!node_is_member(n) || !node_may_be_fenced(c, n))
		return false;
	return !member_fence_spares(c, n) && node_want_fence(c, n, why);
}

bool member_fence_is_unasked(const struct cluster *c, const struct node *n)
{
	return n->fence_wanted && !n->fence_forced && gate_open(c, GATE_MEMBER_FENCE);
}

/* A device may be out of reach from one host only. Executors take turns with each attempt. */
static bool others_had_turns(const struct cluster *c, const struct node *n)
{
	for (uint32_t turns = 1; turns <= n->fence_attempt; turns++)
		if (turns == TURNS_MAX ||
		    fencing_executor(c, n->id, turns + 1) == fencing_executor(c, n->id, 1))
			return true;
	return false;
}

bool member_fence_reconsider(struct cluster *c, struct node *n)
{
	const char *why;

	if (!member_fence_is_unasked(c, n) || n->away_index)
		return false;
	why = why_spared(c, n);
	if (!why && !n->fence_level && others_had_turns(c, n))
		why = "its fence devices have failed, and its fault may have passed";
	if (!why)
		return false;
	tell_spared(c, n, why);
	member_fence_call_off(c, n, "its fencing was called off");
	return true;
}

void member_fence_call_off(struct cluster *c, struct node *n, const char *cause)
{
	if (member_fence_is_unasked(c, n) && n->fence_attempt)
		fence_outlets_restore(c, n);
	else if (n->fence_device) /* the first of two outlets is off already */
		fencing_power_on(c, n, n->fence_level, fencing_executor(c, n->id, 1));
	fencing_call_off(c, n);
	n->fence_wanted = n->fence_forced = false;
	n->hypervisor_ok = n->inventory_known = false;
	failover_over(c, n->id, cause);
	if (n->state != NODE_JOINING)
		node_move(c, n, NODE_JOINING, WHY(NODE_RETURNED, .subject = n->name));
	n->deadline_us = c->now_us + c->tuning.join_timeout_us;
}
