/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nfs_mount.h - the NFS mount that a path lies in. */
#ifndef HV_STORAGE_NFS_MOUNT_H
#define HV_STORAGE_NFS_MOUNT_H

/* Texts are malloc'ed. */
struct nfs_mount {
	char *source, *options; /* as the kernel lists them; NULL: there is no such mount */
};

/* `real` has no links. `list` is /proc/self/mounts. */
struct nfs_mount nfs_mount_find(const char *list, const char *real);
/* The value of an option such as "vers", malloc'ed; NULL: the mount lacks it. */
char *nfs_mount_option(const struct nfs_mount *m, const char *key);
void nfs_mount_done(struct nfs_mount *m);

#endif
