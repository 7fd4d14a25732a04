/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Admits a request: decodes it, finds the client's role (access.h), and only then has it handled. */
#include "base/clock.h"
#include "clusterd/grants/granted.h"
#include "clusterd/process/logging.h"
#include "clusterd/process/loop_watch.h"
#include "clusterd/requests/control_priv.h"
#include "clusterd/requests/kept_cache.h"
#include "clusterd/views/view_now.h"
#include "proto/message.h"

#define RETRY_MS 4
#define PUT_OFF_MAX 8 /* a held request waits for so many turns that have used up their time */

/* A request that waits for the name service, the next epoch, the VMs' definitions, or a fresh forecast of protection. */
struct held_request {
	struct qb_list_head link;
	struct control *ctl;
	uint64_t client;
	const struct peer *peer;
	Hv__ControlRequest *req;
	struct name_lookup *lookup;
	struct names names;
	qb_loop_timer_handle retry;
	uint64_t arrived_us, ticket;
	unsigned put_off;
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
	if (held->retry)
		qb_loop_timer_del(held->ctl->loop, held->retry);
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

bool control_view(struct control *ctl, uint64_t client, struct view *ret)
{
	enum hv_rc rc = HV_INTERNAL;
	const char *why = "";

	if (ctl->ops.view(ctl->user, ret, &rc, &why))
		return true;
	control_refuse(ctl, client, NULL, rc,
		       rc == HV_COROSYNC_DOWN
			   ? SHELL_CMD("systemctl start corosync; corosync-cfgtool -s")
			   : NULL,
		       why);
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

void control_set_current(struct control *ctl, bool current)
{
	if (ctl->was_current && !current)
		ctl->inactive_us = mono_us();
	ctl->was_current = current;
}

static bool awaits_epoch(const struct held_request *held, const struct view *v)
{
	uint64_t since_us = held->ctl->inactive_us, wait_ms = CONTROL_EPOCH_CHANGE_MS;

	if (v->current || !since_us)
		return false;
	if (control_needs_cluster(held->req) && view_votes(v).quorate)
		wait_ms = CONTROL_QUORATE_CHANGE_MS;
	return mono_us() < since_us + wait_ms * HV_US_PER_MS;
}

static bool shows_protection(const Hv__ControlRequest *req)
{
	static const Hv__ControlRequest__BodyCase bodies[] = {
	    HV__CONTROL_REQUEST__BODY_STATUS,  HV__CONTROL_REQUEST__BODY_VM_LIST,
	    HV__CONTROL_REQUEST__BODY_VM_SHOW, HV__CONTROL_REQUEST__BODY_NODE_SHOW,
	    HV__CONTROL_REQUEST__BODY_STORAGE, HV__CONTROL_REQUEST__BODY_CHECK,
	    HV__CONTROL_REQUEST__BODY_QUORUM,  HV__CONTROL_REQUEST__BODY_REPLICA_LIST};

	for (size_t i = 0; i < ARRAY_SIZE(bodies); i++)
		if (req->body_case == bodies[i])
			return true;
	return false;
}

static bool awaits_protection(struct held_request *held, struct view *v)
{
	const struct control *ctl = held->ctl;

	return ctl->ops.protection && shows_protection(held->req) &&
	       (v->role >= VIEWER || v->rights) &&
	       !ctl->ops.protection(ctl->user, v, &held->ticket) &&
	       mono_us() < held->arrived_us + CONTROL_PROTECTION_MS * HV_US_PER_MS;
}

static bool reads_definitions(const Hv__ControlRequest *req)
{
	static const Hv__Command__BodyCase readers[] = {
	    HV__COMMAND__BODY_VM_ADD,	     HV__COMMAND__BODY_VM_TASK,
	    HV__COMMAND__BODY_VM_SET,	     HV__COMMAND__BODY_NIC_GUARD,
	    HV__COMMAND__BODY_FIREWALL_SET,  HV__COMMAND__BODY_FIREWALL_REMOVE,
	    HV__COMMAND__BODY_NETWORK_ADD,   HV__COMMAND__BODY_PROJECT_ASSIGN,
	    HV__COMMAND__BODY_UPGRADE_FINISH};
	const Hv__Command *cmd = request_command(req);

	for (size_t i = 0; cmd && i < ARRAY_SIZE(readers); i++)
		if (cmd->body_case == readers[i])
			return true;
	return req->body_case == HV__CONTROL_REQUEST__BODY_FIREWALL_EXPLAIN ||
	       req->body_case == HV__CONTROL_REQUEST__BODY_FIREWALL_TRY;
}

/* After a start clusterd reads all definitions over many turns. These requests would read the rest in one. */
static bool awaits_definitions(const struct held_request *held, const struct view *v)
{
	return kept_cache_main()->must_pause && reads_definitions(held->req) &&
	       !kept_cache_fill(kept_cache_main(), v->c);
}

/* For a request that the role on the cluster does not allow. False: the client was refused. */
static bool is_granted(const struct held_request *held, const struct view *v)
{
	enum role needed = access_granted(held->req);
	struct answer a;

	if (!v->rights || needed == ADMIN || (needed > VIEWER && needed > v->rights->best)) {
		refuse_role(held->ctl, held->client, v, access_needed(held->req), &held->names);
		return false;
	}
	a = granted_request(v, held->req, needed);
	if (a.rc != HV_OK)
		control_pass_on(held->ctl, held->client, v, a.rc, a.hint, a.text, a.wording);
	free(a.text);
	answer_drop_hint(&a);
	return a.rc == HV_OK;
}

/* Only clusterd may fill these in. */
static void clear_own_fields(Hv__Command *cmd)
{
	message_set(&cmd->grantee, "");
	cmd->judged_at = 0;
	message_freep(&cmd->consequences);
	cmd->consequences = NULL;
}

/* False: the request has to be tried again. */
static bool dispatch(struct held_request *held)
{
	struct control *ctl = held->ctl;
	enum role needed = access_needed(held->req);
	_cleanup_free_ char *actor = NULL;
	_cleanup_rights_ struct rights rights = {0};
	struct view v;

	if (!control_view(ctl, held->client, &v))
		return true;
	control_set_current(ctl, v.current);
	if (awaits_epoch(held, &v) || awaits_definitions(held, &v))
		return false;
	if (!access_is_by_token(held->peer, held->req)) {
		v.role = access_role(v.c, held->peer, &held->names);
		v.guest_admin = access_is_guest_admin(v.c, held->peer, &held->names);
	} else if (!control_token_admit(ctl, held->client, held->req, &v, &rights)) {
		return true;
	}
	if (awaits_protection(held, &v))
		return false;
	v.actor = actor = access_actor(&v, &held->names);
	if (request_command(held->req))
		clear_own_fields(request_command(held->req));
	if (v.role >= needed || (v.guest_admin && held->names.guest_access) || is_granted(held, &v))
		control_handle(ctl, held->client, &v, held->req);
	return true;
}

static void try_dispatch(void *user)
{
	struct held_request *held = user;
	const bool waits = held->retry && loop_watch_is_spent() && held->put_off++ < PUT_OFF_MAX;

	held->retry = 0;
	if (!waits && dispatch(held))
		held_free(held);
	else
		qb_loop_timer_add(held->ctl->loop, QB_LOOP_MED, RETRY_MS * QB_TIME_NS_IN_MSEC, held,
				  try_dispatch, &held->retry);
}

static void on_names(void *user, const struct names *names)
{
	struct held_request *held = user;

	held->names = *names;
	try_dispatch(held);
}

void control_request(struct control *ctl, uint64_t client, const struct peer *peer,
		     const uint8_t *payload, size_t len)
{
	uint32_t lookup_ms = peer->uid == 0 ? ACCESS_ROOT_LOOKUP_MS : ACCESS_LOOKUP_MS;
	struct held_request *held;
	Hv__ControlRequest *req;
	struct view v;

	if (!control_view(ctl, client, &v))
		return;
	req = hv__control_request__unpack(NULL, len, payload);
	if (!req) {
		control_malformed(ctl, client, HV_BAD_INPUT, "the request is not a message");
		return;
	}
	held = hv_xcalloc(1, sizeof(*held));
	*held = (struct held_request){.ctl = ctl, .client = client, .peer = peer, .req = req};
	held->arrived_us = mono_us();
	qb_list_add(&held->link, &ctl->held);
	if (access_question(v.c, peer, req, &held->names))
		held->lookup = name_lookup_new(ctl->loop, &held->names, lookup_ms, on_names, held);
	else
		try_dispatch(held);
}
