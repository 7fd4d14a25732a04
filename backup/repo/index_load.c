/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fills the index from index files, and from the headers of the packs that none of them names. */
#include "backup/repo/index.h"

#include "backup/repo/pack.h"
#include "backup/repo/scan.h"

#include <string.h>

#define ENTRY_BYTES 40 /* about, in a compressed index file */

static int compare_ids(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct id));
}

struct pack *index_find_pack(struct index *x, const struct id *id)
{
	struct pack *p = bsearch(id, x->packs, x->n_listed, sizeof(*p), compare_ids);

	for (size_t i = x->n_packs; !p && i-- > x->n_listed;)
		if (id_equal(&x->packs[i].id, id))
			p = &x->packs[i];
	return p;
}

/* ---- index files */

struct reading {
	struct repo *repo;
	const uint32_t *places;
	index_found *found;
};

struct file_reading {
	const struct reading *all;
	uint32_t place;
};

static struct bytes get_file(void *user, size_t i)
{
	const struct reading *g = user;
	struct index *x = g->repo->index;
	_cleanup_free_ char *path = NULL;

	pthread_mutex_lock(&x->lock);
	path = repo_path(g->repo, "index", &x->files[g->places[i]].id);
	pthread_mutex_unlock(&x->lock);
	return store_get(g->repo->store, path, 0, REPO_FILE_MAX);
}

static void found_pack(void *user, const struct id *pack, const struct entry *entries, size_t count)
{
	const struct file_reading *f = user;
	struct repo *r = f->all->repo;

	pthread_mutex_lock(&r->index->lock);
	f->all->found(r, f->place, pack, entries, count);
	pthread_mutex_unlock(&r->index->lock);
}

static void scan_file(void *user, size_t i, struct bytes file, size_t seat)
{
	const struct reading *g = user;
	struct index *x = g->repo->index;
	_cleanup_bytes_ struct bytes text = repo_unwrap(g->repo, file);

	/* A file counts as damaged only if it is so twice: it may be removed for that. */
	if (!text.data) {
		_cleanup_bytes_ struct bytes again = get_file(user, i);

		text = repo_unwrap(g->repo, again);
	}
	if (scan_index(text, found_pack, &(struct file_reading){g, g->places[i]}))
		return;
	pthread_mutex_lock(&x->lock);
	x->files[g->places[i]].faulty = x->met_damage = true;
	pthread_mutex_unlock(&x->lock);
}

void index_scan_files(struct repo *r, const uint32_t *places, size_t count, index_found *found)
{
	struct reading g = {r, places, found};
	struct line_job job = {.count = count, .ask = get_file, .use = scan_file, .user = &g};

	for (size_t i = 0; i < count; i++)
		if (r->index->files[places[i]].size > job.largest)
			job.largest = r->index->files[places[i]].size;
	line_run(r->store, &job);
}

static void load_pack(struct repo *r, uint32_t place, const struct id *id,
		      const struct entry *entries, size_t count)
{
	struct index *x = r->index;
	struct index_file *f = &x->files[place];
	struct pack *p = x->read_only ? index_new_pack(x, id, UINT64_MAX) : index_find_pack(x, id);

	f->faulty |= !p;
	f->redundant |= p && p->known;
	*(has_tree(entries, count) ? &f->has_trees : &f->has_data) = true;
	if (!p || p->known)
		return;
	p->file = place;
	index_add_blobs(x, p, entries, count);
}

void index_load_files(struct repo *r, bool (*wanted)(const struct index_file *f))
{
	struct index *x = r->index;
	_cleanup_free_ uint32_t *places = hv_xcalloc(x->n_files + 1, sizeof(*places));
	uint64_t bytes = 0;
	size_t count = 0;

	for (uint32_t i = 0; i < x->n_files; i++) {
		if (x->files[i].loaded || (wanted && !wanted(&x->files[i])))
			continue;
		x->files[i].loaded = true;
		bytes += x->files[i].size < REPO_FILE_MAX ? x->files[i].size : 0;
		places[count++] = i;
	}
	index_reserve(x, (size_t)(bytes / ENTRY_BYTES));
	index_scan_files(r, places, count, load_pack);
}

/* ---- headers */

struct headers {
	struct repo *repo;
	const uint32_t *packs;
};

static struct bytes load_header(void *user, size_t i)
{
	const struct headers *h = user;
	struct index *x = h->repo->index;
	struct pack *p = &x->packs[h->packs[i]];
	size_t count;
	_cleanup_free_ struct entry *entries = pack_read_header(h->repo, p, &count);

	pthread_mutex_lock(&x->lock);
	if (entries)
		index_add_blobs(x, p, entries, count);
	if (entries && !x->read_only)
		index_note_pack(h->repo, p, entries, count);
	pthread_mutex_unlock(&x->lock);
	return (struct bytes){0};
}

static void load_headers(struct repo *r, size_t first)
{
	const struct index *x = r->index;
	_cleanup_free_ uint32_t *packs = hv_xcalloc(x->n_packs - first + 1, sizeof(*packs));
	struct line_job job = {.ask = load_header, .user = &(struct headers){r, packs}};

	for (size_t i = first; i < x->n_packs; i++)
		if (!x->packs[i].known)
			packs[job.count++] = (uint32_t)i;
	line_run(r->store, &job);
}

/* ---- listings */

static void list_files(struct repo *r)
{
	struct index *x = r->index = index_new();
	_cleanup_free_ struct repo_file *files = repo_list(r, "index", &x->n_files);

	x->files = hv_xcalloc(x->n_files + 1, sizeof(*x->files));
	for (size_t i = 0; i < x->n_files; i++)
		x->files[i] = (struct index_file){.id = files[i].id, .size = files[i].size};
}

void index_list(struct repo *r)
{
	_cleanup_free_ struct repo_file *packs = NULL;

	/* Before the packs are listed, because a pack is written before its index file. */
	list_files(r);
	packs = repo_list(r, "data", &r->index->n_listed);
	for (size_t i = 0; i < r->index->n_listed; i++)
		index_new_pack(r->index, &packs[i].id, packs[i].size);
	qsort(r->index->packs, r->index->n_packs, sizeof(struct pack), compare_ids);
}

void index_complete(struct repo *r)
{
	if (r->index->complete)
		return;
	r->index->complete = true;
	index_load_files(r, NULL);
	load_headers(r, 0);
}

void index_complete_for(struct repo *r, uint64_t new_bytes)
{
	uint64_t bytes = index_bytes(r->index);

	if (new_bytes && (bytes <= INDEX_SMALL_BYTES || bytes <= new_bytes / 2))
		index_complete(r);
}

void index_load(struct repo *r, bool read_only)
{
	if (read_only)
		list_files(r);
	else
		index_list(r);
	r->index->read_only = read_only;
	index_complete(r);
}

void index_load_to_look(struct repo *r)
{
	index_list(r);
	index_load_files(r, NULL);
	r->index->read_only = true;
	index_complete(r);
	r->index->read_only = false;
}

static void add_new_packs(struct repo *r)
{
	struct index *x = r->index;
	size_t count, known = x->n_packs;
	_cleanup_free_ struct repo_file *files = repo_list(r, "data", &count);
	_cleanup_free_ struct id *ids = hv_xcalloc(known + 1, sizeof(*ids));

	for (size_t i = 0; i < known; i++)
		ids[i] = x->packs[i].id;
	qsort(ids, known, sizeof(*ids), compare_ids);
	pthread_mutex_lock(&x->lock);
	/* A fill lasts for hours, and a copy that has failed once may be the only one left. */
	for (size_t i = 0; i < x->n_blobs; i++)
		x->blobs[i].damaged = false;
	for (size_t i = 0; i < count; i++)
		if (!bsearch(&files[i].id, ids, known, sizeof(*ids), compare_ids))
			index_new_pack(x, &files[i].id, files[i].size);
	pthread_mutex_unlock(&x->lock);
	load_headers(r, known);
}

/* Threads that wait together share the next listing. */
void index_refresh(struct repo *r)
{
	struct index *x = r->index;
	unsigned begun = x->refreshes;

	pthread_mutex_lock(&x->refreshing);
	if (atomic_compare_exchange_strong(&x->refreshes, &begun, begun + 1))
		add_new_packs(r);
	pthread_mutex_unlock(&x->refreshing);
}
