/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The checks of a client's command on the host that was asked. A dry run and the real command share them. */
#include "clusterd/grants/granted.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/control_priv.h"
#include "clusterd/requests/forced_start.h"
#include "clusterd/views/view_apart.h"
#include "clusterd/views/view_disk_witness.h"
#include "clusterd/views/view_guest.h"
#include "clusterd/views/view_loss.h"
#include "proto/effect_list.h"
#include "proto/message.h"

/* Only this host knows what it hears of a host that has been given up. */
static enum hv_rc refuse_if_heard(const struct view *v, const char *name, struct command_plan *plan)
{
	const struct node *n = cluster_node_by_name(v->c, name);

	if (!n || !n->away_index || !(n->apart.leased || view_hears(v, n->id)))
		return HV_OK;
	plan->text = hv_xasprintf(VIEW_STILL_HEARD, n->name);
	plan->hint = node_is_spared(n)
			 ? "switch it off first, or: " CMD("hvcluster fence host HOST")
			 : "switch it off first";
	return HV_REFUSED;
}

/* The brain takes such a VM to run, and would report success. */
static enum hv_rc refuse_if_dead(const struct view *v, const char *name, struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(v->c, name);

	if (!vm || vm->intent != INTENT_STARTED || !view_vm_is_dead(v, vm))
		return HV_OK;
	command_plan_text(plan, "VM " SUBJECT " cannot be started yet: %s", vm->name,
			  view_symptom(v, vm)->text);
	plan->hint = "hvcluster status";
	return HV_REFUSED;
}

static enum hv_rc refuse_behind_barrier(const struct view *v, const Hv__Command *cmd,
					struct command_plan *plan)
{
	plan->text = view_apart_barrier(v->c);
	plan->hint = cmd->body_case == HV__COMMAND__BODY_SITE_SHUTDOWN
			 ? "if that cannot wait: systemctl poweroff, on all hosts at once"
			 : "hvcluster status";
	if (plan->text)
		return HV_REFUSED;
	plan->text = view_disk_witness_tie(v);
	plan->hint = "hvcluster quorum";
	if (plan->text)
		return HV_REFUSED;
	plan->text = hv_xstrdup("without a majority of the hosts nothing begins before the lost "
				"hosts are proven off");
	plan->hint =
	    CMD("hvcluster fence confirm HOST") ", once you have seen that it is off" OR_ELSE CMD(
		"hvcluster fence host HOST");
	return HV_REFUSED;
}

void control_sign(struct control *ctl, const struct view *v, Hv__Command *cmd)
{
	message_set(&cmd->actor, v->actor);
	cmd->request = ctl->next_request++;
}

uint32_t control_unknown_topics(const struct view *v, const Hv__Command *cmd)
{
	_cleanup_free_ char *warning = view_fence_warning(v, cmd);

	return warning ? TOPIC(VMS) | TOPIC(PROTECTION) : 0;
}

enum hv_rc control_check_on_host(const struct view *v, const Hv__Command *cmd,
				 struct command_plan *ret)
{
	enum hv_rc rc = HV_OK;

	if (cmd->body_case == HV__COMMAND__BODY_FENCE_CONFIRM)
		rc = refuse_if_heard(v, cmd->fence_confirm->node, ret);
	if (cmd->body_case == HV__COMMAND__BODY_VM_START)
		rc = refuse_if_dead(v, cmd->vm_start->name, ret);
	if (rc == HV_OK && cmd->body_case == HV__COMMAND__BODY_VM_START)
		rc = forced_start_check(v, cmd->vm_start, ret);
	command_plan_warn(ret, view_apart_unreached(v->c, cmd));
	command_plan_warn(ret, view_leaving_warning(v, cmd));
	command_plan_warn(ret, view_fence_warning(v, cmd));
	command_plan_warn(ret, view_unmanaged_warning(v, cmd));
	if (rc == HV_OK && ret->type != RL_FENCE && v->current && v->status->barrier)
		return refuse_behind_barrier(v, cmd, ret);
	return rc;
}

enum hv_rc control_check(const struct view *v, Hv__Command *cmd, struct command_plan *ret)
{
	enum hv_rc rc = (*cmd->grantee ? granted_prepare : command_prepare)(v->c, cmd, ret);
	Hv__Event ev = HV__EVENT__INIT;
	const char *why = NULL;

	if (rc == HV_OK)
		rc = control_check_on_host(v, cmd, ret);
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	ev.proposer = v->self;
	ev.at_us = v->now_us;
	if (rc != HV_OK || event_valid(&ev, &why))
		return rc;
	ret->text = hv_xstrdup(why ? why : "the command is malformed");
	return HV_BAD_INPUT;
}

bool control_prepare(struct control *ctl, uint64_t client, const struct view *v, Hv__Command *cmd,
		     struct command_plan *ret)
{
	enum hv_rc rc;

	control_sign(ctl, v, cmd);
	rc = control_check(v, cmd, ret);
	if (rc != HV_OK)
		control_pass_on(ctl, client, v, rc, ret->hint,
				ret->text ? ret->text : hv_rc_text(rc), ret->wording);
	return rc == HV_OK;
}
