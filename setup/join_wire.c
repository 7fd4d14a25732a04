/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/join_wire.h"

#include "base/clock.h"
#include "base/frame_io.h"
#include "pki/files.h"
#include "proto/wire.h"

#include <fcntl.h>
#include <gnutls/x509.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ROOM 16384 /* a record of TLS */
#define DEAD_PEER_MS 10000
#define PRIORITY "NORMAL:-VERS-ALL:+VERS-TLS1.3"

struct join_wire {
	bool ended; /* a pump has read all */
	int fd;
	gnutls_session_t session;
	gnutls_certificate_credentials_t credentials;
	struct wire_reader reader;
};

/* ---------------------------------------------------------------- opening */

static enum hv_rc failed(int r, const char *what, char **ret_why)
{
	if (r == GNUTLS_E_AGAIN || r == GNUTLS_E_TIMEDOUT) {
		*ret_why = hv_xasprintf("%s: no answer in time", what);
		return HV_TIMEOUT;
	}
	*ret_why = hv_xasprintf("%s: %s", what, gnutls_strerror(r));
	return HV_PROTOCOL;
}

/* For each single read and write. */
static void set_timeout(int fd, unsigned ms)
{
	const struct timeval t = {.tv_sec = ms / 1000, .tv_usec = (ms % 1000) * 1000};

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &t, sizeof(t));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &t, sizeof(t));
}

/* The host's certificate, and the CA's behind it: by that a new host knows the cluster. */
static enum hv_rc load(struct join_wire *w, const char *root, char **ret_why)
{
	_cleanup_datum_ gnutls_datum_t cert = {0}, ca = {0}, key = {0}, chain = {0};
	struct pki_uses uses;
	const struct pki_use *use = &uses.at[PKI_LIBVIRT_SERVER];
	_cleanup_free_ char *cert_file = NULL, *ca_file = NULL, *key_file = NULL;
	enum hv_rc rc;
	int r;

	pki_uses_find(root, &uses);
	cert_file = hv_xasprintf("%s%s", root, use->cert);
	ca_file = hv_xasprintf("%s%s", root, use->ca);
	key_file = hv_xasprintf("%s%s", root, use->key);
	rc = pki_file_read(cert_file, &cert, ret_why);
	if (rc == HV_OK)
		rc = pki_file_read(ca_file, &ca, ret_why);
	if (rc == HV_OK)
		rc = pki_file_read(key_file, &key, ret_why);
	if (rc != HV_OK)
		return rc;
	chain.data = gnutls_malloc(cert.size + ca.size + 1);
	hv_assert(chain.data);
	memcpy(chain.data, cert.data, cert.size);
	memcpy(chain.data + cert.size, ca.data, ca.size);
	chain.size = cert.size + ca.size;
	r = gnutls_certificate_set_x509_key_mem(w->credentials, &chain, &key, GNUTLS_X509_FMT_PEM);
	return r < 0 ? failed(r, cert_file, ret_why) : HV_OK;
}

static int shake_hands(struct join_wire *w, bool client, unsigned timeout_ms)
{
	int r =
	    gnutls_init(&w->session, (client ? GNUTLS_CLIENT : GNUTLS_SERVER) | GNUTLS_NO_SIGNAL);

	if (r == 0)
		r = gnutls_priority_set_direct(w->session, PRIORITY, NULL);
	if (r == 0)
		r = gnutls_credentials_set(w->session, GNUTLS_CRD_CERTIFICATE, w->credentials);
	if (r < 0)
		return r;
	if (!client)
		gnutls_certificate_server_set_request(w->session, GNUTLS_CERT_REQUEST);
	gnutls_handshake_set_timeout(w->session, timeout_ms);
	gnutls_transport_set_int(w->session, w->fd);
	do {
		r = gnutls_handshake(w->session);
	} while (r < 0 && r != GNUTLS_E_AGAIN && !gnutls_error_is_fatal(r));
	return r;
}

enum hv_rc join_wire_open(int fd, bool client, const char *root, unsigned timeout_ms,
			  struct join_wire **ret, char **ret_why)
{
	struct join_wire *w = hv_xcalloc(1, sizeof(*w));
	enum hv_rc rc = HV_OK;
	int r;

	w->fd = fd;
	wire_reader_init(&w->reader);
	set_timeout(fd, timeout_ms);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	r = gnutls_certificate_allocate_credentials(&w->credentials);
	if (r == 0 && root)
		rc = load(w, root, ret_why);
	if (r == 0 && rc == HV_OK)
		r = shake_hands(w, client, timeout_ms);
	if (rc == HV_OK && r < 0)
		rc = failed(r, "no encrypted connection", ret_why);
	if (rc == HV_OK)
		*ret = w;
	else
		join_wire_close(w);
	return rc;
}

void join_wire_close(struct join_wire *w)
{
	if (!w)
		return;
	if (w->session) {
		gnutls_bye(w->session, GNUTLS_SHUT_WR);
		gnutls_deinit(w->session);
	}
	if (w->credentials)
		gnutls_certificate_free_credentials(w->credentials);
	wire_reader_done(&w->reader);
	close(w->fd);
	free(w);
}

/* ---------------------------------------------------------------- who it is */

static void crt_freep(gnutls_x509_crt_t *crt)
{
	if (*crt)
		gnutls_x509_crt_deinit(*crt);
}
#define _cleanup_crt_ _cleanup_(crt_freep)

static bool take(const gnutls_datum_t *der, gnutls_x509_crt_t *ret)
{
	return gnutls_x509_crt_init(ret) == 0 &&
	       gnutls_x509_crt_import(*ret, der, GNUTLS_X509_FMT_DER) == 0;
}

static bool get_id(gnutls_x509_crt_t crt, uint8_t ret[PKI_ID_LEN])
{
	size_t len = PKI_ID_LEN;

	return gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA256, ret, &len) == 0;
}

static bool has_id(gnutls_x509_crt_t crt, const uint8_t id[PKI_ID_LEN])
{
	uint8_t is[PKI_ID_LEN];

	return get_id(crt, is) && memcmp(is, id, sizeof(is)) == 0;
}

bool join_wire_peer_ca(struct join_wire *w, uint8_t ret[PKI_ID_LEN])
{
	_cleanup_crt_ gnutls_x509_crt_t signer = NULL;
	unsigned n = 0;
	const gnutls_datum_t *list = gnutls_certificate_get_peers(w->session, &n);

	return list && n == 2 && take(&list[1], &signer) && get_id(signer, ret);
}

static enum hv_rc refuse(char **ret_why, const char *why)
{
	*ret_why = hv_xstrdup(why);
	return HV_REFUSED;
}

static enum hv_rc verify_peer(struct join_wire *w, const uint8_t ca[PKI_ID_LEN], unsigned flags,
			      char ret_name[HV_NAME_MAX + 1], char **ret_why)
{
	_cleanup_crt_ gnutls_x509_crt_t own = NULL, signer = NULL;
	unsigned n = 0, status = 0;
	const gnutls_datum_t *list = gnutls_certificate_get_peers(w->session, &n);
	size_t len = HV_NAME_MAX + 1;

	if (!list || n == 0)
		return refuse(ret_why, "it shows no certificate");
	if (n != 2 || !take(&list[0], &own) || !take(&list[1], &signer) || !has_id(signer, ca))
		return refuse(ret_why, "it belongs to another cluster");
	if (gnutls_x509_crt_verify(own, &signer, 1, flags, &status) < 0 ||
	    (status & ~(unsigned)(GNUTLS_CERT_NOT_ACTIVATED | GNUTLS_CERT_EXPIRED |
				  GNUTLS_CERT_INVALID)) != 0 ||
	    gnutls_x509_crt_get_dn_by_oid(own, GNUTLS_OID_X520_COMMON_NAME, 0, 0, ret_name, &len) <
		0 ||
	    !hv_name_valid(ret_name))
		return refuse(ret_why, "its certificate is not signed by the cluster's CA");
	if (status & GNUTLS_CERT_NOT_ACTIVATED)
		return refuse(ret_why, "its certificate is not valid yet: do the clocks differ?");
	if (status & GNUTLS_CERT_EXPIRED)
		return refuse(ret_why, "its certificate has expired: do the clocks differ?");
	return status ? refuse(ret_why, "its certificate is not signed by the cluster's CA")
		      : HV_OK;
}

enum hv_rc join_wire_peer(struct join_wire *w, const uint8_t ca[PKI_ID_LEN],
			  char ret_name[HV_NAME_MAX + 1], char **ret_why)
{
	return verify_peer(w, ca, 0, ret_name, ret_why);
}

enum hv_rc join_wire_peer_undated(struct join_wire *w, const uint8_t ca[PKI_ID_LEN],
				  char ret_name[HV_NAME_MAX + 1], char **ret_why)
{
	return verify_peer(w, ca, GNUTLS_VERIFY_DISABLE_TIME_CHECKS, ret_name, ret_why);
}

/* ---------------------------------------------------------------- messages */

enum hv_rc join_wire_send(struct join_wire *w, const ProtobufCMessage *message, char **ret_why)
{
	size_t len = protobuf_c_message_get_packed_size(message), total = WIRE_HEADER_LEN + len;
	uint8_t *frame = hv_xcalloc(1, total);
	ssize_t r = 0;

	hv_assert(len <= JOIN_MESSAGE_MAX);
	protobuf_c_message_pack(message, frame + WIRE_HEADER_LEN);
	wire_header_put(frame, frame + WIRE_HEADER_LEN, len);
	for (size_t done = 0; done < total && r >= 0; done += r > 0 ? (size_t)r : 0) {
		r = gnutls_record_send(w->session, frame + done, total - done);
		if (r == GNUTLS_E_INTERRUPTED)
			r = 0;
	}
	gnutls_memset(frame, 0, total); /* may hold a token's secret, or a key */
	free(frame);
	return r < 0 ? failed((int)r, "the message was not sent", ret_why) : HV_OK;
}

static ssize_t receive_some(struct join_wire *w)
{
	ssize_t r;

	do {
		r = gnutls_record_recv(w->session, wire_reader_room(&w->reader, ROOM), ROOM);
	} while (r == GNUTLS_E_INTERRUPTED || r == GNUTLS_E_REHANDSHAKE);
	if (r > 0)
		wire_reader_added(&w->reader, (size_t)r);
	return r;
}

enum hv_rc join_wire_receive(struct join_wire *w, const ProtobufCMessageDescriptor *type,
			     unsigned timeout_ms, ProtobufCMessage **ret, char **ret_why)
{
	uint64_t end = mono_ms() + timeout_ms;
	const uint8_t *payload;
	size_t len, got = 0;
	int whole;

	set_timeout(w->fd, timeout_ms);
	while ((whole = wire_reader_next(&w->reader, &payload, &len)) == 0) {
		ssize_t r = mono_ms() < end ? receive_some(w) : GNUTLS_E_TIMEDOUT;

		if (r == 0 || r == GNUTLS_E_PREMATURE_TERMINATION) {
			*ret_why = hv_xstrdup("the other side has closed the connection");
			return HV_IO;
		}
		if (r < 0)
			return failed((int)r, "the answer was not received", ret_why);
		got += (size_t)r;
		if (got > JOIN_MESSAGE_MAX + WIRE_HEADER_LEN)
			break;
	}
	*ret = whole == 1 ? protobuf_c_message_unpack(type, NULL, len, payload) : NULL;
	if (*ret)
		return HV_OK;
	*ret_why = hv_xstrdup("the other side does not speak hvcluster's language");
	return HV_PROTOCOL;
}

/* ---------------------------------------------------------------- forwarding */

gnutls_session_t join_wire_session(struct join_wire *w)
{
	return w->session;
}

/* A host that loses power closes nothing, and a console may be silent for days. */
static void detect_dead_peer(int fd)
{
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){2}, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){2}, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){DEAD_PEER_MS}, sizeof(int));
}

static ssize_t with_errno(ssize_t n)
{
	if (n >= 0)
		return n;
	errno = gnutls_error_is_fatal((int)n) ? EIO : EAGAIN;
	return -1;
}

/* Reads whole records, so that GnuTLS keeps nothing that poll() does not see. */
static ssize_t read_records(void *wire, void *data, size_t room)
{
	struct join_wire *w = wire;
	size_t len = 0;

	while (!w->ended && len + ROOM <= room) {
		ssize_t n = with_errno(gnutls_record_recv(w->session, (char *)data + len, ROOM));

		if (n < 0 && errno == EAGAIN)
			return len ? (ssize_t)len : -1;
		w->ended = n <= 0;
		len += n > 0 ? (size_t)n : 0;
	}
	return (ssize_t)len;
}

static ssize_t write_record(void *wire, const void *data, size_t len)
{
	return with_errno(gnutls_record_send(join_wire_session(wire), data, len));
}

struct pump_end join_wire_end(struct join_wire *w)
{
	fcntl(w->fd, F_SETFL, fcntl(w->fd, F_GETFL) | O_NONBLOCK);
	return (struct pump_end){w->fd, read_records, write_record, w};
}

void join_wire_forward(struct join_wire *w, int fd, bool (*allowed)(void *user), void *user)
{
	detect_dead_peer(w->fd);
	pump_run(&(struct pump){join_wire_end(w), {.fd = fd}, FRAME_SEND_MS, allowed, user});
}
