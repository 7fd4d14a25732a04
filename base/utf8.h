/* SPDX-License-Identifier: GPL-2.0-or-later */
/* utf8.h - decodes text from sources that are not trusted. Pure. */
#ifndef HV_BASE_UTF8_H
#define HV_BASE_UTF8_H

#include "base/base.h"

#include <string.h>

#define UTF8_REPLACEMENT "\xef\xbf\xbd" /* U+FFFD */

/* The length that a character's first byte announces; 0: no character begins so. */
static inline size_t utf8_announced(uint8_t first)
{
	return first < 0x80	  ? 1
	       : first >> 5 == 6  ? 2
	       : first >> 4 == 14 ? 3
	       : first >> 3 == 30 ? 4
				  : 0;
}

/* The length of the first character of a zero-terminated text; 0: invalid by RFC 3629. */
static inline size_t utf8_decode(const uint8_t *p, uint32_t *ret)
{
	static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
	size_t n = utf8_announced(p[0]);
	uint32_t c = n > 1 ? p[0] & (0x7fU >> n) : p[0];

	for (size_t i = 1; i < n; i++) {
		if (p[i] >> 6 != 2)
			return 0;
		c = c << 6 | (p[i] & 0x3f);
	}
	if (n > 1 && (c < least[n] || c > 0x10ffff || (c >= 0xd800 && c < 0xe000)))
		return 0;
	*ret = c;
	return n;
}

/* The C1 controls, U+0080 to U+009F, count too: some terminals obey them. */
static inline bool unicode_is_control(uint32_t c)
{
	return c < 0x20 || (c >= 0x7f && c < 0xa0);
}

/* The Bidi_Control characters, and the line and paragraph separators: they rearrange a line. */
static inline bool unicode_rearranges(uint32_t c)
{
	return c == 0x61c || c == 0x200e || c == 0x200f || (c >= 0x2028 && c <= 0x202e) ||
	       (c >= 0x2066 && c <= 0x2069);
}

/*
 * Copies `len` bytes of a zero-terminated text, as valid UTF-8 whose only control character is the
 * newline. Cuts between characters; `size` includes the zero.
 */
static inline void utf8_copy_lines(char *to, size_t size, const char *from, size_t len)
{
	size_t used = 0;

	for (size_t i = 0, n; i < len; i += n ? n : 1) {
		uint32_t c = '?';

		n = utf8_decode((const uint8_t *)from + i, &c);
		if (used + (n ? n : 1) >= size)
			break;
		if (n && (c == '\n' || !unicode_is_control(c)))
			used = (size_t)((char *)mempcpy(to + used, from + i, n) - to);
		else
			to[used++] = n ? ' ' : '?';
	}
	to[used] = '\0';
}

/*
 * Makes one line of a message that quotes untrusted bytes, in place. A control character becomes a
 * space, and what is invalid or rearranges the line becomes '?'. Returns `text`.
 */
static inline char *utf8_clean(char *text)
{
	char *to = text;

	for (size_t i = 0, n; text[i]; i += n ? n : 1) {
		uint32_t c = 0;

		n = utf8_decode((const uint8_t *)text + i, &c);
		if (!n || unicode_rearranges(c))
			*to++ = '?';
		else if (unicode_is_control(c))
			*to++ = ' ';
		else
			to = (char *)memmove(to, text + i, n) + n;
	}
	*to = '\0';
	return text;
}

/* The length of the longest beginning that has at most `max` bytes and ends between characters. */
static inline size_t utf8_fit(const char *text, size_t max)
{
	size_t len = strnlen(text, max);

	for (int i = 0; i < 3 && len && (uint8_t)text[len] >> 6 == 2; i++)
		len--;
	return len;
}

/* A cleaned copy of at most `max` bytes. The caller frees. */
static inline char *utf8_line(const char *text, size_t max)
{
	return utf8_clean(hv_xstrndup(text, utf8_fit(text, max)));
}

#endif
