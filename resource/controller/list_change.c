/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/list_change.h"

#include "resource/controller/drain.h"
#include "resource/controller/list_address.h"
#include "resource/controller/list_steps.h"
#include "resource/controller/node_shutdown.h"
#include "resource/controller/quorum_device.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define JOIN_US (600 * HV_US_PER_S) /* the new host is online by then */
#define STOP_US (60 * HV_US_PER_S)
#define RETRY_US (10 * HV_US_PER_S)

/* ---- what is wanted, and who stands in the way */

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

static void set_problem(struct host_list *l, const char *text)
{
	char *copy = text ? hv_xstrndup(text, HV_TEXT_MAX) : NULL;

	free(l->problem);
	l->problem = copy;
}

/* ---- every corosync reads the same file */

static void drop_op(struct cluster *c, hv_op_id *id)
{
	struct operation *op = *id ? op_get(c, *id) : NULL;

	*id = 0;
	if (op && op->state == OP_RUNNING)
		op_end(c, op, HV_CANCELLED, "another node list is wanted by now");
}

/* The list is another one: what was begun for the former is of no consequence. */
static void next_version(struct cluster *c)
{
	c->list.version++;
	c->list.device_done = 0;
	c->list.retry_us = 0;
	drop_op(c, &c->list.op);
	for (size_t i = 0; i < c->n_nodes; i++) {
		if (!c->nodes[i]->list_op)
			continue;
		drop_op(c, &c->nodes[i]->list_op);
		node_touch(c, c->nodes[i]);
	}
}

static hv_op_id begin(struct cluster *c, enum op_kind kind, const struct node *n)
{
	const struct operation *op =
	    op_begin(c, &(struct op_spec){.kind = kind, .node = n->id}, NULL);

	return op ? op->id : 0;
}

static bool has_file(struct cluster *c, struct node *n)
{
	if (n->list_version >= c->list.version)
		return true;
	if (!n->list_op && c->now_us >= c->list.retry_us) {
		n->list_op = begin(c, OP_RING_FILE, n);
		node_touch(c, n);
	}
	return false;
}

/* With two_node a host that is cut off feeds its watchdog: the others must know, or they would trust it. */
static bool watchdogs_said(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && list_two_node(c); i++)
		if (node_is_member(c->nodes[i]) && c->nodes[i]->watch.watchdog_ms &&
		    !c->nodes[i]->both_go_on)
			return false;
	return true;
}

bool list_distrusts_time(const struct cluster *c)
{
	return c->list.change != LIST_STILL && (list_two_node(c) || quorum_device_unsettled(c));
}

/* True when corosync has the list on every host. */
static bool spread(struct cluster *c)
{
	struct host_list *l = &c->list;
	bool all = !list_out_of_reach(c);
	const struct node *first = NULL;

	for (size_t i = 0; i < c->n_nodes; i++) {
		struct node *n = c->nodes[i];

		if (!n->listed || n->state != NODE_ONLINE)
			continue;
		first = first ? first : n;
		all = has_file(c, n) && all;
	}
	if (all && first && l->loaded != l->version && !l->op && c->now_us >= l->retry_us)
		l->op = begin(c, OP_RING_RELOAD, first);
	return all && l->loaded == l->version && list_agrees(c) && watchdogs_said(c) &&
	       quorum_device_reconnect(c);
}

/* ---- phases */

static void enter(struct cluster *c, enum list_phase phase, const char *cause)
{
	struct host_list *l = &c->list;

	journal(c, SEV_NOTICE, "node list for", l->name, list_phase_name(l->phase),
		list_phase_name(phase), cause ? cause : list_phase_meaning(phase));
	l->phase = phase;
}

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
	next_version(c);
}

/* A host that is not listed any more is not waited for, and forgotten with its fence devices. */
static void let_go(struct cluster *c, struct node *n)
{
	node_shutdown_thaw(c, n, false);
	while (n->n_devices && !n->replaces)
		fence_device_free(n->devices[--n->n_devices]);
	node_touch(c, n);
}

/* `problem`: why it was undone; NULL: it was not. */
static void over(struct cluster *c, struct node *n, const char *problem)
{
	struct host_list *l = &c->list;
	struct operation *op = l->request ? op_get(c, l->request) : NULL;

	journal(c, problem ? SEV_WARNING : SEV_NOTICE, "node list for", l->name,
		list_phase_name(l->phase), problem ? "undone" : "done",
		problem			    ? problem
		: l->change == LIST_DEVICE  ? "every host has the new corosync.conf"
		: l->change == LIST_JOIN    ? "the host is a member with a vote"
		: l->change == LIST_ADDRESS ? "the host has its new address"
					    : "the host is no longer in the node list");
	if (op && op->state == OP_RUNNING)
		op_end(c, op, problem ? HV_REFUSED : HV_OK, problem);
	drop_op(c, &l->op);
	if (n && n->listed) {
		n->in_transit = false;
		free(steal_ptr(n->replaces));
		node_touch(c, n);
	} else if (n) {
		let_go(c, n);
	}
	/* An address change reports its failure to the command, which waits for it. */
	if (!problem || l->change == LIST_ADDRESS)
		set_problem(l, NULL);
	l->request = 0;
	l->change = LIST_STILL;
	l->phase = PHASE_NONE;
	l->deadline_us = l->retry_us = 0;
	c->freed = true;
}

const struct list_steps list_steps = {enter, next_version, spread, begin, drop_op, over};

static void undo(struct cluster *c, struct node *n, const char *why)
{
	struct host_list *l = &c->list;

	set_problem(l, why);
	if (l->change == LIST_JOIN) {
		unlist(c, n);
		next_version(c);
	} else if (l->phase == PHASE_PREPARING) { /* no file has changed yet */
		drop_op(c, &n->list_op);
		over(c, n, why);
		return;
	} else if (l->phase == PHASE_ADDING_SPARE) {
		list_address_drop_spare(c);
		next_version(c);
	} else {
		set_votes(c, n, l->votes);
	}
	enter(c, PHASE_UNDOING, why);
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
		enter(c, PHASE_LISTING, "the new host is gone again");
	} else if (l->phase == PHASE_VOTING) {
		if (!spread(c))
			return false;
		over(c, n, NULL);
	} else if (is_late(c)) {
		undo(c, n,
		     "the new host was not online within 10 minutes: see 'hvcluster status' "
		     "and the journal of corosync and clusterd there");
	} else if (!online && list_pair_member_off(c)) {
		undo(c, n, "one of the cluster's two hosts is off: start or remove it first");
	} else if (l->phase == PHASE_LISTING) {
		if (!spread(c))
			return false;
		enter(c, PHASE_LISTED, NULL);
	} else if (online) {
		set_votes(c, n, 1);
		enter(c, PHASE_VOTING, NULL);
	} else {
		return false;
	}
	return true;
}

static bool is_empty(const struct node *n)
{
	return !n->owned.count && !n->incoming.count && !n->stale_ops;
}

static bool drain_step(struct cluster *c, struct node *n)
{
	struct host_list *l = &c->list;

	if (n->admin == NODE_ACTIVE) {
		over(c, n, "the host was resumed");
		set_problem(l, "the host was resumed");
		return true;
	}
	if (n->admin == NODE_DRAINING && !n->drain_op && n->reason.code == REASON_HELD) {
		_cleanup_free_ char *why = reason_sentence(&n->reason);

		set_problem(l, why);
		over(c, n, why);
		return true;
	}
	if (n->admin != NODE_MAINTENANCE || n->state != NODE_ONLINE || !is_empty(n))
		return false;
	l->votes = n->list_votes;
	n->in_transit = true;
	set_votes(c, n, 0);
	enter(c, PHASE_UNVOTING, NULL);
	return true;
}

static bool leave_step(struct cluster *c, struct node *n)
{
	struct host_list *l = &c->list;
	bool off = n->state == NODE_OFFLINE && !n->in_ring;

	if (l->phase == PHASE_UNLISTING) {
		if (!spread(c) || n->state != NODE_OFFLINE)
			return false;
		over(c, n, NULL);
		return true;
	}
	/* Without a vote it does no harm where it still runs. */
	if (off || (l->phase == PHASE_STOPPING && is_late(c))) {
		l->deadline_us = 0;
		n->in_transit = true;
		unlist(c, n);
		next_version(c);
		enter(c, PHASE_UNLISTING, off ? NULL : "its clusterd or corosync still runs");
		return true;
	}
	if (l->phase == PHASE_DRAINING)
		return drain_step(c, n);
	if (l->phase == PHASE_UNVOTING && spread(c)) {
		l->deadline_us = c->now_us + STOP_US;
		l->op = begin(c, OP_RING_LEAVE, n);
		enter(c, PHASE_STOPPING, NULL);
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
	if ((c->list.phase != PHASE_PREPARING && !spread(c)) || !list_address_checked(c, n))
		return false;
	next = list_address_advance(c);
	if (next == PHASE_NONE) {
		over(c, n, NULL);
		return true;
	}
	next_version(c);
	enter(c, next, NULL);
	return true;
}

static bool next_step(struct cluster *c)
{
	struct host_list *l = &c->list;
	struct node *n = l->phase == PHASE_NONE ? NULL : node_get(c, l->node);

	if (l->change == LIST_DEVICE)
		return quorum_device_step(c);
	if (l->phase == PHASE_UNDOING) {
		_cleanup_free_ char *why = l->problem ? hv_xstrdup(l->problem) : NULL;

		if (!spread(c))
			return false;
		over(c, n, why ? why : "corosync refused the node list");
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
		spread(c);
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
	set_problem(l, NULL);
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
	enter(c, PHASE_LISTING, cause);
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
	enter(c, PHASE_DRAINING, cause);
	return c->list.request;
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
	enter(c, PHASE_PREPARING, cause);
	return c->list.request;
}

/* ---- results */

static void failed(struct cluster *c, const char *what, const char *host, const char *text)
{
	_cleanup_free_ char *problem = hv_xasprintf("%s on %s: %s", what, host, text);

	set_problem(&c->list, problem);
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
	/* It came when the others had read theirs. */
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
			set_problem(l, NULL);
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

/* ---- asked by others */

bool list_is_ours(const struct operation *op)
{
	return op->kind == OP_RING_FILE || op->kind == OP_RING_RELOAD ||
	       op->kind == OP_RING_LEAVE || op->kind == OP_RING_PREPARE ||
	       op->kind == OP_RING_CHECK || op->kind == OP_RING_DEVICE;
}

bool list_lets_go(const struct node *n)
{
	return (n->in_transit || n->never_online) && is_empty(n) && !n->barrier && !n->fence_wanted;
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

	return (n->said_goodbye || never_member || !n->configured) && is_empty(n) &&
	       list_is_known(c);
}

char *list_text(const struct cluster *c)
{
	const struct host_list *l = &c->list;
	const struct node *n = list_out_of_reach(c);
	const char *verb = l->change == LIST_JOIN      ? "joins"
			   : l->change == LIST_ADDRESS ? "gets another address"
						       : "is being removed";

	if (l->change == LIST_DEVICE)
		verb = "is being changed";
	for (size_t i = 0; i < c->n_nodes && l->change == LIST_STILL && !l->problem; i++)
		if (c->nodes[i]->replaces)
			return hv_xasprintf(
			    "the replacement of %s is not finished: repeat 'hvcluster node "
			    "replace' on the new machine, or run 'hvcluster node remove %s'",
			    c->nodes[i]->replaces, c->nodes[i]->name);
	if (l->change == LIST_STILL)
		return l->problem ? hv_xasprintf("the node list was not changed for %s: %s",
						 l->name ? l->name : "?", l->problem)
				  : NULL;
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
