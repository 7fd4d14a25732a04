/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The failover to a host copy: the keeper closes it, one entry makes it count, and its host installs it.
 * The VM is placed as if its disks were there from the first step on, so that its room is kept.
 */
#include "resource/controller/fence/arm.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/vm/saved.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"

static void set_phase(struct cluster *c, struct vm *vm, enum copy_phase phase)
{
	struct host_copy *k = vm->copy;

	k->phase = phase;
	k->rounds.closed = k->rounds.forced = false;
	if (!vm->node)
		vm->fitness.disk_host = phase == COPY_CLOSING ? k->host : k->source;
	vm_hold_changed(c, vm);
	vm_touch(c, vm);
	c->freed = true;
}

static enum copy_phase phase_at_rest(const struct vm *vm)
{
	return copy_chores(vm, vm->copy->source) & CHORE_INSTALL ? COPY_INSTALLING : COPY_KEPT;
}

void copy_begin_failover(struct cluster *c, struct vm *vm, bool asked)
{
	vm->copy->asked = asked;
	vm->prefer = 0;
	/* After a shutdown of the site no fencing has begun the reservations. */
	c->reserve_anew |= !asked && gate_open(c, GATE_ONE_HOST_FIRST);
	set_phase(c, vm, COPY_CLOSING);
	if (vm->state == VM_BLOCKED || vm->state == VM_FAILED)
		vm_move(c, vm, VM_PENDING, vm_held_why(vm));
}

void copy_call_off(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *cause)
{
	journal(c, SEV_NOTICE, "vm", vm->name, "replica", "failover called off", cause);
	rounds_op_leave(c, vm, &vm->copy->rounds, rc, cause);
	set_phase(c, vm, phase_at_rest(vm));
}

static void take(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;
	_cleanup_free_ char *snapshots = copy_lacks_snapshots(vm->snapshots.n_items);
	_cleanup_free_ char *cause = hv_xasprintf("its replica on %s counts now, and lacks the "
						  "writes of up to %llu s%s; %s keeps the old "
						  "disks until 'hvcluster replica discard %s'",
						  node_name(c, k->host), copy_loss_s(c, k),
						  snapshots, node_name(c, k->source), vm->name);

	journal(c, SEV_WARNING, "vm", vm->name, "replica", "failed over", cause);
	copy_add_chores(c, vm, k->host, CHORE_INSTALL);
	copy_turn(c, vm, CHORE_SET_ASIDE | CHORE_INHERIT);
	saved_drop(c, vm);
	copy_lose_snapshots(c, vm, k->host);
	overlay_settled(vm);
	vm_forget_failures(c, vm);
	set_phase(c, vm, phase_at_rest(vm));
}

static bool may_act(const struct cluster *c, const struct vm *vm)
{
	return copy_is_needed(c, vm) && is_armed(c) && c->site.phase == SITE_UP;
}

static void settle_closing(struct cluster *c, struct vm *vm)
{
	const struct host_copy *k = vm->copy;
	_cleanup_free_ char *why = (k->asked ? copy_why_unusable : copy_why_waiting)(c, vm);

	if (vm->node || (!k->asked && !may_act(c, vm)))
		copy_call_off(c, vm, HV_CANCELLED,
			      "the VM's host is back, or the VM is not to start");
	else if (why)
		copy_call_off(c, vm, HV_FAILED, why);
	else if (k->rounds.closed || (c->sites.still && !c->reserve_anew))
		take(c, vm);
}

static void settle_kept(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;
	_cleanup_free_ char *why = may_act(c, vm) ? copy_why_waiting(c, vm) : NULL, *cause = NULL;

	if (may_act(c, vm) && !why)
		copy_begin_failover(c, vm, false);
	if (k->waits == (why != NULL))
		return;
	k->waits = why != NULL;
	vm_touch(c, vm);
	if (!why)
		return;
	if (!cluster_node(c, k->source) && gate_open(c, GATE_CODES))
		cause = hv_xasprintf("%s. The host with the VM's disks was removed", why);
	else if (k->rounds.damage)
		cause = hv_xasprintf("%s. The VM waits for %s", why, node_name(c, k->source));
	else
		cause =
		    hv_xasprintf("%s. The VM waits for %s, or for 'hvcluster replica failover %s'",
				 why, node_name(c, k->source), vm->name);
	journal(c, SEV_ERROR, "vm", vm->name, "replica", "waiting", cause);
}

void copy_failover_settle(struct cluster *c, struct vm *vm)
{
	if (vm->copy->phase == COPY_CLOSING)
		settle_closing(c, vm);
	else if (vm->copy->phase != phase_at_rest(vm))
		set_phase(c, vm, phase_at_rest(vm));
	else if (vm->copy->phase == COPY_KEPT)
		settle_kept(c, vm);
}
