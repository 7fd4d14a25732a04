/* SPDX-License-Identifier: GPL-2.0-or-later */
/* removed_disk.h - tells a disk that a change deletes from its other old files, such as an NVRAM. PURE. */
#ifndef HV_PROTO_REMOVED_DISK_H
#define HV_PROTO_REMOVED_DISK_H

#include "base/text.h"
#include "proto/change.pb-c.h"

/* Its file or image; NULL: none. */
static inline const char *change_removed_disk(const Hv__VmChange *change)
{
	return text_starts(change->verb, "disk ") && *change->old_file ? change->old_file : NULL;
}

#endif
