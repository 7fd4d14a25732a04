/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster recover: its checks, its one question, and its result. */
#include "cli/dry_run.h"
#include "cli/recover/plan.h"

#include "cli/access/own_login.h"
#include "cli/backups/restore.h"
#include "cli/confirm.h"
#include "cli/output/document.h"
#include "cli/output/notice.h"
#include "cli/config_backup/cmd_restore.h"

#include <sys/prctl.h>

static bool has_word(const struct cli *cli)
{
	return cli->options.off || cli->options.off_elsewhere;
}

static enum hv_rc check_options(struct cli *cli)
{
	const struct options *o = &cli->options;
	const char *of_target = o->restore_at	   ? "--at"
				: o->point	   ? "--configuration"
				: o->as_of	   ? "--as-of"
				: o->password_file ? "--password-file"
						   : NULL;

	if (o->if_lost && (has_word(cli) || o->host_map.count || o->new_storage))
		return cli_fail(cli, HV_USAGE, "hvcluster help recover",
				OPT("--if-lost") " does not go with " OPT("--off") ", " OPT(
				    "--host") " and " OPT("--storage"));
	if (!cli->args[0] && of_target)
		return cli_fail(cli, HV_USAGE, "hvcluster help recover",
				OPT("%s") " needs a backup target", of_target);
	if (o->records.count && (o->if_lost || o->restore_at || o->point || o->as_of))
		return cli_fail(cli, HV_USAGE, "hvcluster help recover",
				OPT("--record") " does not go with " OPT(
				    "--if-lost") ", a date or a configuration");
	return lookup_gate(cli, cli->args[0] ? GATE_RECOVERY : GATE_RECORDS);
}

/* A cluster that has stored its own configuration on the target is not lost. */
static enum hv_rc open_source(struct cli *cli, struct stored_cluster *s)
{
	_cleanup_(restore_shared_done) struct restore_shared checked = {0};
	_cleanup_(snapshot_done) struct snapshot now = {0};
	struct options *o = &cli->options;
	enum hv_rc rc = check_options(cli);

	if (rc == HV_OK)
		rc = restore_read_options(cli, &checked);
	if (rc == HV_OK)
		rc = snapshot_fetch(cli, &now);
	if (rc == HV_OK && now.stale)
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status", "%s",
				hv_rc_text(HV_NO_QUORUM));
	if (rc == HV_OK && !cli->args[0])
		stored_cluster_without_target(now.c, s);
	else if (rc == HV_OK)
		rc = stored_cluster_open(cli, now.c, s);
	if (rc != HV_OK || !s->target)
		return rc;
	if (o->if_lost && !s->is_added)
		return cli_fail(cli, HV_USAGE, "hvcluster backups target list",
				OPT("--if-lost") " needs a target of this cluster");
	if (s->is_added && !o->if_lost && !has_word(cli) && !o->point && !o->records.count &&
	    !o->searched_folders.count && !o->host_map.count && !o->new_storage &&
	    cluster_backup_target(now.c, s->target->name)->configuration_s) {
		cli_notice(cli, NOTICE_UNDERSTOOD,
			   "this cluster backs up to %s, so the plan is that of --if-lost",
			   s->target->name);
		o->if_lost = true;
	}
	return stored_cluster_fetch(cli, s);
}

/* All its hosts say as much as its name, as for `config restore`. */
static bool is_said_off(const struct cli *cli, const Hv__Backup *b)
{
	bool all = b->n_nodes;

	for (size_t i = 0; i < b->n_nodes; i++)
		all &= restore_is_said_off(cli, b->nodes[i]->name);
	return all || restore_is_said_off(cli, b->cluster) ||
	       restore_is_said_off(cli, b->cluster_id);
}

static enum hv_rc refuse_ambiguous(const struct recovery *r)
{
	_cleanup_buffer_ struct buffer all = {0};

	if (*r->source->backup->cluster_id)
		buffer_printf(&all, "%s (%s, of the configuration)", r->source->backup->cluster_id,
			      r->source->backup->cluster);
	for (size_t i = 0; i < r->n_clusters; i++)
		if (strcmp(r->clusters[i].id, r->own_id) != 0 &&
		    strcmp(r->clusters[i].id, r->source->backup->cluster_id) != 0)
			buffer_join(&all, ", ", "%s (%.63s, %zu records)", r->clusters[i].id,
				    r->clusters[i].name, r->clusters[i].records);
	return cli_fail(r->cli, HV_REFUSED, SAME_WITH("--off ID"),
			"several clusters may be meant, so " OPT(
			    "--off") " must have the id of "
				     "the lost one: %s; nothing was changed",
			all.len ? all.data : "");
}

enum hv_rc recovery_check_word(const struct recovery *r)
{
	const Hv__Backup *b = r->source->backup;
	struct cli *cli = r->cli;
	bool is_of_records = restore_is_said_off(cli, r->cluster_id) ||
			     restore_is_said_off(cli, r->cluster_name) ||
			     cli->options.off_elsewhere;

	if (!has_word(cli))
		return HV_OK;
	if (r->is_ambiguous)
		return refuse_ambiguous(r);
	if (!r->source->target && !*r->cluster_id && !r->source->is_repeated)
		return cli_fail(
		    cli, HV_NOT_FOUND,
		    SAME_WITHOUT("--off") ", for the plan" OR_ELSE ADD_OPT("--folder FOLDER"),
		    "the storages have no records of that cluster; nothing was changed");
	if (!r->source->target ? is_of_records || !*r->cluster_id
			       : cli->options.off_elsewhere || is_said_off(cli, b) ||
				     (is_of_records && strcmp(r->cluster_name, b->cluster) == 0))
		return HV_OK;
	return cli_fail(cli, HV_REFUSED, SAME_WITHOUT("--off") ", for the plan",
			"the %s are those of cluster %s, which " OPT(
			    "--off") " does not name; nothing was changed",
			r->source->target ? "backups" : "records", r->backup->cluster);
}

static void ask_for_word(const struct recovery *r)
{
	if (r->is_ambiguous)
		cli_notice(r->cli, NOTICE_RESTORE_PLAN,
			   "nothing was changed. Several clusters may be meant: --off ID with "
			   "--dry-run shows the plan for one");
	else if (!*r->backup->cluster)
		cli_notice(r->cli, NOTICE_NOTHING_FOUND,
			   "the storages have no records of another cluster. Add the lost one's "
			   "storages, or name them with --folder, or name a backup target");
	else if (!r->source->target && strcmp(r->cluster_id, r->own_id) == 0)
		cli_notice(
		    r->cli, NOTICE_RESTORE_PLAN,
		    "nothing was changed. Make sure that these VMs run nowhere else, and add "
		    "--off-elsewhere");
	else
		cli_notice(r->cli, NOTICE_RESTORE_PLAN,
			   "nothing was changed. Make sure that all hosts of cluster %s are off "
			   "and stay off, and add --off %s",
			   r->backup->cluster, r->backup->cluster);
}

static enum hv_rc confirm(const struct recovery *r)
{
	size_t restores = 0, starts = 0;
	struct loss loss = {0};

	for (size_t i = 0; i < r->n_vms; i++) {
		restores += r->vms[i].action == RECOVER_RESTORE;
		starts += recovered_starts(&r->vms[i]);
	}
	loss_add(&loss,
		 "VMs to restore: %zu, to start: %zu. A host of cluster %s that still runs would "
		 "damage their data.",
		 restores, starts, r->backup->cluster);
	return confirm_ask(r->cli, &loss);
}

static enum hv_rc report(const struct recovery *r)
{
	_cleanup_buffer_ struct buffer names = {0};
	struct cli *cli = r->cli;
	bool failed = r->was_refused;

	for (const struct recovered_vm *vm = r->vms; r->carried_out && vm < r->vms + r->n_vms;
	     vm++) {
		failed |= vm->failure != NULL;
		if (vm->failure || (vm->is_wanted && vm->action >= RECOVER_DEFINE) ||
		    (vm->ran && vm->held))
			buffer_join(&names, ", ", "%s", vm->name);
	}
	if (r->carried_out && !cli->options.json)
		recovery_show_losses(r);
	if (r->carried_out && r->source->target)
		cli_notice(cli, NOTICE_RESTORE_PLAN,
			   "status and metrics count a VM's former restore points again after its "
			   "next backup; " QUOTED_CMD("hvcluster backups list") " has them now");
	if (names.len)
		cli_notice(cli, NOTICE_PARTLY_DONE,
			   "these VMs are not back, or do not run as before: %s", names.data);
	if (cli->options.json)
		document_put(cli, recovery_json(r));
	else if (r->carried_out && !names.len)
		out_printf(&cli->out, PLAIN, "\nAll VMs are back%s.\n",
			   r->source->target ? ", and backup jobs go on" : "");
	return failed ? HV_FAILED : names.len ? HV_HELD : HV_OK;
}

/* The setting cannot wait for the restores: the users are back meanwhile, and the command may end early. */
static bool ends_own_login(const struct recovery *r)
{
	for (const struct restore_step *s = r->config.steps;
	     s < r->config.steps + r->config.n_steps; s++)
		if (restore_may_end_login(r->cli, s))
			return own_login_would_end(r->cli, s->command->setting_set->value);
	return false;
}

static enum hv_rc plan_and_run(struct recovery *r, bool acts)
{
	struct cli *cli = r->cli;
	enum hv_rc rc = acts ? recovery_await_earlier(cli) : HV_OK;

	if (rc == HV_OK && !cli->options.if_lost)
		remains_await_storages(cli, 0);
	if (rc == HV_OK)
		rc = recovery_plan(r);
	if (rc == HV_OK)
		rc = recovery_check_word(r);
	if (rc != HV_OK)
		return rc;
	if (cli->options.new_storage && !recovery_spare_place(r))
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster storage add",
				"there is no storage " SUBJECT_CUT(80), cli->options.new_storage);
	if (!cli->options.json)
		recovery_show(r);
	recovery_tell_newer(r);
	recovery_tell_unmounted(r);
	if (has_word(cli) && ends_own_login(r))
		return cli_fail(
		    cli, HV_REFUSED,
		    "set up a second factor first, or use an access token, or run it on a host",
		    "the recovery requires second factors again before it restores the VMs, which "
		    "would end your login; nothing was changed");
	if (r->searches_later)
		cli_notice(
		    cli, NOTICE_RESTORE_PLAN,
		    "some storages are searched only when they are added, so their disks may "
		    "count as lost here; the VMs and disks that are found then are kept");
	if (dry_run_is_on()) {
		/* The restores can be planned only when the cluster has the storages and targets. */
		dry_run_unknown(UINT32_MAX);
		dry_run_try(cli, NULL, (struct plan_trial){0});
	}
	if (!has_word(cli) && !cli->options.if_lost)
		ask_for_word(r);
	if (acts)
		rc = confirm(r);
	if (acts && rc == HV_OK)
		rc = recovery_run(r);
	return rc == HV_OK ? report(r) : rc;
}

enum hv_rc cmd_recover(struct cli *cli)
{
	_cleanup_(stored_cluster_done) struct stored_cluster source = {0};
	json_auto_t *told = json_object();
	_cleanup_(recovery_done) struct recovery r = {.cli = cli, .source = &source, .told = told};
	enum hv_rc rc;

	prctl(PR_SET_DUMPABLE, 0); /* the configuration has passwords */
	rc = open_source(cli, &source);
	if (rc != HV_OK)
		return rc;
	hv_assert(source.backup);
	return plan_and_run(&r, has_word(cli) && !cli->options.dry_run);
}
