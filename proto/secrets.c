/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/redact.h"

#include <string.h>

void secrets_add(struct secrets *s, const char *value)
{
	/* Stars are what a redaction leaves. */
	if (!s || strlen(value) < SECRET_LEAST || !value[strspn(value, "*")])
		return;
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->values[i], value) == 0)
			return;
	if (s->count == s->cap) {
		s->cap = s->cap ? 2 * s->cap : 16;
		s->values = hv_xrealloc(s->values, s->cap, sizeof(char *));
	}
	s->values[s->count++] = hv_xstrdup(value);
}

void secrets_done(struct secrets *s)
{
	for (size_t i = 0; i < s->count; i++) {
		explicit_bzero(s->values[i], strlen(s->values[i]));
		free(s->values[i]);
	}
	free(s->values);
	*s = (struct secrets){0};
}

const char *secrets_in(const struct secrets *s, const uint8_t *data, size_t len)
{
	for (size_t i = 0; i < s->count; i++)
		if (memmem(data, len, s->values[i], strlen(s->values[i])))
			return s->values[i];
	return NULL;
}

bool name_suggests_secret(const char *name)
{
	static const char *const marks[] = {"passw",	 "passphrase", "secret", "token",
					    "community", "priv_key",   "hmac"};

	for (size_t i = 0; i < ARRAY_SIZE(marks); i++)
		if (strstr(name, marks[i]))
			return !strstr(name, "script"); /* passwd_script names a file */
	return false;
}
