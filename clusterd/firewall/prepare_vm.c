/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The firewall's refusals and warnings for commands about VMs. */
#include "clusterd/firewall/prepare.h"
#include "proto/message.h"
#include "resource/controller/firewall/firewall.h"
#include "resource/state/former_ties.h"

#define IS(body) (cmd->body_case == HV__COMMAND__BODY_##body)

const struct vm_nics *firewall_nics_of(const struct cluster *c, const struct vm *vm)
{
	while (!kept_cache_fill(kept_cache_main(), c))
		continue;
	return kept_cache_nics(kept_cache_main(), vm);
}

enum hv_rc firewall_refuse_nics(const char *vm, const struct vm_nics *nics,
				struct command_plan *plan)
{
	if (!nics->obstacle)
		return HV_OK;
	command_plan_text(plan, "VM " SUBJECT " would have a firewall group or guards, but %s", vm,
			  nics->obstacle);
	plan->hint = "put that NIC on a bridge, or do without groups and guards; in a project the "
		     "setting project_guards gives guards";
	return HV_REFUSED;
}

enum hv_rc firewall_check_definition(const struct cluster *c, const struct vm *vm, const char *xml,
				     struct command_plan *plan)
{
	_cleanup_doc_ xmlDocPtr doc = firewall_binds(c, vm) ? tree_read(xml) : NULL;
	_cleanup_vm_nics_ struct vm_nics nics = vm_nics_of(doc);

	return firewall_refuse_nics(vm->name, &nics, plan);
}

char *firewall_closed_text(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *group = firewall_first_lacking(c, vm);
	_cleanup_free_ char *project = group ? firewall_group_project(group) : NULL;
	const char *effect =
	    vm_is_replica_copy(vm) ? "would pass no packet after a failover" : "passes no packet";
	struct buffer text = {0};

	if (!group)
		return NULL;
	if (strcmp(group, FIREWALL_UNKNOWN) == 0)
		return hv_xasprintf(
		    "VM %s %s, because its groups or guards were too long or unreadable: give them "
		    "again with 'hvcluster vm set %s firewall=...'",
		    vm->name, effect, vm->name);
	buffer_printf(&text, "VM %s %s, because it lacks firewall group %s: run", vm->name, effect,
		      group);
	if (project && !firewall_belongs_to(group, vm->project))
		buffer_printf(&text, " 'hvcluster project assign %s %s'", project, vm->name);
	else
		buffer_printf(&text, " 'hvcluster firewall add %s --allow ...'", group);
	if (!vm_is_replica_copy(vm))
		buffer_printf(&text,
			      ", or name other groups with 'hvcluster vm set %s firewall=...'",
			      vm->name);
	return text.data;
}

/* ---- a VM that exists */

static enum hv_rc check_change(const struct cluster *c, const struct vm *vm, const struct vm *draft,
			       struct command_plan *plan)
{
	if (!firewall_binds(c, draft) || firewall_binds(c, vm))
		return HV_OK;
	if (vm->devices)
		command_plan_warn(plan,
				  hv_xasprintf("if a named device of VM %s is a network adapter, "
					       "the firewall does not see its packets",
					       vm->name));
	return firewall_refuse_nics(vm->name, firewall_nics_of(c, vm), plan);
}

static enum hv_rc check_set(const struct cluster *c, const Hv__VmSet *set,
			    struct command_plan *plan)
{
	const struct vm *vm = cluster_vm_by_name(c, set->name);
	_cleanup_draft_ struct vm draft = {0};
	_cleanup_buffer_ struct buffer untold = {0};

	if (!vm)
		return HV_OK;
	firewall_draft_set(vm, set, &draft);
	if (draft.firewall.guard && vm->nic_addresses)
		untold_addresses_add(c, vm, &draft, &untold);
	warn_of_untold_addresses(&untold, plan);
	for (size_t i = 0; i < set->n_attributes; i++)
		if (strcmp(set->attributes[i]->key, "guard") == 0 && draft.firewall.nics &&
		    strstr(draft.firewall.nics, "guard="))
			command_plan_warn(
			    plan,
			    hv_xasprintf("NICs with guards of their own keep them, until "
					 "'hvcluster nic set %s NIC guard=" NIC_GUARD_OF_VM "'",
					 vm->name));
	return check_change(c, vm, &draft, plan);
}

static enum hv_rc check_assign(const struct cluster *c, const Hv__ProjectAssign *assign,
			       struct command_plan *plan)
{
	_cleanup_buffer_ struct buffer guarded = {0};
	_cleanup_buffer_ struct buffer untold = {0};
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < assign->n_vms; i++) {
		const struct vm *vm = cluster_vm_by_name(c, assign->vms[i]);
		_cleanup_draft_ struct vm draft = {0};

		if (!vm)
			continue;
		firewall_draft_assign(c, vm, assign, &draft);
		if (draft.firewall.guard && !vm->firewall.guard && firewall_nics_of(c, vm)->count)
			buffer_join(&guarded, ", ", "%s", vm->name);
		untold_addresses_add(c, vm, &draft, &untold);
		rc = check_change(c, vm, &draft, plan);
	}
	warn_of_untold_addresses(&untold, plan);
	if (guarded.len)
		command_plan_warn(
		    plan,
		    hv_xasprintf("guards are on now for %s: a router, a DHCP server or a host of "
				 "nested guests needs 'hvcluster vm set VM guard=...'",
				 guarded.data));
	return rc;
}

static void fill_export(const struct cluster *c, Hv__VmTask *task)
{
	const struct vm *vm = cluster_vm_by_name(c, task->name);
	_cleanup_message_ Hv__VmFiles *files =
	    message_unpack(&hv__vm_files__descriptor, task->data);
	_cleanup_free_ char *groups = vm ? firewall_carried(c, vm) : NULL;

	if (!vm || !files || !firewall_binds(c, vm))
		return;
	message_freep(&files->firewall);
	files->firewall = MESSAGE_NEW(exported_firewall);
	message_set(&files->firewall->groups, groups ? groups : "");
	message_set(&files->firewall->guard, vm->firewall.guard ? vm->firewall.guard : "");
	message_set(&files->firewall->nics, vm->firewall.nics ? vm->firewall.nics : "");
	free(task->data.data);
	task->data = message_pack(&files->base);
}

/* ---- a new VM */

/* The guards of all the VM's NICs together. */
static uint32_t guards_of(const struct vm *vm)
{
	_cleanup_nic_guards_ struct nic_guards guards = {0};

	nic_guards_read(&vm->firewall, &guards);
	return guards.other.guards;
}

/* The cluster forgets a removed VM that had no project, and a backup may be older than its groups. */
static void warn_of_unfiltered_return(const struct cluster *c, const Hv__VmTask *task,
				      const struct vm *draft, struct command_plan *plan)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, draft);

	if (strcmp(task->kind, "restore") == 0 && cluster_firewall(c)->n_groups && !groups.count)
		command_plan_warn(
		    plan, hv_xasprintf("VM %s comes back OPEN, in no firewall group%s, as it was "
				       "when it was backed up",
				       draft->name, guards_of(draft) ? "" : " and without guards"));
}

static void warn_of_copy(const struct cluster *c, const Hv__VmTask *task, const struct vm *draft,
			 struct command_plan *plan)
{
	_cleanup_draft_ struct vm source = {0};
	_cleanup_free_ char *left = NULL;

	if (!firewall_draft_source(c, task, &source)) {
		warn_of_unfiltered_return(c, task, draft, plan);
		return;
	}
	if (source.is_template)
		return;
	left = firewall_left(c, &source, draft);
	if (left)
		command_plan_warn(
		    plan, hv_xasprintf("VM %s is not in firewall group %.200s, as its original is",
				       draft->name, left));
	if (guards_of(&source) & ~guards_of(draft))
		command_plan_warn(plan,
				  hv_xasprintf("VM %s lacks guards that its original has: see "
					       "'hvcluster vm set %s guard=on'",
					       draft->name, draft->name));
	else if (source.firewall.nics && task->new_uuid && !task->tests_replica)
		command_plan_warn(plan, hv_xasprintf("each new NIC has the guards of all the "
						     "original's NICs, and %s their addresses=, "
						     "until an administrator uses 'nic set'",
						     draft->firewall.nics ? "all of" : "none of"));
}

/* `vm rename` refuses this. A way back must stay open, also when the name is taken. */
static void warn_of_new_name(const struct cluster *c, const char *uuid, const struct vm *draft,
			     struct command_plan *plan)
{
	const struct trashed_vm *trashed = cluster_trashed_vm(c, uuid);
	const struct former_vm *former = cluster_former_vm(c, uuid);
	const char *name = former ? former->name : trashed ? trashed->name : draft->name;
	const struct firewall_group *user = firewall_naming_vm(c, NULL, name);

	if (!user && draft->project)
		user = firewall_naming_vm(c, draft->project, name);
	if (user && strcmp(name, draft->name) != 0)
		command_plan_warn(
		    plan, hv_xasprintf("VM %s was called %s, so the rules with vm:%s in firewall "
				       "group %s NO LONGER MATCH IT, also those that keep it out",
				       draft->name, name, name, user->name));
}

static enum hv_rc check_new(const struct cluster *c, const Hv__Command *cmd, const struct vm *draft,
			    struct command_plan *plan)
{
	const Hv__VmAdd *add = IS(VM_ADD) ? cmd->vm_add : cmd->vm_task->create;

	if (!gate_open(c, GATE_FIREWALL))
		return firewall_binds(c, draft) || draft->firewall.nics
			   ? command_refuse_closed(c, GATE_FIREWALL, plan)
			   : HV_OK;
	if (add->restored) /* its groups and its project follow */
		return HV_OK;
	command_plan_warn(plan, firewall_closed_text(c, draft));
	warn_of_new_name(c, add->uuid, draft, plan);
	if (IS(VM_TASK))
		warn_of_copy(c, cmd->vm_task, draft, plan);
	else if (cluster_firewall(c)->n_groups && !firewall_binds(c, draft))
		command_plan_warn(plan,
				  hv_xasprintf("VM %s is added OPEN: a definition has no firewall "
					       "groups or guards, also if the VM once had some",
					       draft->name));
	return firewall_check_definition(c, draft, add->xml, plan);
}

/* The brain removes them with the project (firewall_forget_project()). */
static void warn_of_project_groups(const struct cluster *c, const char *project,
				   struct command_plan *plan)
{
	const struct firewall *f = cluster_firewall(c);
	_cleanup_buffer_ struct buffer own = {0}, selecting = {0};

	for (const struct firewall_group *g = f->groups; g < f->groups + f->n_groups; g++)
		if (firewall_belongs_to(g->name, project))
			buffer_join(&own, ", ", "%s", g->name);
		else if (texts_have(g->projects, g->n_projects, project))
			buffer_join(&selecting, ", ", "%s", g->name);
	if (own.len)
		command_plan_warn(
		    plan, hv_xasprintf("the project's firewall groups are deleted with it: %.300s",
				       own.data));
	if (selecting.len)
		command_plan_warn(plan,
				  hv_xasprintf("these firewall groups no longer select it, nor "
					       "a later project of its name: %.300s",
					       selecting.data));
}

enum hv_rc prepare_firewall_of_vms(const struct cluster *c, Hv__Command *cmd,
				   struct command_plan *plan)
{
	_cleanup_draft_ struct vm draft = {0};

	if (firewall_draft_new(c, cmd, &draft))
		return check_new(c, cmd, &draft, plan);
	for (size_t i = 0;
	     IS(VM_SET) && !gate_open(c, GATE_FIREWALL) && i < cmd->vm_set->n_attributes; i++)
		if (attribute_is_firewall(cmd->vm_set->attributes[i]->key))
			return command_refuse_closed(c, GATE_FIREWALL, plan);
	if (IS(VM_SET))
		return check_set(c, cmd->vm_set, plan);
	if (IS(PROJECT_REMOVE))
		warn_of_project_groups(c, cmd->project_remove->name, plan);
	if (IS(VM_TASK) && strcmp(cmd->vm_task->kind, "export") == 0)
		fill_export(c, cmd->vm_task);
	return IS(PROJECT_ASSIGN) ? check_assign(c, cmd->project_assign, plan) : HV_OK;
}
