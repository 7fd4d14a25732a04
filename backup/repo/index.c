/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The index in memory. */
#include "backup/repo/index.h"

#include <string.h>

#define AHEAD 8 /* lookups whose slots are fetched into the processor's cache */

static size_t home_of(const struct index *x, const uint8_t *key)
{
	size_t at;

	memcpy(&at, key, sizeof(at));
	return at & (x->n_slots - 1);
}

static uint32_t *slot_of(struct index *x, const uint8_t *key, bool tree)
{
	for (size_t at = home_of(x, key);; at++) {
		uint32_t *slot = &x->slots[at & (x->n_slots - 1)];
		const struct blob *b = *slot ? &x->blobs[*slot - 1] : NULL;

		if (!b || (b->tree == tree && memcmp(b->key, key, sizeof(b->key)) == 0))
			return slot;
	}
}

/* Makes `b` the copy of its blob that is found. */
static void prefer(struct index *x, const struct blob *b)
{
	hv_assert(b);
	*slot_of(x, b->key, b->tree) = (uint32_t)(b - x->blobs) + 1;
}

void index_reserve(struct index *x, size_t blobs)
{
	_cleanup_free_ uint32_t *former = NULL;
	size_t count = x->n_slots;

	while (4 * (x->n_blobs + blobs) >= 3 * x->n_slots)
		x->n_slots = x->n_slots ? 2 * x->n_slots : 1024;
	if (x->n_slots == count)
		return;
	former = x->slots;
	x->slots = hv_xcalloc(x->n_slots, sizeof(*x->slots));
	for (size_t i = 0; i < count; i++)
		if (former[i])
			prefer(x, &x->blobs[former[i] - 1]);
}

struct blob *index_find_key(struct index *x, const uint8_t *key, bool tree)
{
	uint32_t slot = *slot_of(x, key, tree);

	return slot ? &x->blobs[slot - 1] : NULL;
}

struct blob *index_find(struct index *x, const struct id *id, bool tree)
{
	return index_find_key(x, id->bytes, tree);
}

static void add_blob(struct index *x, uint32_t pack, const struct entry *e)
{
	struct blob *b = index_find(x, &e->id, e->tree);
	bool pending = b && b->pack == PACK_PENDING;
	struct blob made = {.pack = pack & PACK_PENDING,
			    .twin = b && (b->twin || !pending),
			    .sound = pending,
			    .offset = e->offset,
			    .length = e->length & BLOB_MAX,
			    .tree = e->tree,
			    .compressed = e->plain_length > 0,
			    .used = b && b->used,
			    .broken = b && b->broken};

	if (b) {
		b->used = false;
		b->twin = true;
	}
	if (!pending) {
		if (x->n_blobs == x->room)
			x->blobs = hv_xrealloc(x->blobs, x->room += x->room / 4 + 1024, sizeof(*b));
		index_reserve(x, 1);
		b = &x->blobs[x->n_blobs++];
	}
	hv_assert(b);
	memcpy(made.key, e->id.bytes, sizeof(made.key));
	*b = made;
	prefer(x, b);
}

/* A blob beyond the end of a pack that was cut short does not count. */
void index_add_blobs(struct index *x, struct pack *p, const struct entry *entries, size_t count)
{
	p->known = true;
	p->first_blob = x->n_blobs;
	for (size_t i = 0; i < count; i++) {
		if (i + AHEAD < count)
			__builtin_prefetch(&x->slots[home_of(x, entries[i + AHEAD].id.bytes)]);
		if ((uint64_t)entries[i].offset + entries[i].length <= p->size)
			add_blob(x, (uint32_t)(p - x->packs), &entries[i]);
	}
}

bool index_get(struct index *x, const struct id *id, bool tree, struct blob *ret)
{
	const struct blob *b;

	pthread_mutex_lock(&x->lock);
	b = index_find(x, id, tree);
	if (b && b->pack == PACK_PENDING)
		b = NULL;
	if (b)
		*ret = *b;
	pthread_mutex_unlock(&x->lock);
	return b;
}

struct id index_pack_id(struct index *x, uint32_t pack)
{
	struct id id;

	pthread_mutex_lock(&x->lock);
	id = x->packs[pack].id;
	pthread_mutex_unlock(&x->lock);
	return id;
}

bool index_has_chunks(struct index *x, const struct id *ids, size_t count, bool mark)
{
	bool all = true;

	pthread_mutex_lock(&x->lock);
	for (size_t i = 0; i < count; i++) {
		struct blob *b = index_find(x, &ids[i], false);

		if (i + AHEAD < count)
			__builtin_prefetch(&x->slots[home_of(x, ids[i + AHEAD].bytes)]);
		if (b && mark)
			b->used = true;
		all &= b != NULL;
	}
	pthread_mutex_unlock(&x->lock);
	return all;
}

void index_confirm(struct index *x, const struct blob *copy)
{
	struct blob *found;

	pthread_mutex_lock(&x->lock);
	found = index_find_key(x, copy->key, copy->tree);
	found->sound |= found->pack == copy->pack && found->offset == copy->offset;
	pthread_mutex_unlock(&x->lock);
}

bool index_reject(struct index *x, struct blob copy)
{
	struct blob *found, *other = NULL;

	pthread_mutex_lock(&x->lock);
	found = index_find_key(x, copy.key, copy.tree);
	found->damaged |= found->pack == copy.pack && found->offset == copy.offset;
	for (struct blob *b = x->blobs; found->damaged && found->twin && b < x->blobs + x->n_blobs;
	     b++)
		if (b->tree == copy.tree && memcmp(b->key, copy.key, sizeof(b->key)) == 0 &&
		    !b->damaged)
			other = b;
	if (other) {
		other->used = found->used;
		other->broken = found->broken;
		found->used = false;
		prefer(x, other);
	} else if (!found->damaged) {
		other = found;
	}
	x->met_damage |= copy.tree && !other;
	pthread_mutex_unlock(&x->lock);
	return other;
}

bool index_claim(struct index *x, const struct id *id, bool tree)
{
	const struct blob *b;
	bool is_new;

	pthread_mutex_lock(&x->lock);
	b = index_find(x, id, tree);
	is_new = !b || b->damaged;
	if (is_new)
		add_blob(x, PACK_PENDING, &(struct entry){.id = *id, .length = 1, .tree = tree});
	pthread_mutex_unlock(&x->lock);
	return is_new;
}

bool has_tree(const struct entry *entries, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (entries[i].tree)
			return true;
	return false;
}

struct pack *index_new_pack(struct index *x, const struct id *id, uint64_t size)
{
	if (!(x->n_packs & (x->n_packs + 1)))
		x->packs = hv_xrealloc(x->packs, 2 * x->n_packs + 1, sizeof(*x->packs));
	x->packs[x->n_packs] = (struct pack){.id = *id, .size = size, .file = INDEX_NO_FILE};
	return &x->packs[x->n_packs++];
}

uint64_t index_stored_bytes(const struct index *x)
{
	uint64_t bytes = index_bytes(x);

	for (size_t i = 0; i < x->n_packs; i++)
		bytes += x->packs[i].gone ? 0 : x->packs[i].size;
	return bytes;
}

uint64_t index_bytes(const struct index *x)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < x->n_files; i++)
		bytes += x->files[i].size;
	return bytes;
}

struct index *index_new(void)
{
	struct index *x = hv_xcalloc(1, sizeof(*x));

	pthread_mutex_init(&x->lock, NULL);
	pthread_mutex_init(&x->refreshing, NULL);
	x->packs = hv_xcalloc(1, sizeof(*x->packs));
	index_reserve(x, 0);
	for (size_t part = 0; part < LEDGER_PARTS; part++) {
		x->ledger.former[part] = json_object();
		x->ledger.wanted[part] = json_object();
	}
	return x;
}

void index_free(struct repo *r)
{
	struct index *x = steal_ptr(r->index);

	if (!x)
		return;
	for (size_t part = 0; part < LEDGER_PARTS; part++) {
		json_decref(x->ledger.former[part]);
		json_decref(x->ledger.wanted[part]);
	}
	for (size_t i = 0; i < ARRAY_SIZE(x->unsaved); i++) {
		free(x->unsaved[i].text);
		free(x->unsaved[i].packs);
	}
	free(x->files);
	free(x->packs);
	free(x->slots);
	free(x->blobs);
	free(x);
}
