/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export.h - mounts an NFS export, for helper programs. */
#ifndef HV_STORAGE_NFS_EXPORT_H
#define HV_STORAGE_NFS_EXPORT_H

#include "base/base.h"

/* Returns why it has failed, malloc'ed; or NULL. `to_look`: read-only, and unknown to other programs. */
char *nfs_export_mount(const char *source, const char *folder, bool to_look);

#endif
