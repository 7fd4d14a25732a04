/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/members/quorum_device.h"

#include "resource/controller/members/list_steps.h"
#include "resource/state/operation.h"

const struct node *quorum_device_absent_node(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->listed && c->nodes[i]->state != NODE_ONLINE)
			return c->nodes[i];
	return NULL;
}

bool quorum_device_blocks_join(const struct cluster *c)
{
	unsigned listed = 0, online = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		listed += c->nodes[i]->listed;
		online += c->nodes[i]->listed && c->nodes[i]->state == NODE_ONLINE;
	}
	return c->list.device && 2 * online <= listed;
}

bool quorum_device_unsettled(const struct cluster *c)
{
	enum list_phase p = c->list.phase;
	bool votes_change = p == PHASE_CONFIGURING || p == PHASE_VOTING || p == PHASE_UNVOTING ||
			    p == PHASE_LISTING || p == PHASE_UNLISTING || p == PHASE_UNDOING;

	return p == PHASE_UNCONFIGURING || (c->list.device && votes_change);
}

/* ---- phases */

static void enter(struct cluster *c, enum list_phase phase, const char *cause)
{
	struct host_list *l = &c->list;

	l->device_done = 0;
	list_drop_op(c, &l->op);
	if (phase == PHASE_CONFIGURING || phase == PHASE_UNCONFIGURING) {
		l->device = phase == PHASE_CONFIGURING;
		list_edit_swap(c);
	}
	list_enter(c, phase, cause);
}

static void undo(struct cluster *c, const char *why)
{
	struct host_list *l = &c->list;

	if (!l->device_undoing)
		l->device_failure = hv_xstrndup(why, HV_TEXT_MAX);
	l->device_undoing = true;
	if (l->phase == PHASE_DISTRIBUTING || l->phase == PHASE_CONNECTING)
		enter(c, PHASE_DISCONNECTING, why);
	else if (l->phase == PHASE_CONFIGURING)
		enter(c, PHASE_UNCONFIGURING, why);
	else if (l->phase == PHASE_UNCONFIGURING)
		enter(c, PHASE_CONFIGURING, why);
	else
		enter(c, PHASE_CONNECTING, why);
}

/* Runs the phase's job on one online host after the other. True when all have done it. */
static bool run_on_each_host(struct cluster *c)
{
	struct host_list *l = &c->list;

	if (l->op)
		return false;
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (!n->listed || n->id <= l->device_done)
			continue;
		if (n->state == NODE_OFFLINE && !n->in_ring)
			continue; /* its client starts with its corosync */
		if (n->state == NODE_ONLINE)
			l->op = list_begin_op(c, OP_RING_DEVICE, n);
		return false;
	}
	return true;
}

bool quorum_device_reconnect(struct cluster *c)
{
	const struct host_list *l = &c->list;
	bool last =
	    l->phase == PHASE_VOTING || l->phase == PHASE_UNLISTING || l->phase == PHASE_UNDOING;

	return !l->device || !last || l->change == LIST_ADDRESS || run_on_each_host(c);
}

/* Does each watchdog's deadline include the device's timeouts by now? */
static bool watchdogs_updated(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes && c->list.device; i++) {
		const struct node *n = c->nodes[i];

		if (node_is_member(n) && n->watch.watchdog_ms && !n->watch.device_ms)
			return false;
	}
	return true;
}

static bool file_step(struct cluster *c)
{
	struct host_list *l = &c->list;

	if (l->retry_us && !l->device_undoing)
		undo(c, l->problem ? l->problem : "corosync.conf could not be changed");
	else if (!list_spread(c) || !watchdogs_updated(c))
		return false;
	else if (l->device)
		enter(c, PHASE_CONNECTING, NULL);
	else
		list_edit_finish(c);
	return true;
}

bool quorum_device_step(struct cluster *c)
{
	const struct host_list *l = &c->list;
	const struct node *absent = quorum_device_absent_node(c);
	bool removes = l->phase == PHASE_DISCONNECTING && l->device;

	if (l->phase == PHASE_CONFIGURING || l->phase == PHASE_UNCONFIGURING)
		return file_step(c);
	/* With a host missing, the next step could cost the others their quorum. */
	if (absent && (l->phase == PHASE_DISTRIBUTING || removes)) {
		_cleanup_free_ char *why = hv_xasprintf("%s is no longer online", absent->name);

		undo(c, why);
	} else if (!run_on_each_host(c)) {
		return false;
	} else if (l->phase == PHASE_DISTRIBUTING) {
		enter(c, PHASE_CONFIGURING, NULL);
	} else if (removes) {
		enter(c, PHASE_UNCONFIGURING, NULL);
	} else {
		list_edit_finish(c);
	}
	return true;
}

void quorum_device_result(struct cluster *c, const struct node *n, const Hv__OpResult *res)
{
	_cleanup_free_ char *why = hv_xasprintf("on %s: %s", n->name, res->text);

	/* Undoing, joins and removals go on: `status` reports a missing vote. */
	if (res->rc == HV_OK || c->list.device_undoing || c->list.change != LIST_DEVICE)
		c->list.device_done = n->id;
	else
		undo(c, why);
}

hv_op_id quorum_device_begin(struct cluster *c, const char *base, hv_node_id source,
			     const char *actor)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);
	struct host_list *l = &c->list;

	list_edit_begin(c, LIST_DEVICE, OP_QUORUM_DEVICE, "the quorum device", base);
	l->device_source = source;
	enter(c, l->device ? PHASE_DISCONNECTING : PHASE_DISTRIBUTING, cause);
	return l->request;
}
