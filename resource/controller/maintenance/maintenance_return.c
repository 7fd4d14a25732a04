/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/maintenance_return.h"

#include "resource/controller/moves.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/fitness.h"
#include "resource/placement/followers.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"

static bool is_up(const struct vm *vm)
{
	return vm->state == VM_RUNNING || vm->state == VM_PAUSED;
}

static bool is_free(struct cluster *c, const struct vm *vm)
{
	return moves_free(c, vm) &&
	       node_get(c, vm->node)->migrations_running < c->tuning.migrate_parallel;
}

/* One of its group that is called there, too, and can move live. */
static bool is_led_home(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->group->n_vms; i++) {
		const struct vm *m = vm->group->vms[i];

		if (m->live_migration && m->home == vm->home && home_calls(c, m))
			return true;
	}
	return false;
}

/* All of its group are called there, and stop at once: none calls another one back. */
static bool go_as_one(struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->group->n_vms; i++) {
		const struct vm *m = vm->group->vms[i];

		if (placement_counts(m) &&
		    (m->live_migration || m->home != vm->home || m->state != VM_RUNNING ||
		     !is_free(c, m) || rules_tied(m)))
			return false;
	}
	return true;
}

static void go_home(struct cluster *c, struct vm *vm)
{
	struct why why = WHY(RETURNS, .subject = node_name(c, vm->home));

	if (vm->migrate_attempts >= c->tuning.drain_tries ||
	    fitness_bar(c, vm, node_get(c, vm->home), true, NULL) == BAR_VENDOR) {
		vm_set_home(c, vm, 0);
		return;
	}
	if (moves_partner_rests(c, vm))
		return;
	if (moves_in_vain(c, vm) && !go_as_one(c, vm)) {
		if (!is_led_home(c, vm))
			vm_set_home(c, vm, 0);
		return;
	}
	if (placement_fit(c, vm, node_get(c, vm->home), vm->live_migration) == FIT_OK)
		moves_begin(c, vm, vm->home, why);
}

/* More of those that follow it could not be with it there: its start would be placed here again. */
static bool is_lonelier(const struct cluster *c, const struct vm *vm)
{
	return vm->node &&
	       followers_left_behind(c, vm, vm->home) > followers_left_behind(c, vm, vm->node);
}

/* Would its move restart a VM with a named device: itself, one of its group, or a follower? */
static bool moves_a_device(const struct vm *vm)
{
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++)
		if (vm->group->vms[i]->devices && placement_counts(vm->group->vms[i]))
			return true;
	for (size_t i = 0; i < vm->n_rules; i++) {
		const struct rule *r = vm->rules[i];

		if (r->kind == HV__RULE_KIND__RULE_FOLLOW && r->members[1] == vm &&
		    placement_counts(r->members[0]) && moves_a_device(r->members[0]))
			return true;
	}
	return vm->devices != NULL;
}

static void look_at(struct cluster *c, struct vm *vm)
{
	const struct node *home = node_get(c, vm->home);
	bool worse = home && (rules_node_worse(c, vm, vm->home, vm->node) || is_lonelier(c, vm));
	bool arrived = vm->node == vm->home && is_up(vm) && node_takes_vms(home);

	if (!home || arrived || (worse && is_up(vm)) || !c->tuning.maintenance_return ||
	    moves_a_device(vm))
		vm_set_home(c, vm, 0);
	else if (home_calls(c, vm) && is_free(c, vm))
		go_home(c, vm);
}

void maintenance_return_settle(struct cluster *c)
{
	size_t count = c->away.count;
	_cleanup_free_ struct vm **vms = NULL;

	if (!count)
		return;
	vms = hv_xmemdup(c->away.items, count * sizeof(*vms));
	for (size_t i = 0; i < count; i++)
		look_at(c, vms[i]);
}
