/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm restore: this host plans the VM from a point, and the rest is as for an import.
 * With --replace the plan is for the task "replace" of a VM that the cluster has.
 */
#include "cli/backups/restore.h"

#include "base/plural.h"
#include "base/text.h"
#include "cli/backups/restore_outcome.h"
#include "cli/backups/salvage.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/inventory/newer.h"
#include "cli/output/fault.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "cli/trash/trash.h"
#include "cli/trash/trash.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/task.h"
#include "proto/damaged_disk.h"

#include <jansson.h>
#include <string.h>

static enum hv_rc check_words(struct cli *cli)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc == HV_OK && o->replace && (o->name || (o->disks.count && o->nets.count)))
		return cli_fail(cli, HV_USAGE, "hvcluster help vm restore", AS_WORDED,
				o->name
				    ? OPT("--replace") " does not go with " OPT("--as")
				    : OPT("--disk") " changes no network: " LEAVE_OUT_OPT("--net"));
	if (rc == HV_OK && o->link_down && !o->name)
		return cli_fail(cli, HV_USAGE, "hvcluster help vm restore",
				OPT("--link-down") " is for a new VM, and needs " OPT("--as"));
	if (rc == HV_OK && o->replace && (o->tags.count || o->notes))
		return cli_fail(
		    cli, HV_USAGE, CMD("hvcluster tag add") COMMA_OR CMD("hvcluster vm notes"),
		    "with " OPT("--replace") " the VM keeps its present tags and notes");
	if (rc == HV_OK && o->replace && o->project)
		return cli_fail(cli, HV_USAGE, "hvcluster help project assign",
				"with " OPT("--replace") " the VM stays in its project");
	if (rc == HV_OK && !o->replace && (o->disks.count || o->stop_first || o->delete_snapshots))
		return cli_fail(cli, HV_USAGE, "hvcluster help vm restore",
				OPT("--disk") ", " OPT("--stop") " and " OPT(
				    "--delete-snapshots") " need " OPT("--replace"));
	if (rc == HV_OK)
		rc = salvage_check_words(cli);
	if (rc == HV_OK && cli->args[1])
		rc = lookup_check_id(cli, cli->args[1]);
	if (rc == HV_OK && cli->options.name)
		rc = cli_check_name(cli, "VM", cli->options.name);
	return rc == HV_OK && (o->replace || o->instant) ? lookup_gate(cli, GATE_REPLACE) : rc;
}

static void tell_point(struct cli *cli, const Hv__BackupPlan *answer)
{
	_cleanup_free_ char *disks = names_joined(answer->skipped_disks, answer->n_skipped_disks);
	_cleanup_free_ char *clean = format_clean(disks, false);
	uint64_t then = point_wall_ms(answer->point), now = format_now_ms();
	char moment[FORMAT_LEN], ago[FORMAT_LEN];
	_cleanup_free_ char *raw =
	    hv_xasprintf("restore point %s of VM %s", answer->point->id, answer->point->vm);
	_cleanup_free_ char *point = format_clean(raw, false);

	cli_notice(cli, NOTICE_POINT, "%s was made %s (%s)", point,
		   format_moment(moment, then, now), format_ago(ago, then, now));
	if (is_of_damaged_disk(answer->point->consistency))
		cli_notice(cli, NOTICE_RESTORE_WARNING,
			   "a disk was damaged when this restore point was made, so check the "
			   "guest's data");
	if (cli->options.instant && !cli->options.dry_run)
		cli_notice(
		    cli, NOTICE_RESTORE_PLAN,
		    "with " OPT(
			"--instant") " the VM needs the target until its disks are complete");
	if (*clean)
		cli_notice(cli, NOTICE_RESTORE_WARNING,
			   "these disks are not in the restore point, and %s: %s",
			   cli->options.name ? "the new VM lacks them"
					     : "the VM uses them as they are now",
			   clean);
}

/* The question is about the very plan that is sent: a backup may make a newer point meanwhile. */
static enum hv_rc confirm_plan(struct cli *cli, const Hv__BackupPlan *answer)
{
	const Hv__Replacement *r = answer->plan->files->replacement;
	struct loss loss = {0};
	char ago[FORMAT_LEN];

	loss_add(&loss, "%s %s go%s back to restore point %s (made %s).",
		 cli->options.disks.count ? "The named disks of VM" : "VM", answer->plan->name,
		 cli->options.disks.count ? "" : "es", answer->point->id,
		 format_ago(ago, point_wall_ms(answer->point), format_now_ms()));
	if (r->n_old_files)
		loss_add(&loss,
			 "These files are %s, with all changes since then:", trash_fate(cli));
	for (size_t i = 0; i < r->n_old_files; i++)
		loss_add(&loss, "  %s", r->old_files[i]);
	if (cli->options.accept_loss)
		loss_add(&loss,
			 "What cannot be read of the restore point becomes zeros, even where the "
			 "present disks have it.");
	if (cli->options.delete_snapshots)
		loss_add(&loss, "All snapshots of the VM are deleted.");
	if (*r->remarks)
		loss_add(&loss, "Besides, %s.", r->remarks);
	return confirm_ask(cli, &loss);
}

static enum hv_rc send_replacement(struct cli *cli, const char *from, const struct restore *r)
{
	const Hv__BackupPlan *answer = r->answer;
	const Hv__VmPlan *plan = answer->plan;
	_cleanup_free_ char *disks =
	    names_joined((char *const *)cli->options.disks.items, cli->options.disks.count);
	_cleanup_free_ char *summary =
	    hv_xasprintf("restore %s%sfrom %s in %s", disks, *disks ? " " : "", from,
			 *plan->files->pool ? plan->files->pool : plan->files->folder);
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmFiles *files = plan->files;
	enum hv_rc rc =
	    r->found ? HV_OK
		     : new_vm_check_hosts(cli, plan->xml, files, *r->keeper ? r->keeper : NULL);

	if (rc == HV_OK)
		rc = confirm_plan(cli, answer);
	if (rc != HV_OK)
		return rc;
	files->replacement->deletes_snapshots = cli->options.delete_snapshots;
	files->start = cli->options.start;
	files->stop_first = cli->options.stop_first;
	files->force = cli->options.force;
	task.name = plan->name;
	task.kind = (char *)"replace";
	task.summary = summary;
	if (r->fails_over)
		return cli_task_with_failover(cli, &task, &files->base,
					      files->start ? "taken over, restored and started"
							   : "taken over and restored");
	return cli_task(cli, &task, &files->base,
			files->start ? "restored and started" : "restored");
}

enum hv_rc restore_send(struct cli *cli, const struct restore *r)
{
	const struct new_vm vm = {"restore", "restored", .start = cli->options.start};
	const Hv__BackupPlan *answer = r->answer;
	_cleanup_free_ char *from =
	    hv_xasprintf("point %s of %s", answer->point->id, answer->point->vm);
	json_auto_t *extra = restore_outcome_keys(cli, answer);
	enum hv_rc rc;

	answer->plan->files->instant = cli->options.instant;
	cli->json_extra = extra;
	rc = cli->options.replace ? send_replacement(cli, from, r)
				  : new_vm_carry_out(cli, &vm, from, answer->plan, &r->planned);
	if (rc == HV_TRIED && !r->fails_over)
		rc = new_vm_show_plan(cli, answer->plan, &r->planned, !r->is_refused);
	if (r->is_refused) /* scripts look at the plan before they stop or unlock the VM */
		cli->exit_status = 0;
	cli->json_extra = NULL;
	if (rc == HV_OK && !cli->options.dry_run)
		restore_outcome_tell(cli, answer->plan, extra);
	return rc;
}

struct replace_obstacles restore_obstacles(const struct options *o, const Hv__VmInfo *vm)
{
	return (struct replace_obstacles){.runs = (*vm->node || strcmp(vm->state, "frozen") == 0) &&
						  !o->stop_first,
					  .has_snapshots = vm->snapshots && !o->delete_snapshots};
}

/*
 * Before the plan, so that a failure of the plan hides none of them. The trial needs the plan, names only
 * a task's first obstacle, and leaves the snapshots of a stopped VM to the host.
 */
static enum hv_rc tell_obstacles(struct cli *cli, bool *ret_refused)
{
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = lookup_vms(cli, &l);
	const Hv__VmInfo *vm = rc == HV_OK ? lookup_vm(&l, cli->args[0]) : NULL;

	if (!vm)
		return rc;
	*ret_refused = restore_obstacles(&cli->options, vm).runs || *vm->lock ||
		       (*vm->node && restore_obstacles(&cli->options, vm).has_snapshots);
	if (restore_obstacles(&cli->options, vm).runs)
		cli_obstacle(cli, SAME_WITH("--stop"), "VM %s is %s, not stopped", vm->name,
			     vm->state);
	if (restore_obstacles(&cli->options, vm).has_snapshots)
		cli_obstacle(
		    cli, SAME_WITH("--delete-snapshots"),
		    "VM %s has %u snapshot%s, which cannot be kept without its present disks",
		    vm->name, vm->snapshots, plural(vm->snapshots));
	if (*vm->lock) {
		_cleanup_free_ char *hint = hv_xasprintf("hvcluster vm unlock %s", vm->name);

		cli_obstacle(cli, hint, "VM %s is locked: %s", vm->name, vm->lock);
	}
	return HV_OK;
}

enum hv_rc restore_run(struct cli *cli, bool fails_over)
{
	_cleanup_(restore_shared_done) struct restore_shared shared = {0};
	_cleanup_choice_ struct project_choice choice = {0};
	struct restore r = {0};
	bool is_refused = false;
	enum hv_rc rc = check_words(cli);

	if (rc == HV_OK && cli->options.replace && cli->options.dry_run && !fails_over)
		rc = tell_obstacles(cli, &is_refused);
	if (rc == HV_OK && cli->options.name)
		rc = project_choose(cli, cli->args[0], &choice);
	if (rc == HV_OK && cli->options.instant)
		project_prefer_storage(cli, &choice, NULL, NULL);
	if (rc == HV_OK)
		rc = restore_read_options(cli, &shared);
	if (rc == HV_OK)
		rc = restore_prepare(cli, &shared, &r);
	if (rc == HV_OK) {
		tell_point(cli, r.answer);
		newer_tell(cli, state_of_point(r.answer->point, ""));
		if (cli->options.replace && cli->options.purge)
			trash_warn_of_base(cli, cli->args[0], NULL,
					   "when the files that it lies on are deleted for good");
		restore_outcome_tell_plan(cli, r.answer);
		r.fails_over = fails_over;
		r.is_refused = is_refused;
		rc = restore_send(cli, &r);
	}
	host_replies_done(&r.planned);
	return rc;
}

enum hv_rc cmd_vm_restore(struct cli *cli)
{
	return restore_run(cli, false);
}
