/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/firmware.h"

#include "hypervisor/vm_files/vm_files.h"
#include "hypervisor/vm_files/volumes.h"
#include "proto/storage_kind.h"
#include "storage/guest_path.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define OFFER_S 2    /* for the other hosts to offer their files, when a VM is new in the cluster */
#define CATCH_UP_S 8 /* for the last host to write its state, when Ceph answers again */
#define READ_TRIES 20
#define WRITE_TRIES 8 /* all hosts may offer their files at once */

enum ahead {
	NOT_AHEAD,
	AHEAD,	  /* the copy lacks a run of the guest on this host */
	DIVERGED, /* the same, and another host has written the copy since */
};

struct keeper {
	const Hv__FirmwareFiles *files;
	Hv__FirmwareState *state; /* of the copy */
	char *sum;		  /* of the copy as it was read */
	char *copy, *former;	  /* as firmware_state_place() has them; may be empty */
	uint64_t version;	  /* of the copy as it was read */
	enum ahead ahead;
	bool uncopied; /* FIRMWARE_UNCOPIED */
	bool changed;
	bool used;	 /* the change is the guest's, or the guest is about to start */
	bool own_disk;	 /* firmware_find_local() */
	bool foreign;	 /* firmware_is_foreign() */
	bool runs;	 /* the guest uses the local files now */
	bool first_time; /* this host has not offered its files yet */
	int mark;	 /* locked; -1: none */
};

static void keeper_done(struct keeper *k)
{
	message_freep(&k->state);
	free(k->sum);
	free(k->copy);
	free(k->former);
	if (k->mark >= 0)
		close(k->mark);
}
#define _cleanup_keeper_ _cleanup_(keeper_done)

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
	ProtobufCBinaryData bytes = file_get(path);

	for (int i = 0; i < READ_TRIES; i++) {
		ProtobufCBinaryData again = file_get(path);
		bool same = firmware_same(bytes, again);

		free(bytes.data);
		bytes = again;
		if (same)
			return bytes;
	}
	fail(HV_BUSY, "%s keeps changing", path);
}

static bool local_wins(const struct keeper *k, const Hv__FirmwarePart *part, bool ours,
		       uint64_t mtime_s)
{
	if (!part || k->runs || k->ahead == AHEAD)
		return true;
	if (ours)
		return mtime_s >= part->time_s;
	return (part->found || k->first_time || k->ahead == DIVERGED) && mtime_s > part->time_s;
}

static void take_local(struct keeper *k, Hv__FirmwarePart__Kind kind)
{
	_cleanup_free_ char *path = firmware_path(k->files, kind), *origin = origin_of(path);
	Hv__FirmwarePart *part = firmware_part(k->state, kind);
	bool ours = part && strcmp(part->origin, origin) == 0, claimed = ours && !part->found;
	uint64_t now_s = firmware_now_s();
	ProtobufCBinaryData bytes;
	struct stat st;

	if (!firmware_is_plain(path, &st))
		return;
	if (!local_wins(k, part, ours, (uint64_t)st.st_mtime)) {
		/* Not only at the next start: a guest that migrates here overwrites the file, too. */
		if (k->first_time || k->ahead == DIVERGED || k->uncopied)
			firmware_set_aside(k->files, part);
		return;
	}
	bytes = read_steady(path);
	if (bytes.len && (!ours || !firmware_same(bytes, part->data) || (k->runs && !claimed))) {
		part = firmware_part_set(k->state, kind, bytes);
		message_set(&part->origin, origin);
		part->found = !k->runs && !claimed && k->ahead == NOT_AHEAD;
		part->time_s = k->runs ? now_s : (uint64_t)st.st_mtime;
		k->changed = true;
		k->used |= !part->found;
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

/* Another sum after each write of the copy, and for other local files. */
static char *sum_of(const struct keeper *k)
{
	struct sha256_ctx sum;

	sha256_init(&sum);
	sha256_update(&sum, strlen(k->files->nvram), (const uint8_t *)k->files->nvram);
	FIRMWARE_EACH (kind) {
		const Hv__FirmwarePart *part = firmware_part(k->state, kind);

		if (!part)
			continue;
		sha256_update(&sum, strlen(part->origin) + 1, (const uint8_t *)part->origin);
		sha256_update(&sum, sizeof(part->time_s), (const uint8_t *)&part->time_s);
		if (part->data.len)
			sha256_update(&sum, part->data.len, part->data.data);
	}
	return sum_finish(&sum);
}

static char *mark_path(const Hv__FirmwareJob *job, const char *suffix)
{
	return hv_xasprintf("%s/" FIRMWARE_MARKS "/%s%s", job->state_dir, job->files->uuid, suffix);
}

static void drop_marks(const Hv__FirmwareJob *job)
{
	_cleanup_free_ char *ahead = mark_path(job, FIRMWARE_AHEAD);
	_cleanup_free_ char *uncopied = mark_path(job, FIRMWARE_UNCOPIED);

	unlink(ahead);
	unlink(uncopied);
}

static enum ahead ahead_read(const Hv__FirmwareJob *job, const char *sum)
{
	_cleanup_free_ char *path = mark_path(job, FIRMWARE_AHEAD);
	_cleanup_free_ char *then = (char *)file_get(path).data;

	if (!then)
		return NOT_AHEAD;
	return strcmp(then, sum) == 0 ? AHEAD : DIVERGED;
}

/* A folder that root may not search (root_squash) has taken no copy, and must not hold up a start. */
static Hv__FirmwareState *copy_read(const char *place, uint64_t *ret_version)
{
	if (!*place || (*place == '/' && access(place, F_OK) != 0 && errno == EACCES))
		return NULL;
	return firmware_state_load(place, ret_version);
}

/* A VM had its copy in the spare folder before its pool kept files. */
static char *former_place(const Hv__FirmwareJob *job, const char *copy)
{
	_cleanup_free_ char *spare = kept_firmware_file(copy);

	if (!*job->former_copy && strcmp(spare, copy) != 0 && access(spare, F_OK) == 0)
		return steal_ptr(spare);
	return firmware_state_place(*copy ? job->former_copy : "");
}

/* The former copy is read first: another host deletes it once it has written the new one. */
static struct keeper keeper_open(const Hv__FirmwareJob *job)
{
	struct keeper k = {.files = job->files, .mark = -1};
	_cleanup_message_ Hv__FirmwareState *former = NULL;
	_cleanup_free_ char *uncopied = mark_path(job, FIRMWARE_UNCOPIED);
	struct stat st = {.st_size = 1};

	if (*job->state_dir)
		k.mark = open_mark(job, &st);
	k.own_disk = firmware_find_local(job->files);
	k.first_time = !st.st_size;
	k.copy = firmware_state_place(k.files->copy);
	k.former = former_place(job, k.copy);
	former = copy_read(k.former, NULL);
	k.state = copy_read(k.copy, &k.version);
	/* Only now: while the storage hung, the guest may have gone on to another host. */
	k.runs = job->qemu > 0 && kill(job->qemu, 0) == 0;
	if (!k.state)
		k.state = MESSAGE_NEW(firmware_state);
	take_former(&k, former);
	k.sum = sum_of(&k);
	k.ahead = k.mark >= 0 ? ahead_read(job, k.sum) : NOT_AHEAD;
	k.uncopied = k.mark >= 0 && access(uncopied, F_OK) == 0;
	k.foreign = !k.runs && firmware_is_foreign(job);
	FIRMWARE_EACH (kind)
		if (firmware_is_local(k.files, kind) &&
		    !(k.foreign && kind == HV__FIRMWARE_PART__KIND__NVRAM))
			take_local(&k, kind);
	if (!k.foreign)
		firmware_note_owner(job);
	return k;
}

/* False: the copy no longer has `version` (small_file.h). */
static bool keeper_save(const struct keeper *k, const Hv__FirmwareJob *job, uint64_t version)
{
	_cleanup_free_ char *ahead = mark_path(job, FIRMWARE_AHEAD);

	if (k->used && k->ahead != AHEAD)
		firmware_mark_write(ahead, k->sum);
	if (k->changed && !firmware_state_store(k->copy, k->state, version))
		return false;
	drop_marks(job);
	if (*k->former && small_files_are_apart(k->former, k->copy) && small_file_exists(k->copy))
		small_file_delete(k->former);
	if (k->first_time)
		file_write(k->mark, job->state_dir, "offered\n", strlen("offered\n"));
	return true;
}

void firmware_sync(const Hv__FirmwareJob *job)
{
	for (int i = 0; i < WRITE_TRIES; i++) {
		_cleanup_keeper_ struct keeper k = keeper_open(job);

		if (k.own_disk)
			dprintf(STDOUT_FILENO, FIRMWARE_OWN_DISK);
		if (keeper_save(&k, job, k.version))
			return;
	}
	fail(HV_BUSY, "%s keeps changing", job->files->copy);
}

void firmware_precede(const Hv__FirmwareJob *job)
{
	struct stat st;
	_cleanup_keeper_ struct keeper k = {.mark = open_mark(job, &st),
					    .copy = firmware_state_place(job->files->copy),
					    .former = firmware_state_place(job->former_copy)};
	_cleanup_message_ Hv__FirmwareState *former = copy_read(k.former, NULL);

	k.state = copy_read(k.copy, &k.version);
	if (!k.state)
		k.state = MESSAGE_NEW(firmware_state);
	take_former(&k, former);
	if (k.changed && !firmware_state_store(k.copy, k.state, k.version))
		fail(HV_BUSY, "%s has just changed", k.copy);
}

/* ---- from the copy to the local files */

static void wait_for_offers(const Hv__FirmwareJob *job)
{
	struct stat st;
	int mark = open_mark(job, &st);

	if (mark >= 0)
		close(mark);
	if (firmware_now_s() <= (uint64_t)st.st_mtime + OFFER_S)
		sleep(OFFER_S);
}

/* Ceph comes back for all hosts at once, so a start that has waited for it races with the last host. */
static void wait_for_last_host(const Hv__FirmwareJob *job)
{
	_cleanup_free_ char *place = firmware_state_place(job->files->copy);

	if (job->last_uncopied)
		small_file_await_change(place, CATCH_UP_S);
}

/* A host of this release offers its files as soon as it is up, unless it says that it cannot. */
static bool lacks_last_run(const struct keeper *k, const Hv__FirmwareJob *job)
{
	size_t len = strlen(job->last_host);

	for (size_t i = 0; i < k->state->n_parts; i++) {
		const Hv__FirmwarePart *part = k->state->parts[i];

		if (!part->found || (strncmp(part->origin, job->last_host, len) == 0 &&
				     strchr(":.", part->origin[len])))
			return job->last_uncopied;
	}
	return len;
}

void firmware_start(const Hv__FirmwareJob *job)
{
	_cleanup_keeper_ struct keeper k = {.mark = -1};
	bool stale, blank;

	firmware_find_local(job->files);
	if (!job->files->nvram_local && !*job->files->tpm) {
		dprintf(STDOUT_FILENO, FIRMWARE_IN_PLACE);
		return;
	}
	wait_for_offers(job);
	wait_for_last_host(job);
	k = keeper_open(job);
	stale = lacks_last_run(&k, job);
	blank = k.foreign && !firmware_part(k.state, HV__FIRMWARE_PART__KIND__NVRAM);
	if (k.foreign) /* without a file libvirt takes the template */
		firmware_put_local(k.files,
				   &(Hv__FirmwarePart){.kind = HV__FIRMWARE_PART__KIND__NVRAM});
	FIRMWARE_EACH (kind) {
		_cleanup_free_ char *path = firmware_path(k.files, kind), *origin = NULL;
		Hv__FirmwarePart *part = firmware_part(k.state, kind);

		if (!part || !firmware_is_local(k.files, kind))
			continue;
		firmware_put_local(k.files, part);
		origin = origin_of(path);
		message_set(&part->origin, origin);
		part->time_s = firmware_now_s();
		part->found = false;
	}
	firmware_note_owner(job);
	dprintf(STDOUT_FILENO, FIRMWARE_IN_PLACE);
	if (blank)
		dprintf(
		    STDOUT_FILENO,
		    "the VM starts with blank UEFI settings: %s was that of a former VM of this "
		    "name, and is set aside (doc/reference/vms.md says how to get it back)",
		    k.files->nvram);
	else if (stale)
		dprintf(
		    STDOUT_FILENO,
		    "the VM may have started with older or blank %s: the latest are on %s, which "
		    "will set them aside (doc/reference/vms.md says how to get them back)",
		    firmware_words(k.files), job->last_host);
	if (guest_folder_has_lock(k.copy)) /* the watch writes the copy as soon as the guest runs */
		return;
	/* Also without a part: a folder that takes no copy is noticed now. */
	k.changed = k.used = true;
	keeper_save(&k, job, 0);
}

/* The file gets the oldest date, so that it never counts as newer than the copy. */
void firmware_expect(const Hv__FirmwareJob *job)
{
	_cleanup_keeper_ struct keeper k = {.mark = -1};
	const Hv__FirmwarePart *part;

	firmware_find_local(job->files);
	if (!job->files->nvram_local || file_exists(job->files->nvram))
		return;
	k = keeper_open(job);
	part = firmware_part(k.state, HV__FIRMWARE_PART__KIND__NVRAM);
	if (!part || file_exists(k.files->nvram))
		return;
	firmware_put_local(k.files, part);
	utimensat(AT_FDCWD, k.files->nvram, (struct timespec[2]){{0}}, AT_SYMLINK_NOFOLLOW);
	firmware_note_owner(job);
}

void firmware_provide(const Hv__FirmwareJob *job)
{
	ProtobufCBinaryData blank = file_get(job->nvram_template);
	struct stat st;

	if (!blank.len)
		fail(HV_IO, "%s is missing: install the package ovmf", job->nvram_template);
	if (stat(job->files->nvram, &st) != 0 && errno == ENOENT)
		file_put(job->files->nvram, blank.data, blank.len, NULL);
	free(blank.data);
}

static void replace_copied_nvram(const Hv__FirmwareJob *job, ProtobufCBinaryData nvram)
{
	_cleanup_keeper_ struct keeper k = keeper_open(job);

	firmware_part_set(k.state, HV__FIRMWARE_PART__KIND__NVRAM, nvram);
	k.changed = true;
	keeper_save(&k, job, 0);
}

void firmware_blank(const Hv__FirmwareJob *job)
{
	replace_copied_nvram(job, (ProtobufCBinaryData){0});
}

void firmware_delete(const Hv__FirmwareJob *job)
{
	struct stat st;
	int mark = open_mark(job, &st);

	firmware_find_local(job->files);
	FIRMWARE_EACH (kind)
		if (firmware_is_local(job->files, kind))
			firmware_delete_local(job->files, kind);
	drop_marks(job);
	rmdir(job->files->tpm);
	/* A late offer may have made the copy again, and so kept the VM's folder from going. */
	volumes_verbs_at(job->files->copy)->drop_firmware(job->files->copy);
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

Hv__FirmwareState *firmware_latest(const char *xml, const char *state_dir)
{
	_cleanup_message_ Hv__FirmwareJob *job = MESSAGE_NEW(firmware_job);

	message_set(&job->state_dir, state_dir);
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
	if (!small_file_exists(job->snapshot))
		firmware_snapshot(job);
}

void firmware_check(const Hv__FirmwareJob *job)
{
	const char *purpose = "keep the snapshot's UEFI settings and TPM state in";
	_cleanup_message_ Hv__FirmwareState *then = firmware_state_read(job->snapshot);
	_cleanup_message_ Hv__FirmwareState *now = then ? latest(job) : NULL;
	const Hv__FirmwareFiles *files = job->files;
	Hv__KeptFile *nvram;

	if (now && (files->nvram_local || *files->tpm))
		small_file_check_writable(files->copy, purpose);
	if (!*files->nvram || !firmware_part(then, HV__FIRMWARE_PART__KIND__NVRAM))
		return;
	if (!files->nvram_local)
		small_file_check_writable(files->nvram, purpose);
	if (!job->question)
		return;
	nvram = MESSAGE_NEW(kept_file);
	message_set(&nvram->path, files->nvram);
	MESSAGE_APPEND(job->question, attached, nvram);
	need_check(job->question);
}

static void replace_shared(const char *path, ProtobufCBinaryData data)
{
	_cleanup_free_ char *real = realpath(path, NULL);
	struct stat st;

	if (data.len)
		file_put(real ? real : path, data.data, data.len,
			 stat(path, &st) == 0 ? &st : NULL);
	else if (real)
		file_delete(real, DELETE_OFFERED);
}

void firmware_revert(const Hv__FirmwareJob *job)
{
	_cleanup_message_ Hv__FirmwareState *then = firmware_state_read(job->snapshot);

	if (!then)
		printf("the snapshot has no UEFI settings or TPM state, so these stay as they are");
	firmware_go_back(job, then);
}

void firmware_go_back(const Hv__FirmwareJob *job, const Hv__FirmwareState *then)
{
	_cleanup_keeper_ struct keeper k = keeper_open(job);

	FIRMWARE_EACH (kind) {
		_cleanup_free_ char *path = firmware_path(k.files, kind);
		const Hv__FirmwarePart *part = firmware_part(then, kind);

		if (part && firmware_is_local(k.files, kind)) {
			firmware_part_set(k.state, kind, part->data);
			k.changed = true;
		} else if (part && path) {
			replace_shared(path, part->data);
		}
	}
	keeper_save(&k, job, 0);
}

/* ---- the NVRAM alone */

ProtobufCBinaryData firmware_nvram_read(const Hv__FirmwareJob *job)
{
	ProtobufCBinaryData bytes = {0};
	_cleanup_keeper_ struct keeper k = {.mark = -1};
	Hv__FirmwarePart *part;

	if (!*job->files->nvram)
		fail(HV_REFUSED, "the VM's NVRAM is not a file");
	firmware_find_local(job->files);
	if (!job->files->nvram_local)
		return read_steady(job->files->nvram);
	k = keeper_open(job);
	if (lacks_last_run(&k, job))
		fail(HV_REFUSED,
		     "the latest UEFI settings may be only on %s: start and stop the VM first",
		     job->last_host);
	part = firmware_part(k.state, HV__FIRMWARE_PART__KIND__NVRAM);
	if (part) {
		bytes.len = part->data.len;
		bytes.data = steal_ptr(part->data.data);
	}
	return bytes;
}

void firmware_nvram_write(const Hv__FirmwareJob *job, ProtobufCBinaryData nvram)
{
	firmware_find_local(job->files);
	if (job->files->nvram_local)
		replace_copied_nvram(job, nvram);
	else
		replace_shared(job->files->nvram, nvram);
}
