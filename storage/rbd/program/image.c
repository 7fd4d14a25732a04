/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes, measures, grows and removes images. */
#include "storage/rbd/program/rbd_volume.h"

#include "base/clock.h"
#include "base/progress_mark.h"
#include "proto/rbd_source.h"
#include "storage/rbd/pools.h"

#include <fcntl.h>
#include <unistd.h>

#define WATCH_MS 40000 /* Ceph forgets a dead client after 30 s */

static int open_named(const struct ceph *c, const char *name, bool writes, rbd_image_t *ret)
{
	return (writes ? rbd_open : rbd_open_read_only)(c->pool, ceph_enter(c, name), ret, NULL);
}

rbd_image_t image_open(const struct ceph *c, bool writes)
{
	rbd_image_t image = NULL;

	ceph_must(c, open_named(c, c->request->name, writes, &image), "open");
	return image;
}

bool image_exists(const struct ceph *c)
{
	rbd_image_t image = NULL;
	int result = open_named(c, c->request->name, false, &image);

	if (result == -ENOENT)
		return false;
	ceph_must(c, result, "open");
	rbd_close(image);
	return true;
}

int image_advance(uint64_t done, uint64_t total, void *unused)
{
	progress_mark();
	return 0;
}

int image_progress(uint64_t done, uint64_t total, void *unused)
{
	static _Atomic uint64_t told;
	uint64_t percent = total ? done * 100 / total : 0;

	if (percent != told)
		dprintf(STDOUT_FILENO, "    (%" PRIu64 ".00/100%%)\r", percent);
	told = percent;
	return image_advance(done, total, unused);
}

static uint64_t size_of(const struct ceph *c, rbd_image_t image)
{
	uint64_t bytes = 0;

	ceph_must(c, rbd_get_size(image, &bytes), "measure");
	return bytes;
}

void image_size(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	rbd_image_t image = image_open(c, false);

	if (*r->snapshot && rbd_snap_set(image, r->snapshot) < 0)
		fail(HV_NOT_FOUND, "image %s/%s has no snapshot %s", r->pool, r->name, r->snapshot);
	printf("%" PRIu64, size_of(c, image));
}

static int add_extent(uint64_t offset, size_t len, int exists, void *sum)
{
	*(uint64_t *)sum += exists ? len : 0;
	return 0;
}

/* Without a valid map of its objects each would have to be looked up, so the use stays unknown. */
uint64_t image_use(rbd_image_t image, const char *since, uint64_t size, bool with_parent)
{
	uint64_t features = 0, flags = 0, used = 0;

	if (rbd_get_features(image, &features) < 0 || !(features & RBD_FEATURE_FAST_DIFF) ||
	    rbd_get_flags(image, &flags) < 0 || (flags & RBD_FLAG_FAST_DIFF_INVALID) ||
	    rbd_diff_iterate2(image, since, 0, size, with_parent, true, add_extent, &used) < 0)
		return UINT64_MAX;
	return used;
}

void image_measure(const struct ceph *c)
{
	for (size_t i = 0; i < c->request->n_names; i++) {
		uint64_t size = UINT64_MAX, used = UINT64_MAX;
		rbd_image_t image = NULL;
		int result = open_named(c, c->request->names[i], false, &image);

		if (result != -ENOENT) {
			ceph_must(c, result, "read");
			size = size_of(c, image);
			used = image_use(image, NULL, size, c->request->with_parent);
			rbd_close(image);
		}
		printf("%" PRIu64 " %" PRIu64 "\n", size, used);
	}
}

/* The name is a new one, so an image that has it is what an interrupted run has left. */
void image_create(const struct ceph *c)
{
	rbd_image_options_t defaults;

	image_remove(c);
	rbd_image_options_create(&defaults);
	ceph_must(
	    c, rbd_create4(c->pool, ceph_enter(c, c->request->name), c->request->bytes, defaults),
	    "create");
	rbd_image_options_destroy(defaults);
}

/* qemu-img gets the key in a ceph.conf that is only in memory. */
static char *qemu_name(const Hv__RbdImage *r, uint32_t timeout_s)
{
	const char *user = *r->user ? r->user : "admin";
	int conf = rbd_config_file(r, timeout_s);

	if (strpbrk(r->name, ":@\\") || strpbrk(r->snapshot, ":@\\"))
		fail(HV_REFUSED, "qemu-img cannot open an image with this name");
	if (conf < 0 || fcntl(conf, F_SETFD, 0) != 0)
		fail_errno("write", "a ceph.conf in memory");
	return hv_xasprintf("rbd:%s/%s%s%s:id=%s:conf=/proc/self/fd/%d", r->pool, r->name,
			    *r->snapshot ? "@" : "", r->snapshot, user, conf);
}

/*
 * The target exists, and is empty. A raw image's last flush fails without a word, so each write to
 * Ceph is flushed.
 */
static void convert(const Hv__RbdImage *r, const char *from, const char *from_format,
		    const char *to, const char *to_format)
{
	_cleanup_free_ char *rate = hv_xasprintf("-r%" PRIu64, r->bytes_per_s);
	const char *cache = strcmp(to_format, "qcow2") == 0 ? "writeback" : "directsync";

	execlp("qemu-img", "qemu-img", "convert", "-p", "-n", "-W", "--target-is-zero", "-t", cache,
	       "-f", from_format, "-O", to_format, from, to, r->bytes_per_s ? rate : NULL, NULL);
	fail_errno("run", "qemu-img");
}

void image_import(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	_cleanup_free_ char *original = r->original ? qemu_name(r->original, r->timeout_s) : NULL;
	_cleanup_free_ char *image = qemu_name(r, r->timeout_s);

	image_create(c);
	convert(r, original ? original : r->file, *r->file_format ? r->file_format : "qcow2", image,
		"raw");
}

void image_export(const struct ceph *c)
{
	_cleanup_free_ char *image = qemu_name(c->request, c->request->timeout_s);

	convert(c->request, image, "raw", c->request->file, "qcow2");
}

void image_grow(const struct ceph *c)
{
	rbd_image_t image = image_open(c, true);
	int result =
	    size_of(c, image) < c->request->bytes ? rbd_resize(image, c->request->bytes) : 0;

	rbd_close(image);
	ceph_must(c, result, "grow");
}

struct objects {
	rados_ioctx_t pool;
	char prefix[RBD_MAX_IMAGE_NAME_SIZE];
	uint64_t bytes; /* of each */
};

static int drop_objects(uint64_t offset, size_t len, int exists, void *user)
{
	const struct objects *o = user;

	for (uint64_t i = offset / o->bytes; i * o->bytes < offset + len; i++) {
		_cleanup_free_ char *name = hv_xasprintf("%s.%016" PRIx64, o->prefix, i);
		int result = rados_remove(o->pool, name);

		if (result < 0 && result != -ENOENT)
			return result;
	}
	return 0;
}

/* librbd would first ask for the lock, which its holder gives up only after its writes. */
void image_drop_data(const struct ceph *c)
{
	rbd_image_t image = image_open(c, false);
	struct objects o;
	rbd_image_info_t info;

	ceph_must(c, rbd_stat(image, &info, sizeof(info)), "measure");
	ceph_must(c, rbd_get_block_name_prefix(image, o.prefix, sizeof(o.prefix)), "identify");
	ceph_must(c, rados_ioctx_create2(c->cluster, rbd_get_data_pool_id(image), &o.pool), "open");
	rados_set_pool_full_try(o.pool);
	o.bytes = info.obj_size;
	ceph_must(c, rbd_diff_iterate2(image, NULL, 0, info.size, false, true, drop_objects, &o),
		  "empty");
}

void image_check_remove(const struct ceph *c)
{
	if (!image_exists(c))
		return;
	clone_check_none(c);
	snapshot_check_purge(c);
}

/* Also finishes an interrupted removal, after which image_exists() is false. */
static void remove_one(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	uint64_t end_ms = mono_ms() + WATCH_MS;
	int result;

	if (r->stopped && image_exists(c))
		lock_break_dead(c);
	snapshot_purge(c);
	while ((result = rbd_remove_with_progress(c->pool, ceph_enter(c, r->name), image_advance,
						  NULL)) == -EBUSY &&
	       mono_ms() < end_ms)
		sleep(1);
	if (result == -EBUSY)
		fail(HV_BUSY, "image %s/%s is still open: see 'rbd status %s/%s'", r->pool, r->name,
		     r->pool, r->name);
	if (result == -ENOENT && image_exists(c)) /* it is the trash that is missing */
		result = -ENOSPC;
	ceph_must(c, result == -ENOENT ? 0 : result, "delete");
}

void image_remove(const struct ceph *c)
{
	static const char *const overlays[] = {"round", "layer"};

	remove_one(c);
	record_remove(c);
	for (size_t i = 0; i < ARRAY_SIZE(overlays); i++) {
		_cleanup_free_ char *name =
		    hv_xasprintf("%s" RBD_OVERLAY "%s", c->request->name, overlays[i]);
		Hv__RbdImage request = *c->request;
		const struct ceph overlay = {&request, c->cluster, c->pool};

		request.name = name;
		remove_one(&overlay);
	}
}
