/* SPDX-License-Identifier: GPL-2.0-or-later */
/* belief.h - what a host should see of a VM if the cluster's state is right. */
#ifndef HV_CLUSTERD_MIRRORS_BELIEF_H
#define HV_CLUSTERD_MIRRORS_BELIEF_H

#include "proto/log.pb-c.h"
#include "resource/state/cluster.h"

/* BELIEF_NONE: an operation is changing the VM. */
enum belief { BELIEF_NONE, BELIEF_ABSENT, BELIEF_RUNNING, BELIEF_PAUSED };

enum belief belief_of(const struct cluster *c, const struct vm *vm, hv_node_id self);
bool belief_agrees(enum belief belief, Hv__Observed observed);

#endif
