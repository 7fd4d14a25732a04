/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/login/totp.h"

#include "api/login/flow.h"
#include "cli/login/password.h"
#include "resource/state/login_user.h"

#include <nettle/hmac.h>
#include <nettle/memops.h>

#define KEY_BYTES (TOTP_SECRET_LEN * 5 / 8)
#define DIGITS 6

bool totp_secret_valid(const char *secret)
{
	return strlen(secret) == TOTP_SECRET_LEN && !secret[strspn(secret, BASE32_DIGITS)];
}

static void decode(const char *secret, uint8_t key[KEY_BYTES])
{
	static const char digits[] = BASE32_DIGITS;
	unsigned bits = 0, held = 0;

	for (; *secret; secret++) {
		held = (held & 0xff) << 5 | (unsigned)(strchr(digits, *secret) - digits);
		bits += 5;
		if (bits >= 8) {
			bits -= 8;
			*key++ = (uint8_t)(held >> bits);
		}
	}
}

/* RFC 4226, 5.3 */
static char *code_at(const uint8_t key[KEY_BYTES], uint64_t step)
{
	uint8_t counter[8], mac[SHA1_DIGEST_SIZE];
	struct hmac_sha1_ctx hmac;
	uint32_t number = 0;

	for (size_t i = 0; i < sizeof(counter); i++)
		counter[i] = (uint8_t)(step >> (56 - 8 * i));
	hmac_sha1_set_key(&hmac, KEY_BYTES, key);
	hmac_sha1_update(&hmac, sizeof(counter), counter);
	hmac_sha1_digest(&hmac, sizeof(mac), mac);
	for (size_t i = 0; i < 4; i++)
		number = number << 8 | mac[(mac[sizeof(mac) - 1] & 15U) + i];
	return hv_xasprintf("%06u", (number & 0x7fffffff) % 1000000);
}

uint64_t totp_step_of(const char *secret, const char *code, uint64_t date_ms)
{
	_cleanup_free_ char *given = code_plain(code);
	uint64_t now = date_ms / TOTP_STEP_MS, found = 0;
	uint8_t key[KEY_BYTES] = {0};

	if (!now || !totp_secret_valid(secret) || strlen(given) != DIGITS)
		return 0;
	decode(secret, key);
	for (uint64_t step = now - 1; step <= now + 1; step++) {
		_cleanup_free_ char *right = code_at(key, step);

		if (memeql_sec(right, given, DIGITS))
			found = step;
	}
	return found;
}

char *totp_uri(const char *secret, const char *user, const char *site)
{
	_cleanup_free_ char *label =
	    hv_xasprintf("%s@%.*s", user, (int)strcspn(site, *site == '[' ? "" : ":"), site);
	struct buffer uri = {0};

	buffer_printf(&uri, "otpauth://totp/hvcluster:");
	login_add_escaped(&uri, label);
	buffer_printf(&uri, "?secret=%s&issuer=hvcluster", secret);
	return buffer_take(&uri);
}

unsigned recovery_number_of(const char *hashes, const char *code)
{
	_cleanup_free_ char *hash = random_code_hash(code);

	for (size_t i = 0; i < strlen(hashes) / ACCESS_HASH_LEN; i++)
		if (memeql_sec(hashes + i * ACCESS_HASH_LEN, hash, ACCESS_HASH_LEN))
			return (unsigned)i + 1;
	return 0;
}
