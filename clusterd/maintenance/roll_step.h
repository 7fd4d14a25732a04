/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * roll_step.h - this host's part in a roll (resource/controller/maintenance/roll.h). Level-triggered like
 * executor.h. All that it does to the host goes through host-control (host_control.h).
 *
 *   ROLL_CHECK    may the host go down, has it an update program, and does the forecast agree?
 *   ROLL_UPDATE   has the program started, and asks for its result every second
 *   ROLL_REBOOT   looks once more whether the host may go down, and reboots it
 *
 * A drill needs no update program, and its ROLL_REBOOT leaves the watchdog unfed.
 */
#ifndef HV_CLUSTERD_MAINTENANCE_ROLL_STEP_H
#define HV_CLUSTERD_MAINTENANCE_ROLL_STEP_H

#include "clusterd/requests/forecaster.h"

struct roll_step;
struct view;
struct roll_step_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev); /* mark, or 0 */
	bool (*pending)(void *user, uint64_t mark);
	void (*wake)(void *user);
	void (*progress)(void *user, hv_op_id op, const char *text);
	/* By corosync's votes. */
	bool (*keeps_quorum)(void *user, const hv_node_id *without, size_t count);
	/* A VM that runs here and is not the cluster's; NULL: none. Borrowed. */
	const char *(*foreign_vm)(void *user, const struct cluster *c);
	uint64_t (*detect_us)(void *user);	    /* until corosync notices a loss */
	bool (*view)(void *user, struct view *ret); /* false: there is none now */
};
struct roll_step *roll_step_new(qb_loop_t *loop, hv_node_id self, const char *boot_id,
				struct forecaster *forecaster, const struct roll_step_ops *ops,
				void *user);
/* The update program goes on. */
void roll_step_free(struct roll_step *s);
/*
 * Only while this node may act. `now_us` is cluster time. Returns when to look again
 * (CLOCK_MONOTONIC), 0: when something happens.
 */
uint64_t roll_step_look(struct roll_step *s, const struct cluster *c, uint64_t now_us);
/* Does a drill want the watchdog to run out? `s` may be NULL. */
bool roll_step_starves(const struct roll_step *s);

#endif
