/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/xml_text.h"

#include "base/text.h"

#define LAST_CODE_POINT 0x10ffff

static void add_utf8(struct buffer *b, unsigned long code)
{
	static const unsigned char leads[] = {0, 0xc0, 0xe0, 0xf0};
	const unsigned more = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
	unsigned char bytes[4] = {(unsigned char)(leads[more] | code >> 6 * more)};

	for (unsigned i = 1; i <= more; i++)
		bytes[i] = (unsigned char)(0x80 | (code >> 6 * (more - i) & 0x3f));
	buffer_add(b, bytes, more + 1);
}

/* `name` is what stands between '&' and ';'. Returns 0 if that means nothing. */
static unsigned long code_of(const char *name)
{
	static const char *const named[] = {"&amp", "<lt", ">gt", "\"quot", "'apos"};
	const char *digits = text_after(name, "#x");
	unsigned long code;
	char *end;

	for (size_t i = 0; i < ARRAY_SIZE(named); i++)
		if (strcmp(name, named[i] + 1) == 0)
			return (unsigned char)named[i][0];
	if (*name != '#')
		return 0;
	code = digits ? strtoul(digits, &end, 16) : strtoul(name + 1, &end, 10);
	return !*end && code <= LAST_CODE_POINT ? code : 0;
}

char *xml_text_unescaped(const char *text, size_t len)
{
	struct buffer plain = {0};

	for (const char *at = text; at < text + len; at++) {
		const char *end = *at == '&' ? memchr(at, ';', (size_t)(text + len - at)) : NULL;
		_cleanup_free_ char *name =
		    end ? hv_xstrndup(at + 1, (size_t)(end - at - 1)) : NULL;
		const unsigned long code = name ? code_of(name) : 0;

		if (code) {
			add_utf8(&plain, code);
			at = end;
		} else {
			buffer_add(&plain, at, 1);
		}
	}
	return buffer_take(&plain);
}

/* Returns the next value, as it is written, and sets `*xml` behind it. */
static const char *next_value(const char **xml, size_t *ret_len)
{
	for (const char *at = *xml; (at = strchr(at, '=')); at++) {
		const char ends[] = {at[1], '<', '\0'};

		if (at[1] != '\'' && at[1] != '"')
			continue;
		/* A quote in the text of an element ends at the next tag. */
		*ret_len = strcspn(at + 2, ends);
		if (at[2 + *ret_len] != at[1])
			continue;
		*xml = at + 3 + *ret_len;
		return at + 2;
	}
	return NULL;
}

char *xml_text_next(const char **xml, const char *attribute)
{
	const size_t name_len = strlen(attribute);
	const char *begin = *xml;
	size_t len;

	for (const char *value; (value = next_value(xml, &len));)
		if ((size_t)(value - begin) >= name_len + 3 &&
		    memcmp(value - 2 - name_len, attribute, name_len) == 0 &&
		    strchr(" \t\r\n", *(value - 3 - name_len)))
			return xml_text_unescaped(value, len);
	return NULL;
}

bool xml_text_has_value(const char *xml, const char *value)
{
	const size_t wanted = strlen(value);
	size_t len;

	for (const char *at; (at = next_value(&xml, &len));) {
		_cleanup_free_ char *plain =
		    len > wanted && memchr(at, '&', len) ? xml_text_unescaped(at, len) : NULL;

		if (plain ? strcmp(plain, value) == 0
			  : len == wanted && memcmp(at, value, len) == 0 && !memchr(at, '&', len))
			return true;
	}
	return false;
}
