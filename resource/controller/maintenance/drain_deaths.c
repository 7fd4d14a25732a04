/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/drain_deaths.h"

#include "resource/state/level.h"

#include <stdio.h>

static bool guest_dies(const struct vm *vm, enum vm_state to, struct why why)
{
	static const enum reason_code deaths[] = {REASON_CRASHED,	   REASON_GONE,
						  REASON_MIGRATION_FAILED, REASON_NODE_LOST,
						  REASON_SWITCHED_OFF,	   REASON_HOST_REBOOTED,
						  REASON_HOST_WATCHDOG,	   REASON_HOST_SELF_FENCED};
	bool lived = vm->state == VM_RUNNING || vm->state == VM_PAUSED ||
		     vm->state == VM_MIGRATING || vm->state == VM_RESUMING ||
		     vm->state == VM_CHECKING;

	if (!lived || vm->intent != INTENT_STARTED)
		return false;
	if (to == VM_RECOVERING) /* the loss of the drained node ends its drain anyway */
		return vm->node != vm->route_source;
	if (vm->node)
		return to == VM_STOPPING && why.code == REASON_MIGRATION_FAILED;
	for (size_t i = 0; i < ARRAY_SIZE(deaths); i++)
		if (why.code == deaths[i])
			return true;
	return false;
}

void drain_vm_moves(struct cluster *c, const struct vm *vm, enum vm_state to, struct why why)
{
	struct node *n = node_get(c, vm->route_source);

	if (!n || n->admin != NODE_DRAINING || !gate_open(c, GATE_DRAIN_DEATHS) ||
	    !guest_dies(vm, to, why))
		return;
	if (!n->drain_dead)
		n->drain_dead = hv_xstrdup(vm->name);
	n->drain_deaths++;
	node_touch(c, n);
}

char *drain_deaths_text(const struct node *n)
{
	char more[32] = "";

	if (!n->drain_dead)
		return NULL;
	if (n->drain_deaths > 1)
		snprintf(more, sizeof(more), " and %u more", n->drain_deaths - 1);
	return hv_xasprintf("%s is empty, but the guest of vm %s%s died during the drain; see "
			    "'hvcluster vm history %s'",
			    n->name, n->drain_dead, more, n->drain_dead);
}

void drain_forget_deaths(struct cluster *c, struct node *n)
{
	if (!n->drain_dead)
		return;
	free(steal_ptr(n->drain_dead));
	n->drain_deaths = 0;
	node_touch(c, n);
}
