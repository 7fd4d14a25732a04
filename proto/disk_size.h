/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_size.h - the new size of a disk, which `disk resize` and its dry run judge alike. */
#ifndef HV_PROTO_DISK_SIZE_H
#define HV_PROTO_DISK_SIZE_H

#include <stdint.h>

/* A format for the disk and its present size. */
#define DISK_SHRINKS "%s has %s, and shrinking would destroy data: give a larger size, or +SIZE"

static inline uint64_t disk_size_rounded(uint64_t bytes)
{
	return (bytes + 4095) / 4096 * 4096;
}

#endif
