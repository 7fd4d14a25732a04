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

enum nfs_fault {
	NFS_LOCAL_LOCKS = 1 << 0,
	NFS_BELOW_4 = 1 << 1,
	NFS_SOFT = 1 << 2,
	NFS_LOOKUP_CACHE = 1 << 3,
};
/* The faults of a mount with these options. One that is only read, as of ISO images, has none. */
unsigned nfs_options_faults(const char *options);
/* Completes "is mounted", for the first of the faults. */
const char *nfs_fault_words(unsigned faults);

#endif
