/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/duration.h"

#include <string.h>

bool duration_parse(const char *text, uint32_t plain_s, uint64_t *ret_s)
{
	const struct {
		const char *word;
		uint32_t seconds;
	} units[] = {{"", plain_s}, {"s", 1}, {"m", 60}, {"min", 60}, {"h", 3600}, {"d", DAY_S}};
	_cleanup_free_ char *digits = hv_xstrndup(text, strspn(text, "0123456789"));
	int64_t n;

	if (!hv_parse_number(digits, 0, INT32_MAX, &n))
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(units); i++) {
		if (units[i].seconds && strcmp(text + strlen(digits), units[i].word) == 0) {
			*ret_s = (uint64_t)n * units[i].seconds;
			return true;
		}
	}
	return false;
}
