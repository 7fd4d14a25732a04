/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What `vm set` and `project assign` do to a VM's groups and guards. */
#include "resource/controller/firewall/firewall.h"
#include "resource/controller/vm/tagging.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

void firewall_draft(const struct vm *vm, struct vm *ret)
{
	text_set(&ret->name, vm->name);
	text_set_optional(&ret->tags, vm->tags);
	text_set_optional(&ret->project, vm->project);
	vm_firewall_copy(&ret->firewall, &vm->firewall);
	ret->is_template = vm->is_template;
}

void firewall_draft_done(struct vm *draft)
{
	free(draft->name);
	free(draft->tags);
	free(draft->project);
	vm_firewall_done(&draft->firewall);
}

void firewall_draft_set(const struct vm *vm, const Hv__VmSet *cmd, struct vm *ret)
{
	firewall_draft(vm, ret);
	free(ret->tags);
	ret->tags = tags_after_all(vm->tags, cmd->attributes, cmd->n_attributes);
	for (size_t i = 0; i < cmd->n_attributes; i++)
		vm_firewall_put(&ret->firewall, cmd->attributes[i]->key, cmd->attributes[i]->value);
}

bool firewall_guards_projects(const struct cluster *c)
{
	return gate_open(c, GATE_FIREWALL) &&
	       strcmp(cluster_setting(c, "project_guards"), "on") == 0;
}

void firewall_drop_groups_of(struct vm_firewall *f, const char *project)
{
	_cleanup_name_list_ struct name_list named = name_list_read(f->groups);

	for (size_t i = named.count; i-- > 0;)
		if (firewall_belongs_to(named.at[i], project))
			name_list_remove(&named, named.at[i]);
	vm_firewall_set_groups(f, &named);
}

void firewall_draft_assign(const struct cluster *c, const struct vm *vm,
			   const Hv__ProjectAssign *cmd, struct vm *ret)
{
	firewall_draft(vm, ret);
	text_set_optional(&ret->project, cmd->project);
	if (cmd->restored || strcmp(vm->project ? vm->project : "", cmd->project) == 0)
		return;
	if (vm_is_replica_copy(vm)) { /* its source decides on its groups and guards */
		free(ret->firewall.groups);
		ret->firewall.groups = firewall_carried(c, vm);
		return;
	}
	if (vm->project)
		firewall_drop_groups_of(&ret->firewall, vm->project);
	if (ret->project && !ret->firewall.guard && firewall_guards_projects(c))
		vm_firewall_put(&ret->firewall, "guard", "on");
}

struct answer answer_no_firewall_group(const char *name)
{
	return answer_no(HV_NOT_FOUND, FIREWALL_LIST_HINT, "there is no firewall group " SUBJECT,
			 firewall_group_name_valid(name) ? name : "?");
}

struct answer firewall_check_named(const struct cluster *c, const struct vm *vm,
				   const struct vm *draft)
{
	_cleanup_name_list_ struct name_list named = name_list_read(draft->firewall.groups);

	for (size_t i = 0; i < named.count; i++) {
		const char *group = named.at[i];

		if (firewall_is_named(group, vm))
			continue;
		if (!firewall_belongs_to(group, NULL) && !firewall_belongs_to(group, vm->project))
			return answer_no(HV_REFUSED, FIREWALL_LIST_HINT,
					 "firewall: VM " SUBJECT
					 " is not in the project of group %s",
					 vm->name, group);
		if (!cluster_firewall_group(c, group))
			return answer_no_firewall_group(group);
		if (named.count > FIREWALL_VM_GROUPS_MAX)
			return answer_no(HV_LIMIT, "a tag that selects it",
					 "firewall: a VM names at most %d groups",
					 FIREWALL_VM_GROUPS_MAX);
	}
	return answer_ok(0);
}

char *firewall_left(const struct cluster *c, const struct vm *vm, const struct vm *draft)
{
	_cleanup_name_list_ struct name_list left = firewall_groups_of(c, vm);
	_cleanup_name_list_ struct name_list kept = firewall_groups_of(c, draft);

	for (size_t i = 0; i < kept.count; i++)
		name_list_remove(&left, kept.at[i]);
	return name_list_text(&left);
}

void firewall_note_left(struct cluster *c, const struct vm *vm, const struct vm *draft)
{
	_cleanup_free_ char *left = firewall_left(c, vm, draft);
	_cleanup_free_ char *cause =
	    left ? hv_xasprintf("these groups no longer apply to it: %.400s", left) : NULL;

	if (cause)
		journal(c, SEV_NOTICE, "vm", vm->name, "firewall", "left", cause);
}

void firewall_store(struct cluster *c, struct vm *vm, const struct vm_firewall *f)
{
	vm_firewall_copy(&vm->firewall, f);
	vm_touch(c, vm);
}
