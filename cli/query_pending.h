/* SPDX-License-Identifier: GPL-2.0-or-later */
/* query_pending.h - cli_query() in two halves, for queries that run side by side. */
#ifndef HV_CLI_QUERY_PENDING_H
#define HV_CLI_QUERY_PENDING_H

#include "cli/query.h"

struct pending_query {
	const struct query_kind *kind;
	uint64_t deadline_ms; /* by mono_ms() */
	int fd;		      /* readable when a reply arrives; -1 after cli_query_end() */
	struct client client; /* its own, because clusterd ends a query at the next request */
};

enum hv_rc cli_query_begin(struct cli *cli, const struct host_query *query,
			   struct host_replies *ret, struct pending_query *ret_pending);
/* Afterwards each host has a reply or a failure. */
void cli_query_await(const struct pending_query *pending, struct host_replies *replies);
/* Cancels the query if it still runs. */
void cli_query_end(struct pending_query *pending);

#endif
