/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a disk's unread chunks into the repository. Each thread takes one segment after the other. */
#include "backup/disk.h"

#include "base/clock.h"
#include "base/fail.h"

#include <string.h>

struct pass {
	struct disk_writer *writer;
	Hv__BasisDisk *disk;
	struct nbd *from;
	uint64_t deadline_us;
	struct id zeros;       /* a whole chunk of them */
	atomic_bool has_zeros; /* that chunk is stored, which only a disk with one needs */
	pthread_mutex_t lock;  /* of the writer's `trees`, and of: */
	size_t next;
};

void disk_writer_init(struct disk_writer *w, struct repo *r)
{
	*w = (struct disk_writer){.repo = r, .trees = {.repo = r, .tree = true}};
	for (size_t i = 0; i < NBD_LINKS; i++)
		w->data[i].repo = r;
}

static void flush_data(void *user, size_t link)
{
	packer_done(&((struct disk_writer *)user)->data[link]);
}

void disk_writer_flush(struct disk_writer *w)
{
	disk_work(flush_data, w);
	packer_done(&w->trees);
	index_save(w->repo);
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

	activity.done += len;
	if (zeros && len == p->disk->chunk_bytes && atomic_exchange(&p->has_zeros, true))
		return p->zeros;
	if (!data)
		data = made = hv_xcalloc(len, 1);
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

static void store_segment(struct pass *p, size_t link, size_t number, uint8_t *buffer)
{
	uint8_t wanted[SEGMENT_CHUNKS / 8] = {0};
	Hv__BasisDisk *d = p->disk;
	struct segment s;
	bool known = segment_load(p->writer->repo, d, number, &s), begun = false;
	size_t run = 0, run_end = 0; /* the chunks in `buffer` */

	nbd_find_data(p->from, link, s.first * d->chunk_bytes, s.bytes, d->chunk_bytes, wanted);
	for (size_t i = 0; known && i < s.count; i++)
		bit_put(wanted, i, bit_get(wanted, i) && bit_get(d->unread.data, s.first + i));
	for (size_t i = 0; i < s.count; i++) {
		bool unread = !known || bit_get(d->unread.data, s.first + i);

		/* Each turn gets at least one chunk further. */
		if (unread && !(begun && is_late(p))) {
			if (i >= run_end)
				run_end = (run = i) + read_run(p, link, &s, i, wanted, buffer);
			s.chunks[i] =
			    store_chunk(p, link, s.first + i,
					i < run_end ? buffer + (i - run) * d->chunk_bytes : NULL);
			unread = false;
			begun = true;
		}
		if (unread)
			s.chunks[i] = p->zeros;
		bit_put(d->unread.data, s.first + i, unread);
	}
	pthread_mutex_lock(&p->lock);
	segment_store(&p->writer->trees, d, &s);
	pthread_mutex_unlock(&p->lock);
}

static void store_segments(void *user, size_t link)
{
	struct pass *p = user;
	_cleanup_free_ uint8_t *buffer = nbd_buffer(nbd_request_max(p->from, p->disk->chunk_bytes));
	size_t count = disk_segments(p->disk), number;

	do {
		pthread_mutex_lock(&p->lock);
		while (p->next < count && !has_unread(p->disk, p->next))
			p->next++;
		number = p->next < count ? p->next++ : count;
		pthread_mutex_unlock(&p->lock);
		if (number < count)
			store_segment(p, link, number, buffer);
	} while (number < count && !is_late(p));
}

void disk_store(struct disk_writer *w, Hv__BasisDisk *d, struct nbd *from, uint64_t deadline_us)
{
	struct pass p = {.writer = w,
			 .disk = d,
			 .from = from,
			 .deadline_us = deadline_us,
			 .zeros = zero_chunk_id(d),
			 .lock = PTHREAD_MUTEX_INITIALIZER};

	if (from->bytes != d->bytes)
		fail(HV_TRY_AGAIN, "disk %s has changed its size", d->name);
	disk_work(store_segments, &p);
}
