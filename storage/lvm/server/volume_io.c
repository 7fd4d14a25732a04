/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A volume's bytes, read and written on its LUNs without a device of its own. */
#include "storage/lvm/server/files.h"

#define ZERO_BYTES (64 * HV_MIB) /* between two signs of progress */

bool volume_transfer(const Hv__LunCatalog *t, const Hv__LunVolume *v, enum transfer how,
		     void *blocks, uint64_t len, uint64_t at)
{
	uint64_t start = 0;

	if (at + len > table_capacity(v))
		return refuse(EIO, "volume v%" PRIu64 " is shorter than its file", v->number);
	for (size_t i = 0; i < v->n_segments; i++) {
		const Hv__LunSegment *s = v->segments[i];
		const uint64_t end = start + s->extents * LUN_EXTENT_BYTES;
		const uint64_t from = MAX(at, start), to = MIN(at + len, end);

		if (from < to &&
		    !member_transfer(t, s->lun, how,
				     how == ZEROES ? NULL : (uint8_t *)blocks + (from - at),
				     to - from, s->first * LUN_EXTENT_BYTES + from - start))
			return false;
		start = end;
	}
	return true;
}

bool volume_read(void *look, void *data, uint64_t len, uint64_t at)
{
	const struct look *l = look;
	const uint64_t valid = at < l->length.valid ? MIN(len, l->length.valid - at) : 0;
	const uint64_t skip = at % LUN_BLOCK;
	_cleanup_free_ uint8_t *blocks = NULL;

	memset((uint8_t *)data + valid, 0, len - valid);
	if (!valid)
		return true;
	blocks = blocks_new(skip + valid);
	if (!volume_transfer(l->catalog->t, l->volume, READS, blocks,
			     roundup(skip + valid, LUN_BLOCK), at - skip))
		return false;
	memcpy(data, blocks + skip, valid);
	return true;
}

bool volume_write(struct look *l, const void *data, size_t len, uint64_t at)
{
	const uint64_t skip = at % LUN_BLOCK, all = roundup(skip + len, LUN_BLOCK);
	_cleanup_free_ uint8_t *blocks = blocks_new(all);

	hv_assert(at - skip <= l->length.valid);
	memcpy(blocks + skip, data, len);
	if (!volume_read(l, blocks, skip, at - skip) ||
	    !volume_read(l, blocks + skip + len, all - skip - len, at + len) ||
	    !volume_transfer(l->catalog->t, l->volume, WRITES, blocks, all, at - skip))
		return false;
	l->length.valid = MAX(l->length.valid, at + len);
	return true;
}

bool volume_zero_until(struct look *l, uint64_t end)
{
	if (l->length.valid < end && !volume_write(l, "", 0, l->length.valid))
		return false;
	while (l->length.valid < end) {
		const uint64_t from = roundup(l->length.valid, LUN_BLOCK);
		const uint64_t len = MIN(roundup(end, LUN_BLOCK) - from, ZERO_BYTES);

		if (!volume_transfer(l->catalog->t, l->volume, ZEROES, NULL, len, from))
			return false;
		l->length.valid = MIN(from + len, end);
		request_advanced();
		if (len == ZERO_BYTES && !request_goes_on())
			return false;
	}
	return true;
}

bool volume_grow(struct file *f, struct look *l, uint64_t least, uint64_t wanted,
		 enum urgency urgency)
{
	const uint64_t capacity = table_capacity(l->volume);
	const uint64_t free_bytes = table_free_bytes(l->catalog->t);
	_cleanup_change_ struct change c = {0};

	if (least > capacity + free_bytes)
		return lvm_refuse_as_full(least - capacity, free_bytes);
	if (MAX(least, wanted) <= capacity || !free_bytes)
		return true;
	return lvm_allocate(&c, urgency, f->number, least, wanted) && file_look(f, l);
}
