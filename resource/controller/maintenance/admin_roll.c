/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to begin, continue and cancel a roll, and those about the host that it works on. */
#include "resource/controller/admin.h"
#include "resource/controller/maintenance/drill.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#define UPDATE_TIMEOUT_S 3600
#define HOST_TIMEOUT_S 1800 /* servers with much memory test it for a quarter of an hour */

static struct answer may_run(const struct cluster *c)
{
	_cleanup_free_ char *obstacle = NULL;

	if (c->roll.state == ROLL_RUNNING)
		return answer_no(HV_BUSY, "hvcluster roll status", "a %s is in progress",
				 c->roll.drill.order ? "drill" : "roll");
	if (drill_vm_left(c))
		return answer_no(HV_BUSY, "hvcluster vm list",
				 "vm %s of the latest drill is not deleted yet",
				 drill_vm_left(c)->name);
	obstacle = roll_obstacle(c);
	if (obstacle)
		return answer_no(
		    HV_REFUSED, "hvcluster status",
		    "a rolling update needs all hosts of the cluster to be well, and %s", obstacle);
	if (!op_room(c))
		return answer_no(HV_LIMIT, "hvcluster status",
				 "too many operations are in progress");
	return answer_ok(0);
}

static struct answer check_nodes(const struct cluster *c, const Hv__Roll *cmd)
{
	for (size_t i = 0; i < cmd->n_nodes; i++) {
		const struct node *n = cluster_node_by_name(c, cmd->nodes[i]);

		if (!n || !n->configured)
			return answer_no_node(cmd->nodes[i]);
		for (size_t k = 0; k < i; k++)
			if (strcmp(cmd->nodes[k], n->name) == 0)
				return answer_no(HV_BAD_INPUT, NULL,
						 "host " SUBJECT " is named twice", n->name);
	}
	return answer_ok(0);
}

static void add_host(struct roll *r, const struct node *n)
{
	r->hosts[r->n_hosts++] = (struct roll_host){.node = n->id, .name = hv_xstrdup(n->name)};
}

static void take_options(struct roll *r, const Hv__RollOptions *o)
{
	if (!o)
		return;
	r->restart_vms |= o->restart_vms;
	r->stop_tied |= o->stop_tied;
	if (o->update_timeout_s)
		r->update_timeout_s = o->update_timeout_s;
	if (o->host_timeout_s)
		r->host_timeout_s = o->host_timeout_s;
}

struct answer roll_prepare(struct cluster *c, const Hv__Roll *cmd)
{
	struct roll *r = &c->roll;
	struct answer a = check_nodes(c, cmd);

	if (a.rc == HV_OK && r->state == ROLL_STOPPED && roll_has_acted(r))
		a = answer_no(HV_BUSY,
			      CMD("hvcluster roll continue") COMMA_OR CMD("hvcluster roll cancel"),
			      "an earlier rolling update has stopped half-way: %s",
			      r->cause ? r->cause : hv_rc_text(r->rc));
	if (a.rc == HV_OK)
		a = may_run(c);
	if (a.rc != HV_OK)
		return a;
	record_clear(&record_roll, r);
	*r = (struct roll){.reboot = cmd->reboot,
			   .dry_run = cmd->dry_run,
			   .update_timeout_s = UPDATE_TIMEOUT_S,
			   .host_timeout_s = HOST_TIMEOUT_S,
			   .still = r->still};
	take_options(r, cmd->options);
	for (size_t i = 0; i < cmd->n_nodes; i++)
		add_host(r, cluster_node_by_name(c, cmd->nodes[i]));
	for (size_t i = 0; i < c->n_nodes && !cmd->n_nodes; i++)
		if (c->nodes[i]->configured)
			add_host(r, c->nodes[i]);
	return a;
}

struct answer admin_roll(struct cluster *c, const char *actor, const Hv__Roll *cmd)
{
	struct answer a;

	if (cmd->reboot == HV__ROLL_REBOOT__REBOOT_ONLY && !gate_open(c, GATE_REBOOT_ONLY))
		return answer_closed(gate_level(GATE_REBOOT_ONLY), gate_what(GATE_REBOOT_ONLY));
	a = roll_prepare(c, cmd);
	if (a.rc != HV_OK)
		return a;
	roll_run(c, actor);
	return answer_ok(c->roll.op);
}

/* Takes out the host at which the roll has stopped, which may have its turn only later. */
static void skip(struct cluster *c)
{
	struct roll *r = &c->roll;
	size_t i = (size_t)(roll_current(r) - r->hosts);
	struct roll_host skipped = r->hosts[i];

	if (i == r->at) {
		roll_next(c, ROLL_HOST_SKIPPED);
		return;
	}
	memmove(r->hosts + r->at + 1, r->hosts + r->at, (i - r->at) * sizeof(*r->hosts));
	skipped.outcome = ROLL_HOST_SKIPPED;
	r->hosts[r->at++] = skipped;
}

struct answer admin_roll_continue(struct cluster *c, const char *actor, const Hv__RollContinue *cmd)
{
	struct roll *r = &c->roll;
	struct answer a;

	if (r->state == ROLL_RUNNING)
		return may_run(c);
	if (r->state != ROLL_STOPPED)
		return answer_no(HV_REFUSED, "hvcluster roll status",
				 "no rolling update has stopped");
	a = may_run(c);
	if (a.rc != HV_OK)
		return a;
	take_options(r, cmd->options);
	if (cmd->skip && roll_current(r))
		skip(c);
	roll_run(c, actor);
	return answer_ok(r->op);
}

struct answer admin_roll_cancel(struct cluster *c, const char *actor, const Hv__RollCancel *cmd)
{
	(void)cmd;
	if (c->roll.state != ROLL_RUNNING && c->roll.state != ROLL_STOPPED)
		return answer_no(HV_REFUSED, "hvcluster roll status",
				 "no rolling update is in progress or has stopped");
	roll_cancel(c, actor);
	return answer_ok(c->roll.state == ROLL_RUNNING ? c->roll.op : 0);
}

static bool has_turn(const struct roll *r, const struct node *n)
{
	return r->at < r->n_hosts && r->hosts[r->at].node == n->id;
}

void roll_drain_asked(struct cluster *c, const struct node *n)
{
	if (has_turn(&c->roll, n))
		c->roll.turn.drained = false;
}

struct answer roll_resume_asked(struct cluster *c, struct node *n)
{
	struct roll *r = &c->roll;

	if (has_turn(r, n) && r->state == ROLL_RUNNING && r->phase >= ROLL_DRAINING &&
	    r->phase != ROLL_RESUMING)
		return answer_no(HV_BUSY,
				 CMD("hvcluster roll status") COMMA_OR CMD("hvcluster roll cancel"),
				 "a %s host " SUBJECT,
				 r->drill.order ? "drill is testing" : "roll is updating", n->name);
	/* The administrator vouches for the host as it is. */
	if (n->update_open)
		roll_set_update_open(c, n, false);
	if (!has_turn(r, n))
		return answer_ok(0);
	r->turn.drained = r->turn.unsure = r->turn.had_watchdog = false;
	roll_note_health(c, n);
	return answer_ok(0);
}
