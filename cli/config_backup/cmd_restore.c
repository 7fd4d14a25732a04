/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster config restore: shows the plan (restore_plan.h), asks, and sends its commands. */
#include "cli/config_backup/cmd_restore.h"

#include "cli/backups/restore_sites.h"
#include "cli/config_backup/backup_file.h"
#include "cli/device/devices.h"
#include "cli/dry_run.h"
#include "cli/inventory/newer.h"
#include "cli/output/document.h"
#include "cli/output/format.h"
#include "cli/lun/lun.h"
#include "cli/output/notice.h"
#include "cli/config_backup/restore_local.h"
#include "cli/config_backup/restore_replica.h"
#include "cli/members/setting_up.h"
#include "cli/snapshot.h"
#include "cli/vm/write_check.h"
#include "cli/recover/plan.h"
#include "proto/message.h"
#include "resource/state/level.h"
#include "resource/state/login_factor.h"

#include <jansson.h>
#include <string.h>

static const char *const action_names[] = {
    [RESTORE_PRESENT] = "present", [RESTORE_KEEP] = "keep",   [RESTORE_SKIP] = "skip",
    [RESTORE_ADD] = "restore",	   [RESTORE_START] = "start",
};

/* ---- checks */

/* Also as another site's VM, of which the plan says why it is not restored. */
static bool has_vm(const Hv__Backup *b, const char *name)
{
	for (size_t i = 0; i < b->n_commands; i++) {
		const Hv__Command *cmd = b->commands[i];

		if ((cmd->body_case == HV__COMMAND__BODY_VM_ADD &&
		     strcmp(cmd->vm_add->name, name) == 0) ||
		    (cmd->body_case == HV__COMMAND__BODY_REPLICA_ADD &&
		     strcmp(cmd->replica_add->vm, name) == 0))
			return true;
	}
	return false;
}

static enum hv_rc read_backup(struct cli *cli, Hv__Backup **ret)
{
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = backup_file_read(cli->args[0], ret, &why);

	if (rc != HV_OK)
		return cli_fail(
		    cli, rc,
		    rc == HV_REFUSED
			? "install that release"
			: "a file that " QUOTED_CMD(
			      "hvcluster config save") " has written; for a VM with its "
						       "disks: " CMD("hvcluster vm restore VM"),
		    "%s", why);
	for (size_t i = 1; i < cli->n_args; i++)
		if (!has_vm(*ret, cli->args[i]))
			return cli_fail(
			    cli, HV_NOT_FOUND, "hvcluster config restore FILE --dry-run",
			    "there is no VM " SUBJECT " in %s", cli->args[i], cli->args[0]);
	return HV_OK;
}

static enum hv_rc check_cluster(struct cli *cli, const Hv__Backup *b, const struct snapshot *now)
{
	const char *expected =
	    cli->options.from_cluster ? cli->options.from_cluster : now->cluster_name;
	_cleanup_free_ char *hint =
	    hv_xasprintf(OPT("--from-cluster") " %s, if its VMs are to move here", b->cluster);

	if (strcmp(b->cluster, expected) != 0)
		return cli_fail(cli, HV_REFUSED, hint,
				"%s is a backup of cluster " SUBJECT ", not of " SUBJECT,
				cli->args[0], b->cluster, expected);
	if (now->stale)
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status", "%s",
				hv_rc_text(HV_NO_QUORUM));
	if (!gate_open(now->c, GATE_VM_RESTORE) || cluster_feature(now->c) < b->level)
		return cli_fail(cli, HV_REFUSED, "hvcluster upgrade",
				"the cluster still has level %u: finish its upgrade first",
				cluster_feature(now->c));
	return HV_OK;
}

static bool brings(const struct restore_plan *plan, Hv__Command__BodyCase kind)
{
	for (size_t i = 0; i < plan->n_steps; i++)
		if (plan->steps[i].action == RESTORE_ADD &&
		    plan->steps[i].command->body_case == kind)
			return true;
	return false;
}

static bool brings_vms(const struct restore_plan *plan)
{
	return brings(plan, HV__COMMAND__BODY_VM_ADD) ||
	       restore_plan_count(plan, RESTORE_START) > 0;
}

static bool lack_only_uuids(const Hv__Backup *b, const struct cluster *c, const char *missing)
{
	_cleanup_free_ char *list = hv_xasprintf(",%s,", missing);

	for (size_t i = 0; i < b->n_nodes; i++) {
		const struct node *n = cluster_node_by_name(c, b->nodes[i]->name);
		_cleanup_free_ char *word = hv_xasprintf(",%s,", b->nodes[i]->name);

		if (strstr(list, word) && (!n || !n->configured || *b->nodes[i]->host_uuid ||
					   (n->setup.host_uuid && *n->setup.host_uuid)))
			return false;
	}
	return true;
}

/* Also without --start, because any operator can start a VM that the cluster has. */
static enum hv_rc check_old_hosts(struct cli *cli, const Hv__Backup *b, const struct cluster *c)
{
	_cleanup_free_ char *missing = restore_missing_hosts(b, c, cli->options.off);
	_cleanup_free_ char *all = restore_missing_hosts(b, c, NULL);
	_cleanup_free_ char *hint =
	    hv_xasprintf("let them join" OR_ELSE
			 "make sure that they are off and stay off, and " ADD_OPT("--off") " %s",
			 all);
	_cleanup_free_ char *same = hv_xasprintf(
	    "if they are the same machines, or the former ones are off for good: " ADD_OPT(
		"--off") " %s",
	    all);
	bool no_uuids;

	if (!*missing || cli->options.off_elsewhere || restore_is_said_off(cli, b->cluster))
		return HV_OK;
	no_uuids = lack_only_uuids(b, c, missing);
	return cli_fail(cli, HV_REFUSED, no_uuids ? same : hint,
			"these machines of the backup are not known to be in this cluster, and may "
			"still run its VMs: %s; %snothing was changed",
			missing,
			no_uuids
			    ? "it has hosts of these names, but they have no SMBIOS UUID to be "
			      "recognized by; "
			    : "");
}

/* ---- output */

static void show_plan(struct cli *cli, const Hv__Backup *b, const struct restore_plan *plan)
{
	_cleanup_(table_done) struct table t = {0};
	char moment[FORMAT_LEN], ago[FORMAT_LEN];

	out_printf(&cli->out, BOLD, "Backup of cluster %s, made %s (%s)\n", b->cluster,
		   format_moment(moment, b->wall_ms, format_now_ms()),
		   format_ago(ago, b->wall_ms, format_now_ms()));
	table_init(&t, 2, "ACTION|OBJECT|REMARK");
	for (size_t i = 0; i < plan->n_steps; i++) {
		const struct restore_step *step = &plan->steps[i];

		if (step->action == RESTORE_PRESENT)
			continue;
		table_cell(&t, step->action == RESTORE_SKIP ? YELLOW : PLAIN, "%s",
			   action_names[step->action]);
		table_cell(&t, PLAIN, "%s", step->object);
		table_cell(&t, PLAIN, "%s", step->remark);
	}
	if (table_rows(&t))
		table_print(&t, &cli->out);
	out_printf(&cli->out, PLAIN, "Already as in the backup: %zu.\n",
		   restore_plan_count(plan, RESTORE_PRESENT));
	fflush(cli->out.file);
}

json_t *restore_steps_json(const struct restore_plan *plan)
{
	json_t *steps = json_array();

	for (size_t i = 0; i < plan->n_steps; i++) {
		const struct restore_step *step = &plan->steps[i];
		_cleanup_free_ char *remark = format_clean(step->remark, false);

		json_array_append_new(steps, json_pack("{s:s,s:s,s:s}", "action",
						       action_names[step->action], "object",
						       step->object, "remark", remark));
	}
	return steps;
}

/* ---- restoring */

bool restore_was_interrupted(enum hv_rc rc)
{
	return rc == HV_TIMEOUT || hv_rc_exit_status(rc) == hv_rc_exit_status(HV_NO_QUORUM);
}

enum hv_rc restore_send_step(struct cli *cli, const struct restore_step *step, bool *late)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	bool json = cli->options.json;
	enum hv_rc rc = HV_OK;

	request.body_case = HV__CONTROL_REQUEST__BODY_COMMAND;
	request.command = step->command;
	cli->options.json = false;
	if (step->command->body_case == HV__COMMAND__BODY_VM_START && !*late)
		rc = write_check_start(cli, step->command->vm_start->name, late);
	if (rc == HV_OK)
		rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_COMMAND, &response);
	cli->options.json = json;
	if (rc != HV_OK)
		cli_notice(cli, NOTICE_PARTLY_DONE, "the step '%s %s' has failed",
			   action_names[step->action], step->object);
	else if (*response->command->warning)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s: %s", step->object,
			   response->command->warning);
	if (rc == HV_OK && step->command->body_case == HV__COMMAND__BODY_DEVICE_ADD)
		named_device_await(cli, step->command->device_add);
	if (rc == HV_OK && step->command->body_case == HV__COMMAND__BODY_STORAGE_ADD &&
	    lun_is_kind(step->command->storage_add->kind))
		lun_tell_of_untouched(cli, step->command->storage_add);
	return rc;
}

bool restore_may_end_login(const struct cli *cli, const struct restore_step *step)
{
	return cli->caller && step->action == RESTORE_ADD &&
	       step->command->body_case == HV__COMMAND__BODY_SETTING_SET &&
	       strcmp(step->command->setting_set->key, FACTOR_SETTING) == 0;
}

/* A command that is refused does not keep the others back. */
static enum hv_rc send_steps(struct cli *cli, const struct restore_plan *plan,
			     enum restore_action action, bool last)
{
	size_t failed = 0;
	bool late = false;

	for (size_t i = 0; i < plan->n_steps; i++) {
		enum hv_rc rc = plan->steps[i].action == action &&
					restore_may_end_login(cli, &plan->steps[i]) == last
				    ? restore_send_step(cli, &plan->steps[i], &late)
				    : HV_OK;

		if (restore_was_interrupted(rc))
			return cli_fail(cli, rc, SAME_COMMAND " again",
					"the restore was interrupted");
		failed += rc != HV_OK;
	}
	if (failed)
		return cli_fail(cli, HV_FAILED, "fix the causes, then " SAME_COMMAND " again",
				"%zu of %zu steps have failed%s", failed,
				restore_plan_count(plan, action),
				action == RESTORE_ADD ? "; no VM was started" : "");
	return HV_OK;
}

static enum hv_rc carry_out(struct cli *cli, const struct restore_plan *plan)
{
	size_t adds = restore_plan_count(plan, RESTORE_ADD);
	size_t starts = restore_plan_count(plan, RESTORE_START);
	size_t skips = restore_plan_count(plan, RESTORE_SKIP);
	enum hv_rc rc = adds || starts ? setup_confirm(cli) : HV_OK;
	enum hv_rc last_rc;

	if (rc != HV_OK)
		return rc;
	rc = send_steps(cli, plan, RESTORE_ADD, false);
	if (rc == HV_OK)
		rc = send_steps(cli, plan, RESTORE_START, false);
	last_rc = restore_was_interrupted(rc) ? rc : send_steps(cli, plan, RESTORE_ADD, true);
	if (rc != HV_OK || last_rc != HV_OK)
		return rc != HV_OK ? rc : last_rc;
	if (!cli->options.json) {
		out_printf(&cli->out, PLAIN, "Restored: %zu.\n", adds);
		if (starts)
			out_printf(
			    &cli->out, PLAIN,
			    "VMs to be started: %zu. 'hvcluster status' shows those that wait.\n",
			    starts);
		else if (brings_vms(plan) && !cli->options.start)
			out_printf(&cli->out, PLAIN,
				   "The same command with --start starts the VMs that ran at the "
				   "time of the backup.\n");
	}
	if (skips)
		return cli_fail(cli, HV_HELD, SAME_WITH("--dry-run") " shows why",
				"the restore is incomplete; skipped: %zu", skips);
	return HV_OK;
}

static void hold_steps(const struct restore_plan *plan, enum restore_action action)
{
	for (size_t i = 0; i < plan->n_steps; i++)
		if (plan->steps[i].action == action)
			dry_run_hold(plan->steps[i].command);
}

/* A step that is refused makes the whole restore fail. */
static enum hv_rc try_steps(struct cli *cli, const struct restore_plan *plan)
{
	enum hv_rc rc;

	hold_steps(plan, RESTORE_ADD);
	hold_steps(plan, RESTORE_START);
	rc = dry_run_try(cli, NULL, (struct plan_trial){.tells_obstacles = true});
	return dry_run_ends(cli, rc == HV_OK || restore_was_interrupted(rc) ? rc : HV_FAILED);
}

/* "restore web1" has the former title, and the file that "backup web1" has written. */
static void name_other_command(struct cli *cli, const Hv__Backup *b, const struct cluster *c)
{
	const char *word = cli->args[0];

	if (cli->first_word && strcmp(cli->first_word, "restore") == 0 &&
	    (has_vm(b, word) || cluster_vm_by_name(c, word)))
		cli_notice(cli, NOTICE_RESTORE_WARNING,
			   "the disks of VM %s are NOT restored by this command, which reads the "
			   "cluster's configuration from a file of that name; for its disks: "
			   "hvcluster vm restore %s",
			   word, word);
}

static bool has_place(const Hv__VmRecord *list, const char *folder)
{
	for (size_t i = 0; i < list->n_storages; i++)
		if (storage_lies_in(folder, list->storages[i]->place))
			return true;
	return false;
}

/* The result only holds a list. A backup lacks the storages that came with their VMs. */
static Hv__VmRecord *saved_places(const Hv__Backup *saved)
{
	Hv__VmRecord *list = MESSAGE_NEW(vm_record);

	for (size_t i = 0; i < saved->n_commands; i++) {
		const Hv__Command *cmd = saved->commands[i];
		const char *xml =
		    cmd->body_case == HV__COMMAND__BODY_VM_ADD ? cmd->vm_add->xml : NULL;

		if (cmd->body_case == HV__COMMAND__BODY_STORAGE_ADD)
			MESSAGE_APPEND(list, storages, message_copy(&cmd->storage_add->base));
		for (char *folder; xml && (folder = restore_next_folder(&xml)); free(folder))
			if (*folder && !has_place(list, folder))
				MESSAGE_APPEND(list, storages,
					       recovery_bare_folder(storage_is_vm_folder(folder)
									? path_parent(folder)
									: hv_xstrdup(folder)));
	}
	return list;
}

static void hold_start(void *plan, const struct found_state *newer)
{
	if (newer->found)
		restore_plan_hold_start(plan, newer->found->record, newer->uuid);
}

static void tell_newer(struct cli *cli, const Hv__Backup *b, struct restore_plan *plan)
{
	_cleanup_free_ struct found_state *taken = hv_xcalloc(plan->n_steps + 1, sizeof(*taken));
	_cleanup_message_ Hv__VmRecord *places = saved_places(b);
	size_t count = 0;

	for (const struct restore_step *s = plan->steps; s && s < plan->steps + plan->n_steps;
	     s++) {
		if ((s->action != RESTORE_ADD && s->action != RESTORE_SKIP) || !s->command ||
		    s->command->body_case != HV__COMMAND__BODY_VM_ADD)
			continue;
		taken[count] = state_of_saved(b);
		taken[count++].uuid = s->command->vm_add->uuid;
	}
	newer_tell_all(
	    cli, taken, count,
	    &(struct newer_saved){places->storages, places->n_storages, hold_start, plan});
}

enum hv_rc cmd_restore(struct cli *cli)
{
	struct copy_search search = {0};
	struct disk_search disks = {.cli = cli};
	const struct restore_options options = {.vms = cli->args + 1,
						.n_vms = cli->n_args - 1,
						.start = cli->options.start,
						.same_fencing = cli->options.same_fencing,
						.find_copy = restore_find_copy,
						.user = &search,
						.find_disks = restore_find_disks,
						.disks = &disks};
	_cleanup_backup_ Hv__Backup *b = NULL;
	_cleanup_(snapshot_done) struct snapshot now = {0};
	_cleanup_(restore_plan_done) struct restore_plan plan = {0};
	enum hv_rc rc = read_backup(cli, &b);

	if (rc == HV_OK)
		rc = snapshot_fetch(cli, &now);
	if (rc == HV_OK)
		rc = check_cluster(cli, b, &now);
	if (rc != HV_OK)
		return rc;
	name_other_command(cli, b, now.c);
	search.backup = b;
	disks.backup = b;
	disks.c = now.c;
	restore_plan_init(&plan, b, now.c, &options);
	tell_newer(cli, b, &plan);
	if (!cli->options.json)
		show_plan(cli, b, &plan);
	if (!options.n_vms || brings_vms(&plan))
		restore_name_sites(cli, b, now.c);
	if (brings_vms(&plan))
		cli_notice(cli, NOTICE_RESTORE_PLAN,
			   "disks that were moved, merged or attached after the backup are "
			   "detected only by a VM's record: if in doubt, read " QUOTED_CMD(
			       "hvcluster vm show VM --xml") " before a VM starts");
	/* A restored target keeps its writer id, so `vm restore` will not ask for --off later. */
	if (brings_vms(&plan) || brings(&plan, HV__COMMAND__BODY_BACKUP_TARGET_ADD))
		rc = check_old_hosts(cli, b, now.c);
	if (rc == HV_OK)
		rc = cli->options.dry_run ? try_steps(cli, &plan) : carry_out(cli, &plan);
	if (rc == HV_OK && cli->options.json)
		document_put(cli, json_pack("{sI so}", "wall_ms", (json_int_t)b->wall_ms, "steps",
					    restore_steps_json(&plan)));
	return rc;
}
