/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/layers.h"

#include "hypervisor/vm_files/util.h"
#include "hypervisor/vm_files/walk.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define NS_PER_S 1000000000
#define BLOCK_BYTES (64 << 10)
#define SAMPLES 32

/* ---- chains */

static void fail_unreadable(struct walk *w, const char *path)
{
	fail_errno("read", path);
}

/* False: the layer has no base. */
static bool read_header(struct layer *layer, const struct stat *st,
			char ret_base_format[IMAGE_FORMAT_SIZE])
{
	_cleanup_free_ char *base = NULL;
	int fd = image_open(layer->path, st);

	base = fd >= 0 ? image_base(fd, layer->path) : NULL;
	if (!base && errno)
		fail_errno("read", layer->path);
	if (image_base_is_remote(fd))
		fail(HV_REFUSED, "%s cannot move, because its backing file is on the network",
		     layer->path);
	layer->subclusters = image_has_subclusters(fd);
	image_base_format(fd, ret_base_format);
	close(fd);
	if (base && !*ret_base_format)
		fail(HV_REFUSED,
		     "%s does not name the format of its backing file: set it with 'qemu-img "
		     "rebase -u -F'",
		     layer->path);
	return base != NULL;
}

struct layers layers_read(struct volume top)
{
	_cleanup_(walk_done) struct walk walk = {.unreadable = fail_unreadable};
	_cleanup_chain_ struct chain c = {.path = top.name};
	struct layer next = {0};
	struct layers l = {0};

	if (!walk_find(&walk, c.path, &c.st))
		fail_errno("read", c.path);
	snprintf(next.format, sizeof(next.format), "%s", top.format);
	for (;;) {
		struct layer *layer;

		next.path = hv_xstrdup(c.path);
		l.at = hv_xrealloc(l.at, l.count + 1, sizeof(*l.at));
		layer = &l.at[l.count++];
		*layer = next;
		/* A guest may have written a header into a raw file. */
		if (strcmp(layer->format, "qcow2") != 0 || !read_header(layer, &c.st, next.format))
			return l;
		if (chain_next(&walk, &c))
			continue;
		if (c.path)
			fail(HV_NOT_FOUND, "%s, the backing file of %s, is missing", c.path,
			     layer->path);
		fail(HV_LIMIT, "the backing files of %s form a loop, or are too many", top.name);
	}
}

void layers_done(struct layers *l)
{
	while (l->count)
		free(l->at[--l->count].path);
	free(steal_ptr(l->at));
}

/* ---- comparing */

static void sum_block(struct sha256_ctx *sum, int fd, const char *path, uint64_t offset)
{
	static uint8_t block[BLOCK_BYTES];
	ssize_t got = pread(fd, block, sizeof(block), (off_t)offset);
	uint64_t place = htobe64(offset);

	if (got < 0)
		fail_errno("read", path);
	if (!got || (!block[0] && memcmp(block, block + 1, (size_t)got - 1) == 0))
		return;
	sha256_update(sum, sizeof(place), (const uint8_t *)&place);
	sha256_update(sum, (size_t)got, block);
}

struct layer_mark layer_mark(const char *path)
{
	_cleanup_free_ char *sample = NULL;
	struct layer_mark mark = {0};
	struct sha256_ctx sum;
	struct stat st;
	int fd = file_open(path);

	if (fstat(fd, &st) != 0)
		fail_errno("read", path);
	mark.length = (uint64_t)st.st_size;
	mark.written_ns = (uint64_t)st.st_mtim.tv_sec * NS_PER_S + (uint64_t)st.st_mtim.tv_nsec;
	sha256_init(&sum);
	for (uint64_t at = 0; at < mark.length;
	     at += (mark.length / SAMPLES / BLOCK_BYTES + 1) * BLOCK_BYTES)
		sum_block(&sum, fd, path, at);
	close(fd);
	sample = sum_finish(&sum);
	snprintf(mark.sample, sizeof(mark.sample), "%s", sample);
	return mark;
}

/* Archives and downloads give different files the same time, in whole seconds. */
enum layer_match layer_match(const struct layer_mark *a, const struct layer_mark *b)
{
	if (a->length != b->length || strcmp(a->sample, b->sample) != 0)
		return LAYER_OTHER;
	return a->written_ns == b->written_ns && a->written_ns % NS_PER_S ? LAYER_SAME
									  : LAYER_UNSURE;
}

char *layer_sum(int fd, const char *path, uint64_t offset)
{
	struct sha256_ctx sum;

	sha256_init(&sum);
	for (uint64_t at = offset;; at += BLOCK_BYTES) {
		off_t data = lseek(fd, (off_t)at, SEEK_DATA);

		if (data < 0 && errno != ENXIO)
			fail_errno("read", path);
		if (data < 0 || (uint64_t)data - offset >= LAYER_SUM_BYTES)
			return sum_finish(&sum);
		at = (uint64_t)data / BLOCK_BYTES * BLOCK_BYTES;
		sum_block(&sum, fd, path, at);
	}
}

void layer_set_time(const char *path, uint64_t written_ns)
{
	const struct timespec times[] = {
	    {.tv_nsec = UTIME_OMIT},
	    {.tv_sec = (time_t)(written_ns / NS_PER_S), .tv_nsec = (long)(written_ns % NS_PER_S)}};

	if (utimensat(AT_FDCWD, path, times, 0) != 0)
		fail_errno("set the time of", path);
}
