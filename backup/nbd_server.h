/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nbd_server.h - serves disks read-only by NBD, as far as QEMU and libnbd need it: fixed newstyle,
 * structured replies, and the context base:allocation.
 */
#ifndef HV_BACKUP_NBD_SERVER_H
#define HV_BACKUP_NBD_SERVER_H

#include "base/base.h"

#define NBD_READ_MAX (32U << 20) /* the protocol's limit where a server names none */

/* The functions are called from several threads at a time, and only with ranges inside the disk. */
struct nbd_export {
	const char *name;
	uint64_t bytes;
	void *user;
	/* False: the client gets EIO. */
	bool (*read)(void *user, uint8_t *ret, size_t len, uint64_t offset);
	/* The length, from 1 to `len`, of a range that is all zeros (*ret_zeros) or not known to be. */
	uint32_t (*extent)(void *user, uint32_t len, uint64_t offset, bool *ret_zeros);
};

/* Answers the client on `fd`, `threads` requests at a time, until it leaves or breaks the protocol. */
void nbd_serve(int fd, const struct nbd_export *exports, size_t count, size_t threads);

#endif
