/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * balancer.h - on the coordinator: has a plan for balance made when one is wanted, and proposes its
 * first step (resource/controller/balance_step.h). No clock, no I/O.
 *
 * A plan without moves writes nothing to the log, unless it ends an operation.
 */
#ifndef HV_CLUSTERD_BACKGROUND_BALANCER_H
#define HV_CLUSTERD_BACKGROUND_BALANCER_H

#include "resource/forecast/balance_plan.h"
#include "resource/state/cluster.h"

#define BALANCER_CALM_US (10 * HV_US_PER_S)    /* before an automatic plan, and between two */
#define BALANCER_FAILED_US (300 * HV_US_PER_S) /* before an automatic plan, after a failed one */

/* All zero at first. Times are the cluster's. */
struct balancer {
	bool planning, failed;
	Hv__BalancePlan *plan;	  /* that has arrived */
	uint64_t index, began_us; /* of the latest plan's state, and when it was asked for */
	hv_op_id op;		  /* that it was made for */
	uint64_t not_before_us;
	uint64_t mark;
};

struct balancer_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev);
	bool (*pending)(void *user, uint64_t mark);
	/* Runs balance_plan_make() outside the main loop, and calls balancer_planned() in any case. */
	void (*plan)(void *user, const struct cluster *c, const struct balance_question *q);
};

/* Takes the plan; NULL: it has failed. The caller reconciles afterwards. */
void balancer_planned(struct balancer *b, Hv__BalancePlan *plan);
/* Returns when to call again, 0: when something has happened. Only while this node may act. */
uint64_t balancer_reconcile(struct balancer *b, const struct cluster *c, uint64_t now_us,
			    const struct balancer_ops *ops, void *user);
void balancer_done(struct balancer *b);

#endif
