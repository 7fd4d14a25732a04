/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Deletes the files that only this VM uses. Media, shared disks, devices and bases stay. */
#include "base/plural.h"
#include "hypervisor/definition/pool_disk.h"
#include "hypervisor/storage/pool_place.h"
#include "hypervisor/vm_files/volumes.h"
#include "hypervisor/vm_files/vm_files.h"
#include "proto/trashkept.pb-c.h"
#include "proto/volume_name.h"
#include "storage/records/in_folder.h"

#include <string.h>
#include <sys/stat.h>

struct own_files {
	char **paths, **folders;
	size_t n_paths, n_folders;
};

static void own_files_done(struct own_files *own)
{
	for (size_t i = 0; i < own->n_paths; i++)
		free(own->paths[i]);
	for (size_t i = 0; i < own->n_folders; i++)
		free(own->folders[i]);
	free(own->paths);
	free(own->folders);
}

static bool contains(char *const *list, size_t count, const char *text)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(list[i], text) == 0)
			return true;
	return false;
}

static void add(struct own_files *own, const char *path)
{
	_cleanup_free_ char *folder = *path == '/' ? path_folder(path) : NULL;
	struct stat st;

	if (!folder || !file_exists(folder))
		return;
	if (!contains(own->folders, own->n_folders, folder))
		MESSAGE_APPEND(own, folders, steal_ptr(folder));
	if (stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
	    !contains(own->paths, own->n_paths, path))
		MESSAGE_APPEND(own, paths, hv_xstrdup(path));
}

/* Overlays go before their bases. A snapshot's definition has its firmware state beside it. */
static void add_snapshots(struct own_files *own, const Hv__VmFiles *files)
{
	for (size_t i = files->n_snapshot_files; i-- > 0;) {
		_cleanup_free_ char *firmware =
		    hv_xasprintf("%s" FIRMWARE_SUFFIX, files->snapshot_files[i]);

		add(own, firmware);
		add(own, files->snapshot_files[i]);
	}
}

/* NULL: it outlives the VM. */
static char *dying_path(const struct kept *k, const char *uuid)
{
	char *pooled = pool_disk_is_own(k) ? pool_file(k->pool, k->path) : NULL;

	if (pooled || !kept_dies_with_vm(k) || (k->seed && !seed_belongs_to(k->path, uuid)))
		return pooled;
	return hv_xstrdup(k->path);
}

static struct own_files own_files_of(const Hv__VmPlan *plan)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *name = hv_xasprintf("%s" FIRMWARE_SUFFIX, plan->uuid),
			    *firmware = NULL;
	struct own_files own = {0};

	kept_read(plan->xml, strlen(plan->xml), &kept);
	firmware = kept_beside(&kept, name);
	for (size_t i = 0; i < plan->files->n_more_files; i++)
		kept_add_memory(plan->files->more_files[i], &kept);
	for (size_t i = 0; i < kept.count; i++) {
		_cleanup_free_ char *path = dying_path(&kept.at[i], plan->uuid);

		if (path)
			add(&own, path);
	}
	add_snapshots(&own, plan->files);
	if (own.n_folders) /* a TPM that was taken out has left its state */
		add(&own, firmware);
	return own;
}

static bool has_own_disk(const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);

	TREE_NAMED (disk, tree_section(doc, "devices"), "disk")
		if (disk_is_own(disk))
			return true;
	return false;
}

/* The step has asked who else needs the files. */
void delete_check(const Hv__VmPlan *plan)
{
	_cleanup_(own_files_done) struct own_files own = own_files_of(plan);

	volumes_each_old(plan, volume_check_removable);
	if (!own.n_paths && !plan->files->n_old_images && has_own_disk(plan->xml))
		fail(HV_NOT_FOUND, "no disk file of the VM was found: check its storage, or leave "
				   "out --delete-disks");
}

static void list_name(Hv__TrashJob *job, const char *name)
{
	struct stat st;

	if (texts_have(job->names, job->n_names, name) || (*name != '/' && strchr(name, '@')) ||
	    (*name == '/' && stat(name, &st) == 0 && !S_ISREG(st.st_mode)))
		return;
	MESSAGE_APPEND(job, names, hv_xstrdup(name));
	MESSAGE_APPEND(job, prepared, hv_xstrdup(name));
}

/* The entry's record has the firmware state, and a saved VM comes back without its memory. */
void delete_list(Hv__TrashJob *job)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(job->xml, strlen(job->xml), &kept);
	for (size_t i = 0; i < kept.count; i++) {
		_cleanup_free_ char *path = dying_path(&kept.at[i], job->order->entry->uuid);

		if (path && kept_is_device(&kept.at[i]))
			list_name(job, path);
	}
	for (size_t i = 0; i < job->files->n_old_images; i++) {
		_cleanup_free_ char *name = volume_name_of_stored(job->files->old_images[i]);

		volume_check_learned(job->files->old_images[i]);
		list_name(job, name);
	}
	for (size_t i = job->files->n_snapshot_files; i-- > 0;) {
		const char *name = job->files->snapshot_files[i];
		_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, name);

		list_name(job, name);
		if (text_ends(name, ".xml"))
			list_name(job, firmware);
	}
}

/* A link may lead to a folder that is not the cluster's, so its target stays. */
static void delete_one(const char *path)
{
	_cleanup_free_ char *target = realpath(path, NULL);
	struct stat st;

	if (target && lstat(path, &st) == 0 && S_ISLNK(st.st_mode))
		printf("; %s was a link, and its target %s is kept", path, target);
	file_delete(path, DELETE_OFFERED);
}

static void tell_kept_volumes(const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(xml, strlen(xml), &kept);
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *k = &kept.at[i];
		_cleanup_free_ char *file = pool_file(k->pool, k->path), *place = NULL;

		if (pool_disk_is_own(k) && !file)
			printf("; %s is kept, because %s", k->name,
			       pool_place(POOL_PLACE_DIR, k->pool, &place)
				   ? "it is not a file"
				   : "the pool is not active");
	}
}

static void remove_image(const char *name)
{
	volume_remove(name, DELETE_OFFERED);
}

void delete_files(const Hv__VmPlan *plan)
{
	_cleanup_(own_files_done) struct own_files own = own_files_of(plan);
	/* The VM's last host may be writing this copy just now. */
	_cleanup_free_ char *firmware = hv_xasprintf("%s" FIRMWARE_SUFFIX, plan->uuid);

	/* Also memory whose deletion has failed after a resume. */
	for (size_t i = 0; i < plan->files->n_old_images; i++)
		volume_remove_memory(plan->files->old_images[i], plan->uuid);
	volumes_each_old(plan, remove_image);
	for (size_t i = 0; i < plan->files->n_snapshot_files; i++)
		if (*plan->files->snapshot_files[i] != '/')
			volumes_verbs_at(plan->files->snapshot_files[i])
			    ->drop(plan->files->snapshot_files[i], plan->uuid, DELETE_OFFERED);
	if (plan->files->n_old_images)
		volumes_delete_firmware(plan);
	leave_undo(plan); /* the VM may have been removed and added again */
	if (plan->files->n_old_images && !plan->set_aside)
		printf("%zu Ceph image%s and ", plan->files->n_old_images,
		       plural(plan->files->n_old_images));
	if (!plan->set_aside)
		printf("%zu file%s deleted", own.n_paths, own.n_paths == 1 ? "" : "s");
	tell_kept_volumes(plan->xml);
	for (size_t i = 0; i < own.n_paths; i++)
		delete_one(own.paths[i]);
	for (size_t i = 0; i < own.n_folders; i++) {
		folder_delete_replica_files(own.folders[i], plan->uuid);
		record_tidy_folder(own.folders[i], plan->uuid);
		path_sync(own.folders[i]);
		if (!folder_belongs_to(own.folders[i], plan->uuid))
			continue;
		if (folder_has_only(own.folders[i], firmware))
			folder_discard(own.folders[i], plan->uuid, DELETE_OFFERED);
		else
			printf("; %s is kept, because it holds other files", own.folders[i]);
	}
}
