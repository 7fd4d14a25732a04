/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica handover, failover, discard and release. */
#include "cli/backups/lookup.h"
#include "cli/backups/restore.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/notice.h"
#include "cli/replica/replicas.h"
#include "cli/replica/switch.h"
#include "cli/vm/write_check.h"
#include "proto/effect_list.h"

#include <jansson.h>

enum hv_rc replica_check_switch(struct cli *cli)
{
	const struct options *o = &cli->options;
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster help replica %s", cli->command->name);
	enum hv_rc rc = o->site ? cli_check_name(cli, "site", o->site) : HV_OK;

	if (rc == HV_OK && !o->site == !cli->n_args)
		return cli_fail(cli, HV_USAGE, hint,
				"'replica %s' needs either VMs or " OPT("--site"),
				cli->command->name);
	if (rc == HV_OK && o->point && cli->n_args != 1)
		return cli_fail(cli, HV_USAGE, hint, OPT("--point") " is for one VM");
	if (rc == HV_OK && o->target && !o->point)
		return cli_fail(cli, HV_USAGE, hint,
				OPT("--target") " says where to look for " OPT("--point"));
	if (rc == HV_OK && o->delete_snapshots && !o->point)
		return cli_fail(cli, HV_USAGE, hint,
				OPT("--delete-snapshots") " needs " OPT("--point"));
	if (rc == HV_OK && o->point)
		rc = lookup_check_id(cli, o->point);
	for (size_t i = 0; rc == HV_OK && i < cli->n_args; i++)
		rc = cli_check_name(cli, "VM", cli->args[i]);
	return rc;
}

static Hv__ReplicaSwitch switch_of(const struct cli *cli, Hv__ReplicaSwitch__How how)
{
	Hv__ReplicaSwitch s = HV__REPLICA_SWITCH__INIT;

	s.how = how;
	s.vms = (char **)cli->args;
	s.n_vms = cli->n_args;
	s.site = (char *)(cli->options.site ? cli->options.site : "");
	s.stay_stopped = cli->options.stopped;
	s.force = cli->options.force;
	s.purge = cli->options.purge;
	return s;
}

static char *subject_of(const struct cli *cli)
{
	if (cli->options.site)
		return hv_xasprintf("replicas with site %s", cli->options.site);
	return cli->n_args == 1 ? hv_xasprintf("vm %s", cli->args[0])
				: hv_xasprintf("%zu VMs", cli->n_args);
}

/* Of the VMs whose disks are about to become the copy. */
static enum hv_rc check_disks(struct cli *cli, Hv__ReplicaSwitch__How how)
{
	_cleanup_response_ Hv__ControlResponse *all = NULL;
	const char *site = cli->options.site;
	enum hv_rc rc = site ? replicas_ask(cli, NULL, &all) : HV_OK;

	for (size_t i = 0; rc == HV_OK && i < cli->n_args; i++)
		rc = write_check_copy(cli, cli->args[i]);
	for (size_t i = 0; rc == HV_OK && site && i < all->replica_list->n_vms; i++) {
		const Hv__ReplicaInfo *r = all->replica_list->vms[i];
		bool applies = how == HV__REPLICA_SWITCH__HOW__PLANNED
				   ? replica_has_role(r, "source")
				   : replica_has_state(r, "decide");

		if (applies && strcmp(r->site, site) == 0)
			rc = write_check_copy(cli, r->name);
	}
	return rc;
}

static enum hv_rc send_switch(struct cli *cli, Hv__ReplicaSwitch__How how, const char *done)
{
	_cleanup_free_ char *subject = subject_of(cli);
	const struct request_words words = {subject, done, "hvcluster replica list", NULL, NULL};
	Hv__ReplicaSwitch s = switch_of(cli, how);
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = replica_check_switch(cli);

	if (rc == HV_OK &&
	    (how == HV__REPLICA_SWITCH__HOW__PLANNED || how == HV__REPLICA_SWITCH__HOW__DISCARD))
		rc = check_disks(cli, how);
	command.body_case = HV__COMMAND__BODY_REPLICA_SWITCH;
	command.replica_switch = &s;
	return rc == HV_OK ? cli_command(cli, &command, &words) : rc;
}

/* ---- losses */

/* A person has read the loss, and agreed. A script gets the same text, and needs --yes. */
static enum hv_rc tell_loss(struct cli *cli)
{
	_cleanup_free_ char *text = NULL;
	struct loss loss = {0};
	enum hv_rc rc;

	if (confirm_is_possible(cli))
		return HV_OK;
	rc = cli->command->loses(cli, &loss);
	text = loss.text;
	if (rc != HV_OK)
		return rc;
	out_text(&cli->err, PLAIN, text);
	return cli->options.yes
		   ? HV_OK
		   : cli_fail(cli, HV_USAGE, SAME_WITH("--yes"), NO_TERMINAL "nothing was changed");
}

/* ---- an older point */

/* Without the gate the two halves still work as commands of their own. */
static enum hv_rc check_point_gate(struct cli *cli, const char *site)
{
	enum hv_rc rc = lookup_gate(cli, GATE_REPLICA_RESTORE);

	if (rc == HV_REFUSED)
		cli_notice(cli, NOTICE_RESTORE_PLAN,
			   "until then: hvcluster replica failover %s --stopped --wait, and "
			   "hvcluster vm restore %s %s --replace --start --off %s",
			   cli->args[0], cli->args[0], cli->options.point, site);
	return rc;
}

static void tell_if_taken_over(struct cli *cli, const char *site)
{
	Hv__ReplicaListRequest query = HV__REPLICA_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__ReplicaInfo *vm;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_REPLICA_LIST, &query.base, &r) !=
	    HV_OK)
		return;
	vm = replica_named(r->replica_list, cli->args[0]);
	if (!vm || replica_has_role(vm, "taken-over"))
		cli_notice(
		    cli, NOTICE_PARTLY_DONE,
		    "VM %s is taken over. If " QUOTED_CMD(
			"hvcluster vm show %s") " has no restore in progress, repeat it: hvcluster "
						"vm restore %s %s --replace --start --off %s%s",
		    cli->args[0], cli->args[0], cli->args[0], cli->args[1], site,
		    cli->options.delete_snapshots ? " --delete-snapshots" : "");
}

/* A person is asked again, because only the restore's plan knows which files it deletes. */
static enum hv_rc fail_over_to_point(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = replicas_ask(cli, cli->args[0], &r);
	const char *site;

	if (rc != HV_OK)
		return rc;
	site = r->replica_list->n_vms ? r->replica_list->vms[0]->site : "";
	rc = check_point_gate(cli, site);
	if (rc != HV_OK)
		return rc;
	cli->args[cli->n_args++] = cli->options.point;
	cli->options.replace = true;
	cli->options.wait = !cli->options.no_wait;
	cli->options.start = !cli->options.stopped;
	cli->options.off =
	    site; /* the failover was confirmed, so that site's answer stops nothing */
	rc = restore_run(cli, true);
	cli->options.off = NULL;
	if (rc != HV_OK && !cli->options.dry_run)
		tell_if_taken_over(cli, site);
	return rc;
}

/* ---- the commands */

enum hv_rc cmd_replica_handover(struct cli *cli)
{
	return send_switch(cli, HV__REPLICA_SWITCH__HOW__PLANNED, "handed over");
}

/* Only an administrator may plan a restore, but a viewer may ask for this plan. */
static bool may_plan_restore(struct cli *cli, const Hv__ControlResponse *sites)
{
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	return !sites->stale &&
	       cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STATUS, &query.base, &r) ==
		   HV_OK &&
	       role_named(r->status->role) == ADMIN;
}

static enum hv_rc fail_over(struct cli *cli)
{
	return cli->options.point
		   ? fail_over_to_point(cli)
		   : send_switch(cli, HV__REPLICA_SWITCH__HOW__UNPLANNED, "taken over");
}

static enum hv_rc discard(struct cli *cli)
{
	return send_switch(cli, HV__REPLICA_SWITCH__HOW__DISCARD, "former disks discarded");
}

static enum hv_rc show_plan(struct cli *cli, enum hv_rc (*send)(struct cli *cli))
{
	_cleanup_response_ Hv__ControlResponse *sites = NULL;
	json_auto_t *lines = json_array();
	struct loss loss = {0};
	enum hv_rc rc = cli->command->loses(cli, &loss);
	_cleanup_free_ char *text = loss.text;

	if (rc == HV_OK)
		rc = replicas_ask_sites(cli, &sites); /* tells who has answered */
	if (rc != HV_OK)
		return rc;
	if (!cli->options.json && text)
		out_printf(&cli->out, PLAIN, "%s", text);
	for (char *rest = text, *line; rest && *(line = strsep(&rest, "\n"));)
		json_array_append_new(lines, json_text(line));
	if (cli->options.point && !may_plan_restore(cli, sites))
		dry_run_unknown(UINT32_MAX);
	else if ((rc = dry_run_go_on(send(cli))) != HV_OK)
		return rc;
	if (send == fail_over) /* the start waits for the replica's keeper, which no trial has */
		dry_run_unknown(TOPIC(VMS));
	rc = dry_run_try(cli, NULL, (struct plan_trial){.as_view = true, .tells_obstacles = true});
	if (cli->options.json)
		json_show(cli, sites, json_pack("{sO}", "warnings", lines), false);
	else
		out_printf(&cli->out, PLAIN, "Nothing was changed.\n");
	return dry_run_ends(cli, rc);
}

static enum hv_rc send_with_loss(struct cli *cli, enum hv_rc (*send)(struct cli *cli))
{
	enum hv_rc rc;

	if (cli->options.dry_run)
		return show_plan(cli, send);
	rc = tell_loss(cli);
	return rc == HV_OK ? send(cli) : rc;
}

enum hv_rc cmd_replica_failover(struct cli *cli)
{
	return send_with_loss(cli, fail_over);
}

enum hv_rc cmd_replica_discard(struct cli *cli)
{
	return send_with_loss(cli, discard);
}

enum hv_rc cmd_replica_release(struct cli *cli)
{
	enum hv_rc rc = send_switch(cli, HV__REPLICA_SWITCH__HOW__RELEASE, "released");

	if (rc == HV_OK)
		cli_notice(cli, NOTICE_RUNS_TWICE,
			   "a VM that the other site has taken over meanwhile runs at "
			   "both sites, until they talk");
	return rc;
}
