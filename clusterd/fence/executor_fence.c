/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The executor's fence jobs: agents, waits for watchdogs, and when they are given up. */
#include "clusterd/jobs/executor_priv.h"

#include "clusterd/process/logging.h"

static Hv__Power power_said(enum op_kind kind, const struct fence_result *r)
{
	bool test = kind == OP_FENCE_TEST;

	if (test ? r->power_on : r->found_on)
		return HV__POWER__POWER_ON;
	return (test ? r->power_off : r->found_off) ? HV__POWER__POWER_OFF
						    : HV__POWER__POWER_UNKNOWN;
}

static void fence_done(void *user, const struct fence_result *r)
{
	struct job *j = user;

	j->began_us = r->began_us;
	j->ended_us = r->ended_us;
	j->power = power_said(j->kind, r);
	memcpy(j->machine, r->machine, sizeof(j->machine));
	executor_job_done(j, r->rc, r->text, HV__OBSERVED__OBSERVED_UNKNOWN);
	fence_job_free(steal_ptr(j->fence));
	log_notice("op %llu: %s of node %u: %s%s%s", (unsigned long long)j->id,
		   op_kind_name(j->kind), j->victim, hv_rc_name(r->rc), j->text[0] ? ": " : "",
		   j->text);
	j->owner->ops.wake(j->owner->user);
}

void executor_start_fence(struct executor *e, struct job *j, const struct cluster *c,
			  const struct operation *op)
{
	const struct node *victim = cluster_node(c, op->victim);

	j->phase = PHASE_RUNNING;
	if (op->flags & OP_F_VACANT) {
		executor_job_done(j, HV_OK, NULL, HV__OBSERVED__OBSERVED_UNKNOWN);
		return;
	}
	if (j->waits) {
		log_notice("op %llu: %s is proven off by its watchdog %llu ms after its loss",
			   (unsigned long long)op->id, victim ? victim->name : "?",
			   (unsigned long long)(op->wait_us / HV_US_PER_MS));
		return;
	}
	log_notice("op %llu: %s of %s with device %s, attempt %u", (unsigned long long)op->id,
		   op_kind_name(op->kind), victim ? victim->name : "?",
		   op->device ? op->device : "?", op->attempt);
	j->fence = fence_job_start(e->loop, victim, op, fence_done, j);
	if (!j->fence)
		executor_job_done(j, HV_NOT_FOUND, "this fence device does not exist any more",
				  HV__OBSERVED__OBSERVED_UNKNOWN);
}

/*
 * No program runs for this job. It is over when the victim has been away for `wait_us`, by this
 * host's own clock.
 */
static void wait_for_watchdog(struct executor *e, struct job *j, const struct cluster *c,
			      const struct operation *op, uint64_t now_us)
{
	uint64_t at_us = absence_proof_us(&e->absence, c, op);

	if (!j->began_us)
		j->began_us = now_us;
	if (absence_is_futile(&e->absence, c, op, now_us - j->began_us)) {
		j->ended_us = now_us;
		executor_job_done(j, HV_TIMEOUT, "the disk witness has not decided for this host",
				  HV__OBSERVED__OBSERVED_UNKNOWN);
		return;
	}
	/* Its watchdog has not fired, or it has a lease that a forced quorum cannot end. */
	if (at_us && now_us >= at_us && e->ops.hears && e->ops.hears(e->user, op->victim))
		at_us = now_us + HV_US_PER_S;
	if (at_us && now_us >= at_us) {
		j->began_us = at_us - op->wait_us;
		j->ended_us = now_us;
		executor_job_done(j, HV_OK, NULL, HV__OBSERVED__OBSERVED_UNKNOWN);
		log_notice("op %llu: node %u has been away for %llu ms: it is off or was reset",
			   (unsigned long long)j->id, j->victim,
			   (unsigned long long)((now_us - j->began_us) / HV_US_PER_MS));
	} else if (at_us && (!e->proof_due_us || at_us < e->proof_due_us)) {
		e->proof_due_us = at_us;
	}
}

void executor_wait_for_watchdogs(struct executor *e, const struct cluster *c, uint64_t now_us)
{
	e->proof_due_us = 0;
	for (size_t i = 0; i < e->count; i++)
		if (e->jobs[i]->waits && e->jobs[i]->phase == PHASE_RUNNING)
			wait_for_watchdog(e, e->jobs[i], c, cluster_op(c, e->jobs[i]->id), now_us);
}

static void stop_fencing(struct executor *e)
{
	for (size_t i = e->count; i > 0; i--) {
		struct job *j = e->jobs[i - 1];

		if (!is_fence(j->kind))
			continue;
		log_notice("op %llu: %s of node %u is given up: this host is not part of a quorate "
			   "cluster",
			   (unsigned long long)j->id, op_kind_name(j->kind), j->victim);
		executor_job_remove(e, j);
	}
}

static bool is_fencing(const struct executor *e)
{
	for (size_t i = 0; i < e->count; i++)
		if (is_fence(e->jobs[i]->kind))
			return true;
	return false;
}

uint64_t executor_wait_to_be_current(struct executor *e, uint64_t now_us)
{
	e->rescan = true;
	if (!e->idle_since_us)
		e->idle_since_us = now_us;
	if (!is_fencing(e))
		return 0;
	if (now_us - e->idle_since_us < EXECUTOR_FENCE_GRACE_US)
		return e->idle_since_us + EXECUTOR_FENCE_GRACE_US;
	stop_fencing(e);
	return 0;
}

/*
 * The log forgets the proofs of an earlier epoch (quorum/replog.h), so they are dropped here, too:
 * if the operation still exists, the agent runs again. An agent that has not ended yet proves what
 * is true at its end.
 */
void executor_forget_proofs(struct executor *e)
{
	for (size_t i = e->count; i > 0; i--) {
		struct job *j = e->jobs[i - 1];

		if (j->phase != PHASE_DONE || !j->proves || j->rc != HV_OK)
			continue;
		log_info("op %llu: the proof is of an earlier epoch", (unsigned long long)j->id);
		executor_job_remove(e, j);
	}
}
