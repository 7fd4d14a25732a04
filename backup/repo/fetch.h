/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fetch.h - reads many blobs: neighbours in one request, and requests side by side (line.h). Any thread. */
#ifndef HV_BACKUP_REPO_FETCH_H
#define HV_BACKUP_REPO_FETCH_H

#include "backup/repo/pack.h"

struct fetched {
	size_t i; /* its place among those that were asked for */
	size_t seat;
	struct bytes plain; /* `data` is NULL if the blob is missing or damaged */
	const uint8_t *box; /* decrypted, for packer_copy() */
	struct entry entry; /* of `box` */
};
/* Called once for each blob, in several threads, and roughly in their order. All of `f` is borrowed. */
typedef void fetch_got(void *user, const struct fetched *f);

/* A fetch_got that copies each blob into an array of struct bytes. */
void fetch_keep(void *array, const struct fetched *f);

/* Tries each copy of a blob, and then the repository's fallback. With one, for one thread only. */
void fetch_blobs(struct repo *r, const struct id *ids, size_t count, bool tree, fetch_got *got,
		 void *user);
/* The same for one. `data` is NULL if it is missing or damaged. */
struct bytes blob_read(struct repo *r, const struct id *id, bool tree);
/* Reads exactly these copies. */
void fetch_copies(struct repo *r, const struct blob *copies, size_t count, fetch_got *got,
		  void *user);
/* Reads these copies for the index, which then has each as `sound` or `damaged`. Returns the number of the latter. */
size_t fetch_to_check(struct repo *r, const struct blob *copies, size_t count);

#endif
