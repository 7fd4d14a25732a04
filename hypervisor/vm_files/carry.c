/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files that a live migration takes along (hypervisor/migration/carry.h).
 *
 * Source and target each keep a *record* in their state directory: the migration's number, and the
 * path, inode and birth time of each file. Only a file that matches the record of that very migration
 * is deleted, and a new file gets its name only after it is in the record. A record without files
 * says that the copy was dropped, so that a late request makes no new one.
 *
 * Via the VM's copy, the target's disks are hard links to the copy's, so a drop leaves the copy.
 * Other VMs may lie on a base or a template's disk, so a drop leaves those to base_copies.h.
 */
#include "hypervisor/vm_files/carry.h"

#include "base/file.h"
#include "hypervisor/vm_files/base_copies.h"
#include "proto/storage_kind.h"

#include <fcntl.h>
#include <inttypes.h>
#include <sys/file.h>
#include <unistd.h>

#define RECORDS "carried"

/* ---- the record */

char *carry_record_lock(const Hv__Carry *carry)
{
	_cleanup_free_ char *folder = path_join(carry->state_dir, RECORDS);
	_cleanup_free_ char *lock = hv_xasprintf("%s/%s.lock", folder, carry->uuid);
	int fd;

	if (mkdir(folder, 0700) == 0)
		path_sync(carry->state_dir);
	fd = open(lock, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || flock(fd, LOCK_EX) != 0)
		fail_errno("lock", lock);
	return path_join(folder, carry->uuid);
}

Hv__Carry *carry_record_read(const char *path, uint64_t migration)
{
	ProtobufCBinaryData packed = file_get(path);
	_cleanup_message_ Hv__Carry *record =
	    packed.len ? message_unpack(&hv__carry__descriptor, packed) : NULL;

	free(packed.data);
	return record && (record->migration == migration || migration == ANY_MIGRATION)
		   ? steal_ptr(record)
		   : NULL;
}

/* Without the files' data, which has the TPM's keys. */
void carry_record_write(const char *path, const Hv__Carry *carry)
{
	ProtobufCBinaryData packed = message_pack(&carry->base);
	_cleanup_message_ Hv__Carry *record = message_unpack(&hv__carry__descriptor, packed);

	free(packed.data);
	for (size_t i = 0; i < record->n_files; i++)
		record->files[i]->data.len = 0;
	packed = message_pack(&record->base);
	file_put(path, packed.data, packed.len, NULL);
	free(packed.data);
}

struct statx carried_identify(const char *path, Hv__CarriedFile *file)
{
	struct statx st;

	if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS | STATX_BTIME, &st) != 0)
		fail_errno("read", path);
	file->inode = st.stx_ino;
	file->born_ns = st.stx_mask & STATX_BTIME
			    ? (uint64_t)st.stx_btime.tv_sec * 1000000000 + st.stx_btime.tv_nsec
			    : 0;
	return st;
}

/* Its name says whose it is. Any host may write one, and each write makes a new file. */
bool carried_is_firmware_copy(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	_cleanup_free_ char *name = hv_xasprintf("/%s" FIRMWARE_SUFFIX, carry->uuid);

	return !*file->disk && path_has_suffix(file->path, name);
}

char *carried_partial(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	return hv_xasprintf("%s.%" PRIu64 ".partial", file->path, carry->migration);
}

char *carried_place(const Hv__CarriedFile *file)
{
	_cleanup_free_ char *folder = path_folder(file->path);

	return storage_is_vm_folder(folder) ? path_folder(folder) : steal_ptr(folder);
}

void carry_check_need(const Hv__Carry *carry)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	for (size_t i = 0; i < carry->n_files; i++) {
		const Hv__CarriedFile *file = carry->files[i];

		if ((!*file->disk && !file->layer) || file->sharing != SHARING(OWN))
			continue;
		MESSAGE_APPEND(q, files, hv_xstrdup(file->path));
		MESSAGE_APPEND(q, places, carried_place(file));
	}
	for (size_t i = 0; carry->scope && carry->scope->n_images && i < carry->scope->n_local; i++)
		MESSAGE_APPEND(q, places, hv_xstrdup(carry->scope->local[i]));
	message_set(&q->way_out, "a migration deletes it on this host, so delete or convert that "
				 "image first");
	need_check(q);
}

/* ---- dropping */

bool carried_is_replaced(const Hv__Carry *record, const Hv__CarriedFile *file)
{
	Hv__CarriedFile now;

	if (!file_exists(file->path) || carried_is_firmware_copy(record, file))
		return false;
	carried_identify(file->path, &now);
	return now.inode != file->inode || now.born_ns != file->born_ns;
}

static void delete_partials(const Hv__Carry *record)
{
	for (size_t i = 0; i < record->n_files; i++) {
		_cleanup_free_ char *partial = carried_partial(record, record->files[i]);

		if (file_exists(partial))
			file_delete(partial, DELETE_SCRATCH);
	}
}

static void give_up(const Hv__Carry *record, const Hv__CarriedFile *file, const char *folder)
{
	if (file->sharing == SHARING(OWN)) {
		file_delete(file->path, DELETE_COPIED);
	} else if (file->sharing == SHARING(TEMPLATE) && file_exists(file->path)) {
		base_copies_add(record->state_dir, file->path, file->path);
		folder_mark(folder, record->uuid, false);
	}
}

void carry_delete_recorded(const Hv__Carry *record)
{
	bool replaced = false;

	delete_partials(record);
	for (size_t i = 0; i < record->n_files; i++)
		replaced |= record->files[i]->sharing == SHARING(OWN) &&
			    carried_is_replaced(record, record->files[i]);
	for (size_t i = 0; i < record->n_files; i++) {
		const Hv__CarriedFile *file = record->files[i];
		_cleanup_free_ char *place = carried_place(file);
		_cleanup_free_ char *folder = path_folder(file->path);

		if (!file_exists(place) && file->sharing != SHARING(BASE))
			fail(HV_IO, "%s does not exist: is the storage mounted?", place);
		if (!file_exists(folder))
			continue;
		if (!(carried_is_firmware_copy(record, file) ? replaced
							     : carried_is_replaced(record, file)))
			give_up(record, file, folder);
		path_sync(folder);
		if (storage_is_vm_folder(folder) && folder_is_empty(folder))
			folder_discard(folder, record->uuid, DELETE_NO_DATA);
	}
}

void carry_files_drop(Hv__Carry *carry)
{
	_cleanup_free_ char *path = carry_record_lock(carry);
	_cleanup_message_ Hv__Carry *record = carry_record_read(path, carry->migration);

	if (record) {
		delete_partials(record); /* they may lie on its layers */
		carry_check_need(record);
		carry_delete_recorded(record);
		base_copies_touch(carry->state_dir);
	}
	carry_record_write(path, carry);
}

Hv__Carry *carry_record_latest(const char *state_dir, const char *uuid)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/" RECORDS "/%s", state_dir, uuid);

	return carry_record_read(path, ANY_MIGRATION);
}

/* FUSE may cache a length for each name of a file, and QEMU reads zeros beyond the one that it gets. */
void carry_files_refresh_links(const char *state_dir, const char *uuid)
{
	_cleanup_message_ Hv__Carry *record = carry_record_latest(state_dir, uuid);
	struct statx st;

	for (size_t i = 0; record && record->via_copy && i < record->n_files; i++)
		if (*record->files[i]->disk && statx(AT_FDCWD, record->files[i]->path,
						     AT_STATX_FORCE_SYNC, STATX_SIZE, &st) != 0)
			fail_errno("read", record->files[i]->path);
}

void carry_files_drop_latest(const char *state_dir, const char *uuid)
{
	_cleanup_message_ Hv__Carry *record = carry_record_latest(state_dir, uuid);
	Hv__Carry dropped = HV__CARRY__INIT;

	if (!record)
		return;
	dropped.state_dir = (char *)state_dir;
	dropped.uuid = (char *)uuid;
	dropped.migration = record->migration;
	carry_files_drop(&dropped);
}

static bool has_files(const Hv__Carry *record)
{
	for (size_t i = 0; i < record->n_files; i++) {
		_cleanup_free_ char *partial = carried_partial(record, record->files[i]);

		if (file_exists(partial) || file_exists(record->files[i]->path))
			return true;
	}
	return false;
}

/* Such a disk has no second name in the copy. The failover keeps it among the old disks. */
static bool has_sole_disk(const Hv__Carry *record)
{
	for (size_t i = 0; i < record->n_files; i++) {
		struct stat st;

		if (*record->files[i]->disk && lstat(record->files[i]->path, &st) == 0 &&
		    st.st_nlink == 1)
			return true;
	}
	return false;
}

void carry_files_unlink_copy(const char *state_dir, const char *uuid)
{
	_cleanup_message_ Hv__Carry *record = NULL;
	_cleanup_free_ char *path = NULL;
	Hv__Carry dropped = HV__CARRY__INIT;

	dropped.state_dir = (char *)state_dir;
	dropped.uuid = (char *)uuid;
	path = carry_record_lock(&dropped);
	record = carry_record_read(path, ANY_MIGRATION);
	if (!record || !record->via_copy)
		return;
	if (has_files(record) && !has_sole_disk(record))
		carry_delete_recorded(record);
	dropped.migration = record->migration;
	carry_record_write(path, &dropped);
}
