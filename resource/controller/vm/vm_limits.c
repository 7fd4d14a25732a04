/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts that fail, and crashes: how often a VM is tried where, and when it is given up. */
#include "resource/controller/move_budget.h"
#include "resource/controller/reservation.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/state/failover.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define OTHERS_US (2 * HV_US_PER_S)
#define TOO_BUSY_US (3600 * HV_US_PER_S)

static bool vm_avoids(const struct vm *vm, hv_node_id node)
{
	for (size_t i = 0; i < vm->n_avoid; i++)
		if (vm->avoid[i] == node)
			return true;
	return false;
}

void vm_give_up(struct cluster *c, struct vm *vm, struct why why)
{
	failover_vm_settled(c, vm, false, HV_FAILED);
	vm->recover_from = 0;
	vm_move(c, vm, VM_FAILED, why);
	vm->given_up = true;
}

static void used_up(struct cluster *c, struct vm *vm, hv_node_id node, const char *text)
{
	_cleanup_free_ char *why =
	    hv_xasprintf("%u times, at last on %s: %s", vm->attempts, node_name(c, node),
			 text && *text ? text : "no cause given");

	vm_give_up(c, vm, WHY(GIVEN_UP, .text = why));
}

void vm_start_failed(struct cluster *c, struct vm *vm, const char *text)
{
	hv_node_id node = vm->node;
	bool here = vm->local_tries < vm->start_retries;
	bool elsewhere = vm->relocations < vm->max_relocate;

	if (vm->copy && vm->copy->rescuer == node) /* else the answer names only the dead host */
		request_end(c, vm, HV_FAILED, text);
	if (here)
		vm->local_tries++;
	else if (!vm_avoids(vm, node) && vm->n_avoid < HV_MAX_NODES)
		vm_nodes_add(&vm->avoid, &vm->n_avoid, node);
	vm_absent(c, vm, WHY(START_FAILED, .subject = node_name(c, node), .text = text));
	if (vm->state != VM_PENDING)
		return; /* meanwhile it is not meant to run */
	reservation_start_failed(c, vm);
	if (here) {
		vm->prefer = node;
		vm_set_retry(c, vm,
			     c->now_us + backoff_us(c->tuning.start_retry_us,
						    c->tuning.start_retry_max_us, vm->local_tries));
		reservation_for_pause(c, vm);
	} else if (elsewhere) {
		if (vm->relocations < UINT32_MAX)
			vm->relocations++;
	} else {
		used_up(c, vm, node, text);
	}
}

/* Is there another node for it now, or soon? Its own is left out then. */
static bool goes_elsewhere(struct cluster *c, struct vm *vm, hv_node_id node)
{
	hv_node_id other = 0;
	enum fit fit;

	if (vm_avoids(vm, node) || vm->n_avoid == HV_MAX_NODES)
		return false;
	vm_nodes_add(&vm->avoid, &vm->n_avoid, node);
	vm->prefer = 0;
	fit = placement_pick(c, vm, false, &other);
	if ((fit == FIT_OK || fit == FIT_BUSY) && other != node)
		return true;
	vm->n_avoid--;
	vm->prefer = node;
	return false;
}

char *vm_why_it_stays(const struct cluster *c, const struct vm *vm)
{
	char *why;

	if (vm->crash_moves >= vm->max_relocate)
		return hv_xasprintf("max_relocate (%u) is reached", vm->max_relocate);
	why = placement_why_none(c, vm, vm->node != 0);
	if (*why)
		return why;
	free(why);
	return hv_xstrdup(WITH_HOST(c, "no other ", " can run it"));
}

static void stays(struct cluster *c, struct vm *vm, hv_node_id node)
{
	_cleanup_free_ char *text = vm_why_it_stays(c, vm);
	struct why why = WHY(CRASHES_STAYS, .subject = node_name(c, node),
			     .number = vm->crashes_here, .text = text);

	journal_why(c, SEV_WARNING, "vm", vm->name, "restarted", "started there again", why);
	vm_reason(c, vm, why);
}

void vm_crashed_again(struct cluster *c, struct vm *vm, hv_node_id node)
{
	uint32_t times = vm->crashes_here;

	if (vm->state != VM_PENDING)
		return;
	if (times <= vm->restart_limit)
		return;
	if (vm->crash_moves >= vm->max_relocate || !goes_elsewhere(c, vm, node)) {
		stays(c, vm, node);
		return;
	}
	vm->crashes_here = 0;
	vm->crash_moves++;
	journal_why(c, SEV_WARNING, "vm", vm->name, "restarted", "started elsewhere",
		    WHY(CRASHES, .subject = node_name(c, node), .number = times));
}

bool vm_stays_after_all(struct cluster *c, struct vm *vm)
{
	if (vm->attempts || !vm->n_avoid)
		return false;
	vm->n_avoid = 0;
	if (vm->crash_moves)
		vm->crash_moves--;
	vm_touch(c, vm);
	return true;
}

void vm_migration_refused(struct cluster *c, struct vm *vm, hv_node_id target)
{
	if (!vm->n_refused && vm->migrate_attempts < UINT32_MAX)
		vm->migrate_attempts++;
	if (!gate_open(c, GATE_MIGRATE_ELSEWHERE) || vm_refused(vm, target))
		return;
	vm_nodes_add(&vm->refused, &vm->n_refused, target);
	vm->refused_us = c->now_us;
}

void vm_migration_given_up(struct cluster *c, struct vm *vm)
{
	if (vm->migrate_attempts < c->tuning.drain_tries)
		vm->migrate_attempts = c->tuning.drain_tries;
	vm->n_refused = 0;
	vm_set_retry(c, vm, c->now_us + TOO_BUSY_US);
	vm->too_busy = true;
}

void vm_migration_reconsider(struct cluster *c, struct vm *vm)
{
	if (!vm->too_busy)
		return;
	vm->migrate_attempts = 0;
	vm_set_retry(c, vm, 0);
	rules_notice(c, vm);
}

void vm_migrations_reconsider(struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < n->owned.count; i++)
		vm_migration_reconsider(c, n->owned.items[i]);
}

bool vm_others_first(struct cluster *c, struct vm *vm)
{
	hv_node_id other;
	enum fit fit;

	if (!vm || !vm->n_refused || !vm->retry_us || vm->node == 0)
		return false;
	fit = placement_pick(c, vm, true, &other);
	if (fit != FIT_OK && fit != FIT_BUSY)
		return false;
	if (vm->retry_us < c->now_us + OTHERS_US)
		vm_set_retry(c, vm, c->now_us + OTHERS_US);
	return true;
}

void vm_forget_failures(struct cluster *c, struct vm *vm)
{
	moves_end_pause(c, vm);
	vm->attempts = vm->restarts = 0;
	vm->local_tries = vm->relocations = 0;
	vm->crashes_here = vm->crash_moves = 0;
	vm->given_up = false;
	vm->n_avoid = 0;
	if (vm->retry_us)
		vm_set_retry(c, vm, 0);
	vm_touch(c, vm);
	vm_dirty(c, vm);
}

void vm_retry_given_up(struct cluster *c)
{
	for (size_t i = 0; c->vms_in_state[VM_FAILED] && i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];

		if (vm->given_up)
			vm_forget_failures(c, vm);
	}
}
