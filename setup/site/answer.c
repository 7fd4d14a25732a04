/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/site/answer.h"

#include "base/client.h"
#include "base/frame_io.h"
#include "proto/message.h"
#include "proto/replicawire.pb-c.h"
#include "setup/query/tunnel.h"
#include "setup/site/dial.h"
#include "setup/site/hosts.h"
#include "setup/site/stream.h"
#include "setup/token.h"

#include <string.h>
#include <unistd.h>

#define CLUSTERD_MS 8000 /* less than SITE_ANSWER_MS, so that the caller learns the reason */
#define AFTER_ALL "ffffffff-ffff-ffff-ffff-ffffffffffff"

struct call {
	struct join_wire *wire;
	const struct site_place *place;
	uint8_t ca[PKI_ID_LEN];
	char host[HV_NAME_MAX + 1];
	int keeper; /* -1: no stream was asked for */
};

/* ---- clusterd */

static bool another_host_may_answer(enum hv_rc rc)
{
	return rc == HV_NO_QUORUM || rc == HV_COROSYNC_DOWN || rc == HV_NOT_CONFIGURED ||
	       rc == HV_UNCERTAIN;
}

/* Connects for each request, because clusterd takes far fewer clients than there are streams. */
static Hv__SiteResponse *ask_clusterd(const struct call *c, Hv__ControlRequest *request)
{
	_cleanup_message_ Hv__ControlResponse *r = NULL;
	Hv__SiteResponse *answer;
	enum client_result result;
	struct client client;

	request->version = HV_IPC_VERSION;
	client_init(&client);
	result = client_ask(&client, c->place->service, request, CLUSTERD_MS, &r);
	client_done(&client);
	if (result != CLIENT_ANSWERED)
		return site_failure(HV_TRY_AGAIN, "its clusterd does not answer");
	if (another_host_may_answer(r->rc))
		return site_failure(HV_TRY_AGAIN, "the host is not part of a quorate cluster");
	if (r->rc != HV_OK)
		return site_failure(r->rc, "%s", *r->text ? r->text : hv_rc_text(r->rc));
	answer = MESSAGE_NEW(site_response);
	if (r->body_case == HV__CONTROL_RESPONSE__BODY_SITE_CALL) {
		answer->word = steal_ptr(r->site_call->word);
		answer->offer = steal_ptr(r->site_call->offer);
		answer->presence = steal_ptr(r->site_call->presence);
	}
	return answer;
}

static Hv__SiteResponse *send_for_caller(struct call *c, Hv__SiteCallRequest *body)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__SiteResponse *r;

	body->ca = (ProtobufCBinaryData){sizeof(c->ca), c->ca};
	body->host = c->host;
	request.body_case = HV__CONTROL_REQUEST__BODY_SITE_CALL;
	request.site_call = body;
	r = ask_clusterd(c, &request);
	if (r->rc == HV_OK)
		c->place->known();
	return r;
}

static Hv__SiteResponse *ask_for_caller(struct call *c, const char *after, const char *offer,
					const char *keeper)
{
	Hv__SiteCallRequest body = HV__SITE_CALL_REQUEST__INIT;

	body.after = (char *)after;
	body.offer = (char *)offer;
	body.keeper = (char *)keeper;
	return send_for_caller(c, &body);
}

/* ---- requests */

static Hv__SiteResponse *malformed(void)
{
	return site_failure(HV_BAD_INPUT, "the request is malformed");
}

static Hv__SiteResponse *word(struct call *c, const char *after)
{
	Hv__SiteResponse *r;

	if (*after && !hv_uuid_valid(after))
		return malformed();
	r = ask_for_caller(c, after, "", "");
	if (r->word)
		site_hosts_add_addresses(c->place->root, r->word->hosts, r->word->n_hosts);
	return r;
}

/* A new message, so that no field that this release does not know gets into the log. */
static Hv__SiteAdd *site_add_of(struct call *c, const Hv__SitePair *p)
{
	Hv__SiteAdd *add = MESSAGE_NEW(site_add);

	message_set(&add->name, p->cluster);
	message_set(&add->token, p->token);
	add->ca = (ProtobufCBinaryData){sizeof(c->ca), hv_xmemdup(c->ca, sizeof(c->ca))};
	add->secret_hash = (ProtobufCBinaryData){32, hv_xcalloc(1, 32)};
	token_hash(p->secret.data, p->secret.len, add->secret_hash.data);
	for (size_t i = 0; i < p->n_hosts; i++) {
		Hv__SiteHost *host = MESSAGE_NEW(site_host);

		message_set(&host->name, p->hosts[i]->name);
		for (size_t k = 0; k < p->hosts[i]->n_addresses; k++)
			MESSAGE_APPEND(host, addresses, hv_xstrdup(p->hosts[i]->addresses[k]));
		MESSAGE_APPEND(add, hosts, host);
	}
	for (size_t i = 0; i < p->n_addresses; i++)
		MESSAGE_APPEND(add, addresses, hv_xstrdup(p->addresses[i]));
	/* The call came by another network than corosync's, which may not be routed. */
	if (!p->n_addresses && hv_address_valid(c->place->from) &&
	    !site_hosts_have_address(p->hosts, p->n_hosts, c->place->from))
		MESSAGE_APPEND(add, addresses, hv_xstrdup(c->place->from));
	return add;
}

static Hv__SiteResponse *pair(struct call *c, const Hv__SitePair *p)
{
	_cleanup_message_ Hv__SiteResponse *added = NULL;
	_cleanup_message_ Hv__SiteAdd *add = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	/* Without a token the command would be an administrator's. */
	if (strlen(p->token) != TOKEN_ID_LEN || p->secret.len != TOKEN_SECRET_LEN)
		return malformed();
	command.body_case = HV__COMMAND__BODY_SITE_ADD;
	command.site_add = add = site_add_of(c, p);
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = &command;
	added = ask_clusterd(c, &request);
	return added->rc == HV_OK ? word(c, "") : steal_ptr(added);
}

/* A clusterd of 0.17.0 answers with an empty page of its word instead. */
static Hv__SiteResponse *presence(struct call *c, char *uuid)
{
	Hv__SiteCallRequest body = HV__SITE_CALL_REQUEST__INIT;

	body.after = (char *)AFTER_ALL;
	body.presence = uuid;
	return send_for_caller(c, &body);
}

/* The keeper judges whether the VM is this caller's. */
static Hv__SiteResponse *stream(struct call *c, const char *uuid)
{
	_cleanup_message_ Hv__SiteResponse *judged = ask_for_caller(c, AFTER_ALL, "", "");
	_cleanup_message_ Hv__SiteResponse *why = NULL;
	Hv__ReplicaCaller caller = HV__REPLICA_CALLER__INIT;

	if (judged->rc != HV_OK)
		return steal_ptr(judged);
	if (!judged->word || judged->word->ended)
		return site_failure(HV_REFUSED, "it has ended the pairing");
	caller.ca = (ProtobufCBinaryData){sizeof(c->ca), c->ca};
	caller.host = c->host;
	c->keeper = tunnel_to_keeper(c->place->root, uuid, &caller);
	if (c->keeper >= 0)
		return MESSAGE_NEW(site_response);
	why = ask_for_caller(c, AFTER_ALL, "", uuid);
	/* A clusterd of 0.11.0 does not know the question, and answers with its word. */
	return why->rc != HV_OK ? steal_ptr(why)
				: site_failure(HV_TRY_AGAIN, "the host does not keep it");
}

static Hv__SiteResponse *handle(struct call *c, const Hv__SiteRequest *r)
{
	_cleanup_free_ char *why = NULL;

	if (r->version != SITE_VERSION)
		return site_failure(HV_PROTOCOL,
				    "its hvcluster " HV_VERSION " speaks version %d between sites, "
				    "not %u: upgrade the older site",
				    SITE_VERSION, r->version);
	if (!join_wire_peer_ca(c->wire, c->ca))
		return site_failure(HV_REFUSED, "it answers only hosts with a certificate");
	if (join_wire_peer(c->wire, c->ca, c->host, &why) != HV_OK)
		return site_failure(HV_REFUSED, "it refuses this host: %s", why);
	switch (r->body_case) {
	case HV__SITE_REQUEST__BODY_PAIR:
		return pair(c, r->pair);
	case HV__SITE_REQUEST__BODY_WORD:
		return word(c, r->word->after);
	case HV__SITE_REQUEST__BODY_OFFER:
		return hv_uuid_valid(r->offer->uuid) ? ask_for_caller(c, "", r->offer->uuid, "")
						     : malformed();
	case HV__SITE_REQUEST__BODY_STREAM:
		return hv_uuid_valid(r->stream->uuid) ? stream(c, r->stream->uuid) : malformed();
	case HV__SITE_REQUEST__BODY_PRESENCE:
		return hv_uuid_valid(r->presence->uuid) ? presence(c, r->presence->uuid)
							: malformed();
	case HV__SITE_REQUEST__BODY__NOT_SET:
	case _HV__SITE_REQUEST__BODY__CASE_IS_INT_SIZE:
		break;
	}
	return site_failure(HV_PROTOCOL, "its hvcluster " HV_VERSION
					 " does not know this request: upgrade that site");
}

/* False: the connection ends. */
static bool answer_one(struct call *c)
{
	_cleanup_message_ ProtobufCMessage *request = NULL;
	_cleanup_message_ Hv__SiteResponse *response = NULL;
	_cleanup_free_ char *why = NULL;

	if (join_wire_receive(c->wire, &hv__site_request__descriptor, SITE_DEAD_S * 1000, &request,
			      &why) != HV_OK)
		return false;
	response = handle(c, (const Hv__SiteRequest *)request);
	if (join_wire_send(c->wire, &response->base, &why) != HV_OK || response->rc != HV_OK)
		return false;
	if (c->keeper >= 0)
		site_stream(c->wire, c->keeper, NULL, NULL);
	return c->keeper < 0;
}

void site_answer(struct join_wire *w, const struct site_place *place)
{
	struct call c = {.wire = w, .place = place, .keeper = -1};

	while (answer_one(&c))
		;
	if (c.keeper >= 0)
		close(c.keeper);
}
