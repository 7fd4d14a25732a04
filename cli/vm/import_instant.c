/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `vm import --instant`: its options, and what it tells about the original. */
#include "cli/vm/import.h"

#include "base/text.h"
#include "cli/output/notice.h"
#include "cli/storage/storages.h"
#include "cli/vm/disk_move.h"
#include "proto/storage_kind.h"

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
