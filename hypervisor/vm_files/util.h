/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * util.h - errors, progress and files for the parts of vm-files.
 *
 * Every error ends the program: the task's undo step cleans up, as it must after a crash anyway.
 */
#ifndef HV_HYPERVISOR_VM_FILES_UTIL_H
#define HV_HYPERVISOR_VM_FILES_UTIL_H

#include "base/fail.h"
#include "base/text.h"
#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"
#include "storage/program.h"

#include <nettle/nettle-meta.h>
#include <nettle/sha2.h>

#define NVRAM_NAME "nvram.fd"
#define FILES_MAX 64 /* of one VM */

/* The work has `count` parts of equal weight, and part `index` begins. */
void progress_part(size_t index, size_t count);
/* Splits the present part in two, of which the first begins. */
void progress_halve(void);
void progress_next_half(void);
/* The present part has `count` pieces, and piece `index` begins. */
void progress_piece(size_t index, size_t count);
void progress(uint64_t done, uint64_t total);
/* The same with a child's progress. */
void progress_pass_on(struct program *p);
/* For a program whose output is a stream of frames. */
void progress_mute(void);
/* From now on progress() fails before the file system of `folder` (borrowed) fills up. */
void progress_keep_room(const char *folder);
/* Waits for qemu-img, and passes its progress on. */
void await_program(struct program *p);
/* Waits for qemu-img, which must succeed in writing `path`. Frees `p`. */
void finish_program(struct program *p, const char *path);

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

/* Only a regular file or a block device: a pipe would block for ever. */
int file_open(const char *path);
bool file_exists(const char *path);
int file_create(const char *path);
void file_write(int fd, const char *path, const void *data, size_t len);
/* Syncs and closes. */
void file_finish(int fd, const char *path);
/* Atomic and durable. The file gets the owner of `like`, if that is not NULL. */
struct stat;
void file_put(const char *path, const void *data, size_t len, const struct stat *like);
/* Deletes all files in it, hidden ones too. */
void folder_clear(const char *folder);
void file_copy(const char *from, const char *to);
/* A missing file is no error. */
void file_delete(const char *path);
void path_sync(const char *path);

Hv__NewFile *files_add(Hv__VmFiles *files, Hv__NewFile__Kind kind, const char *name,
		       const char *source);
size_t files_count(const Hv__VmFiles *files, Hv__NewFile__Kind kind);

#endif
