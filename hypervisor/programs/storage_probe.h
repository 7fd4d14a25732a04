/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage_probe.h - the parts of storage-probe. A part that fails prints why, and returns 1. */
#ifndef HV_HYPERVISOR_PROGRAMS_STORAGE_PROBE_H
#define HV_HYPERVISOR_PROGRAMS_STORAGE_PROBE_H

#include "base/base.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

/* A host's view of a storage's place: StorageSight and StorageSpace. */
struct shown {
	uint64_t marker, size_bytes, free_bytes;
	unsigned used_percent;
	bool remote, empty;
};

static inline int failed(const char *what)
{
	printf("%s: %s\n", what, strerror(errno));
	return 1;
}

/* storage_marker.c: reads the folder's marker, and writes one if there is none. */
int folder_show(const char *path, struct shown *ret);
/* Has it no files but the cluster's own? */
bool folder_is_empty(DIR *dir);

/* storage_calls.c: prints "ERRNO VALUE". */
int call_on_file(const char *word, const char *path);
/* 1 if anybody has locked a part of the file, else 0, or -errno. `flags` are for open(). */
int path_locked(const char *path, int flags);

/* storage_have.c: the end of a sentence about the path, malloc'ed; NULL: no obstacle. */
char *path_missing(const char *path);
/* `letters`: file_use.h. qemu.conf is read below `root`. */
char *path_lack(const char *root, const char *letters, const char *path);

/* storage_locks.c: prints nothing unless the place is on NFS. */
void nfs_print_sight(const char *place);
/* Prints the first of the disks that anybody has locked. */
int print_locked(int count, char *const *disks);

/* storage_nfs.c */
int nfs_attach(const char *place, const char *source);
int nfs_detach(const char *place);

#endif
