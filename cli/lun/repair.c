/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage repair`: restores a storage's metadata from the copies that the cluster keeps. */
#include "base/text.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/lun/change.h"
#include "cli/output/notice.h"
#include "cli/storage/storages.h"
#include "cli/storage/usage.h"
#include "cli/vm/write_check.h"
#include "resource/state/storage_list.h"

static bool is_on_storage(const struct lun_change *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_storage; i++)
		if (storage_lies_in(vm->storage[i], c->stored->place))
			return true;
	return false;
}

/* NULL: all are stopped. */
static const char *running_vm(const struct lun_change *c)
{
	for (size_t i = 0; i < cluster_vm_count(c->now.c); i++) {
		const struct vm *vm = cluster_vm_at(c->now.c, i);

		if (vm->node && is_on_storage(c, vm))
			return vm->name;
	}
	return NULL;
}

static char *hint_to_stop(const struct lun_change *c)
{
	return hv_xasprintf("stop the VMs that " QUOTED_CMD("hvcluster storage %s") " lists",
			    c->stored->place);
}

static enum hv_rc check_stopped(const struct lun_change *c)
{
	_cleanup_free_ char *hint = hint_to_stop(c);

	if (!running_vm(c))
		return HV_OK;
	return cli_fail(c->cli, HV_REFUSED, hint,
			OPT("--from-copy") " needs all VMs of the storage stopped, and %s is not",
			running_vm(c));
}

static enum hv_rc confirm(struct cli *cli, const char *host)
{
	struct loss loss = {0};

	if (cli->options.from_copy)
		loss_add(
		    &loss,
		    "A damaged catalog of storage %s is replaced with the copy on %s. Files and "
		    "growth that the copy lacks are lost.",
		    cli->args[0], host);
	else
		loss_add(&loss,
			 "LVM's metadata of storage %s is restored. If the array has rolled the "
			 "LUN back, that older state is accepted.",
			 cli->args[0]);
	return cli->options.from_copy ? confirm_or_refuse(cli, &loss) : confirm_ask(cli, &loss);
}

/* The history then shows who has asked. The storage is read again, for the question may be hours old. */
static enum hv_rc record(struct cli *cli)
{
	_cleanup_change_ struct lun_change c = {.cli = cli};
	enum hv_rc rc = lun_change_begin(&c, true);

	return rc == HV_OK ? lun_change_commit(&c, c.stored, NULL) : rc;
}

/* An older state of the LUN lacks the files that snapshots, moves and new disks have made since. */
static void name_lost_disks(struct cli *cli, const char *vm, const Hv__Usage *figures)
{
	for (size_t i = 0; i < figures->n_disks; i++) {
		const Hv__DiskUsage *d = figures->disks[i];

		if (*d->error && strcmp(d->storage, cli->args[0]) == 0 && !d->medium)
			cli_notice(cli, NOTICE_OPERATION_WARNING,
				   "VM %s cannot start with its disk %s: %s. Get the VM from the "
				   "array's snapshot with " QUOTED_CMD(
				       "hvcluster storage fetch") ", or restore a backup",
				   vm, d->target, d->error);
	}
}

/* An overlay on another storage is not rolled back with its base, and nothing in it tells of that. */
static void name_overlays_elsewhere(const struct lun_change *c, const struct vm *vm,
				    const Hv__Usage *figures)
{
	const Hv__DiskUsage *overlay = NULL;
	bool has_files = false;

	for (size_t i = 0; i < vm->n_storage; i++)
		has_files |= !(vm->media_places >> i & 1) &&
			     storage_lies_in(vm->storage[i], c->stored->place);
	for (size_t i = 0; has_files && !overlay && i < figures->n_disks; i++)
		if (figures->disks[i]->layers > 1 &&
		    strcmp(figures->disks[i]->storage, c->stored->name) != 0)
			overlay = figures->disks[i];
	if (overlay)
		cli_notice(
		    c->cli, NOTICE_OPERATION_WARNING,
		    "VM %s has its disk %s on storage %s, which was not rolled back. If that "
		    "lies on a template that was written to after the array's snapshot, the "
		    "disk is damaged: restore a backup",
		    vm->name, overlay->target, overlay->storage);
}

/* After a merge the definition names the base, which has lost the merged writes again. */
static void name_newer_image(struct cli *cli, const char *vm)
{
	_cleanup_free_ char *found = write_check_newer_image(cli, vm);

	if (found)
		cli_notice(
		    cli, NOTICE_OPERATION_WARNING,
		    "VM %s may have too old a disk: %s. If you have deleted its snapshot since the "
		    "array's, give the VM that image with " QUOTED_CMD(
			"hvcluster vm edit") ". Until then it is not backed up",
		    vm, found);
}

static void name_doubts(const struct lun_change *c, const struct vm *vm)
{
	_cleanup_usage_ struct usage u = {0};
	struct cli *cli = c->cli;

	usage_ask(cli, vm->name, NULL, &u);
	if (u.figures) {
		name_lost_disks(cli, vm->name, u.figures);
		name_overlays_elsewhere(c, vm, u.figures);
	}
	name_newer_image(cli, vm->name);
	if (vm->saved.file)
		cli_notice(cli, NOTICE_OPERATION_WARNING,
			   "VM %s is saved. If the LUN was rolled back to before that, its memory "
			   "does not fit its disks: " QUOTED_CMD("hvcluster vm discard %s"),
			   vm->name, vm->name);
}

/* The catalog lists the storage's LUNs, and is rolled back with the first one. */
static void name_dropped_luns(const struct lun_change *c)
{
	const Hv__LunStorage *now = (const Hv__LunStorage *)c->reply.at[0].body;
	_cleanup_free_ char *wwids = hv_xstrdup(c->stored->source);

	for (char *rest = wwids, *wwid; (wwid = strsep(&rest, ","));)
		if (!texts_have(now->luns, now->n_luns, wwid))
			cli_notice(
			    c->cli, NOTICE_OPERATION_WARNING,
			    "LUN %s is not part of the storage as it is now, and is not used. "
			    "To add it again, destroy its data, and run " QUOTED_CMD(
				"hvcluster storage grow %s --lun %s"),
			    wwid, c->stored->name, wwid);
}

static enum hv_rc finish(struct lun_change *c)
{
	const bool has_changed = *((const Hv__LunStorage *)c->reply.at[0].body)->warning;
	enum hv_rc rc = has_changed ? lun_change_await(c, c->stored) : HV_OK;

	if (!has_changed)
		lun_change_step(c, "its metadata was not damaged");
	else
		name_dropped_luns(c);
	for (size_t i = 0; has_changed && rc == HV_OK && i < cluster_vm_count(c->now.c); i++) {
		const struct vm *vm = cluster_vm_at(c->now.c, i);

		if (!vm->node && is_on_storage(c, vm))
			name_doubts(c, vm);
	}
	return rc == HV_OK ? lun_change_finish(c, c->stored) : rc;
}

/* If a host reads each LUN's label and yet cannot use the storage, the catalog is too old or damaged. */
static bool refuses_catalog(const struct lun_change *c, const struct lun_survey *s)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__StorageItem *item;

	for (size_t i = 0; i < s->list->n_luns; i++)
		if (strcmp(s->list->luns[i]->storage, c->stored->name) != 0)
			return false;
	if (cli_storages(c->cli, c->stored->name, true, &r) != HV_OK ||
	    !r->storage_list->n_storages)
		return false;
	item = r->storage_list->storages[0];
	for (size_t i = 0; i < item->n_hosts; i++)
		if (strcmp(item->hosts[i]->node, lun_survey_host(s)) == 0)
			return strcmp(item->hosts[i]->state, "fails") == 0;
	return false;
}

/* Memory that lies on the LUN is rolled back with the disks. Elsewhere it would resume on older ones. */
static bool may_be_saved_elsewhere(const struct lun_change *c, const struct vm *vm)
{
	bool here = false, elsewhere = false;

	for (size_t i = 0; vm->saved.file && i < vm->n_storage; i++)
		if (!(vm->media_places >> i & 1)) {
			here |= storage_lies_in(vm->storage[i], c->stored->place);
			elsewhere |= !storage_lies_in(vm->storage[i], c->stored->place);
		}
	return here && elsewhere;
}

/* A VM that is meant to run resumes as soon as the repair ends, so a warning would come too late. */
static enum hv_rc check_saved(const struct lun_change *c, const struct lun_survey *s)
{
	_cleanup_buffer_ struct buffer names = {0};
	_cleanup_free_ char *hint = NULL;
	const char *first = NULL;

	for (size_t i = 0; i < cluster_vm_count(c->now.c); i++) {
		const struct vm *vm = cluster_vm_at(c->now.c, i);

		if (!may_be_saved_elsewhere(c, vm))
			continue;
		first = first ? first : vm->name;
		buffer_join(&names, ", ", "%s", vm->name);
	}
	if (!first || !refuses_catalog(c, s))
		return HV_OK;
	hint = hv_xasprintf(CMD("hvcluster vm discard %s") COMMA_OR OPT(
				"--force") " if each was saved before the array's snapshot",
			    first);
	return cli_fail(
	    c->cli, HV_REFUSED, hint,
	    "storage %s was rolled back or has a damaged catalog. These VMs are saved and "
	    "have files on another storage too, so their memory may be newer than their "
	    "disks here: %s",
	    c->stored->name, names.data);
}

static enum hv_rc foresee(const struct lun_change *c, const struct lun_survey *s)
{
	_cleanup_free_ char *hint = hint_to_stop(c);

	if (running_vm(c) && refuses_catalog(c, s))
		return cli_fail(
		    c->cli, HV_BUSY, hint,
		    "storage %s was rolled back or has a damaged catalog, so the repair "
		    "needs all its VMs stopped, and VM %s is not",
		    c->stored->name, running_vm(c));
	lun_change_step(
	    c, "%s would restore what it finds damaged, which only the repair itself can tell",
	    lun_survey_host(s));
	if (running_vm(c))
		cli_notice(c->cli, NOTICE_OPERATION_WARNING,
			   "if the LUN was rolled back, the repair needs all VMs of the storage "
			   "stopped, and VM %s is not",
			   running_vm(c));
	return dry_run_before_write();
}

static enum hv_rc report_failure(const struct lun_change *c)
{
	_cleanup_free_ char *hint = hint_to_stop(c);

	if (c->reply.count && c->reply.at[0].rc == HV_BUSY && running_vm(c))
		return cli_fail(c->cli, HV_BUSY, hint, "%s", c->reply.at[0].text);
	return cli_query_report(c->cli, &c->reply);
}

static enum hv_rc repair(struct lun_change *c)
{
	_cleanup_survey_ struct lun_survey s = {c->now.c, c->stored, .names = c->stored->source};
	enum hv_rc rc = c->cli->options.from_copy ? check_stopped(c) : HV_OK;

	/* The LUN may be sound, and one host see another in its place. */
	if (rc == HV_OK)
		rc = lun_survey_agreed(c->cli, &s);
	/* With --from-copy the catalog is damaged, and the disks are as they were. */
	if (rc == HV_OK && !c->cli->options.force && !c->cli->options.from_copy)
		rc = check_saved(c, &s);
	if (rc == HV_OK)
		rc = confirm(c->cli, lun_survey_host(&s));
	if (rc == HV_OK && dry_run_is_on())
		return foresee(c, &s);
	if (rc == HV_OK)
		rc = record(c->cli);
	if (rc != HV_OK)
		return rc;
	lun_change_step(c, "repairing on %s", lun_survey_host(&s));
	if (lun_change_call(c, lun_survey_host(&s), LUN_CALL(REPAIR), "") != HV_OK)
		return report_failure(c);
	return finish(c);
}

enum hv_rc cmd_storage_repair(struct cli *cli)
{
	_cleanup_change_ struct lun_change c = {.cli = cli};
	enum hv_rc rc = lun_change_begin(&c, true);

	return rc == HV_OK ? repair(&c) : rc;
}
