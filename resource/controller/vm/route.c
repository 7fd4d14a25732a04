/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/route.h"

#include "resource/state/journal.h"
#include "resource/state/level.h"

#define CAUSE_MAX (HV_TEXT_MAX - 2 * HV_NAME_MAX - 16) /* leaves room for both names */

void route_plan(struct cluster *c, struct vm *vm, hv_node_id target)
{
	if (gate_open(c, GATE_ROUTES))
		vm->route_target = target;
}

static bool is_settled(enum vm_state s)
{
	return s == VM_RUNNING || s == VM_PAUSED;
}

static void follow(struct vm *vm, enum vm_state to)
{
	if (is_settled(vm->state))
		vm->route_source = journal_vm_node(vm);
	if (to == VM_STOPPED)
		vm->route_source = 0;
	if (vm->target)
		vm->route_target = vm->target;
	else if (to == VM_RECOVERING || to == VM_FROZEN)
		vm->route_target = 0;
	else if (to == VM_STARTING || (vm->node && vm->node != vm->route_source))
		vm->route_target = vm->node;
}

void route_journal(struct cluster *c, struct vm *vm, enum vm_state to, enum severity severity,
		   struct why why)
{
	_cleanup_free_ char *object = hv_xasprintf("vm %s", vm->name), *cause = why_sentence(why);
	_cleanup_free_ char *longer = NULL;
	struct journal_line line = {.severity = severity,
				    .object = object,
				    .from = (char *)vm_state_name(vm->state),
				    .to = (char *)vm_state_name(to),
				    .cause = cause};

	if (gate_open(c, GATE_ROUTES))
		follow(vm, to);
	if (vm->route_source && vm->route_target && vm->route_source != vm->route_target) {
		line.source = (char *)node_name(c, vm->route_source);
		line.target = (char *)node_name(c, vm->route_target);
		longer = hv_xasprintf("%.*s (from %s to %s)", CAUSE_MAX, cause, line.source,
				      line.target);
		line.cause = longer;
	} else if (vm->route_source && vm->recover_from && !vm->route_target && !is_settled(to)) {
		line.source = (char *)node_name(c, vm->route_source);
	}
	journal_add(c, line);
	if (is_settled(to))
		vm->route_source = 0;
	if (!vm->node || is_settled(to))
		vm->route_target = 0;
}
