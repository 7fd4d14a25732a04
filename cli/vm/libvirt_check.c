/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/libvirt_check.h"

#include "base/text.h"
#include "cli/output/notice.h"
#include "cli/query.h"
#include "proto/phrases.h"

#include <string.h>

#define PATIENCE_MS 5000

/* A host of an earlier release also names obstacles of other kinds. */
static const char *objection_of(const Hv__CanRunAnswer *answer)
{
	for (size_t i = 0; i < answer->n_obstacles; i++)
		if (codes_among(answer->obstacles[i]->codes, CODE_BAD_DEFINITION,
				answer->obstacles[i]->text))
			return answer->obstacles[i]->text;
	return NULL;
}

/* NULL: a host takes the XML, or none has answered. */
static const char *ask(struct cli *cli, const char *xml, bool all, struct host_replies *hosts)
{
	Hv__CanRunQuery request = HV__CAN_RUN_QUERY__INIT;
	const struct host_query query = {.kind = HV_QUERY_CAN_RUN,
					 .request = &request.base,
					 .all = all,
					 .quiet = true,
					 .timeout_ms = PATIENCE_MS};
	const char *objection = NULL;

	request.xml = (char *)xml;
	request.definition_only = true;
	if (cli_query(cli, &query, hosts) != HV_OK)
		return NULL;
	for (const struct host_reply *h = hosts->at; h < hosts->at + hosts->count; h++)
		if (h->body && !(objection = objection_of(h->body)))
			break;
	return objection;
}

enum hv_rc libvirt_check_add(struct cli *cli, const char *xml)
{
	_cleanup_replies_ struct host_replies here = {0}, all = {0};
	/* Another host may have a newer libvirt or QEMU. */
	const char *objection = ask(cli, xml, false, &here) ? ask(cli, xml, true, &all) : NULL;

	if (!objection)
		return HV_OK;
	if (!cli->options.force)
		return cli_fail(
		    cli, HV_BAD_XML,
		    "correct the XML" OR_ELSE OPT("--force") ", to add a VM that cannot start now",
		    "not added: %s", objection);
	cli_notice(cli, NOTICE_VM_OBSTACLE, "%s", objection);
	return HV_OK;
}
