/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/refusal_text.h"

#include "base/text.h"
#include "base/utf8.h"

#define SAID_MAX 2048
#define PART 8
#define LAST_PART_LEAST 4
#define BLANKS " \t\r\n"

static void mark(const char *said, bool *secret, const char *part, size_t len)
{
	for (size_t at = 0, end = strlen(said); at + len <= end; at++)
		if (memcmp(said + at, part, len) == 0)
			memset(secret + at, 1, len);
}

static void mark_line(const char *said, bool *secret, const char *line, size_t len)
{
	size_t part = len < PART ? len : PART, last = len;

	for (size_t i = 0; part && i + part <= len; i++)
		mark(said, secret, line + i, part);
	while (last && !strchr("/=: ", line[last - 1]))
		last--;
	if (len - last >= LAST_PART_LEAST)
		mark(said, secret, line + last, len - last);
}

char *refusal_text(const char *said, const char *secrets, size_t max)
{
	_cleanup_free_ char *text = hv_xstrndup(said, utf8_fit(said, SAID_MAX));
	_cleanup_buffer_ struct buffer line = {0};
	bool secret[SAID_MAX] = {0}, is_cut = said[strlen(text)] != '\0';

	for (size_t len; secrets && *secrets; secrets += len + (secrets[len] != '\0')) {
		len = strcspn(secrets, "\n");
		mark_line(text, secret, secrets, len);
	}
	for (size_t at = strspn(text, BLANKS); text[at]; at += strspn(text + at, BLANKS)) {
		size_t len = strcspn(text + at, BLANKS);

		/* A word that was cut may end in the beginning of a secret. */
		if (memchr(secret + at, 1, len) || (is_cut && !text[at + len]))
			buffer_join(&line, " ", "***");
		else
			buffer_join(&line, " ", "%.*s", (int)len, text + at);
		at += len;
	}
	return utf8_line(line.len ? line.data : "", max);
}
