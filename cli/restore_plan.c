/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/restore_plan.h"

#include "cli/cli.h"
#include "proto/message.h"
#include "proto/tags.h"
#include "resource/state/level.h"
#include "resource/state/network.h"
#include "resource/placement/rule.h"

#include <jansson.h>
#include <string.h>

#define UNSEARCHED "its storage cannot be searched, so it may have been handed over to another site"

struct planner {
	struct restore_plan *plan;
	const Hv__Backup *backup;
	const struct cluster *c;
	const struct restore_options *options;
	/* Sets of VM names. */
	json_t *restored;   /* added by this restore, or by an earlier one and not run since */
	json_t *lacks_rule; /* in a rule that is skipped */
	json_t *unsearched; /* may have become a copy */
	json_t *targets;    /* the name that each backup target will have, by its saved name */
	json_t *doubts;	    /* why a VM's local disks may be stale, by its name */
};

static void set_put(json_t *set, const char *name)
{
	json_object_set_new(set, name, json_true());
}

static bool list_has(const char *const *list, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(list[i], name) == 0)
			return true;
	return false;
}

static bool is_selected(const struct planner *p, const char *vm)
{
	return !p->options->n_vms || list_has(p->options->vms, p->options->n_vms, vm);
}

/* Takes `object`. */
static struct restore_step *step_new(struct planner *p, Hv__Command *cmd, char *object)
{
	struct restore_step *step = &p->plan->steps[p->plan->n_steps++];

	*step = (struct restore_step){RESTORE_PRESENT, object, hv_xstrdup(""), cmd};
	return step;
}

static _printf_(3, 4) void decide(struct restore_step *step, enum restore_action action,
				  const char *fmt, ...)
{
	va_list ap;

	step->action = action;
	free(step->remark);
	va_start(ap, fmt);
	step->remark = hv_xvasprintf(fmt, ap);
	va_end(ap);
}

static _printf_(2, 3) void append(char **text, const char *fmt, ...)
{
	_cleanup_free_ char *before = *text, *more = NULL;
	va_list ap;

	va_start(ap, fmt);
	more = hv_xvasprintf(fmt, ap);
	va_end(ap);
	*text = hv_xasprintf("%s%s", before, more);
}

/* For an object that exists. Frees `present`. */
static void compare(struct restore_step *step, Hv__Command *present)
{
	json_t *a = json_of(&step->command->base), *b = json_of(&present->base);

	if (!json_equal(a, b))
		decide(step, RESTORE_KEEP, "exists, and differs from the backup");
	json_decref(a);
	json_decref(b);
	hv__command__free_unpacked(present, NULL);
}

/* ---- settings and fencing */

static void plan_setting(struct planner *p, Hv__Command *cmd)
{
	const Hv__SettingSet *set = cmd->setting_set;
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("setting %s", set->key));

	if (!cluster_setting_is_set(p->c, set->key))
		decide(step, RESTORE_ADD, "%s", set->value);
	else if (strcmp(cluster_setting(p->c, set->key), set->value) != 0)
		decide(step, RESTORE_KEEP, "is %s, and %s in the backup",
		       cluster_setting(p->c, set->key), set->value);
}

/* NULL: the step is skipped. */
static const struct node *need_node(const struct planner *p, struct restore_step *step,
				    const char *name)
{
	const struct node *n = cluster_node_by_name(p->c, name);

	if (!n)
		decide(step, RESTORE_SKIP, "%s has not joined this cluster", name);
	return n;
}

static void plan_level(struct planner *p, Hv__Command *cmd)
{
	const Hv__FenceLevel *demand = cmd->fence_level;
	char *object = demand->level > HV_MAX_FENCE_LEVELS
			   ? hv_xasprintf("fence level %s watchdog", demand->node)
			   : hv_xasprintf("fence level %s %u", demand->node, demand->level);
	struct restore_step *step = step_new(p, cmd, object);
	const struct node *n = need_node(p, step, demand->node);

	if (n && !(n->seen_levels & 1U << demand->level))
		decide(step, RESTORE_ADD, "--require seen");
}

static bool is_same_machine(const Hv__Backup *b, const struct node *n)
{
	if (!n || !n->configured || !n->setup.host_uuid || !*n->setup.host_uuid)
		return false;
	for (size_t i = 0; i < b->n_nodes; i++)
		if (strcmp(b->nodes[i]->name, n->name) == 0)
			return strcmp(b->nodes[i]->host_uuid, n->setup.host_uuid) == 0;
	return false;
}

static void plan_device(struct planner *p, Hv__Command *cmd)
{
	const Hv__FenceAdd *add = cmd->fence_add;
	const char *node = add->n_map ? add->map[0]->key : add->node;
	struct restore_step *step =
	    step_new(p, cmd, hv_xasprintf("fence device %s %s", node, add->device));
	const struct node *n = need_node(p, step, node);

	if (!n)
		return;
	for (size_t i = 0; i < n->n_devices; i++) {
		if (strcmp(n->devices[i]->name, add->device) == 0) {
			compare(step, backup_device(n, n->devices[i]));
			return;
		}
	}
	/* The device of another machine would report a host as off that still runs its VMs. */
	if (p->options->same_fencing || is_same_machine(p->backup, n))
		decide(step, RESTORE_ADD, "%s, level %u", add->agent, add->level);
	else
		decide(
		    step, RESTORE_SKIP,
		    "%s may be another machine now; if the device is right for it: --same-fencing",
		    node);
}

/* ---- storages */

/* A host that is missing is left out, since the others need the storage for their VMs. */
static void plan_storage(struct planner *p, Hv__Command *cmd)
{
	Hv__StorageAdd *add = cmd->storage_add;
	const struct storage *named = cluster_storage_by_name(p->c, add->name);
	const struct storage *there = cluster_storage_by_place(p->c, add->place);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("storage %s", add->name));
	size_t kept = 0;

	if (there && !there->automatic) {
		compare(step, backup_storage(there));
		return;
	}
	for (size_t i = 0; i < add->n_hosts; i++) {
		if (need_node(p, step, add->hosts[i]))
			add->hosts[kept++] = add->hosts[i];
		else
			free(add->hosts[i]);
	}
	if (named && named != there)
		decide(step, RESTORE_SKIP, "another storage has this name now");
	else if (kept || !add->n_hosts)
		decide(step, RESTORE_ADD, "%s at %s%s", add->kind, add->place,
		       kept < add->n_hosts ? ", without the hosts that have not joined" : "");
	add->n_hosts = kept;
}

/* ---- networks */

/* The names of missing hosts stay, and count when these hosts have joined. */
static void plan_network(struct planner *p, Hv__Command *cmd)
{
	const Hv__NetworkAdd *add = cmd->network_add;
	const struct network *named = cluster_network(p->c, add->name);
	const struct network *there = cluster_network_on(p->c, add->bridge);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("network %s", add->name));

	if (named)
		compare(step, backup_network(named));
	else if (there)
		decide(step, RESTORE_KEEP, "is called %s now", there->name);
	else if (add->vlan)
		decide(step, RESTORE_ADD, "VLAN %u", add->vlan);
	else
		decide(step, RESTORE_ADD, "bridge %s", add->bridge);
}

/* ---- VMs whose disks fill from a point */

static const struct backup_target *target_at(const struct cluster *c, const char *location)
{
	for (size_t i = 0; i < cluster_backup_target_count(c); i++)
		if (strcmp(cluster_backup_target_at(c, i)->location, location) == 0)
			return cluster_backup_target_at(c, i);
	return NULL;
}

/* The name that a saved target will have. NULL: the cluster will lack it. */
static const char *target_name(const struct planner *p, const char *name)
{
	for (size_t i = 0; i < p->backup->n_commands; i++) {
		const Hv__Command *cmd = p->backup->commands[i];
		const struct backup_target *there;

		if (cmd->body_case != HV__COMMAND__BODY_BACKUP_TARGET_ADD ||
		    strcmp(cmd->backup_target_add->target->name, name) != 0)
			continue;
		there = target_at(p->c, cmd->backup_target_add->target->location);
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

static void plan_fill(struct planner *p, Hv__Command *cmd)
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
	decide(step, RESTORE_ADD, "its disks are not whole yet, and need target %s", target);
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
		set_put(p->unsearched, step->command->vm_add->name);
	if (file)
		decide(step, RESTORE_SKIP,
		       "has become a copy since the backup, so another site may run it. "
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

static void plan_vm(struct planner *p, Hv__Command *cmd)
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
	if ((!vm || (vm->restored && !vm_replica(vm))) && skip_if_copy(p, step))
		return;
	if (!vm && named)
		decide(step, RESTORE_SKIP, "another VM has this name now");
	else if (!vm && json_object_get(p->unsearched, add->name))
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
		set_put(p->restored, add->name);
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

static void plan_rule(struct planner *p, Hv__Command *cmd)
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

static void plan_start(struct planner *p, Hv__Command *cmd)
{
	const char *name = cmd->vm_start->name;
	const char *doubt = json_string_value(json_object_get(p->doubts, name));
	const struct vm *vm = cluster_vm_by_name(p->c, name);
	struct restore_step *step;

	if (!json_object_get(p->restored, name) || (vm && vm->intent == INTENT_STARTED))
		return;
	step = step_new(p, cmd, hv_xasprintf("vm %s", name));
	if (json_object_get(p->lacks_rule, name))
		decide(step, RESTORE_SKIP,
		       "not started without its rules; 'hvcluster vm start' starts it");
	else if (json_object_get(p->unsearched, name))
		decide(step, RESTORE_SKIP,
		       "not started: " UNSEARCHED ". If it was not: 'hvcluster vm start %s'", name);
	else if (doubt)
		decide(step, RESTORE_SKIP, "not started: %s. 'hvcluster vm start' starts it",
		       doubt);
	else
		decide(step, RESTORE_START, "with the disks that it had at the time of the backup");
}

/* ---- replicas, which are only named */

/* The command that replicates as before. The caller frees. */
static char *replica_command(const Hv__ReplicaAdd *add)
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

static void plan_replica(struct planner *p, Hv__Command *cmd)
{
	const Hv__ReplicaAdd *add = cmd->replica_add;
	const struct vm *vm = cluster_vm_by_name(p->c, add->vm);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("replica of vm %s", add->vm));
	_cleanup_free_ char *again = replica_command(add);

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

static void plan_replicated_tag(struct planner *p, Hv__Command *cmd)
{
	const Hv__ReplicaAdd *add = cmd->replica_add;
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("replicated tag %s", add->tag));
	_cleanup_free_ char *again = replica_command(add);
	const struct peer_site *site;

	if (!site_tag_find(p->c, add->tag, &site))
		decide(step, RESTORE_SKIP, "is not restored. After the VMs' own replicas: '%s'",
		       again);
}

/* ---- targets and jobs for the backups of VMs */

/* The target was added to fetch this backup, and its points would stay another cluster's. */
static void plan_former_id(struct restore_step *step, const struct backup_target *present)
{
	Hv__BackupTargetAdd *add = step->command->backup_target_add;
	Hv__BackupTarget *saved = add->target;

	add->target = backup_target_message(present);
	message_set(&add->target->writer, saved->writer);
	if (!add->target->bytes_per_s)
		add->target->bytes_per_s = saved->bytes_per_s;
	add->takes_writer = true;
	message_freep(&saved);
	decide(step, RESTORE_ADD, "exists as %s, and gets its former id and limits back",
	       present->name);
}

static void plan_target(struct planner *p, Hv__Command *cmd)
{
	const Hv__BackupTarget *saved = cmd->backup_target_add->target;
	const struct backup_target *named = cluster_backup_target(p->c, saved->name);
	const struct backup_target *there = target_at(p->c, saved->location);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("backup target %s", saved->name));

	json_object_set_new(p->targets, saved->name,
			    json_string(there ? there->name : saved->name));
	if (there && strcmp(there->writer, saved->writer) != 0 &&
	    gate_open(p->c, GATE_BACKUP_COPY) && !backup_target_written(p->c, there))
		plan_former_id(step, there);
	else if (there && there != named)
		decide(step, RESTORE_KEEP, "is called %s now", there->name);
	else if (named)
		compare(step, backup_of_target(named));
	else
		decide(step, RESTORE_ADD, "%s", saved->location);
}

static bool job_names(const Hv__BackupJobAdd *job, const char *vm)
{
	return list_has((const char *const *)job->vms, job->n_vms, vm);
}

/* 'vm remove' takes a VM out of its jobs: it returns to the job as that is now. */
static void plan_present_job(struct planner *p, struct restore_step *step,
			     const struct backup_job *j)
{
	Hv__Command *present = backup_of_job(p->c, j);
	Hv__BackupJobAdd *saved = step->command->backup_job_add, *job = present->backup_job_add;
	size_t before = job->n_vms;

	job->vms = hv_xrealloc(job->vms, job->n_vms + saved->n_vms + 1, sizeof(char *));
	for (size_t i = 0; i < saved->n_vms && !job->all; i++)
		if (json_object_get(p->restored, saved->vms[i]) && !job_names(job, saved->vms[i]))
			job->vms[job->n_vms++] = hv_xstrdup(saved->vms[i]);
	if (job->n_vms == before) {
		compare(step, present);
		return;
	}
	step->command->backup_job_add = job;
	present->backup_job_add = saved;
	hv__command__free_unpacked(present, NULL);
	decide(step, RESTORE_ADD, "exists, and gets its restored VMs back");
}

static void plan_missing_job(struct planner *p, struct restore_step *step)
{
	Hv__BackupJobAdd *job = step->command->backup_job_add;
	const char *target = json_string_value(json_object_get(p->targets, job->target));
	const char *second = json_string_value(json_object_get(p->targets, job->copy_to));
	size_t kept = 0;

	if (!target || (*job->copy_to && !second)) {
		decide(step, RESTORE_SKIP, "its target is not restored");
		return;
	}
	message_set(&job->target, target);
	message_set(&job->copy_to, second ? second : "");
	for (size_t i = 0; i < job->n_vms; i++) {
		if (json_object_get(p->restored, job->vms[i]) ||
		    cluster_vm_by_name(p->c, job->vms[i]))
			job->vms[kept++] = job->vms[i];
		else
			free(job->vms[i]);
	}
	decide(step, RESTORE_ADD, "%s%s", job->schedule,
	       kept < job->n_vms ? ", without the VMs that are not restored" : "");
	job->n_vms = kept;
}

static void plan_job(struct planner *p, Hv__Command *cmd)
{
	const Hv__BackupJobAdd *saved = cmd->backup_job_add;
	const struct backup_job *j = cluster_backup_job(p->c, saved->name);
	bool selected = !p->options->n_vms;
	struct restore_step *step;

	for (size_t i = 0; j && i < saved->n_vms; i++)
		selected = selected || is_selected(p, saved->vms[i]);
	if (!selected)
		return;
	step = step_new(p, cmd, hv_xasprintf("backup job %s", saved->name));
	if (j)
		plan_present_job(p, step, j);
	else
		plan_missing_job(p, step);
}

/* ---- the plan */

void restore_plan_init(struct restore_plan *ret, Hv__Backup *b, const struct cluster *c,
		       const struct restore_options *options)
{
	struct planner p = {.plan = ret,
			    .backup = b,
			    .c = c,
			    .options = options,
			    .restored = json_object(),
			    .lacks_rule = json_object(),
			    .unsearched = json_object(),
			    .targets = json_object(),
			    .doubts = json_object()};
	bool all = options->n_vms == 0;
	Hv__Command *survive = NULL;

	*ret = (struct restore_plan){.steps = hv_xcalloc(b->n_commands + 1, sizeof(*ret->steps))};
	for (size_t i = 0; i < b->n_commands; i++) {
		Hv__Command *cmd = b->commands[i];
		Hv__Command__BodyCase kind = cmd->body_case;

		if (kind == HV__COMMAND__BODY_SETTING_SET &&
		    strcmp(cmd->setting_set->key, "survive") == 0)
			survive = cmd;
		else if (kind == HV__COMMAND__BODY_SETTING_SET && all)
			plan_setting(&p, cmd);
		else if (kind == HV__COMMAND__BODY_FENCE_LEVEL && all)
			plan_level(&p, cmd);
		else if (kind == HV__COMMAND__BODY_FENCE_ADD && all)
			plan_device(&p, cmd);
		else if (kind == HV__COMMAND__BODY_STORAGE_ADD && all)
			plan_storage(&p, cmd);
		else if (kind == HV__COMMAND__BODY_NETWORK_ADD && all)
			plan_network(&p, cmd);
		else if (kind == HV__COMMAND__BODY_VM_ADD && is_selected(&p, cmd->vm_add->name))
			plan_vm(&p, cmd);
		else if (kind == HV__COMMAND__BODY_RULE_ADD)
			plan_rule(&p, cmd);
		else if (kind == HV__COMMAND__BODY_BACKUP_TARGET_ADD && all)
			plan_target(&p, cmd);
		else if (kind == HV__COMMAND__BODY_VM_TASK)
			plan_fill(&p, cmd);
		else if (kind == HV__COMMAND__BODY_BACKUP_JOB_ADD)
			plan_job(&p, cmd);
		else if (kind == HV__COMMAND__BODY_REPLICA_ADD && *cmd->replica_add->tag && all)
			plan_replicated_tag(&p, cmd);
		else if (kind == HV__COMMAND__BODY_REPLICA_ADD &&
			 is_selected(&p, cmd->replica_add->vm))
			plan_replica(&p, cmd);
		else if (kind == HV__COMMAND__BODY_VM_START && options->start)
			plan_start(&p, cmd);
	}
	if (survive && all) /* last, or it would refuse what the cluster had before it was set */
		plan_setting(&p, survive);
	json_decref(p.restored);
	json_decref(p.lacks_rule);
	json_decref(p.unsearched);
	json_decref(p.targets);
	json_decref(p.doubts);
}

void restore_plan_done(struct restore_plan *plan)
{
	for (size_t i = 0; i < plan->n_steps; i++) {
		free(plan->steps[i].object);
		free(plan->steps[i].remark);
	}
	free(plan->steps);
}

size_t restore_plan_count(const struct restore_plan *plan, enum restore_action action)
{
	size_t n = 0;

	for (size_t i = 0; i < plan->n_steps; i++)
		n += plan->steps[i].action == action;
	return n;
}

char *restore_missing_hosts(const Hv__Backup *b, const struct cluster *c, const char *off)
{
	_cleanup_free_ char *confirmed = hv_xasprintf(",%s,", off ? off : "");
	char *missing = hv_xstrdup("");

	for (size_t i = 0; i < b->n_nodes; i++) {
		const char *name = b->nodes[i]->name;
		_cleanup_free_ char *word = hv_xasprintf(",%s,", name), *before = NULL;

		if (strstr(confirmed, word) || is_same_machine(b, cluster_node_by_name(c, name)))
			continue;
		before = missing;
		missing = hv_xasprintf("%s%s%s", before, *before ? "," : "", name);
	}
	return missing;
}
