/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/upkeep.h"

#include "backup/repo/dir.h"
#include "base/fail.h"

#include <string.h>

#define FEW_FILES 3 /* of one kind, that may be damaged though they are most */

struct ids {
	struct id *at;
	size_t count;
};

/* The pack's name does not prove its blobs: bad memory may have changed one before it was made. */
static bool is_whole(struct repo *r, const struct pack *p)
{
	_cleanup_bytes_ struct bytes file = pack_get(r, &p->id, 0, (size_t)p->size);
	struct id id = id_of(file.data, file.len);
	size_t count = 0;
	_cleanup_free_ struct entry *entries =
	    id_equal(&id, &p->id) ? pack_read_header(r, p, &count) : NULL;

	for (size_t i = 0; entries && i < count; i++) {
		const struct entry *e = &entries[i];
		struct blob b = {.length = e->length & BLOB_MAX, .compressed = e->plain_length > 0};
		_cleanup_bytes_ struct bytes plain = {0};

		memcpy(b.key, e->id.bytes, sizeof(b.key));
		if ((uint64_t)e->offset + e->length <= file.len)
			plain = blob_open(r, &b, file.data + e->offset, &id);
		if (!plain.data || !id_equal(&id, &e->id))
			return false;
	}
	return entries;
}

static struct ids find_damaged_packs(struct repo *r)
{
	const struct index *x = r->index;
	struct ids damaged = {hv_xcalloc(x->n_packs + 1, sizeof(struct id)), 0};

	for (size_t i = 0; i < x->n_packs; i++)
		activity.total += x->packs[i].size;
	for (size_t i = 0; i < x->n_packs; i++) {
		if (!is_whole(r, &x->packs[i]))
			damaged.at[damaged.count++] = x->packs[i].id;
		activity.done += x->packs[i].size;
	}
	return damaged;
}

void verify_blobs(struct repo *r)
{
	struct index *x = r->index;
	struct ids damaged = find_damaged_packs(r);

	for (struct blob *b = x->blobs; b && b < x->blobs + x->n_blobs; b++)
		for (size_t i = 0; i < damaged.count; i++)
			b->damaged |= id_equal(&x->packs[b->pack].id, &damaged.at[i]);
	for (const struct blob *b = x->blobs; b && b < x->blobs + x->n_blobs; b++)
		if (b->damaged)
			index_reject(x, *b);
	free(damaged.at);
}

/* A host with bad memory, or a share that gives zeros, must not remove all that it misreads. */
static void refuse_most(const struct repo *r, size_t damaged, size_t all)
{
	if (damaged > FEW_FILES && damaged > all / 2)
		fail(HV_CORRUPT,
		     "most of %s/%s reads as damaged, so nothing was changed: check this host's "
		     "memory and the storage; if the damage is real, move that folder away",
		     r->store->config->location, r->uuid);
}

/* For a file that does not decrypt. */
static void refuse_intact(struct repo *r, const char *folder, const struct id *id)
{
	if (repo_is_intact(r, folder, id))
		fail(HV_CORRUPT, "%s/%s is whole but has another key: move it away",
		     r->store->config->location, repo_path(r, folder, id));
}

static void check_snapshots(struct repo *r, const struct points *points)
{
	size_t damaged = 0;

	POINTS_EACH (p, points) {
		if (!p->snapshot)
			refuse_intact(r, "snapshots", &p->file);
		damaged += !p->snapshot;
	}
	refuse_most(r, damaged, points->count);
}

/* A pack counts as damaged only if it is so twice: the first fault may have been on the way. */
static size_t remove_damage(struct repo *r, struct ids damaged)
{
	struct index *x = r->index;
	_cleanup_free_ uint32_t *packs = hv_xcalloc(damaged.count + 1, sizeof(*packs));
	size_t count = 0, faulty = 0;

	for (size_t i = 0; i < x->n_packs; i++)
		for (size_t k = 0; k < damaged.count; k++)
			if (id_equal(&x->packs[i].id, &damaged.at[k]) && !is_whole(r, &x->packs[i]))
				packs[count++] = (uint32_t)i;
	for (size_t i = 0; i < count; i++)
		if (!x->packs[packs[i]].known)
			refuse_intact(r, "data", &x->packs[packs[i]].id);
	refuse_most(r, count, x->n_packs);
	for (size_t i = 0; i < x->n_files; i++)
		faulty += x->files[i].faulty;
	repack(r, packs, count, false);
	index_drop(r);
	return count + faulty;
}

static void reload(struct repo *r, struct points *points)
{
	index_free(r);
	points_done(points);
	points_load(r, points);
	index_load(r, false);
	index_save(r);
}

static void lock_for_mending(struct repo *r)
{
	char *rival;

	repo_unlock(r);
	rival = repo_lock(r, LOCK_MENDING);
	if (rival)
		fail(HV_BUSY,
		     "the VM's backups need mending, but are in use by %s: verify again later",
		     rival);
}

static bool needs_repair(struct repo *r, const struct points *points)
{
	for (size_t i = 0; i < r->index->n_files; i++)
		if (r->index->files[i].faulty)
			return true;
	POINTS_EACH (p, points)
		if (!p->snapshot || (p->facts && p->facts->damaged == dir_mark(r, &p->tree)))
			return true;
	return false;
}

static size_t mark_points(struct repo *r, struct points *points)
{
	size_t lost = 0;

	POINTS_EACH (p, points) {
		if (!p->snapshot) {
			point_remove(r, points, p);
			lost++;
		} else if (p->facts && p->facts->damaged == dir_mark(r, &p->tree)) {
			p->facts->damaged = !p->facts->damaged;
			point_update(r, p);
		}
	}
	return lost;
}

/* Runs beside a restore, which may be waiting for its point to be healed. */
size_t verify(struct repo *r, struct points *ret, size_t *ret_lost)
{
	struct ids damaged;
	size_t count = 0;

	*ret_lost = 0;
	repo_need_lock(r, LOCK_SHARED);
	reload(r, ret);
	damaged = find_damaged_packs(r);
	if (damaged.count || needs_repair(r, ret)) {
		lock_for_mending(r);
		reload(r, ret);
		check_snapshots(r, ret);
		count = remove_damage(r, damaged);
		index_free(r);
		index_load(r, false);
		count += *ret_lost = mark_points(r, ret);
	}
	free(damaged.at);
	return count + repo_mend(r);
}
