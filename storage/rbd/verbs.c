/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Volumes that are images of Ceph, and small files that are its objects. rbd-volume does the work. */
#include "storage/verbs.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "proto/message.h"
#include "proto/rbd_source.h"
#include "storage/copy.h"
#include "storage/folder/files.h"
#include "storage/memory_name.h"
#include "storage/progress.h"
#include "storage/rbd/pools.h"
#include "storage/rbd/rbd_object.h"
#include "storage/rbd/rbd_watch.h"
#include "storage/rbd/trash.h"
#include "storage/rbd/usage.h"
#include "storage/rbd/ways.h"

#include <sys/mman.h>

#define BASE RBD_SNAPSHOT_OF_BASE "template"
#define LIST_S 4
#define SPACE_IN_PROBE 3 /* numbers before it */

static void check_result(const struct program *p, const Hv__RbdImage *image)
{
	if (program_error(p))
		fail(rbd_program_rc(p) == HV_REFUSED ? HV_REFUSED : HV_IO, "%s%s%s: %s",
		     image->pool, *image->name ? "/" : "", image->name, rbd_program_error(p));
}

char *rbd_ask(const char *verb, const Hv__RbdImage *image)
{
	_cleanup_program_ struct program *p = rbd_program_start(verb, image, RBD_CALL_S);

	await_program(p);
	check_result(p, image);
	return hv_xstrdup(program_output(p));
}

static char *ask_about(const char *verb, const char *name)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(name);

	return rbd_ask(verb, image);
}

/* ---- the pool */

static struct space space_in(const char *answer, unsigned position)
{
	return (struct space){.bytes = rbd_number_in(answer, position),
			      .free_bytes = rbd_number_in(answer, position + 1)};
}

static struct space with_trash(struct space s, const char *name)
{
	s.trash_bytes = rbd_trash_bytes(name);
	return s;
}

static struct space space(const char *place)
{
	_cleanup_message_ Hv__RbdImage *pool = rbd_in_storage(place);
	_cleanup_free_ char *answer = rbd_ask("probe", pool);

	return with_trash(space_in(answer, SPACE_IN_PROBE), place);
}

/* The user of an image in a namespace may lack the rights for a probe. */
static struct space space_at(const char *name)
{
	_cleanup_free_ char *answer = ask_about("space", name);

	return with_trash(space_in(answer, 0), name);
}

static char *list_images(const char *place, stored_image_found *found, void *user,
			 struct space *ret)
{
	_cleanup_message_ Hv__RbdImage *pool = rbd_pools_find(place);
	_cleanup_program_ struct program *p =
	    pool ? rbd_program_start("stored", pool, LIST_S) : NULL;
	_cleanup_free_ char *lines = NULL;
	char *rest;

	if (!p || !program_wait(p, 2 * LIST_S * 1000))
		return hv_xstrdup(pool ? "Ceph does not answer" : "this host lacks its key");
	if (program_error(p))
		return hv_xstrdup(rbd_program_error(p));
	rest = lines = hv_xstrdup(program_output(p));
	*ret = space_in(strsep(&rest, "\n"), 0);
	for (char *at; (at = strsep(&rest, "\n"));) {
		uint64_t bytes = strtoull(at, &at, 10), made_s = strtoull(at, &at, 10);

		if (*at)
			found(&(struct stored_image){at + 1, bytes, made_s}, user);
	}
	return NULL;
}

/* ---- questions */

static uint64_t bytes_of(struct volume v)
{
	_cleanup_free_ char *answer = ask_about("size", v.name);

	return rbd_number_in(answer, 0);
}

/* Ceph counts whole objects, and those of the image in place of a snapshot's. */
static struct volume_data data_of(struct volume v)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(v.name);
	_cleanup_free_ char *answer = NULL;
	uint64_t used;

	MESSAGE_APPEND(image, names, hv_xstrdup(image->name));
	image->with_parent = true;
	answer = rbd_ask("measure", image);
	used = rbd_number_in(answer, 1);
	return (struct volume_data){used == UINT64_MAX ? bytes_of(v) : used, true};
}

static void check_exists(const char *name)
{
	free(ask_about("size", name));
}

static void check_learned(const char *name)
{
	if (!rbd_is_learned(name))
		fail(HV_TRY_AGAIN, "image %s is no longer a disk of the VM: repeat the command",
		     name);
}

static void check_idle(const char *name)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(name);

	if (!*image->snapshot)
		free(rbd_ask("holder", image));
}

static void check_removable(const char *name)
{
	free(ask_about("check-remove", name));
}

/* ---- data */

static void read_into(const char *name, int fd, const char *path)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(name);
	_cleanup_program_ struct program *p = rbd_program_start_with("read", image, RBD_CALL_S, fd);

	while (!program_wait(p, ROOM_LOOK_MS)) {
		progress_pass_on(p);
		room_take(path, 0, &(uint64_t){0});
	}
	check_result(p, image);
}

static ProtobufCBinaryData load(const char *name)
{
	_cleanup_close_ int fd = memfd_create("volume", MFD_CLOEXEC);
	_cleanup_free_ char *path = hv_xasprintf("/proc/self/fd/%d", fd);

	if (fd < 0)
		fail_errno("read", name);
	read_into(name, fd, path);
	return file_get(path);
}

struct watch {
	Hv__RbdImage *image;
	struct write_watch pool;
};

/* A raw image's last flush fails without a word, so each write is flushed. */
static void open_image(struct open_volume *o, bool writes)
{
	json_auto_t *node = rbd_node(o->volume);
	_cleanup_free_ char *text = json_dumps(node, JSON_COMPACT);
	const struct watch watch = {.image = rbd_request_new(o->volume.name)};

	if (!text)
		fail(HV_REFUSED, "QEMU cannot open an image with the name %s", o->volume.name);
	o->address = hv_xasprintf("json:%s", text);
	o->cache = "directsync";
	o->is_remote = true;
	o->watch = hv_xmemdup(&watch, sizeof(watch));
}

/* All guests on a full pool hang, so the task's undo must not wait for the writer's time-out. */
static void keep_room(struct open_volume *o)
{
	struct watch *w = o->watch;

	rbd_watch_poll(&w->pool, w->image);
	if (w->pool.full)
		fail(HV_IO, "%s", w->pool.fault);
	o->fault = *w->pool.fault ? w->pool.fault : NULL;
}

static void close_image(struct open_volume *o)
{
	struct watch *w = o->watch;

	write_watch_done(&w->pool);
	message_freep(&w->image);
	free(w);
}

/* ---- changes */

static void create(struct volume v, uint64_t bytes)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(v.name);

	image->bytes = bytes;
	free(rbd_ask("create", image));
}

static void clone_image(struct volume base, const char *name, uint64_t bytes, bool subclusters)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(name);

	image->bytes = bytes ? bytes : bytes_of(base);
	image->original = rbd_request_new(base.name);
	message_set(&image->original->snapshot, BASE);
	free(rbd_ask("clone", image));
}

static void remove_image(const char *name)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(name);

	free(rbd_ask(*image->snapshot ? "unsnapshot" : "remove", image));
}

static void discard(const char *name)
{
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(name);

	image->stopped = true;
	free(rbd_ask("remove", image));
}

static void remove_memory(const char *name, const char *uuid)
{
	_cleanup_free_ char *all = memory_name_beside(name, uuid, "");
	_cleanup_message_ Hv__RbdImage *images = rbd_pools_find(all);

	if (images)
		free(rbd_ask("remove-memory", images));
}

/* A base is a snapshot. Ceph keeps a replaced one out of sight for as long as it has clones. */
static void change_base(const char *name, enum base_step step)
{
	static const char *const verbs[] = {
	    [BASE_CHECK_POSSIBLE] = "check-clonable",
	    [BASE_CHECK_IDLE] = "holder",
	    [BASE_MAKE] = "resnapshot",
	    [BASE_CHECK_NO_CLONES] = "check-no-clones",
	    [BASE_DROP] = "unsnapshot",
	};
	_cleanup_message_ Hv__RbdImage *image = rbd_request_new(name);

	image->stopped = true;
	message_set(&image->snapshot, BASE);
	free(rbd_ask(verbs[step], image));
}

/* ---- small files */

static ProtobufCBinaryData get(const char *name, uint64_t *ret_version)
{
	_cleanup_free_ char *why = NULL;
	ProtobufCBinaryData bytes;

	if (rbd_object_read(name, &bytes, ret_version, &why) != HV_OK)
		fail(HV_IO, "%s", why);
	return bytes;
}

static bool has(const char *name)
{
	_cleanup_free_ uint8_t *data = get(name, NULL).data;

	return data != NULL;
}

static bool put(const char *name, ProtobufCBinaryData data, uint64_t version)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = rbd_object_write(name, data, version, &why);

	if (rc != HV_OK && !(rc == HV_TRY_AGAIN && version))
		fail(HV_IO, "%s", why);
	return rc == HV_OK;
}

static void drop(const char *name)
{
	_cleanup_free_ char *why = NULL;

	if (rbd_object_delete(name, &why) != HV_OK)
		fail(HV_IO, "%s", why);
}

static void overwrite(const char *name, const char *text)
{
	put(name, (ProtobufCBinaryData){strlen(text), (uint8_t *)text}, 0);
}

static void mark(const char *name)
{
	overwrite(name, "\n");
}

static bool are_apart(const char *a, const char *b)
{
	return strcmp(a, b) != 0;
}

static void await_change(const char *name, unsigned seconds)
{
	uint64_t first = 0, version = 0;

	free(get(name, &first).data);
	for (uint64_t end_us = mono_us() + seconds * HV_US_PER_S; mono_us() < end_us; sleep(1)) {
		free(get(name, &version).data);
		if (version != first)
			return;
	}
}

static bool keeps_small_files(const char *name)
{
	_cleanup_message_ Hv__RbdPools *pools = rbd_pools_read();

	if (!pools)
		fail(HV_IO, "this host does not know the cluster's Ceph storages yet");
	return rbd_pools_keep_files(name);
}

const struct storage_verbs rbd_verbs = {
    .disk_format = "raw",
    .space = space,
    .space_at = space_at,
    .bytes = bytes_of,
    .data = data_of,
    .check_exists = check_exists,
    .load = load,
    .read = read_into,
    .node = rbd_node,
    .open = open_image,
    .keep_room = keep_room,
    .close = close_image,
    .create = create,
    .clone = clone_image,
    .remove = remove_image,
    .discard = discard,
    .get = get,
    .has = has,
    .put = put,
    .drop = drop,
    .overwrite = overwrite,
    .mark = mark,
    .are_apart = are_apart,
    .tracking = &rbd_tracking,
    .trash = &rbd_trash,
    .resume = &rbd_resume,
    .list_images = list_images,
    .keeps_files = rbd_pools_keep_files,
    .source = image_pool_source,
    .outside_storage = rbd_outside_storage,
    .measure = rbd_measure,
    .has_measured = rbd_is_measured,
    .keeps_small_files = keeps_small_files,
    .await_change = await_change,
    .check_learned = check_learned,
    .check_idle = check_idle,
    .check_removable = check_removable,
    .remove_memory = remove_memory,
    .base = change_base,
};
