/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries handovers and failovers on, step by step, and ends their operations. */
#include "base/deadline.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/last_round.h"
#include "resource/controller/replica/replica.h"
#include "resource/placement/fitness.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"

#define OTHERS_US (120 * HV_US_PER_S) /* for which a start waits for the other VMs of a failover */
#define FAILED_ROUND_US (60 * HV_US_PER_S) /* for which a last round that keeps failing is tried */
#define CLEAN_US (30 * HV_US_PER_S)	   /* for which the removal of bitmaps is waited for */
#define VERDICTS_US (15 * HV_US_PER_S)	   /* for which a handover waits for the hosts' verdicts */

/* ---- handing over */

static uint64_t handover_limit_us(const struct cluster *c, const struct vm *vm)
{
	uint64_t stop_s = vm->stop_timeout_s ? vm->stop_timeout_s : c->tuning.stop_timeout_s;
	uint64_t failing_us = replica_failing_us(c, vm->replica);

	return deadline_sooner(vm->replica->progress_us + stop_s * HV_US_PER_S +
				   REPLICA_PATIENCE_US,
			       failing_us ? failing_us + FAILED_ROUND_US : 0);
}

static const char *handover_hindrance(struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;

	if (replica_has_ended(c, r))
		return "the replication has ended";
	if (peer_site_of(c, r)->told)
		return "the other site does not answer";
	if (vm_is_saved(vm) || vm->find_overlays || vm->n_overlays)
		return "the VM did not shut down cleanly";
	if (!r->last_whole && handover_limit_us(c, vm) <= c->now_us)
		return r->problem ? r->problem : "the last sync makes no progress";
	return NULL;
}

static bool is_handed_over_by(const struct vm *vm, hv_op_id op)
{
	return vm->replica->role == ROLE(HANDING_OVER) && vm->replica->op == op;
}

/* The VMs of one command go together or stay together, since they may need each other. */
static void settle_handover(struct cluster *c, struct vm *first)
{
	const char *why = handover_hindrance(c, first);
	_cleanup_free_ char *cause = why ? hv_xstrdup(why) : NULL;
	hv_op_id op = first->replica->op;

	if (!why && !first->replica->last_whole)
		return;
	EACH_REPLICA (vm, c)
		if (!why && is_handed_over_by(vm, op) &&
		    (!vm->replica->last_whole || vm->state != VM_STOPPED || vm->stale_ops))
			return;
	EACH_REPLICA (vm, c) {
		struct vm_replica *r = vm->replica;

		if (is_handed_over_by(vm, op) && why)
			replica_call_off(c, vm, HV_FAILED, cause);
		else if (is_handed_over_by(vm, op))
			replica_give(c, vm, r->term + 1, r->serial,
				     "the other site has its last sync");
	}
}

/* ---- taking over */

/* Until when the hosts may judge a definition that has changed since their verdicts; 0: none is awaited. */
static uint64_t verdicts_deadline_us(const struct cluster *c, const struct vm *vm)
{
	uint64_t until_us = vm->replica->role_us + VERDICTS_US;

	return replica_takes_running_vm(c, vm->replica) && c->now_us < until_us &&
		       vm->fitness.checked && fitness_awaited(c, vm)
		   ? until_us
		   : 0;
}

static bool others_are_taking_over(const struct cluster *c, const struct vm_replica *r)
{
	EACH_REPLICA (vm, c)
		if (vm->replica->role == ROLE(TAKING_OVER) && strcmp(vm->replica->ca, r->ca) == 0)
			return c->now_us < r->role_us + OTHERS_US;
	return false;
}

static void settle_start(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;

	if (r->start_due && op_room(c) && !others_are_taking_over(c, r)) {
		r->start_due = false;
		vm_touch(c, vm);
		replica_set_intent(c, vm, INTENT_STARTED, "taken over from another site");
	}
	if (r->arrived && vm->state == VM_RUNNING) {
		_cleanup_free_ char *cause = hv_xasprintf("runs here in place of site %s", r->site);

		r->arrived = false;
		vm_touch(c, vm);
		journal(c, SEV_NOTICE, "vm", vm->name, "replica", "taken over", cause);
	}
}

/* ---- operations that clients wait for */

/* Does a rule make the VM wait for one that runs now, or that the same command starts? */
static bool waits_its_turn(const struct cluster *c, const struct vm *vm, hv_op_id op)
{
	const struct vm *first =
	    vm->reason.code == REASON_NEEDS ? cluster_vm_by_name(c, vm->reason.subject) : NULL;

	return first &&
	       (first->state == VM_RUNNING || (first->replica && first->replica->op == op) ||
		(first->copy && first->copy->rounds.op == op));
}

void rounds_await_start(struct cluster *c, struct vm *vm, struct vm_replica *r)
{
	_cleanup_free_ char *why = NULL, *text = NULL;

	if (!role_may_run(r->role) || r->start_due)
		return;
	if (vm->intent == INTENT_STOPPED || vm->state == VM_RUNNING || vm->state == VM_PAUSED) {
		rounds_op_leave(c, vm, r, HV_OK, NULL);
	} else if (vm->state == VM_FAILED ||
		   (vm->state == VM_BLOCKED && !vm->request && !waits_its_turn(c, vm, r->op))) {
		why = reason_sentence(&vm->reason);
		text = hv_xasprintf("it is taken over, but does not run: %s", why);
		rounds_op_leave(c, vm, r, vm->state == VM_FAILED ? HV_FAILED : HV_NO_CAPACITY,
				text);
	}
}

static void settle_op(struct cluster *c, struct vm *vm)
{
	static const char *const overdue[] = {
	    [REPLICA_OP_ADD] = "the other site has not answered yet; the offer stands",
	    [REPLICA_OP_HANDOVER] = "it is given away, but the other site has not taken it yet",
	    [REPLICA_OP_FAILOVER] = "its failover has not ended yet, and goes on",
	    [REPLICA_OP_OTHER] = ""};
	struct vm_replica *r = vm->replica;
	uint32_t kind = op_get(c, r->op)->flags & 3;
	_cleanup_free_ char *text = NULL;

	if (kind == REPLICA_OP_FAILOVER) {
		rounds_await_start(c, vm, r);
	} else if (kind == REPLICA_OP_ADD && !r->offered) {
		replica_op_leave(c, vm, HV_OK, NULL);
	} else if (kind == REPLICA_OP_ADD && r->their_problem) {
		text =
		    hv_xasprintf("site %s refuses it: %s. It is offered again each minute, until "
				 "'hvcluster replica remove'",
				 r->site, r->their_problem);
		replica_op_leave(c, vm, HV_REFUSED, text);
	} else if (r->role != ROLE(HANDING_OVER) && replica_has_ended(c, r)) {
		replica_op_leave(c, vm, HV_FAILED, "the replication has ended");
	}
	if (r->op && r->role != ROLE(HANDING_OVER) && r->role_us + REPLICA_PATIENCE_US <= c->now_us)
		replica_op_leave(c, vm, HV_TIMEOUT, overdue[kind]);
}

static void settle_test(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	const struct vm *test = cluster_vm(c, r->test_vm);

	if (test && (r->test_counted || test->state != VM_RUNNING))
		return;
	r->test_counted = test != NULL;
	if (test)
		r->tested_s = c->wall_ms / 1000;
	else
		text_set_optional(&r->test_vm, NULL);
	vm_touch(c, vm);
}

static void settle_vm(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;

	replica_follow_word(c, vm);
	replica_wait_settle(c, vm);
	if (r->role == ROLE(HANDING_OVER))
		settle_handover(c, vm);
	replica_keeper_settle(c, vm);
	if (r->role == ROLE(TAKING_OVER) && r->closed && !r->keeper && !replica_is_overtaken(r) &&
	    !verdicts_deadline_us(c, vm))
		replica_take(c, vm);
	/* A task or a cancelled request may have set the intent. */
	if (!role_may_run(r->role))
		replica_set_intent(c, vm, INTENT_STOPPED, "it may not run at this site");
	if (r->test_vm)
		settle_test(c, vm);
}

void replicas_settle(struct cluster *c)
{
	copies_settle(c);
	if (c->sites.still)
		return;
	replica_tags_settle(c);
	EACH_REPLICA (vm, c)
		if (vm_replica(vm))
			settle_vm(c, vm);
	EACH_REPLICA (vm, c) {
		struct vm_replica *r = vm->replica;

		settle_start(c, vm);
		if (r->op)
			settle_op(c, vm);
		if (r->removed && !r->op && !r->start_due && !r->keeper && vm_replica(vm) &&
		    !role_receives(r->role))
			replica_end(c, vm, "the replication had ended");
	}
}

void replicas_close(struct cluster *c)
{
	if (c->sites.still)
		return;
	copies_close(c);
	peer_sites_settle(c);
	for (size_t i = c->sites.vms.count; i-- > 0;) {
		struct vm *vm = c->sites.vms.items[i];
		struct vm_replica *r = vm->replica;

		if (!vm_replica(vm) && !r->keeper &&
		    (!r->sender || r->role_us + CLEAN_US <= c->now_us)) {
			replica_forget(c, vm);
			continue;
		}
		last_round_settle(c, vm);
		replica_duty_settle(c, vm);
		replica_alarm_settle(c, vm);
	}
}

/* For the step that the VM's role is at. */
static uint64_t step_deadline_us(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	uint64_t first = r->op || task_takes_over(vm) ? r->role_us + REPLICA_PATIENCE_US : 0;

	if (r->role == ROLE(HANDING_OVER)) {
		const struct peer_site *s = cluster_peer_site_by_ca(c, r->ca);

		if (s && s->told)
			return c->now_us;
		return r->last_whole ? 0 : handover_limit_us(c, vm);
	}
	if (r->start_due && r->role_us + OTHERS_US > c->now_us)
		first = deadline_sooner(first, r->role_us + OTHERS_US);
	if (r->role == ROLE(NONE) && !r->keeper)
		first = deadline_sooner(first, r->role_us + CLEAN_US);
	return deadline_sooner(first, verdicts_deadline_us(c, vm));
}

uint64_t replicas_deadline_us(const struct cluster *c)
{
	uint64_t first = deadline_sooner(peer_sites_deadline_us(c), copies_deadline_us(c));

	if (c->sites.still)
		return 0;
	EACH_REPLICA (vm, c) {
		first = deadline_sooner(first, step_deadline_us(c, vm));
		first = deadline_sooner(first, last_round_deadline_us(c, vm));
		first = deadline_sooner(first, replica_wait_deadline_us(c, vm));
		first = deadline_sooner(first, replica_alarm_deadline_us(c, vm->replica));
	}
	return first;
}

void replicas_keep_still(struct cluster *c)
{
	c->sites.still = true;
	EACH_REPLICA (vm, c)
		replica_set_keeper(c, vm, 0);
}
