/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nbd.h - a disk that QEMU or qemu-nbd serves on a Unix socket.
 *
 * Errors end the program (base/fail.h): with HV_TRY_AGAIN if the server has gone, else with HV_IO.
 */
#ifndef HV_BACKUP_NBD_H
#define HV_BACKUP_NBD_H

#include "base/base.h"

#define NBD_LINKS 4 /* connections for data; each is for one thread at a time */

struct nbd {
	const char *name; /* of the export, which is the disk's */
	uint64_t bytes;
	size_t request_bytes; /* chunks in a row are joined up to this size; 0: they are not */
	int raw; /* the file of a raw disk, which is cheaper to read than the server; else -1 */
	struct nbd_handle *links[NBD_LINKS];
};

/* `name` is borrowed. */
void nbd_open(struct nbd *n, const char *socket, const char *name);
/* Makes what was written durable. No link may be in use. */
void nbd_sync(struct nbd *n);
/* With nbd_sync(), if `written`. */
void nbd_end(struct nbd *n, bool written);

/* Zeroed, and aligned so that `raw` can be read into it. The caller frees. */
void *nbd_buffer(size_t len);
void nbd_read(struct nbd *n, size_t link, void *ret, size_t len, uint64_t offset);
/* False: the disk has an I/O error there. */
bool nbd_try_read(struct nbd *n, size_t link, void *ret, size_t len, uint64_t offset);
void nbd_write(struct nbd *n, size_t link, const void *data, size_t len, uint64_t offset);
void nbd_write_zeros(struct nbd *n, size_t link, uint64_t len, uint64_t offset);

static inline size_t nbd_request_max(const struct nbd *n, uint32_t chunk_bytes)
{
	return n->request_bytes > chunk_bytes ? n->request_bytes : chunk_bytes;
}

/* All set bits: bit 0 stands for the chunk at `offset`. */
/* For each chunk that is not known to be zeros. */
void nbd_find_data(struct nbd *n, size_t link, uint64_t offset, uint64_t len, uint32_t chunk_bytes,
		   uint8_t *bits);
/* For each chunk that has clusters in the image, even if those are holes in its file. */
void nbd_find_allocated(struct nbd *n, size_t link, uint64_t offset, uint64_t len,
			uint32_t chunk_bytes, uint8_t *bits);
/* For each chunk of the disk that the exported dirty bitmap touches. */
void nbd_find_changes(const struct nbd *n, const char *socket, const char *bitmap,
		      uint32_t chunk_bytes, uint8_t *bits);

static inline bool bit_get(const uint8_t *bits, uint64_t i)
{
	return bits[i / 8] >> (i % 8) & 1;
}

static inline void bit_put(uint8_t *bits, uint64_t i, bool value)
{
	bits[i / 8] = (uint8_t)((bits[i / 8] & ~(1U << (i % 8))) | (unsigned)value << (i % 8));
}

#endif
