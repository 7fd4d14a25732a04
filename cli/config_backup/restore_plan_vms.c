/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans the restore of VMs, with their rules, starts and replicas. */
#include "cli/config_backup/restore_planner.h"

#include "base/text.h"
#include "base/xml_text.h"
#include "proto/message.h"
#include "proto/record_kind.h"
#include "proto/tags.h"
#include "resource/placement/rule.h"
#include "resource/state/level.h"

#define NOT_STARTED "not started: %s. 'hvcluster vm start' starts it anyway"
#define UNSEARCHED "its storage cannot be searched, so it may have been handed over to another site"

/* ---- VMs whose disks fill from a point */

/* The name that a saved target will have. NULL: the cluster will lack it. */
static const char *target_name(const struct planner *p, const char *name)
{
	for (size_t i = 0; i < p->backup->n_commands; i++) {
		const Hv__Command *cmd = p->backup->commands[i];
		const struct backup_target *there;

		if (cmd->body_case != HV__COMMAND__BODY_BACKUP_TARGET_ADD ||
		    strcmp(cmd->backup_target_add->target->name, name) != 0)
			continue;
		there = target_at(p->c, cmd->backup_target_add->target);
		if (there || !p->options->n_vms)
			return there ? there->name : name;
	}
	return cluster_backup_target(p->c, name) ? name : NULL;
}

static bool lacks_point(const struct planner *p, const char *vm)
{
	for (size_t i = 0; i < p->backup->n_commands; i++) {
		_cleanup_message_ Hv__VmFiles *files = backup_fill_data(p->backup->commands[i]);

		if (files && strcmp(p->backup->commands[i]->vm_task->name, vm) == 0)
			return !target_name(p, files->fill->source->target);
	}
	return false;
}

void restore_plan_fill(struct planner *p, Hv__Command *cmd)
{
	_cleanup_message_ Hv__VmFiles *files = backup_fill_data(cmd);
	Hv__VmTask *task = cmd->vm_task;
	const struct vm *vm = cluster_vm_by_name(p->c, task->name);
	_cleanup_free_ char *target = NULL;
	struct restore_step *step;

	if (!files || !json_object_get(p->restored, task->name) ||
	    !target_name(p, files->fill->source->target))
		return;
	step = step_new(p, cmd, hv_xasprintf("fill of vm %s", task->name));
	if (vm && vm_fills(vm))
		return;
	target = hv_xstrdup(target_name(p, files->fill->source->target));
	message_set(&files->fill->source->target, target);
	free(task->data.data);
	task->data = message_pack(&files->base);
	decide(step, RESTORE_ADD, "its disks are not complete yet, and need target %s", target);
}

/* ---- VMs and rules */

/* A restore merges the changes of devices into the XML, so the texts cannot be compared after one. */
static bool may_be_merged(const Hv__VmAdd *add, const struct vm *vm)
{
	return *add->changes && strcmp(add->xml, (const char *)vm->xml->data) != 0;
}

/* The VM may have been handed over after the backup, even one that was not replicated then. */
static bool skip_if_copy(const struct planner *p, struct restore_step *step)
{
	const struct restore_options *o = p->options;
	bool unknown = false;
	_cleanup_free_ char *file =
	    o->find_copy ? o->find_copy(o->user, step->command->vm_add, &unknown) : NULL;

	if (unknown)
		json_object_set_new(p->doubts, step->command->vm_add->name,
				    json_string(UNSEARCHED));
	if (file)
		decide(step, RESTORE_SKIP,
		       "has become a replica since the backup, so another site may run it. "
		       "If it was handed back, remove %s and restore again",
		       file);
	return file != NULL;
}

static bool skip_for_local_disks(const struct planner *p, struct restore_step *step)
{
	const struct restore_options *o = p->options;
	Hv__VmAdd *add = step->command->vm_add;
	bool skip = false;
	_cleanup_free_ char *doubt = o->find_disks ? o->find_disks(o->disks, add, &skip) : NULL;

	if (doubt)
		json_object_set_new(p->doubts, add->name, json_string_nocheck(doubt));
	if (doubt && skip)
		decide(step, RESTORE_SKIP, "%s", doubt);
	else if (doubt || *add->disk_host)
		append(&step->remark, "%s%s%s", *step->remark ? "; " : "",
		       doubt ? "" : "its disks are on ", doubt ? doubt : add->disk_host);
	return skip;
}

/* `recover` has decided itself which of its VMs may start. */
static bool is_refilled(const struct vm *vm)
{
	return vm->restored_index &&
	       !(vm->restore_run && text_starts(vm->restore_run, RECOVERY_RUN)) && !vm->restored &&
	       !vm->removing && !vm->is_template && !vm->downtime.number && !vm_replica(vm);
}

void restore_plan_vm(struct planner *p, Hv__Command *cmd)
{
	const Hv__VmAdd *add = cmd->vm_add;
	const struct vm *vm = cluster_vm(p->c, add->uuid),
			*named = cluster_vm_by_name(p->c, add->name);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("vm %s", add->name));

	if ((!vm || vm->restored) && lacks_point(p, add->name)) {
		decide(
		    step, RESTORE_SKIP,
		    "its disks fill from a backup target that is missing; restore the whole file");
		return;
	}
	if ((!vm || (vm->restored && !vm_replica(vm)) || is_refilled(vm)) && skip_if_copy(p, step))
		return;
	if (!vm && named)
		decide(step, RESTORE_SKIP, "another VM has this name now");
	else if (!vm && json_object_get(p->doubts, add->name))
		decide(step, RESTORE_ADD, "stopped; " UNSEARCHED);
	else if (!vm)
		decide(step, RESTORE_ADD, "stopped, unless a host runs it already");
	else if (vm != named)
		decide(step, RESTORE_KEEP, "is called %s now", vm->name);
	else if (vm->removing)
		decide(step, RESTORE_SKIP, "is being removed");
	else if (may_be_merged(add, vm))
		decide(step, RESTORE_KEEP, "exists");
	else
		compare(step, backup_vm(vm));
	if (vm == named && (!vm || (vm->restored && !vm->removing)) &&
	    !skip_for_local_disks(p, step))
		json_object_set_new(p->restored, add->name, json_string(add->uuid));
	if (step->action == RESTORE_ADD)
		restore_keep_groups(p, step);
	if (vm && vm == named && is_refilled(vm))
		set_put(p->refilled, add->name);
}

static bool saved_vm_has_tag(const Hv__Command *cmd, const char *wanted)
{
	const Hv__VmAdd *add = cmd->body_case == HV__COMMAND__BODY_VM_ADD ? cmd->vm_add : NULL;

	for (size_t i = 0; add && i < add->n_attributes; i++)
		if (strcmp(add->attributes[i]->key, "tags") == 0)
			return tags_have_any(add->attributes[i]->value, wanted);
	return false;
}

static bool rule_names(const Hv__RuleAdd *rule, const char *vm)
{
	return list_has((const char *const *)rule->vms, rule->n_vms, vm);
}

/* 'vm remove' takes a VM out of its rules: it returns to the rule as that is now. */
static void plan_present_rule(struct planner *p, struct restore_step *step, const struct rule *r)
{
	Hv__Command *present = backup_rule(p->c, r);
	Hv__RuleAdd *saved = step->command->rule_add, *rule = present->rule_add;

	if (r->tags || *saved->tags) {
		compare(step, present);
		return;
	}
	rule->vms = hv_xrealloc(rule->vms, rule->n_vms + saved->n_vms, sizeof(char *));
	for (size_t i = 0; i < saved->n_vms && saved->kind == rule->kind; i++)
		if (json_object_get(p->restored, saved->vms[i]) &&
		    !rule_names(rule, saved->vms[i]) &&
		    rule_counts_right(rule->kind, rule->n_vms + 1, rule->n_nodes))
			rule->vms[rule->n_vms++] = hv_xstrdup(saved->vms[i]);
	if (rule->n_vms == r->n_vms) {
		compare(step, present);
		return;
	}
	step->command->rule_add = rule;
	present->rule_add = saved;
	hv__command__free_unpacked(present, NULL);
	decide(step, RESTORE_ADD, "exists, and gets its restored VMs back");
}

static void plan_missing_rule(struct planner *p, struct restore_step *step)
{
	Hv__RuleAdd *rule = step->command->rule_add;
	size_t kept = 0;

	for (size_t i = 0; i < rule->n_vms; i++) {
		if (json_object_get(p->restored, rule->vms[i]) ||
		    cluster_vm_by_name(p->c, rule->vms[i]))
			rule->vms[kept++] = rule->vms[i];
		else
			free(rule->vms[i]);
	}
	decide(step, RESTORE_ADD, "%s%s", rule_kind_name(rule->kind),
	       kept < rule->n_vms ? ", without the VMs that are not restored" : "");
	step->partial = kept < rule->n_vms;
	rule->n_vms = kept;
	if (!*rule->tags && (!kept || !rule_counts_right(rule->kind, kept, rule->n_nodes)))
		decide(step, RESTORE_SKIP, "needs a VM that is not restored");
	for (size_t i = 0; i < rule->n_nodes; i++)
		need_node(p, step, rule->nodes[i]->node);
	for (size_t i = 0; i < kept && step->action == RESTORE_SKIP; i++)
		set_put(p->lacks_rule, rule->vms[i]);
	for (size_t i = 0; *rule->tags && step->action == RESTORE_SKIP && i < p->backup->n_commands;
	     i++)
		if (saved_vm_has_tag(p->backup->commands[i], rule->tags))
			set_put(p->lacks_rule, p->backup->commands[i]->vm_add->name);
}

void restore_plan_rule(struct planner *p, Hv__Command *cmd)
{
	const struct rule *r = cluster_rule_by_name(p->c, cmd->rule_add->name);
	struct restore_step *step;
	bool selected = *cmd->rule_add->tags && !p->options->n_vms;

	for (size_t i = 0; *cmd->rule_add->tags && !selected && i < p->backup->n_commands; i++)
		selected = saved_vm_has_tag(p->backup->commands[i], cmd->rule_add->tags) &&
			   is_selected(p, p->backup->commands[i]->vm_add->name);
	for (size_t i = 0; i < cmd->rule_add->n_vms; i++)
		selected = selected || is_selected(p, cmd->rule_add->vms[i]);
	if (!selected)
		return;
	step = step_new(p, cmd, hv_xasprintf("rule %s", cmd->rule_add->name));
	if (r)
		plan_present_rule(p, step, r);
	else
		plan_missing_rule(p, step);
}

void restore_plan_start(struct planner *p, Hv__Command *cmd)
{
	const char *name = cmd->vm_start->name;
	const char *doubt = json_string_value(json_object_get(p->doubts, name));
	const struct vm *vm = cluster_vm_by_name(p->c, name);
	struct restore_step *step;

	if ((!json_object_get(p->restored, name) && !json_object_get(p->refilled, name)) ||
	    (vm && vm->intent == INTENT_STARTED))
		return;
	step = step_new(p, cmd, hv_xasprintf("vm %s", name));
	if (json_object_get(p->lacks_rule, name))
		decide(step, RESTORE_SKIP,
		       "not started without its rules; 'hvcluster vm start' starts it");
	else if (doubt)
		decide(step, RESTORE_SKIP, NOT_STARTED, doubt);
	else if (json_object_get(p->refilled, name))
		decide(step, RESTORE_START, "with its present disks");
	else
		decide(step, RESTORE_START, "with the disks that it had at the time of the backup");
}

/* A disk that has got an overlay is still named, and the first start looks for that overlay itself. */
static bool names_file(const Hv__VmAdd *vm, const char *file)
{
	return xml_text_has_value(vm->xml, file) || xml_text_has_value(vm->changes, file) ||
	       (vm->snapshots.len &&
		memmem(vm->snapshots.data, vm->snapshots.len, file, strlen(file)));
}

static bool has_left_a_disk(const Hv__VmAdd *saved, const Hv__VmRecord *record)
{
	const char *texts[] = {saved->xml, saved->changes};
	bool left = false;

	for (size_t i = 0; record->role == RECORD_ROLE(SUPERSEDED) && i < record->n_beside; i++)
		left |= names_file(saved, record->beside[i]);
	if (record->role != RECORD_ROLE(VM) && record->role != RECORD_ROLE(REMOVED))
		return left;
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		for (char *file; (file = xml_text_next(&texts[i], "file")); free(file))
			left |= *file == '/' && !text_ends(file, ".iso") &&
				!names_file(record->vm, file);
	return left;
}

static const char *doubt_by_record(const Hv__VmAdd *saved, const Hv__VmRecord *record)
{
	if (record->ties && *record->ties->replica_site)
		return "it was replicated after the backup, so another site may run it";
	return has_left_a_disk(saved, record) ? "its disks have changed after the backup" : NULL;
}

void restore_plan_hold_start(struct restore_plan *plan, const Hv__VmRecord *record,
			     const char *uuid)
{
	const Hv__VmAdd *saved = NULL;

	for (struct restore_step *s = plan->steps; s < plan->steps + plan->n_steps; s++) {
		const char *doubt;

		if (!s->command)
			continue;
		if (s->command->body_case == HV__COMMAND__BODY_VM_ADD &&
		    strcmp(s->command->vm_add->uuid, uuid) == 0)
			saved = s->command->vm_add;
		if (!saved || s->action != RESTORE_START ||
		    strcmp(s->command->vm_start->name, saved->name) != 0)
			continue;
		doubt = doubt_by_record(saved, record);
		if (doubt)
			decide(s, RESTORE_SKIP, NOT_STARTED, doubt);
	}
}

/* ---- replicas, which are only named */

char *restore_replica_command(const Hv__ReplicaAdd *add)
{
	static const Hv__ReplicaSettings defaults = HV__REPLICA_SETTINGS__INIT;
	const Hv__ReplicaSettings *s = add->settings ? add->settings : &defaults;
	char *text = hv_xasprintf("hvcluster replica add %s%s%s %s", *add->tag ? "--tag " : "",
				  add->tag, add->vm, add->site);
	uint64_t rate = s->bytes_per_s / 1024 + (s->bytes_per_s % 1024 != 0);
	unsigned unit = 0;

	for (; unit < 3 && rate % 1024 == 0; unit++)
		rate /= 1024;
	if (s->interval_s)
		append(&text, " --interval %us", s->interval_s);
	if (s->bytes_per_s)
		append(&text, " --bandwidth %llu%c", (unsigned long long)rate, "KMGT"[unit]);
	for (size_t i = 0; i < s->n_skipped_disks; i++)
		append(&text, " --skip-disk %s", s->skipped_disks[i]);
	for (size_t i = 0; i < s->n_storages; i++)
		append(&text, " --storage %s=%s", s->storages[i]->from, s->storages[i]->to);
	for (size_t i = 0; i < s->n_bridges; i++)
		append(&text, " --bridge %s=%s", s->bridges[i]->from, s->bridges[i]->to);
	if (s->max_loss_s)
		append(&text, " --max-loss %us", s->max_loss_s);
	if (s->starts_unasked)
		append(&text, " --after-outage start");
	return text;
}

void restore_plan_replica(struct planner *p, Hv__Command *cmd)
{
	const Hv__ReplicaAdd *add = cmd->replica_add;
	const struct vm *vm = cluster_vm_by_name(p->c, add->vm);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("replica of vm %s", add->vm));
	_cleanup_free_ char *again = restore_replica_command(add);

	if (vm_replica(vm) || (vm && vm->copy))
		return;
	if (add->to_host)
		decide(step, RESTORE_SKIP,
		       "is not restored, and the VM not started: a failover may have left disks on "
		       "two hosts. Start it where the newer ones are, then '%s'",
		       again);
	else if (json_object_get(p->restored, add->vm))
		decide(step, RESTORE_SKIP,
		       "is not restored, and the VM not started: site %s may have taken it over. "
		       "If it has not: 'hvcluster vm start %s', and once paired '%s'",
		       add->site, add->vm, again);
	else if (vm)
		decide(step, RESTORE_SKIP, "is not restored. Once paired: '%s'", again);
	else
		decide(step, RESTORE_SKIP,
		       "is not restored, nor is the VM. If site %s runs it, once paired: "
		       "'hvcluster replica add %s SITE' there",
		       add->site, add->vm);
}

void restore_plan_replicated_tag(struct planner *p, Hv__Command *cmd)
{
	const Hv__ReplicaAdd *add = cmd->replica_add;
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("replicated tag %s", add->tag));
	_cleanup_free_ char *again = restore_replica_command(add);
	const struct peer_site *site;

	if (!site_tag_find(p->c, add->tag, &site))
		decide(step, RESTORE_SKIP, "is not restored. After the VMs' own replicas: '%s'",
		       again);
}
