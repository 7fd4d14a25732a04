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
 */
#include "hypervisor/vm_files/vm_files.h"

#include "base/file.h"
#include "base/size.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/vm_files/carry_stream.h"
#include "proto/host_copy.h"
#include "proto/storage_kind.h"
#include "storage/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <sys/file.h>
#include <unistd.h>

#define RECORDS "carried"
#define ANY_MIGRATION UINT64_MAX
#define DATA_MAX (HV_HV_FRAME_MAX - 2 * HV_XML_MAX) /* of all small files together */
#define QCOW2_SNAPSHOTS_AT 60

/* ---- the record */

/* The VM's record stays locked until the program ends. */
static char *record_lock(const Hv__Carry *carry)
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

/* NULL: there is none of this migration. */
static Hv__Carry *record_read(const char *path, uint64_t migration)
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
static void record_write(const char *path, const Hv__Carry *carry)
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

static struct statx identify(const char *path, Hv__CarriedFile *file)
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
static bool is_firmware_copy(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	_cleanup_free_ char *name = hv_xasprintf("/%s" FIRMWARE_SUFFIX, carry->uuid);

	return !*file->disk && path_has_suffix(file->path, name);
}

static char *partial_path(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	return hv_xasprintf("%s.%" PRIu64 ".partial", file->path, carry->migration);
}

/* The folder that each host has, also without the VM. */
static char *place_of(const Hv__CarriedFile *file)
{
	_cleanup_free_ char *folder = path_folder(file->path);

	return storage_is_vm_folder(folder) ? path_folder(folder) : steal_ptr(folder);
}

/* An overlay that somebody has made by hand would lose its base. */
static void check_need(const Hv__Carry *carry)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	for (size_t i = 0; i < carry->n_files; i++) {
		if (!*carry->files[i]->disk)
			continue;
		MESSAGE_APPEND(q, files, hv_xstrdup(carry->files[i]->path));
		MESSAGE_APPEND(q, places, place_of(carry->files[i]));
	}
	message_set(&q->way_out, "a migration deletes it on this host, so delete or convert that "
				 "image first");
	need_check(q);
}

/* ---- dropping */

static bool is_replaced(const Hv__Carry *record, const Hv__CarriedFile *file)
{
	Hv__CarriedFile now;

	if (!file_exists(file->path) || is_firmware_copy(record, file))
		return false;
	identify(file->path, &now);
	return now.inode != file->inode || now.born_ns != file->born_ns;
}

static void delete_recorded(const Hv__Carry *record)
{
	bool replaced = false;

	for (size_t i = 0; i < record->n_files; i++)
		replaced |= is_replaced(record, record->files[i]);
	for (size_t i = 0; i < record->n_files; i++) {
		const Hv__CarriedFile *file = record->files[i];
		_cleanup_free_ char *partial = partial_path(record, file), *place = place_of(file);
		_cleanup_free_ char *folder = path_folder(file->path);

		if (!file_exists(place))
			fail(HV_IO, "%s does not exist: is the storage mounted?", place);
		if (!file_exists(folder))
			continue;
		file_delete(partial);
		if (!(is_firmware_copy(record, file) ? replaced : is_replaced(record, file)))
			file_delete(file->path);
		path_sync(folder);
		if (storage_is_vm_folder(folder) && folder_is_empty(folder))
			folder_discard(folder, record->uuid);
	}
}

void carry_files_drop(Hv__Carry *carry)
{
	_cleanup_free_ char *path = record_lock(carry);
	_cleanup_message_ Hv__Carry *record = record_read(path, carry->migration);

	if (record) {
		check_need(record);
		delete_recorded(record);
	}
	record_write(path, carry);
}

void carry_files_drop_latest(const char *state_dir, const char *uuid)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/" RECORDS "/%s", state_dir, uuid);
	_cleanup_message_ Hv__Carry *record = record_read(path, ANY_MIGRATION);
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
		_cleanup_free_ char *partial = partial_path(record, record->files[i]);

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
	path = record_lock(&dropped);
	record = record_read(path, ANY_MIGRATION);
	if (!record || !record->via_copy)
		return;
	if (has_files(record) && !has_sole_disk(record))
		delete_recorded(record);
	dropped.migration = record->migration;
	record_write(path, &dropped);
}

/* ---- offering */

/* QEMU copies only what the guest sees. The definition of a stopped VM may not name a base. */
static void check_format(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	_cleanup_free_ char *data_file = NULL, *base = NULL;
	uint32_t snapshots;
	int fd;

	if (!*file->format || strcmp(file->format, "raw") == 0)
		return;
	if (strcmp(file->format, "qcow2") != 0)
		fail(HV_REFUSED, "%s cannot move, because it is neither qcow2 nor raw", file->path);
	fd = file_open(file->path);
	if (pread(fd, &snapshots, sizeof(snapshots), QCOW2_SNAPSHOTS_AT) != sizeof(snapshots))
		fail_errno("read", file->path);
	data_file = image_data_file(fd, file->path);
	base = carry->stopped ? image_base(fd, file->path) : NULL;
	close(fd);
	if (base)
		fail(HV_REFUSED,
		     "%s cannot move, because it has a backing file: 'hvcluster disk move --force' "
		     "makes it independent",
		     file->path);
	if ((snapshots && !carry->stopped) || data_file)
		fail(HV_REFUSED, "%s cannot move, because it has %s", file->path,
		     data_file ? "an external data file" : "internal snapshots");
}

static void describe(const Hv__Carry *carry, Hv__CarriedFile *file)
{
	_cleanup_free_ char *folder = path_folder(file->path);
	struct statx st = identify(file->path, file);

	if (!S_ISREG(st.stx_mode))
		fail(HV_REFUSED, "%s cannot move, because it is a link or a device", file->path);
	file->uid = st.stx_uid;
	file->gid = st.stx_gid;
	file->mode = st.stx_mode;
	file->own_folder = folder_belongs_to(folder, carry->uuid);
	file->allocated = st.stx_blocks * 512;
	file->room = st.stx_size; /* the copy may fill holes, and lack the source's compression */
	if (*file->disk && carry->stopped) {
		file->size = st.stx_size;
		file->written_ns =
		    (uint64_t)st.stx_mtime.tv_sec * 1000000000 + st.stx_mtime.tv_nsec;
	}
	if (*file->disk)
		check_format(carry, file);
	else
		file->data = file_get(file->path);
}

void carry_files_offer(Hv__Carry *carry)
{
	_cleanup_free_ char *record = carry->migration ? record_lock(carry) : NULL;
	size_t kept = 0, bytes = 0;

	for (size_t i = 0; i < carry->n_files; i++) {
		Hv__CarriedFile *file = carry->files[i];

		if (!*file->disk && !file_exists(file->path)) {
			message_freep(&file);
			continue;
		}
		describe(carry, file);
		carry->files[kept++] = file;
		bytes += file->data.len;
		if (bytes > DATA_MAX)
			fail(HV_TOO_LARGE, "%s is too large to move with the VM", file->path);
	}
	carry->n_files = kept;
	check_need(carry);
	if (record)
		record_write(record, carry);
}

/* ---- receiving */

static dev_t device_of(const Hv__CarriedFile *file)
{
	_cleanup_free_ char *place = place_of(file);
	struct stat st;

	if (stat(place, &st) != 0)
		fail_errno("read", place);
	return st.st_dev;
}

/* The disk in the VM's copy on this host, which lies at the top of its storage; NULL: it has none. */
static char *copy_of(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	_cleanup_free_ char *folder = hv_xstrdup(file->path);
	char *path = NULL;

	for (char *slash; !path && *file->disk && (slash = strrchr(folder, '/'));) {
		_cleanup_free_ char *pattern = NULL;
		glob_t found;

		*slash = '\0';
		pattern = hv_xasprintf("%s/" HOST_COPY_FOLDER "%s-*/%s.qcow2", folder, carry->uuid,
				       file->disk);
		if (glob(pattern, 0, NULL, &found) != 0)
			continue;
		path = found.gl_pathc == 1 ? hv_xstrdup(found.gl_pathv[0]) : NULL;
		globfree(&found);
	}
	return path;
}

/* A mere check expects that the migration will use a copy that is there. */
static uint64_t room_for(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	_cleanup_free_ char *copy =
	    carry->via_copy || (!carry->migration && !carry->stopped) ? copy_of(carry, file) : NULL;

	return copy ? 0 : file->room;
}

/* A folder that is in fact shared has the source's own files. */
static void check_place(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	_cleanup_free_ char *place = place_of(file);
	_cleanup_free_ char *lack = NULL;
	uint64_t needed = 0;

	if (file_exists(file->path) && !is_firmware_copy(carry, file))
		fail(HV_EXISTS, "%s exists there already, and is not overwritten: move it away",
		     file->path);
	for (size_t i = 0; i < carry->n_files; i++)
		if (device_of(carry->files[i]) == device_of(file))
			needed += room_for(carry, carry->files[i]);
	/* A VM that moves onto its copy brings only small files. */
	lack = room_lack(place, storage_space(place), needed,
			 *file->disk && room_for(carry, file) ? ROOM_ORDINARY : ROOM_URGENT);
	if (lack)
		fail(HV_NO_CAPACITY, "the VM's disks need more space: %s", lack);
}

static int create_file(const Hv__Carry *carry, const Hv__CarriedFile *file, const char *path)
{
	int fd = file_create(path);

	if (strcmp(file->format, "qcow2") == 0 && !carry->stopped)
		volume_create((struct volume){path, file->format}, file->size);
	else if (ftruncate(fd, (off_t)file->size) != 0)
		fail_errno("write", path);
	if (carry->stopped)
		carry_stream_fetch(carry, file, fd);
	file_write(fd, path, file->data.data, file->data.len);
	return fd;
}

static int link_copy(const Hv__Carry *carry, const Hv__CarriedFile *file, const char *path)
{
	_cleanup_free_ char *copy = copy_of(carry, file);

	if (!copy)
		fail(HV_NOT_FOUND, "the VM's copy lacks disk %s: run 'hvcluster replica remove'",
		     file->disk);
	if (link(copy, path) != 0)
		fail_errno("create", path);
	return file_open(path);
}

static void make_partial(const Hv__Carry *carry, Hv__CarriedFile *file)
{
	_cleanup_free_ char *path = partial_path(carry, file), *folder = path_folder(file->path);
	int fd;

	if (!file_exists(folder) && file->own_folder)
		folder_begin(folder, carry->uuid);
	else if (mkdir(folder, 0755) == 0)
		sync_folder_of(folder);
	fd = carry->via_copy && *file->disk ? link_copy(carry, file, path)
					    : create_file(carry, file, path);
	if (fchown(fd, file->uid, file->gid) != 0 || fchmod(fd, file->mode & 0666) != 0)
		fail_errno("set the owner of", path);
	file_finish(fd, path);
	identify(path, file);
}

/* link() replaces no file. */
static void give_name(const Hv__Carry *carry, const Hv__CarriedFile *file)
{
	_cleanup_free_ char *path = partial_path(carry, file), *folder = path_folder(file->path);

	if (is_firmware_copy(carry, file) ? !file_rename(path, file->path, 0)
					  : link(path, file->path) != 0)
		fail_errno("create", file->path);
	file_delete(path);
	path_sync(folder);
}

/* The files of an earlier attempt may count already, if it has brought them all. */
static bool has_arrived(const Hv__Carry *former, const Hv__Carry *carry)
{
	bool same = former->n_files == carry->n_files;

	for (size_t i = 0; i < former->n_files; i++) {
		const Hv__CarriedFile *file = former->files[i];
		_cleanup_free_ char *partial = partial_path(former, file),
				    *folder = path_folder(file->path);

		if (!file->inode || !file_exists(file->path) || file_exists(partial) ||
		    is_replaced(former, file))
			return false;
		path_sync(folder);
		same = same && file->written_ns == carry->files[i]->written_ns;
	}
	if (!same)
		fail(HV_BUSY, "the VM's files were changed during the copy: repeat the command");
	return true;
}

void carry_files_receive(Hv__Carry *carry)
{
	_cleanup_free_ char *path = carry->migration && carry->n_files ? record_lock(carry) : NULL;
	_cleanup_message_ Hv__Carry *former = path ? record_read(path, carry->migration) : NULL;

	if (former && !former->n_files)
		fail(HV_CANCELLED, "the migration has ended");
	if (former && carry->stopped && has_arrived(former, carry))
		return;
	if (path && carry->stopped) /* a request that comes late must change nothing */
		carry_stream_greet();
	if (former)
		delete_recorded(former);
	for (size_t i = 0; i < carry->n_files; i++) {
		check_place(carry, carry->files[i]);
		carry->files[i]->inode = 0;
	}
	if (!path)
		return;
	record_write(path, carry);
	for (size_t i = 0; i < carry->n_files; i++)
		make_partial(carry, carry->files[i]);
	record_write(path, carry);
	for (size_t i = 0; i < carry->n_files; i++)
		give_name(carry, carry->files[i]);
}
