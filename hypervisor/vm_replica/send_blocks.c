/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sends unsent blocks. The keeper's hashes are asked for ahead, so that a round trip does not hold up the line.
 * Of a changed block only the *pages* of 4 KiB are sent whose hashes differ. A bitmap of pages would take
 * 512 MiB for 16 TiB.
 */
#include "hypervisor/vm_replica/send.h"

#include "base/clock.h"

#include <string.h>
#include <sys/param.h>
#include <zstd.h>

#define RANGE_DATA_BLOCKS 512
#define AHEAD_RANGES (LINE_QUESTIONS_MAX - 16)
/* 128 MiB fill 10 Gbit/s at a round trip of 100 ms. Hashes that are unused at a job's end are waste. */
#define AHEAD_DATA_BLOCKS 2048
#define SMALL_FRAME_BLOCKS 4 /* fit through a slow line within STALL_US */
#define STALL_US (20 * HV_US_PER_S)
#define LEVEL 1
#define SAMPLE_EVERY 8 /* ranges, where the guest rewrites whole blocks */

/* Unsent blocks in a row. */
struct range {
	uint64_t first;
	uint32_t count, data_count;
	uint8_t data[RANGE_BLOCKS / 8]; /* the blocks that are not known to be zeros */
	bool compared;			/* the keeper may have them */
	bool paged;			/* it is asked for the hashes of pages */
};

struct work {
	struct sender *s;
	struct send_disk *d;
	uint64_t began_us, deadline_us;
	bool advanced;
	uint32_t frame_blocks;
	uint8_t *blocks, *packed; /* of one frame */
	ZSTD_CCtx *compressor;
	struct range ahead[AHEAD_RANGES]; /* a ring */
	size_t head, tail, ahead_data;
	const Hv__RoundHashes *theirs; /* of the range at the head; NULL: they were not asked for */
	size_t next_hash;
	size_t paged_ahead, paged_done; /* blocks */
	uint32_t same_pages;		/* in the range at the head */
	bool rewritten;			/* the latest long range had next to none */
};

enum action { SKIP, SEND_ZEROS, SEND_DATA };

static size_t bytes_of(const struct send_disk *d, uint64_t first, uint32_t count)
{
	uint64_t end = (first + count) * BLOCK_BYTES;

	return (size_t)((end < d->bytes ? end : d->bytes) - first * BLOCK_BYTES);
}

static Hv__RoundRange wire_range(const struct work *w, uint64_t first, uint32_t count)
{
	Hv__RoundRange range = HV__ROUND_RANGE__INIT;

	range.disk = (uint32_t)(w->d - w->s->disks);
	range.first = first;
	range.count = count;
	return range;
}

/* Each job gets at least one step further, unless the line stalls. */
static uint64_t wait_until(const struct work *w)
{
	uint64_t limit = w->s->send.bytes_per_s, queued = channel_backlog(&w->s->line.channel);

	if (w->deadline_us && w->advanced)
		return w->deadline_us;
	return mono_us() + STALL_US + (limit ? queued * HV_US_PER_S / limit : 0);
}

static bool yields_to_agent(struct sender *s)
{
	s->yields = s->yields ||
		    pull_yields_to_port(s->open_job->folder, s->open_job->agent_mark, PULL_REPLICA);
	return s->yields;
}

/* A job without a deadline may take hours on a slow line. Neither a backup nor libvirt can wait. */
static bool time_is_up(const struct work *w)
{
	if (w->deadline_us)
		return mono_us() >= w->deadline_us;
	return w->s->open_job && mono_us() - w->began_us >= LIVE_JOB_MS * HV_US_PER_MS &&
	       (pull_turn_is_wanted(w->s->open_job->turn) || yields_to_agent(w->s));
}

/* ---- looking ahead */

static uint64_t next_unsent(const struct send_disk *d, uint64_t at)
{
	while (at < d->blocks && !bit_get(d->unsent, at))
		at = d->unsent[at / 8] ? at + 1 : (at | 7) + 1;
	return at;
}

/* Notes which of the unsent blocks in a row have data. Returns the number of all. */
static uint32_t map_range(const struct send_disk *d, struct range *r, uint32_t most)
{
	uint64_t end = r->compared ? d->blocks : MIN(d->compare_from, d->blocks);
	uint32_t count = 0;

	while (count < most && r->first + count < end && bit_get(d->unsent, r->first + count))
		count++;
	if (count > SMALL_FRAME_BLOCKS)
		nbd_find_data(d->from, 0, r->first * BLOCK_BYTES, bytes_of(d, r->first, count),
			      BLOCK_BYTES, r->data);
	else
		r->data[0] = UINT8_MAX;
	return count;
}

static void find_range(struct work *w, uint64_t first, struct range *r)
{
	bool by_pages = w->s->keeper_hashes_pages && !w->s->guest_waits;
	uint32_t count;

	*r = (struct range){.first = first, .compared = first >= w->d->compare_from};
	count = map_range(w->d, r, by_pages && !r->compared ? PAGED_BLOCKS : RANGE_BLOCKS);
	while (r->count < count && r->data_count < RANGE_DATA_BLOCKS)
		r->data_count += bit_get(r->data, r->count++);
	if (!by_pages)
		return;
	if (r->compared) { /* most of a long range is the same */
		r->paged = r->count <= FRAME_BLOCKS;
	} else if (r->data_count) {
		r->paged = r->count < PAGED_BLOCKS || !w->rewritten || w->tail % SAMPLE_EVERY == 0;
	} else if (count == PAGED_BLOCKS) {
		count = map_range(w->d, r, RANGE_BLOCKS);
		while (r->count < count && !bit_get(r->data, r->count))
			r->count++;
	}
}

static bool is_asked(const struct range *r)
{
	return r->compared || r->paged;
}

/* The hashes of pages would fill a slow line, so a job asks ahead for no more than it has used. */
static bool may_look_ahead(const struct work *w)
{
	return w->tail - w->head < AHEAD_RANGES && w->ahead_data < AHEAD_DATA_BLOCKS &&
	       w->paged_ahead < PAGED_BLOCKS + w->paged_done;
}

/* Returns the block at which the next call goes on. */
static uint64_t look_ahead(struct work *w, uint64_t at)
{
	while (may_look_ahead(w) && (at = next_unsent(w->d, at)) < w->d->blocks) {
		struct range *r = &w->ahead[w->tail++ % AHEAD_RANGES];
		Hv__SenderFrame frame = HV__SENDER_FRAME__INIT;
		Hv__RoundRange range;

		find_range(w, at, r);
		at += r->count;
		w->ahead_data += r->data_count;
		w->paged_ahead += r->paged ? r->count : 0;
		range = wire_range(w, r->first, r->count);
		range.pages = r->paged;
		frame.body_case = HV__SENDER_FRAME__BODY_HASHES;
		frame.hashes = &range;
		if (is_asked(r))
			line_put(w->s, &frame);
	}
	return at;
}

/* ---- sending */

/* NULL `data`: zeros. */
static void put_bytes(struct work *w, uint64_t offset, size_t len, const uint8_t *data)
{
	uint64_t first = offset / BLOCK_BYTES;
	Hv__RoundRange range =
	    wire_range(w, first, (uint32_t)(howmany(offset + len, BLOCK_BYTES) - first));
	Hv__SenderFrame frame = HV__SENDER_FRAME__INIT;
	Hv__RoundBlocks blocks = HV__ROUND_BLOCKS__INIT;

	if (data) {
		blocks.data.data = w->packed;
		blocks.data.len =
		    ZSTD_compress2(w->compressor, w->packed,
				   ZSTD_COMPRESSBOUND(FRAME_BLOCKS * BLOCK_BYTES), data, len);
		hv_assert(!ZSTD_isError(blocks.data.len));
	}
	blocks.range = &range;
	blocks.head = offset % BLOCK_BYTES;
	blocks.tail = (uint32_t)(bytes_of(w->d, first, range.count) - blocks.head - len);
	frame.body_case = HV__SENDER_FRAME__BODY_BLOCKS;
	frame.blocks = &blocks;
	line_put(w->s, &frame);
}

static bool has_hash(const uint8_t *data, size_t len, const uint8_t *hash)
{
	return memcmp(id_of(data, len).bytes, hash, HASH_BYTES) == 0;
}

/* Queues the pages that differ. False: all do, and nothing is queued. */
static bool put_pages(struct work *w, uint64_t number, const uint8_t *block, const uint8_t *hashes)
{
	size_t len = bytes_of(w->d, number, 1), from = 0;

	for (size_t at = 0; at < len; at += PAGE_BYTES, hashes += HASH_BYTES) {
		if (!has_hash(block + at, MIN(PAGE_BYTES, len - at), hashes))
			continue;
		if (from < at)
			put_bytes(w, number * BLOCK_BYTES + from, at - from, block + from);
		from = at + PAGE_BYTES;
		w->same_pages++;
	}
	if (from && from < len)
		put_bytes(w, number * BLOCK_BYTES + from, len - from, block + from);
	return from != 0;
}

/* For each block of the range in turn: returns what is left to do. `block` is NULL for a hole. */
static enum action sift(struct work *w, const struct range *r, uint32_t place, const uint8_t *block)
{
	size_t len = bytes_of(w->d, r->first + place, 1);
	bool zeros = !block || is_zeros(block, len);
	const uint8_t *hash;

	if (!w->theirs)
		return zeros ? SEND_ZEROS : SEND_DATA;
	if (!bit_get(w->theirs->present.data, place))
		return zeros ? SKIP : SEND_DATA;
	hash = w->theirs->hashes.data + HASH_BYTES * w->next_hash;
	w->next_hash += r->paged ? BLOCK_PAGES : 1;
	if (zeros)
		return SEND_ZEROS;
	if (r->paged)
		return put_pages(w, r->first + place, block, hash) ? SKIP : SEND_DATA;
	return has_hash(block, len, hash) ? SKIP : SEND_DATA;
}

/* Queues the holes from `place` on, or one frame's blocks with data. Returns their number. */
static uint32_t put_piece(struct work *w, const struct range *r, uint32_t place)
{
	bool has_data = bit_get(r->data, place);
	uint64_t first = r->first + place;
	uint8_t actions[RANGE_BLOCKS];
	uint32_t count = 1;

	while (place + count < r->count && bit_get(r->data, place + count) == has_data &&
	       (!has_data || count < w->frame_blocks))
		count++;
	if (has_data)
		nbd_read(w->d->from, 0, w->blocks, bytes_of(w->d, first, count),
			 first * BLOCK_BYTES);
	for (uint32_t i = 0; i < count; i++) {
		actions[i] = (uint8_t)sift(w, r, place + i,
					   has_data ? w->blocks + (size_t)i * BLOCK_BYTES : NULL);
		bit_put(w->d->unsent, first + i, false);
	}
	for (uint32_t i = 0, end = 0; i < count; i = end) {
		while (end < count && actions[end] == actions[i])
			end++;
		if (actions[i] != SKIP)
			put_bytes(w, (first + i) * BLOCK_BYTES, bytes_of(w->d, first + i, end - i),
				  actions[i] == SEND_DATA ? w->blocks + (size_t)i * BLOCK_BYTES
							  : NULL);
	}
	w->d->unsent_count -= count;
	return count;
}

/* False: the time is up. */
static bool send_range(struct work *w, const struct range *r)
{
	_cleanup_message_ Hv__KeeperFrame *answer =
	    is_asked(r) ? line_answer(w->s, wait_until(w)) : NULL;

	if (is_asked(r) && !answer)
		return false;
	w->theirs = answer ? answer->hashes : NULL;
	w->next_hash = w->same_pages = 0;
	w->s->keeper_has_data |= answer && r->compared && answer->hashes->hashes.len;
	for (uint32_t place = 0; place < r->count;) {
		place += put_piece(w, r, place);
		w->s->pass_block = r->first + place;
		if (r->compared)
			w->d->compare_from = w->s->pass_block;
		w->advanced = true;
		round_note_advance(w->s);
		if (!line_flush(w->s, wait_until(w)) || time_is_up(w))
			return false;
	}
	if (r->paged) {
		w->paged_ahead -= r->count;
		w->paged_done += r->count;
	}
	if (r->paged && r->count == PAGED_BLOCKS)
		w->rewritten = w->same_pages < PAGED_BLOCKS;
	return true;
}

/* From where the pass is to the disk's end. */
static bool send_disk(struct work *w)
{
	uint64_t at = w->d->unsent_count ? look_ahead(w, w->s->pass_block) : 0;

	for (; w->head < w->tail; at = look_ahead(w, at)) {
		const struct range *r = &w->ahead[w->head++ % AHEAD_RANGES];

		w->ahead_data -= r->data_count;
		if (!send_range(w, r))
			return false;
	}
	w->d->compare_from = w->d->blocks;
	return true;
}

static void send_passes(struct work *w)
{
	struct sender *s = w->s;

	while (unsent_bytes(s)) {
		w->d = &s->disks[s->pass_disk];
		if (!send_disk(w))
			return;
		s->pass_block = 0;
		s->pass_disk = (s->pass_disk + 1) % s->count;
		s->passes += !s->pass_disk;
	}
}

bool blocks_send(struct sender *s, uint64_t deadline_us)
{
	_cleanup_free_ struct work *w = hv_xcalloc(1, sizeof(*w));
	_cleanup_free_ uint8_t *blocks = hv_xcalloc(FRAME_BLOCKS, BLOCK_BYTES);
	_cleanup_free_ uint8_t *packed =
	    hv_xcalloc(ZSTD_COMPRESSBOUND(FRAME_BLOCKS * BLOCK_BYTES), 1);

	w->s = s;
	w->began_us = mono_us();
	w->deadline_us = deadline_us;
	w->frame_blocks = deadline_us && !s->send.bytes_per_s ? FRAME_BLOCKS : SMALL_FRAME_BLOCKS;
	w->blocks = blocks;
	w->packed = packed;
	w->compressor = ZSTD_createCCtx();
	hv_assert(w->compressor);
	ZSTD_CCtx_setParameter(w->compressor, ZSTD_c_compressionLevel, LEVEL);
	ZSTD_CCtx_setParameter(w->compressor, ZSTD_c_checksumFlag, 1);
	send_passes(w);
	ZSTD_freeCCtx(w->compressor);
	line_forget(s);
	return !unsent_bytes(s);
}
