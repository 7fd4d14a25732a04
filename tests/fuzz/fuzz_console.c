/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Any bytes as what a guest prints: on its console only text and sequences that draw are left,
 * however the bytes are cut into pieces; as a name or a program's output, only clean text.
 *
 * The first byte is the size of the pieces, and the limit of the text.
 */
#include "hypervisor/guest/terminal_filter.h"
#include "hypervisor/guest/text.h"

#include "tests/fuzz/fuzz.h"

#include <string.h>

#define ESC '\033'

static size_t prefix_length(const char *text, const char *const *list, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (strncmp(text, list[i], strlen(list[i])) == 0)
			return strlen(list[i]);
	return 0;
}

/* Of the sequence after an ESC; 0: it is incomplete, or does more than draw. */
static size_t sequence_length(const char *s)
{
	static const char *const modes[] = {"[4", "[?1049", "[?1", "[?7", "[?25", "[?2004"};
	static const char *const others[] = {"7",  "8",	 "D",  "E",  "M",   "=",   ">",	 "(0",
					     "(B", ")0", ")B", "[J", "[0J", "[1J", "[2J"};
	size_t n = prefix_length(s, modes, ARRAY_SIZE(modes));

	if (n && (s[n] == 'h' || s[n] == 'l'))
		return n + 1;
	n = prefix_length(s, others, ARRAY_SIZE(others));
	if (n || *s != '[')
		return n;
	n = 1 + strspn(s + 1, "0123456789;:");
	if (s[n] == 'T' && memchr(s, ';', n))
		return 0;
	return s[n] && strchr("@ABCDEFGHKLMPSTXZ`dfmrsu", s[n]) ? n + 1 : 0;
}

static void check_draws_only(const uint8_t *output, size_t len)
{
	_cleanup_free_ char *text = hv_xstrndup((const char *)output, len);

	hv_assert(strlen(text) == len);
	for (const char *p = text; *p;) {
		size_t n = *p == ESC ? sequence_length(++p) : strcspn(p, "\033");

		hv_assert(n && fuzz_text_clean(p, n, "\b\t\n\r\016\017"));
		p += n;
	}
}

static void check_console(const uint8_t *data, size_t size, size_t piece)
{
	_cleanup_free_ uint8_t *whole = hv_xcalloc(1, TERMINAL_FILTER_ROOM(size));
	_cleanup_free_ uint8_t *again = hv_xcalloc(1, TERMINAL_FILTER_ROOM(size));
	_cleanup_free_ uint8_t *part = hv_xcalloc(1, TERMINAL_FILTER_ROOM(piece));
	struct terminal_filter filter = {0};
	size_t len = terminal_filter(&(struct terminal_filter){0}, data, size, whole), done = 0;

	hv_assert(terminal_filter(&(struct terminal_filter){0}, whole, len, again) == len);
	for (size_t at = 0; at < size; at += piece) {
		size_t n = terminal_filter(&filter, data + at,
					   piece < size - at ? piece : size - at, part);

		hv_assert(done + n <= len && memcmp(whole + done, part, n) == 0);
		if (n) /* a viewer may join between any two pieces */
			check_draws_only(part, n);
		done += n;
	}
	hv_assert(done == len);
}

static void check_texts(const uint8_t *data, size_t size, size_t max)
{
	_cleanup_free_ char *raw = memcpy(hv_xcalloc(1, size + 1), data, size);
	bool cut = false;
	_cleanup_free_ char *line = guest_text(raw, max),
			    *lines = guest_lines(raw, size, max, &cut);

	hv_assert(strlen(line) <= max && fuzz_text_clean(line, strlen(line), ""));
	hv_assert(strlen(lines) <= max && fuzz_text_clean(lines, strlen(lines), "\n\t"));
	if (size <= max && fuzz_text_clean(raw, size, "\n\t"))
		hv_assert(!cut && strcmp(lines, raw) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	size_t n = fuzz_take_byte(&data, &size);

	check_console(data, size, n + 1);
	check_texts(data, size, n + 4);
	return 0;
}
