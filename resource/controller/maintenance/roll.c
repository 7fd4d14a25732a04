/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/roll.h"

#include "resource/controller/fence/arm.h"
#include "resource/controller/maintenance/drain.h"
#include "resource/controller/maintenance/drain_deaths.h"
#include "resource/controller/maintenance/drill.h"
#include "resource/controller/maintenance/node_shutdown.h"
#include "resource/controller/maintenance/roll_ceph.h"
#include "resource/controller/maintenance/roll_tied.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#include <stdarg.h>

#define ANSWER_S 120 /* for a check; and beyond an update's time, which its host watches */
#define CALM_S 5     /* a daemon that fails after its start has usually done so by then */

static struct roll_host *host_of(struct roll *r)
{
	return (struct roll_host *)roll_current(r);
}

/* NULL: there is none, or the cluster has forgotten it. */
static struct node *turn_node(struct cluster *c)
{
	return c->roll.at < c->roll.n_hosts ? node_get(c, c->roll.hosts[c->roll.at].node) : NULL;
}

static bool is_leaving_cluster(const struct cluster *c, const struct node *n)
{
	return !n || !n->configured || (c->list.change == LIST_LEAVE && c->list.node == n->id);
}

static void set_text(char **field, const char *text)
{
	free(*field);
	*field = text && *text ? hv_xstrdup(text) : NULL;
}

static uint64_t in_s(const struct cluster *c, uint32_t seconds)
{
	return c->now_us + seconds * HV_US_PER_S;
}

static void end_step(struct cluster *c)
{
	if (c->roll.step_op)
		op_end(c, op_get(c, c->roll.step_op), HV_CANCELLED, NULL);
	c->roll.step_op = 0;
}

/* A host that an administrator has drained stays so. */
void roll_resume_host(struct cluster *c, struct node *n)
{
	if (c->roll.turn.drained && !is_leaving_cluster(c, n) && n->admin != NODE_ACTIVE)
		drain_cancel(c, n, ROLL_ACTOR);
	c->roll.turn.drained = false;
}

static bool may_resume(const struct cluster *c, const struct node *n)
{
	const struct roll_turn *t = &c->roll.turn;
	_cleanup_free_ char *lack = t->updated ? roll_unhealthy(c, n) : NULL;

	return n->admin != NODE_MAINTENANCE || (!t->unsure && !lack);
}

/* A shutdown that systemd has begun goes on, whatever the roll does. */
static void take_back_reboot(struct cluster *c, struct node *n)
{
	if (c->roll.phase == ROLL_REBOOTING && node_is_member(n) && n->leaving == NODE_REBOOTS &&
	    !n->going)
		node_shutdown_cancel(c, n, ROLL_ACTOR);
}

/* ---- the end */

void roll_set_update_open(struct cluster *c, struct node *n, bool open)
{
	n->update_open = open;
	node_touch(c, n);
}

static void finish(struct cluster *c, enum roll_state state, enum hv_rc rc, const char *cause)
{
	struct roll *r = &c->roll;
	struct node *n = turn_node(c);
	const struct roll_host *h = roll_current(r);
	_cleanup_free_ char *text = NULL, *hint = NULL, *both = NULL;
	bool was_running = r->state == ROLL_RUNNING;

	end_step(c);
	if (r->drill.rc) {
		rc = r->drill.rc;
		cause = r->drill.fault;
		state = rc == HV_CANCELLED ? ROLL_CANCELLED : ROLL_STOPPED;
	}
	if (n && was_running)
		take_back_reboot(c, n);
	/* Only these two results say that the program has ended, or has never begun. */
	if (n && was_running && r->phase == ROLL_UPDATING && rc != HV_FAILED && rc != HV_NOT_FOUND)
		roll_set_update_open(c, n, true);
	if (!n || may_resume(c, n))
		roll_resume_host(c, n);
	r->state = (r->dry_run || r->drill.order) && state == ROLL_STOPPED ? ROLL_DONE : state;
	r->rc = rc;
	r->ending = false;
	r->deadline_us = r->timer_us = 0;
	set_text(&r->cause, cause);
	text = roll_text(c);
	hint = roll_hint(c);
	both = hv_xasprintf("%.380s%s%s", text, hint ? "; " : "", hint ? hint : "");
	journal(c, state == ROLL_STOPPED && !r->dry_run ? SEV_WARNING : SEV_NOTICE, "roll",
		h ? h->name : "", was_running ? "running" : "stopped", roll_state_name(r->state),
		both);
	if (was_running)
		op_end(c, op_get(c, r->op), rc, both);
}

void roll_stop(struct cluster *c, enum hv_rc rc, const char *cause)
{
	if (c->roll.state == ROLL_RUNNING)
		finish(c, c->roll.ending ? ROLL_CANCELLED : ROLL_STOPPED, rc, cause);
}

static _printf_(3, 4) void fail(struct cluster *c, enum hv_rc rc, const char *fmt, ...)
{
	_cleanup_free_ char *cause = NULL;
	va_list ap;

	va_start(ap, fmt);
	cause = hv_xvasprintf(fmt, ap);
	va_end(ap);
	roll_stop(c, rc, cause);
}

void roll_cancel(struct cluster *c, const char *actor)
{
	struct roll *r = &c->roll;
	_cleanup_free_ char *cause = hv_xasprintf("cancelled by %s", actor);
	bool at_work = r->phase == ROLL_UPDATING || r->phase >= ROLL_STAGING ||
		       (r->turn.updated && r->phase != ROLL_CHECKING);

	if (r->state != ROLL_RUNNING || r->ending || !at_work) {
		finish(c, ROLL_CANCELLED, HV_CANCELLED, cause);
		return;
	}
	r->ending = true;
	journal(c, SEV_NOTICE, "roll", host_of(r)->name, "running", "ending", cause);
}

/* ---- phases */

void roll_enter(struct cluster *c, enum roll_phase phase, uint32_t limit_s)
{
	struct roll *r = &c->roll;
	const char *from = roll_phase_name(r->phase);

	end_step(c);
	r->phase = phase;
	r->deadline_us = limit_s ? in_s(c, limit_s) : 0;
	r->timer_us = 0;
	if (phase >= ROLL_DRAINING && phase != ROLL_DRAINED) {
		_cleanup_free_ char *text = roll_text(c);

		journal(c, SEV_INFO, "roll", host_of(r)->name, from, roll_phase_name(phase), text);
	}
}

void roll_begin_step(struct cluster *c, enum op_kind kind, uint32_t timeout_s)
{
	struct roll *r = &c->roll;
	const struct op_spec spec = {
	    .kind = kind, .node = host_of(r)->node, .parent = r->op, .timeout_s = timeout_s};
	const struct operation *op = op_begin(c, &spec, NULL);

	if (op)
		r->step_op = op->id;
	else
		roll_stop(c, HV_LIMIT, "too many operations are in progress");
}

static void wait_for_hosts(struct cluster *c, enum roll_phase phase)
{
	roll_enter(c, phase, c->roll.host_timeout_s);
}

void roll_next(struct cluster *c, enum roll_outcome outcome)
{
	struct roll *r = &c->roll;

	r->hosts[r->at++].outcome = outcome;
	record_clear(&record_roll_turn, &r->turn);
	r->turn = (struct roll_turn){0};
}

static void next_host(struct cluster *c, enum roll_outcome outcome)
{
	struct roll *r = &c->roll;

	roll_next(c, outcome);
	op_progress(c, op_get(c, r->op), r->at, (uint32_t)r->n_hosts);
	wait_for_hosts(c, ROLL_WAITING);
	if (r->at == r->n_hosts)
		finish(c, ROLL_DONE, HV_OK, NULL);
	else if (r->ending)
		roll_stop(c, HV_CANCELLED, "cancelled");
}

static void checks_over(struct cluster *c)
{
	struct roll *r = &c->roll;
	size_t refused = 0;

	for (size_t i = 0; i < r->n_hosts; i++)
		refused += r->hosts[i].outcome == ROLL_HOST_REFUSED;
	if (refused)
		fail(c, HV_REFUSED, "%zu of %zu hosts could not be updated", refused, r->n_hosts);
	else if (r->dry_run || r->at == r->n_hosts)
		finish(c, ROLL_DONE, HV_OK, NULL);
	else
		wait_for_hosts(c, ROLL_WAITING);
}

static void check_from(struct cluster *c, uint32_t i)
{
	c->roll.checked = i;
	wait_for_hosts(c, ROLL_CHECKING);
	if (i == c->roll.n_hosts)
		checks_over(c);
}

void roll_run(struct cluster *c, const char *actor)
{
	struct roll *r = &c->roll;
	struct operation *op = op_begin(c, &(struct op_spec){.kind = OP_ROLL}, NULL);

	hv_assert(op);
	journal_why(c, SEV_NOTICE, "roll", "", roll_state_name(r->state),
		    r->dry_run ? "dry run" : "running", WHY(ADMIN, .subject = actor));
	r->state = ROLL_RUNNING;
	r->op = op->id;
	r->rc = HV_OK;
	set_text(&r->cause, NULL);
	op_progress(c, op, r->at, (uint32_t)r->n_hosts);
	check_from(c, r->at);
}

bool roll_lasts(struct cluster *c, bool condition, uint32_t seconds)
{
	struct roll *r = &c->roll;

	if (!condition)
		r->timer_us = 0;
	else if (!r->timer_us)
		r->timer_us = in_s(c, seconds);
	return condition && c->now_us >= r->timer_us;
}

static void wait_out(struct cluster *c, const char *trouble)
{
	roll_ceph_extend(c);
	if (roll_is_late(c))
		fail(c, HV_TIMEOUT, "after %u s of waiting, %s", c->roll.host_timeout_s, trouble);
}

/* A start ends by itself when it stalls, and restoring a large saved VM may outlast --host-timeout. */
static void wait_for_start(struct cluster *c, const char *trouble)
{
	if (roll_is_late(c) && gate_open(c, GATE_ROLL_LONG_START))
		c->roll.deadline_us = in_s(c, c->roll.host_timeout_s);
	wait_out(c, trouble);
}

/* CHECKING and FORECASTING. */
static void settle_check(struct cluster *c, const struct node *n, const char *obstacle)
{
	struct roll *r = &c->roll;

	if (obstacle && r->step_op) {
		wait_for_hosts(c, r->phase == ROLL_CHECKING ? ROLL_CHECKING : ROLL_WAITING);
	} else if (obstacle) {
		wait_out(c, obstacle);
	} else if (!r->step_op) {
		roll_enter(c, r->phase, ANSWER_S);
		roll_begin_step(c, OP_ROLL_CHECK, 0);
	} else if (roll_is_late(c)) {
		fail(c, HV_TIMEOUT, "%s has not answered its check within %u s", n->name, ANSWER_S);
	}
}

/* A reboot counts whoever has made it. */
static void notice_reboot(struct cluster *c, const struct node *n)
{
	struct roll *r = &c->roll;

	if (!r->turn.boot || !n->boot_id || strcmp(n->boot_id, r->turn.boot) == 0)
		return;
	set_text(&r->turn.boot, NULL);
	r->hosts[r->at].rebooted = true;
}

static bool has_work_left(const struct roll *r)
{
	return !r->turn.updated || (r->turn.boot && !r->ending);
}

static void settle_waiting(struct cluster *c, const char *obstacle)
{
	if (!has_work_left(&c->roll))
		wait_for_hosts(c, ROLL_VERIFYING);
	else if (obstacle)
		wait_out(c, obstacle);
	else
		roll_enter(c, ROLL_FORECASTING, ANSWER_S);
}

/* The forecast has seen none, but it is a moment old. */
static const struct vm *would_restart(const struct cluster *c, const struct node *n)
{
	for (size_t i = 0; i < n->owned.count && !c->roll.restart_vms; i++) {
		const struct vm *vm = n->owned.items[i];

		if (!vm->live_migration && vm->intent == INTENT_STARTED && !vm->relocating &&
		    !(c->roll.stop_tied && roll_vm_is_tied(c, vm)))
			return vm;
	}
	return NULL;
}

static void settle_draining(struct cluster *c, struct node *n, const char *obstacle)
{
	const struct vm *vm = would_restart(c, n);
	_cleanup_free_ char *held = NULL, *deaths = drain_deaths_text(n);

	if (!obstacle && !vm)
		roll_tied_stop(c, n);
	if (n->admin == NODE_MAINTENANCE && deaths) {
		fail(c, HV_FAILED, "%s", deaths);
	} else if (n->admin == NODE_MAINTENANCE) {
		wait_for_hosts(c, ROLL_DRAINED);
	} else if (obstacle) {
		roll_resume_host(c, n);
		wait_for_hosts(c, ROLL_WAITING);
	} else if (n->admin == NODE_ACTIVE) {
		fail(c, HV_CANCELLED, "the drain of %s was cancelled", n->name);
	} else if (vm) {
		fail(c, HV_REFUSED, "%s: vm %s cannot move live; --restart-vms shuts it down",
		     n->name, vm->name);
	} else if (!n->drain_op) {
		held = reason_sentence(&n->reason);
		fail(c, HV_HELD, "%s is not drained: %s", n->name, held);
	}
}

/* The announcement spares the host its fencing. No VM is there to be frozen for it. */
static void begin_reboot(struct cluster *c, struct node *n)
{
	wait_for_hosts(c, ROLL_REBOOTING);
	c->roll.turn.unsure = true;
	node_shutdown_begin(c, n, true, ROLL_ACTOR);
	node_shutdown_thaw(c, n, false);
	roll_begin_step(c, OP_ROLL_REBOOT, 0);
}

static void settle_drained(struct cluster *c, struct node *n, const char *obstacle)
{
	struct roll *r = &c->roll;
	_cleanup_free_ char *starting = r->turn.updated ? NULL : roll_starting(c);

	if (!has_work_left(r)) {
		wait_for_hosts(c, ROLL_VERIFYING);
	} else if (obstacle && c->blocked.count && r->turn.drained && may_resume(c, n) &&
		   node_reachable(n)) {
		roll_resume_host(c, n); /* VMs of the host in trouble need the room */
		wait_for_hosts(c, ROLL_WAITING);
	} else if (obstacle) {
		wait_out(c, obstacle);
	} else if (starting) {
		wait_for_start(c, starting);
	} else if (r->drill.order) {
		roll_enter(c, ROLL_STAGING, DRILL_PHASE_S);
	} else if (r->turn.updated) {
		begin_reboot(c, n);
	} else if (r->reboot == HV__ROLL_REBOOT__REBOOT_ONLY) {
		r->turn.updated = true;
		set_text(&r->turn.boot, n->boot_id);
		begin_reboot(c, n);
	} else {
		roll_enter(c, ROLL_UPDATING, r->update_timeout_s + ANSWER_S);
		r->turn.unsure = true;
		set_text(&host_of(r)->output, NULL);
		roll_begin_step(c, OP_ROLL_UPDATE, r->update_timeout_s);
	}
}

static void settle_updating(struct cluster *c, const struct node *n)
{
	if (roll_lasts(c, n->state != NODE_ONLINE, c->roll.host_timeout_s))
		fail(c, HV_NODE_LOST,
		     "%s has left the cluster during its update, and is not back "
		     "after %u s",
		     n->name, c->roll.host_timeout_s);
	else if (roll_is_late(c))
		fail(c, HV_TIMEOUT, "%s has not reported the end of its update within %u s",
		     n->name, c->roll.update_timeout_s);
}

static void settle_rebooting(struct cluster *c, const struct node *n)
{
	if (!c->roll.turn.boot)
		wait_for_hosts(c, ROLL_VERIFYING);
	else if (roll_is_late(c))
		fail(c, HV_TIMEOUT, "%s %s within %u s", n->name,
		     n->state == NODE_ONLINE ? "has not rebooted" : "is not back from its reboot",
		     c->roll.host_timeout_s);
}

static void settle_verifying(struct cluster *c, struct node *n)
{
	struct roll *r = &c->roll;
	_cleanup_free_ char *lack = roll_unhealthy(c, n);

	if (roll_lasts(c, !lack, CALM_S + roll_ceph_lag_s(c))) {
		r->turn.unsure = false;
		host_of(r)->reboot_left |= r->turn.boot != NULL;
		wait_for_hosts(c, ROLL_RESUMING);
		roll_resume_host(c, n);
	} else if (lack) {
		wait_out(c, lack);
	} else if (roll_is_late(c)) {
		r->deadline_us = r->timer_us;
	}
}

/* The next drain would take VMs along that are on their way back. */
static void settle_resuming(struct cluster *c, const struct node *n)
{
	_cleanup_free_ char *down = roll_unstarted(c, n);

	if (down && roll_tied_down(c, n)->state == VM_STARTING)
		wait_for_start(c, down);
	else if (down)
		wait_out(c, down);
	else if (roll_lasts(c, !n->incoming.count, 1) || roll_is_late(c))
		next_host(c, ROLL_HOST_DONE);
}

static void settle_phase(struct cluster *c, struct node *n)
{
	_cleanup_free_ char *obstacle = roll_obstacle(c);

	switch (c->roll.phase) {
	case ROLL_CHECKING:
	case ROLL_FORECASTING:
		settle_check(c, n, obstacle);
		break;
	case ROLL_WAITING:
		settle_waiting(c, obstacle);
		break;
	case ROLL_DRAINING:
		settle_draining(c, n, obstacle);
		break;
	case ROLL_DRAINED:
		settle_drained(c, n, obstacle);
		break;
	case ROLL_UPDATING:
		settle_updating(c, n);
		break;
	case ROLL_REBOOTING:
		settle_rebooting(c, n);
		break;
	case ROLL_VERIFYING:
		settle_verifying(c, n);
		break;
	case ROLL_RESUMING:
		settle_resuming(c, n);
		break;
	case ROLL_STAGING:
	case ROLL_CONFIRMING:
	case ROLL_STRIKING:
	case ROLL_RECOVERING:
	case ROLL_RETURNING:
	case ROLL_CLEANING:
		break; /* drill_settle() */
	}
}

/* True: the roll is in another phase or with another host now. */
static bool advance(struct cluster *c)
{
	struct roll *r = &c->roll;
	const struct roll_host *h = roll_current(r);
	struct node *n = node_get(c, h->node);
	enum roll_phase phase = r->phase;
	/* Updating the next host too might leave none that can start that VM. */
	_cleanup_free_ char *failed =
	    r->turn.unsure || r->turn.updated ? NULL : roll_failed_start(c);

	if (failed) {
		fail(c, HV_FAILED, "%s", failed);
	} else if (is_leaving_cluster(c, n) && r->drill.order) {
		fail(c, HV_CANCELLED, "%s is being removed", h->name);
	} else if (is_leaving_cluster(c, n) && phase == ROLL_CHECKING) {
		check_from(c, r->checked + 1);
	} else if (is_leaving_cluster(c, n)) {
		next_host(c, ROLL_HOST_SKIPPED);
	} else {
		if (phase != ROLL_CHECKING)
			notice_reboot(c, n);
		settle_phase(c, n);
	}
	return r->phase != phase || roll_current(r) != h;
}

void roll_settle(struct cluster *c)
{
	if (!c->roll.still && !is_armed(c))
		roll_stop(c, HV_HELD,
			  site_text(c) ? "the site was shut down" : "the cluster was disarmed");
	while (!c->roll.still && c->roll.state == ROLL_RUNNING && advance(c))
		;
	roll_tied_release(c);
}

/* ---- results of steps */

static void begin_drain(struct cluster *c, struct node *n)
{
	struct roll_turn *t = &c->roll.turn;

	if (!t->unsure && !t->updated) {
		roll_note_health(c, n);
		t->had_watchdog = n->watch.watchdog_ms != 0;
	}
	roll_enter(c, ROLL_DRAINING, 0); /* a drain ends by itself */
	t->drained |= n->admin == NODE_ACTIVE;
	if (n->admin == NODE_MAINTENANCE)
		drain_forget_deaths(c, n);
	else if (!n->drain_op)
		drain_begin(c, n, ROLL_ACTOR);
}

static void check_result(struct cluster *c, struct node *n, const Hv__OpResult *res)
{
	struct roll *r = &c->roll;

	set_text(&host_of(r)->finding, res->text);
	if (res->rc == HV_OK)
		roll_set_update_open(c, n, false);
	if (res->rc != HV_OK && r->dry_run)
		host_of(r)->outcome = ROLL_HOST_REFUSED;
	if (res->rc != HV_OK && (!r->dry_run || r->drill.order))
		fail(c, res->rc, "%s: %s", n->name, res->text);
	else if (r->phase == ROLL_CHECKING)
		check_from(c, r->checked + 1);
	else
		begin_drain(c, n);
}

static void update_result(struct cluster *c, const struct node *n, const Hv__OpResult *res)
{
	struct roll *r = &c->roll;
	bool never = r->reboot == HV__ROLL_REBOOT__REBOOT_NEVER;

	set_text(&host_of(r)->output, res->output);
	if (res->rc != HV_OK) {
		fail(c, res->rc, "%s: %s", n->name, res->text);
		return;
	}
	r->turn.updated = true;
	r->turn.unsure = false;
	host_of(r)->reboot_left = never && res->reboot_asked;
	if (!never && (res->reboot_asked || r->reboot == HV__ROLL_REBOOT__REBOOT_ALWAYS))
		set_text(&r->turn.boot, n->boot_id);
	wait_for_hosts(c, ROLL_DRAINED);
}

static void reboot_result(struct cluster *c, struct node *n, const Hv__OpResult *res)
{
	if (res->rc == HV_OK)
		return; /* the next boot id is the answer */
	c->roll.turn.unsure = false;
	if (res->rc != HV_TRY_AGAIN) {
		fail(c, res->rc, "%s was not rebooted: %s", n->name, res->text);
		return;
	}
	take_back_reboot(c, n);
	wait_for_hosts(c, ROLL_DRAINED);
}

struct node *roll_step_ended(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	struct node *n = node_get(c, op->node);

	/* The host repeats a result until its step has ended. */
	if (cluster_barrier(c) || op->id != c->roll.step_op || !n || n->state != NODE_ONLINE)
		return NULL;
	c->roll.step_op = 0;
	op_end(c, op, res->rc, res->text);
	return n;
}

void roll_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	struct node *n = roll_step_ended(c, op, res);

	if (!n)
		return;
	if (op->kind == OP_ROLL_CHECK)
		check_result(c, n, res);
	else if (op->kind == OP_ROLL_UPDATE)
		update_result(c, n, res);
	else
		reboot_result(c, n, res);
}
