/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a disk of a point at any offset. Guests read less than a chunk at a time, hence the caches. */
#include "backup/disk.h"

#include "backup/read_ahead.h"

#include <string.h>

#define SEGMENT_SLOTS 64
#define CHUNK_CACHE_BYTES (16U << 20)

/* A slot stays locked while it is filled, so that several threads fetch a blob once. */
struct segment_slot {
	pthread_mutex_t lock;
	struct segment segment;
};

struct chunk_slot {
	pthread_mutex_t lock;
	struct id id;
	struct bytes plain;
};

struct reader {
	struct repo *repo;
	const Hv__BasisDisk *disk;
	struct id zeros;
	struct read_ahead *ahead; /* NULL: the line is short */
	struct segment_slot segments[SEGMENT_SLOTS];
	size_t n_chunks;
	struct chunk_slot chunks[];
};

/* False: the segment's tree is missing or damaged. */
static bool find_chunk(void *user, uint64_t chunk, struct id *ret)
{
	struct reader *r = user;
	size_t number = (size_t)(chunk / SEGMENT_CHUNKS);
	struct segment_slot *slot = &r->segments[number % SEGMENT_SLOTS];
	bool found;

	pthread_mutex_lock(&slot->lock);
	if (!slot->segment.loaded || slot->segment.first / SEGMENT_CHUNKS != number)
		segment_load(r->repo, r->disk, number, &slot->segment);
	found = slot->segment.loaded;
	*ret = slot->segment.chunks[chunk % SEGMENT_CHUNKS];
	pthread_mutex_unlock(&slot->lock);
	return found;
}

static bool read_part(struct reader *r, uint64_t chunk, size_t from, size_t len, uint8_t *ret)
{
	struct chunk_slot *slot = &r->chunks[chunk % r->n_chunks];
	struct id id;
	bool whole;

	if (!find_chunk(r, chunk, &id))
		return false;
	if (id_equal(&id, &r->zeros)) {
		memset(ret, 0, len);
		return true;
	}
	pthread_mutex_lock(&slot->lock);
	if (!slot->plain.data || !id_equal(&slot->id, &id)) {
		bytes_done(&slot->plain);
		if (r->ahead)
			slot->plain = read_ahead_take(r->ahead, chunk);
		if (!slot->plain.data)
			slot->plain = blob_read(r->repo, &id, false);
		slot->id = id;
	}
	whole = slot->plain.data && slot->plain.len == chunk_length(r->disk, chunk);
	if (whole)
		memcpy(ret, slot->plain.data + from, len);
	pthread_mutex_unlock(&slot->lock);
	return whole;
}

static bool read_range(void *user, uint8_t *ret, size_t len, uint64_t offset)
{
	struct reader *r = user;
	uint32_t size = r->disk->chunk_bytes;
	bool whole = true;

	activity.reading++;
	for (size_t part; whole && len; ret += part, offset += part, len -= part) {
		size_t from = (size_t)(offset % size);

		part = len < size - from ? len : size - from;
		whole = read_part(r, offset / size, from, part, ret);
	}
	activity.reading--;
	if (!whole)
		activity.read_failed = true;
	return whole;
}

static bool is_zeros(struct reader *r, uint64_t chunk)
{
	struct id id;

	return find_chunk(r, chunk, &id) && id_equal(&id, &r->zeros);
}

/* Ends with the segment, so that one answer loads one tree. */
static uint32_t find_extent(void *user, uint32_t len, uint64_t offset, bool *ret_zeros)
{
	struct reader *r = user;
	uint64_t size = r->disk->chunk_bytes, next = offset / size + 1;

	activity.reading++;
	*ret_zeros = is_zeros(r, next - 1);
	while (next * size < offset + len && next % SEGMENT_CHUNKS &&
	       is_zeros(r, next) == *ret_zeros)
		next++;
	activity.reading--;
	return next * size < offset + len ? (uint32_t)(next * size - offset) : len;
}

struct nbd_export disk_export(struct repo *repo, const Hv__BasisDisk *d)
{
	size_t count = CHUNK_CACHE_BYTES / (d->chunk_bytes < 65536 ? 65536 : d->chunk_bytes);
	struct reader *r = hv_xcalloc(1, sizeof(*r) + count * sizeof(*r->chunks));

	r->repo = repo;
	r->disk = d;
	r->zeros = zero_chunk_id(d);
	r->n_chunks = count;
	r->ahead = line_is_long(repo->store) ? read_ahead_new(repo, d, find_chunk, r) : NULL;
	for (size_t i = 0; i < SEGMENT_SLOTS; i++)
		pthread_mutex_init(&r->segments[i].lock, NULL);
	for (size_t i = 0; i < count; i++)
		pthread_mutex_init(&r->chunks[i].lock, NULL);
	return (struct nbd_export){d->name, d->bytes, r, read_range, find_extent};
}
