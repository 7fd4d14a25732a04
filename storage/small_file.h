/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * small_file.h - a file that is read and written as a whole: a path, or "rbd:POOL/NAME" for an object in
 * a Ceph storage (storage/rbd/rbd_object.h). Errors end the program.
 */
#ifndef HV_STORAGE_SMALL_FILE_H
#define HV_STORAGE_SMALL_FILE_H

#include "base/base.h"

#include <protobuf-c/protobuf-c.h>

/* `data` is malloc'ed and zero-terminated; NULL: the file is missing. `ret_version` may be NULL. */
ProtobufCBinaryData small_file_read(const char *name, uint64_t *ret_version);
/* In a storage without folders a small file is named after a volume. Malloc'ed. */
char *small_file_of(const char *volume, const char *name);
bool small_file_is_of(const char *small_file, const char *volume);
/* False: the place is no storage of the cluster, or an upgrade is not finished. */
bool small_file_is_possible(const char *name);
bool small_file_exists(const char *name);
/* Atomic and durable. False: an object has changed since the read that gave `version`; 0 always writes. */
bool small_file_write(const char *name, const void *data, size_t len, uint64_t version);
/* Durable, but a file is written in place: for a step that is repeated until it succeeds. */
void small_file_overwrite(const char *name, const char *text);
/* Makes a missing file, of which only the existence counts. Durable. */
void small_file_mark(const char *name);
/* Fails with "cannot PURPOSE FOLDER" if a write is known to fail. */
void small_file_check_writable(const char *name, const char *purpose);
/* For two of the same base name. False: they may be one file. */
bool small_files_are_apart(const char *a, const char *b);
/* Waits that long at most for another version. Returns at once where there are no versions. */
void small_file_await_change(const char *name, unsigned seconds);
/* A missing file is no error. */
void small_file_delete(const char *name);

#endif
