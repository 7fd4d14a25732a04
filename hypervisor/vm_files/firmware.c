/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/firmware.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define OFFER_S 2 /* for the other hosts to offer their files, when a VM is new in the cluster */
#define READ_TRIES 20
#define REPLACED ".replaced"

struct keeper {
	const Hv__FirmwareFiles *files;
	Hv__FirmwareState *state; /* of the copy */
	bool changed;
	bool runs;	 /* the guest uses the local files now */
	bool first_time; /* this host has not offered its files yet */
	int mark;	 /* locked; -1: none */
};

static void keeper_done(struct keeper *k)
{
	message_freep(&k->state);
	if (k->mark >= 0)
		close(k->mark);
}
#define _cleanup_keeper_ _cleanup_(keeper_done)

static bool same_bytes(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len == b.len && (!a.len || memcmp(a.data, b.data, a.len) == 0);
}

static char *origin_of(const char *path)
{
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof(host) - 1);
	return hv_xasprintf("%s:%s", host, path);
}

/* ---- from the local files to the copy */

/* QEMU writes to the NVRAM in place, so it is read until it holds still. */
static ProtobufCBinaryData read_steady(const char *path)
{
	ProtobufCBinaryData bytes = firmware_file_read(path);

	for (int i = 0; i < READ_TRIES; i++) {
		ProtobufCBinaryData again = firmware_file_read(path);
		bool same = same_bytes(bytes, again);

		free(bytes.data);
		bytes = again;
		if (same)
			return bytes;
	}
	fail(HV_BUSY, "%s keeps changing", path);
}

/* QEMU's user owns these folders, so a link in them is not followed. */
static bool is_plain(const char *path, struct stat *ret)
{
	return lstat(path, ret) == 0 && S_ISREG(ret->st_mode) && ret->st_size;
}

static void take_local(struct keeper *k, Hv__FirmwarePart__Kind kind)
{
	_cleanup_free_ char *path = firmware_path(k->files, kind), *origin = origin_of(path);
	Hv__FirmwarePart *part = firmware_part(k->state, kind);
	bool ours = part && strcmp(part->origin, origin) == 0;
	bool claimed = ours && !part->found, open = !part || part->found || k->first_time;
	uint64_t now_s = firmware_now_s();
	ProtobufCBinaryData bytes;
	struct stat st;

	if (!is_plain(path, &st))
		return;
	if (!k->runs && (!(ours || open) || (part && (uint64_t)st.st_mtime + ours <= part->time_s)))
		return;
	bytes = read_steady(path);
	if (bytes.len && (!ours || !same_bytes(bytes, part->data) || (k->runs && !claimed))) {
		part = firmware_part_set(k->state, kind, bytes);
		message_set(&part->origin, origin);
		part->found = !k->runs && !claimed;
		part->time_s = part->found ? (uint64_t)st.st_mtime : now_s;
		k->changed = true;
	}
	free(bytes.data);
}

static void take_former(struct keeper *k, const Hv__FirmwareState *former)
{
	FIRMWARE_EACH (kind) {
		const Hv__FirmwarePart *old = firmware_part(former, kind);
		Hv__FirmwarePart *part = firmware_part(k->state, kind);

		if (!old || (part && (old->found != part->found ? old->found
								: part->time_s >= old->time_s)))
			continue;
		part = firmware_part_set(k->state, kind, old->data);
		message_set(&part->origin, old->origin);
		part->time_s = old->time_s;
		part->found = old->found;
		k->changed = true;
	}
}

/* -1: the host's own disk is full or failing, which must not keep a VM from starting. */
static int open_mark(const Hv__FirmwareJob *job, struct stat *ret)
{
	_cleanup_free_ char *folder = path_join(job->state_dir, FIRMWARE_MARKS);
	_cleanup_free_ char *path = path_join(folder, job->files->uuid);
	int fd;

	mkdir(folder, 0700);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	*ret = (struct stat){.st_size = 1};
	if (fd >= 0 && (flock(fd, LOCK_EX) != 0 || fstat(fd, ret) != 0))
		fail_errno("lock", path);
	return fd;
}

/* The former copy is read first: another host deletes it once it has written the new one. */
static struct keeper keeper_open(const Hv__FirmwareJob *job)
{
	struct keeper k = {.files = job->files, .mark = -1};
	_cleanup_message_ Hv__FirmwareState *former = NULL;
	struct stat st = {.st_size = 1};

	if (*job->state_dir)
		k.mark = open_mark(job, &st);
	k.first_time = !st.st_size;
	k.runs = job->qemu > 0 && kill(job->qemu, 0) == 0;
	if (*job->former_copy && *k.files->copy)
		former = firmware_state_read(job->former_copy);
	k.state = *k.files->copy ? firmware_state_read(k.files->copy) : NULL;
	if (!k.state)
		k.state = MESSAGE_NEW(firmware_state);
	take_former(&k, former);
	FIRMWARE_EACH (kind)
		if (firmware_is_local(k.files, kind))
			take_local(&k, kind);
	return k;
}

/* Two paths or mounts may lead to one folder. Files may be replaced between two looks, folders not. */
static void delete_former(const char *former, const char *copy)
{
	_cleanup_free_ char *from = path_folder(former), *to = path_folder(copy);
	struct stat a, b;

	if (stat(from, &a) == 0 && stat(to, &b) == 0 && a.st_ino != b.st_ino && file_exists(copy))
		file_delete(former);
}

static void keeper_save(const struct keeper *k, const Hv__FirmwareJob *job)
{
	if (k->changed)
		firmware_state_write(k->files->copy, k->state);
	if (*job->former_copy && *k->files->copy)
		delete_former(job->former_copy, k->files->copy);
	if (k->first_time)
		file_write(k->mark, job->state_dir, "offered\n", strlen("offered\n"));
}

void firmware_sync(const Hv__FirmwareJob *job)
{
	_cleanup_keeper_ struct keeper k = keeper_open(job);

	keeper_save(&k, job);
}

/* ---- from the copy to the local files */

/* libvirt sets a TPM up only if its folder is missing. */
static void remove_local(const char *path, Hv__FirmwarePart__Kind kind)
{
	_cleanup_free_ char *folder = path_folder(path), *aside = hv_xasprintf("%s" REPLACED, path);

	file_delete(path);
	file_delete(aside);
	if (kind == HV__FIRMWARE_PART__KIND__NVRAM || !file_exists(folder))
		return;
	folder_clear(folder);
	rmdir(folder);
}

static void put_local(const Hv__FirmwareFiles *files, const Hv__FirmwarePart *part,
		      const char *path)
{
	_cleanup_free_ char *folder = path_folder(path), *aside = hv_xasprintf("%s" REPLACED, path);
	ProtobufCBinaryData bytes = {0};
	struct stat st;
	bool exists = is_plain(path, &st), same;

	if (exists)
		bytes = firmware_file_read(path);
	same = same_bytes(bytes, part->data);
	free(bytes.data);
	if (same)
		return;
	if (part->kind != HV__FIRMWARE_PART__KIND__NVRAM) {
		_cleanup_free_ char *all = path_folder(files->tpm);

		mkdir(all, 0711);
		mkdir(files->tpm, 0711);
	}
	mkdir(folder, 0700);
	/* A host that was down when the copy was begun may have the only file with the guest's keys. */
	if (exists && ((uint64_t)st.st_mtime > part->time_s || !file_exists(aside)) &&
	    rename(path, aside) != 0)
		fail_errno("rename", path);
	if (!exists && stat(folder, &st) != 0)
		fail_errno("create", folder);
	file_replace(path, part->data.data, part->data.len, &st);
}

static void wait_for_offers(const Hv__FirmwareJob *job)
{
	struct stat st;
	int mark = open_mark(job, &st);

	if (mark >= 0)
		close(mark);
	if (firmware_now_s() <= (uint64_t)st.st_mtime + OFFER_S)
		sleep(OFFER_S);
}

void firmware_start(const Hv__FirmwareJob *job)
{
	_cleanup_keeper_ struct keeper k = {.mark = -1};

	wait_for_offers(job);
	k = keeper_open(job);
	FIRMWARE_EACH (kind) {
		_cleanup_free_ char *path = firmware_path(k.files, kind), *origin = NULL;
		Hv__FirmwarePart *part = firmware_part(k.state, kind);

		if (!part || !firmware_is_local(k.files, kind))
			continue;
		if (part->data.len)
			put_local(k.files, part, path);
		else
			remove_local(path, kind);
		origin = origin_of(path);
		message_set(&part->origin, origin);
		part->time_s = firmware_now_s();
		part->found = false;
	}
	dprintf(STDOUT_FILENO, FIRMWARE_IN_PLACE);
	k.changed = true; /* also without a part: a folder that takes no copy is noticed now */
	keeper_save(&k, job);
}

void firmware_delete(const Hv__FirmwareJob *job)
{
	struct stat st;
	int mark = open_mark(job, &st);

	FIRMWARE_EACH (kind) {
		_cleanup_free_ char *path = firmware_path(job->files, kind);

		if (firmware_is_local(job->files, kind))
			remove_local(path, kind);
	}
	rmdir(job->files->tpm);
	unlink(job->files->copy); /* a late offer may have made it again */
	if (mark >= 0)
		close(mark);
}

/* ---- snapshots and copies of the VM */

static Hv__FirmwareState *latest(const Hv__FirmwareJob *job)
{
	_cleanup_keeper_ struct keeper k = keeper_open(job);
	Hv__FirmwareState *state = MESSAGE_NEW(firmware_state);

	FIRMWARE_EACH (kind) {
		_cleanup_free_ char *path = firmware_path(k.files, kind);
		const Hv__FirmwarePart *part = firmware_part(k.state, kind);
		ProtobufCBinaryData bytes = {0};

		if (firmware_is_local(k.files, kind)) {
			firmware_part_set(state, kind, part ? part->data : bytes);
		} else if (path) {
			bytes = read_steady(path);
			firmware_part_set(state, kind, bytes);
			free(bytes.data);
		}
	}
	return state;
}

Hv__FirmwareState *firmware_latest(const char *xml)
{
	_cleanup_message_ Hv__FirmwareJob *job = MESSAGE_NEW(firmware_job);

	job->files = firmware_files(xml, strlen(xml));
	return job->files ? latest(job) : NULL;
}

void firmware_snapshot(const Hv__FirmwareJob *job)
{
	_cleanup_message_ Hv__FirmwareState *state = latest(job);

	firmware_state_write(job->snapshot, state);
}

void firmware_former(const Hv__FirmwareJob *job)
{
	if (!file_exists(job->snapshot))
		firmware_snapshot(job);
}

void firmware_check(const Hv__FirmwareJob *job)
{
	_cleanup_message_ Hv__FirmwareState *then = firmware_state_read(job->snapshot);
	_cleanup_message_ Hv__FirmwareState *now = then ? latest(job) : NULL;
	_cleanup_free_ char *folder = *job->files->copy ? path_folder(job->files->copy) : NULL;

	if (now && folder && access(folder, W_OK) != 0)
		fail_errno("keep the snapshot's UEFI settings and TPM state in", folder);
}

static void revert_shared(const char *path, ProtobufCBinaryData data)
{
	_cleanup_free_ char *real = realpath(path, NULL);
	struct stat st;

	if (data.len)
		file_replace(real ? real : path, data.data, data.len,
			     stat(path, &st) == 0 ? &st : NULL);
	else if (real)
		file_delete(real);
}

void firmware_revert(const Hv__FirmwareJob *job)
{
	_cleanup_message_ Hv__FirmwareState *then = firmware_state_read(job->snapshot);
	_cleanup_keeper_ struct keeper k = keeper_open(job);

	if (!then)
		printf("the snapshot has no UEFI settings or TPM state, so these stay as they are");
	FIRMWARE_EACH (kind) {
		_cleanup_free_ char *path = firmware_path(k.files, kind);
		const Hv__FirmwarePart *part = firmware_part(then, kind);

		if (part && firmware_is_local(k.files, kind)) {
			firmware_part_set(k.state, kind, part->data);
			k.changed = true;
		} else if (part && path) {
			revert_shared(path, part->data);
		}
	}
	keeper_save(&k, job);
}
