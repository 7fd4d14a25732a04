/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/firewall/wait.h"

#include "cli/output/notice.h"
#include "cli/query.h"
#include "proto/filter.pb-c.h"

enum hv_rc firewall_wait(struct cli *cli, uint64_t index, const char *subject)
{
	Hv__FilterCountQuery request = HV__FILTER_COUNT_QUERY__INIT;
	const struct host_query query = {HV_QUERY_FIREWALL, &request.base, .all = true,
					 .quiet = true};
	_cleanup_replies_ struct host_replies hosts = {0};
	enum hv_rc rc;

	request.index = index;
	rc = cli_query(cli, &query, &hosts);
	for (const struct host_reply *r = hosts.at; r < hosts.at + hosts.count; r++) {
		const Hv__FilterCounts *counts = r->body;

		if (r->rc == HV_NODE_LOST)
			cli_notice(cli, NOTICE_NOT_CHECKED, "%s gets the rules when it is back: %s",
				   r->node, r->text);
		else if (!counts)
			return cli_fail(cli, r->rc, "hvcluster status",
					"%s: stored, but %s may still have the former rules: %s",
					subject, r->node, r->text);
		else if (counts->n_ports) /* 0.19.0 answers at once, with its counters */
			cli_notice(cli, NOTICE_NOT_CHECKED,
				   "%s has an earlier release, which cannot be waited for",
				   r->node);
	}
	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster status",
				"%s: stored, but the hosts could not be asked for their rules",
				subject);
	return HV_OK;
}
