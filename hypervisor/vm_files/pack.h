/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pack.h - reads and writes tar archives and ISO images with libarchive. Errors end the program. */
#ifndef HV_HYPERVISOR_VM_FILES_PACK_H
#define HV_HYPERVISOR_VM_FILES_PACK_H

#include "proto/base.h"

#include <archive.h>
#include <archive_entry.h>

struct pack {
	struct archive *archive;
	struct archive_entry *entry; /* being read */
	const char *path;
	int fd;
};

/* `format` is libarchive's name, `options` may be NULL. */
struct pack pack_create(const char *path, const char *format, const char *options);
void pack_begin_member(struct pack *p, const char *name, uint64_t size);
void pack_write(struct pack *p, const void *data, size_t len);
void pack_write_text(struct pack *p, const char *name, const char *text);
void pack_finish(struct pack *p);

/* `format` is an ARCHIVE_FORMAT_*. False: the file has another format; close it anyway. */
bool pack_open(struct pack *p, const char *path, int format);
/* The next member's name; NULL at the end. */
const char *pack_next(struct pack *p);
/* Returns 0 at the member's end. */
size_t pack_read(struct pack *p, void *data, size_t len);
/* A member of at most HV_XML_MAX bytes, malloc'ed. */
char *pack_read_text(struct pack *p);
void pack_close(struct pack *p);

#endif
