/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repo/ledger.h"

#include <endian.h>

#define FILE_NAME "ledger"
#define FORMAT 1
/* Up to these, looking at everything takes a few requests, and finds damaged trees at once. */
#define SMALL_INDEX_BYTES (64U << 10)
#define FEW_PACKS 64

static const char *const part_names[LEDGER_PARTS] = {
    [LEDGER_POINT] = "points", [LEDGER_SEGMENT] = "segments", [LEDGER_DATA] = "data"};

static bool is_small(const struct index *x)
{
	size_t packs = 0;

	for (size_t i = 0; i < x->n_packs; i++)
		packs += !x->packs[i].gone;
	return packs <= FEW_PACKS && index_bytes(x) <= SMALL_INDEX_BYTES;
}

static void add_to_sum(struct id *sum, const struct id *name, uint64_t size)
{
	const struct {
		struct id name;
		uint64_t size;
	} file = {*name, htole64(size)};
	struct id hash = id_of(&file, sizeof(file));

	for (size_t i = 0; i < sizeof(sum->bytes); i++)
		sum->bytes[i] += hash.bytes[i];
}

static struct id_text sum_of_files(const struct index *x)
{
	struct id sum = {0};

	for (size_t i = 0; i < x->n_packs; i++)
		if (!x->packs[i].gone)
			add_to_sum(&sum, &x->packs[i].id, x->packs[i].size);
	for (size_t i = 0; i < x->n_files; i++)
		if (!x->files[i].gone)
			add_to_sum(&sum, &x->files[i].id, x->files[i].size);
	return id_text(&sum);
}

static bool has_trees(const struct index_file *f)
{
	return f->has_trees;
}

static bool take_over(struct repo *r, const json_t *stored)
{
	const json_t *tree_files = json_object_get(stored, "tree_files");
	struct index *x = r->index;

	if (member_number(stored, "format") != FORMAT ||
	    strcmp(member_text(stored, "sum"), sum_of_files(x).at) != 0)
		return false;
	for (size_t i = 0; i < x->n_files; i++)
		x->files[i].has_trees = json_object_get(tree_files, id_text(&x->files[i].id).at);
	index_load_files(r, has_trees);
	if (x->met_damage)
		return false;
	for (size_t part = 0; part < LEDGER_PARTS; part++)
		json_object_update(part == LEDGER_POINT ? x->ledger.wanted[part]
							: x->ledger.former[part],
				   json_object_get(stored, part_names[part]));
	x->ledger.waste = member_number(stored, "waste");
	x->ledger.pruned_s = member_number(stored, "pruned");
	return true;
}

void ledger_open(struct repo *r)
{
	json_auto_t *stored = NULL;

	index_list(r);
	r->index->ledger.may_exist = !is_small(r->index);
	if (r->index->ledger.may_exist)
		stored = repo_load_note(r, FILE_NAME);
	r->index->ledger.holds = take_over(r, stored);
	if (!r->index->ledger.holds)
		index_complete(r);
}

void ledger_remove(struct repo *r)
{
	repo_remove_note(r, FILE_NAME);
}

/* Only a READ asks for segments and data. The ones that it has not asked for are of former times. */
static json_t *part_to_save(const struct ledger *l, size_t part)
{
	return json_object_size(l->wanted[part]) ? l->wanted[part] : l->former[part];
}

void ledger_save(struct repo *r)
{
	const struct index *x = r->index;
	json_auto_t *tree_files = json_object(), *stored = NULL;

	index_save(r);
	if (x->met_damage || is_small(x)) {
		if (x->ledger.may_exist || !is_small(x))
			ledger_remove(r);
		return;
	}
	for (size_t i = 0; i < x->n_files; i++)
		if (x->files[i].has_trees)
			json_object_set_new(tree_files, id_text(&x->files[i].id).at, json_true());
	stored = json_pack("{si ss sI sI sO}", "format", FORMAT, "sum", sum_of_files(x).at, "waste",
			   (json_int_t)x->ledger.waste, "pruned", (json_int_t)x->ledger.pruned_s,
			   "tree_files", tree_files);
	for (size_t part = 0; part < LEDGER_PARTS; part++)
		json_object_set(stored, part_names[part], part_to_save(&x->ledger, part));
	repo_save_note(r, FILE_NAME, stored);
}

static void keep_marked(struct index *x, json_t *entries, bool tree)
{
	for (void *at = json_object_iter(entries), *next; at; at = next) {
		const char *key = json_object_iter_key(at);
		const struct blob *b = NULL;
		struct id id;

		next = json_object_iter_next(entries, at);
		if (id_parse(key, &id))
			b = index_find(x, &id, tree);
		if (!b || !b->used || b->broken)
			json_object_del(entries, key);
	}
}

void ledger_keep_marked(struct repo *r)
{
	struct index *x = r->index;

	for (size_t part = 0; part < LEDGER_PARTS; part++) {
		keep_marked(x, x->ledger.former[part], part != LEDGER_DATA);
		keep_marked(x, x->ledger.wanted[part], part != LEDGER_DATA);
	}
}

bool ledger_has(struct repo *r, enum ledger_part part, const struct id *id, struct id *ret_mask)
{
	struct ledger *l = &r->index->ledger;
	struct id_text key = id_text(id);
	json_t *entry;
	bool found;

	pthread_mutex_lock(&r->index->lock);
	entry = json_object_get(l->wanted[part], key.at);
	if (!entry) {
		entry = json_object_get(l->former[part], key.at);
		if (entry)
			json_object_set_nocheck(l->wanted[part], key.at, entry);
	}
	found = entry && (!ret_mask || id_parse(json_string_value(entry), ret_mask));
	pthread_mutex_unlock(&r->index->lock);
	return found;
}

void ledger_add(struct repo *r, enum ledger_part part, const struct id *id, const struct id *mask)
{
	pthread_mutex_lock(&r->index->lock);
	json_object_set_new_nocheck(r->index->ledger.wanted[part], id_text(id).at,
				    mask ? json_string_nocheck(id_text(mask).at) : json_true());
	pthread_mutex_unlock(&r->index->lock);
}

struct id ledger_store(struct packer *to, const void *data, size_t len)
{
	struct id id = id_of(data, len);

	if (!ledger_has(to->repo, LEDGER_DATA, &id, NULL)) {
		packer_add(to, data, len);
		ledger_add(to->repo, LEDGER_DATA, &id, NULL);
	}
	return id;
}
