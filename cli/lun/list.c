/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage luns` */
#include "base/size.h"
#include "base/text.h"
#include "cli/lun/survey.h"
#include "cli/output/notice.h"
#include "proto/message.h"
#include "storage/lvm/luns.h"

/* A host's own disks have WWIDs, too. */
static bool is_local_disk(const Hv__ListedLun *lun)
{
	const Hv__SeenLun *seen = lun->hosts[0];

	return lun->n_hosts == 1 && lun->n_missing_on && !*lun->storage && !seen->multipath &&
	       (!*seen->transport || strcmp(seen->transport, "sas") == 0);
}

static void drop_local_disks(Hv__LunList *list)
{
	size_t kept = 0;

	for (size_t i = 0; i < list->n_luns; i++)
		if (is_local_disk(list->luns[i]))
			message_freep(&list->luns[i]);
		else
			list->luns[kept++] = list->luns[i];
	list->n_luns = kept;
}

static void add_row(struct table *t, const Hv__ListedLun *lun)
{
	_cleanup_free_ char *missing = names_joined(lun->missing_on, lun->n_missing_on);
	_cleanup_buffer_ struct buffer hosts = {0};
	bool degraded = false, bad = lun_is(lun, "differs") || lun_is(lun, "unusable");

	for (size_t i = 0; i < lun->n_hosts; i++) {
		const Hv__SeenLun *seen = lun->hosts[i];

		buffer_join(&hosts, ", ", "%s %zu/%zu", seen->node, lun_working_paths(seen),
			    seen->n_paths);
		degraded |= lun_working_paths(seen) < seen->n_paths;
	}
	table_cell(t, BOLD, "%s", lun->wwid);
	table_cell(t, PLAIN, "%s", HV_SIZE_TEXT(lun->bytes));
	table_cell(t, PLAIN, "%s", lun->model);
	table_cell(t, degraded ? YELLOW : PLAIN, "%s", hosts.data);
	table_cell(t, RED, "%s", missing);
	table_cell(t, bad ? RED : lun_is(lun, "free") ? GREEN : PLAIN, "%s", lun->state);
	table_cell(t, PLAIN, "%s%s", lun->text, lun->hosts[0]->index ? " (a further LUN)" : "");
}

static void show(struct cli *cli, const Hv__LunList *list)
{
	_cleanup_(table_done) struct table t = {0};

	table_init(&t, 0, "WWID|>SIZE|MODEL|PATHS|NOT ON|STATE|WHY");
	for (size_t i = 0; i < list->n_luns; i++)
		add_row(&t, list->luns[i]);
	table_print(&t, &cli->out);
	if (!list->n_luns)
		out_printf(
		    &cli->out, PLAIN,
		    "No host sees a shared LUN. A host's own disks: hvcluster host disks HOST\n");
}

enum hv_rc cmd_storage_luns(struct cli *cli)
{
	_cleanup_(snapshot_done) struct snapshot now = {0};
	enum hv_rc rc = snapshot_fetch(cli, &now);
	_cleanup_survey_ struct lun_survey s = {.c = now.c};

	if (rc == HV_OK)
		rc = lun_survey(cli, &s);
	if (rc != HV_OK)
		return rc;
	drop_local_disks(s.list);
	for (const struct host_reply *r = s.replies.at; r < s.replies.at + s.replies.count; r++) {
		const Hv__HostLuns *host = r->body;

		if (!host)
			cli_notice(cli, NOTICE_NOT_CHECKED, "%s: %s", r->node, r->text);
		else if (*host->lacks && s.list->n_luns)
			cli_notice(cli, NOTICE_HOST_SETUP, "%s lacks %s", r->node, host->lacks);
	}
	if (cli->options.json)
		json_show(cli, s.replies.response, json_of(&s.list->base), false);
	else
		show(cli, s.list);
	return HV_OK;
}
