/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/upkeep.h"

#include "backup/basis.h"

#include <string.h>

#define WASTE_PERCENT 10 /* may stay, because a repack reads and writes what is still used */
#define BATCH_PACKS 32	 /* so a repack needs at most 512 MiB of room */
#define REPACK_ROOM (2ULL * BATCH_PACKS * PACK_BYTES)

/* ---- repacking */

/* `box` stays as it is. False: it is damaged. */
static bool copy_blob(struct packer *to, const struct blob *b, const uint8_t *box)
{
	_cleanup_free_ uint8_t *scratch = hv_xmemdup(box, b->length);
	struct entry e = {.length = b->length, .tree = b->tree};
	_cleanup_bytes_ struct bytes plain = blob_open(to->repo, b, scratch, &e.id);

	e.plain_length = b->compressed ? (uint32_t)plain.len : 0;
	if (plain.data)
		packer_copy(to, &e, box);
	return plain.data;
}

/* False: a blob that was to be copied is damaged. */
static bool copy_pack(struct repo *r, uint32_t pack, struct packer to[2], bool used_only)
{
	struct index *x = r->index;
	struct pack p = x->packs[pack];
	_cleanup_bytes_ struct bytes file = pack_get(r, &p.id, 0, (size_t)p.size);
	bool whole = true;

	for (size_t i = p.first_blob; i < x->n_blobs && x->blobs[i].pack == pack; i++) {
		const struct blob b = x->blobs[i];
		_cleanup_bytes_ struct bytes alone = {0};

		if ((used_only && !b.used) || ((uint64_t)b.offset + b.length <= file.len &&
					       copy_blob(&to[b.tree], &b, file.data + b.offset)))
			continue;
		/* A bad sector elsewhere in the pack, or a fault on the way, must not cost this blob. */
		alone = pack_get(r, &p.id, b.offset, b.length);
		whole &= alone.len == b.length && copy_blob(&to[b.tree], &b, alone.data);
	}
	return whole;
}

void repack(struct repo *r, const uint32_t *packs, size_t count, bool used_only)
{
	for (size_t first = 0; first < count; first += BATCH_PACKS) {
		struct packer to[2] = {{.repo = r}, {.repo = r, .tree = true}};

		for (size_t i = first; i < count && i < first + BATCH_PACKS; i++) {
			bool whole = copy_pack(r, packs[i], to, used_only);

			r->index->packs[packs[i]].dropped = whole || !used_only;
		}
		packer_done(&to[0]);
		packer_done(&to[1]);
		index_drop(r);
	}
}

/* ---- what is needed */

/* NULL, or why it cannot be told what is needed. */
static const char *mark_points(struct repo *r, const struct points *points)
{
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

static bool is_readable(struct repo *r, const struct blob *b)
{
	_cleanup_bytes_ struct bytes plain = {0};
	_cleanup_bytes_ struct bytes box =
	    pack_get(r, &r->index->packs[b->pack].id, b->offset, b->length);
	struct id id;

	if (box.len == b->length)
		plain = blob_open(r, b, box.data, &id);
	return plain.data;
}

/* An interrupted prune leaves blobs twice. The second copy goes only if the first can be read. */
static void choose_copies(struct repo *r)
{
	struct index *x = r->index;

	for (struct blob *b = x->blobs; b && b < x->blobs + x->n_blobs; b++) {
		const struct blob *first = index_find_key(x, b->key, b->tree);

		if (first == b || !first->used)
			continue;
		while (!is_readable(r, first) && index_reject(x, *first))
			first = index_find_key(x, b->key, b->tree);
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
	return NULL;
}
