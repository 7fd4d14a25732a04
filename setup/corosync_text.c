/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "setup/corosync_text.h"

#include <string.h>

#define BLANKS " \t\r\v\f"

/* Cuts blanks off both ends, in place. */
static char *trim(char *s)
{
	size_t len;

	s += strspn(s, BLANKS);
	len = strlen(s);
	while (len && strchr(BLANKS, s[len - 1]))
		s[--len] = '\0';
	return s;
}

enum line_kind line_split(char *line, char **ret_key, char **ret_value)
{
	char *text = trim(line), *at = NULL;
	enum line_kind kind = STRANGE;

	*ret_key = text;
	*ret_value = text;
	if (*text == '\0' || *text == '#')
		return NOTHING;
	if ((at = strchr(text, '{')))
		kind = OPENS;
	else if ((at = strchr(text, ':')))
		kind = SETS;
	else if (strcmp(text, "}") == 0)
		return CLOSES;
	if (at) {
		*at = '\0';
		*ret_key = trim(text);
		*ret_value = trim(at + 1);
	}
	return kind;
}

void writer_put(struct writer *w, const char *s, size_t len)
{
	if (w->len + len + 1 > w->cap) {
		w->cap = 2 * (w->len + len + 1);
		w->text = hv_xrealloc(w->text, w->cap, 1);
	}
	memcpy(w->text + w->len, s, len);
	w->len += len;
	w->text[w->len] = '\0';
}

void writer_printf(struct writer *w, const char *fmt, ...)
{
	_cleanup_free_ char *s = NULL;
	va_list ap;

	va_start(ap, fmt);
	s = hv_xvasprintf(fmt, ap);
	va_end(ap);
	writer_put(w, s, strlen(s));
}
