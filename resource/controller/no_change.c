/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/no_change.h"

#include "resource/controller/fence/power_on.h"
#include "resource/state/backup.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/device.h"
#include "resource/state/network.h"
#include "resource/state/state_fields.h"
#include "resource/state/storage.h"

/* ---- Settings of objects. Their running state is left out, because a command may reset it. */

static uint64_t hash_of(const struct record *type, const void *item)
{
	return item ? record_hash(1, type, item) : 0;
}

static uint64_t rule_settings(const struct rule *rule)
{
	struct rule r;

	if (!rule)
		return 0;
	r = *rule;
	r.first_boot_us = 0;
	return hash_of(&record_rule, &r);
}

static uint64_t storage_settings(const struct storage *storage)
{
	struct storage s;

	if (!storage || storage->automatic)
		return 0;
	s = *storage;
	s.n_sights = s.n_former_sources = 0;
	s.marker = s.look_us = 0;
	s.nearly_full = false;
	return hash_of(&record_storage, &s);
}

static uint64_t job_settings(const struct cluster *c, const char *name)
{
	const struct backup_job *job = cluster_backup_job(c, name);
	uint64_t hash = hash_of(&record_backup_job, job);

	for (size_t i = 0; job && i < cluster_vm_count(c); i++) {
		const struct vm_backup *b = &cluster_vm_at(c, i)->backup;

		hash = record_mix(hash, (b->named & backup_job_bit(job)) != 0);
		hash = record_mix(hash, (b->excluded & backup_job_bit(job)) != 0);
	}
	return hash;
}

/* A sum, because `fence set` changes their order. */
static uint64_t options_hash(const struct option *options, size_t n)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += hash_of(&record_option, &options[i]);
	return sum;
}

static uint64_t device_settings(const struct node *n, const char *name)
{
	for (size_t i = 0; n && i < n->n_devices; i++) {
		const struct fence_device *d = n->devices[i];
		const uint64_t values[] = {d->level,
					   d->timeout_s,
					   d->delay_s,
					   d->delay_random_s,
					   d->waited,
					   d->unfence,
					   n->seen_levels,
					   options_hash(d->options, d->n_options),
					   options_hash(d->secrets, d->n_secrets)};

		if (strcmp(d->name, name) == 0)
			return record_hash_bytes(record_hash_bytes(1, values, sizeof(values)),
						 d->agent, strlen(d->agent));
	}
	return 0;
}

uint64_t command_object_hash(const struct cluster *c, const Hv__Command *cmd)
{
	switch ((int)cmd->body_case) {
	case HV__COMMAND__BODY_RULE_ADD:
		return rule_settings(cluster_rule_by_name(c, cmd->rule_add->name));
	case HV__COMMAND__BODY_STORAGE_ADD:
		return storage_settings(cluster_storage_by_place(c, cmd->storage_add->place));
	case HV__COMMAND__BODY_ALERT_ADD:
		return hash_of(&record_alert_receiver,
			       cluster_alert_receiver(c, cmd->alert_add->name));
	case HV__COMMAND__BODY_API_SET:
	case HV__COMMAND__BODY_ACCESS_PROVIDER_SET:
	case HV__COMMAND__BODY_ACCESS_DIRECTORY_SET:
	case HV__COMMAND__BODY_ACCESS_USER_SET:
	case HV__COMMAND__BODY_ACCESS_FACTOR_SET:
		return hash_of(&record_api, &c->api);
	case HV__COMMAND__BODY_PROXY_SET:
		return hash_of(&record_http_proxy, c->proxy.url ? &c->proxy : NULL);
	case HV__COMMAND__BODY_PROJECT_SET:
		return hash_of(&record_project, cluster_project(c, cmd->project_set->name));
	case HV__COMMAND__BODY_DEVICE_ADD:
		return hash_of(&record_named_device, cluster_device(c, cmd->device_add->name));
	case HV__COMMAND__BODY_NETWORK_ADD:
		return hash_of(&record_network, cluster_network(c, cmd->network_add->name));
	case HV__COMMAND__BODY_BACKUP_JOB_ADD:
		return job_settings(c, cmd->backup_job_add->name);
	case HV__COMMAND__BODY_BACKUP_JOB_SET:
		return cmd->backup_job_set->job ? job_settings(c, cmd->backup_job_set->job->name)
						: 0;
	case HV__COMMAND__BODY_BACKUP_TARGET_ADD: {
		const Hv__BackupTarget *t = cmd->backup_target_add->target;

		return t ? hash_of(&record_backup_target, cluster_backup_target(c, t->name)) : 0;
	}
	case HV__COMMAND__BODY_FENCE_ADD:
		return device_settings(cluster_node_by_name(c, cmd->fence_add->node),
				       cmd->fence_add->device);
	default:
		return 0;
	}
}

/* ---- the verdict */

static bool journal_shows_change(const struct cluster *c, uint64_t first_line)
{
	for (uint64_t id = first_line; id < c->journal_next; id++) {
		const struct journal_line *l = cluster_journal(c, id);

		if (!l || strcmp(l->from, l->to) != 0)
			return true;
	}
	return false;
}

static bool rests_in(const struct cluster *c, const char *name, enum vm_state state)
{
	const struct vm *vm = cluster_vm_by_name(c, name);

	return vm && vm->state == state && !vm->op && !(vm->task && state == VM_STOPPED);
}

bool command_made_no_change(const struct cluster *c, const Hv__Command *cmd, uint64_t first_line,
			    uint64_t former_hash)
{
	if (former_hash)
		return command_object_hash(c, cmd) == former_hash;
	if (journal_shows_change(c, first_line))
		return false;
	switch ((int)cmd->body_case) {
	case HV__COMMAND__BODY_VM_START:
		return rests_in(c, cmd->vm_start->name, VM_RUNNING);
	case HV__COMMAND__BODY_VM_RESUME:
		return rests_in(c, cmd->vm_resume->name, VM_RUNNING);
	case HV__COMMAND__BODY_VM_STOP:
		return rests_in(c, cmd->vm_stop->name, VM_STOPPED);
	case HV__COMMAND__BODY_VM_SAVE:
		return rests_in(c, cmd->vm_save->name, VM_STOPPED);
	case HV__COMMAND__BODY_VM_PAUSE:
		return rests_in(c, cmd->vm_pause->name, VM_PAUSED);
	case HV__COMMAND__BODY_NODE_POWER_ON:
		return power_on_is_needless(cluster_node_by_name(c, cmd->node_power_on->node));
	case HV__COMMAND__BODY_VM_SET:
	case HV__COMMAND__BODY_PROJECT_ASSIGN:
	case HV__COMMAND__BODY_FIREWALL_SET:
	case HV__COMMAND__BODY_NIC_GUARD:
	case HV__COMMAND__BODY_GRANT_SET:
	case HV__COMMAND__BODY_BOOT_CERTIFICATE_ADD:
	case HV__COMMAND__BODY_VM_LOCK:
	case HV__COMMAND__BODY_SETTING_SET:
	case HV__COMMAND__BODY_ZONE_SET:
	case HV__COMMAND__BODY_NODE_DRAIN:
	case HV__COMMAND__BODY_FAILOVER_ACKNOWLEDGE:
	case HV__COMMAND__BODY_NODE_RESUME:
	case HV__COMMAND__BODY_ARM:
		return true;
	default:
		return false;
	}
}
