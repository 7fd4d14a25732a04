/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * list_timers.h - `quorum tune` changes corosync's timers while the cluster runs.
 *
 * PURE. One more kind of change of corosync.conf (list_change.h). The host that was asked has worked
 * out the new text. Nodes and votes stay, so watchdogs remain a proof meanwhile.
 *
 *   TUNING    every host gets the new file, and corosync reads it
 *   UNTUNING  that has failed: the former text, with the next version
 *
 * corosync may refuse the former text too, which came from a host's file. The command, repeated, then
 * brings a corrected one.
 */
#ifndef HV_RESOURCE_CONTROLLER_MEMBERS_LIST_TIMERS_H
#define HV_RESOURCE_CONTROLLER_MEMBERS_LIST_TIMERS_H

#include "resource/state/cluster_priv.h"

/* Returns the operation that waits for the change. */
hv_op_id list_timers_begin(struct cluster *c, const char *base, const char *actor);
/* Has the undoing failed as well? */
bool list_timers_stuck(const struct cluster *c);
/* The list has a corrected text: tries `base`, or only finishes the undoing while a host is absent. */
void list_timers_again(struct cluster *c, const char *base, const char *actor);
/* True if the phase is another one now. */
bool list_timers_step(struct cluster *c);

#endif
