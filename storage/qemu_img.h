/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_img.h - runs qemu-img. The caller finishes each program with program_run() or program_poll().
 *
 * Paths must be absolute: qemu-img takes others for options or protocols ("nbd:..."). Formats are
 * always given, because a guest can write any header into a raw disk. New files are qcow2, readable
 * by their owner only, and replace a file of the same name. Data is on disk when a program succeeds.
 * A convert to another format than qcow2 hides a failed last flush, and must flush each write.
 */
#ifndef HV_STORAGE_QEMU_IMG_H
#define HV_STORAGE_QEMU_IMG_H

#include "storage/program.h"

#include <limits.h>

#define QEMU_IMG_QUICK_MS 30000 /* enough for all but convert, commit and a safe rebase */

struct program *qemu_img_create(const char *path, uint64_t bytes);
/*
 * The base may be in use by a running VM. With subclusters a first write of 4 KiB copies nothing from
 * the base. But QEMU 7.2 aborts when it copies on read into a partly written cluster, so an overlay that
 * is filled by a block pull must not have them (doc/internals/performance.md).
 */
#define SUBCLUSTERED_BYTES (128 << 10) /* of a cluster, which has 32 subclusters */
struct program *qemu_img_create_overlay(const char *path, const char *base, const char *base_format,
					bool subclusters);
/* Copies a disk with its whole backing chain into one file. */
struct program *qemu_img_convert(const char *from, const char *from_format, const char *to);
/* The same with a limit; 0: none. */
struct program *qemu_img_convert_at(const char *from, const char *from_format, const char *to,
				    uint64_t bytes_per_s);
/* Prints JSON with the bytes that such a copy takes, as "required". A VM may use the disk. */
struct program *qemu_img_measure(const char *path, const char *format);
/* Refuses to shrink. */
struct program *qemu_img_resize(const char *path, const char *format, uint64_t bytes);
/* Merges an overlay into its base. The overlay keeps its data, so the call can be repeated. */
struct program *qemu_img_commit(const char *overlay);
/*
 * Gives an overlay another base (NULL: none), and copies the differences between the two bases into
 * the overlay. With `header_only` nothing is copied: both bases must have the same content.
 */
struct program *qemu_img_rebase(const char *overlay, const char *base, const char *base_format,
				bool header_only);

struct disk_image {
	char format[16];
	uint64_t virtual_bytes, allocated_bytes;
	char backing[PATH_MAX], backing_format[16]; /* "": none */
	bool has_snapshots;			    /* internal ones */
};
/*
 * Reads an image's header, also while a VM uses the image. Blocks for up to QEMU_IMG_QUICK_MS.
 * Returns HV_OK, or HV_IO or HV_TIMEOUT with *ret_why (malloc'ed).
 */
enum hv_rc qemu_img_info(const char *path, const char *format, struct disk_image *ret,
			 char **ret_why);
/* Blocks likewise. False also for a file that cannot be read. */
bool qemu_img_is_overlay_of(const char *path, const char *base);

#endif
