/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/node_machine.h"

#include "resource/controller/fence/apart.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/fence/fence_outlets.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/controller/fence/fence_window.h"
#include "resource/controller/fence/fencing.h"
#include "resource/controller/members/list_change.h"
#include "resource/controller/log_loss.h"
#include "resource/controller/fence/member_fence.h"
#include "resource/controller/fence/node_off.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/node_state.h"
#include "resource/controller/vm/outage.h"
#include "resource/controller/maintenance/site_shutdown.h"
#include "resource/controller/fence/unfence.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/fence/watchdog.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/placement/proof_time.h"
#include "resource/state/failover.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define LEAP_US (2 * HV_US_PER_S)
#define REPORT_US (10 * HV_US_PER_S)
#define OUTAGE_MS 3000 /* a membership that changes is without quorum for less */

/* ---- loss */

/* Operations that it executed: fencing goes to another; VMs' own end with their VMs; copies stay
 * until proof. */
static void end_its_ops(struct cluster *c, struct node *n)
{
	size_t count = c->ops.count;
	_cleanup_free_ struct operation **ops = hv_xmemdup(c->ops.items, count * sizeof(*ops));

	for (size_t i = 0; i < count; i++) {
		struct operation *op = ops[i];

		if (op->state != OP_RUNNING || op->node != n->id)
			continue;
		if (op->kind == OP_FENCE)
			fencing_executor_lost(c, op);
		else if (op->kind == OP_FENCE_TEST)
			op_end(c, op, HV_NODE_LOST, "the host that ran the test was lost");
		else if (list_is_ours(op))
			list_executor_lost(c, op);
	}
}

/* It is not a member any more: migrations to it are called off, its fencing jobs go elsewhere. */
static void node_left(struct cluster *c, struct node *n)
{
	fence_trust_break(c, n);
	end_its_ops(c, n);
	for (size_t i = 0; i < n->incoming.count; i++) {
		struct vm *vm = n->incoming.items[i];

		if (vm->op)
			op_cancel(c, op_get(c, vm->op));
	}
}

static void node_lose(struct cluster *c, struct node *n, struct why why, uint64_t detected_us)
{
	size_t count = n->owned.count;
	_cleanup_free_ struct vm **owned = NULL;

	node_shutdown_thaw(c, n, false);
	fencing_begin_anew(n);
	log_loss_forget(c, n);
	node_move(c, n, NODE_LOST, why);
	node_left(c, n);
	if (fencing_needed(c, n))
		failover_open(c, n, detected_us);
	owned = hv_xmemdup(n->owned.items, count * sizeof(*owned));
	for (size_t i = 0; i < count; i++)
		vm_owner_lost(c, owned[i]);
	if (n->drain_op) {
		op_end(c, op_get(c, n->drain_op), HV_NODE_LOST,
		       "the host was lost while it was drained");
		n->drain_op = 0;
	}
	if (n->leaving_op) {
		op_end(c, op_get(c, n->leaving_op), HV_NODE_LOST,
		       "the host was lost before its VMs were shut down");
		n->leaving_op = 0;
	}
}

/* It is gone, as announced, or lost. */
static void node_gone(struct cluster *c, struct node *n, struct why why, uint64_t detected_us)
{
	if (list_lets_go(n)) {
		node_left(c, n);
		node_move(c, n, NODE_OFFLINE, WHY(LEFT_LIST, .subject = n->name));
		return;
	}
	if (n->leaving != NODE_STAYS) {
		node_left(c, n);
		if (node_shutdown_left(c, n))
			return;
	}
	node_lose(c, n, why, detected_us);
	/* Announced, and everything has left it: it may take its time to go down. */
	if (n->leaving != NODE_STAYS && !node_has_work(n))
		n->deadline_us = c->now_us + c->tuning.startup_grace_us;
}

bool node_want_fence(struct cluster *c, struct node *n, struct why why)
{
	if (!node_may_be_fenced(c, n))
		return false;
	node_shutdown_give_up(c, n);
	if (!n->fence_wanted)
		journal_why(c, SEV_WARNING, "node", n->name, node_state_name(n->state),
			    "to be fenced", why);
	n->fence_wanted = true;
	node_touch(c, n);
	if (n->state != NODE_LOST && n->state != NODE_FENCING)
		node_lose(c, n, why, 0);
	return true;
}

bool node_may_be_fenced(const struct cluster *c, const struct node *n)
{
	return is_armed(c) && n->state != NODE_OFFLINE && fence_trusts_any(n) &&
	       fencing_executor(c, n->id, 1);
}

/* ---- membership */

/*
 * Its fencing is asked for: being in the view, which it was all along, changes nothing. A new
 * clusterd may be that of a new boot, which its report tells.
 */
static bool still_to_be_fenced(const struct node *n, const Hv__Member *m)
{
	return n->fence_wanted && n->incarnation == m->incarnation &&
	       (n->state == NODE_LOST || n->state == NODE_FENCING);
}

/*
 * It joins since before this view. Nobody can report without quorum, and however long there was
 * none counts as well: whoever is at its end of patience gets time enough to do it.
 */
static void still_joins(struct cluster *c, struct node *n)
{
	uint64_t enough =
	    c->tuning.join_timeout_us < REPORT_US ? c->tuning.join_timeout_us : REPORT_US;

	if (n->state != NODE_JOINING || n->deadline_us >= c->now_us + enough)
		return;
	n->deadline_us = c->now_us + enough;
	node_touch(c, n);
}

static void member_joins(struct cluster *c, const Hv__Member *m)
{
	struct node *n = node_make(c, m->node);
	bool same, wanted, renewed;

	if (!n)
		return;
	renewed = n->incarnation != m->incarnation;
	if (renewed)
		fence_trust_break(c, n);
	wanted = still_to_be_fenced(n, m);
	same = node_is_member(n) && n->incarnation == m->incarnation;
	n->barrier = n->in_ring = false;
	n->said_goodbye = n->said_goodbye && !renewed;
	n->apart = (struct apart){0};
	watchdog_member(c, n, renewed);
	fencing_time_is_no_proof(c, n);
	/* A host that has lost its state counts from its wall clock, which may have gone back. */
	if (m->incarnation < n->seen_incarnation && gate_open(c, GATE_CALENDAR)) {
		n->seen_incarnation = m->incarnation;
		n->seen_seq = 0;
	}
	n->incarnation = m->incarnation;
	n->feature = m->feature;
	node_touch(c, n);
	if (same)
		still_joins(c, n);
	if (!wanted)
		log_loss_seen(c, n, m->learner);
	if (same || wanted)
		return;
	fencing_call_off(c, n);
	if (n->state == NODE_LOST || n->state == NODE_FENCING)
		failover_over(c, n->id, "it came back before it was fenced");
	/* A host that is still going says so again. */
	if (n->going || (n->leaving != NODE_STAYS && renewed && n->state != NODE_MANAGER_DOWN))
		node_shutdown_returned(c, n);
	n->hypervisor_ok = false;
	n->inventory_known = false;
	if (n->state != NODE_JOINING)
		node_move(c, n, NODE_JOINING,
			  n->state == NODE_OFFLINE ? WHY(VIEW)
						   : WHY(NODE_RETURNED, .subject = n->name));
	n->deadline_us = c->now_us + c->tuning.join_timeout_us;
}

static bool listed(const uint32_t *ids, size_t count, uint32_t id)
{
	for (size_t i = 0; i < count; i++)
		if (ids[i] == id)
			return true;
	return false;
}

static bool is_member_of(const Hv__View *view, hv_node_id id)
{
	for (size_t i = 0; i < view->n_members; i++)
		if (view->members[i]->node == id)
			return true;
	return false;
}

/*
 * No member had a quorum just now: their switch has restarted. Hosts whose ports are up first are
 * no better than the others, who are on their way. The members are a majority, so the others had no
 * quorum either. Members with a reduced quorum cannot know that: a quorum device may have voted for
 * the others until now, and makes a host wait for its vote when its peer dies.
 */
static bool is_after_outage(const Hv__View *view)
{
	return view->outage_ms >= OUTAGE_MS && !view->minority;
}

bool node_is_awaited(const struct node *n)
{
	return n->state == NODE_LOST &&
	       (n->reason.code == REASON_AWAITED || n->reason.code == REASON_NETWORK_AWAITED);
}

/* A majority that has kept its quorum knows that the network as a whole is well. */
static bool fences_at_once(const struct cluster *c, bool patient)
{
	return c->tuning.majority_at_once && !patient && !c->minority;
}

/* `patient`: after an outage of all. A watchdog's deadline runs meanwhile, from the loss. */
static void await(struct cluster *c, struct node *n, bool patient)
{
	uint64_t grace_us = patient ? c->tuning.startup_grace_us : 0;
	uint64_t network_us = timing_patience_ms(c->tuning.network_outage_ms) * HV_US_PER_MS;
	bool went_down = n->leaving != NODE_STAYS && !node_has_work(n);

	if (n->state != NODE_LOST || n->frozen || !fencing_needed(c, n))
		return;
	if (network_us > grace_us && !went_down && !n->fence_wanted &&
	    !fences_at_once(c, patient)) {
		n->deadline_us = c->now_us + network_us;
		node_reason(
		    c, n,
		    WHY(NETWORK_AWAITED, .subject = n->name, .number = network_us / HV_US_PER_S));
	} else if (patient) {
		n->deadline_us = c->now_us + grace_us;
		node_reason(c, n,
			    WHY(AWAITED, .subject = n->name, .number = grace_us / HV_US_PER_S));
	}
}

static void node_vanishes(struct cluster *c, struct node *n, uint64_t detected_us, bool patient)
{
	fence_trust_vanished(c, n);
	node_gone(c, n, WHY(NODE_LOST, .subject = n->name), detected_us);
	if (n->state == NODE_OFFLINE) /* as announced, or shot on its way */
		fence_trust_settled(c, n);
	await(c, n, patient);
}

static void node_leaves(struct cluster *c, struct node *n, const Hv__View *view, bool patient)
{
	bool in_ring = listed(view->in_ring, view->n_in_ring, n->id);
	uint64_t frozen_until;

	n->barrier = view->minority && listed(view->lost, view->n_lost, n->id);
	n->in_ring = in_ring && gate_open(c, GATE_NODE_LIST);
	apart_view(c, n, view, patient);
	watchdog_away(c, n, view);
	log_loss_forget(c, n);
	node_touch(c, n);
	if (node_is_spared(n))
		return;
	if (node_is_member(n) && n->said_goodbye && list_vacant(c, n)) {
		node_left(c, n);
		node_move(c, n, n->barrier ? NODE_LOST : NODE_OFFLINE,
			  n->going ? WHY(WENT_DOWN, .subject = n->name)
				   : WHY(GOODBYE, .subject = n->name));
	} else if (node_is_member(n) && apart_spare(c, n)) {
		node_left(c, n);
	} else if (node_is_member(n) && in_ring) {
		node_move(c, n, NODE_MANAGER_DOWN, WHY(MANAGER_DOWN, .subject = n->name));
		n->deadline_us = c->now_us + c->tuning.manager_grace_us;
		node_left(c, n);
	} else if (node_is_member(n) || (n->state == NODE_MANAGER_DOWN && !in_ring)) {
		node_vanishes(c, n, view->detected_us, patient);
	} else if (patient && node_is_awaited(n)) {
		await(c, n, true); /* another outage, in the middle of that time */
	} else if (n->state == NODE_OFFLINE && n->barrier && n->frozen) {
		frozen_until = n->deadline_us;
		node_move(c, n, NODE_LOST, WHY(WENT_DOWN, .subject = n->name));
		n->deadline_us = frozen_until;
	} else if (n->state == NODE_OFFLINE && n->barrier && list_vacant(c, n)) {
		node_move(c, n, NODE_LOST, WHY(VACANT, .subject = n->name));
	} else if (n->state == NODE_OFFLINE && n->barrier) {
		/* With a reduced quorum no earlier proof counts: it is given again. */
		node_lose(c, n, WHY(BARRIER, .subject = n->name), view->detected_us);
		/* It boots: corosync is there, and its clusterd is about to be. */
		if (in_ring)
			n->deadline_us = c->now_us + c->tuning.manager_grace_us;
	}
}

/*
 * Has its fence begun, without a proof so far? A barrier also fences hosts whose VMs run elsewhere by
 * now, and their devices may be all that keeps them from the storage.
 */
static bool is_half_fenced(const struct cluster *c, const struct node *n)
{
	return n->fence_attempt && (member_fence_is_unasked(c, n) || n->owned.count) &&
	       is_armed(c) && gate_open(c, GATE_MEMBER_FENCE);
}

void node_view(struct cluster *c, const Hv__View *view)
{
	bool barrier = cluster_barrier(c);
	/* After the whole site was off, hosts that boot slowly get time before they are fenced. */
	bool patient = is_cold_start(c, view) || is_after_outage(view);
	struct node *half_fenced[HV_MAX_NODES] = {0};
	size_t count = 0;

	for (size_t i = 0; i < c->n_nodes; i++)
		if (is_half_fenced(c, c->nodes[i]))
			half_fenced[count++] = c->nodes[i];
	c->minority = view->minority;
	c->duel = view->duel;
	site_view(c, view);
	for (size_t i = 0; i < view->n_lost; i++)
		node_make(c, view->lost[i]);
	for (size_t i = 0; i < view->n_members; i++)
		member_joins(c, view->members[i]);
	for (size_t i = 0; i < c->n_nodes; i++)
		if (!is_member_of(view, c->nodes[i]->id))
			node_leaves(c, c->nodes[i], view, patient);
	/* Only now is it known which members are left to do it. */
	for (size_t i = 0; i < count; i++)
		if (node_is_member(half_fenced[i]))
			fence_outlets_restore(c, half_fenced[i]);
	if (barrier && !cluster_barrier(c))
		barrier_lifted(c);
}

static const Hv__ConfiguredNode *configured_as(const Hv__NodesConfigured *ev, hv_node_id id)
{
	for (size_t i = 0; i < ev->n_nodes; i++)
		if (ev->nodes[i]->id == id)
			return ev->nodes[i];
	return NULL;
}

/* Names are unique: one that another node has had so far is taken from it. */
static void node_rename(struct cluster *c, struct node *n, const char *name)
{
	struct node *other = node_find_name(c, name);

	if (other == n)
		return;
	if (other) {
		free(other->name);
		other->name = hv_xasprintf("node%u", other->id);
		node_touch(c, other);
	}
	free(n->name);
	n->name = hv_xstrdup(name);
}

static bool is_gone(const struct cluster *c, const struct node *n)
{
	if (c->list.change != LIST_STILL && c->list.node == n->id)
		return false;
	return !n->configured && !n->listed && n->state == NODE_OFFLINE && !n->vm_count &&
	       !n->stale_ops && !n->n_devices && !n->drain_op && !n->frozen && !n->replaces &&
	       !rules_need_node(c, n->id);
}

static void forget(struct cluster *c, struct node *n)
{
	whereabouts_node_off(c, n);
	node_forget(c, n);
}

void nodes_configured(struct cluster *c, const Hv__NodesConfigured *ev)
{
	bool had_list = list_is_known(c);

	if (proof_time_is_news(c, ev->detect_ms))
		c->detect_ms = ev->detect_ms;
	for (size_t i = c->n_nodes; i-- > 0;) {
		struct node *n = c->nodes[i];

		if (configured_as(ev, n->id))
			continue;
		n->configured = false;
		n->votes = 0;
		node_touch(c, n);
		if (is_gone(c, n))
			forget(c, n);
	}
	for (size_t i = 0; i < ev->n_nodes; i++) {
		struct node *n = node_make(c, ev->nodes[i]->id);

		if (!n)
			continue;
		if (!n->configured && n->state == NODE_OFFLINE && had_list) {
			n->never_online = true;
			n->incarnation = 0;
		}
		n->configured = true;
		n->votes = ev->nodes[i]->votes;
		node_rename(c, n, ev->nodes[i]->name);
		node_touch(c, n);
	}
}

static bool op_names(const struct cluster *c, hv_node_id id)
{
	for (size_t i = 0; i < cluster_op_count(c); i++) {
		const struct operation *op = cluster_op_at(c, i);

		if (op->state == OP_RUNNING &&
		    (op->node == id || op->target == id || op->victim == id))
			return true;
	}
	return false;
}

void nodes_forget_gone(struct cluster *c)
{
	if (!gate_open(c, GATE_NODE_GONE))
		return;
	for (size_t i = c->n_nodes; i-- > 0;)
		if (is_gone(c, c->nodes[i]) && !op_names(c, c->nodes[i]->id))
			forget(c, c->nodes[i]);
}

/* ---- time and proof */

/* It is a member and says nothing: it is not known what runs there, nor can it be asked. */
static void join_overdue(struct cluster *c, struct node *n)
{
	struct why why = WHY(JOIN_TIMEOUT, .subject = n->name);
	bool able = false;

	for (size_t i = 0; i < c->n_nodes; i++)
		able |= c->nodes[i]->state == NODE_ONLINE;
	n->deadline_us = c->now_us + c->tuning.join_timeout_us;
	node_touch(c, n);
	if (!able || cluster_barrier(c) || n->never_online || !member_fence_want(c, n, why))
		node_reason(c, n, why);
}

/*
 * Is its time over? The cluster's clock stands while there is no quorum, and the view that ends
 * that may come from a host that has just booted and knows no later time: the next event of any
 * other leaps over what the view has set. Ticks come when a deadline is due, not seconds later; so
 * who is that late was not waited for, and gets its time now.
 */
static bool time_is_over(struct cluster *c, struct node *n, uint64_t timeout_us)
{
	if (c->now_us < n->deadline_us)
		return false;
	if (c->now_us - n->deadline_us <= LEAP_US)
		return true;
	n->deadline_us = c->now_us + timeout_us;
	node_touch(c, n);
	return false;
}

void node_give_up(struct cluster *c, struct node *n, struct why why)
{
	hv_assert(node_is_spared(n));
	node_gone(c, n, why, 0);
}

static void grace_is_over(struct cluster *c, struct node *n)
{
	const char *cause;

	if (n->apart.given_up_us && !n->in_ring)
		node_vanishes(c, n, 0, false);
	else if (!node_is_spared(n))
		node_gone(c, n, WHY(MANAGER_GRACE_OVER, .subject = n->name), 0);
	else if ((cause = apart_time_is_over(c, n)))
		node_give_up(c, n, WHY(HOST_GIVEN_UP, .subject = n->name, .text = cause));
}

void node_settle(struct cluster *c, struct node *n)
{
	if (c->site.phase == SITE_GOING_DOWN && node_is_spared(n))
		apart_site_goes_down(c, n);
	if (n->state == NODE_MANAGER_DOWN && (n->deadline_us || !n->apart.spared) &&
	    time_is_over(c, n, c->tuning.manager_grace_us))
		grace_is_over(c, n);
	if (is_armed(c) && n->state == NODE_JOINING &&
	    time_is_over(c, n, c->tuning.join_timeout_us))
		join_overdue(c, n);
	if (is_armed(c))
		node_shutdown_timer(c, n);
	fencing_settle(c, n);
	if (is_armed(c)) {
		fence_window_settle(c, n);
		unfence_settle(c, n);
	}
}
