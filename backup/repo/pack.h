/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pack.h - writes blobs into pack files, and reads them back (index.h). */
#ifndef HV_BACKUP_REPO_PACK_H
#define HV_BACKUP_REPO_PACK_H

#include "backup/repo/index.h"

#define PACK_BYTES (16U << 20)

/* Fills one pack after the other, with trees or with data. For one thread. Initialise with {repo, tree}. */
struct packer {
	struct repo *repo;
	bool tree;
	struct bytes file;
	size_t room;
	struct entry *entries;
	size_t count;
	struct ZSTD_CCtx_s *compressor;
	struct id last_tree; /* of dir_store() */
};

/* Stores the blob unless the repository has it. It can be read after packer_flush(). */
struct id packer_add(struct packer *p, const void *data, size_t len);
/* Takes a blob over as it is stored. */
void packer_copy(struct packer *p, const struct entry *e, const uint8_t *box);
void packer_flush(struct packer *p);
/* Flushes, and frees the buffers. */
void packer_done(struct packer *p);

/* The rest is for any thread. Malloc'ed; NULL: the header is damaged. */
struct entry *pack_read_header(struct repo *r, const struct pack *p, size_t *ret_count);
/* Parses a decrypted header, likewise. */
struct entry *pack_parse_header(const uint8_t *header, size_t len, size_t *ret_count);
/* `data` is NULL if the pack is missing. */
struct bytes pack_get(struct repo *r, const struct id *pack, uint64_t offset, size_t len);

/* Decrypts a blob in place, and unpacks and checks it. `data` is NULL if it is damaged. */
struct bytes blob_open(const struct repo *r, const struct blob *b, uint8_t *box, struct id *ret_id);
/* Tries each copy. `data` is NULL if the blob is missing or damaged. */
struct bytes blob_read(struct repo *r, const struct id *id, bool tree);

#endif
