/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk.h"

#include "base/fail.h"
#include "proto/message.h"

#include <stdio.h>
#include <string.h>

#define SMALL_CHUNK (256U << 10)
#define LARGE_CHUNK (1U << 20)
#define LARGE_DISK (1ULL << 40) /* above this size the index would need too much memory */
#define GROUP_SEGMENTS 256	/* in one folder */
#define SEGMENT_FILE "data"
#define NAME_MAX_LEN 24

static uint64_t divide_up(uint64_t a, uint64_t b)
{
	return (a + b - 1) / b;
}

struct id *disk_trees(const Hv__BasisDisk *d)
{
	return (struct id *)d->segments.data;
}

uint64_t disk_chunks(const Hv__BasisDisk *d)
{
	return divide_up(d->bytes, d->chunk_bytes);
}

size_t disk_segments(const Hv__BasisDisk *d)
{
	return (size_t)divide_up(disk_chunks(d), SEGMENT_CHUNKS);
}

size_t chunk_length(const Hv__BasisDisk *d, uint64_t chunk)
{
	uint64_t left = d->bytes - chunk * d->chunk_bytes;

	return left < d->chunk_bytes ? (size_t)left : d->chunk_bytes;
}

struct id zero_chunk_id(const Hv__BasisDisk *d)
{
	static _Thread_local uint32_t known_bytes;
	static _Thread_local struct id known;

	if (known_bytes != d->chunk_bytes) {
		_cleanup_free_ uint8_t *zeros = hv_xcalloc(d->chunk_bytes, 1);

		known = id_of(zeros, known_bytes = d->chunk_bytes);
	}
	return known;
}

static bool size_valid(const Hv__BasisDisk *d)
{
	return d->chunk_bytes >= CHUNK_MIN && d->chunk_bytes <= CHUNK_MAX && d->bytes <= DISK_MAX &&
	       disk_chunks(d) <= DISK_CHUNKS_MAX;
}

bool disk_valid(const Hv__BasisDisk *d)
{
	return size_valid(d) && d->segments.len == disk_segments(d) * sizeof(struct id) &&
	       d->unread.len == divide_up(disk_chunks(d), 8);
}

Hv__BasisDisk *disk_new(const char *name, uint64_t bytes, uint32_t chunk_bytes)
{
	Hv__BasisDisk *d = MESSAGE_NEW(basis_disk);

	d->name = hv_xstrdup(name);
	d->bytes = bytes;
	d->chunk_bytes = chunk_bytes ? chunk_bytes : bytes > LARGE_DISK ? LARGE_CHUNK : SMALL_CHUNK;
	if (!size_valid(d))
		fail(HV_TOO_LARGE, "disk %s is larger than 64 TiB", name);
	d->segments.len = disk_segments(d) * sizeof(struct id);
	d->segments.data = hv_xcalloc(d->segments.len + 1, 1);
	d->unread.len = (size_t)divide_up(disk_chunks(d), 8);
	d->unread.data = hv_xcalloc(d->unread.len + 1, 1);
	for (uint64_t i = disk_chunks(d); i-- > 0;)
		bit_put(d->unread.data, i, true);
	return d;
}

uint64_t disk_unread_bytes(const Hv__BasisDisk *d)
{
	uint64_t count = 0;

	for (size_t i = 0; i < d->unread.len; i++)
		count += (uint64_t)__builtin_popcount(d->unread.data[i]);
	return count * d->chunk_bytes;
}

/* ---- segments */

void segment_init(const Hv__BasisDisk *d, size_t number, struct segment *ret)
{
	uint64_t first = (uint64_t)number * SEGMENT_CHUNKS,
		 left = d->bytes - first * d->chunk_bytes;
	uint64_t whole = (uint64_t)SEGMENT_CHUNKS * d->chunk_bytes;

	*ret = (struct segment){.first = first, .bytes = left < whole ? left : whole};
	ret->count = (size_t)divide_up(ret->bytes, d->chunk_bytes);
}

static void take_segment(void *segments, const struct fetched *f)
{
	struct segment *s = (struct segment *)segments + f->i;
	_cleanup_tree_ struct tree t = {0};

	s->loaded = scan_tree(f->plain, &t) && t.nodes == 1 && t.bytes == s->bytes &&
		    t.chunks.count == s->count;
	if (s->loaded)
		memcpy(s->chunks, t.chunks.at, s->count * sizeof(struct id));
}

void segments_load(struct repo *r, const Hv__BasisDisk *d, struct segment *segments, size_t count)
{
	_cleanup_ids_ struct ids trees = {0};

	for (size_t i = 0; i < count; i++)
		ids_add(&trees, &disk_trees(d)[segments[i].first / SEGMENT_CHUNKS]);
	fetch_blobs(r, trees.at, count, true, take_segment, segments);
}

bool segment_load(struct repo *r, const Hv__BasisDisk *d, size_t number, struct segment *ret)
{
	segment_init(d, number, ret);
	segments_load(r, d, ret, 1);
	return ret->loaded;
}

_Static_assert(SEGMENT_CHUNKS == 8 * sizeof(struct id), "the ledger keeps a mask like an id");

static struct id mask_of(const Hv__BasisDisk *d, const struct segment *s)
{
	struct id zeros = zero_chunk_id(d), mask = {0};

	for (size_t i = 0; i < s->count; i++)
		bit_put(mask.bytes, i, !id_equal(&s->chunks[i], &zeros));
	return mask;
}

static bool note_if_whole(struct repo *r, const Hv__BasisDisk *d, const struct segment *s)
{
	struct id mask = mask_of(d, s);

	if (!s->whole && !index_has_chunks(r->index, s->chunks, s->count, false))
		return false;
	ledger_add(r, LEDGER_SEGMENT, &disk_trees(d)[s->first / SEGMENT_CHUNKS], &mask);
	return true;
}

void segment_store(struct packer *trees, Hv__BasisDisk *d, const struct segment *s)
{
	json_auto_t *folder = json_array();

	dir_add_file(folder, SEGMENT_FILE, s->bytes, s->chunks, s->count);
	disk_trees(d)[s->first / SEGMENT_CHUNKS] = dir_store(trees, folder);
	note_if_whole(trees->repo, d, s);
}

bool disk_is_whole(struct repo *r, const Hv__BasisDisk *d)
{
	for (size_t n = 0; n < disk_segments(d); n++)
		if (!ledger_has(r, LEDGER_SEGMENT, &disk_trees(d)[n], NULL))
			return false;
	return true;
}

/* ---- going on from a former backup */

/* Marks the chunks as unread that the repository lacks. */
static void check_segments(struct repo *r, Hv__BasisDisk *d, struct segment *batch, size_t count)
{
	segments_load(r, d, batch, count);
	for (const struct segment *s = batch; s < batch + count; s++) {
		if (s->loaded)
			index_complete(r);
		if (s->loaded && note_if_whole(r, d, s))
			continue;
		for (size_t i = 0; i < s->count; i++)
			if (!s->loaded || !index_find(r->index, &s->chunks[i], false))
				bit_put(d->unread.data, s->first + i, true);
	}
}

/* A segment whose size has changed with the disk's stays unread. */
void disk_inherit(struct repo *r, Hv__BasisDisk *d, const Hv__BasisDisk *former)
{
	_cleanup_free_ struct segment *batch = hv_xcalloc(SEGMENT_BATCH, sizeof(*batch));
	bool grown = former->bytes < d->bytes;
	size_t kept =
	    grown ? (size_t)(former->bytes / d->chunk_bytes / SEGMENT_CHUNKS) : disk_segments(d);

	if (former->chunk_bytes != d->chunk_bytes || former->bytes > d->bytes || !kept)
		return;
	memcpy(disk_trees(d), disk_trees(former), kept * sizeof(struct id));
	memcpy(d->unread.data, former->unread.data,
	       grown ? kept * SEGMENT_CHUNKS / 8 : d->unread.len);
	for (uint64_t beyond = disk_chunks(d); beyond % 8; beyond++)
		bit_put(d->unread.data, beyond, false);
	for (size_t n = 0; n < kept;) {
		size_t count = 0;

		for (; n < kept && count < SEGMENT_BATCH; n++)
			if (!ledger_has(r, LEDGER_SEGMENT, &disk_trees(d)[n], NULL))
				segment_init(d, n, &batch[count++]);
		check_segments(r, d, batch, count);
	}
}

/* False: the segment has stored no data. */
static bool find_stored(struct repo *r, const Hv__BasisDisk *d, size_t number, struct id *ret_mask)
{
	struct segment s;

	if (!ledger_has(r, LEDGER_SEGMENT, &disk_trees(d)[number], ret_mask))
		*ret_mask = segment_load(r, d, number, &s) ? mask_of(d, &s) : (struct id){0};
	return !id_equal(ret_mask, &(struct id){0});
}

bool disk_is_empty(struct repo *r, const Hv__BasisDisk *d)
{
	uint64_t whole = d->bytes / d->chunk_bytes;

	for (size_t n = 0; n < disk_segments(d); n++) {
		struct id stored;

		if (!find_stored(r, d, n, &stored))
			continue;
		for (size_t i = 0; i < SEGMENT_CHUNKS && n * SEGMENT_CHUNKS + i < whole; i++)
			if (bit_get(stored.bytes, i))
				return false;
	}
	return whole > 0;
}

static bool is_allocated(const Hv__BasisDisk *d, struct nbd *from, uint64_t chunk)
{
	uint8_t bit = 0;

	nbd_find_allocated(from, 0, chunk * d->chunk_bytes, chunk_length(d, chunk), d->chunk_bytes,
			   &bit);
	return bit;
}

bool disk_find_cuts(struct repo *r, Hv__BasisDisk *d, struct nbd *from)
{
	uint64_t last_kept = 0;
	struct segment s;

	for (size_t n = 0; n < disk_segments(d); n++) {
		uint8_t data[SEGMENT_CHUNKS / 8] = {0};
		struct id stored;

		if (!find_stored(r, d, n, &stored))
			continue;
		segment_init(d, n, &s);
		nbd_find_data(from, 0, s.first * d->chunk_bytes, s.bytes, d->chunk_bytes, data);
		for (uint64_t i = 0, chunk = s.first; i < s.count; i++, chunk++) {
			bool has_data = bit_get(stored.bytes, i);

			if (has_data && bit_get(data, i))
				last_kept = chunk;
			if (!has_data || bit_get(data, i) || bit_get(d->unread.data, chunk))
				continue;
			/* A short chunk counts as data even if it is all zeros. */
			if (chunk_length(d, chunk) == d->chunk_bytes &&
			    is_allocated(d, from, chunk))
				return false;
			bit_put(d->unread.data, chunk, true);
			/* The cut may have begun inside the last chunk that is left. */
			if (chunk_length(d, chunk) == d->chunk_bytes)
				bit_put(d->unread.data, last_kept, true);
		}
	}
	return true;
}

/* ---- the disk's folder: GROUP/SEGMENT/data, in the order of their names */

static const char *group_name(size_t group, char ret[NAME_MAX_LEN])
{
	snprintf(ret, NAME_MAX_LEN, "%05zu", group);
	return ret;
}

static const char *segment_name(size_t number, char ret[NAME_MAX_LEN])
{
	snprintf(ret, NAME_MAX_LEN, "%03zu", number % GROUP_SEGMENTS);
	return ret;
}

struct id disk_store_tree(struct packer *trees, const Hv__BasisDisk *d)
{
	json_auto_t *top = json_array();
	char name[NAME_MAX_LEN];

	hv_assert(!disk_unread_bytes(d));
	for (size_t first = 0; first < disk_segments(d); first += GROUP_SEGMENTS) {
		json_auto_t *group = json_array();
		struct id id;

		for (size_t n = first; n < first + GROUP_SEGMENTS && n < disk_segments(d); n++)
			dir_add_folder(group, segment_name(n, name), &disk_trees(d)[n]);
		id = dir_store(trees, group);
		dir_add_folder(top, group_name(first / GROUP_SEGMENTS, name), &id);
	}
	return dir_store(trees, top);
}

struct groups {
	Hv__BasisDisk *disk;
	atomic_bool damaged;
};

/* The names in a tree ascend, so the number of its folders is all that has to be checked. */
static void take_group(void *user, const struct fetched *f)
{
	struct groups *g = user;
	size_t first = f->i * GROUP_SEGMENTS, left = disk_segments(g->disk) - first;
	_cleanup_tree_ struct tree t = {0};

	if (scan_tree(f->plain, &t) &&
	    t.subtrees.count == (left < GROUP_SEGMENTS ? left : GROUP_SEGMENTS))
		memcpy(disk_trees(g->disk) + first, t.subtrees.at,
		       t.subtrees.count * sizeof(struct id));
	else
		g->damaged = true;
}

bool disk_load_tree(struct repo *r, Hv__BasisDisk *d, const struct id *tree)
{
	_cleanup_bytes_ struct bytes text = blob_read(r, tree, true);
	_cleanup_tree_ struct tree top = {0};
	struct groups g = {.disk = d};

	if (!scan_tree(text, &top) ||
	    top.subtrees.count != divide_up(disk_segments(d), GROUP_SEGMENTS))
		return false;
	fetch_blobs(r, top.subtrees.at, top.subtrees.count, true, take_group, &g);
	return !g.damaged;
}

/* Of the disk's first or last segment. 0: it cannot be read. */
static uint64_t outer_segment_bytes(struct repo *r, struct id at, bool last, uint64_t *ret_number)
{
	*ret_number = 0;
	for (int level = 0;; level++) {
		_cleanup_bytes_ struct bytes text = blob_read(r, &at, true);
		_cleanup_tree_ struct tree t = {0};
		size_t place;

		if (!scan_tree(text, &t) || (level < 2 && !t.subtrees.count))
			return 0;
		if (level == 2)
			return t.bytes <= (uint64_t)CHUNK_MAX * SEGMENT_CHUNKS ? t.bytes : 0;
		place = last ? t.subtrees.count - 1 : 0;
		*ret_number = *ret_number * GROUP_SEGMENTS + place;
		at = t.subtrees.at[place];
	}
}

uint64_t disk_measure_tree(struct repo *r, const struct id *tree, uint32_t *ret_chunk_bytes)
{
	uint64_t number, first = outer_segment_bytes(r, *tree, false, &number);
	uint64_t last = outer_segment_bytes(r, *tree, true, &number);

	*ret_chunk_bytes = number ? (uint32_t)(first / SEGMENT_CHUNKS) : SMALL_CHUNK;
	return first && last ? number * first + last : 0;
}
