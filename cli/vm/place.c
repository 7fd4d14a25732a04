/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the storage of a new VM's disks, and names it in the VmSpec as a folder or as a pool. */
#include "cli/vm/new_vm.h"

#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "proto/volume_name.h"

bool new_vm_fits_storage(const Hv__StorageItem *s)
{
	return storage_kind_takes_volumes(storage_kind_at(s->place), !s->automatic);
}

void new_vm_set_storage(Hv__VmSpec *spec, const Hv__StorageItem *s)
{
	if (storage_at_has(s->place, NEEDS_OPEN)) {
		message_set(&spec->rbd_place, s->place);
		message_set(&spec->rbd_source, s->source);
	} else {
		message_set(&spec->parent_folder, s->place);
	}
}

enum hv_rc new_vm_path(struct cli *cli, const char *path, char **field)
{
	enum hv_rc rc = new_vm_image(cli, path, field);

	if (rc == HV_OK && path && storage_at_has(*field, NEEDS_OPEN))
		return cli_fail(cli, HV_BAD_INPUT,
				"a file, or " QUOTED_CMD("hvcluster vm create --image"),
				TYPED("%s") " is on %s, and cannot be used here", path,
				storage_kind_title(storage_kind_at(*field)));
	return rc;
}

/*
 * False: the administrator has added no shared storage that takes new VMs, or several storages.
 * Storages with backups do not count.
 */
bool new_vm_take_only_storage(struct cli *cli, Hv__VmSpec *spec)
{
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__StorageItem *only = NULL;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base, &r) !=
	    HV_OK)
		return false;
	for (size_t i = 0; i < r->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = r->storage_list->storages[i];
		bool pool = storage_at_has(s->place, NEEDS_OPEN | CAN_MAKE) && !spec->thin;

		if (s->automatic || *s->backup_target ||
		    !(pool || storage_at_has(s->place, CAN_FOLDERS)))
			continue;
		if (only)
			return false;
		only = s;
	}
	/* A VM that cannot fail over must be asked for. */
	if (!only || !storage_kind_has(storage_kind_find(only->kind), CAN_SHARE) ||
	    only->n_only_hosts == 1)
		return false;
	new_vm_set_storage(spec, only);
	cli_notice(cli, NOTICE_UNDERSTOOD, "the VM goes to %s, the only storage", only->name);
	return true;
}

/* ---- clones */

/* An image in a namespace does not count: its copy is to stay there. */
static bool has_all_disks(const char *place, const Hv__DiskListResponse *list)
{
	bool pool = storage_at_has(place, NEEDS_OPEN);
	const char *prefix = volume_name_bare(place);
	size_t count = 0;

	for (size_t i = 0; i < list->n_disks; i++) {
		const Hv__DiskInfo *d = list->disks[i];

		if (d->readonly || d->shareable || !*d->source)
			continue;
		if (!d->own_file || !storage_lies_in(d->source, prefix) ||
		    (pool && strrchr(d->source, '/') != d->source + strlen(prefix)))
			return false;
		count++;
	}
	return count;
}

/* A clone stays in the pool that has all its original's disks. Such a folder is only the last default. */
enum hv_rc new_vm_clone_storage(struct cli *cli, Hv__VmSpec *spec)
{
	_cleanup_response_ Hv__ControlResponse *disks = NULL, *all = NULL;
	Hv__DeviceListRequest of_vm = HV__DEVICE_LIST_REQUEST__INIT;
	Hv__StorageListRequest any = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_free_ char *usual = NULL;
	enum hv_rc rc = new_vm_storage(cli, spec);
	bool named;

	if (rc != HV_OK || cli->options.new_storage)
		return rc;
	if (spec->thin) /* it cannot follow the setting vm_storage to another pool */
		message_set(&spec->rbd_place, "");
	rc = new_vm_setting(cli, "vm_folder", &usual);
	named = usual || cli->options.folder || *spec->parent_folder || *spec->rbd_place;
	if (rc != HV_OK || (named && !strstr(spec->source_xml, "protocol")))
		return rc;
	of_vm.vm = (char *)cli->args[0];
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &of_vm.base, &disks);
	if (rc == HV_OK)
		rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &any.base, &all);
	for (size_t i = 0; rc == HV_OK && i < all->storage_list->n_storages; i++) {
		const Hv__StorageItem *s = all->storage_list->storages[i];

		if (!has_all_disks(s->place, disks->disk_list))
			continue;
		if (storage_at_has(s->place, NEEDS_OPEN)) {
			new_vm_set_storage(spec, s);
		} else if (!named && storage_at_has(s->place, CAN_FOLDERS) &&
			   strlen(s->place) > strlen(spec->parent_folder)) {
			message_set(&spec->parent_folder, s->place);
		}
	}
	if (named || !*spec->parent_folder)
		return rc;
	if (storage_is_vm_folder(spec->parent_folder)) /* it goes with its VM */
		*strrchr(spec->parent_folder, '/') = '\0';
	cli_notice(cli, NOTICE_UNDERSTOOD, "the clone goes to %s, as its original",
		   spec->parent_folder);
	return rc;
}

static bool is_pool_of(const char *place, const void *disks)
{
	return storage_at_has(place, NEEDS_OPEN) && has_all_disks(place, disks);
}

/* A thin clone of files needs a folder, and one of Ceph's images their pool. */
enum hv_rc new_vm_clone_project(struct cli *cli, Hv__VmSpec *spec, struct project_choice *choice)
{
	Hv__DeviceListRequest of_vm = HV__DEVICE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = project_choose(cli, cli->args[0], choice);
	bool in_pool = false;

	if (rc != HV_OK || !spec->thin || !choice->sets_storage)
		return rc;
	of_vm.vm = (char *)cli->args[0];
	rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_DISK_LIST, &of_vm.base, &r);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < r->disk_list->n_disks; i++) {
		const Hv__DiskInfo *d = r->disk_list->disks[i];

		in_pool |= !d->readonly && *d->source != '/' && strchr(d->source, '/');
	}
	spec->thin = project_prefer_storage(cli, choice, in_pool ? is_pool_of : NULL, r->disk_list);
	if (!spec->thin)
		cli_notice(cli, NOTICE_UNDERSTOOD,
			   "the clone is a full copy, because no storage of project %s can hold a "
			   "thin one",
			   cli->options.project);
	return HV_OK;
}
