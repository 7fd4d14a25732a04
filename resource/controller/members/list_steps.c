/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/members/list_steps.h"

#include "resource/controller/members/list_change.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/members/quorum_device.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"

void list_set_problem(struct host_list *l, const char *text)
{
	char *copy = text ? hv_xstrndup(text, HV_TEXT_MAX) : NULL;

	free(l->problem);
	l->problem = copy;
}

/* ---- every corosync reads the same file */

void list_drop_op(struct cluster *c, hv_op_id *id)
{
	struct operation *op = *id ? op_get(c, *id) : NULL;

	*id = 0;
	if (op && op->state == OP_RUNNING)
		op_end(c, op, HV_CANCELLED, "another node list is wanted by now");
}

void list_next_version(struct cluster *c)
{
	c->list.version++;
	c->list.device_done = 0;
	c->list.retry_us = 0;
	list_drop_op(c, &c->list.op);
	for (size_t i = 0; i < c->n_nodes; i++) {
		if (!c->nodes[i]->list_op)
			continue;
		list_drop_op(c, &c->nodes[i]->list_op);
		node_touch(c, c->nodes[i]);
	}
}

hv_op_id list_begin_op(struct cluster *c, enum op_kind kind, const struct node *n)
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
		n->list_op = list_begin_op(c, OP_RING_FILE, n);
		node_touch(c, n);
	}
	return false;
}

/* With two_node a host that is cut off feeds its watchdog: the others must know, or they would trust it. */
static bool watchdogs_said(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && list_two_node(c); i++)
		if (node_is_member(c->nodes[i]) && c->nodes[i]->watch.watchdog_ms &&
		    !c->nodes[i]->both_go_on && !c->nodes[i]->witness)
			return false;
	return true;
}

bool list_spread(struct cluster *c)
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
		l->op = list_begin_op(c, OP_RING_RELOAD, first);
	return all && l->loaded == l->version && list_agrees(c) && watchdogs_said(c) &&
	       quorum_device_reconnect(c);
}

/* ---- phases */

void list_enter(struct cluster *c, enum list_phase phase, const char *cause)
{
	struct host_list *l = &c->list;

	journal(c, SEV_NOTICE, "node list for", l->name, list_phase_name(l->phase),
		list_phase_name(phase), cause ? cause : list_phase_meaning(phase));
	l->phase = phase;
}

void list_let_go(struct cluster *c, struct node *n)
{
	node_shutdown_thaw(c, n, false);
	while (n->n_devices && !n->replaces)
		fence_device_free(n->devices[--n->n_devices]);
	node_touch(c, n);
}

void list_finish(struct cluster *c, struct node *n, const char *problem)
{
	struct host_list *l = &c->list;
	struct operation *op = l->request ? op_get(c, l->request) : NULL;

	journal(c, problem ? SEV_WARNING : SEV_NOTICE, "node list for", l->name,
		list_phase_name(l->phase), problem ? "undone" : "done",
		problem			    ? problem
		: list_is_edit(l)	    ? "every host has the new corosync.conf"
		: l->change == LIST_JOIN    ? "the host is a member with a vote"
		: l->change == LIST_ADDRESS ? "the host has its new address"
					    : "the host is no longer in the node list");
	if (op && op->state == OP_RUNNING)
		op_end(c, op, problem ? HV_REFUSED : HV_OK, problem);
	list_drop_op(c, &l->op);
	if (n && n->listed) {
		n->in_transit = false;
		free(steal_ptr(n->replaces));
		node_touch(c, n);
	} else if (n) {
		list_let_go(c, n);
	}
	/* An address change reports its failure to the command, which waits for it. */
	if (!problem || l->change == LIST_ADDRESS)
		list_set_problem(l, NULL);
	l->request = 0;
	l->change = LIST_STILL;
	l->phase = PHASE_NONE;
	l->deadline_us = l->retry_us = 0;
	c->freed = true;
}

/* ---- edits of the text beside the nodes */

void list_edit_begin(struct cluster *c, enum list_change change, enum op_kind kind,
		     const char *name, const char *base)
{
	const struct operation *op = op_begin(c, &(struct op_spec){.kind = kind}, NULL);
	struct host_list *l = &c->list;

	hv_assert(l->change == LIST_STILL && l->base);
	free(steal_ptr(l->problem));
	l->change = change;
	l->node = 0;
	free(l->name);
	l->name = hv_xstrdup(name);
	free(l->other_base);
	l->other_base = hv_xstrdup(base);
	l->request = op ? op->id : 0;
}

void list_edit_swap(struct cluster *c)
{
	char *former = c->list.base;

	c->list.base = c->list.other_base;
	c->list.other_base = former;
	list_next_version(c);
}

void list_edit_finish(struct cluster *c)
{
	struct host_list *l = &c->list;
	_cleanup_free_ char *failure = steal_ptr(l->device_failure);

	free(steal_ptr(l->other_base));
	if (!l->device)
		free(steal_ptr(l->device_zone));
	l->device_source = l->device_done = 0;
	l->device_undoing = false;
	list_finish(c, NULL, failure);
	free(steal_ptr(l->problem)); /* the command, which waits, has reported the failure */
}
