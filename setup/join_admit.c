/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/join_admit.h"

#include "base/clock.h"
#include "fence/bmc_agent.h"
#include "setup/qdevice.h"
#include "setup/server.h"
#include "setup/token.h"

#include <inttypes.h>
#include <nettle/sha2.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define COMMIT_MS 60000
#define LOOK_NS 200000000L

static enum hv_rc ask_status(struct call *c, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__StatusRequest status = HV__STATUS_REQUEST__INIT;
	enum hv_rc rc;

	request.body_case = HV__CONTROL_REQUEST__BODY_STATUS;
	request.status = &status;
	rc = call_ask(c, &request, ASK_MS, ret);
	if (rc != HV_OK)
		return rc;
	if (*ret && (*ret)->status)
		return HV_OK;
	call_refuse(c, HV_PROTOCOL, NULL, "clusterd's answer is not understood");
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

enum hv_rc admit_hello(struct call *c)
{
	_cleanup_response_ Hv__ControlResponse *status = NULL;
	struct ring_conf conf = {0};
	enum hv_rc rc = ask_status(c, &status);

	if (rc == HV_OK)
		rc = call_read_conf(c, &conf);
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

/* Finds the faults that would otherwise show only after the host has joined. */
static enum hv_rc check_host(struct call *c, const Hv__JoinHost *h)
{
	_cleanup_response_ Hv__ControlResponse *status = NULL;
	uint64_t now_ms = wall_ms();
	uint64_t apart_ms = h->wall_ms > now_ms ? h->wall_ms - now_ms : now_ms - h->wall_ms;
	struct ring_conf conf = {0};
	uint32_t links;
	enum hv_rc rc = ask_status(c, &status);

	if (rc == HV_OK)
		rc = call_read_conf(c, &conf);
	if (rc != HV_OK)
		return rc;
	links = count_links(&conf);
	ring_conf_done(&conf);
	if (h->level < status->status->feature)
		return call_refuse(
		    c, HV_REFUSED, "install the release of the other hosts",
		    "the cluster has level %u, and this host's release speaks up to level %u",
		    status->status->feature, h->level);
	if (apart_ms > JOIN_CLOCK_MS)
		return call_refuse(c, HV_REFUSED, "timedatectl set-ntp true, on both hosts",
				   "this host's clock is %" PRIu64 " s %s the cluster's",
				   apart_ms / 1000, h->wall_ms > now_ms ? "ahead of" : "behind");
	if (h->n_addresses != links)
		return call_refuse(
		    c, HV_BAD_INPUT,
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
		    : call_refuse(c, HV_BAD_INPUT, NULL,
				  "the host's name or addresses are malformed");
}

/* The log entry that ties the token to this host's key. `ret_warning` may be NULL; the caller frees it. */
static enum hv_rc join(struct call *c, const Hv__JoinHost *h, char **ret_warning)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__NodeJoin node_join = HV__NODE_JOIN__INIT;
	uint8_t key[PKI_ID_LEN], hash[SHA256_DIGEST_SIZE];
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc;

	if (pki_request_id(h->request, key, &why) != HV_OK)
		return call_refuse(c, HV_BAD_INPUT, NULL, "%s", why);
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
	rc = call_ask(c, &request, COMMIT_MS, &r);
	if (rc == HV_OK)
		server_knows_caller();
	if (ret_warning)
		*ret_warning =
		    hv_xstrdup(rc == HV_OK && r->body_case == HV__CONTROL_RESPONSE__BODY_COMMAND
				   ? r->command->warning
				   : "");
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
	if (call_ask(c, &request, ASK_MS, &r) != HV_OK || !r->ring)
		return c->response.rc == HV_NO_QUORUM || c->response.rc == HV_TRY_AGAIN ? 0 : -1;
	ring = r->ring;
	free(*ret_waits_for);
	*ret_waits_for = hv_xstrdup(ring->problem);
	if (c->removing) {
		if (strcmp(ring->change, "leave") == 0)
			return 0;
		c->removing = false;
		return join(c, h, NULL) == HV_OK ? 0 : -1;
	}
	if (strcmp(ring->node, h->name) != 0) {
		call_refuse(c, HV_REFUSED, "the same command again",
			    "the cluster has given up this join");
		return -1;
	}
	if (strcmp(ring->phase, "undoing") == 0 || (!*ring->change && *ring->problem)) {
		call_refuse(c, HV_FAILED, "the same command again",
			    "the cluster has undone this join: %s", ring->problem);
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
	return call_refuse(c, HV_TIMEOUT, "the same command again: it goes on where it stopped",
			   "not every host of the cluster has taken the new node list yet%s%s",
			   waits_for && *waits_for ? ": " : "", waits_for ? waits_for : "");
}

/* The new host's keys. They are sent from here, where they are cleared afterwards. */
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
		return call_refuse(c, rc,
				   "the same command with the address of the host that has the CA",
				   "the member that was asked cannot sign a certificate: %s", why);
	rc = call_read_text(c, PKI_DIR "/ca-cert.pem", &ca);
	if (rc == HV_OK)
		rc = call_read_text(c, COROSYNC_CONF, &conf);
	if (rc == HV_OK)
		rc = call_read_text(c, "/etc/corosync/authkey", &key);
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
static enum hv_rc send_devices(struct call *c, const Hv__JoinHost *h, char *warning)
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
	rc = call_ask(c, &request, ASK_MS, &r);
	show.name = h->name; /* has the devices after an earlier try */
	if (rc == HV_REFUSED)
		rc = call_ask(c, &request, ASK_MS, &r);
	if (rc != HV_OK || !r->node_show)
		return rc;
	answer.warning = warning;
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

enum hv_rc admit_host(struct call *c, const Hv__JoinHost *h)
{
	_cleanup_datum_ gnutls_datum_t key = {0};
	_cleanup_free_ char *warning = NULL;
	enum hv_rc rc = check_names(c, h);

	if (rc == HV_OK)
		rc = call_read_text(c, PKI_DIR "/ca-key.pem", &key);
	if (rc == HV_OK)
		rc = check_host(c, h);
	if (rc == HV_OK)
		rc = join(c, h, &warning);
	if (rc == HV_OK && h->dry_run)
		return send_devices(c, h, warning);
	if (rc == HV_OK)
		rc = await_list(c, h);
	return rc == HV_OK ? send_keys(c, h) : rc;
}
