/* SPDX-License-Identifier: GPL-2.0-or-later */
/* After an outage of this site, a source waits for the other site's word before it starts. */
#include "resource/controller/vm/outage.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/operation.h"

/* Shorter than an administrator needs for a failover; longer than a switch's restart or a quorum device's vote. */
#define SITE_OUTAGE_MS 60000
#define REPORTED_US (120 * HV_US_PER_S) /* a host has long reported the end of a VM by then */

void replica_set_waits(struct cluster *c, struct vm *vm, bool waits)
{
	struct vm_replica *r = vm->replica;
	bool changes = waits != (r->waits != 0);

	r->waits = waits ? c->index : 0;
	r->waits_us = waits ? c->now_us : 0;
	r->waits_told &= waits;
	if (waits || changes)
		vm_touch(c, vm);
	if (changes)
		vm_hold_changed(c, vm);
}

bool replica_waits_after_outage(const struct cluster *c, const struct vm_replica *r)
{
	return (role_sends(r->role) || r->role == ROLE(TAKING_OVER)) && !r->offered &&
	       !r->settings.starts_unasked && site_is_paired(cluster_peer_site_by_ca(c, r->ca));
}

static void begin_wait(struct cluster *c, struct vm *vm)
{
	if (!replica_waits_after_outage(c, vm->replica))
		return;
	replica_set_waits(c, vm, true);
	if (vm->state == VM_STARTING && vm->op)
		op_cancel(c, op_get(c, vm->op));
}

void replicas_see_view(struct cluster *c, const Hv__View *view)
{
	if (view->outage_ms < SITE_OUTAGE_MS && !is_cold_start(c, view))
		return;
	EACH_REPLICA (vm, c)
		begin_wait(c, vm);
}

void replicas_see_site(struct cluster *c)
{
	if (c->site.phase == SITE_UP)
		return;
	EACH_REPLICA (vm, c)
		if (!vm->replica->waits)
			begin_wait(c, vm);
}

/* A host that has joined since the outage has reported all that it runs. */
static bool has_run_through(struct cluster *c, const struct vm *vm)
{
	const struct node *n = node_get(c, vm->node);
	uint64_t began_us = vm->replica->waits_us;

	return (vm->state == VM_RUNNING || vm->state == VM_PAUSED) && node_reachable(n) &&
	       c->site.phase == SITE_UP &&
	       (n->since_us > began_us || began_us + REPORTED_US <= c->now_us);
}

void replica_wait_settle(struct cluster *c, struct vm *vm)
{
	const struct vm_replica *r = vm->replica;

	if (r->waits && (r->settings.starts_unasked || r->removed || has_run_through(c, vm)))
		replica_set_waits(c, vm, false);
}

uint64_t replica_wait_deadline_us(const struct cluster *c, const struct vm *vm)
{
	uint64_t at_us = vm->replica->waits_us + REPORTED_US;

	return vm->replica->waits && vm->node && at_us > c->now_us ? at_us : 0;
}
