/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/pool_disk.h"

#include "hypervisor/storage/pool_place.h"
#include "proto/storage_kind.h"

static void resolve_layer(xmlNodePtr layer)
{
	xmlNodePtr source = tree_child(layer, "source");
	bool device = false;
	_cleanup_free_ char *path =
	    pool_active_volume(POOL_PLACE_DIR, tree_get(source, NULL, "pool"),
			       tree_get(source, NULL, "volume"), &device);

	if (!path)
		return;
	xmlUnsetProp(source, BAD_CAST "pool");
	xmlUnsetProp(source, BAD_CAST "volume");
	xmlUnsetProp(source, BAD_CAST "mode");
	tree_set(layer, NULL, "type", device ? "block" : "file");
	tree_set(source, NULL, device ? "dev" : "file", path);
}

void pool_disk_resolve(xmlNodePtr disk)
{
	for (xmlNodePtr layer = disk; layer; layer = tree_child(layer, "backingStore"))
		if (tree_is(layer, NULL, "type", "volume"))
			resolve_layer(layer);
}

xmlDocPtr pool_disks_resolved(xmlDocPtr doc)
{
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_own(disk))
			pool_disk_resolve(disk);
	return doc;
}

char *pool_file(const char *pool, const char *volume)
{
	bool device = false;
	_cleanup_free_ char *path =
	    *pool ? pool_active_volume(POOL_PLACE_DIR, pool, volume, &device) : NULL;

	return path && !device && storage_at_has(path, CAN_MAKE) ? steal_ptr(path) : NULL;
}

xmlDocPtr pool_files_resolved(xmlDocPtr doc)
{
	TREE_NAMED (disk, tree_section(doc, "devices"), "disk") {
		_cleanup_free_ char *file =
		    pool_file(tree_get(disk, "source", "pool"), tree_get(disk, "source", "volume"));

		if (disk_is_own(disk) && (file || !tree_is(disk, NULL, "type", "volume")))
			pool_disk_resolve(disk);
	}
	return doc;
}

bool pool_disk_is_own(const struct kept *k)
{
	return *k->pool && k->kind == KEPT_DISK && k->use == KEPT_OWN;
}

bool pool_disk_may_die_with_vm(const struct kept *k)
{
	_cleanup_free_ char *file = pool_file(k->pool, k->path), *place = NULL;

	return pool_disk_is_own(k) && (file || !pool_place(POOL_PLACE_DIR, k->pool, &place));
}

void pool_disks_kept(const char *xml, struct kept_list *list)
{
	_cleanup_doc_ xmlDocPtr doc = pool_disks_resolved(tree_read(xml));

	kept_read_doc(doc, list);
}
