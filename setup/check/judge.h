/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * judge.h - turns the facts of all hosts into findings. PURE.
 *
 * Where hosts must be alike, the reference is the host that agrees with the most others, and the
 * findings name those that differ from it. Facts come from the network: any part may be absent.
 */
#ifndef HV_SETUP_CHECK_JUDGE_H
#define HV_SETUP_CHECK_JUDGE_H

#include "proto/ids.h"
#include "setup/check/report.h"

#define JUDGE_CLOCK_MS 2000
#define JUDGE_LOST_PINGS 2 /* a single one may be chance */
#define JUDGE_SLOW_US (100 * HV_US_PER_MS)

/* Facts by index in plan->nodes, one message for each round. NULL: the host was not asked. */
struct survey {
	Hv__CheckPlan *plan;
	Hv__HostFacts *own[HV_MAX_NODES], *peers[HV_MAX_NODES];
};

void judge_cluster(const struct survey *s, Hv__CheckReport *r);
/* Compares a host that is about to join with a member. */
void judge_newcomer(const char *name, const Hv__HostFacts *facts, const char *member_name,
		    const Hv__HostFacts *member, Hv__CheckReport *r);

#endif
