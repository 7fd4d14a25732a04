/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any messages from another site, after TLS and the frames, which fuzz_join covers.
 *
 * As requests to site-server: each is answered once, and only a host of a paired site gets a word, an
 * offer or a stream. A caller becomes one only by the right token.
 * As answers to site-link: clusterd gets a whole word, the offer that it asked for, or a clean reason.
 *
 * The first byte has the flags of seeds.h. Each message follows a byte with its length.
 */
#include "base/client.h"
#include "proto/message.h"
#include "setup/query/tunnel.h"
#include "setup/site/answer.h"
#include "setup/site/ask.h"
#include "setup/site/stream.h"
#include "setup/token.h"

#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/seeds.h"

#include <string.h>
#include <unistd.h>

static struct {
	const uint8_t *data;
	size_t size;
	uint8_t flags;
	bool paired, unanswered;
	int keeper;
} run;
#define WIRE ((struct join_wire *)&run)

/* ---- the connection */

FUZZ_WRAP(join_wire_receive);
enum hv_rc __wrap_join_wire_receive(struct join_wire *w, const ProtobufCMessageDescriptor *type,
				    unsigned timeout_ms, ProtobufCMessage **ret, char **ret_why)
{
	size_t len = fuzz_take_byte(&run.data, &run.size);
	ProtobufCMessage *message =
	    len && len <= run.size ? protobuf_c_message_unpack(type, NULL, len, run.data) : NULL;

	hv_assert(!run.unanswered);
	if (!message) {
		*ret_why = hv_xstrdup("the other side has closed the connection");
		return HV_IO;
	}
	run.data += len;
	run.size -= len;
	run.unanswered = type == &hv__site_request__descriptor;
	*ret = message;
	return HV_OK;
}

FUZZ_WRAP(join_wire_send);
enum hv_rc __wrap_join_wire_send(struct join_wire *w, const ProtobufCMessage *message,
				 char **ret_why)
{
	const Hv__SiteResponse *r = (const Hv__SiteResponse *)message;

	if (message->descriptor != &hv__site_response__descriptor)
		return HV_OK;
	hv_assert(run.unanswered);
	run.unanswered = false;
	hv_assert(r->rc == HV_OK ? run.paired : *r->text && !r->word && !r->offer && !r->presence);
	return HV_OK;
}

FUZZ_WRAP(join_wire_close);
void __wrap_join_wire_close(struct join_wire *w)
{
}

FUZZ_WRAP(join_wire_peer_ca);
bool __wrap_join_wire_peer_ca(struct join_wire *w, uint8_t ret[PKI_ID_LEN])
{
	return !(run.flags & SITE_NO_CERTIFICATE);
}

FUZZ_WRAP(join_wire_peer);
enum hv_rc __wrap_join_wire_peer(struct join_wire *w, const uint8_t ca[PKI_ID_LEN],
				 char ret_name[HV_NAME_MAX + 1], char **ret_why)
{
	snprintf(ret_name, HV_NAME_MAX + 1, "host1");
	return HV_OK;
}

FUZZ_WRAP(site_dial);
Hv__SiteResponse *__wrap_site_dial(const Hv__ReplicaPeer *peer, Hv__SiteRequest *request,
				   struct join_wire **ret_wire)
{
	*ret_wire = WIRE;
	return site_call(WIRE, request);
}

/* ---- the keeper, and clusterd */

FUZZ_WRAP(tunnel_connect);
int __wrap_tunnel_connect(const char *root, const char *name)
{
	int ends[2];

	hv_assert(run.paired && !run.keeper);
	hv_assert(strlen(name) == strlen("replica/.sock") + HV_UUID_LEN && !strstr(name, ".."));
	hv_assert(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
	run.keeper = ends[0];
	return ends[1];
}

FUZZ_WRAP(site_stream);
void __wrap_site_stream(struct join_wire *w, int fd, bool (*allowed)(void *user), void *user)
{
	hv_assert(run.paired && run.keeper);
}

static enum hv_rc judge_token(const Hv__Command *command)
{
	uint8_t right[32];

	hv_assert(command->body_case == HV__COMMAND__BODY_SITE_ADD);
	hv_assert(*command->site_add->token && !command->site_add->grant);
	token_hash(SITE_RIGHT, TOKEN_SECRET_LEN, right);
	if (memcmp(command->site_add->secret_hash.data, right, sizeof(right)) != 0)
		return HV_NOT_FOUND;
	run.paired = true;
	return HV_OK;
}

FUZZ_WRAP(client_ask);
enum client_result __wrap_client_ask(struct client *c, const char *service,
				     const Hv__ControlRequest *request, int timeout_ms,
				     Hv__ControlResponse **ret)
{
	Hv__ControlResponse *r = *ret = MESSAGE_NEW(control_response);

	hv_assert(!(run.flags & SITE_NO_CERTIFICATE));
	if (request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND) {
		r->rc = judge_token(request->command);
		return CLIENT_ANSWERED;
	}
	hv_assert(request->body_case == HV__CONTROL_REQUEST__BODY_SITE_CALL);
	r->rc = run.paired ? HV_OK : HV_REFUSED;
	r->body_case = HV__CONTROL_RESPONSE__BODY_SITE_CALL;
	r->site_call = MESSAGE_NEW(site_call_response);
	if (*request->site_call->presence)
		r->site_call->presence = MESSAGE_NEW(site_presence);
	else if (*request->site_call->offer)
		r->site_call->offer = MESSAGE_NEW(replica_offer);
	else
		r->site_call->word = MESSAGE_NEW(site_word);
	return CLIENT_ANSWERED;
}

/* ---- the two readers */

static void on_known(void)
{
	hv_assert(run.paired);
}

static void as_link(void)
{
	Hv__SiteQuestion question = HV__SITE_QUESTION__INIT;
	_cleanup_message_ Hv__SiteResponse *r = NULL;
	struct join_wire *kept = WIRE;

	question.offer = (char *)(run.flags & SITE_ASKS_OFFER ? SITE_UUID : "");
	question.presence = (char *)(run.flags & SITE_ASKS_PRESENCE ? SITE_UUID : "");
	r = site_ask(&question, &kept);
	if (r->rc != HV_OK)
		hv_assert(*r->text && fuzz_text_clean(r->text, strlen(r->text), ""));
	else if (*question.presence)
		hv_assert(r->presence);
	else if (*question.offer)
		hv_assert(strcmp(r->offer->word->uuid, SITE_UUID) == 0);
	else
		hv_assert(!r->word->more && !r->offer);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t flags = fuzz_take_byte(&data, &size);

	run = (typeof(run)){
	    .data = data, .size = size, .flags = flags, .paired = flags & SITE_PAIRED};
	if (flags & SITE_TO_LINK)
		as_link();
	else
		site_answer(WIRE, &(struct site_place){fuzz_folder(), "", "192.0.2.1", on_known});
	hv_assert(!run.unanswered);
	if (run.keeper)
		close(run.keeper);
	return 0;
}
