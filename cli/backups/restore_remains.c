/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of a restore's plan that depend on which files still exist: left-out disks, and templates. */
#include "cli/backups/restore.h"

#include "base/text.h"
#include "cli/backups/remains.h"
#include "cli/output/notice.h"
#include "cli/storage/storages.h"
#include "proto/message.h"

/* The storages, once the hosts have looked at them. A new answer is kept in *ret_fresh. */
static const Hv__StorageListResponse *
settled_storages(struct cli *cli, const struct restore_shared *s, Hv__ControlResponse **ret_fresh)
{
	if (remains_must_wait(s->storages->storage_list)) {
		remains_await_storages(cli, s->storages_ms);
		if (cli_storages(cli, NULL, true, ret_fresh) == HV_OK)
			return (*ret_fresh)->storage_list;
	}
	return s->storages->storage_list;
}

bool restore_find_lost_disks(struct cli *cli, const struct restore_shared *s,
			     const Hv__BackupPlan *answer, Hv__BackupQuery *ret)
{
	_cleanup_remains_ struct remains found = {0};
	_cleanup_response_ Hv__ControlResponse *fresh = NULL;
	const Hv__StorageListResponse *storages;

	if (!answer->n_skipped_disks || cli->options.name || cli->options.force)
		return false;
	storages = settled_storages(cli, s, &fresh);
	remains_of_xml(cli, storages, answer->plan->xml, &found);
	for (size_t i = 0; i < found.count; i++) {
		const Hv__Remnant *f = found.files[i];

		if (remains_is_gone(&found, storages, i) &&
		    texts_have(answer->skipped_disks, answer->n_skipped_disks, f->target))
			MESSAGE_APPEND(ret, lost_disks, hv_xstrdup(f->target));
	}
	return ret->n_lost_disks;
}

/* ---- templates */

static void look_at_vm(struct cli *cli, const struct restore_shared *s, const char *name,
		       struct remains *ret)
{
	_cleanup_response_ Hv__ControlResponse *shown = NULL;
	const char *typed = cli->args[0];

	cli->args[0] = name;
	if (cli_ask_vm(cli, true, false, &shown) == HV_OK)
		remains_of_xml(cli, s->storages->storage_list, shown->vm_show->xml, ret);
	cli->args[0] = typed;
}

bool restore_template_is_lost(struct cli *cli, const struct restore_shared *s, const char *name)
{
	_cleanup_response_ Hv__ControlResponse *fresh = NULL;
	const Hv__StorageListResponse *storages = settled_storages(cli, s, &fresh);
	_cleanup_remains_ struct remains found = {0};
	bool in_doubt = false;

	look_at_vm(cli, s, name, &found);
	for (size_t i = 0; i < found.count; i++) {
		const Hv__Remnant *f = found.files[i];

		if (f->kind != REMNANT_KIND(DISK))
			continue;
		if (f->state == REMNANT(DAMAGED) || *f->lost_base ||
		    remains_is_gone(&found, storages, i))
			return true;
		in_doubt |= f->state != REMNANT(PRESENT);
	}
	if (in_doubt)
		cli_notice(cli, NOTICE_VM_LEFT_OUT,
			   "template %s is left out, because its disks may only be out of "
			   "reach: " QUOTED_CMD("hvcluster vm restore %s --replace") " restores it",
			   name, name);
	return false;
}

static bool lacks_disk(struct cli *cli, const struct restore_shared *s, const char *name)
{
	_cleanup_remains_ struct remains found = {0};

	look_at_vm(cli, s, name, &found);
	for (size_t i = 0; i < found.count; i++)
		if (found.files[i]->kind == REMNANT_KIND(DISK) &&
		    (found.files[i]->state != REMNANT(PRESENT) || *found.files[i]->lost_base))
			return true;
	return false;
}

static bool keeps_paths(const Hv__VmFiles *files)
{
	for (size_t i = 0; i < files->n_files; i++)
		if (files->files[i]->kind == HV__NEW_FILE__KIND__DISK &&
		    !*files->files[i]->base_path)
			return false;
	return true;
}

/* A clone that has lost its own disks comes back whole from its own point. */
static const char *surviving_clone(struct cli *cli, const struct restore_shared *s,
				   const Hv__VmShowResponse *shown)
{
	for (size_t i = 0; i < shown->n_thin_clones; i++) {
		_cleanup_remains_ struct remains found = {0};

		look_at_vm(cli, s, shown->thin_clones[i], &found);
		if (!found.answered || remains_count(&found, REMNANT_KIND(DISK), REMNANT(PRESENT)))
			return shown->thin_clones[i];
	}
	return NULL;
}

enum hv_rc restore_check_template(struct cli *cli, const struct restore_shared *s,
				  const Hv__VmShowResponse *shown, const Hv__BackupPlan *answer)
{
	const char *name = shown->vm->name, *clone;

	if (!*shown->template_id)
		return HV_OK;
	if (!cli->options.force && !lacks_disk(cli, s, name))
		return cli_fail(
		    cli, HV_REFUSED,
		    OPT("--as NAME") ", for a new VM" OR_ELSE OPT(
			"--force") ", if their data is damaged",
		    "VM " SUBJECT " is a template, and has its disks, which never change", name);
	clone = keeps_paths(answer->plan->files) ? NULL : surviving_clone(cli, s, shown);
	if (!clone)
		return HV_OK;
	return cli_fail(
	    cli, HV_REFUSED,
	    "another restore point, on the template's own storage" OR_ELSE
	    "restore the clones first" OR_ELSE OPT(
		"--force") ", for a restore point from before level 19, if the disks have not "
			   "changed since",
	    "thin clone %s could not use the restored template: restore point %s is not known to "
	    "be from after 'vm template', or the disks would leave their storage",
	    clone, answer->point->id);
}
