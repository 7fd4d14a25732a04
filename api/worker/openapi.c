/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/openapi.h"

#include "config.h"

#include "api/worker/call.h"
#include "api/worker/objects.h"
#include "api/worker/page.h"
#include "api/worker/parameters.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/apply/config.h"
#include "cli/access/gate.h"
#include "cli/parse/option_rows.h"
#include "cli/output/schema.h"

#include <ctype.h>
#include <jansson.h>

#define BYTES_TYPE "application/octet-stream"

static json_t *typed(const char *type)
{
	return json_pack("{ss}", "type", type);
}

static json_t *reference(const char *name)
{
	return json_pack("{so}", "$ref", json_sprintf(SCHEMA_PATH "%s", name));
}

/* Takes the schema. */
static json_t *with_content(json_t *object, const char *type, json_t *schema)
{
	if (!json_object_get(object, "content"))
		json_object_set_new(object, "content", json_object());
	json_object_set_new(json_object_get(object, "content"), type,
			    json_pack("{so}", "schema", schema));
	return object;
}

static json_t *described(const char *description)
{
	return json_pack("{ss}", "description", description);
}

/* ---- parameters */

static json_t *schema_of_value(const struct parameter *p)
{
	const struct option_row *row =
	    &option_rows[p->place == PARAMETER_OPTION ? p->option : OPT_JSON];
	const struct type *type = form_type(p->form);
	json_auto_t *choices = form_choices(p->form);

	if (p->shape == SHAPE_FLAG || p->shape == SHAPE_WANTS_FILE)
		return typed("boolean");
	if (row->max && type->kind == TYPE_NUMBER)
		return json_pack("{ss sI sI}", "type", "integer", "minimum", (json_int_t)row->min,
				 "maximum", (json_int_t)row->max);
	if (json_array_size(choices) > 1 && (!type || type->kind == TYPE_CHOICE))
		return json_pack("{ss sO}", "type", "string", "enum", choices);
	if (type && (type->kind == TYPE_NUMBER || type->kind == TYPE_DURATION ||
		     strcmp(type->name, "ID") == 0))
		return json_pack("{s[ss]}", "type", "string", "integer");
	return typed("string");
}

static json_t *schema_of_parameter(const struct parameter *p)
{
	json_auto_t *one = schema_of_value(p);

	if (p->shape == SHAPE_FILE_TEXT && strchr(p->form, '='))
		return json_pack("{ss sO}", "type", "object", "additionalProperties", one);
	if (p->in_path ||
	    !(p->repeats || (p->joins && (p->place != PARAMETER_KEY || strchr(p->form, ',')))))
		return json_incref(one);
	return json_pack("{s[O{ss sO}]}", "anyOf", one, "type", "array", "items", one);
}

static json_t *help_of(const struct parameter *p)
{
	if (p->shape == SHAPE_FILE_TEXT)
		return json_sprintf("The content itself, and not a file's name: %s", p->help);
	if (p->shape == SHAPE_WANTS_FILE)
		return json_sprintf("Answer with the file: %s", p->help);
	if (!*p->form)
		return json_string(p->help);
	return json_sprintf(
	    "%s (%.*s)", p->help,
	    (int)strlen(p->form) -
		(p->place == PARAMETER_WORD && !strchr(p->form, '[') && text_ends(p->form, "]")),
	    p->form);
}

/* Takes the schema and the description. */
static void add_parameter(json_t *operation, const char *name, const char *in, bool required,
			  json_t *schema, json_t *description)
{
	json_array_append_new(json_object_get(operation, "parameters"),
			      json_pack("{ss ss sb so so}", "name", name, "in", in, "required",
					required, "description", description, "schema", schema));
}

static void add_parameters(const struct route *route, const struct parameters *all,
			   json_t *operation)
{
	bool takes_file = parameters_have(all, SHAPE_BODY) ||
			  (route->command->streams && !parameters_have(all, SHAPE_ANSWER));
	bool in_query =
	    takes_file || strcmp(route->method, "GET") == 0 || strcmp(route->method, "DELETE") == 0;
	json_auto_t *properties = json_object(), *required = json_array();

	for (size_t n = 0; n < all->count; n++) {
		const struct parameter *p = &all->at[n];
		json_t *schema = parameter_is_named(p) ? schema_of_parameter(p) : NULL;

		if (schema && (p->in_path || in_query)) {
			add_parameter(operation, p->name, p->in_path ? "path" : "query",
				      p->required, schema, help_of(p));
		} else if (schema) {
			json_object_set_new(schema, "description", help_of(p));
			json_object_set_new(properties, p->name, schema);
			if (p->required)
				json_array_append_new(required, json_string(p->name));
		}
	}
	if (takes_file)
		json_object_set_new(operation, "requestBody",
				    with_content(described("The file"), BYTES_TYPE, json_object()));
	else if (json_object_size(properties))
		json_object_set_new(
		    operation, "requestBody",
		    with_content(
			json_pack("{sb}", "required", json_array_size(required) > 0), JSON_TYPE,
			json_pack("{ss sO sO sb}", "type", "object", "properties", properties,
				  "required", required, "additionalProperties", false)));
	if (!route_has_pages(route))
		return;
	add_parameter(
	    operation, "limit", "query", false,
	    json_pack("{ss si si}", "type", "integer", "minimum", 1, "maximum", PAGE_LIMIT_MAX),
	    json_string("The most items. The answer then has `next`."));
	add_parameter(operation, "after", "query", false, typed("string"),
		      json_string("`next` of the page before"));
}

/* ---- answers */

/* The command's documents, without the error's. */
static json_t *schema_of_success(const struct route *route, json_t *named)
{
	json_auto_t *all = schema_of_command(route->command, named);
	json_t *choices = json_object_get(all, "anyOf"), *schema;

	json_array_remove(choices, json_array_size(choices) - 1);
	if (route->command->many.done && route_has_word(route, "vm"))
		json_array_remove(choices, 1);
	if (strcmp(route->method, "GET") == 0 && options_have(route->command->options, OPT_TRIAL))
		json_array_remove(choices, json_array_size(choices) - 1);
	schema = json_array_size(choices) == 1 ? json_array_get(choices, 0) : all;
	if (!route_has_pages(route))
		return json_incref(schema);
	return json_pack("{s[O{ss s{s{s[ss]}}}]}", "allOf", schema, "type", "object", "properties",
			 "next", "type", "string", "null");
}

static void add_answers(const struct route *route, const struct parameters *all, json_t *operation,
			json_t *named)
{
	const struct command *c = route->command;
	json_t *answers = json_object_get(operation, "responses"), *done = described("Done");
	json_auto_t *schema = c->answer ? schema_of_success(route, named) : typed("string");

	if (route_is_socket(route)) {
		json_decref(done);
		json_object_set_new(answers, "101",
				    described("A WebSocket with the bytes of both directions"));
		return;
	}
	if (parameters_have(all, SHAPE_ANSWER) || parameters_have(all, SHAPE_WANTS_FILE))
		with_content(done, BYTES_TYPE, json_object());
	if (!parameters_have(all, SHAPE_ANSWER))
		with_content(done, c->answer ? JSON_TYPE : "text/plain", json_incref(schema));
	json_object_set_new(answers, "200", done);
	if (route->noun && strcmp(route->method, "POST") == 0 &&
	    strcmp(route->path, route->noun->path) == 0)
		json_object_set_new(
		    answers, "201",
		    with_content(described("Added"), JSON_TYPE, json_incref(schema)));
	if (c->sends.command && !c->waits && strcmp(route->method, "GET") != 0)
		json_object_set_new(
		    answers, "202",
		    with_content(described("Begun. Location and `op` name the operation."),
				 JSON_TYPE, json_incref(schema)));
}

/* ---- operations */

/* "vm snapshot create" becomes vmSnapshotCreate. */
static json_t *id_of(const char *words)
{
	_cleanup_free_ char *id = hv_xstrdup(words);
	char *to = id;

	for (const char *at = words; *at; at++)
		if (isalnum((unsigned char)*at))
			*to++ = (char)(at > words && !isalnum((unsigned char)at[-1])
					   ? toupper((unsigned char)*at)
					   : tolower((unsigned char)*at));
	*to = '\0';
	return json_string(id);
}

static json_t *new_operation(const char *words, const char *tag, const char *summary,
			     enum role role)
{
	return json_pack("{so s[s] ss ss s[] s{so}}", "operationId", id_of(words), "tags", tag,
			 "summary", summary, "x-role", role_name(role), "parameters", "responses",
			 "default",
			 with_content(described("Refused, or failed"), JSON_TYPE,
				      reference("JsonErrorDocument")));
}

/* A row's further routes differ by a "-" or by their method. */
static char *words_of(const struct route *route, const char *title)
{
	const struct route *other;
	bool has_item = false, has_methods = false;

	for (size_t i = 0; (other = route_at(i)); i++) {
		if (other->command != route->command || other->object || other->element ||
		    other == route)
			continue;
		has_item = has_item || strlen(other->path) > strlen(route->path);
		has_methods = has_methods || strcmp(other->method, route->method) != 0;
	}
	return hv_xasprintf("%s %s %s", title, has_methods ? route->method : "",
			    !has_item			  ? ""
			    : route_has_word(route, "vm") ? "all"
							  : "many");
}

static json_t *operation_of_command(const struct route *route, json_t *named)
{
	const struct command *c = route->command;
	_cleanup_(parameters_done) struct parameters all = {0};
	_cleanup_free_ char *title = command_title(c), *words = words_of(route, title);
	json_t *operation = new_operation(words, *c->group ? c->group : "cluster", c->summary,
					  role_needed(route_request(route)));

	parameters_of(route, &all);
	json_object_set_new(operation, "x-command", json_string(title));
	json_object_set_new(operation, "x-guest-admin",
			    json_boolean(query_kind_has(c->sends.query, QUERY_GUEST_ADMINS)));
	if (c->details)
		json_object_set_new(operation, "description", json_string(c->details));
	add_parameters(route, &all, operation);
	add_answers(route, &all, operation, named);
	return operation;
}

/* Of a choice the first, which is the answer for one VM. */
static const json_t *document_of(const json_t *schema, const json_t *named)
{
	const char *to = json_string_value(json_object_get(schema, "$ref"));
	const json_t *first = json_array_get(json_object_get(schema, "anyOf"), 0);

	if (to)
		return document_of(json_object_get(named, strrchr(to, '/') + 1), named);
	return first ? document_of(first, named) : schema;
}

static json_t *operation_of_element(const struct route *route, json_t *named)
{
	const struct noun *noun = route->noun;
	_cleanup_free_ char *words = hv_xasprintf("%s get", noun->title);
	json_auto_t *list = schema_of_success(route, named);
	const json_t *entries =
	    json_object_get(json_object_get(document_of(list, named), "properties"), noun->list);
	json_t *operation = new_operation(words, route->command->group, "its entry in the list",
					  role_needed(route_request(route)));

	if (route_has_word(route, "vm"))
		add_parameter(operation, "vm", "path", true, typed("string"),
			      json_string("The VM's name"));
	add_parameter(operation, noun->item, "path", true, typed("string"),
		      json_sprintf("Its `%s` in the list", noun->key));
	json_object_set_new(json_object_get(operation, "responses"), "200",
			    with_content(described("Found"), JSON_TYPE,
					 json_incref(json_object_get(entries, "items"))));
	return operation;
}

static json_t *schema_of_object(const struct route *route, json_t *named, json_t *configuration)
{
	json_auto_t *status = schema_of_success(route, named);
	json_t *mem_mib = strcmp(route->noun->kind, "vms") == 0 ? typed("integer") : NULL;

	return json_pack("{s[O{ss s{so so* s{s[Oo]} so s{ss so} s{ss so} s{ss so} so s{ss so}}}]}",
			 "allOf", configuration, "type", "object", "properties", "name",
			 typed("string"), "mem_mib", mem_mib, "status", "anyOf", status,
			 typed("null"), "changed", typed("boolean"), "steps", "type", "array",
			 "items", typed("object"), "notices", "type", "array", "items",
			 reference("JsonNotice"), "effects", "type", "array", "items",
			 reference("Effect"), "effects_total", typed("integer"), "not_computed",
			 "type", "array", "items", typed("string"));
}

static json_t *operation_of_object(const struct route *route, json_t *named)
{
	static const char *const flags[] = {OBJECT_FLAGS};
	const struct noun *noun = route->noun;
	bool reads = strcmp(route->method, "GET") == 0, puts = strcmp(route->method, "PUT") == 0;
	_cleanup_free_ char *words = hv_xasprintf("%s %s", noun->title, route->method);
	_cleanup_free_ char *name = hv_xasprintf("Configuration_%s", noun->kind);
	json_auto_t *configuration = reference(name),
		    *schema = schema_of_object(route, named, configuration);
	json_t *operation =
	    new_operation(words, route->command->group,
			  reads	 ? "the configuration as in 'export', and the status"
			  : puts ? "add it, or change the keys that are given, as 'apply' does"
				 : "change the keys that are given, as 'apply' does",
			  role_needed(route_request(route)));
	json_t *answers = json_object_get(operation, "responses");

	json_object_set_new(named, name, config_schema(noun->kind));
	add_parameter(operation, noun->item, "path", true, typed("string"),
		      json_string("Its name"));
	json_object_set_new(answers, "200",
			    with_content(described("It is so"), JSON_TYPE, json_incref(schema)));
	if (puts)
		json_object_set_new(
		    answers, "201",
		    with_content(described("Added"), JSON_TYPE, json_incref(schema)));
	if (reads) {
		add_parameter(operation, "fields", "query", false, typed("string"),
			      json_string("Only these keys, between commas"));
		add_parameter(
		    operation, "like", "query", false, typed("string"),
		    json_string("The body of a PUT, without secrets. If that would change nothing "
				"it is the answer; else the answer has its keys as they are now"));
		return operation;
	}
	for (size_t i = 0; i < ARRAY_SIZE(flags); i++)
		add_parameter(operation, flags[i], "query", false, typed("boolean"),
			      json_string("As the option of 'apply'"));
	add_parameter(operation, "If-Match", "header", false, typed("string"),
		      json_string("The ETag of an earlier answer"));
	json_object_set_new(operation, "requestBody",
			    with_content(json_pack("{sb}", "required", true), JSON_TYPE,
					 json_incref(configuration)));
	return operation;
}

/* Takes the operation. */
static void add_operation(json_t *paths, const char *path, const char *method, json_t *operation)
{
	_cleanup_free_ char *key = hv_xstrdup(method);

	for (char *at = key; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	if (!json_object_get(paths, path))
		json_object_set_new(paths, path, json_object());
	json_object_set_new(json_object_get(paths, path), key, operation);
}

static json_t *own_operation(const char *words, const char *summary, const char *type,
			     json_t *schema)
{
	json_t *operation = new_operation(words, "api", summary, VIEWER);

	json_object_set_new(json_object_get(operation, "responses"), "200",
			    with_content(described("Done"), type, schema));
	return operation;
}

static void add_own_operations(json_t *paths)
{
	json_t *run = own_operation(
	    "run", "run a command line; as a WebSocket also with files and a terminal", JSON_TYPE,
	    json_pack("{ss s{so so so}}", "type", "object", "properties", "exit_status",
		      typed("integer"), "output", typed("string"), "errors", typed("string")));
	json_t *health = own_operation(
	    "health", "for load balancers: 200 if this host can serve requests, else 503",
	    JSON_TYPE,
	    json_pack("{ss s{so}}", "type", "object", "properties", "ready", typed("boolean")));

	json_object_set_new(
	    run, "requestBody",
	    with_content(json_object(), JSON_TYPE,
			 json_pack("{ss s[s] s{s{ss so} so}}", "type", "object", "required",
				   "words", "properties", "words", "type", "array", "items",
				   typed("string"), "input", typed("string"))));
	json_object_set_new(health, "security", json_array());
	json_object_del(health, "x-role");
	add_operation(paths, "/health", "GET", health);
	add_operation(paths, "/v1/run", "POST", run);
	add_operation(
	    paths, "/metrics", "GET",
	    own_operation("prometheus", "metrics for Prometheus", "text/plain", typed("string")));
	add_operation(paths, "/v1/openapi.json", "GET",
		      own_operation("description", "this description", JSON_TYPE, typed("object")));
	add_operation(paths, "/v1/session", "GET",
		      own_operation("session", "the token's name, role and expiry", JSON_TYPE,
				    reference("AccessTokenInfo")));
}

static void add_login_operations(json_t *paths)
{
	static const struct {
		const char *method, *path, *words, *key, *summary;
	} rows[] = {
	    {"GET", "/v1/login", "login offer", "title",
	     "the login provider's title, which is empty if there is none; also users and "
	     "directory, if they exist"},
	    {"POST", "/v1/login/password", "login password", "user",
	     "for the page: log in by a JSON object with user, password, and perhaps code and "
	     "source; sets a cookie, or answers needs_code or needs_setup"},
	    {"POST", "/v1/login", "login begin", "url",
	     "for the page: where the browser logs in; sets a cookie"},
	    {"POST", "/v1/login/finish", "login finish", "user",
	     "for the page: turn that cookie and the provider's query into a login"},
	    {"DELETE", "/v1/login", "login end", "user", "end the caller's own login"},
	};
	static const char *const returned[] = {"state", "code", "iss", "error",
					       "error_description"};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		json_t *operation =
		    own_operation(rows[i].words, rows[i].summary, JSON_TYPE,
				  json_pack("{ss s{so}}", "type", "object", "properties",
					    rows[i].key, typed("string")));

		if (strcmp(rows[i].method, "DELETE") != 0) {
			json_object_set_new(operation, "security", json_array());
			json_object_del(operation, "x-role");
		}
		for (size_t k = 0; text_ends(rows[i].path, "finish") && k < ARRAY_SIZE(returned);
		     k++)
			add_parameter(operation, returned[k], "query", k == 0, typed("string"),
				      json_string("As the provider has sent it"));
		add_operation(paths, rows[i].path, rows[i].method, operation);
	}
}

/* Answers grow from release to release, so a client must not refuse further keys. */
static void allow_further_keys(json_t *schema)
{
	const char *key;
	json_t *part;

	if (json_is_false(json_object_get(schema, "additionalProperties")))
		json_object_del(schema, "additionalProperties");
	json_object_foreach(schema, key, part)
	{
		allow_further_keys(part);
	}
	for (size_t i = 0; i < json_array_size(schema); i++)
		allow_further_keys(json_array_get(schema, i));
}

json_t *openapi_description(void)
{
	json_t *paths = json_object(), *named = json_object();
	const struct route *route;

	for (size_t i = 0; (route = route_at(i)); i++) {
		_cleanup_free_ char *path = hv_xasprintf("/v1/%s", route->path);

		add_operation(paths, path, route->method,
			      route->object    ? operation_of_object(route, named)
			      : route->element ? operation_of_element(route, named)
					       : operation_of_command(route, named));
	}
	add_own_operations(paths);
	add_login_operations(paths);
	allow_further_keys(named);
	return json_pack("{ss s{ss ss} s[{s[]}] so s{s{s{ss ss}} so}}", "openapi", "3.1.0", "info",
			 "title", "hvcluster", "version", PACKAGE_VERSION, "security", "token",
			 "paths", paths, "components", "securitySchemes", "token", "type", "http",
			 "scheme", "bearer", "schemas", named);
}
