/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pack.h - writes blobs into pack files, and reads them back (index.h). */
#ifndef HV_BACKUP_REPO_PACK_H
#define HV_BACKUP_REPO_PACK_H

#include "backup/repo/index.h"
#include "backup/repo/line.h"

#define PACK_BYTES (16U << 20)

struct new_pack {
	struct bytes file;
	size_t room;
	struct entry *entries;
	size_t count;
	struct id id;
};

/* Fills one pack after the other, with trees or with data. For one thread. Initialise with {repo, tree}. */
struct packer {
	struct repo *repo;
	bool tree;
	struct new_pack open;
	struct new_pack sent; /* on a long line it is under way while the next one fills */
	struct errand sender;
	struct ZSTD_CCtx_s *compressor;
};

/* Stores the blob unless the repository has it. It can be read after packer_done(). */
struct id packer_add(struct packer *p, const void *data, size_t len);
/* Takes a decrypted blob over, compressed as it is. */
void packer_copy(struct packer *p, const struct entry *e, const uint8_t *box);
/* Makes all durable, and frees the buffers. The packer can be used again. */
void packer_done(struct packer *p);
/* The same for several, side by side. */
void packers_done(struct packer *packers, size_t count);

/* The rest is for any thread. Malloc'ed; NULL: the header is damaged. */
struct entry *pack_read_header(struct repo *r, const struct pack *p, size_t *ret_count);
/* The same of a whole file, which is changed. */
struct entry *pack_open_header(const struct repo *r, struct bytes file, size_t *ret_count);
/* Parses a decrypted header, likewise. */
struct entry *pack_parse_header(const uint8_t *header, size_t len, size_t *ret_count);
/* `data` is NULL if the pack is missing. */
struct bytes pack_get(struct repo *r, const struct id *pack, uint64_t offset, size_t len);

/* Decrypts a blob in place, and unpacks and checks it. `data` is NULL if it is damaged. */
struct bytes blob_open(const struct repo *r, const struct blob *b, uint8_t *box, struct id *ret_id);

#endif
