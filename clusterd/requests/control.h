/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * control.h - requests of clients, dispatched by the table in request_list.h, and the answers that
 * come later.
 *
 * No handler runs before the client's role is known and is enough for the request (access.h).
 *
 * Views are answered at once. A command is checked (command.h), proposed, and answered when its
 * entry was applied; while a barrier stands, when it has gone, since only then it is certain.
 * Waiting for an operation or for events is answered when there is something new or the client's
 * time is up. A client has one request outstanding (ipc_server.h), so there are at most as many
 * waits as clients.
 */
#ifndef HV_CLUSTERD_REQUESTS_CONTROL_H
#define HV_CLUSTERD_REQUESTS_CONTROL_H

#include "clusterd/requests/access.h"
#include "clusterd/requests/forecaster.h"
#include "proto/api.h"
#include "proto/query_kind.h"

#include <qb/qbloop.h>

#define CONTROL_COMMAND_MS                                                                         \
	15000 /* a command is committed within that, or the client is told that it is not known */
#define CONTROL_FORCE_MS                                                                           \
	9000 /* corosync has answered and the barrier is lifted, or something is wrong */
/*
 * Every change of members or votes makes a node inactive for a moment. Requests wait at most this
 * long from then on, so that a healthy cluster neither refuses them nor reports a loss of quorum.
 */
#define CONTROL_EPOCH_CHANGE_MS 1000
/* Commands wait this long if the votes are there: a disk may stall. The client waits 10 s. */
#define CONTROL_QUORATE_CHANGE_MS 8000
#define CONTROL_PROTECTION_MS 1500 /* a request waits so long at most for a fresh forecast */
#define CONTROL_WAIT_MAX_MS 60000
/* Root's clients that have waited for events or for an operation keep their connection: so many at
 * most. The control socket takes more clients (IPC_SERVER_MAX_CLIENTS), so that 'hvcluster status'
 * and commands always get through. */
#define CONTROL_FOLLOWERS 64

/* Host queries and forecasts at a time, half of them for one token. The rest is the cluster's. */
#define CONTROL_HEAVY_OF_TOKENS (QUERY_MAX_CALLS / 2)
/* A host without quorum misses revocations, so after this time it ends the work of all tokens. */
#define CONTROL_TOKEN_ALONE_MS 5000

struct control;
struct control_ops {
	/* Fills the view of now; false: there is none yet, *ret_rc and *ret_why say why. */
	bool (*view)(void *user, struct view *ret, enum hv_rc *ret_rc, const char **ret_why);
	/* Proposes; 0: not possible now. */
	uint64_t (*propose)(void *user, const Hv__Event *ev, enum rl_entry_type type,
			    hv_node_id fenced);
	/* Sends what was proposed; control_answer() may be called before it returns. */
	void (*wake)(void *user);
	/* `hvcluster quorum force`; *ret_text malloc'ed. */
	enum hv_rc (*force)(void *user, const struct view *v, const Hv__QuorumForceRequest *req,
			    char **ret_text, const char **ret_hint);
	void (*reply)(void *user, uint64_t client, const uint8_t *payload, size_t len);
	/* Takes `fd`, which goes to the client with the next reply. */
	void (*attach)(void *user, uint64_t client, int fd);
	/* Ends the connection of a client whose access token no longer counts. */
	void (*hang_up)(void *user, uint64_t client);
	/*
	 * Gives the view its forecast of protection; may be NULL. False: a fresher one is worth a short
	 * wait. `ticket` is 0 at first, and is kept for the request.
	 */
	bool (*protection)(void *user, struct view *v, uint64_t *ticket);
};
struct control *control_new(qb_loop_t *loop, const struct control_ops *ops, void *user);
void control_free(struct control *ctl);
/* For jobs of others, too. These cancel theirs before control_free(), which frees it. */
struct forecaster *control_forecaster(struct control *ctl);

/* Called by the control socket. `peer` is valid until control_gone(). */
void control_request(struct control *ctl, uint64_t client, const struct peer *peer,
		     const uint8_t *payload, size_t len);
void control_malformed(struct control *ctl, uint64_t client, enum hv_rc rc, const char *why);
void control_gone(struct control *ctl, uint64_t client);

/*
 * Called by the driver: the brain has answered a command of this process; a proposal was dropped;
 * the state has changed.
 */
void control_answer(struct control *ctl, const struct action *reply, uint64_t index);
void control_dropped(struct control *ctl, uint64_t mark, enum hv_rc rc);
void control_settled(struct control *ctl);
void control_set_current(struct control *ctl, bool current);
size_t control_waiting(const struct control *ctl);

#endif
