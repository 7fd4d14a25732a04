/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/login/ad_account.h"

#include "base/clock.h"
#include "proto/message.h"

#include <stdlib.h>
#include <string.h>

/* Bits of userAccountControl, and of msDS-User-Account-Control-Computed */
#define FLAG_DISABLED 0x2
#define FLAG_LOCKED 0x10
#define FLAG_SMART_CARD 0x40000
#define FLAG_PASSWORD_EXPIRED 0x800000

#define SECONDS_1601_TO_1970 11644473600LL
#define TICKS_A_SECOND 10000000

unsigned ad_cause_in(const char *message)
{
	const char *data = strstr(message, ", data ");

	return data ? (unsigned)strtoul(data + strlen(", data "), NULL, 16) : 0;
}

const char *ad_cause_text(unsigned cause)
{
	static const struct {
		unsigned cause;
		const char *text;
	} rows[] = {
	    {0x525, "there is no such account"},
	    {0x52e, "the name or the password is wrong"},
	    {0x52f, "an account restriction, such as membership in Protected Users"},
	    {0x530, "the account may not log on at this hour"},
	    {0x531, "the account may log on only at certain computers"},
	    {AD_PASSWORD_EXPIRED, "the password has expired"},
	    {0x533, "the account is disabled"},
	    {0x569, "the account may not log on to the controller over the network"},
	    {0x701, "the account has expired"},
	    {AD_PASSWORD_MUST_CHANGE, "the password must be changed"},
	    {0x775, "the account is locked out"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (rows[i].cause == cause)
			return rows[i].text;
	return NULL;
}

/* NULL: the entry has none. */
static char *text_in(LDAP *ld, LDAPMessage *entry, const char *attribute)
{
	struct berval **values = ldap_get_values_len(ld, entry, attribute);
	char *text = values && *values && (*values)->bv_len
			 ? hv_xstrndup((*values)->bv_val, (*values)->bv_len)
			 : NULL;

	ldap_value_free_len(values);
	return text;
}

/* 0: the entry has none. */
static int64_t number_in(LDAP *ld, LDAPMessage *entry, const char *attribute)
{
	_cleanup_free_ char *text = text_in(ld, entry, attribute);
	int64_t number;

	return text && hv_parse_number(text, INT32_MIN, INT64_MAX, &number) ? number : 0;
}

/* The group's name is translated, but its SID is always S-1-5-21-x-y-z-525. */
static bool is_protected_user(LDAP *ld, LDAPMessage *entry)
{
	static const uint8_t head[] = {1, 5, 0, 0, 0, 0, 0, 5, 21, 0, 0, 0},
			     tail[] = {525 & 0xff, 525 >> 8, 0, 0};
	const size_t tail_at = sizeof(head) + 3 * sizeof(uint32_t);
	struct berval **sids = ldap_get_values_len(ld, entry, "tokenGroups");
	bool found = false;

	for (size_t i = 0; sids && sids[i] && !found; i++)
		found = sids[i]->bv_len == tail_at + sizeof(tail) &&
			memcmp(sids[i]->bv_val, head, sizeof(head)) == 0 &&
			memcmp(sids[i]->bv_val + tail_at, tail, sizeof(tail)) == 0;
	ldap_value_free_len(sids);
	return found;
}

void ad_add_account_states(LDAP *ld, LDAPMessage *entry, Hv__LoginResult *result)
{
	_cleanup_free_ char *computers = text_in(ld, entry, "userWorkstations");
	int64_t stored = number_in(ld, entry, "userAccountControl");
	int64_t computed = number_in(ld, entry, "msDS-User-Account-Control-Computed");
	int64_t expires = number_in(ld, entry, "accountExpires"); /* 0 and INT64_MAX: never */
	int64_t now_s = (int64_t)(wall_ms() / 1000) + SECONDS_1601_TO_1970;
	const struct {
		bool holds;
		const char *code, *text;
	} rows[] = {
	    {stored & FLAG_DISABLED, "disabled", "the account is disabled"},
	    {computed & FLAG_LOCKED, "locked", "the account is locked out after wrong passwords"},
	    {expires > 0 && expires / TICKS_A_SECOND <= now_s, "expired",
	     "the account has expired"},
	    {computed & FLAG_PASSWORD_EXPIRED, "password-expired",
	     "the password has expired, or must be changed"},
	    {stored & FLAG_SMART_CARD, "smart-card", "the account needs a smart card"},
	    {is_protected_user(ld, entry), "protected",
	     "the account is in Protected Users, whose members cannot log in through LDAP"},
	    {computers != NULL, "workstations",
	     "the account may log on only at certain computers, which may exclude LDAP"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		Hv__ApiPair *state;

		if (!rows[i].holds)
			continue;
		state = MESSAGE_NEW(api_pair);
		message_set(&state->name, rows[i].code);
		message_set(&state->value, rows[i].text);
		MESSAGE_APPEND(result, account_states, state);
	}
}
