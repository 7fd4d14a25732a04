/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of a restore's plan that depend on which files still exist: left-out disks, and templates. */
#include "cli/backups/restore.h"

#include "base/text.h"
#include "cli/backups/remains.h"
#include "proto/message.h"
#include "storage/innermost.h"

static bool is_mounted(const struct restore_shared *s, const char *path)
{
	const Hv__StorageListResponse *list = s->storages->storage_list;
	const Hv__StorageItem *storage =
	    INNERMOST_ITEM(path, list->storages, list->n_storages, place);

	for (size_t i = 0; storage && i < storage->n_hosts; i++)
		if (storage->hosts[i]->usable || strcmp(storage->hosts[i]->state, "waiting") == 0)
			return true;
	return !storage;
}

bool restore_find_lost_disks(struct cli *cli, const struct restore_shared *s,
			     const Hv__BackupPlan *answer, Hv__BackupQuery *ret)
{
	_cleanup_remains_ struct remains found = {0};

	if (!answer->n_skipped_disks || cli->options.name || cli->options.force)
		return false;
	remains_of_xml(cli, s->storages->storage_list, answer->plan->xml, &found);
	for (size_t i = 0; !found.silent && i < found.count; i++) {
		const Hv__Remnant *f = found.files[i];

		if (f->state == REMNANT(MISSING) && is_mounted(s, f->source) &&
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

bool restore_template_is_hurt(struct cli *cli, const struct restore_shared *s, const char *name)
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

	if (!*shown->template_id || cli->options.force)
		return HV_OK;
	if (!restore_template_is_hurt(cli, s, name))
		return cli_fail(
		    cli, HV_REFUSED, "--as NAME, for a copy; or --force, if their data is damaged",
		    "VM '%s' is a template, and has its disks, which never change", name);
	clone = keeps_paths(answer->plan->files) ? NULL : surviving_clone(cli, s, shown);
	if (!clone)
		return HV_OK;
	return cli_fail(
	    cli, HV_REFUSED,
	    "another point, on the template's own storage; or restore the clones first; or "
	    "--force, if the disks have not changed since this point",
	    "thin clone %s could not use the restored template: point %s is not known to "
	    "be from after 'vm template', or the disks would leave their storage",
	    clone, answer->point->id);
}
