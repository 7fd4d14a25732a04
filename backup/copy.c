/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/copy.h"

#include "backup/repo/dir.h"

#define BATCH_TREES 256
#define BATCH_CHUNKS 4096
#define DEPTH_MAX 16 /* a point has four levels */

struct copier {
	struct repo *from, *to;
	struct packer data[LINE_SEATS];
	pthread_mutex_t lock; /* of the next */
	struct packer trees;
	struct ids chunks; /* that are fetched next */
	atomic_bool damaged;
};

/* The blob stays compressed, and gets the other key. */
static void pass_on(struct copier *c, struct packer *to, const struct fetched *f)
{
	if (!f->plain.data)
		c->damaged = true;
	else if (index_claim(c->to->index, &f->entry.id, to->tree))
		packer_copy(to, &f->entry, f->box);
}

/* ---- chunks */

static void got_chunk(void *user, const struct fetched *f)
{
	struct copier *c = user;

	pass_on(c, &c->data[f->seat], f);
}

static void copy_chunks(struct copier *c)
{
	if (!c->damaged)
		fetch_blobs(c->from, c->chunks.at, c->chunks.count, false, got_chunk, c);
	ids_done(&c->chunks);
}

static bool is_alike(const struct ids *ids, const struct ids *like, size_t i)
{
	return i < like->count && id_equal(&ids->at[i], &like->at[i]);
}

static void want_chunks(struct copier *c, const struct ids *ids, const struct ids *like)
{
	for (size_t i = 0; i < ids->count; i++) {
		const struct blob *there = index_find(c->to->index, &ids->at[i], false);

		if (!is_alike(ids, like, i) && (!there || there->damaged))
			ids_add(&c->chunks, &ids->at[i]);
		if (c->chunks.count == BATCH_CHUNKS)
			copy_chunks(c);
	}
}

/* ---- trees, a level at a time. Each is followed by the one in its place in `like`, or by zeros. */

struct level {
	struct copier *copier;
	struct tree trees[2 * BATCH_TREES];
	bool read[2 * BATCH_TREES];
	size_t lacking[BATCH_TREES];
};

static void got_stored_tree(void *user, const struct fetched *f)
{
	struct level *l = user;

	l->read[f->i] = scan_tree(f->plain, &l->trees[f->i]);
	if (!l->read[f->i])
		tree_done(&l->trees[f->i]);
}

static void got_lacking_tree(void *user, const struct fetched *f)
{
	struct level *l = user;
	struct copier *c = l->copier;

	if (!scan_tree(f->plain, &l->trees[l->lacking[f->i]]))
		c->damaged = true;
	pthread_mutex_lock(&c->lock);
	pass_on(c, &c->trees, f);
	pthread_mutex_unlock(&c->lock);
}

/* A tree that `to` has is read there, so that a damaged one is stored again. */
static struct level *load_level(struct copier *c, const struct ids *pairs)
{
	struct level *l = hv_xcalloc(1, sizeof(*l));
	_cleanup_ids_ struct ids lacking = {0};

	l->copier = c;
	fetch_blobs(c->to, pairs->at, pairs->count, true, got_stored_tree, l);
	for (size_t i = 0; i < pairs->count; i += 2) {
		if (l->read[i])
			continue;
		l->lacking[lacking.count] = i;
		ids_add(&lacking, &pairs->at[i]);
	}
	fetch_blobs(c->from, lacking.at, lacking.count, true, got_lacking_tree, l);
	return l;
}

static void add_pair(struct ids *pairs, const struct id *tree, const struct id *like)
{
	ids_add(pairs, tree);
	ids_add(pairs, like ? like : &(struct id){0});
}

/* Empties `pairs`. A tree in `to` proves nothing of what is below it: the copy may have been interrupted. */
static void walk(struct copier *c, struct ids *pairs, unsigned depth)
{
	_cleanup_free_ struct level *l = NULL;
	struct ids below = {0};

	if (pairs->count && depth == DEPTH_MAX)
		c->damaged = true;
	if (pairs->count && !c->damaged)
		l = load_level(c, pairs);
	for (struct tree *t = l ? l->trees : NULL; l && t < l->trees + pairs->count; t += 2) {
		const struct ids *like = &t[1].subtrees;

		want_chunks(c, &t->chunks, &t[1].chunks);
		for (size_t i = 0; i < t->subtrees.count; i++) {
			if (!is_alike(&t->subtrees, like, i))
				add_pair(&below, &t->subtrees.at[i],
					 i < like->count ? &like->at[i] : NULL);
			if (below.count == ARRAY_SIZE(l->trees))
				walk(c, &below, depth + 1);
		}
		activity.done += t->bytes;
		tree_done(t);
		tree_done(t + 1);
	}
	ids_done(pairs);
	if (below.count)
		walk(c, &below, depth + 1);
}

bool copy_tree(struct repo *from, struct repo *to, const struct id *tree, const struct id *like)
{
	struct copier c = {.from = from,
			   .to = to,
			   .lock = PTHREAD_MUTEX_INITIALIZER,
			   .trees = {.repo = to, .tree = true}};
	struct ids top = {0};

	for (size_t i = 0; i < LINE_SEATS; i++)
		c.data[i].repo = to;
	add_pair(&top, tree, like);
	walk(&c, &top, 0);
	copy_chunks(&c);
	packers_done(c.data, LINE_SEATS);
	packer_done(&c.trees);
	index_save(to);
	return !c.damaged;
}
