/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/read_ahead.h"

#define WINDOW_BYTES (8U << 20)
#define WINDOW_CHUNKS 32
#define WINDOWS 12 /* for the fill and for the guest */
#define DEPTH_MAX 5
#define PLACES 64
#define READS_TO_BEGIN 4

/* Chunks in a row, which are fetched together. */
struct window {
	struct read_ahead *all;
	uint64_t number, first; /* the chunks before `first` are read already */
	uint64_t used;		/* the `clock` then; 0: the window is empty */
	unsigned depth;		/* a read in it fetches so many of the next windows */
	bool loading;
	struct errand errand;
	struct bytes chunks[WINDOW_CHUNKS];
};

/* Counts reads outside the windows. */
struct place {
	uint64_t number;
	unsigned reads;
};

struct read_ahead {
	struct repo *repo;
	const Hv__BasisDisk *disk;
	chunk_finder *find;
	void *user;
	size_t width; /* of a window, in chunks */
	struct id zeros;
	pthread_mutex_t lock; /* of all below, but for the chunks of a loading window */
	pthread_cond_t loaded;
	uint64_t clock;
	struct window windows[WINDOWS];
	struct place places[PLACES];
};

struct read_ahead *read_ahead_new(struct repo *r, const Hv__BasisDisk *d, chunk_finder *find,
				  void *user)
{
	struct read_ahead *a = hv_xcalloc(1, sizeof(*a));
	size_t width = WINDOW_BYTES / d->chunk_bytes;

	*a = (struct read_ahead){.repo = r,
				 .disk = d,
				 .find = find,
				 .user = user,
				 .width = width < WINDOW_CHUNKS ? width : WINDOW_CHUNKS,
				 .zeros = zero_chunk_id(d)};
	pthread_mutex_init(&a->lock, NULL);
	pthread_cond_init(&a->loaded, NULL);
	return a;
}

static void *load(void *window)
{
	struct window *w = window;
	struct read_ahead *a = w->all;
	struct bytes fetched[WINDOW_CHUNKS] = {0};
	struct id ids[WINDOW_CHUNKS] = {0};
	size_t places[WINDOW_CHUNKS] = {0}, count = 0;

	for (uint64_t chunk = w->first;
	     chunk / a->width == w->number && chunk < disk_chunks(a->disk) &&
	     a->find(a->user, chunk, &ids[count]);
	     chunk++)
		if (!id_equal(&ids[count], &a->zeros))
			places[count++] = (size_t)(chunk % a->width);
	fetch_blobs(a->repo, ids, count, false, fetch_keep, fetched);
	for (size_t i = 0; i < count; i++)
		w->chunks[places[i]] = fetched[i];
	pthread_mutex_lock(&a->lock);
	w->loading = false;
	pthread_cond_broadcast(&a->loaded);
	pthread_mutex_unlock(&a->lock);
	return NULL;
}

static struct window *find_window(struct read_ahead *a, uint64_t chunk)
{
	for (struct window *w = a->windows; w < a->windows + WINDOWS; w++)
		if (w->used && w->number == chunk / a->width)
			return w;
	return NULL;
}

static void begin_window(struct read_ahead *a, uint64_t first, unsigned depth)
{
	struct window *oldest = NULL, *begun = find_window(a, first);

	if (begun)
		begun->used = ++a->clock;
	if (begun || first >= disk_chunks(a->disk))
		return;
	for (struct window *w = a->windows; w < a->windows + WINDOWS; w++)
		if (!w->loading && (!oldest || w->used < oldest->used))
			oldest = w;
	if (!oldest)
		return;
	errand_await(&oldest->errand);
	for (size_t i = 0; i < WINDOW_CHUNKS; i++)
		bytes_done(&oldest->chunks[i]);
	*oldest = (struct window){.all = a,
				  .number = first / a->width,
				  .first = first,
				  .used = ++a->clock,
				  .depth = depth < DEPTH_MAX ? depth : DEPTH_MAX,
				  .loading = true};
	errand_start(&oldest->errand, load, oldest);
}

static void note_read(struct read_ahead *a, uint64_t chunk)
{
	uint64_t number = chunk / a->width;
	struct window *w = find_window(a, chunk);
	struct place *p = &a->places[number % PLACES];
	unsigned depth;

	if (!w) {
		*p = (struct place){number, p->number == number ? p->reads + 1 : 1};
		if (p->reads % READS_TO_BEGIN == 0)
			begin_window(a, chunk, 0);
		return;
	}
	w->used = ++a->clock;
	depth = w->depth + (!w->depth && chunk % a->width >= a->width / 2);
	for (unsigned i = 1; i <= depth; i++)
		begin_window(a, (number + i) * a->width, depth + i);
}

struct bytes read_ahead_take(struct read_ahead *a, uint64_t chunk)
{
	struct bytes plain = {0};
	struct window *w;

	pthread_mutex_lock(&a->lock);
	note_read(a, chunk);
	while ((w = find_window(a, chunk)) != NULL && w->loading)
		pthread_cond_wait(&a->loaded, &a->lock);
	if (w) {
		plain = w->chunks[chunk % a->width];
		w->chunks[chunk % a->width] = (struct bytes){0};
	}
	pthread_mutex_unlock(&a->lock);
	return plain;
}
