/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage repair`: restores a storage's metadata from the copies that the cluster keeps. */
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/lun/change.h"
#include "cli/output/notice.h"
#include "cli/storage/usage.h"
#include "resource/state/storage_list.h"

static bool is_on_storage(const struct lun_change *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_storage; i++)
		if (storage_lies_in(vm->storage[i], c->stored->place))
			return true;
	return false;
}

static enum hv_rc check_stopped(const struct lun_change *c)
{
	_cleanup_free_ char *hint = hv_xasprintf(
	    "stop the VMs that " QUOTED_CMD("hvcluster storage %s") " lists", c->stored->place);

	for (size_t i = 0; i < cluster_vm_count(c->now.c); i++) {
		const struct vm *vm = cluster_vm_at(c->now.c, i);

		if (vm->node && is_on_storage(c, vm))
			return cli_fail(c->cli, HV_REFUSED, hint,
					OPT("--from-copy") " needs all VMs of the storage "
							   "stopped, and %s is not",
					vm->name);
	}
	return HV_OK;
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
static void name_lost_disks(struct cli *cli, const char *vm)
{
	_cleanup_usage_ struct usage u = {0};

	usage_ask(cli, vm, NULL, &u);
	for (size_t i = 0; u.figures && i < u.figures->n_disks; i++) {
		const Hv__DiskUsage *d = u.figures->disks[i];

		if (*d->error && strcmp(d->storage, cli->args[0]) == 0 && !d->medium)
			cli_notice(cli, NOTICE_OPERATION_WARNING,
				   "VM %s cannot start with its disk %s: %s. Get the VM from the "
				   "array's snapshot with " QUOTED_CMD(
				       "hvcluster storage fetch") ", or restore a backup",
				   vm, d->target, d->error);
	}
}

static enum hv_rc finish(struct lun_change *c)
{
	const bool has_changed = *((const Hv__LunStorage *)c->reply.at[0].body)->warning;
	enum hv_rc rc = has_changed ? lun_change_await(c, c->stored) : HV_OK;

	if (!has_changed)
		lun_change_step(c, "its metadata was not damaged");
	for (size_t i = 0; has_changed && rc == HV_OK && i < cluster_vm_count(c->now.c); i++) {
		const struct vm *vm = cluster_vm_at(c->now.c, i);

		if (!vm->node && is_on_storage(c, vm))
			name_lost_disks(c->cli, vm->name);
	}
	return rc == HV_OK ? lun_change_finish(c, c->stored) : rc;
}

static enum hv_rc repair(struct lun_change *c)
{
	_cleanup_survey_ struct lun_survey s = {c->now.c, c->stored, .names = c->stored->source};
	enum hv_rc rc = c->cli->options.from_copy ? check_stopped(c) : HV_OK;

	/* The LUN may be sound, and one host see another in its place. */
	if (rc == HV_OK)
		rc = lun_survey_agreed(c->cli, &s);
	if (rc == HV_OK)
		rc = confirm(c->cli, lun_survey_host(&s));
	if (rc == HV_OK && dry_run_is_on()) {
		lun_change_step(
		    c,
		    "%s would restore what it finds damaged, which only the repair itself can tell",
		    lun_survey_host(&s));
		return dry_run_before_write();
	}
	if (rc == HV_OK)
		rc = record(c->cli);
	if (rc != HV_OK)
		return rc;
	lun_change_step(c, "repairing on %s", lun_survey_host(&s));
	if (lun_change_call(c, lun_survey_host(&s), LUN_CALL(REPAIR), "") != HV_OK)
		return cli_query_report(c->cli, &c->reply);
	return finish(c);
}

enum hv_rc cmd_storage_repair(struct cli *cli)
{
	_cleanup_change_ struct lun_change c = {.cli = cli};
	enum hv_rc rc = lun_change_begin(&c, true);

	return rc == HV_OK ? repair(&c) : rc;
}
