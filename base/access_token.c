/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/access_token.h"

#include "base/sha256.h"
#include "base/text.h"
#include "proto/api.h"

#include <sys/random.h>

char *access_token_new(void)
{
	uint8_t bytes[(API_TOKEN_LEN - (sizeof(API_TOKEN_PREFIX) - 1)) / 2];
	ssize_t got = getrandom(bytes, sizeof(bytes), 0);
	_cleanup_free_ char *digits = NULL;

	hv_assert(got == (ssize_t)sizeof(bytes));
	digits = hex_of(bytes, sizeof(bytes));
	return hv_xasprintf(API_TOKEN_PREFIX "%s", digits);
}

char *access_token_hash(const char *token)
{
	uint8_t digest[SHA256_DIGEST_SIZE];

	sha256_of(token, strlen(token), digest);
	return hex_of(digest, sizeof(digest));
}
