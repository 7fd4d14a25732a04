/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/keeper/guest_disks.h"

#include "base/file.h"
#include "base/text.h"
#include "base/xml_text.h"

#define POOL_FILE_MAX 65536

/* Of the tag that begins at `tag`. Malloc'ed; NULL: it has none. */
static char *attribute(const char *tag, const char *name)
{
	_cleanup_free_ char *start = hv_xasprintf(" %s='", name);
	const char *value = memmem(tag, strcspn(tag, ">"), start, strlen(start));

	if (!value)
		return NULL;
	value += strlen(start);
	return xml_text_unescaped(value, strcspn(value, "'"));
}

/* A pool without a target, or with other names for its volumes, gives none or a missing file. */
static char *path_in_pool(const char *source)
{
	_cleanup_free_ char *pool = attribute(source, "pool"),
			    *volume = attribute(source, "volume");
	_cleanup_free_ char *file = NULL, *text = NULL, *folder = NULL;
	const char *at;

	if (!pool || !volume)
		return NULL;
	file = hv_xasprintf("/run/libvirt/storage/%s.xml", pool);
	text = file_load(file, POOL_FILE_MAX, NULL);
	at = text ? strstr(text, "<path>") : NULL;
	if (!at)
		return NULL;
	at += strlen("<path>");
	folder = xml_text_unescaped(at, strcspn(at, "<"));
	return path_join(folder, volume);
}

static struct guest_disk disk_at(const char *source)
{
	struct guest_disk disk = {.protocol = attribute(source, "protocol")};

	if (disk.protocol)
		disk.name = attribute(source, "name");
	else if (!(disk.path = attribute(source, "file")) &&
		 !(disk.path = attribute(source, "dev")))
		disk.path = path_in_pool(source);
	return disk;
}

/* Block jobs, before the definition, have tags `disk` without a device. */
static bool is_disk(const char *tag)
{
	_cleanup_free_ char *device = attribute(tag, "device");

	return device && strcmp(device, "cdrom") != 0 && strcmp(device, "floppy") != 0;
}

bool guest_disk_next(const char **at, struct guest_disk *disk)
{
	free(disk->path);
	free(disk->protocol);
	free(disk->name);
	*disk = (struct guest_disk){0};
	for (const char *tag, *end; (tag = strstr(*at, "<disk "));) {
		const char *source;

		*at = tag + 1;
		if (!is_disk(tag))
			continue;
		end = strstr(tag, "</disk>");
		source =
		    end ? memmem(tag, (size_t)(end - tag), "<source ", strlen("<source ")) : NULL;
		if (source)
			*disk = disk_at(source);
		return true;
	}
	return false;
}
