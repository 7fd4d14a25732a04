/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/dir.h"

#include "base/fail.h"

#include <string.h>

#define DATE "2000-01-01T00:00:00Z"
#define FOLDER_MODE (1U << 31 | 0700) /* as Go has it */
#define DEPTH_MAX 256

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

struct id dir_store(struct packer *trees, const json_t *folder)
{
	json_auto_t *tree = json_pack("{sO}", "nodes", (json_t *)folder);
	_cleanup_free_ char *text = json_dumps(tree, JSON_COMPACT);
	struct id id = id_of(text, strlen(text));

	/* A stored tree is read, so that a damaged one is stored again. Empty segments all have one. */
	if (!id_equal(&id, &trees->last_tree))
		free(blob_read(trees->repo, &id, true).data);
	return trees->last_tree = packer_add(trees, text, strlen(text));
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

static bool mark_content(struct repo *r, const json_t *content)
{
	bool whole = true;

	for (size_t i = 0; i < json_array_size(content); i++) {
		struct blob *b = NULL;
		struct id id;

		if (id_parse(json_string_value(json_array_get(content, i)), &id))
			b = index_find(r->index, &id, false);
		if (b)
			b->used = true;
		whole &= b != NULL;
	}
	return whole;
}

static bool mark(struct repo *r, const struct id *tree, unsigned depth)
{
	struct blob *b = index_find(r->index, tree, true);
	json_auto_t *folder = NULL;
	bool whole;

	if (!b || b->used)
		return b && !b->broken;
	if (depth > DEPTH_MAX)
		fail(HV_LIMIT, "a snapshot that restic has added has too many levels of folders");
	folder = dir_load(r, tree);
	b = index_find(r->index, tree, true); /* the copy that could be read */
	b->used = true;
	whole = folder;
	for (size_t i = 0; i < json_array_size(folder); i++) {
		const json_t *node = json_array_get(folder, i);
		struct id subtree;

		whole &= mark_content(r, json_object_get(node, "content"));
		if (node_subtree(node, &subtree))
			whole &= mark(r, &subtree, depth + 1);
	}
	b->broken = !whole;
	return whole;
}

bool dir_mark(struct repo *r, const struct id *tree)
{
	hv_assert(!r->index->read_only); /* whose blobs move in memory */
	return mark(r, tree, 0);
}
