/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Admits a request: decodes it, finds the client's role (access.h), and only then has it handled. */
#include "clusterd/process/logging.h"
#include "clusterd/requests/control_priv.h"
#include "proto/clock.h"

/* A request that waits for the name service. */
struct held_request {
	struct qb_list_head link;
	struct control *ctl;
	uint64_t client;
	const struct peer *peer;
	Hv__ControlRequest *req;
	struct name_lookup *lookup;
};

/* At most one line a second, because any local user can cause them. */
static void log_refusal(struct control *ctl, const char *who, const char *why)
{
	if (mono_us() < ctl->quiet_until_us)
		return;
	ctl->quiet_until_us = mono_us() + HV_US_PER_S;
	log_warning("control socket: refused a request of %s: %s", who, why);
}

void control_malformed(struct control *ctl, uint64_t client, enum hv_rc rc, const char *why)
{
	log_refusal(ctl, "a client", why);
	control_refuse(ctl, client, NULL, rc, NULL, why);
}

static void held_free(struct held_request *held)
{
	qb_list_del(&held->link);
	name_lookup_free(held->lookup);
	hv__control_request__free_unpacked(held->req, NULL);
	free(held);
}

void control_drop_held(struct control *ctl, uint64_t client)
{
	for (struct qb_list_head *l = ctl->held.next; l != &ctl->held; l = l->next) {
		struct held_request *held = qb_list_entry(l, struct held_request, link);

		if (held->client == client) {
			held_free(held);
			break;
		}
	}
}

void control_drop_all_held(struct control *ctl)
{
	for (struct qb_list_head *l = ctl->held.next, *next; l != &ctl->held; l = next) {
		next = l->next;
		held_free(qb_list_entry(l, struct held_request, link));
	}
}

/* False: there is no view yet, and the client was told so. */
static bool get_view(struct control *ctl, uint64_t client, struct view *ret)
{
	enum hv_rc rc = HV_INTERNAL;
	const char *why = "";

	if (ctl->ops.view(ctl->user, ret, &rc, &why))
		return true;
	control_refuse(
	    ctl, client, NULL, rc,
	    rc == HV_COROSYNC_DOWN ? "systemctl start corosync; corosync-cfgtool -s" : NULL, why);
	return false;
}

static void refuse_role(struct control *ctl, uint64_t client, const struct view *v,
			enum role needed, const struct names *names)
{
	Hv__ControlResponse *r = control_response_new();
	enum hv_rc rc = access_refuse(v, needed, names, r);

	log_refusal(ctl, v->actor, r->text);
	control_respond(ctl, client, NULL, rc, r);
}

static void dispatch(struct control *ctl, uint64_t client, const struct peer *peer,
		     const struct names *names, Hv__ControlRequest *req)
{
	enum role needed = access_needed(req);
	_cleanup_free_ char *actor = NULL;
	struct view v;

	if (!get_view(ctl, client, &v))
		return;
	v.role = access_role(v.c, peer, names);
	v.actor = actor = access_actor(&v, names);
	if (v.role < needed && !access_as_guest_admin(v.c, peer, names))
		refuse_role(ctl, client, &v, needed, names);
	else
		control_handle(ctl, client, &v, req);
}

static void on_names(void *user, const struct names *names)
{
	struct held_request *held = user;

	dispatch(held->ctl, held->client, held->peer, names, held->req);
	held_free(held);
}

/* Takes `req`. */
static void hold(struct control *ctl, uint64_t client, const struct peer *peer,
		 const struct names *question, Hv__ControlRequest *req)
{
	struct held_request *held = hv_xcalloc(1, sizeof(*held));
	uint32_t timeout_ms = peer->uid == 0 ? ACCESS_ROOT_LOOKUP_MS : ACCESS_LOOKUP_MS;

	*held = (struct held_request){.ctl = ctl, .client = client, .peer = peer, .req = req};
	held->lookup = name_lookup_new(ctl->loop, question, timeout_ms, on_names, held);
	qb_list_add(&held->link, &ctl->held);
}

void control_request(struct control *ctl, uint64_t client, const struct peer *peer,
		     const uint8_t *payload, size_t len)
{
	Hv__ControlRequest *req;
	struct names names;
	struct view v;

	if (!get_view(ctl, client, &v))
		return;
	req = hv__control_request__unpack(NULL, len, payload);
	if (!req) {
		control_malformed(ctl, client, HV_BAD_INPUT, "the request is not a message");
	} else if (access_question(v.c, peer, req, &names)) {
		hold(ctl, client, peer, &names, req);
	} else {
		dispatch(ctl, client, peer, &names, req);
		hv__control_request__free_unpacked(req, NULL);
	}
}
