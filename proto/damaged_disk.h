/* SPDX-License-Identifier: GPL-2.0-or-later */
/* damaged_disk.h - the consistency of a point that `vm backup --full` has made of a damaged disk. PURE. */
#ifndef HV_PROTO_DAMAGED_DISK_H
#define HV_PROTO_DAMAGED_DISK_H

#include <stdbool.h>
#include <string.h>

#define DISK_DAMAGED "disk-damaged"

static inline bool is_of_damaged_disk(const char *consistency)
{
	return strcmp(consistency, DISK_DAMAGED) == 0;
}

#endif
