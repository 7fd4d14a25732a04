/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * VMs that leave a rule, a project or a replication, or return to them from the trash. A VM that is removed
 * leaves all, unsaid.
 */
#include "resource/controller/vm/ties.h"
#include "resource/effects/comparison.h"
#include "resource/state/cluster_priv.h"

static bool has_rule(const struct vm *vm, const char *name)
{
	for (size_t i = 0; i < vm->n_rules; i++)
		if (strcmp(vm->rules[i]->name, name) == 0)
			return true;
	return false;
}

void compare_rules(struct comparison *cmp)
{
	EACH_KEPT_VM (cmp, was, is)
		for (size_t i = 0; i < was->n_rules; i++)
			if (!has_rule(is, was->rules[i]->name))
				comparison_add(
				    cmp, (struct found_effect){.kind = EFFECT_VM_LEAVES_RULE,
							       .vm = is->name,
							       .object = was->rules[i]->name});
}

void compare_projects(struct comparison *cmp)
{
	EACH_KEPT_VM (cmp, was, is)
		if (was->project && (!is->project || strcmp(was->project, is->project) != 0))
			comparison_add(cmp, (struct found_effect){.kind = EFFECT_VM_LEAVES_PROJECT,
								  .vm = is->name,
								  .object = was->project});
}

/* `r` may be NULL. */
static bool sends_rounds(const struct vm_replica *r)
{
	return r && role_sends(r->role) && !r->removed && !r->settings.paused;
}

static void add_ended(struct comparison *cmp, const struct vm *vm, const char *kind,
		      const char *name, const char *why)
{
	_cleanup_free_ char *place = hv_xasprintf("%s%s", kind, name);

	comparison_add(cmp, (struct found_effect){.kind = EFFECT_VM_LEAVES_REPLICATION,
						  .vm = vm->name,
						  .object = place,
						  .detail = why});
}

static bool has_host_copy(const struct vm *vm)
{
	return vm_copy_host(vm) && !vm->copy->rounds.settings.paused;
}

/* No sender reads a VM that another tool has (backup_host.h). NULL: the command has not given it to one. */
static const char *newly_held(const struct vm *was, const struct vm *is)
{
	if (vm_held_outside(was) || !vm_held_outside(is))
		return NULL;
	return is->lock ? "no sync runs while the VM is locked"
			: "no sync runs while the VM is not managed";
}

void compare_replicas(struct comparison *cmp)
{
	const char *paused = "the replication is paused";

	EACH_KEPT_VM (cmp, was, is) {
		const struct vm_replica *before = vm_replica(was), *after = vm_replica(is);
		const char *held = newly_held(was, is);

		if (sends_rounds(before) && !sends_rounds(after))
			add_ended(cmp, is, "site ", before->site,
				  after && after->settings.paused ? paused : NULL);
		else if (sends_rounds(before) && held)
			add_ended(cmp, is, "site ", before->site, held);
		if (has_host_copy(was) && !has_host_copy(is))
			add_ended(cmp, is, "", node_name(cmp->before, vm_copy_host(was)),
				  vm_copy_host(is) ? paused : NULL);
		else if (has_host_copy(was) && held)
			add_ended(cmp, is, "", node_name(cmp->before, vm_copy_host(was)), held);
	}
}

/* The state does not say why a tie is missing, so the journal is read, back to the VM's arrival. */
static void add_ties(struct comparison *cmp, const struct vm *vm)
{
	const struct cluster *c = cmp->after;

	for (uint64_t id = cluster_journal_next(c); id-- > cluster_journal_first(c);) {
		const struct journal_line *line = cluster_journal(c, id);
		bool is_back = strcmp(line->to, TIE_BACK) == 0;

		if (strcmp(line->uuid, vm->uuid) != 0)
			continue;
		if (strcmp(line->from, "new") == 0)
			return;
		if (is_back || strcmp(line->to, TIE_LOST) == 0)
			comparison_add(
			    cmp, (struct found_effect){.kind = is_back ? EFFECT_VM_REJOINS
								       : EFFECT_VM_STAYS_OUT,
						       .vm = vm->name,
						       .object = line->from,
						       .detail = is_back ? NULL : line->cause});
	}
}

void compare_ties(struct comparison *cmp)
{
	for (size_t i = 0; i < cmp->trial->n_accepted; i++) {
		const Hv__Command *cmd = cmp->trial->accepted[i];
		const Hv__VmAdd *add =
		    cmd->body_case == HV__COMMAND__BODY_VM_TASK ? cmd->vm_task->create : NULL;

		if (add && cluster_vm(cmp->after, add->uuid))
			add_ties(cmp, cluster_vm(cmp->after, add->uuid));
	}
}
