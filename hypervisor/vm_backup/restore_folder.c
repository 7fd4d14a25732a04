/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Plans the disk files of a restore back into the storage in which they are, or were. A plan has one
 * folder, so the files of several storages go together only where the administrator has named it.
 */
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

static char *folder_of(const struct kept *k)
{
	return without_vm_folder(path_folder(k->name));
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

static bool are_one_storage(const char *a, const char *b)
{
	_cleanup_free_ char *of_a = storage_of(a), *of_b = storage_of(b);

	return strcmp(of_a ? of_a : a, of_b ? of_b : b) == 0;
}

static bool is_restored_file(const struct contents *c, const Hv__BackupQuery *q,
			     const struct kept *k)
{
	return k->kind == KEPT_DISK && kept_dies_with_vm(k) && restores_disk(c, q, k->target);
}

/* Of the first file that is restored; NULL: there is none. */
static char *common_folder(const struct contents *c, const Hv__BackupQuery *q,
			   const struct kept_list *list)
{
	_cleanup_free_ char *common = NULL;
	const char *first = "";

	for (size_t i = 0; i < list->count; i++) {
		const struct kept *k = &list->at[i];
		_cleanup_free_ char *folder = is_restored_file(c, q, k) ? folder_of(k) : NULL;

		if (folder && !common) {
			common = steal_ptr(folder);
			first = k->target;
		} else if (folder && !are_one_storage(common, folder)) {
			fail(HV_REFUSED,
			     "disk %s belongs in %s and disk %s in %s, but a restore puts its "
			     "files into one storage: name it with --folder or --storage, %s",
			     first, common, k->target, folder,
			     *q->spec->source_xml
				 ? "or restore the disks of one storage at a time, with --disk"
				 : "and use 'hvcluster disk move' afterwards");
		}
	}
	return steal_ptr(common);
}

char *folder_in_place(const struct contents *c, const Hv__BackupQuery *q)
{
	_cleanup_kept_ struct kept_list now = {0};
	_cleanup_free_ char *folder = NULL;
	char *storage;

	pool_disks_kept(q->spec->source_xml, &now);
	folder = common_folder(c, q, &now);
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

char *folder_as_before(const struct contents *c, const Hv__BackupQuery *q, const char *xml)
{
	_cleanup_kept_ struct kept_list then = {0};

	pool_disks_kept(xml, &then);
	for (size_t i = 0; i < then.count; i++) {
		_cleanup_free_ char *folder =
		    is_restored_file(c, q, &then.at[i]) ? folder_of(&then.at[i]) : NULL;
		_cleanup_free_ char *storage = folder ? storage_of(folder) : NULL;

		if (folder && (!storage || access(folder, W_OK) != 0))
			return NULL;
	}
	return common_folder(c, q, &then);
}
