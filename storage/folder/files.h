/* SPDX-License-Identifier: GPL-2.0-or-later */
/* files.h - files in a helper program. An error ends the program (base/fail.h). */
#ifndef HV_STORAGE_FOLDER_FILES_H
#define HV_STORAGE_FOLDER_FILES_H

#include "base/fail.h"
#include "storage/deletion.h"

#include <protobuf-c/protobuf-c.h>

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
void folder_clear(const char *folder, enum deletion reason);
void file_copy(const char *from, const char *to);
/* A missing file is no error. */
void file_delete(const char *path, enum deletion reason);
/* The same below the verbs of volume.h and small_file.h. */
void file_unlink(const char *path);
void path_sync(const char *path);
/* A small file as a whole. `data` is malloc'ed and zero-terminated; NULL: the file is missing. */
ProtobufCBinaryData file_get(const char *path);
/* Appends the file to `fd`, whose name is `to`. */
void file_read_into(const char *from, int fd, const char *to);

#endif
