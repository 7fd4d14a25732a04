/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pki-renew - renews the cluster's CA and this host's certificates if they are due (pki/renew.h).
 *
 * clusterd runs it (clusterd/members/renewal.h). A host without the CA's key asks the other hosts. After a
 * failure the exit status is 1, and the cause is on standard output if an administrator has to act.
 * Only libvirtd has to be told: QEMU and our own servers read the files for each connection.
 */
#include "base/file.h"
#include "pki/files.h"
#include "pki/renew.h"
#include "setup/command.h"
#include "setup/corosync_conf.h"
#include "setup/join_ask.h"

#define ASK_MS 10000
#define UNTOLD_FILE HV_RUN_DIR "/certificate-renewed" /* libvirtd may still have the former one */
#define LIBVIRTD_PID_FILE "/run/libvirtd.pid"

/* ---- signing */

static bool ask_one(const struct join_members *one, const char *certificate,
		    struct pki_renewal *ret)
{
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinRenew renew = HV__JOIN_RENEW__INIT;
	_cleanup_answer_ Hv__JoinResponse *answer = NULL;
	_cleanup_free_ char *why = NULL;
	struct join_answered who;

	renew.certificate = (char *)certificate;
	request.version = JOIN_VERSION;
	request.body_case = HV__JOIN_REQUEST__BODY_RENEW;
	request.renew = &renew;
	if (join_ask(one, &request, ASK_MS, &answer, &who, &why) != HV_OK || answer->rc != HV_OK)
		return false;
	*ret = (struct pki_renewal){hv_xstrdup(answer->certificate),
				    hv_xstrdup(answer->ca_certificate)};
	return true;
}

static enum hv_rc ask_others(const char *certificate, struct pki_renewal *ret, char **ret_why)
{
	_cleanup_(ring_conf_done) struct ring_conf conf = {0};
	_cleanup_datum_ gnutls_datum_t text = {0};
	struct join_members members = {.root = "", .n_list = 1};
	const char *list[HV_MAX_NODES];
	struct pki_uses uses;
	enum hv_rc rc = pki_file_read(COROSYNC_CONF, &text, ret_why);
	size_t n;

	pki_uses_find("", &uses);
	if (rc == HV_OK)
		rc = ring_conf_read((const char *)text.data, &conf, ret_why);
	if (rc == HV_OK)
		rc = pki_crt_id(uses.at[PKI_LIBVIRT_SERVER].ca, members.ca, ret_why);
	if (rc != HV_OK)
		return rc;
	n = join_other_addresses(&conf, list);
	for (size_t i = 0; i < n; i++) {
		members.list = &list[i];
		if (ask_one(&members, certificate, ret))
			return HV_OK;
	}
	*ret_why = hv_xstrdup("no host with the CA's key answers");
	return HV_NOT_FOUND;
}

static void mark_untold(void)
{
	file_replace(UNTOLD_FILE, "", 0, &(struct file_options){.flags = FILE_VOLATILE});
}

static enum hv_rc sign(const char *certificate, struct pki_renewal *ret, char **ret_why, void *user)
{
	_cleanup_free_ char *why = NULL;

	mark_untold(); /* this program may be killed right after the new files are installed */
	if (pki_renew_sign(PKI_DIR, certificate, NULL, pki_now_s(), ret, &why) == HV_OK)
		return HV_OK;
	return ask_others(certificate, ret, ret_why);
}

/* ---- libvirtd */

/* libvirtd does not start with an expired certificate, and systemd gives up soon. */
static void revive_libvirtd(void)
{
	char ignored[8];

	if (!unit_is("failed", "libvirtd.service"))
		return;
	command_ask(ARGV("systemctl", "reset-failed", "libvirtd*"), ignored, sizeof(ignored));
	if (unit_is("enabled", "libvirtd-tls.socket"))
		command_ask(ARGV("systemctl", "start", "libvirtd-tls.socket"), ignored,
			    sizeof(ignored));
	command_ask(ARGV("systemctl", "start", "libvirtd.service"), ignored, sizeof(ignored));
}

/* No restart, which would abort migrations and end consoles. */
static bool tell_libvirtd(void)
{
	_cleanup_free_ char *why = NULL;
	struct stat untold, started;

	if (stat(UNTOLD_FILE, &untold) != 0)
		return true;
	revive_libvirtd();
	if (command_run(ARGV("virt-admin", "server-update-tls", "libvirtd"), &why) != HV_OK &&
	    stat(LIBVIRTD_PID_FILE, &started) == 0 && started.st_mtime <= untold.st_mtime) {
		printf("libvirtd keeps the former one until 'systemctl restart libvirtd': %s\n",
		       why);
		return false;
	}
	unlink(UNTOLD_FILE);
	return true;
}

int main(void)
{
	_cleanup_free_ char *ca_why = NULL, *why = NULL;
	uint64_t now_s = pki_now_s();
	struct pki_renewed renewed;
	enum hv_rc rc;

	if (access(PKI_DIR "/ca-key.pem", F_OK) == 0 &&
	    pki_renew_ca(PKI_DIR, now_s, &ca_why) != HV_OK)
		fprintf(stderr, "pki-renew: %s\n", ca_why);
	rc = pki_renew_installed("", now_s, sign, NULL, &renewed, &why);
	if (renewed.changed) {
		fputs("pki-renew: this host's certificate is renewed\n", stderr);
		mark_untold();
	}
	if (rc != HV_OK && renewed.ends_s < now_s + PKI_RENEWAL_LATE_S)
		puts(why);
	else if (rc != HV_OK)
		fprintf(stderr, "pki-renew: %s\n", why);
	return tell_libvirtd() && rc == HV_OK ? 0 : 1;
}
