/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/upkeep.h"

#include "backup/basis.h"
#include "base/clock.h"

#include <string.h>

#define WASTE_PERCENT 10 /* may stay, because a repack reads and writes what is still used */
#define BATCH_PACKS 32	 /* so a repack needs at most 512 MiB of room */
#define REPACK_ROOM (2ULL * BATCH_PACKS * PACK_BYTES)
/* The estimate misses what a guest has discarded, and only a prune reads the unchanged trees. */
#define PRUNE_AT_LATEST_S (UINT64_C(30) * 86400)

/* ---- repacking */

struct copies {
	struct blob *at;
	size_t count;
};

static void add_copy(struct copies *c, const struct blob *b)
{
	if (!(c->count & (c->count + 1)))
		c->at = hv_xrealloc(c->at, 2 * c->count + 1, sizeof(*b));
	c->at[c->count++] = *b;
}

struct repacking {
	struct packer to[2 * LINE_SEATS]; /* of data and of trees */
	bool *damaged;			  /* for each blob */
};

static void move_blob(void *user, const struct fetched *f)
{
	struct repacking *k = user;

	k->damaged[f->i] = !f->plain.data;
	if (f->plain.data)
		packer_copy(&k->to[2 * f->seat + f->entry.tree], &f->entry, f->box);
}

static void repack_batch(struct repo *r, const uint32_t *packs, size_t count, bool used_only)
{
	struct index *x = r->index;
	struct copies blobs = {0};
	struct repacking k = {0};

	for (const uint32_t *pack = packs; pack < packs + count; pack++) {
		x->packs[*pack].dropped = true;
		for (size_t i = x->packs[*pack].first_blob;
		     i < x->n_blobs && x->blobs[i].pack == *pack; i++)
			if (!used_only || x->blobs[i].used)
				add_copy(&blobs, &x->blobs[i]);
	}
	for (size_t i = 0; i < ARRAY_SIZE(k.to); i++)
		k.to[i] = (struct packer){.repo = r, .tree = i % 2};
	k.damaged = hv_xcalloc(blobs.count + 1, sizeof(bool));
	fetch_copies(r, blobs.at, blobs.count, move_blob, &k);
	packers_done(k.to, ARRAY_SIZE(k.to));
	for (size_t i = 0; used_only && i < blobs.count; i++)
		x->packs[blobs.at[i].pack].dropped &= !k.damaged[i];
	free(k.damaged);
	free(blobs.at);
	index_drop(r);
}

void repack(struct repo *r, const uint32_t *packs, size_t count, bool used_only)
{
	for (size_t first = 0; first < count; first += BATCH_PACKS)
		repack_batch(r, packs + first,
			     count - first < BATCH_PACKS ? count - first : BATCH_PACKS, used_only);
}

/* ---- what is needed */

void points_mark(struct repo *r, const struct points *points)
{
	_cleanup_ids_ struct ids trees = {0};

	POINTS_EACH (p, points)
		if (!p->removed && p->snapshot)
			ids_add(&trees, &p->tree);
	dir_mark_all(r, trees.at, trees.count);
	for (size_t i = 0; i < trees.count; i++)
		if (dir_mark(r, &trees.at[i]))
			ledger_add(r, LEDGER_POINT, &trees.at[i], NULL);
}

/* NULL, or why it cannot be told what is needed. */
static const char *mark_points(struct repo *r, const struct points *points)
{
	points_mark(r, points);
	POINTS_EACH (p, points) {
		if (p->removed || (p->snapshot && (dir_mark(r, &p->tree) || p->outdated ||
						   (p->facts && p->facts->damaged))))
			continue;
		if (p->snapshot && !p->facts)
			return "a snapshot that restic has added is damaged, so no room was freed: "
			       "remove it with 'restic forget'";
		return "a point is damaged, so no room was freed: run 'hvcluster backups verify'";
	}
	basis_mark(r);
	return NULL;
}

/* A blob may be stored twice. The second copy goes only if the first can be read. */
static void choose_copies(struct repo *r)
{
	const struct index *x = r->index;

	for (bool again = true; again;) {
		struct copies firsts = {0};

		for (const struct blob *b = x->blobs; b && b < x->blobs + x->n_blobs; b++)
			if (b->used && b->twin && !b->sound && !b->damaged)
				add_copy(&firsts, b);
		again = fetch_to_check(r, firsts.at, firsts.count) > 0;
		free(firsts.at);
	}
}

/* ---- choosing packs */

struct usage {
	uint32_t pack;
	uint64_t used, unused;
};

static int most_waste_first(const void *a, const void *b)
{
	const struct usage *x = a, *y = b;
	double p = (double)x->unused * (double)y->used, q = (double)y->unused * (double)x->used;

	return (p < q) - (p > q);
}

static bool has_room(struct repo *r, uint64_t bytes)
{
	struct target *t = r->store->target;

	return !t->kind->free_bytes ||
	       t->kind->free_bytes(t) >=
		   (bytes < REPACK_ROOM ? bytes : REPACK_ROOM) + STORE_RESERVE_BYTES;
}

static void repack_waste(struct repo *r, struct usage *usage, size_t count)
{
	_cleanup_free_ uint32_t *chosen = hv_xcalloc(count + 1, sizeof(*chosen));
	uint64_t used = 0, waste = 0, copied = 0;
	size_t n = 0;

	for (size_t i = 0; i < count; i++) {
		used += usage[i].used;
		waste += usage[i].unused;
	}
	qsort(usage, count, sizeof(*usage), most_waste_first);
	for (; n < count && waste * 100 > (used + waste) * WASTE_PERCENT; n++) {
		chosen[n] = usage[n].pack;
		waste -= usage[n].unused;
		copied += usage[n].used;
	}
	if (n && has_room(r, copied))
		repack(r, chosen, n, true);
}

const char *prune(struct repo *r, const struct points *points)
{
	struct index *x = r->index;
	struct target *t = r->store->target;
	_cleanup_free_ struct usage *usage = hv_xcalloc(x->n_packs + 1, sizeof(*usage));
	const char *doubt = mark_points(r, points);
	size_t kept = 0;

	if (doubt)
		return doubt;
	choose_copies(r);
	ledger_keep_marked(r);
	for (const struct blob *b = x->blobs; b && b < x->blobs + x->n_blobs; b++)
		*(b->used ? &usage[b->pack].used : &usage[b->pack].unused) += b->length;
	for (size_t i = 0; i < x->n_packs; i++) {
		usage[i].pack = (uint32_t)i;
		x->packs[i].dropped = !usage[i].used;
		if (usage[i].used)
			usage[kept++] = usage[i];
	}
	if (t->kind->sweep)
		t->kind->sweep(t, r->uuid);
	/* Whole packs first: that needs next to no room. */
	index_drop(r);
	repack_waste(r, usage, kept);
	x->ledger.waste = 0;
	x->ledger.pruned_s = wall_ms() / 1000;
	return NULL;
}

/* ---- when */

/* A point alone has about as much as its successor has stored, and the disks that this has lost. */
void prune_expect(struct repo *r, const struct points *points, const struct point *going)
{
	const Hv__BackupPoint *own = going->facts, *next = NULL;

	POINTS_EACH (p, points)
		if (p->facts && p->facts->time_s > own->time_s &&
		    (!next || p->facts->time_s < next->time_s))
			next = p->facts;
	r->index->ledger.waste += (next ? next : own)->stored_bytes;
	if (next && own->bytes > next->bytes)
		r->index->ledger.waste += own->bytes - next->bytes;
}

bool prune_is_due(struct repo *r, const struct points *points)
{
	const struct index *x = r->index;
	struct target *t = r->store->target;
	uint64_t bytes = 0, waste = x->ledger.waste;

	/* A date in the future gives a huge age. */
	if (x->met_damage || wall_ms() / 1000 - x->ledger.pruned_s >= PRUNE_AT_LATEST_S)
		return true;
	POINTS_EACH (p, points)
		if (!p->removed && !p->outdated && !(p->facts && p->facts->damaged) &&
		    !ledger_has(r, LEDGER_POINT, &p->tree, NULL))
			return true;
	for (size_t i = 0; i < x->n_packs; i++)
		bytes += x->packs[i].size;
	return waste &&
	       (waste >= bytes / 100 * WASTE_PERCENT ||
		(t->kind->free_bytes && waste >= t->kind->free_bytes(t) / 100 * WASTE_PERCENT));
}
