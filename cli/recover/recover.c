/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster recover: its checks, its one question, and its result. */
#include "cli/dry_run.h"
#include "cli/recover/plan.h"

#include "cli/backups/restore.h"
#include "cli/confirm.h"
#include "cli/output/document.h"
#include "cli/output/notice.h"

#include <sys/prctl.h>

/* A cluster that has stored its own configuration on the target is not lost. */
static enum hv_rc open_source(struct cli *cli, struct stored_cluster *s)
{
	_cleanup_(restore_shared_done) struct restore_shared checked = {0};
	_cleanup_(snapshot_done) struct snapshot now = {0};
	struct options *o = &cli->options;
	enum hv_rc rc = lookup_gate(cli, GATE_RECOVERY);

	if (rc == HV_OK && o->if_lost && (o->off || o->host_map.count || o->new_storage))
		return cli_fail(cli, HV_USAGE, "hvcluster help recover",
				OPT("--if-lost") " does not go with " OPT("--off") ", " OPT(
				    "--host") " and " OPT("--storage"));
	if (rc == HV_OK)
		rc = restore_read_options(cli, &checked);
	if (rc == HV_OK)
		rc = snapshot_fetch(cli, &now);
	if (rc == HV_OK && now.stale)
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status", "%s",
				hv_rc_text(HV_NO_QUORUM));
	if (rc == HV_OK)
		rc = stored_cluster_open(cli, now.c, s);
	if (rc != HV_OK)
		return rc;
	if (o->if_lost && !s->is_added)
		return cli_fail(cli, HV_USAGE, "hvcluster backups target list",
				OPT("--if-lost") " needs a target of this cluster");
	if (s->is_added && !o->if_lost && !o->off && !o->point && !o->host_map.count &&
	    !o->new_storage && cluster_backup_target(now.c, s->target->name)->configuration_s) {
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
	return all || restore_is_said_off(cli, b->cluster);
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
	if (names.len)
		cli_notice(cli, NOTICE_PARTLY_DONE,
			   "these VMs are not back, or do not run as before: %s", names.data);
	if (cli->options.json)
		document_put(cli, recovery_json(r));
	else if (r->carried_out && !names.len)
		out_printf(&cli->out, PLAIN, "\nAll VMs are back, and backup jobs go on.\n");
	return failed ? HV_FAILED : names.len ? HV_HELD : HV_OK;
}

static enum hv_rc plan_and_run(struct recovery *r, bool acts)
{
	struct cli *cli = r->cli;
	enum hv_rc rc = acts ? recovery_await_earlier(cli) : HV_OK;

	if (rc == HV_OK && !cli->options.if_lost)
		remains_await_storages(cli, 0);
	if (rc == HV_OK)
		rc = recovery_plan(r);
	if (rc != HV_OK)
		return rc;
	if (cli->options.new_storage && !recovery_spare_place(r))
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster storage add",
				"there is no storage " SUBJECT_CUT(80), cli->options.new_storage);
	if (!cli->options.json)
		recovery_show(r);
	if (r->awaits_mount)
		cli_notice(cli, NOTICE_RESTORE_PLAN,
			   "NFS storages are not mounted yet, so their disks count as lost here; "
			   "those that are found then are kept");
	if (dry_run_is_on()) {
		/* The restores can be planned only when the cluster has the storages and targets. */
		dry_run_unknown(UINT32_MAX);
		dry_run_try(cli, NULL, (struct plan_trial){0});
	}
	if (!cli->options.off && !cli->options.if_lost)
		cli_notice(cli, NOTICE_RESTORE_PLAN,
			   "nothing was changed. Make sure that all hosts of cluster %s are off "
			   "and stay off, and add --off %s",
			   r->backup->cluster, r->backup->cluster);
	if (acts)
		rc = confirm(r);
	if (acts && rc == HV_OK)
		rc = recovery_run(r);
	return rc == HV_OK ? report(r) : rc;
}

enum hv_rc cmd_recover(struct cli *cli)
{
	_cleanup_(stored_cluster_done) struct stored_cluster source = {0};
	_cleanup_(recovery_done) struct recovery r = {.cli = cli, .source = &source};
	enum hv_rc rc;

	prctl(PR_SET_DUMPABLE, 0); /* the configuration has passwords */
	rc = open_source(cli, &source);
	if (rc != HV_OK)
		return rc;
	hv_assert(source.backup);
	if (cli->options.off && !is_said_off(cli, source.backup))
		return cli_fail(cli, HV_REFUSED, SAME_WITHOUT("--off") ", for the plan",
				"the backups are those of cluster %s, which " OPT(
				    "--off") " does not name; nothing was changed",
				source.backup->cluster);
	return plan_and_run(&r, cli->options.off && !cli->options.dry_run);
}
