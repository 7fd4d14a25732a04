/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Backup targets: listed and removed. */
#include "base/size.h"
#include "base/text.h"
#include "cli/backups/lookup.h"
#include "cli/backups/safety.h"
#include "cli/backups/status.h"
#include "cli/backups/usage.h"
#include "cli/confirm.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/output/show.h"
#include "cli/storage/storages.h"
#include "proto/rbd_source.h"
#include "proto/volume_name.h"

static void count_cell(struct table *t, uint32_t count, const char *unit)
{
	if (count)
		table_cell(t, PLAIN, "%u%s", count, unit);
	else
		table_cell(t, PLAIN, "%s", "");
}

static void show_removed_jobs(struct cli *cli, const Hv__BackupTargetInfo *t)
{
	char day[FORMAT_LEN];

	for (size_t i = 0; i < t->n_removed_jobs; i++)
		out_printf(&cli->out, PLAIN,
			   "%s: the restore points of the removed job %s expire on %s\n", t->name,
			   t->removed_jobs[i]->name,
			   usage_day(day, t->removed_jobs[i]->expires_wall_ms));
}

static void show_targets(struct cli *cli, const Hv__BackupTargetsResponse *list)
{
	_cleanup_(table_done) struct table t = {0};
	char buf[FORMAT_LEN];

	table_init(&t, 0,
		   "TARGET|LOCATION|>USED|>FREE|REGION|KEY|>BANDWIDTH|>PARALLEL|>RUNNING|>PRUNING|"
		   "KEEP REMOVED|CONFIGURATION|JOBS");
	for (size_t i = 0; i < list->n_targets; i++) {
		const Hv__BackupTargetInfo *target = list->targets[i];
		_cleanup_free_ char *jobs = names_joined(target->jobs, target->n_jobs);

		table_cell(&t, BOLD, "%s", target->name);
		table_cell(&t, PLAIN, "%s", target->location);
		table_cell(&t, PLAIN, "%s",
			   target->measured_wall_ms ? HV_SIZE_TEXT(target->used_bytes) : "");
		table_cell(&t, *target->room_problem ? YELLOW : PLAIN, "%s",
			   target->size_bytes ? HV_SIZE_TEXT(target->free_bytes) : "");
		table_cell(&t, PLAIN, "%s", target->region);
		table_cell(&t, PLAIN, "%s", target->key_id);
		if (target->bytes_per_s)
			table_cell(&t, PLAIN, "%s/s", HV_SIZE_TEXT(target->bytes_per_s));
		else
			table_cell(&t, PLAIN, "%s", "");
		table_cell(&t, PLAIN, "%u", target->parallel);
		table_cell(&t, PLAIN, "%u", target->running); /* with copies, which count apart */
		count_cell(&t, target->pruning, "");
		count_cell(&t, target->keep_removed_days, " d");
		table_cell(&t, PLAIN, "%s",
			   target->configuration_wall_ms
			       ? format_ago(buf, target->configuration_wall_ms, format_now_ms())
			       : "");
		table_cell(&t, PLAIN, "%s", *jobs ? jobs : "-");
	}
	if (list->n_targets)
		table_print(&t, &cli->out);
	else
		out_printf(&cli->out, PLAIN,
			   "No backup targets. Add one: hvcluster help backups target add\n");
	for (size_t i = 0; i < list->n_targets; i++)
		show_removed_jobs(cli, list->targets[i]);
}

enum hv_rc cmd_backups_targets(struct cli *cli)
{
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = lookup_targets(cli, &l);

	if (rc == HV_OK)
		rc = cli_keep_shown(cli, l.targets);
	if (rc != HV_OK || !show_begin(cli, l.targets))
		return rc;
	show_targets(cli, l.targets->backup_targets);
	backups_show_configuration_problems(&cli->out, l.targets->backup_targets);
	safety_show_states(&cli->out, l.targets->backup_targets);
	usage_show_problems(&cli->out, l.targets->backup_targets);
	return HV_OK;
}

static void sweep_pool(struct cli *cli, const Hv__StorageItem *s, char *writer)
{
	Hv__BackupSweep request = HV__BACKUP_SWEEP__INIT;
	struct host_query query = {
	    .kind = HV_QUERY_BACKUP_SWEEP, .request = &request.base, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};

	request.pool = (char *)volume_name_bare(s->place);
	request.writer = writer;
	query.vm = s->automatic && s->n_names ? s->names[0] : NULL;
	for (size_t i = 0; !query.node && !s->automatic && i < s->n_hosts; i++)
		if (s->hosts[i]->usable)
			query.node = s->hosts[i]->node;
	if (cli_query_one(cli, &query, &replies) != HV_OK)
		cli_notice(cli, NOTICE_LEFT_OVER,
			   "images in pool %s may keep a snapshot " RBD_SNAPSHOT_OF_BACKUP
			   "%.8s-* until their next backup, or 'rbd snap rm': %s",
			   request.pool, writer,
			   replies.count ? replies.at[0].text : "no host answers");
}

static void sweep_pools(struct cli *cli, char *writer)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (cli_storages(cli, NULL, true, &r) != HV_OK)
		return;
	for (size_t i = 0; i < r->storage_list->n_storages; i++)
		if (storage_at_has(r->storage_list->storages[i]->place, CAN_SNAPSHOT))
			sweep_pool(cli, r->storage_list->storages[i], writer);
}

enum hv_rc cmd_backups_target_remove(struct cli *cli)
{
	_cleanup_lookup_ struct lookup l = {0};
	_cleanup_free_ char *subject = hv_xasprintf("backup target %s", cli->args[0]);
	const struct request_words words = {subject, "removed; its backups stay where they are",
					    "hvcluster backups target list", NULL, NULL};
	Hv__BackupTargetRemove body = HV__BACKUP_TARGET_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = cli_check_name(cli, "backup target", cli->args[0]);

	body.name = (char *)cli->args[0];
	command.body_case = HV__COMMAND__BODY_BACKUP_TARGET_REMOVE;
	command.backup_target_remove = &body;
	if (rc == HV_OK)
		rc = lookup_targets(cli, &l);
	if (rc == HV_OK)
		rc = cli_command(cli, &command, &words);
	/* A view may have the writer of a target that stays. */
	if (rc == HV_OK && lookup_target_named(&l, body.name) &&
	    !lookup_target_named(&l, body.name)->as_of_wall_ms)
		sweep_pools(cli, lookup_target_named(&l, body.name)->writer);
	return rc;
}

enum hv_rc loss_of_target(struct cli *cli, struct loss *loss)
{
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = lookup_targets(cli, &l);
	const Hv__BackupTargetInfo *t = rc == HV_OK ? lookup_target_named(&l, cli->args[0]) : NULL;

	if (t && !t->n_jobs) /* else the command is refused */
		loss_add(loss,
			 "The cluster forgets the password of target %s. The backups in %s stay, "
			 "but are of no use unless you have that password. If the target is added "
			 "again, "
			 "they count as another cluster's: retention never deletes them, and a "
			 "restore with the former identity needs --off.",
			 t->name, t->location);
	return rc;
}
