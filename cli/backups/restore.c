/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm restore: this host plans the VM from a point, and the rest is as for an import.
 * With --replace the plan is for the task "replace" of a VM that the cluster has.
 */
#include "cli/backups/lookup.h"
#include "cli/backups/restore_outcome.h"
#include "cli/confirm.h"
#include "cli/format.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/task.h"
#include "cli/vm/write_check.h"
#include "proto/storage_kind.h"

#include <jansson.h>
#include <string.h>

static enum hv_rc check_words(struct cli *cli)
{
	const struct options *o = &cli->options;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc == HV_OK && o->replace && (o->name || o->off || (o->disks.count && o->nets.count)))
		return cli_fail(cli, HV_USAGE, "hvcluster help vm restore", "%s",
				o->name || o->off ? "--replace goes with neither --as nor --off"
						  : "--disk changes no network: leave out --net");
	if (rc == HV_OK && o->replace && (o->tags.count || o->notes))
		return cli_fail(cli, HV_USAGE, "hvcluster vm tag, or hvcluster vm notes",
				"with --replace the VM keeps its present tags and notes");
	if (rc == HV_OK && !o->replace && (o->disks.count || o->stop_first || o->delete_snapshots))
		return cli_fail(cli, HV_USAGE, "hvcluster help vm restore",
				"--disk, --stop and --delete-snapshots need --replace");
	if (rc == HV_OK && cli->args[1])
		rc = lookup_check_id(cli, cli->args[1]);
	if (rc == HV_OK && cli->options.name)
		rc = cli_check_name(cli, "VM", cli->options.name);
	return rc == HV_OK && (o->replace || o->instant) ? lookup_gate(cli, GATE_REPLACE) : rc;
}

/* `word`: a name or UUID that the restored VM would have. */
static enum hv_rc check_unused(struct cli *cli, const struct lookup *l, const char *word)
{
	const Hv__VmInfo *vm = lookup_vm(l, word);
	_cleanup_free_ char *hint = NULL;

	if (!vm)
		return HV_OK;
	if (cli->options.name)
		return cli_fail(cli, HV_EXISTS, "another name after --as",
				"there is a VM '%s' already", vm->name);
	hint = hv_xasprintf("the same command with --as NAME, for a copy; or 'hvcluster vm restore "
			    "%s --replace', which puts that VM back to a point of its own",
			    vm->name);
	return cli_fail(cli, HV_EXISTS, hint, "the cluster has VM %s with that name or UUID",
			vm->name);
}

/* Of several targets, the one with the point. An older point is never restored on a guess. */
static enum hv_rc choose_target(struct cli *cli, struct lookup *l, const Hv__BackupTargetInfo **ret)
{
	_cleanup_lookup_ struct lookup all = {.hurries = cli->args[1] != NULL};
	const struct found_point *f = NULL;
	enum hv_rc rc = lookup_targets(cli, l);

	if (rc != HV_OK)
		return rc;
	if (!lookup_has_choice(cli, l))
		return lookup_target(cli, l, ret);
	rc = lookup_point(cli, cli->args[0], cli->args[1], &all, &f);
	if (rc != HV_OK)
		return rc;
	*ret = lookup_target_named(l, f->target);
	if (!cli->args[1] && all.n_unreadable) {
		_cleanup_free_ char *hint =
		    hv_xasprintf("the same command with --target %s", f->target);

		return cli_fail(cli, HV_FAILED, hint,
				"there may be newer points than those on %s: %s", f->target,
				all.unreadable[0]);
	}
	return *ret ? HV_OK
		    : cli_fail(cli, HV_TRY_AGAIN, "the same command again",
			       "the backup targets have changed");
}

/* The cluster's status says nothing about a point or a disk that is missing or does not fit. */
static enum hv_rc report_no_plan(struct cli *cli, const struct host_replies *replies)
{
	_cleanup_free_ char *list = hv_xasprintf("hvcluster backups list %s", cli->args[0]);
	const struct host_reply *r = &replies->at[0];

	if (!replies->count || *r->envelope->hint)
		return cli_query_report(cli, replies);
	if (r->rc == HV_NOT_FOUND || r->rc == HV_CORRUPT)
		return cli_fail(cli, r->rc, list, "%s", r->text);
	if (r->rc == HV_REFUSED || r->rc == HV_USAGE || r->rc == HV_BAD_INPUT ||
	    r->rc == HV_BAD_XML)
		return cli_fail(cli, r->rc, "hvcluster help vm restore", "%s", r->text);
	return cli_query_report(cli, replies);
}

static void warn_of_folder(struct cli *cli, const struct lookup *l, const char *folder)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;

	for (size_t i = 0; i < list->n_targets; i++)
		if (storage_lies_in(folder, list->targets[i]->location))
			cli_note(cli,
				 "warning: %s is in backup target %s, so the VM's disks and those "
				 "backups can be lost together; --folder names another place",
				 folder, list->targets[i]->name);
}

/* The setting vm_storage moves no VM that the cluster has, and --instant needs a folder. */
static enum hv_rc read_storage(struct cli *cli, Hv__VmSpec *spec)
{
	const struct options *o = &cli->options;

	spec->keeps_pools = !o->new_storage && !o->folder && !o->instant;
	return o->new_storage || !(o->replace || o->instant) ? new_vm_storage(cli, spec) : HV_OK;
}

/* The VM of that name in the cluster comes first: its points may have a former name. */
static enum hv_rc ask_for_plan(struct cli *cli, const struct lookup *l, const char *target,
			       Hv__VmSpec *spec, struct host_replies *ret)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_PLAN, .request = &request.base, .quiet = true};
	const Hv__VmInfo *vm = lookup_vm(l, cli->args[0]);
	const Hv__BackupPlan *answer;
	enum hv_rc rc;

	request.target = (char *)target;
	request.vm = vm ? vm->uuid : (char *)cli->args[0];
	request.point = (char *)(cli->args[1] ? cli->args[1] : "");
	request.spec = spec;
	/* A fill takes long, and another VM could get the image meanwhile. */
	request.drops_images = !cli->options.instant;
	request.disks = (char **)cli->options.disks.items;
	request.n_disks = cli->options.disks.count;
	rc = cli_query_one(cli, &query, ret);
	if (rc == HV_NOT_FOUND && !cli->options.replace && strcmp(request.vm, cli->args[0]) != 0) {
		host_replies_done(ret);
		request.vm = (char *)cli->args[0];
		rc = cli_query_one(cli, &query, ret);
	}
	if (rc != HV_OK)
		return report_no_plan(cli, ret);
	answer = ret->at[0].body;
	if (!answer->point || !answer->plan || !answer->plan->files ||
	    (cli->options.replace && !answer->plan->files->replacement))
		return cli_fail(cli, HV_PROTOCOL, "hvcluster upgrade",
				"the host's answer has no plan in it");
	for (size_t i = 0; cli->options.instant && i < answer->plan->files->n_files; i++)
		if (*answer->plan->files->files[i]->image)
			return cli_fail(cli, HV_REFUSED,
					"leave out --instant; or add --folder, and later use "
					"'hvcluster disk move'",
					"--instant makes files, and cannot restore into Ceph");
	warn_of_folder(cli, l, answer->plan->files->folder);
	return HV_OK;
}

/* Also without --start, because any operator can start a VM that the cluster has. */
static enum hv_rc check_other_cluster(struct cli *cli, const Hv__BackupPoint *foreign)
{
	_cleanup_free_ char *cluster =
	    format_clean(*foreign->cluster ? foreign->cluster : "unknown", false);
	_cleanup_free_ char *hint =
	    hv_xasprintf("make sure that its hosts are off and stay off, and add --off %s; or "
			 "--as NAME, for a copy",
			 cluster);

	if (cli->options.off && strcmp(cli->options.off, cluster) == 0)
		return HV_OK;
	return cli_fail(cli, HV_REFUSED, hint,
			"point %s of this VM is from a cluster '%s' that is not known to be this "
			"one, and that may still run the VM; nothing was changed",
			foreign->id, cluster);
}

/* The VM may have moved to another cluster since the chosen point, so its newest one counts first. */
static enum hv_rc check_writers(struct cli *cli, struct lookup *l,
				const Hv__BackupTargetInfo *target, const Hv__BackupPoint *chosen)
{
	const Hv__BackupPoint *newest = chosen;
	enum hv_rc rc;

	cli->options.target = target->name; /* its answer is needed, however slow, and no other */
	rc = lookup_points(cli, chosen->uuid, l);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < l->n_points; i++)
		if (strcmp(l->points[i].target, target->name) == 0 &&
		    l->points[i].point->time_s > newest->time_s)
			newest = l->points[i].point;
	if (strcmp(newest->writer, target->writer) != 0)
		return check_other_cluster(cli, newest);
	return strcmp(chosen->writer, target->writer) != 0 ? check_other_cluster(cli, chosen)
							   : HV_OK;
}

/* Disks that are not in the point keep their files, which another VM may need by now. */
static enum hv_rc check_skipped_disks(struct cli *cli, const Hv__BackupPlan *answer)
{
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.xml = answer->plan->xml;
	add.started = cli->options.start;
	return answer->n_skipped_disks ? write_check_add(cli, &add, false) : HV_OK;
}

static enum hv_rc check_identity(struct cli *cli, struct lookup *l,
				 const Hv__BackupTargetInfo *target, const Hv__BackupPlan *answer)
{
	enum hv_rc rc = check_unused(cli, l, answer->plan->name);

	if (rc == HV_OK)
		rc = check_unused(cli, l, answer->plan->uuid);
	if (rc == HV_OK)
		rc = check_writers(cli, l, target, answer->point);
	return rc == HV_OK ? check_skipped_disks(cli, answer) : rc;
}

static void tell_point(struct cli *cli, const Hv__BackupPlan *answer)
{
	_cleanup_free_ char *disks = names_joined(answer->skipped_disks, answer->n_skipped_disks);
	_cleanup_free_ char *clean = format_clean(disks, false);
	uint64_t then = point_wall_ms(answer->point), now = format_now_ms();
	char moment[FORMAT_LEN], ago[FORMAT_LEN];
	_cleanup_free_ char *raw =
	    hv_xasprintf("point %s of VM %s", answer->point->id, answer->point->vm);
	_cleanup_free_ char *point = format_clean(raw, false);

	cli_note(cli, "%s was made %s (%s)", point, format_moment(moment, then, now),
		 format_ago(ago, then, now));
	if (cli->options.instant && !cli->options.dry_run)
		cli_note(cli, "with --instant the VM needs the target until its disks are whole");
	if (*clean)
		cli_note(cli, "warning: these disks are not in the point, and %s: %s",
			 cli->options.name ? "the copy lacks them"
					   : "the VM uses them as they are now",
			 clean);
}

/* ---- in place */

static enum hv_rc ask_for_definition(struct cli *cli, const char *name, Hv__VmSpec *spec)
{
	_cleanup_response_ Hv__ControlResponse *shown = NULL;
	const char *typed = cli->args[0];
	enum hv_rc rc;

	cli->args[0] = name; /* a UUID may have been typed */
	rc = cli_ask_vm(cli, true, false, &shown);
	cli->args[0] = typed;
	if (rc == HV_OK)
		message_set(&spec->source_xml, shown->vm_show->xml);
	return rc;
}

/* The plan gets the VM's present name, and its new definition. */
static enum hv_rc plan_in_place(struct cli *cli, struct host_replies *ret)
{
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	_cleanup_lookup_ struct lookup l = {0};
	const Hv__BackupTargetInfo *target = NULL;
	const Hv__VmInfo *vm;
	Hv__VmPlan *plan;
	enum hv_rc rc = check_words(cli);

	if (rc == HV_OK)
		rc = choose_target(cli, &l, &target);
	if (rc == HV_OK)
		rc = lookup_vms(cli, &l);
	if (rc != HV_OK)
		return rc;
	vm = lookup_vm(&l, cli->args[0]);
	if (!vm) {
		cli_fail(cli, HV_NOT_FOUND, "the same command without --replace",
			 "the cluster has no VM '%s' to replace", cli->args[0]);
		return HV_NOT_FOUND;
	}
	for (size_t i = 0; i < cli->options.nets.count; i++)
		MESSAGE_APPEND(spec, networks, hv_xstrdup(cli->options.nets.items[i]));
	rc = new_vm_path(cli, cli->options.folder, &spec->parent_folder);
	if (rc == HV_OK)
		rc = read_storage(cli, spec);
	if (rc == HV_OK)
		rc = ask_for_definition(cli, vm->name, spec);
	if (rc == HV_OK)
		rc = ask_for_plan(cli, &l, target->name, spec, ret);
	if (rc != HV_OK)
		return rc;
	plan = ((Hv__BackupPlan *)ret->at[0].body)->plan;
	message_set(&plan->name, vm->name);
	message_set(&plan->xml, plan->files->replacement->xml);
	return HV_OK;
}

/* The question is about the very plan that is sent: a backup may make a newer point meanwhile. */
static enum hv_rc confirm_plan(struct cli *cli, const Hv__BackupPlan *answer)
{
	const Hv__Replacement *r = answer->plan->files->replacement;
	struct loss loss = {0};
	char ago[FORMAT_LEN];

	loss_add(&loss, "%s %s go%s back to point %s (made %s).",
		 cli->options.disks.count ? "The named disks of VM" : "VM", answer->plan->name,
		 cli->options.disks.count ? "" : "es", answer->point->id,
		 format_ago(ago, point_wall_ms(answer->point), format_now_ms()));
	if (r->n_old_files)
		loss_add(&loss, "These files are deleted for good, with all changes since then:");
	for (size_t i = 0; i < r->n_old_files; i++)
		loss_add(&loss, "  %s", r->old_files[i]);
	if (cli->options.delete_snapshots)
		loss_add(&loss, "All snapshots of the VM are deleted.");
	if (*r->remarks)
		loss_add(&loss, "Besides, %s.", r->remarks);
	return confirm_ask(cli, &loss);
}

static enum hv_rc send_replacement(struct cli *cli, const char *from, const Hv__BackupPlan *answer)
{
	const Hv__VmPlan *plan = answer->plan;
	_cleanup_free_ char *disks =
	    names_joined((char *const *)cli->options.disks.items, cli->options.disks.count);
	_cleanup_free_ char *summary =
	    hv_xasprintf("restore %s%sfrom %s in %s", disks, *disks ? " " : "", from,
			 *plan->files->pool ? plan->files->pool : plan->files->folder);
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmFiles *files = plan->files;
	enum hv_rc rc = new_vm_check_hosts(cli, plan->xml, files, NULL);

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
	return cli_task(cli, &task, &files->base,
			files->start ? "restored and started" : "restored");
}

/* ---- the command */

static enum hv_rc begin_task(struct cli *cli, const struct host_replies *planned)
{
	const struct new_vm vm = {"restore", "restored", .start = cli->options.start};
	const Hv__BackupPlan *answer = planned->at[0].body;
	_cleanup_free_ char *from =
	    hv_xasprintf("point %s of %s", answer->point->id, answer->point->vm);
	json_auto_t *extra = json_of(&answer->base);
	enum hv_rc rc;

	answer->plan->files->instant = cli->options.instant;
	json_object_del(extra, "plan");
	restore_outcome_add(cli, answer->plan, extra);
	cli->json_extra = extra;
	rc = cli->options.replace && !cli->options.dry_run
		 ? send_replacement(cli, from, answer)
		 : new_vm_carry_out(cli, &vm, from, answer->plan, planned);
	cli->json_extra = NULL;
	if (rc == HV_OK && !cli->options.dry_run)
		restore_outcome_tell(cli, answer->plan, extra);
	return rc;
}

static enum hv_rc plan_new_vm(struct cli *cli, struct host_replies *ret)
{
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	_cleanup_lookup_ struct lookup l = {0};
	const char *copy = cli->options.name;
	const Hv__BackupTargetInfo *target = NULL;
	enum hv_rc rc = check_words(cli);

	if (copy)
		message_set(&spec->name, copy);
	if (rc == HV_OK)
		rc = choose_target(cli, &l, &target);
	if (rc == HV_OK)
		rc = lookup_vms(cli, &l);
	if (rc == HV_OK)
		rc = check_unused(cli, &l, copy ? copy : cli->args[0]);
	if (rc == HV_OK)
		rc = read_storage(cli, spec);
	if (rc == HV_OK)
		rc = new_vm_complete(cli, spec);
	if (rc == HV_OK)
		rc = ask_for_plan(cli, &l, target->name, spec, ret);
	return rc != HV_OK || copy ? rc : check_identity(cli, &l, target, ret->at[0].body);
}

enum hv_rc cmd_vm_restore(struct cli *cli)
{
	_cleanup_replies_ struct host_replies planned = {0};
	enum hv_rc rc = (cli->options.replace ? plan_in_place : plan_new_vm)(cli, &planned);

	if (rc != HV_OK)
		return rc;
	tell_point(cli, planned.at[0].body);
	return begin_task(cli, &planned);
}
