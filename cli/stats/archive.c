/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/stats/archive.h"

#include "cli/output/notice.h"

enum hv_rc archive_ask(struct cli *cli, enum query_number kind, const ProtobufCMessage *request,
		       bool tell, struct host_replies *ret)
{
	const struct host_query query = {
	    .kind = kind, .request = request, .all = true, .timeout_ms = ARCHIVE_WAIT_MS};
	enum hv_rc rc = cli_query(cli, &query, ret);
	bool answered = false;

	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < ret->count; i++)
		answered |= ret->at[i].body != NULL;
	if (!answered)
		return cli_query_report(cli, ret);
	/* The status tells of hosts that are down. */
	for (const struct host_reply *h = ret->at; tell && h < ret->at + ret->count; h++)
		if (!h->body && h->rc != HV_NODE_LOST)
			cli_notice(cli, NOTICE_INCOMPLETE, "the archive of %s is left out: %s",
				   h->node, h->text);
	return HV_OK;
}

void archive_tell_problem(struct cli *cli, const char *node, const char *problem)
{
	if (*problem)
		cli_notice(cli, NOTICE_INCOMPLETE, "the archive of %s may have gaps: %s", node,
			   problem);
}

char *archive_find_vm(struct cli *cli, const char *name)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__VmShowRequest show = HV__VM_SHOW_REQUEST__INIT;

	show.name = (char *)name;
	request.body_case = HV__CONTROL_REQUEST__BODY_VM_SHOW;
	request.vm_show = &show;
	request.version = HV_IPC_VERSION;
	if (client_ask(&cli->client, cli->service, &request, ARCHIVE_WAIT_MS, &response) !=
		CLIENT_ANSWERED ||
	    response->body_case != HV__CONTROL_RESPONSE__BODY_VM_SHOW || !response->vm_show->vm)
		return NULL;
	return hv_xstrdup(response->vm_show->vm->uuid);
}
