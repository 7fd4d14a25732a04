/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/wording.h"

#include "base/text.h"
#include "proto/wording_mark.h"

/* The next mark, or the text's end. */
static const char *next_mark(const char *at)
{
	while (*at && !(*at == MARK && is_kind((uint8_t)at[1])))
		at++;
	return at;
}

static size_t count_marks(const char *text)
{
	size_t count = 0;

	for (; *(text = next_mark(text)); text += MARK_LEN)
		count++;
	return count;
}

/* A control character is shown as a space anyway. */
char *wording_disarm(char *text)
{
	for (char *at = text; *(at = (char *)next_mark(at));)
		*at = ' ';
	return text;
}

bool wording_has_marks(const char *text)
{
	return text && *next_mark(text);
}

bool wording_next(const char **at, struct part *ret)
{
	while (**at) {
		bool marked = next_mark(*at) == *at;

		ret->kind = marked ? (enum part_kind)(uint8_t)(*at)[1] : PART_WORDS;
		ret->text = *at + (marked ? MARK_LEN : 0);
		*at = next_mark(ret->text);
		ret->len = (size_t)(*at - ret->text);
		if (ret->len)
			return true;
	}
	return false;
}

char *wording_plain(const char *worded)
{
	_cleanup_buffer_ struct buffer plain = {0};
	struct part part;

	if (!worded)
		return NULL;
	while (wording_next(&worded, &part))
		if (part.kind != PART_ABOUT)
			buffer_add(&plain, part.text, part.len);
	return buffer_take(&plain);
}

/* "%.0s" takes the argument of an ABOUT(), and prints nothing. */
static char *plain_format(const char *fmt)
{
	_cleanup_buffer_ struct buffer plain = {0};
	struct part part;

	while (wording_next(&fmt, &part))
		if (part.kind != PART_ABOUT)
			buffer_add(&plain, part.text, part.len);
		else if (memchr(part.text, '%', part.len))
			buffer_printf(&plain, "%%.0s");
	return buffer_take(&plain);
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* the caller's format, without its marks */
char *wording_vformat(const char *fmt, va_list ap)
{
	_cleanup_free_ char *text = NULL, *plain = NULL;
	va_list first;

	if (*fmt == *AS_WORDED)
		return hv_xvasprintf(fmt + 1, ap);
	va_copy(first, ap);
	text = hv_xvasprintf(fmt, first);
	va_end(first);
	if (count_marks(text) == count_marks(fmt))
		return steal_ptr(text);
	plain = plain_format(fmt);
	return wording_disarm(hv_xvasprintf(plain, ap));
}
#pragma GCC diagnostic pop

char *wording_format(const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = wording_vformat(fmt, ap);
	va_end(ap);
	return text;
}
