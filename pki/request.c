/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Certificates on request: a host makes its key itself, and the CA never sees it. */
#include "pki/pki_priv.h"

#include "proto/ids.h"

#include <gnutls/abstract.h>
#include <string.h>
#include <unistd.h>

static void crq_freep(gnutls_x509_crq_t *crq)
{
	if (*crq)
		gnutls_x509_crq_deinit(*crq);
}
#define _cleanup_crq_ _cleanup_(crq_freep)

static void pubkey_freep(gnutls_pubkey_t *key)
{
	if (*key)
		gnutls_pubkey_deinit(*key);
}
#define _cleanup_pubkey_ _cleanup_(pubkey_freep)

/* ---------------------------------------------------------------- the new host */

static enum hv_rc make_key(const char *path, char **ret_why)
{
	_cleanup_key_ gnutls_x509_privkey_t key = NULL;
	_cleanup_datum_ gnutls_datum_t pem = {0};
	int r = gnutls_x509_privkey_init(&key);

	if (r == 0)
		r = gnutls_x509_privkey_generate(key, GNUTLS_PK_RSA, PKI_RSA_BITS, 0);
	if (r == 0)
		r = gnutls_x509_privkey_export2_pkcs8(key, GNUTLS_X509_FMT_PEM, NULL,
						      GNUTLS_PKCS_PLAIN, &pem);
	if (r < 0)
		return pki_failed(r, "the key cannot be made", ret_why);
	return pki_file_write(path, &pem, 0600, (gid_t)-1, ret_why);
}

static int make_request(gnutls_x509_privkey_t key, const char *host, gnutls_datum_t *ret)
{
	_cleanup_crq_ gnutls_x509_crq_t crq = NULL;
	int r = gnutls_x509_crq_init(&crq);

	if (r == 0)
		r = gnutls_x509_crq_set_version(crq, 1);
	if (r == 0)
		r = gnutls_x509_crq_set_key(crq, key);
	if (r == 0)
		r = gnutls_x509_crq_set_dn_by_oid(crq, GNUTLS_OID_X520_COMMON_NAME, 0, host,
						  (unsigned)strlen(host));
	if (r == 0)
		r = gnutls_x509_crq_sign2(crq, key, GNUTLS_DIG_SHA256, 0);
	return r == 0 ? gnutls_x509_crq_export2(crq, GNUTLS_X509_FMT_PEM, ret) : r;
}

enum hv_rc pki_request_make(const char *dir, const char *host, char **ret_request, char **ret_why)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/key.pem", dir);
	_cleanup_key_ gnutls_x509_privkey_t key = NULL;
	_cleanup_datum_ gnutls_datum_t pem = {0};
	enum hv_rc rc = pki_folder_make(dir, 0700, ret_why);
	int r;

	if (rc == HV_OK && access(path, F_OK) != 0)
		rc = make_key(path, ret_why);
	if (rc == HV_OK)
		rc = pki_key_read(path, &key, ret_why);
	if (rc != HV_OK)
		return rc;
	r = make_request(key, host, &pem);
	if (r < 0)
		return pki_failed(r, "the request for a certificate cannot be made", ret_why);
	*ret_request = pki_text_of(&pem);
	return HV_OK;
}

/* ---------------------------------------------------------------- the CA */

/* Its key, if whoever made the request has it. */
static enum hv_rc read_request(const char *request, gnutls_pubkey_t *ret, char **ret_why)
{
	const gnutls_datum_t pem = {(unsigned char *)request, (unsigned)strlen(request)};
	_cleanup_crq_ gnutls_x509_crq_t crq = NULL;
	_cleanup_pubkey_ gnutls_pubkey_t key = NULL;
	unsigned bits = 0;

	if (gnutls_x509_crq_init(&crq) < 0 ||
	    gnutls_x509_crq_import(crq, &pem, GNUTLS_X509_FMT_PEM) < 0 ||
	    gnutls_x509_crq_verify(crq, 0) < 0 || gnutls_pubkey_init(&key) < 0 ||
	    gnutls_pubkey_import_x509_crq(key, crq, 0) < 0) {
		*ret_why = hv_xstrdup("the request for a certificate is malformed");
		return HV_BAD_INPUT;
	}
	if (gnutls_pubkey_get_pk_algorithm(key, &bits) != GNUTLS_PK_RSA || bits < PKI_RSA_BITS) {
		*ret_why = hv_xasprintf("the request for a certificate has no RSA key of %d bits",
					PKI_RSA_BITS);
		return HV_BAD_INPUT;
	}
	*ret = steal_ptr(key);
	return HV_OK;
}

enum hv_rc pki_request_id(const char *request, uint8_t ret[PKI_ID_LEN], char **ret_why)
{
	_cleanup_pubkey_ gnutls_pubkey_t key = NULL;
	enum hv_rc rc = read_request(request, &key, ret_why);
	size_t len = PKI_ID_LEN;
	int r;

	if (rc != HV_OK)
		return rc;
	r = gnutls_pubkey_get_key_id(key, GNUTLS_KEYID_USE_SHA256, ret, &len);
	return r == 0 ? HV_OK : pki_failed(r, "the request's key", ret_why);
}

static int sign(gnutls_pubkey_t key, const struct pki_wish *w, gnutls_x509_crt_t ca,
		gnutls_x509_privkey_t ca_key, gnutls_datum_t *ret)
{
	_cleanup_crt_ gnutls_x509_crt_t crt = NULL;
	int r = gnutls_x509_crt_init(&crt);

	if (r == 0)
		r = gnutls_x509_crt_set_pubkey(crt, key);
	if (r == 0)
		r = pki_crt_fill(crt, w);
	return r == 0 ? pki_crt_sign(crt, ca, ca_key, ret) : r;
}

enum hv_rc pki_request_sign(const char *dir, const char *request, const char *host,
			    const char *const *names, size_t n_names, unsigned days, uint64_t now_s,
			    char **ret_cert, char **ret_why)
{
	const char *all[PKI_NAMES_MAX + 1] = {host};
	struct pki_wish w = {.name = host, .names = all, .n_names = n_names + 1};
	_cleanup_crt_ gnutls_x509_crt_t ca = NULL;
	_cleanup_key_ gnutls_x509_privkey_t ca_key = NULL;
	_cleanup_pubkey_ gnutls_pubkey_t key = NULL;
	_cleanup_datum_ gnutls_datum_t pem = {0};
	enum hv_rc rc = read_request(request, &key, ret_why);
	int r;

	hv_assert(hv_name_valid(host) && n_names <= PKI_NAMES_MAX);
	if (rc == HV_OK)
		rc = pki_ca_read(dir, &ca, &ca_key, ret_why);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < n_names; i++)
		all[i + 1] = names[i];
	pki_wish_dates(&w, ca, days, now_s);
	r = sign(key, &w, ca, ca_key, &pem);
	if (r < 0)
		return pki_failed(r, "the certificate cannot be made", ret_why);
	*ret_cert = pki_text_of(&pem);
	return HV_OK;
}
