/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ad_account.h - what Active Directory says about an account: in a refused bind, and in its entry. */
#ifndef HV_API_LOGIN_AD_ACCOUNT_H
#define HV_API_LOGIN_AD_ACCOUNT_H

#include "base/base.h"
#include "proto/api.pb-c.h"

#include <ldap.h>

/* A *cause* is the Windows error code in a bind's diagnostic message: "..., data 52e, v4563". */
#define AD_PASSWORD_EXPIRED 0x532
#define AD_PASSWORD_MUST_CHANGE 0x773
/* 0: the message has none. */
unsigned ad_cause_in(const char *message);
/* NULL: it is not known. */
const char *ad_cause_text(unsigned cause);

/* The controller computes the first two only in a search for one entry. */
#define AD_ACCOUNT_ATTRIBUTES                                                                      \
	"tokenGroups", "msDS-User-Account-Control-Computed", "userAccountControl",                 \
	    "accountExpires", "userWorkstations"
/* Fills the result's account_states from a user's entry with these attributes. */
void ad_add_account_states(LDAP *ld, LDAPMessage *entry, Hv__LoginResult *result);

#endif
