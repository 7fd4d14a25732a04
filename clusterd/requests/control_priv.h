/* SPDX-License-Identifier: GPL-2.0-or-later */
/* control_priv.h - shared by control_admit.c, which admits requests, and control.c, which answers them. */
#ifndef HV_CLUSTERD_REQUESTS_CONTROL_PRIV_H
#define HV_CLUSTERD_REQUESTS_CONTROL_PRIV_H

#include "clusterd/requests/control.h"
#include "clusterd/requests/backup_readers.h"

#include <qb/qblist.h>

struct control {
	qb_loop_t *loop;
	struct control_ops ops;
	void *user;
	struct wait *waits;
	size_t count, cap;
	uint64_t followers[CONTROL_FOLLOWERS]; /* clients; 0: a free place */
	uint64_t next_request;
	struct qb_list_head held;
	bool was_current;
	uint64_t hold_until_us; /* requests wait for the next epoch until then */
	struct backup_readers backup_readers;
	struct client_query *queries;
	uint64_t quiet_until_us; /* no refusal is logged before */
	qb_loop_timer_handle timer;
	uint64_t timer_us;
};

Hv__ControlResponse *control_response_new(void);
/* Takes `r`. */
void control_respond(struct control *ctl, uint64_t client, const struct view *v, enum hv_rc rc,
		     Hv__ControlResponse *r);
void control_refuse(struct control *ctl, uint64_t client, const struct view *v, enum hv_rc rc,
		    const char *hint, const char *why);
/* Runs the handler of a request that the client's role allows. */
void control_handle(struct control *ctl, uint64_t client, const struct view *v,
		    Hv__ControlRequest *req);

/*
 * control_query.c. NULL: the client has its answer. Otherwise the query waits for this audit entry:
 * the caller proposes and frees it, and calls control_query_start() after the commit.
 */
Hv__Command *control_query(struct control *ctl, uint64_t client, const struct view *v,
			   const Hv__QueryRequest *req);
/* Answers the client. False: its request is no query. */
bool control_query_start(struct control *ctl, uint64_t client, const struct view *v);
void control_query_drop(struct control *ctl, uint64_t client);
void control_query_drop_all(struct control *ctl);

/* Forgets requests that wait for the name service or the next epoch. */
void control_drop_held(struct control *ctl, uint64_t client);
void control_drop_all_held(struct control *ctl);

#endif
