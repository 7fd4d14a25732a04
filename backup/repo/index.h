/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * index.h - which blob lies in which pack file.
 *
 * A *blob* is a chunk of a disk or a tree, and a *pack* a file with many blobs. The listing of the
 * packs is the truth, and the index files are a cache of their headers: entries of a pack that is
 * gone do not count, and a pack that no index file names is read. So a lost index loses nothing.
 */
#ifndef HV_BACKUP_REPO_INDEX_H
#define HV_BACKUP_REPO_INDEX_H

#include "backup/repo/repo.h"

#define PACK_PENDING UINT32_MAX /* the blob is in a pack that is not written yet */
#define BLOB_MAX ((1U << 27) - 1)

/* Small, because a disk of 1 TiB has four million. The whole id is checked when it is read. */
struct blob {
	uint8_t key[16]; /* the beginning of its id */
	uint32_t pack, offset;
	uint32_t length : 27;
	uint32_t tree : 1, compressed : 1;
	uint32_t damaged : 1; /* this copy could not be read */
	uint32_t used : 1;    /* by dir_mark() */
	uint32_t broken : 1;  /* a used tree with something missing below it */
};

/* A blob as a pack's header lists it. */
struct entry {
	struct id id;
	uint32_t offset, length;
	uint32_t plain_length; /* 0: it is not compressed */
	bool tree;
};

struct pack {
	struct id id;
	uint64_t size;
	size_t first_blob; /* those of a listed pack are behind each other */
	bool known;	   /* its blobs are in memory */
	bool dropped;	   /* is to go with the next index_drop() */
	bool gone;
};

struct index_file {
	struct id id;
	uint32_t *packs; /* without those that an earlier file names */
	size_t n_packs;
	bool faulty;	/* it is damaged, or names a pack that is not there */
	bool redundant; /* it names a pack that an earlier file names */
};

struct index {
	pthread_mutex_t lock; /* of all below, while there are several threads */
	struct blob *blobs;   /* a blob that two packs have is here twice */
	size_t n_blobs, room;
	uint32_t *slots; /* hash table: 1 + the place in `blobs` */
	size_t n_slots;
	struct pack *packs; /* those that were listed are ascending by id */
	size_t n_packs, n_listed;
	struct index_file *files;
	size_t n_files;
	/* the packs that no index file names yet */
	json_t *unsaved;
	struct index_file next;
	size_t unsaved_blobs;
	bool read_only; /* of a reader, beside which a prune may run */
};

/* Read the list of points first: a point that is written meanwhile could lack its blobs. */
void index_load(struct repo *r, bool read_only);
void index_free(struct repo *r);

/* For one thread. NULL: there is no such blob. Valid until one is added. */
struct blob *index_find(struct index *x, const struct id *id, bool tree);
struct blob *index_find_key(struct index *x, const uint8_t *key, bool tree);

/* These five are for any thread. False: there is no such blob. */
bool index_get(struct index *x, const struct id *id, bool tree, struct blob *ret,
	       struct id *ret_pack);
/* Notes that this copy is damaged. True: another copy is found from now on. */
bool index_reject(struct index *x, struct blob copy);
/* Adds the packs that were written since the loading. */
void index_refresh(struct repo *r);
/* True: the blob is new or known to be damaged, and the caller must store it. */
bool index_claim(struct index *x, const struct id *id, bool tree);
/* The pack is durable. Its blobs take the place of other copies. */
void index_add_pack(struct repo *r, const struct id *id, uint64_t size, const struct entry *entries,
		    size_t count);

/* Writes the packs that were added into an index file. */
void index_save(struct repo *r);
/* Takes dropped packs out of the index files, then removes them. Needs the exclusive lock. */
void index_drop(struct repo *r);

#endif
