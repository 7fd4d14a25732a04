/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/quorum_force.h"

#include "clusterd/process/logging.h"
#include "clusterd/requests/command.h"
#include "clusterd/views/view_now.h"
#include "proto/ipc.h"
#include "quorum/view.h"
#include "setup/corosync_conf.h"

#include <string.h>
#include <unistd.h>

/*
 * Names come from corosync's list, because after a boot the state is not known before an epoch has
 * begun.
 */
static const struct nodelist_node *node_named(const struct view *v, const char *name)
{
	for (size_t i = 0; v->list && i < v->list->n_nodes; i++)
		if (strcmp(v->list->nodes[i].name, name) == 0)
			return &v->list->nodes[i];
	return NULL;
}

const char *quorum_force_name(const struct view *v, hv_node_id id)
{
	for (size_t i = 0; v->list && i < v->list->n_nodes; i++)
		if (v->list->nodes[i].id == id)
			return v->list->nodes[i].name;
	return "?";
}

void quorum_force_missing(const struct view *v, struct node_set *ret)
{
	struct node_set seen;

	ret->n = 0;
	view_working(v, &seen);
	for (size_t i = 0; v->list && i < v->list->n_nodes; i++)
		if (!node_set_has(&seen, v->list->nodes[i].id))
			node_set_add(ret, v->list->nodes[i].id);
}

static const char *own_obstacle(const struct view *v)
{
	const struct rl_status *s = v->status;

	if (v->current)
		return "there is no need to force anything: this host is part of an active cluster";
	if (access(REMOVED_MARK, F_OK) == 0)
		return "this host was removed or replaced, and its cluster goes on without it: its "
		       "VMs would run twice. Give commands on another host";
	if (s->disk_failed)
		return "this host's disk failed: use another host, or repair it first";
	switch (s->phase) {
	case RL_DOWN:
		return "corosync does not run on this host: start it first";
	case RL_ACTIVE:
	case RL_SYNCING:
	case RL_ACTIVATING:
	case RL_LEFT_OUT:
		return "other members are at work: this host joins them by itself";
	case RL_NO_QUORUM:
	case RL_HELLO:
		break;
	}
	if (s->needs_state)
		return "this host's log is lost: force a host that still has one";
	if (!s->last_index)
		return "this host has never been part of a cluster: there is nothing to go on with";
	if (v->seen.stuck_ms < QUORUM_FORCE_AFTER_MS)
		return "the hosts have been looking for each other for less than 10 seconds: wait";
	return NULL;
}

char *quorum_force_refusal(const struct view *v)
{
	const char *own = own_obstacle(v);
	struct node_set missing;

	if (own)
		return hv_xstrdup(own);
	quorum_force_missing(v, &missing);
	for (size_t i = 0; i < missing.n; i++) {
		const char *name = quorum_force_name(v, missing.ids[i]);

		if (node_set_has(&v->seen.ring, missing.ids[i]))
			return hv_xasprintf("corosync sees host '%s': it is not off, and waits for "
					    "its clusterd, or for its upgrade",
					    name);
		if (view_hears(v, missing.ids[i]))
			return hv_xasprintf(VIEW_STILL_HEARD, name);
	}
	return NULL;
}

static enum hv_rc refuse(char **ret_text, char *text)
{
	*ret_text = text;
	return HV_REFUSED;
}

/* The list must name all nodes that are missing, and no others. */
static enum hv_rc check_names(const struct view *v, const Hv__QuorumForceRequest *req,
			      struct node_set *missing, char **ret_text)
{
	struct node_set named = {.n = 0};

	quorum_force_missing(v, missing);
	for (size_t i = 0; i < req->n_off; i++) {
		const struct nodelist_node *n = node_named(v, req->off[i]);

		if (!n)
			return refuse(ret_text,
				      hv_xasprintf("there is no host '%.64s'",
						   hv_name_valid(req->off[i]) ? req->off[i] : "?"));
		if (!node_set_has(missing, n->id))
			return refuse(ret_text, hv_xasprintf("corosync sees host '%s': it is not "
							     "off",
							     n->name));
		node_set_add(&named, n->id);
	}
	for (size_t i = 0; i < missing->n; i++)
		if (!node_set_has(&named, missing->ids[i]))
			return refuse(ret_text,
				      hv_xasprintf("host '%s' is missing, too: name it as well "
						   "when you have seen that it is off",
						   quorum_force_name(v, missing->ids[i])));
	return HV_OK;
}

enum hv_rc quorum_force_begin(struct quorum_force *f, const struct view *v,
			      const Hv__QuorumForceRequest *req, const struct quorum_force_ops *ops,
			      void *user, char **ret_text, const char **ret_hint)
{
	char *why = quorum_force_refusal(v);
	struct node_set missing;
	enum hv_rc rc;

	*ret_hint = "hvcluster quorum";
	if (why)
		return refuse(ret_text, why);
	rc = check_names(v, req, &missing, ret_text);
	if (rc != HV_OK)
		return rc;
	rc = ops->begin(user, ret_text);
	if (rc != HV_OK)
		return rc;
	quorum_force_done(f);
	f->on = true;
	f->actor = hv_xstrdup(v->actor);
	for (size_t i = 0; i < missing.n; i++) {
		f->off[f->n_off++] = missing.ids[i];
		log_warning("quorum force: %s said that %s is off", f->actor,
			    quorum_force_name(v, missing.ids[i]));
	}
	return HV_OK;
}

static uint64_t propose(const struct quorum_force *f, Hv__Command *cmd, enum rl_entry_type type,
			hv_node_id fenced, const struct quorum_force_ops *ops, void *user)
{
	Hv__Event ev = HV__EVENT__INIT;

	cmd->actor = f->actor;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	return ops->propose(user, &ev, type, fenced);
}

/* RL_FENCE without a node passes the barrier and proves nothing. */
static bool audit(const struct quorum_force *f, const struct cluster *c,
		  const struct quorum_force_ops *ops, void *user)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__QuorumForce force = HV__QUORUM_FORCE__INIT;
	char *names[HV_MAX_NODES];

	for (size_t i = 0; i < f->n_off; i++) {
		const struct node *n = cluster_node(c, f->off[i]);

		if (n)
			names[force.n_off++] = n->name;
	}
	force.off = names;
	cmd.body_case = HV__COMMAND__BODY_QUORUM_FORCE;
	cmd.quorum_force = &force;
	return propose(f, &cmd, RL_FENCE, 0, ops, user) != 0;
}

static uint64_t confirm(const struct quorum_force *f, const struct cluster *c, const struct node *n,
			const struct quorum_force_ops *ops, void *user)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__FenceConfirm body = HV__FENCE_CONFIRM__INIT;
	struct command_plan plan;
	uint64_t mark = 0;

	body.node = n->name;
	cmd.body_case = HV__COMMAND__BODY_FENCE_CONFIRM;
	cmd.fence_confirm = &body;
	if (command_prepare(c, &cmd, &plan) == HV_OK && plan.type == RL_FENCE)
		mark = propose(f, &cmd, plan.type, plan.fenced, ops, user);
	command_plan_done(&plan);
	return mark;
}

void quorum_force_look(struct quorum_force *f, const struct cluster *c, size_t barrier,
		       const struct quorum_force_ops *ops, void *user)
{
	bool left = barrier > 0;

	if (!f->on)
		return;
	f->audited = f->audited || audit(f, c, ops, user);
	for (size_t i = 0; i < f->n_off; i++) {
		const struct node *n = cluster_node(c, f->off[i]);

		if (!n || !(n->barrier || n->state == NODE_LOST || n->state == NODE_FENCING))
			continue;
		left = true;
		if (!f->marks[i] || !ops->pending(user, f->marks[i]))
			f->marks[i] = confirm(f, c, n, ops, user);
	}
	f->on = left || !f->audited;
}

void quorum_force_done(struct quorum_force *f)
{
	free(f->actor);
	*f = (struct quorum_force){0};
}
