/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pki/renew.h"

#include "base/text.h"
#include "pki/pki_priv.h"

#include <gnutls/abstract.h>
#include <string.h>

#define OID_MAX 128
#define PEM_BEGIN "-----BEGIN "

static uint64_t end_of(gnutls_x509_crt_t crt)
{
	return (uint64_t)gnutls_x509_crt_get_expiration_time(crt);
}

/* A renewed certificate keeps its beginning, so its lifetime counts as `days` at most. */
bool pki_crt_due(gnutls_x509_crt_t crt, unsigned days, uint64_t now_s)
{
	uint64_t life_s = end_of(crt) - (uint64_t)gnutls_x509_crt_get_activation_time(crt);

	if (life_s > days * 86400ULL)
		life_s = days * 86400ULL;
	return now_s + life_s / 3 >= end_of(crt);
}

static bool is_our_ca(gnutls_x509_crt_t ca)
{
	struct pki_facts facts;

	pki_crt_facts(ca, &facts);
	return text_starts(facts.subject, PKI_CA_TITLE) && pki_crt_made_here(ca) &&
	       pki_crt_signed(ca, ca);
}

static bool same_key(gnutls_x509_crt_t a, gnutls_x509_crt_t b)
{
	uint8_t one[PKI_ID_LEN], other[PKI_ID_LEN];

	return gnutls_x509_crt_get_key_id(a, GNUTLS_KEYID_USE_SHA256, one, &(size_t){PKI_ID_LEN}) ==
		   0 &&
	       gnutls_x509_crt_get_key_id(b, GNUTLS_KEYID_USE_SHA256, other,
					  &(size_t){PKI_ID_LEN}) == 0 &&
	       memcmp(one, other, PKI_ID_LEN) == 0;
}

static int copy_extensions(gnutls_x509_crt_t from, gnutls_x509_crt_t to)
{
	unsigned critical = 0;
	char oid[OID_MAX];
	int r = 0;

	for (unsigned i = 0; r >= 0 && gnutls_x509_crt_get_extension_info(
					   from, i, oid, &(size_t){sizeof(oid)}, &critical) >= 0;
	     i++) {
		_cleanup_datum_ gnutls_datum_t data = {0};

		r = gnutls_x509_crt_get_extension_data2(from, i, &data);
		if (r >= 0)
			r = gnutls_x509_crt_set_extension_by_oid(to, oid, data.data, data.size,
								 critical);
	}
	return r;
}

/* Dates from 2050 on have another encoding, which GnuTLS cannot give a certificate that it has read. */
static int copy_with_end(gnutls_x509_crt_t from, uint64_t end_s, gnutls_x509_crt_t to)
{
	struct pki_facts facts;
	gnutls_pubkey_t key;
	int r = gnutls_pubkey_init(&key);

	if (r < 0)
		return r;
	pki_crt_facts(from, &facts);
	r = gnutls_pubkey_import_x509(key, from, 0);
	if (r == 0)
		r = copy_extensions(from, to);
	if (r == 0)
		r = gnutls_x509_crt_set_pubkey(to, key);
	gnutls_pubkey_deinit(key);
	return r < 0 ? r
		     : pki_crt_name(to, &(struct pki_wish){.name = facts.subject,
							   .begins_s = facts.begins_s,
							   .expires_s = end_s});
}

/* NULL: GnuTLS has failed, or `ca_key` is not the CA's. */
static char *extend(gnutls_x509_crt_t crt, uint64_t end_s, gnutls_x509_crt_t ca,
		    gnutls_x509_privkey_t ca_key)
{
	_cleanup_datum_ gnutls_datum_t pem = {0};
	_cleanup_crt_ gnutls_x509_crt_t copy = NULL, made = NULL;
	_cleanup_free_ char *text = NULL;

	if (gnutls_x509_crt_init(&copy) < 0 || copy_with_end(crt, end_s, copy) < 0 ||
	    pki_crt_sign(copy, ca, ca_key, &pem) < 0)
		return NULL;
	text = pki_text_of(&pem);
	made = pki_crt_of(text);
	/* A renewed CA must also verify what the former one has signed. */
	return made && pki_crt_signed(made, ca) && (crt != ca || pki_crt_signed(ca, made))
		   ? steal_ptr(text)
		   : NULL;
}

static enum hv_rc write_text(const char *path, const char *text, char **ret_why)
{
	const gnutls_datum_t data = {(unsigned char *)text, (unsigned)strlen(text)};

	return pki_file_write(path, &data, 0644, (gid_t)-1, ret_why);
}

/* ---- the CA */

char *pki_renew_ca_text(const char *certificate, const char *key, uint64_t now_s)
{
	_cleanup_crt_ gnutls_x509_crt_t ca = pki_crt_of(certificate);
	_cleanup_key_ gnutls_x509_privkey_t ca_key = NULL;

	if (!ca || !pki_crt_due(ca, PKI_CA_DAYS, now_s) || !is_our_ca(ca))
		return NULL;
	ca_key = pki_key_of(key);
	return ca_key ? extend(ca, now_s + PKI_CA_DAYS * 86400ULL, ca, ca_key) : NULL;
}

enum hv_rc pki_renew_ca(const char *dir, uint64_t now_s, char **ret_why)
{
	_cleanup_free_ char *cert_file = path_join(dir, "ca-cert.pem"),
			    *key_file = path_join(dir, "ca-key.pem"), *renewed = NULL;
	_cleanup_datum_ gnutls_datum_t cert = {0}, key = {0};
	enum hv_rc rc = pki_file_read(key_file, &key, ret_why);

	if (rc == HV_OK)
		rc = pki_file_read(cert_file, &cert, ret_why);
	if (rc != HV_OK)
		return rc;
	renewed = pki_renew_ca_text((char *)cert.data, (char *)key.data, now_s);
	return renewed ? write_text(cert_file, renewed, ret_why) : HV_OK;
}

/* ---- a host's certificate */

void pki_renewal_done(struct pki_renewal *r)
{
	free(steal_ptr(r->certificate));
	free(steal_ptr(r->ca_certificate));
}

static bool is_for(gnutls_x509_crt_t crt, const char *host)
{
	struct pki_facts facts;

	pki_crt_facts(crt, &facts);
	return gnutls_x509_crt_get_ca_status(crt, NULL) != 1 &&
	       (!host || strcmp(facts.subject, host) == 0);
}

enum hv_rc pki_renew_sign(const char *dir, const char *certificate, const char *host,
			  uint64_t now_s, struct pki_renewal *ret, char **ret_why)
{
	_cleanup_crt_ gnutls_x509_crt_t crt = pki_crt_of(certificate), ca = NULL;
	_cleanup_key_ gnutls_x509_privkey_t ca_key = NULL;
	_cleanup_datum_ gnutls_datum_t ca_pem = {0};
	_cleanup_free_ char *renewed = NULL;
	enum hv_rc rc = pki_ca_read(dir, &ca, &ca_key, ret_why);
	struct pki_wish w;

	if (rc != HV_OK)
		return rc;
	if (!crt || !pki_crt_signed(crt, ca) || !is_for(crt, host)) {
		*ret_why = hv_xasprintf("the CA in %s has not made it for this host", dir);
		return HV_REFUSED;
	}
	pki_wish_dates(&w, ca, PKI_HOST_DAYS, now_s);
	renewed = extend(crt, w.expires_s, ca, ca_key);
	if (!renewed || gnutls_x509_crt_export2(ca, GNUTLS_X509_FMT_PEM, &ca_pem) < 0) {
		*ret_why = hv_xasprintf("the CA in %s cannot sign: is ca-key.pem its key?", dir);
		return HV_FAILED;
	}
	*ret = (struct pki_renewal){steal_ptr(renewed), pki_text_of(&ca_pem)};
	return HV_OK;
}

/* The files of a certificate for one use. */
struct installed {
	char *cert_file, *ca_file;
	gnutls_datum_t cert_pem, ca_pem;
	gnutls_x509_crt_t crt, ca;
};

static void installed_done(struct installed *in)
{
	free(in->cert_file);
	free(in->ca_file);
	pki_datum_done(&in->cert_pem);
	pki_datum_done(&in->ca_pem);
	pki_crt_freep(&in->crt);
	pki_crt_freep(&in->ca);
}

/* False: the files are missing or the administrator's, and pki_fault() tells of their end. */
static bool read_ours(const char *root, const struct pki_use *use, struct installed *ret)
{
	_cleanup_free_ char *why = NULL;

	ret->cert_file = hv_xasprintf("%s%s", root, use->cert);
	ret->ca_file = hv_xasprintf("%s%s", root, use->ca);
	if (pki_file_read(ret->cert_file, &ret->cert_pem, &why) != HV_OK ||
	    pki_file_read(ret->ca_file, &ret->ca_pem, &why) != HV_OK)
		return false;
	ret->crt = pki_crt_of((char *)ret->cert_pem.data);
	ret->ca = pki_crt_of((char *)ret->ca_pem.data);
	return ret->crt && ret->ca && pki_crt_made_here(ret->crt) && is_our_ca(ret->ca) &&
	       pki_crt_signed(ret->crt, ret->ca);
}

/* Replaces the first certificate of a file. An administrator may have appended others. */
static enum hv_rc replace_first(const char *path, const gnutls_datum_t *former, const char *with,
				char **ret_why)
{
	const char *first = strstr((const char *)former->data, PEM_BEGIN);
	const char *rest = first ? strstr(first + 1, PEM_BEGIN) : NULL;
	_cleanup_free_ char *text = hv_xasprintf("%s%s", with, rest ? rest : "");

	return write_text(path, text, ret_why);
}

/* The CA's first: were it left behind, the host's certificate would not be due again in time. */
static enum hv_rc install(const struct installed *in, const struct pki_renewal *r, uint64_t now_s,
			  bool *ret_changed, char **ret_why)
{
	_cleanup_crt_ gnutls_x509_crt_t crt = pki_crt_of(r->certificate),
					ca = pki_crt_of(r->ca_certificate);
	enum hv_rc rc = HV_OK;

	if (!crt || !ca || !same_key(crt, in->crt) || !same_key(ca, in->ca) ||
	    !pki_crt_signed(ca, in->ca) || !pki_crt_signed(crt, in->ca)) {
		*ret_why = hv_xstrdup("its renewal has another key or CA");
		return HV_REFUSED;
	}
	if (end_of(crt) <= end_of(in->crt) || end_of(crt) <= now_s) {
		*ret_why = hv_xstrdup("its renewal ends too early: do the clocks differ?");
		return HV_REFUSED;
	}
	if (end_of(ca) > end_of(in->ca))
		rc = replace_first(in->ca_file, &in->ca_pem, r->ca_certificate, ret_why);
	if (rc == HV_OK)
		rc = replace_first(in->cert_file, &in->cert_pem, r->certificate, ret_why);
	*ret_changed = *ret_changed || rc == HV_OK;
	return rc;
}

enum hv_rc pki_renew_installed(const char *root, uint64_t now_s, pki_signer *sign, void *user,
			       struct pki_renewed *ret, char **ret_why)
{
	struct pki_uses uses;

	*ret = (struct pki_renewed){0};
	pki_uses_find(root, &uses);
	for (size_t i = 0; i < PKI_USES; i++) {
		_cleanup_(installed_done) struct installed in = {0};
		_cleanup_(pki_renewal_done) struct pki_renewal renewal = {0};
		_cleanup_free_ char *why = NULL, *when = NULL;
		enum hv_rc rc;

		if (!read_ours(root, &uses.at[i], &in) ||
		    !pki_crt_due(in.crt, PKI_HOST_DAYS, now_s))
			continue;
		rc = sign((char *)in.cert_pem.data, &renewal, &why, user);
		if (rc == HV_OK)
			rc = install(&in, &renewal, now_s, &ret->changed, &why);
		if (rc == HV_OK)
			continue;
		ret->ends_s = end_of(in.crt);
		when = pki_day(ret->ends_s);
		*ret_why = hv_xasprintf("%s is valid until %s: %s", in.cert_file, when, why);
		return rc;
	}
	return HV_OK;
}
