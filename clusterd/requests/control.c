/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/control.h"

#include "clusterd/requests/command_plan.h"
#include "base/clock.h"
#include "clusterd/requests/command.h"
#include "clusterd/requests/control_priv.h"
#include "clusterd/requests/task_prepare.h"
#include "proto/ipc.h"
#include "proto/message.h"
#include "resource/controller/calendar.h"
#include "resource/controller/no_change.h"

#include <string.h>

enum wait_kind { WAIT_COMMAND, WAIT_OP, WAIT_EVENTS, WAIT_FORCE, WAIT_LUN_LOCK };

struct wait {
	uint64_t client;
	enum wait_kind kind;
	uint64_t deadline_us;
	/* COMMAND */
	uint64_t request, mark;
	char *object, *warning;
	Hv__ControlResponse *answer; /* the answer, held back until the barrier is lifted */
	/* LUN_LOCK, and a COMMAND of lun-server */
	char *storage;
	uint64_t volume;
	/* OP */
	hv_op_id op;
	uint64_t fingerprint;
	/* EVENTS */
	Hv__EventsRequest events;
	bool object_exists; /* the command adds an object that the cluster had when it was asked */
};

/* ---- answers */

Hv__ControlResponse *control_response_new(void)
{
	Hv__ControlResponse *r = hv_xcalloc(1, sizeof(*r));

	hv__control_response__init(r);
	return r;
}

void control_respond(struct control *ctl, uint64_t client, const struct view *v, enum hv_rc rc,
		     Hv__ControlResponse *r)
{
	size_t len;
	uint8_t *data;

	r->rc = rc;
	r->stale = v && !v->current;
	r->state_age_ms = v ? v->seen.state_age_ms : 0;
	r->wall_ms = v && v->current ? calendar_date_ms(v->c, v->now_us) : 0;
	if (v && r->node == protobuf_c_empty_string) {
		const struct node *n = cluster_node(v->c, v->self);

		r->node = n ? hv_xstrdup(n->name) : (char *)protobuf_c_empty_string;
	}
	if (v)
		control_token_filter(ctl, client, v, r);
	len = hv__control_response__get_packed_size(r);
	hv_assert(len <= HV_IPC_MAX - 64);
	data = hv_xcalloc(1, len);
	hv__control_response__pack(r, data);
	hv__control_response__free_unpacked(r, NULL);
	ctl->ops.reply(ctl->user, client, data, len);
	free(data);
}

void control_refuse(struct control *ctl, uint64_t client, const struct view *v, enum hv_rc rc,
		    const char *hint, const char *why)
{
	control_pass_on(ctl, client, v, rc, hint, why, NULL);
}

void control_pass_on(struct control *ctl, uint64_t client, const struct view *v, enum hv_rc rc,
		     const char *hint, const char *why, const Hv__Wording *wording)
{
	Hv__ControlResponse *r = control_response_new();

	view_pass_on(r, rc, hint, why, wording);
	control_respond(ctl, client, v, rc, r);
}

/* ---- waits */

static void on_timer(void *user);

void control_arm_timer(struct control *ctl)
{
	uint64_t at = 0, now;

	for (size_t i = 0; i < ctl->count; i++) {
		if (!at || ctl->waits[i].deadline_us < at)
			at = ctl->waits[i].deadline_us;
	}
	if (at == ctl->timer_us)
		return;
	if (ctl->timer)
		qb_loop_timer_del(ctl->loop, ctl->timer);
	ctl->timer = 0;
	ctl->timer_us = at;
	if (!at)
		return;
	now = mono_us();
	qb_loop_timer_add(ctl->loop, QB_LOOP_MED, at > now ? (at - now) * 1000 : 0, ctl, on_timer,
			  &ctl->timer);
}

static struct wait *wait_add(struct control *ctl, uint64_t client, enum wait_kind kind,
			     uint32_t wait_ms)
{
	struct wait *w;

	if (ctl->count == ctl->cap) {
		ctl->cap = ctl->cap ? 2 * ctl->cap : 16;
		ctl->waits = hv_xrealloc(ctl->waits, ctl->cap, sizeof(*ctl->waits));
	}
	w = &ctl->waits[ctl->count++];
	*w = (struct wait){.client = client, .kind = kind};
	w->deadline_us = mono_us() + (uint64_t)wait_ms * HV_US_PER_MS;
	return w;
}

static void wait_remove(struct control *ctl, struct wait *w)
{
	free(w->object);
	free(w->warning);
	free(w->storage);
	if (w->answer)
		hv__control_response__free_unpacked(w->answer, NULL);
	*w = ctl->waits[--ctl->count];
}

void control_gone(struct control *ctl, uint64_t client)
{
	backup_readers_drop(&ctl->backup_readers, client);
	control_drop_held(ctl, client);
	control_later_drop(ctl, client);
	control_survive_drop(ctl, client);
	control_warning_drop(ctl, client);
	control_effects_drop(ctl, client);
	control_try_drop(ctl, client);
	control_query_drop(ctl, client);
	for (size_t i = 0; i < CONTROL_FOLLOWERS; i++)
		if (ctl->followers[i] == client)
			ctl->followers[i] = 0;
	control_token_drop(ctl, client);
	for (size_t i = 0; i < ctl->count; i++) {
		if (ctl->waits[i].client == client) {
			wait_remove(ctl, &ctl->waits[i]);
			break;
		}
	}
	control_arm_timer(ctl);
}

/*
 * Finds a place for a client that waits without a limit. False: there is none, and the client was
 * told so.
 */
static bool follow(struct control *ctl, uint64_t client, const struct view *v)
{
	_cleanup_free_ char *why = NULL;
	uint64_t *place = NULL;

	if (v->role != ADMIN || v->token) /* the places are root's; ipc_server.h limits others */
		return true;
	for (size_t i = 0; i < CONTROL_FOLLOWERS; i++) {
		if (ctl->followers[i] == client)
			return true;
		if (!ctl->followers[i])
			place = &ctl->followers[i];
	}
	if (place) {
		*place = client;
		return true;
	}
	why = hv_xasprintf("%d programs follow events or wait for operations on this host already, "
			   "which is the maximum",
			   CONTROL_FOLLOWERS);
	control_refuse(ctl, client, v, HV_LIMIT,
		       "end some of them (pgrep -af hvcluster), or ask another host", why);
	return false;
}

bool control_awaits_commit(const struct control *ctl, uint64_t client)
{
	for (size_t i = 0; i < ctl->count; i++)
		if (ctl->waits[i].client == client && ctl->waits[i].kind == WAIT_COMMAND)
			return true;
	return false;
}

size_t control_waiting(const struct control *ctl)
{
	return ctl->count + control_later_count(ctl);
}

/* ---- commands */

void control_refuse_not_current(struct control *ctl, uint64_t client, const struct view *v)
{
	control_refuse(ctl, client, v, HV_NO_QUORUM, "hvcluster status",
		       v->local_reason ? v->local_reason
				       : "this host is not part of the active cluster");
}

bool control_propose(struct control *ctl, uint64_t client, const struct view *v, Hv__Command *cmd,
		     const char *warning)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	Hv__Event ev = HV__EVENT__INIT;
	struct wait *w;
	uint64_t mark;

	if (!control_prepare(ctl, client, v, cmd, &plan))
		return false;
	task_drop_reverted_definition(cmd);
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	ev.proposer = v->self;
	ev.at_us = v->now_us;
	mark = ctl->ops.propose(ctl->user, &ev, plan.type, plan.fenced);
	if (!mark) {
		control_refuse(ctl, client, v, HV_LIMIT, "try again in a moment",
			       "too many requests are waiting to be committed");
		return false;
	}
	w = wait_add(ctl, client, WAIT_COMMAND, CONTROL_COMMAND_MS);
	w->request = cmd->request;
	w->mark = mark;
	w->object_exists = command_object_hash(v->c, cmd) != 0;
	w->object = steal_ptr(plan.object);
	command_plan_warn(&plan, warning ? hv_xstrdup(warning) : NULL);
	w->warning = steal_ptr(plan.warning);
	ctl->ops.wake(ctl->user);
	return true;
}

void control_command(struct control *ctl, uint64_t client, const struct view *v, Hv__Command *cmd)
{
	if (!control_survive_takes(ctl, client, v, cmd))
		control_propose(ctl, client, v, cmd, NULL);
}

static void do_command(struct control *ctl, uint64_t client, const struct view *v,
		       Hv__ControlRequest *req)
{
	control_warning_drop(ctl, client);
	if (req->with_effects) {
		control_effects_command(ctl, client, v, req);
		return;
	}
	if (req->watch_protection)
		control_warning_begin(ctl, client, v, req->command);
	control_command(ctl, client, v, req->command);
}

static void do_query(struct control *ctl, uint64_t client, const struct view *v,
		     Hv__ControlRequest *req)
{
	_cleanup_message_ Hv__Command *audit = control_query(ctl, client, v, req->query);

	if (audit && !v->current)
		control_refuse_not_current(ctl, client, v);
	else if (audit)
		do_command(ctl, client, v, &(Hv__ControlRequest){.command = audit});
}

static Hv__ControlResponse *command_answer(const struct action *a, uint64_t index, struct wait *w)
{
	Hv__ControlResponse *r = control_response_new();

	r->rc = a->rc;
	view_pass_on(r, a->rc, a->hint, a->text, a->wording);
	r->body_case = HV__CONTROL_RESPONSE__BODY_COMMAND;
	r->command = hv_xcalloc(1, sizeof(*r->command));
	hv__command_response__init(r->command);
	r->command->op = a->op;
	r->command->index = index;
	r->command->changed = !a->no_change;
	r->command->replaced = w->object_exists && !a->no_change;
	if (w->object && a->rc == HV_OK)
		r->command->object = steal_ptr(w->object);
	if (w->warning && a->rc == HV_OK)
		r->command->warning = steal_ptr(w->warning);
	return r;
}

void control_lun_wait(struct control *ctl, uint64_t client, const Hv__LunRequest *req,
		      uint64_t request, uint64_t mark)
{
	struct wait *w =
	    mark ? wait_add(ctl, client, WAIT_COMMAND, CONTROL_COMMAND_MS)
		 : wait_add(ctl, client, WAIT_LUN_LOCK, QB_MIN(req->wait_ms, CONTROL_WAIT_MAX_MS));

	w->request = request;
	w->mark = mark;
	w->storage = hv_xstrdup(req->storage);
	w->volume = req->volume;
}

/* Made right after the request's entry, before the next one changes the state. */
static Hv__ControlResponse *lun_answer(struct control *ctl, const struct action *a,
				       const struct wait *w)
{
	const char *why = a->text;
	enum hv_rc rc = a->rc;
	Hv__ControlResponse *r;
	struct view v;

	if (rc == HV_OK && ctl->ops.view(ctl->user, &v, &rc, &why)) {
		r = control_lun_look(&v, w->storage, w->volume);
		r->lun->result = a->lun_result;
		return r;
	}
	r = control_response_new();
	r->rc = view_fail(r, rc, a->hint, "%s", why);
	return r;
}

void control_answer(struct control *ctl, const struct action *a, uint64_t index)
{
	for (size_t i = 0; i < ctl->count; i++) {
		struct wait *w = &ctl->waits[i];

		if (w->kind == WAIT_COMMAND && w->request == a->request && !w->answer) {
			w->answer =
			    w->storage ? lun_answer(ctl, a, w) : command_answer(a, index, w);
			w->answer->protection_watched = control_warning_watches(ctl, w->client);
			if (w->answer->rc == HV_OK)
				w->answer->effects = control_effects_of(ctl, w->client);
			return;
		}
	}
}

void control_dropped(struct control *ctl, uint64_t mark, enum hv_rc rc)
{
	for (size_t i = 0; i < ctl->count; i++) {
		struct wait *w = &ctl->waits[i];
		Hv__ControlResponse *r;

		if (w->kind != WAIT_COMMAND || w->mark != mark || w->answer)
			continue;
		r = control_response_new();
		r->rc = rc;
		view_fail(r, rc, "hvcluster status", "%s", hv_rc_text(rc));
		w->answer = r;
		return;
	}
}

/* ---- waiting for operations and events */

static void do_op(struct control *ctl, uint64_t client, const struct view *v,
		  Hv__ControlRequest *req)
{
	Hv__ControlResponse *r;
	struct wait *w;
	uint64_t fingerprint;
	uint32_t wait_ms =
	    req->op->wait_ms < CONTROL_WAIT_MAX_MS ? req->op->wait_ms : CONTROL_WAIT_MAX_MS;
	bool ended;

	fingerprint = view_op_fingerprint(v, req->op->id, &ended);
	if (!ended && wait_ms) {
		if (!follow(ctl, client, v))
			return;
		w = wait_add(ctl, client, WAIT_OP, wait_ms);
		w->op = req->op->id;
		w->fingerprint = fingerprint;
		return;
	}
	r = control_response_new();
	control_respond(ctl, client, v, view_op(v, req->op->id, r), r);
}

static void do_events(struct control *ctl, uint64_t client, const struct view *v,
		      Hv__ControlRequest *req)
{
	bool nothing_new = !req->events->tail && req->events->since >= cluster_journal_next(v->c);
	uint32_t wait_ms =
	    req->events->wait_ms < CONTROL_WAIT_MAX_MS ? req->events->wait_ms : CONTROL_WAIT_MAX_MS;
	Hv__ControlResponse *r;

	if (nothing_new && wait_ms) {
		if (follow(ctl, client, v))
			wait_add(ctl, client, WAIT_EVENTS, wait_ms)->events = *req->events;
		return;
	}
	r = control_response_new();
	control_respond(ctl, client, v, view_events(v, req->events, r), r);
}

/* ---- quorum force: answered when the cluster works again */

static void do_quorum_force(struct control *ctl, uint64_t client, const struct view *v,
			    Hv__ControlRequest *req)
{
	_cleanup_free_ char *text = NULL;
	const char *hint = NULL;
	enum hv_rc rc = ctl->ops.force(ctl->user, v, req->quorum_force, &text, &hint);

	if (rc == HV_OK)
		wait_add(ctl, client, WAIT_FORCE, CONTROL_FORCE_MS);
	else
		control_refuse(ctl, client, v, rc, hint, text ? text : hv_rc_text(rc));
}

static Hv__ControlResponse *force_result(const struct view *v, bool expired, enum hv_rc *ret_rc)
{
	bool works = v->current && !v->status->barrier;
	Hv__ControlResponse *r;

	if (!works && !expired)
		return NULL;
	r = control_response_new();
	*ret_rc = HV_OK;
	if (!works)
		*ret_rc = view_fail(
		    r, HV_UNCERTAIN, CMD("hvcluster quorum") "; " CMD("hvcluster status"),
		    "the cluster does not work yet: %s",
		    v->local_reason ? v->local_reason : "lost hosts are not yet proven off");
	r->body_case = HV__CONTROL_RESPONSE__BODY_COMMAND;
	r->command = hv_xcalloc(1, sizeof(*r->command));
	hv__command_response__init(r->command);
	r->command->changed = true;
	return r;
}

/* The answer if the wait is over, else NULL. */
static Hv__ControlResponse *wait_result(struct wait *w, const struct view *v, bool expired,
					enum hv_rc *ret_rc)
{
	Hv__ControlResponse *r;
	bool ended;

	switch (w->kind) {
	case WAIT_COMMAND:
		if (w->answer && (v->status->barrier == 0 || w->answer->rc != HV_OK ||
				  (expired && !w->storage))) {
			*ret_rc = (enum hv_rc)w->answer->rc;
			return steal_ptr(w->answer);
		}
		if (!expired)
			return NULL;
		r = control_response_new();
		*ret_rc =
		    view_fail(r, HV_UNCERTAIN, CMD("hvcluster events") "; " CMD("hvcluster status"),
			      "the cluster has not committed the request within %d s; it may still "
			      "take effect",
			      CONTROL_COMMAND_MS / 1000);
		return r;
	case WAIT_OP:
		if (!expired && view_op_fingerprint(v, w->op, &ended) == w->fingerprint && !ended)
			return NULL;
		r = control_response_new();
		*ret_rc = view_op(v, w->op, r);
		return r;
	case WAIT_EVENTS:
		if (!expired && w->events.since >= cluster_journal_next(v->c))
			return NULL;
		r = control_response_new();
		*ret_rc = view_events(v, &w->events, r);
		return r;
	case WAIT_FORCE:
		return force_result(v, expired, ret_rc);
	case WAIT_LUN_LOCK:
		r = control_lun_look(v, w->storage, w->volume);
		*ret_rc = (enum hv_rc)r->rc;
		if (expired || r->rc != HV_OK || (r->lun->has_lock && v->current))
			return r;
		message_freep(&r);
		break;
	}
	return NULL;
}

void control_settled(struct control *ctl)
{
	struct view v;
	enum hv_rc rc;
	const char *why;
	uint64_t now = mono_us();
	size_t i = 0;

	control_token_look(ctl);
	if (!ctl->count || !ctl->ops.view(ctl->user, &v, &rc, &why))
		return;
	while (i < ctl->count) {
		struct wait *w = &ctl->waits[i];
		uint64_t client = w->client;
		Hv__ControlResponse *r = wait_result(w, &v, now >= w->deadline_us, &rc);

		if (!r) {
			i++;
			continue;
		}
		wait_remove(ctl, w);
		if (control_survive_repeats(ctl, client, &v, rc) ||
		    (rc == HV_OK && control_query_start(ctl, client, &v)))
			message_freep(&r);
		else
			control_respond(ctl, client, &v, rc, r);
	}
	control_arm_timer(ctl);
}

static void on_timer(void *user)
{
	struct control *ctl = user;

	ctl->timer = 0;
	ctl->timer_us = 0;
	control_settled(ctl);
	control_arm_timer(ctl);
}

/* ---- the table */

typedef void (*handler_fn)(struct control *ctl, uint64_t client, const struct view *v,
			   Hv__ControlRequest *req);

/* do_status() and its like: a view is filled, and sent. */
#define VIEW_HANDLER(body, name, ...)                                                              \
	static void do_##name(struct control *ctl, uint64_t client, const struct view *v,          \
			      Hv__ControlRequest *req)                                             \
	{                                                                                          \
		Hv__ControlResponse *r = control_response_new();                                   \
		enum hv_rc rc = view_##name(v, req->name, r);                                      \
                                                                                                   \
		control_respond(ctl, client, v, rc, r);                                            \
	}
#define HAS_HANDLER(...)
REQUEST_LIST(VIEW_HANDLER, HAS_HANDLER)

static void do_snapshot(struct control *ctl, uint64_t client, const struct view *v,
			Hv__ControlRequest *req)
{
	Hv__ControlResponse *r = control_response_new();

	control_respond(ctl, client, v,
			backup_readers_read(&ctl->backup_readers, client, v, req->snapshot, r), r);
}

static const struct request_row {
	Hv__ControlRequest__BodyCase body;
	handler_fn handle;
	enum request_node node;
} requests[] = {
#define VIEW_ROW(body, name, type, node, role) {HV__CONTROL_REQUEST__BODY_##body, do_##name, node},
#define HANDLER_ROW(body, handler, node, role) {HV__CONTROL_REQUEST__BODY_##body, handler, node},
    REQUEST_LIST(VIEW_ROW, HANDLER_ROW)};

static const struct request_row *request_row(Hv__ControlRequest__BodyCase body)
{
	for (size_t i = 0; i < ARRAY_SIZE(requests); i++)
		if (requests[i].body == body)
			return &requests[i];
	return NULL;
}

bool control_needs_cluster(const Hv__ControlRequest *req)
{
	const struct request_row *row = request_row(req->body_case);

	if (req->body_case == HV__CONTROL_REQUEST__BODY_TRY_COMMAND)
		return !req->try_command->as_view;
	return row && row->node == ACTIVE_NODE;
}

void control_handle(struct control *ctl, uint64_t client, const struct view *v,
		    Hv__ControlRequest *req)
{
	const struct request_row *row = request_row(req->body_case);

	control_query_drop(ctl, client);
	control_effects_drop(ctl, client);
	if (!row)
		control_refuse(ctl, client, v, HV_PROTOCOL,
			       "use the program " SHELL_CMD("hvcluster") " of the same version",
			       "this request is not known to this version of clusterd");
	else if (row->node == ACTIVE_NODE && !v->current)
		control_refuse_not_current(ctl, client, v);
	else
		row->handle(ctl, client, v, req);
	control_arm_timer(ctl);
}

/* ---- life */

struct control *control_new(qb_loop_t *loop, const struct control_ops *ops, void *user)
{
	struct control *ctl = hv_xcalloc(1, sizeof(*ctl));

	ctl->loop = loop;
	ctl->ops = *ops;
	ctl->user = user;
	ctl->next_request = 1;
	qb_list_init(&ctl->held);
	return ctl;
}

void control_free(struct control *ctl)
{
	if (!ctl)
		return;
	control_survive_drop_all(ctl);
	control_warning_drop_all(ctl);
	control_effects_drop_all(ctl);
	control_try_drop_all(ctl);
	control_later_drop_all(ctl);
	forecaster_free(ctl->forecaster);
	control_drop_all_held(ctl);
	control_query_drop_all(ctl);
	control_token_drop_all(ctl);
	while (ctl->count)
		wait_remove(ctl, &ctl->waits[0]);
	if (ctl->timer)
		qb_loop_timer_del(ctl->loop, ctl->timer);
	backup_readers_done(&ctl->backup_readers);
	free(ctl->waits);
	free(ctl);
}
