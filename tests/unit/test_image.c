/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/base.h"
#include "proto/image.h"

#include <criterion/criterion.h>
#include <string.h>

Test(image, a_content_is_named_by_its_bytes)
{
	/* SHA-256 of "abc", FIPS 180-2, appendix B.1 */
	static const uint8_t abc[CONTENT_NAME_LEN] = {0xba, 0x78, 0x16, 0xbf, 0x8f, 0x01,
						      0xcf, 0xea, 0x41, 0x41, 0x40, 0xde,
						      0x5d, 0xae, 0x22, 0x23};
	struct content *a = content_new("abc", 3), *named = content_named(abc);

	cr_assert_eq(memcmp(a->name, abc, sizeof(abc)), 0);
	cr_assert_str_eq((char *)a->data, "abc");
	cr_assert(!a->missing && named->missing && named->len == 0);
	content_unref(a);
	content_unref(named);
}

Test(image, an_image_keeps_its_contents)
{
	struct content **list = hv_xcalloc(1, sizeof(struct content *));
	struct content *xml = content_new("<domain/>", 9);
	struct image *i;

	list[0] = content_ref(xml);
	i = image_new(hv_xmemdup("state", 5), 5, list, 1);
	content_unref(xml);
	image_unref(image_ref(i));
	cr_assert_str_eq((char *)i->contents[0]->data, "<domain/>");
	image_unref(i);
	image_unref(NULL);
}
