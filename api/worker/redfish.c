/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/redfish.h"

#include "api/worker/attempt.h"
#include "base/clock.h"
#include "cli/apply/field.h"
#include "cli/pause.h"
#include "cli/parse/values.h"
#include "proto/redfish.h"

#include <ctype.h>

#define ANSWER_MS 10000
#define QUORUM_MS 60000 /* for which ForceOff is tried; a later stop would surprise its caller */
#define PROOF_MS 600000 /* enough for a host's watchdog after the longest network_outage_s */
#define PAUSE_MS 200

/* Segments of the paths: redfish/v1/Systems/ID/Actions/ComputerSystem.Reset */
enum { DEPTH_SYSTEMS = 3, DEPTH_SYSTEM = 4, DEPTH_RESET = 6 };

bool call_is_redfish(const struct call *call)
{
	return call->request->n_path && strcmp(call->request->path[0], REDFISH_SEGMENT) == 0;
}

/* ---- finding VMs. A template with the role none is only offered for cloning. */

/* The caller's VMs: each one's name by its UUID. NULL: the call was refused. */
static json_t *list_vms(struct call *call)
{
	const char *const words[] = {"vm", "list", "--json", NULL};
	_cleanup_(attempt_done) struct attempt a = {.call = call, .line.words = words};
	json_auto_t *document = NULL;
	json_t *names, *vm;
	size_t i;

	attempt_run(&a);
	if (attempt_failed(&a)) {
		attempt_refuse(&a);
		return NULL;
	}
	document = last_document(a.output, a.output_len, NULL);
	names = json_object();
	json_array_foreach(json_object_get(document, "vms"), i, vm)
	{
		if (!is_at(vm, "role", "none"))
			json_object_set(names, text_at(vm, "uuid"), json_object_get(vm, "name"));
	}
	return names;
}

/* Only the request of `vm show`: the command also asks the VM's host, which may hang. */
static enum hv_rc look_at(struct call *call, const char *name, const char *uuid,
			  Hv__ControlResponse **ret)
{
	Hv__VmShowRequest body = HV__VM_SHOW_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	_cleanup_(client_done) struct client client = {0};
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	body.name = (char *)name;
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_VM_SHOW;
	request.vm_show = &body;
	if (client_ask(&client, call->service, &request, ANSWER_MS, &r) != CLIENT_ANSWERED)
		return HV_NO_DAEMON;
	if (r->rc != HV_OK || r->stale)
		return r->stale ? HV_NO_QUORUM : (enum hv_rc)r->rc;
	if (r->body_case != HV__CONTROL_RESPONSE__BODY_VM_SHOW || !r->vm_show->vm)
		return HV_PROTOCOL;
	if (value_is(r->vm_show->vm->role, "none") ||
	    (uuid && !value_is(r->vm_show->vm->uuid, uuid)))
		return HV_NOT_FOUND;
	*ret = steal_ptr(r);
	return HV_OK;
}

static void refuse_look(struct call *call, enum hv_rc rc, const char *id)
{
	if (rc == HV_NOT_FOUND)
		call_refuse(call, 0, rc, "GET " REDFISH_SYSTEMS, "there is no VM '%.80s'", id);
	else
		call_refuse(call, 0, rc, "another host, or later", "%s", hv_rc_text(rc));
}

/* A UUID never finds a VM that has it as its name. NULL: the call was refused. */
static Hv__ControlResponse *find_vm(struct call *call, const char *id)
{
	_cleanup_free_ char *uuid = hv_xstrdup(id);
	Hv__ControlResponse *r = NULL;
	json_auto_t *names = NULL;
	const char *name = id;
	enum hv_rc rc;

	for (char *p = uuid; *p; p++)
		*p = (char)tolower((uint8_t)*p);
	if (hv_uuid_valid(uuid)) {
		names = list_vms(call);
		if (!names)
			return NULL;
		name = text_at(names, uuid);
	}
	rc = hv_name_valid(name) ? look_at(call, name, names ? uuid : NULL, &r) : HV_NOT_FOUND;
	if (rc != HV_OK)
		refuse_look(call, rc, id);
	return r;
}

/* ---- power. False: the call was refused. */

/* Guests fence a member at the moment when its host is lost, and the agent does not ask twice. */
static bool may_pass(enum hv_rc rc)
{
	return rc == HV_UNCERTAIN || hv_rc_exit_status(rc) == hv_rc_exit_status(HV_NO_QUORUM);
}

static bool run(struct call *call, const struct reset_type *type, const char *name)
{
	const char *words[8] = {"vm", type->verb, "--json"};
	_cleanup_(attempt_done) struct attempt a = {.call = call, .line.words = words};
	size_t n = 3;
	const uint64_t deadline_ms = mono_ms() + QUORUM_MS;

	for (size_t i = 0; i < ARRAY_SIZE(type->options) && type->options[i]; i++)
		words[n++] = type->options[i];
	words[n++] = "--";
	words[n] = name;
	attempt_run(&a);
	while (type->proves_off && may_pass(a.rc) && pause_within(PAUSE_MS, deadline_ms)) {
		attempt_done(&a);
		attempt_run(&a);
	}
	if (attempt_failed(&a))
		attempt_refuse(&a);
	return !call->answered;
}

/* For a VM that is not proven off yet. Memory does not outlast a power cut. */
static bool may_become_off(struct call *call, const Hv__VmInfo *vm, bool late)
{
	static const struct reset_type discard = {.verb = "discard",
						  .options = {"--yes", "--wait"}};
	bool is_copy = value_is(vm->state, "copy") || value_is(vm->state, "superseded");

	if (value_is(vm->intent, "started"))
		call_refuse(call, 0, HV_SUPERSEDED, "the same request again",
			    "VM '%s' was started again meanwhile", vm->name);
	else if (is_copy || late)
		call_refuse(call, 0, is_copy ? HV_REFUSED : HV_TIMEOUT,
			    is_copy ? "the other site" : "GET its PowerState; the stop goes on",
			    "VM '%s' is not proven off: %s", vm->name, vm->off_doubt);
	else if (value_is(vm->state, "saved") && !*vm->task)
		run(call, &discard, vm->name);
	return !call->answered;
}

/* The end of the stop's operation is no proof: a migration's target may still have a copy. */
static bool await_proof(struct call *call, const Hv__VmInfo *vm)
{
	const uint64_t deadline_ms = mono_ms() + PROOF_MS;

	for (;; pause_within(PAUSE_MS, deadline_ms)) {
		_cleanup_response_ Hv__ControlResponse *r = NULL;
		enum hv_rc rc = look_at(call, vm->name, vm->uuid, &r);
		bool late = mono_ms() >= deadline_ms;

		if (r &&
		    (r->vm_show->vm->proven_off || !may_become_off(call, r->vm_show->vm, late)))
			return !call->answered;
		/* Other errors pass: no host is current for a moment after one was lost. */
		if (!r && (late || rc == HV_NOT_FOUND || rc == HV_BAD_TOKEN)) {
			refuse_look(call, rc, vm->name);
			return false;
		}
	}
}

/* ---- the routes */

static void answer_reset(struct call *call, const char *id)
{
	json_auto_t *body = call_body_object(call);
	const struct reset_type *type = redfish_reset_type(text_at(body, "ResetType"));
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (!body)
		return;
	if (!type || json_object_size(body) != 1) {
		call_refuse(call, 0, HV_BAD_INPUT, "{\"ResetType\": \"ForceOff\"}",
			    "the body takes only ResetType, with one of the system's "
			    "ResetType@Redfish.AllowableValues");
		return;
	}
	call->ends_with_caller = false;
	r = find_vm(call, id);
	if (r && run(call, type, r->vm_show->vm->name) &&
	    (!type->proves_off || await_proof(call, r->vm_show->vm)))
		call_answer(call, 204, NULL, "", "", 0);
}

static void answer_system(struct call *call, const char *id)
{
	_cleanup_response_ Hv__ControlResponse *r = find_vm(call, id);
	json_auto_t *document = r ? redfish_system(r->vm_show->vm) : NULL;

	if (document)
		call_answer_json(call, 200, "", document);
}

static void answer_systems(struct call *call)
{
	json_auto_t *query = call_query(call), *names = NULL, *uuids = NULL, *document = NULL;
	int64_t skip = call->self->access_self->redfish_list ? 0 : -1;

	if (json_object_get(query, "$skip") &&
	    !hv_parse_number(text_at(query, "$skip"), 0, INT32_MAX, &skip))
		call_refuse(call, 0, HV_BAD_INPUT, "?$skip=0", "$skip takes one number");
	names = call->answered ? NULL : list_vms(call);
	if (!names)
		return;
	uuids = sorted_keys(names);
	document = redfish_systems(uuids, skip);
	call_answer_json(call, 200, "", document);
}

static bool path_exists(char *const *path, size_t depth)
{
	if (depth < DEPTH_SYSTEMS || !value_is(path[1], "v1") || !value_is(path[2], "Systems"))
		return false;
	return depth <= DEPTH_SYSTEM || (depth == DEPTH_RESET && value_is(path[4], "Actions") &&
					 value_is(path[5], REDFISH_RESET));
}

void redfish_answer(struct call *call)
{
	char *const *path = call->request->path;
	const size_t depth = call->request->n_path;
	const char *method = depth == DEPTH_RESET ? "POST" : "GET";

	if (!path_exists(path, depth) || call->request->websocket) {
		call_refuse(call, 0, HV_NOT_FOUND, "GET " REDFISH_SYSTEMS,
			    "there is no such path: this service has only the power of VMs");
	} else if (strcmp(call_method(call), method) != 0) {
		call_add_header(call, "allow", "%s", method);
		call_refuse(call, 405, HV_USAGE, method, "this path does not take the method %.20s",
			    call->request->method);
	} else if (depth == DEPTH_SYSTEMS) {
		answer_systems(call);
	} else {
		(depth == DEPTH_SYSTEM ? answer_system : answer_reset)(call, path[3]);
	}
}
