/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/fence/fencing.h"

#include "fence/fence_plan.h"
#include "proto/phrases.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/maintenance/drill.h"
#include "resource/controller/fence/fence_delay.h"
#include "resource/controller/fence/fence_outlets.h"
#include "resource/controller/fence/fence_trust.h"
#include "resource/controller/fence/fence_window.h"
#include "resource/controller/members/list_change.h"
#include "resource/controller/fence/member_fence.h"
#include "resource/controller/fence/nfs_release.h"
#include "resource/controller/node_machine.h"
#include "resource/controller/fence/node_off.h"
#include "resource/controller/fence/node_reset.h"
#include "resource/controller/node_state.h"
#include "resource/controller/fence/power_on.h"
#include "resource/controller/fence/unfence.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/controller/fence/watchdog.h"
#include "resource/state/failover.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

/* One that is not managed is not recovered: no reason to fence. */
static bool owns_managed(const struct node *n)
{
	for (size_t i = 0; i < n->owned.count; i++)
		if (((const struct vm *)n->owned.items[i])->managed)
			return true;
	return false;
}

bool fencing_needed(const struct cluster *c, const struct node *n)
{
	if (list_lets_go(n))
		return false;
	return c->tuning.fence_always || n->barrier || n->fence_wanted || n->incoming.count ||
	       n->stale_ops || n->task_steps || n->lun_locks || owns_managed(n) ||
	       drill_is_at(&c->roll, n->id, ROLL_STRIKING) ||
	       /* No backup, copy, hold or release of locks is worth an unmanaged VM. */
	       (node_has_steps(n) && !n->owned.count) || (n->lun_holds && !n->owned.count) ||
	       (fence_trusts_any(n) && fence_trust_waits_for(c, n));
}

/* ONLINE members first; behind a barrier a member may not yet have been able to report. */
hv_node_id fencing_executor(const struct cluster *c, hv_node_id victim, uint32_t attempt)
{
	static const enum node_state order[] = {NODE_ONLINE, NODE_JOINING};
	hv_node_id ids[HV_MAX_NODES] = {0}, found = 0;

	for (size_t pass = 0; pass < ARRAY_SIZE(order) && !found; pass++) {
		size_t count = 0;

		for (size_t i = 0; i < c->n_nodes; i++)
			if (c->nodes[i]->state == order[pass] && !list_is_dropping(c->nodes[i]))
				ids[count++] = c->nodes[i]->id;
		found = fence_plan_executor(ids, count, victim, attempt);
	}
	return found;
}

/* Nobody sees what a watchdog does. */
static bool time_counts(const struct cluster *c, const struct node *n)
{
	return watchdog_counts(n) && !drill_distrusts(c, n, WAY_WATCHDOG) &&
	       !list_distrusts_time(c) && !cluster_must_see(c, n, FENCE_PLAN_WATCHDOG_LEVEL);
}

/* The devices that count, and behind them the node's own watchdog. */
static size_t plan_of(const struct cluster *c, const struct node *n,
		      struct fence_plan_device *devices)
{
	size_t count = 0;

	for (size_t i = 0; i < n->n_devices; i++)
		if (fence_trusts_level(n, n->devices[i]->level) &&
		    !(drill_distrusts(c, n, WAY_DEVICE) &&
		      n->devices[i]->level == n->devices[0]->level) &&
		    !(drill_spares_devices(c, n) && time_counts(c, n)))
			devices[count++] = (struct fence_plan_device){
			    .name = n->devices[i]->name, .level = n->devices[i]->level};
	if (time_counts(c, n))
		devices[count++] = (struct fence_plan_device){.name = FENCE_PLAN_WATCHDOG,
							      .level = FENCE_PLAN_WATCHDOG_LEVEL};
	return count;
}

static struct fence_device *device_of(const struct node *n, const char *name)
{
	for (size_t i = 0; i < n->n_devices; i++)
		if (strcmp(n->devices[i]->name, name) == 0)
			return n->devices[i];
	return NULL;
}

static uint32_t device_timeout_s(const struct node *n, const char *name)
{
	const struct fence_device *d = device_of(n, name);

	return d ? d->timeout_s : 0;
}

/* Self-tests, and `host power on` of another host, that would be in the way of this device. */
static void stop_tests(struct cluster *c, const struct node *n, const struct fence_device *d)
{
	for (size_t i = 0; i < c->ops.count; i++) {
		struct operation *op = c->ops.items[i];
		bool yields =
		    op->kind == OP_FENCE_TEST || (op->kind == OP_FENCE && (op->flags & OP_F_ASKED));

		if (yields && op->state == OP_RUNNING &&
		    (op->victim == n->id || (d->shared && strcmp(op->device, d->name) == 0)))
			op_cancel(c, op);
	}
}

static void fence_begin(struct cluster *c, struct node *n, const char *device, bool final)
{
	struct op_spec spec = {
	    .kind = OP_FENCE, .victim = n->id, .device = device, .flags = final ? OP_F_FINAL : 0};
	bool by_time = n->fence_level == FENCE_PLAN_WATCHDOG_LEVEL;
	struct operation *op;

	spec.node = fencing_executor(c, n->id, n->fence_attempt + 1);
	if (!spec.node)
		return; /* no other member: nothing can be decided anyway */
	spec.attempt = n->fence_attempt + 1;
	spec.timeout_s = device_timeout_s(n, device);
	if (by_time) {
		spec.flags |= OP_F_WATCHDOG;
		spec.wait_us = watchdog_wait_us(c, n);
	}
	op = op_begin(c, &spec, NULL);
	if (!op) {
		n->deadline_us = c->now_us + HV_US_PER_S;
		node_touch(c, n);
		return;
	}
	if (!by_time)
		stop_tests(c, n, device_of(n, device));
	if (!n->fence_attempt && gate_open(c, GATE_PROOF_TIME))
		n->fence_began_us = c->now_us;
	n->fence_attempt++;
	n->fence_op = op->id;
	n->fence_delayed = false;
	if (n->state != NODE_FENCING)
		node_move(c, n, NODE_FENCING,
			  n->fence_wanted ? why_same(&n->reason)
					  : WHY(NODE_LOST, .subject = n->name));
	if (!by_time && time_counts(c, n)) /* a device may take longer than time itself */
		n->deadline_us = cluster_watchdog_proof_us(c, n);
	/* A disk witness may not have decided, so a later pass over the devices gets its time, too. */
	if (!by_time && time_counts(c, n) && n->witness && n->deadline_us <= c->now_us)
		n->deadline_us = c->now_us + watchdog_wait_us(c, n);
	node_touch(c, n);
}

/*
 * A device is still at work, and time is a proof by now: devices with time-outs of minutes are not
 * waited for. The executor of the new operation knows when it really is (watchdog.h).
 */
static void time_overtakes(struct cluster *c, struct node *n)
{
	struct operation *op = n->fence_op ? op_get(c, n->fence_op) : NULL;

	if (n->state != NODE_FENCING || !op || (op->flags & OP_F_WATCHDOG) || !n->deadline_us ||
	    c->now_us < n->deadline_us)
		return;
	n->deadline_us = 0;
	node_touch(c, n);
	if (!time_counts(c, n))
		return;
	op_cancel(c, op);
	n->fence_op = 0;
	n->fence_level = FENCE_PLAN_WATCHDOG_LEVEL;
	n->fence_device = 0;
	node_move(c, n, NODE_LOST, why_same(&n->reason));
}

void fencing_time_is_no_proof(struct cluster *c, struct node *n)
{
	struct operation *op = n->fence_op ? op_get(c, n->fence_op) : NULL;

	if (!op || !(op->flags & OP_F_WATCHDOG))
		return;
	op_cancel(c, op);
	n->fence_op = 0;
	n->fence_level = n->fence_device = 0;
	node_touch(c, n);
}

/* Where the plan stands now: begins the first level of a round, leaves positions that no longer
 * exist. */
static const struct fence_plan_device *plan_current(struct cluster *c, struct node *n,
						    struct fence_plan_device *devices, size_t count,
						    bool *ret_final)
{
	struct fence_plan_at at = {n->fence_level, n->fence_device};
	const struct fence_plan_device *d =
	    at.level ? fence_plan_device_at(devices, count, at, ret_final) : NULL;

	if (!d) {
		at = fence_plan_level_after(devices, count, 0);
		d = at.level ? fence_plan_device_at(devices, count, at, ret_final) : NULL;
	}
	if (n->fence_level != at.level || n->fence_device != at.device)
		node_touch(c, n);
	n->fence_level = at.level;
	n->fence_device = at.device;
	return d;
}

/* A device of several hosts does one thing at a time. */
static bool device_busy(struct cluster *c, struct node *n, const struct fence_device *d)
{
	if (!d->shared)
		return false;
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct operation *op =
		    c->nodes[i]->fence_op ? op_get(c, c->nodes[i]->fence_op) : NULL;

		if (!op || c->nodes[i] == n || strcmp(op->device, d->name) != 0)
			continue;
		node_reason(
		    c, n,
		    WHY(QUEUED, .text = WITH_HOST(c, "its fence device is fencing another ", "")));
		return true;
	}
	return false;
}

/* true: not yet. */
static bool wait_delay(struct cluster *c, struct node *n, const struct fence_device *d)
{
	const char *what = NULL;
	uint64_t delay_us;

	if (n->fence_delayed)
		return false;
	n->fence_delayed = true;
	node_touch(c, n);
	delay_us = fence_delay_us(c, n, d, &what);
	if (!delay_us)
		return false;
	n->deadline_us = c->now_us + delay_us;
	node_reason(c, n,
		    WHY(FENCE_DELAYED, .subject = n->name, .number = delay_us / HV_US_PER_MS,
			.text = what));
	return true;
}

/* Nothing is done to it: no brake, and no delay. */
static void fence_by_time(struct cluster *c, struct node *n)
{
	n->braked = false;
	n->fence_level = FENCE_PLAN_WATCHDOG_LEVEL;
	n->fence_device = 0;
	fence_begin(c, n, FENCE_PLAN_WATCHDOG, true);
}

/* The node is to be fenced, with this one. */
static void fence_with(struct cluster *c, struct node *n, const struct fence_device *d, bool final)
{
	if (fence_window_holds(c, n) || fence_outlets_come_on(c, n, d->level)) {
		if (time_counts(c, n))
			fence_by_time(c, n);
		return;
	}
	if (wait_delay(c, n, d) || device_busy(c, n, d))
		return;
	fence_begin(c, n, d->name, final);
}

/* The log wants a proof for each node that a reduced quorum leaves out: nothing is done to this one. */
static void prove_vacant(struct cluster *c, struct node *n)
{
	struct op_spec spec = {.kind = OP_FENCE,
			       .victim = n->id,
			       .device = "none",
			       .flags = OP_F_FINAL | OP_F_VACANT,
			       .node = fencing_executor(c, n->id, 1)};
	const struct operation *op = spec.node ? op_begin(c, &spec, NULL) : NULL;

	if (!op)
		return;
	n->fence_op = op->id;
	node_move(c, n, NODE_FENCING, why_same(&n->reason));
}

#define UNCLEAR_AS(word)                                                                           \
	"the " word " was off already, and so is another host: the " word " was switched on, "     \
	"to see whether it comes back"
#define UNCLEAR(c) (gate_open(c, GATE_HOST_WORD) ? UNCLEAR_AS("host") : UNCLEAR_AS("node"))

static const char *why_no_proof(const struct cluster *c, const struct node *n)
{
	if (n->drill_disproved & WAY_DEVICE)
		return "in a drill they reported success while the host ran on";
	for (size_t i = 0; i < n->n_devices; i++) {
		if (n->devices[i]->doubt)
			return "another host vanished while they were used";
		if (n->devices[i]->unsure)
			return UNCLEAR(c);
	}
	return WITH_HOST(c, "they never reported the ", " as on while it was running");
}

void fencing_settle(struct cluster *c, struct node *n)
{
	struct fence_plan_device devices[HV_MAX_FENCE_DEVICES + 1] = {0};
	const struct fence_plan_device *d;
	bool final = false;

	if (n->state == NODE_FENCING && !n->fence_op)
		node_move(c, n, NODE_LOST,
			  why_same(&n->reason)); /* its executor was lost: at once, elsewhere */
	if (!is_armed(c))
		return;
	time_overtakes(c, n);
	if (n->frozen && n->state == NODE_LOST) { /* it went down as announced */
		if (n->barrier && list_vacant(c, n) && gate_open(c, GATE_FROZEN_VACANT))
			prove_vacant(c, n);
		return;
	}
	if (n->state != NODE_LOST || (n->deadline_us && c->now_us < n->deadline_us && !n->braked))
		return;
	if (n->deadline_us && !n->braked) {
		n->deadline_us = 0;
		node_touch(c, n);
	}
	if (!fencing_needed(c, n)) {
		n->braked = false;
		n->deadline_us = 0;
	}
	if (!fencing_needed(c, n) && n->owned.count) {
		node_reason(c, n, WHY(UNMANAGED)); /* what it has may run on: it is not off */
		return;
	}
	if (!fencing_needed(c, n)) {
		failover_over(c, n->id, "nothing depends on it any more");
		node_move(c, n, NODE_OFFLINE, WHY(NOTHING_DEPENDS, .subject = n->name));
		return;
	}
	if (power_on_stop(c, n))
		return;
	if (n->barrier && list_vacant(c, n)) {
		prove_vacant(c, n);
		return;
	}
	if (member_fence_reconsider(c, n))
		return;
	d = plan_current(c, n, devices, plan_of(c, n, devices), &final);
	if (d && d->level == FENCE_PLAN_WATCHDOG_LEVEL)
		fence_by_time(c, n);
	else if (d)
		fence_with(c, n, device_of(n, d->name), final);
	else if (n->both_go_on)
		node_reason(c, n, WHY(TIME_NO_PROOF, .subject = n->name));
	else if (n->n_devices)
		node_reason(c, n,
			    WHY(NOT_ITS_DEVICE, .subject = n->name, .text = why_no_proof(c, n)));
	else
		node_reason(c, n, WHY(NO_FENCE_DEVICE, .subject = n->name));
}

/* This device failed: the next level, or, after the last, a pause. */
static void fence_failed(struct cluster *c, struct node *n, const char *text)
{
	struct fence_plan_device devices[HV_MAX_FENCE_DEVICES + 1];
	size_t count = plan_of(c, n, devices);
	struct fence_plan_at at = fence_plan_level_after(devices, count, n->fence_level);

	n->fence_level = at.level;
	n->fence_device = 0;
	node_move(c, n, NODE_LOST,
		  n->waited_only ? WHY(NOT_SEEN_OFF, .subject = n->name)
				 : WHY(FENCE_FAILED, .subject = n->name, .text = text));
	if (at.level == 0)
		n->deadline_us =
		    c->now_us + backoff_us(c->tuning.fence_retry_us, c->tuning.fence_retry_max_us,
					   n->fence_attempt / (uint32_t)(count ? count : 1));
}

void fencing_power_on(struct cluster *c, struct node *n, uint32_t level, hv_node_id executor)
{
	for (size_t i = 0; executor && i < n->n_devices; i++) {
		struct op_spec spec = {.kind = OP_FENCE,
				       .node = executor,
				       .victim = n->id,
				       .device = n->devices[i]->name,
				       .flags = OP_F_POWER_ON};

		if (n->devices[i]->level != level)
			continue;
		spec.timeout_s = n->devices[i]->timeout_s;
		op_begin(c, &spec, NULL);
	}
}

/* A drill gives up at the first failure, and must not leave one of two outlets off. */
static void device_failed(struct cluster *c, struct node *n, const struct operation *op,
			  const char *text)
{
	uint32_t level = n->fence_level;

	fence_failed(c, n, text);
	if (!drill_is_at(&c->roll, n->id, ROLL_STRIKING) || (op->flags & OP_F_WATCHDOG))
		return;
	if (!n->away_index)
		fencing_power_on(c, n, level, op->node);
	drill_device_failed(c, n, op->device, *text ? text : "the host was not seen off");
}

/* Does one of this level only wait? Then it has not been seen off. */
static bool only_waited(const struct node *n, uint32_t level)
{
	for (size_t i = 0; i < n->n_devices; i++)
		if (n->devices[i]->level == level && n->devices[i]->waited)
			return true;
	return false;
}

static char *proof_text(const struct cluster *c, const struct operation *op, bool waited)
{
	uint64_t ms = op->wait_us / HV_US_PER_MS;

	if (op->flags & OP_F_WATCHDOG)
		return hv_xasprintf(PHRASE_BY_WATCHDOG
				    "'s timeout has passed, so it is off or was reset: "
				    "%llu.%llu s since its loss, as %s counts",
				    (unsigned long long)(ms / 1000),
				    (unsigned long long)(ms / 100 % 10), node_name(c, op->node));
	return hv_xasprintf(PHRASE_BY_DEVICE " %s, run by %s%s", op->device, node_name(c, op->node),
			    waited ? " (waited for, not seen)" : "");
}

/* The last device of a level has done it. */
static void level_done(struct cluster *c, struct node *n, const struct operation *op,
		       Hv__Power before)
{
	uint32_t level = n->fence_level;
	bool waited = only_waited(n, level) || (op->flags & OP_F_WATCHDOG);
	_cleanup_free_ char *how = proof_text(c, op, waited);
	struct fence_device *d = op->flags & OP_F_WATCHDOG ? NULL : device_of(n, op->device);

	/* A host that is off stops the token, so it has left before the answer is committed. */
	if (d && !n->away_index && drill_is_at(&c->roll, n->id, ROLL_STRIKING)) {
		drill_disprove(c, n);
		device_failed(c, n, op, "the device reports success, but the host still runs");
		return;
	}
	if (waited && cluster_must_see(c, n, level)) {
		n->waited_only = true;
		device_failed(c, n, op, "");
		return;
	}
	if (d && !fence_trust_proves(c, n, d, before)) {
		fencing_power_on(c, n, level, op->node);
		fence_failed(c, n, UNCLEAR(c));
		return;
	}
	/*
	 * A host that had left before shows nothing about the wiring. `before` is no help: the agent
	 * runs again after the change of rings, and then finds the host off.
	 */
	if (d && n->fence_wanted && n->away_us > op->began_us)
		fence_trust_took_host(c, n, level, true);
	if (!drill_has_struck(c, n))
		fence_window_count(c, n);
	n->found_off = before == HV__POWER__POWER_OFF && gate_open(c, GATE_BRAKE_AWAY);
	if (d)
		node_expect_boot(c, n, true);
	if (d && n->fence_began_us)
		n->fence_took_us = c->now_us - n->fence_began_us;
	nfs_release_begin(c, n, level);
	failover_proof_is(c, n->id, op->flags & OP_F_WATCHDOG ? CODE_BY_WATCHDOG : CODE_BY_DEVICE);
	node_proven_off(c, n, WHY(FENCED, .subject = n->name, .text = how), how);
	/* The drill's device may have switched without a proof, which another level has now given. */
	if (drill_has_struck(c, n) && !c->roll.drill.by_watchdog && n->n_devices &&
	    level != n->devices[0]->level)
		fencing_power_on(c, n, n->devices[0]->level, op->node);
	if (c->tuning.power_on || drill_has_struck(c, n))
		fencing_power_on(c, n, level, op->node);
}

void fencing_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	struct node *n = node_get(c, op->victim);
	bool current = n && n->fence_op == op->id && !node_is_member(n);
	bool proof = current && res->fenced_node == op->victim && (op->flags & OP_F_FINAL);
	struct fence_device *d =
	    current && !(op->flags & OP_F_WATCHDOG) ? device_of(n, op->device) : NULL;

	if (op->flags & OP_F_UNFENCE) {
		unfence_result(c, op, res);
		return;
	}
	if (op->flags & OP_F_ASKED) {
		power_on_result(c, op, res);
		return;
	}
	if (d && fence_device_leaves_running(d) && gate_open(c, GATE_PROOF_KIND))
		op->flags |= OP_F_RUNS_ON;
	op_end(c, op, res->rc, res->text);
	if (!current)
		return; /* power on, or called off: of no consequence */
	failover_fence_ran(c, n->id, res->began_us, res->ended_us);
	n->fence_op = 0;
	node_touch(c, n);
	if (proof && (op->flags & OP_F_VACANT)) {
		node_proven_off(c, n, WHY(VACANT, .subject = n->name), "it is vacant");
	} else if (d && (proof || res->rc == HV_OK) && !fence_trust_saw_off(c, n, d, res)) {
		device_failed(c, n, op, "the device is in the machine of another host");
	} else if (proof) {
		level_done(c, n, op, res->power);
	} else if (res->rc == HV_OK && !(op->flags & OP_F_FINAL)) {
		n->fence_device++;
	} else {
		device_failed(c, n, op, res->rc == HV_OK ? "the agent gave no proof" : res->text);
	}
}

void fencing_executor_lost(struct cluster *c, struct operation *op)
{
	struct node *n = node_get(c, op->victim);

	op_end(c, op, HV_NODE_LOST, "the host that ran the agent was lost");
	if (n)
		unfence_ended(c, n, op);
	if (n && n->fence_op == op->id) {
		n->fence_op = 0;
		node_touch(c, n);
	}
}

void fencing_demand(struct cluster *c, struct node *n, uint32_t level, bool seen, const char *actor)
{
	_cleanup_free_ char *what = level == FENCE_PLAN_WATCHDOG_LEVEL
					? hv_xstrdup("fence level watchdog of")
					: hv_xasprintf("fence level %u of", level);
	bool had = n->seen_levels & 1U << level;

	if (had == seen)
		return;
	n->seen_levels ^= 1U << level;
	node_touch(c, n);
	journal_why(c, SEV_NOTICE, what, n->name, had ? "seen" : "any", seen ? "seen" : "any",
		    WHY(ADMIN, .subject = actor));
}

void fencing_call_off(struct cluster *c, struct node *n)
{
	fencing_begin_anew(n);
	if (n->fence_op)
		op_cancel(c, op_get(c, n->fence_op));
	n->fence_op = 0;
	node_touch(c, n);
}

void fencing_confirm(struct cluster *c, struct node *n, const char *actor)
{
	_cleanup_free_ char *how = hv_xasprintf("confirmed by %s", actor);

	fencing_call_off(c, n);
	journal(c, SEV_WARNING, "node", n->name, node_state_name(n->state), "confirmed off", how);
	node_expect_boot(c, n, true);
	node_proven_off(c, n, WHY(CONFIRMED, .subject = n->name), how);
}
