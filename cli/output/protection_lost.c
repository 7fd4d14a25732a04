/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/protection_lost.h"

#include "cli/output/format.h"
#include "cli/output/notice.h"

#include <jansson.h>

#define ANSWER_MS 10000

Hv__ControlResponse *protection_lost_warn(struct cli *cli, const Hv__ControlResponse *accepted)
{
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__ProtectionLostRequest question = HV__PROTECTION_LOST_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;

	if (!accepted->protection_watched)
		return NULL;
	question.vm = accepted->command->object;
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_PROTECTION_LOST;
	request.protection_lost = &question;
	fflush(cli->out.file);
	if (client_ask(&cli->client, cli->service, &request, ANSWER_MS, &response) !=
		CLIENT_ANSWERED ||
	    response->body_case != HV__CONTROL_RESPONSE__BODY_PROTECTION_LOST)
		return NULL;
	for (size_t i = 0; i < response->protection_lost->n_warnings; i++)
		cli_notice(cli, NOTICE_PROTECTION_LOST, "%s",
			   response->protection_lost->warnings[i]);
	return steal_ptr(response);
}

void protection_lost_json(const Hv__ControlResponse *lost, json_t *object)
{
	const Hv__ProtectionLost nothing = HV__PROTECTION_LOST__INIT;
	const Hv__ProtectionLost *found = lost ? lost->protection_lost : &nothing;
	json_auto_t *parts = json_of(&found->base);

	json_object_set(object, "unprotected", json_object_get(parts, "vms"));
	json_object_set(object, "unprotected_total", json_object_get(parts, "total"));
	for (size_t i = 0; i < found->n_warnings; i++) {
		const char *so_far = json_string_value(json_object_get(object, "warning"));
		_cleanup_free_ char *clean = format_clean(found->warnings[i], false);

		json_object_set_new(object, "warning",
				    json_sprintf("%s%s%s", so_far, *so_far ? ". " : "", clean));
	}
}
