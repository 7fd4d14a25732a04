/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join_answer.h - what a member answers to a host that joins, or that was off (proto/join.proto).
 *
 * The join server has no power of its own: the cluster judges each token, and whether the host's
 * name and addresses are free. It answers with the cluster's keys only when every member has the new
 * node list.
 */
#ifndef HV_SETUP_JOIN_ANSWER_H
#define HV_SETUP_JOIN_ANSWER_H

#include "setup/join_wire.h"

#define JOIN_CLOCK_MS 60000 /* clocks may differ by so much */

struct join_place {
	const char *root;    /* the host's files are below it; "": this host */
	const char *service; /* clusterd's: HV_IPC_NAME */
	unsigned list_ms;    /* how long the members may take for the new node list */
	bool queries_only;   /* the cluster has not asked for hosts to join */
};

/* One request, read and answered. */
void join_answer(struct join_wire *w, const struct join_place *place);

#endif
