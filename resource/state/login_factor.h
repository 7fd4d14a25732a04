/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * login_factor.h - who needs a second factor, by the setting second_factor. PURE.
 *
 * A login has passed the second factor exactly if its user has one now, because each change of the
 * factor ends the user's logins. A grant or the setting ends the logins that then lack a required
 * factor. Each request asks again, too: cluster_access_token_of_client() finds no such login.
 */
#ifndef HV_RESOURCE_STATE_LOGIN_FACTOR_H
#define HV_RESOURCE_STATE_LOGIN_FACTOR_H

#include "proto/login.pb-c.h"
#include "proto/role.h"
#include "resource/state/api.h"

#define FACTOR_SETTING "second_factor"
#define SETUP_CODE_VALID_DEFAULT_S (3 * 86400)
#define SETUP_CODE_VALID_MAX_S (30 * 86400)
#define FACTOR_NO_ID_TEXT                                                                          \
	"the directory gives neither objectGUID nor entryUUID for %s, and a second factor is "     \
	"bound to that"
#define FACTOR_NO_ID_HINT "let the account that searches the directory read one of them"

/* NULL, or a static sentence. Secrets may be empty, as in a debug bundle's history. */
const char *factor_set_fault(const Hv__AccessFactorSet *set);

/* The directory's users whom the command may mean: by its id, or else by their latest names. */
size_t factor_set_entries(const struct api *api, const Hv__AccessFactorSet *set,
			  const struct login_user *ret[2]);

/* Where the second factor of the login's user is kept. NULL: nowhere, as for a token. */
const struct login_user *login_account(const struct api *api, const struct access_token *login);
bool login_has_factor(const struct api *api, const struct access_token *login);
/* Would the setting cover the login if it named this role? Never a token, or single sign-on. */
bool login_is_covered_by(const struct cluster *c, const struct access_token *login,
			 enum role least);
/* NO_ROLE: the setting is off. */
enum role factor_least_role(const struct cluster *c);
bool login_needs_factor(const struct cluster *c, const struct access_token *login);
/* It needs one and has none, so it must not be used. */
bool login_lacks_factor(const struct cluster *c, const struct access_token *login);

#endif
