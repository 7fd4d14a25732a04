/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dir.h - folders, stored as tree blobs. All dates in them are the same, so that equal contents are one blob. */
#ifndef HV_BACKUP_REPO_DIR_H
#define HV_BACKUP_REPO_DIR_H

#include "backup/repo/fetch.h"
#include "backup/repo/scan.h"

/* A folder that is being made is an array of JSON. */
void dir_add_file(json_t *folder, const char *name, uint64_t size, const struct id *content,
		  size_t count);
void dir_add_folder(json_t *folder, const char *name, const struct id *tree);
struct id dir_store(struct packer *trees, const json_t *folder);
/* Reads at once the stored trees that dir_store() would read one by one, if there are at `most` so many. */
void dir_read_ahead(struct repo *r, uint64_t most);

/* NULL: missing or damaged. Any thread. */
json_t *dir_load(struct repo *r, const struct id *tree);
/* NULL: there is no such name. Borrowed. */
const json_t *dir_find(const json_t *folder, const char *name);
/* False: the node, which may be NULL, is no folder. */
bool node_subtree(const json_t *node, struct id *ret);
/* A small file in one piece. `data` is NULL if something of it is missing or damaged. */
struct bytes node_read(struct repo *r, const json_t *node);

/* Sets `used` in all blobs that the tree needs. False: some are missing, or a tree is damaged. */
bool dir_mark(struct repo *r, const struct id *tree);
/* The same for many side by side. dir_mark() then tells of each without a request. */
void dir_mark_all(struct repo *r, const struct id *trees, size_t count);

#endif
