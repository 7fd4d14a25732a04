/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VMs that stop, restart, move or start, and those that cannot. */
#include "resource/effects/comparison.h"
#include "resource/forecast/remedy.h"
#include "resource/placement/rule.h"

static void add(struct comparison *cmp, enum effect_kind kind, const struct vm *vm,
		const char *host, const char *detail)
{
	comparison_add(cmp, (struct found_effect){
				.kind = kind, .vm = vm->name, .object = host, .detail = detail});
}

static void add_down(struct comparison *cmp, enum effect_kind kind, const struct vm *is)
{
	struct what_if_vm down = {0};

	if (is->intent == INTENT_STARTED)
		remedy_down(cmp->after, is, &down);
	add(cmp, kind, is, NULL,
	    down.why	      ? down.why
	    : vm_is_saved(is) ? "its memory is saved"
			      : "");
	free(down.why);
	free(down.remedy);
}

/* NULL: the VM has no cause to leave its host. The caller frees. */
static char *why_stuck(const struct cluster *c, const struct vm *vm)
{
	struct what_if_vm stuck = {0};

	remedy_stuck(c, vm, &stuck);
	free(stuck.remedy);
	return stuck.why;
}

static uint32_t fresh_boots(const struct trial_copy *copy, const struct vm *vm)
{
	const struct trial_work work = trial_work_on(copy, vm->uuid);

	return work.boots > work.saves ? work.boots - work.saves : 0;
}

static const char *why_not_live(const struct vm *was, const struct vm *is)
{
	if (is->node == was->node || is->live_migration)
		return NULL;
	return is->devices ? "a device cannot be migrated live" : "live_migration is off";
}

/* Why the VM does not start on the first host that is tried; NULL: it does. The caller frees. */
static char *first_failure(const struct comparison *cmp, const struct vm *is)
{
	const hv_node_id node = trial_work_on(&cmp->trial->with, is->uuid).failed_on;
	const char *why = node ? rehearsal_start_obstacle(&cmp->trial->with.r, is, node) : NULL;

	return why ? hv_xasprintf("its start fails on %s, where %s", node_name(cmp->after, node),
				  why)
		   : NULL;
}

static void compare_running(struct comparison *cmp, const struct vm *was, const struct vm *is)
{
	const char *host = node_name(cmp->after, is->node);
	_cleanup_free_ char *stuck = why_stuck(cmp->after, is);
	_cleanup_free_ char *stuck_before = stuck ? why_stuck(cmp->before, was) : NULL;
	_cleanup_free_ char *failure = first_failure(cmp, is);

	if (fresh_boots(&cmp->trial->with, is) > fresh_boots(&cmp->trial->without, was))
		add(cmp, EFFECT_VM_RESTARTS, is, host, failure ? failure : why_not_live(was, is));
	else if (is->node != was->node)
		add(cmp, EFFECT_VM_MOVES, is, host, NULL);
	if (stuck && !stuck_before)
		add(cmp, EFFECT_VM_STUCK, is, host, stuck);
}

static bool is_started_by_command(const struct trial *t, const struct vm *vm)
{
	for (size_t i = 0; i < t->n_accepted; i++)
		if (t->accepted[i]->body_case == HV__COMMAND__BODY_VM_START &&
		    strcmp(t->accepted[i]->vm_start->name, vm->name) == 0)
			return true;
	return false;
}

/* `was` is NULL for a new VM. */
static void compare_vm(struct comparison *cmp, const struct vm *was, const struct vm *is)
{
	bool ran = was && vm_is_up(was), wanted = was && was->intent == INTENT_STARTED;
	_cleanup_free_ char *failure = first_failure(cmp, is);

	if (ran && vm_is_up(is))
		compare_running(cmp, was, is);
	else if (ran)
		add_down(cmp, EFFECT_VM_STOPS, is);
	else if (trial_adopts(cmp->trial, is))
		add(cmp, EFFECT_VM_ADOPTED, is, node_name(cmp->after, is->node), NULL);
	else if (vm_is_up(is))
		add(cmp, EFFECT_VM_STARTS, is, node_name(cmp->after, is->node), failure);
	else if (is->intent == INTENT_STARTED && (!wanted || is_started_by_command(cmp->trial, is)))
		add_down(cmp, EFFECT_VM_CANNOT_START, is);
}

void compare_vms(struct comparison *cmp)
{
	for (size_t i = 0; i < cluster_vm_count(cmp->after); i++) {
		const struct vm *is = cluster_vm_at(cmp->after, i);

		compare_vm(cmp, cluster_vm(cmp->before, is->uuid), is);
	}
	for (size_t i = 0; i < cluster_vm_count(cmp->before); i++) {
		const struct vm *was = cluster_vm_at(cmp->before, i);

		if (cluster_vm(cmp->after, was->uuid))
			continue;
		if (vm_is_up(was) && was->managed)
			add(cmp, EFFECT_VM_STOPS, was, NULL, NULL);
		add(cmp, EFFECT_VM_REMOVED, was, NULL, NULL);
	}
}
