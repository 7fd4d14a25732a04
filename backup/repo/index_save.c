/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes index files, merges them, and takes packs out of them. */
#include "backup/repo/index.h"

#include "backup/repo/pack.h"

#include <stdio.h>

#define FILE_BLOBS 40000   /* their ids alone are more than INDEX_SMALL_BYTES */
#define UNSAVED_PACKS 1000 /* whose headers are read after a crash */
#define SMALL_FILES_MAX 8
#define GROUP_BYTES (STORE_RESERVE_BYTES / 2) /* so that a full target has room for a rewrite */
#define REMOVALS 16			      /* that begin together, after one look at the lock */
#define PIECE_MAX 256

/* ---- writing */

static _printf_(2, 3) void print(struct unsaved *u, const char *fmt, ...)
{
	va_list ap;

	if (u->len + PIECE_MAX > u->room)
		u->text = hv_xrealloc(u->text, u->room += u->room / 2 + PIECE_MAX, 1);
	va_start(ap, fmt);
	u->len += (size_t)vsnprintf(u->text + u->len, PIECE_MAX, fmt, ap);
	va_end(ap);
}

static void save_file(struct repo *r, bool trees)
{
	struct index *x = r->index;
	struct unsaved *u = &x->unsaved[trees];
	_cleanup_bytes_ struct bytes file = {0};

	if (!u->n_packs)
		return;
	print(u, "]}");
	file = repo_wrap(r, u->text, u->len);
	repo_check_lock(r);
	x->files = hv_xrealloc(x->files, x->n_files + 1, sizeof(*x->files));
	x->files[x->n_files] = (struct index_file){.id = repo_put(r, "index", file),
						   .size = file.len,
						   .loaded = true,
						   .has_trees = trees,
						   .has_data = !trees};
	for (size_t i = 0; i < u->n_packs; i++)
		x->packs[u->packs[i]].file = (uint32_t)x->n_files;
	x->n_files++;
	u->len = u->n_packs = u->n_blobs = 0;
}

void index_save(struct repo *r)
{
	save_file(r, false);
	save_file(r, true);
}

void index_note_pack(struct repo *r, struct pack *p, const struct entry *entries, size_t count)
{
	bool trees = has_tree(entries, count);
	struct unsaved *u = &r->index->unsaved[trees];

	print(u, "%s{\"id\":\"%s\",\"blobs\":[", u->n_packs ? "," : "{\"packs\":[",
	      id_text(&p->id).at);
	for (size_t i = 0; i < count; i++) {
		const struct entry *e = &entries[i];

		print(u, "%s{\"id\":\"%s\",\"type\":\"%s\",\"offset\":%u,\"length\":%u",
		      i ? "," : "", id_text(&e->id).at, e->tree ? "tree" : "data", e->offset,
		      e->length);
		if (e->plain_length)
			print(u, ",\"uncompressed_length\":%u", e->plain_length);
		print(u, "}");
	}
	print(u, "]}");
	p->file = INDEX_NO_FILE;
	u->packs = hv_xrealloc(u->packs, u->n_packs + 1, sizeof(*u->packs));
	u->packs[u->n_packs++] = (uint32_t)(p - r->index->packs);
	u->n_blobs += count;
	if (u->n_blobs >= FILE_BLOBS)
		save_file(r, trees);
}

void index_add_pack(struct repo *r, const struct id *id, uint64_t size, const struct entry *entries,
		    size_t count)
{
	struct index *x = r->index;
	struct pack *p;

	pthread_mutex_lock(&x->lock);
	p = index_new_pack(x, id, size);
	index_add_blobs(x, p, entries, count);
	index_note_pack(r, p, entries, count);
	if (x->unsaved[entries->tree].n_packs >= UNSAVED_PACKS)
		save_file(r, entries->tree);
	pthread_mutex_unlock(&x->lock);
}

/* ---- rewriting */

struct removal {
	struct repo *repo;
	const uint32_t *places;
};

static struct bytes remove_file(void *user, size_t i)
{
	const struct removal *m = user;
	struct index_file *f = &m->repo->index->files[m->places[i]];

	repo_remove(m->repo, "index", &f->id);
	*f = (struct index_file){.loaded = true, .gone = true};
	return (struct bytes){0};
}

static void keep_pack(struct repo *r, uint32_t place, const struct id *id,
		      const struct entry *entries, size_t count)
{
	struct pack *p = index_find_pack(r->index, id);

	if (p && p->file == place && !p->dropped)
		index_note_pack(r, p, entries, count);
}

/* A file that was loaded may be unreadable by now. */
static void keep_by_headers(struct repo *r, uint32_t place)
{
	const struct index *x = r->index;

	for (struct pack *p = x->packs; p < x->packs + x->n_packs; p++) {
		size_t count = 0;
		_cleanup_free_ struct entry *entries =
		    p->file == place && !p->dropped ? pack_read_header(r, p, &count) : NULL;

		if (entries)
			index_note_pack(r, p, entries, count);
	}
}

/* The files must be loaded. */
static void rewrite(struct repo *r, bool (*wanted)(const struct index_file *f))
{
	const struct index *x = r->index;
	size_t n_files = x->n_files;
	_cleanup_free_ uint32_t *places = hv_xcalloc(n_files + 1, sizeof(*places));

	for (uint32_t next = 0; next < n_files;) {
		struct line_job job = {.ask = remove_file, .user = &(struct removal){r, places}};

		for (uint64_t bytes = 0; next < n_files && bytes < GROUP_BYTES; next++) {
			if (!wanted(&x->files[next]))
				continue;
			places[job.count++] = next;
			bytes += x->files[next].size;
		}
		index_scan_files(r, places, job.count, keep_pack);
		for (size_t i = 0; i < job.count; i++)
			if (x->files[places[i]].faulty)
				keep_by_headers(r, places[i]);
		index_save(r);
		line_run(r->store, &job);
	}
}

static bool is_untidy(const struct index_file *f)
{
	return !f->gone && (f->size < INDEX_SMALL_BYTES || (f->has_trees && f->has_data));
}

static size_t count_untidy(const struct index *x)
{
	size_t count = 0;

	for (size_t i = 0; i < x->n_files; i++)
		count += is_untidy(&x->files[i]);
	return count;
}

void index_merge(struct repo *r)
{
	/* Each group of the first pass leaves two small files. */
	for (int pass = 0; pass < 3 && count_untidy(r->index) > SMALL_FILES_MAX; pass++) {
		index_load_files(r, is_untidy);
		/* The packs of a damaged file must get into a new one. */
		if (r->index->met_damage)
			index_complete(r);
		rewrite(r, is_untidy);
	}
}

static bool is_outdated(const struct index_file *f)
{
	return f->faulty || f->redundant;
}

static struct bytes remove_pack(void *user, size_t i)
{
	const struct removal *m = user;
	struct pack *p = &m->repo->index->packs[m->places[i]];

	repo_remove(m->repo, "data", &p->id);
	p->gone = true;
	return (struct bytes){0};
}

void index_drop(struct repo *r)
{
	struct index *x = r->index;
	_cleanup_free_ uint32_t *packs = hv_xcalloc(x->n_packs + 1, sizeof(*packs));
	size_t count = 0;

	hv_assert(x->complete);
	index_save(r);
	for (uint32_t i = 0; i < x->n_packs; i++) {
		const struct pack *p = &x->packs[i];

		if (!p->dropped || p->gone)
			continue;
		packs[count++] = i;
		if (p->file != INDEX_NO_FILE && !x->files[p->file].gone)
			x->files[p->file].redundant = true;
	}
	rewrite(r, is_outdated);
	for (size_t first = 0; first < count; first += REMOVALS) {
		struct line_job job = {.count = count - first < REMOVALS ? count - first : REMOVALS,
				       .ask = remove_pack,
				       .user = &(struct removal){r, packs + first}};

		repo_check_lock(r);
		line_run(r->store, &job);
	}
}
