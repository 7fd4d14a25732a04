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

static struct id *trees_of(const Hv__BasisDisk *d)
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
	_cleanup_free_ uint8_t *zeros = hv_xcalloc(d->chunk_bytes, 1);

	return id_of(zeros, d->chunk_bytes);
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

static void segment_init(const Hv__BasisDisk *d, size_t number, struct segment *ret)
{
	uint64_t first = (uint64_t)number * SEGMENT_CHUNKS,
		 left = d->bytes - first * d->chunk_bytes;
	uint64_t whole = (uint64_t)SEGMENT_CHUNKS * d->chunk_bytes;

	*ret = (struct segment){.first = first, .bytes = left < whole ? left : whole};
	ret->count = (size_t)divide_up(ret->bytes, d->chunk_bytes);
}

bool segment_load(struct repo *r, const Hv__BasisDisk *d, size_t number, struct segment *ret)
{
	json_auto_t *folder = dir_load(r, &trees_of(d)[number]);
	const json_t *file = dir_find(folder, SEGMENT_FILE);
	const json_t *content = json_object_get(file, "content");
	bool whole;

	segment_init(d, number, ret);
	whole = member_number(file, "size") == ret->bytes && json_array_size(content) == ret->count;
	for (size_t i = 0; whole && i < ret->count; i++)
		whole = id_parse(json_string_value(json_array_get(content, i)), &ret->chunks[i]);
	if (!whole)
		segment_init(d, number, ret);
	return whole;
}

void segment_store(struct packer *trees, Hv__BasisDisk *d, const struct segment *s)
{
	json_auto_t *folder = json_array();

	dir_add_file(folder, SEGMENT_FILE, s->bytes, s->chunks, s->count);
	trees_of(d)[s->first / SEGMENT_CHUNKS] = dir_store(trees, folder);
}

/* A segment whose size has changed with the disk's does not load, and so stays unread. */
void disk_inherit(struct repo *r, Hv__BasisDisk *d, const Hv__BasisDisk *former)
{
	struct segment s;

	if (former->chunk_bytes != d->chunk_bytes || former->bytes > d->bytes)
		return;
	for (size_t n = 0; n < disk_segments(former); n++) {
		trees_of(d)[n] = trees_of(former)[n];
		if (!segment_load(r, d, n, &s))
			continue;
		for (size_t i = 0; i < s.count && s.first + i < disk_chunks(former); i++)
			bit_put(d->unread.data, s.first + i,
				bit_get(former->unread.data, s.first + i) ||
				    !index_find(r->index, &s.chunks[i], false));
	}
}

void disk_find_cuts(struct repo *r, Hv__BasisDisk *d, struct nbd *from)
{
	struct id zeros = zero_chunk_id(d), empty = {0}; /* a tree that has only zeros */
	uint64_t last_kept = 0;
	struct segment s;

	for (size_t n = 0; n < disk_segments(d); n++) {
		uint8_t data[SEGMENT_CHUNKS / 8] = {0};
		size_t found = 0, stored = 0;

		if (id_equal(&trees_of(d)[n], &empty))
			continue;
		segment_init(d, n, &s);
		nbd_find_data(from, 0, s.first * d->chunk_bytes, s.bytes, d->chunk_bytes, data);
		for (size_t i = 0; i < s.count; i++)
			found += bit_get(data, i);
		if (found == s.count)
			last_kept = s.first + s.count - 1;
		if (found == s.count || !segment_load(r, d, n, &s))
			continue;
		for (uint64_t i = 0, chunk = s.first; i < s.count; i++, chunk++) {
			bool has_data = !id_equal(&s.chunks[i], &zeros);

			stored += has_data;
			if (has_data && bit_get(data, i))
				last_kept = chunk;
			if (!has_data || bit_get(data, i) || bit_get(d->unread.data, chunk))
				continue;
			bit_put(d->unread.data, chunk, true);
			/* The cut may have begun inside the last chunk that is left. */
			if (chunk_length(d, chunk) == d->chunk_bytes)
				bit_put(d->unread.data, last_kept, true);
		}
		if (!stored)
			empty = trees_of(d)[n];
	}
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
			dir_add_folder(group, segment_name(n, name), &trees_of(d)[n]);
		id = dir_store(trees, group);
		dir_add_folder(top, group_name(first / GROUP_SEGMENTS, name), &id);
	}
	return dir_store(trees, top);
}

bool disk_load_tree(struct repo *r, Hv__BasisDisk *d, const struct id *tree)
{
	json_auto_t *top = dir_load(r, tree);
	char name[NAME_MAX_LEN];

	for (size_t first = 0; first < disk_segments(d); first += GROUP_SEGMENTS) {
		json_auto_t *group = NULL;
		struct id id;

		if (node_subtree(dir_find(top, group_name(first / GROUP_SEGMENTS, name)), &id))
			group = dir_load(r, &id);
		for (size_t n = first; n < first + GROUP_SEGMENTS && n < disk_segments(d); n++)
			if (!node_subtree(dir_find(group, segment_name(n, name)), &trees_of(d)[n]))
				return false;
	}
	return true;
}

/* ---- threads */

struct worker {
	void (*work)(void *user, size_t link);
	void *user;
	size_t link;
	pthread_t thread;
};

static void *run_worker(void *data)
{
	const struct worker *w = data;

	w->work(w->user, w->link);
	return NULL;
}

void disk_work(void (*work)(void *user, size_t link), void *user)
{
	struct worker workers[NBD_LINKS];

	for (size_t i = 0; i < NBD_LINKS; i++) {
		workers[i] = (struct worker){.work = work, .user = user, .link = i};
		if (pthread_create(&workers[i].thread, NULL, run_worker, &workers[i]) != 0)
			fail(HV_LIMIT, "no thread could be made");
	}
	for (size_t i = 0; i < NBD_LINKS; i++)
		pthread_join(workers[i].thread, NULL);
}
