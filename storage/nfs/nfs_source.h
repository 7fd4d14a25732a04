/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nfs_source.h - do two spellings of SERVER:/PATH name the same export? */
#ifndef HV_STORAGE_NFS_NFS_SOURCE_H
#define HV_STORAGE_NFS_NFS_SOURCE_H

#include <stdbool.h>

enum nfs_likeness {
	NFS_OTHER,
	NFS_SAME,
	NFS_UNKNOWN, /* the paths agree, and the name server does not answer */
};

/*
 * `mounted` is the source of any mount, and `wanted` that of a storage. With `v3` the mounted path
 * is the server's full one, while NFS 4 leaves the pseudo root out. Servers that are spelled
 * differently are looked up, which may hang.
 */
enum nfs_likeness nfs_source_compare(const char *mounted, bool v3, const char *wanted);

#endif
