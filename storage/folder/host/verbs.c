/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hypervisord's verbs for disks that are files, devices or volumes of libvirt's pools. */
#include "hypervisor/storage/host_verbs.h"

#include "base/child.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/storage/pool_place.h"
#include "storage/qemu_img.h"

#include <jansson.h>

#define MEDIUM_PROBE_MS 5000

/* NULL: the medium is there, or is on the network. Else what is wrong. */
static char *medium_fault(xmlNodePtr drive)
{
	_cleanup_free_ char *probe = child_program("storage-probe"), *folder = NULL, *path = NULL;
	const char *pool = tree_get(drive, "source", "pool"), *source = device_source(drive);
	char cause[128] = "";
	int status;

	if (*pool && !pool_place(POOL_PLACE_DIR, pool, &folder))
		return hv_xasprintf("storage pool %s is not active", pool);
	path = folder ? hv_xasprintf("%s/%s", folder, source) : hv_xstrdup(source);
	if (*path != '/' || *tree_get(drive, "source", "protocol"))
		return NULL;
	status = child_ask((const char *const[]){probe, "--exists", path, NULL}, MEDIUM_PROBE_MS,
			   cause, sizeof(cause));
	if (status == CHILD_HANGS)
		return hv_xasprintf("the storage of %s does not answer", path);
	return status == 1 ? hv_xasprintf("%s %s", path, cause) : NULL;
}

static bool start_measure(virConnectPtr v, xmlNodePtr disk, const char *snapshot,
			  struct program **ret)
{
	const char *path = device_source(disk), *format = tree_get(disk, "driver", "type");

	if (*path != '/')
		return false;
	*ret = qemu_img_describe(path, *format ? format : "raw");
	return true;
}

static uint64_t measured_bytes(const char *output)
{
	json_auto_t *info = json_loads(output, 0, NULL);

	return (uint64_t)json_integer_value(json_object_get(info, "virtual-size"));
}

static const struct disk_verbs disks = {
    .medium_fault = medium_fault,
    .start_measure = start_measure,
    .measured_bytes = measured_bytes,
};

const struct host_verbs folder_host_verbs = {.disks = &disks};
