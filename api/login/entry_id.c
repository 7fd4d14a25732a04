/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/login/entry_id.h"

#include "base/text.h"
#include "proto/ids.h"

#include <ctype.h>

#define SID_HEAD 8 /* revision, count of the numbers that follow, authority */
#define RID_BYTES 4

/* Windows stores the first three parts with the low byte first, and shows them the other way. */
char *id_of_object_guid(const void *value, size_t len)
{
	static const uint8_t order[] = {3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15};
	const uint8_t *bytes = value;
	struct buffer id = {0};

	if (len != sizeof(order))
		return NULL;
	for (size_t i = 0; i < len; i++)
		buffer_printf(&id, "%s%02x", i >= 4 && i <= 10 && i % 2 == 0 ? "-" : "",
			      bytes[order[i]]);
	return buffer_take(&id);
}

char *id_of_entry_uuid(const void *value, size_t len)
{
	_cleanup_free_ char *id = len == HV_UUID_LEN ? hv_xstrndup(value, len) : NULL;

	for (char *at = id; at && *at; at++)
		*at = (char)tolower((unsigned char)*at);
	return hv_uuid_valid(id) ? steal_ptr(id) : NULL;
}

uint32_t sid_rid(const void *sid, size_t len)
{
	const uint8_t *bytes = sid;
	uint32_t rid = 0;

	if (len <= SID_HEAD || len != SID_HEAD + (size_t)bytes[1] * RID_BYTES)
		return 0;
	for (size_t i = 1; i <= RID_BYTES; i++)
		rid = rid << 8 | bytes[len - i];
	return rid;
}

char *sid_filter(const void *sid, size_t len, uint32_t rid)
{
	const uint8_t *bytes = sid;
	struct buffer filter = {0};

	if (!sid_rid(sid, len))
		return NULL;
	buffer_printf(&filter, "(objectSid=");
	for (size_t i = 0; i < len - RID_BYTES; i++)
		buffer_printf(&filter, "\\%02x", bytes[i]);
	for (size_t i = 0; i < RID_BYTES; i++)
		buffer_printf(&filter, "\\%02x", rid >> 8 * i & 0xff);
	buffer_printf(&filter, ")");
	return buffer_take(&filter);
}
