/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Deletes an image that no VM, snapshot, overlay or running QEMU needs. */
#include "base/file.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/storage/image.h"
#include "hypervisor/storage/pool_place.h"
#include "hypervisor/vm_files/images.h"
#include "hypervisor/vm_files/volumes.h"
#include "storage/records/in_folder.h"
#include "storage/small_file.h"
#include "hypervisor/vm_files/snapshots.h"
#include "hypervisor/vm_files/vm_files.h"
#include "hypervisor/vm_files/walk.h"
#include "proto/foreign_vm.h"
#include "proto/storage_kind.h"
#include "proto/trash_kind.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

static bool names_image(const struct kept *k, const struct stat *image)
{
	_cleanup_free_ char *path =
	    *k->pool ? pool_volume_path(k->pool, k->path) : hv_xstrdup(k->path);
	struct stat st;

	return path && *path == '/' && stat(path, &st) == 0 && st.st_dev == image->st_dev &&
	       st.st_ino == image->st_ino;
}

/* NULL: this host has the path's storage, or no host has both it and the image's. */
static const Hv__LackedStorage *lacked_at(const Hv__NeedQuestion *need, const char *path)
{
	for (size_t i = 0; i < need->n_lacked; i++)
		if (storage_lies_in(path, need->lacked[i]->place))
			return need->lacked[i];
	return NULL;
}

/* `st` is NULL for an image without a path. */
static void check_snapshot(const Hv__NeedQuestion *need, const Hv__SnapshotDefinitionFile *s,
			   const Hv__StoredImage *image, const struct stat *st)
{
	_cleanup_message_ Hv__SnapshotDefinition *file = MESSAGE_NEW(snapshot_definition);
	const Hv__LackedStorage *lacked = lacked_at(need, s->path);
	_cleanup_kept_ struct kept_list kept = {0};

	if (!small_file_exists(s->path)) {
		if (lacked && !lacked->trusts_vm_folders)
			fail(
			    HV_IO,
			    "snapshot %s of VM %s is on a storage that the checking host lacks, so "
			    "it is not known whether it uses %s",
			    s->snapshot, s->vm, image->id);
		return;
	}
	message_set(&file->path, s->path);
	snapshot_read_definition(file);
	kept_read(file->xml, strlen(file->xml), &kept);
	for (size_t i = 0; i < kept.count; i++)
		if (st ? names_image(&kept.at[i], st)
		       : kept.at[i].image && volume_is_same(kept.at[i].image, image->path))
			fail(HV_REFUSED,
			     "snapshot %s of VM %s uses %s: delete that snapshot first "
			     "('hvcluster vm snapshot remove %s %s')",
			     s->snapshot, s->vm, image->id, s->vm, s->snapshot);
}

struct trash_search {
	struct walk walk;
	const Hv__StoredImage *image;
	const struct stat *st;
};

static void pass_over(struct walk *w _unused_, const char *path _unused_)
{
}

static void check_trashed(struct walk *w, const char *path, const struct stat *st)
{
	const struct trash_search *s = (const struct trash_search *)w;
	_cleanup_chain_ struct chain c = {.path = path, .st = *st};

	while (chain_next(w, &c))
		if (c.st.st_dev == s->st->st_dev && c.st.st_ino == s->st->st_ino)
			fail(
			    HV_REFUSED,
			    "%s is a backing file of %s, which could not come back from the trash: "
			    "delete that entry first (see 'hvcluster trash list')",
			    s->image->id, path);
}

/* need_check() leaves hidden folders out. */
static void check_trash(const Hv__NeedQuestion *need, const Hv__StoredImage *image,
			const struct stat *st)
{
	struct trash_search s = {.walk.unreadable = pass_over, .image = image, .st = st};

	for (size_t i = 0; i < need->n_places; i++) {
		_cleanup_free_ char *trash = path_join(need->places[i], TRASH_FOLDER);

		if (*trash == '/' && !lacked_at(need, trash))
			walk_folder(&s.walk, trash, 1, check_trashed);
	}
	walk_done(&s.walk);
}

/* Its descriptors are no VM's files, but the way back after an import needs them. */
static void check_vmware_folder(const Hv__StoredImage *image)
{
	_cleanup_free_ char *folder = path_folder(image->path);
	_cleanup_closedir_ DIR *dir =
	    path_has_suffix(image->path, ".vmdk") ? opendir(folder) : NULL;

	for (const struct dirent *e; dir && (e = readdir(dir));)
		if (path_has_suffix(e->d_name, ".vmx") ||
		    path_has_suffix(e->d_name, FOREIGN_VMX_TEMPLATE))
			fail(HV_REFUSED,
			     "%s lies beside %s/%s, and may be a disk of that VMware VM: delete "
			     "the VM in VMware, or the file by hand",
			     image->id, folder, e->d_name);
}

/*
 * A VM may have got the image since the question was asked. QEMU locks a file and then looks for
 * others' locks; doing the same here lets only one of the two go on. Returns the locked file.
 */
static int lock_alone(const Hv__StoredImage *image, const struct stat *st)
{
	struct flock ours = {.l_type = F_RDLCK}, other = {.l_type = F_WRLCK};
	int fd = image_open(image->path, st);

	if (fd < 0)
		fail_errno("read", image->path);
	(void)fcntl(fd, F_OFD_SETLK, &ours); /* a lock in its way is found next */
	if (fcntl(fd, F_OFD_GETLK, &other) == 0 && other.l_type != F_UNLCK)
		fail(HV_REFUSED,
		     "a program has locked %s, perhaps for a VM outside of the cluster: end it "
		     "first",
		     image->path);
	return fd;
}

void images_remove_file(const Hv__ImageQuestion *question, const Hv__StoredImage *image)
{
	_cleanup_free_ char *folder = NULL;
	struct stat st;
	int locked;

	if (stat(image->path, &st) != 0)
		fail_errno("find", image->path);
	message_set(&question->need->files[0], image->path); /* clusterd lacks a pool's folder */
	need_check(question->need);
	for (size_t i = 0; i < question->n_snapshots; i++)
		check_snapshot(question->need, question->snapshots[i], image, &st);
	check_trash(question->need, image, &st);
	check_vmware_folder(image);
	locked = lock_alone(image, &st);
	file_delete(image->path, DELETE_FOR_GOOD);
	record_tidy_beside(image->path);
	folder = path_folder(image->path);
	path_sync(folder);
	close(locked);
}

/* The storage itself keeps an image that a QEMU has opened since the question was asked. */
void images_remove_volume(const Hv__ImageQuestion *question, const Hv__StoredImage *image)
{
	if (image->n_used_by)
		fail(HV_REFUSED, "%s is used by VM %s", image->id, image->used_by[0]);
	for (size_t i = 0; i < question->n_snapshots; i++)
		check_snapshot(question->need, question->snapshots[i], image, NULL);
	volume_check_removable(image->path);
	volume_remove(image->path, DELETE_FOR_GOOD);
}

Hv__StoredImage *images_remove(Hv__ImageQuestion *question)
{
	_cleanup_message_ Hv__ImageList *list = images_list(question);
	const Hv__StoredImage *image;

	if (!*question->name || !question->need || question->need->n_files != 1)
		fail(HV_PROTOCOL, "the question is incomplete");
	if (list->n_storages && *list->storages[0]->error)
		fail(HV_IO, "%s", list->storages[0]->error);
	if (!list->n_images)
		fail(HV_NOT_FOUND, "there is no such image");
	image = list->images[0];
	images_verbs_at(image->path)->remove(question, image);
	return list->images[--list->n_images];
}
