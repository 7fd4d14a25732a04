/* SPDX-License-Identifier: GPL-2.0-or-later */
/* original_stamp.h - when an original (originals.h) counts as changed. Also for programs without XML. */
#ifndef HV_HYPERVISOR_DEFINITION_ORIGINAL_STAMP_H
#define HV_HYPERVISOR_DEFINITION_ORIGINAL_STAMP_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

#define ORIGINAL_NS_PER_S UINT64_C(1000000000)

static inline uint64_t original_written_ns(const struct stat *st)
{
	return (uint64_t)st->st_mtim.tv_sec * ORIGINAL_NS_PER_S + (uint64_t)st->st_mtim.tv_nsec;
}

/* `st` must be of an open file: NFS asks its server at an open(), while stat() may tell an old time. */
static inline bool original_has_stamp(const struct stat *st, uint64_t bytes, uint64_t written_ns)
{
	return (uint64_t)st->st_size == bytes && original_written_ns(st) == written_ns;
}

#endif
