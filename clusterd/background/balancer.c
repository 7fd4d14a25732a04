/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/balancer.h"

#include "proto/message.h"
#include "resource/controller/balance_step.h"

#include <sys/param.h>

#define IDLE_FACTOR 4 /* the pause after a slow plan, in its own duration */
#define PLAN_AGE_MAX_US (300 * HV_US_PER_S)
#define RETRY_US HV_US_PER_S

void balancer_done(struct balancer *b)
{
	message_freep(&b->plan);
	b->plan = NULL;
}

void balancer_planned(struct balancer *b, Hv__BalancePlan *plan)
{
	balancer_done(b);
	b->plan = plan ? plan : MESSAGE_NEW(balance_plan);
	if (!plan) {
		b->plan->waiting = true;
		message_set(&b->plan->note, "no plan could be made; see 'journalctl -u clusterd'");
	}
	b->failed = !plan;
	b->planning = false;
}

static void propose_step(struct balancer *b, const struct balancer_ops *ops, void *user)
{
	Hv__BalanceStep step = balance_plan_first_step(b->plan, b->op);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	cmd.body_case = HV__COMMAND__BODY_BALANCE_STEP;
	cmd.balance_step = &step;
	cmd.judged_at = b->index;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = &cmd;
	b->mark = ops->propose(user, &ev);
}

static void take_plan(struct balancer *b, const struct cluster *c, uint64_t now_us,
		      const struct balancer_ops *ops, void *user)
{
	uint64_t took_us = now_us - MIN(b->began_us, now_us);
	bool possible = b->op == balance_op(c) && !balance_hindrance(c) && !balance_must_wait(c);

	/* A plan may have waited while another host was the coordinator. */
	if (possible && (b->plan->n_moves || b->op) && took_us < PLAN_AGE_MAX_US)
		propose_step(b, ops, user);
	b->not_before_us = now_us + MAX(b->failed ? BALANCER_FAILED_US : BALANCER_CALM_US,
					MIN(took_us * IDLE_FACTOR, c->tuning.load_window_us));
	balancer_done(b);
}

/* Time alone changes a plan, too: rests end, and new hosts take part. */
static uint64_t due_us(const struct balancer *b, const struct cluster *c)
{
	if (balance_op(c))
		return b->began_us + RETRY_US;
	if (b->index != cluster_index(c))
		return b->not_before_us;
	return MAX(b->not_before_us, b->began_us + c->tuning.load_window_us);
}

uint64_t balancer_reconcile(struct balancer *b, const struct cluster *c, uint64_t now_us,
			    const struct balancer_ops *ops, void *user)
{
	struct balance_question q = {.purpose = balance_op(c) ? BALANCE_ASKED : BALANCE_AUTOMATIC,
				     .now_us = now_us};

	if (b->plan)
		take_plan(b, c, now_us, ops, user);
	if (b->planning || (!balance_op(c) && !balance_is_automatic(c)) ||
	    (b->mark && ops->pending(user, b->mark)))
		return 0;
	if (balance_hindrance(c) || balance_must_wait(c)) {
		b->not_before_us = MAX(b->not_before_us, now_us + BALANCER_CALM_US);
		return 0;
	}
	if (now_us < due_us(b, c))
		return due_us(b, c);
	b->planning = true;
	b->index = cluster_index(c);
	b->began_us = now_us;
	b->op = balance_op(c);
	ops->plan(user, c, &q);
	return 0;
}
