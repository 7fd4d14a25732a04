/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster config save */
#include "cli/config_backup/cmd_backup.h"

#include "cli/output/document.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/output/output_file.h"
#include "cli/snapshot.h"
#include "cli/confirm.h"
#include "resource/state/api.h"

#include <jansson.h>
#include <string.h>
#include <sys/stat.h>

/* 'backup' typed in place of 'restore' must not destroy the only backup. */
enum hv_rc backup_check_path(struct cli *cli, const char *path)
{
	static const struct output_kind backup = {"a backup", {BACKUP_MAGIC}, {".backup"}};
	struct stat st;
	bool exists = lstat(path, &st) == 0;

	if (strcmp(path, "-") == 0 || (exists && !S_ISREG(st.st_mode)))
		return cli_fail(cli, HV_BAD_INPUT, "the name of a new file",
				TYPED("%s") " is not a regular file", path);
	if (exists && !cli->options.overwrite)
		return cli_fail(cli, HV_EXISTS,
				hv_name_valid(path) && !strchr(path, '.')
				    ? "another name" COMMA_OR OPT("--overwrite") "; for a VM: " CMD(
					  "hvcluster vm backup VM")
				    : "another name" COMMA_OR OPT("--overwrite"),
				TYPED("%s") " exists already", path);
	return output_file_check(cli, path, &backup);
}

void backup_show(struct cli *cli, const Hv__Backup *b, bool stale)
{
	int vms = (int)backup_count(b, HV__COMMAND__BODY_VM_ADD);
	int rules = (int)backup_count(b, HV__COMMAND__BODY_RULE_ADD);
	int settings = (int)backup_count(b, HV__COMMAND__BODY_SETTING_SET);
	int devices = (int)backup_count(b, HV__COMMAND__BODY_FENCE_ADD);
	int targets = (int)backup_count(b, HV__COMMAND__BODY_BACKUP_TARGET_ADD);
	int jobs = (int)backup_count(b, HV__COMMAND__BODY_BACKUP_JOB_ADD);
	int replicas = 0, sites = (int)b->n_sites;

	for (size_t i = 0; i < b->n_commands; i++)
		replicas += b->commands[i]->body_case == HV__COMMAND__BODY_REPLICA_ADD &&
			    *b->commands[i]->replica_add->vm;
	if (cli->options.json) {
		json_t *object = json_pack(
		    "{s:i,s:i,s:i,s:i,s:i,s:i,s:i,s:i,s:b}", "vms", vms, "rules", rules, "settings",
		    settings, "fence_devices", devices, "backup_targets", targets, "backup_jobs",
		    jobs, "omitted_sites", sites, "omitted_replicas", replicas, "stale", stale);

		document_put(cli, object);
		return;
	}
	out_printf(
	    &cli->out, PLAIN,
	    "Cluster %s is saved in %s (VMs: %d, rules: %d, settings: %d, fence devices: %d).\n",
	    b->cluster, cli->args[0], vms, rules, settings, devices);
	if (targets)
		out_printf(&cli->out, PLAIN, "It also has backup targets (%d) and jobs (%d).\n",
			   targets, jobs);
	if (sites || replicas)
		out_printf(
		    &cli->out, YELLOW,
		    "A restore does not bring back pairings (%d), replicas (%d) or the VMs of "
		    "other sites.\n"
		    "It starts no replicated VM, and names the commands that replicate again.\n",
		    sites, replicas);
	out_printf(&cli->out, PLAIN,
		   "The file holds passwords, and no VM disks. Keep a copy outside the cluster.\n");
}

/* "backup list" and "backup web1" have the former title, and a word that looks like no file. */
static bool may_be_slip(const struct cli *cli, const struct cluster *c)
{
	return cli->first_word && strcmp(cli->first_word, "backup") == 0 &&
	       (!strpbrk(cli->args[0], "./") || cluster_vm_by_name(c, cli->args[0]));
}

static enum hv_rc ask_about_slip(struct cli *cli, const struct cluster *c)
{
	const char *word = cli->args[0];
	struct loss doubt = {0};

	loss_add(&doubt,
		 "This writes the cluster's configuration, with its passwords, to the file '%s'.",
		 word);
	if (cluster_vm_by_name(c, word))
		loss_add(&doubt, "To back up that VM: hvcluster vm backup %s", word);
	else
		loss_add(&doubt, "For the backups of VMs: %s",
			 cli->other_meaning ? cli->other_meaning : "hvcluster help backups");
	return confirm_ask(cli, &doubt);
}

/* Scripts may write to a file of any name, so this is no refusal. */
static void name_other_command(struct cli *cli, const struct cluster *c)
{
	const char *word = cli->args[0];

	if (cluster_vm_by_name(c, word))
		cli_notice(
		    cli, NOTICE_NOT_BACKED_UP,
		    "VM %s is NOT backed up by this command, which writes the cluster's "
		    "configuration to a file of that name; for its disks: hvcluster vm backup %s",
		    word, word);
	else if (cli->other_meaning)
		cli_notice(cli, NOTICE_UNDERSTOOD,
			   "'%s' is a file here; for the backups of VMs: %s", word,
			   cli->other_meaning);
}

enum hv_rc cmd_backup(struct cli *cli)
{
	_cleanup_(snapshot_done) struct snapshot now = {0};
	_cleanup_backup_ Hv__Backup *b = NULL;
	_cleanup_free_ char *why = NULL;
	enum hv_rc rc = backup_check_path(cli, cli->args[0]);

	if (rc == HV_OK)
		rc = snapshot_fetch(cli, &now);
	if (rc == HV_OK && may_be_slip(cli, now.c))
		rc = ask_about_slip(cli, now.c);
	if (rc != HV_OK)
		return rc;
	if (now.stale && !cli->options.stale)
		return cli_fail(
		    cli, HV_NO_QUORUM,
		    "another host" OR_ELSE OPT("--stale") ", if no host has a quorum",
		    "this host is not part of the active cluster, so its state may be old");
	b = backup_of(now.c, now.cluster_name,
		      now.stale ? cluster_wall_ms(now.c) : format_now_ms());
	rc = backup_file_write(cli->args[0], b, &why);
	if (rc != HV_OK)
		return cli_fail(cli, rc, "another folder", "%s", why);
	backup_show(cli, b, now.stale);
	if (cluster_api(now.c)->enabled && !cli->options.json)
		out_printf(&cli->out, YELLOW,
			   "It has neither the remote API's settings nor the access tokens.\n");
	fflush(cli->out.file);
	if (may_be_slip(cli, now.c))
		name_other_command(cli, now.c);
	return HV_OK;
}
