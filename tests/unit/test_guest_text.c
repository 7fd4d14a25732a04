/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Text and console output of a hostile guest. */
#include "base/utf8.h"
#include "hypervisor/guest/terminal_filter.h"
#include "hypervisor/guest/text.h"

#include <criterion/criterion.h>
#include <string.h>

#define BAD UTF8_REPLACEMENT

static void assert_text(const char *raw, size_t max, const char *expected)
{
	_cleanup_free_ char *text = guest_text(raw, max);

	cr_assert_str_eq(text, expected);
}

Test(guest_text, unsafe_characters_are_replaced)
{
	assert_text(NULL, 64, "");
	assert_text("wéb 日本", 64, "wéb 日本");
	assert_text("\033[2J\r\n\177", 64, BAD "[2J" BAD BAD BAD);
	assert_text("\xc2\x9b-\xe2\x80\xae", 64, BAD "-" BAD);
	assert_text("\xc0\x9b-\xed\xa0\x80-\xe2\x82", 64, BAD BAD "-" BAD BAD BAD "-" BAD BAD);
}

Test(guest_text, long_text_is_cut_between_characters)
{
	assert_text("éééééé", 8, "éé...");
	assert_text("\1\1\1", 8, BAD "...");
}

Test(guest_text, output_keeps_its_lines)
{
	static const char raw[] = "a\tb\r\nc\0d\re\n";
	bool cut = false;
	_cleanup_free_ char *text = guest_lines(raw, sizeof(raw) - 1, 64, &cut);

	cr_assert_str_eq(text, "a\tb\nc" BAD "d" BAD "e\n");
	cr_assert_not(cut);
	free(guest_lines(raw, sizeof(raw) - 1, 4, &cut));
	cr_assert(cut);
}

/* Wherever the input is split. */
static void assert_filtered(const char *raw, const char *expected)
{
	const uint8_t *in = (const uint8_t *)raw;

	for (size_t len = strlen(raw), split = 0; split <= len; split++) {
		_cleanup_free_ uint8_t *out = hv_xcalloc(1, TERMINAL_FILTER_ROOM(len));
		struct terminal_filter f = {0};
		size_t n = terminal_filter(&f, in, split, out);

		terminal_filter(&f, in + split, len - split, out + n);
		cr_assert_str_eq((char *)out, expected);
	}
}

Test(terminal_filter, drawing_passes)
{
	static const char drawing[] = "\033[?1049h\033[H\033[2J\033[1;38;5;9mé日\033[m\033(0q\033("
				      "B\0337\033[2;24r\033[K\b\t\r\n";

	assert_filtered(drawing, drawing);
}

Test(terminal_filter, other_sequences_are_dropped)
{
	static const char *const harmful[] = {"\033]0;title\a",
					      "\033]52;c;cm0K\033\\",
					      "\033P$q\"p\033\\",
					      "\033_Gx\033\\",
					      "\033ktitle\033\\",
					      "\033[6n",
					      "\033[c",
					      "\033Z",
					      "\005",
					      "\033[21t",
					      "\033[5i",
					      "\033[3J",
					      "\033c",
					      "\033[?1000h",
					      "\033[?25;1000h",
					      "\033[4|",
					      "\033[>4;2m",
					      "\033[?u",
					      "\033[1;1;1;1;1T",
					      "\033[99999999L",
					      "\033%@",
					      "\033 G",
					      "\033|",
					      "\x9b",
					      "\xc2\x9b",
					      "\xc0\x9b",
					      "\xe2\x80\xae",
					      "\xe2\033[6n",
					      "\033\033[6n"};

	for (size_t i = 0; i < ARRAY_SIZE(harmful); i++) {
		_cleanup_free_ char *raw = hv_xasprintf("<%s>", harmful[i]);

		assert_filtered(raw, "<>");
	}
}

Test(terminal_filter, unfinished_sequences_do_not_silence_the_console)
{
	_cleanup_free_ char *string = hv_xasprintf("\033]%0200d\nlogin", 0);
	_cleanup_free_ char *csi = hv_xasprintf("\033[%0*dlogin", TERMINAL_SEQUENCE_MAX - 2, 0);

	assert_filtered(string, "\nlogin");
	assert_filtered(csi, "login");
}

Test(terminal_filter, dropping_never_forms_a_new_sequence)
{
	static const uint8_t alphabet[] = "\033\033[[]6;?nmh(\\\a\xc2\x9b\xa9|";
	uint32_t seed = 1;

	for (unsigned round = 0; round < 2000; round++) {
		uint8_t raw[64], once[TERMINAL_FILTER_ROOM(64)], twice[sizeof(once)];
		size_t n;

		for (size_t i = 0; i < sizeof(raw); i++) {
			seed = (uint32_t)(seed * 48271ULL % 2147483647);
			raw[i] = alphabet[seed % sizeof(alphabet)];
		}
		n = terminal_filter(&(struct terminal_filter){0}, raw, sizeof(raw), once);
		cr_assert_eq(terminal_filter(&(struct terminal_filter){0}, once, n, twice), n);
	}
}
