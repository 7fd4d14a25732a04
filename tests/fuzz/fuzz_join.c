/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as a request to the join server, after TLS: it is answered once. Keys, certificates,
 * corosync.conf, facts and the tunnel to hypervisord go only to a caller with the proof that they
 * need: a token, a member's certificate or corosync's key. The tunnel changes no byte.
 *
 * The first byte has the flags of seeds.h; the rest is a JoinRequest, which gets a right frame. What
 * no search would hit is filled in for the word "right": a certificate request, and an adoption's
 * MAC. A host's clock is relative to ours. clusterd's answers are prepared, and no probe runs.
 */
#include "base/client.h"
#include "base/clock.h"
#include "pki/files.h"
#include "proto/query_kind.h"
#include "proto/wire.h"
#include "setup/adoption.h"
#include "setup/check/gather.h"
#include "setup/check/parallel.h"
#include "setup/corosync_conf.h"
#include "setup/join_answer.h"
#include "setup/join_peer.h"
#include "setup/qdevice.h"
#include "setup/token.h"

#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/seeds.h"

#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define AUTHKEY "/etc/corosync/authkey"
#define CONF                                                                                       \
	"totem {\n}\nquorum {\ndevice {\nmodel: net\n}\n}\n"                                       \
	"nodelist {\nnode {\nnodeid: 1\nname: host1\nring0_addr: 192.0.2.1\n}\n}\n"

static char *right_request, *authkey;
static int query_socket;

static struct {
	uint8_t flags;
	ProtobufCBinaryData records[2]; /* the frame, and what follows it */
	size_t next_record;
	Hv__JoinResponse *response;
	char joined[HV_NAME_MAX + 1];
} run;

/* ---- the connection */

FUZZ_WRAP(gnutls_handshake);
int __wrap_gnutls_handshake(gnutls_session_t session)
{
	return 0;
}

FUZZ_WRAP(gnutls_bye);
int __wrap_gnutls_bye(gnutls_session_t session, gnutls_close_request_t how)
{
	return 0;
}

FUZZ_WRAP(join_peer_check);
enum hv_rc __wrap_join_peer_check(struct join_wire *w, const char *root, char **ret_why)
{
	if (run.flags & JOIN_FROM_MEMBER)
		return HV_OK;
	*ret_why = hv_xstrdup("it shows no certificate");
	return HV_REFUSED;
}

FUZZ_WRAP(gnutls_record_recv);
ssize_t __wrap_gnutls_record_recv(gnutls_session_t session, void *data, size_t room)
{
	ProtobufCBinaryData *record;

	if (run.next_record == ARRAY_SIZE(run.records))
		return 0;
	record = &run.records[run.next_record++];
	hv_assert(record->len <= room);
	if (record->len)
		memcpy(data, record->data, record->len);
	return (ssize_t)record->len;
}

FUZZ_WRAP(gnutls_record_send);
ssize_t __wrap_gnutls_record_send(gnutls_session_t session, const void *data, size_t size)
{
	const uint8_t *payload;
	size_t len;

	hv_assert(!run.response && wire_frame_open(data, size, &payload, &len));
	run.response = hv__join_response__unpack(NULL, len, payload);
	hv_assert(run.response);
	return (ssize_t)size;
}

/* ---- time, and probes */

FUZZ_WRAP(nanosleep);
int __wrap_nanosleep(const struct timespec *time, struct timespec *ret_left)
{
	return 0;
}

/* libFuzzer has the timer. */
FUZZ_WRAP(alarm);
unsigned __wrap_alarm(unsigned seconds)
{
	return 0;
}

FUZZ_WRAP(parallel_start);
void __wrap_parallel_start(struct parallel *p, void *slot, void (*probe)(void *, const void *),
			   const void *arg)
{
}

FUZZ_WRAP(gather_plan_add_mounts);
void __wrap_gather_plan_add_mounts(Hv__CheckPlan *plan)
{
}

/* ---- clusterd */

static bool is_right_hash(ProtobufCBinaryData hash)
{
	uint8_t right[32];

	token_hash(JOIN_RIGHT, strlen(JOIN_RIGHT), right);
	return hash.len == sizeof(right) && memcmp(hash.data, right, sizeof(right)) == 0;
}

static enum hv_rc judge_join(const Hv__Command *command)
{
	hv_assert(command->body_case == HV__COMMAND__BODY_NODE_JOIN);
	if (!is_right_hash(command->node_join->secret_hash))
		return HV_NOT_FOUND;
	if (!command->node_join->dry_run)
		snprintf(run.joined, sizeof(run.joined), "%s", command->node_join->name);
	return HV_OK;
}

FUZZ_WRAP(client_ask);
enum client_result __wrap_client_ask(struct client *c, const char *service,
				     const Hv__ControlRequest *request, int timeout_ms,
				     Hv__ControlResponse **ret)
{
	Hv__ControlResponse *r = *ret = MESSAGE_NEW(control_response);

	if (request->body_case == HV__CONTROL_REQUEST__BODY_STATUS) {
		r->body_case = HV__CONTROL_RESPONSE__BODY_STATUS;
		r->status = MESSAGE_NEW(status_response);
		r->status->feature = 2;
	} else if (request->body_case == HV__CONTROL_REQUEST__BODY_RING) {
		r->body_case = HV__CONTROL_RESPONSE__BODY_RING;
		r->ring = MESSAGE_NEW(ring_response);
		message_set(&r->ring->node, run.joined);
	} else if (request->body_case == HV__CONTROL_REQUEST__BODY_NODE_SHOW) {
		r->body_case = HV__CONTROL_RESPONSE__BODY_NODE_SHOW;
		r->node_show = MESSAGE_NEW(node_show_response);
		MESSAGE_APPEND(r->node_show, fence, MESSAGE_NEW(fence_device_info));
	} else if (request->body_case == HV__CONTROL_REQUEST__BODY_CHECK) {
		r->body_case = HV__CONTROL_RESPONSE__BODY_CHECK;
		r->check = MESSAGE_NEW(check_response);
		r->check->plan = MESSAGE_NEW(check_plan);
		r->check->token_valid = is_right_hash(request->check->secret_hash);
	} else {
		hv_assert(request->body_case == HV__CONTROL_REQUEST__BODY_COMMAND);
		r->rc = judge_join(request->command);
	}
	return CLIENT_ANSWERED;
}

/* ---- the member */

static void put_file(const char *name, const char *text)
{
	int fd = fuzz_file(name);

	fuzz_fill(fd, text, strlen(text));
	close(fd);
}

static void begin(void)
{
	_cleanup_free_ char *dir = hv_xasprintf("%s" PKI_DIR, fuzz_folder()), *why = NULL;
	_cleanup_free_ char *key = hv_xasprintf("%s/key.pem", dir);
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	put_file(COROSYNC_CONF, CONF);
	put_file(AUTHKEY, "the key of corosync, which is long enough");
	put_file(ADOPTED_MARK, "");
	put_file(QDEVICE_DB "/cert9.db", "certificates");
	put_file(QDEVICE_DB "/key4.db", "keys");
	put_file(HV_RUN_DIR "/folder", "");
	authkey = hv_xasprintf("%s" AUTHKEY, fuzz_folder());
	hv_assert(pki_make_ca(dir, "fuzz", 10, pki_now_s(), &why) == HV_OK);
	hv_assert(symlink("ca-key.pem", key) == 0); /* a second key would take another second */
	hv_assert(pki_request_make(dir, "host2", &right_request, &why) == HV_OK);
	snprintf(address.sun_path, sizeof(address.sun_path), "%s" HV_RUN_DIR "/" QUERY_SOCKET,
		 fuzz_folder());
	query_socket = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	hv_assert(bind(query_socket, (struct sockaddr *)&address, sizeof(address)) == 0 &&
		  listen(query_socket, 1) == 0);
}

/* ---- the request */

static bool is_right(ProtobufCBinaryData bytes)
{
	return bytes.len == strlen(JOIN_RIGHT) && memcmp(bytes.data, JOIN_RIGHT, bytes.len) == 0;
}

static bool complete_adoption(Hv__JoinAdopt *a)
{
	_cleanup_free_ char *why = NULL;

	if (strcmp(a->request, JOIN_RIGHT) == 0)
		message_set(&a->request, right_request);
	if (!is_right(a->mac))
		return false;
	a->mac =
	    (ProtobufCBinaryData){ADOPTION_MAC_LEN, hv_xrealloc(a->mac.data, ADOPTION_MAC_LEN, 1)};
	hv_assert(adoption_mac(authkey, a, "", a->mac.data, &why) == HV_OK);
	return true;
}

/* Returns whether the request has the token's secret, or proves corosync's key. */
static bool complete(Hv__JoinRequest *r)
{
	if (r->body_case == HV__JOIN_REQUEST__BODY_ADOPT)
		return complete_adoption(r->adopt);
	if (r->body_case == HV__JOIN_REQUEST__BODY_PREVIEW)
		return is_right(r->preview->secret);
	if (r->body_case != HV__JOIN_REQUEST__BODY_HOST)
		return false;
	r->host->wall_ms += wall_ms();
	if (strcmp(r->host->request, JOIN_RIGHT) == 0)
		message_set(&r->host->request, right_request);
	return is_right(r->host->secret);
}

static ProtobufCBinaryData frame_of(const Hv__JoinRequest *request)
{
	size_t len = hv__join_request__get_packed_size(request);
	uint8_t *frame = hv_xcalloc(1, WIRE_HEADER_LEN + len);

	hv__join_request__pack(request, frame + WIRE_HEADER_LEN);
	wire_header_put(frame, frame + WIRE_HEADER_LEN, len);
	return (ProtobufCBinaryData){WIRE_HEADER_LEN + len, frame};
}

/* protobuf-c cannot read every unknown field that it has packed again. */
static bool is_request(ProtobufCBinaryData frame)
{
	_cleanup_message_ Hv__JoinRequest *r = hv__join_request__unpack(
	    NULL, frame.len - WIRE_HEADER_LEN, frame.data + WIRE_HEADER_LEN);

	return r != NULL;
}

static void check_response(const Hv__JoinRequest *request, const Hv__JoinResponse *r, bool proven)
{
	bool open = r->rc == HV_OK && !(run.flags & JOIN_QUERIES_ONLY);
	bool member = open && (run.flags & JOIN_FROM_MEMBER), joined = open && *run.joined;
	bool adopted = open && proven && request->body_case == HV__JOIN_REQUEST__BODY_ADOPT;

	hv_assert(r->rc == HV_OK || *r->text);
	hv_assert(proven || !*run.joined);
	hv_assert(!*r->ca_key || member);
	hv_assert(!r->authkey.len || joined);
	hv_assert(!*r->certificate || joined || adopted);
	hv_assert(!(*r->corosync_conf || r->qdevice) || member || joined);
	hv_assert(!(r->facts || r->n_bmcs || r->n_other_devices) || member || (open && proven));
}

static void check_tunnel(const uint8_t *data, size_t size)
{
	_cleanup_free_ uint8_t *arrived = hv_xcalloc(1, size + 1);
	int fd = accept(query_socket, NULL, NULL);

	if (fd < 0)
		return;
	hv_assert((run.flags & JOIN_FROM_MEMBER) && run.response && run.response->rc == HV_OK);
	hv_assert(read(fd, arrived, size + 1) == (ssize_t)size && !memcmp(arrived, data, size));
	close(fd);
}

static void answer(void)
{
	const struct join_place place = {.root = fuzz_folder(),
					 .service = "",
					 .list_ms = 60000,
					 .queries_only = run.flags & JOIN_QUERIES_ONLY};
	_cleanup_free_ char *why = NULL;
	struct join_wire *wire;

	/* The descriptor is always ready, so each turn of the tunnel takes a record. */
	hv_assert(join_wire_open(eventfd(1, 0), false, NULL, 1000, &wire, &why) == HV_OK);
	join_answer(wire, &place);
	join_wire_close(wire);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t flags = fuzz_take_byte(&data, &size);
	_cleanup_message_ Hv__JoinRequest *request = hv__join_request__unpack(NULL, size, data);
	bool proven;

	if (!right_request)
		begin();
	run = (typeof(run)){.flags = flags, .records[1] = {size, (uint8_t *)data}};
	proven = request && complete(request);
	if (request)
		run.records[0] = frame_of(request);
	else /* no request, and perhaps a frame */
		run.next_record = 1;
	answer();
	if (request && is_request(run.records[0])) {
		hv_assert(run.response);
		check_response(request, run.response, proven);
		check_tunnel(data, size);
	} else {
		close(accept(query_socket, NULL, NULL));
	}
	free(run.records[0].data);
	message_freep(&run.response);
	return 0;
}
