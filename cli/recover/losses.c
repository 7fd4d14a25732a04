/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The list of all that does not come back, each with the command for it. */
#include "cli/recover/plan.h"

#include "cli/backups/location.h"
#include "cli/output/format.h"
#include "proto/tags.h"

#include <stdarg.h>

#define RUN_JOB "hvcluster backups job run JOB"

#define FORMATTED(fmt)                                                                             \
	({                                                                                         \
		va_list ap_;                                                                       \
		char *text_;                                                                       \
		va_start(ap_, fmt);                                                                \
		text_ = hv_xvasprintf(fmt, ap_);                                                   \
		va_end(ap_);                                                                       \
		text_;                                                                             \
	})

void recovery_loses(struct recovery *r, const char *object, const char *command, const char *fmt,
		    ...)
{
	_cleanup_free_ char *text = FORMATTED(fmt);
	_cleanup_free_ char *line = NULL, *title = format_clean(object, false);

	hv_text_flatten(text); /* it may come from a record, and must not pass for further lines */
	line = format_clean(text, false);
	json_array_append_new(r->losses, json_pack("{so so so}", "object", json_text(title), "text",
						   json_text(line), "command", json_text(command)));
}

void recovered_loses(struct recovery *r, const struct recovered_vm *vm, const char *command,
		     const char *fmt, ...)
{
	_cleanup_free_ char *text = FORMATTED(fmt), *object = hv_xasprintf("vm %s", vm->name);
	_cleanup_buffer_ struct buffer named = {0};

	for (const char *at = command; *at; at++)
		if (*at == '@' && at > command && at[-1] == ' ' && !strchr(command, '/'))
			buffer_printf(&named, "%s", vm->name);
		else
			buffer_add(&named, at, 1);
	recovery_loses(r, object, named.len ? named.data : "", "%s", text);
}

void recovered_hold(struct recovery *r, struct recovered_vm *vm, const char *command,
		    const char *fmt, ...)
{
	_cleanup_free_ char *why = FORMATTED(fmt);

	if (vm->ran && vm->action <= RECOVER_PRESENT)
		recovered_loses(r, vm, command ? command : "hvcluster vm start @",
				"is not started: %s", why);
	vm->held = true;
}

void recovered_distrust(struct recovery *r, struct recovered_vm *vm, const char *command,
			const char *fmt, ...)
{
	_cleanup_free_ char *why = FORMATTED(fmt);

	recovered_loses(r, vm, command ? command : "hvcluster vm start @", "%s: %s",
			vm->ran ? "is not started" : "needs a look before it is started", why);
	vm->held = vm->is_in_doubt = true;
}

void recovered_skip(struct recovery *r, struct recovered_vm *vm, const char *command,
		    const char *fmt, ...)
{
	_cleanup_free_ char *why = FORMATTED(fmt);

	recovered_loses(r, vm, command, "%s", why);
	vm->action = RECOVER_SKIP;
	vm->is_left_out = true;
	vm->add = NULL;
}

/* ---- steps */

static bool is_member(const Hv__RuleAdd *rule, const struct recovered_vm *vm)
{
	for (size_t i = 0; *rule->tags && i < vm->add->n_attributes; i++)
		if (strcmp(vm->add->attributes[i]->key, "tags") == 0)
			return tags_have_any(vm->add->attributes[i]->value, rule->tags);
	return texts_have(rule->vms, rule->n_vms, vm->name);
}

/* A rule that keeps a VM near or apart from others binds nobody once the VM is alone in it. */
static bool binds(const Hv__RuleAdd *rule)
{
	if (rule->kind == HV__RULE_KIND__RULE_APART || rule->kind == HV__RULE_KIND__RULE_TOGETHER)
		return rule->hard && (*rule->tags || rule->n_vms > 1);
	return rule->kind == HV__RULE_KIND__RULE_AFTER
		   ? rule->mandatory
		   : rule->hard || rule->kind != HV__RULE_KIND__RULE_NODES;
}

/* Without this command a group would not select the VM. One that it names closes it by itself. */
static void hold_if_open(struct recovery *r, const Hv__Command *cmd, struct recovered_vm *vm)
{
	const bool joins =
	    IS_COMMAND(cmd, PROJECT_ASSIGN) && strcmp(cmd->project_assign->vms[0], vm->name) == 0;
	_cleanup_name_list_ struct name_list groups = {0};

	if (joins || IS_COMMAND(cmd, FIREWALL_SET))
		groups = restore_selecting_groups(r->backup, vm->add);
	if (joins && groups.count)
		recovered_hold(r, vm, NULL, "without its project it may lack a firewall group");
	else if (!joins && groups.count && name_list_has(&groups, cmd->firewall_set->name))
		recovered_hold(r, vm, NULL, "it would lack firewall group %s",
			       cmd->firewall_set->name);
}

static char *command_for(const struct restore_step *step)
{
	static const struct {
		const char *object, *command;
	} rows[] = {{"fence device", "fence add"},
		    {"fence level", "fence level"},
		    {"storage", "storage add"},
		    {"network", "network add"},
		    {"firewall group", "firewall set"},
		    {"device", "device add"},
		    {"alert", "alert add"},
		    {"rule", "rule add"},
		    {"backup target", "backups target add"},
		    {"backup job", "backups job add"},
		    {"project of", "project assign"},
		    {"project", "project set"},
		    {"grant", "access grant add"}};

	if (IS_COMMAND(step->command, SETTING_SET))
		return hv_xasprintf("hvcluster settings set %s '%s'",
				    step->command->setting_set->key,
				    step->command->setting_set->value);
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (text_starts(step->object, rows[i].object))
			return hv_xasprintf("hvcluster %s", rows[i].command);
	return hv_xstrdup("remove the cause, then " AGAIN);
}

void recovery_loses_step(struct recovery *r, const struct restore_step *step, const char *why)
{
	_cleanup_free_ char *command = command_for(step);
	const Hv__Command *cmd = step->command;

	recovery_loses(r, step->object, command, "%s", why);
	for (size_t i = 0; step->action == RESTORE_SKIP && i < r->n_vms; i++) {
		struct recovered_vm *vm = &r->vms[i];

		if (IS_COMMAND(cmd, VM_ADD) && cmd->vm_add == vm->add) {
			vm->action = RECOVER_SKIP;
			vm->add = NULL;
		}
		if (IS_COMMAND(cmd, RULE_ADD) && vm->add && binds(cmd->rule_add) &&
		    is_member(cmd->rule_add, vm))
			recovered_hold(r, vm, NULL, "it would lack rule %s", cmd->rule_add->name);
		if (vm->add)
			hold_if_open(r, cmd, vm);
	}
}

/* ---- what no backup has */

static char *replica_command(const struct recovery *r, Hv__ReplicaAdd add)
{
	if (add.to_host && !cluster_node_by_name(r->now.c, add.site))
		add.site = (char *)"HOST";
	return restore_replica_command(&add);
}

static void lose_replica(struct recovery *r, const Hv__ReplicaAdd *add)
{
	const struct vm *vm =
	    r->cli->options.if_lost ? NULL : cluster_vm_by_name(r->now.c, add->vm);
	_cleanup_free_ char *command = replica_command(r, *add);
	_cleanup_free_ char *object = hv_xasprintf(
	    "%s %s%s", *add->tag ? "replicated tag" : "replica of vm", add->tag, add->vm);

	if (!vm || (!vm_replica(vm) && !vm->copy))
		recovery_loses(
		    r, object, command,
		    "nothing is replicated to %s%s. A replica that has survived there may be "
		    "newer than the backup",
		    add->to_host ? "" : "site ", add->site);
}

static bool restores_any(const struct recovery *r)
{
	for (size_t i = 0; i < r->n_vms; i++)
		if (r->vms[i].action == RECOVER_RESTORE)
			return true;
	return false;
}

void losses_of_backup(struct recovery *r, const Hv__Backup *b)
{
	const Hv__BackupList *list = r->source->all->list;

	if (!r->source->target && !r->cli->options.records.count)
		recovery_loses(
		    r, "configuration",
		    r->cli->options.if_lost ? "hvcluster config save FILE, or " RUN_JOB
					    : "hvcluster config restore FILE",
		    "only a saved one has settings, fence devices, networks, named "
		    "devices, firewall groups, rules, backup targets and jobs, receivers "
		    "of alerts, projects, users and grants, and VMs without disks. "
		    "Saved memory never comes back: such a VM boots");
	if (!r->source->target)
		return;
	if (!*r->source->configuration)
		recovery_loses(r, "configuration",
			       r->cli->options.if_lost ? RUN_JOB : "hvcluster config restore FILE",
			       "no job has stored one on this target, so rules, storages, networks "
			       "and settings are lost");
	else if (b->level < gate_level(GATE_RECOVERY))
		recovery_loses(
		    r, "remote API", "hvcluster api enable",
		    "is not in a backup, nor are tokens, the login provider and alert programs");
	for (size_t i = 0; i < list->n_unreadable; i++)
		recovery_loses(r, "points", "hvcluster backups list", "cannot be read: %s",
			       list->unreadable[i]);
	if (list->more)
		recovery_loses(r, "points", "hvcluster backups list VM",
			       "the target has too many VMs, so those with the oldest restore "
			       "points are left out");
	for (size_t i = 0; i < b->n_sites; i++) {
		_cleanup_free_ char *object = hv_xasprintf("site %s", b->sites[i]);
		_cleanup_free_ char *command =
		    hv_xasprintf("hvcluster site pair TOKEN --as %s", b->sites[i]);

		if (r->cli->options.if_lost ||
		    !site_is_paired(cluster_peer_site(r->now.c, b->sites[i])))
			recovery_loses(r, object, command,
				       "the pairing is lost. First run 'hvcluster site remove NAME "
				       "--force' and 'hvcluster site token' there");
	}
	for (size_t i = 0; i < b->n_commands; i++)
		if (IS_COMMAND(b->commands[i], REPLICA_ADD))
			lose_replica(r, b->commands[i]->replica_add);
	if (restores_any(r))
		recovery_loses(r, "paths of disks", "hvcluster disk list VM",
			       "restored disks get new names on their storages, files become "
			       "qcow2, and thin clones become independent");
	for (size_t i = 0; i < b->n_omitted; i++)
		recovery_loses(r, b->omitted[i]->key, b->omitted[i]->value, "is not in a backup");
	recovery_loses(r, "history and hosts' files", "hvcluster check",
		       "events, statistics, the trash, saved memory, the witness, watchdogs and "
		       "/etc/hvcluster are not in a backup");
}

/* ---- --if-lost */

/* From each object's name to its command. A VM's hardware comes from its point, so that does not count. */
static json_t *objects_of(const struct recovery *r, const Hv__Backup *whole)
{
	_cleanup_backup_ Hv__Backup *b = message_copy(&whole->base);
	_cleanup_(restore_plan_done) struct restore_plan plan = {0};
	json_t *all = json_object();

	restore_plan_init(&plan, b, r->now.c, &(struct restore_options){0});
	for (size_t i = 0; i < plan.n_steps; i++) {
		const Hv__Command *cmd = plan.steps[i].command;
		json_auto_t *body =
		    json_of(IS_COMMAND(cmd, VM_ADD) ? &cmd->vm_add->base : &cmd->base);

		if (!IS_COMMAND(cmd, REPLICA_ADD) && !IS_COMMAND(cmd, VM_TASK))
			json_object_set(
			    all, plan.steps[i].object,
			    IS_COMMAND(cmd, VM_ADD) ? json_object_get(body, "attributes") : body);
	}
	for (size_t i = 0; i < b->n_commands; i++) {
		const Hv__ProjectAssign *a = IS_COMMAND(b->commands[i], PROJECT_ASSIGN)
						 ? b->commands[i]->project_assign
						 : NULL;
		_cleanup_free_ char *object =
		    a ? hv_xasprintf("project of vm %s", a->vms[0]) : NULL;

		if (a)
			json_object_set_new(all, object, json_string(a->project));
	}
	return all;
}

static void name_changes(struct recovery *r)
{
	_cleanup_backup_ Hv__Backup *b = backup_of(r->now.c, r->now.cluster_name, format_now_ms());
	_cleanup_free_ char *beside = location_warning(r->cli, r->source->target->location);
	json_auto_t *now = objects_of(r, b), *then = objects_of(r, r->source->backup);
	const char *object;
	json_t *body;

	if (*beside)
		recovery_loses(r, "the target itself",
			       "hvcluster backups job set JOB --copy-to TARGET", "%s", beside);
	json_object_foreach(now, object, body)
	{
		const json_t *stored = json_object_get(then, object);

		if (text_starts(object, "fence device"))
			recovery_loses(r, object, "hvcluster fence add",
				       "comes back only for the same machine");
		if (*r->source->configuration && !json_equal(body, stored) &&
		    (stored || !text_starts(object, "vm ")))
			recovery_loses(r, object, RUN_JOB,
				       "was %s after the configuration was stored",
				       stored ? "changed" : "added");
	}
	json_object_foreach(then, object, body)
	{
		if (!json_object_get(now, object))
			recovery_loses(r, object, RUN_JOB,
				       "was removed or renamed after the configuration was stored, "
				       "and would come back");
	}
	losses_of_backup(r, b);
}

void losses_since_backup(struct recovery *r)
{
	if (r->source->target)
		name_changes(r);
	else
		losses_of_backup(r, r->backup);
}
