/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * copy.h - the one copy of a disk at rest, and its parts for writers that produce the bytes themselves.
 *
 * For helper programs: an error ends the program, a lack of room (storage/room.h) with HV_IO.
 * The task's undo step removes what was begun.
 */
#ifndef HV_STORAGE_COPY_H
#define HV_STORAGE_COPY_H

#include "storage/volume.h"

struct copy_options {
	uint64_t bytes;	      /* of the copy, if that is larger */
	uint64_t first_bytes; /* only so much of a raw source; 0: all */
	uint64_t bytes_per_s; /* 0: no limit */
	bool verify;	      /* the source will be deleted: read the copy back, and compare */
	const char *foreign;  /* the user's name of a source from elsewhere, which may be damaged */
};
/* The `first_bytes` for a copy of this image byte for byte. */
uint64_t volume_image_end(struct volume v);
/*
 * Makes `to` anew from `from` and its bases. Asks for room before and meanwhile, reports progress, and
 * returns when the data is durable.
 */
void volume_copy(struct volume from, struct volume to, struct copy_options o);
/*
 * Copies a part into a volume that has zeros or the same data there, and reads it back. For work that goes
 * on where it stopped. False: the two differ even so.
 */
bool volume_copy_part(struct volume from, struct volume to, uint64_t offset, uint64_t bytes);
/* qemu_img_commit_into() and qemu_img_fill() of qcow2 files. Both watch the room, and end as volume_copy(). */
void volume_merge(const char *overlay, const char *base);
void volume_fill(const char *overlay);
/* As volume_copy(), byte for byte, into a new file. */
void volume_fetch(const char *name, const char *path);
/*
 * The same for a disk's file, with its holes and bitmaps; a reflink takes no room. Calls progress_beat().
 * For work without an undo step: a failure leaves no file, and sets *ret_why (malloc'ed).
 */
enum hv_rc volume_duplicate(const char *from, const char *to, char **ret_why);

/* Before a write to the volume or file `name`, whose storage has `space`. */
void room_need(const char *name, struct space space, uint64_t bytes, enum room_use use);
/* While another process writes to the volume: call it every ROOM_LOOK_MS. */
void room_keep(struct open_volume *o);
#define ROOM_LOOK_MS 100
/* Before each write of this process to a file; cheap. *credit begins as 0. */
void room_take(const char *path, uint64_t bytes, uint64_t *credit);
/* Bytes that may be written after `bytes`, which fit, before the next look at the storage. */
uint64_t room_credit(struct space space, uint64_t bytes);
/* A lack of room below `folder` has this other remedy. Both are borrowed for good. */
void room_advise(const char *folder, const char *remedy);

#endif
