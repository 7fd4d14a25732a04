/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/definition/media.h"
#include "hypervisor/vm_files/pack.h"
#include "hypervisor/vm_files/vm_files.h"
#include "storage/copy.h"

#include <string.h>
#include <unistd.h>

bool seed_belongs_to(const char *path, const char *uuid)
{
	_cleanup_free_ char *folder = *path == '/' ? path_folder(path) : NULL;

	return folder ? is_named_as_seed(path) && folder_belongs_to(folder, uuid)
		      : *uuid && is_seed_image_of(path, uuid);
}

void seed_write(const char *path, const Hv__VmPlan *plan, const char *user_data)
{
	_cleanup_free_ char *meta_data =
	    hv_xasprintf("instance-id: %s\nlocal-hostname: \"%s\"\n", plan->uuid, plan->name);
	struct pack iso = pack_create(path, "iso9660", "volume-id=cidata");

	for (char *c; (c = strchr(meta_data, '_'));) /* valid in a VM's name, not in a host name */
		*c = '-';
	pack_write_text(&iso, "meta-data", meta_data);
	pack_write_text(&iso, "user-data", user_data);
	if (*plan->files->network_config)
		pack_write_text(&iso, "network-config", plan->files->network_config);
	pack_finish(&iso);
}

/* The original's network-config is not copied: its fixed addresses would be in use twice. */
void seed_renew(const char *from, const char *to, const Hv__VmPlan *plan)
{
	_cleanup_free_ char *user_data = NULL;
	struct pack iso;

	if (strcmp(from, to) != 0)
		volume_fetch(from, to);
	if (pack_open(&iso, to, ARCHIVE_FORMAT_ISO9660))
		for (const char *name; !user_data && (name = pack_next(&iso));)
			if (strcmp(name, "user-data") == 0)
				user_data = pack_read_text(&iso);
	pack_close(&iso);
	if (!user_data)
		fail(HV_CORRUPT, "%s is not a seed for cloud-init", from);
	file_delete(to, DELETE_SCRATCH);
	seed_write(to, plan, user_data);
}
