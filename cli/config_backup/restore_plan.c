/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/config_backup/restore_plan.h"

#include "cli/config_backup/restore_order.h"
#include "cli/config_backup/restore_planner.h"
#include "proto/message.h"
#include "resource/controller/admission.h"
#include "resource/state/alert.h"
#include "resource/state/device.h"
#include "proto/proxy.h"
#include "resource/state/boot_certificate.h"
#include "resource/state/disk_array.h"
#include "resource/state/level.h"
#include "resource/state/network.h"
#include "resource/state/migration_link.h"

/* ---- settings and fencing */

static void plan_setting(struct planner *p, Hv__Command *cmd)
{
	const Hv__SettingSet *set = cmd->setting_set;
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("setting %s", set->key));
	const struct node *lacks = migration_setting_refuser(p->c, set->key, set->value);

	if (lacks && !cluster_setting_is_set(p->c, set->key))
		decide(step, RESTORE_SKIP, "%s has no address in %s", lacks->name, set->value);
	else if (!cluster_setting_is_set(p->c, set->key))
		decide(step, RESTORE_ADD, "%s", set->value);
	else if (strcmp(cluster_setting(p->c, set->key), set->value) != 0)
		decide(step, RESTORE_KEEP, "is %s, and %s in the backup",
		       cluster_setting(p->c, set->key), set->value);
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

/* ---- zones */

static void plan_zone(struct planner *p, Hv__Command *cmd)
{
	const Hv__ZoneSet *set = cmd->zone_set;
	struct restore_step *step =
	    step_new(p, cmd, hv_xasprintf("zone of %s", set->witness ? "the witness" : set->node));
	const struct node *n = set->witness ? NULL : need_node(p, step, set->node);
	const char *now = n ? n->zone : cluster_host_list(p->c)->device_zone;

	if (!n && !set->witness)
		return;
	if (now && strcmp(now, set->zone) != 0)
		decide(step, RESTORE_KEEP, "is %s, and %s in the backup", now, set->zone);
	else if (!now && (n || cluster_host_list(p->c)->device))
		decide(step, RESTORE_ADD, "%s", set->zone);
	else if (!now)
		decide(step, RESTORE_SKIP,
		       "once there is a witness: hvcluster quorum device set --zone %s", set->zone);
}

/* Do the restored zones leave a quorum? A backup does not bring the witness back. */
static bool zones_are_whole(const struct planner *p)
{
	size_t hosts = cluster_node_count(p->c), largest = 0;

	for (const struct restore_step *s = p->plan->steps; s < p->plan->steps + p->plan->n_steps;
	     s++) {
		size_t size = 0;

		if (s->command->body_case != HV__COMMAND__BODY_ZONE_SET)
			continue;
		if (s->action == RESTORE_SKIP)
			return false;
		for (const struct restore_step *o = p->plan->steps; o <= s; o++)
			size += o->command->body_case == HV__COMMAND__BODY_ZONE_SET &&
				strcmp(o->command->zone_set->zone, s->command->zone_set->zone) == 0;
		largest = size > largest ? size : largest;
	}
	return largest && 2 * largest < hosts + (cluster_host_list(p->c)->device || hosts == 2);
}

/* Last, or these settings would refuse what the cluster had before they were set. */
static void plan_survive(struct planner *p)
{
	for (size_t i = 0; i < p->backup->n_commands; i++) {
		Hv__Command *cmd = p->backup->commands[i];

		if (!admission_is_setting(cmd))
			continue;
		if (admission_asks_for_zones(cmd->setting_set) &&
		    !cluster_setting_is_set(p->c, "survive_zone") && !zones_are_whole(p))
			decide(step_new(p, cmd, hv_xstrdup("setting survive_zone")), RESTORE_SKIP,
			       "once the zones and the witness are back: hvcluster settings set "
			       "survive=zone");
		else
			plan_setting(p, cmd);
	}
}

/* ---- storages */

static void plan_array(struct planner *p, Hv__Command *cmd)
{
	const Hv__ArrayAdd *add = cmd->array_add;
	const struct disk_array *named = cluster_array(p->c, add->name);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("array %s", add->name));
	_cleanup_free_ char *portals = names_joined(add->portals, add->n_portals);

	for (size_t i = 0; !named && i < cluster_array_count(p->c); i++) {
		const struct disk_array *other = cluster_array_at(p->c, i);

		for (size_t k = 0; k < add->n_portals; k++)
			if (texts_have(other->portals, other->n_portals, add->portals[k])) {
				decide(step, RESTORE_KEEP, "is called %s now", other->name);
				return;
			}
	}
	if (named)
		compare(step, backup_array(named));
	else
		decide(step, RESTORE_ADD, "iSCSI at %s", portals);
}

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
	step->partial = kept < add->n_hosts;
	add->n_hosts = kept;
}

/* ---- named devices and networks */

/* Each host compares the model, so other hardware only raises a condition. */
static void plan_named_device(struct planner *p, Hv__Command *cmd)
{
	const Hv__DeviceAdd *add = cmd->device_add;
	const struct named_device *named = cluster_device(p->c, add->name);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("device %s", add->name));

	if (named)
		compare(step, backup_named_device(named));
	else
		decide(step, RESTORE_ADD, "model %s", add->model);
}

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
	else if (add->is_private)
		decide(step, RESTORE_ADD, "private");
	else if (add->vlan)
		decide(step, RESTORE_ADD, "VLAN %u", add->vlan);
	else
		decide(step, RESTORE_ADD, "bridge %s", add->bridge);
}

/* ---- receivers of alerts */

static void plan_receiver(struct planner *p, Hv__Command *cmd)
{
	const Hv__AlertAdd *add = cmd->alert_add;
	Hv__Command *present = backup_receiver(p->c, add->name);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("alert receiver %s", add->name));

	if (present)
		compare(step, present);
	else if (cluster_alert_program(p->c, add->name))
		decide(step, RESTORE_SKIP, "an alert program has this name now");
	else
		decide(step, RESTORE_ADD, "%s through %s", add->kind, add->server);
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
	const struct backup_target *there = target_at(p->c, saved);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("backup target %s", saved->name));

	if (named && !there && named->as_of_s && !saved->as_of_s) {
		decide(step, RESTORE_SKIP,
		       "a read-only target has its name: remove that when all is recovered, and "
		       "restore again");
		return;
	}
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

/* The saved proxy may be lost with its site, and must not cut off a bucket that works without it. */
static void plan_proxy(struct planner *p, Hv__Command *cmd)
{
	const Hv__Proxy *saved = cmd->proxy_set->proxy;
	struct restore_step *step = step_new(p, cmd, hv_xstrdup("proxy"));
	Hv__Command *present = backup_proxy(p->c);

	if (present) {
		compare(step, present);
		return;
	}
	decide(step, RESTORE_ADD, "%s", saved->url);
	for (size_t i = 0; i < cluster_backup_target_count(p->c); i++)
		if (proxy_takes_location(saved, cluster_backup_target_at(p->c, i)->location))
			decide(step, RESTORE_KEEP,
			       "%s is not set, because target %s works without it; see 'hvcluster "
			       "help proxy set'",
			       saved->url, cluster_backup_target_at(p->c, i)->name);
}

static void plan_boot_certificate(struct planner *p, Hv__Command *cmd)
{
	const Hv__BootCertificate *saved = cmd->boot_certificate_add->certificates[0];
	const struct boot_certificate *present = cluster_boot_certificate(p->c, saved->name);
	struct restore_step *step = step_new(p, cmd, hv_xasprintf("certificate %s", saved->name));

	if (!present)
		decide(step, RESTORE_ADD, "for Secure Boot");
	else if (!boot_certificate_is(present, saved))
		decide(step, RESTORE_KEEP, "exists, and differs from the backup");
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

/* True: all of them are restored, or in the cluster. */
static bool keep_known_vms(struct planner *p, char **names, size_t *count)
{
	size_t kept = 0, all = *count;

	for (size_t i = 0; i < all; i++) {
		if (json_object_get(p->restored, names[i]) || cluster_vm_by_name(p->c, names[i]))
			names[kept++] = names[i];
		else
			free(names[i]);
	}
	*count = kept;
	return kept == all;
}

static void plan_missing_job(struct planner *p, struct restore_step *step)
{
	Hv__BackupJobAdd *job = step->command->backup_job_add;
	const char *target = json_string_value(json_object_get(p->targets, job->target));
	const char *second = json_string_value(json_object_get(p->targets, job->copy_to));
	bool whole;

	if (!target || (*job->copy_to && !second)) {
		decide(step, RESTORE_SKIP, "its target is not restored");
		return;
	}
	message_set(&job->target, target);
	message_set(&job->copy_to, second ? second : "");
	keep_known_vms(p, job->excluded_vms, &job->n_excluded_vms);
	whole = keep_known_vms(p, job->vms, &job->n_vms);
	decide(step, RESTORE_ADD, "%s%s%s", job->schedule, job->paused ? ", paused" : "",
	       whole ? "" : ", without the VMs that are not restored");
	step->partial = !whole;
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

static void planner_done(struct planner *p)
{
	json_decref(p->restored);
	json_decref(p->refilled);
	json_decref(p->lacks_rule);
	json_decref(p->targets);
	json_decref(p->doubts);
}

void restore_plan_init(struct restore_plan *ret, Hv__Backup *b, const struct cluster *c,
		       const struct restore_options *options)
{
	struct planner p = {.plan = ret,
			    .backup = b,
			    .c = c,
			    .options = options,
			    .restored = json_object(),
			    .refilled = json_object(),
			    .lacks_rule = json_object(),
			    .targets = json_object(),
			    .doubts = json_object()};
	_cleanup_free_ Hv__Command **in_order = restore_order(b);
	bool all = options->n_vms == 0;

	*ret = (struct restore_plan){.steps = hv_xcalloc(b->n_commands + 1, sizeof(*ret->steps))};
	for (size_t i = 0; i < b->n_commands; i++) {
		Hv__Command *cmd = in_order[i];
		Hv__Command__BodyCase kind = cmd->body_case;

		if (admission_is_setting(cmd))
			continue;
		if (kind == HV__COMMAND__BODY_ZONE_SET && all)
			plan_zone(&p, cmd);
		else if (kind == HV__COMMAND__BODY_SETTING_SET && all)
			plan_setting(&p, cmd);
		else if (kind == HV__COMMAND__BODY_FENCE_LEVEL && all)
			plan_level(&p, cmd);
		else if (kind == HV__COMMAND__BODY_FENCE_ADD && all)
			plan_device(&p, cmd);
		else if (kind == HV__COMMAND__BODY_PROXY_SET && all)
			plan_proxy(&p, cmd);
		else if (kind == HV__COMMAND__BODY_ARRAY_ADD && all)
			plan_array(&p, cmd);
		else if (kind == HV__COMMAND__BODY_STORAGE_ADD && all)
			plan_storage(&p, cmd);
		else if (kind == HV__COMMAND__BODY_NETWORK_ADD && all)
			plan_network(&p, cmd);
		else if (kind == HV__COMMAND__BODY_DEVICE_ADD && all)
			plan_named_device(&p, cmd);
		else if (kind == HV__COMMAND__BODY_ALERT_ADD && all)
			plan_receiver(&p, cmd);
		else if (kind == HV__COMMAND__BODY_BOOT_CERTIFICATE_ADD && all)
			plan_boot_certificate(&p, cmd);
		else if (kind == HV__COMMAND__BODY_FIREWALL_SET && all)
			restore_plan_group(&p, cmd);
		else if (kind == HV__COMMAND__BODY_VM_ADD && is_selected(&p, cmd->vm_add->name))
			restore_plan_vm(&p, cmd);
		else if (kind == HV__COMMAND__BODY_RULE_ADD)
			restore_plan_rule(&p, cmd);
		else if (kind == HV__COMMAND__BODY_BACKUP_TARGET_ADD && all)
			plan_target(&p, cmd);
		else if (kind == HV__COMMAND__BODY_VM_TASK)
			restore_plan_fill(&p, cmd);
		else if (kind == HV__COMMAND__BODY_BACKUP_JOB_ADD)
			plan_job(&p, cmd);
		else if (kind == HV__COMMAND__BODY_REPLICA_ADD && *cmd->replica_add->tag && all)
			restore_plan_replicated_tag(&p, cmd);
		else if (kind == HV__COMMAND__BODY_REPLICA_ADD &&
			 is_selected(&p, cmd->replica_add->vm))
			restore_plan_replica(&p, cmd);
		else if (kind == HV__COMMAND__BODY_VM_START && options->start)
			restore_plan_start(&p, cmd);
		else
			restore_plan_rights(&p, cmd);
	}
	if (all)
		plan_survive(&p);
	planner_done(&p);
}

void restore_plan_done(struct restore_plan *plan)
{
	for (size_t i = 0; i < plan->n_steps; i++) {
		free(plan->steps[i].object);
		free(plan->steps[i].remark);
		free(plan->steps[i].closed);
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
