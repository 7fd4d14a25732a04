/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/index.h"

#include "backup/repo/pack.h"

#include <string.h>

#define FILE_BLOBS 10000 /* keeps the parsed JSON of one file below 10 MiB */

/* ---- the table */

static uint32_t *slot_of(struct index *x, const uint8_t *key, bool tree)
{
	uint64_t at;

	for (memcpy(&at, key, sizeof(at));; at++) {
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

static void grow_table(struct index *x)
{
	_cleanup_free_ uint32_t *former = x->slots;
	size_t count = x->n_slots;

	x->n_slots = count ? 2 * count : 1024;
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
	bool used = b && b->used;

	if (!b || b->pack != PACK_PENDING) {
		if (b)
			b->used = false;
		if (x->n_blobs == x->room)
			x->blobs = hv_xrealloc(x->blobs, x->room += x->room / 4 + 1024, sizeof(*b));
		if (4 * x->n_blobs >= 3 * x->n_slots)
			grow_table(x);
		b = &x->blobs[x->n_blobs++];
	}
	hv_assert(b);
	*b = (struct blob){.pack = pack,
			   .offset = e->offset,
			   .length = e->length & BLOB_MAX,
			   .tree = e->tree,
			   .compressed = e->plain_length > 0,
			   .used = used};
	memcpy(b->key, e->id.bytes, sizeof(b->key));
	prefer(x, b);
}

bool index_get(struct index *x, const struct id *id, bool tree, struct blob *ret,
	       struct id *ret_pack)
{
	const struct blob *b;

	pthread_mutex_lock(&x->lock);
	b = index_find(x, id, tree);
	if (b && b->pack == PACK_PENDING)
		b = NULL;
	if (b) {
		*ret = *b;
		*ret_pack = x->packs[b->pack].id;
	}
	pthread_mutex_unlock(&x->lock);
	return b;
}

bool index_reject(struct index *x, struct blob copy)
{
	struct blob *found, *other = NULL;

	pthread_mutex_lock(&x->lock);
	found = index_find_key(x, copy.key, copy.tree);
	found->damaged |= found->pack == copy.pack && found->offset == copy.offset;
	for (struct blob *b = x->blobs; found->damaged && b < x->blobs + x->n_blobs; b++)
		if (b->tree == copy.tree && memcmp(b->key, copy.key, sizeof(b->key)) == 0 &&
		    !b->damaged)
			other = b;
	if (other) {
		other->used = found->used;
		found->used = false;
		prefer(x, other);
	} else if (!found->damaged) {
		other = found;
	}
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

/* ---- writing index files */

static void file_add_pack(struct index_file *f, uint32_t pack)
{
	f->packs = hv_xrealloc(f->packs, f->n_packs + 1, sizeof(*f->packs));
	f->packs[f->n_packs++] = pack;
}

static void add_file(struct index *x, struct index_file f)
{
	x->files = hv_xrealloc(x->files, x->n_files + 1, sizeof(f));
	x->files[x->n_files++] = f;
}

void index_save(struct repo *r)
{
	struct index *x = r->index;
	json_auto_t *document = NULL;

	if (!x->next.n_packs)
		return;
	repo_check_lock(r);
	document = json_pack("{so}", "packs", x->unsaved);
	x->next.id = repo_save(r, "index", document);
	add_file(x, x->next);
	x->next = (struct index_file){0};
	x->unsaved = json_array();
	x->unsaved_blobs = 0;
}

/* Takes `listed`. */
static void add_unsaved(struct repo *r, uint32_t pack, json_t *listed)
{
	struct index *x = r->index;

	x->unsaved_blobs += json_array_size(json_object_get(listed, "blobs"));
	json_array_append_new(x->unsaved, listed);
	file_add_pack(&x->next, pack);
	if (x->unsaved_blobs >= FILE_BLOBS)
		index_save(r);
}

static void take_pack(struct repo *r, uint32_t pack, const struct entry *entries, size_t count)
{
	struct index *x = r->index;
	json_t *blobs;

	x->packs[pack].known = true;
	x->packs[pack].first_blob = x->n_blobs;
	for (size_t i = 0; i < count; i++)
		add_blob(x, pack, &entries[i]);
	if (x->read_only)
		return;
	blobs = json_array();
	for (const struct entry *e = entries; e < entries + count; e++) {
		json_t *b = json_pack("{ss ss sI sI}", "id", id_text(&e->id).at, "type",
				      e->tree ? "tree" : "data", "offset", (json_int_t)e->offset,
				      "length", (json_int_t)e->length);

		if (e->plain_length)
			json_object_set_new(b, "uncompressed_length",
					    json_integer(e->plain_length));
		json_array_append_new(blobs, b);
	}
	add_unsaved(r, pack,
		    json_pack("{ss so}", "id", id_text(&x->packs[pack].id).at, "blobs", blobs));
}

static uint32_t new_pack(struct index *x, const struct id *id, uint64_t size)
{
	x->packs = hv_xrealloc(x->packs, x->n_packs + 1, sizeof(*x->packs));
	x->packs[x->n_packs] = (struct pack){.id = *id, .size = size};
	return (uint32_t)x->n_packs++;
}

void index_add_pack(struct repo *r, const struct id *id, uint64_t size, const struct entry *entries,
		    size_t count)
{
	pthread_mutex_lock(&r->index->lock);
	take_pack(r, new_pack(r->index, id, size), entries, count);
	pthread_mutex_unlock(&r->index->lock);
}

/* ---- loading */

static int compare_ids(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct id));
}

static struct pack *find_pack(struct index *x, const struct id *id)
{
	struct pack *p = bsearch(id, x->packs, x->n_listed, sizeof(*p), compare_ids);

	for (size_t i = x->n_listed; !p && i < x->n_packs; i++)
		if (id_equal(&x->packs[i].id, id))
			p = &x->packs[i];
	return p;
}

static struct pack *find_listed(struct index *x, const json_t *listed)
{
	struct id id;

	return id_parse(member_text(listed, "id"), &id) ? find_pack(x, &id) : NULL;
}

/* A blob beyond the end of a pack that was cut short does not count. */
static void load_blobs(struct index *x, struct pack *p, const json_t *blobs)
{
	p->known = true;
	p->first_blob = x->n_blobs;
	for (size_t i = 0; i < json_array_size(blobs); i++) {
		const json_t *b = json_array_get(blobs, i);
		uint64_t offset = member_number(b, "offset"), length = member_number(b, "length");
		struct entry e = {.offset = (uint32_t)offset,
				  .length = (uint32_t)length,
				  .plain_length = member_number(b, "uncompressed_length") > 0,
				  .tree = strcmp(member_text(b, "type"), "tree") == 0};

		if (id_parse(member_text(b, "id"), &e.id) && offset <= UINT32_MAX &&
		    length >= SEAL_BYTES && length <= BLOB_MAX && offset + length <= p->size)
			add_blob(x, (uint32_t)(p - x->packs), &e);
	}
}

static void load_file(struct repo *r, const struct id *id)
{
	json_auto_t *document = repo_load(r, "index", id, NULL);
	const json_t *packs = json_object_get(document, "packs");
	struct index_file f = {.id = *id, .faulty = !document};
	struct index *x = r->index;

	for (size_t i = 0; i < json_array_size(packs); i++) {
		const json_t *listed = json_array_get(packs, i);
		struct pack *p = find_listed(x, listed);

		f.faulty |= !p;
		f.redundant |= p && p->known;
		if (!p || p->known)
			continue;
		file_add_pack(&f, (uint32_t)(p - x->packs));
		load_blobs(x, p, json_object_get(listed, "blobs"));
	}
	add_file(x, f);
}

static void list_packs(struct repo *r)
{
	struct index *x = r->index;
	_cleanup_free_ struct repo_file *files = repo_list(r, "data", &x->n_listed);

	x->packs = hv_xcalloc(x->n_listed + 1, sizeof(*x->packs));
	for (; x->n_packs < x->n_listed; x->n_packs++)
		x->packs[x->n_packs] =
		    (struct pack){.id = files[x->n_packs].id, .size = files[x->n_packs].size};
	qsort(x->packs, x->n_packs, sizeof(*x->packs), compare_ids);
}

static void load_header(struct repo *r, uint32_t pack)
{
	size_t count;
	_cleanup_free_ struct entry *entries = pack_read_header(r, &r->index->packs[pack], &count);

	if (entries)
		take_pack(r, pack, entries, count);
}

void index_load(struct repo *r, bool read_only)
{
	size_t count;
	/* Before the packs are listed, because a pack is written before its index file. */
	_cleanup_free_ struct repo_file *files = repo_list(r, "index", &count);
	struct index *x = r->index = hv_xcalloc(1, sizeof(*x));

	pthread_mutex_init(&x->lock, NULL);
	x->unsaved = json_array();
	x->read_only = read_only;
	grow_table(x);
	list_packs(r);
	for (size_t i = 0; i < count; i++)
		load_file(r, &files[i].id);
	for (size_t i = 0; i < x->n_listed; i++)
		if (!x->packs[i].known)
			load_header(r, (uint32_t)i);
}

void index_refresh(struct repo *r)
{
	size_t count;
	_cleanup_free_ struct repo_file *files = repo_list(r, "data", &count);

	pthread_mutex_lock(&r->index->lock);
	for (size_t i = 0; i < count; i++)
		if (!find_pack(r->index, &files[i].id))
			load_header(r, new_pack(r->index, &files[i].id, files[i].size));
	pthread_mutex_unlock(&r->index->lock);
}

void index_free(struct repo *r)
{
	struct index *x = steal_ptr(r->index);

	if (!x)
		return;
	for (size_t i = 0; i < x->n_files; i++)
		free(x->files[i].packs);
	json_decref(x->unsaved);
	free(x->next.packs);
	free(x->files);
	free(x->packs);
	free(x->slots);
	free(x->blobs);
	free(x);
}

/* ---- dropping packs */

static bool is_outdated(const struct index *x, const struct index_file *f)
{
	for (size_t i = 0; i < f->n_packs; i++)
		if (x->packs[f->packs[i]].dropped)
			return true;
	return f->faulty || f->redundant;
}

/* File by file, so that a full target needs little room. */
static void rewrite_file(struct repo *r, size_t place)
{
	struct index *x = r->index;
	struct id id = x->files[place].id;
	json_auto_t *document = repo_load(r, "index", &id, NULL);
	const json_t *packs = json_object_get(document, "packs");
	const struct index_file f = x->files[place];

	/* The file's own packs are in the order of the document. */
	for (size_t i = 0, own = 0; i < json_array_size(packs) && own < f.n_packs; i++) {
		json_t *listed = json_array_get(packs, i);
		const struct pack *p = find_listed(x, listed);

		if (p != &x->packs[f.packs[own]])
			continue;
		if (!p->dropped)
			add_unsaved(r, f.packs[own], json_incref(listed));
		own++;
	}
	index_save(r);
	repo_remove(r, "index", &id);
	free(x->files[place].packs);
	x->files[place] = (struct index_file){0};
}

void index_drop(struct repo *r)
{
	struct index *x = r->index;

	index_save(r);
	for (size_t i = 0, count = x->n_files; i < count; i++)
		if (is_outdated(x, &x->files[i]))
			rewrite_file(r, i);
	for (struct pack *p = x->packs; p < x->packs + x->n_packs; p++) {
		if (!p->dropped || p->gone)
			continue;
		repo_check_lock(r);
		repo_remove(r, "data", &p->id);
		p->gone = true;
	}
}
