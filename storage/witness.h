/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness.h - the kinds' parts of the program witness-io, which does the rounds of the disk witness
 * (proto/witness_round.h) until clusterd closes the socket. An error ends it (base/fail.h).
 */
#ifndef HV_STORAGE_WITNESS_H
#define HV_STORAGE_WITNESS_H

#include "base/fail.h"
#include "proto/witness_round.h"

#define WITNESS_BYTES ((size_t)WITNESS_BLOCKS * WITNESS_BLOCK)

/* Both buffers are aligned for O_DIRECT. */
struct witness_io {
	const void *block; /* to be written first, at `offset`; NULL: nothing */
	uint64_t offset;
	void *all; /* WITNESS_BYTES of zeros, for what is read */
};

/* False: clusterd has ended. The buffers are static. */
bool witness_io_next(struct witness_io *ret);
void witness_io_answer(const struct witness_io *io);
/* The round on a file or device with O_DIRECT and O_DSYNC, whose blocks begin at `start`. */
void witness_io_do(const struct witness_io *io, int fd, uint64_t start, const char *path);

struct witness_place {
	const char *place, *source; /* of the storage */
	const char *name;
};
void witness_on_folder(const struct witness_place *p);
void witness_on_lvm(const struct witness_place *p);
void witness_on_rbd(const struct witness_place *p);

#endif
