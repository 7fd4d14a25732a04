/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What `image add` checks of a new image: its checksum's spelling, its name and its first bytes. */
#include "cli/image/checks.h"
#include "proto/image_name.h"

#include <criterion/criterion.h>

#define SHA256 "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define SHA256_UPPER "BA7816BF8F01CFEA414140DE5DAE2223B00361A396177A9CB410FF61F20015AD"
#define MD5 "900150983cd24fb0d6963f7d28e17f72"

static uint8_t head[IMAGE_HEAD_BYTES];

/* Takes `why`. `words` NULL: there must be none. */
static void expect(char *why, const char *words)
{
	cr_assert(words ? why && strstr(why, words) : !why, "wanted '%s', got '%s'",
		  words ? words : "", why ? why : "");
	free(why);
}

Test(image_checks, a_checksum_is_taken_as_people_paste_it)
{
	static const char *const forms[] = {SHA256,
					    SHA256_UPPER,
					    "sha256:" SHA256,
					    "SHA-256=" SHA256,
					    "  " SHA256 "\r\n",
					    SHA256 "  debian.iso",
					    SHA256 " *" MD5,
					    "SHA256 (a b.iso) = " SHA256,
					    "SHA256    " SHA256_UPPER "    C:\\a.iso"};
	struct checksum sum;

	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		expect(checksum_parse(forms[i], "a.iso", &sum), NULL);
		cr_assert_eq(sum.algorithm, GNUTLS_DIG_SHA256, "%s", forms[i]);
		cr_assert_str_eq(sum.hex, SHA256);
	}
	expect(checksum_parse(SHA256 SHA256, "a.iso", &sum), NULL);
	cr_assert_eq(sum.algorithm, GNUTLS_DIG_SHA512);
	expect(checksum_parse("md5:" MD5, "a.iso", &sum), NULL);
	cr_assert_eq(sum.algorithm, GNUTLS_DIG_MD5);
}

Test(image_checks, a_publishers_list_gives_the_line_of_the_file)
{
	static const char *const lists[] = {
	    MD5 MD5 "  extra.iso\n" SHA256 "  a.iso\n" MD5 MD5 "  a.iso.torrent\n",
	    "\xef\xbb\xbf" SHA256 "  a.iso\n" MD5 MD5 "  b.iso\n",
	    MD5 MD5 " *b.iso\r\n" SHA256 " *./a.iso\r\n",
	    "# a.iso: 1 bytes\nMD5 (a.iso) = " MD5 "\nSHA256 (a.iso) = " SHA256 "\n"};
	struct checksum sum;

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
		expect(checksum_parse(lists[i], "a.iso", &sum), NULL);
		cr_assert_str_eq(sum.hex, SHA256, "%s", lists[i]);
	}
	expect(checksum_parse(lists[0], "c.iso", &sum), "none of the 3 checksums is for 'c.iso'");
	expect(checksum_parse(lists[0], "", &sum), "none of the 3");
}

Test(image_checks, a_checksum_that_is_not_whole_is_refused)
{
	struct checksum sum;

	expect(checksum_parse("", "a.iso", &sum), "is no checksum");
	expect(checksum_parse(SHA256 "0", "a.iso", &sum), "is no checksum");
	expect(checksum_parse(SHA256 "g", "a.iso", &sum), "is no checksum");
	expect(checksum_parse(SHA256 SHA256 SHA256, "a.iso", &sum), "is no checksum");
	expect(checksum_parse("sha512:" SHA256, "a.iso", &sum),
	       "has 128 hexadecimal digits, and this one has 64");
}

Test(image_checks, a_url_gives_the_name)
{
	static const char *const rows[][2] = {{"https://h/d/a.iso", "a.iso"},
					      {"https://u:p@h/a%20b.iso?t=x/y#z", "a b.iso"},
					      {"http://h/100%.iso%00%4", "100%.iso%00%4"},
					      {"http://h/..%2fa.iso", "../a.iso"},
					      {"http://h.iso", ""},
					      {"http://h/d/", ""}};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_free_ char *name = image_name_of_url(rows[i][0]);

		cr_assert_str_eq(name, rows[i][1]);
	}
}

Test(image_checks, a_new_name_is_a_plain_one_with_a_known_suffix)
{
	expect(image_check_new_name("Win11_24H2 (1).ISO"), NULL);
	expect(image_check_new_name("gr\xc3\xbc\xc3\x9f"
				    "e.qcow2"),
	       NULL);
	expect(image_check_new_name("gr\xfc.iso"), "UTF-8");
	expect(image_check_new_name("a\n.iso"), "printable");
	expect(image_check_new_name(".a.iso"), "dot");
	expect(image_check_new_name("../a.iso"), "cannot contain '/'");
	expect(image_check_new_name("a[1].iso"), "cannot contain '['");
	expect(image_check_new_name("a.img.xz"), NULL);
	expect(image_check_new_name("web1.TAR.GZ"), NULL);
	expect(image_check_new_name("a.iso.xz"), "unpack it");
	expect(image_check_new_name("a.img.zip"), "unpack it");
	expect(image_check_new_name("notes.txt"), "ends in .iso");
	expect(image_check_new_name(""), "ends in .iso");
}

Test(image_checks, a_name_stays_in_its_storage_and_out_of_the_folders_of_vms)
{
	cr_assert(image_name_valid("template/iso/a.iso"));
	cr_assert_not(image_name_valid("/a.iso"));
	cr_assert_not(image_name_valid("../a.iso"));
	cr_assert_not(image_name_valid("a/../../a.iso"));
	cr_assert_not(image_name_valid("web-1234.hvm/vda.qcow2"));
	cr_assert_not(image_name_valid(STORAGE_MARKER_FILE));
}

Test(image_checks, an_iso_must_be_whole_unless_its_checksum_says_so)
{
	expect(image_check_head("a.iso", head, 1 << 20, false), "no CD's or DVD's file system");
	expect(image_check_head("a.iso", head, 1 << 20, true), NULL);
	expect(image_check_head("a.raw", head, 1 << 20, false), NULL);
	memcpy(head + 32768, "\001CD001", 7);
	head[32768 + 82] = 0x30; /* blocks: 6 GiB */
	head[32768 + 129] = 0x08;
	expect(image_check_head("a.iso", head, 6ULL << 30, false), NULL);
	expect(image_check_head("a.iso", head, (6ULL << 30) - 1, false), "cut off");
	expect(image_check_head("a.iso", head, 1 << 20, true), NULL);
	memcpy(head + 32768, "\000BEA01", 7);
	expect(image_check_head("a.iso", head, 1 << 20, false), NULL);
}

Test(image_checks, what_is_no_image_is_refused_also_with_its_checksum)
{
	expect(image_check_head("a.img", head, 0, true), "empty");
	memcpy(head, "\n<!DOCTYPE HTML>", 17);
	expect(image_check_head("a.img", head, 500, true), "web page");
	memcpy(head, "\xfd\x37zXZ", 6);
	expect(image_check_head("a.img", head, 500, true), "compressed with xz");
	expect(image_check_head("a.ova", head, 500, false), NULL);
	memcpy(head, "QFI\xfb\0\0\0\3\0\0\0\0\0\0\0\0", 17);
	expect(image_check_head("a.qcow2", head, 500, false), NULL);
	head[14] = 2;
	expect(image_check_head("a.qcow2", head, 500, true), "overlay");
}
