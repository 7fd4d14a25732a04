/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/sysfs.h"

#include "base/file.h"
#include "base/text.h"
#include "storage/lvm/wwid.h"

#include <sys/sysmacros.h>

#define SECTOR 512 /* sysfs counts so, whatever the device's own size is */
#define GREP_MAX (4 << 20)

const char *sysfs_root = "";

_printf_(1, 0) static char *rooted(const char *fmt, va_list ap)
{
	_cleanup_free_ char *path = hv_xvasprintf(fmt, ap);

	return hv_xasprintf("%s%s", sysfs_root, path);
}

char *sysfs_line(const char *fmt, ...)
{
	_cleanup_free_ char *path = NULL;
	char text[HV_TEXT_MAX];
	size_t len;
	va_list ap;

	va_start(ap, fmt);
	path = rooted(fmt, ap);
	va_end(ap);
	file_peek(path, text, sizeof(text));
	len = strcspn(text, "\n");
	while (len && text[len - 1] == ' ')
		len--;
	return hv_xstrndup(text, len);
}

glob_t sysfs_glob(const char *fmt, ...)
{
	_cleanup_free_ char *pattern = NULL;
	glob_t found = {0};
	va_list ap;

	va_start(ap, fmt);
	pattern = rooted(fmt, ap);
	va_end(ap);
	glob(pattern, GLOB_BRACE, NULL, &found);
	return found;
}

bool sysfs_grep(const char *text, const char *pattern)
{
	_cleanup_(globfree) glob_t files = sysfs_glob("%s", pattern);

	for (size_t i = 0; i < files.gl_pathc; i++) {
		_cleanup_free_ char *content = file_load(files.gl_pathv[i], GREP_MAX, NULL);

		if (content && strstr(content, text))
			return true;
	}
	return false;
}

char *sysfs_attribute(const char *name, const char *attribute)
{
	return sysfs_line("/sys/block/%s/%s", name, attribute);
}

bool sysfs_is(const char *name, const char *attribute, const char *value)
{
	_cleanup_free_ char *text = sysfs_attribute(name, attribute);

	return strcmp(text, value) == 0;
}

uint64_t sysfs_bytes(const char *name)
{
	_cleanup_free_ char *sectors = sysfs_attribute(name, "size");

	return strtoull(sectors, NULL, 10) * SECTOR;
}

char *sysfs_place(const char *name)
{
	_cleanup_free_ char *link = hv_xasprintf("%s/sys/block/%s", sysfs_root, name);
	char *place = realpath(link, NULL);

	return place ? place : hv_xstrdup("");
}

char *sysfs_name_of(const char *path)
{
	_cleanup_free_ char *link = NULL, *real = NULL;
	struct stat st;

	if (stat(path, &st) == 0 && S_ISBLK(st.st_mode))
		link = hv_xasprintf("/sys/dev/block/%u:%u", major(st.st_rdev), minor(st.st_rdev));
	real = realpath(link ? link : path, NULL);
	return real ? hv_xstrdup(path_base(real)) : NULL;
}

/* ---- the scan */

static struct block block_read(const char *name)
{
	struct block b = {hv_xstrdup(name), .node = hv_xasprintf("%s/dev/%s", sysfs_root, name)};

	if (text_starts(name, "dm-")) {
		b.role = BLOCK_MAP;
		b.id = sysfs_attribute(name, "dm/uuid");
		if (text_starts(b.id, "mpath-"))
			b.wwid = hv_xstrdup(b.id + strlen("mpath-"));
	} else if (text_starts(name, "nvme")) {
		b.role = sysfs_is(name, "hidden", "1") ? BLOCK_NVME_PATH : BLOCK_DISK;
		b.id = sysfs_attribute(name, "wwid");
		b.wwid = wwid_normalize(b.id);
	} else {
		b.id = sysfs_attribute(name, "device/wwid");
		if (text_starts(b.id, "naa.") || text_starts(b.id, "eui."))
			b.wwid =
			    hv_xasprintf("%c%s", *b.id == 'n' ? '3' : '2', b.id + strlen("naa."));
	}
	return b;
}

static struct block *block_find(const struct blocks *all, const char *name)
{
	for (size_t i = 0; name && i < all->count; i++)
		if (strcmp(all->at[i].name, name) == 0)
			return &all->at[i];
	return NULL;
}

/* Names the device and the other paths to its LUN. */
static void name_paths(const struct blocks *all, const struct block *one, const char *wwid)
{
	for (struct block *b = all->at; b < all->at + all->count; b++)
		if (b->role == BLOCK_DISK && (b == one || (*b->id && strcmp(b->id, one->id) == 0)))
			text_set(&b->wwid, wwid);
}

/* A link may be out of date, so it counts only where the kernel has no name in a known form. */
static void follow_links(const struct blocks *all)
{
	_cleanup_(globfree) glob_t links = sysfs_glob("/dev/disk/by-id/scsi-{3,2,1}*");

	for (size_t i = 0; i < links.gl_pathc; i++) {
		_cleanup_free_ char *name = sysfs_name_of(links.gl_pathv[i]);
		_cleanup_free_ char *node = realpath(links.gl_pathv[i], NULL);
		struct block *b = block_find(all, name);

		if (!b || b->wwid || !node)
			continue;
		name_paths(all, b, path_base(links.gl_pathv[i]) + strlen("scsi-"));
		text_set(&b->node, node);
	}
}

/* Multipath may have chosen another of the LUN's designators than the kernel. */
static void follow_map(const struct blocks *all, const struct block *map)
{
	_cleanup_(globfree) glob_t paths = sysfs_glob("/sys/block/%s/slaves/*", map->name);

	for (size_t i = 0; i < paths.gl_pathc; i++) {
		const struct block *b = block_find(all, path_base(paths.gl_pathv[i]));

		if (b)
			name_paths(all, b, map->wwid);
	}
}

struct blocks blocks_scan(void)
{
	_cleanup_(globfree) glob_t names = sysfs_glob("/sys/block/*");
	struct blocks all = {hv_xcalloc(names.gl_pathc + 1, sizeof(*all.at)), names.gl_pathc};

	for (size_t i = 0; i < all.count; i++)
		all.at[i] = block_read(path_base(names.gl_pathv[i]));
	for (size_t i = 0; i < all.count; i++)
		if (all.at[i].role == BLOCK_MAP && all.at[i].wwid)
			follow_map(&all, &all.at[i]);
	follow_links(&all);
	return all;
}

void blocks_done(struct blocks *all)
{
	for (size_t i = 0; i < all->count; i++) {
		free(all->at[i].name);
		free(all->at[i].node);
		free(all->at[i].id);
		free(all->at[i].wwid);
	}
	free(all->at);
}
