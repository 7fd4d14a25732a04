/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/worker.h"

#include "api/worker/element.h"
#include "api/worker/login.h"
#include "api/worker/objects.h"
#include "api/worker/openapi.h"
#include "api/worker/redfish.h"
#include "api/worker/rest.h"
#include "api/worker/session.h"
#include "base/file.h"
#include "base/frame_io.h"
#include "base/text.h"
#include "cli/access/gate.h"
#include "proto/api.h"

#include <grp.h>
#include <jansson.h>

#define CALL_MS 10000
#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

/* ---- routes that are no command */

static void answer_self(struct call *call)
{
	json_auto_t *self = json_of(&call->self->access_self->base);

	json_object_set_new(self, "host", json_text(call->self->node));
	call_answer_json(call, 200, "", self);
}

/* The cluster knows the token, so the login is good on every host. */
static void answer_login(struct call *call)
{
	login_set_cookie(call, call->request->token);
	answer_self(call);
}

static void answer_metrics(struct call *call)
{
	rest_answer_text(call, (const char *const[]){"metrics", NULL}, METRICS_TYPE);
}

static void answer_description(struct call *call)
{
	json_auto_t *description = openapi_description();

	call_answer_json(call, 200, "", description);
}

static const struct own_route {
	const char *method, *path;
	void (*answer)(struct call *call);
	bool socket;
} own_routes[] = {
    {"GET", "metrics", .answer = answer_metrics},
    {"GET", "v1/openapi.json", .answer = answer_description},
    {"GET", "v1/session", .answer = answer_self},
    {"POST", "v1/session", .answer = answer_login},
    {"GET", "v1/run", .answer = session_of_client, true},
    {"POST", "v1/run", .answer = rest_answer_run},
};

/* ---- finding the route */

struct search {
	struct call *call;
	json_t *values;
	struct buffer allowed; /* the path's other methods */
};

static bool fits(struct search *s, const struct route *route, size_t skipped)
{
	const Hv__ApiCall *request = s->call->request;

	if (!route_matches(route, request->path + skipped, request->n_path - skipped, s->values))
		return false;
	if (strcmp(route->method, call_method(s->call)) == 0)
		return true;
	buffer_join(&s->allowed, ", ", "%s", route->method);
	return false;
}

static bool has_right_protocol(struct call *call, bool socket)
{
	if (socket && !call->request->websocket)
		call_refuse(call, 426, HV_USAGE, NULL, "this path is a WebSocket");
	else if (!socket && call->request->websocket)
		call_refuse(call, 0, HV_USAGE, "a plain request", "this path is no WebSocket");
	return !call->answered;
}

static void answer_route(struct call *call, const struct route *route, json_t *values)
{
	const struct noun *noun = route->noun;
	const char *item =
	    noun && noun->kind ? json_string_value(json_object_get(values, noun->item)) : NULL;
	const char *vm = json_string_value(json_object_get(values, "vm"));
	_cleanup_free_ char *fault = gate_role_fault(&call->rights, "this", route_request(route));

	call->route = route;
	/* The gate would refuse it too, but only after the body was read and found right. */
	if (fault)
		call_refuse(call, 0, HV_NOT_PERMITTED, GATE_ROLE_HINT, "%s", fault);
	if (fault || !has_right_protocol(call, route_is_socket(route)))
		return;
	/* "a,b" would be two VMs for the command. */
	if ((vm && !hv_name_valid(vm)) || (item && !route_item_is_valid(route, item)))
		call_refuse(call, 0,
			    strcmp(route->method, "PUT") == 0 ? HV_BAD_INPUT : HV_NOT_FOUND,
			    "letters, digits, '.', '_' and '-', at most 63",
			    "'%.80s' is not a name", vm ? vm : item);
	else if (route->object)
		object_answer(call, route, item);
	else if (route->element)
		element_answer(call, route, values);
	else if (object_is_as_expected(call, route, values))
		rest_answer(call, route, values);
}

static void refuse_path(struct search *s)
{
	if (!s->allowed.len) {
		call_refuse(s->call, 0, HV_NOT_FOUND, "GET /v1/openapi.json",
			    "there is no such path");
		return;
	}
	call_add_header(s->call, "allow", "%s", s->allowed.data);
	call_refuse(s->call, 405, HV_USAGE, s->allowed.data,
		    "this path does not take the method %.20s", s->call->request->method);
}

void worker_answer(struct call *call)
{
	json_auto_t *values = json_object();
	struct search s = {.call = call, .values = values};
	Hv__ApiCall *request = call->request;
	const struct own_route *own = NULL;
	const struct route *route = NULL;
	bool versioned;

	if (request->n_path > 1 && !*request->path[request->n_path - 1]) /* a '/' at the end */
		request->n_path--;
	if (call_is_redfish(call)) {
		redfish_answer(call);
		return;
	}
	versioned = request->n_path && strcmp(request->path[0], "v1") == 0;
	for (size_t i = 0; !own && i < ARRAY_SIZE(own_routes); i++)
		if (fits(&s,
			 &(struct route){.method = own_routes[i].method,
					 .path = (char *)own_routes[i].path},
			 0))
			own = &own_routes[i];
	for (size_t i = 0; !own && versioned && (route = route_at(i)) && !fits(&s, route, 1); i++)
		;
	if (own && has_right_protocol(call, own->socket))
		own->answer(call);
	else if (route)
		answer_route(call, route, values);
	else if (!own)
		refuse_path(&s);
	buffer_done(&s.allowed);
}

/* ---- the process */

static bool become(const struct worker_account *account)
{
	return chown(".", account->uid, account->gid) == 0 && setgroups(0, NULL) == 0 &&
	       setgid(account->gid) == 0 && setuid(account->uid) == 0;
}

void worker_run(int fd, const char *service, const struct worker_account *account)
{
	_cleanup_(call_done) struct call call = {
	    .fd = fd, .service = service, .ends_with_caller = true};
	json_t *refusal;

	if (frame_receive(fd, &hv__api_call__descriptor, CALL_MS, &call.request) != HV_OK)
		return;
	if (call.request->login) {
		login_answer(&call);
		return;
	}
	objects_open_lock();
	refusal = call_log_in(&call);
	if (refusal) {
		const json_t *code = json_object_get(json_object_get(refusal, "error"), "code");

		call_answer_error(
		    &call, strcmp(json_string_value(code), hv_rc_name(HV_LIMIT)) == 0 ? 429 : 0,
		    refusal);
	} else if (call.rights.role != ADMIN && !become(account)) {
		call_refuse(&call, 0, HV_FAILED, NULL,
			    "the worker cannot become " API_WORKER_ACCOUNT ": %s", strerror(errno));
	} else {
		worker_answer(&call);
	}
}
