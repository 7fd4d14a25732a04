/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The folder of a restore in place, for the files that have no place of their own. */
#include "hypervisor/vm_backup/vm_backup.h"

#include "hypervisor/definition/pool_disk.h"
#include "proto/storage_kind.h"

#include <string.h>
#include <unistd.h>

/* A VM's own folder counts as its parent. Returns `folder`. */
static char *without_vm_folder(char *folder)
{
	if (storage_is_vm_folder(folder))
		*strrchr(folder, '/') = '\0';
	return folder;
}

char *folder_above(const char *file)
{
	return without_vm_folder(path_folder(file));
}

/* The marker tells a storage from the parents of a mount point. NULL: this host sees none. */
static char *storage_of(const char *inner)
{
	_cleanup_free_ char *folder = hv_xstrdup(inner);

	for (char *slash; (slash = strrchr(folder, '/')); *slash = '\0') {
		_cleanup_free_ char *marker = path_join(folder, STORAGE_MARKER_FILE);

		if (access(marker, F_OK) == 0)
			return steal_ptr(folder);
	}
	return NULL;
}

bool is_in_storage_of(const struct kept *k, const char *folder)
{
	_cleanup_free_ char *own = folder_above(k->name);
	_cleanup_free_ char *a = storage_of(own), *b = storage_of(folder);

	return strcmp(a ? a : own, b ? b : folder) == 0;
}

static bool is_restored_file(const struct contents *c, const Hv__BackupQuery *q,
			     const struct kept *k)
{
	return k->kind == KEPT_DISK && kept_dies_with_vm(k) && restores_disk(c, q, k->target);
}

char *folder_in_place(const struct contents *c, const Hv__BackupQuery *q)
{
	_cleanup_kept_ struct kept_list now = {0};
	_cleanup_free_ char *folder = NULL;
	char *storage;

	pool_disks_kept(q->spec->source_xml, &now);
	for (size_t i = 0; !folder && i < now.count; i++)
		if (is_restored_file(c, q, &now.at[i]))
			folder = folder_above(now.at[i].name);
	if (!folder && now.folder && !text_starts(now.folder, "/dev/"))
		folder = without_vm_folder(hv_xstrdup(now.folder));
	if (!folder)
		fail(HV_USAGE, "the VM has no disk file to put the new ones beside: add --folder");
	if (file_exists(folder))
		return steal_ptr(folder);
	storage = storage_of(folder);
	if (!storage)
		fail(HV_NOT_FOUND,
		     "the VM's folder %s is missing: mount its storage, or add --folder", folder);
	return storage;
}
