/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/qemu_img.h"

#include "storage/guest_path.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define CHECK_LEAKS 3 /* an exit status */
#define QEMU_IMG(...) program_start((const char *const[]){"qemu-img", __VA_ARGS__, NULL}, NULL, 0)

struct program *qemu_img_create(const char *path, uint64_t bytes)
{
	_cleanup_free_ char *size = hv_xasprintf("%" PRIu64, bytes);

	return QEMU_IMG("create", "-q", "-f", "qcow2", path, size);
}

struct program *qemu_img_create_overlay(const char *path, const char *base, const char *base_format,
					bool subclusters)
{
	_cleanup_free_ char *options =
	    subclusters ? hv_xasprintf("extended_l2=on,cluster_size=%d", SUBCLUSTERED_BYTES)
			: hv_xstrdup("extended_l2=off");

	return QEMU_IMG("create", "-q", "-f", "qcow2", "-o", options, "-b", base, "-F", base_format,
			path);
}

struct program *qemu_img_convert(const struct conversion *c)
{
	_cleanup_free_ char *rate = hv_xasprintf("-r%" PRIu64, c->bytes_per_s);
	_cleanup_free_ char *limit = hv_xasprintf("--fsize=%" PRIu64, c->file_max);
	const char *argv[20] = {
	    "prlimit", limit,	 "qemu-img", "convert",	     "-p", "-n",	"--target-is-zero",
	    "-t",      c->cache, "-f",	     c->from_format, "-O", c->to_format};
	size_t n = 0;

	while (argv[n])
		n++;
	if (c->parallel)
		argv[n++] = "-W";
	if (c->bytes_per_s)
		argv[n++] = rate;
	argv[n++] = c->from;
	argv[n] = c->to;
	return program_start(c->file_max ? argv : argv + 2, NULL, 0);
}

struct program *qemu_img_compare(const char *a, const char *a_format, const char *b,
				 const char *b_format)
{
	return QEMU_IMG("compare", "-p", "-f", a_format, "-F", b_format, a, b);
}

struct program *qemu_img_check(const char *image)
{
	return QEMU_IMG("check", "-q", "-U", "-f", "qcow2", image);
}

struct program *qemu_img_check_json(const char *image)
{
	return QEMU_IMG("check", "--output=json", "-U", "-f", "qcow2", image);
}

uint64_t qemu_img_checked_end(const struct program *check)
{
	json_auto_t *found = json_loads(program_output(check), 0, NULL);

	if ((program_status(check) != 0 && program_status(check) != CHECK_LEAKS) ||
	    json_integer_value(json_object_get(found, "corruptions")) ||
	    json_integer_value(json_object_get(found, "check-errors")))
		return 0;
	return (uint64_t)json_integer_value(json_object_get(found, "image-end-offset"));
}

struct program *qemu_img_map(const char *image, size_t output_max)
{
	return program_start_wordy(
	    (const char *const[]){"qemu-img", "map", "-U", "--output=json", image, NULL},
	    output_max);
}

struct program *qemu_img_describe(const char *path, const char *format)
{
	return QEMU_IMG("info", "-U", "--output=json", "-f", format, path);
}

struct program *qemu_img_add_bitmap(const char *path, const char *bitmap, uint32_t granularity)
{
	_cleanup_free_ char *bytes = hv_xasprintf("%" PRIu32, granularity);

	return QEMU_IMG("bitmap", "--add", "-g", bytes, "-f", "qcow2", path, bitmap);
}

struct program *qemu_img_merge_bitmap(const char *path, const char *bitmap, const char *from)
{
	return QEMU_IMG("bitmap", "--merge", bitmap, "-b", from, "-F", "qcow2", "-f", "qcow2", path,
			bitmap);
}

struct program *qemu_img_remove_bitmap(const char *path, const char *bitmap)
{
	return QEMU_IMG("bitmap", "--remove", "-f", "qcow2", path, bitmap);
}

struct program *qemu_img_try_driver(const char *driver)
{
	_cleanup_free_ char *options = hv_xasprintf("driver=%s", driver);

	return QEMU_IMG("info", "--image-opts", options);
}

struct program *qemu_img_set_size(const char *image, uint64_t bytes)
{
	_cleanup_free_ char *size = hv_xasprintf("%" PRIu64, bytes);

	return QEMU_IMG("resize", "-q", "--shrink", image, size);
}

struct program *qemu_img_fill(const char *overlay, const char *cache)
{
	return QEMU_IMG("rebase", "-p", "-t", cache, "-f", "qcow2", "-b", "", overlay);
}

struct program *qemu_img_measure(const char *path, const char *format)
{
	return QEMU_IMG("measure", "-U", "--output=json", "-f", format, "-O", "qcow2", path);
}

struct program *qemu_img_resize(const char *path, const char *format, uint64_t bytes)
{
	_cleanup_free_ char *size = hv_xasprintf("%" PRIu64, bytes);

	return QEMU_IMG("resize", "-q", "-f", format, path, size);
}

struct program *qemu_img_commit(const char *overlay)
{
	return QEMU_IMG("commit", "-p", "-d", "-t", "writeback", "-f", "qcow2", overlay);
}

struct program *qemu_img_commit_into(const char *overlay, const char *base)
{
	return QEMU_IMG("commit", "-p", "-d", "-t", "writeback", "-f", "qcow2", "-b", base,
			overlay);
}

struct program *qemu_img_rebase(const char *overlay, const char *base, const char *base_format,
				bool header_only)
{
	const char *mode = header_only ? "-u" : "-p";

	if (!base)
		return QEMU_IMG("rebase", mode, "-f", "qcow2", "-b", "", overlay);
	return QEMU_IMG("rebase", mode, "-f", "qcow2", "-b", base, "-F", base_format, overlay);
}

static const char *text_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

enum hv_rc qemu_img_info(const char *path, const char *format, struct disk_image *ret,
			 char **ret_why)
{
	_cleanup_program_ struct program *p = qemu_img_describe(path, format);
	json_auto_t *info = NULL;
	const char *backing;

	if (!program_wait(p, QEMU_IMG_QUICK_MS)) {
		*ret_why = hv_xasprintf("reading %s takes too long: check the storage", path);
		return HV_TIMEOUT;
	}
	info = program_error(p) ? NULL : json_loads(program_output(p), 0, NULL);
	if (!info) {
		*ret_why = hv_xstrdup(program_error(p) ? program_error(p)
						       : "qemu-img info printed no JSON");
		return HV_IO;
	}
	*ret = (struct disk_image){
	    .virtual_bytes = (uint64_t)json_integer_value(json_object_get(info, "virtual-size")),
	    .allocated_bytes = (uint64_t)json_integer_value(json_object_get(info, "actual-size")),
	    .has_snapshots = json_array_size(json_object_get(info, "snapshots")) > 0,
	};
	backing = text_of(info, "full-backing-filename");
	snprintf(ret->backing, sizeof(ret->backing), "%s",
		 *backing ? backing : text_of(info, "backing-filename"));
	guest_paths_to_files(ret->backing);
	snprintf(ret->backing_format, sizeof(ret->backing_format), "%s",
		 text_of(info, "backing-filename-format"));
	snprintf(ret->format, sizeof(ret->format), "%s", text_of(info, "format"));
	return HV_OK;
}

bool qemu_img_is_overlay_of(const char *path, const char *base)
{
	_cleanup_free_ char *why = NULL;
	struct disk_image image;

	return qemu_img_info(path, "qcow2", &image, &why) == HV_OK &&
	       strcmp(image.backing, base) == 0;
}
