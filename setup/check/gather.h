/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gather.h - this host's facts for one round of a check. Judges nothing. */
#ifndef HV_SETUP_CHECK_GATHER_H
#define HV_SETUP_CHECK_GATHER_H

#include "proto/check.pb-c.h"
#include "proto/message.h"

#define GATHER_MS 10000 /* the longest that a round takes on a host */

bool gather_path_valid(const char *path);
/* A plan comes from another host: are its sizes, names and paths within bounds? */
bool gather_plan_valid(const Hv__CheckPlan *plan);
/* The caller frees the message. */
Hv__HostFacts *gather_facts(const Hv__CheckPlan *plan);
/* Adds storage to the plan, unless it is there already or the plan is full. */
void gather_plan_add(Hv__CheckPlan *plan, const char *path);
/* Adds this host's mounts of network and cluster file systems. */
void gather_plan_add_mounts(Hv__CheckPlan *plan);

#endif
