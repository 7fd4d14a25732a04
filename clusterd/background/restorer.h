/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restorer.h - on the coordinator: plans and proposes the next step of each restore of many VMs
 * (resource/controller/backup/restore_list.h). No clock, no I/O. A new coordinator needs only the state.
 */
#ifndef HV_CLUSTERD_BACKGROUND_RESTORER_H
#define HV_CLUSTERD_BACKGROUND_RESTORER_H

#include "resource/state/restore_list.h"

/* Begins zeroed. */
struct restorer {
	uint64_t mark; /* of the latest proposal */
	uint64_t not_before_us;
	size_t turn;	      /* among several restores */
	Hv__Command *planned; /* a step whose check has not ended */
};

struct restorer_ops {
	uint64_t (*propose)(void *user, const Hv__Event *ev);
	bool (*pending)(void *user, uint64_t mark);
	/*
	 * Does for the task or start of a step what clusterd does for a client's, and may change or refuse
	 * it. False: call again with the same command, which is not `fresh` then. May be NULL.
	 */
	bool (*check)(void *user, const struct cluster *c, Hv__Command *cmd, bool fresh);
};

/* Returns when to call again, 0: when something has happened. Only while this node may act. */
uint64_t restorer_reconcile(struct restorer *r, const struct cluster *c, uint64_t now_us,
			    const struct restorer_ops *ops, void *user);
void restorer_done(struct restorer *r);
/* Takes the task or the start out of the step. */
void restorer_refuse(Hv__RestoreStep *step, enum hv_rc rc, const char *text);
/* `text` may be NULL. */
void restorer_warn(Hv__RestoreStep *step, const char *text);

#endif
