/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_map.h - the ranges of a disk for which an image file has space, from `qemu-img map`. */
#ifndef HV_HYPERVISOR_VM_FILES_DISK_MAP_H
#define HV_HYPERVISOR_VM_FILES_DISK_MAP_H

#include "base/base.h"

/* The ranges are ascending, apart and not empty. The owner frees `at`. */
struct map {
	struct range {
		uint64_t from, to;
	} *at;
	size_t count, cap;
};

/*
 * Reads the output of "qemu-img map --output=json" into a zeroed *ret. `is_base`: the file is to be
 * written to. `zeros_too`: ranges that the file marks as zero count. False: the text is no map.
 */
bool map_read(const char *text, bool is_base, bool zeros_too, struct map *ret, uint64_t *ret_size);
uint64_t map_bytes(const struct map *m);
/* The number of qcow2 tables that describe the ranges. */
uint64_t map_tables(const struct map *m);
/* A new map, of the whole blocks of `bytes` that the ranges touch. */
struct map map_in_blocks(const struct map *m, uint64_t bytes);
/* Adds the ranges of `other`. */
void map_join(struct map *m, const struct map *other);

#endif
