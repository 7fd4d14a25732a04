/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/disk_tuning.h"

#include "base/size.h"
#include "hypervisor/compat/host_cpu.h"
#include "hypervisor/definition/disk_driver.h"
#include "hypervisor/storage/file_call.h"
#include "storage/qemu_img.h"

#include <string.h>
#include <unistd.h>

/* 8 bytes of table describe 64 KiB, and with subclusters 16 describe 128 (QEMU, docs/qcow2-cache.txt). */
#define BYTES_PER_TABLE_BYTE 8192
#define QEMU_CACHE_BYTES (32 * HV_MIB) /* QEMU's default */
#define REFCOUNT_CACHE_BYTES (8 * HV_MIB)
#define HOST_SHARE 8  /* a cache may reserve this fraction of the host's memory */
#define LAYERS_MAX 25 /* as many as snapshots may make; a chain may also be a circle */

/* 0: QEMU's default. All tables or none, because QEMU searches the whole cache at each miss. */
static uint64_t cache_bytes_of(const char *path)
{
	uint64_t memory = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
	uint64_t bytes = 0, tables;

	if (*path != '/' || !file_call(FILE_DISK_BYTES, path, &bytes))
		return 0;
	tables = bytes / BYTES_PER_TABLE_BYTE;
	if (tables <= QEMU_CACHE_BYTES || tables > memory / HOST_SHARE)
		return 0;
	return tables + REFCOUNT_CACHE_BYTES;
}

/* `format`: a <driver>, or the <format> of a base. An administrator's own cache stays. */
static void set_cache(xmlNodePtr format, uint64_t bytes)
{
	if (tree_child(format, METADATA_CACHE))
		return;
	tree_set_tuning(format, METADATA_CACHE, "max_size", bytes);
	tree_set(tree_child(format, METADATA_CACHE), "max_size", "unit", "bytes");
}

/* Returns the new <backingStore>. NULL: libvirt finds the rest of the chain by itself. */
static xmlNodePtr name_large_base(xmlNodePtr layer)
{
	_cleanup_free_ char *why = NULL;
	struct disk_image image;
	xmlNodePtr base;
	uint64_t bytes;

	if (tree_child(layer, "backingStore") ||
	    qemu_img_info(tree_get(layer, "source", "file"), "qcow2", &image, &why) != HV_OK ||
	    strcmp(image.backing_format, "qcow2") != 0 || !(bytes = cache_bytes_of(image.backing)))
		return NULL;
	base = tree_add(layer, "backingStore");
	tree_set(base, NULL, "type", "file");
	tree_set(base, "format", "type", "qcow2");
	tree_set(base, "source", "file", image.backing);
	set_cache(tree_child(base, "format"), bytes);
	return base;
}

static void size_caches(xmlNodePtr disk)
{
	uint64_t bytes = tree_is(disk, "driver", "type", "qcow2")
			     ? cache_bytes_of(tree_get(disk, "source", "file"))
			     : 0;
	xmlNodePtr layer = disk;

	if (!bytes)
		return;
	set_cache(tree_child(disk, "driver"), bytes);
	for (int n = 1; layer && n < LAYERS_MAX; n++)
		layer = name_large_base(layer);
}

/* Bases count, because a merge puts the running guest on one. So does a file that cannot be read. */
static bool may_have_subclusters(const char *top)
{
	_cleanup_free_ char *path = hv_xstrdup(top), *why = NULL;

	for (int n = 0; n < LAYERS_MAX && *path == '/'; n++) {
		struct disk_image image;
		uint64_t subclusters;

		if (!file_call(FILE_SUBCLUSTERS, path, &subclusters) || subclusters ||
		    qemu_img_info(path, "qcow2", &image, &why) != HV_OK)
			return true;
		if (*image.backing != '/' || strcmp(image.backing_format, "qcow2") != 0)
			return false;
		free(path);
		path = hv_xstrdup(image.backing);
	}
	return true;
}

void disk_tuning_apply(xmlNodePtr disk)
{
	xmlNodePtr driver = tree_child(disk, "driver");

	if (!tree_is(driver, NULL, "type", "qcow2"))
		tree_drop_all(driver, METADATA_CACHE);
	else if (tree_is(driver, NULL, "copy_on_read", "on") &&
		 !tree_is(disk, NULL, "type", "network") &&
		 may_have_subclusters(device_source(disk)))
		xmlUnsetProp(driver, BAD_CAST "copy_on_read");
	if (!disk_driver_has_io_uring(disk))
		return;
	size_caches(disk);
	if (disk_driver_forgets_failed_flush(disk) || !host_has_io_uring())
		xmlUnsetProp(driver, BAD_CAST "io");
}

void disk_tuning_apply_all(xmlDocPtr domain)
{
	TREE_NAMED (disk, tree_section(domain, "devices"), "disk")
		disk_tuning_apply(disk);
}

void disk_tuning_apply_to_copy(xmlNodePtr copy, xmlNodePtr disk)
{
	if (disk_driver_has_io_uring(disk))
		size_caches(copy);
}
