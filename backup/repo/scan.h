/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * scan.h - reads index files and trees without building objects. Any thread.
 *
 * The JSON has an id for each chunk, and jansson needs a minute for those of 1 TiB. The text is
 * authenticated, so this is no validator: commas count as space, and keys are compared as they are spelled.
 */
#ifndef HV_BACKUP_REPO_SCAN_H
#define HV_BACKUP_REPO_SCAN_H

#include "backup/repo/index.h"

typedef void scan_found(void *user, const struct id *pack, const struct entry *entries,
			size_t count);
/* Calls `found` for each pack, without the entries that cannot be right. False: the text is malformed. */
bool scan_index(struct bytes text, scan_found *found, void *user);

struct ids {
	struct id *at;
	size_t count;
};
void ids_add(struct ids *ids, const struct id *id);
void ids_done(struct ids *ids);
#define _cleanup_ids_ _cleanup_(ids_done)

/* The references of a tree's nodes, in their order. */
struct tree {
	struct ids chunks, subtrees;
	uint64_t bytes; /* of its files */
	size_t nodes;
};
/* False: the text is missing or malformed. Call tree_done() either way. */
bool scan_tree(struct bytes text, struct tree *ret);
void tree_done(struct tree *t);
#define _cleanup_tree_ _cleanup_(tree_done)

#endif
