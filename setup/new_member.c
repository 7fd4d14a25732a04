/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/new_member.h"

#include "base/file.h"
#include "pki/files.h"
#include "pki/pki.h"
#include "setup/command.h"
#include "setup/corosync_conf.h"
#include "setup/host.h"
#include "setup/qdevice.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define AUTHKEY "/etc/corosync/authkey"

static const char *const kept[] = {"authkey", "cert.pem", "ca-cert.pem", "key.pem"};

static char *in_folder(const char *root, const char *name)
{
	return hv_xasprintf("%s" JOINING_DIR "/%s", root, name);
}

bool new_member_begun(const char *root)
{
	_cleanup_free_ char *key = in_folder(root, "key.pem");

	return access(key, F_OK) == 0;
}

enum hv_rc new_member_request(const struct member *m, char **ret_request, char **ret_why)
{
	_cleanup_free_ char *dir = hv_xasprintf("%s" JOINING_DIR, m->root);

	return pki_request_make(dir, m->name, ret_request, ret_why);
}

/* ---------------------------------------------------------------- what came */

static enum hv_rc keep(const struct member *m, const char *name, const void *data, size_t len,
		       char **ret_why)
{
	_cleanup_free_ char *path = in_folder(m->root, name);
	const gnutls_datum_t d = {(unsigned char *)data, (unsigned)len};

	return pki_file_write(path, &d, 0600, (gid_t)-1, ret_why);
}

static enum hv_rc keep_certificates(const struct member *m, const Hv__JoinResponse *r,
				    char **ret_why)
{
	enum hv_rc rc = keep(m, "cert.pem", r->certificate, strlen(r->certificate), ret_why);

	return rc == HV_OK
		   ? keep(m, "ca-cert.pem", r->ca_certificate, strlen(r->ca_certificate), ret_why)
		   : rc;
}

enum hv_rc new_member_receive(struct member *m, const Hv__JoinResponse *r, char **ret_why)
{
	struct ring_conf conf = {0};
	_cleanup_free_ char *cluster = NULL;
	enum hv_rc rc = ring_conf_read(r->corosync_conf, &conf, ret_why);

	if (rc != HV_OK)
		return rc;
	cluster = ring_conf_value(&conf, "totem", "cluster_name");
	snprintf(m->cluster, sizeof(m->cluster), "%s", cluster ? cluster : "");
	m->version = conf.version;
	ring_conf_done(&conf);
	free(m->corosync_conf);
	m->corosync_conf = hv_xstrdup(r->corosync_conf);
	rc = keep(m, "authkey", r->authkey.data, r->authkey.len, ret_why);
	if (rc == HV_OK)
		rc = keep_certificates(m, r, ret_why);
	if (rc == HV_OK && r->qdevice)
		rc = qdevice_db_write(m->root, r->qdevice, ret_why);
	return rc;
}

/* ---------------------------------------------------------------- steps */

static enum hv_rc copy(const struct member *m, const char *name, const char *to, mode_t mode,
		       char **ret_why)
{
	_cleanup_free_ char *from = in_folder(m->root, name);
	_cleanup_free_ char *path = hv_xasprintf("%s%s", m->root, to);
	_cleanup_datum_ gnutls_datum_t data = {0};
	enum hv_rc rc = pki_file_read(from, &data, ret_why);

	return rc == HV_OK ? pki_file_write(path, &data, mode, (gid_t)-1, ret_why) : rc;
}

static enum hv_rc take_authkey(const struct member *m, char **ret_why)
{
	return copy(m, "authkey", AUTHKEY, 0400, ret_why);
}

static enum hv_rc take_certificate(const struct member *m, char **ret_why)
{
	_cleanup_free_ char *dir = hv_xasprintf("%s" JOINING_DIR, m->root);

	return pki_install(dir, m->root, m->name, pki_now_s(), ret_why);
}

enum hv_rc new_member_install_certificate(const struct member *m, const Hv__JoinResponse *r,
					  char **ret_why)
{
	enum hv_rc rc = keep_certificates(m, r, ret_why);

	return rc == HV_OK ? take_certificate(m, ret_why) : rc;
}

const struct member_step new_member_steps[] = {
    {"the cluster's key for corosync", take_authkey},
    {"this host's certificate", take_certificate},
    {"corosync.conf", member_write_corosync_conf},
    {"corosync", member_run_corosync},
    {"libvirt: its hook, and the port for live migrations", member_set_libvirt},
    {"clusterd's options", member_set_watchdog},
    {"clusterd", member_run_clusterd},
    {0},
};

/* ---------------------------------------------------------------- the end */

static void drop_folder(const char *root)
{
	_cleanup_free_ char *dir = hv_xasprintf("%s" JOINING_DIR, root);

	for (size_t i = 0; i < ARRAY_SIZE(kept);
	     i++) { /* the key last: it says that a join has begun */
		_cleanup_free_ char *path = in_folder(root, kept[i]);

		unlink(path);
	}
	rmdir(dir);
	*strrchr(dir, '/') = '\0';
	rmdir(dir); /* unless it has something else */
}

enum hv_rc new_member_finish(const struct member *m, const char *ca_key, char **ret_why)
{
	_cleanup_free_ char *dir = hv_xasprintf("%s" PKI_DIR, m->root);
	_cleanup_free_ char *path = hv_xasprintf("%s/ca-key.pem", dir);
	const gnutls_datum_t key = {(unsigned char *)ca_key, (unsigned)strlen(ca_key)};
	enum hv_rc rc = pki_folder_make(dir, 0700, ret_why);

	/* The key first: a certificate without its key would look like a CA that can be used. */
	if (rc == HV_OK)
		rc = pki_file_write(path, &key, 0600, (gid_t)-1, ret_why);
	if (rc == HV_OK)
		rc = copy(m, "ca-cert.pem", PKI_DIR "/ca-cert.pem", 0644, ret_why);
	if (rc == HV_OK)
		drop_folder(m->root);
	return rc;
}

void new_member_undo(const char *root)
{
	_cleanup_free_ char *conf = hv_xasprintf("%s" COROSYNC_CONF, root);
	_cleanup_free_ char *former = hv_xasprintf("%s.orig", conf), *why = NULL;
	struct host_found f;
	bool untouched;

	host_look(root, &f);
	untouched = f.before == HOST_NEW;
	host_found_done(&f);
	if (untouched) {
		drop_folder(root);
		return;
	}
	command_run(ARGV("systemctl", "disable", "--quiet", "--now", "clusterd"), &why);
	free(steal_ptr(why));
	qdevice_db_delete(root);
	command_run(ARGV("systemctl", "stop", "corosync"), &why);
	free(steal_ptr(why));
	if (access(former, F_OK) == 0 && file_rename(former, conf, FILE_VOLATILE))
		command_run(ARGV("systemctl", "start", "corosync"), &why);
	else
		unlink(conf);
	sync_folder_of(conf);
	drop_folder(root);
}
