/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/stored.h"

#include "base/text.h"
#include "cli/config_backup/backup.h"
#include "cli/parse/commands.h"
#include "cli/snapshot.h"
#include "resource/state/network.h"

enum hv_rc stored_check_options(struct cli *cli)
{
	_cleanup_free_ char *title = command_title(cli->command);
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster help %s", title);

	for (const enum option_id *id = cli->command->options; *id != N_OPTIONS; id++)
		if (*id != OPT_JSON && cli->options.given[*id])
			return HV_OK;
	return cli_fail(cli, HV_USAGE, hint, SUBJECT " needs an option that says what to change",
			title);
}

static Hv__Command *command_of(const struct cluster *c, int kind, const char *name)
{
	const struct rule *rule = cluster_rule_by_name(c, name);
	const struct network *network = cluster_network(c, name);
	const struct storage *storage = cluster_storage_by_name(c, name);

	if (kind == HV__COMMAND__BODY_ALERT_ADD)
		return backup_receiver(c, name);
	if (kind == HV__COMMAND__BODY_RULE_ADD)
		return rule ? backup_rule(c, rule) : NULL;
	if (kind == HV__COMMAND__BODY_NETWORK_ADD)
		return network ? backup_network(network) : NULL;
	hv_assert(kind == HV__COMMAND__BODY_STORAGE_ADD);
	return storage ? backup_storage(storage) : NULL;
}

enum hv_rc stored_fetch(struct cli *cli, Hv__Command **ret)
{
	_cleanup_(snapshot_done) struct snapshot now = {0};
	enum hv_rc rc = stored_check_options(cli);

	if (rc == HV_OK)
		rc = snapshot_fetch(cli, &now);
	if (rc != HV_OK)
		return rc;
	if (now.stale) /* an old state would undo later changes */
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status", "%s",
				hv_rc_text(HV_NO_QUORUM));
	*ret = command_of(now.c, (int)cli->command->sends.command, cli->args[0]);
	return *ret ? HV_OK : cli_fail_unlisted(cli);
}

enum hv_rc stored_set_hosts(struct cli *cli, char ***hosts, size_t *count)
{
	_cleanup_free_ char *list = NULL;
	enum hv_rc rc = HV_OK;

	if (!cli->options.only_hosts)
		return HV_OK;
	while (*count)
		free((*hosts)[--*count]);
	if (strcmp(cli->options.only_hosts, "all") != 0)
		list = hv_xstrdup(cli->options.only_hosts);
	for (char *rest = list; rest && rc == HV_OK;) {
		const char *name = strsep(&rest, ",");

		rc = cli_check_name(cli, "host", name);
		*hosts = hv_xrealloc(*hosts, *count + 1, sizeof(**hosts));
		(*hosts)[(*count)++] = hv_xstrdup(name);
	}
	return rc;
}
