/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/text_decode.h"

#include "base/utf8.h"

#include <errno.h>
#include <iconv.h>

#define GROWTH 3 /* bytes of UTF-8 for one of Windows-1252 */

/* False: the bytes are not of this encoding, and stay as they are. */
static bool convert(const char *encoding, char **data, size_t *len)
{
	iconv_t conversion = iconv_open("UTF-8", encoding);
	size_t left = *len, size = GROWTH * *len + 1, room = size - 1;
	char *from = *data, *text, *to;
	bool ok;

	if ((intptr_t)conversion == -1)
		return false;
	to = text = hv_xcalloc(1, size);
	ok = iconv(conversion, &from, &left, &to, &room) != (size_t)-1;
	iconv_close(conversion);
	explicit_bzero(ok ? *data : text, ok ? *len : size);
	free(ok ? *data : text);
	if (ok) {
		*data = text;
		*len = (size_t)(to - text);
	}
	return ok;
}

static bool begins(const char *data, size_t len, const char *mark, size_t mark_len)
{
	return len >= mark_len && memcmp(data, mark, mark_len) == 0;
}

/* Four characters of ASCII, each with a zero byte at this offset. */
static bool begins_wide(const char *data, size_t len, size_t zero_at)
{
	for (size_t i = 0; i < 8; i++)
		if (i >= len ||
		    (i % 2 == zero_at ? data[i] != 0 : (uint8_t)(data[i] - '\t') > 0x75))
			return false;
	return true;
}

static const char *wide_encoding(const char *data, size_t len)
{
	if (begins(data, len, "\xff\xfe\0\0", 4))
		return "UTF-32LE";
	if (begins(data, len, "\0\0\xfe\xff", 4))
		return "UTF-32BE";
	if (begins(data, len, "\xff\xfe", 2) || begins_wide(data, len, 1))
		return "UTF-16LE";
	if (begins(data, len, "\xfe\xff", 2) || begins_wide(data, len, 0))
		return "UTF-16BE";
	return NULL;
}

bool text_shows_encoding(const char *data, size_t len)
{
	return wide_encoding(data, len) || text_mark_len(data);
}

void text_decode(char **data, size_t *len)
{
	const char *encoding = wide_encoding(*data, *len);
	size_t mark;

	if (encoding)
		convert(encoding, data, len);
	mark = text_mark_len(*data);
	*len -= mark;
	memmove(*data, *data + mark, *len + 1);
	explicit_bzero(*data + *len + 1, mark);
}

static bool is_utf8(const char *text)
{
	uint32_t c;
	size_t n = 1;

	for (; *text && n; text += n)
		n = utf8_decode((const uint8_t *)text, &c);
	return n != 0;
}

void text_normalize(char **data, size_t *len)
{
	size_t used = 0;
	char *text;

	text_decode(data, len);
	if (strlen(*data) != *len)
		return;
	/* Windows-1252 leaves five bytes undefined. */
	if (!is_utf8(*data) && !convert("WINDOWS-1252", data, len))
		convert("ISO-8859-1", data, len);
	text = *data;
	for (size_t i = 0; i < *len; i++)
		if (text[i] != '\r')
			text[used++] = text[i];
		else if (text[i + 1] != '\n')
			text[used++] = '\n';
	explicit_bzero(text + used, *len - used);
	*len = used;
}

/* Has the encoding characters of several bytes? Its lead bytes are incomplete on their own. */
static bool is_multibyte(const char *encoding)
{
	iconv_t conversion = iconv_open("UTF-8", encoding);
	char lead[] = "\xe0", text[8], *from = lead, *to = text;
	size_t left = 1, room = sizeof(text);
	bool incomplete;

	if ((intptr_t)conversion == -1)
		return false;
	incomplete = iconv(conversion, &from, &left, &to, &room) == (size_t)-1 && errno == EINVAL;
	iconv_close(conversion);
	return incomplete;
}

/* A declaration that could be read is none of UTF-16 or UTF-32 any more. */
static bool keeps_ascii(const char *encoding)
{
	_cleanup_free_ char *text = hv_xstrdup("abcd");
	size_t len = strlen(text);

	return convert(encoding, &text, &len) && strcmp(text, "abcd") == 0;
}

/* Two bytes of GBK or Big5 are often valid UTF-8, too. Letters of a single-byte encoding hardly ever are. */
void text_decode_as(const char *encoding, char **data, size_t *len)
{
	if (*encoding && (!is_utf8(*data) || (is_multibyte(encoding) && keeps_ascii(encoding))))
		convert(encoding, data, len);
}

void text_decode_xml(char **data, size_t *len)
{
	const char *at = memmem(*data, strcspn(*data, ">"), "encoding", strlen("encoding"));
	_cleanup_free_ char *encoding = NULL;

	if (!at || !begins(*data, *len, "<?xml", strlen("<?xml")))
		return;
	at += strlen("encoding");
	at += strspn(at, " \t\r\n='\"");
	encoding = hv_xstrndup(at, strcspn(at, "'\"/"));
	text_decode_as(encoding, data, len);
}
