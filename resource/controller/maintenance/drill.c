/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/drill.h"

#include "resource/controller/node_machine.h"

#define ON_REQUEST "cut short on request, without a result"
#define CALM_S 5
#define AFTERMATH_S 60 /* a device that was given up may still switch, and must not meet VMs */

/* Never 0, which stands for "has not happened". */
static uint64_t since_strike(const struct drill *d, uint64_t at_us)
{
	return at_us > d->struck_us ? at_us - d->struck_us : 1;
}

/* A drill that was cut short says nothing about the host. */
static void record_result(struct cluster *c, struct node *n)
{
	const struct drill *d = &c->roll.drill;
	uint32_t way = d->by_watchdog ? WAY_WATCHDOG : WAY_DEVICE;

	if (d->rc == HV_CANCELLED)
		return;
	n->drill_wall_ms = c->wall_ms;
	n->drill_by_watchdog = d->by_watchdog;
	n->drill_failed = d->rc != HV_OK;
	n->drill_failures = d->rc ? n->drill_failures | way : n->drill_failures & ~way;
	n->drill_disproved &= n->drill_failures;
	node_touch(c, n);
}

/* ---- up to the strike */

static bool is_busy(const struct node *n)
{
	return n->incoming.count || n->stale_ops || node_has_steps(n);
}

/* False: the drill has a fault. */
static bool may_go_on(struct cluster *c, const struct node *n, const char *obstacle)
{
	struct roll *r = &c->roll;

	if (r->ending)
		drill_fault(c, HV_CANCELLED, ON_REQUEST);
	if (obstacle)
		drill_fault(c, HV_REFUSED, "%s", obstacle);
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *vm = n->owned.items[i];

		if (!drill_has_made(r, vm->uuid))
			drill_fault(c, HV_REFUSED, "vm %s runs on %s", vm->name, n->name);
	}
	if (roll_is_late(c))
		drill_fault(c, HV_TIMEOUT, "%s and the drill's VMs are not ready after %u s",
			    n->name, DRILL_PHASE_S);
	return !r->drill.rc;
}

static void settle_staging(struct cluster *c, const struct node *n, const char *obstacle)
{
	bool ready = may_go_on(c, n, obstacle) && drill_vms_stage(c, n);

	if (c->roll.drill.rc) {
		roll_enter(c, ROLL_CLEANING, DRILL_PHASE_S);
	} else if (ready && !is_busy(n) && c->roll.phase == ROLL_STAGING) {
		roll_enter(c, ROLL_CONFIRMING, DRILL_PHASE_S);
		roll_begin_step(c, OP_ROLL_CHECK, 0);
	}
}

static void take_forecast(struct drill *d, const Hv__DrillForecast *f)
{
	d->lost_forecast_us = f->lost_us;
	d->proven_forecast_us = f->proven_us;
	for (size_t i = 0; i < d->n_vms && i < f->n_running_us; i++)
		d->vms[i].forecast_us = f->running_us[i];
}

/* Beyond the devices' own time-outs, which give the better answer. */
static uint32_t strike_limit_s(const struct node *n)
{
	uint32_t limit_s = DRILL_PHASE_S + 4 * (n->watch.watchdog_ms / 1000);

	for (size_t i = 0; i < n->n_devices; i++)
		limit_s += n->devices[i]->timeout_s + n->devices[i]->delay_s +
			   n->devices[i]->delay_random_s;
	return limit_s;
}

static void strike(struct cluster *c, struct node *n)
{
	struct roll *r = &c->roll;
	_cleanup_free_ char *objection = drill_objection(c, n, &r->drill);

	if (!may_go_on(c, n, objection))
		return;
	if (is_busy(n)) {
		roll_enter(c, ROLL_STAGING, DRILL_PHASE_S);
		return;
	}
	roll_enter(c, ROLL_STRIKING, strike_limit_s(n));
	r->drill.struck_us = c->now_us;
	r->turn.unsure = true;
	r->turn.boot = hv_xstrdup(n->boot_id ? n->boot_id : "unknown");
	if (r->drill.by_watchdog)
		roll_begin_step(c, OP_ROLL_REBOOT, 0);
	else if (node_want_fence(c, n, WHY(FENCE_ASKED, .subject = n->name, .text = DRILL_ACTOR)))
		n->fence_forced = true;
	else
		drill_fault(c, HV_CANCELLED, "no other member could fence %s", n->name);
}

void drill_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	struct node *n = roll_step_ended(c, op, res);
	bool confirms = c->roll.phase == ROLL_CONFIRMING;

	if (!n)
		return;
	if (res->rc == HV_FAILED && !confirms)
		drill_disprove(c, n);
	if (res->rc != HV_OK) {
		drill_fault(c, confirms || res->rc == HV_FAILED ? res->rc : HV_CANCELLED, "%s: %s",
			    n->name, res->text);
	} else if (confirms) {
		if (res->drill)
			take_forecast(&c->roll.drill, res->drill);
		strike(c, n);
	}
}

/* ---- after it */

/* The quorum may not bear a second loss. */
static void watch_others(struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < c->n_nodes && !n->away_index; i++) {
		const struct node *other = c->nodes[i];

		if (other != n && other->configured && other->away_index)
			drill_fault(c, c->roll.drill.by_watchdog ? HV_CANCELLED : HV_NODE_LOST,
				    "%s has left the cluster in place of %s", other->name, n->name);
	}
}

/* A host that boots fast is back before time proves anything, and its report is the proof. */
static void settle_striking(struct cluster *c, struct node *n)
{
	struct roll *r = &c->roll;
	struct drill *d = &r->drill;

	if (n->away_index && !d->lost_us)
		d->lost_us = since_strike(d, n->away_us);
	if (r->ending && !n->away_index && r->turn.boot)
		drill_fault(c, HV_CANCELLED, ON_REQUEST);
	watch_others(c, n);
	if (n->state == NODE_OFFLINE && n->reason.code == REASON_CONFIRMED)
		drill_fault(c, HV_FAILED, "an administrator had to confirm that %s is off",
			    n->name);
	if (roll_is_late(c))
		drill_fault(c, HV_TIMEOUT, "%s is not proven off after %u s", n->name,
			    strike_limit_s(n));
	if (d->rc) {
		drill_call_off(c, n);
		roll_enter(c, ROLL_RETURNING, r->host_timeout_s + AFTERMATH_S);
	} else if (n->state == NODE_OFFLINE || !r->turn.boot) {
		d->proven_us = since_strike(d, c->now_us);
		roll_enter(c, ROLL_RECOVERING, DRILL_PHASE_S);
	}
}

static void settle_recovering(struct cluster *c, const struct node *n)
{
	struct drill *d = &c->roll.drill;
	const struct vm *down = NULL;

	for (size_t i = 0; i < d->n_vms; i++) {
		struct drill_vm *it = &d->vms[i];
		const struct vm *vm = it->made && !it->running_us ? cluster_vm(c, it->uuid) : NULL;

		if (vm && vm->state == VM_RUNNING && vm->node != n->id)
			it->running_us = since_strike(d, c->now_us);
		else if (vm)
			down = vm;
	}
	if (down && c->roll.ending)
		drill_fault(c, HV_CANCELLED, ON_REQUEST);
	if (down && (roll_is_late(c) || down->given_up)) {
		_cleanup_free_ char *why = reason_sentence(&down->reason);

		drill_fault(c, HV_FAILED, "vm %s has not started on another host: %s", down->name,
			    why);
	}
	if (!down || d->rc)
		roll_enter(c, ROLL_RETURNING, c->roll.host_timeout_s);
}

static void settle_returning(struct cluster *c, struct node *n)
{
	struct roll *r = &c->roll;
	_cleanup_free_ char *lack = roll_unhealthy(c, n);

	if (!lack && r->turn.boot && !r->drill.rc) {
		drill_disprove(c, n);
		drill_fault(c, HV_FAILED, "%s counted as off, but has kept running", n->name);
	}
	if (roll_lasts(c, !lack, r->turn.boot ? AFTERMATH_S : CALM_S)) {
		r->turn.unsure = false;
	} else if (lack && roll_is_late(c)) {
		drill_fault(c, HV_TIMEOUT, "after %u s of waiting, %s", r->host_timeout_s, lack);
	} else {
		if (roll_is_late(c))
			r->deadline_us = r->timer_us;
		return;
	}
	record_result(c, n);
	roll_enter(c, ROLL_CLEANING, DRILL_PHASE_S);
}

static void settle_cleaning(struct cluster *c, struct node *n)
{
	const struct vm *left;

	drill_vms_tidy(c);
	left = drill_vm_left(c);
	if (left && !roll_is_late(c))
		return;
	if (left)
		drill_fault(c, HV_TIMEOUT, "vm %s is not deleted yet", left->name);
	if (c->roll.turn.unsure) {
		roll_stop(c, c->roll.drill.rc, NULL);
		return;
	}
	roll_enter(c, ROLL_RESUMING, c->roll.host_timeout_s);
	roll_resume_host(c, n);
}

/* True: the drill is in another phase now. */
static bool advance(struct cluster *c, struct node *n)
{
	_cleanup_free_ char *obstacle = roll_obstacle(c);
	enum roll_phase phase = c->roll.phase;
	struct roll *r = &c->roll;

	if (r->drill.struck_us && !r->turn.boot && !r->drill.back_us)
		r->drill.back_us = since_strike(&r->drill, c->now_us);
	if (r->phase == ROLL_STAGING || r->phase == ROLL_CONFIRMING)
		settle_staging(c, n, obstacle);
	else if (r->phase == ROLL_STRIKING)
		settle_striking(c, n);
	else if (r->phase == ROLL_RECOVERING)
		settle_recovering(c, n);
	else if (r->phase == ROLL_RETURNING)
		settle_returning(c, n);
	else
		settle_cleaning(c, n);
	return r->phase != phase;
}

void drill_settle(struct cluster *c)
{
	struct roll *r = &c->roll;
	struct node *n = r->drill.order && !r->still ? node_get(c, r->hosts[0].node) : NULL;

	while (n && r->state == ROLL_RUNNING && r->phase >= ROLL_STAGING && advance(c, n))
		roll_settle(c);
	/* The roll was cut short. Only once, because a later fence is not the drill's. */
	if (n && r->state != ROLL_RUNNING && r->phase == ROLL_STRIKING && r->turn.boot) {
		free(steal_ptr(r->turn.boot));
		drill_call_off(c, n);
	}
	drill_vms_tidy(c);
}
