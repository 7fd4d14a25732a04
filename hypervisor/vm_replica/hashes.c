/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_replica/hashes.h"

#include "backup/repo/crypto.h"

#include <sys/param.h>

_Static_assert(PAGED_BLOCKS <= RANGE_BLOCKS / BLOCK_PAGES, "the hashes of pages fit, too");

/* Units beyond `len` get zeros for a hash. */
static void add_block(Hv__RoundHashes *h, const uint8_t *block, size_t len, size_t unit)
{
	for (size_t at = 0; at < BLOCK_BYTES; at += unit) {
		struct id sum = at < len ? id_of(block + at, MIN(unit, len - at)) : (struct id){0};

		memcpy(h->hashes.data + h->hashes.len, sum.bytes, HASH_BYTES);
		h->hashes.len += HASH_BYTES;
	}
}

static bool add_blocks(Hv__RoundHashes *h, struct nbd *disk, const Hv__RoundRange *r,
		       uint32_t place, uint32_t count)
{
	static uint8_t buffer[FRAME_BLOCKS * BLOCK_BYTES];
	uint64_t offset = (r->first + place) * BLOCK_BYTES;
	size_t len = MIN(count * BLOCK_BYTES, disk->bytes - offset);
	bool read = nbd_try_read(disk, 0, buffer, len, offset);

	for (size_t at = 0; at < len; at += BLOCK_BYTES) {
		size_t size = read ? MIN(BLOCK_BYTES, len - at) : 0;

		if (read && is_zeros(buffer + at, size))
			bit_put(h->present.data, place + at / BLOCK_BYTES, false);
		else
			add_block(h, buffer + at, size, r->pages ? PAGE_BYTES : BLOCK_BYTES);
	}
	return read;
}

bool hashes_read(struct nbd *disk, const Hv__RoundRange *range, Hv__RoundHashes *ret)
{
	static uint8_t sums[RANGE_BLOCKS * HASH_BYTES], present[RANGE_BLOCKS / 8];
	uint64_t offset = range->first * BLOCK_BYTES;
	bool read = true;

	hv__round_hashes__init(ret);
	memset(present, 0, sizeof(present));
	ret->present = (ProtobufCBinaryData){(range->count + 7) / 8, present};
	ret->hashes.data = sums;
	nbd_find_data(disk, 0, offset, MIN(range->count * BLOCK_BYTES, disk->bytes - offset),
		      BLOCK_BYTES, present);
	for (uint32_t i = 0; i < range->count;) {
		uint32_t count = 0;

		while (count < FRAME_BLOCKS && i + count < range->count &&
		       bit_get(present, i + count))
			count++;
		if (count)
			read &= add_blocks(ret, disk, range, i, count);
		i += MAX(count, 1);
	}
	return read;
}
