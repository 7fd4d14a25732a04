/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/join_answer.h"

#include "base/client.h"
#include "base/clock.h"
#include "fence/bmc_agent.h"
#include "pki/files.h"
#include "proto/control.pb-c.h"
#include "proto/host_copy.h"
#include "setup/adoption.h"
#include "setup/check/gather.h"
#include "setup/corosync_conf.h"
#include "setup/join_peer.h"
#include "setup/qdevice.h"
#include "setup/query/tunnel.h"
#include "setup/server.h"
#include "setup/site/stream.h"
#include "setup/token.h"

#include <inttypes.h>
#include <nettle/sha2.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define REQUEST_MS 10000
#define ASK_MS 10000
#define COMMIT_MS 60000
#define LOOK_NS 200000000L

struct call {
	struct join_wire *wire;
	const struct join_place *place;
	struct client client;
	Hv__JoinResponse response;
	char *text, *hint; /* which it points to */
	_Bool sent;
	bool removing; /* the node that the host replaces may still be in the list */
};

/* ---------------------------------------------------------------- answers */

static enum hv_rc no(struct call *c, enum hv_rc rc, const char *hint, const char *fmt, ...)
    _printf_(4, 5);
static enum hv_rc no(struct call *c, enum hv_rc rc, const char *hint, const char *fmt, ...)
{
	va_list ap;

	free(c->text);
	free(c->hint);
	va_start(ap, fmt);
	c->text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	c->hint = hv_xstrdup(hint ? hint : "");
	c->response.rc = rc;
	c->response.text = c->text;
	c->response.hint = c->hint;
	return rc;
}

static enum hv_rc read_text(struct call *c, const char *path, gnutls_datum_t *ret)
{
	_cleanup_free_ char *full = hv_xasprintf("%s%s", c->place->root, path), *why = NULL;
	enum hv_rc rc = pki_file_read(full, ret, &why);

	return rc == HV_OK ? HV_OK : no(c, rc, NULL, "on the member that was asked: %s", why);
}

static void response_freep(Hv__ControlResponse **r)
{
	if (*r)
		hv__control_response__free_unpacked(*r, NULL);
}
#define _cleanup_response_ _cleanup_(response_freep)

/* clusterd's refusals are handed on in its own words. */
static enum hv_rc ask(struct call *c, Hv__ControlRequest *request, int ms,
		      Hv__ControlResponse **ret)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	request->version = HV_IPC_VERSION;
	if (client_ask(&c->client, c->place->service, request, ms, &r) != CLIENT_ANSWERED || !r) {
		no(c, HV_NO_DAEMON, "the same command; or ask another host of the cluster",
		   "clusterd does not answer on the member that was asked");
		return HV_NO_DAEMON;
	}
	if (r->rc != HV_OK) {
		no(c, (enum hv_rc)r->rc, r->hint, "%s", *r->text ? r->text : hv_rc_text(r->rc));
		return HV_REFUSED;
	}
	*ret = steal_ptr(r);
	return HV_OK;
}

static enum hv_rc ask_status(struct call *c, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_STATUS;
	request.status = &status;
	rc = ask(c, &request, ASK_MS, ret);
	if (rc != HV_OK)
		return rc;
	if (*ret && (*ret)->status)
		return HV_OK;
	no(c, HV_PROTOCOL, NULL, "clusterd's answer is not understood");
	return HV_PROTOCOL;
}

/* ---------------------------------------------------------------- hello */

/* How many addresses each node has. */
static uint32_t count_links(const struct ring_conf *conf)
{
	uint32_t n = 0;

	for (size_t i = 0; i < RING_LINKS; i++)
		n += conf->nodes[0].address[i] != NULL;
	return n;
}

static enum hv_rc read_conf(struct call *c, struct ring_conf *ret)
{
	_cleanup_datum_ gnutls_datum_t text = {0};
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = read_text(c, COROSYNC_CONF, &text);

	if (rc != HV_OK)
		return rc;
	rc = ring_conf_read((const char *)text.data, ret, &why);
	return rc == HV_OK
		   ? rc
		   : no(c, rc, NULL, "on the member that was asked: " COROSYNC_CONF ", %s", why);
}

static enum hv_rc hello(struct call *c)
{
	_cleanup_response_ Hv__ControlResponse *status = NULL;
	struct ring_conf conf = {0};
	enum hv_rc rc = ask_status(c, &status);

	if (rc == HV_OK)
		rc = read_conf(c, &conf);
	if (rc != HV_OK)
		return rc;
	c->response.cluster = c->text = hv_xstrdup(status->status->cluster);
	c->response.level = status->status->feature;
	c->response.links = count_links(&conf);
	c->response.has_device = ring_has_device(conf.base);
	c->response.wall_ms = wall_ms();
	ring_conf_done(&conf);
	return HV_OK;
}

/* ---------------------------------------------------------------- a host joins */

/* What would only be found out when the host is in the list already. */
static enum hv_rc check_host(struct call *c, const Hv__JoinHost *h)
{
	_cleanup_response_ Hv__ControlResponse *status = NULL;
	uint64_t now_ms = wall_ms();
	uint64_t apart_ms = h->wall_ms > now_ms ? h->wall_ms - now_ms : now_ms - h->wall_ms;
	struct ring_conf conf = {0};
	uint32_t links;
	enum hv_rc rc = ask_status(c, &status);

	if (rc == HV_OK)
		rc = read_conf(c, &conf);
	if (rc != HV_OK)
		return rc;
	links = count_links(&conf);
	ring_conf_done(&conf);
	if (h->level < status->status->feature)
		return no(c, HV_REFUSED, "install the release of the other hosts",
			  "the cluster has level %u, and this host's release speaks up to level %u",
			  status->status->feature, h->level);
	if (apart_ms > JOIN_CLOCK_MS)
		return no(c, HV_REFUSED, "timedatectl set-ntp true, on both hosts",
			  "this host's clock is %" PRIu64 " s %s the cluster's", apart_ms / 1000,
			  h->wall_ms > now_ms ? "ahead of" : "behind");
	if (h->n_addresses != links)
		return no(c, HV_BAD_INPUT,
			  links > h->n_addresses ? "the same command with --link2 IP"
						 : "the same command without --link2",
			  "the hosts of this cluster have %u link%s, and this host has %zu", links,
			  links == 1 ? "" : "s", h->n_addresses);
	return HV_OK;
}

static enum hv_rc check_names(struct call *c, const Hv__JoinHost *h)
{
	bool good = hv_name_valid(h->name) && h->n_addresses && h->n_addresses <= RING_LINKS;

	for (size_t i = 0; good && i < h->n_addresses; i++)
		good = hv_address_valid(h->addresses[i]);
	return good ? HV_OK
		    : no(c, HV_BAD_INPUT, NULL, "the host's name or addresses are malformed");
}

/* The log entry that ties the token to this host's key. */
static enum hv_rc join(struct call *c, const Hv__JoinHost *h)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodeJoin node_join = HV__NODE_JOIN__INIT;
	uint8_t key[PKI_ID_LEN], hash[SHA256_DIGEST_SIZE];
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	if (pki_request_id(h->request, key, &why) != HV_OK)
		return no(c, HV_BAD_INPUT, NULL, "%s", why);
	token_hash(h->secret.data, h->secret.len, hash);
	node_join.token = h->token;
	node_join.secret_hash = (ProtobufCBinaryData){sizeof(hash), hash};
	node_join.key_hash = (ProtobufCBinaryData){sizeof(key), key};
	node_join.name = h->name;
	node_join.addresses = h->addresses;
	node_join.n_addresses = h->n_addresses;
	node_join.replaces = h->replaces;
	node_join.keep_devices = h->keep_devices;
	node_join.dry_run = h->dry_run;
	command.body_case = HV__COMMAND__BODY_NODE_JOIN;
	command.node_join = &node_join;
	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = &command;
	rc = ask(c, &request, COMMIT_MS, &r);
	if (rc == HV_OK)
		server_knows_caller();
	return rc;
}

/* 1: every member has the list with this host in it; 0: not yet; -1: answered with a no. */
static int is_listed(struct call *c, const Hv__JoinHost *h, char **ret_waits_for)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__RingRequest ring_request = HV__RING_REQUEST__INIT;
	const Hv__RingResponse *ring;

	request.body_case = HV__CONTROL_REQUEST__BODY_RING;
	request.ring = &ring_request;
	if (ask(c, &request, ASK_MS, &r) != HV_OK || !r->ring)
		return c->response.rc == HV_NO_QUORUM || c->response.rc == HV_TRY_AGAIN ? 0 : -1;
	ring = r->ring;
	free(*ret_waits_for);
	*ret_waits_for = hv_xstrdup(ring->problem);
	if (c->removing) {
		if (strcmp(ring->change, "leave") == 0)
			return 0;
		c->removing = false;
		return join(c, h) == HV_OK ? 0 : -1;
	}
	if (strcmp(ring->node, h->name) != 0) {
		no(c, HV_REFUSED, "the same command again", "the cluster has given up this join");
		return -1;
	}
	if (strcmp(ring->phase, "undoing") == 0 || (!*ring->change && *ring->problem)) {
		no(c, HV_FAILED, "the same command again", "the cluster has undone this join: %s",
		   ring->problem);
		return -1;
	}
	return strcmp(ring->phase, "listing") != 0;
}

static enum hv_rc await_list(struct call *c, const Hv__JoinHost *h)
{
	uint64_t end = mono_ms() + c->place->list_ms;
	_cleanup_free_ char *waits_for = NULL;

	c->removing = *h->replaces;
	do {
		int listed = is_listed(c, h, &waits_for);

		if (listed)
			return listed > 0 ? HV_OK : (enum hv_rc)c->response.rc;
		nanosleep(&(struct timespec){.tv_nsec = LOOK_NS}, NULL);
	} while (mono_ms() < end);
	return no(c, HV_TIMEOUT, "the same command again: it goes on where it stopped",
		  "not every host of the cluster has taken the new node list yet%s%s",
		  waits_for && *waits_for ? ": " : "", waits_for ? waits_for : "");
}

/* What the host needs to take part. Sent from here, where it is cleared afterwards. */
static enum hv_rc send_keys(struct call *c, const Hv__JoinHost *h)
{
	_cleanup_qdevice_db_ Hv__QdeviceDb *qdevice = qdevice_db_read(c->place->root);
	_cleanup_datum_ gnutls_datum_t conf = {0}, key = {0}, ca = {0};
	_cleanup_free_ char *dir = hv_xasprintf("%s" PKI_DIR, c->place->root), *cert = NULL,
			    *why = NULL;
	enum hv_rc rc =
	    pki_request_sign(dir, h->request, h->name, (const char *const *)h->addresses,
			     h->n_addresses, PKI_HOST_DAYS, pki_now_s(), &cert, &why);

	if (rc != HV_OK)
		return no(c, rc, "the same command with the address of the host that has the CA",
			  "the member that was asked cannot sign a certificate: %s", why);
	rc = read_text(c, PKI_DIR "/ca-cert.pem", &ca);
	if (rc == HV_OK)
		rc = read_text(c, COROSYNC_CONF, &conf);
	if (rc == HV_OK)
		rc = read_text(c, "/etc/corosync/authkey", &key);
	if (rc != HV_OK)
		return rc;
	c->response.rc = HV_OK;
	c->response.text = c->response.hint = (char *)"";
	c->response.corosync_conf = (char *)conf.data;
	c->response.authkey = (ProtobufCBinaryData){key.size, key.data};
	c->response.ca_certificate = (char *)ca.data;
	c->response.certificate = cert;
	c->response.qdevice = ring_has_device((char *)conf.data) ? qdevice : NULL;
	c->sent = true;
	free(why);
	why = NULL;
	return join_wire_send(c->wire, &c->response.base, &why);
}

/* "pdu (fence_apc, plug 3)" */
static void describe_device(const Hv__FenceDeviceInfo *d, char ret[HV_TEXT_MAX])
{
	const char *plug = "";

	for (size_t i = 0; i < d->n_options; i++)
		if (strcmp(d->options[i]->key, "plug") == 0 ||
		    strcmp(d->options[i]->key, "port") == 0)
			plug = d->options[i]->value;
	snprintf(ret, HV_TEXT_MAX, "%s (%s%s%s)", d->device, d->agent, *plug ? ", plug " : "",
		 plug);
}

/* The answer to a dry run: the fence devices of the node that is replaced. */
static enum hv_rc send_devices(struct call *c, const Hv__JoinHost *h)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__NodeShowRequest show = HV__NODE_SHOW_REQUEST__INIT;
	Hv__JoinResponse answer = c->response;
	char lines[HV_MAX_FENCE_DEVICES][HV_TEXT_MAX];
	char *bmcs[HV_MAX_FENCE_DEVICES], *others[HV_MAX_FENCE_DEVICES];
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_NODE_SHOW;
	request.node_show = &show;
	show.name = h->replaces;
	rc = ask(c, &request, ASK_MS, &r);
	show.name = h->name; /* has the devices after an earlier try */
	if (rc == HV_REFUSED)
		rc = ask(c, &request, ASK_MS, &r);
	if (rc != HV_OK || !r->node_show)
		return rc;
	answer.bmcs = bmcs;
	answer.other_devices = others;
	for (size_t i = 0; i < r->node_show->n_fence && i < HV_MAX_FENCE_DEVICES; i++) {
		describe_device(r->node_show->fence[i], lines[i]);
		if (fence_agent_is_bmc(r->node_show->fence[i]->agent))
			bmcs[answer.n_bmcs++] = lines[i];
		else
			others[answer.n_other_devices++] = lines[i];
	}
	c->sent = true;
	return join_wire_send(c->wire, &answer.base, &why);
}

static enum hv_rc host(struct call *c, const Hv__JoinHost *h)
{
	_cleanup_datum_ gnutls_datum_t key = {0};
	enum hv_rc rc = check_names(c, h);

	if (rc == HV_OK)
		rc = read_text(c, PKI_DIR "/ca-key.pem", &key);
	if (rc == HV_OK)
		rc = check_host(c, h);
	if (rc == HV_OK)
		rc = join(c, h);
	if (rc == HV_OK && h->dry_run)
		return send_devices(c, h);
	if (rc == HV_OK)
		rc = await_list(c, h);
	return rc == HV_OK ? send_keys(c, h) : rc;
}

/* ---------------------------------------------------------------- for members */

static enum hv_rc check_member(struct call *c)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = join_peer_check(c->wire, c->place->root, &why);

	if (rc == HV_OK) {
		server_knows_caller();
		return rc;
	}
	return no(c, rc, rc == HV_NOT_FOUND ? "hvcluster token, on a host of the cluster" : NULL,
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
		return no(c, rc, NULL, "%s", why);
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
		rc = read_text(c, path, &text);
	if (rc != HV_OK)
		return rc;
	*field = (char *)text.data;
	c->sent = true;
	return join_wire_send(c->wire, &c->response.base, &why);
}

static enum hv_rc send_qdevice(struct call *c)
{
	_cleanup_qdevice_db_ Hv__QdeviceDb *db = qdevice_db_read(c->place->root);
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = check_member(c);

	if (rc != HV_OK)
		return rc;
	if (!db)
		return no(c, HV_NOT_FOUND, NULL,
			  "the member that was asked cannot read " QDEVICE_DB);
	c->response.qdevice = db;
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
	enum hv_rc rc = read_text(c, PKI_DIR "/ca-cert.pem", &ca);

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
		return no(c, rc, NULL, "%s", why);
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
	enum hv_rc rc = read_conf(c, &conf);

	if (rc != HV_OK)
		return rc;
	if (!adoption_begun(c->place->root))
		return no(c, HV_REFUSED, NULL,
			  "this cluster was not adopted: hosts join it with a token");
	key_file = adoption_key_file(c->place->root, &conf);
	if (adoption_mac(key_file, a, "", mac, &why) != HV_OK || !adoption_mac_equal(&a->mac, mac))
		return no(c, HV_REFUSED, NULL, "the two hosts do not have the same corosync key");
	for (size_t i = 0; i < conf.n_nodes; i++)
		if (conf.nodes[i].name && strcmp(conf.nodes[i].name, a->name) == 0)
			return send_adopted(c, a, &conf.nodes[i], key_file);
	return no(c, HV_NOT_FOUND, NULL, "corosync.conf has no node of that name");
}

/* ---------------------------------------------------------------- facts (setup/check/) */

static enum hv_rc measure(struct call *c, const Hv__CheckPlan *plan)
{
	enum hv_rc rc = check_member(c);

	if (rc != HV_OK)
		return rc;
	if (!gather_plan_valid(plan))
		return no(c, HV_BAD_INPUT, NULL, "the plan of the check is malformed");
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
	rc = ask(c, &request, ASK_MS, &r);
	if (rc != HV_OK)
		return rc;
	if (r->body_case != HV__CONTROL_RESPONSE__BODY_CHECK || !r->check->token_valid ||
	    !r->check->plan)
		return no(c, HV_REFUSED, "hvcluster token", "the token is not valid");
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
		return no(c, HV_PROTOCOL, "install the release of the other hosts",
			  "this host's release of hvcluster cannot join hosts of " HV_VERSION);
	c->response.queries_only =
	    c->place->queries_only && r->body_case != HV__JOIN_REQUEST__BODY_TUNNEL;
	if (c->response.queries_only)
		return no(c, HV_NO_DAEMON, "hvcluster token",
			  "the cluster has not made a token yet");
	switch (r->body_case) {
	case HV__JOIN_REQUEST__BODY_TUNNEL:
		return tunnel(c, r->tunnel->keeper);
	case HV__JOIN_REQUEST__BODY_HELLO:
		return hello(c);
	case HV__JOIN_REQUEST__BODY_HOST:
		return host(c, r->host);
	case HV__JOIN_REQUEST__BODY_PREVIEW:
		return preview(c, r->preview);
	case HV__JOIN_REQUEST__BODY_CHECK:
		return measure(c, r->check);
	case HV__JOIN_REQUEST__BODY_RING:
		return send_text(c, COROSYNC_CONF, &c->response.corosync_conf);
	case HV__JOIN_REQUEST__BODY_CA:
		return send_text(c, PKI_DIR "/ca-key.pem", &c->response.ca_key);
	case HV__JOIN_REQUEST__BODY_QDEVICE:
		return send_qdevice(c);
	case HV__JOIN_REQUEST__BODY_ADOPT:
		return adopt(c, r->adopt);
	case HV__JOIN_REQUEST__BODY__NOT_SET:
	case _HV__JOIN_REQUEST__BODY__CASE_IS_INT_SIZE:
		break;
	}
	return no(c, HV_PROTOCOL, "install the release of the other hosts",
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
