/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The overlays of a copy's keeper: qcow2 within an image. Renaming an image is not atomic, so an overlay
 * counts from the one write that gives it its header and tables.
 */
#include "storage/rbd/program/rbd_volume.h"

#include <endian.h>
#include <fcntl.h>
#include <unistd.h>

#define OBJECT_ORDER 22
#define FIRST_BYTES (4ULL << 30) /* QEMU grows the image beyond that, which costs it time */
#define QCOW2_MAGIC "QFI\xfb"

void overlay_create(const struct ceph *c)
{
	static char data[1 << OBJECT_ORDER];
	int fd = open(c->request->file, O_RDONLY | O_CLOEXEC), order = OBJECT_ORDER;
	ssize_t len = fd < 0 ? -1 : read(fd, data, sizeof(data));
	rbd_image_t image;

	if (len < 0)
		fail_errno("read", c->request->file);
	close(fd);
	image_remove(c);
	ceph_must(c,
		  rbd_create3(c->pool, ceph_enter(c, c->request->name), FIRST_BYTES,
			      RBD_FEATURES_DEFAULT, &order, sizeof(data), 1),
		  "create");
	image = image_open(c, true);
	len = rbd_write(image, 0, (size_t)len, data);
	if (len >= 0)
		len = rbd_flush(image);
	rbd_close(image);
	ceph_must(c, (int)len, "write to");
}

void overlay_size(const struct ceph *c)
{
	uint64_t header[4] = {0};

	if (image_exists(c))
		ceph_must(c, (int)rbd_read(image_open(c, false), 0, sizeof(header), (char *)header),
			  "read");
	if (memcmp(header, QCOW2_MAGIC, strlen(QCOW2_MAGIC)) == 0)
		printf("%" PRIu64, (uint64_t)be64toh(header[3]));
}
