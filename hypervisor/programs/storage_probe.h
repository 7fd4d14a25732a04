/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage_probe.h - the parts of storage-probe. A part that fails prints why, and returns 1. */
#ifndef HV_HYPERVISOR_PROGRAMS_STORAGE_PROBE_H
#define HV_HYPERVISOR_PROGRAMS_STORAGE_PROBE_H

#include "hypervisor/programs/file_rights.h"
#include "storage/probe.h"

#include <stdint.h>

/* storage_calls.c: prints "ERRNO VALUE". */
int call_on_file(const char *word, const char *path);
/* 1 if anybody has locked a part of the file, else 0, or -errno. `flags` are for open(). */
int path_locked(const char *path, int flags);

/* storage_have.c: the end of a sentence about the path, malloc'ed; NULL: no obstacle. */
char *path_missing(const char *path);
/* QEMU's user, who is looked up once for many paths, since that may ask a directory. */
struct path_user {
	const char *root;  /* qemu.conf is read below it */
	const char *label; /* of `user`, borrowed from the letters; NULL: nobody was looked up */
	struct qemu_user user;
	bool is_user;  /* this process acts as `user` */
	char **passed; /* the owners, modes and mounts of images that were sound */
	size_t n_passed;
};
void path_user_done(struct path_user *known);
/*
 * `letters`: file_use.h. *ret_codes: proto/code_list.h, and only
 * CODE_CHANGED for a changed original that is otherwise sound. *seen is the number of USE_SEEN, and is renewed.
 */
char *path_lack(struct path_user *known, const char *letters, const char *path, uint64_t *seen,
		uint32_t *ret_codes);

/* storage_locks.c: prints nothing unless the place is on NFS. */
void nfs_print_sight(const char *place);
/* Prints the first of the disks that anybody has locked. */
int print_locked(int count, char *const *disks);

#endif
