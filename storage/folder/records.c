/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs of vm-records for each kind whose disks are files. */
#include "storage/records/program.h"

#include "base/file.h"
#include "base/progress_mark.h"
#include "proto/beside_backups.h"
#include "proto/storage_kind.h"
#include "storage/records/in_folder.h"

#define FOLDERS_MAX 1000000
#define DIR_FLAGS (O_RDONLY | O_DIRECTORY | O_CLOEXEC)

/* ---- searching. walk_folder() follows links and looks at each file, which a search must not do. */

struct search {
	struct record_names *names;
	dev_t device;
	size_t folders;
};

static void note_gap(struct search *s, const char *folder, const char *why)
{
	if (!s->names->gap)
		s->names->gap = hv_xasprintf("%s: %s", folder, why);
}

static bool may_be_folder(const struct dirent *e)
{
	/* Hidden ones are the trash, and the snapshots of a file server. */
	return *e->d_name != '.' && (e->d_type == DT_DIR || e->d_type == DT_UNKNOWN) &&
	       strcmp(e->d_name, "lost+found") != 0 && !text_ends(e->d_name, EXPORT_FOLDER_SUFFIX);
}

static void search_folder(struct search *s, int fd, const char *folder, unsigned depth);

/* Another file system is another storage. */
static void enter(struct search *s, int parent, const char *path, unsigned depth)
{
	_cleanup_close_ int fd = openat(parent, path_base(path), DIR_FLAGS | O_NOFOLLOW);
	struct stat st;

	if (fd < 0 && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP))
		return;
	if (fd < 0 || fstat(fd, &st) != 0)
		note_gap(s, path, strerror(errno));
	else if (depth > s->names->depth && !storage_is_vm_folder(path))
		note_gap(s, path, TOO_DEEP);
	else if (++s->folders > FOLDERS_MAX)
		note_gap(s, path, "the storage has too many folders");
	else if (st.st_dev == s->device || storage_is_vm_folder(path))
		search_folder(s, steal_fd(&fd), path, depth);
}

/* Closes `fd`. Of a backup target, only the top folder may be a storage as well. */
static void search_folder(struct search *s, int fd, const char *folder, unsigned depth)
{
	_cleanup_closedir_ DIR *dir = fdopendir(fd);
	bool is_vm_folder = depth && storage_is_vm_folder(folder);
	bool has_backups = !is_vm_folder && faccessat(fd, BACKUP_TARGET_MARKER, F_OK, 0) == 0;
	char uuid[HV_UUID_LEN + 1];

	if (has_backups && depth)
		return;
	for (const struct dirent *e; errno = 0, (e = readdir(dir));) {
		_cleanup_free_ char *path = path_join(folder, e->d_name);

		progress_mark();
		if (record_name_read(e->d_name, uuid))
			MESSAGE_APPEND(s->names, at, steal_ptr(path));
		else if (!is_vm_folder && may_be_folder(e) &&
			 !(has_backups && hv_uuid_valid(e->d_name)))
			enter(s, fd, path, depth + 1);
	}
	if (errno)
		note_gap(s, folder, strerror(errno));
}

static void list(const Hv__RecordJob *job, struct record_names *ret)
{
	int fd = open(job->place, DIR_FLAGS);
	struct stat st;

	if (fd < 0 || fstat(fd, &st) != 0)
		fail_errno("read", job->place);
	search_folder(&(struct search){ret, st.st_dev, 0}, fd, job->place, 0);
}

static Hv__FoundRecord *read_first(const Hv__RecordJob *job, char *const *files, size_t count)
{
	return record_read_in_folder(files[0]);
}

/* ---- writing */

static bool has_any(char *const *disks, size_t count)
{
	struct stat st;

	for (size_t i = 0; i < count; i++) {
		if (lstat(disks[i], &st) == 0)
			return true;
		if (errno != ENOENT && errno != ENOTDIR)
			fail_errno("look for", disks[i]);
	}
	return false;
}

static bool is_marked(const char *folder)
{
	_cleanup_closedir_ DIR *dir = opendir(folder);
	char uuid[HV_UUID_LEN + 1];

	for (const struct dirent *e; dir && (e = readdir(dir));)
		if (record_name_read(e->d_name, uuid) && !text_ends(e->d_name, RECORD_GUEST_SUFFIX))
			return true;
	return false;
}

/* A VM folder without any mark has lost it, and gets it back. */
static char *file_in(const char *folder, const char *uuid)
{
	_cleanup_free_ char *own = hv_xasprintf("%s/" VM_FOLDER_MARK "%s", folder, uuid);
	_cleanup_free_ char *guest = hv_xasprintf("%s" RECORD_GUEST_SUFFIX, own);

	if (!storage_is_vm_folder(folder) || has_any(&own, 1))
		return steal_ptr(own);
	return has_any(&guest, 1) || is_marked(folder) ? steal_ptr(guest) : steal_ptr(own);
}

static void look(const Hv__RecordJob *job, size_t order, char *const *disks, size_t n_disks,
		 struct site *site)
{
	site->has_disk = has_any(disks, n_disks);
	site->file = file_in(site->name, job->orders[order]->uuid);
	if (texts_have(disks, n_disks, site->file))
		fail(HV_REFUSED, "the disk %s has the name of the VM's record", site->file);
	site->found = record_read_in_folder(site->file);
}

/* The cluster makes VM folders itself, so a link in the place of one is somebody else's work. */
static void put(const Hv__RecordJob *job, const struct site *site, const Hv__VmRecord *r)
{
	ProtobufCBinaryData file = record_file_pack(r);
	_cleanup_free_ uint8_t *bytes = file.data;
	_cleanup_close_ int fd =
	    open(site->name, DIR_FLAGS | (storage_is_vm_folder(site->name) ? O_NOFOLLOW : 0));
	bool done = fd >= 0 && fchdir(fd) == 0 &&
		    file_replace(path_base(site->file), bytes, file.len, NULL);
	int error = errno;

	if (!has_any(r->beside, r->n_beside)) {
		record_tidy_folder(site->name, r->vm->uuid);
		return;
	}
	errno = error;
	if (!done)
		fail_errno("write", site->file);
}

static void drop(const Hv__RecordJob *job, const struct site *site)
{
	record_tidy_folder(site->name, site->found->uuid);
}

const struct record_verbs folder_records = {list, read_first, look, put, drop};
