/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/programs/overlay_scan.h"

#include "hypervisor/storage/image.h"
#include "storage/records/record_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct image {
	char *path, *base_path;
	bool named; /* as a place, or as a base of one */
	struct identity self, base;
	uint64_t written_us, created_us, base_written_us;
	bool has_data;
	const char *lies_on; /* NULL: it lies on none of the disks */
};

struct scan {
	struct image *images;
	size_t count, cap;
};

/* ---- files */

static uint64_t usec(int64_t s, uint32_t ns)
{
	return s > 0 ? (uint64_t)s * HV_US_PER_S + ns / 1000 : 0;
}

static uint64_t created_us(int fd)
{
	struct statx x;

	if (statx(fd, "", AT_EMPTY_PATH, STATX_BTIME, &x) != 0 || !(x.stx_mask & STATX_BTIME))
		return 0;
	return usec(x.stx_btime.tv_sec, x.stx_btime.tv_nsec);
}

/* False: the file is no overlay. */
static bool read_overlay(int fd, const char *path, struct image *ret)
{
	_cleanup_free_ char *base = image_base(fd, path);
	struct stat st;

	if (!base || stat(base, &st) != 0)
		return false;
	ret->base = identity_of(&st);
	ret->base_written_us = usec(st.st_mtim.tv_sec, (uint32_t)st.st_mtim.tv_nsec);
	ret->has_data = image_has_data(fd);
	ret->created_us = created_us(fd);
	ret->base_path = steal_ptr(base);
	return true;
}

/* Two names in a folder stay two overlays, because another VM may use the file by either. */
static bool is_listed(const struct scan *s, const struct stat *st, bool named)
{
	const struct identity file = identity_of(st);

	for (size_t i = 0; i < s->count && (named || s->images[i].named); i++)
		if (identity_compare(&s->images[i].self, &file) == 0)
			return true;
	return false;
}

static void look_at(struct scan *s, const char *path, bool named)
{
	struct image image = {.named = named};
	struct stat st;
	int fd;

	if (stat(path, &st) != 0 || (!S_ISREG(st.st_mode) && !S_ISBLK(st.st_mode)) ||
	    is_listed(s, &st, named))
		return;
	fd = image_open(path, &st);
	if (fd < 0)
		return;
	if (read_overlay(fd, path, &image)) {
		image.path = hv_xstrdup(path);
		image.self = identity_of(&st);
		image.written_us = usec(st.st_mtim.tv_sec, (uint32_t)st.st_mtim.tv_nsec);
		if (s->count == s->cap) {
			s->cap = s->cap ? 2 * s->cap : 64;
			s->images = hv_xrealloc(s->images, s->cap, sizeof(*s->images));
		}
		s->images[s->count++] = image;
	}
	close(fd);
}

/* False: the folder cannot be listed. One that is missing or forbidden is skipped. */
static bool look_in(struct scan *s, const char *place)
{
	struct dirent *entry;
	struct stat st;
	DIR *d;
	int fd;

	if (stat(place, &st) != 0)
		return errno == ENOENT;
	if (!S_ISDIR(st.st_mode)) {
		look_at(s, place, true);
		return true;
	}
	fd = image_open(place, &st);
	if (fd < 0)
		return errno == EACCES;
	d = fdopendir(fd);
	hv_assert(d);
	errno = 0;
	while ((entry = readdir(d))) {
		_cleanup_free_ char *path = hv_xasprintf("%s/%s", place, entry->d_name);

		if (entry->d_type != DT_DIR && !record_is_name(entry->d_name))
			look_at(s, path, false);
		errno = 0;
	}
	closedir(d);
	return errno == 0;
}

/* ---- what lies on what */

/* The files between a named overlay and its disk may be anywhere. */
static void follow_bases(struct scan *s)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->images[i].named)
			look_at(s, s->images[i].base_path, true);
}

static void find_bases(struct scan *s, char *const *disks, size_t n_disks)
{
	bool more = true;

	for (size_t k = 0; k < n_disks; k++) {
		struct identity disk;
		struct stat st;

		if (stat(disks[k], &st) != 0)
			continue;
		disk = identity_of(&st);
		for (size_t i = 0; i < s->count; i++)
			if (identity_compare(&s->images[i].base, &disk) == 0)
				s->images[i].lies_on = disks[k];
	}
	while (more) {
		more = false;
		for (size_t i = 0; i < s->count; i++)
			for (size_t k = 0; k < s->count && !s->images[i].lies_on; k++)
				if (s->images[k].lies_on &&
				    identity_compare(&s->images[i].base, &s->images[k].self) == 0) {
					s->images[i].lies_on = s->images[k].path;
					more = true;
				}
	}
}

/* An overlay with such a name is reported, but must be renamed before it can be chosen. */
static void make_printable(char *path)
{
	for (; *path; path++)
		if ((unsigned char)*path < ' ' || *path == 0x7f)
			*path = '?';
}

bool overlay_scan(char *const *disks, size_t n_disks, char *const *places, size_t n_places,
		  FILE *out)
{
	struct scan s = {0};
	bool ok = true;

	for (size_t i = 0; i < n_places && ok; i++) {
		ok = look_in(&s, places[i]);
		if (!ok)
			fprintf(out, "%s: %s\n", places[i], strerror(errno));
	}
	if (ok) {
		follow_bases(&s);
		find_bases(&s, disks, n_disks);
	}
	for (size_t i = 0; i < s.count; i++)
		make_printable(s.images[i].path);
	for (size_t i = 0; i < s.count; i++) {
		const struct image *m = &s.images[i];

		if (ok && m->lies_on)
			fprintf(out, "%llu %llu %llu %d %d\t%s\t%s\n",
				(unsigned long long)m->written_us,
				(unsigned long long)m->created_us,
				(unsigned long long)m->base_written_us, m->has_data, m->base.device,
				m->path, m->lies_on);
	}
	/* Only now: `lies_on` is the path of another image. */
	for (size_t i = 0; i < s.count; i++) {
		free(s.images[i].path);
		free(s.images[i].base_path);
	}
	free(s.images);
	return ok;
}
