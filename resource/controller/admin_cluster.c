/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hosts that go down on purpose, fencing on request, arming: administrators' requests. */
#include "resource/controller/admin.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/controller/fence/fence_window.h"
#include "resource/controller/fence/fencing.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/maintenance/upgrade.h"
#include "resource/state/level.h"

#include <stdio.h>

struct answer admin_node_shutdown(struct cluster *c, const char *actor, const Hv__NodeShutdown *cmd)
{
	struct node *n = node_find_name(c, cmd->node);
	enum node_leaving to = cmd->reboot ? NODE_REBOOTS : NODE_SHUTS_DOWN;
	hv_op_id op;

	if (!n)
		return answer_no_node(cmd->node);
	if (n->going && node_is_member(n))
		return cmd->cancel ? answer_going(n) : answer_ok(n->leaving_op);
	if (cmd->cancel) {
		if (n->leaving != NODE_STAYS)
			node_shutdown_cancel(c, n, actor);
		return answer_ok(0);
	}
	if (!node_is_member(n))
		return answer_no(HV_REFUSED, "hvcluster host list",
				 "host " SUBJECT " is %s already", n->name,
				 node_state_name(n->state));
	if (cmd->now && gate_open(c, GATE_SITE))
		op = node_shutdown_now(c, n, cmd->reboot, actor);
	else if (n->leaving == to && n->leaving_op)
		op = n->leaving_op;
	else
		op = node_shutdown_begin(c, n, cmd->reboot, actor);
	if (!op)
		return answer_no(HV_LIMIT, "hvcluster status",
				 "too many operations are in progress");
	return answer_ok(op);
}

struct answer admin_node_fence(struct cluster *c, const char *actor, const Hv__NodeFence *cmd)
{
	struct node *n = node_find_name(c, cmd->node);
	char hint[128];

	if (!n)
		return answer_no_node(cmd->node);
	if (n->state == NODE_OFFLINE)
		return answer_no(HV_REFUSED, "hvcluster host list",
				 "host " SUBJECT " is off already", n->name);
	if (!is_armed(c))
		return answer_disarmed(c);
	if (node_is_spared(n) && !fence_trusts_any(n)) {
		node_give_up(c, n, WHY(FENCE_ASKED, .subject = n->name, .text = actor));
		fencing_settle(c, n);
		return answer_ok(n->fence_op);
	}
	if (n->n_devices == 0) {
		snprintf(hint, sizeof(hint), "hvcluster fence add %s", n->name);
		return answer_no(HV_REFUSED, hint, "host " SUBJECT " has no fence device", n->name);
	}
	if (!fence_trusts_any(n)) {
		snprintf(hint, sizeof(hint), "hvcluster fence test %s", n->name);
		return answer_no(HV_REFUSED, hint,
				 "no fence device of host " SUBJECT
				 " has reported it as on: the devices may belong to another host",
				 n->name);
	}
	if (!node_want_fence(c, n, WHY(FENCE_ASKED, .subject = n->name, .text = actor)))
		return answer_no(HV_REFUSED, "hvcluster host list",
				 "no other member could fence host " SUBJECT, n->name);
	n->fence_forced = true;
	if (node_is_awaited(n))
		n->deadline_us = 0;
	fencing_settle(c, n); /* at once, so that there is something to wait for */
	return answer_ok(n->fence_op);
}

struct answer admin_node_release(struct cluster *c, const char *actor, const Hv__NodeRelease *cmd)
{
	struct node *n = node_find_name(c, cmd->node);

	if (!n)
		return answer_no_node(cmd->node);
	if (!n->quarantined)
		return answer_no(HV_REFUSED, "hvcluster host list",
				 "host " SUBJECT " is not in quarantine", n->name);
	fence_window_release(c, n, WHY(ADMIN, .subject = actor));
	return answer_ok(0);
}

struct answer admin_arm(struct cluster *c, const char *actor, const Hv__Arm *cmd)
{
	const struct node *former = cmd->disarm ? NULL : upgrade_left_out(c);

	if (former)
		return answer_no(
		    HV_REFUSED, "on that host: " CMD("hvcluster upgrade restart"),
		    "%s has not been upgraded, and would be fenced: upgrade it first, or confirm "
		    "that it is off (" QUOTED_CMD("hvcluster fence confirm %s") ")",
		    former->name, former->name);
	if (cmd->disarm)
		arm_disarm(c, cmd->ignore, actor);
	else
		arm_arm(c, actor);
	return answer_ok(0);
}
