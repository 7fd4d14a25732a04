/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Images that hold the bytes of a file: a seed, an ISO, or a disk image in any format. */
#include "hypervisor/rbd_volume/rbd_volume.h"

#include <unistd.h>

#define CHUNK_BYTES (4 << 20) /* the usual size of an image's objects */

static bool is_zero(const char *data, size_t len)
{
	return !len || (!data[0] && memcmp(data, data + 1, len - 1) == 0);
}

/* Zeros become holes. */
void stream_read(const struct ceph *c)
{
	_cleanup_free_ char *chunk = hv_xcalloc(CHUNK_BYTES, 1);
	rbd_image_t image = volume_open(c, false);
	uint64_t bytes = 0;

	ceph_must(c, rbd_get_size(image, &bytes), "measure");
	for (uint64_t at = 0; at < bytes; at += CHUNK_BYTES) {
		size_t len = bytes - at < CHUNK_BYTES ? bytes - at : CHUNK_BYTES;

		ceph_must(c, (int)rbd_read(image, at, len, chunk), "read");
		errno = ENOSPC; /* the cause of a short write */
		if (!is_zero(chunk, len) && pwrite(DATA_FD, chunk, len, (off_t)at) != (ssize_t)len)
			fail_errno("copy", c->request->name);
		dprintf(STDOUT_FILENO, "(%" PRIu64 "/100%%)\r", at * 100 / bytes);
	}
	if (ftruncate(DATA_FD, (off_t)bytes) != 0)
		fail_errno("copy", c->request->name);
}
