/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A volume's bytes, read and written on its LUNs without a device of its own. */
#include "storage/lvm/server/files.h"

#define ZERO_BYTES (64 * HV_MIB) /* between two signs of progress */
#define TRASH_MS 20000
#define REFUSALS_MAX 100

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
				     !blocks ? NULL : (uint8_t *)blocks + (from - at), to - from,
				     s->first * LUN_EXTENT_BYTES + from - start))
			return false;
		start = end;
	}
	return true;
}

/* After 2 GiB of a raw image, qemu-img goes on one sector before a block's end. */
bool volume_takes_directly(const void *data, uint64_t len, uint64_t at)
{
	return !((uintptr_t)data % LUN_BLOCK) &&
	       (!((at | len) % LUN_BLOCK) || !((at | len) % members_sector_bytes()));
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
	if (volume_takes_directly(data, valid, at))
		return volume_transfer(l->catalog->t, l->volume, READS, data, valid, at);
	blocks = blocks_raw(skip + valid);
	if (!volume_transfer(l->catalog->t, l->volume, READS, blocks,
			     roundup(skip + valid, LUN_BLOCK), at - skip))
		return false;
	memcpy(data, blocks + skip, valid);
	return true;
}

static bool write_padded(struct look *l, const void *data, size_t len, uint64_t at)
{
	const uint64_t skip = at % LUN_BLOCK, all = roundup(skip + len, LUN_BLOCK);
	_cleanup_free_ uint8_t *blocks = blocks_raw(all);

	memcpy(blocks + skip, data, len);
	return volume_read(l, blocks, skip, at - skip) &&
	       volume_read(l, blocks + skip + len, all - skip - len, at + len) &&
	       volume_transfer(l->catalog->t, l->volume, WRITES, blocks, all, at - skip);
}

bool volume_write(struct look *l, const void *data, size_t len, uint64_t at)
{
	/* A write of no bytes zeroes the rest of its block. */
	const bool is_aligned = len && volume_takes_directly(data, len, at);

	hv_assert(at - at % LUN_BLOCK <= l->length.valid);
	if (is_aligned ? !volume_transfer(l->catalog->t, l->volume, WRITES, (void *)data, len, at)
		       : !write_padded(l, data, len, at))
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

/* hypervisord empties the trash when the free room gets near the reserve. */
static bool await_trash(struct file *f, struct look *l)
{
	const uint64_t until_ms = mono_ms() + TRASH_MS;

	while (room_left((struct space){.bytes = table_bytes(l->catalog->t),
					.free_bytes = table_free_bytes(l->catalog->t)}) <
	       LUN_EXTENT_BYTES) {
		if (mono_ms() >= until_ms)
			return refuse(ENOSPC,
				      "storage %s is full, and its trash does not give way: "
				      "see 'hvcluster trash'",
				      server.name);
		if (!request_pause() || !file_look(f, l))
			return false;
	}
	request_advanced();
	return true;
}

static bool allocate(struct file *f, struct look *l, struct need need, enum urgency urgency)
{
	_cleanup_change_ struct change c = {0};

	return lvm_allocate(&c, urgency, f->number, need) && file_look(f, l);
}

bool volume_grow(struct file *f, struct look *l, struct need need, enum urgency urgency)
{
	for (unsigned refusals = 0;;) {
		const uint64_t capacity = table_capacity(l->volume);
		struct space space = table_space(l->catalog->t);
		const uint64_t granted = growth_grant(space, capacity, need);
		struct need part = {.purpose = FOR_COMMAND};

		if (granted >= need.least)
			return granted == capacity || allocate(f, l, need, urgency);
		if (need.purpose != FOR_COMMAND || !space.trash_bytes ||
		    !room_fits(space, roundup(need.least, LUN_EXTENT_BYTES) - capacity,
			       ROOM_ORDINARY))
			return lvm_refuse_as_full(space, need.least - capacity);
		space.trash_bytes = 0;
		part.least = capacity + room_left(space) / LUN_EXTENT_BYTES * LUN_EXTENT_BYTES;
		/* What was just deleted may still be in use for a moment. */
		if (part.least > capacity && !allocate(f, l, part, urgency) &&
		    (request.error != ENOSPC || ++refusals == REFUSALS_MAX))
			return false;
		if (!request_pause() || !file_look(f, l) || !await_trash(f, l))
			return false;
	}
}
