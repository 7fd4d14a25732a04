/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/rehearsal.h"

#include "base/text.h"
#include "proto/message.h"
#include "proto/move_obstacles.h"
#include "resource/brain_priv.h"
#include "resource/controller/backup/backup.h"
#include "resource/controller/storage/lun_claims.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/task/restore.h"
#include "resource/forecast/step_result.h"
#include "resource/placement/proof_time.h"
#include "resource/placement/readiness.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/stock.h"
#include "resource/state/zone.h"

#include <stdio.h>
#include <string.h>

#define NEVER_US (UINT64_MAX / 2)
#define HORIZON_US (86400 * HV_US_PER_S) /* no limit of a wait is further away */
#define IDLE_TICKS_MAX 64		 /* in a row, without an operation */
#define FAILURES_LASTING 2		 /* in a row: the next try is taken to fail, too */
#define STEPS_FOR_VM 32			 /* bounds a rehearsal in which VMs move round and round */

struct job {
	hv_op_id op;
	uint64_t began_us, due_us;
};

static int job_cmp(const void *a, const void *b)
{
	const struct job *x = a, *y = b;

	if (x->due_us != y->due_us)
		return x->due_us < y->due_us ? -1 : 1;
	return x->op < y->op ? -1 : x->op > y->op;
}

/* A stop, a check or a resume. The first stop is polite, and its failure is common. */
static bool keeps_failing(const struct vm *vm)
{
	return vm->tries >= FAILURES_LASTING;
}

static bool cannot_migrate(const struct vm *vm)
{
	return vm->migrate_attempts >= FAILURES_LASTING;
}

static bool is_hopeless(const struct cluster *c, const struct operation *op)
{
	const struct vm *vm = op->vm ? cluster_vm(c, op->vm) : NULL;

	if (vm && vm->op == op->id)
		return keeps_failing(vm);
	return op->kind == OP_VM_DESTROY && (op->attempt > 1 || op->deadline_us);
}

static bool is_answered(const struct cluster *c, const struct operation *op)
{
	return op && op->state == OP_RUNNING &&
	       (op->vm || op->kind == OP_FENCE || op->kind == OP_NFS_RELEASE) &&
	       node_is_member(cluster_node(c, op->node)) && !is_hopeless(c, op);
}

static bool fails_tests(const struct cluster *c, const struct node *victim,
			const struct fence_device *d)
{
	bool failed = false;

	for (size_t i = 0; i < d->n_paths; i++) {
		const struct node *by = cluster_node(c, d->paths[i].node);

		if (!by || by == victim || !node_is_member(by))
			continue;
		if (d->paths[i].rc == HV_OK)
			return false;
		failed = true;
	}
	return failed;
}

static bool device_is_dead(const struct rehearsal *r, const struct operation *op)
{
	bool by_device = op->kind == OP_FENCE && !(op->flags & (OP_F_WATCHDOG | OP_F_VACANT));
	const struct node *n = by_device ? cluster_node(r->c, op->victim) : NULL;

	if (!n || zone_same(n->zone, r->dark_zone))
		return n != NULL;
	for (size_t k = 0; r->heeds_tests && k < n->n_devices; k++)
		if (strcmp(n->devices[k]->name, op->device) == 0 &&
		    fails_tests(r->c, n, n->devices[k]))
			return true;
	for (size_t i = 0; i < r->n_dead_bmcs; i++)
		for (size_t k = 0; r->dead_bmcs[i] == n->id && k < n->n_devices; k++)
			if (strcmp(n->devices[k]->name, op->device) == 0)
				return !proof_device_outlives_host(n->devices[k]);
	return false;
}

static void add_job(struct rehearsal *r, const struct operation *op)
{
	struct job *job;
	bool dead;

	if (!is_answered(r->c, op))
		return;
	dead = device_is_dead(r, op);
	r->met_dead_device |= dead;
	/* The brain would try dead devices for ever: one pass over them is enough. */
	if (dead && op->attempt > cluster_node(r->c, op->victim)->n_devices)
		return;
	job = hv_xcalloc(1, sizeof(*job));
	*job = (struct job){op->id, r->now_us, r->now_us};
	job->due_us += dead ? op->timeout_s * HV_US_PER_S : pace_us(&r->pace, r->c, op);
	if (!set_add(&r->jobs, job))
		free(job);
}

static void put_off_retries(struct cluster *c)
{
	size_t count = c->timers.count;
	_cleanup_free_ struct vm **vms = hv_xmemdup(c->timers.items, count * sizeof(*vms));

	for (size_t i = 0; i < count; i++)
		if (vms[i]->state == VM_FAILED || keeps_failing(vms[i]) ||
		    (vm_is_up(vms[i]) &&
		     (vms[i]->n_obstacles || vms[i]->too_busy || cannot_migrate(vms[i]))))
			vm_set_retry(c, vms[i], NEVER_US);
	digest_update(c);
}

static int busy_cmp(const void *a, const void *b)
{
	return strcmp(a, b);
}

static void note_busy(struct rehearsal *r)
{
	set_init(&r->busy, busy_cmp);
	for (size_t i = 0; i < r->c->timers.count; i++) {
		const struct vm *vm = r->c->timers.items[i];

		if (vm->too_busy)
			set_add(&r->busy, hv_xstrdup(vm->uuid));
	}
}

void rehearsal_open(struct rehearsal *r, const struct image *state, uint64_t now_us)
{
	*r = (struct rehearsal){.c = brain_copy(state)};
	r->now_us = now_us > r->c->now_us ? now_us : r->c->now_us;
	action_list_init(&r->out);
	set_init(&r->jobs, job_cmp);
	pace_measure(r->c, &r->pace);
	note_busy(r);
}

void rehearsal_isolate(struct rehearsal *r)
{
	r->c->verdicts_final = true;
	r->c->roll.still = true;
	r->c->alerts.still = true;
	r->c->out = &r->out;
	luns_keep_still(r->c);
	backups_keep_still(r->c);
	replicas_keep_still(r->c);
	r->c->out = NULL;
	put_off_retries(r->c);
	for (size_t i = 0; i < r->c->ops.count; i++)
		add_job(r, r->c->ops.items[i]);
}

void rehearsal_begin(struct rehearsal *r, const struct image *state, uint64_t now_us)
{
	rehearsal_open(r, state, now_us);
	rehearsal_isolate(r);
}

void rehearsal_step(struct rehearsal *r, Hv__Event ev)
{
	ev.at_us = r->now_us;
	ev.proposer = ev.proposer ? ev.proposer : r->c->n_nodes ? r->c->nodes[0]->id : 1;
	ev.seq = 0;
	action_list_clear(&r->out);
	(r->gathers ? brain_gather : brain_step)(r->c, r->c->index + 1, &ev, &r->out);
	for (size_t i = 0; i < r->out.count; i++)
		if (r->out.items[i].kind == ACTION_OP_BEGUN)
			add_job(r, cluster_op(r->c, r->out.items[i].op));
}

void rehearsal_tick(struct rehearsal *r)
{
	Hv__Tick tick = HV__TICK__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	ev.body_case = HV__EVENT__BODY_TICK;
	ev.tick = &tick;
	r->gathers = false;
	digest_update(r->c);
	rehearsal_step(r, ev);
}

void rehearsal_forget_disks(struct rehearsal *r, const char *uuid)
{
	struct vm *vm = vm_get(r->c, uuid);

	r->c->out = &r->out;
	storage_needs(r->c, vm, NULL, 0, MEDIA_PLACES_KNOWN);
	vm->fitness.definition = ~vm_definition(vm);
	vm->compare_snapshots = false;
	vm_touch(r->c, vm);
	digest_update(r->c);
	r->c->out = NULL;
}

void rehearsal_add_units(struct rehearsal *r, const char *host, const char *device, uint32_t units)
{
	struct node *n = node_find_name(r->c, host);

	n->stock = hv_xrealloc(n->stock, n->n_stock + 1, sizeof(*n->stock));
	n->stock[n->n_stock++] = (struct stock){stock_kind_of_device(device), (int32_t)units};
	node_touch(r->c, n);
	digest_update(r->c);
}

static Hv__Observed seen_after(const struct cluster *c, const struct operation *op)
{
	uint32_t success = op_kind_info(op->kind)->success & SEEN_AT_ALL;
	const struct vm *vm = cluster_vm(c, op->vm);

	if (success == SEEN_ABSENT || !vm || vm->node != op->node)
		return HV__OBSERVED__OBSERVED_ABSENT;
	if (success == SEEN_PAUSED || (success == SEEN_AT_ALL && vm->state == VM_PAUSED))
		return HV__OBSERVED__OBSERVED_PAUSED;
	return HV__OBSERVED__OBSERVED_RUNNING;
}

/* A guest that a rule waits for is ready as soon as it runs; the rule's delay still passes. */
static void answer_agent(struct rehearsal *r, const struct vm *vm)
{
	Hv__GuestHealth health = HV__GUEST_HEALTH__INIT;
	Hv__GuestSeen seen = HV__GUEST_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	if (!vm || !readiness_agent_awaited(r->c, vm))
		return;
	seen.uuid = vm->uuid;
	seen.heartbeat = HV__GUEST_HEARTBEAT__HEARTBEAT_OK;
	health.node = ev.proposer = vm->node;
	health.guest = &seen;
	ev.body_case = HV__EVENT__BODY_GUEST_HEALTH;
	ev.guest_health = &health;
	rehearsal_step(r, ev);
}

static bool migration_fails(const struct cluster *c, const struct operation *op)
{
	return op->kind == OP_VM_MIGRATE && (cannot_migrate(cluster_vm(c, op->vm)) ||
					     !node_reachable(cluster_node(c, op->target)));
}

const char *rehearsal_start_obstacle(const struct rehearsal *r, const struct vm *vm,
				     hv_node_id node)
{
	return r->findings && vm
		   ? move_obstacles_find(r->findings->starts, vm->name, node_name(r->c, node))
		   : NULL;
}

/* Malloc'ed, and fit for an event; NULL: none. */
static char *obstacle_of(const struct rehearsal *r, const struct operation *op)
{
	const char *known = NULL;
	char *text = NULL;

	if (op->kind == OP_VM_MIGRATE)
		known = move_obstacles_find(r->obstacles, cluster_vm(r->c, op->vm)->name,
					    node_name(r->c, op->target));
	if (op->kind == OP_VM_START)
		known = rehearsal_start_obstacle(r, cluster_vm(r->c, op->vm), op->node);
	text_set_optional(&text, known ? known : "");
	if (text)
		hv_text_flatten(text);
	return text;
}

/* A drain has stopped the step, to go on with it on another host. */
static bool restore_is_interrupted(const struct cluster *c, const struct operation *op)
{
	const struct vm *vm = cluster_vm(c, op->vm);

	return op->kind == OP_TASK_STEP && op->cancel && vm && restore_is_movable(c, vm);
}

static Hv__StepResult *result_of_step(struct rehearsal *r, const struct operation *op)
{
	struct vm *vm = op->kind == OP_TASK_STEP ? vm_get(r->c, op->vm) : NULL;
	Hv__StepResult *result;

	if (!r->completes_tasks || !vm || !vm->task || (vm->task->flags & STEP_AFTER_FILL))
		return NULL;
	r->c->out = &r->out;
	result = rehearsed_step(r->c, vm);
	if (result)
		digest_update(r->c);
	r->c->out = NULL;
	return result;
}

static void answer(struct rehearsal *r, const struct job *job)
{
	const struct operation *op = cluster_op(r->c, job->op);
	Hv__OpResult res = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	_cleanup_message_ Hv__StepResult *step = NULL;
	_cleanup_free_ char *obstacle = NULL;
	char started[HV_UUID_LEN + 1];

	if (!is_answered(r->c, op))
		return;
	r->now_us = job->due_us > r->now_us ? job->due_us : r->now_us;
	res.op = op->id;
	res.attempt = op->attempt;
	res.node = ev.proposer = op->node;
	res.began_us = job->began_us;
	res.ended_us = r->now_us;
	obstacle = obstacle_of(r, op);
	if (op->kind == OP_VM_MIGRATE && !(op->flags & OP_F_PAUSED) && set_find(&r->busy, op->vm)) {
		res.rc = HV_HELD;
		res.text = (char *)"at the latest try the guest changed its memory too fast for "
				   "its max_pause_ms";
		res.observed = HV__OBSERVED__OBSERVED_RUNNING;
	} else if (obstacle && op->kind == OP_VM_START) {
		res.rc = HV_FAILED;
		res.text = obstacle;
		res.observed = HV__OBSERVED__OBSERVED_ABSENT;
	} else if (obstacle || migration_fails(r->c, op)) {
		res.rc = obstacle ? HV_OBSTACLE : HV_FAILED;
		res.text = obstacle ? obstacle : res.text;
		res.observed = op->flags & OP_F_PAUSED ? HV__OBSERVED__OBSERVED_PAUSED
						       : HV__OBSERVED__OBSERVED_RUNNING;
	} else if (op->vm) {
		res.rc = restore_is_interrupted(r->c, op) ? HV_CANCELLED : HV_OK;
		res.observed = seen_after(r->c, op);
		res.step = step = res.rc == HV_OK ? result_of_step(r, op) : NULL;
	} else if (device_is_dead(r, op)) {
		res.rc = HV_TIMEOUT;
		res.text = (char *)"the device has lost its power, too";
	} else {
		res.fenced_node = op->flags & OP_F_FINAL ? op->victim : 0;
		res.power = HV__POWER__POWER_ON;
	}
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &res;
	if (r->on_done && res.rc == HV_OK)
		r->on_done(r->arg, op);
	if (r->on_failed && res.rc != HV_OK)
		r->on_failed(r->arg, op);
	snprintf(started, sizeof(started), "%s", op->kind == OP_VM_START ? op->vm : "");
	rehearsal_step(r, ev);
	if (res.rc != HV_OK)
		put_off_retries(r->c);
	if (*started)
		answer_agent(r, cluster_vm(r->c, started));
}

const Hv__FoundGuest *rehearsal_guest_of(const struct rehearsal *r, const struct vm *vm)
{
	for (size_t i = 0; r->findings && i < r->findings->n_guests; i++)
		if (strcmp(r->findings->guests[i]->uuid, vm->uuid) == 0)
			return r->findings->guests[i];
	return NULL;
}

/* False: no host is known to run the new VM. */
static bool report_guest(struct rehearsal *r, const struct vm *vm)
{
	const Hv__FoundGuest *guest = rehearsal_guest_of(r, vm);
	const struct node *n = guest ? cluster_node_by_name(r->c, guest->node) : NULL;
	Hv__VmObserved observed = HV__VM_OBSERVED__INIT;
	Hv__DomainSeen seen = HV__DOMAIN_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	if (!n || !node_reachable(n))
		return false;
	seen.uuid = guest->uuid;
	seen.observed =
	    guest->paused ? HV__OBSERVED__OBSERVED_PAUSED : HV__OBSERVED__OBSERVED_RUNNING;
	observed.node = ev.proposer = n->id;
	observed.domain = &seen;
	ev.body_case = HV__EVENT__BODY_VM_OBSERVED;
	ev.vm_observed = &observed;
	rehearsal_step(r, ev);
	return true;
}

/* A new VM runs on no host, unless one has found it. False: there is no host to say so. */
static bool answer_search(struct rehearsal *r)
{
	for (size_t i = 0; i < r->c->sought.count; i++) {
		const struct vm *vm = r->c->sought.items[i];
		Hv__VmsAbsent absent = HV__VMS_ABSENT__INIT;
		Hv__Event ev = HV__EVENT__INIT;
		char *uuid = vm->uuid;

		if (!vm->removing && report_guest(r, vm))
			return true;
		for (size_t k = 0; k < vm->n_sought && !absent.node; k++)
			if (node_reachable(cluster_node(r->c, vm->sought[k])))
				absent.node = vm->sought[k];
		if (!absent.node)
			continue;
		absent.looked = r->c->index;
		absent.uuids = &uuid;
		absent.n_uuids = 1;
		ev.body_case = HV__EVENT__BODY_VMS_ABSENT;
		ev.vms_absent = &absent;
		rehearsal_step(r, ev);
		return true;
	}
	return false;
}

/* Time alone also brings self-tests and balance, which are no answer to the question. */
static bool waits_for_time(const struct rehearsal *r)
{
	const struct cluster *c = r->c;
	bool overtaken = r->n_dead_bmcs || r->dark_zone || r->met_dead_device; /* by the watchdog */

	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->deadline_us && (c->nodes[i]->state == NODE_LOST ||
						 (overtaken && c->nodes[i]->state == NODE_FENCING)))
			return true;
	if (c->timers.count && ((const struct vm *)c->timers.items[0])->retry_us != NEVER_US)
		return true;
	return c->ready.count || c->reserving.count || c->tasks.count;
}

static bool tick_before(struct rehearsal *r, uint64_t limit_us)
{
	uint64_t deadline_us = waits_for_time(r) ? brain_next_deadline_us(r->c) : 0;

	if (!deadline_us || deadline_us >= limit_us)
		return false;
	r->now_us = deadline_us > r->now_us ? deadline_us : r->now_us;
	rehearsal_tick(r);
	return true;
}

static void answer_first(struct rehearsal *r)
{
	_cleanup_free_ struct job *job = r->jobs.items[0];

	set_remove(&r->jobs, job);
	answer(r, job);
}

/* Rules may make one start depend on another, so their VMs take the usual way. */
static void skip_starts(struct rehearsal *r)
{
	struct cluster *c = r->c;

	c->out = &r->out;
	for (size_t i = c->reserving.count; i-- > 0;) {
		struct vm *vm = c->reserving.items[i];

		if (!vm->ready || vm->n_rules || vm->stale_ops || vm->task || vm->request ||
		    vm_is_saved(vm))
			continue;
		vm_set_node(c, vm, vm->reserved);
		vm_set_state(c, vm, VM_RUNNING);
		vm->prefer = vm->recover_from = 0;
		c->freed = true;
	}
	c->out = NULL;
}

static void answer_wave(struct rehearsal *r, uint64_t due_us)
{
	r->gathers = true;
	while (r->jobs.count && ((const struct job *)r->jobs.items[0])->due_us <= due_us)
		answer_first(r);
	if (r->untimed)
		skip_starts(r);
	rehearsal_tick(r);
}

void rehearsal_finish(struct rehearsal *r)
{
	size_t steps = (r->c->vms.count + IDLE_TICKS_MAX) * (STEPS_FOR_VM + r->c->n_nodes);
	unsigned idle = 0;

	while (steps--) {
		struct job *job;

		if (answer_search(r))
			continue;
		job = r->jobs.count ? r->jobs.items[0] : NULL;
		if (idle < IDLE_TICKS_MAX &&
		    tick_before(r, job ? job->due_us : r->now_us + HORIZON_US)) {
			idle++;
			continue;
		}
		if (!job)
			return;
		idle = 0;
		if (r->in_waves)
			answer_wave(r, job->due_us);
		else
			answer_first(r);
	}
}

struct cluster *rehearsal_end(struct rehearsal *r)
{
	for (size_t i = 0; i < r->jobs.count; i++)
		free(r->jobs.items[i]);
	set_done(&r->jobs);
	for (size_t i = 0; i < r->busy.count; i++)
		free(r->busy.items[i]);
	set_done(&r->busy);
	action_list_done(&r->out);
	return steal_ptr(r->c);
}
