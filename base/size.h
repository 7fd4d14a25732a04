/* SPDX-License-Identifier: GPL-2.0-or-later */
/* size.h - sizes of memory and disks as administrators type them. Pure. */
#ifndef HV_BASE_SIZE_H
#define HV_BASE_SIZE_H

#include "base/base.h"

#define HV_MIB (1ULL << 20)
#define HV_GIB (1ULL << 30)

/*
 * Parses "4G", "4GiB", "4gb", "512 M" or "1.5T". The units are B, K, M, G, T and P; each is a power
 * of 1024 in every spelling. A fraction is rounded up to whole KiB. Only "0" needs no unit.
 * False: *ret_why (malloc'ed) has the cause and a hint.
 */
bool hv_parse_size(const char *text, uint64_t *ret_bytes, char **ret_why);

#define HV_SIZE_TEXT_MAX 32
/* Writes "512 MiB" or "1.5 TiB", rounded down to one decimal. Returns `text`. */
const char *hv_size_text(uint64_t bytes, char text[HV_SIZE_TEXT_MAX]);
#define HV_SIZE_TEXT(bytes) hv_size_text(bytes, (char[HV_SIZE_TEXT_MAX]){0})

#endif
