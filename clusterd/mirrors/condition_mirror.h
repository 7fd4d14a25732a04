/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * condition_mirror.h - this host's conditions (base/condition.h), damped and compared with the
 * state. No clock, no I/O.
 *
 * A condition begins at once, and ends when it has been gone for its hold time. That time doubles
 * whenever the condition returns soon after its end, so a flapping one just stays. Other VMs or
 * words are proposed at most once in CONDITION_HOLD_US, or CONDITION_REWORD_US.
 */
#ifndef HV_CLUSTERD_MIRRORS_CONDITION_MIRROR_H
#define HV_CLUSTERD_MIRRORS_CONDITION_MIRROR_H

#include "clusterd/requests/setup_condition.h"
#include "resource/state/cluster.h"

#define CONDITION_HOLD_US (10 * HV_US_PER_S)
#define CONDITION_HOLD_MAX_US (1280 * HV_US_PER_S)
#define CONDITION_CALM_US (3600 * HV_US_PER_S) /* gone for so long: its hold time is short again */
#define CONDITION_REWORD_US (60 * HV_US_PER_S)
/* A host that is being set up, or a link that returns, raises no alert. uplink-lost comes sooner. */
#define CONDITION_SETUP_US (20 * HV_US_PER_S)

struct condition_mirror {
	struct condition_slot {
		Hv__Condition *condition;
		uint64_t seen_us, changed_us, hold_us;
		bool ended;
	} slots[HV_MAX_CONDITIONS];
	size_t n_slots;
	uint64_t setup_since_us[SETUP_ROWS]; /* 0: the row does not hold */
	bool adopted; /* the conditions that the clusterd before left in the state */
	Hv__Condition *items[HV_MAX_CONDITIONS];
	Hv__Conditions present;
};

/* Call about once a second for each daemon, with all that it has raised. */
void condition_mirror_see(struct condition_mirror *m, const Hv__Conditions *raised,
			  uint64_t now_us);
/* Likewise for the rows about this host's configuration, which begin after CONDITION_SETUP_US. */
void condition_mirror_see_setup(struct condition_mirror *m, const struct cluster *c,
				hv_node_id self, uint64_t now_us);
/* Renews `present`, which is valid until the next call of any function here. */
Hv__Conditions *condition_mirror_present(struct condition_mirror *m, uint64_t now_us);
/* The same if it is to be proposed, else NULL. Only while this node may act. */
Hv__Conditions *condition_mirror_news(struct condition_mirror *m, const struct cluster *c,
				      hv_node_id self, uint64_t now_us);
void condition_mirror_done(struct condition_mirror *m);

#endif
