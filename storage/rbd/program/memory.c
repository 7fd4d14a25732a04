/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Images with a VM's saved memory. An image gets its name only when it is complete. */
#include "storage/rbd/program/rbd_volume.h"

#include "proto/rbd_source.h"
#include "storage/memory_name.h"

#include <unistd.h>

#define CHUNK_BYTES (32 << 20) /* librbd writes the objects of a chunk side by side */

static int copy_in(rbd_image_t image, uint64_t bytes)
{
	_cleanup_free_ char *chunk = hv_xcalloc(CHUNK_BYTES, 1);

	for (uint64_t at = 0; at < bytes;) {
		ssize_t len = pread(DATA_FD, chunk, CHUNK_BYTES, (off_t)at);

		len = len > 0 ? rbd_write(image, at, (size_t)len, chunk) : -EIO;
		if (len < 0)
			return (int)len;
		at += (uint64_t)len;
		image_progress(at, bytes, NULL);
	}
	return rbd_flush(image);
}

void memory_store(const struct ceph *c)
{
	_cleanup_free_ char *name = hv_xasprintf("%s.partial", c->request->name);
	Hv__RbdImage request = *c->request;
	const struct ceph partial = {&request, c->cluster, c->pool};
	off_t bytes = lseek(DATA_FD, 0, SEEK_END);
	rbd_image_t image;
	int result;

	if (bytes < 0)
		fail_errno("read", "the memory's file");
	request.name = name;
	request.bytes = (uint64_t)bytes;
	image_remove(c);
	image_create(&partial);
	image = image_open(&partial, true);
	result = copy_in(image, request.bytes);
	rbd_close(image);
	if (result < 0) /* it may have filled the pool */
		rbd_remove_with_progress(c->pool, ceph_enter(c, name), image_advance, NULL);
	ceph_must(c, result, "write");
	ceph_must(c, rbd_rename(c->pool, ceph_enter(c, name), ceph_enter(c, c->request->name)),
		  "name");
}

static void remove_listed(const struct ceph *c, const struct listed *image)
{
	Hv__RbdImage request = *c->request;
	int space = (int)(ceph_enter(c, request.name) - request.name);
	_cleanup_free_ char *name = hv_xasprintf("%.*s%s", space, request.name, image->name);

	request.name = name;
	image_remove(&(struct ceph){&request, c->cluster, c->pool});
}

void memory_remove(const struct ceph *c)
{
	const char *prefix = ceph_enter(c, c->request->name);

	if (!strstr(prefix, MEMORY_MARK))
		fail(HV_PROTOCOL, "%s is no image of saved memory", c->request->name);
	stream_each_image(c, prefix, remove_listed);
}
