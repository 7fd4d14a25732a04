/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Operations by id. */
#include "cli/cli.h"
#include "cli/stats/archive.h"
#include "cli/stats/archived_op.h"
#include "cli/vm/storage_drain.h"

#include <inttypes.h>

static enum hv_rc read_id(struct cli *cli, uint64_t *ret)
{
	int64_t id;

	if (!hv_parse_number(cli->args[0], 1, INT64_MAX, &id))
		return cli_fail(cli, HV_BAD_INPUT, "hvcluster op list",
				SUBJECT " is not the number of an operation", cli->args[0]);
	*ret = (uint64_t)id;
	return HV_OK;
}

static enum hv_rc show_op(struct cli *cli, uint64_t id)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__OpRequest op = HV__OP_REQUEST__INIT;
	enum client_result result;
	enum hv_rc rc;

	op.id = id;
	request.body_case = HV__CONTROL_REQUEST__BODY_OP;
	request.op = &op;
	request.version = HV_IPC_VERSION;
	result = client_ask(&cli->client, cli->service, &request, ARCHIVE_WAIT_MS, &response);
	if (result == CLIENT_ANSWERED)
		archived_op_fill(cli, id, &response);
	rc = cli_check_answer(cli, result, response, HV__CONTROL_RESPONSE__BODY_OP);
	if (rc != HV_OK)
		return rc;
	storage_drain_warn_of_rest(cli, response->op);
	if (cli->options.json) {
		json_show(cli, response, json_of(&response->op->base), false);
		return HV_OK;
	}
	show_stale(cli, response);
	show_ops(cli, &response->op, 1, 0);
	for (size_t i = 1; i < response->op->n_held_by; i++)
		out_printf(&cli->out, PLAIN, "  held by %s\n", response->op->held_by[i]);
	if (response->op->storage_drain)
		storage_drain_show_staying(cli, response->op->storage_drain);
	return HV_OK;
}

enum hv_rc cmd_op_show(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	_cleanup_free_ char *subject = NULL;
	uint64_t id = 0;
	enum hv_rc rc = read_id(cli, &id);

	if (rc != HV_OK)
		return rc;
	if (!cli->options.wait)
		return show_op(cli, id);
	subject = hv_xasprintf("operation %" PRIu64, id);
	rc = cli_wait_op(cli, id,
			 &(struct request_words){subject, "done", "hvcluster status", NULL, NULL},
			 &response);
	if (rc == HV_OK && response)
		storage_drain_warn_of_rest(cli, response->op);
	if (rc == HV_OK && cli->options.json)
		json_show(cli, response, json_of(&response->op->base), false);
	return rc;
}

enum hv_rc cmd_op_cancel(struct cli *cli)
{
	_cleanup_free_ char *subject = NULL, *look = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__OpCancel cancel = HV__OP_CANCEL__INIT;
	uint64_t id = 0;
	enum hv_rc rc = read_id(cli, &id);

	if (rc != HV_OK)
		return rc;
	subject = hv_xasprintf("operation %" PRIu64, id);
	look = hv_xasprintf("hvcluster op show %" PRIu64, id);
	cancel.op = id;
	command.body_case = HV__COMMAND__BODY_OP_CANCEL;
	command.op_cancel = &cancel;
	return cli_command(cli, &command,
			   &(struct request_words){subject, "cancelled", look, NULL, NULL});
}
