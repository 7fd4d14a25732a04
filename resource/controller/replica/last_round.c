/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/replica/last_round.h"

#include "base/deadline.h"
#include "resource/controller/maintenance/guest_stop.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/placement/replica_host.h"
#include "resource/state/level.h"

#define FAILING_US (60 * HV_US_PER_S) /* for a round that keeps failing: a UPS may be running out */

/* A host that stays when the quorum ends cannot log its own shutdown any more. */
static bool goes_down(const struct cluster *c, const struct node *n)
{
	return n->leaving != NODE_STAYS || n->off_order || n->said_goodbye || c->site.quorum_ends;
}

void last_round_note_shutdown(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;
	const struct node *n = cluster_node(c, k->source);

	if (!gate_open(c, GATE_LAST_ROUND) || !node_is_member(n) ||
	    goes_down(c, n) == (k->shutdown_us != 0))
		return;
	if (k->shutdown_us && !vm->node && !copy_has_all_writes(k))
		return;
	k->shutdown_us = goes_down(c, n) ? c->now_us : 0;
	vm_touch(c, vm);
}

static struct vm_replica *rounds_of(const struct vm *vm)
{
	return vm->copy ? &vm->copy->rounds : vm->replica;
}

static bool leaves(const struct cluster *c, hv_node_id node)
{
	const struct node *n = cluster_node(c, node);

	return n && n->leaving != NODE_STAYS;
}

/* The sender of a last round that a shutdown would cut off; 0: there is none. */
static hv_node_id awaited_sender(const struct cluster *c, const struct vm *vm)
{
	hv_node_id sender = 0;

	if (c->sites.still || !replica_last_sender(c, vm) || replica_sender(c, vm, &sender))
		return 0;
	return leaves(c, sender) || leaves(c, vm_copy_host(vm)) ? sender : 0;
}

void last_round_settle(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = rounds_of(vm);

	if (r->has_all_writes &&
	    (vm->node || vm_in_task(vm) || !r->whole || r->role != ROLE(SOURCE))) {
		r->has_all_writes = false;
		vm_touch(c, vm);
	}
	if (!awaited_sender(c, vm) == !r->awaited_us)
		return;
	r->awaited_us = r->awaited_us ? 0 : c->now_us;
	vm_touch(c, vm);
}

uint64_t last_round_deadline_us(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = rounds_of(vm);
	uint64_t since_us = r->awaited_us ? r->awaited_us : c->now_us;
	uint64_t until_us = since_us + c->tuning.last_round_us;
	const struct peer_site *site;

	if (!awaited_sender(c, vm))
		return 0;
	site = cluster_peer_site_by_ca(c, r->ca);
	if (site && site->problem)
		until_us = deadline_sooner(until_us, site->since_us + SITE_PATIENCE_US);
	if (r->problem)
		until_us = deadline_sooner(
		    until_us, (r->problem_us > since_us ? r->problem_us : since_us) + FAILING_US);
	return until_us > c->now_us ? until_us : 0;
}

/* The guest is still stopping. A stop that is stuck holds up no host. */
static bool is_to_come(const struct cluster *c, const struct vm *vm)
{
	return vm->copy->shutdown_us && vm->copy->rounds.whole && c->arm == ARMED &&
	       !c->sites.still &&
	       (guest_stop_is_awaited(c, vm) || (vm->state == VM_STOPPING && vm->op)) &&
	       !copy_why_unsent(c, vm);
}

bool last_rounds_hold(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < c->sites.copied.count; i++) {
		const struct vm *vm = c->sites.copied.items[i];

		if ((vm->copy->source == n->id || vm->copy->host == n->id) &&
		    (last_round_deadline_us(c, vm) || is_to_come(c, vm)))
			return true;
	}
	EACH_REPLICA (vm, c)
		if (awaited_sender(c, vm) == n->id && last_round_deadline_us(c, vm))
			return true;
	return false;
}
