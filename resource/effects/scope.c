/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Spares the commonest commands their trial, which costs a copy of the state. A topic is left out only
 * where the command cannot reach it; in doubt it stays.
 */
#include "resource/controller/fence/arm.h"
#include "resource/controller/vm/tagging.h"
#include "resource/effects/comparison.h"
#include "resource/placement/rule.h"
#include "resource/state/firewall.h"

#define IS(BODY) (cmd->body_case == HV__COMMAND__BODY_##BODY)

/* No VM waits for room or for a better host, so room that is freed or taken moves none. */
static bool is_calm(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->admin == NODE_DRAINING || c->nodes[i]->n_bad_storage)
			return false;
	return c->tuning.sticky && !c->uneasy.count && !c->blocked.count && !c->away.count;
}

static bool has_host_for(const struct cluster *c, const struct vm *vm)
{
	struct placement_line lines[HV_MAX_NODES];
	size_t count = brain_explain_placement(c, vm, lines, ARRAY_SIZE(lines));

	for (size_t i = 0; i < count; i++)
		if (lines[i].chosen)
			return true;
	return false;
}

static bool has_tag_rules(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_rules; i++)
		if (c->rules[i]->tags)
			return true;
	return false;
}

static uint32_t topics_of_attributes(const struct cluster *c, const Hv__VmSet *set)
{
	uint32_t topics = 0;

	for (size_t i = 0; i < set->n_attributes; i++) {
		const char *key = set->attributes[i]->key;

		if (attribute_is_tags(key))
			topics |= TOPIC(BACKUPS) | TOPIC(FIREWALL) |
				  (tags_concern_rules(c, set) ? TOPIC(RULES) | TOPIC(VMS) : 0);
		else if (attribute_is_firewall(key))
			topics |= TOPIC(FIREWALL) | TOPIC(VMS);
		else if (!attribute_is_label(key))
			topics |= TOPIC(VMS);
	}
	return topics;
}

/* Does a command about a VM leave all others alone, and do to its own just what it says? */
static bool stays_with_vm(const struct cluster *c, const Hv__Command *cmd, const struct vm *vm)
{
	if (IS(VM_ADD))
		return !cmd->vm_add->started;
	if (!vm || vm->n_rules || IS(VM_TASK) || !is_calm(c))
		return false;
	if (IS(VM_SET))
		return !has_tag_rules(c) && (vm->managed || !vm->node);
	if (IS(VM_START) || IS(VM_OVERLAY))
		return !c->tuning.preemption &&
		       (vm->node ? vm_is_up(vm) : is_armed(c) && has_host_for(c, vm));
	if (IS(VM_MIGRATE))
		return vm->live_migration && !vm->devices;
	return !IS(VM_RESTART);
}

static uint32_t unused_topics(const struct cluster *c, const Hv__Command *cmd)
{
	bool changes_guards = !IS(VM_SET) || topics_of_attributes(c, cmd->vm_set) & TOPIC(VMS);

	return (cluster_backup_target_count(c) ? 0 : TOPIC(BACKUPS)) |
	       (c->n_rules ? 0 : TOPIC(RULES)) |
	       (IS(VM_TASK) && strcmp(cmd->vm_task->kind, "untrash") == 0 ? 0 : TOPIC(TIES)) |
	       (cluster_firewall(c)->n_groups || (changes_guards && !IS(VM_ADD)) ? 0
										 : TOPIC(FIREWALL));
}

uint32_t effects_beyond(const struct cluster *c, const Hv__Command *cmd)
{
	const struct effect_row row = effect_row_of(cmd->body_case);
	const char *name = effect_subject_of(cmd);
	const struct vm *vm = name ? cluster_vm_by_name(c, name) : NULL;
	/* Protection is compared after the command, when the hosts have given their verdicts. */
	uint32_t topics = row.topics & ~TOPIC(PROTECTION) & ~unused_topics(c, cmd);

	for (size_t i = 0; i < N_TOPICS; i++)
		if (!(effect_kinds_of_topic((enum effect_topic)i) & ~row.asked))
			topics &= ~(UINT32_C(1) << i);
	if (IS(BALANCE)) /* it only moves VMs live, and its plans are slow */
		return 0;
	if (IS(VM_SET))
		topics &= topics_of_attributes(c, cmd->vm_set);
	if (IS(FIREWALL_SET) || IS(FIREWALL_REMOVE)) /* no placement reads the groups */
		topics &= ~TOPIC(VMS);
	if (IS(VM_REMOVE) && vm && !vm->n_rules)
		topics &= TOPIC(VMS);
	if (name && stays_with_vm(c, cmd, vm))
		topics &= ~TOPIC(VMS);
	return topics;
}
