/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/copy.h"

#include "base/file.h"
#include "base/size.h"
#include "base/text.h"
#include "proto/phrases.h"
#include "storage/compare.h"
#include "storage/folder/files.h"
#include "storage/guest_path.h"
#include "storage/progress.h"
#include "storage/qemu_img.h"
#include "storage/verbs.h"

#include <jansson.h>
#include <sys/param.h>

#define SECTOR 512
#define SMALL_BYTES HV_MIB	   /* a seed or an NVRAM, which a failover may need */
#define LAG_S 10		   /* of a remote storage's figures */
#define CREDIT_BYTES (16 * HV_MIB) /* others write, too */

static struct {
	const char *folder, *remedy;
} advice;

void room_advise(const char *folder, const char *remedy)
{
	advice.folder = folder;
	advice.remedy = remedy;
}

void room_need(const char *name, struct space space, uint64_t bytes, enum room_use use)
{
	_cleanup_free_ char *folder = path_parent(name);
	_cleanup_free_ char *above = storage_is_vm_folder(folder) ? path_parent(folder) : NULL;
	_cleanup_free_ char *lack = room_lack(above ? above : folder, space, bytes, use);

	if (lack)
		fail(HV_IO, "%s, or %s", lack,
		     advice.folder && storage_lies_in(name, advice.folder)
			 ? advice.remedy
			 : "choose another place");
}

void room_keep(struct open_volume *o)
{
	verbs_of(o->volume.name)->keep_room(o);
}

uint64_t room_credit(struct space space, uint64_t bytes)
{
	uint64_t left = room_left(space) - bytes;

	return MIN(left, CREDIT_BYTES);
}

void room_take(const char *path, uint64_t bytes, uint64_t *credit)
{
	_cleanup_free_ char *folder = NULL;
	struct space space;

	if (bytes < *credit) {
		*credit -= bytes;
		return;
	}
	folder = path_parent(path); /* the file may get its name later */
	path_space(folder, &space);
	room_need(path, space, bytes, ROOM_ORDINARY);
	*credit = room_credit(space, bytes);
}

void volume_fetch(const char *name, const char *path)
{
	int fd = file_create(path);

	verbs_of(name)->read(name, fd, path);
	file_finish(fd, path);
}

/* A child copies, because even a reflink may take minutes. */
static enum hv_rc run_cp(const char *how, const char *from, const char *to, enum room_use use,
			 char **ret_why)
{
	_cleanup_program_ struct program *p = program_start(
	    (const char *const[]){"cp", how, "--preserve=mode", "--", from, to, NULL}, NULL, 0);

	for (unsigned looks = 1; !program_wait(p, ROOM_LOOK_MS); looks++) {
		if (!*ret_why)
			*ret_why = path_lacks_room(to, 0, use);
		if (*ret_why)
			program_kill(p);
		if (looks % (PROGRESS_BEAT_MS / ROOM_LOOK_MS) == 0)
			progress_beat();
	}
	if (*ret_why)
		return HV_NO_CAPACITY;
	*ret_why = program_error(p) ? hv_xstrdup(program_error(p)) : NULL;
	return *ret_why ? HV_IO : HV_OK;
}

enum hv_rc volume_duplicate(const char *from, const char *to, char **ret_why)
{
	_cleanup_free_ char *no_reflink = NULL;
	_cleanup_close_ int fd = -1;
	enum hv_rc rc = HV_OK;
	struct stat st;

	if (stat(from, &st) != 0)
		fail_errno("read", from);
	file_delete(to, DELETE_SCRATCH);
	fd = file_create(to); /* is told of each flush that fails from now on */
	if (run_cp("--reflink=always", from, to, ROOM_URGENT, &no_reflink) != HV_OK) {
		*ret_why = path_lacks_room(to, (uint64_t)st.st_blocks * SECTOR, ROOM_ORDINARY);
		rc = *ret_why ? HV_NO_CAPACITY
			      : run_cp("--sparse=auto", from, to, ROOM_ORDINARY, ret_why);
	}
	if (rc == HV_OK && fsync(fd) != 0) {
		*ret_why =
		    hv_xasprintf("the storage has not kept the data (%s): " PHRASE_NO_ROOM " there",
				 strerror(errno));
		rc = HV_IO;
	}
	if (rc != HV_OK)
		file_delete(to, DELETE_SCRATCH);
	return rc;
}

/*
 * A source that may be mostly zeros is not refused, because only the copy finds that out. Returns the
 * limits that keep such a copy from overrunning the reserve between two looks.
 */
static struct conversion ask_for_room(struct volume from, uint64_t bytes, struct volume to,
				      struct space space)
{
	struct volume_data data = {.bytes = bytes};

	if (!room_fits(space, bytes, ROOM_ORDINARY))
		data = volume_data(from);
	if (bytes < SMALL_BYTES || room_fits(space, data.bytes, ROOM_ORDINARY))
		return (struct conversion){0};
	if (!data.is_bound || room_left(space) < HV_MIB)
		room_need(to.name, space, data.bytes, ROOM_ORDINARY);
	if (!volume_has(to.name, NEEDS_OPEN))
		return (struct conversion){.file_max = room_left(space)};
	return (struct conversion){.bytes_per_s =
				       HV_MIB + room_reserve(space, 0, ROOM_ORDINARY) / LAG_S};
}

/* A compressed block that is damaged shows only in the copy, as EINVAL or EIO. */
static _noreturn_ void fail_to_copy(const struct open_volume *to, const char *foreign,
				    const char *error)
{
	if (to->fault)
		fail(HV_IO, "%s", to->fault);
	if (foreign && strstr(error, "error while reading"))
		fail(HV_IO, "%s is damaged, or its storage has failed (%s): copy it again", foreign,
		     error);
	fail(HV_IO, "cannot make %s: %s", to->volume.name, error);
}

static void await_writer(struct program *p, struct open_volume *target)
{
	while (!program_wait(p, ROOM_LOOK_MS)) {
		progress_pass_on(p);
		room_keep(target);
	}
}

/* An image that QEMU had as a device is followed by the data of former volumes. */
uint64_t volume_image_end(struct volume v)
{
	_cleanup_program_ struct program *p = NULL;
	struct stat st;
	uint64_t end;

	if (strcmp(v.format, "qcow2") != 0 || !guest_path_differs(v.name))
		return 0;
	p = qemu_img_check_json(v.name);
	await_program(p);
	end = qemu_img_checked_end(p);
	return stat(v.name, &st) == 0 && end < (uint64_t)st.st_size ? end : 0;
}

static char *address_of_part(struct volume v, uint64_t offset, uint64_t bytes)
{
	json_auto_t *part =
	    json_pack("{ss sI sI so}", "driver", "raw", "offset", (json_int_t)offset, "size",
		      (json_int_t)bytes, "file", volume_node(v));
	_cleanup_free_ char *text = json_dumps(part, JSON_COMPACT);

	if (!text)
		fail(HV_BAD_INPUT, "the path %s is not UTF-8", v.name);
	return hv_xasprintf("json:%s", text);
}

void volume_copy(struct volume from, struct volume to, struct copy_options o)
{
	const uint64_t bytes = o.first_bytes ? o.first_bytes : volume_bytes(from);
	const struct space space = volume_space(to.name);
	struct conversion c = ask_for_room(from, bytes, to, space);
	_cleanup_(volume_close) struct open_volume source = volume_open(from, false);
	_cleanup_program_ struct program *p = NULL;
	struct open_volume target;

	if (o.first_bytes) {
		free(source.address);
		source.address = address_of_part(from, 0, bytes);
	}
	if (o.verify)
		progress_halve();
	volume_create(to, (MAX(bytes, o.bytes) + SECTOR - 1) / SECTOR * SECTOR);
	target = volume_open(to, true);
	c.from = source.address;
	c.from_format = from.format;
	c.to = target.address;
	c.to_format = to.format;
	c.cache = target.cache;
	c.parallel = source.is_remote || target.is_remote;
	if (o.bytes_per_s && (!c.bytes_per_s || o.bytes_per_s < c.bytes_per_s))
		c.bytes_per_s = o.bytes_per_s;
	p = qemu_img_convert(&c);
	await_writer(p, &target);
	if (program_error(p) && c.file_max && strstr(program_error(p), strerror(EFBIG)))
		room_need(to.name, space, volume_data(from).bytes, ROOM_ORDINARY);
	if (program_error(p))
		fail_to_copy(&target, o.foreign, program_error(p));
	volume_close(&target);
	if (o.verify) {
		progress_next_half();
		volume_check_same(&source, to);
	}
}

/* Frees `p`, and closes the target. */
static void finish_writer(struct program *p, struct open_volume *target)
{
	await_writer(p, target);
	if (program_error(p))
		fail_to_copy(target, NULL, program_error(p));
	program_free(p);
	volume_close(target);
}

void volume_merge(const char *overlay, const char *base)
{
	struct open_volume target = volume_open((struct volume){base, "qcow2"}, true);

	finish_writer(qemu_img_commit_into(overlay, base), &target);
}

void volume_fill(const char *overlay)
{
	struct open_volume target = volume_open((struct volume){overlay, "qcow2"}, true);

	finish_writer(qemu_img_fill(overlay, target.cache), &target);
}

bool volume_copy_part(struct volume from, struct volume to, uint64_t offset, uint64_t bytes)
{
	_cleanup_free_ char *a = address_of_part(from, offset, bytes),
			    *b = address_of_part(to, offset, bytes);
	struct open_volume target = volume_open(to, true);
	_cleanup_program_ struct program *comparison = NULL;
	_cleanup_program_ struct program *p =
	    qemu_img_convert(&(struct conversion){.from = a,
						  .from_format = "raw",
						  .to = b,
						  .to_format = "raw",
						  .cache = target.cache,
						  .parallel = target.is_remote});

	do {
		progress_pass_on(p);
		room_keep(&target);
	} while (!program_wait(p, ROOM_LOOK_MS));
	if (program_error(p))
		fail_to_copy(&target, NULL, program_error(p));
	volume_close(&target);
	comparison = qemu_img_compare(a, "raw", b, "raw");
	await_program(comparison);
	if (program_error(comparison) && program_status(comparison) != QEMU_IMG_DIFFERENT)
		fail(HV_IO, "cannot read %s back: %s", to.name, program_error(comparison));
	return !program_error(comparison);
}
