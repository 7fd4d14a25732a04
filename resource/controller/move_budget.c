/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/move_budget.h"

#include "resource/placement/rule.h"
#include "resource/state/level.h"

#define HOUR_US (3600 * HV_US_PER_S)

/* From its first own move on: so long it may have no more than MOVES_MAX. */
static uint64_t period_us(const struct vm *vm)
{
	return HOUR_US << (2 * vm->own_moves_spent);
}

static uint32_t weight(const struct vm *vm)
{
	return vm->live_migration ? 1 : MOVES_COLD;
}

static bool is_spent(const struct vm *vm)
{
	return vm->own_moves + weight(vm) > MOVES_MAX;
}

bool moves_rest_until(struct cluster *c, uint64_t over_us)
{
	if (over_us <= c->now_us)
		return false;
	if (!c->restless_us || over_us < c->restless_us)
		c->restless_us = over_us;
	return true;
}

bool moves_enough(struct cluster *c, const struct vm *vm)
{
	return (is_spent(vm) && moves_rest_until(c, vm->own_moves_us + period_us(vm))) ||
	       moves_rest_until(c, vm->uplink.rest_us);
}

bool moves_pause_evictions(const struct cluster *c, const struct vm *vm)
{
	return vm->attempts && !vm->n_avoid && gate_open(c, GATE_CLAIMS_END);
}

/* All pauses share one timer. It rings now, and the other pauses set it anew. */
void moves_end_pause(struct cluster *c, const struct vm *vm)
{
	if (vm->state == VM_BLOCKED && moves_pause_evictions(c, vm) && c->restless_us > c->now_us)
		c->restless_us = c->now_us;
}

void moves_tick(struct cluster *c)
{
	if (!c->restless_us || c->restless_us > c->now_us)
		return;
	c->restless_us = 0;
	c->freed = true;
}

void moves_forget(struct cluster *c, const struct rule *r)
{
	for (size_t i = 0; i < r->n_vms; i++) {
		r->members[i]->own_moves = 0;
		r->members[i]->own_moves_spent = 0;
		vm_touch(c, r->members[i]);
	}
}

void moves_count(struct cluster *c, struct vm *vm)
{
	uint64_t since = c->now_us - vm->own_moves_us, period = period_us(vm);

	if (!vm->own_moves || since >= period) {
		if (!is_spent(vm) || since >= 2 * period) /* it has been at rest */
			vm->own_moves_spent = 0;
		else if (vm->own_moves_spent < MOVES_SPENT_MAX)
			vm->own_moves_spent++;
		vm->own_moves = 0;
		vm->own_moves_us = c->now_us;
	}
	vm->own_moves += weight(vm);
	vm_touch(c, vm);
}

/* Does the VM prefer a node on which its start has failed? */
static bool prefers_failed_node(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_avoid; i++)
		if (vm->avoid[i] == vm->home || rules_node_worse(c, vm, vm->node, vm->avoid[i]))
			return true;
	return false;
}

void moves_spend(struct cluster *c, struct vm *vm)
{
	if (vm->live_migration || !prefers_failed_node(c, vm))
		return;
	moves_count(c, vm);
	vm->own_moves = MOVES_MAX;
}
