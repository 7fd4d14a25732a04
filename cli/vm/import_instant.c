/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm import --instant`: its options, and what it tells about the original. */
#include "base/size.h"
#include "cli/dry_run.h"
#include "cli/storage/room_left.h"
#include "cli/vm/import.h"

#include "base/text.h"
#include "cli/output/notice.h"
#include "cli/storage/storages.h"
#include "cli/vm/disk_move.h"
#include "proto/effect_list.h"
#include "proto/storage_kind.h"

#include <sys/param.h>
#include <sys/stat.h>

enum hv_rc import_read_instant(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;
	_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);
	const char *stray = o->original_off ? "--original-off"
			    : o->move_to    ? "--move-to"
			    : o->no_move    ? "--no-move"
			    : o->bandwidth  ? "--bandwidth"
					    : NULL;
	enum hv_rc rc;

	if (!o->instant)
		return stray ? cli_fail(cli, HV_USAGE, ADD_OPT("--instant") ", or leave it out",
					OPT("%s") " applies only to " OPT("--instant"), stray)
			     : HV_OK;
	if (o->no_move && (o->move_to || o->bandwidth))
		return cli_fail(cli, HV_USAGE, "leave one of them out",
				OPT("--no-move") " excludes " OPT("%s"),
				o->move_to ? "--move-to" : "--bandwidth");
	rc = disk_move_read_options(cli, o->move_to ? o->move_to : "", move);
	spec->instant = MESSAGE_NEW(instant_import);
	message_set(&spec->instant->move_to, move->to);
	spec->instant->bytes_per_s = move->bytes_per_s;
	spec->instant->forced = o->force;
	return rc;
}

enum hv_rc import_choose_word(struct import *im)
{
	const struct options *o = &im->cli->options;

	if (o->instant && foreign_is_from(im->vm, FOREIGN_OVF))
		return cli_fail(im->cli, HV_USAGE,
				LEAVE_OUT_OPT("--instant") ", or import the VM's .vmx",
				"a VM cannot run on the disks of an OVA or OVF");
	if (o->instant && !o->original_off)
		import_need(im, "--original-off",
			    "the VM would run on the original's disks, so the original must be off "
			    "for good: shut it down, and turn off its autostart and high "
			    "availability");
	return HV_OK;
}

/* Another import of a locked disk fails by itself, and a lock in Proxmox VE's definition may be a backup's. */
bool import_is_in_use(const struct import *im)
{
	return *im->vm->in_use && (im->spec->instant || foreign_is_from(im->vm, FOREIGN_VMX) ||
				   foreign_is_from(im->vm, FOREIGN_IMAGE));
}

/* The name of the added storage at this place, or else the place. Malloc'ed. */
static char *name_of_place(struct cli *cli, const char *place)
{
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STORAGE_LIST, &query.base, &r) !=
	    HV_OK)
		return hv_xstrdup(place);
	for (size_t i = 0; i < r->storage_list->n_storages; i++)
		if (!r->storage_list->storages[i]->automatic &&
		    strcmp(r->storage_list->storages[i]->place, place) == 0)
			return hv_xstrdup(r->storage_list->storages[i]->name);
	return hv_xstrdup(place);
}

/* Overlays are files, so a pool of Ceph gets the disks only with the move. */
enum hv_rc import_place_overlays(struct import *im)
{
	Hv__VmSpec *spec = im->spec;
	_cleanup_free_ char *target = NULL;

	if (!spec->instant)
		return HV_OK;
	if (!*spec->parent_folder)
		return cli_fail(
		    im->cli, HV_USAGE,
		    ADD_OPT("--folder") " with a shared folder, such as the original's share",
		    "until their move to Ceph, the VM's new writes need a folder");
	target = name_of_place(im->cli, *spec->rbd_place ? spec->rbd_place : spec->parent_folder);
	if (!*spec->instant->move_to && !im->cli->options.no_move)
		message_set(&spec->instant->move_to, target);
	message_set(&spec->rbd_place, "");
	message_set(&spec->rbd_source, "");
	return HV_OK;
}

void import_list_originals(struct import *im, const Hv__VmPlan *plan)
{
	json_t *originals = json_object_get(im->cli->json_extra, "originals");

	for (size_t i = 0; im->spec->instant && i < plan->files->n_files; i++) {
		const Hv__NewFile *file = plan->files->files[i];

		if (file->on_original)
			json_array_append_new(originals, json_text(file->source));
		else if (file->kind == HV__NEW_FILE__KIND__DISK && *file->source)
			cli_notice(im->cli, NOTICE_DISK_COPIED,
				   "%s is copied before the start: a VM runs only on a disk in one "
				   "plain file that is not compressed",
				   file->source);
	}
}

/* As the check of the move counts them (hypervisor/vm_files/move.c). 0: not known. */
static uint64_t bytes_to_move(const Hv__VmFiles *files)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < files->n_files; i++) {
		const Hv__NewFile *file = files->files[i];
		struct stat st;

		if (!file->on_original)
			continue;
		if (stat(file->source, &st) != 0)
			return 0;
		sum += MIN((uint64_t)st.st_blocks * S_BLKSIZE, file->source_bytes);
	}
	return sum;
}

enum hv_rc import_check_room(struct import *im, const Hv__VmPlan *plan)
{
	char *target = im->spec->instant ? im->spec->instant->move_to : "", *name = plan->name;
	Hv__Effect effect = HV__EFFECT__INIT;
	_cleanup_free_ char *lack = NULL;

	effect.bytes = *target ? bytes_to_move(plan->files) : 0;
	if (!effect.bytes)
		return HV_OK;
	lack = room_lack(target, room_of_target(im->cli, target), effect.bytes + HV_MIB,
			 ROOM_ORDINARY);
	if (lack && !im->cli->options.force)
		return cli_fail(im->cli, HV_NO_CAPACITY,
				OPT("--move-to") " with a larger storage" OR_ELSE ADD_OPT(
				    "--no-move") " to choose one later",
				"the disks could not leave the original: %s", lack);
	if (lack)
		cli_notice(im->cli, NOTICE_VM_OBSTACLE, "the disks cannot leave the original: %s",
			   lack);
	effect.kind = (char *)effect_kind_info(EFFECT_ROOM_NEEDED)->code;
	effect.asked = true;
	effect.vms = &name;
	effect.n_vms = 1;
	effect.object = target;
	effect.detail = (char *)"for the original's data";
	if (!im->cli->task_held)
		dry_run_effect(&effect);
	return HV_OK;
}

void import_tell_way_back(const struct import *im)
{
	const json_t *originals = json_object_get(im->cli->json_extra, "originals"), *file;
	const char *name = im->spec->name;
	_cleanup_buffer_ struct buffer files = {0};
	size_t i;

	json_array_foreach(originals, i, file)
	{
		buffer_join(&files, ", ", "%s", json_string_value(file));
	}
	if (!files.len)
		return;
	cli_notice(
	    im->cli, NOTICE_ORIGINAL_KEPT,
	    "the original is only read, and is the way back, without the writes from now on: "
	    "%s",
	    files.data);
	if (*im->spec->instant->move_to)
		cli_notice(
		    im->cli, NOTICE_ORIGINAL_KEPT,
		    "do not start, change or delete the original until the cluster has moved the "
		    "disks to %s; " QUOTED_CMD("hvcluster vm show %s") " lists what is left",
		    im->spec->instant->move_to, name);
	else
		cli_notice(im->cli, NOTICE_ORIGINAL_KEPT,
			   "do not start, change or delete the original before " QUOTED_CMD(
			       "hvcluster disk move %s all STORAGE") " has ended",
			   name);
}
