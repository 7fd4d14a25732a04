/* SPDX-License-Identifier: GPL-2.0-or-later */
/* query.h - asks the hypervisord of one host or of all (proto/query_kind.h). */
#ifndef HV_CLI_QUERY_H
#define HV_CLI_QUERY_H

#include "cli/cli.h"
#include "proto/query_kind.h"

struct host_query {
	enum query_number kind;
	const ProtobufCMessage *request; /* NULL: empty */
	const char *vm;			 /* without `node` and `all`, its host is asked */
	const char *node;		 /* without `vm`, `node` and `all`: this host */
	bool all;
	bool only_reads;     /* see QueryRequest */
	bool quiet;	     /* failures are not reported */
	uint32_t timeout_ms; /* 0: as long as the kind may take */
	uint32_t accept_ms;  /* for clusterd's own answer; 0: half a minute */
};

struct host_reply {
	const char *node;
	enum hv_rc rc;
	const char *text, *hint; /* of a failure */
	void *body;		 /* the kind's reply; NULL unless rc is HV_OK */
	Hv__QueryReply *envelope;
};

/* Initialise with {0}. */
struct host_replies {
	struct host_reply at[HV_MAX_NODES]; /* by node id */
	size_t count;
	Hv__ControlResponse *response; /* for json_show() */
	enum client_result result;     /* of the request to clusterd */
	int stream; /* of a QUERY_STREAM kind; valid until the next request to clusterd */
};
void host_replies_done(struct host_replies *replies);
#define _cleanup_replies_ _cleanup_(host_replies_done)

/* HV_OK: `ret` has a reply or a failure for each host. The hosts are asked in parallel. */
enum hv_rc cli_query(struct cli *cli, const struct host_query *query, struct host_replies *ret);
/* For one host, whose failure is reported and returned, too. HV_OK: ret->at[0].body is set. */
enum hv_rc cli_query_one(struct cli *cli, const struct host_query *query, struct host_replies *ret);
/* Reports the failure of a quiet cli_query_one() after all. */
enum hv_rc cli_query_report(struct cli *cli, const struct host_replies *replies);

#endif
