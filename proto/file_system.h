/* SPDX-License-Identifier: GPL-2.0-or-later */
/* file_system.h - file systems by their number in statfs(2): which can be shared between hosts. */
#ifndef HV_PROTO_FILE_SYSTEM_H
#define HV_PROTO_FILE_SYSTEM_H

#include "base/base.h"

#include <linux/magic.h>

struct file_system {
	uint32_t magic;
	bool local;
	const char *name;
};

/* NULL: it is not known. */
static inline const struct file_system *file_system_find(uint32_t magic)
{
	static const struct file_system all[] = {
	    {EXT4_SUPER_MAGIC, true, "ext4"},	{XFS_SUPER_MAGIC, true, "xfs"},
	    {BTRFS_SUPER_MAGIC, true, "btrfs"}, {0x2fc12fc1, true, "zfs"},
	    {TMPFS_MAGIC, true, "tmpfs"},	{OVERLAYFS_SUPER_MAGIC, true, "overlay"},
	    {NFS_SUPER_MAGIC, false, "nfs"},	{CEPH_SUPER_MAGIC, false, "ceph"},
	    {FUSE_SUPER_MAGIC, false, "fuse"},	{OCFS2_SUPER_MAGIC, false, "ocfs2"},
	    {0x01161970, false, "gfs2"},	{SMB2_SUPER_MAGIC, false, "smb"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(all); i++)
		if (all[i].magic == magic)
			return &all[i];
	return NULL;
}

#endif
