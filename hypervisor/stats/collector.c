/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/stats/collector.h"

#include "base/clock.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/job/pool.h"
#include "hypervisor/memory/steering.h"
#include "hypervisor/running/events.h"
#include "hypervisor/stats/host_sample.h"
#include "hypervisor/tell.h"

#include <stdatomic.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <sys/param.h>

#define TICK_MS 1000
#define BATCH_MAX 32 /* VMs for one change of threads, which costs as much as a call to libvirt */
#define LEFT_BEHIND (2 * BATCH_MAX) /* in batch.claimed */

struct collector {
	qb_loop_t *loop;
	struct pool *pool;
	struct conn *conn;
	const struct facts *facts;
	struct link *link;
	uint32_t interval_ms, tick_ms;
	uint64_t round_ms; /* when the latest tick began */
	uint64_t host_ms;  /* when the host was sampled */
	unsigned host_samples;
	size_t cursor; /* VMs take turns, also if a round outlasts its tick */
	unsigned long long samples;
	struct batch *current; /* NULL: none, or only those that were left behind */
	virConnectPtr libvirt; /* for the next batch, or NULL */
};

struct batch_item {
	struct stats_vm *vm; /* the worker reads only its uuid */
	struct vm_sample_request request;
	struct vm_sample sample;
};

struct batch {
	struct pool_task task; /* first */
	struct collector *collector;
	virConnectPtr libvirt;
	atomic_size_t claimed;	   /* items that the worker has begun; count + 1 at its end */
	_Atomic uint64_t began_ms; /* of the latest of them */
	size_t count;
	size_t first, end; /* the main loop still waits for these items */
	struct batch_item items[BATCH_MAX];
};

static const struct collector *the_one;

static void sample_next(struct collector *c, struct stats_table *t);

static void batch_run(struct pool_task *task)
{
	struct batch *b = (struct batch *)task;
	size_t i;

	if (b->libvirt && virConnectIsAlive(b->libvirt) != 1)
		virConnectClose(steal_ptr(b->libvirt));
	if (!b->libvirt)
		b->libvirt = conn_open_unwatched(b->collector->conn);
	while ((i = atomic_fetch_add(&b->claimed, 1)) < b->count) {
		struct batch_item *s = &b->items[i];

		events_coalesce();
		vm_sample(b->libvirt, s->vm->uuid, &s->request, &s->sample);
		b->began_ms = mono_ms();
	}
	if (i == LEFT_BEHIND && b->libvirt)
		virConnectClose(b->libvirt);
}

static void begin_run(struct stats_vm *vm, unsigned run)
{
	vm->run = run;
	vm->samples = 0;
	vm->type_known = vm->emulated = false;
	figures_restart(&vm->figures);
	steering_restart(vm);
}

static void store(struct stats_vm *vm, const struct batch_item *s)
{
	if (s->sample.run != vm->run)
		begin_run(vm, s->sample.run);
	if (s->sample.vcpus)
		vm->vcpus = s->sample.vcpus;
	vm->type_known |= s->sample.type_known;
	vm->emulated |= s->sample.emulated;
	vm->samples += s->request.counters;
	figures_add(&vm->figures, &s->sample.readings);
	steering_observe(vm, &s->request, &s->sample);
}

static void store_until(struct batch *b, size_t end)
{
	for (; b->first < end; b->first++) {
		const struct batch_item *s = &b->items[b->first];

		s->vm->sampling = false;
		s->vm->hung = s->sample.hung;
		if (s->sample.run && s->vm->present) {
			store(s->vm, s);
			b->collector->samples++;
		}
	}
}

static void batch_done(struct pool_task *task)
{
	_cleanup_free_ struct batch *b = (struct batch *)task;
	struct collector *c = b->collector;

	store_until(b, b->end);
	if (c->current != b)
		return;
	c->current = NULL;
	c->libvirt = b->libvirt;
	qb_log(LOG_DEBUG, "statistics: %llu samples", c->samples); /* for tests/bench/stats */
	sample_next(c, stats_table());
}

static bool is_due(const struct collector *c, uint64_t last_ms, uint64_t interval_ms)
{
	return c->round_ms + c->tick_ms / 2 >= last_ms + MIN(interval_ms, c->interval_ms);
}

/* A rate takes two samples, so the first two come quickly. */
static uint64_t counter_interval_ms(const struct collector *c, const struct stats_table *t,
				    unsigned samples)
{
	return samples < 2 || c->round_ms < t->quick_until_ms ? STATS_QUICK_MS : c->interval_ms;
}

static bool balloon_is_due(const struct collector *c, const struct stats_vm *vm)
{
	bool moving = vm->order_mib || c->round_ms < vm->memory.stepped_ms + MEMORY_SETTLE_MS;

	return (vm->dynamic || vm->order_mib) &&
	       is_due(c, vm->sampled_ms, moving ? TICK_MS : STATS_QUICK_MS);
}

static void add_item(struct collector *c, struct stats_vm *vm, bool counters)
{
	struct batch_item *s;

	if (!c->current)
		c->current = hv_xcalloc(1, sizeof(*c->current));
	s = &c->current->items[c->current->count++];
	s->vm = vm;
	s->request = (struct vm_sample_request){
	    .counters = counters,
	    .ask_qemu = pool_stuck(c->pool) < STATS_HUNG_MAX,
	    .ask_type = !vm->type_known,
	    .dynamic = vm->dynamic,
	    .checked_run = vm->checked_run,
	    .target_mib = vm->order_mib,
	};
	vm->sampling = true;
	vm->sampled_ms = c->round_ms;
	if (counters)
		vm->counted_ms = c->round_ms;
}

static void submit(struct collector *c, struct batch *b)
{
	b->task = (struct pool_task){.run = batch_run, .done = batch_done};
	b->collector = c;
	b->libvirt = steal_ptr(c->libvirt);
	b->began_ms = mono_ms();
	b->end = b->count;
	pool_submit(c->pool, &b->task);
}

static void sample_next(struct collector *c, struct stats_table *t)
{
	if (c->current)
		return;
	for (size_t i = 0, added = 0; i < t->count && added < BATCH_MAX; i++) {
		struct stats_vm *vm = t->vms[c->cursor++ % t->count];
		bool counters = is_due(c, vm->counted_ms, counter_interval_ms(c, t, vm->samples));

		if (vm->present && !vm->sampling && (counters || balloon_is_due(c, vm))) {
			add_item(c, vm, counters);
			added++;
		}
	}
	if (c->current)
		submit(c, c->current);
}

/* Only the item that hangs stays with the worker. The items behind it are due again. */
static void leave_behind(struct collector *c)
{
	struct batch *b = c->current;
	size_t claimed = atomic_exchange(&b->claimed, LEFT_BEHIND);

	if (claimed > b->count) /* the worker has just finished */
		return;
	c->current = NULL;
	while (b->end > claimed) {
		struct stats_vm *vm = b->items[--b->end].vm;

		vm->sampling = false;
		vm->sampled_ms = vm->counted_ms = 0;
	}
	if (claimed) {
		store_until(b, claimed - 1);
		b->items[claimed - 1].vm->hung = true;
	}
	if (pool_give_up(c->pool, &b->task)) {
		c->libvirt = b->libvirt;
		free(b);
	}
}

static void follow_facts(const struct collector *c, struct stats_table *t)
{
	const struct fact *f;

	for (size_t i = 0; (f = facts_at(c->facts, i)); i++) {
		struct stats_vm *vm;

		if (f->observed != HV__OBSERVED__OBSERVED_RUNNING &&
		    f->observed != HV__OBSERVED__OBSERVED_PAUSED)
			continue;
		vm = stats_vm_get(t, f->uuid);
		if (!vm->present) { /* the first sample waits: other VMs may be starting */
			vm->sampled_ms = vm->counted_ms = c->round_ms;
			vm->emulated = !host_has_kvm();
			snprintf(vm->name, sizeof(vm->name), "%.*s", HV_NAME_MAX, f->name);
		}
		vm->paused = f->observed == HV__OBSERVED__OBSERVED_PAUSED;
		vm->present_ms = c->round_ms;
	}
	for (size_t i = 0; i < t->count; i++) {
		struct stats_vm *vm = t->vms[i];

		vm->present = vm->present_ms == c->round_ms;
		if (!vm->present && vm->run)
			begin_run(vm, 0);
	}
	stats_expire(t, c->round_ms);
}

void stats_catch_up(void)
{
	if (the_one)
		follow_facts(the_one, stats_table());
}

static void sample_host(struct collector *c, struct stats_table *t)
{
	struct readings readings;

	host_sample(&readings);
	figures_add(&t->host, &readings);
	c->host_ms = c->round_ms;
	c->host_samples++;
	tell_load(c->link, t);
}

static void on_tick(void *data)
{
	struct collector *c = data;
	struct stats_table *t = stats_table();
	qb_loop_timer_handle timer;

	c->round_ms = mono_ms();
	qb_loop_timer_add(c->loop, QB_LOOP_LOW, c->tick_ms * 1000000ULL, c, on_tick, &timer);
	if (c->current && c->round_ms >= c->current->began_ms + STATS_PATIENCE_MS)
		leave_behind(c);
	follow_facts(c, t);
	if (is_due(c, c->host_ms, counter_interval_ms(c, t, c->host_samples)))
		sample_host(c, t);
	steering_plan(t);
	sample_next(c, t);
}

void stats_start(qb_loop_t *loop, struct mailbox *mailbox, struct conn *conn,
		 const struct facts *facts, struct link *link, uint32_t interval_ms)
{
	struct collector *c = hv_xcalloc(1, sizeof(*c));

	c->loop = loop;
	c->pool = pool_new(mailbox, STATS_HUNG_MAX);
	c->conn = conn;
	c->facts = facts;
	c->link = link;
	c->interval_ms = interval_ms ? interval_ms : STATS_INTERVAL_MS;
	c->tick_ms = MIN(c->interval_ms, TICK_MS);
	the_one = c;
	on_tick(c);
}
