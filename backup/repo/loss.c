/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/loss.h"

#include "backup/repo/line.h"
#include "backup/target/s3.h"
#include "proto/ids.h"
#include "proto/message.h"

#include <time.h>

#define PAUSE_MS                                                                                   \
	(6 * 3600 * 1000) /* a longer one divides two losses; a large repository takes hours */

/* When a repository's config was written, or got a delete marker. */
struct event {
	uint64_t time_ms;
	size_t repository;
	bool is_deletion;
};

struct history {
	struct s3 *bucket;
	struct names uuids;
	pthread_mutex_t lock; /* of the next */
	struct event *events;
	size_t count;
};

struct reader {
	struct history *history;
	size_t repository;
};

const char *local_date(uint64_t time_s, char ret[LOCAL_DATE_MAX])
{
	struct tm tm;

	return localtime_r(&(time_t){(time_t)time_s}, &tm) &&
		       strftime(ret, LOCAL_DATE_MAX, "%FT%T %Z", &tm)
		   ? ret
		   : "?";
}

static void add_uuid(const struct s3_version *v, void *user)
{
	if (hv_uuid_valid(v->name))
		MESSAGE_APPEND((struct names *)user, at, hv_xstrdup(v->name));
}

static void add_event(const struct s3_version *v, void *user)
{
	const struct reader *r = user;
	struct history *h = r->history;

	if (*v->name)
		return;
	pthread_mutex_lock(&h->lock);
	if (!(h->count & (h->count + 1)))
		h->events = hv_xrealloc(h->events, 2 * h->count + 1, sizeof(*h->events));
	h->events[h->count++] = (struct event){v->time_ms, r->repository, v->is_deletion};
	pthread_mutex_unlock(&h->lock);
}

static struct bytes read_events(void *user, size_t i)
{
	struct history *h = user;
	_cleanup_free_ char *name = hv_xasprintf("%s/config", h->uuids.at[i]), *why = NULL;

	s3_list_versions(h->bucket, name, add_event, &(struct reader){h, i}, &why);
	activity.beats++;
	return (struct bytes){0};
}

static int oldest_first(const void *left, const void *right)
{
	const struct event *a = left, *b = right;

	if (a->time_ms != b->time_ms)
		return a->time_ms < b->time_ms ? -1 : 1;
	return a->is_deletion - b->is_deletion;
}

struct loss {
	uint64_t first_ms, last_ms;
	size_t repositories;
};

/* Of equal losses, the latest. */
static struct loss largest_loss(const struct history *h)
{
	_cleanup_free_ struct {
		bool exists;
		uint64_t lost_in_ms; /* `first_ms` of the latest loss that has counted it */
	} *all = hv_xcalloc(h->uuids.n_at + 1, sizeof(*all));
	struct loss largest = {0}, loss = {0};

	for (const struct event *e = h->events; e < h->events + h->count; e++) {
		bool existed = all[e->repository].exists;

		all[e->repository].exists = !e->is_deletion;
		if (!existed)
			continue;
		if (!loss.repositories || e->time_ms > loss.last_ms + PAUSE_MS)
			loss = (struct loss){.first_ms = e->time_ms};
		loss.last_ms = e->time_ms;
		loss.repositories += all[e->repository].lost_in_ms != loss.first_ms;
		all[e->repository].lost_in_ms = loss.first_ms;
		if (loss.repositories >= largest.repositories)
			largest = loss;
	}
	return largest;
}

char *loss_text(struct store *s)
{
	struct history h = {.bucket = s3_of(s->target), .lock = PTHREAD_MUTEX_INITIALIZER};
	uint64_t as_of_ms = s->config->as_of_s * 1000;
	_cleanup_free_ char *why = NULL;
	char date[LOCAL_DATE_MAX];
	struct loss loss = {0};

	if (h.bucket && s3_list_versions(h.bucket, "", add_uuid, &h.uuids, &why) == HV_OK)
		line_run(s,
			 &(struct line_job){.count = h.uuids.n_at, .ask = read_events, .user = &h});
	if (h.count) {
		qsort(h.events, h.count, sizeof(*h.events), oldest_first);
		loss = largest_loss(&h);
	}
	names_done(&h.uuids);
	free(h.events);
	if (!loss.repositories || (as_of_ms && as_of_ms <= loss.first_ms))
		return NULL;
	return hv_xasprintf(
	    "%zu %s deleted or overwritten from %s on, and the bucket has versions from before: "
	    "add it with --as-of and a date a little before that",
	    loss.repositories, loss.repositories == 1 ? "repository was" : "repositories were",
	    local_date(loss.first_ms / 1000, date));
}
