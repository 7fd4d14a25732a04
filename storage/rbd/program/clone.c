/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Thin clones. In Ceph's clone format 2 the parent's snapshot needs no protection. */
#include "storage/rbd/program/rbd_volume.h"

#include "proto/trash_kind.h"

#define CLONE_FORMAT 2

static bool has_layering(const struct ceph *c)
{
	uint64_t features = 0;

	ceph_must(c, rbd_get_features(image_open(c, false), &features), "read");
	return features & RBD_FEATURE_LAYERING;
}

void clone_check_possible(const struct ceph *c)
{
	if (!has_layering(c))
		fail(HV_REFUSED, "thin clones need the feature layering: make a clone of the VM, "
				 "and make that the template");
}

void clone_show_possible(const struct ceph *c)
{
	if (has_layering(c))
		putchar('1');
}

struct clones {
	rbd_linked_image_spec_t *at;
	size_t count;
};

static void clones_done(struct clones *all)
{
	rbd_linked_image_spec_list_cleanup(all->at, all->count);
	free(all->at);
}

static struct clones clones_of(const struct ceph *c, rbd_image_t image)
{
	struct clones all = {.count = 1};
	int result;

	do {
		all.at = hv_xrealloc(all.at, all.count, sizeof(*all.at));
		result = rbd_list_children3(image, all.at, &all.count);
	} while (result == -ERANGE);
	ceph_must(c, result, "list the clones of");
	return all;
}

/* The cluster's trash blocks nothing. */
static bool is_set_aside(const struct ceph *c, const rbd_linked_image_spec_t *clone)
{
	int end = 0;

	/* A VM's own name may begin in the same way. */
	sscanf(clone->image_name, TRASH_IMAGE "%*10[0-9a-f]-%*[0-9]%n", &end);
	return end && !clone->image_name[end] && strcmp(clone->pool_name, c->request->pool) == 0;
}

size_t clone_count(const struct ceph *c, rbd_image_t image, bool set_aside)
{
	_cleanup_(clones_done) struct clones all = clones_of(c, image);
	size_t count = 0;

	for (size_t i = 0; i < all.count; i++)
		count += is_set_aside(c, &all.at[i]) == set_aside;
	return count;
}

void clone_check_none(const struct ceph *c)
{
	_cleanup_(clones_done) struct clones all = clones_of(c, image_open(c, false));

	for (const rbd_linked_image_spec_t *clone = all.at; clone < all.at + all.count; clone++)
		if (!is_set_aside(c, clone))
			fail(HV_REFUSED,
			     "image %s/%s%s lies on it: delete its thin clones first, or free them "
			     "with 'hvcluster disk move'",
			     clone->pool_name, clone->image_name,
			     clone->trash ? " (in Ceph's trash: see 'rbd trash ls')" : "");
}

void clone_remove_set_aside(const struct ceph *c)
{
	rbd_image_t image = image_open(c, false);
	_cleanup_(clones_done) struct clones all = clones_of(c, image);

	rbd_close(image);
	for (const rbd_linked_image_spec_t *clone = all.at; clone < all.at + all.count; clone++) {
		_cleanup_free_ char *name =
		    hv_xasprintf("%s%s%s", clone->pool_namespace, *clone->pool_namespace ? "/" : "",
				 clone->image_name);
		Hv__RbdImage request = *c->request;

		request.name = name;
		if (is_set_aside(c, clone))
			image_remove(&(struct ceph){&request, c->cluster, c->pool});
	}
}

void clone_make(const struct ceph *c, const struct ceph *parent)
{
	rbd_image_options_t options;
	int result;

	rbd_image_options_create(&options);
	rbd_image_options_set_uint64(options, RBD_IMAGE_OPTION_CLONE_FORMAT, CLONE_FORMAT);
	result = rbd_clone3(parent->pool, ceph_enter(parent, parent->request->name),
			    parent->request->snapshot, c->pool, ceph_enter(c, c->request->name),
			    options);
	rbd_image_options_destroy(options);
	ceph_must(c, result, "create");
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

	if (!r->original)
		fail(HV_PROTOCOL, "the input names no original");
	image_remove(c);
	ceph_must(c, rados_ioctx_create(c->cluster, r->pool, &parent.pool), "open");
	check_base(&parent);
	clone_make(c, &parent);
	image_grow(c);
}
