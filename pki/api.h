/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * api.h - the certificates of the remote API, as PEM texts that the caller frees.
 *
 * The API has a CA of its own, because libvirtd lets in any certificate of the hosts' CA, and the
 * API's daemon must not hold such a key. A *bundle* is a server's certificates, then its key.
 */
#ifndef HV_PKI_API_H
#define HV_PKI_API_H

#include "pki/pki.h"

#define PKI_SERVER_DAYS 365 /* browsers refuse more than 398 */

struct pki_pair {
	char *certificate, *key;
};
/* Wipes the key. */
void pki_pair_done(struct pki_pair *p);

enum hv_rc pki_api_make_ca(const char *cluster, uint64_t now_s, struct pki_pair *ret,
			   char **ret_why);

struct pki_server {
	const char *ca_certificate, *ca_key;
	char *const *names; /* the first is the subject; none is there twice */
	size_t n_names;
};
enum hv_rc pki_api_make_bundle(const struct pki_server *s, uint64_t now_s, char **ret,
			       char **ret_why);
/* Has this CA signed it for exactly these names, and is it in the first two thirds of its life? */
bool pki_api_bundle_fits(const struct pki_server *s, const char *bundle, uint64_t now_s);
/* The administrator's files, if they belong together and are valid now. */
enum hv_rc pki_api_read_bundle(const char *certificate_file, const char *key_file, uint64_t now_s,
			       char **ret, char **ret_why);

/* These look at the first certificate of a text. */

/* `name` may be NULL. Dates do not count. */
bool pki_text_signed(const char *text, const char *ca_certificate, const char *name);
bool pki_text_same(const char *a, const char *b);
/* False: there is no certificate. */
bool pki_text_facts(const char *text, struct pki_facts *ret);
/* SHA-256, as browsers and openssl show it; NULL: there is no certificate. */
char *pki_text_fingerprint(const char *text);

#endif
