/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/firmware.h"

#include "proto/file_system.h"
#include "proto/storage_kind.h"
#include "proto/volume_name.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#define ASIDE_MAX 10 /* files for each part; the last one is overwritten */

/* A file system that has the disks too is as shared as they are. */
bool firmware_find_local(Hv__FirmwareFiles *files)
{
	_cleanup_free_ char *folder = NULL, *disks = NULL;
	const struct file_system *type;
	struct stat here, there;
	struct statfs fs;

	if (files->nvram_local || !*files->nvram || !*files->copy)
		return false;
	folder = path_folder(files->nvram);
	disks = volume_name_folder(files->copy);
	/* A link may lead to a shared file. */
	if ((lstat(files->nvram, &here) == 0 && !S_ISREG(here.st_mode)) ||
	    statfs(folder, &fs) != 0 || stat(folder, &here) != 0)
		return false;
	type = file_system_find((uint32_t)fs.f_type);
	files->nvram_local = type && type->local &&
			     (!disks || stat(disks, &there) != 0 || here.st_dev != there.st_dev);
	return files->nvram_local;
}

/* QEMU's user owns these folders, so a link in them is not followed. */
bool firmware_is_plain(const char *path, struct stat *ret)
{
	return lstat(path, ret) == 0 && S_ISREG(ret->st_mode) && ret->st_size;
}

static bool file_has(const char *path, ProtobufCBinaryData data)
{
	ProtobufCBinaryData bytes = {0};
	struct stat st;
	bool same;

	if (firmware_is_plain(path, &st))
		bytes = file_get(path);
	same = firmware_same(bytes, data);
	free(bytes.data);
	return same;
}

/* ---- files that lose */

/* A TPM's lie above the folder of its version, which is removed to make libvirt set up a new TPM. */
static char *aside_path(const Hv__FirmwareFiles *files, Hv__FirmwarePart__Kind kind, int index)
{
	_cleanup_free_ char *path = firmware_path(files, kind);
	_cleanup_free_ char *stem = kind == HV__FIRMWARE_PART__KIND__NVRAM
					? hv_xstrdup(path)
					: path_join(files->tpm, strrchr(path, '/') + 1);

	return index ? hv_xasprintf("%s.replaced.%d", stem, index)
		     : hv_xasprintf("%s.replaced", stem);
}

/* A copy, because an arriving guest may have the file open. */
void firmware_set_aside(const Hv__FirmwareFiles *files, const Hv__FirmwarePart *part)
{
	_cleanup_free_ char *path = firmware_path(files, part->kind);
	ProtobufCBinaryData bytes;
	struct stat st;
	bool kept;

	if (!firmware_is_plain(path, &st))
		return;
	bytes = file_get(path);
	kept = firmware_same(bytes, part->data);
	for (int i = 0; !kept; i++) {
		_cleanup_free_ char *aside = aside_path(files, part->kind, i);

		kept = file_has(aside, bytes);
		if (kept || (file_exists(aside) && i < ASIDE_MAX - 1))
			continue;
		file_put(aside, bytes.data, bytes.len, &st);
		kept = true;
	}
	free(bytes.data);
}

/* ---- whose NVRAM it is */

/* NULL: libvirt has not named the file after the VM, so it does not pass to the next of that name. */
static char *owner_path(const Hv__FirmwareJob *job)
{
	const char *name = strrchr(job->files->nvram, '/');
	_cleanup_free_ char *stem = hv_xasprintf("/%s_VARS.", job->files->name);

	if (!job->files->nvram_local || !*job->state_dir || strncmp(name, stem, strlen(stem)) != 0)
		return NULL;
	return hv_xasprintf("%s/" FIRMWARE_MARKS "%s.owner", job->state_dir, name);
}

/* "SHA256 UUID"; NULL: there is no NVRAM. */
static char *owner_text(const Hv__FirmwareFiles *files)
{
	_cleanup_free_ char *digest = NULL;
	ProtobufCBinaryData bytes;
	struct sha256_ctx sum;
	struct stat st;

	if (!firmware_is_plain(files->nvram, &st))
		return NULL;
	bytes = file_get(files->nvram);
	sha256_init(&sum);
	if (bytes.len)
		sha256_update(&sum, bytes.len, bytes.data);
	free(bytes.data);
	digest = sum_finish(&sum);
	return hv_xasprintf("%s %s", digest, files->uuid);
}

bool firmware_is_foreign(const Hv__FirmwareJob *job)
{
	_cleanup_free_ char *path = owner_path(job);
	_cleanup_free_ char *then = path ? (char *)file_get(path).data : NULL;
	_cleanup_free_ char *now = then ? owner_text(job->files) : NULL;

	return now && strncmp(then, now, 2 * (size_t)SHA256_DIGEST_SIZE) == 0 &&
	       strcmp(then, now) != 0;
}

void firmware_note_owner(const Hv__FirmwareJob *job)
{
	_cleanup_free_ char *path = owner_path(job);
	_cleanup_free_ char *text = path ? owner_text(job->files) : NULL;

	if (text)
		firmware_mark_write(path, text);
}

void firmware_mark_write(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	dprintf(fd, "%s", text);
	fsync(fd);
	close(fd);
}

/* ---- replacing and removing */

/* Earlier releases let two VMs name one NVRAM. A new file in its place would evade QEMU's lock. */
static void check_unused(const char *path)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return;
	if (fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK)
		fail(HV_REFUSED, "another VM runs with %s: give this one a file of its own", path);
	close(fd);
}

/* libvirt sets a TPM up only if its folder is missing. */
static void remove_file(const char *path, Hv__FirmwarePart__Kind kind, enum deletion reason)
{
	_cleanup_free_ char *folder = path_folder(path);

	file_delete(path, reason);
	if (kind == HV__FIRMWARE_PART__KIND__NVRAM || !file_exists(folder))
		return;
	folder_clear(folder, reason);
	rmdir(folder);
}

void firmware_put_local(const Hv__FirmwareFiles *files, const Hv__FirmwarePart *part)
{
	_cleanup_free_ char *path = firmware_path(files, part->kind), *folder = path_folder(path);
	_cleanup_free_ char *first = aside_path(files, part->kind, 0);
	struct stat st;
	bool exists = firmware_is_plain(path, &st);

	if (part->data.len && file_has(path, part->data))
		return;
	check_unused(path);
	if (exists && ((uint64_t)st.st_mtime > part->time_s || !file_exists(first)))
		firmware_set_aside(files, part);
	if (!part->data.len) {
		remove_file(path, part->kind, DELETE_OFFERED);
		return;
	}
	if (part->kind != HV__FIRMWARE_PART__KIND__NVRAM) {
		_cleanup_free_ char *all = path_folder(files->tpm);

		mkdir(all, 0711);
		mkdir(files->tpm, 0711);
	}
	mkdir(folder, 0700);
	if (!exists && stat(folder, &st) != 0)
		fail_errno("create", folder);
	file_put(path, part->data.data, part->data.len, &st);
}

void firmware_delete_local(const Hv__FirmwareFiles *files, Hv__FirmwarePart__Kind kind)
{
	_cleanup_free_ char *path = firmware_path(files, kind);

	check_unused(path);
	remove_file(path, kind, DELETE_OFFERED);
	for (int i = 0; i < ASIDE_MAX; i++) {
		_cleanup_free_ char *aside = aside_path(files, kind, i);

		file_delete(aside, DELETE_FOR_GOOD);
	}
}
