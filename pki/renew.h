/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * renew.h - gives certificates a later end when two thirds of their lifetime are over.
 *
 * Key, names and beginning stay. So the old and the new certificate of a CA verify the same
 * certificates, each host may renew by itself, and a wrong clock cannot make a certificate invalid.
 * Only what hvcluster has made is renewed. Texts are PEM, and the caller frees them.
 */
#ifndef HV_PKI_RENEW_H
#define HV_PKI_RENEW_H

#include "pki/pki.h"

#define PKI_RENEWAL_LATE_S (180 * 86400) /* from then on a failed renewal is worth a warning */

/* NULL: it is not due, not ours, or `key` is not its key. */
char *pki_renew_ca_text(const char *certificate, const char *key, uint64_t now_s);
/* The CA in a CA folder, if it is due. */
enum hv_rc pki_renew_ca(const char *dir, uint64_t now_s, char **ret_why);

struct pki_renewal {
	char *certificate, *ca_certificate;
};
void pki_renewal_done(struct pki_renewal *r);
/* With the CA in `dir`, which must have signed the certificate for `host`; NULL: for any host. */
enum hv_rc pki_renew_sign(const char *dir, const char *certificate, const char *host,
			  uint64_t now_s, struct pki_renewal *ret, char **ret_why);

typedef enum hv_rc pki_signer(const char *certificate, struct pki_renewal *ret, char **ret_why,
			      void *user);
struct pki_renewed {
	bool changed;	 /* a file was replaced, also if a later one failed */
	uint64_t ends_s; /* of the certificate that has failed */
};
/* The installed certificates below `root` that are due, and the CA's beside them. */
enum hv_rc pki_renew_installed(const char *root, uint64_t now_s, pki_signer *sign, void *user,
			       struct pki_renewed *ret, char **ret_why);

#endif
