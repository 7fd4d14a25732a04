/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/salvage.h"

#include "base/plural.h"
#include "base/size.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "proto/message.h"

#include <inttypes.h>
#include <jansson.h>

enum hv_rc salvage_check_words(struct cli *cli)
{
	const struct options *o = &cli->options;

	if (o->accept_loss && !(o->salvage && o->replace))
		return cli_fail(
		    cli, HV_USAGE, "hvcluster help vm restore",
		    OPT("--accept-loss") " needs " OPT("--salvage") " and " OPT("--replace"));
	if (o->salvage && o->instant)
		return cli_fail(
		    cli, HV_USAGE, SAME_WITHOUT("--instant"),
		    "a salvage must read all of the restore point before the VM starts");
	return o->salvage ? lookup_gate(cli, GATE_SALVAGE) : HV_OK;
}

/* A target that fails would end the salvage, so only those that answer take part. */
static bool answers(struct cli *cli, const char *target, const char *vm)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_LIST, .request = &request.base, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};

	request.target = (char *)target;
	request.vm = (char *)vm;
	if (cli_query_one(cli, &query, &replies) == HV_OK)
		return true;
	cli_notice(cli, NOTICE_INCOMPLETE,
		   "target %s is not tried, and may have what the restore point lacks: %s", target,
		   replies.count ? replies.at[0].text : "there is no answer");
	return false;
}

Hv__SalvageOrder *salvage_order(struct cli *cli, const struct lookup *l, const char *source,
				const char *vm)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;
	Hv__SalvageOrder *order = MESSAGE_NEW(salvage_order);

	order->accepts_loss = !cli->options.replace || cli->options.accept_loss;
	for (size_t i = 0; i < list->n_targets; i++)
		if (strcmp(list->targets[i]->name, source) != 0 &&
		    answers(cli, list->targets[i]->name, vm))
			MESSAGE_APPEND(order, other_targets, hv_xstrdup(list->targets[i]->name));
	return order;
}

void salvage_show(const struct out *o, const Hv__Salvage *s)
{
	_cleanup_(table_done) struct table t = {0};

	out_printf(o, s->lost_bytes ? RED : PLAIN,
		   "  salvage of restore point %s: %s lost in %" PRIu64
		   " range%s, %s read from other targets\n",
		   s->point, HV_SIZE_TEXT(s->lost_bytes), s->lost_range_count,
		   plural(s->lost_range_count), HV_SIZE_TEXT(s->other_targets_bytes));
	for (size_t i = 0; i < s->n_lost_files; i++)
		out_printf(o, RED, "    %s is lost\n", s->lost_files[i]);
	table_init(&t, 4, "DISK|>OFFSET|>LOST BYTES");
	for (size_t i = 0; i < s->n_lost_ranges; i++) {
		table_cell(&t, PLAIN, "%s", s->lost_ranges[i]->disk);
		table_cell(&t, PLAIN, "%" PRIu64, s->lost_ranges[i]->offset);
		table_cell(&t, PLAIN, "%" PRIu64, s->lost_ranges[i]->bytes);
	}
	if (table_rows(&t))
		table_print(&t, o);
	if (s->lost_range_count > s->n_lost_ranges)
		out_printf(o, PLAIN,
			   "    and %" PRIu64 " more, within the last range of their disk\n",
			   s->lost_range_count - s->n_lost_ranges);
}

void salvage_tell(struct cli *cli, const char *name, const Hv__VmBackupStatus *vm)
{
	const Hv__Salvage *s = vm && cli->options.wait ? vm->salvage : NULL;

	if (!s) {
		cli_notice(
		    cli, NOTICE_RESTORE_PLAN,
		    "at the end " QUOTED_CMD("hvcluster backups status %s") " lists what is lost",
		    name);
		return;
	}
	if (cli->options.json)
		json_object_set_new(cli->document, "salvage", json_of(&s->base));
	else
		salvage_show(&cli->out, s);
	if ((s->lost_bytes || s->n_lost_files) && cli->options.name)
		cli_notice(cli, NOTICE_SALVAGE_LOSS,
			   "VM %s is incomplete, and lost ranges read as zeros: check the guest's "
			   "data. An older restore point may be undamaged, but the original's "
			   "retention goes on: keep one with " QUOTED_CMD("hvcluster backups pin"),
			   name);
	else if (s->lost_bytes || s->n_lost_files)
		cli_notice(
		    cli, NOTICE_SALVAGE_LOSS,
		    "VM %s is incomplete, and lost ranges read as zeros: check the guest's data. "
		    "An older restore point may be undamaged, and all stay until " QUOTED_CMD(
			"hvcluster backups acknowledge %s"),
		    name, name);
}
