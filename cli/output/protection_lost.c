/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/output/protection_lost.h"

#include "cli/output/effects.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "proto/effect_list.h"
#include "proto/message.h"

#include <jansson.h>
#include <string.h>

#define ANSWER_MS 10000

static void keep_as_effects(struct cli *cli, const Hv__ProtectionLost *lost)
{
	_cleanup_message_ Hv__Effects *all = MESSAGE_NEW(effects);

	for (size_t i = 0; i < lost->n_vms; i++) {
		Hv__Effect *e = all->n_effects ? all->effects[all->n_effects - 1] : NULL;

		if (!e || strcmp(e->detail, lost->vms[i]->reason) != 0) {
			e = MESSAGE_NEW(effect);
			message_set(&e->kind, effect_kind_info(EFFECT_VM_UNPROTECTED)->code);
			message_set(&e->detail, lost->vms[i]->reason);
			MESSAGE_APPEND(all, effects, e);
		}
		MESSAGE_APPEND(e, vms, hv_xstrdup(lost->vms[i]->vm));
	}
	effects_word(all);
	effects_keep(cli, all);
}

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
	keep_as_effects(cli, response->protection_lost);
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
