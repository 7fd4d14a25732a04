/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/witness.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

bool witness_io_next(struct witness_io *ret)
{
	static _Alignas(WITNESS_BLOCK) uint8_t block[WITNESS_BLOCK], all[WITNESS_BYTES];
	struct witness_request r;

	if (recv(WITNESS_SOCKET_FD, &r, sizeof(r), 0) != sizeof(r))
		return false;
	memcpy(block, r.record, sizeof(r.record));
	memset(all, 0, sizeof(all));
	*ret = (struct witness_io){r.block < WITNESS_BLOCKS ? block : NULL,
				   (uint64_t)r.block * WITNESS_BLOCK, all};
	return true;
}

void witness_io_answer(const struct witness_io *io)
{
	struct witness_reply reply = {0};

	for (size_t i = 0; i < WITNESS_BLOCKS; i++)
		memcpy(reply.records[i], (const uint8_t *)io->all + i * WITNESS_BLOCK,
		       WITNESS_RECORD);
	if (send(WITNESS_SOCKET_FD, &reply, sizeof(reply), MSG_NOSIGNAL) < 0)
		fail_errno("answer", "clusterd");
}

void witness_io_do(const struct witness_io *io, int fd, uint64_t start, const char *path)
{
	errno = ENOSPC; /* for a short write */
	if (io->block &&
	    pwrite(fd, io->block, WITNESS_BLOCK, (off_t)(start + io->offset)) != WITNESS_BLOCK)
		fail_errno("write", path);
	if (pread(fd, io->all, WITNESS_BYTES, (off_t)start) < 0)
		fail_errno("read", path);
}
