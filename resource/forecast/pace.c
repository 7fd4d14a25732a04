/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/pace.h"

#include "base/size.h"
#include "proto/phrases.h"
#include "resource/controller/fence/lock_wait.h"
#include "resource/state/failover.h"
#include "resource/state/migration_link.h"

#include <string.h>
#include <sys/param.h>

#define LONGEST_US (86400 * HV_US_PER_S) /* a longer time is a leap of the cluster's clock */
#define MIGRATION_FIXED_US HV_US_PER_S	 /* unless a whole migration has taken less */

static const uint64_t usual_us[PACE_COUNT] = {
    [PACE_FENCE] = 5 * HV_US_PER_S,    [PACE_START] = 2 * HV_US_PER_S,
    [PACE_STOP] = 20 * HV_US_PER_S,    [PACE_COPY] = 2 * HV_US_PER_MS,
    [PACE_OTHER] = 100 * HV_US_PER_MS,
};

static enum pace_kind kind_of(const struct operation *op)
{
	if (op->kind == OP_FENCE && !(op->flags & (OP_F_POWER_ON | OP_F_WATCHDOG | OP_F_VACANT)))
		return PACE_FENCE;
	if (op->kind == OP_VM_START)
		return PACE_START;
	if (op->kind == OP_VM_STOP)
		return PACE_STOP;
	return op->kind == OP_VM_MIGRATE || op->kind == OP_VM_SAVE ? PACE_COPY : PACE_OTHER;
}

static uint64_t units_of(const struct cluster *c, const struct operation *op)
{
	const struct vm *vm = cluster_vm(c, op->vm);

	if (kind_of(op) != PACE_COPY)
		return 1;
	return vm ? vm->mem_mib : 0;
}

static void add(struct pace *p, enum pace_kind kind, uint64_t began_us, uint64_t ended_us,
		uint64_t units)
{
	if (!units || !began_us || ended_us <= began_us || ended_us - began_us > LONGEST_US)
		return;
	p->us[kind] += ended_us - began_us;
	p->units[kind] += units;
}

/* Starts may also have waited for the proofs of other hosts. */
static uint64_t last_proof_us(const struct cluster *c, const struct failover *f, uint64_t until_us)
{
	uint64_t last_us = f->fenced_us;

	for (size_t i = 0; last_us && i < cluster_failover_count(c); i++) {
		uint64_t us = cluster_failover_at(c, i)->fenced_us;

		if (us <= until_us)
			last_us = MAX(last_us, us);
	}
	return last_us;
}

static void add_failover(struct pace *p, const struct cluster *c, const struct failover *f)
{
	uint64_t first_us = UINT64_MAX;

	if (codes_among(f->codes, CODE_BY_DEVICE, f->proof))
		add(p, PACE_FENCE, f->fence_began_us, f->fence_ended_us, 1);
	for (size_t i = 0; i < f->n_vms; i++) {
		const struct failover_vm *vm = &f->vms[i];

		add(p, PACE_START, vm->decided_us, vm->running_us, 1);
		if (vm->running_us && vm->decided_us && vm->decided_us < first_us)
			first_us = vm->decided_us;
	}
	if (first_us <= f->fenced_us + LOCK_WAIT_MAX_US)
		add(p, PACE_LOCK, last_proof_us(c, f, first_us), first_us + 1, 1);
}

void pace_measure(const struct cluster *c, struct pace *ret)
{
	*ret = (struct pace){.migration_fixed_us = MIGRATION_FIXED_US};
	for (size_t i = 0; i < cluster_failover_count(c); i++)
		add_failover(ret, c, cluster_failover_at(c, i));
	for (size_t i = 0; i < cluster_op_count(c); i++) {
		const struct operation *op = cluster_op_at(c, i);

		if (op->state == OP_DONE && kind_of(op) != PACE_OTHER)
			add(ret, kind_of(op), op->began_us, op->ended_us, units_of(c, op));
		if (op->state == OP_DONE && op->kind == OP_VM_MIGRATE &&
		    op->ended_us > op->began_us)
			ret->migration_fixed_us =
			    MIN(ret->migration_fixed_us, op->ended_us - op->began_us);
	}
}

/* As the source has measured it, else the slowest host that has; 0: none has. */
static uint64_t link_bytes_per_s(const struct cluster *c, const struct node *source)
{
	uint64_t least = 0;

	for (size_t i = 0; i < cluster_node_count(c); i++) {
		uint64_t rate = cluster_node_at(c, i)->link_bytes_per_s;

		if (rate && (!least || rate < least))
			least = rate;
	}
	return source->link_bytes_per_s ? source->link_bytes_per_s : least;
}

uint64_t pace_bytes_per_s(const struct cluster *c, const struct node *source, uint32_t sharers)
{
	uint64_t rate = link_bytes_per_s(c, source), limit = migration_mib_per_s(c) * HV_MIB;

	if (!rate)
		rate = HV_MIB * HV_US_PER_S / usual_us[PACE_COPY];
	else if (sharers)
		rate = rate / sharers;
	if (limit && limit < rate)
		rate = limit;
	return rate > 1024 ? rate : 1024;
}

static uint64_t sending_us(const struct cluster *c, const struct operation *op, uint32_t sharers)
{
	return units_of(c, op) *
	       (HV_MIB * HV_US_PER_S / pace_bytes_per_s(c, cluster_node(c, op->node), sharers));
}

/*
 * All of the VM's memory once, on its share of the link. Short migrations say nothing about the link. While one is
 * prepared, the others use its share, so the fixed time adds less to all but the first ones.
 */
static uint64_t migration_us(struct pace *p, const struct cluster *c, const struct operation *op)
{
	const struct node *source = cluster_node(c, op->node);
	const uint64_t alone_us = sending_us(c, op, 1),
		       shared_us = sending_us(c, op, source->migrations_running);

	p->guessed |= !link_bytes_per_s(c, source);
	if (!p->line_began_us)
		p->line_began_us = cluster_now_us(c);
	if (p->line_began_us == cluster_now_us(c) || !migration_goes_ahead(c))
		return shared_us + p->migration_fixed_us;
	return MAX(shared_us, alone_us + p->migration_fixed_us);
}

/* An outage of the network and failing devices are waited for first, and that time counts. */
static uint64_t watchdog_us(const struct cluster *c, const struct operation *op)
{
	uint64_t proof_us = cluster_watchdog_proof_us(c, cluster_node(c, op->victim));

	if (!cluster_network_outage_ms(c) && op->attempt <= 1)
		return op->wait_us;
	return proof_us > cluster_now_us(c) ? proof_us - cluster_now_us(c) : 0;
}

uint64_t pace_us(struct pace *p, const struct cluster *c, const struct operation *op)
{
	enum pace_kind kind = kind_of(op);

	if (op->kind == OP_FENCE && (op->flags & OP_F_WATCHDOG))
		return watchdog_us(c, op);
	if (op->kind == OP_VM_MIGRATE)
		return migration_us(p, c, op);
	if (p->units[kind])
		return p->us[kind] / p->units[kind] * units_of(c, op);
	p->guessed |= kind != PACE_OTHER;
	return usual_us[kind] * units_of(c, op);
}

uint64_t pace_lock_us(const struct pace *p)
{
	return p->units[PACE_LOCK] ? p->us[PACE_LOCK] / p->units[PACE_LOCK] : 0;
}
