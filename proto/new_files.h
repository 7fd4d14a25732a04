/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * new_files.h - the folders of a task's new files. PURE.
 *
 * A restore gives a VM a folder on each storage that gets a disk. All have the same name. The small
 * files, and the mark of a fill, are in the first one.
 */
#ifndef HV_PROTO_NEW_FILES_H
#define HV_PROTO_NEW_FILES_H

#include "base/base.h"
#include "proto/vmfiles.pb-c.h"
#include "proto/volume_name.h"

#include <string.h>

static inline char *new_file_folder(const Hv__VmFiles *files, const Hv__NewFile *file)
{
	return *file->folder ? file->folder : files->folder;
}

/* Malloc'ed. */
static inline char *new_file_path(const Hv__VmFiles *files, const Hv__NewFile *file)
{
	return hv_xasprintf("%s/%s", new_file_folder(files, file), file->name);
}

/* Where the file goes that a template's restored disk finds at its `base_path`. Malloc'ed. */
static inline char *new_file_aside(const Hv__VmFiles *files, const Hv__NewFile *file)
{
	const char *random = strrchr(files->folder, '-');

	return hv_xasprintf("%s.replaced%.9s", file->base_path, random ? random : "");
}

/* Counts each folder once, from 0 for files->folder. NULL: there are no more. */
static inline char *new_folder_at(const Hv__VmFiles *files, size_t n)
{
	for (size_t i = 0; n && i < files->n_files; i++) {
		size_t first = 0;

		while (strcmp(files->files[first]->folder, files->files[i]->folder) != 0)
			first++;
		if (first == i && *files->files[i]->folder && --n == 0)
			return files->files[i]->folder;
	}
	return n ? NULL : files->folder;
}

static inline const char *fill_folder(const Hv__Fill *fill, size_t disk)
{
	return disk < fill->n_folders ? fill->folders[disk] : fill->folder;
}

/* Malloc'ed. */
static inline char *fill_path(const Hv__Fill *fill, size_t disk)
{
	return hv_xasprintf("%s/%s.qcow2", fill_folder(fill, disk), fill->disks[disk]);
}

/* Its path, or "rbd:POOL/IMAGE". Malloc'ed. */
static inline char *new_file_name(const Hv__VmFiles *files, const Hv__NewFile *file)
{
	return *file->image ? volume_name_of_stored(file->image) : new_file_path(files, file);
}

/* Quotas count each disk in whole MiB. */
static inline uint64_t disk_mib_of(uint64_t bytes)
{
	return (bytes >> 20) + (bytes % (1U << 20) != 0);
}

/* 0: it is no disk, or the plan does not know its size. */
static inline uint64_t new_file_disk_mib(const Hv__NewFile *file)
{
	if (file->kind != HV__NEW_FILE__KIND__DISK)
		return 0;
	return disk_mib_of(file->bytes > file->source_bytes ? file->bytes : file->source_bytes);
}

#endif
