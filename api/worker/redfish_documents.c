/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The JSON documents of redfish.h. */
#include "api/worker/redfish.h"
#include "cli/parse/values.h"
#include "proto/redfish.h"

#include <jansson.h>

/*
 * Each is one command. A restart by `vm stop` and `vm start` would show "Off" to somebody who fences
 * the VM at that moment, and then start it.
 */
static const struct reset_type reset_types[] = {
    {"On", "start", .options = {"--wait", "--timeout=60"}},
    {"ForceOff", "stop", {"--force", "--reason=ForceOff by Redfish"}, .proves_off = true},
    {"GracefulShutdown", "stop", .options = {"--reason=GracefulShutdown by Redfish"}},
    {"ForceRestart", "reset", .options = {"--wait", "--timeout=60"}},
    {"GracefulRestart", .verb = "restart"},
};

const struct reset_type *redfish_reset_type(const char *name)
{
	for (size_t i = 0; name && i < ARRAY_SIZE(reset_types); i++)
		if (strcmp(reset_types[i].name, name) == 0)
			return &reset_types[i];
	return NULL;
}

static const char *power_state(const Hv__VmInfo *vm)
{
	if (vm->proven_off)
		return "Off";
	if (value_is(vm->intent, "stopped"))
		return "PoweringOff";
	return *vm->node && !value_is(vm->state, "starting") ? "On" : "PoweringOn";
}

json_t *redfish_system(const Hv__VmInfo *vm)
{
	json_t *types = json_array(), *reset, *own, *boot;

	for (size_t i = 0; i < ARRAY_SIZE(reset_types); i++)
		json_array_append_new(types, json_string(reset_types[i].name));
	reset = json_pack("{so so}", "target",
			  json_sprintf(REDFISH_SYSTEMS "/%s/Actions/" REDFISH_RESET, vm->uuid),
			  "ResetType@Redfish.AllowableValues", types);
	own = json_pack("{ss ss}", "State", vm->state, "OffDoubt", vm->off_doubt);
	/* sushy opens no system without it. */
	boot = json_pack("{ss ss s[s]}", "BootSourceOverrideEnabled", "Disabled",
			 "BootSourceOverrideTarget", "None",
			 "BootSourceOverrideTarget@Redfish.AllowableValues", "None");
	return json_pack("{so ss ss ss ss ss ss so s{so} s{so}}", "@odata.id",
			 json_sprintf(REDFISH_SYSTEMS "/%s", vm->uuid), "@odata.type",
			 "#ComputerSystem.v1_0_0.ComputerSystem", "Id", vm->uuid, "UUID", vm->uuid,
			 "Name", vm->name, "SystemType", "Virtual", "PowerState", power_state(vm),
			 "Boot", boot, "Actions", "#" REDFISH_RESET, reset, "Oem", "Hvcluster",
			 own);
}

/*
 * Without --systems-uri, fence_redfish switches the last member of the first page, and reports
 * success for whichever VM that is. So the first page of several VMs is empty, and the agent fails.
 * A token with --redfish-list skips that page.
 */
json_t *redfish_systems(const json_t *uuids, int64_t skip)
{
	const size_t count = json_array_size(uuids);
	const bool defers = skip < 0 && count > 1;
	json_t *members = json_array();

	for (size_t i = skip < 0 ? 0 : (size_t)skip; !defers && i < count; i++) {
		const char *uuid = json_string_value(json_array_get(uuids, i));

		json_array_append_new(members,
				      json_pack("{ss+}", "@odata.id", REDFISH_SYSTEMS "/", uuid));
	}
	return json_pack("{ss ss ss sI so ss*}", "@odata.id", REDFISH_SYSTEMS, "@odata.type",
			 "#ComputerSystemCollection.ComputerSystemCollection", "Name", "VMs",
			 "Members@odata.count", (json_int_t)count, "Members", members,
			 "Members@odata.nextLink", defers ? REDFISH_SYSTEMS "?$skip=0" : NULL);
}

json_t *redfish_error(json_t *document)
{
	const json_t *error = json_object_get(document, "error");
	json_t *text = json_object_get(error, "text");
	json_t *answer =
	    json_pack("{s{ss sO* s[{ss sO* sO*}]}}", "error", "code", REDFISH_ERROR, "message",
		      text, "@Message.ExtendedInfo", "MessageId", REDFISH_ERROR, "Message", text,
		      "Resolution", json_object_get(error, "hint"));

	json_decref(document);
	return answer;
}
