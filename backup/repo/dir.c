/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/dir.h"

#include "base/fail.h"

#include <string.h>

#define DATE "2000-01-01T00:00:00Z"
#define FOLDER_MODE (1U << 31 | 0700) /* as Go has it */
#define DEPTH_MAX 256
#define BATCH_TREES 2048

static json_t *add_node(json_t *folder, const char *name, const char *type, json_int_t mode)
{
	json_t *node = json_pack("{ss ss sI ss ss ss}", "name", name, "type", type, "mode", mode,
				 "mtime", DATE, "atime", DATE, "ctime", DATE);
	size_t at = json_array_size(folder);

	/* restic needs the names in ascending order. */
	while (at && strcmp(member_text(json_array_get(folder, at - 1), "name"), name) > 0)
		at--;
	hv_assert(node);
	json_array_insert_new(folder, at, node);
	return node;
}

void dir_add_file(json_t *folder, const char *name, uint64_t size, const struct id *content,
		  size_t count)
{
	json_t *node = add_node(folder, name, "file", 0600), *ids = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(ids, json_string_nocheck(id_text(&content[i]).at));
	json_object_set_new(node, "size", json_integer((json_int_t)size));
	json_object_set_new(node, "content", ids);
}

void dir_add_folder(json_t *folder, const char *name, const struct id *tree)
{
	json_object_set_new(add_node(folder, name, "dir", FOLDER_MODE), "subtree",
			    json_string(id_text(tree).at));
}

/* A stored tree is read before it is used again, so that a damaged one is stored anew. */
static bool is_unproven(const struct repo *r, const struct blob *b)
{
	return b->tree && b->pack != PACK_PENDING && !b->sound && !b->damaged &&
	       !r->index->ledger.holds;
}

void dir_read_ahead(struct repo *r, uint64_t most)
{
	_cleanup_free_ struct blob *batch = hv_xcalloc(BATCH_TREES, sizeof(*batch));
	const struct index *x = r->index;
	size_t unproven = 0;

	for (size_t i = 0; i < x->n_blobs; i++)
		unproven += is_unproven(r, &x->blobs[i]);
	for (size_t i = 0; i < x->n_blobs && unproven <= most;) {
		size_t count = 0;

		for (; i < x->n_blobs && count < BATCH_TREES; i++)
			if (is_unproven(r, &x->blobs[i]))
				batch[count++] = x->blobs[i];
		fetch_to_check(r, batch, count);
	}
}

struct id dir_store(struct packer *trees, const json_t *folder)
{
	json_auto_t *tree = json_pack("{sO}", "nodes", (json_t *)folder);
	_cleanup_free_ char *text = json_dumps(tree, JSON_COMPACT);
	struct id id = id_of(text, strlen(text));
	struct blob stored;

	if (index_get(trees->repo->index, &id, true, &stored) && is_unproven(trees->repo, &stored))
		free(blob_read(trees->repo, &id, true).data);
	return packer_add(trees, text, strlen(text));
}

json_t *dir_load(struct repo *r, const struct id *tree)
{
	_cleanup_bytes_ struct bytes text = blob_read(r, tree, true);
	json_auto_t *document =
	    text.data ? json_loadb((char *)text.data, text.len, JSON_ALLOW_NUL, NULL) : NULL;

	return json_incref(json_object_get(document, "nodes"));
}

const json_t *dir_find(const json_t *folder, const char *name)
{
	for (size_t i = 0; i < json_array_size(folder); i++)
		if (strcmp(member_text(json_array_get(folder, i), "name"), name) == 0)
			return json_array_get(folder, i);
	return NULL;
}

bool node_subtree(const json_t *node, struct id *ret)
{
	return id_parse(member_text(node, "subtree"), ret);
}

struct bytes node_read(struct repo *r, const json_t *node)
{
	const json_t *content = json_object_get(node, "content");
	struct bytes all = {0};

	if (!json_is_array(content))
		return all;
	all.data = hv_xcalloc(1, 1);
	for (size_t i = 0; i < json_array_size(content); i++) {
		_cleanup_bytes_ struct bytes part = {0};
		struct id id;

		if (id_parse(json_string_value(json_array_get(content, i)), &id))
			part = blob_read(r, &id, false);
		if (!part.data || all.len + part.len > REPO_FILE_MAX) {
			free(all.data);
			return (struct bytes){0};
		}
		all.data = hv_xrealloc(all.data, all.len + part.len + 1, 1);
		memcpy(all.data + all.len, part.data, part.len);
		all.len += part.len;
		all.data[all.len] = '\0';
	}
	return all;
}

/* ---- marking, a level of trees at a time */

struct marked {
	struct ids subtrees;
	bool whole; /* but for those */
};

struct marking {
	struct index *index;
	struct marked *trees;
};

static void mark_chunks(void *user, const struct fetched *f)
{
	const struct marking *m = user;
	struct tree t;
	bool readable = scan_tree(f->plain, &t);

	m->trees[f->i].whole =
	    index_has_chunks(m->index, t.chunks.at, t.chunks.count, true) && readable;
	m->trees[f->i].subtrees = t.subtrees;
	ids_done(&t.chunks);
}

static bool is_whole(struct index *x, const struct id *tree)
{
	const struct blob *b = index_find(x, tree, true);

	return b && !b->broken;
}

static void mark_batch(struct repo *r, struct ids *batch, unsigned depth);

static void mark_soon(struct repo *r, struct ids *batch, const struct id *trees, size_t count,
		      unsigned depth)
{
	for (size_t i = 0; i < count; i++) {
		const struct blob *b = index_find(r->index, &trees[i], true);

		if (b && !b->used)
			ids_add(batch, &trees[i]);
		if (batch->count == BATCH_TREES)
			mark_batch(r, batch, depth);
	}
}

/* Empties the batch. */
static void mark_batch(struct repo *r, struct ids *batch, unsigned depth)
{
	_cleanup_free_ struct marked *trees = NULL;
	struct ids below = {0};

	if (!batch->count)
		return;
	if (depth > DEPTH_MAX)
		fail(HV_LIMIT, "a snapshot that restic has added has too many levels of folders");
	trees = hv_xcalloc(batch->count, sizeof(*trees));
	fetch_blobs(r, batch->at, batch->count, true, mark_chunks,
		    &(struct marking){r->index, trees});
	for (size_t i = 0; i < batch->count; i++)
		mark_soon(r, &below, trees[i].subtrees.at, trees[i].subtrees.count, depth + 1);
	mark_batch(r, &below, depth + 1);
	for (size_t i = 0; i < batch->count; i++) {
		struct blob *b = index_find(r->index, &batch->at[i], true);

		for (size_t k = 0; k < trees[i].subtrees.count; k++)
			trees[i].whole &= is_whole(r->index, &trees[i].subtrees.at[k]);
		b->used = true;
		b->broken = !trees[i].whole;
		ids_done(&trees[i].subtrees);
	}
	ids_done(batch);
}

void dir_mark_all(struct repo *r, const struct id *trees, size_t count)
{
	struct ids batch = {0};

	hv_assert(!r->index->read_only); /* whose packs may be gone */
	index_complete(r);
	mark_soon(r, &batch, trees, count, 0);
	mark_batch(r, &batch, 0);
}

bool dir_mark(struct repo *r, const struct id *tree)
{
	dir_mark_all(r, tree, 1);
	return is_whole(r->index, tree);
}
