/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_img.h - runs qemu-img. The caller finishes each program with program_run() or program_poll().
 *
 * Paths must be absolute: qemu-img takes others for options or protocols ("nbd:..."). Formats are
 * always given, because a guest can write any header into a raw disk. New files are qcow2, readable
 * by their owner only, and replace a file of the same name. Data is on disk when a program succeeds.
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
struct conversion {
	const char *from, *from_format;
	const char *to, *to_format; /* exists, and reads as zeros */
	const char *cache;	    /* of `to`; qemu-img's default never flushes */
	bool parallel;
	uint64_t bytes_per_s; /* 0: no limit */
	uint64_t file_max;    /* a longer file fails with EFBIG; 0: no limit */
};
/* Copies a disk with its whole backing chain. Only for storage/copy.h, which makes that durable. */
struct program *qemu_img_convert(const struct conversion *c);
/* Prints JSON with the bytes that such a copy takes, as "required". A VM may use the disk. */
struct program *qemu_img_measure(const char *path, const char *format);
/* Refuses to shrink. */
struct program *qemu_img_resize(const char *path, const char *format, uint64_t bytes);
/* Merges an overlay into its base. The overlay keeps its data, so the call can be repeated. */
struct program *qemu_img_commit(const char *overlay);
/* Commits the overlay and all other layers above `base` into that base. */
struct program *qemu_img_commit_into(const char *overlay, const char *base);
/*
 * Gives an overlay another base (NULL: none), and copies the differences between the two bases into
 * the overlay. With `header_only` nothing is copied: both bases must have the same content.
 */
struct program *qemu_img_rebase(const char *overlay, const char *base, const char *base_format,
				bool header_only);

#define QEMU_IMG_DIFFERENT 1
/* Exits with QEMU_IMG_DIFFERENT if a guest would see a difference. */
struct program *qemu_img_compare(const char *a, const char *a_format, const char *b,
				 const char *b_format);
/* Checks the tables of a qcow2 image; see qemu-img(1) for the exit status. */
struct program *qemu_img_check(const char *image);
struct program *qemu_img_check_json(const char *image);
/* After that has ended: where the image ends. 0: it is damaged, or was not read. Leaked clusters count as used. */
uint64_t qemu_img_checked_end(const struct program *check);
/* Prints the extents of a "json:" image as JSON. */
struct program *qemu_img_map(const char *image, size_t output_max);
/* Prints the header as JSON. */
struct program *qemu_img_describe(const char *path, const char *format);
struct program *qemu_img_add_bitmap(const char *path, const char *bitmap, uint32_t granularity);
/* Adds the bits of the bitmap with the same name in the image `from`. */
struct program *qemu_img_merge_bitmap(const char *path, const char *bitmap, const char *from);
struct program *qemu_img_remove_bitmap(const char *path, const char *bitmap);
/* Always fails; with "Unknown driver" if QEMU lacks it. */
struct program *qemu_img_try_driver(const char *driver);
/* Grows or shrinks a "json:" image. */
struct program *qemu_img_set_size(const char *image, uint64_t bytes);
/* Copies the base's data into the overlay, and drops the base before the last flush. */
struct program *qemu_img_fill(const char *overlay, const char *cache);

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
