/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * read_ahead.h - fetches chunks before a client asks for them. Any thread.
 *
 * QEMU fills a disk with one small read after the other. A booting guest reads here and there, and must
 * not pay for that: reading ahead begins after several reads in one place, and grows as they go on.
 */
#ifndef HV_BACKUP_READ_AHEAD_H
#define HV_BACKUP_READ_AHEAD_H

#include "backup/disk.h"

/* False: the chunk's id cannot be told. */
typedef bool chunk_finder(void *user, uint64_t chunk, struct id *ret);

/* Lasts until the program ends. */
struct read_ahead *read_ahead_new(struct repo *r, const Hv__BasisDisk *d, chunk_finder *find,
				  void *user);
/* The caller frees. `data` is NULL if the caller has to fetch the chunk itself. */
struct bytes read_ahead_take(struct read_ahead *a, uint64_t chunk);

#endif
