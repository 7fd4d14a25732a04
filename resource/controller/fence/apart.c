/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/apart.h"

#include "base/deadline.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/fence/fence_window.h"
#include "resource/controller/fence/fencing.h"
#include "resource/controller/node_state.h"
#include "resource/placement/rule.h"
#include "resource/state/level.h"

#define BRAKE_AGAIN_US (10 * HV_US_PER_S)
#define POWER_OFF_S 30 /* after the guests have stopped */

static size_t members_of(const struct cluster *c, hv_node_id ret[HV_MAX_NODES])
{
	size_t count = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_is_member(c->nodes[i]))
			ret[count++] = c->nodes[i]->id;
	return count;
}

static size_t member_count(const struct cluster *c)
{
	hv_node_id ids[HV_MAX_NODES];

	return members_of(c, ids);
}

hv_node_id apart_listener(const struct cluster *c, const struct node *n)
{
	hv_node_id ids[HV_MAX_NODES] = {0};
	size_t count = members_of(c, ids);

	return count ? ids[n->apart.turn % count] : 0;
}

bool apart_is_to_be_given_up(const struct cluster *c, const struct node *n)
{
	/* Even if nothing can prove it off: its watchdog may still reset it, and it reports then. */
	bool lost = n->state == NODE_LOST && is_armed(c) && !n->deadline_us && !n->braked &&
		    !n->frozen && fencing_needed(c, n);

	return n->apart.leased &&
	       (lost || n->state == NODE_FENCING || n->apart.silent >= member_count(c));
}

static struct why why_spared(const struct node *n, const char *text)
{
	return n->in_ring ? WHY(HEARD_ONLY, .subject = n->name, .text = text)
			  : WHY(APART, .subject = n->name, .text = text);
}

/* Never in the past, which would look like a leap of the cluster's clock. */
static void set_deadline(struct cluster *c, struct node *n, uint64_t at_us)
{
	uint64_t least_us = n->in_ring ? n->since_us + c->tuning.manager_grace_us : 0;

	if (least_us < c->now_us)
		least_us = c->now_us;
	n->deadline_us = at_us && at_us < least_us ? least_us : at_us;
	node_touch(c, n);
}

static void schedule(struct cluster *c, struct node *n)
{
	const struct tuning *t = &c->tuning;
	uint64_t at_us = n->apart.idle_us ? n->apart.idle_us + t->apart_grace_us : 0;

	if (n->apart.hearing == HV__HEARING__HEARING_NO_UPLINK)
		at_us = c->now_us;
	if (t->apart_limit_us)
		at_us = deadline_sooner(at_us, n->since_us + t->apart_limit_us);
	set_deadline(c, n, at_us);
}

void apart_reschedule(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_is_spared(c->nodes[i]))
			schedule(c, c->nodes[i]);
}

/* The node has manager_grace_ms at most, like one that is not heard. */
static void spare_no_more(struct cluster *c, struct node *n)
{
	if (!node_is_spared(n))
		return;
	n->apart.spared = false;
	node_reason(c, n, WHY(MANAGER_DOWN, .subject = n->name));
	set_deadline(c, n, c->now_us);
}

static bool stops_after_another(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct vm *dependent = rule_dependent(vm->rules[i], vm);

		if (dependent && dependent->node == vm->node)
			return true;
	}
	return false;
}

/* At most, since not all that wait for another guest are in one chain. */
static uint64_t stopping_s(const struct cluster *c, const struct node *n)
{
	uint64_t first_s = 0, later_s = 0;

	for (size_t i = 0; i < n->owned.count; i++) {
		uint32_t s = cluster_stop_timeout_s(c, n->owned.items[i]);

		if (stops_after_another(n->owned.items[i]))
			later_s += s;
		else if (s > first_s)
			first_s = s;
	}
	return first_s + later_s;
}

void apart_site_goes_down(struct cluster *c, struct node *n)
{
	const struct operation *op = c->site.op ? cluster_op(c, c->site.op) : NULL;
	uint64_t until_us = 0;

	/* A host that is in the ring has no clusterd that could follow the order. */
	if (op && n->off_order && !n->in_ring)
		until_us = op->began_us + (stopping_s(c, n) + POWER_OFF_S) * HV_US_PER_S;
	if (c->now_us >= until_us)
		spare_no_more(c, n);
	else if (n->deadline_us != until_us)
		set_deadline(c, n, until_us);
}

static void give_up(struct cluster *c, struct node *n)
{
	spare_no_more(c, n);
	n->apart = (struct apart){.given_up_us = c->now_us};
	node_touch(c, n);
}

static bool is_heard(const Hv__View *view, hv_node_id id)
{
	for (size_t i = 0; i < view->n_heard; i++)
		if (view->heard[i] == id)
			return true;
	return false;
}

/* Fewer than half of the hosts cannot end a lease: quorum_loss=ignore, or a forced quorum. */
static bool marks_bind(const struct cluster *c, const Hv__View *view)
{
	uint64_t total = 0, present = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		total += c->nodes[i]->votes;
	for (size_t i = 0; i < view->n_members; i++) {
		const struct node *member = cluster_node(c, view->members[i]->node);

		present += member ? member->votes : 0;
	}
	return !view->minority || 2 * present >= total;
}

void apart_view(struct cluster *c, struct node *n, const Hv__View *view, bool patient)
{
	bool heard = is_heard(view, n->id) && gate_open(c, GATE_DIRECT_LEASE);
	struct apart *a = &n->apart;

	if (!n->away_index)
		a->leased = heard;
	if (a->leased && !marks_bind(c, view)) {
		fencing_time_is_no_proof(c, n);
		n->watch = (struct timing){0};
	}
	if (a->leased && !heard)
		give_up(c, n);
	a->hearing = a->silent = a->off_links = 0;
	if (!node_is_spared(n))
		return;
	/* Time without quorum is no evidence: nobody could report. */
	if (patient || !a->idle_us)
		a->idle_us = c->now_us;
	schedule(c, n);
}

bool apart_spare(struct cluster *c, struct node *n)
{
	if (!n->apart.leased || n->leaving != NODE_STAYS || n->fence_wanted ||
	    !fencing_needed(c, n))
		return false;
	node_move(c, n, NODE_MANAGER_DOWN,
		  why_spared(n, "its VMs run on, and are not restarted or moved meanwhile"));
	n->apart.spared = true;
	n->apart.idle_us = c->now_us;
	schedule(c, n);
	return true;
}

/* Another member may hear better. */
static bool passes_turn(const struct cluster *c, struct apart *a, Hv__Hearing hearing)
{
	if (hearing == HV__HEARING__HEARING_SILENT) {
		a->silent++;
		return true;
	}
	a->silent = 0;
	if (hearing == HV__HEARING__HEARING_OTHER_NETWORK ||
	    hearing == HV__HEARING__HEARING_NO_UPLINK)
		return ++a->off_links < member_count(c);
	a->off_links = 0;
	return false;
}

void apart_heard(struct cluster *c, hv_node_id listener, const Hv__NodeHeard *ev)
{
	struct node *n = node_get(c, ev->node);

	if (!n || !n->apart.leased || ev->away_index != n->away_index)
		return;
	if (ev->hearing == HV__HEARING__HEARING_GIVE_UP) {
		give_up(c, n);
		return;
	}
	if (listener != apart_listener(c, n))
		return;
	node_touch(c, n);
	if (passes_turn(c, &n->apart, ev->hearing)) {
		n->apart.turn++;
		n->apart.hearing = HV__HEARING__HEARING_NONE;
		return;
	}
	n->apart.hearing = ev->hearing;
	if (!node_is_spared(n))
		return;
	if (ev->hearing == HV__HEARING__HEARING_WORKS)
		n->apart.idle_us = 0;
	else if (!n->apart.idle_us)
		n->apart.idle_us = c->now_us;
	node_reason(c, n, why_spared(n, ev->text));
	schedule(c, n);
}

const char *apart_time_is_over(struct cluster *c, struct node *n)
{
	if (fence_window_is_full(c, n)) {
		set_deadline(c, n, c->now_us + BRAKE_AGAIN_US);
		return NULL;
	}
	if (n->apart.hearing == HV__HEARING__HEARING_NO_UPLINK)
		return "it has lost corosync's links, and its guests their network";
	if (!n->apart.idle_us || c->now_us < n->apart.idle_us + c->tuning.apart_grace_us)
		return "apart_limit_s has passed";
	if (n->apart.hearing == HV__HEARING__HEARING_OTHER_NETWORK)
		return "corosync's links have not reached it for apart_grace_s";
	return "none of its guests has lived for apart_grace_s";
}
