/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/adoption.h"

#include "pki/files.h"
#include "setup/command.h"
#include "setup/host.h"
#include "setup/new_member.h"
#include "setup/qdevice.h"

#include <nettle/hmac.h>
#include <string.h>
#include <unistd.h>

#define ASK_MS 15000

static bool exists(const char *root, const char *name)
{
	_cleanup_free_ char *path = hv_xasprintf("%s%s", root, name);

	return access(path, F_OK) == 0;
}

bool adoption_begun(const char *root)
{
	return exists(root, ADOPTED_MARK);
}

bool adoption_has_ca(const char *root)
{
	return exists(root, PKI_DIR "/ca-cert.pem");
}

/* ---------------------------------------------------------------- proof by corosync's key */

char *adoption_key_file(const char *root, const struct ring_conf *conf)
{
	_cleanup_free_ char *named = ring_conf_value(conf, "totem", "keyfile");

	return hv_xasprintf("%s%s", root, named ? named : "/etc/corosync/authkey");
}

enum hv_rc adoption_mac(const char *key_file, const Hv__JoinAdopt *request, const char *ca,
			uint8_t ret[ADOPTION_MAC_LEN], char **ret_why)
{
	const char *parts[] = {"hvcluster adoption", request->name, request->request, ca};
	_cleanup_datum_ gnutls_datum_t key = {0};
	enum hv_rc rc = pki_file_read(key_file, &key, ret_why);
	struct hmac_sha256_ctx hmac;

	if (rc != HV_OK)
		return rc;
	if (key.size < ADOPTION_MAC_LEN) {
		*ret_why = hv_xasprintf("%s is too short to be a key", key_file);
		return HV_REFUSED;
	}
	hmac_sha256_set_key(&hmac, key.size, key.data);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		hmac_sha256_update(&hmac, strlen(parts[i]) + 1, (const uint8_t *)parts[i]);
	hmac_sha256_digest(&hmac, ADOPTION_MAC_LEN, ret);
	return HV_OK;
}

bool adoption_mac_equal(const ProtobufCBinaryData *received, const uint8_t mac[ADOPTION_MAC_LEN])
{
	return received->len == ADOPTION_MAC_LEN &&
	       gnutls_memcmp(received->data, mac, ADOPTION_MAC_LEN) == 0;
}

/* ---------------------------------------------------------------- certificates from a member */

/* A refusal is a failure. The caller frees *ret in any case. */
static enum hv_rc ask(const struct join_members *members, Hv__JoinRequest *request,
		      Hv__JoinResponse **ret, char **ret_why)
{
	struct join_answered who;
	enum hv_rc rc;

	request->version = JOIN_VERSION;
	rc = join_ask(members, request, ASK_MS, ret, &who, ret_why);
	if (rc != HV_OK || (*ret)->rc == HV_OK)
		return rc;
	*ret_why = hv_xasprintf("%s answers: %s", who.address, (*ret)->text);
	return HV_REFUSED;
}

static enum hv_rc fetch_certificate(const struct member *m, const struct join_members *members,
				    const char *key_file, char **ret_why)
{
	_cleanup_answer_ Hv__JoinResponse *answer = NULL;
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinAdopt adopt = HV__JOIN_ADOPT__INIT;
	_cleanup_free_ char *csr = NULL;
	uint8_t mac[ADOPTION_MAC_LEN];
	enum hv_rc rc = new_member_request(m, &csr, ret_why);

	adopt.name = (char *)m->name;
	adopt.request = csr;
	adopt.mac = (ProtobufCBinaryData){sizeof(mac), mac};
	request.body_case = HV__JOIN_REQUEST__BODY_ADOPT;
	request.adopt = &adopt;
	if (rc == HV_OK)
		rc = adoption_mac(key_file, &adopt, "", mac, ret_why);
	if (rc == HV_OK)
		rc = ask(members, &request, &answer, ret_why);
	if (rc == HV_OK)
		rc = adoption_mac(key_file, &adopt, answer->ca_certificate, mac, ret_why);
	if (rc != HV_OK)
		return rc;
	if (!*answer->ca_certificate || !adoption_mac_equal(&answer->mac, mac)) {
		*ret_why =
		    hv_xstrdup("the host that answered does not have this cluster's corosync key");
		return HV_REFUSED;
	}
	return new_member_install_certificate(m, answer, ret_why);
}

static enum hv_rc fetch_ca_key(const struct member *m, struct join_members *members, char **ret_why)
{
	_cleanup_free_ char *ca_file = hv_xasprintf("%s" JOINING_DIR "/ca-cert.pem", m->root);
	_cleanup_answer_ Hv__JoinResponse *answer = NULL;
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinCa ca = HV__JOIN_CA__INIT;
	enum hv_rc rc = pki_crt_id(ca_file, members->ca, ret_why);

	members->root = m->root;
	members->unverified = false;
	request.body_case = HV__JOIN_REQUEST__BODY_CA;
	request.ca = &ca;
	if (rc == HV_OK)
		rc = ask(members, &request, &answer, ret_why);
	return rc == HV_OK ? new_member_finish(m, answer->ca_key, ret_why) : rc;
}

static enum hv_rc fetch_certificates(const struct member *m, char **ret_why)
{
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};
	_cleanup_free_ char *key_file = NULL;
	const char *others[HV_MAX_NODES];
	struct join_members members = {.list = others, .unverified = true};
	enum hv_rc rc = host_read_conf(m->root, &conf, ret_why);

	if (rc != HV_OK)
		return rc;
	for (const struct ring_node *n = conf.nodes; n < conf.nodes + conf.n_nodes; n++)
		if (n->address[0] && strcmp(n->address[0], m->address[0]) != 0)
			others[members.n_list++] = n->address[0];
	key_file = adoption_key_file(m->root, &conf);
	rc = fetch_certificate(m, &members, key_file, ret_why);
	return rc == HV_OK ? fetch_ca_key(m, &members, ret_why) : rc;
}

/* ---------------------------------------------------------------- steps */

/* pcs and crmsh often leave the start of corosync to Pacemaker, or to the administrator. */
static enum hv_rc begin(const struct member *m, char **ret_why)
{
	_cleanup_free_ char *folder = hv_xasprintf("%s/etc/hvcluster", m->root);
	_cleanup_free_ char *mark = hv_xasprintf("%s" ADOPTED_MARK, m->root);
	const gnutls_datum_t empty = {(unsigned char *)"", 0};
	enum hv_rc rc = pki_folder_make(folder, 0755, ret_why);

	if (rc == HV_OK)
		rc = pki_file_write(mark, &empty, 0644, (gid_t)-1, ret_why);
	if (rc == HV_OK && unit_is("active", QDEVICE_UNIT))
		rc = qdevice_enable(ret_why);
	return rc == HV_OK
		   ? command_run(ARGV("systemctl", "enable", "--quiet", "corosync"), ret_why)
		   : rc;
}

const struct member_step adoption_first_steps[] = {
    {"corosync's start at boot", begin},
    {"the cluster's CA, and this host's certificate", member_make_certificate},
    {"libvirt: its hook, and the port for live migrations", member_set_libvirt},
    {"clusterd's options", member_set_watchdog},
    {"clusterd", member_run_clusterd},
    {0},
};

const struct member_step adoption_further_steps[] = {
    {"corosync's start at boot", begin},
    {"this host's certificate, from an adopted host", fetch_certificates},
    {"libvirt: its hook, and the port for live migrations", member_set_libvirt},
    {"clusterd's options", member_set_watchdog},
    {"clusterd", member_run_clusterd},
    {0},
};
