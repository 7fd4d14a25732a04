/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text_decode.h"

#include <criterion/criterion.h>

#define BYTES(text) text, sizeof(text) - 1

static void gives(void (*function)(char **, size_t *), const char *from, size_t len,
		  const char *expected, size_t expected_len)
{
	char *data = hv_xmemdup(from, len + 1);

	function(&data, &len);
	cr_expect(len == expected_len && memcmp(data, expected, len + 1) == 0, "'%s', not '%s'",
		  data, expected);
	free(data);
}

Test(text_decode, unicode_becomes_utf8_without_a_mark)
{
	gives(text_decode, BYTES("\xef\xbb\xbfm\xc3\xa4"), BYTES("m\xc3\xa4"));
	gives(text_decode, BYTES("\xff\xfem\0\xe4\0"), BYTES("m\xc3\xa4"));
	gives(text_decode, BYTES("\xfe\xff\0m\0\xe4"), BYTES("m\xc3\xa4"));
	gives(text_decode, BYTES("\xff\xfe\0\0m\0\0\0"), BYTES("m"));
	gives(text_decode, BYTES("\0\0\xfe\xff\0\0\0m"), BYTES("m"));
	gives(text_decode, BYTES("h\0o\0s\0t\0"), BYTES("host"));
	gives(text_decode, BYTES("\0h\0o\0s\0t"), BYTES("host"));
	gives(text_decode, BYTES("\xef\xbb\xbf"), BYTES(""));
}

Test(text_decode, other_bytes_stay)
{
	gives(text_decode, BYTES(""), BYTES(""));
	gives(text_decode, BYTES("m\xe4\r\n"), BYTES("m\xe4\r\n"));
	gives(text_decode, BYTES("\xff\xfem"), BYTES("\xff\xfem"));
	gives(text_normalize, BYTES("\xe4\0\r\n"), BYTES("\xe4\0\r\n"));
}

Test(text_decode, normal_text_is_utf8_with_line_feeds)
{
	gives(text_normalize, BYTES("m\xe4 \x80\r\nz\r"), BYTES("m\xc3\xa4 \xe2\x82\xac\nz\n"));
	gives(text_normalize, BYTES("\x81"), BYTES("\xc2\x81"));
	gives(text_normalize, BYTES("m\xc3\xa4\n"), BYTES("m\xc3\xa4\n"));
	gives(text_normalize, BYTES("\xff\xfem\0\r\0\n\0"), BYTES("m\n"));
}

Test(text_decode, xml_in_the_encoding_that_it_declares)
{
	static const char *const cases[][2] = {
	    {"<?xml version='1.0' encoding = \"iso-8859-2\"?><a>\xb3</a>", "<a>\xc5\x82</a>"},
	    {"<?xml version='1.0' encoding='ISO-8859-1'?><a>\xc3\xa4</a>", "<a>\xc3\xa4</a>"},
	    {"<?xml version='1.0' encoding='unknown'?><a>\xe4</a>", "<a>\xe4</a>"},
	    {"<?xml version='1.0' encoding='GBK'?><a>\xce\xbb</a>", "<a>\xe4\xbd\x8d</a>"},
	    {"<?xml version='1.0' encoding='UTF-16'?><a>ok</a>", "<a>ok</a>"},
	    {"<?xml version='1.0'?><a encoding='latin1'>\xe4</a>", ">\xe4</a>"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_free_ char *text = hv_xstrdup(cases[i][0]);
		size_t len = strlen(text);

		text_decode_xml(&text, &len);
		cr_assert(strstr(text, cases[i][1]) && len == strlen(text), "%zu", i);
	}
}
