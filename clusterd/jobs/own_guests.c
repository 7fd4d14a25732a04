/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/jobs/own_guests.h"

#include "base/deadline.h"
#include "hypervisor/job/job_kind.h"
#include "resource/controller/vm/restart_need.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/level.h"

#include <string.h>

/* A guest that has crashed since decisions stopped. */
struct guest_record {
	char uuid[HV_UUID_LEN + 1];
	uint32_t restarts;   /* in a row */
	uint64_t started_us; /* of the latest */
	uint64_t due_us;     /* of the next; 0: none is planned */
	hv_op_id job;	     /* 0: none is under way */
	bool cancelled;
};

struct own_guests {
	struct intake *intake;
	struct own_guests_ops ops;
	void *user;
	struct set records; /* by uuid */
	uint64_t jobs_begun;
	uint32_t jobs;
	bool briefed; /* this process and its hypervisord have had a current state */
};

static int uuid_cmp(const void *a, const void *b)
{
	return strcmp(a, b);
}

struct own_guests *own_guests_new(struct intake *in, const struct own_guests_ops *ops, void *user)
{
	struct own_guests *g = hv_xcalloc(1, sizeof(*g));

	*g = (struct own_guests){.intake = in, .ops = *ops, .user = user};
	set_init(&g->records, uuid_cmp);
	return g;
}

void own_guests_free(struct own_guests *g)
{
	if (!g)
		return;
	for (size_t i = 0; i < g->records.count; i++)
		free(g->records.items[i]);
	set_done(&g->records);
	free(g);
}

/* ---- what may be restarted */

/* NULL: this host restarts nothing now. */
static const struct node *host_if_able(const struct own_guests *g, const struct own_guests_now *now)
{
	const struct node *n = cluster_node(now->c, now->self);

	if (!now->leased || now->going_down)
		return NULL;
	if (!g->briefed)
		return NULL;
	if (!n || n->incarnation != now->incarnation || n->state != NODE_ONLINE || n->going ||
	    n->leaving != NODE_STAYS || n->off_order)
		return NULL;
	return gate_open(now->c, GATE_HEARD_OWNER) && cluster_arm(now->c) == ARMED ? n : NULL;
}

static bool is_idle(const struct cluster *c, const struct vm *vm)
{
	return vm->state == VM_RUNNING && !vm->op && !vm->stale_ops && !vm->want_paused &&
	       !vm_held(vm) && !vm_start_barred(vm) && !cluster_backup_run(c, vm->uuid);
}

static bool may_restart(struct own_guests *g, const struct cluster *c, const struct vm *vm)
{
	if (!intake_crash_is_unreported(g->intake, vm->uuid))
		return false;
	if (!is_idle(c, vm))
		return false;
	return vm->intent == INTENT_STARTED && vm_restart_need(c, vm) == RESTART_NEEDS_NOTHING &&
	       intake_devices_are_known(g->intake, c, vm);
}

/* ---- restarts */

static struct guest_record *record_of(struct own_guests *g, const struct vm *vm)
{
	struct guest_record *r = set_find(&g->records, vm->uuid);

	if (r)
		return r;
	r = hv_xcalloc(1, sizeof(*r));
	memcpy(r->uuid, vm->uuid, sizeof(r->uuid));
	set_add(&g->records, r);
	return r;
}

static void plan(struct guest_record *r, const struct tuning *t, uint64_t now_us)
{
	if (now_us - r->started_us > t->restart_window_us)
		r->restarts = 0;
	r->due_us = now_us +
		    (r->restarts ? backoff_us(t->start_retry_us, t->start_retry_max_us, r->restarts)
				 : OWN_GUESTS_PATIENCE_US);
}

static void begin(struct own_guests *g, struct guest_record *r, const struct cluster *c,
		  const struct vm *vm)
{
	Hv__HvJob job = HV__HV_JOB__INIT;

	job.id = OWN_GUESTS_JOB | ++g->jobs_begun;
	job.attempt = 1;
	job.kind = HV_JOB_START;
	job.uuid = vm->uuid;
	job.name = vm->name;
	job.timeout_ms = c->tuning.start_timeout_s * 1000;
	job.starts_at_a_time = cluster_start_parallel(c);
	job.find_overlays = true;
	if (!g->ops.start(g->user, vm, job)) {
		r->restarts = vm->restart_limit;
		return;
	}
	r->job = job.id;
	r->cancelled = false;
	r->due_us = 0;
	r->restarts++;
	g->jobs++;
	intake_restarting(g->intake, r->uuid, true);
}

static void end(struct own_guests *g, struct guest_record *r)
{
	r->job = 0;
	g->jobs--;
	intake_restarting(g->intake, r->uuid, false);
}

/* Returns when to look again. */
static uint64_t look_at(struct own_guests *g, const struct own_guests_now *now, const struct vm *vm)
{
	struct guest_record *r = set_find(&g->records, vm->uuid);

	/* The devices of a restarted guest must be tied to its run, or a change would never be reported. */
	if (r)
		intake_devices_are_known(g->intake, now->c, vm);
	if ((r && r->job) || !may_restart(g, now->c, vm))
		return 0;
	r = record_of(g, vm);
	if (!r->due_us)
		plan(r, &now->c->tuning, now->now_us);
	if (r->restarts >= vm->restart_limit)
		return 0;
	if (now->now_us < r->due_us)
		return r->due_us;
	if (g->jobs < now->c->tuning.start_parallel)
		begin(g, r, now->c, vm);
	return 0;
}

static void cancel_jobs(struct own_guests *g)
{
	for (size_t i = 0; i < g->records.count; i++) {
		struct guest_record *r = g->records.items[i];

		if (r->job && !r->cancelled)
			g->ops.cancel(g->user, r->job);
		r->cancelled = true;
	}
}

static void forget_ended(struct own_guests *g)
{
	for (size_t i = g->records.count; i-- > 0;) {
		struct guest_record *r = g->records.items[i];

		if (r->job)
			continue;
		set_remove(&g->records, r);
		free(r);
	}
}

uint64_t own_guests_look(struct own_guests *g, const struct own_guests_now *now)
{
	const struct node *n;
	uint64_t due_us = 0;

	g->briefed |= now->current && now->hypervisor_up;
	if (now->current && !now->barrier) {
		intake_may_report(g->intake);
		forget_ended(g);
		return 0;
	}
	n = host_if_able(g, now);
	if (!n)
		cancel_jobs(g);
	for (size_t i = 0; n && i < n->by_rank.count; i++)
		due_us = deadline_sooner(due_us, look_at(g, now, n->by_rank.items[i]));
	return due_us;
}

const char *own_guests_result(struct own_guests *g, hv_op_id job, Hv__Observed observed,
			      uint64_t now_us)
{
	for (size_t i = 0; job && i < g->records.count; i++) {
		struct guest_record *r = g->records.items[i];

		if (r->job != job)
			continue;
		r->started_us = now_us;
		intake_observed(g->intake, r->uuid, observed);
		if (observed == HV__OBSERVED__OBSERVED_RUNNING)
			intake_restarted(g->intake, r->uuid);
		end(g, r);
		return r->uuid;
	}
	return NULL;
}

void own_guests_hypervisor_gone(struct own_guests *g)
{
	g->briefed = false;
	for (size_t i = 0; i < g->records.count; i++)
		if (((struct guest_record *)g->records.items[i])->job)
			end(g, g->records.items[i]);
}
