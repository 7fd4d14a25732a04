/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pki/api.h"

#include "base/text.h"
#include "pki/pki_priv.h"

#include <string.h>

#define SHA256_LEN 32

void pki_pair_done(struct pki_pair *p)
{
	if (p->key)
		explicit_bzero(p->key, strlen(p->key));
	free(steal_ptr(p->key));
	free(steal_ptr(p->certificate));
}

enum hv_rc pki_api_make_ca(const char *cluster, uint64_t now_s, struct pki_pair *ret,
			   char **ret_why)
{
	/* A common name has 64 characters at most. */
	_cleanup_free_ char *title = hv_xasprintf(PKI_CA_TITLE "%.46s API", cluster);
	_cleanup_datum_ gnutls_datum_t crt = {0}, key = {0};
	const struct pki_wish w = {.name = title,
				   .is_ca = true,
				   .for_api = true,
				   .begins_s = now_s - PKI_EARLIER_S,
				   .expires_s = now_s + PKI_CA_DAYS * 86400ULL};
	int r = pki_make(&w, NULL, NULL, &crt, &key);

	if (r < 0)
		return pki_failed(r, "the API's CA cannot be made", ret_why);
	*ret = (struct pki_pair){pki_text_of(&crt), pki_text_of(&key)};
	return HV_OK;
}

enum hv_rc pki_api_make_bundle(const struct pki_server *s, uint64_t now_s, char **ret,
			       char **ret_why)
{
	_cleanup_crt_ gnutls_x509_crt_t ca = pki_crt_of(s->ca_certificate);
	_cleanup_key_ gnutls_x509_privkey_t ca_key = pki_key_of(s->ca_key);
	_cleanup_datum_ gnutls_datum_t crt = {0}, key = {0};
	struct pki_wish w = {.name = s->names[0],
			     .names = (const char *const *)s->names,
			     .n_names = s->n_names,
			     .for_api = true};
	enum hv_rc rc;
	int r;

	if (!ca || !ca_key) {
		*ret_why = hv_xstrdup("the API's CA is damaged");
		return HV_BAD_INPUT;
	}
	rc = pki_check_dates("the API's CA", ca, now_s, ret_why);
	if (rc != HV_OK)
		return rc;
	pki_wish_dates(&w, ca, PKI_SERVER_DAYS, now_s);
	r = pki_make(&w, ca, ca_key, &crt, &key);
	if (r < 0)
		return pki_failed(r, "the certificate cannot be made", ret_why);
	/* With the CA, whose fingerprint a client's first login shows. */
	*ret = hv_xasprintf("%.*s%s%.*s", (int)crt.size, crt.data, s->ca_certificate, (int)key.size,
			    key.data);
	return HV_OK;
}

static size_t count_names(gnutls_x509_crt_t crt)
{
	char name[256];
	unsigned n = 0;

	while (gnutls_x509_crt_get_subject_alt_name(crt, n, name, &(size_t){sizeof(name)}, NULL) >=
	       0)
		n++;
	return n;
}

bool pki_api_bundle_fits(const struct pki_server *s, const char *bundle, uint64_t now_s)
{
	_cleanup_crt_ gnutls_x509_crt_t crt = pki_crt_of(bundle),
					ca = pki_crt_of(s->ca_certificate);
	bool fits = crt && ca && pki_crt_signed(crt, ca) && count_names(crt) == s->n_names &&
		    (uint64_t)gnutls_x509_crt_get_activation_time(crt) <= now_s &&
		    !pki_crt_due(crt, PKI_SERVER_DAYS, now_s);

	for (size_t i = 0; fits && i < s->n_names; i++)
		fits = gnutls_x509_crt_check_hostname(crt, s->names[i]);
	return fits;
}

/* GnuTLS sorts the chain, and drops what does not belong to it. */
static int export_bundle(gnutls_certificate_credentials_t both, struct buffer *out)
{
	_cleanup_key_ gnutls_x509_privkey_t key = NULL;
	_cleanup_datum_ gnutls_datum_t key_pem = {0};
	gnutls_datum_t der;
	int r = gnutls_certificate_get_x509_key(both, 0, &key);

	for (unsigned i = 0; r >= 0 && gnutls_certificate_get_crt_raw(both, 0, i, &der) == 0; i++) {
		_cleanup_datum_ gnutls_datum_t pem = {0};

		r = gnutls_pem_base64_encode2("CERTIFICATE", &der, &pem);
		if (r >= 0)
			buffer_add(out, pem.data, pem.size);
	}
	if (r >= 0)
		r = gnutls_x509_privkey_export2_pkcs8(key, GNUTLS_X509_FMT_PEM, NULL,
						      GNUTLS_PKCS_PLAIN, &key_pem);
	if (r >= 0)
		buffer_add(out, key_pem.data, key_pem.size);
	return r;
}

static int join_files(const gnutls_datum_t *chain, const gnutls_datum_t *key, struct buffer *out)
{
	gnutls_certificate_credentials_t both;
	int r = gnutls_certificate_allocate_credentials(&both);

	if (r < 0)
		return r;
	r = gnutls_certificate_set_x509_key_mem(both, chain, key, GNUTLS_X509_FMT_PEM);
	if (r >= 0)
		r = export_bundle(both, out);
	gnutls_certificate_free_credentials(both);
	return r;
}

enum hv_rc pki_api_read_bundle(const char *certificate_file, const char *key_file, uint64_t now_s,
			       char **ret, char **ret_why)
{
	_cleanup_datum_ gnutls_datum_t chain = {0}, key = {0};
	_cleanup_crt_ gnutls_x509_crt_t crt = NULL;
	_cleanup_buffer_ struct buffer bundle = {0};
	enum hv_rc rc = pki_crt_read(certificate_file, &crt, ret_why);
	int r;

	if (rc == HV_OK)
		rc = pki_check_key(certificate_file, crt, key_file, ret_why);
	if (rc == HV_OK)
		rc = pki_check_dates(certificate_file, crt, now_s, ret_why);
	if (rc == HV_OK)
		rc = pki_file_read(certificate_file, &chain, ret_why);
	if (rc == HV_OK)
		rc = pki_file_read(key_file, &key, ret_why);
	if (rc != HV_OK)
		return rc;
	r = join_files(&chain, &key, &bundle);
	if (r < 0)
		return pki_failed(r, certificate_file, ret_why);
	*ret = buffer_take(&bundle);
	return HV_OK;
}

bool pki_text_signed(const char *text, const char *ca_certificate, const char *name)
{
	_cleanup_crt_ gnutls_x509_crt_t crt = pki_crt_of(text), ca = pki_crt_of(ca_certificate);

	return crt && ca && pki_crt_signed(crt, ca) &&
	       (!name || gnutls_x509_crt_check_hostname(crt, name));
}

bool pki_text_same(const char *a, const char *b)
{
	_cleanup_crt_ gnutls_x509_crt_t one = pki_crt_of(a), other = pki_crt_of(b);

	return one && other && gnutls_x509_crt_equals(one, other);
}

bool pki_text_facts(const char *text, struct pki_facts *ret)
{
	_cleanup_crt_ gnutls_x509_crt_t crt = pki_crt_of(text);

	if (crt)
		pki_crt_facts(crt, ret);
	return crt != NULL;
}

char *pki_text_fingerprint(const char *text)
{
	_cleanup_crt_ gnutls_x509_crt_t crt = pki_crt_of(text);
	struct buffer out = {0};
	uint8_t sum[SHA256_LEN];

	if (!crt || gnutls_x509_crt_get_fingerprint(crt, GNUTLS_DIG_SHA256, sum,
						    &(size_t){sizeof(sum)}) < 0)
		return NULL;
	for (size_t i = 0; i < sizeof(sum); i++)
		buffer_join(&out, ":", "%02X", sum[i]);
	return buffer_take(&out);
}
