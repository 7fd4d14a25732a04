/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans the restore of firewall groups, and sees that a restored VM has all that it had. */
#include "cli/config_backup/restore_planner.h"

#include "proto/message.h"
#include "resource/state/firewall.h"

static const Hv__FirewallSet *group_at(const Hv__Backup *b, size_t i)
{
	return b->commands[i]->body_case == HV__COMMAND__BODY_FIREWALL_SET
		   ? b->commands[i]->firewall_set
		   : NULL;
}

/* ---- a saved VM */

const char *restore_attribute(const Hv__VmAdd *add, const char *key)
{
	for (size_t i = 0; i < add->n_attributes; i++)
		if (strcmp(add->attributes[i]->key, key) == 0)
			return add->attributes[i]->value;
	return NULL;
}

void restore_set_attribute(Hv__VmAdd *add, const char *key, const char *value)
{
	size_t at = 0;

	while (at < add->n_attributes && strcmp(add->attributes[at]->key, key) != 0)
		at++;
	if (at == add->n_attributes)
		MESSAGE_APPEND(add, attributes, MESSAGE_NEW(key_value));
	message_set(&add->attributes[at]->key, key);
	message_set(&add->attributes[at]->value, value);
}

void restore_name_group(Hv__VmAdd *add, const char *group)
{
	const char *named = restore_attribute(add, "firewall");
	_cleanup_vm_firewall_ struct vm_firewall f = {.groups = named ? hv_xstrdup(named) : NULL};

	vm_firewall_name(&f, group, true);
	restore_set_attribute(add, "firewall", f.groups);
}

/* Borrows the tags and the project, which is all that firewall_selects() reads. */
static struct vm saved_vm(const Hv__Backup *b, const Hv__VmAdd *add)
{
	struct vm vm = {.tags = (char *)restore_attribute(add, "tags")};

	for (size_t i = 0; i < b->n_commands; i++)
		if (b->commands[i]->body_case == HV__COMMAND__BODY_PROJECT_ASSIGN &&
		    strcmp(b->commands[i]->project_assign->vms[0], add->name) == 0)
			vm.project = b->commands[i]->project_assign->project;
	return vm;
}

static bool selects(const Hv__FirewallSet *set, const struct vm *vm)
{
	return set &&
	       firewall_selects(&(struct firewall_group){.name = set->name,
							 .tags = set->added->tags,
							 .n_tags = set->added->n_tags,
							 .projects = set->added->projects,
							 .n_projects = set->added->n_projects},
				vm);
}

struct name_list restore_selecting_groups(const Hv__Backup *b, const Hv__VmAdd *add)
{
	const struct vm vm = saved_vm(b, add);
	struct name_list groups = {0};

	for (size_t i = 0; i < b->n_commands; i++)
		if (selects(group_at(b, i), &vm))
			name_list_add(&groups, group_at(b, i)->name);
	return groups;
}

/* ---- the plan */

void restore_plan_group(struct planner *p, Hv__Command *cmd)
{
	const Hv__FirewallSet *set = cmd->firewall_set;
	const struct firewall_group *present = cluster_firewall_group(p->c, set->name);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("firewall group %s", set->name));
	const size_t rules = RULE_COUNT(set->added);

	if (present)
		compare(step, backup_firewall_group(present));
	else
		decide(step, RESTORE_ADD, "%zu rule%s", rules, rules == 1 ? "" : "s");
}

/* The saved group, if this restore adds it. One of single VMs adds none, which might select other VMs. */
static const Hv__FirewallSet *added_group(const struct planner *p, const char *name)
{
	if (p->options->n_vms || cluster_firewall_group(p->c, name))
		return NULL;
	for (size_t i = 0; i < p->backup->n_commands; i++)
		if (group_at(p->backup, i) && strcmp(group_at(p->backup, i)->name, name) == 0)
			return group_at(p->backup, i);
	return NULL;
}

/* As plan_membership() decides it. */
static struct vm restored_vm(const struct planner *p, const Hv__VmAdd *add)
{
	const struct project *now = project_of_uuid(p->c, add->uuid);
	struct vm vm = saved_vm(p->backup, add);

	if (now)
		vm.project = now->name;
	else if (p->options->n_vms && vm.project && !cluster_project(p->c, vm.project))
		vm.project = NULL;
	return vm;
}

void restore_keep_groups(struct planner *p, struct restore_step *step)
{
	Hv__VmAdd *add = step->command->vm_add;
	_cleanup_name_list_ struct name_list had = restore_selecting_groups(p->backup, add);
	_cleanup_name_list_ struct name_list named = {0};
	struct vm vm = restored_vm(p, add);

	for (size_t i = 0; i < had.count; i++)
		if (!firewall_selects(cluster_firewall_group(p->c, had.at[i]), &vm) &&
		    !selects(added_group(p, had.at[i]), &vm))
			restore_name_group(add, had.at[i]);
	named = name_list_read(restore_attribute(add, "firewall"));
	for (size_t i = 0; i < named.count; i++) {
		const char *group = named.at[i];

		if ((firewall_belongs_to(group, NULL) || firewall_belongs_to(group, vm.project)) &&
		    (cluster_firewall_group(p->c, group) || added_group(p, group)))
			continue;
		free(step->closed);
		step->closed =
		    hv_xasprintf("passes no packet, because it lacks firewall group %s", group);
		append(&step->remark, "; %s", step->closed);
		return;
	}
}
