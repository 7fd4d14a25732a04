/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/disk_volume.h"

#include "hypervisor/definition/rbd_disk.h"
#include "hypervisor/xml/domain_doc.h"
#include "proto/volume_name.h"

/* A row for each kind with NEEDS_OPEN. */
static const struct {
	const char *prefix, *format;
	const char *(*name)(xmlNodePtr disk); /* NULL for a disk of another kind */
	Hv__RbdImage *(*way)(xmlNodePtr disk);
	void (*write)(xmlNodePtr disk, const char *place, const char *source, const char *name);
} kinds[STORAGE_KIND_COUNT] = {
    [STORAGE_KIND_RBD] = {HV_RBD, "raw", disk_image, rbd_disk_read, rbd_disk_write},
};

enum storage_kind disk_kind(xmlNodePtr disk)
{
	for (enum storage_kind kind = STORAGE_KIND_FOLDER; kind < STORAGE_KIND_COUNT; kind++)
		if (kinds[kind].name && kinds[kind].name(disk))
			return kind;
	return STORAGE_KIND_FOLDER;
}

bool disk_has(xmlNodePtr disk, unsigned abilities)
{
	return storage_kind_has(disk_kind(disk), abilities);
}

char *disk_volume(xmlNodePtr disk)
{
	enum storage_kind kind = disk_kind(disk);

	return kinds[kind].name ? hv_xasprintf("%s%s", kinds[kind].prefix, kinds[kind].name(disk))
				: NULL;
}

char *disk_path(xmlNodePtr disk)
{
	return disk_image(disk) ? volume_name_of_stored(disk_image(disk))
				: hv_xstrdup(device_source(disk));
}

bool disk_is_raw_volume(xmlNodePtr disk)
{
	xmlNodePtr source = tree_child(disk, "source");

	return kinds[disk_kind(disk)].name &&
	       (tree_is(disk, "driver", "type", "raw") || tree_is(disk, "driver", "type", "")) &&
	       !tree_child(source, "slices") && !tree_child(source, "encryption") &&
	       !tree_child(disk, "encryption");
}

bool disk_is_plain_volume(xmlNodePtr disk)
{
	return disk_is_raw_volume(disk) && !tree_child(tree_child(disk, "source"), "snapshot");
}

Hv__RbdImage *disk_way(xmlNodePtr disk)
{
	enum storage_kind kind = disk_kind(disk);

	return kinds[kind].way ? kinds[kind].way(disk) : NULL;
}

void disk_set_volume(xmlNodePtr disk, const char *place, const char *source, const char *name)
{
	enum storage_kind kind = storage_kind_at(place);

	hv_assert(kinds[kind].write);
	kinds[kind].write(disk, place, source, name);
}

bool disk_try_volume(xmlNodePtr disk, const char *place, const char *source, const char *name,
		     struct verdict *v)
{
	if (!kinds[storage_kind_at(place)].write)
		return domain_doc_refuse(v, HV_BAD_INPUT, "'%.80s' holds no images", place);
	disk_set_volume(disk, place, source, name);
	return true;
}

bool disk_try_path(xmlNodePtr disk, const char *path, const char *format, struct verdict *v)
{
	enum storage_kind kind = storage_kind_at(path);
	bool is_device = kind == STORAGE_KIND_DEVICE;

	if (kinds[kind].write)
		return domain_doc_refuse(
		    v, HV_BAD_INPUT,
		    "%.200s is no file: an image on %s is for 'media insert' and 'vm create'", path,
		    storage_kind_title(kind));
	if (!xmlCheckUTF8(BAD_CAST path))
		return domain_doc_refuse(v, HV_BAD_INPUT,
					 "the path '%.80s' is not UTF-8: rename it", path);
	if (*path != '/' || strlen(path) > HV_PATH_MAX)
		return domain_doc_refuse(v, HV_BAD_INPUT,
					 "'%.80s' is not an absolute path of at most %d bytes",
					 path, HV_PATH_MAX);
	tree_drop(tree_child(disk, "source"));
	tree_drop(tree_child(disk, "backingStore"));
	tree_set(disk, NULL, "type", is_device ? "block" : "file");
	tree_set(disk, "driver", "name", "qemu");
	tree_set(disk, "driver", "type", format);
	tree_set(disk, "source", is_device ? "dev" : "file", path);
	return true;
}

void device_take_source(xmlNodePtr device, xmlNodePtr from)
{
	const char *format = kinds[disk_kind(from)].format;

	tree_drop_all(device, "source");
	tree_set(device, NULL, "type", tree_get(from, NULL, "type"));
	tree_copy_child(device, from, "source");
	tree_copy_child(device, from, "backingStore");
	tree_copy_child(device, from, "auth");
	if (format)
		tree_set(device, "driver", "type", format);
}
