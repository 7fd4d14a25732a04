/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm restore: this host plans the VM from a point, and the rest is as for an import. */
#include "cli/backups/lookup.h"
#include "cli/format.h"
#include "cli/vm/new_vm.h"
#include "cli/vm/write_check.h"

#include <jansson.h>
#include <string.h>

static enum hv_rc check_words(struct cli *cli)
{
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc == HV_OK && cli->args[1])
		rc = lookup_check_id(cli, cli->args[1]);
	if (rc == HV_OK && cli->options.name)
		rc = cli_check_name(cli, "VM", cli->options.name);
	return rc;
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
	hint = hv_xasprintf("the same command with --as NAME, for a copy; or first 'hvcluster vm "
			    "remove %s', which keeps its disks",
			    vm->name);
	return cli_fail(
	    cli, HV_EXISTS, hint,
	    "the cluster has VM %s with that name or UUID, and a restore replaces no VM", vm->name);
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
	rc = cli_query_one(cli, &query, ret);
	if (rc == HV_NOT_FOUND && strcmp(request.vm, cli->args[0]) != 0) {
		host_replies_done(ret);
		request.vm = (char *)cli->args[0];
		rc = cli_query_one(cli, &query, ret);
	}
	if (rc != HV_OK)
		return cli_query_report(cli, ret);
	answer = ret->at[0].body;
	if (!answer->point || !answer->plan || !answer->plan->files)
		return cli_fail(cli, HV_PROTOCOL, "hvcluster upgrade",
				"the host's answer has no plan in it");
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
	enum hv_rc rc = lookup_points(cli, chosen->uuid, l);

	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < l->n_points; i++)
		if (l->points[i].point->time_s > newest->time_s)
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
	if (*clean)
		cli_note(cli, "warning: these disks are not in the point, and %s: %s",
			 cli->options.name ? "the copy lacks them"
					   : "the VM uses them as they are now",
			 clean);
}

static enum hv_rc begin_task(struct cli *cli, const struct host_replies *planned)
{
	const struct new_vm vm = {"restore", "restored", .start = cli->options.start};
	const Hv__BackupPlan *answer = planned->at[0].body;
	_cleanup_free_ char *from =
	    hv_xasprintf("point %s of %s", answer->point->id, answer->point->vm);
	json_auto_t *extra = json_of(&answer->base);
	enum hv_rc rc;

	json_object_del(extra, "plan");
	cli->json_extra = extra;
	rc = new_vm_carry_out(cli, &vm, from, answer->plan, planned);
	cli->json_extra = NULL;
	return rc;
}

enum hv_rc cmd_vm_restore(struct cli *cli)
{
	_cleanup_message_ Hv__VmSpec *spec = MESSAGE_NEW(vm_spec);
	_cleanup_replies_ struct host_replies planned = {0};
	_cleanup_lookup_ struct lookup l = {0};
	const char *copy = cli->options.name;
	const Hv__BackupTargetInfo *target = NULL;
	const Hv__BackupPlan *answer;
	enum hv_rc rc = check_words(cli);

	if (copy)
		message_set(&spec->name, copy);
	if (rc == HV_OK)
		rc = lookup_target(cli, &l, &target);
	if (rc == HV_OK)
		rc = lookup_vms(cli, &l);
	if (rc == HV_OK)
		rc = check_unused(cli, &l, copy ? copy : cli->args[0]);
	if (rc == HV_OK)
		rc = new_vm_complete(cli, spec);
	if (rc == HV_OK)
		rc = ask_for_plan(cli, &l, target->name, spec, &planned);
	if (rc != HV_OK)
		return rc;
	answer = planned.at[0].body;
	rc = copy ? HV_OK : check_identity(cli, &l, target, answer);
	if (rc != HV_OK)
		return rc;
	tell_point(cli, answer);
	return begin_task(cli, &planned);
}
