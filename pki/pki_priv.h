/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of this folder share: GnuTLS objects that free themselves, certificates in the
 * making. */
#ifndef HV_PKI_PKI_PRIV_H
#define HV_PKI_PKI_PRIV_H

#include "pki/files.h"
#include "pki/pki.h"

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

static inline void pki_crt_freep(gnutls_x509_crt_t *crt)
{
	if (*crt)
		gnutls_x509_crt_deinit(*crt);
}
#define _cleanup_crt_ _cleanup_(pki_crt_freep)

static inline void pki_key_freep(gnutls_x509_privkey_t *key)
{
	if (*key)
		gnutls_x509_privkey_deinit(*key);
}
#define _cleanup_key_ _cleanup_(pki_key_freep)

#define PKI_RSA_BITS 3072
#define PKI_EARLIER_S 86400	  /* a certificate begins so much earlier: clocks differ */
#define PKI_CA_TITLE "hvcluster " /* begins the name of a CA */

/* ---- make.c */

/* What a certificate is to say. */
struct pki_wish {
	const char *name;
	const char *const *names;
	size_t n_names;
	bool is_ca;
	bool for_api; /* an ECDSA key, and no use as a client */
	uint64_t begins_s, expires_s;
};
/* Into a certificate that has its key. Results are GnuTLS's. */
int pki_crt_fill(gnutls_x509_crt_t crt, const struct pki_wish *w);
/* Of that, only the subject and the dates. */
int pki_crt_name(gnutls_x509_crt_t crt, const struct pki_wish *w);
/* Gives it a new serial number and the CA's key identifier, signs it, and writes it as PEM. */
int pki_crt_sign(gnutls_x509_crt_t crt, gnutls_x509_crt_t ca, gnutls_x509_privkey_t ca_key,
		 gnutls_datum_t *ret);
/* A new key, and its certificate, signed by `ca`, or by itself if that is NULL. */
int pki_make(const struct pki_wish *w, gnutls_x509_crt_t ca, gnutls_x509_privkey_t ca_key,
	     gnutls_datum_t *ret_crt, gnutls_datum_t *ret_key);
/* Has it the form of serial number and subject that pki_make() gives? */
bool pki_crt_made_here(gnutls_x509_crt_t crt);
enum hv_rc pki_ca_read(const char *dir, gnutls_x509_crt_t *ret_ca, gnutls_x509_privkey_t *ret_key,
		       char **ret_why);
/* When a host's certificate begins and ends. */
void pki_wish_dates(struct pki_wish *w, gnutls_x509_crt_t ca, unsigned days, uint64_t now_s);
enum hv_rc pki_failed(int r, const char *what, char **ret_why);

/* ---- look.c */

enum hv_rc pki_crt_read(const char *path, gnutls_x509_crt_t *ret, char **ret_why);
enum hv_rc pki_key_read(const char *path, gnutls_x509_privkey_t *ret, char **ret_why);
/* The first one in a PEM text; NULL: none. */
gnutls_x509_crt_t pki_crt_of(const char *text);
gnutls_x509_privkey_t pki_key_of(const char *text);
/* The caller frees. */
char *pki_text_of(const gnutls_datum_t *d);
void pki_crt_facts(gnutls_x509_crt_t crt, struct pki_facts *ret);
/* Dates do not count. */
bool pki_crt_signed(gnutls_x509_crt_t crt, gnutls_x509_crt_t ca);
enum hv_rc pki_check_dates(const char *path, gnutls_x509_crt_t crt, uint64_t now_s, char **ret_why);
enum hv_rc pki_check_key(const char *cert_file, gnutls_x509_crt_t crt, const char *key_file,
			 char **ret_why);

/* ---- renew.c */

/* Are two thirds of its lifetime over? `days`: the lifetime of a new one. */
bool pki_crt_due(gnutls_x509_crt_t crt, unsigned days, uint64_t now_s);

#endif
