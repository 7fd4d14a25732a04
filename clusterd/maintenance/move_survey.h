/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * move_survey.h - asks whether this host's VMs can take their local disks along, before the forecast of a
 * roll or a drill. `what-if drain` asks the same through the control socket.
 */
#ifndef HV_CLUSTERD_MAINTENANCE_MOVE_SURVEY_H
#define HV_CLUSTERD_MAINTENANCE_MOVE_SURVEY_H

#include "clusterd/replica/inbox.h"
#include "clusterd/views/views.h"

struct move_survey {
	Hv__MoveObstacles *obstacles;
	size_t unchecked; /* VMs without an answer */
	uint64_t end_us;  /* CLOCK_MONOTONIC */
	char **vms;	  /* one is asked about at a time */
	size_t n_vms, at;
	struct replica_world world;
	struct relay *relay;
	struct inbox reply;
};

struct move_survey *move_survey_new(qb_loop_t *loop, const struct cluster *c, hv_node_id self,
				    void (*wake)(void *user), void *user);
/* True: finished. Else call it again after `wake`, and at `end_us`. */
bool move_survey_look(struct move_survey *s, const struct view *v);
void move_survey_free(struct move_survey *s);

#endif
