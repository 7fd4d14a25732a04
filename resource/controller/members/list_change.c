/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/members/list_change.h"

#include "resource/controller/admin_device.h"
#include "resource/controller/maintenance/drain.h"
#include "resource/controller/members/list_address.h"
#include "resource/controller/members/list_steps.h"
#include "resource/controller/members/list_timers.h"
#include "resource/controller/members/quorum_device.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define JOIN_US (600 * HV_US_PER_S) /* the new host is online by then */
#define STOP_US (60 * HV_US_PER_S)
#define RETRY_US (10 * HV_US_PER_S)

/* ---- phases */

static void unlist(struct cluster *c, struct node *n)
{
	for (size_t i = 0; i < n->n_addresses; i++)
		free(n->addresses[i]);
	free(steal_ptr(n->addresses));
	n->n_addresses = 0;
	n->listed = false;
	n->list_votes = n->list_version = 0;
	node_touch(c, n);
}

static void set_votes(struct cluster *c, struct node *n, uint32_t votes)
{
	n->list_votes = votes;
	node_touch(c, n);
	list_next_version(c);
}

static void undo(struct cluster *c, struct node *n, const char *why)
{
	struct host_list *l = &c->list;

	list_set_problem(l, why);
	if (l->change == LIST_JOIN) {
		unlist(c, n);
		list_next_version(c);
	} else if (l->phase == PHASE_PREPARING) { /* no file has changed yet */
		list_drop_op(c, &n->list_op);
		list_finish(c, n, why);
		return;
	} else if (l->phase == PHASE_ADDING_SPARE) {
		list_address_drop_spare(c);
		list_next_version(c);
	} else {
		set_votes(c, n, l->votes);
	}
	list_enter(c, PHASE_UNDOING, why);
}

static bool is_late(const struct cluster *c)
{
	return c->list.deadline_us && c->now_us >= c->list.deadline_us;
}

/* Steps return whether the phase is another one now. */
static bool join_step(struct cluster *c, struct node *n)
{
	struct host_list *l = &c->list;
	bool online = n->state == NODE_ONLINE;

	if (l->phase == PHASE_VOTING && !online) {
		set_votes(c, n, 0); /* a vote that is not there could cost the quorum */
		list_enter(c, PHASE_LISTING, "the new host is gone again");
	} else if (l->phase == PHASE_VOTING) {
		if (!list_spread(c))
			return false;
		list_finish(c, n, NULL);
	} else if (is_late(c)) {
		undo(c, n,
		     "the new host was not online within 10 minutes: see 'hvcluster status' "
		     "and the journal of corosync and clusterd there");
	} else if (!online && list_pair_member_off(c)) {
		undo(c, n, "one of the cluster's two hosts is off: start or remove it first");
	} else if (l->phase == PHASE_LISTING) {
		if (!list_spread(c))
			return false;
		list_enter(c, PHASE_LISTED, NULL);
	} else if (online) {
		set_votes(c, n, 1);
		list_enter(c, PHASE_VOTING, NULL);
	} else {
		return false;
	}
	return true;
}

static bool drain_step(struct cluster *c, struct node *n)
{
	struct host_list *l = &c->list;

	if (n->admin == NODE_ACTIVE) {
		list_finish(c, n, "the host was resumed");
		list_set_problem(l, "the host was resumed");
		return true;
	}
	if (n->admin == NODE_DRAINING && !n->drain_op && n->reason.code == REASON_HELD) {
		_cleanup_free_ char *why = reason_sentence(&n->reason);

		list_set_problem(l, why);
		list_finish(c, n, why);
		return true;
	}
	if (n->admin != NODE_MAINTENANCE || n->state != NODE_ONLINE || !list_node_empty(n))
		return false;
	l->votes = n->list_votes;
	n->in_transit = true;
	set_votes(c, n, 0);
	list_enter(c, PHASE_UNVOTING, NULL);
	return true;
}

/* A host that has left together with the change's own one may have booted meanwhile. */
static bool dropped_host_runs(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && gate_open(c, GATE_LEAVE_TOGETHER); i++)
		if (list_is_dropping(c->nodes[i]) && c->nodes[i]->state != NODE_OFFLINE)
			return true;
	return false;
}

static bool leave_step(struct cluster *c, struct node *n)
{
	struct host_list *l = &c->list;
	bool off = n->state == NODE_OFFLINE && !n->in_ring;

	if (l->phase == PHASE_UNLISTING) {
		if (!list_spread(c) || n->state != NODE_OFFLINE || dropped_host_runs(c))
			return false;
		if (!n->replaces)
			named_devices_remove_host(c, l->name);
		for (size_t i = 0; i < c->n_nodes && gate_open(c, GATE_LEAVE_TOGETHER); i++)
			if (c->nodes[i] != n && list_is_dropping(c->nodes[i]))
				list_let_go(c, c->nodes[i]);
		list_finish(c, n, NULL);
		return true;
	}
	/* Without a vote it does no harm where it still runs. */
	if (off || (l->phase == PHASE_STOPPING && is_late(c))) {
		l->deadline_us = 0;
		n->in_transit = true;
		unlist(c, n);
		list_next_version(c);
		list_enter(c, PHASE_UNLISTING, off ? NULL : "its clusterd or corosync still runs");
		return true;
	}
	if (l->phase == PHASE_DRAINING)
		return drain_step(c, n);
	if (l->phase == PHASE_UNVOTING && list_spread(c)) {
		l->deadline_us = c->now_us + STOP_US;
		l->op = list_begin_op(c, OP_RING_LEAVE, n);
		list_enter(c, PHASE_STOPPING, NULL);
		return true;
	}
	return false;
}

static bool address_step(struct cluster *c, struct node *n)
{
	enum list_phase next;

	if (is_late(c))
		c->list.deadline_us = 0;
	if (list_address_can_undo(c) && list_address_absent(c)) {
		_cleanup_free_ char *why =
		    hv_xasprintf("%s left the cluster meanwhile", list_address_absent(c)->name);

		undo(c, n, why);
		return true;
	}
	if ((c->list.phase != PHASE_PREPARING && !list_spread(c)) || !list_address_checked(c, n))
		return false;
	next = list_address_advance(c);
	if (next == PHASE_NONE) {
		list_finish(c, n, NULL);
		return true;
	}
	list_next_version(c);
	list_enter(c, next, NULL);
	return true;
}

static bool next_step(struct cluster *c)
{
	struct host_list *l = &c->list;
	struct node *n = l->phase == PHASE_NONE ? NULL : node_get(c, l->node);

	if (l->change == LIST_DEVICE)
		return quorum_device_step(c);
	if (l->change == LIST_TIMERS)
		return list_timers_step(c);
	if (l->phase == PHASE_UNDOING) {
		_cleanup_free_ char *why = l->problem ? hv_xstrdup(l->problem) : NULL;

		if (!list_spread(c))
			return false;
		list_finish(c, n, why ? why : "corosync refused the node list");
		return true;
	}
	if (!n)
		return false;
	if (l->change == LIST_ADDRESS)
		return address_step(c, n);
	return l->change == LIST_JOIN ? join_step(c, n) : leave_step(c, n);
}

/*
 * A host that was cut off, not down, during a change comes back with the former list. One that somebody
 * has edited since has a higher version, or none, and stays as it is.
 */
static bool is_outdated(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n->listed && n->state == NODE_ONLINE && n->list_version < c->list.version)
			return true;
	}
	return c->list.loaded != c->list.version;
}

void list_settle(struct cluster *c)
{
	if (c->list.base && is_outdated(c))
		list_spread(c);
	while (next_step(c))
		;
}

uint64_t list_deadline_us(const struct cluster *c)
{
	const struct host_list *l = &c->list;
	uint64_t retry = l->retry_us > c->now_us ? l->retry_us : 0;
	bool waits = l->phase == PHASE_LISTING || l->phase == PHASE_LISTED ||
		     l->phase == PHASE_STOPPING ||
		     (l->change == LIST_ADDRESS && l->phase != PHASE_UNDOING);

	if (!waits || !l->deadline_us)
		return retry;
	return retry && retry < l->deadline_us ? retry : l->deadline_us;
}

/* ---- begun */

static void change_begin(struct cluster *c, struct node *n, enum list_change change)
{
	struct host_list *l = &c->list;

	hv_assert(l->change == LIST_STILL && l->base);
	list_set_problem(l, NULL);
	l->change = change;
	l->node = n->id;
	free(l->name);
	l->name = hv_xstrdup(n->name);
}

void list_join(struct cluster *c, struct node *n, const char *actor)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);

	change_begin(c, n, LIST_JOIN);
	n->listed = n->in_transit = n->never_online = true;
	c->list.deadline_us = c->now_us + JOIN_US;
	set_votes(c, n, 0);
	list_enter(c, PHASE_LISTING, cause);
}

hv_op_id list_leave(struct cluster *c, struct node *n, const char *actor)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);
	const struct operation *op =
	    op_begin(c, &(struct op_spec){.kind = OP_NODE_REMOVE, .target = n->id}, NULL);

	change_begin(c, n, LIST_LEAVE);
	c->list.request = op ? op->id : 0;
	if (n->state != NODE_OFFLINE && n->admin == NODE_ACTIVE)
		drain_begin(c, n, actor);
	list_enter(c, PHASE_DRAINING, cause);
	return c->list.request;
}

hv_op_id list_leave_together(struct cluster *c, struct node *const *hosts, size_t count,
			     const char *actor)
{
	hv_op_id op = list_leave(c, hosts[0], actor);

	for (size_t i = 0; i < count; i++) {
		hosts[i]->in_transit = true;
		unlist(c, hosts[i]);
		if (i == 0)
			continue;
		/* Now, because nothing keeps it from being forgotten before the change ends. */
		named_devices_remove_host(c, hosts[i]->name);
		journal_why(c, SEV_NOTICE, "node list for", hosts[i]->name,
			    list_phase_name(PHASE_NONE), list_phase_name(PHASE_UNLISTING),
			    WHY(ADMIN, .subject = actor));
	}
	list_next_version(c);
	list_enter(c, PHASE_UNLISTING, NULL);
	return op;
}

hv_op_id list_readdress(struct cluster *c, struct node *n, const Hv__NodeAddress *cmd,
			const char *actor)
{
	_cleanup_free_ char *cause =
	    hv_xasprintf("address %s requested by %s", cmd->address, actor);
	const struct operation *op =
	    op_begin(c, &(struct op_spec){.kind = OP_NODE_ADDRESS, .target = n->id}, NULL);

	change_begin(c, n, LIST_ADDRESS);
	c->list.request = op ? op->id : 0;
	list_address_begin(c, n, cmd->link, cmd->address);
	list_enter(c, PHASE_PREPARING, cause);
	return c->list.request;
}

/* ---- results */

static void failed(struct cluster *c, const char *what, const char *host, const char *text)
{
	_cleanup_free_ char *problem = hv_xasprintf("%s on %s: %s", what, host, text);

	list_set_problem(&c->list, problem);
	c->list.retry_us = c->now_us + RETRY_US;
	if (list_address_can_undo(c))
		undo(c, node_get(c, c->list.node), problem);
}

static void check_result(struct cluster *c, struct node *n, const Hv__OpResult *res)
{
	struct host_list *l = &c->list;

	n->list_op = 0;
	n->link_checked = res->rc == HV_OK;
	node_touch(c, n);
	if (n->link_checked)
		return;
	if (!list_address_can_undo(c))
		l->loaded = 0; /* the host may have missed the reload */
	failed(c, "the new address does not work", n->name, res->text);
}

/* A reload for a host that was away belongs to no change: there is nothing to take back. */
static bool refusal_undoes(const struct host_list *l)
{
	return l->phase == PHASE_UNVOTING || (l->change == LIST_JOIN && l->phase != PHASE_UNDOING);
}

static void file_result(struct cluster *c, struct node *n, const Hv__OpResult *res)
{
	struct host_list *l = &c->list;

	n->list_op = 0;
	node_touch(c, n);
	if (res->rc != HV_OK) {
		failed(c, "corosync.conf could not be written", n->name, res->text);
		return;
	}
	n->list_version = l->version;
	/* The other hosts have reloaded already. */
	if (l->loaded == l->version)
		l->loaded = 0;
}

/* What a refused file lacks is gone from corosync's tables: the former nodes must be read again. */
static void reload_result(struct cluster *c, const struct node *n, const Hv__OpResult *res)
{
	struct host_list *l = &c->list;
	struct node *of = node_get(c, l->node);

	if (res->rc == HV_OK) {
		l->loaded = l->version;
		if (l->phase != PHASE_UNDOING)
			list_set_problem(l, NULL);
		return;
	}
	failed(c, "corosync refused the node list", n->name, res->text);
	if (of && refusal_undoes(l)) {
		_cleanup_free_ char *why = hv_xstrdup(l->problem);

		undo(c, of, why);
	}
}

void list_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	struct host_list *l = &c->list;
	struct node *n = node_get(c, op->node);

	op_end(c, op, res->rc, res->text);
	if (n && n->list_op == op->id &&
	    (op->kind == OP_RING_PREPARE || op->kind == OP_RING_CHECK)) {
		check_result(c, n, res);
	} else if (n && n->list_op == op->id) {
		file_result(c, n, res);
	} else if (n && l->op == op->id) {
		l->op = 0;
		if (op->kind == OP_RING_RELOAD)
			reload_result(c, n, res);
		else if (op->kind == OP_RING_DEVICE)
			quorum_device_result(c, n, res);
		else if (res->rc != HV_OK)
			failed(c, "corosync and clusterd could not be stopped", n->name, res->text);
	}
}

void list_executor_lost(struct cluster *c, struct operation *op)
{
	struct node *n = node_get(c, op->node);

	if (op->kind == OP_RING_LEAVE)
		op_end(c, op, HV_OK, NULL);
	else
		op_end(c, op, HV_NODE_LOST, "its host was lost");
	if (c->list.op == op->id)
		c->list.op = 0;
	if (n && n->list_op == op->id) {
		n->list_op = 0;
		node_touch(c, n);
	}
}
