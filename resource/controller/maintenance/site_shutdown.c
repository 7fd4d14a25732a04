/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/site_shutdown.h"

#include "resource/controller/admin.h"
#include "resource/controller/fence/apart.h"
#include "resource/controller/fence/node_off.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/maintenance/roll.h"
#include "resource/controller/fence/watchdog.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define ORDERED_BY "the site's shutdown"

typedef bool node_test(const struct node *n);

static bool is_going(const struct node *n)
{
	return node_is_member(n) && n->going;
}

static bool stays(const struct node *n)
{
	return node_is_member(n) && !n->going;
}

static bool is_ready(const struct node *n)
{
	return node_is_member(n) && n->going == GOING_READY;
}

static bool is_released(const struct node *n)
{
	return n->going == GOING_READY && !n->leaving_op;
}

/* A clusterd that restarts is waited for: its host would stay on otherwise. */
static bool is_ordered(const struct node *n)
{
	return n->off_order && (node_is_member(n) || n->state == NODE_MANAGER_DOWN);
}

static bool is_unreleased_order(const struct node *n)
{
	return is_ordered(n) && !is_released(n);
}

static bool needs_quorum(const struct node *n)
{
	return (node_is_member(n) && (n->going == GOING_BUSY || n->watchdog_closing)) ||
	       (is_ordered(n) && !n->going);
}

static bool is_awaited(const struct node *n)
{
	return n->state == NODE_JOINING || (n->going && n->configured && !node_is_member(n));
}

static bool any(const struct cluster *c, node_test *test)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (test(c->nodes[i]))
			return true;
	return false;
}

/* ---- the phase */

static void phase_move(struct cluster *c, enum site_phase to, const char *cause)
{
	bool normal = to == SITE_UP || to == SITE_RETURNING;

	if (c->site.phase == to)
		return;
	journal(c, normal ? SEV_NOTICE : SEV_WARNING, "site", "", site_phase_name(c->site.phase),
		site_phase_name(to), cause);
	c->site.phase = to;
	apart_reschedule(c);
	c->site.deadline_us = to == SITE_RETURNING ? c->now_us + c->tuning.startup_grace_us : 0;
	if (to != SITE_UP)
		return;
	c->site.hold = false;
	barrier_lifted(c); /* everything that waited is looked at */
}

static void op_over(struct cluster *c, enum hv_rc rc, const char *text)
{
	if (c->site.op)
		op_end(c, op_get(c, c->site.op), rc, text);
	c->site.op = 0;
}

static void order_set(struct cluster *c, struct node *n, uint64_t incarnation)
{
	n->off_order = incarnation;
	node_touch(c, n);
}

void site_node_booted(struct cluster *c, struct node *n)
{
	/* The same clusterd: the host had booted before the order, and reports only now. */
	if (n->off_order != n->incarnation)
		order_set(c, n, 0);
}

/* A new clusterd may be that of a new boot, until it has reported. */
static bool view_still_goes_down(const struct cluster *c, const Hv__View *view)
{
	for (size_t i = 0; i < view->n_members; i++) {
		const struct node *n = cluster_node(c, view->members[i]->node);

		if (n && n->off_order && n->state == NODE_ONLINE &&
		    n->incarnation == view->members[i]->incarnation)
			return true;
	}
	return false;
}

void site_view(struct cluster *c, const Hv__View *view)
{
	if (c->site.phase != SITE_GOING_DOWN || view_still_goes_down(c, view))
		return;
	for (size_t i = 0; i < c->n_nodes; i++)
		if (!node_is_member(c->nodes[i]))
			order_set(c, c->nodes[i], 0);
}

static void begin_ordered(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];

		if (n->off_order && n->state == NODE_ONLINE && !n->going)
			node_shutdown_now(c, n, false, ORDERED_BY);
	}
}

static void begin_return(struct cluster *c)
{
	op_over(c, HV_OK, NULL);
	for (size_t i = 0; i < c->n_nodes; i++)
		order_set(c, c->nodes[i], 0);
	phase_move(c, SITE_RETURNING, "hosts are back");
}

void site_settle(struct cluster *c)
{
	if (!cluster_barrier(c)) {
		begin_ordered(c);
		if (any(c, is_going) && !any(c, stays))
			phase_move(c, SITE_GOING_DOWN, "all hosts are going down");
	}
	if (c->site.phase == SITE_GOING_DOWN && !any(c, is_going) && !any(c, is_ordered))
		begin_return(c);
	if (c->site.phase != SITE_RETURNING ||
	    (any(c, is_awaited) && c->now_us < c->site.deadline_us))
		return;
	if (c->site.hold)
		phase_move(c, SITE_HELD, "VMs start after 'hvcluster startup'");
	else
		phase_move(c, SITE_UP, "the VMs that ran start again");
}

/* ---- releasing hosts */

/*
 * Are the members that `leaves` does not name a majority without `except`? A witness does not count:
 * it may be on the same UPS.
 */
static bool majority_stays(const struct cluster *c, node_test *leaves, const struct node *except)
{
	uint64_t votes = 0, all = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		all += n->votes;
		if (node_is_member(n) && !(except && except->id == n->id) && !leaves(n))
			votes += n->votes;
	}
	return 2 * votes > all;
}

/* A VM that has arrived by migration stays paused unless its host is told to resume it. */
static bool vms_are_arriving(const struct cluster *c)
{
	return c->site.phase == SITE_UP &&
	       (c->vms_in_state[VM_STARTING] || c->vms_in_state[VM_MIGRATING] ||
		c->vms_in_state[VM_RESUMING]);
}

static bool may_go(const struct cluster *c, const struct node *n)
{
	if (!n->off_order && majority_stays(c, is_released, n))
		return true;
	return !any(c, needs_quorum) && !vms_are_arriving(c);
}

static void show_progress(struct cluster *c)
{
	struct operation *op = op_get(c, c->site.op);
	uint32_t left = 0, total;

	for (size_t i = 0; i < c->n_nodes; i++)
		if (is_ordered(c->nodes[i]))
			left += (uint32_t)c->nodes[i]->owned.count;
	total = op->total > left ? op->total : left;
	op_progress(c, op, total - left, total);
}

/* The hosts power off in any case; the administrator learns which VMs the cluster has not seen end. */
static void finish(struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		_cleanup_free_ char *text = NULL;

		if (node_is_member(n) || !n->owned.count)
			continue;
		text = hv_xasprintf("the other hosts power off, but %s is lost and may still run "
				    "VMs: check its power",
				    n->name);
		op_over(c, HV_NODE_LOST, text);
	}
	op_over(c, HV_OK, NULL);
}

void site_release(struct cluster *c)
{
	bool ends = any(c, is_ready) && !majority_stays(c, is_going, NULL);

	if (ends && !site_spares_hosts(&c->site))
		journal(c, SEV_NOTICE, "quorum", "", "kept", "ending",
			"the hosts that stay are no majority: they stop their watchdogs, and their "
			"VMs run on");
	c->site.quorum_ends = ends;
	watchdog_settle(c);
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];
		/* A drained or removed host may leave before its release. */
		bool gone = n->state == NODE_OFFLINE && gate_open(c, GATE_SITE);

		if (n->leaving_op && (gone || (is_ready(n) && may_go(c, n))))
			node_shutdown_release(c, n);
	}
	if (!c->site.op)
		return;
	show_progress(c);
	if (!any(c, is_unreleased_order))
		finish(c);
}

/* ---- commands */

struct answer admin_site_shutdown(struct cluster *c, const char *actor, const Hv__SiteShutdown *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);

	if (!c->site.op) {
		const struct operation *op =
		    op_begin(c, &(struct op_spec){.kind = OP_SITE_SHUTDOWN}, NULL);

		c->site.op = op ? op->id : 0; /* too many operations must not stop a UPS */
	}
	for (size_t i = 0; i < c->n_nodes; i++)
		order_set(c, c->nodes[i], c->nodes[i]->incarnation);
	c->site.hold |= cmd->hold;
	phase_move(c, SITE_GOING_DOWN, cause);
	roll_stop(c, HV_CANCELLED, "the site is shut down");
	return answer_ok(c->site.op);
}

struct answer admin_site_startup(struct cluster *c, const char *actor, const Hv__SiteStartup *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);

	(void)cmd;
	if (c->site.phase == SITE_GOING_DOWN && !any(c, is_ordered) && !any(c, stays))
		return answer_no(HV_REFUSED, "hvcluster status",
				 "systemd is taking all hosts down, which cannot be called off");
	op_over(c, HV_CANCELLED, "the shutdown was called off");
	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];

		if (n->off_order && is_going(n))
			node_shutdown_cancel(c, n, actor);
		order_set(c, n, 0);
	}
	phase_move(c, SITE_UP, cause);
	return answer_ok(0);
}
