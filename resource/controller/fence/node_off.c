/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/node_off.h"

#include "resource/controller/backup/backup.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/controller/fence/nfs_release.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/node_state.h"
#include "resource/controller/fence/unfence.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/vm/whereabouts.h"
#include "resource/state/failover.h"
#include "resource/state/level.h"
#include "resource/state/lun.h"
#include "resource/state/operation.h"

void fencing_begin_anew(struct node *n)
{
	n->fence_attempt = n->fence_level = n->fence_device = 0;
	n->fence_delayed = n->waited_only = n->braked = false;
}

void barrier_lifted(struct cluster *c)
{
	c->freed = true;
	for (size_t i = 0; i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];

		vm_dirty(c, vm);
		/* What happened to it behind the barrier may be what its request waits for. */
		if (vm->request)
			vm_touch(c, vm);
	}
}

/* Copies that were to be destroyed there are gone with it. */
static void end_its_copies(struct cluster *c, struct node *n)
{
	size_t count = c->stale.count;
	_cleanup_free_ struct operation **ops = hv_xmemdup(c->stale.items, count * sizeof(*ops));

	for (size_t i = 0; i < count; i++)
		if (ops[i]->node == n->id)
			op_end(c, ops[i], HV_OK, "the host is off");
}

static void end_its_steps(struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < c->tasks.count; i++) {
		struct vm *vm = c->tasks.items[i];
		struct vm_task *t = vm->task;

		if (!t->step_op || t->node != n->id || (t->flags & STEP_ON_EVERY_HOST))
			continue;
		op_end(c, op_get(c, t->step_op), HV_NODE_LOST, "the host is off");
		t->step_op = 0;
		t->host_lost = true;
		if (vm_fills(vm))
			vm_hold_changed(c, vm);
	}
}

static void free_its_vms(struct cluster *c, struct node *n)
{
	size_t count = n->owned.count;
	_cleanup_free_ struct vm **owned = hv_xmemdup(n->owned.items, count * sizeof(*owned));

	c->reserve_anew |= count && gate_open(c, GATE_RESERVATION);
	for (size_t i = 0; i < count; i++) {
		vm_forget_failures(c, owned[i]);
		vm_unlock(c, owned[i], WHY(NODE_LOST, .subject = n->name));
		vm_absent(c, owned[i], WHY(RECOVERED, .subject = n->name));
	}
}

void node_proven_off(struct cluster *c, struct node *n, struct why why, const char *how)
{
	bool barrier = cluster_barrier(c);

	hv_assert(!node_is_member(n));
	/* A goodbye is no news to the VMs that wait for the host. */
	if (why.code != REASON_VACANT || !gate_open(c, GATE_FROZEN_VACANT))
		node_shutdown_thaw(c, n, false);
	n->barrier = n->fence_wanted = n->fence_forced = false;
	fencing_begin_anew(n);
	unfence_due(c, n);
	fence_trust_settled(c, n);
	failover_proven(c, n->id, how);
	if (n->state != NODE_OFFLINE)
		node_move(c, n, NODE_OFFLINE, why);
	else if (gate_open(c, GATE_WHEREABOUTS))
		node_proof_reason(c, n, why);
	whereabouts_node_off(c, n);
	end_its_copies(c, n);
	end_its_steps(c, n);
	backups_node_off(c, n);
	nfs_release_caller_off(c, n);
	luns_node_off(c, n);
	free_its_vms(c, n);
	node_touch(c, n);
	if (barrier && !cluster_barrier(c))
		barrier_lifted(c);
}
