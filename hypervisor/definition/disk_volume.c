/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/disk_volume.h"

#include "hypervisor/definition/rbd_disk.h"
#include "proto/volume_name.h"

/* A row for each kind with NEEDS_OPEN. */
static const struct {
	const char *prefix;
	const char *(*name)(xmlNodePtr disk); /* NULL for a disk of another kind */
	Hv__RbdImage *(*way)(xmlNodePtr disk);
	void (*write)(xmlNodePtr disk, const char *place, const char *source, const char *name);
} kinds[STORAGE_KIND_COUNT] = {
    [STORAGE_KIND_RBD] = {HV_RBD, disk_image, rbd_disk_read, rbd_disk_write},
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

bool disk_is_plain_volume(xmlNodePtr disk)
{
	xmlNodePtr source = tree_child(disk, "source");

	return disk_has(disk, NEEDS_OPEN) &&
	       (tree_is(disk, "driver", "type", "raw") || tree_is(disk, "driver", "type", "")) &&
	       !tree_child(source, "slices") && !tree_child(source, "snapshot") &&
	       !tree_child(source, "encryption") && !tree_child(disk, "encryption");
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
