/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Brings the rest of the saved configuration up to the records: VMs' names, jobs, rules, groups and projects. */
#include "cli/recover/plan.h"

#include "cli/config_backup/backup_file.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/firewall.h"

/* ---- commands */

Hv__Command *recovery_new_command(Hv__Command__BodyCase kind)
{
	Hv__Command *cmd = MESSAGE_NEW(command);

	cmd->body_case = kind;
	return cmd;
}

void recovery_insert_command(struct recovery *r, size_t at, Hv__Command *cmd)
{
	Hv__Backup *b = r->backup;

	MESSAGE_APPEND(b, commands, cmd);
	memmove((void *)(b->commands + at + 1), (void *)(b->commands + at),
		(b->n_commands - 1 - at) * sizeof(void *));
	b->commands[at] = cmd;
}

/* In the order of proto/backup.proto. */
static bool follows_vms(const Hv__Command *cmd)
{
	return IS_COMMAND(cmd, RULE_ADD) || IS_COMMAND(cmd, BACKUP_TARGET_ADD) ||
	       IS_COMMAND(cmd, VM_TASK) || IS_COMMAND(cmd, BACKUP_JOB_ADD) ||
	       IS_COMMAND(cmd, PROJECT_SET) || IS_COMMAND(cmd, PROJECT_ASSIGN) ||
	       IS_COMMAND(cmd, GRANT_SET) || IS_COMMAND(cmd, REPLICA_ADD) ||
	       IS_COMMAND(cmd, VM_START);
}

void recovery_put_vm(struct recovery *r, const Hv__VmAdd *former, Hv__Command *cmd)
{
	Hv__Backup *b = r->backup;
	size_t at = 0;

	while (at < b->n_commands &&
	       (former ? b->commands[at]->vm_add != former : !follows_vms(b->commands[at])))
		at++;
	if (former)
		recovery_drop_command(r, at);
	recovery_insert_command(r, at, cmd);
}

/* ---- names. In `names` each saved name leads to the VM's last one, or to "" if it was removed. */

static bool rename_one(const json_t *names, char **field)
{
	const char *name = json_string_value(json_object_get(names, *field));

	if (name && *name)
		message_set(field, name);
	return !name || *name;
}

/* False: a VM has left the list. */
static bool rename_list(const json_t *names, char **list, size_t *count)
{
	size_t kept = 0, all = *count;

	for (size_t i = 0; i < all; i++)
		if (rename_one(names, &list[i]))
			list[kept++] = list[i];
		else
			free(list[i]);
	*count = kept;
	return kept == all;
}

/* False: the command has lost its purpose. */
static bool rename_in(const json_t *names, Hv__Command *cmd)
{
	if (IS_COMMAND(cmd, BACKUP_JOB_ADD)) {
		Hv__BackupJobAdd *job = cmd->backup_job_add;

		rename_list(names, job->vms, &job->n_vms);
		rename_list(names, job->excluded_vms, &job->n_excluded_vms);
	} else if (IS_COMMAND(cmd, PROJECT_SET)) {
		rename_list(names, cmd->project_set->templates, &cmd->project_set->n_templates);
	} else if (IS_COMMAND(cmd, RULE_ADD)) {
		rename_list(names, cmd->rule_add->vms, &cmd->rule_add->n_vms);
	} else if (IS_COMMAND(cmd, PROJECT_ASSIGN)) {
		return rename_one(names, &cmd->project_assign->vms[0]);
	} else if (IS_COMMAND(cmd, VM_TASK)) {
		return rename_one(names, &cmd->vm_task->name);
	} else if (IS_COMMAND(cmd, REPLICA_ADD)) {
		return rename_one(names, &cmd->replica_add->vm);
	}
	return true;
}

static bool is_of_removed_vm(const json_t *removed, const Hv__Command *cmd)
{
	return (IS_COMMAND(cmd, VM_ADD) && json_object_get(removed, cmd->vm_add->uuid)) ||
	       (IS_COMMAND(cmd, GRANT_SET) && json_object_get(removed, cmd->grant_set->vm));
}

void recovery_rename_vms(struct recovery *r)
{
	json_auto_t *names = json_object(), *removed = json_object();

	for (const struct recovered_vm *vm = r->vms; vm < r->vms + r->n_vms; vm++) {
		if (vm->saved)
			json_object_set_new(names, vm->saved->name,
					    json_string(vm->is_wanted ? vm->name : ""));
		if (!vm->is_wanted)
			json_object_set_new(removed, vm->uuid, json_true());
	}
	for (size_t i = r->backup->n_commands; i-- > 0;)
		if (is_of_removed_vm(removed, r->backup->commands[i]) ||
		    !rename_in(names, r->backup->commands[i]))
			recovery_drop_command(r, i);
}

/* ---- jobs and rules */

static void set_member(char ***list, size_t *count, const char *name, bool is_member)
{
	if (!is_member) {
		texts_drop(*list, count, name);
	} else if (!texts_have(*list, *count, name)) {
		*list = hv_xrealloc((void *)*list, *count + 1, sizeof(char *));
		(*list)[(*count)++] = hv_xstrdup(name);
	}
}

static bool has_command(const struct recovery *r, Hv__Command__BodyCase kind, const char *name)
{
	for (size_t i = 0; i < r->backup->n_commands; i++) {
		const Hv__Command *cmd = r->backup->commands[i];

		if (cmd->body_case == kind &&
		    strcmp(IS_COMMAND(cmd, RULE_ADD) ? cmd->rule_add->name
						     : cmd->backup_job_add->name,
			   name) == 0)
			return true;
	}
	return false;
}

/* A job that only this cluster has is planned like a saved one, and so gets its VMs back. */
static void need_jobs(struct recovery *r, const struct recovered_vm *vm, char *const *names,
		      size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const struct backup_job *job = cluster_backup_job(r->now.c, names[i]);

		if (has_command(r, HV__COMMAND__BODY_BACKUP_JOB_ADD, names[i]))
			continue;
		if (job)
			MESSAGE_APPEND(r->backup, commands, backup_of_job(r->now.c, job));
		else
			recovered_loses(r, vm, "hvcluster backups job add",
					"was backed up by job %s, which does not come back",
					names[i]);
	}
}

static void need_rules(struct recovery *r, const struct recovered_vm *vm, const Hv__VmTies *ties)
{
	for (size_t i = 0; i < ties->n_rules; i++) {
		const struct rule *rule = cluster_rule_by_name(r->now.c, ties->rules[i]);

		if (has_command(r, HV__COMMAND__BODY_RULE_ADD, ties->rules[i]))
			continue;
		if (rule)
			MESSAGE_APPEND(r->backup, commands, backup_rule(r->now.c, rule));
		else
			recovered_loses(r, vm, "hvcluster rule add",
					"was in rule %s, which does not come back", ties->rules[i]);
	}
}

static void fit_rule(struct recovery *r, const struct recovered_vm *vm, const Hv__VmTies *ties,
		     Hv__RuleAdd *rule)
{
	const bool is_member = texts_have(ties->rules, ties->n_rules, rule->name);

	if (*rule->tags || is_member == texts_have(rule->vms, rule->n_vms, vm->name))
		return;
	if (is_member &&
	    (rule->kind == HV__RULE_KIND__RULE_AFTER || rule->kind == HV__RULE_KIND__RULE_FOLLOW))
		recovered_loses(r, vm, "hvcluster rule add",
				"was in rule %s, and its record does not tell on which side",
				rule->name);
	else
		set_member(&rule->vms, &rule->n_vms, vm->name, is_member);
}

static void fit_job(const struct recovered_vm *vm, const Hv__VmTies *ties, Hv__BackupJobAdd *job)
{
	set_member(&job->vms, &job->n_vms, vm->name,
		   !job->all && texts_have(ties->jobs, ties->n_jobs, job->name));
	set_member(&job->excluded_vms, &job->n_excluded_vms, vm->name,
		   (job->all || *job->tags) &&
		       texts_have(ties->excluding_jobs, ties->n_excluding_jobs, job->name));
}

void recovery_drop_empty_rules(struct recovery *r)
{
	for (size_t i = r->backup->n_commands; i-- > 0;) {
		const Hv__Command *cmd = r->backup->commands[i];
		const Hv__RuleAdd *rule = IS_COMMAND(cmd, RULE_ADD) ? cmd->rule_add : NULL;
		_cleanup_free_ char *object = rule ? hv_xasprintf("rule %s", rule->name) : NULL;

		if (!rule || *rule->tags ||
		    (rule->n_vms && rule_counts_right(rule->kind, rule->n_vms, rule->n_nodes)))
			continue;
		recovery_loses(r, object, "hvcluster rule add",
			       "its VMs have left it after the configuration was stored");
		recovery_drop_command(r, i);
	}
}

/* ---- the project, the groups and the fill */

void recovered_join_project(struct recovery *r, const struct recovered_vm *vm, const char *project,
			    const Hv__DiskTotal *disks)
{
	bool exists = cluster_project(r->now.c, project);
	Hv__Command *cmd;

	for (size_t i = 0; i < r->backup->n_commands; i++)
		exists |= IS_COMMAND(r->backup->commands[i], PROJECT_SET) &&
			  strcmp(r->backup->commands[i]->project_set->name, project) == 0;
	if (!exists) {
		recovered_loses(r, vm, "hvcluster project add, and hvcluster project assign",
				"its project %s %s", project,
				*r->source->configuration ? "is newer than the configuration"
							  : "does not come back");
		return;
	}
	cmd = recovery_new_command(HV__COMMAND__BODY_PROJECT_ASSIGN);
	cmd->project_assign = MESSAGE_NEW(project_assign);
	cmd->project_assign->project = hv_xstrdup(project);
	MESSAGE_APPEND(cmd->project_assign, vms, hv_xstrdup(vm->name));
	MESSAGE_APPEND(cmd->project_assign, disks,
		       disks ? message_copy(&disks->base) : MESSAGE_NEW(disk_total));
	MESSAGE_APPEND(r->backup, commands, cmd);
}

/* The VM names each group that would not select it, so a missing group leaves it closed. */
static void name_groups(const struct recovery *r, struct recovered_vm *vm,
			const Hv__VmRecord *record)
{
	_cleanup_name_list_ struct name_list selecting =
	    restore_selecting_groups(r->backup, vm->add);
	const struct vm like = {
	    .tags = (char *)restore_attribute(vm->add, "tags"),
	    .project = cluster_project(r->now.c, record->vm->project) ? record->vm->project : NULL};

	for (size_t i = 0; record->ties && i < record->ties->n_groups; i++) {
		const char *group = record->ties->groups[i];

		if (!firewall_group_name_valid(group))
			restore_name_group(vm->add, FIREWALL_UNKNOWN);
		else if (!name_list_has(&selecting, group) &&
			 !firewall_selects(cluster_firewall_group(r->now.c, group), &like))
			restore_name_group(vm->add, group);
	}
}

static void go_on_filling(struct recovery *r, struct recovered_vm *vm, const Hv__Fill *fill)
{
	_cleanup_message_ Hv__Command *cmd = recovery_new_command(HV__COMMAND__BODY_VM_TASK);
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);

	files->fill = message_copy(&fill->base);
	message_freep(&files->fill->former); /* files that the task would delete */
	files->fill->former = NULL;
	cmd->vm_task = MESSAGE_NEW(vm_task);
	message_set(&cmd->vm_task->name, vm->name);
	message_set(&cmd->vm_task->kind, "fill");
	cmd->vm_task->data = message_pack(&files->base);
	/* Else a forged record would get another VM's backup. */
	if (!backup_command_is_valid(cmd) || strcmp(fill->source->uuid, vm->uuid) != 0)
		json_array_append_new(vm->host_uses,
				      json_string("reads the restore point of another VM"));
	if (backup_command_is_valid(cmd))
		MESSAGE_APPEND(r->backup, commands, steal_ptr(cmd));
}

/* The saved one has the settings, but may have ended or turned round since. Both are only named. */
static void fit_replication(struct recovery *r, const struct recovered_vm *vm,
			    const Hv__VmTies *ties)
{
	const char *renamed = json_string_value(json_object_get(r->hosts, ties->replica_host));
	const char *to = *ties->replica_site   ? ties->replica_site
			 : renamed && *renamed ? renamed
					       : ties->replica_host;

	for (size_t i = r->backup->n_commands; i-- > 0;) {
		const Hv__Command *cmd = r->backup->commands[i];

		if (!IS_COMMAND(cmd, REPLICA_ADD) || strcmp(cmd->replica_add->vm, vm->name) != 0)
			continue;
		if (strcmp(cmd->replica_add->site, to) == 0)
			return;
		recovery_drop_command(r, i);
	}
	if (*to)
		recovered_loses(r, vm, "hvcluster replica add @ SITE|HOST",
				"is no longer replicated to %s", to);
}

static bool is_replaced_by_record(const Hv__Command *cmd, const char *name)
{
	return (IS_COMMAND(cmd, PROJECT_ASSIGN) &&
		strcmp(cmd->project_assign->vms[0], name) == 0) ||
	       (IS_COMMAND(cmd, VM_TASK) && strcmp(cmd->vm_task->name, name) == 0);
}

void recovered_take_ties(struct recovery *r, struct recovered_vm *vm)
{
	static const Hv__VmTies none = HV__VM_TIES__INIT;
	const Hv__VmRecord *record = vm->record->found->record;
	const Hv__VmTies *ties = record->ties ? record->ties : &none;

	need_jobs(r, vm, ties->jobs, ties->n_jobs);
	need_jobs(r, vm, ties->covering_jobs, ties->n_covering_jobs);
	need_rules(r, vm, ties);
	for (size_t i = r->backup->n_commands; i-- > 0;) {
		Hv__Command *cmd = r->backup->commands[i];

		if (IS_COMMAND(cmd, RULE_ADD))
			fit_rule(r, vm, ties, cmd->rule_add);
		else if (IS_COMMAND(cmd, BACKUP_JOB_ADD))
			fit_job(vm, ties, cmd->backup_job_add);
		else if (is_replaced_by_record(cmd, vm->name))
			recovery_drop_command(r, i);
	}
	if (*record->vm->project)
		recovered_join_project(r, vm, record->vm->project, record->vm->disks);
	name_groups(r, vm, record);
	if (record->fill)
		go_on_filling(r, vm, record->fill);
	fit_replication(r, vm, ties);
}
