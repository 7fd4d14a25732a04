/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * file_rights.h - will QEMU be allowed to open a path on this host?
 *
 * The kernel is asked as QEMU's user, so ACLs and an NFS server's view count. A file that is closed to
 * that user is no obstacle if libvirt will hand it over at the start (dynamic ownership). Nothing is
 * changed, or opened. The process changes its user for a moment: only for programs with one thread.
 */
#ifndef HV_HYPERVISOR_PROGRAMS_FILE_RIGHTS_H
#define HV_HYPERVISOR_PROGRAMS_FILE_RIGHTS_H

#include "base/base.h"

#include <sys/types.h>

struct qemu_user {
	char name[64];
	uid_t uid; /* 0 also if it is not known */
	gid_t groups[64];
	int n_groups;
	bool gets_files; /* libvirt makes it the owner of a VM's files */
};

/* By qemu.conf below `root`. `label`: "USER:GROUP" of the definition, or NULL. */
void qemu_user_read(const char *root, const char *label, struct qemu_user *ret);
/* Until qemu_user_leave(). False, and nothing has changed: this process is not root's. */
bool qemu_user_become(const struct qemu_user *user);
void qemu_user_leave(void);

/* 0, or the errno of access(2) for the effective user. */
int path_access_error(const char *path, int mode);
/* The end of a sentence about the path, malloc'ed; NULL: no obstacle. `user` NULL: root opens it. */
char *file_rights_lack(const struct qemu_user *user, const char *path, bool writes);

#endif
