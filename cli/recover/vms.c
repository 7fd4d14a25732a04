/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which VMs the lost cluster had, by its configuration and by later points, and which of them ran. */
#include "cli/recover/plan.h"

#include "cli/backups/restore_sites.h"
#include "cli/output/format.h"
#include "proto/point_facts.h"
#include "resource/controller/admin.h"
#include "resource/controller/vm/vm_attribute.h"
#include "resource/placement/local_disks.h"
#include "resource/state/firewall.h"

struct recovered_vm *recovery_add_vm(struct recovery *r, const char *name, const char *uuid)
{
	struct recovered_vm *vm = &r->vms[r->n_vms++];

	*vm = (struct recovered_vm){hv_xstrdup(name),
				    hv_xstrdup(uuid),
				    RECOVER_SKIP,
				    .stored = stored_vm_find(r->source, uuid),
				    .known = inventory_find(&r->found, uuid),
				    .host_uses = json_array(),
				    .found = MESSAGE_NEW(backup_query)};
	return vm;
}

void recovered_define(struct recovered_vm *vm, Hv__VmAdd *add, enum definition_source source)
{
	vm->add = add;
	vm->definition = source;
	vm->action = RECOVER_RESTORE;
	vm->is_wanted = true;
	vm->is_template = add->is_template;
}

static bool is_listed(const struct recovery *r, const char *uuid)
{
	for (size_t i = 0; i < r->n_vms; i++)
		if (strcmp(r->vms[i].uuid, uuid) == 0)
			return true;
	return false;
}

/* ---- VMs that only the points know */

static Hv__VmAdd *definition_of_point(const struct recovered_vm *vm)
{
	const Hv__BackupInventory *contents = vm->stored->contents;
	const Hv__BackupSource *point = contents->source;
	const char *template_id = stored_fact(vm->stored, POINT_TEMPLATE), *help;
	Hv__VmAdd *add = MESSAGE_NEW(vm_add);

	add->restored = true;
	add->name = hv_xstrdup(vm->name);
	add->uuid = hv_xstrdup(vm->uuid);
	add->xml = hv_xstrdup(contents->xml);
	add->mem_mib = contents->mem_mib;
	add->vcpus = contents->vcpus;
	add->is_template = template_id != NULL;
	add->template_id = template_id ? strtoull(template_id, NULL, 10) : 0;
	for (size_t i = 0; i < point->n_attribute_keys && i < point->n_attribute_values; i++) {
		Hv__KeyValue *kv;

		if (attribute_is_firewall(point->attribute_keys[i]) || /* take_firewall() */
		    vm_attribute_check(point->attribute_keys[i], point->attribute_values[i],
				       &help) != HV_OK)
			continue;
		kv = MESSAGE_NEW(key_value);
		kv->key = hv_xstrdup(point->attribute_keys[i]);
		kv->value = hv_xstrdup(point->attribute_values[i]);
		MESSAGE_APPEND(add, attributes, kv);
	}
	return add;
}

/* The earlier VM was removed or renamed, and the later one may have got its addresses. */
static void give_way(struct recovery *r, struct recovered_vm *earlier, struct recovered_vm *later)
{
	free(later->name);
	later->name = hv_xasprintf("%.54s-%.8s", earlier->name, later->uuid);
	earlier->held = later->held = true;
	recovered_loses(r, later, "hvcluster vm rename, and hvcluster vm start",
			"has taken over the name of VM %s after the configuration was stored, so "
			"neither is started",
			earlier->name);
}

static void add_late(struct recovery *r, struct recovered_vm *vm)
{
	struct recovered_vm *namesake = recovery_find(r, vm->name);
	Hv__DiskTotal disks = HV__DISK_TOTAL__INIT;
	const char *project;
	Hv__Command *cmd;

	stored_read_vm(r->cli, r->source, vm->stored);
	vm->is_wanted = true;
	if (namesake)
		give_way(r, namesake, vm);
	if (!vm->stored->contents) {
		recovered_loses(r, vm, "hvcluster backups list @", "%s", vm->stored->fault);
		return;
	}
	recovered_define(vm, definition_of_point(vm), DEFINED_BY_POINT);
	vm->is_late = true;
	cmd = recovery_new_command(HV__COMMAND__BODY_VM_ADD);
	cmd->vm_add = vm->add;
	MESSAGE_APPEND(r->backup, commands, cmd);
	project = stored_fact(vm->stored, POINT_PROJECT);
	disks.mib = vm->stored->point->bytes >> 20;
	if (project)
		recovered_join_project(r, vm, project, &disks);
	if (*r->source->configuration)
		recovered_loses(
		    r, vm,
		    r->cli->options.if_lost
			? "hvcluster backups job run JOB"
			: "hvcluster rule add, and hvcluster backups job set JOB --add @",
		    "is newer than the configuration, so no rule, job or grant names it");
}

static void add_stored(struct recovery *r, const struct stored_vm *stored)
{
	const Hv__BackupPoint *p = stored->newest;
	struct recovered_vm *vm = recovery_add_vm(r, p->vm, p->uuid);
	_cleanup_free_ char *command = hv_xasprintf("hvcluster vm restore %s", p->uuid);

	if (strcmp(p->writer, r->source->writer) != 0)
		recovered_loses(r, vm, command,
				"its newest restore point is that of another cluster, called %s",
				p->cluster);
	else if (p->time_s < r->backup->wall_ms / 1000)
		recovered_loses(
		    r, vm, command,
		    "was removed before the configuration was stored, or is another site's");
	else
		add_late(r, vm);
}

static int by_name(const void *left, const void *right)
{
	const struct recovered_vm *a = left, *b = right;

	return strcmp(a->name, b->name) ? strcmp(a->name, b->name) : strcmp(a->uuid, b->uuid);
}

static void add_saved(struct recovery *r)
{
	const Hv__Backup *stored = r->source->backup;
	size_t at = 0;

	for (size_t i = 0; i < r->backup->n_commands; i++) {
		Hv__VmAdd *add = r->backup->commands[i]->vm_add;
		struct recovered_vm *vm;

		if (!IS_COMMAND(r->backup->commands[i], VM_ADD))
			continue;
		while (!IS_COMMAND(stored->commands[at], VM_ADD)) /* none was dropped yet */
			at++;
		vm = recovery_add_vm(r, add->name, add->uuid);
		vm->saved = stored->commands[at++]->vm_add;
		recovered_define(vm, add, DEFINED_BY_CONFIGURATION);
	}
}

/* A VM of this cluster that the plan has not met. */
static void add_present(struct recovery *r, const struct vm *now)
{
	const bool if_lost = r->cli->options.if_lost;
	struct recovered_vm *vm;

	if (is_listed(r, now->uuid) || vm_is_replica_copy(now) || now->tests_replica ||
	    (!if_lost && (!r->source->is_repeated || r->cli->options.records.count)))
		return;
	vm = recovery_add_vm(r, now->name, now->uuid);
	if (!if_lost)
		vm->action = RECOVER_PRESENT;
	else if (r->source->target)
		recovered_loses(r, vm, "hvcluster vm backup @",
				"the target has neither its definition nor its disks");
	else
		recovered_loses(r, vm, "hvcluster check, or hvcluster vm backup @",
				"no storage has a record of it");
}

void recovery_list_vms(struct recovery *r)
{
	const struct cluster *c = r->now.c;

	r->vms = hv_xcalloc(r->backup->n_commands + r->source->n_vms + r->found.n_vms +
				cluster_vm_count(c) + 1,
			    sizeof(*r->vms));
	add_saved(r);
	recovery_take_records(r);
	recovery_drop_empty_rules(r);
	for (size_t i = 0; i < r->source->n_vms; i++)
		if (!is_listed(r, r->source->vms[i].newest->uuid))
			add_stored(r, &r->source->vms[i]);
	for (size_t i = 0;
	     (r->cli->options.if_lost || !r->source->target) && i < cluster_vm_count(c); i++)
		add_present(r, cluster_vm_at(c, i));
	qsort(r->vms, r->n_vms, sizeof(*r->vms), by_name);
}

/* ---- its firewall */

/* A point that is newer than the configuration adds its groups and guards. What it lacks is kept. */
static void take_firewall(struct recovery *r, struct recovered_vm *vm)
{
	const Hv__BackupSource *point = vm->stored->contents->source;
	_cleanup_name_list_ struct name_list selecting =
	    restore_selecting_groups(r->backup, vm->add);

	for (size_t i = 0; i < point->n_attribute_keys && i < point->n_attribute_values; i++) {
		const char *key = point->attribute_keys[i], *value = point->attribute_values[i],
			   *help;
		_cleanup_name_list_ struct name_list groups = {0};

		if (!attribute_is_firewall(key) || !*value)
			continue;
		if (vm_attribute_check(key, value, &help) != HV_OK)
			restore_name_group(vm->add, FIREWALL_UNKNOWN);
		else if (strcmp(key, "firewall") != 0)
			restore_set_attribute(vm->add, key, value);
		else
			groups = name_list_read(value);
		for (size_t k = 0; k < groups.count; k++)
			if (!name_list_has(&selecting, groups.at[k]))
				restore_name_group(vm->add, groups.at[k]);
	}
}

/* ---- did it run? */

/* The later of the configuration and the point counts. Earlier releases have noted less in both. */
static void read_start(struct recovery *r, struct recovered_vm *vm, const char **ret_site)
{
	const Hv__BackupPoint *p = vm->stored ? vm->stored->point : NULL;
	const char *noted = stored_fact(vm->stored, POINT_STARTED);
	const Hv__Backup *b = r->source->backup;
	const char *name = vm->saved ? vm->saved->name : "";
	bool is_later = p && point_wall_ms(p) > b->wall_ms, is_known = false;

	vm->ran = texts_have(b->started_replicated, b->n_started_replicated, name);
	for (size_t i = 0; i < b->n_commands; i++) {
		const Hv__Command *cmd = b->commands[i];

		is_known |= IS_COMMAND(cmd, VM_ADD) && strcmp(cmd->vm_add->uuid, vm->uuid) == 0;
		vm->ran |= IS_COMMAND(cmd, VM_START) && strcmp(cmd->vm_start->name, name) == 0;
		if (!*name || !IS_COMMAND(cmd, REPLICA_ADD) ||
		    strcmp(cmd->replica_add->vm, name) != 0)
			continue;
		is_known &= b->level >= gate_level(GATE_RECOVERY);
		if (!cmd->replica_add->to_host)
			*ret_site = cmd->replica_add->site;
	}
	if (noted && (is_later || !is_known))
		vm->ran = strcmp(noted, "on") == 0;
	else if (p && !is_known)
		vm->ran |= strcmp(p->consistency, "stopped") != 0;
	if (!*ret_site && (is_later || !is_known))
		*ret_site = stored_fact(vm->stored, POINT_SITE);
	vm->ran &= !vm->is_template;
}

static void read_record(struct recovery *r, struct recovered_vm *vm, const char **ret_site)
{
	const Hv__VmRecord *record = vm->record->found->record;
	const char *host = json_string_value(json_object_get(r->hosts, record->vm->disk_host));

	vm->ran = record->vm->started && record->role == RECORD_ROLE(VM) && !vm->is_template;
	*ret_site = record->ties && hv_name_valid(record->ties->replica_site)
			? record->ties->replica_site
			: NULL;
	if (host && *host)
		vm->former_host = host;
}

/* A configuration lacks the VMs that were handed over. */
static void read_last_configuration(struct recovery *r, struct recovered_vm *vm,
				    const char **ret_site)
{
	const Hv__BackupPoint *p = vm->stored ? vm->stored->point : NULL;
	const Hv__Backup *b = r->source->last;
	const char *name = NULL;

	for (size_t i = 0; i < b->n_commands; i++) {
		const Hv__Command *cmd = b->commands[i];

		if (IS_COMMAND(cmd, VM_ADD) && strcmp(cmd->vm_add->uuid, vm->uuid) == 0)
			name = cmd->vm_add->name;
		if (name && IS_COMMAND(cmd, REPLICA_ADD) && !cmd->replica_add->to_host &&
		    strcmp(cmd->replica_add->vm, name) == 0)
			*ret_site = cmd->replica_add->site;
	}
	if (!name && !(p && point_wall_ms(p) > b->wall_ms))
		recovered_hold(r, vm, NULL, "it was later removed, or handed over to another site");
}

static void hold_if_elsewhere(struct recovery *r, struct recovered_vm *vm, const char *site)
{
	const Hv__BackupPoint *newest = stored_latest(r->source, vm->uuid);
	_cleanup_free_ char *command =
	    site ? hv_xasprintf("hvcluster vm start @, or recover with --off %s,%s",
				r->backup->cluster, site)
		 : NULL;

	/* The word for the lost cluster is not that for a site of the same name. */
	if (site && (!restore_is_said_off(r->cli, site) || strcmp(site, r->backup->cluster) == 0))
		recovered_hold(r, vm, command, "site %s may have taken it over", site);
	if (vm->definition == DEFINED_BY_RECORD && !vm->saved &&
	    !(vm->stored && vm->stored->point) && !r->cli->options.start_found &&
	    !r->cli->options.if_lost)
		recovered_hold(r, vm, "hvcluster vm start @, or recover with --start-found",
			       "only its record knows it, and it may run at another site");
	if (newest && strcmp(newest->writer, r->source->writer) != 0 &&
	    point_wall_ms(newest) > r->backup->wall_ms)
		recovered_hold(r, vm, NULL,
			       "another cluster, called %s, has backed it up since, and may run it",
			       newest->cluster);
	if (!*r->source->configuration && !vm->record)
		recovered_hold(r, vm, NULL,
			       "without a configuration it is not known whether it was removed");
}

void recovered_read(struct recovery *r, struct recovered_vm *vm)
{
	const struct vm *now = cluster_vm(r->now.c, vm->uuid);
	uint64_t largest = largest_node_mib(r->now.c);
	const char *site = NULL;

	if (vm->stored)
		stored_read_vm(r->cli, r->source, vm->stored);
	if (vm->stored && vm->stored->contents && vm->definition != DEFINED_BY_RECORD &&
	    (vm->is_late || point_wall_ms(vm->stored->point) > r->backup->wall_ms))
		take_firewall(r, vm);
	for (size_t i = 0; i < r->backup->n_disk_hosts; i++)
		if (strcmp(r->backup->disk_hosts[i]->key, vm->uuid) == 0)
			vm->former_host = r->backup->disk_hosts[i]->value;
	(vm->definition == DEFINED_BY_RECORD ? read_record : read_start)(r, vm, &site);
	if (now && !r->cli->options.if_lost && now->intent == INTENT_STARTED &&
	    now->state == VM_FAILED)
		recovered_hold(r, vm, "hvcluster vm explain @", "its start has failed");
	else if (now && !r->cli->options.if_lost &&
		 (now->downtime.number || now->node || now->intent == INTENT_STARTED ||
		  now->is_template))
		vm->ran = false;
	if (now)
		vm->host =
		    now->node ? node_name(r->now.c, now->node) : local_host_name(r->now.c, now);
	if (!now && largest && vm->add->mem_mib > largest)
		recovered_skip(r, vm, "'hvcluster join' on a larger host, then " AGAIN,
			       "needs %llu MiB, and the largest host has %llu MiB",
			       (unsigned long long)vm->add->mem_mib, (unsigned long long)largest);
	if (r->source->last)
		read_last_configuration(r, vm, &site);
	hold_if_elsewhere(r, vm, site);
}
