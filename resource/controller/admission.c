/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/admission.h"

#include "proto/message.h"
#include "proto/snapshot.pb-c.h"
#include "proto/tags.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/vm/tagging.h"
#include "resource/state/level.h"
#include "resource/state/value.h"
#include "resource/state/zone.h"

#define IS(cmd, body) ((cmd)->body_case == HV__COMMAND__BODY_##body)

bool admission_task_may_grow(const Hv__VmTask *task)
{
	_cleanup_message_ Hv__SnapshotTask *snapshot = NULL;

	if (strcmp(task->kind, "replace") == 0) {
		_cleanup_message_ Hv__VmFiles *files =
		    message_unpack(&hv__vm_files__descriptor, task->data);

		return files && (files->start || files->instant);
	}
	if (strcmp(task->kind, "snapshot") != 0)
		return task->create || strcmp(task->kind, "change") == 0;
	snapshot = message_unpack(&hv__snapshot_task__descriptor, task->data);
	return snapshot && snapshot->action == HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT;
}

static bool sets_needs(const Hv__VmSet *set)
{
	for (size_t i = 0; i < set->n_attributes; i++)
		if (tags_have("devices,memory_floor", set->attributes[i]->key))
			return true;
	return false;
}

static bool joins_rule(const struct cluster *c, const Hv__VmSet *set)
{
	const struct vm *vm = cluster_vm_by_name(c, set->name);
	_cleanup_free_ char *tags =
	    vm ? tags_after_all(vm->tags, set->attributes, set->n_attributes) : NULL;

	for (size_t i = 0; vm && i < c->n_rules; i++)
		if (tags_have_any(tags, c->rules[i]->tags) &&
		    !tags_have_any(vm->tags, c->rules[i]->tags))
			return true;
	return false;
}

/* A VM that is meant to run already may be one that a failover has left behind. */
static bool is_stopped(const struct vm *vm)
{
	return vm && vm->intent == INTENT_STOPPED;
}

bool admission_is_setting(const Hv__Command *cmd)
{
	return IS(cmd, SETTING_SET) && (strcmp(cmd->setting_set->key, "survive") == 0 ||
					strcmp(cmd->setting_set->key, "survive_zone") == 0);
}

bool admission_asks_for_zones(const Hv__SettingSet *set)
{
	return strcmp(set->key, "survive_zone") == 0 && strcmp(set->value, "on") == 0;
}

bool admission_concerns(const struct cluster *c, const Hv__Command *cmd)
{
	if (admission_is_setting(cmd))
		return admission_asked(cmd->setting_set) > 0;
	if (!c->tuning.survive)
		return false;
	return (IS(cmd, VM_ADD) && cmd->vm_add->started) ||
	       (IS(cmd, VM_START) && is_stopped(cluster_vm_by_name(c, cmd->vm_start->name))) ||
	       (IS(cmd, VM_TASK) && admission_task_may_grow(cmd->vm_task)) ||
	       (IS(cmd, VM_SET) && (sets_needs(cmd->vm_set) || joins_rule(c, cmd->vm_set))) ||
	       IS(cmd, VM_MIGRATE) || IS(cmd, RULE_ADD) || IS(cmd, NODE_REMOVE) ||
	       (IS(cmd, DEVICE_ADD) && cmd->device_add->replaces) ||
	       (IS(cmd, BALANCE_STEP) && cmd->balance_step->n_moves);
}

const char *admission_subject(const Hv__Command *cmd)
{
	if (IS(cmd, VM_TASK))
		return cmd->vm_task->create ? cmd->vm_task->create->name : cmd->vm_task->name;
	return IS(cmd, VM_ADD)	     ? cmd->vm_add->name
	       : IS(cmd, VM_START)   ? cmd->vm_start->name
	       : IS(cmd, VM_SET)     ? cmd->vm_set->name
	       : IS(cmd, VM_MIGRATE) ? cmd->vm_migrate->name
				     : NULL;
}

bool admission_outdated(const struct cluster *c, uint64_t judged_at)
{
	return judged_at && judged_at < c->admitted_index;
}

void admission_note(struct cluster *c)
{
	c->admitted_index = c->index;
}

uint32_t admission_asked(const Hv__SettingSet *set)
{
	int64_t asked = 0;

	if (strcmp(set->key, "survive") != 0)
		return admission_asks_for_zones(set);
	return value_parse(&(struct value_kind){.max = HV_MAX_NODES - 1}, set->value, &asked)
		   ? (uint32_t)asked
		   : 0;
}

struct answer admission_check_setting(const struct cluster *c, const Hv__SettingSet *set)
{
	uint32_t asked = strcmp(set->key, "survive") == 0 ? admission_asked(set) : 0, hosts = 0;

	if (admission_asks_for_zones(set) && !zone_after(c, NULL))
		return answer_no(HV_REFUSED,
				 CMD("hvcluster host set HOST zone=ZONE") ", for each host",
				 "survive=zone needs zones, and the cluster has none");
	for (size_t i = 0; i < c->n_nodes; i++)
		hosts += c->nodes[i]->configured;
	if (!asked || asked < hosts)
		return answer_ok(0);
	return answer_no(HV_REFUSED, "a lower number, or add a host: " CMD("hvcluster token"),
			 "survive=%u needs more than %u host%s, and the cluster has %u", asked,
			 asked, asked == 1 ? "" : "s", hosts);
}

bool admission_applies(const struct cluster *c, const Hv__Command *cmd)
{
	return gate_open(c, GATE_SURVIVE) && admission_concerns(c, cmd);
}
