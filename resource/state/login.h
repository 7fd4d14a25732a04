/* SPDX-License-Identifier: GPL-2.0-or-later */
/* login.h - finds logins, spells their users, and judges the provider's settings (api.h). PURE. */
#ifndef HV_RESOURCE_STATE_LOGIN_H
#define HV_RESOURCE_STATE_LOGIN_H

#include "proto/login.pb-c.h"
#include "resource/state/api.h"

#define LOGINS_MAX 4096
#define LOGINS_PER_USER 16 /* a further one ends the oldest */
#define LOGIN_ID_LEN 16	   /* a login's name is the beginning of its hash */
#define LOGIN_VALID_MAX_S (7 * 86400)
#define LOGIN_CA_MAX 16384
#define LOGIN_VALID_DEFAULT_S (8 * 3600)
#define LOGIN_VALID_FAULT "a login lasts between 1 second and 7 days"
#define LOGIN_CA_FAULT "the CA's file has up to 16 KiB of certificates in PEM, and no key"

/* "provider", "local" or "ldap" */
const char *login_source_name(enum login_source source);
/* As a grant spells them, so that namesakes of two sources differ. The caller frees. */
char *login_user_who(enum login_source source, const char *user);
char *login_group_who(enum login_source source, const char *group);
/* The reverse. `name` points into `who`; NULL: that is no user or group. */
struct login_who {
	const char *name;
	enum login_source source;
	bool is_group;
};
struct login_who login_who_read(const char *who);

/* The place of the first login whose hash is not before `hash`. */
size_t login_place(const struct api *api, const char *hash);
/* It may have expired. NULL: the user has none. */
const struct access_token *login_latest(const struct api *api, enum login_source source,
					const char *user);

/* The login that the command would add, as far as its rights depend on it. Points into `cmd`. */
struct access_token login_draft(enum login_source source, const Hv__AccessLoginAdd *cmd);

/* Of a user or a group: one line of UTF-8, of at most GRANTEE_MAX bytes. */
bool login_name_valid(const char *name);
/* https, printable ASCII, and without a password or a fragment. */
bool login_url_valid(const char *url);
/* It may be empty. */
bool login_ca_valid(const char *ca);
/* NULL, or a static sentence. The secret may be empty, as in a debug bundle's history. */
const char *login_provider_fault(const Hv__LoginProvider *p);

#endif
