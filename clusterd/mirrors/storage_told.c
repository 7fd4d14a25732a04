/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/storage_told.h"

#include "proto/message.h"
#include "resource/controller/fence/nfs_client.h"
#include "resource/controller/storage/storage_loss.h"
#include "resource/placement/storage.h"
#include "resource/state/level.h"
#include "resource/state/lun.h"

#include <string.h>

#define EVENT_ROOM (HV_EVENT_MAX - 16384) /* the event has more to say of the host */
#define ITEM_BYTES 32			  /* of each item, beside its texts */

static Hv__StorageSeen *copy_of(const Hv__StorageSeen *said)
{
	Hv__StorageSeen *seen = hv_xcalloc(1, sizeof(*seen));

	hv__storage_seen__init(seen);
	seen->path = hv_xstrdup(said->path);
	seen->text = hv_xstrndup(said->text, HV_TEXT_MAX - 1);
	hv_text_flatten(seen->text);
	seen->hangs = said->hangs;
	seen->lasts = said->lasts;
	return seen;
}

static Hv__StorageSight *copy_sight(const Hv__StorageSight *said)
{
	Hv__StorageSight *sight = MESSAGE_NEW(storage_sight);

	sight->place = hv_xstrdup(said->place);
	sight->source = hv_xstrdup(said->source);
	sight->address = hv_xstrdup(hv_address_valid(said->address) ? said->address : "");
	sight->marker = said->marker;
	sight->remote = said->remote;
	sight->empty = said->empty;
	sight->redundancy =
	    said->redundancy < REDUNDANCY_DEGRADED ? said->redundancy : REDUNDANCY_DEGRADED;
	sight->paths = said->paths;
	sight->paths_epoch = said->paths_epoch;
	sight->nfs_state = said->nfs_state;
	sight->nfs_lease_s = said->nfs_lease_s;
	sight->nfs_server = hv_xstrdup(nfs_word_valid(said->nfs_server) ? said->nfs_server : "");
	sight->nfs_client = hv_xstrdup(nfs_word_valid(said->nfs_client) ? said->nfs_client : "");
	sight->used_percent = said->used_percent < 100 ? said->used_percent : 100;
	sight->text = hv_xstrndup(said->text, HV_TEXT_MAX - 1);
	hv_text_flatten(sight->text);
	return sight;
}

void storage_told_done(struct storage_told *t)
{
	for (size_t i = 0; i < t->n_bad; i++)
		hv__storage_seen__free_unpacked(t->bad[i], NULL);
	free(t->bad);
	for (size_t i = 0; i < t->n_sights; i++)
		hv__storage_sight__free_unpacked(t->sights[i], NULL);
	free(t->sights);
	for (size_t i = 0; i < t->n_returns; i++)
		free(t->returns[i].path);
	free(t->returns);
	*t = (struct storage_told){.known = false};
}

static bool is_among(const char *path, Hv__StorageSeen *const *bad, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(bad[i]->path, path) == 0)
			return true;
	return false;
}

/* Keeps only the returns: those within their grace, and the faults that `said` no longer has. */
static void begin_anew(struct storage_told *t, const Hv__HvStorage *said, uint64_t now_us)
{
	struct storage_return *returns = hv_xcalloc(t->n_returns + t->n_bad + 1, sizeof(*returns));
	size_t count = 0;

	for (size_t i = 0; i < t->n_returns; i++) {
		if (now_us >= t->returns[i].at_us + STORAGE_GRACE_US)
			continue;
		returns[count++] = t->returns[i];
		t->returns[i].path = NULL;
	}
	for (size_t i = 0; i < t->n_bad; i++)
		if (!is_among(t->bad[i]->path, said->bad, said->n_bad))
			returns[count++] =
			    (struct storage_return){hv_xstrdup(t->bad[i]->path), now_us};
	storage_told_done(t);
	*t = (struct storage_told){.known = true, .returns = returns, .n_returns = count};
}

void storage_told_take(struct storage_told *t, const Hv__HvStorage *said, uint64_t now_us)
{
	size_t room = EVENT_ROOM;

	begin_anew(t, said, now_us);
	t->sights = hv_xcalloc(said->n_sights + 1, sizeof(*t->sights));
	for (t->n_sights = 0; t->n_sights < said->n_sights; t->n_sights++)
		t->sights[t->n_sights] = copy_sight(said->sights[t->n_sights]);
	t->bad = hv_xcalloc(said->n_bad + 1, sizeof(*t->bad));
	while (t->n_bad < said->n_bad && t->n_bad < HV_MAX_BAD_STORAGE) {
		Hv__StorageSeen *seen = copy_of(said->bad[t->n_bad]);
		size_t bytes = strlen(seen->path) + strlen(seen->text) + ITEM_BYTES;

		if (bytes > room) {
			hv__storage_seen__free_unpacked(seen, NULL);
			return;
		}
		room -= bytes;
		t->bad[t->n_bad++] = seen;
	}
}

size_t storage_told_count(const struct storage_told *t, const struct cluster *c)
{
	return t->n_bad > HV_MAX_BAD_STORAGE_1 && !gate_open(c, GATE_MANY_STORAGES)
		   ? HV_MAX_BAD_STORAGE_1
		   : t->n_bad;
}

bool storage_told_same(const struct storage_told *t, const struct cluster *c, const struct node *n)
{
	size_t count = storage_told_count(t, c);

	if (!t->known)
		return true;
	if (count != n->n_bad_storage)
		return false;
	for (size_t i = 0; i < count; i++)
		if (strcmp(t->bad[i]->path, n->bad_storage[i].path) != 0 ||
		    t->bad[i]->hangs != n->bad_storage[i].hangs ||
		    t->bad[i]->lasts != n->bad_storage[i].lasts)
			return false;
	return true;
}

/* A folder's first file is no news, or each empty storage would write to the log. */
static bool is_news(const struct cluster *c, const struct storage *s, const struct node *n,
		    const Hv__StorageSight *seen)
{
	const struct storage_sight *known = storage_sight(s, n->id);

	if (!known || !known->current || known->works != (seen->marker != 0))
		return true;
	if (known->works && *seen->address && gate_open(c, GATE_BLOCKLIST) &&
	    (!known->address || strcmp(known->address, seen->address) != 0 ||
	     !known->text != !*seen->text))
		return true;
	if (seen->paths && lun_paths_are_news(c, cluster_lun(c, s->name), n->id, seen))
		return true;
	if (known->works && known->redundancy != seen->redundancy && gate_open(c, GATE_ROLL_CEPH))
		return true;
	return known->works &&
	       (known->marker != seen->marker || nfs_client_is_news(c, n, known, seen) ||
		storage_sees_full(c, known, seen->used_percent) != (known->full_percent != 0));
}

size_t storage_told_news(struct storage_told *t, const struct cluster *c, const struct node *n,
			 Hv__StorageSight ***ret)
{
	size_t count = 0, room = EVENT_ROOM;

	*ret = NULL;
	if (t->agrees && t->inventory == cluster_inventory(c) && t->level == cluster_feature(c) &&
	    t->warn_percent == cluster_storage_warn_percent(c))
		return 0;
	*ret = hv_xcalloc(t->n_sights + 1, sizeof(**ret));
	for (size_t i = 0; i < t->n_sights; i++) {
		Hv__StorageSight *seen = t->sights[i];
		const struct storage *s = storage_looked_at(c, n, seen);
		size_t bytes = hv__storage_sight__get_packed_size(seen) + ITEM_BYTES;

		if (bytes > room || !s || !is_news(c, s, n, seen))
			continue;
		room -= bytes;
		(*ret)[count++] = seen;
	}
	t->agrees = !count;
	t->level = cluster_feature(c);
	t->inventory = cluster_inventory(c);
	t->warn_percent = cluster_storage_warn_percent(c);
	return count;
}

bool storage_told_all(const struct storage_told *t, const struct cluster *c, const struct node *n)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster_storage_count(c); i++)
		count += storage_is_for(cluster_storage_at(c, i), n->name);
	return t->n_sights >= count;
}

struct look {
	const struct storage_told *told;
	uint64_t now_us;
};

static bool has_worked(const struct storage *s, const char *place, const void *user)
{
	const struct look *look = user;
	const struct storage_told *t = look->told;

	for (size_t i = 0; i < t->n_bad; i++)
		if (storage_lies_in(place, t->bad[i]->path))
			return false;
	for (size_t i = 0; i < t->n_returns; i++)
		if (storage_lies_in(place, t->returns[i].path) &&
		    look->now_us < t->returns[i].at_us + STORAGE_GRACE_US)
			return false;
	for (size_t i = 0; i < t->n_sights; i++)
		if (strcmp(t->sights[i]->place, s->place) == 0)
			return s->marker && t->sights[i]->marker == s->marker;
	return false;
}

bool storage_told_reaches(const struct storage_told *t, const struct cluster *c,
			  const struct vm *vm, uint64_t now_us)
{
	return storage_disks_pass(c, vm, has_worked, &(struct look){t, now_us});
}
