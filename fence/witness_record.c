/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/witness_record.h"

#include "proto/wire.h"

#include <string.h>

#define SUM_AT (WITNESS_RECORD - 4)

static const uint8_t magic[] = {'h', 'v', 'w', 'i', 't', 'n', 's', '1'};

static void put(uint8_t *at, size_t len, uint64_t value)
{
	for (size_t i = 0; i < len; i++)
		at[i] = (uint8_t)(value >> 8 * i);
}

static uint64_t get(const uint8_t *at, size_t len)
{
	uint64_t value = 0;

	for (size_t i = 0; i < len; i++)
		value |= (uint64_t)at[i] << 8 * i;
	return value;
}

void witness_record_pack(const struct witness_record *r, uint8_t ret[WITNESS_RECORD])
{
	memcpy(ret, magic, sizeof(magic));
	put(ret + 8, 4, r->id);
	put(ret + 12, 4, r->node);
	put(ret + 16, 8, r->count);
	put(ret + 24, 8, r->echo);
	put(ret + 32, 8, r->mark);
	put(ret + 40, 4, r->flags);
	put(ret + SUM_AT, 4, wire_crc32c(0, ret, SUM_AT));
}

bool witness_record_unpack(const uint8_t bytes[WITNESS_RECORD], struct witness_record *ret)
{
	if (memcmp(bytes, magic, sizeof(magic)) != 0 ||
	    get(bytes + SUM_AT, 4) != wire_crc32c(0, bytes, SUM_AT))
		return false;
	*ret = (struct witness_record){.id = (uint32_t)get(bytes + 8, 4),
				       .node = (uint32_t)get(bytes + 12, 4),
				       .count = get(bytes + 16, 8),
				       .echo = get(bytes + 24, 8),
				       .mark = get(bytes + 32, 8),
				       .flags = (uint32_t)get(bytes + 40, 4)};
	return true;
}
