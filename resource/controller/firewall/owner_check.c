/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Refuses what would let an owner leave or widen the administrators' groups and guards (F5). */
#include "proto/change.pb-c.h"
#include "proto/granted.h"
#include "proto/message.h"
#include "proto/snapshot.pb-c.h"
#include "resource/controller/admin.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/access/grant_check.h"

#define MOVES_NIC "this, because it may bring a NIC with fewer guards onto another network"

static struct answer check_vms(const struct rights *r, const Hv__FirewallParts *p)
{
	struct answer a = answer_ok(0);

	for (size_t i = 0; p && a.rc == HV_OK && i < p->n_vms; i++)
		a = grant_check_vm(r, p->vms[i], OWNER);
	return a;
}

struct answer firewall_grant_group(const struct rights *r, const char *group,
				   const Hv__FirewallSet *set)
{
	_cleanup_free_ char *project = firewall_group_project(group);
	struct answer a;

	if (!project)
		return answer_no(HV_NOT_PERMITTED, "PROJECT:NAME, for a group of your project",
				 "no grant allows a change of the administrators' firewall groups");
	if (!rights_know_project(r, cluster_project(r->c, project)))
		return answer_no_project(project);
	if (rights_on_project(r, project) < OWNER)
		return answer_no(HV_NOT_PERMITTED, GRANTED_HINT,
				 "a firewall group needs the role owner on project %s", project);
	a = check_vms(r, set ? set->added : NULL);
	return a.rc == HV_OK ? check_vms(r, set ? set->removed : NULL) : a;
}

/* Refuses a tag of `tags` that `others` lacks, if the administrators' groups use it. */
static struct answer check_tags(const struct cluster *c, const char *tags, const char *others)
{
	EACH_TAG (tag, tags)
		if (!tags_have(others, tag) && firewall_tag_user(c, tag, FIREWALL_ANY_USE))
			return answer_not_granted("you to give or remove the tag '%s', because the "
						  "administrators' firewall uses it",
						  tag);
	return answer_ok(0);
}

/* One of the administrators' groups that only `a` has; NULL: none. */
static const char *only_in(const struct name_list *a, const struct name_list *b)
{
	for (size_t i = 0; i < a->count; i++)
		if (firewall_belongs_to(a->at[i], NULL) && !name_list_has(b, a->at[i]))
			return a->at[i];
	return NULL;
}

static struct answer check_set(const struct cluster *c, const Hv__VmSet *cmd)
{
	const struct vm *vm = cluster_vm_by_name(c, cmd->name);
	_cleanup_name_list_ struct name_list before = name_list_read(vm->firewall.groups);
	_cleanup_name_list_ struct name_list after = {0};
	_cleanup_draft_ struct vm draft = {0};
	struct answer a;

	firewall_draft_set(vm, cmd, &draft);
	after = name_list_read(draft.firewall.groups);
	if (only_in(&before, &after))
		return answer_no(
		    HV_NOT_PERMITTED, "keep it in the list",
		    "firewall: no grant allows a VM to leave the administrators' group %s",
		    only_in(&before, &after));
	if (only_in(&after, &before))
		return answer_no(
		    HV_NOT_PERMITTED, "PROJECT:NAME, for a group of your project",
		    "firewall: no grant allows a VM to join the administrators' group %s",
		    only_in(&after, &before));
	a = check_tags(c, vm->tags, draft.tags);
	return a.rc == HV_OK ? check_tags(c, draft.tags, vm->tags) : a;
}

/* Without a source, the draft has what a backup says, and an administrator may have taken that away since. */
static struct answer check_brought(const struct vm *draft, bool has_source, const char *xml)
{
	_cleanup_name_list_ struct name_list named = name_list_read(draft->firewall.groups);
	_cleanup_nic_guards_ struct nic_guards nics = {0};

	if (!has_source && (only_in(&named, &(struct name_list){0}) || draft->firewall.nics))
		return answer_not_granted(
		    "this restore, because the cluster no longer knows the VM's firewall");
	nic_guards_read(&draft->firewall, &nics);
	return nic_guards_differ(&nics) && firewall_has_entry_in(&nics, xml)
		   ? answer_not_granted(MOVES_NIC)
		   : answer_ok(0);
}

/* A rule may still name a VM that is gone, and a new one of that name would get its access. */
static struct answer check_name(const struct cluster *c, const char *name)
{
	return firewall_naming_vm(c, NULL, name)
		   ? answer_not_granted(
			 "the name %.64s, because the administrators' firewall uses it", name)
		   : answer_ok(0);
}

/* In another project a copy would get the groups of both, and pass more than a VM of either. */
static struct answer check_new(const struct cluster *c, const Hv__Command *cmd)
{
	_cleanup_draft_ struct vm source = {0};
	_cleanup_draft_ struct vm draft = {0};
	_cleanup_name_list_ struct name_list had = {0};
	_cleanup_name_list_ struct name_list gets = {0};
	const bool has_source = firewall_draft_source(c, cmd->vm_task, &source);
	struct answer a;

	firewall_draft_new(c, cmd, &draft);
	had = firewall_groups_of(c, &source);
	gets = firewall_groups_of(c, &(struct vm){.project = draft.project});
	if (!source.is_template && only_in(&had, &gets) && only_in(&gets, &had))
		return answer_not_granted("a copy in a project that has other firewall groups");
	if (strlen(draft.tags) > TAGS_MAX && source.tags)
		return answer_no(HV_LIMIT, "fewer or shorter tags",
				 "the VM's tags would have more than %u characters", TAGS_MAX);
	a = has_source && strcmp(source.name, draft.name) == 0 && !cmd->vm_task->new_uuid
		? answer_ok(0)
		: check_name(c, draft.name);
	if (a.rc == HV_OK)
		a = check_brought(&draft, has_source, cmd->vm_task->create->xml);
	return a.rc == HV_OK ? check_tags(c, draft.tags, source.tags) : a;
}

static bool changes_network(const Hv__VmTask *task)
{
	_cleanup_message_ Hv__VmChange *change =
	    strcmp(task->kind, "change") == 0
		? message_unpack(&hv__vm_change__descriptor, task->data)
		: NULL;

	for (size_t i = 0; change && i < change->n_settings; i++)
		if (tags_have("network,bridge", change->settings[i]->key))
			return true;
	return false;
}

static bool goes_back(const Hv__VmTask *task)
{
	_cleanup_message_ Hv__SnapshotTask *s =
	    strcmp(task->kind, "snapshot") == 0
		? message_unpack(&hv__snapshot_task__descriptor, task->data)
		: NULL;

	return s ? s->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT
		 : strcmp(task->kind, "replace") == 0;
}

/* An administrator has lifted a NIC's guards for the network that it is on now. */
static struct answer check_task(const struct cluster *c, const Hv__VmTask *task)
{
	_cleanup_message_ Hv__VmRename *rename =
	    strcmp(task->kind, "rename") == 0
		? message_unpack(&hv__vm_rename__descriptor, task->data)
		: NULL;
	_cleanup_nic_guards_ struct nic_guards nics = {0};

	if (rename)
		return check_name(c, rename->name);
	nic_guards_read(&cluster_vm_by_name(c, task->name)->firewall, &nics);
	if (nic_guards_differ(&nics) && (changes_network(task) || goes_back(task)))
		return answer_not_granted(MOVES_NIC);
	return answer_ok(0);
}

struct answer firewall_grant_vm(const struct cluster *c, const Hv__Command *cmd)
{
	if (cmd->body_case == HV__COMMAND__BODY_VM_SET)
		return check_set(c, cmd->vm_set);
	if (cmd->body_case != HV__COMMAND__BODY_VM_TASK)
		return answer_ok(0);
	if (cmd->vm_task->nic_guard)
		return answer_not_granted("a change of guards");
	return cmd->vm_task->create ? check_new(c, cmd) : check_task(c, cmd->vm_task);
}
