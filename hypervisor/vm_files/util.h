/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * util.h - names, checksums and lists of files for the parts of vm-files.
 *
 * Every error ends the program: the task's undo step cleans up, as it must after a crash anyway.
 */
#ifndef HV_HYPERVISOR_VM_FILES_UTIL_H
#define HV_HYPERVISOR_VM_FILES_UTIL_H

#include "base/fail.h"
#include "base/text.h"
#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"
#include "storage/folder/files.h"
#include "storage/progress.h"

#include <nettle/nettle-meta.h>
#include <nettle/sha2.h>

#define NVRAM_NAME "nvram.fd"
#define FILES_MAX 64 /* of one VM */

/* Case does not count. */
bool path_has_suffix(const char *path, const char *suffix);
/* Texts are malloc'ed. */
char *path_folder(const char *path);
char *random_hex(size_t digits);
char *random_uuid(void);
char *random_mac(void);
/* In small hexadecimal digits. */
char *hash_finish(const struct nettle_hash *hash, void *context);
char *sum_finish(struct sha256_ctx *sum);
char *sum_of_text(const char *text);

Hv__NewFile *files_add(Hv__VmFiles *files, Hv__NewFile__Kind kind, const char *name,
		       const char *source);
size_t files_count(const Hv__VmFiles *files, Hv__NewFile__Kind kind);

#endif
