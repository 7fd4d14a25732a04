/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes a disk of a point back. Each thread takes one segment after the other. */
#include "backup/disk.h"

#include "base/clock.h"
#include "base/fail.h"

#include <string.h>

#define RUN_MAX (4U << 20) /* of a pack, in one request */

struct pass {
	struct repo *repo;
	const Hv__BasisDisk *disk;
	struct nbd *to;
	struct id zeros;
	atomic_size_t next;
	uint64_t deadline_us;
	_Atomic uint64_t data_bytes;
};

/* Chunks in a row, which are written in one request. */
struct output {
	size_t link, len;
	uint64_t offset;
	uint8_t *data;
};

static void flush(const struct pass *p, struct output *out)
{
	if (out->len)
		nbd_write(p->to, out->link, out->data, out->len, out->offset);
	out->len = 0;
}

static void write_chunk(const struct pass *p, struct output *out, uint64_t chunk,
			struct bytes plain)
{
	uint64_t offset = chunk * p->disk->chunk_bytes;

	if (offset != out->offset + out->len ||
	    out->len + plain.len > nbd_request_max(p->to, p->disk->chunk_bytes))
		flush(p, out);
	if (!out->len)
		out->offset = offset;
	memcpy(out->data + out->len, plain.data, plain.len);
	out->len += plain.len;
}

static _noreturn_ void fail_damaged(const struct pass *p, uint64_t chunk)
{
	fail(HV_CORRUPT,
	     "the point is damaged in disk %s at byte %llu: 'hvcluster backups verify' tells which "
	     "points are whole",
	     p->disk->name, (unsigned long long)chunk * p->disk->chunk_bytes);
}

/* Finds the chunks from `first` on that lie behind each other in one pack. Returns their number, or 0. */
static size_t find_run(struct pass *p, const struct segment *s, size_t first, struct blob *ret,
		       struct id *ret_pack)
{
	size_t count = 1;
	struct id pack;

	if (!index_get(p->repo->index, &s->chunks[first], false, ret, ret_pack))
		return 0;
	for (; first + count < s->count; count++) {
		struct blob *b = &ret[count];

		if (!index_get(p->repo->index, &s->chunks[first + count], false, b, &pack) ||
		    b->pack != ret->pack || b->offset != b[-1].offset + b[-1].length ||
		    b->offset - ret->offset > RUN_MAX)
			break;
	}
	return count;
}

static size_t restore_run(struct pass *p, struct output *out, const struct segment *s, size_t first)
{
	struct blob run[SEGMENT_CHUNKS];
	struct id pack, found = {0};
	size_t count = find_run(p, s, first, run, &pack);
	size_t len = count ? run[count - 1].offset + run[count - 1].length - run->offset : 0, i = 0;
	_cleanup_bytes_ struct bytes boxes = {0};

	if (count)
		boxes = pack_get(p->repo, &pack, run->offset, len);
	do {
		const struct id *id = &s->chunks[first + i];
		uint64_t chunk = s->first + first + i;
		_cleanup_bytes_ struct bytes plain = {0};

		if (count && boxes.len == len)
			plain = blob_open(p->repo, &run[i],
					  boxes.data + (run[i].offset - run->offset), &found);
		/* The chunk may have another copy, or a prune may have moved it. */
		if (!plain.data || !id_equal(&found, id)) {
			bytes_done(&plain);
			plain = blob_read(p->repo, id, false);
		}
		if (!plain.data || plain.len != chunk_length(p->disk, chunk))
			fail_damaged(p, chunk);
		write_chunk(p, out, chunk, plain);
	} while (++i < count);
	return i;
}

static void restore_segments(void *user, size_t link)
{
	struct pass *p = user;
	_cleanup_free_ uint8_t *buffer =
	    hv_xcalloc(nbd_request_max(p->to, p->disk->chunk_bytes), 1);
	struct output out = {.link = link, .data = buffer};
	struct segment s;

	for (size_t number; (number = p->next++) < disk_segments(p->disk);) {
		if (!segment_load(p->repo, p->disk, number, &s))
			fail_damaged(p, s.first);
		for (size_t i = 0; i < s.count;)
			i += id_equal(&s.chunks[i], &p->zeros) ? 1 : restore_run(p, &out, &s, i);
		flush(p, &out);
		activity.done += s.bytes;
		if (p->deadline_us && mono_us() >= p->deadline_us)
			break;
	}
}

size_t disk_restore(struct repo *r, const Hv__BasisDisk *d, struct nbd *to, size_t first,
		    uint64_t deadline_us)
{
	struct pass p = {.repo = r,
			 .disk = d,
			 .to = to,
			 .next = first,
			 .deadline_us = deadline_us,
			 .zeros = zero_chunk_id(d)};

	hv_assert(to->bytes >= d->bytes);
	disk_work(restore_segments, &p);
	return p.next < disk_segments(d) ? p.next : disk_segments(d);
}

/* A damaged segment counts as empty: the restore itself reports it. */
static void count_segments(void *user, size_t link)
{
	struct pass *p = user;
	struct segment s;

	for (size_t number; (number = p->next++) < disk_segments(p->disk);) {
		if (!segment_load(p->repo, p->disk, number, &s))
			continue;
		for (size_t i = 0; i < s.count; i++)
			if (!id_equal(&s.chunks[i], &p->zeros))
				p->data_bytes += chunk_length(p->disk, s.first + i);
	}
}

uint64_t disk_data_bytes(struct repo *r, const Hv__BasisDisk *d)
{
	struct pass p = {.repo = r, .disk = d, .zeros = zero_chunk_id(d)};

	disk_work(count_segments, &p);
	return p.data_bytes;
}
