/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The users of the LUN's volumes on one host: QEMUs with hypervisord's jobs, and a writer of raw files. */
#include "resource/state/lun.h"
#include "tests/sim/lun.h"

#define OPEN_US (90 * HV_US_PER_S)
#define START_TICKS 120

static uint64_t chain_of(const struct san_vm *vm)
{
	return 1ULL << SAN_TEMPLATE | SAN_BIT(vm->base) | SAN_BIT(vm->top);
}

uint64_t san_wanted(const struct san *w, const struct san_host *h)
{
	uint64_t wanted = SAN_BIT(h->m.file);

	for (int vm = 0; vm < SAN_VMS; vm++) {
		if (h->m.qemus[vm].state != QEMU_NONE)
			wanted |= chain_of(&w->vms[vm]);
		if (h->m.qemus[vm].state == QEMU_RUNS)
			wanted |= SAN_BIT(w->vms[vm].next_top);
	}
	return wanted;
}

Hv__LunMode san_wanted_mode(const struct san *w, const struct san_host *h, unsigned volume)
{
	for (int vm = 0; vm < SAN_VMS; vm++)
		if (w->vms[vm].base == volume && w->vms[vm].top && !h->m.qemus[vm].merges)
			return MODE(READ);
	return volume == SAN_TEMPLATE ? MODE(READ) : MODE(WRITE);
}

bool san_is_disk(const struct san *w, unsigned volume)
{
	for (int vm = 0; vm < SAN_VMS; vm++)
		if ((chain_of(&w->vms[vm]) | SAN_BIT(w->vms[vm].next_top)) & SAN_BIT(volume))
			return true;
	return false;
}

Hv__Observed san_observed(const struct san_qemu *q)
{
	return q->state == QEMU_RUNS	  ? HV__OBSERVED__OBSERVED_RUNNING
	       : q->state == QEMU_ARRIVED ? HV__OBSERVED__OBSERVED_PAUSED
					  : HV__OBSERVED__OBSERVED_ABSENT;
}

/* ---- guests */

static unsigned active_of(const struct san_vm *vm)
{
	return vm->top ? vm->top : vm->base;
}

static void guest_writes(struct san *w, struct san_host *h, unsigned volume)
{
	struct san_device *d = &h->m.devices[volume];
	unsigned used = w->used[volume];
	bool appends = used < SAN_IMAGE && prng_chance(&w->prng, w->faults ? 50 : 300);

	if (used >= d->threshold && d->needs <= d->size)
		d->needs = d->size + SAN_AHEAD;
	if (used == d->size && d->needs <= d->size)
		san_fail(w, "G1: volume %u is full, and host%u has not asked for more", volume,
			 h->id);
	if (!d->queued && used < d->size)
		san_write(w, h, volume, appends ? used : 0);
}

static void merge(struct san *w, struct san_host *h, int index)
{
	struct san_vm *vm = &w->vms[index];
	struct san_device *base = &h->m.devices[vm->base];
	unsigned total = w->used[vm->base] + w->used[vm->top] / 2;

	if (!base->writable)
		return;
	base->needs = total = total < SAN_IMAGE ? total : SAN_IMAGE;
	if (base->size < base->needs)
		return;
	for (unsigned at = 0; at < total && at < base->size; at++)
		san_write(w, h, vm->base, at);
	if (w->used[vm->base] < total)
		san_fail(w, "G2: a merge into volume %u runs out of room", vm->base);
	vm->top = 0;
	h->m.qemus[index].merges = false;
	w->counts->merges++;
}

static void guest_runs(struct san *w, struct san_host *h, int index)
{
	struct san_vm *vm = &w->vms[index];
	bool alone = true;

	guest_writes(w, h, active_of(vm));
	for (int i = 0; i < SAN_HOSTS; i++) {
		if (&w->hosts[i] == h)
			continue;
		if (w->hosts[i].m.qemus[index].state == QEMU_RUNS)
			san_fail(w, "S4: %s writes on host%u and host%d", vm->name, h->id, i + 1);
		alone &= w->hosts[i].m.qemus[index].state == QEMU_NONE;
	}
	if (!alone || !san_has_paths(w, h))
		return;
	if (vm->next_top && h->m.devices[vm->next_top].stage == DEVICE_FRESH) {
		vm->top = vm->next_top;
		vm->next_top = 0;
	} else if (vm->top && h->m.qemus[index].merges) {
		merge(w, h, index);
	}
}

static void write_file(struct san *w, struct san_host *h)
{
	const struct san_device *d = &h->m.devices[h->m.file];
	unsigned used = w->used[h->m.file];

	if (d->stage == DEVICE_FRESH && !d->queued) {
		san_check_open(w, h, h->m.file);
		san_write(w, h, h->m.file, used < d->size ? used : 0);
	}
	if (prng_chance(&w->prng, 40))
		h->m.file = 0;
}

void san_guests_work(struct san *w, struct san_host *h)
{
	for (int vm = 0; vm < SAN_VMS; vm++) {
		struct san_qemu *q = &h->m.qemus[vm];
		const struct operation *op =
		    q->state == QEMU_OPENS ? cluster_op(w->c, q->op) : NULL;

		if (q->state == QEMU_RUNS)
			guest_runs(w, h, vm);
		else if (q->state == QEMU_OPENS && (!op || op->state != OP_RUNNING))
			*q = (struct san_qemu){0};
	}
	if (h->m.file)
		write_file(w, h);
}

/* ---- jobs */

/* True: QEMU has all its devices. One that is still there may be smaller than the log's size. */
static bool open_disks(struct san *w, struct san_host *h, int vm, const struct operation *op)
{
	const unsigned chain[] = {SAN_TEMPLATE, w->vms[vm].base, active_of(&w->vms[vm])};
	struct san_qemu *q = &h->m.qemus[vm];
	bool begins = q->op != op->id, ready = san_has_paths(w, h);

	if (begins)
		*q = (struct san_qemu){QEMU_OPENS, op->id, .arrives = op->kind == OP_VM_MIGRATE};
	for (size_t i = 0; i < ARRAY_SIZE(chain); i++) {
		struct san_device *d = &h->m.devices[chain[i]];

		if (begins)
			d->stage = DEVICE_STALE;
		if (d->refused || !san_has_paths(w, h))
			q->waited = 0;
		ready &= d->stage == DEVICE_FRESH &&
			 (d->writable || san_wanted_mode(w, h, chain[i]) == MODE(READ));
	}
	for (size_t i = 0; ready && i < ARRAY_SIZE(chain); i++)
		san_check_open(w, h, chain[i]);
	return ready;
}

static bool start(struct san *w, struct san_host *h, int vm, const struct operation *op,
		  Hv__OpResult *res)
{
	struct san_qemu *q = &h->m.qemus[vm];

	if (q->state >= QEMU_ARRIVED)
		return true;
	if (op->cancel || w->now_us > op->began_us + OPEN_US) {
		*q = (struct san_qemu){0};
		res->rc = HV_FAILED;
		return true;
	}
	if (open_disks(w, h, vm, op))
		q->state = QEMU_RUNS;
	else if (cluster_lun(w->c, SAN_NAME)->holder && ++q->waited > START_TICKS)
		san_fail(w, "S6: the start of %s waits while the lock is held", w->vms[vm].name);
	return q->state == QEMU_RUNS;
}

static bool migrate(struct san *w, struct san_host *h, int vm, const struct operation *op,
		    Hv__OpResult *res)
{
	struct san_host *to = &w->hosts[op->target - 1];
	unsigned volume = active_of(&w->vms[vm]);

	/* A guest that is paused for room gets none while the target holds its volume. */
	if (op->cancel || w->now_us > op->began_us + OPEN_US || !san_is_member(w, to) ||
	    h->m.qemus[vm].state != QEMU_RUNS || w->used[volume] == h->m.devices[volume].size) {
		res->rc = op->cancel ? HV_CANCELLED : HV_FAILED;
		return true;
	}
	if (!open_disks(w, to, vm, op) || !prng_chance(&w->prng, 100))
		return false;
	to->m.qemus[vm] = (struct san_qemu){.state = QEMU_ARRIVED};
	h->m.qemus[vm] = (struct san_qemu){0};
	w->counts->migrations++;
	return true;
}

bool san_vm_job(struct san *w, struct san_host *h, const struct operation *op, Hv__OpResult *res)
{
	int vm = op->vm[HV_UUID_LEN - 1] - '1';
	struct san_qemu *q = &h->m.qemus[vm];
	bool over = true;

	if (q->state == QEMU_RUNS && !san_has_paths(w, h))
		return false; /* it neither flushes nor dies */
	if (op->kind == OP_VM_START)
		over = start(w, h, vm, op, res);
	else if (op->kind == OP_VM_MIGRATE)
		over = migrate(w, h, vm, op, res);
	else if (op->kind == OP_VM_STOP || op->kind == OP_VM_DESTROY)
		*q = (struct san_qemu){0};
	else if (op->kind == OP_VM_RESUME && q->state == QEMU_ARRIVED)
		q->state = QEMU_RUNS;
	res->observed = san_observed(q);
	return over;
}
