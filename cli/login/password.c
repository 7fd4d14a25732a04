/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/login/password.h"

#include "base/access_token.h"
#include "base/text.h"
#include "base/utf8.h"

#include <crypt.h>
#include <ctype.h>
#include <nettle/memops.h>
#include <sys/random.h>

#define METHOD "$y$" /* yescrypt */
#define COST 7	     /* 64 MiB, and about 0.1 s */

const char *password_fault(const char *password)
{
	size_t characters = 0;

	for (size_t i = 0, n; password[i]; i += n, characters++) {
		uint32_t c = 0;

		n = utf8_decode((const uint8_t *)password + i, &c);
		if (!n || unicode_is_control(c))
			return "a password is one line of text, without control characters";
	}
	return characters < PASSWORD_LEAST || strlen(password) > PASSWORD_MAX
		   ? "a password has at least 8 characters, and at most 256 bytes"
		   : NULL;
}

static char *hash_by(const char *password, const char *setting)
{
	_cleanup_free_ struct crypt_data *work = hv_xcalloc(1, sizeof(*work));
	const char *hash = crypt_rn(password, setting, work, sizeof(*work));

	return hash ? hv_xstrdup(hash) : NULL;
}

char *password_hash_with(const char *password, const char *method, unsigned long cost)
{
	char salt[CRYPT_GENSALT_OUTPUT_SIZE];

	return crypt_gensalt_rn(method, cost, NULL, 0, salt, sizeof(salt)) ? hash_by(password, salt)
									   : NULL;
}

char *password_hash(const char *password)
{
	return password_hash_with(password, METHOD, COST);
}

bool password_matches(const char *password, const char *hash)
{
	_cleanup_free_ char *got = *hash ? hash_by(password, hash) : password_hash(password);

	return *password && got && strlen(got) == strlen(hash) &&
	       memeql_sec(got, hash, strlen(hash));
}

char *random_base32(size_t count)
{
	char *text = hv_xcalloc(1, count + 1);
	ssize_t got = getrandom(text, count, 0);

	hv_assert(got == (ssize_t)count);
	for (size_t i = 0; i < count; i++)
		text[i] = BASE32_DIGITS[(unsigned char)text[i] % 32];
	return text;
}

char *password_random(void)
{
	_cleanup_free_ char *digits = random_base32(16);

	for (char *at = digits; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	return hv_xasprintf("%.4s-%.4s-%.4s-%.4s", digits, digits + 4, digits + 8, digits + 12);
}

char *code_plain(const char *code)
{
	char *text = hv_xstrdup(code), *to = text;

	for (; *code; code++)
		if (*code != ' ' && *code != '-')
			*to++ = (char)tolower((unsigned char)*code);
	*to = '\0';
	return text;
}

char *random_code_hash(const char *code)
{
	_cleanup_free_ char *given = code_plain(code);

	return access_token_hash(given);
}
