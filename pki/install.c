/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pki/pki_priv.h"

#include <grp.h>
#include <string.h>
#include <unistd.h>

/* The group that QEMU runs with, where there is one (Debian); root can read everything anyhow. */
static gid_t qemu_group(void)
{
	static const char *const names[] = {"libvirt-qemu", "qemu", "kvm"};

	for (size_t i = 0; i < ARRAY_SIZE(names) && geteuid() == 0; i++) {
		const struct group *g = getgrnam(names[i]);

		if (g)
			return g->gr_gid;
	}
	return (gid_t)-1;
}

static enum hv_rc make_folder_of(const char *file, mode_t mode, char **ret_why)
{
	_cleanup_free_ char *dir = hv_xstrdup(file);

	*strrchr(dir, '/') = '\0';
	return pki_folder_make(dir, mode, ret_why);
}

static enum hv_rc copy(const char *from, const char *root, const char *to, mode_t mode, gid_t gid,
		       char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("%s%s", root, to);
	_cleanup_datum_ gnutls_datum_t data = {0};
	enum hv_rc rc = pki_file_read(from, &data, ret_why);

	if (rc == HV_OK)
		rc = make_folder_of(path, strstr(to, "/private/") ? 0700 : 0755, ret_why);
	return rc == HV_OK ? pki_file_write(path, &data, mode, gid, ret_why) : rc;
}

/*
 * Without dh-params.pem beside its certificate, QEMU searches for a prime before each incoming
 * migration, which takes seconds. The group is RFC 7919's. An administrator's own file stays.
 */
static enum hv_rc install_dh_params(const char *root, const char *cert, char **ret_why)
{
	_cleanup_free_ char *path =
	    hv_xasprintf("%s%.*s/dh-params.pem", root, (int)(strrchr(cert, '/') - cert), cert);
	_cleanup_datum_ gnutls_datum_t pem = {0};
	gnutls_dh_params_t params = NULL;
	int error;

	if (access(path, F_OK) == 0)
		return HV_OK;
	error = gnutls_dh_params_init(&params);
	if (!error)
		error = gnutls_dh_params_import_raw2(params, &gnutls_ffdhe_3072_group_prime,
						     &gnutls_ffdhe_3072_group_generator,
						     gnutls_ffdhe_3072_key_bits);
	if (!error)
		error = gnutls_dh_params_export2_pkcs3(params, GNUTLS_X509_FMT_PEM, &pem);
	gnutls_dh_params_deinit(params);
	if (!error)
		return pki_file_write(path, &pem, 0644, (gid_t)-1, ret_why);
	*ret_why = hv_xasprintf("cannot make %s: %s", path, gnutls_strerror(error));
	return HV_FAILED;
}

enum hv_rc pki_install(const char *from, const char *root, const char *host, uint64_t now_s,
		       char **ret_why)
{
	_cleanup_free_ char *ca = hv_xasprintf("%s/ca-cert.pem", from);
	_cleanup_free_ char *cert = hv_xasprintf("%s/cert.pem", from);
	_cleanup_free_ char *key = hv_xasprintf("%s/key.pem", from);
	struct pki_facts facts;
	struct pki_uses uses;
	enum hv_rc rc = pki_look(ca, cert, key, host, now_s, &facts, ret_why);

	pki_uses_find(root, &uses);
	for (size_t i = 0; rc == HV_OK && i < PKI_USES; i++) {
		const struct pki_use *use = &uses.at[i];
		bool qemu = strncmp(use->name, "QEMU", 4) == 0;
		gid_t gid = qemu ? qemu_group() : (gid_t)-1;

		rc = copy(ca, root, use->ca, 0644, (gid_t)-1, ret_why);
		if (rc == HV_OK)
			rc =
			    copy(key, root, use->key, gid != (gid_t)-1 ? 0640 : 0600, gid, ret_why);
		if (rc == HV_OK)
			rc = copy(cert, root, use->cert, 0644, (gid_t)-1, ret_why);
	}
	return rc == HV_OK ? install_dh_params(root, uses.at[PKI_QEMU_SERVER].cert, ret_why) : rc;
}
