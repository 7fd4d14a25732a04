/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Images that hold the bytes of a file: a seed, an ISO, or a disk image in any format. */
#include "storage/rbd/program/rbd_volume.h"

#include "base/clock.h"
#include "proto/rbd_source.h"

#include <signal.h>
#include <unistd.h>

#define PARTIAL "hvcluster-partial-"
#define GROWTH_BYTES (UINT64_C(256) << 20)
#define ABANDONED_S 60	      /* a younger partial image may be between two calls of its upload */
#define CHUNK_BYTES (4 << 20) /* the usual size of an image's objects */

static bool is_zero(const char *data, size_t len)
{
	return !len || (!data[0] && memcmp(data, data + 1, len - 1) == 0);
}

/* Zeros become holes. */
static void read_up_to(const struct ceph *c, uint64_t most)
{
	_cleanup_free_ char *chunk = hv_xcalloc(CHUNK_BYTES, 1);
	rbd_image_t image = image_open(c, false);
	uint64_t bytes = 0;

	ceph_must(c, rbd_get_size(image, &bytes), "measure");
	bytes = bytes < most ? bytes : most;
	for (uint64_t at = 0; at < bytes; at += CHUNK_BYTES) {
		size_t len = bytes - at < CHUNK_BYTES ? bytes - at : CHUNK_BYTES;

		ceph_must(c, (int)rbd_read(image, at, len, chunk), "read");
		errno = ENOSPC; /* the cause of a short write */
		if (!is_zero(chunk, len) && pwrite(DATA_FD, chunk, len, (off_t)at) != (ssize_t)len)
			fail_errno("copy", c->request->name);
		image_progress(at, bytes, NULL);
	}
	if (ftruncate(DATA_FD, (off_t)bytes) != 0)
		fail_errno("copy", c->request->name);
}

void stream_read(const struct ceph *c)
{
	read_up_to(c, UINT64_MAX);
}

void stream_read_head(const struct ceph *c)
{
	read_up_to(c, CHUNK_BYTES);
}

/* ---- listing */

/* True only for the first entry: Ceph may list the image from both its trash and its directory. */
static bool is_half_removed(const struct ceph *c, const rbd_image_spec_t *all, size_t i)
{
	rbd_trash_image_info_t entry;

	for (size_t before = 0; before < i; before++)
		if (strcmp(all[before].id, all[i].id) == 0)
			return false;
	if (rbd_trash_get(c->pool, all[i].id, &entry) < 0)
		return false;
	rbd_trash_get_cleanup(&entry);
	return true;
}

rbd_image_spec_t *stream_images(const struct ceph *c, size_t *ret_count)
{
	rbd_image_spec_t *all = NULL;
	int result;

	*ret_count = 1024;
	do {
		all = hv_xrealloc(all, *ret_count, sizeof(*all));
		result = rbd_list2(c->pool, all, ret_count);
	} while (result == -ERANGE);
	ceph_must(c, result, "list");
	return all;
}

void stream_each_image(const struct ceph *c, const char *prefix,
		       void (*visit)(const struct ceph *c, const struct listed *image))
{
	size_t count;
	_cleanup_free_ rbd_image_spec_t *all = stream_images(c, &count);
	int result;

	for (size_t i = 0; i < count; i++) {
		struct listed found = {.name = all[i].name};
		rbd_image_t image = NULL;

		if (strncmp(found.name, prefix, strlen(prefix)) != 0)
			continue;
		result = rbd_open_read_only(c->pool, found.name, &image, NULL);
		if (result == -ENOENT) {
			if (is_half_removed(c, all, i))
				visit(c, &found);
			continue;
		}
		ceph_must(c, result, "read");
		ceph_must(c, rbd_get_size(image, &found.bytes), "measure");
		rbd_get_create_timestamp(image, &found.made);
		rbd_close(image);
		visit(c, &found);
	}
	rbd_image_spec_list_cleanup(all, count);
}

static void print_image(const struct ceph *c, const struct listed *image)
{
	if (!strpbrk(image->name, "\r\n"))
		printf("%" PRIu64 " %" PRIu64 " %s\n", image->bytes, (uint64_t)image->made.tv_sec,
		       image->name + strlen(RBD_STORED_IMAGE));
}

void stream_list(const struct ceph *c)
{
	pool_print_space(c);
	stream_each_image(c, RBD_STORED_IMAGE, print_image);
}

/* ---- uploading */

/* Ceph refuses this while an upload has the image open. */
static void remove_abandoned(const struct ceph *c, const struct listed *image)
{
	if ((uint64_t)image->made.tv_sec + ABANDONED_S < clock_us(CLOCK_REALTIME) / HV_US_PER_S)
		rbd_remove(c->pool, image->name);
}

/* Collects chunks until the buffer is half full. Returns their bytes, or -ECANCELED. */
static ssize_t collect(FILE *in, char *buffer, bool *ret_last)
{
	size_t filled = 0;
	uint32_t len;

	do {
		if (fread(&len, sizeof(len), 1, in) != 1 || len > CHUNK_BYTES ||
		    fread(buffer + filled, 1, len, in) != len)
			return -ECANCELED;
		filled += len;
	} while (len && filled < CHUNK_BYTES);
	*ret_last = !len;
	return (ssize_t)filled;
}

static int fill(const struct ceph *c, rbd_image_t image, FILE *in)
{
	_cleanup_free_ char *buffer = hv_xcalloc(2, CHUNK_BYTES);
	uint64_t at = 0, size = 0;
	int result = 0;

	for (bool last = false; !last && result >= 0;) {
		ssize_t len = collect(in, buffer, &last);

		if (len < 0)
			return (int)len;
		if (at + (uint64_t)len > size)
			result = pool_room_error(c);
		if (result >= 0 && at + (uint64_t)len > size)
			result = rbd_resize(image, size += GROWTH_BYTES);
		if (result >= 0 && !is_zero(buffer, (size_t)len))
			result = (int)rbd_write(image, at, (size_t)len, buffer);
		at += (uint64_t)len;
	}
	if (result >= 0)
		result = rbd_flush(image);
	return result < 0 ? result : rbd_resize(image, at);
}

/* Many VMs read the image at once, so it has no lock. A Ctrl-C shows as the end of the input. */
void stream_upload(const struct ceph *c)
{
	_cleanup_free_ char *partial =
	    hv_xasprintf(PARTIAL "%" PRIu64, rados_get_instance_id(c->cluster));
	FILE *in = fdopen(DATA_FD, "r");
	rbd_image_t image = NULL;
	int order = 0, result;

	if (!in)
		fail_errno("read", "the image");
	signal(SIGINT, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	rados_conf_set(c->cluster, "rbd_cache", "false"); /* each write reports its own error */
	stream_each_image(c, PARTIAL, remove_abandoned);
	ceph_must(c, rbd_create2(c->pool, partial, 0, RBD_FEATURE_LAYERING, &order), "create");
	result = rbd_open(c->pool, partial, &image, NULL);
	if (result >= 0) {
		result = fill(c, image, in);
		if (result >= 0)
			result = rbd_rename(c->pool, partial, c->request->name);
		rbd_close(image);
	}
	fclose(in);
	if (result < 0)
		rbd_remove(c->pool, partial);
	ceph_must(c, result, "write");
}
