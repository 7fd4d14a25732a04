/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * index.h - which blob lies in which pack file.
 *
 * A *blob* is a chunk of a disk or a tree, and a *pack* a file with many blobs. The listing of the
 * packs is the truth, and the index files are a cache of their headers: entries of a pack that is
 * gone do not count, and a pack that no index file names is read. So a lost index loses nothing.
 * Trees have index files of their own, which are all that a small backup loads (ledger.h).
 */
#ifndef HV_BACKUP_REPO_INDEX_H
#define HV_BACKUP_REPO_INDEX_H

#include "backup/repo/repo.h"

#define PACK_PENDING ((1U << 30) - 1) /* the blob is in a pack that is not written yet */
#define BLOB_MAX ((1U << 27) - 1)
#define INDEX_NO_FILE UINT32_MAX
#define INDEX_SMALL_BYTES (1U << 20)

/* Small, because a disk of 1 TiB has four million. The whole id is checked when it is read. */
struct blob {
	uint8_t key[16]; /* the beginning of its id */
	uint32_t pack : 30;
	uint32_t twin : 1;  /* the blob has another copy */
	uint32_t sound : 1; /* this program has read or written the copy */
	uint32_t offset;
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
	uint32_t file;	   /* the index file from which it is known */
	bool known;	   /* its blobs are in memory */
	bool dropped;	   /* is to go with the next index_drop() */
	bool gone;
};

struct index_file {
	struct id id;
	uint64_t size;
	bool loaded, gone;
	bool has_trees, has_data; /* it names packs with trees, and packs without */
	bool faulty;		  /* it is damaged, or names a pack that is not there */
	bool redundant;		  /* it names a pack that is dropped, or known from another file */
};

/* The next index file. */
struct unsaved {
	char *text;
	size_t len, room;
	uint32_t *packs;
	size_t n_packs, n_blobs;
};

/* ledger.h */
enum ledger_part { LEDGER_POINT, LEDGER_SEGMENT, LEDGER_DATA, LEDGER_PARTS };
struct ledger {
	json_t *former[LEDGER_PARTS], *wanted[LEDGER_PARTS]; /* by id */
	bool may_exist, holds;
	uint64_t waste;	   /* an estimate, of the points that were removed since: */
	uint64_t pruned_s; /* 0: not since the ledger has begun */
};

struct index {
	pthread_mutex_t refreshing;
	atomic_uint refreshes; /* that have begun */
	pthread_mutex_t lock;  /* of all below, while there are several threads */
	struct blob *blobs;    /* a blob that two packs have is here twice */
	size_t n_blobs, room;
	uint32_t *slots; /* hash table: 1 + the place in `blobs` */
	size_t n_slots;
	struct pack *packs; /* those that were listed are ascending by id */
	size_t n_packs, n_listed;
	struct index_file *files;
	size_t n_files;
	struct unsaved unsaved[2]; /* of data, and of trees */
	struct ledger ledger;
	bool complete;
	bool met_damage; /* of a tree or an index file */
	/* Of a reader, beside which a prune may run. The packs are listed only when a blob is not found. */
	bool read_only;
};

/* ---- index.c */
void index_free(struct repo *r);
/* Of all index files. */
uint64_t index_bytes(const struct index *x);
/* Of all packs and index files. Not for a reader, who knows no sizes. */
uint64_t index_stored_bytes(const struct index *x);

/* For one thread. NULL: there is no such blob. Valid until one is added. */
struct blob *index_find(struct index *x, const struct id *id, bool tree);
struct blob *index_find_key(struct index *x, const uint8_t *key, bool tree);

/* Any thread may call the rest. False: there is no such blob. */
bool index_get(struct index *x, const struct id *id, bool tree, struct blob *ret);
struct id index_pack_id(struct index *x, uint32_t pack);
/* Are all these chunks stored, or about to be? `mark` sets `used` in those that are. */
bool index_has_chunks(struct index *x, const struct id *ids, size_t count, bool mark);
/* Notes that this copy is sound. */
void index_confirm(struct index *x, const struct blob *copy);
/* Notes that this copy is damaged. True: another copy is found from now on. */
bool index_reject(struct index *x, struct blob copy);
/* True: the blob is new or known to be damaged, and the caller must store it. */
bool index_claim(struct index *x, const struct id *id, bool tree);

/* ---- index_load.c */
/* Read the list of points first: a point that is written meanwhile could lack its blobs. */
void index_load(struct repo *r, bool read_only);
/* As a writer's, but a pack that no index file names does not get into one. */
void index_load_to_look(struct repo *r);
/* The same in steps, for a writer. `wanted` may be NULL. */
void index_list(struct repo *r);
void index_load_files(struct repo *r, bool (*wanted)(const struct index_file *f));
void index_complete(struct repo *r);
/* Completes it if that costs less than storing some of these bytes a second time may. */
void index_complete_for(struct repo *r, uint64_t new_bytes);
/* Adds the packs that a reader does not know. Any thread. */
void index_refresh(struct repo *r);

/* ---- index_save.c */
/* The pack is durable. Its blobs take the place of other copies. Any thread. */
void index_add_pack(struct repo *r, const struct id *id, uint64_t size, const struct entry *entries,
		    size_t count);
/* Writes the packs that were added into index files. */
void index_save(struct repo *r);
/* Joins small index files once there are several. Needs the exclusive lock. */
void index_merge(struct repo *r);
/* Takes dropped packs out of the index files, then removes them. Needs the exclusive lock. */
void index_drop(struct repo *r);

/* ---- among these three files; the caller has `lock`, or is alone */
struct index *index_new(void);
/* Makes room in the table for so many more. */
void index_reserve(struct index *x, size_t blobs);
struct pack *index_new_pack(struct index *x, const struct id *id, uint64_t size);
struct pack *index_find_pack(struct index *x, const struct id *id);
void index_add_blobs(struct index *x, struct pack *p, const struct entry *entries, size_t count);
/* For the next index file. */
void index_note_pack(struct repo *r, struct pack *p, const struct entry *entries, size_t count);
bool has_tree(const struct entry *entries, size_t count);
typedef void index_found(struct repo *r, uint32_t file, const struct id *pack,
			 const struct entry *entries, size_t count);
/* Takes `lock` for each call of `found`. */
void index_scan_files(struct repo *r, const uint32_t *places, size_t count, index_found *found);

#endif
