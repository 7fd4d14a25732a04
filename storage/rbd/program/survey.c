/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out which parts of a VM's snapshots are in the pool. */
#include "storage/rbd/program/rbd_volume.h"

#include "proto/rbd_source.h"
#include "storage/memory_name.h"

static bool part_exists(const struct ceph *c, const char *part)
{
	_cleanup_free_ char *name = hv_xstrdup(part);
	Hv__RbdImage request = *c->request;
	const struct ceph one = {&request, c->cluster, c->pool};
	char *snapshot = name;
	rbd_image_t image;
	int result;

	request.name = strsep(&snapshot, "@");
	if (!snapshot && !memory_name_matches(name)) {
		ceph_enter(c, "");
		return object_exists(&one);
	}
	result = rbd_open_read_only(c->pool, ceph_enter(c, name), &image, snapshot);
	if (result == -ENOENT)
		return false;
	ceph_must(&one, result, "open");
	rbd_close(image);
	return true;
}

void survey_parts(const struct ceph *c)
{
	for (size_t i = 0; i < c->request->n_names; i++)
		putchar(part_exists(c, c->request->names[i]) ? '1' : '0');
}
