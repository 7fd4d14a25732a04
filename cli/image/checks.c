/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/image/checks.h"

#include "base/text_decode.h"
#include "proto/image_name.h"

#include <ctype.h>
#include <inttypes.h>

#define HEX_DIGITS "0123456789abcdefABCDEF"
#define ISO_SECTOR 2048
#define ISO_DESCRIPTORS 32768 /* ECMA-119, 6.2.1: after 16 sectors */

/* ---- checksums */

static const struct algorithm {
	const char *name;
	size_t digits;
	gnutls_digest_algorithm_t id;
} algorithms[] = {{"sha512", 128, GNUTLS_DIG_SHA512}, {"sha384", 96, GNUTLS_DIG_SHA384},
		  {"sha256", 64, GNUTLS_DIG_SHA256},  {"sha224", 56, GNUTLS_DIG_SHA224},
		  {"sha1", 40, GNUTLS_DIG_SHA1},      {"md5", 32, GNUTLS_DIG_MD5}};

/* The longest word of digits, because a file's name on the same line may have a shorter one. */
static const char *find_digits(const char *text, size_t *ret_len)
{
	const char *best = text;

	*ret_len = 0;
	for (const char *at = text; *at; at += *at != '\0') {
		size_t len = strcspn(at, " \t\r\n:=");

		if (len > *ret_len && strspn(at, HEX_DIGITS) == len) {
			best = at;
			*ret_len = len;
		}
		at += len;
	}
	return best;
}

/* The algorithm that the first word names, as "sha256" or "SHA-256"; or NULL. */
static const struct algorithm *named_algorithm(const char *text)
{
	_cleanup_free_ char *word = NULL;
	char *dash;

	text += strspn(text, " \t");
	word = hv_xstrndup(text, strcspn(text, " \t:=("));
	dash = strchr(word, '-');
	if (dash)
		memmove(dash, dash + 1, strlen(dash));
	for (size_t i = 0; i < ARRAY_SIZE(algorithms); i++)
		if (strcasecmp(word, algorithms[i].name) == 0)
			return &algorithms[i];
	return NULL;
}

static char *parse_line(const char *line, struct checksum *ret)
{
	const char *text = line + text_mark_len(line);
	const struct algorithm *a = named_algorithm(text);
	size_t len;
	const char *digits = find_digits(text, &len);

	if (a && a->digits != len)
		return hv_xasprintf(
		    "a checksum of %s has %zu hexadecimal digits, and this one has %zu", a->name,
		    a->digits, len);
	for (size_t i = 0; !a && i < ARRAY_SIZE(algorithms); i++)
		if (algorithms[i].digits == len)
			a = &algorithms[i];
	if (!a)
		return hv_xasprintf(
		    "'%.140s' is no checksum: SHA-256 has 64 hexadecimal digits, and "
		    "SHA-512 has 128",
		    text);
	*ret = (struct checksum){.algorithm = a->id};
	for (size_t i = 0; i < len; i++)
		ret->hex[i] = (char)tolower((unsigned char)digits[i]);
	return NULL;
}

static bool names_file(const char *line, const char *name)
{
	for (const char *at = line; *name && (at = strstr(at, name)); at++)
		if (at > line && strchr(" \t*(/\\", at[-1]) && strchr(" \t)", at[strlen(name)]))
			return true;
	return false;
}

char *checksum_parse(const char *text, const char *name, struct checksum *ret)
{
	_cleanup_free_ char *lines = hv_xstrdup(text);
	struct checksum sum, named = {0};
	size_t count = 0;

	for (char *rest = lines, *line; (line = strsep(&rest, "\r\n"));) {
		_cleanup_free_ char *why = parse_line(line, &sum);

		count += !why;
		if (!why && names_file(line, name) && strlen(sum.hex) > strlen(named.hex))
			named = sum;
	}
	if (count <= 1)
		return parse_line(text, ret);
	if (!*named.hex)
		return hv_xasprintf("none of the %zu checksums is for '%.200s': give only its line",
				    count, name);
	*ret = named;
	return NULL;
}

/* ---- names */

char *image_name_of_url(const char *url)
{
	_cleanup_free_ char *plain = hv_xstrndup(url, strcspn(url, "?#"));
	const char *host = strstr(plain, "://"), *at = host ? strrchr(host + 3, '/') : NULL;
	char *name = hv_xcalloc(strlen(plain) + 1, 1), *to = name;

	if (!at)
		return name;
	while (*++at) {
		char code = 0;

		if (*at == '%' && strspn(at + 1, HEX_DIGITS) >= 2)
			code = (char)strtoul((const char[]){at[1], at[2], '\0'}, NULL, 16);
		if (code)
			at += 2;
		*to++ = (char)(code ? code : *at);
	}
	return name;
}

static bool is_packed_name(const char *name)
{
	return *image_compression_of(name) || image_has_suffix(name, strlen(name), ".zip") ||
	       image_has_suffix(name, strlen(name), ".7z");
}

char *image_check_new_name(const char *name)
{
	/* The others would be patterns in the AppArmor profile that libvirt writes for a VM. */
	const char *bad = strpbrk(name, "/\\\"*?[]{}^");

	if (!image_kind_of(name) && is_packed_name(name))
		return hv_xasprintf("%.200s is compressed: unpack it first", name);
	if (!image_kind_of(name))
		return hv_xasprintf(
		    "an image's name ends in " IMAGE_SUFFIXES ", and '%.200s' does not", name);
	if (bad)
		return hv_xasprintf("an image's name cannot contain '%c'", *bad);
	if (!image_name_valid(name))
		return hv_xasprintf(
		    "'%.200s' begins with a dot, is too long, or is not printable UTF-8", name);
	return NULL;
}

/* ---- contents */

static const char *packer_of(const uint8_t *head)
{
	static const char *const rows[][2] = {
	    {"\x1f\x8b\x08", "gzip"},	  {"\xfd\x37zXZ", "xz"}, {"BZh9", "bzip2"},
	    {"\x28\xb5\x2f\xfd", "zstd"}, {"PK\x03\x04", "zip"}, {"7z\xbc\xaf", "7-Zip"}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
		if (memcmp(head, rows[i][0], strlen(rows[i][0])) == 0)
			return rows[i][1];
	return NULL;
}

bool image_is_web_page(const uint8_t *head)
{
	char start[256] = "";

	memcpy(start, head, sizeof(start) - 1);
	return strcasestr(start, "<html") || strcasestr(start, "<!doctype html");
}

/* False: neither ISO 9660 nor UDF. *ret_bytes is the size that the former announces, or stays. */
static bool read_volume(const uint8_t *head, uint64_t *ret_bytes)
{
	bool found = false;

	for (size_t at = ISO_DESCRIPTORS; at < IMAGE_HEAD_BYTES; at += ISO_SECTOR) {
		const uint8_t *d = head + at;

		found |= memcmp(d + 1, "CD001", 5) == 0 || memcmp(d + 1, "BEA01", 5) == 0;
		/* ECMA-119, 8.4: the primary descriptor has the number of blocks, and their size. */
		if (memcmp(d, "\001CD001", 6) == 0)
			*ret_bytes = (d[80] | d[81] << 8 | d[82] << 16 | (uint64_t)d[83] << 24) *
				     (uint64_t)(d[128] | d[129] << 8);
	}
	return found;
}

char *image_check_head(const char *name, const uint8_t *head, uint64_t size, bool verified)
{
	static const uint8_t no_base[8];
	const char *kind = image_kind_of(name), *packer = packer_of(head);
	uint64_t announced = 0;

	if (!size)
		return hv_xstrdup("it is empty");
	if (image_is_web_page(head))
		return hv_xstrdup("it is a web page: use the link of the download itself");
	if (packer && strcmp(kind, "archive") != 0 && !*image_compression_of(name))
		return hv_xasprintf("it is compressed with %s: unpack it first", packer);
	if (memcmp(head, "QFI\xfb", 4) == 0 && memcmp(head + 8, no_base, sizeof(no_base)) != 0)
		return hv_xstrdup(
		    "it is an overlay of another file: merge them with 'qemu-img convert'");
	if (verified || strcmp(kind, "iso") != 0)
		return NULL;
	if (!read_volume(head, &announced))
		return hv_xstrdup("it has no CD's or DVD's file system: if that is right, give its "
				  "checksum");
	if (announced > size)
		return hv_xasprintf("it is cut off after %" PRIu64 " of %" PRIu64
				    " bytes: download it again",
				    size, announced);
	return NULL;
}
