/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/guest/text.h"

#include "base/utf8.h"

#include <string.h>

#define ELLIPSIS "..."

bool guest_char_safe(uint32_t c)
{
	return !unicode_is_control(c) && !unicode_rearranges(c);
}

static char *clean(const char *raw, size_t len, size_t max, bool lines, bool *cut)
{
	char *text = hv_xcalloc(1, (3 * len < max ? 3 * len : max) + 1);

	for (size_t at = 0, used = 0; at < len;) {
		uint32_t c = 0;
		size_t n = utf8_decode((const uint8_t *)raw + at, &c);
		bool keep = n && (guest_char_safe(c) || (lines && (c == '\n' || c == '\t')));
		size_t size = keep ? n : sizeof(UTF8_REPLACEMENT) - 1;

		if (lines && c == '\r' && raw[at + 1] == '\n')
			size = 0;
		if (used + size > max) {
			*cut = true;
			break;
		}
		memcpy(text + used, keep ? raw + at : UTF8_REPLACEMENT, size);
		used += size;
		at += n ? n : 1;
	}
	return text;
}

char *guest_text(const char *raw, size_t max)
{
	_cleanup_free_ char *text = NULL;
	bool cut = false;

	hv_assert(max > strlen(ELLIPSIS));
	text = clean(raw, raw ? strlen(raw) : 0, max - strlen(ELLIPSIS), false, &cut);
	return hv_xasprintf("%s%s", text, cut ? ELLIPSIS : "");
}

char *guest_lines(const char *raw, size_t len, size_t max, bool *cut)
{
	return clean(raw, len, max, true, cut);
}
