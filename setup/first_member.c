/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The first host of a cluster: it makes what the others get from a member. */
#include "pki/files.h"
#include "pki/pki.h"
#include "setup/corosync_conf.h"
#include "setup/corosync_timers.h"
#include "setup/host.h"
#include "setup/member.h"

#include <gnutls/crypto.h>
#include <string.h>
#include <unistd.h>

#define AUTHKEY "/etc/corosync/authkey"
#define AUTHKEY_LEN 256 /* as corosync-keygen(8) makes it */

/*
 * token_coefficient: 0: else a host's loss is noticed 650 ms later with each further host.
 * seqno_unchanged_const: 4: else an idle token goes round 30 times, at real-time priority, after each message and each pause.
 */
#define BASE                                                                                       \
	HOST_MARK ", which keeps it the same on all hosts of the cluster.\n"                       \
		  "totem {\n"                                                                      \
		  "    version: 2\n"                                                               \
		  "    cluster_name: %s\n"                                                         \
		  "    transport: knet\n"                                                          \
		  "    crypto_cipher: aes256\n"                                                    \
		  "    crypto_hash: sha256\n"                                                      \
		  "    token: 1000\n"                                                              \
		  "    token_coefficient: 0\n"                                                     \
		  "    seqno_unchanged_const: 4\n"                                                 \
		  "}\n"                                                                            \
		  "quorum {\n"                                                                     \
		  "    provider: corosync_votequorum\n"                                            \
		  "}\n"                                                                            \
		  "logging {\n"                                                                    \
		  "    to_stderr: no\n"                                                            \
		  "    to_syslog: yes\n"                                                           \
		  "}\n"

/* The version of the file that is there, 0 if it is not ours. */
static uint32_t former_version(const struct member *m, char **ret_text)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" COROSYNC_CONF, m->root), *why = NULL;
	_cleanup_datum_ gnutls_datum_t text = {0};
	struct ring_conf conf = {0};
	uint32_t version = 0;

	*ret_text = NULL;
	if (access(path, F_OK) != 0 || pki_file_read(path, &text, &why) != HV_OK ||
	    strncmp((const char *)text.data, HOST_MARK, strlen(HOST_MARK)) != 0 ||
	    ring_conf_read((const char *)text.data, &conf, &why) != HV_OK)
		return 0;
	version = conf.version;
	ring_conf_done(&conf);
	*ret_text = hv_xstrdup((const char *)text.data);
	return version;
}

void member_first_conf(struct member *m)
{
	_cleanup_free_ char *base = hv_xasprintf(BASE, m->cluster), *former = NULL, *tuned = NULL;
	struct ring_conf conf = {
	    .version = former_version(m, &former),
	    .base = base,
	    .nodes = {{.id = 1, .votes = 1, .name = m->name}},
	    .n_nodes = 1,
	};

	for (size_t i = 0; i < MEMBER_LINKS; i++)
		conf.nodes[0].address[i] = *m->address[i] ? m->address[i] : NULL;
	conf.base = tuned = ring_timers_fit(&conf);
	free(m->corosync_conf);
	m->corosync_conf = ring_conf_write(&conf);
	if (!former || strcmp(former, m->corosync_conf) != 0) {
		conf.version++;
		free(m->corosync_conf);
		m->corosync_conf = ring_conf_write(&conf);
	}
	m->version = conf.version;
}

enum hv_rc member_make_authkey(const struct member *m, char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("%s" AUTHKEY, m->root), *former = NULL;
	unsigned char key[AUTHKEY_LEN];
	const gnutls_datum_t data = {key, sizeof(key)};
	enum hv_rc rc;

	/* A key that was here before our corosync.conf may be known to other hosts. */
	if (access(path, F_OK) == 0 && former_version(m, &former))
		return HV_OK;
	if (gnutls_rnd(GNUTLS_RND_KEY, key, sizeof(key)) < 0) {
		*ret_why = hv_xstrdup("the kernel gives no random numbers");
		return HV_FAILED;
	}
	rc = pki_file_write(path, &data, 0400, (gid_t)-1, ret_why);
	gnutls_memset(key, 0, sizeof(key));
	return rc;
}

/* Good for these addresses, too? */
static bool has_certificate(const struct member *m, uint64_t now_s)
{
	_cleanup_free_ char *fault = pki_fault(m->root, m->name, now_s);
	bool good = !fault;

	for (size_t i = 0; i < MEMBER_LINKS; i++)
		good = good && (!*m->address[i] || pki_covers(m->root, m->address[i]));
	return good;
}

enum hv_rc member_make_certificate(const struct member *m, char **ret_why)
{
	_cleanup_free_ char *dir = hv_xasprintf("%s" PKI_DIR, m->root);
	_cleanup_free_ char *ca = hv_xasprintf("%s/ca-cert.pem", dir);
	_cleanup_free_ char *own = hv_xasprintf("%s/%s", dir, m->name);
	const char *names[MEMBER_LINKS];
	uint64_t now_s = pki_now_s();
	size_t n = 0;
	enum hv_rc rc = HV_OK;

	if (access(ca, F_OK) != 0)
		rc = pki_make_ca(dir, m->cluster, PKI_CA_DAYS, now_s, ret_why);
	else if (has_certificate(m, now_s))
		return HV_OK;
	for (size_t i = 0; i < MEMBER_LINKS; i++)
		if (*m->address[i])
			names[n++] = m->address[i];
	if (rc == HV_OK)
		rc = pki_issue(dir, m->name, names, n, PKI_HOST_DAYS, now_s, ret_why);
	return rc == HV_OK ? pki_install(own, m->root, m->name, now_s, ret_why) : rc;
}

const struct member_step member_first_steps[] = {
    {"a new key for corosync", member_make_authkey},
    {"the cluster's CA, and this host's certificate", member_make_certificate},
    {"corosync.conf", member_write_corosync_conf},
    {"corosync", member_run_corosync},
    {"libvirt: its hook, and the port for live migrations", member_set_libvirt},
    {"clusterd's options", member_set_watchdog},
    {"clusterd", member_run_clusterd},
    {0},
};
