/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A host's chores for a VM's copy (proto/host_copy.h). Each can be repeated after a crash at any point. */
#include "hypervisor/vm_replica/host_layers.h"

#include "base/file.h"
#include "base/frame_io.h"
#include "hypervisor/backup/bitmap.h"
#include "hypervisor/definition/hardware.h"
#include "hypervisor/migration/turn_bitmap.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/base_copies.h"
#include "hypervisor/vm_replica/host_merge.h"
#include "hypervisor/vm_replica/host_trash.h"
#include "proto/storage_kind.h"
#include "storage/copy.h"
#include "storage/progress.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#define REPORT_MS 30000
#define QEMU_LOOK_MS 100
#define QEMU_ENDS_MS 5000

static Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT;
static char kept_because[HV_TEXT_MAX], trash_remark[HV_TEXT_MAX];
static const char *own_state_dir;

static void report(void)
{
	if (!frame_send(STDOUT_FILENO, &seen.base, FRAME_SEND_MS))
		fail(HV_IO, "hypervisord does not listen");
}

/* ---- the VM's own files */

static void need_no_qemu(const char *uuid)
{
	for (unsigned ms = 0; qemu_proc_find(uuid); ms += QEMU_LOOK_MS) {
		if (ms >= QEMU_ENDS_MS)
			fail(HV_BUSY, "a QEMU of the VM is still there");
		poll(NULL, 0, QEMU_LOOK_MS);
	}
}

/* The host may have crashed since the copy was closed. A former attempt may have moved some files. */
static void need_sound_copy(const Hv__ReplicaDuty *duty, const struct host_files *files)
{
	_cleanup_free_ char *home = host_home(duty);
	_cleanup_free_ char *path =
	    home ? hv_xasprintf("%s/%s" REPLICA_SUFFIX, home, duty->uuid) : NULL;
	_cleanup_message_ Hv__KeptCopy *copy = path ? state_read(path) : NULL;

	HOST_FILES_EACH (f, files) {
		const char *what = damage_of_file(
		    copy, f->copy, file_exists(f->copy) ? f->copy : f->own, f->is_disk);

		if (damage_is_only_date(what))
			fail(HV_CORRUPT,
			     "the replica's %s %s. To start the VM on it even so, delete %s",
			     basename(f->copy), what, path);
		if (what)
			fail(HV_CORRUPT,
			     "the replica's %s %s. When the VM's former host is back, 'hvcluster "
			     "replica failover %s' returns to its disks, without snapshots",
			     basename(f->copy), what, duty->name);
	}
}

/* Each host has the storage for itself, so a guest outside the cluster may have the VM's paths. */
static void need_no_user(const struct host_file *f)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	_cleanup_close_ int fd = -1;
	struct stat st;

	if (!file_exists(f->copy) || !firmware_is_plain(f->own, &st))
		return;
	fd = file_open(f->own);
	if (fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK)
		fail(HV_BUSY, "%s is in the way, and in use: stop its guest, and move it away",
		     f->own);
}

/* Outside a VM's folder the file may be anybody's, so it must not go with the old disks. */
static void clear_way(const Hv__ReplicaDuty *duty, const struct host_file *f)
{
	_cleanup_free_ char *folder = path_folder(f->own);
	bool is_vms = storage_is_vm_folder(folder);
	_cleanup_free_ char *aside =
	    is_vms ? hv_xasprintf("%s.found", f->old)
		   : hv_xasprintf("%s.found-%llu", f->own, (unsigned long long)duty->term);
	size_t len = strlen(kept_because);

	if (file_exists(f->copy)) {
		host_rebase_overlays(f->own, aside);
		host_move(f->own, aside, duty->uuid);
	}
	if (!is_vms && file_exists(aside))
		snprintf(kept_because + len, sizeof(kept_because) - len, "%s%s",
			 len ? ", " : "what was in the way of the VM's files is now ", aside);
}

static void install(const Hv__ReplicaDuty *duty, const struct host_files *files)
{
	_cleanup_doc_ xmlDocPtr doc = xml_read(duty->xml);
	bool has_disk = false, had_bases = host_forget_bases(doc, files);

	HOST_FILES_EACH (f, files)
		need_no_user(f);
	HOST_FILES_EACH (f, files) {
		clear_way(duty, f);
		host_move(f->copy, f->own, duty->uuid);
		has_disk |= f->is_disk && file_exists(f->own);
	}
	if (!has_disk)
		fail(HV_NOT_FOUND, "the replica's disks are missing: mount their storage");
	if (hardware_next_generation(doc) || had_bases)
		seen.xml = xml_text(doc);
}

/* ---- inheriting */

/* An overlay would lose its base in another folder, and a link would lead out of the copy. */
static bool can_be_inherited(const struct host_file *f, const char *path)
{
	_cleanup_free_ char *base = NULL, *data = NULL;
	uint64_t bytes;
	struct stat st;
	bool image;
	int fd;

	if (!firmware_is_plain(path, &st))
		return false;
	fd = file_open(path);
	image = image_size(fd, &bytes);
	base = image_base(fd, path);
	data = image_data_file(fd, path);
	close(fd);
	return !f->is_disk || (image && !base && !data);
}

static void beat(void *user _unused_)
{
	report();
}

static _noreturn_ void fail_beside_old(const Hv__ReplicaDuty *duty, enum hv_rc rc, const char *why)
{
	fail(rc,
	     "no new replica can be made beside the old disks: %s, or run 'hvcluster replica "
	     "discard "
	     "%s'",
	     why, duty->name);
}

static void duplicate(const Hv__ReplicaDuty *duty, const struct host_file *f)
{
	_cleanup_free_ char *partial = hv_xasprintf("%s.partial", f->copy), *why = NULL;
	enum hv_rc rc;

	host_make_folder(partial, duty->uuid);
	rc = volume_duplicate(f->old, partial, &why);
	if (rc != HV_OK)
		fail_beside_old(duty, rc, why);
	host_move(partial, f->copy, duty->uuid);
}

/* The other host may be unable to send a first copy, so a lack of room is worth waiting for. */
static void need_room_to_flatten(const Hv__ReplicaDuty *duty, const struct host_file *f)
{
	_cleanup_free_ char *lack =
	    path_lacks_room(f->copy, host_chain_bytes(f->old), ROOM_ORDINARY);

	if (lack)
		fail_beside_old(duty, HV_NO_CAPACITY, lack);
}

static void inherit(const Hv__ReplicaDuty *duty, const struct host_file *f, bool takes_old)
{
	if (host_is_overlay(f, f->old)) {
		host_flatten(duty, f, f->old);
		if (!takes_old && !file_exists(f->copy))
			need_room_to_flatten(duty, f);
	}
	if (file_exists(f->copy) || !can_be_inherited(f, f->old))
		return;
	if (takes_old)
		host_move(f->old, f->copy, duty->uuid);
	else
		duplicate(duty, f);
}

/* ---- whole folders */

enum sweep { SWEEP_NONE, SWEEP_OTHER_TERMS, SWEEP_ALL };

/* Visits the VM's folders with that prefix. Returns whether `what` leaves one out. */
static bool each_folder(const Hv__ReplicaDuty *duty, const char *prefix, enum sweep what,
			void (*visit)(const Hv__ReplicaDuty *duty, const char *folder))
{
	_cleanup_free_ char *start = hv_xasprintf("%s%s-", prefix, duty->uuid);
	bool left = false;

	for (size_t i = 0; i < duty->keep->n_storages; i++) {
		const char *storage = duty->keep->storages[i]->to;
		_cleanup_free_ char *present = host_folder(duty, storage, prefix);
		DIR *dir = opendir(storage);

		for (const struct dirent *e; dir && (e = readdir(dir));) {
			_cleanup_free_ char *folder = path_join(storage, e->d_name);

			if (strncmp(e->d_name, start, strlen(start)) != 0 ||
			    !storage_is_vm_folder(folder))
				continue;
			if (what == SWEEP_ALL ||
			    (what == SWEEP_OTHER_TERMS && strcmp(folder, present) != 0))
				visit(duty, folder);
			else
				left = true;
		}
		if (dir)
			closedir(dir);
	}
	return left;
}

static void discard(const Hv__ReplicaDuty *duty, const char *folder)
{
	_cleanup_free_ char *said = host_trash_folder(duty, folder, own_state_dir);
	size_t len = strlen(trash_remark);

	if (*said && !text_mentions(trash_remark, said))
		snprintf(trash_remark + len, sizeof(trash_remark) - len, "%s%s", len ? "; " : "",
			 said);
	folder_discard(folder, duty->uuid, DELETE_OFFERED);
}

static void forget_files(Hv__NeedQuestion *q, size_t but)
{
	while (q->n_files > but)
		free(q->files[--q->n_files]);
}

/*
 * A copy that has become the VM's files needs no search: a failover has taken its disks, and a migration
 * has made hard links to them. The names of the keeper's own files begin with the UUID.
 */
static void add_to_question(const Hv__ReplicaDuty *duty, const char *folder)
{
	Hv__NeedQuestion *q = duty->keep->need;
	bool has_disk = strstr(folder, "/" OLD_DISKS_FOLDER);
	size_t before = q->n_files;
	DIR *dir = opendir(folder);
	struct stat st;

	if (!dir)
		fail_errno("read", folder);
	for (const struct dirent *e; (e = readdir(dir));) {
		if (*e->d_name == '.')
			continue;
		MESSAGE_APPEND(q, files, path_join(folder, e->d_name));
		has_disk |= path_has_suffix(e->d_name, ".qcow2") &&
			    strncmp(e->d_name, duty->uuid, HV_UUID_LEN) != 0 &&
			    (fstatat(dirfd(dir), e->d_name, &st, 0) != 0 || st.st_nlink == 1);
	}
	closedir(dir);
	if (!has_disk)
		forget_files(q, before);
}

/*
 * Folders that a VM or an image needs are kept, and the report says why. The chore is done even so,
 * or it would hold up the replication.
 */
static bool may_delete(const Hv__ReplicaDuty *duty, const char *prefix, enum sweep what)
{
	_cleanup_free_ char *why = NULL;
	Hv__NeedQuestion *q = duty->keep->need;
	bool is_copy = strcmp(prefix, HOST_COPY_FOLDER) == 0;

	each_folder(duty, prefix, what, add_to_question);
	if (!q->n_files)
		return true;
	message_set(&q->way_out, is_copy ? "delete its folder when nothing needs it"
					 : "repeat the command when nothing needs them");
	why = host_ask_need(q);
	forget_files(q, 0);
	if (why)
		snprintf(kept_because, sizeof(kept_because), "%s kept: %s",
			 is_copy ? "a former replica is" : "the old disks are", why);
	return !why;
}

/* Returns whether one of the VM's folders with that prefix is left. */
static bool sweep(const Hv__ReplicaDuty *duty, const char *prefix, enum sweep what)
{
	return !may_delete(duty, prefix, what) || each_folder(duty, prefix, what, discard);
}

static void set_aside(const Hv__ReplicaDuty *duty, const struct host_files *files,
		      const char *state_dir)
{
	_cleanup_free_ char *problem = NULL;

	base_copies_hold(state_dir); /* a sweep would miss an overlay that is being moved */
	problem = host_set_aside(duty, files);
	if (problem)
		snprintf(kept_because, sizeof(kept_because), "%s", problem);
}

/* Chains get their bitmaps here, too, because a reboot during their merge loses the marks. */
static void turn_plain_files(const Hv__ReplicaDuty *duty, const struct host_files *files,
			     const Hv__ReplicaRun *run)
{
	host_merge_recover(duty, run->state_dir);
	HOST_FILES_EACH (f, files) {
		if (f->is_disk && !f->is_raw)
			turn_bitmap_restore(f->own, run->run_dir);
		if (!can_be_inherited(f, f->own))
			continue;
		if (f->is_disk)
			turn_note(f->own, f->own);
		host_move(f->own, f->copy, duty->uuid);
	}
}

static void move_files(const Hv__ReplicaDuty *duty, uint32_t chores, const Hv__ReplicaRun *run)
{
	_cleanup_(host_files_done) struct host_files files = host_files_of(duty);
	bool takes_old;

	need_no_qemu(duty->uuid);
	if (chores & CHORE_INSTALL) {
		need_sound_copy(duty, &files);
		install(duty, &files);
		return;
	}
	if (chores & CHORE_TURN)
		turn_plain_files(duty, &files, run);
	sweep(duty, HOST_COPY_FOLDER, SWEEP_OTHER_TERMS);
	if (chores & CHORE_TURN)
		host_turn_layers(duty, &files, run->state_dir);
	set_aside(duty, &files, run->state_dir);
	takes_old = (chores & CHORE_DISCARD) && may_delete(duty, OLD_DISKS_FOLDER, SWEEP_ALL);
	if (takes_old && (chores & CHORE_INHERIT) && host_trash_is_on(duty))
		snprintf(trash_remark, sizeof(trash_remark),
			 "the old disks become the new replica, and are not in the trash");
	HOST_FILES_EACH (f, &files) {
		if (chores & CHORE_INHERIT)
			inherit(duty, f, takes_old);
		if ((chores & CHORE_SET_ASIDE) && f->is_disk && file_exists(f->copy))
			bitmaps_remove_of_image(f->copy, BITMAP_PREFIX);
	}
}

/* hypervisord hands on only duties with the same chores. */
static bool await_input(void)
{
	_cleanup_message_ Hv__ReplicaDuty *again = NULL;

	return poll(&(struct pollfd){STDIN_FILENO, POLLIN, 0}, 1, REPORT_MS) <= 0 ||
	       frame_receive(STDIN_FILENO, &hv__replica_duty__descriptor, FRAME_SEND_MS, &again) ==
		   HV_OK;
}

int host_do_chores(const Hv__ReplicaRun *run)
{
	const Hv__ReplicaDuty *duty = run->duty;
	uint32_t chores = duty->keep->chores;

	if (!duty->keep->need) /* an older clusterd may still run after an upgrade */
		duty->keep->need = MESSAGE_NEW(need_question);
	seen.uuid = duty->uuid;
	own_state_dir = run->state_dir;
	seen.serial = duty->serial;
	progress_on_beat(beat, NULL);
	if (chores & CHORE_INSTALL)
		carry_files_unlink_copy(run->state_dir, duty->uuid);
	if (chores & (CHORE_INSTALL | CHORE_TURN | CHORE_SET_ASIDE))
		move_files(duty, chores, run);
	if (chores & (CHORE_PRUNE | CHORE_DROP))
		sweep(duty, HOST_COPY_FOLDER, chores & CHORE_DROP ? SWEEP_ALL : SWEEP_OTHER_TERMS);
	seen.has_old_disks =
	    sweep(duty, OLD_DISKS_FOLDER, chores & CHORE_DISCARD ? SWEEP_ALL : SWEEP_NONE);
	seen.problem = kept_because;
	seen.trash = trash_remark;
	seen.chores_done = true;
	do
		report();
	while (await_input());
	return HV_OK;
}
