/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/api.h"

#include "proto/role.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/login.h"
#include "resource/state/login_directory.h"
#include "resource/state/login_factor.h"
#include "resource/state/login_user.h"
#include "resource/state/state_fields.h"

#define DAY_MS 86400000ULL
#define SHORT_LIFE_MS (7 * DAY_MS)
#define WARNING_MAX_MS (14 * DAY_MS)

/* clang-format off */
#define OF struct access_token
static const struct field access_token_fields[] = {
	NAME(1, name),
	SIZED(2, hash, TEXT, .flags = FIELD_FILLED | FIELD_UNDUMPED),
	UPTO(3, role, ADMIN),
	NUMBER(4, guest_admin),
	NUMBER(5, created_ms),
	NUMBER(6, expires_ms),
	NAME(7, created_by),
	TEXT(8, user),
	TEXTS(9, groups, LOGIN_GROUPS_MAX),
	UPTO(15, source, SOURCE_LDAP),
	NUMBER(30, redfish_list),
	NUMBER(31, extended_ms),
	SIZED(32, former_hash, TEXT, .flags = FIELD_UNDUMPED),
	NUMBER(33, grace_ms),
	TEXT(2100, entry_id),
	TEXTS(2101, aliases, LOGIN_ALIASES_MAX),
};
TABLE(access_token, "an access token is damaged");
#undef OF

#define OF struct login_provider
static const struct field login_provider_fields[] = {
	TEXT(1, issuer),
	NAME(2, client_id),
	SECRET(3, client_secret),
	SIZED(4, ca, TEXT, .flags = FIELD_FILLED | FIELD_UNDUMPED),
	NAME(5, user_claim),
	NAME(6, groups_claim),
	NAME(7, scopes),
	NUMBER(8, valid_s),
	NAME(9, title),
	NUMBER(10, generation),
};
TABLE(login_provider, "the login provider is damaged");
#undef OF

#define OF struct login_user
static const struct field login_user_fields[] = {
	NAME(1, name),
	SECRET(2, password_hash),
	NAME(3, note),
	NUMBER(4, valid_s),
	NUMBER(5, disabled),
	NUMBER(6, second_factor),
	SECRET(7, totp_secret),
	SECRET(8, recovery_hashes),
	NUMBER(9, recovery_used),
	NUMBER(10, created_ms),
	NUMBER(11, login_ms),
	NUMBER(12, generation),
	NUMBER(13, code_step),
	NUMBER(14, wrong_codes),
	NUMBER(15, wrong_code_us),
	NUMBER(2100, by_setup_code),
	SECRET(2101, setup_hash),
	NUMBER(2102, setup_expires_ms),
};
TABLE(login_user, "a user is damaged");
#undef OF

#define OF struct login_directory
static const struct field login_directory_fields[] = {
	TEXT(1, base),
	TEXTS(2, urls, DIRECTORY_URLS_MAX),
	NAME(3, kind),
	SIZED(4, ca, TEXT, .flags = FIELD_FILLED | FIELD_UNDUMPED),
	NAME(5, group_base),
	NAME(6, bind_dn),
	SECRET(7, bind_password),
	NAME(8, user_attribute),
	NAME(9, user_filter),
	NUMBER(10, valid_s),
	NAME(11, title),
	NUMBER(12, generation),
	NUMBER(2100, primary_group),
	NUMBER(2101, timeout_s),
};
TABLE(login_directory, "the directory is damaged");
#undef OF

#define OF struct api
static const struct field api_fields[] = {
	NUMBER(1, enabled),
	UPTO(2, port, UINT16_MAX),
	TEXT(3, address),
	TEXTS(4, names, API_NAMES_MAX),
	TEXT(5, certificate_file),
	SIZED(6, key_file, TEXT, .flags = FIELD_PUBLIC),
	SIZED(7, ca_certificate, TEXT, .flags = FIELD_UNDUMPED),
	SIZED(8, ca_key, TEXT, .flags = FIELD_SECRET),
	NUMBER(9, holder),
	OWNED(10, tokens, access_token, ACCESS_TOKENS_MAX),
	SIZED(11, provider, RECORD, .record = &record_login_provider, .flags = FIELD_OPTIONAL),
	OWNED(12, logins, access_token, LOGINS_MAX, .flags = FIELD_HASHED | FIELD_UNDUMPED),
	NUMBER(13, logins_digest),
	OWNED(19, users, login_user, LOGIN_USERS_MAX, .flags = FIELD_HASHED | FIELD_UNDUMPED),
	NUMBER(20, users_digest),
	SIZED(21, directory, RECORD, .record = &record_login_directory, .flags = FIELD_OPTIONAL),
	TEXTS(34, proxies, API_PROXIES_MAX),
	OWNED(2100, entries, login_user, LOGIN_ENTRIES_MAX, .flags = FIELD_HASHED | FIELD_UNDUMPED),
};
static bool api_valid(const void *item)
{
	const struct api *api = item;

	for (size_t i = 0; i < api->n_logins; i++)
		if (!api->logins[i].user)
			return false;
	return true;
}
TABLE(api, "the API's settings are damaged", .valid = api_valid);
#undef OF
/* clang-format on */

const struct api *cluster_api(const struct cluster *c)
{
	return &c->api;
}

const struct access_token *cluster_access_token(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->api.n_tokens; i++)
		if (strcmp(c->api.tokens[i].name, name) == 0)
			return &c->api.tokens[i];
	return NULL;
}

const struct access_token *cluster_access_token_by_hash(const struct cluster *c, const char *hash)
{
	size_t at = login_place(&c->api, hash);

	if (at < c->api.n_logins && strcmp(c->api.logins[at].hash, hash) == 0)
		return &c->api.logins[at];
	for (size_t i = 0; i < c->api.n_tokens; i++)
		if (strcmp(c->api.tokens[i].hash, hash) == 0)
			return &c->api.tokens[i];
	return NULL;
}

bool access_token_expired(const struct access_token *token, uint64_t date_ms)
{
	return token->expires_ms && date_ms >= token->expires_ms;
}

const struct access_token *cluster_access_token_of_client(const struct cluster *c, const char *hash,
							  uint64_t date_ms)
{
	const struct access_token *token = cluster_access_token_by_hash(c, hash);

	for (size_t i = 0; !token && i < c->api.n_tokens; i++) {
		const struct access_token *t = &c->api.tokens[i];

		if (t->former_hash && date_ms < t->grace_ms && strcmp(t->former_hash, hash) == 0)
			token = t;
	}
	return token && login_lacks_factor(c, token) ? NULL : token;
}

uint64_t access_token_lifetime_ms(const struct access_token *token)
{
	uint64_t from_ms = token->extended_ms ? token->extended_ms : token->created_ms;

	return token->expires_ms > from_ms ? token->expires_ms - from_ms : 0;
}

bool access_token_is_short_lived(const struct access_token *token)
{
	return token->expires_ms && access_token_lifetime_ms(token) <= SHORT_LIFE_MS;
}

bool access_token_expiring(const struct access_token *token, uint64_t date_ms)
{
	uint64_t quarter_ms = access_token_lifetime_ms(token) / 4;

	return date_ms < token->expires_ms && !access_token_is_short_lived(token) &&
	       token->expires_ms - date_ms <=
		   (quarter_ms < WARNING_MAX_MS ? quarter_ms : WARNING_MAX_MS);
}
