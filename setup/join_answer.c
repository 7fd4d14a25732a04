/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/join_answer.h"

#include "pki/renew.h"
#include "proto/host_copy.h"
#include "setup/adoption.h"
#include "setup/check/gather.h"
#include "setup/corosync_conf.h"
#include "setup/join_admit.h"
#include "setup/join_peer.h"
#include "setup/qdevice.h"
#include "setup/query/tunnel.h"
#include "setup/server.h"
#include "setup/site/stream.h"
#include "setup/token.h"

#include <nettle/sha2.h>
#include <string.h>
#include <unistd.h>

#define REQUEST_MS 10000

/* ---------------------------------------------------------------- for members */

static enum hv_rc check_member(struct call *c)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = join_peer_check(c->wire, c->place->root, &why);

	if (rc == HV_OK) {
		server_knows_caller();
		return rc;
	}
	return call_refuse(c, rc,
			   rc == HV_NOT_FOUND ? "hvcluster token, on a host of the cluster" : NULL,
			   "%s", why);
}

static bool is_member(void *call)
{
	return check_member(call) == HV_OK;
}

static enum hv_rc open_keeper(const char *root, const char *uuid, int *ret_fd, char **ret_why)
{
	Hv__ReplicaCaller caller = HV__REPLICA_CALLER__INIT;

	caller.ca = (ProtobufCBinaryData){strlen(HOST_COPY_CA), (uint8_t *)HOST_COPY_CA};
	*ret_fd = tunnel_to_keeper(root, uuid, &caller);
	if (*ret_fd >= 0)
		return HV_OK;
	*ret_why = hv_xstrdup("its keeper does not run");
	return HV_TRY_AGAIN;
}

static enum hv_rc tunnel(struct call *c, const char *keeper)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = check_member(c);
	int fd;

	if (rc != HV_OK)
		return rc;
	rc = *keeper ? open_keeper(c->place->root, keeper, &fd, &why)
		     : tunnel_open_local(c->place->root, &fd, &why);
	if (rc != HV_OK)
		return call_refuse(c, rc, NULL, "%s", why);
	c->sent = true;
	alarm(0); /* a tunnel stays open for as long as its peer is a member */
	rc = join_wire_send(c->wire, &c->response.base, &why);
	if (rc == HV_OK && *keeper)
		site_stream(c->wire, fd, is_member, c);
	else if (rc == HV_OK)
		join_wire_forward(c->wire, fd, is_member, c);
	close(fd);
	return rc;
}

static enum hv_rc send_text(struct call *c, const char *path, char **field)
{
	_cleanup_datum_ gnutls_datum_t text = {0};
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = check_member(c);

	if (rc == HV_OK)
		rc = call_read_text(c, path, &text);
	if (rc != HV_OK)
		return rc;
	*field = (char *)text.data;
	c->sent = true;
	return join_wire_send(c->wire, &c->response.base, &why);
}

/* By the version a refused host can tell that it was removed, and that this one is not merely behind. */
static enum hv_rc send_ring(struct call *c)
{
	enum hv_rc rc = send_text(c, COROSYNC_CONF, &c->response.corosync_conf);
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};

	if (rc == HV_NOT_FOUND && call_read_conf(c, &conf) == HV_OK)
		c->response.list_version = conf.version;
	return rc;
}

static enum hv_rc send_qdevice(struct call *c)
{
	_cleanup_qdevice_db_ Hv__QdeviceDb *db = qdevice_db_read(c->place->root);
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = check_member(c);

	if (rc != HV_OK)
		return rc;
	if (!db)
		return call_refuse(c, HV_NOT_FOUND, NULL,
				   "the member that was asked cannot read " QDEVICE_DB);
	c->response.qdevice = db;
	c->sent = true;
	return join_wire_send(c->wire, &c->response.base, &why);
}

/* Key and names stay, so the answer is of use only to the host that has the key. */
static enum hv_rc renew(struct call *c, const char *certificate)
{
	_cleanup_free_ char *dir = hv_xasprintf("%s" PKI_DIR, c->place->root), *why = NULL;
	_cleanup_(pki_renewal_done) struct pki_renewal renewal = {0};
	char name[HV_NAME_MAX + 1];
	enum hv_rc rc = join_peer_check_undated(c->wire, c->place->root, name, &why);

	if (rc == HV_OK)
		rc = pki_renew_sign(dir, certificate, name, pki_now_s(), &renewal, &why);
	if (rc != HV_OK)
		return call_refuse(c, rc, NULL, "%s", why);
	c->response.certificate = renewal.certificate;
	c->response.ca_certificate = renewal.ca_certificate;
	c->sent = true;
	return join_wire_send(c->wire, &c->response.base, &why);
}

/* ---------------------------------------------------------------- a host is adopted */

static enum hv_rc send_adopted(struct call *c, const Hv__JoinAdopt *a, const struct ring_node *n,
			       const char *key_file)
{
	_cleanup_free_ char *dir = hv_xasprintf("%s" PKI_DIR, c->place->root), *cert = NULL,
			    *why = NULL;
	_cleanup_datum_ gnutls_datum_t ca = {0};
	const char *addresses[RING_LINKS] = {0};
	uint8_t mac[ADOPTION_MAC_LEN];
	size_t count = 0;
	enum hv_rc rc = call_read_text(c, PKI_DIR "/ca-cert.pem", &ca);

	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < RING_LINKS; i++)
		if (n->address[i])
			addresses[count++] = n->address[i];
	rc = pki_request_sign(dir, a->request, n->name, addresses, count, PKI_HOST_DAYS,
			      pki_now_s(), &cert, &why);
	if (rc == HV_OK)
		rc = adoption_mac(key_file, a, (char *)ca.data, mac, &why);
	if (rc != HV_OK)
		return call_refuse(c, rc, NULL, "%s", why);
	c->response.ca_certificate = (char *)ca.data;
	c->response.certificate = cert;
	c->response.mac = (ProtobufCBinaryData){sizeof(mac), mac};
	c->sent = true;
	return join_wire_send(c->wire, &c->response.base, &why);
}

static enum hv_rc adopt(struct call *c, const Hv__JoinAdopt *a)
{
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};
	_cleanup_free_ char *key_file = NULL, *why = NULL;
	uint8_t mac[ADOPTION_MAC_LEN];
	enum hv_rc rc = call_read_conf(c, &conf);

	if (rc != HV_OK)
		return rc;
	if (!adoption_begun(c->place->root))
		return call_refuse(c, HV_REFUSED, NULL,
				   "this cluster was not adopted: hosts join it with a token");
	key_file = adoption_key_file(c->place->root, &conf);
	if (adoption_mac(key_file, a, "", mac, &why) != HV_OK || !adoption_mac_equal(&a->mac, mac))
		return call_refuse(c, HV_REFUSED, NULL,
				   "the two hosts do not have the same corosync key");
	for (size_t i = 0; i < conf.n_nodes; i++)
		if (conf.nodes[i].name && strcmp(conf.nodes[i].name, a->name) == 0)
			return send_adopted(c, a, &conf.nodes[i], key_file);
	return call_refuse(c, HV_NOT_FOUND, NULL, "corosync.conf has no node of that name");
}

/* ---------------------------------------------------------------- facts (setup/check/) */

static enum hv_rc measure(struct call *c, const Hv__CheckPlan *plan)
{
	enum hv_rc rc = check_member(c);

	if (rc != HV_OK)
		return rc;
	if (!gather_plan_valid(plan))
		return call_refuse(c, HV_BAD_INPUT, NULL, "the plan of the check is malformed");
	c->response.facts = gather_facts(plan);
	return HV_OK;
}

static enum hv_rc preview(struct call *c, const Hv__JoinPreview *p)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__CheckRequest check = HV__CHECK_REQUEST__INIT;
	uint8_t hash[SHA256_DIGEST_SIZE];
	enum hv_rc rc;

	token_hash(p->secret.data, p->secret.len, hash);
	check.secret_hash = (ProtobufCBinaryData){sizeof(hash), hash};
	request.body_case = HV__CONTROL_REQUEST__BODY_CHECK;
	request.check = &check;
	rc = call_ask(c, &request, ASK_MS, &r);
	if (rc != HV_OK)
		return rc;
	if (r->body_case != HV__CONTROL_RESPONSE__BODY_CHECK || !r->check->token_valid ||
	    !r->check->plan)
		return call_refuse(c, HV_REFUSED, "hvcluster token", "the token is not valid");
	server_knows_caller();
	if (!r->check->plan->n_storage) /* no VM tells yet which storage matters */
		gather_plan_add_mounts(r->check->plan);
	c->response.facts = gather_facts(r->check->plan);
	return HV_OK;
}

/* ---------------------------------------------------------------- the request */

static enum hv_rc handle(struct call *c, const Hv__JoinRequest *r)
{
	if (r->version != JOIN_VERSION)
		return call_refuse(
		    c, HV_PROTOCOL, "install the release of the other hosts",
		    "this host's release of hvcluster cannot join hosts of " HV_VERSION);
	c->response.queries_only = c->place->queries_only &&
				   r->body_case != HV__JOIN_REQUEST__BODY_TUNNEL &&
				   r->body_case != HV__JOIN_REQUEST__BODY_RENEW;
	if (c->response.queries_only)
		return call_refuse(c, HV_NO_DAEMON, "hvcluster token",
				   "the cluster has not made a token yet");
	switch (r->body_case) {
	case HV__JOIN_REQUEST__BODY_TUNNEL:
		return tunnel(c, r->tunnel->keeper);
	case HV__JOIN_REQUEST__BODY_HELLO:
		return admit_hello(c);
	case HV__JOIN_REQUEST__BODY_HOST:
		return admit_host(c, r->host);
	case HV__JOIN_REQUEST__BODY_PREVIEW:
		return preview(c, r->preview);
	case HV__JOIN_REQUEST__BODY_CHECK:
		return measure(c, r->check);
	case HV__JOIN_REQUEST__BODY_RING:
		return send_ring(c);
	case HV__JOIN_REQUEST__BODY_CA:
		return send_text(c, PKI_DIR "/ca-key.pem", &c->response.ca_key);
	case HV__JOIN_REQUEST__BODY_QDEVICE:
		return send_qdevice(c);
	case HV__JOIN_REQUEST__BODY_RENEW:
		return renew(c, r->renew->certificate);
	case HV__JOIN_REQUEST__BODY_ADOPT:
		return adopt(c, r->adopt);
	case HV__JOIN_REQUEST__BODY__NOT_SET:
	case _HV__JOIN_REQUEST__BODY__CASE_IS_INT_SIZE:
		break;
	}
	return call_refuse(c, HV_PROTOCOL, "install the release of the other hosts",
			   "hvcluster " HV_VERSION " does not know this request");
}

void join_answer(struct join_wire *w, const struct join_place *place)
{
	struct call c = {.wire = w, .place = place, .response = HV__JOIN_RESPONSE__INIT};
	_cleanup_free_ char *why = NULL;
	ProtobufCMessage *request;

	if (join_wire_receive(w, &hv__join_request__descriptor, REQUEST_MS, &request, &why) !=
	    HV_OK)
		return;
	client_init(&c.client);
	c.response.version = (char *)HV_VERSION;
	handle(&c, (const Hv__JoinRequest *)request);
	if (!c.sent)
		join_wire_send(w, &c.response.base, &why);
	client_done(&c.client);
	protobuf_c_message_free_unpacked(request, NULL);
	message_freep(&c.response.facts);
	free(c.text);
	free(c.hint);
}
