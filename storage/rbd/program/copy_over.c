/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives an image the data of a clone of one of its former snapshots. Ceph rolls back only to a snapshot that
 * has a name. Ordinary writes leave the image its snapshots, and show in their differences.
 */
#include "storage/rbd/program/rbd_volume.h"

#include "base/size.h"

#define CHUNK (4 * HV_MIB)
#define WINDOW_CHUNKS 1024 /* are listed at a time */

struct window {
	uint64_t start;
	bool has_data[WINDOW_CHUNKS]; /* in one of the two images */
};

struct copy {
	rbd_image_t from, to;
	uint64_t bytes;
	char *wanted, *found;
};

static int note_extent(uint64_t offset, size_t len, int exists, void *user)
{
	struct window *w = user;

	for (uint64_t at = offset > w->start ? offset - offset % CHUNK : w->start;
	     at < offset + len && (at - w->start) / CHUNK < WINDOW_CHUNKS; at += CHUNK)
		w->has_data[(at - w->start) / CHUNK] = true;
	return 0;
}

/* Equal chunks are not written, so they take no room beside the image's snapshots. */
static int copy_chunk(const struct copy *k, uint64_t offset)
{
	size_t len = k->bytes - offset < CHUNK ? k->bytes - offset : CHUNK;
	ssize_t result = rbd_read(k->from, offset, len, k->wanted);

	if (result >= 0)
		result = rbd_read(k->to, offset, len, k->found);
	if (result < 0 || memcmp(k->wanted, k->found, len) == 0)
		return result < 0 ? (int)result : 0;
	if (!*k->wanted && memcmp(k->wanted, k->wanted + 1, len - 1) == 0)
		result = rbd_write_zeroes(k->to, offset, len, 0, 0);
	else
		result = rbd_write(k->to, offset, len, k->wanted);
	return result < 0 ? (int)result : 0;
}

static int copy_window(const struct copy *k, uint64_t start)
{
	uint64_t most = (uint64_t)WINDOW_CHUNKS * CHUNK;
	uint64_t len = k->bytes - start < most ? k->bytes - start : most;
	struct window w = {.start = start};
	int result = rbd_diff_iterate2(k->from, NULL, start, len, true, false, note_extent, &w);

	if (result == 0)
		result = rbd_diff_iterate2(k->to, NULL, start, len, true, false, note_extent, &w);
	for (uint64_t at = 0; result == 0 && at < len; at += CHUNK) {
		if (w.has_data[at / CHUNK])
			result = copy_chunk(k, start + at);
		image_progress(start + at, k->bytes, NULL);
	}
	return result;
}

void copy_over(const struct ceph *c)
{
	_cleanup_free_ char *wanted = hv_xcalloc(1, CHUNK), *found = hv_xcalloc(1, CHUNK);
	struct copy k = {.wanted = wanted, .found = found};
	int result;

	if (c->request->n_names != 1)
		fail(HV_PROTOCOL, "the input names no source");
	lock_check_unused(c);
	lock_break_dead(c);
	ceph_enter(c, c->request->name);
	ceph_must(c, rbd_open_read_only(c->pool, c->request->names[0], &k.from, NULL), "fill");
	ceph_must(c, rbd_get_size(k.from, &k.bytes), "fill");
	k.to = image_open(c, true);
	result = rbd_resize2(k.to, k.bytes, true, image_advance, NULL);
	for (uint64_t at = 0; result == 0 && at < k.bytes; at += (uint64_t)WINDOW_CHUNKS * CHUNK)
		result = copy_window(&k, at);
	if (result == 0)
		result = rbd_flush(k.to);
	rbd_close(k.to); /* also after an error, or its lock would stay for 30 s */
	ceph_must(c, result, "fill");
}
