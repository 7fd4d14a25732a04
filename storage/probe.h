/* SPDX-License-Identifier: GPL-2.0-or-later */
/* probe.h - the kinds' parts of the program storage-probe. A part that fails prints why, and returns 1. */
#ifndef HV_STORAGE_PROBE_H
#define HV_STORAGE_PROBE_H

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

/* folder/marker.c: reads the folder's marker, and writes one if there is none. */
int folder_show(const char *path, struct shown *ret);
/* Has it no files but the cluster's own? */
bool folder_is_empty(DIR *dir);

/* nfs/attach.c */
int nfs_attach(const char *place, const char *source);
int nfs_detach(const char *place);

#endif
