/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pack.h - reads and writes archives and ISO images with libarchive. Errors end the program. */
#ifndef HV_HYPERVISOR_VM_FILES_PACK_H
#define HV_HYPERVISOR_VM_FILES_PACK_H

#include "base/base.h"

#include <archive.h>
#include <archive_entry.h>

struct pack {
	struct archive *archive;
	struct archive_entry *entry; /* being read; NULL at the end */
	const char *path;
	int fd;
	struct gzFile_s *gzip; /* reads instead of `archive`, if set */
	bool peeked;	       /* pack_next() has not returned `entry` yet */
};

/* `format` is libarchive's name, `options` may be NULL. */
struct pack pack_create(const char *path, const char *format, const char *options);
void pack_begin_member(struct pack *p, const char *name, uint64_t size);
void pack_write(struct pack *p, const void *data, size_t len);
void pack_write_text(struct pack *p, const char *name, const char *text);
void pack_finish(struct pack *p);

/* `format` is an ARCHIVE_FORMAT_*. False: the file has another format; close it anyway. */
bool pack_open(struct pack *p, const char *path, int format);
/* The same for a tar archive, which may be compressed, or a zip archive. */
bool pack_open_archive(struct pack *p, const char *path);
/* Opens any file as one member. With `decompress` that is the content of a compressed file. */
void pack_open_file(struct pack *p, const char *path, bool decompress);
/* From now on, skipping members of compressed archives fails once so much time has passed. */
void pack_limit_search(uint32_t ms);
/* The next member's name; NULL at the end. */
const char *pack_next(struct pack *p);
/* The same without folders, in the archive and in the name, and without the files that macOS adds. */
const char *pack_next_file(struct pack *p);
/* Goes to the next plain member that pack_next_file() calls so. False: there is none. */
bool pack_skip_to(struct pack *p, const char *name);
/* False for a link, a device or a sparse member. */
bool pack_is_plain(const struct pack *p);
/* True: skipping a member takes as long as reading it. */
bool pack_is_compressed(const struct pack *p);
/* The offset of the unread member's bytes in the file; 0 if they must be unpacked. */
uint64_t pack_position(const struct pack *p);
/* Returns 0 at the member's end. */
size_t pack_read(struct pack *p, void *data, size_t len);
/* A member of at most HV_XML_MAX bytes, malloc'ed. */
char *pack_read_text(struct pack *p);
/* The member, malloc'ed and terminated. *ret_len is max + 1 if it is longer than `max`. */
char *pack_read_all(struct pack *p, size_t max, size_t *ret_len);
/* Copies the member to a new file, and returns its checksum. `to` or `hash` may be NULL. */
struct nettle_hash;
char *pack_extract(struct pack *p, const char *to, const struct nettle_hash *hash);
/* The same to the position of `fd`, which is the open file `to`. */
char *pack_append(struct pack *p, int fd, const char *to, const struct nettle_hash *hash);
void pack_close(struct pack *p);

#endif
