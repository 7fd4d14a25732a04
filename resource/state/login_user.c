/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/login_user.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/state/login.h"

#define PASSWORD_HASH_MAX 383 /* of libcrypt */
#define SMALL_NAME "abcdefghijklmnopqrstuvwxyz0123456789._-"

size_t login_user_place(const struct login_user *users, size_t count, const char *name)
{
	size_t low = 0, high = count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (strcmp(users[middle].name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static const struct login_user *find(const struct login_user *users, size_t count, const char *name)
{
	size_t at = login_user_place(users, count, name);

	return at < count && strcmp(users[at].name, name) == 0 ? &users[at] : NULL;
}

const struct login_user *login_user_find(const struct api *api, const char *name)
{
	return find(api->users, api->n_users, name);
}

const struct login_user *login_entry_find(const struct api *api, const char *id)
{
	return id ? find(api->entries, api->n_entries, id) : NULL;
}

unsigned login_user_recovery_codes(const struct login_user *u)
{
	unsigned left = 0;

	for (unsigned i = 0; u->second_factor && i < RECOVERY_CODES; i++)
		left += !(u->recovery_used & 1U << i);
	return left;
}

Hv__LoginUser *login_user_message(const struct login_user *u)
{
	Hv__LoginUser *m = MESSAGE_NEW(login_user);

	m->password_hash = hv_xstrdup(u->password_hash);
	m->note = hv_xstrdup(u->note);
	m->valid_s = u->valid_s;
	m->disabled = u->disabled;
	m->second_factor = u->second_factor;
	m->totp_secret = hv_xstrdup(u->totp_secret);
	m->recovery_hashes = hv_xstrdup(u->recovery_hashes);
	m->recovery_used = u->recovery_used;
	m->created_wall_ms = u->created_ms;
	m->by_setup_code = u->by_setup_code;
	return m;
}

bool login_user_name_valid(const char *name)
{
	return hv_name_valid(name) && !name[strspn(name, SMALL_NAME)];
}

const char *login_user_fault(const Hv__LoginUser *u)
{
	if (!u || strlen(u->password_hash) > PASSWORD_HASH_MAX ||
	    strlen(u->totp_secret) > TOTP_SECRET_LEN ||
	    strlen(u->recovery_hashes) > (size_t)RECOVERY_CODES * ACCESS_HASH_LEN)
		return "the user's password or second factor is malformed";
	if (*u->note && !login_name_valid(u->note))
		return "the note is one line of at most 255 bytes";
	return u->valid_s > LOGIN_VALID_MAX_S ? LOGIN_VALID_FAULT : NULL;
}
