/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * api.h - the remote API's settings, the access tokens, and the logins with their sources.
 *
 * PURE. The state has only a token's hash. Tokens expire by the cluster's date (calendar.h).
 */
#ifndef HV_RESOURCE_STATE_API_H
#define HV_RESOURCE_STATE_API_H

#include "base/base.h"
#include "proto/ids.h"

#define ACCESS_TOKENS_MAX 256 /* each step hashes them all */
#define ACCESS_HASH_LEN 64    /* SHA-256 in hexadecimal */
#define API_NAMES_MAX 8
#define API_PROXIES_MAX 16
#define LOGIN_GROUPS_MAX 256
#define LOGIN_ALIASES_MAX 7

/* Who has vouched for a login's user and groups. */
enum login_source { SOURCE_PROVIDER, SOURCE_LOCAL, SOURCE_LDAP };

struct access_token {
	char *name, *hash;
	uint32_t role; /* enum role */
	bool guest_admin;
	uint64_t created_ms, expires_ms; /* dates; 0: it never expires */
	char *created_by;
	char *user; /* of a login; NULL: an administrator has made the token */
	char **groups;
	size_t n_groups;
	uint32_t source; /* enum login_source */
	bool redfish_list;
	uint64_t extended_ms; /* when expires_ms was last set; 0: at created_ms */
	char *former_hash;    /* before a rotation; NULL: none */
	uint64_t grace_ms;    /* the date until which that counts */
	/* Of a login from the directory: */
	char *entry_id; /* objectGUID or entryUUID; NULL: not known */
	char **aliases; /* the user's other names, whose grants count too */
	size_t n_aliases;
};

/* As LoginProvider (proto/login.proto). */
struct login_provider {
	char *issuer; /* NULL: there is none */
	char *client_id, *client_secret, *ca;
	char *user_claim, *groups_claim, *scopes;
	uint32_t valid_s;
	char *title;
	uint64_t generation; /* the log's index when issuer, client or claims were last changed */
};

/*
 * As LoginUser. No decision reads a secret, because a debug bundle has none. A user of the directory
 * has one only for a second factor or a setup code: `name` is then the entry's id, and `note` its name.
 */
struct login_user {
	char *name, *password_hash, *note;
	uint32_t valid_s;
	bool disabled, second_factor;
	char *totp_secret, *recovery_hashes;
	uint32_t recovery_used;
	uint64_t created_ms, login_ms; /* dates */
	uint64_t generation;	/* the log's index when password or second factor last changed */
	uint64_t code_step;	/* codes up to this period of TOTP are used up */
	uint32_t wrong_codes;	/* in a row */
	uint64_t wrong_code_us; /* cluster time of the latest */
	bool by_setup_code;
	char *setup_hash;
	uint64_t setup_expires_ms; /* a date; 0: there is no setup code */
};

/* As LoginDirectory. */
struct login_directory {
	char *base; /* NULL: there is none */
	char **urls;
	size_t n_urls;
	char *kind, *ca, *group_base, *bind_dn, *bind_password, *user_attribute, *user_filter;
	uint32_t valid_s;
	char *title;
	uint64_t generation; /* the log's index when the meaning of names last changed */
	bool primary_group;
	uint32_t timeout_s;
};

/* The first members are those of ApiSettings (proto/access.proto). */
struct api {
	bool enabled;
	uint32_t port;
	char *address;
	char **names;
	size_t n_names;
	char *certificate_file, *key_file;
	char *ca_certificate, *ca_key;
	char **proxies;
	size_t n_proxies;
	hv_node_id holder;	     /* of the address; 0: none */
	struct access_token *tokens; /* ascending name */
	size_t n_tokens;
	struct login_provider provider;
	struct access_token *logins; /* ascending hash */
	size_t n_logins;
	uint64_t
	    logins_digest; /* the sum of their record_hash(), so that no step hashes them all */
	struct login_user *users; /* ascending name */
	size_t n_users;
	struct login_user *entries; /* users of the directory; ascending name */
	size_t n_entries;
	uint64_t users_digest; /* likewise, of both lists */
	struct login_directory directory;
};

struct cluster;
const struct api *cluster_api(const struct cluster *c);
const struct access_token *cluster_access_token(const struct cluster *c, const char *name);
/* Also finds a login. */
const struct access_token *cluster_access_token_by_hash(const struct cluster *c, const char *hash);
bool access_token_expired(const struct access_token *token, uint64_t date_ms);
/*
 * For a client's secret, which may be the former one of a rotated token. The token may have expired.
 * It does not find a login that lacks a required second factor (login_factor.h).
 */
const struct access_token *cluster_access_token_of_client(const struct cluster *c, const char *hash,
							  uint64_t date_ms);
/* The time that it was last given; 0: it never expires. */
uint64_t access_token_lifetime_ms(const struct access_token *token);
/* A token of a few days or less is meant to expire, so nobody is warned of that beforehand. */
bool access_token_is_short_lived(const struct access_token *token);
/* It is not short-lived, and is in the last quarter of its lifetime, at most its last 14 days. */
bool access_token_expiring(const struct access_token *token, uint64_t date_ms);

#endif
