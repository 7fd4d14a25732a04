/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves images into the trash and out of it (storage/rbd/trash.c). The new name is in `names`. */
#include "storage/rbd/program/rbd_volume.h"

static const char *new_name(const struct ceph *c)
{
	if (c->request->n_names != 1)
		fail(HV_PROTOCOL, "the input has no new name");
	return c->request->names[0];
}

static bool is_there(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	rbd_image_t image = NULL;
	int result = rbd_open_read_only(c->pool, ceph_enter(c, r->name), &image,
					*r->snapshot ? r->snapshot : NULL);

	if (result == -ENOENT)
		return false;
	ceph_must(c, result, "open");
	rbd_close(image);
	return true;
}

void trash_show_exists(const struct ceph *c)
{
	if (is_there(c))
		putchar('1');
}

/* "" for a missing name. */
static void id_by_name(const struct ceph *c, const char *name, char id[RBD_MAX_IMAGE_NAME_SIZE])
{
	_cleanup_free_ char *object = hv_xasprintf("rbd_id.%s", name);
	int result;

	memset(id, 0, RBD_MAX_IMAGE_NAME_SIZE);
	result = rados_read(c->pool, object, id, RBD_MAX_IMAGE_NAME_SIZE - 1, sizeof(uint32_t));
	ceph_must(c, result == -ENOENT ? 0 : result, "identify");
}

static bool is_listed(const struct ceph *c, const char *name)
{
	_cleanup_free_ rbd_image_spec_t *all = NULL;
	bool found = false;
	size_t count = 1;
	int result;

	do {
		all = hv_xrealloc(all, count, sizeof(*all));
		result = rbd_list2(c->pool, all, &count);
	} while (result == -ERANGE);
	ceph_must(c, result, "list");
	for (size_t i = 0; i < count; i++)
		found |= strcmp(all[i].name, name) == 0;
	rbd_image_spec_list_cleanup(all, count);
	return found;
}

/*
 * librbd writes the new name, changes the pool's directory, and removes the old name. After a kill in
 * between, both names lead to the image. The one that the directory lacks is dropped.
 */
static void mend_half_rename(const struct ceph *c, const char *from, const char *to)
{
	char a[RBD_MAX_IMAGE_NAME_SIZE], b[RBD_MAX_IMAGE_NAME_SIZE];
	_cleanup_free_ char *object = NULL;

	id_by_name(c, from, a);
	id_by_name(c, to, b);
	if (!*a || strcmp(a, b) != 0)
		return;
	object = hv_xasprintf("rbd_id.%s", is_listed(c, to) ? from : to);
	ceph_must(c, rados_remove(c->pool, object), "rename");
}

void trash_rename(const struct ceph *c)
{
	mend_half_rename(c, ceph_enter(c, c->request->name), new_name(c));
	if (!is_there(c))
		return;
	lock_check_unused(c);
	ceph_must(c, rbd_rename(c->pool, ceph_enter(c, c->request->name), new_name(c)), "rename");
	record_remove(c);
}

/* The snapshot can be deleted afterwards: Ceph hides it for as long as the clone lives. */
void trash_keep_snapshot(const struct ceph *c)
{
	Hv__RbdImage request = *c->request;
	int space = (int)(ceph_enter(c, request.name) - request.name);
	_cleanup_free_ char *name = hv_xasprintf("%.*s%s", space, request.name, new_name(c));
	const struct ceph clone = {&request, c->cluster, c->pool};

	if (!is_there(c))
		return;
	request.name = name;
	image_remove(&clone); /* an interrupted one may lack its parent */
	clone_make(&clone, c);
}
