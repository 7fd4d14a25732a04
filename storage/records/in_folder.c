/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/records/in_folder.h"

#include "base/file.h"
#include "base/text.h"
#include "proto/storage_kind.h"

#define OPEN_FLAGS (O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)

/* A storage may have two paths. Whatever a forged record names, only its own folder is opened. */
static bool is_same_folder(const char *a, const char *b)
{
	struct stat x, y;

	return strcmp(a, b) == 0 || (stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev &&
				     x.st_ino == y.st_ino);
}

static void look_at_disks(Hv__FoundRecord *found, const char *folder)
{
	found->displaced = true;
	for (size_t i = 0; i < found->record->n_beside; i++) {
		const char *disk = found->record->beside[i];
		_cleanup_free_ char *home = path_parent(disk);
		_cleanup_free_ char *here = path_join(folder, path_base(disk));
		struct stat st;

		found->displaced = found->displaced && !is_same_folder(home, folder);
		if (stat(here, &st) == 0) {
			uint64_t ms = (uint64_t)st.st_mtim.tv_sec * 1000 +
				      (uint64_t)st.st_mtim.tv_nsec / 1000000;

			if (S_ISREG(st.st_mode) && st.st_mtim.tv_sec > 0 && ms > found->written_ms)
				found->written_ms = ms;
		} else if (errno == ENOENT) {
			MESSAGE_APPEND(found, missing, hv_xstrdup(disk));
		}
	}
}

static void load(Hv__FoundRecord *found, const char *folder)
{
	_cleanup_close_ int fd = open(found->file, O_RDONLY | OPEN_FLAGS);
	size_t len = 0;
	_cleanup_free_ char *bytes = fd < 0 ? NULL : fd_load(fd, RECORD_FILE_MAX, &len);

	if (!bytes)
		record_set_fault(found, RECORD_FAULT(UNREADABLE), strerror(errno));
	else
		record_file_read_in(folder, (ProtobufCBinaryData){len, (uint8_t *)bytes}, found);
}

Hv__FoundRecord *record_read_in_folder(const char *path)
{
	_cleanup_message_ Hv__FoundRecord *found = MESSAGE_NEW(found_record);
	_cleanup_free_ char *folder = path_parent(path);
	char uuid[HV_UUID_LEN + 1];
	struct stat st;

	if (!record_name_read(path_base(path), uuid))
		return NULL;
	message_set(&found->file, path);
	message_set(&found->uuid, uuid);
	if (lstat(path, &st) != 0) {
		if (errno == ENOENT || errno == ENOTDIR)
			return NULL;
		record_set_fault(found, RECORD_FAULT(UNREADABLE), strerror(errno));
	} else if (!S_ISREG(st.st_mode)) {
		record_set_fault(found, RECORD_FAULT(DAMAGED), "it is no regular file");
	} else if (st.st_size > RECORD_FILE_MAX) {
		record_set_fault(found, RECORD_FAULT(DAMAGED), "it is too large");
	} else {
		load(found, folder);
	}
	if (found->record)
		look_at_disks(found, folder);
	return steal_ptr(found);
}

/* In place, so that a mark that was just deleted does not come back. */
static void make_empty(const char *mark)
{
	_cleanup_close_ int fd = open(mark, O_WRONLY | OPEN_FLAGS);
	struct stat st;

	if (fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1 &&
	    ftruncate(fd, 0) == 0)
		fsync(fd);
}

void record_tidy_folder(const char *folder, const char *uuid)
{
	for (int guest = 0; guest < (storage_is_vm_folder(folder) ? 2 : 1); guest++) {
		_cleanup_free_ char *path = hv_xasprintf("%s/" VM_FOLDER_MARK "%s%s", folder, uuid,
							 guest ? RECORD_GUEST_SUFFIX : "");
		_cleanup_message_ Hv__FoundRecord *found = record_read_in_folder(path);

		if (!found || !found->record || found->n_missing < found->record->n_beside)
			continue;
		if (!guest && storage_is_vm_folder(folder))
			make_empty(path);
		else if (unlink(path) == 0)
			sync_path(folder);
	}
}

void record_tidy_beside(const char *disk)
{
	_cleanup_free_ char *folder = path_parent(disk);
	_cleanup_closedir_ DIR *dir = opendir(folder);

	for (const struct dirent *e; dir && (e = readdir(dir));) {
		_cleanup_free_ char *path = path_join(folder, e->d_name);
		_cleanup_message_ Hv__FoundRecord *found = record_read_in_folder(path);

		if (found && texts_have(found->missing, found->n_missing, disk))
			record_tidy_folder(folder, found->uuid);
	}
}

void record_clear_folder(const char *folder, const char *uuid)
{
	_cleanup_free_ char *prefix = hv_xasprintf(VM_FOLDER_MARK "%s", uuid);
	_cleanup_closedir_ DIR *dir = opendir(folder);

	for (const struct dirent *e; dir && (e = readdir(dir));)
		if (text_starts(e->d_name, prefix))
			unlinkat(dirfd(dir), e->d_name, 0);
}
