/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/admin.h"

#include "resource/controller/admin_check.h"
#include "resource/controller/admission.h"
#include "resource/controller/fence/apart.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/access/admin_login.h"
#include "resource/controller/access/grant_check.h"
#include "resource/controller/network/network.h"
#include "resource/controller/no_change.h"
#include "resource/controller/access/quota.h"
#include "resource/controller/task/task.h"
#include "resource/controller/vm/vm_devices.h"
#include "resource/state/action.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/login_factor.h"
#include "resource/state/overlay_list.h"

#include <stdarg.h>
#include <stdio.h>

struct answer admin_setting_set(struct cluster *c, const char *actor, const Hv__SettingSet *cmd)
{
	_cleanup_free_ char *old = NULL, *cause = hv_xasprintf("requested by %s", actor);
	const char *why = NULL;
	struct answer a;

	if (!setting_known(cmd->key))
		return answer_no(HV_NOT_FOUND, "hvcluster settings list",
				 "there is no setting " SUBJECT, cmd->key);
	if (c->feature < setting_level(cmd->key))
		return answer_closed(setting_level(cmd->key), cmd->key);
	a = admission_check_setting(c, cmd);
	if (a.rc != HV_OK)
		return a;
	if (!gate_open(c, GATE_LOAD) && !strcmp(cmd->key, "placement") &&
	    !strcmp(cmd->value, "load"))
		return answer_closed(gate_level(GATE_LOAD), gate_what(GATE_LOAD));
	old = hv_xstrdup(cluster_setting(c, cmd->key));
	if (setting_set(c, cmd->key, cmd->value, &why) != HV_OK)
		return answer_no(HV_BAD_INPUT, "hvcluster settings list",
				 TYPED("%s") ": " SUBJECT " is not a valid value: %s", cmd->key,
				 cmd->value, why);
	journal(c, SEV_NOTICE, "setting", cmd->key, old, cluster_setting(c, cmd->key), cause);
	if (strcmp(cmd->key, FACTOR_SETTING) == 0)
		logins_end_lacking(c);
	apart_reschedule(c);
	c->freed = true;
	return answer_ok(0);
}

/* Only said: what it changes was changed in corosync and by the FenceConfirms that come with it. */
struct answer admin_quorum_force(struct cluster *c, const char *actor, const Hv__QuorumForce *cmd)
{
	char names[HV_TEXT_MAX / 2] = "";
	_cleanup_free_ char *cause = NULL;
	size_t used = 0;

	for (size_t i = 0; i < cmd->n_off && used < sizeof(names) - HV_NAME_MAX - 3; i++)
		used += (size_t)snprintf(names + used, sizeof(names) - used, "%s%s", i ? ", " : "",
					 cmd->off[i]);
	cause = hv_xasprintf("%s has forced the cluster to go on%s%s%s", actor,
			     *names ? " and confirmed that " : "", names,
			     *names ? " cannot run any more" : "");
	journal(c, SEV_WARNING, "quorum", "", "lost", "forced", cause);
	overlay_doubt_all(c);
	return answer_ok(0);
}

static bool acts(const Hv__Command *cmd)
{
	switch (cmd->body_case) {
#define X(BODY, member, Type, valid, prepare, gate, acts, ...)                                     \
	case HV__COMMAND__BODY_##BODY:                                                             \
		return acts;
		COMMAND_LIST(X)
#undef X
	case HV__COMMAND__BODY__NOT_SET:
	case _HV__COMMAND__BODY__CASE_IS_INT_SIZE:
		break;
	}
	return false;
}

static bool is_lost(const struct cluster *c, const char *node)
{
	const struct node *n = cluster_node_by_name(c, node);

	return n && (n->state == NODE_LOST || n->state == NODE_FENCING || node_is_spared(n));
}

static bool helps(const struct cluster *c, const Hv__Command *cmd)
{
	switch (cmd->body_case) {
#define X(BODY, member, Type, valid, prepare, gate, acts, helps, ...)                              \
	case HV__COMMAND__BODY_##BODY:                                                             \
		return helps;
		COMMAND_LIST(X)
#undef X
	case HV__COMMAND__BODY__NOT_SET:
	case _HV__COMMAND__BODY__CASE_IS_INT_SIZE:
		break;
	}
	return false;
}

static const Hv__NicGuard *guard_of_task(const struct cluster *c, const Hv__Command *cmd)
{
	return cmd->body_case == HV__COMMAND__BODY_VM_TASK && gate_open(c, GATE_FIREWALL) &&
		       strcmp(cmd->vm_task->kind, "change") == 0
		   ? cmd->vm_task->nic_guard
		   : NULL;
}

static const char *actor_of(const Hv__Command *cmd)
{
	return *cmd->actor ? cmd->actor : "an administrator";
}

static struct answer own_check(struct cluster *c, const Hv__Command *cmd)
{
	if (cmd->body_case == HV__COMMAND__BODY_VM_START)
		return admin_vm_start_check(c, cmd->vm_start);
	if (cmd->body_case == HV__COMMAND__BODY_VM_MIGRATE)
		return admin_vm_migrate_check(c, cmd->vm_migrate);
	if (cmd->body_case == HV__COMMAND__BODY_VM_SET)
		return admin_vm_set_check(c, cmd->vm_set);
	if (cmd->body_case == HV__COMMAND__BODY_VM_BACKUP)
		return admin_vm_backup_check(c, cmd->vm_backup);
	if (cmd->body_case == HV__COMMAND__BODY_REPLICA_ADD)
		return admin_replica_add_check(c, cmd->replica_add);
	if (cmd->body_case == HV__COMMAND__BODY_NIC_GUARD)
		return nic_guard_check(c, cmd->nic_guard);
	if (guard_of_task(c, cmd))
		return nic_guard_check(c, guard_of_task(c, cmd));
	return answer_ok(0);
}

static struct answer dispatch(struct cluster *c, const Hv__Command *cmd,
			      struct nic_addresses *ret_addresses)
{
	const char *actor = actor_of(cmd);
	struct answer refusal = grant_check(c, cmd);

	if (refusal.rc == HV_OK)
		refusal = conflicts_check(c, cmd, CONFLICTS_EARLY);
	if (refusal.rc == HV_OK)
		refusal = own_check(c, cmd);
	if (refusal.rc == HV_OK)
		refusal = conflicts_check(c, cmd, CONFLICTS_LATE);
	if (refusal.rc == HV_OK)
		refusal = quota_check(c, cmd);
	if (refusal.rc == HV_OK)
		refusal = nic_wishes_plan(c, cmd, ret_addresses);
	if (refusal.rc != HV_OK)
		return refusal;
	switch (cmd->body_case) {
#define X(BODY, member, ...)                                                                       \
	case HV__COMMAND__BODY_##BODY:                                                             \
		return admin_##member(c, actor, cmd->member);
		COMMAND_LIST(X)
#undef X
	case HV__COMMAND__BODY__NOT_SET:
	case _HV__COMMAND__BODY__CASE_IS_INT_SIZE:
		break;
	}
	return answer_no(HV_BAD_INPUT, NULL, "the command is empty");
}

struct answer admin_carry_out(struct cluster *c, const Hv__Command *cmd)
{
	bool takes_room = admission_concerns(c, cmd);
	_cleanup_draft_ struct vm draft = {0};
	/* The draft comes first, because the command ends the record of a former VM. */
	bool adds_vm = gate_open(c, GATE_FIREWALL) && firewall_draft_new(c, cmd, &draft);
	_cleanup_(nic_undo_done) struct nic_undo undo = nic_undo_before(c, cmd);
	struct nic_addresses addresses;
	struct answer a = dispatch(c, cmd, &addresses);

	if (a.rc == HV_OK && adds_vm)
		firewall_arrive(c, &draft);
	if (a.rc == HV_OK && guard_of_task(c, cmd))
		admin_nic_guard(c, actor_of(cmd), guard_of_task(c, cmd));
	if (a.rc == HV_OK) {
		nic_wishes_fulfil(c, actor_of(cmd), cmd, &addresses);
		nic_undo_keep(c, cmd, &undo);
		quota_reserve(c, cmd);
		grant_settle(c, cmd);
		vm_devices_settle(c, cmd);
	}
	if (a.rc == HV_OK && takes_room)
		admission_note(c);
	return a;
}

struct obstacle_report {
	void (*report)(void *user, const struct answer *refusal);
	void *user;
};

/* Frees `a`. `to` may be NULL. False: it is a refusal. */
static bool passes(const struct obstacle_report *to, struct answer a)
{
	if (to && a.rc != HV_OK)
		to->report(to->user, &a);
	free(a.text);
	answer_drop_hint(&a);
	return a.rc == HV_OK;
}

void admin_each_obstacle(struct cluster *c, const Hv__Command *cmd, bool is_sound,
			 void (*report)(void *user, const struct answer *refusal), void *user)
{
	const struct obstacle_report to = {report, user};
	bool is_task = cmd->body_case == HV__COMMAND__BODY_VM_TASK;

	/* A member learns nothing more of what no grant allows. */
	if (command_closed(c, (int)cmd->body_case) != GATE_NONE ||
	    (*cmd->grantee && (!is_sound || !passes(NULL, grant_check(c, cmd)))))
		return;
	if (!is_armed(c) && acts(cmd))
		passes(&to, answer_disarmed(c));
	if (is_task && (!is_sound || !task_kind_find(cmd->vm_task->kind)))
		return;
	for (unsigned group = 1; group <= CONFLICTS_EARLY; group <<= 1)
		passes(&to, conflicts_check(c, cmd, group | CONFLICTS_LATE_OF(group)));
	if (is_sound &&
	    passes(&to, is_task ? task_would_begin(c, cmd->vm_task) : own_check(c, cmd)))
		passes(&to, quota_check(c, cmd));
}

void admin_command(struct cluster *c, const Hv__Event *ev)
{
	enum gate closed = command_closed(c, (int)ev->command->body_case);
	uint64_t first_line = c->journal_next, former_hash = command_object_hash(c, ev->command);
	struct answer a;

	if (cluster_barrier(c) && !helps(c, ev->command))
		a = answer_no(HV_TRY_AGAIN, "hvcluster status",
			      "without a majority of the hosts nothing begins before each lost "
			      "host is proven off");
	else if (closed != GATE_NONE)
		a = answer_closed(gate_level(closed), gate_what(closed));
	else if (!is_armed(c) && acts(ev->command))
		a = answer_disarmed(c);
	else if (admission_outdated(c, ev->command->judged_at))
		a = answer_no(
		    HV_TRY_AGAIN, SAME_COMMAND " again",
		    "other commands took room while this one was checked against 'survive'");
	else
		a = admin_carry_out(c, ev->command);
	action_reply(c->out, ev, a.rc, a.text, a.hint, a.op);
	c->out->items[c->out->count - 1].wording = a.wording;
	c->out->items[c->out->count - 1].no_change =
	    a.rc != HV_OK || command_made_no_change(c, ev->command, first_line, former_hash);
}
