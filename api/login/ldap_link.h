/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ldap_link.h - one connection to a directory's server, never without TLS. It follows no referral. */
#ifndef HV_API_LOGIN_LDAP_LINK_H
#define HV_API_LOGIN_LDAP_LINK_H

#include "base/base.h"

#include <ldap.h>

struct ldap_link {
	LDAP *ld;
	unsigned step_s; /* the time limit for the connection, for TLS, and for each request */
	/* After a failure: */
	char *why;	   /* what follows the server's URL in a sentence */
	char *tls_reason;  /* the TLS library's words, which strangers do not get; may be NULL */
	unsigned ad_cause; /* Active Directory's code for a refused bind (ad_account.h); 0: none */
};

/*
 * Checks the certificate against `ca` (PEM; "": the host's CAs), and its name against the URL. Each
 * certificate in `ca` is trusted, also one that is no root.
 */
bool link_open(struct ldap_link *l, const char *url, const char *ca, unsigned step_s);
void link_done(struct ldap_link *l);
/* These return LDAP's result code. A bind without a password is refused: it would be anonymous. */
int link_bind(struct ldap_link *l, const char *dn, const char *password);
#define ATTRIBUTES(...) ((const char *const[]){__VA_ARGS__, NULL})
/* The caller frees *ret with ldap_msgfree(), also after a failure. */
int link_search(struct ldap_link *l, const char *base, int scope, const char *filter,
		const char *const *attributes, int most, LDAPMessage **ret);

#endif
