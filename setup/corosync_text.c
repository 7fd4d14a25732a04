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

bool cursor_advance(struct cursor *c)
{
	free(steal_ptr(c->copy));
	c->line += c->len;
	if (!*c->line)
		return false;
	c->depth -= c->kind == CLOSES && c->depth;
	c->in_quorum = c->in_quorum && c->depth >= 1;
	c->in_device = c->in_device && c->depth >= 2;
	c->in_net = c->in_net && c->depth >= 3;
	c->in_totem = c->in_totem && c->depth >= 1;
	c->in_interface = c->in_interface && c->depth >= 2;
	c->len = strcspn(c->line, "\n");
	c->copy = hv_xstrndup(c->line, c->len);
	c->len += c->line[c->len] == '\n';
	c->kind = line_split(c->copy, &c->key, &c->value);
	if (c->kind != OPENS)
		return true;
	c->depth++;
	if (c->depth == 1) {
		c->in_quorum = strcmp(c->key, "quorum") == 0;
		c->in_totem = strcmp(c->key, "totem") == 0;
	} else if (c->depth == 2) {
		c->in_device = c->in_quorum && strcmp(c->key, "device") == 0;
		c->in_interface = c->in_totem && strcmp(c->key, "interface") == 0;
	} else if (c->depth == 3) {
		c->in_net = c->in_device && strcmp(c->key, "net") == 0;
	}
	return true;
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
