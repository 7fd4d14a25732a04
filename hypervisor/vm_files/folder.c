/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/vm_files.h"

#include "hypervisor/backup/fill.h"
#include "proto/storage_kind.h"
#include "storage/records/in_folder.h"
#include "storage/volume.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define RMDIR_TRIES 30

/* The UUID is in the marker's name, so a full disk cannot leave half a marker. */
static char *marker_of(const char *folder, const char *uuid)
{
	return hv_xasprintf("%s/" VM_FOLDER_MARK "%s", folder, uuid);
}

/* In any other folder a file of that name is only the VM's record. */
bool folder_belongs_to(const char *folder, const char *uuid)
{
	_cleanup_free_ char *marker = marker_of(folder, uuid);

	return (storage_is_vm_folder(folder) || text_ends(folder, EXPORT_FOLDER_SUFFIX)) &&
	       file_exists(marker);
}

void folder_mark(const char *folder, const char *uuid, bool owned)
{
	_cleanup_free_ char *marker = marker_of(folder, uuid);

	if (!owned)
		file_delete(marker, DELETE_NO_DATA);
	else if (!file_exists(marker))
		file_finish(file_create(marker), marker);
	path_sync(folder);
}

/* Hidden files are the marker, FILL_MARK, and those that NFS keeps for open, deleted files. */
static int is_visible(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

static void delete_visible(const char *folder, enum deletion reason)
{
	struct dirent **entries;
	int count = scandir(folder, &entries, is_visible, NULL);

	if (count < 0)
		fail_errno("read", folder);
	for (int i = 0; i < count; i++) {
		_cleanup_free_ char *path = path_join(folder, entries[i]->d_name);

		file_delete(path, reason);
		free(entries[i]);
	}
	free(entries);
}

bool folder_is_empty(const char *folder)
{
	struct dirent **entries;
	int count = scandir(folder, &entries, is_visible, NULL);

	if (count < 0)
		fail_errno("read", folder);
	for (int i = 0; i < count; i++)
		free(entries[i]);
	free(entries);
	return count == 0;
}

bool folder_has_only(const char *folder, const char *prefix)
{
	DIR *dir = opendir(folder);
	bool other = false;

	if (!dir)
		fail_errno("read", folder);
	for (struct dirent *entry; !other && (entry = readdir(dir));)
		other = is_visible(entry) && strncmp(entry->d_name, prefix, strlen(prefix)) != 0;
	closedir(dir);
	return !other;
}

void folder_delete_replica_files(const char *folder, const char *uuid)
{
	_cleanup_free_ char *prefix = hv_xasprintf("%s" REPLICA_SUFFIX, uuid);
	DIR *dir = opendir(folder);

	if (!dir)
		return;
	for (struct dirent *entry; (entry = readdir(dir));)
		if (strncmp(entry->d_name, prefix, strlen(prefix)) == 0)
			unlinkat(dirfd(dir), entry->d_name, 0);
	closedir(dir);
}

void folder_discard(const char *folder, const char *uuid, enum deletion reason)
{
	_cleanup_free_ char *marker = marker_of(folder, uuid), *parent = path_folder(folder);
	_cleanup_free_ char *fill_mark = path_join(folder, FILL_MARK);

	if (folder_belongs_to(folder, uuid)) {
		delete_visible(folder, reason);
		file_delete(fill_mark, DELETE_NO_DATA);
		file_delete(marker, DELETE_NO_DATA);
	}
	/* A killed qemu-img may hold a file for another moment, and a record may be under way. */
	for (int i = 0; i < RMDIR_TRIES && rmdir(folder) != 0 && errno == ENOTEMPTY; i++) {
		usleep(100000);
		if (storage_is_vm_folder(folder) && folder_is_empty(folder))
			record_clear_folder(folder, uuid);
	}
	if (file_exists(parent))
		path_sync(parent);
}

void folder_tidy(const char *folder, const char *uuid)
{
	if (folder_belongs_to(folder, uuid) && folder_is_empty(folder))
		folder_discard(folder, uuid, DELETE_NO_DATA);
}

void folder_begin(const char *folder, const char *uuid)
{
	_cleanup_free_ char *marker = marker_of(folder, uuid), *parent = path_folder(folder);

	if (folder_belongs_to(folder, uuid)) {
		delete_visible(folder, DELETE_SCRATCH); /* of an earlier try */
		return;
	}
	rmdir(folder); /* empty after a crash before the marker */
	if (mkdir(folder, 0755) != 0)
		fail_errno("create", folder);
	folder_mark(folder, uuid, true);
	path_sync(parent);
}

void folder_drop_file(const char *path, const char *uuid, enum deletion reason)
{
	_cleanup_free_ char *folder = *path == '/' ? path_folder(path) : NULL;
	_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, path);

	if (!folder || !file_exists(folder))
		return;
	volume_remove(path, reason);
	file_delete(firmware, reason);		   /* a snapshot's definition has one */
	folder_delete_replica_files(folder, uuid); /* of a time when the VM was a copy */
	record_tidy_folder(folder, uuid);
	path_sync(folder);
	folder_tidy(folder, uuid);
}

void folder_drop_firmware(const char *copy)
{
	_cleanup_free_ char *folder = *copy == '/' ? path_folder(copy) : NULL;

	if (unlink(copy) == 0 && folder && storage_is_vm_folder(folder))
		rmdir(folder);
}
