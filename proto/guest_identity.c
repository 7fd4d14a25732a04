/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/guest_identity.h"

#include "base/text.h"

#include <stdio.h>
#include <string.h>

void identity_swap_uuid(const char *uuid, char ret[HV_UUID_LEN + 1])
{
	const char *u = uuid;

	snprintf(ret, HV_UUID_LEN + 1, "%.2s%.2s%.2s%.2s-%.2s%.2s-%.2s%.2s-%.17s", u + 6, u + 4,
		 u + 2, u, u + 11, u + 9, u + 16, u + 14, u + 19);
}

bool identity_read_digits(const char *text, char ret[UUID_DIGITS + 1])
{
	size_t n = 0;

	for (const unsigned char *c = (const unsigned char *)text; *c; c++) {
		if (strchr("0123456789abcdefABCDEF", *c) && n < UUID_DIGITS)
			ret[n++] = (char)(*c | 0x20); /* small letters; digits have that bit */
		else if (!strchr(" -{}", *c))
			return false;
	}
	ret[n] = '\0';
	return n == UUID_DIGITS;
}

bool identity_serial_is_uuid(const char *serial, const char *uuid)
{
	const char *vmware = text_after(serial, VMWARE_SERIAL);
	char digits[UUID_DIGITS + 1], own[UUID_DIGITS + 1], swapped[HV_UUID_LEN + 1];

	if (!identity_read_digits(vmware ? vmware : serial, digits))
		return false;
	if (vmware || !hv_uuid_valid(uuid))
		return vmware;
	identity_swap_uuid(uuid, swapped);
	return (identity_read_digits(uuid, own) && strcmp(digits, own) == 0) ||
	       (identity_read_digits(swapped, own) && strcmp(digits, own) == 0);
}
