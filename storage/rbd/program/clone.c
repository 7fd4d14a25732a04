/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Thin clones. In Ceph's clone format 2 the parent's snapshot needs no protection. */
#include "storage/rbd/program/rbd_volume.h"

#define CLONE_FORMAT 2

void clone_check_possible(const struct ceph *c)
{
	uint64_t features = 0;

	ceph_must(c, rbd_get_features(image_open(c, false), &features), "read");
	if (!(features & RBD_FEATURE_LAYERING))
		fail(HV_REFUSED, "thin clones need the feature layering: make a clone of the VM, "
				 "and make that the template");
}

void clone_check_none(const struct ceph *c)
{
	rbd_image_t image = image_open(c, false);
	rbd_linked_image_spec_t *clones = NULL;
	size_t count = 1;
	int result;

	do {
		clones = hv_xrealloc(clones, count, sizeof(*clones));
		result = rbd_list_children3(image, clones, &count);
	} while (result == -ERANGE);
	ceph_must(c, result, "list the clones of");
	if (count)
		fail(HV_REFUSED,
		     "image %s/%s%s lies on it: delete its thin clones first, or free them with "
		     "'hvcluster disk move'",
		     clones->pool_name, clones->image_name,
		     clones->trash ? " (in Ceph's trash: see 'rbd trash ls')" : "");
	free(clones);
}

/* A template that a backup of the configuration has brought back may have run meanwhile. */
static void check_base(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;

	if (snapshot_is_outdated(c))
		fail(HV_REFUSED,
		     "snapshot %s@%s is gone or outdated: repeat 'hvcluster vm template'", r->name,
		     r->snapshot);
}

/* Both are in one pool, but may be in different namespaces. */
void clone_create(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	struct ceph parent = {.request = r->original, .cluster = c->cluster};
	rbd_image_options_t options;
	int result;

	if (!r->original)
		fail(HV_PROTOCOL, "the input names no original");
	image_remove(c);
	ceph_must(c, rados_ioctx_create(c->cluster, r->pool, &parent.pool), "open");
	check_base(&parent);
	rbd_image_options_create(&options);
	rbd_image_options_set_uint64(options, RBD_IMAGE_OPTION_CLONE_FORMAT, CLONE_FORMAT);
	result = rbd_clone3(parent.pool, ceph_enter(&parent, r->original->name),
			    r->original->snapshot, c->pool, ceph_enter(c, r->name), options);
	rbd_image_options_destroy(options);
	ceph_must(c, result, "create");
	image_grow(c);
}
