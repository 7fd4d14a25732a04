/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/size.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define DECIMALS_MAX 6
static const char UNITS[] = "BKMGTP";

static char upper(char c)
{
	return c >= 'a' && c <= 'z' ? (char)(c - 'a' + 'A') : c;
}

/* The unit as a power of two; -1: no unit. */
static int unit_shift(const char *unit)
{
	const char *found = *unit ? strchr(UNITS, upper(*unit++)) : NULL;

	if (!found)
		return -1;
	if (found != UNITS && upper(*unit) == 'I')
		unit++;
	if (found != UNITS && upper(*unit) == 'B')
		unit++;
	return *unit ? -1 : (int)(found - UNITS) * 10;
}

/* Returns the number of digits. The value saturates at UINT64_MAX. */
static size_t read_digits(const char *text, uint64_t *ret)
{
	size_t n = 0;

	for (*ret = 0; text[n] >= '0' && text[n] <= '9'; n++)
		*ret = *ret > INT64_MAX / 10 ? UINT64_MAX : *ret * 10 + (uint64_t)(text[n] - '0');
	return n;
}

bool hv_parse_size(const char *text, uint64_t *ret_bytes, char **ret_why)
{
	uint64_t whole, fraction = 0, scale = 1;
	size_t digits = read_digits(text, &whole), decimals = 0;
	const char *unit = text + digits;
	int shift;

	if (*unit == '.')
		decimals = read_digits(unit + 1, &fraction);
	unit += decimals ? decimals + 1 : 0;
	if (digits && !*unit && (whole || fraction)) {
		*ret_why = hv_xasprintf(
		    "the size '%.24s' has no unit: write %.24sM for MiB or %.24sG for GiB", text,
		    text, text);
		return false;
	}
	shift = *unit ? unit_shift(unit + (*unit == ' ')) : 0;
	if (!digits || shift < 0 || decimals > DECIMALS_MAX || (fraction && !shift)) {
		*ret_why = hv_xasprintf(
		    "'%.24s' is not a size: write a number and a unit, such as 512M, 4G or 1.5T",
		    text);
		return false;
	}
	if (whole >= (uint64_t)INT64_MAX >> shift) {
		*ret_why = hv_xasprintf("the size '%.24s' is too large", text);
		return false;
	}
	while (decimals--)
		scale *= 10;
	*ret_bytes = whole << shift;
	if (fraction)
		*ret_bytes += ((fraction << (shift - 10)) + scale - 1) / scale * 1024;
	return true;
}

const char *hv_size_text(uint64_t bytes, char text[HV_SIZE_TEXT_MAX])
{
	unsigned unit = 0, tenths;
	uint64_t whole = bytes;

	for (; whole >= 1024 && UNITS[unit + 1]; unit++)
		whole /= 1024;
	tenths = (unsigned)((bytes - (whole << unit * 10)) * 10 >> unit * 10) % 10;
	if (tenths)
		snprintf(text, HV_SIZE_TEXT_MAX, "%" PRIu64 ".%u %ciB", whole, tenths, UNITS[unit]);
	else
		snprintf(text, HV_SIZE_TEXT_MAX, "%" PRIu64 " %c%s", whole, UNITS[unit],
			 unit ? "iB" : "");
	return text;
}
