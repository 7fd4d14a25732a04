/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/apply/yaml_write.h"

#include "base/text.h"
#include "base/utf8.h"

#include <ctype.h>
#include <strings.h>

#define INDENT 2
#define SHORT_LIST 60 /* bytes of a list that stays on its key's line */
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static bool needs_escape(uint32_t c)
{
	return unicode_is_control(c) || unicode_rearranges(c) || c == 0x2028 || c == 0x2029 ||
	       c == 0xfeff || c == 0xfffe || c == 0xffff;
}

static bool is_size(const char *text)
{
	size_t digits = strspn(text, DIGITS);

	return digits && strspn(text + digits, "KMGTP") == 1 && !text[digits + 1];
}

/* Whatever else begins with a digit may be read as a number, a time or a date. */
static bool may_be_plain(const char *text, bool in_brackets)
{
	static const char *const special[] = {"y",   "n",    "yes",   "no",  "on",
					      "off", "true", "false", "null"};

	for (size_t i = 0; i < ARRAY_SIZE(special); i++)
		if (strcasecmp(text, special[i]) == 0)
			return false;
	if (text[strspn(text, LETTERS DIGITS "_./@+=-:")] || text_ends(text, ":") ||
	    (in_brackets && strchr(text, ':')))
		return false;
	return isalpha((unsigned char)*text) || *text == '/' || is_size(text);
}

static void put_text(struct buffer *b, const char *text, bool in_brackets)
{
	if (may_be_plain(text, in_brackets)) {
		buffer_printf(b, "%s", text);
		return;
	}
	buffer_printf(b, "\"");
	for (size_t n; *text; text += n) {
		uint32_t c = 0;

		n = utf8_decode((const uint8_t *)text, &c);
		hv_assert(n);
		if (c == '\n')
			buffer_printf(b, "\\n");
		else if (needs_escape(c))
			buffer_printf(b, c > 0xffff ? "\\U%08x" : "\\u%04x", c);
		else
			buffer_printf(b, "%s%.*s", c == '"' || c == '\\' ? "\\" : "", (int)n, text);
	}
	buffer_printf(b, "\"");
}

static void put_scalar(struct buffer *b, const json_t *value, bool in_brackets)
{
	_cleanup_free_ char *text =
	    json_is_string(value) ? NULL : json_dumps(value, JSON_ENCODE_ANY);

	if (text)
		buffer_printf(b, "%s", text);
	else
		put_text(b, json_string_value(value), in_brackets);
}

static bool fits_block(const char *text)
{
	if (!text || !strchr(text, '\n') || isspace((unsigned char)*text) ||
	    text_ends(text, "\n\n"))
		return false;
	for (size_t n; *text; text += n) {
		uint32_t c = 0;

		n = utf8_decode((const uint8_t *)text, &c);
		if (!n || (needs_escape(c) && c != '\n' && c != '\t'))
			return false;
	}
	return true;
}

static void put_block(struct buffer *b, const char *text, int indent)
{
	buffer_printf(b, " |%s\n", text_ends(text, "\n") ? "" : "-");
	while (*text) {
		int len = (int)strcspn(text, "\n");

		buffer_printf(b, "%*s%.*s\n", len ? indent : 0, "", len, text);
		text += len + (text[len] != '\0');
	}
}

static bool put_short_list(struct buffer *b, const json_t *list)
{
	_cleanup_buffer_ struct buffer line = {0};

	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);

		buffer_printf(&line, "%s", i ? ", " : "");
		if (json_is_object(item) || json_is_array(item))
			return false;
		put_scalar(&line, item, true);
		if (line.len > SHORT_LIST)
			return false;
	}
	buffer_printf(b, " [%s]\n", line.len ? line.data : "");
	return true;
}

static void put_value(struct buffer *b, json_t *value, int indent);

/* The first key stands behind `first_indent` spaces. */
static void put_map(struct buffer *b, json_t *map, int first_indent, int indent)
{
	const char *key;
	json_t *value;

	json_object_foreach(map, key, value)
	{
		buffer_printf(b, "%*s", first_indent, "");
		put_text(b, key, false);
		buffer_printf(b, ":");
		put_value(b, value, indent + INDENT);
		first_indent = indent;
	}
}

static void put_list(struct buffer *b, const json_t *list, int indent)
{
	buffer_printf(b, "\n");
	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *item = json_array_get(list, i);

		buffer_printf(b, "%*s-", indent, "");
		if (json_object_size(item))
			put_map(b, item, 1, indent + INDENT);
		else
			put_value(b, item, indent + INDENT);
	}
}

/* Writes what follows a colon or a dash, and ends the line. */
static void put_value(struct buffer *b, json_t *value, int indent)
{
	if (json_object_size(value)) {
		buffer_printf(b, "\n");
		put_map(b, value, indent, indent);
	} else if (json_is_array(value)) {
		if (!put_short_list(b, value))
			put_list(b, value, indent);
	} else if (fits_block(json_string_value(value))) {
		put_block(b, json_string_value(value), indent);
	} else {
		buffer_printf(b, " ");
		put_scalar(b, value, false);
		buffer_printf(b, "\n");
	}
}

char *yaml_write(json_t *map)
{
	struct buffer b = {0};

	put_map(&b, map, 0, 0);
	return buffer_take(&b);
}
