/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/disk_host.h"

#include "cli/query.h"

#include <string.h>

char *host_of_local_disks(struct cli *cli, const char *node, char *xml)
{
	Hv__LocalDisksQuery asked = HV__LOCAL_DISKS_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_LOCAL_DISKS, .request = &asked.base, .node = node, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};
	const Hv__LocalDisks *has;

	asked.xml = xml;
	has = strstr(xml, "<disk") && cli_query_one(cli, &query, &replies) == HV_OK
		  ? replies.at[0].body
		  : NULL;
	return hv_xstrdup(has && *has->found && !*has->missing ? replies.at[0].node : "");
}
