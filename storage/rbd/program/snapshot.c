/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes, lists, deletes and rolls back the snapshots of an image. Only the cluster's own are changed. */
#include "storage/rbd/program/rbd_volume.h"

#include "base/size.h"
#include "proto/rbd_source.h"

#define ROLLING_BACK "hvcluster.rolling-back" /* in the image's metadata */

static bool begins(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0;
}

static bool is_basis(const char *name)
{
	return begins(name, RBD_SNAPSHOT_OF_BACKUP) || begins(name, RBD_SNAPSHOT_OF_REPLICA);
}

static bool is_own(const char *name)
{
	return is_basis(name) || begins(name, RBD_SNAPSHOT_OF_VM) ||
	       begins(name, RBD_SNAPSHOT_OF_BASE);
}

/* Oldest first; the last entry has no name. */
static rbd_snap_info_t *list_of(const struct ceph *c, rbd_image_t image)
{
	rbd_snap_info_t *list = NULL;
	int room = 1, result;

	do {
		list = hv_xrealloc(list, (size_t)room, sizeof(*list));
		result = rbd_snap_list(image, list, &room);
	} while (result == -ERANGE);
	ceph_must(c, result, "list the snapshots of");
	return list;
}

static void list_freep(rbd_snap_info_t **list)
{
	rbd_snap_list_end(*list);
	free(*list);
}
#define _cleanup_list_ _cleanup_(list_freep)

void snapshot_list(const struct ceph *c)
{
	_cleanup_list_ rbd_snap_info_t *list = list_of(c, image_open(c, false));

	for (const rbd_snap_info_t *s = list; s->name; s++)
		if (is_own(s->name))
			printf("%s %" PRIu64 " %" PRIu64 "\n", s->name, s->id, s->size);
}

/* The caller closes the image also after an error, or its lock would stay for 30 s. */
static rbd_image_t open_to_change(const struct ceph *c)
{
	if (!is_own(c->request->snapshot))
		fail(HV_PROTOCOL, "'%s' is no snapshot of the cluster", c->request->snapshot);
	if (c->request->stopped)
		lock_break_dead(c);
	return image_open(c, true);
}

static int no_progress(uint64_t done, uint64_t total, void *unused)
{
	return 0;
}

void snapshot_take(const struct ceph *c)
{
	rbd_image_t image = open_to_change(c);
	/* QEMU does not act on the request to quiesce, and a dead client would delay it. */
	int result = rbd_snap_create2(image, c->request->snapshot, RBD_SNAP_CREATE_SKIP_QUIESCE,
				      no_progress, NULL);

	rbd_close(image);
	ceph_must(c, result == -EEXIST ? 0 : result, "take a snapshot of");
}

/* Ceph hides a snapshot that has clones, and deletes it with the last of them. */
void snapshot_delete(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	rbd_image_t image;
	int result;

	if (!image_exists(c))
		return;
	image = open_to_change(c);
	result = rbd_snap_remove(image, r->snapshot);
	rbd_close(image);
	if (result == -EBUSY)
		fail(HV_REFUSED,
		     "%s/%s@%s is protected: see 'rbd children' and 'rbd snap unprotect'", r->pool,
		     r->name, r->snapshot);
	ceph_must(c, result == -ENOENT ? 0 : result, "delete a snapshot of");
}

void snapshot_rename(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	rbd_image_t image;
	int result;

	if (r->n_names != 1 || !is_own(r->names[0]))
		fail(HV_PROTOCOL, "the input has no new name");
	if (!image_exists(c))
		return;
	image = open_to_change(c);
	result = rbd_snap_rename(image, r->snapshot, r->names[0]);
	rbd_close(image);
	ceph_must(c, result == -ENOENT ? 0 : result, "rename a snapshot of");
}

void snapshot_retake(const struct ceph *c)
{
	snapshot_delete(c);
	snapshot_take(c);
}

static int delete_each(const struct ceph *c, rbd_image_t image, bool (*chosen)(const char *name))
{
	_cleanup_list_ rbd_snap_info_t *list = list_of(c, image);

	for (const rbd_snap_info_t *s = list; s->name; s++) {
		int result = chosen(s->name) ? rbd_snap_remove(image, s->name) : 0;

		if (result < 0 && result != -ENOENT)
			return result;
	}
	return 0;
}

/*
 * librbd rolls the object map back first, and skips objects that the map lacks. So a repeated
 * rollback would leave objects that are newer than the snapshot, unless the map is rebuilt.
 */
static int roll_back(rbd_image_t image, const char *snapshot)
{
	char mark[2];
	size_t len = sizeof(mark);
	uint64_t features = 0;
	int result = rbd_get_features(image, &features);

	if (result == 0 && (features & RBD_FEATURE_OBJECT_MAP) &&
	    rbd_metadata_get(image, ROLLING_BACK, mark, &len) != -ENOENT)
		result = rbd_rebuild_object_map(image, image_advance, NULL);
	if (result == 0)
		result = rbd_metadata_set(image, ROLLING_BACK, "1");
	if (result == 0)
		result = rbd_snap_rollback_with_progress(image, snapshot, image_progress, NULL);
	return result == 0 ? rbd_metadata_remove(image, ROLLING_BACK) : result;
}

/*
 * The image gets the snapshot's size, too. Ceph's fast-diff misses a rollback's changes; to be safe,
 * the revert of a VM first deletes the snapshots from which backups and replicas would go on.
 */
void snapshot_roll_back(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	rbd_image_t image;
	int result;

	lock_check_unused(c);
	image = open_to_change(c);
	result = begins(r->snapshot, RBD_SNAPSHOT_OF_VM) ? delete_each(c, image, is_basis) : 0;
	if (result == 0)
		result = roll_back(image, r->snapshot);
	rbd_close(image);
	if (result == -ENOENT)
		fail(HV_NOT_FOUND, "image %s/%s has no snapshot %s", r->pool, r->name, r->snapshot);
	ceph_must(c, result, "roll back");
}

static int stop_at_change(uint64_t offset, size_t len, int exists, void *unused)
{
	return -ECANCELED;
}

/* Compares the sizes, and the first `limit` bytes. `by_map` is quick, and less exact. */
static bool differs(const struct ceph *c, const char *snapshot, uint64_t limit, bool by_map)
{
	rbd_image_t image = image_open(c, false);
	uint64_t bytes = 0, then = 0;
	int result;

	ceph_must(c, rbd_get_size(image, &bytes), "measure");
	result = rbd_diff_iterate2(image, snapshot, 0, bytes < limit ? bytes : limit, false, by_map,
				   stop_at_change, NULL);
	if (result == 0)
		result = rbd_snap_set(image, snapshot);
	if (result == 0)
		result = rbd_get_size(image, &then);
	rbd_close(image);
	ceph_must(c, result == -ECANCELED || result == -ENOENT ? 0 : result, "compare");
	return result < 0 || bytes != then;
}

static bool is_dated_later(const struct ceph *c, const char *snapshot)
{
	rbd_image_t image = image_open(c, false);
	struct timespec written, taken;
	uint64_t id;
	bool later = rbd_snap_get_id(image, snapshot, &id) < 0 ||
		     rbd_snap_get_timestamp(image, id, &taken) < 0 ||
		     rbd_get_modify_timestamp(image, &written) < 0 || written.tv_sec > taken.tv_sec;

	rbd_close(image);
	return later;
}

/* Ceph renews an image's date only once a minute, so the part with the superblocks is always compared. */
bool snapshot_is_outdated(const struct ceph *c)
{
	const char *snapshot = c->request->snapshot;
	uint64_t limit = is_dated_later(c, snapshot) ? UINT64_MAX : HV_GIB;

	return differs(c, snapshot, limit, true) && differs(c, snapshot, limit, false);
}

void snapshot_show_unsaved(const struct ceph *c)
{
	_cleanup_list_ rbd_snap_info_t *list = list_of(c, image_open(c, false));
	const char *newest = NULL;

	for (const rbd_snap_info_t *s = list; s->name; s++)
		if (begins(s->name, RBD_SNAPSHOT_OF_VM))
			newest = s->name;
	if (!newest || differs(c, newest, UINT64_MAX, false))
		putchar('1');
}

/* What the snapshot, or the image, has got since the VM's snapshot before it. In doubt its size. */
void snapshot_show_data(const struct ceph *c)
{
	const char *snapshot = c->request->snapshot, *since = NULL;
	rbd_image_t image = image_open(c, false);
	_cleanup_list_ rbd_snap_info_t *list = list_of(c, image);
	uint64_t bytes = 0, used;

	for (const rbd_snap_info_t *s = list; s->name && strcmp(s->name, snapshot) != 0; s++)
		if (begins(s->name, RBD_SNAPSHOT_OF_VM))
			since = s->name;
	ceph_must(c, *snapshot ? rbd_snap_set(image, snapshot) : 0, "measure");
	ceph_must(c, rbd_get_size(image, &bytes), "measure");
	used = image_use(image, since, bytes, false);
	rbd_close(image);
	printf("%" PRIu64, used < bytes ? used : bytes);
}

/* A snapshot that was deleted while it has clones is still listed, under another name. */
static bool is_in_the_way(const struct ceph *c, rbd_image_t image, const rbd_snap_info_t *s)
{
	rbd_snap_namespace_type_t space = RBD_SNAP_NAMESPACE_TYPE_USER;

	ceph_must(c, rbd_snap_set_by_id(image, s->id), "list the clones of");
	rbd_snap_get_namespace_type(image, s->id, &space);
	return clone_count(c, image, false) ||
	       !(is_own(s->name) ||
		 (space == RBD_SNAP_NAMESPACE_TYPE_TRASH && clone_count(c, image, true)));
}

bool snapshot_check_purge(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	rbd_image_t image = image_open(c, false);
	_cleanup_list_ rbd_snap_info_t *list = list_of(c, image);

	for (const rbd_snap_info_t *s = list; s->name; s++)
		if (is_in_the_way(c, image, s))
			fail(HV_REFUSED,
			     "image %s/%s has snapshots or clones in Ceph: see 'rbd snap ls --all "
			     "%s/%s'",
			     r->pool, r->name, r->pool, r->name);
	rbd_close(image);
	return list->name != NULL;
}

void snapshot_purge(const struct ceph *c)
{
	rbd_image_t image;
	int result;

	if (!image_exists(c) || !snapshot_check_purge(c))
		return;
	lock_check_unused(c);
	clone_remove_set_aside(c);
	image = image_open(c, true);
	result = delete_each(c, image, is_own);
	rbd_close(image);
	ceph_must(c, result, "delete the snapshots of");
}

/* ---- snapshots that backups and replicas no longer need */

static bool is_spare(const Hv__RbdImage *r, const char *name)
{
	for (size_t i = 0; i < r->n_names; i++)
		if (begins(name, r->names[i]))
			return false;
	return is_basis(name) && begins(name, r->snapshot);
}

static void tidy_open(const struct ceph *c, rbd_image_t seen, const char *name)
{
	_cleanup_list_ rbd_snap_info_t *list = list_of(c, seen);

	for (const rbd_snap_info_t *s = list; s->name; s++) {
		rbd_image_t image = NULL;
		int result;

		if (!is_spare(c->request, s->name))
			continue;
		ceph_must(c, rbd_open(c->pool, name, &image, NULL), "open");
		result = rbd_snap_remove(image, s->name);
		rbd_close(image);
		/* EBUSY: somebody has protected it. */
		ceph_must(c, result == -ENOENT || result == -EBUSY ? 0 : result,
			  "delete a snapshot of");
	}
}

static void tidy_named(const struct ceph *c, const char *name)
{
	rbd_image_t image = NULL;
	int result = rbd_open_read_only(c->pool, name, &image, NULL);

	if (result == -ENOENT)
		return;
	ceph_must(c, result, "open");
	tidy_open(c, image, name);
	rbd_close(image);
}

void snapshot_tidy(const struct ceph *c)
{
	const char *name = ceph_enter(c, c->request->name);
	_cleanup_free_ rbd_image_spec_t *all = NULL;
	size_t count = 1;
	int result;

	if (*name) {
		tidy_named(c, name);
		return;
	}
	do {
		all = hv_xrealloc(all, count, sizeof(*all));
		result = rbd_list2(c->pool, all, &count);
	} while (result == -ERANGE);
	ceph_must(c, result, "list");
	for (size_t i = 0; i < count; i++)
		tidy_named(c, all[i].name);
	rbd_image_spec_list_cleanup(all, count);
}
