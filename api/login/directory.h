/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * directory.h - asks Active Directory or another LDAP server about a user.
 *
 * The directory's account searches for the one entry with the name, a bind as that entry checks the
 * password, and the account then collects the groups, and the groups of those.
 */
#ifndef HV_API_LOGIN_DIRECTORY_H
#define HV_API_LOGIN_DIRECTORY_H

#include "proto/api.pb-c.h"

/* Tries all servers, and refuses if none works. The result's warning names the others. */
void directory_check(const Hv__LoginDirectory *d, Hv__LoginResult *result);
/*
 * Sets the result's user, aliases, entry_id and groups, as the first server that works spells them. `password` NULL:
 * an administrator looks the user up, and also gets account_states. Otherwise the text of a refusal
 * is for a stranger, and the result's reason has what only administrators may know.
 *
 * An entry has many spellings, but the brake must know it by one. Unless that is `counted_name`, the
 * password is not tried, and the result has only name_to_count.
 */
void directory_ask(const Hv__LoginDirectory *d, const char *user, const char *password,
		   const char *counted_name, Hv__LoginResult *result);
/* Sets the result's primary_group if the group is some user's primary group. Best effort. */
void directory_ask_primary(const Hv__LoginDirectory *d, const char *group, Hv__LoginResult *result);

#endif
