/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/write_check.h"

#include "cli/query.h"

#define TRIES 1000 /* clusterd reads some more definitions with each */

/* Where clusterd does not take the query, it has the better answer to the command itself. */
static enum hv_rc ask(struct cli *cli, const struct host_query *query, const char *not_done)
{
	_cleanup_replies_ struct host_replies replies = {0};
	const struct host_reply *host = &replies.at[0];
	enum hv_rc rc = HV_TRY_AGAIN;

	for (int i = 0; i < TRIES && rc == HV_TRY_AGAIN; i++) {
		host_replies_done(&replies);
		rc = cli_query(cli, query, &replies);
	}
	if (replies.result != CLIENT_ANSWERED)
		return cli_query_report(cli, &replies);
	if (rc != HV_OK || host->rc == HV_OK)
		return HV_OK;
	if (host->rc == HV_REFUSED)
		return cli_fail(cli, HV_REFUSED, NULL, "%s: %s", not_done, host->text);
	cli_note(cli, "warning: it is not known whether another VM needs this VM's disks: %s",
		 host->text);
	return HV_OK;
}

enum hv_rc write_check_add(struct cli *cli, const Hv__VmAdd *add, bool starts)
{
	Hv__AddCheck check = HV__ADD_CHECK__INIT;

	check.xml = add->xml;
	check.name = add->name;
	check.starts = starts;
	return ask(
	    cli,
	    &(struct host_query){.kind = HV_QUERY_ADD_CHECK, .request = &check.base, .quiet = true},
	    "not added");
}

enum hv_rc write_check_start(struct cli *cli)
{
	const struct host_query query = {
	    .kind = HV_QUERY_START_CHECK, .vm = cli->args[0], .quiet = true};
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	return rc == HV_OK ? ask(cli, &query, "not started") : rc;
}
