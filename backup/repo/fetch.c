/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/fetch.h"

#define RANGE_BYTES (4U << 20)
#define GAP_BYTES (128U << 10) /* on a long line these cost less than another request */

/* ---- copies */

struct wanted {
	const struct blob *copy;
};

/* Blobs of one pack, which are read in one request. */
struct range {
	const struct wanted *first, *end;
	const struct blob *earliest; /* in the caller's order */
	size_t len;
};

struct fetch {
	struct repo *repo;
	const struct blob *copies;
	struct range *ranges;
	fetch_got *got;
	void *user;
};

static uint64_t place_of(const struct blob *b)
{
	return (uint64_t)b->pack << 32 | b->offset;
}

static int by_place(const void *left, const void *right)
{
	const struct blob *a = ((const struct wanted *)left)->copy;
	const struct blob *b = ((const struct wanted *)right)->copy;

	if (place_of(a) != place_of(b))
		return place_of(a) > place_of(b) ? 1 : -1;
	return (a > b) - (a < b);
}

static int earliest_first(const void *left, const void *right)
{
	const struct range *a = left, *b = right;

	return (a->earliest > b->earliest) - (a->earliest < b->earliest);
}

static struct range find_range(const struct wanted *first, const struct wanted *end, size_t gap)
{
	struct range range = {first, first, first->copy, 0};

	for (; range.end < end && range.end->copy->pack == first->copy->pack; range.end++) {
		const struct blob *b = range.end->copy;
		size_t at = b->offset - first->copy->offset;

		if (at > range.len + gap || at >= RANGE_BYTES)
			break;
		range.len = at + b->length > range.len ? at + b->length : range.len;
		range.earliest = b < range.earliest ? b : range.earliest;
	}
	return range;
}

static struct bytes get_from(struct repo *r, const struct blob *first, size_t len)
{
	struct id pack = index_pack_id(r->index, first->pack);

	return pack_get(r, &pack, first->offset, len);
}

static struct bytes get_range(void *user, size_t i)
{
	const struct fetch *f = user;

	return get_from(f->repo, f->ranges[i].first->copy, f->ranges[i].len);
}

static bool open_at(struct repo *r, const struct blob *b, struct bytes part, size_t at,
		    struct fetched *ret)
{
	if (at + b->length <= part.len)
		ret->plain = blob_open(r, b, part.data + at, &ret->entry.id);
	if (!ret->plain.data)
		return false;
	ret->box = part.data + at;
	ret->entry.length = b->length;
	ret->entry.plain_length = b->compressed ? (uint32_t)ret->plain.len : 0;
	ret->entry.tree = b->tree;
	index_confirm(r->index, b);
	return true;
}

static bool is_same(const struct blob *a, const struct blob *b)
{
	return a->offset == b->offset && memcmp(a->key, b->key, sizeof(a->key)) == 0 &&
	       a->tree == b->tree;
}

static void use_range(void *user, size_t i, struct bytes part, size_t seat)
{
	const struct fetch *f = user;
	const struct range *range = &f->ranges[i];

	for (const struct wanted *w = range->first; w < range->end;) {
		_cleanup_bytes_ struct bytes alone = {0};
		struct fetched one = {.seat = seat};
		const struct blob *b = w->copy;

		/* A bad sector elsewhere in the range, or a fault on the way, must not cost this blob. */
		if (part.data &&
		    !open_at(f->repo, b, part, b->offset - range->first->copy->offset, &one)) {
			alone = get_from(f->repo, b, b->length);
			open_at(f->repo, b, alone, 0, &one);
		}
		for (; w < range->end && is_same(w->copy, b); w++) {
			one.i = (size_t)(w->copy - f->copies);
			f->got(f->user, &one);
		}
		bytes_done(&one.plain);
	}
}

void fetch_copies(struct repo *r, const struct blob *copies, size_t count, fetch_got *got,
		  void *user)
{
	_cleanup_free_ struct wanted *sorted = hv_xcalloc(count + 1, sizeof(*sorted));
	_cleanup_free_ struct range *ranges = hv_xcalloc(count + 1, sizeof(*ranges));
	struct fetch f = {r, copies, ranges, got, user};
	struct line_job job = {.ask = get_range, .use = use_range, .user = &f};

	for (size_t i = 0; i < count; i++)
		sorted[i].copy = &copies[i];
	qsort(sorted, count, sizeof(*sorted), by_place);
	for (const struct wanted *w = sorted; w < sorted + count; w = ranges[job.count++].end) {
		ranges[job.count] =
		    find_range(w, sorted + count, line_is_long(r->store) ? GAP_BYTES : 0);
		if (ranges[job.count].len > job.largest)
			job.largest = ranges[job.count].len;
	}
	qsort(ranges, job.count, sizeof(*ranges), earliest_first);
	line_run(r->store, &job);
}

struct check {
	struct index *index;
	const struct blob *copies;
	atomic_size_t damaged;
};

static void reject_damaged(void *user, const struct fetched *f)
{
	struct check *c = user;

	if (f->plain.data)
		return;
	index_reject(c->index, c->copies[f->i]);
	c->damaged++;
}

size_t fetch_to_check(struct repo *r, const struct blob *copies, size_t count)
{
	struct check c = {.index = r->index, .copies = copies};

	fetch_copies(r, copies, count, reject_damaged, &c);
	return c.damaged;
}

/* ---- blobs */

struct search {
	struct repo *repo;
	const struct id *ids;
	size_t count;
	bool tree;
	fetch_got *got;
	void *user;
	bool *found;
	/* Of the present round: */
	struct blob *copies;
	size_t *places; /* in `ids` */
	atomic_bool has_other_copy, has_found;
};

static void got_copy(void *user, const struct fetched *f)
{
	struct search *s = user;
	struct fetched own = *f;

	own.i = s->places[f->i];
	if (f->plain.data && id_equal(&f->entry.id, &s->ids[own.i])) {
		s->found[own.i] = true;
		s->has_found = true;
		s->got(s->user, &own);
	} else if (index_reject(s->repo->index, s->copies[f->i])) {
		s->has_other_copy = true;
	}
}

/* False: some are left. */
static bool try_each_copy(struct search *s)
{
	do {
		size_t n = 0;

		for (size_t i = 0; i < s->count; i++)
			if (!s->found[i] &&
			    index_get(s->repo->index, &s->ids[i], s->tree, &s->copies[n]))
				s->places[n++] = i;
		fetch_copies(s->repo, s->copies, n, got_copy, s);
	} while (atomic_exchange(&s->has_other_copy, false));
	return !memchr(s->found, 0, s->count);
}

static void got_from_fallback(void *user, const struct fetched *f)
{
	struct search *s = user;
	struct fetched own = *f;

	own.i = s->places[f->i];
	s->repo->fallback_bytes += f->plain.len;
	s->got(s->user, &own);
}

/* An id is the hash of the plain data, so any point of the other repository may have the blob. */
static void ask_fallback(struct search *s)
{
	_cleanup_free_ struct id *missing = hv_xcalloc(s->count, sizeof(*missing));
	struct repo *other = s->repo->fallback;
	size_t count = 0;

	for (size_t i = 0; i < s->count; i++) {
		if (s->found[i])
			continue;
		missing[count] = s->ids[i];
		s->places[count++] = i;
	}
	if (!other->index)
		index_load(other, true);
	fetch_blobs(other, missing, count, s->tree, got_from_fallback, s);
}

void fetch_blobs(struct repo *r, const struct id *ids, size_t count, bool tree, fetch_got *got,
		 void *user)
{
	_cleanup_free_ bool *found = hv_xcalloc(count + 1, sizeof(*found));
	_cleanup_free_ struct blob *copies = hv_xcalloc(count + 1, sizeof(*copies));
	_cleanup_free_ size_t *places = hv_xcalloc(count + 1, sizeof(*places));
	struct search s = {r, ids, count, tree, got, user, found, copies, places, false, true};

	/* A prune may go on moving blobs, so a reader looks for new packs as long as that helps. */
	while (!try_each_copy(&s) && r->index->read_only && atomic_exchange(&s.has_found, false))
		index_refresh(r);
	if (r->fallback && memchr(found, 0, count)) {
		ask_fallback(&s);
		return;
	}
	for (size_t i = 0; i < count; i++)
		if (!found[i])
			got(user, &(struct fetched){.i = i});
}

void fetch_keep(void *array, const struct fetched *f)
{
	struct bytes *kept = array;

	if (f->plain.data)
		kept[f->i] = (struct bytes){hv_xmemdup(f->plain.data, f->plain.len), f->plain.len};
}

struct bytes blob_read(struct repo *r, const struct id *id, bool tree)
{
	struct bytes plain = {0};

	fetch_blobs(r, id, 1, tree, fetch_keep, &plain);
	return plain;
}
