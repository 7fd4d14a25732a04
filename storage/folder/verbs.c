/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Volumes that have a path: files, and block devices, which are only read. */
#include "storage/verbs.h"

#include "base/file.h"
#include "base/text.h"
#include "storage/copy.h"
#include "storage/folder/files.h"
#include "storage/progress.h"
#include "storage/qemu_img.h"

#include <jansson.h>

static struct space space(const char *place)
{
	struct space s;

	if (!path_space(place, &s))
		fail_errno("find", place);
	return s;
}

static struct space space_at(const char *path)
{
	_cleanup_free_ char *folder = path_parent(path);

	return space(folder);
}

/* qemu-img info opens no base, and so refuses a chain whose layers are named. */
static char *top_of(const char *name)
{
	const char *text = text_after(name, "json:");
	json_auto_t *chain = text ? json_loads(text, 0, NULL) : NULL;
	_cleanup_free_ char *top = NULL;

	if (json_object_del(chain, "backing") != 0)
		return hv_xstrdup(name);
	top = json_dumps(chain, JSON_COMPACT);
	return hv_xasprintf("json:%s", top);
}

static uint64_t bytes_of(struct volume v)
{
	_cleanup_free_ char *top = top_of(v.name), *why = NULL;
	struct disk_image image;

	if (qemu_img_info(top, v.format, &image, &why) != HV_OK)
		fail(HV_IO, "%s", why);
	return image.virtual_bytes;
}

/* qemu-img counts the tables of a full disk into both of its figures. */
static struct volume_data data_of(struct volume v)
{
	_cleanup_program_ struct program *p = qemu_img_measure(v.name, v.format);
	json_auto_t *sizes = NULL;
	json_int_t bytes;

	await_program(p);
	if (program_error(p))
		fail(HV_IO, "cannot read %s: %s", v.name, program_error(p));
	sizes = json_loads(program_output(p), 0, NULL);
	bytes = json_integer_value(json_object_get(sizes, "required")) -
		json_integer_value(json_object_get(sizes, "fully-allocated")) +
		(json_int_t)bytes_of(v);
	return (struct volume_data){bytes > 0 ? (uint64_t)bytes : 0,
				    strcmp(v.format, "qcow2") != 0};
}

static void check_exists(const char *path)
{
	close(file_open(path));
}

/*
 * QEMU's tools may hide a failed flush. The kernel reports it once to each descriptor that was open
 * at that time, and to no later one.
 */
static void open_file(struct open_volume *o, bool writes)
{
	o->address = hv_xstrdup(o->volume.name);
	o->cache = "writeback";
	if (writes)
		o->fd = file_open(o->volume.name);
}

static json_t *node(struct volume v)
{
	struct stat st;
	bool device = stat(v.name, &st) == 0 && S_ISBLK(st.st_mode);

	return json_pack("{ss s{ss ss}}", "driver", v.format, "file", "driver",
			 device ? "host_device" : "file", "filename", v.name);
}

static void keep_room(struct open_volume *o)
{
	room_take(o->volume.name, 0, &(uint64_t){0});
}

static void close_file(struct open_volume *o)
{
	_cleanup_close_ int fd = o->fd;

	if (fd < 0)
		return;
	if (fsync(fd) != 0 || !sync_folder_of(o->volume.name))
		fail(HV_IO,
		     "cannot make %s: the storage has not kept the data, and may be full: %s",
		     o->volume.name, strerror(errno));
	uncache_path(o->volume.name); /* the next reader sees what the storage has */
}

static void create(struct volume v, uint64_t bytes)
{
	int fd;

	if (strcmp(v.format, "qcow2") == 0) {
		finish_program(qemu_img_create(v.name, bytes), v.name);
		path_sync(v.name);
		return;
	}
	hv_assert(strcmp(v.format, "raw") == 0);
	file_unlink(v.name);
	fd = file_create(v.name);
	if (ftruncate(fd, (off_t)bytes) != 0)
		fail_errno("write", v.name);
	file_finish(fd, v.name);
}

static void make_overlay(struct volume base, const char *path, uint64_t bytes, bool subclusters)
{
	finish_program(qemu_img_create_overlay(path, base.name, base.format, subclusters), path);
	if (bytes)
		finish_program(qemu_img_resize(path, "qcow2", bytes), path);
	path_sync(path);
}

/* A QEMU outside the cluster shows only by its lock. */
static void check_unused(const char *path)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	struct stat st;
	int fd;

	if (lstat(path, &st) != 0 && errno == ENOENT)
		return;
	fd = file_open(path);
	if (lstat(path, &st) != 0 || !S_ISREG(st.st_mode))
		fail(HV_IO, "%s is not a regular file", path);
	if (fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK)
		fail(HV_REFUSED, "%s is still in use", path);
	close(fd);
}

static void remove_file(const char *path)
{
	check_unused(path);
	file_unlink(path);
}

/* A file has no versions. */
static ProtobufCBinaryData get(const char *path, uint64_t *ret_version)
{
	if (ret_version)
		*ret_version = 0;
	return file_get(path);
}

static bool put(const char *path, ProtobufCBinaryData data, uint64_t version)
{
	file_put(path, data.data, data.len, NULL);
	return true;
}

static char *folder_of(const char *path)
{
	if (*path != '/')
		fail(HV_BAD_INPUT, "'%s' is not an absolute path", path);
	return path_parent(path);
}

static void finish_with_folder(int fd, const char *path)
{
	_cleanup_free_ char *folder = folder_of(path);

	file_finish(fd, path);
	path_sync(folder);
}

static void overwrite(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd < 0)
		fail_errno("write", path);
	file_write(fd, path, text, strlen(text));
	if (ftruncate(fd, (off_t)strlen(text)) != 0)
		fail_errno("write", path);
	finish_with_folder(fd, path);
}

static void mark(const char *path)
{
	finish_with_folder(file_create(path), path);
}

/* Two paths or mounts may lead to one folder. Files may be replaced between two looks, folders not. */
static bool are_apart(const char *one, const char *other)
{
	_cleanup_free_ char *from = folder_of(one), *to = folder_of(other);
	struct stat a, b;

	return stat(from, &a) == 0 && stat(to, &b) == 0 && a.st_ino != b.st_ino;
}

static void check_writable(const char *path, const char *purpose)
{
	_cleanup_free_ char *folder = folder_of(path);

	if (access(folder, W_OK) != 0)
		fail_errno(purpose, folder);
}

const struct storage_verbs folder_verbs = {
    .disk_format = "qcow2",
    .space = space,
    .space_at = space_at,
    .bytes = bytes_of,
    .data = data_of,
    .check_exists = check_exists,
    .load = file_get,
    .read = file_read_into,
    .node = node,
    .open = open_file,
    .keep_room = keep_room,
    .close = close_file,
    .create = create,
    .clone = make_overlay,
    .remove = remove_file,
    .discard = file_unlink,
    .get = get,
    .has = file_exists,
    .put = put,
    .drop = file_unlink,
    .overwrite = overwrite,
    .mark = mark,
    .are_apart = are_apart,
    .trash = &folder_trash,
    .resume = &folder_resume,
    .sync = path_sync,
    .check_writable = check_writable,
    .check_unused = check_unused,
};
