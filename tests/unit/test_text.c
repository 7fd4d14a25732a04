/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/duration.h"
#include "base/text.h"
#include "base/utf8.h"
#include "base/xml_text.h"

#include <criterion/criterion.h>

static void expect(char *made, const char *text)
{
	cr_assert_str_eq(made, text);
	free(made);
}

Test(text, cleaning_keeps_letters_and_nothing_that_a_terminal_obeys)
{
	expect(utf8_line("/Büro/日本", 99), "/Büro/日本");
	expect(utf8_line("a\033[m\n\xc2\x9b|\xff|\xe2\x80\x8f|\xc3", 99), "a [m  |?|?|?");
	expect(utf8_line("日本", 5), "日");
	expect(utf8_line("日本", 6), "日本");
	expect(utf8_line("ü", 1), "");
}

Test(text, a_buffer_grows_and_joins)
{
	struct buffer b = {0};

	expect(buffer_take(&b), "");
	for (int i = 0; i < 1000; i++)
		buffer_join(&b, ",", "%03d", i);
	cr_assert(b.len == 3999 && text_starts(b.data, "000,001") && text_ends(b.data, "8,999"));
	buffer_done(&b);
}

Test(text, parts_of_texts_and_paths)
{
	cr_assert_not(text_ends("a", "ba"));
	cr_assert_null(text_after("a", "ab"));
	cr_assert_str_eq(path_base("/a/b"), "b");
	expect(path_parent("/a//b/"), "/a");
	expect(path_parent("/a"), "/");
	expect(path_parent("/"), "/");
	expect(path_parent("a"), ".");
	expect(hex_of("\0\xfe", 2), "00fe");
}

Test(text, values_in_xml)
{
	const char *xml = "<title>a='b</title><source profile='/x' file=\"/R&amp;D/it's "
			  "&#xE4;&#8364;&z;\"/><nvram file='/b'/>";

	cr_expect(xml_text_has_value(xml, "/R&D/it's \xc3\xa4\xe2\x82\xac&z;"));
	cr_expect(xml_text_has_value(xml, "/x"));
	cr_expect_not(xml_text_has_value(xml, "/R&D") || xml_text_has_value(xml, "b"));
	expect(xml_text_next(&xml, "file"), "/R&D/it's \xc3\xa4\xe2\x82\xac&z;");
	expect(xml_text_next(&xml, "file"), "/b");
	cr_expect_null(xml_text_next(&xml, "file"));
}

Test(text, durations)
{
	static const char *const bad[] = {"", "s", "5", "-5s", "5 s", "5ms", "99999999999d"};
	uint64_t s = 0;

	cr_assert(duration_parse("5min", 0, &s) && s == 300);
	cr_assert(duration_parse("5", 1, &s) && s == 5);
	cr_assert(duration_parse("100000d", 0, &s) && s == 8640000000);
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		cr_assert_not(duration_parse(bad[i], 0, &s), "%s", bad[i]);
}
