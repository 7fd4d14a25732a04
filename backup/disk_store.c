/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a disk's unread chunks into the repository. Each thread takes one segment after the other. */
#include "backup/disk.h"

#include "base/clock.h"
#include "base/fail.h"

#include <string.h>

#define BYTES_A_TREE (8U << 20) /* so reading trees ahead adds a thousandth at most */

struct pass {
	struct disk_writer *writer;
	Hv__BasisDisk *disk;
	struct nbd *from;
	uint64_t deadline_us;
	struct id zeros;       /* a whole chunk of them */
	atomic_bool has_zeros; /* that chunk is stored, which only a disk with one needs */
	pthread_mutex_t lock;  /* of the writer's `trees` */
	struct segment *batch;
	size_t count;
	atomic_size_t next, links;
};

void disk_writer_init(struct disk_writer *w, struct repo *r)
{
	*w = (struct disk_writer){.repo = r, .trees = {.repo = r, .tree = true}};
	for (size_t i = 0; i < NBD_LINKS; i++)
		w->data[i].repo = r;
}

void disk_writer_flush(struct disk_writer *w)
{
	packers_done(w->data, NBD_LINKS);
	packer_done(&w->trees);
}

static bool is_late(const struct pass *p)
{
	return p->deadline_us && mono_us() >= p->deadline_us;
}

/* `data` is NULL for a chunk that is known to be zeros. */
static struct id store_chunk(struct pass *p, size_t link, uint64_t chunk, const uint8_t *data)
{
	size_t len = chunk_length(p->disk, chunk);
	bool zeros = !data || (!*data && memcmp(data, data + 1, len - 1) == 0);
	_cleanup_free_ uint8_t *made = NULL;

	if (zeros && len == p->disk->chunk_bytes && atomic_exchange(&p->has_zeros, true))
		return p->zeros;
	if (!data)
		data = made = hv_xcalloc(len, 1);
	/* Without the index few chunks are read, and those of a stopped VM come again each time. */
	if (zeros || !p->writer->repo->index->complete)
		return ledger_store(&p->writer->data[link], data, len);
	return packer_add(&p->writer->data[link], data, len);
}

/* Reads the chunks from `first` on that `wanted` has in a row, in one request. Returns their number. */
static size_t read_run(struct pass *p, size_t link, const struct segment *s, size_t first,
		       const uint8_t *wanted, uint8_t *buffer)
{
	size_t count = 0, len = 0;

	while (first + count < s->count && bit_get(wanted, first + count) &&
	       len + p->disk->chunk_bytes <= nbd_request_max(p->from, p->disk->chunk_bytes))
		len += chunk_length(p->disk, s->first + first + count++);
	if (count)
		nbd_read(p->from, link, buffer, len, (s->first + first) * p->disk->chunk_bytes);
	p->writer->read_bytes += len;
	return count;
}

static bool has_unread(const Hv__BasisDisk *d, size_t number)
{
	size_t first = number * (SEGMENT_CHUNKS / 8);

	for (size_t i = first; i < first + SEGMENT_CHUNKS / 8 && i < d->unread.len; i++)
		if (d->unread.data[i])
			return true;
	return false;
}

static void store_segment(struct pass *p, size_t link, struct segment *s, uint8_t *buffer)
{
	uint8_t wanted[SEGMENT_CHUNKS / 8] = {0};
	Hv__BasisDisk *d = p->disk;
	size_t run = 0, run_end = 0; /* the chunks in `buffer` */
	bool begun = false;

	s->whole = !s->loaded || ledger_has(p->writer->repo, LEDGER_SEGMENT,
					    &disk_trees(d)[s->first / SEGMENT_CHUNKS], NULL);
	nbd_find_data(p->from, link, s->first * d->chunk_bytes, s->bytes, d->chunk_bytes, wanted);
	for (size_t i = 0; s->loaded && i < s->count; i++)
		bit_put(wanted, i, bit_get(wanted, i) && bit_get(d->unread.data, s->first + i));
	for (size_t i = 0; i < s->count; i++) {
		bool unread = !s->loaded || bit_get(d->unread.data, s->first + i);

		/* Each turn gets at least one chunk further. */
		if (unread && !(begun && is_late(p))) {
			if (i >= run_end)
				run_end = (run = i) + read_run(p, link, s, i, wanted, buffer);
			s->chunks[i] =
			    store_chunk(p, link, s->first + i,
					i < run_end ? buffer + (i - run) * d->chunk_bytes : NULL);
			activity.done += chunk_length(d, s->first + i);
			unread = false;
			begun = true;
		}
		if (unread)
			s->chunks[i] = store_chunk(p, link, s->first + i, NULL);
		bit_put(d->unread.data, s->first + i, unread);
	}
	pthread_mutex_lock(&p->lock);
	segment_store(&p->writer->trees, d, s);
	pthread_mutex_unlock(&p->lock);
}

static void *store_segments(void *user)
{
	struct pass *p = user;
	_cleanup_free_ uint8_t *buffer = nbd_buffer(nbd_request_max(p->from, p->disk->chunk_bytes));
	size_t link = p->links++;

	for (size_t i; (i = p->next++) < p->count;) {
		store_segment(p, link, &p->batch[i], buffer);
		if (is_late(p))
			break;
	}
	return NULL;
}

static void store_batch(struct pass *p)
{
	struct errand links[NBD_LINKS] = {0};

	segments_load(p->writer->repo, p->disk, p->batch, p->count);
	p->next = p->links = 0;
	for (size_t i = 0; i < NBD_LINKS && i < p->count; i++)
		errand_start(&links[i], store_segments, p);
	for (size_t i = 0; i < NBD_LINKS; i++)
		errand_await(&links[i]);
}

void disk_writer_expect(struct disk_writer *w, uint64_t bytes)
{
	index_complete_for(w->repo, bytes);
	if (!w->has_read_ahead)
		dir_read_ahead(w->repo, SEGMENT_BATCH + bytes / BYTES_A_TREE);
	w->has_read_ahead = true;
}

void disk_store(struct disk_writer *w, Hv__BasisDisk *d, struct nbd *from, uint64_t deadline_us)
{
	_cleanup_free_ struct segment *batch = hv_xcalloc(SEGMENT_BATCH, sizeof(*batch));
	struct pass p = {.writer = w,
			 .disk = d,
			 .from = from,
			 .deadline_us = deadline_us,
			 .zeros = zero_chunk_id(d),
			 .lock = PTHREAD_MUTEX_INITIALIZER,
			 .batch = batch};
	size_t number = 0;

	if (from->bytes != d->bytes)
		fail(HV_TRY_AGAIN, "disk %s has changed its size", d->name);
	disk_writer_expect(w, disk_unread_bytes(d));
	do {
		for (p.count = 0; number < disk_segments(d) && p.count < SEGMENT_BATCH; number++)
			if (has_unread(d, number))
				segment_init(d, number, &batch[p.count++]);
		store_batch(&p);
	} while (number < disk_segments(d) && !is_late(&p));
}
