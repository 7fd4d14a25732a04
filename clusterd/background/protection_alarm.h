/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protection_alarm.h - the coordinator tells the brain when protection is lost or back, so that an
 * alert is raised (resource/controller/alerts/protection_note.h).
 *
 * The difference between the verdict and what the brain was told must last for a while, during
 * which no host is being fenced. So failovers and migrations that end well raise nothing.
 */
#ifndef HV_CLUSTERD_BACKGROUND_PROTECTION_ALARM_H
#define HV_CLUSTERD_BACKGROUND_PROTECTION_ALARM_H

#include "clusterd/views/views.h"

#define PROTECTION_ALARM_HOLD_US (15 * HV_US_PER_S)
#define PROTECTION_ALARM_LOOK_US HV_US_PER_S

/* Begins zeroed. */
struct protection_alarm {
	uint64_t since_us; /* the verdict differs since then; 0: it does not */
	uint64_t since_runs;
	bool worse;
	uint64_t next_us; /* for the caller */
};

/*
 * Call it at most once in PROTECTION_ALARM_LOOK_US. `v` has its forecast, of which `runs` have
 * ended. True: a difference is being watched, so call it again.
 */
bool protection_alarm_look(struct protection_alarm *a, const struct view *v, uint64_t runs,
			   uint64_t now_us, uint64_t (*propose)(void *user, const Hv__Event *ev),
			   void *user);

#endif
