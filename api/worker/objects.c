/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/objects.h"

#include "api/worker/attempt.h"
#include "api/worker/like.h"
#include "api/worker/line.h"
#include "base/file.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/apply/config.h"
#include "proto/api.h"
#include "proto/tags.h"

#include <jansson.h>

#define LOCK_FILE API_FOLDER "/objects.lock"
#define MEM_MIB "mem_mib" /* of a VM, as in their list */

/* Keys that an answer has beside the configuration, so that a client may send it back. */
static const char *const answer_keys[] = {"name",    "status",	"changed",	 "steps",
					  "notices", "effects", "effects_total", "not_computed"};

struct object {
	struct call *call;
	const struct route *route;
	const char *name;
	json_t *configuration; /* NULL: there is no such object */
	char *version;
	json_t *notices;
	const char *fields; /* the only keys of the answer, between commas; NULL: all */
};

static void object_done(struct object *o)
{
	json_decref(o->configuration);
	json_decref(o->notices);
	free(o->version);
}

static void keep_notices(struct object *o, json_t *document)
{
	if (!o->notices)
		o->notices = json_array();
	json_array_extend(o->notices, json_object_get(document, "notices"));
}

/* False: the call was refused. */
static bool look_up(struct object *o, bool may_lack)
{
	const char *kind = o->route->noun->kind;
	const char *const words[] = {"export", "--json", "--", kind, o->name, NULL};
	_cleanup_(attempt_done) struct attempt a = {.call = o->call, .line.words = words};
	json_auto_t *document = NULL;
	_cleanup_free_ char *text = NULL;

	attempt_run(&a);
	document = last_document(a.output, a.output_len, NULL);
	json_decref(o->configuration);
	o->configuration = json_incref(
	    json_object_get(json_object_get(json_object_get(document, "config"), kind), o->name));
	if (attempt_failed(&a) && !(may_lack && a.rc == HV_NOT_FOUND)) {
		attempt_refuse(&a);
		return false;
	}
	if (!attempt_failed(&a) && !o->configuration) /* the cluster has made it by itself */
		o->configuration = json_object();
	/* Only another cluster needs it, and only an administrator would see it. */
	json_object_del(o->configuration, "xml");
	keep_notices(o, document);
	text = json_dumps(o->configuration, JSON_SORT_KEYS | JSON_COMPACT);
	free(o->version);
	o->version = text ? version_of(text, strlen(text)) : NULL;
	return true;
}

/* null if the object has gone meanwhile. */
static json_t *status_of(const struct object *o)
{
	const struct command *c = o->route->command;
	_cleanup_free_ char *title = command_title(c);
	const char *words[8] = {0};
	_cleanup_(attempt_done) struct attempt a = {.call = o->call, .line.words = words};
	json_t *status;
	size_t n = 0;

	for (char *rest = title; rest;)
		words[n++] = strsep(&rest, " ");
	words[n++] = "--json";
	words[n++] = "--";
	words[n] = o->name;
	attempt_run(&a);
	status = attempt_failed(&a) ? NULL : last_document(a.output, a.output_len, NULL);
	return status ? status : json_null();
}

static bool is_vm(const struct object *o)
{
	return strcmp(o->route->noun->kind, "vms") == 0;
}

static bool is_wanted(const struct object *o, const char *key)
{
	return !o->fields || tags_have(o->fields, key);
}

/* `more` may be NULL. */
static void answer(struct object *o, unsigned status, json_t *more)
{
	json_auto_t *item = json_pack("{ss}", "name", o->name);
	const char *key;
	json_t *value;
	void *next;

	json_object_update(item, o->configuration);
	if (is_wanted(o, "status") || is_wanted(o, MEM_MIB))
		json_object_set_new(item, "status", o->configuration ? status_of(o) : json_null());
	if (is_vm(o))
		json_object_set(
		    item, MEM_MIB,
		    json_object_get(json_object_get(json_object_get(item, "status"), "vm"),
				    MEM_MIB));
	json_object_update(item, more);
	json_object_set(item, "notices", o->notices);
	json_object_foreach_safe(item, next, key, value)
	{
		if (!is_wanted(o, key))
			json_object_del(item, key);
	}
	call_answer_json(o->call, status, o->version ? o->version : "", item);
}

static int lock_fd = -1;

void objects_open_lock(void)
{
	lock_fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
}

/*
 * Changes of one object take turns on a host, so that a repeated request finds the first one's
 * result, and a condition still holds. The lock ends with the process. Below administrator only
 * one caller's requests take turns, or a slow one could hold up everybody else.
 */
static void take_turn(const struct object *o)
{
	const char *caller = o->call->rights.role == ADMIN ? "" : o->call->request->token;
	_cleanup_free_ char *id = hv_xasprintf("%s/%s/%s", caller, o->route->noun->kind, o->name);
	_cleanup_free_ char *digest = version_of(id, strlen(id));
	struct flock lock = {.l_type = F_WRLCK, .l_len = 1};

	digest[7] = '\0';
	lock.l_start = strtol(digest, NULL, 16);
	while (lock_fd >= 0 && fcntl(lock_fd, F_SETLKW, &lock) < 0 && errno == EINTR)
		;
}

static bool conditions_hold(struct object *o)
{
	const char *expected = call_header(o->call, "if-match");
	const char *unwanted = call_header(o->call, "if-none-match");

	if (unwanted && strcmp(unwanted, "*") == 0 && o->configuration)
		call_refuse(o->call, 412, HV_EXISTS, NULL,
			    "%s exists, and the request has If-None-Match", o->name);
	else if (expected &&
		 (!o->version || (strcmp(expected, "*") != 0 && !strstr(expected, o->version))))
		call_refuse(o->call, 412, HV_REFUSED, "GET it again, and use its ETag",
			    "%s has changed since the ETag in If-Match; nothing was changed",
			    o->name);
	return !o->call->answered;
}

static const struct route *item_above(const struct route *route)
{
	const struct route *item;

	for (size_t i = 0; (item = route_at(i)); i++)
		if (item->object && text_starts(route->path, item->path))
			break;
	return item;
}

bool object_is_as_expected(struct call *call, const struct route *route, const json_t *values)
{
	_cleanup_(object_done) struct object o = {.call = call};

	if (!call_header(call, "if-match"))
		return true;
	o.route = item_above(route);
	if (!o.route) {
		call_refuse(call, 0, HV_USAGE, "the same without it",
			    "If-Match cannot be checked for this path");
		return false;
	}
	o.name = json_string_value(json_object_get(values, o.route->noun->item));
	take_turn(&o);
	return look_up(&o, false) && conditions_hold(&o);
}

/* ---- PUT and PATCH */

static const char *const flags[] = {OBJECT_FLAGS};

/* Appends the options that the query asks for to `words`. False: the call was refused. */
static bool read_flags(struct call *call, json_t *words, bool *ret_dry_run)
{
	json_auto_t *query = call_query(call);

	for (size_t i = 0; query && i < ARRAY_SIZE(flags); i++) {
		_cleanup_free_ char *option = hv_xasprintf("--%s", flags[i]);
		bool set = false;

		if (!flag_read(json_object_get(query, flags[i]), &set))
			continue;
		if (strchr(option, '_'))
			*strchr(option, '_') = '-';
		if (set)
			json_array_append_new(words, json_string(option));
		*ret_dry_run = i == 0 ? set : *ret_dry_run;
		json_object_del(query, flags[i]);
	}
	if (json_object_size(query))
		call_refuse(call, 0, HV_USAGE,
			    "dry_run, yes, off_elsewhere, prune, delete_disks, purge, exact or "
			    "any_project, as true or false",
			    "the query's '%.80s' is not understood",
			    json_object_iter_key(json_object_iter(query)));
	return !call->answered;
}

/* The document for `apply`. NULL, also as `body`: the call was refused. The caller frees. */
static char *wish_of(const struct object *o, json_t *body)
{
	json_auto_t *wish = json_copy(body), *document = NULL;
	const char *name = json_string_value(json_object_get(wish, "name"));

	if (!wish)
		return NULL;
	if (name && strcmp(name, o->name) != 0) {
		call_refuse(o->call, 0, HV_BAD_INPUT, NULL, "the path names %s, and the body %.80s",
			    o->name, name);
		return NULL;
	}
	for (size_t i = 0; i < ARRAY_SIZE(answer_keys); i++)
		json_object_del(wish, answer_keys[i]);
	if (json_object_get(wish,
			    "memory")) /* alone it would be a wish, which must not be dropped */
		json_object_del(wish, MEM_MIB);
	document = json_pack("{s{sO}}", o->route->noun->kind, o->name, wish);
	return json_dumps(document, JSON_INDENT(1));
}

static void apply(struct object *o, const json_t *options, const char *wish, bool dry_run)
{
	static const char *const kept[] = {"changed", "steps", "effects", "effects_total",
					   "not_computed"};
	const struct given_file file = {LINE_BODY, wish, strlen(wish)};
	const char *words[ARRAY_SIZE(flags) + 8] = {"apply", "--json"};
	_cleanup_(attempt_done) struct attempt a = {
	    .call = o->call, .line = {.words = words, .files = &file, .n_files = 1}};
	json_auto_t *document = NULL, *more = NULL;
	bool creates = !o->configuration && !dry_run;
	size_t n = 2;

	for (size_t i = 0; i < json_array_size(options); i++)
		words[n++] = json_string_value(json_array_get(options, i));
	if (strcmp(o->route->method, "PATCH") == 0) /* it cannot mean a new VM */
		words[n++] = "--any-project";
	words[n++] = "--";
	words[n++] = LINE_BODY;
	words[n++] = o->route->noun->kind;
	words[n] = o->name;
	attempt_run(&a);
	if (attempt_failed(&a)) {
		attempt_refuse(&a);
		return;
	}
	document = last_document(a.output, a.output_len, NULL);
	json_array_clear(o->notices);
	keep_notices(o, document);
	more = json_object();
	for (size_t i = 0; i < ARRAY_SIZE(kept); i++)
		json_object_set(more, kept[i], json_object_get(document, kept[i]));
	if (!look_up(o, true))
		return;
	if (creates)
		call_add_header(o->call, "location", "/v1/%s/%s", o->route->noun->path, o->name);
	answer(o, creates ? 201 : 200, more);
}

static void change(struct object *o)
{
	json_auto_t *options = json_array(), *body = NULL;
	_cleanup_free_ char *wish = NULL;
	bool dry_run = false;

	if (read_flags(o->call, options, &dry_run))
		body = call_body_object(o->call);
	wish = wish_of(o, body);
	if (!wish)
		return;
	o->call->ends_with_caller = false;
	take_turn(o);
	if (look_up(o, strcmp(o->route->method, "PUT") == 0) && conditions_hold(o))
		apply(o, options, wish, dry_run);
}

/* False: the call was refused. */
static bool fields_exist(const struct object *o)
{
	json_auto_t *schema = o->fields ? config_schema(o->route->noun->kind) : NULL;
	_cleanup_free_ char *copy = o->fields ? hv_xstrdup(o->fields) : NULL;

	for (char *rest = copy, *key; (key = strsep(&rest, ","));) {
		if (json_object_get(json_object_get(schema, "properties"), key) ||
		    (is_vm(o) && strcmp(key, MEM_MIB) == 0) ||
		    texts_have((char *const *)answer_keys, ARRAY_SIZE(answer_keys), key))
			continue;
		call_refuse(o->call, 0, HV_USAGE, "GET /v1/openapi.json",
			    "there is no key '%.80s' here", key);
		return false;
	}
	return true;
}

static void answer_like(struct object *o, const char *text)
{
	const char *kind = o->route->noun->kind, *key;
	json_auto_t *like = like_read(o->call, kind, text), *now = json_object();
	_cleanup_free_ char *wish = wish_of(o, like);
	json_t *value;

	if (!wish || !look_up(o, false))
		return;
	json_object_set_new(o->configuration, "name", json_string(o->name));
	json_object_foreach(like, key, value)
	{
		json_object_set(now, key, json_object_get(o->configuration, key));
	}
	call_answer_json(o->call, 200, o->version,
			 json_equal(now, like) || like_holds(o->call, kind, o->name, wish) ? like
											   : now);
}

/* The value, if the query has this parameter and no other. */
static const char *only_parameter(const struct call *call, const char *name)
{
	const Hv__ApiCall *request = call->request;

	return request->n_query == 1 && strcmp(request->query[0]->name, name) == 0
		   ? request->query[0]->value
		   : NULL;
}

void object_answer(struct call *call, const struct route *route, const char *name)
{
	_cleanup_(object_done) struct object o = {.call = call, .route = route, .name = name};

	o.fields = only_parameter(call, "fields");
	if (strcmp(route->method, "GET") != 0)
		change(&o);
	else if (only_parameter(call, "like"))
		answer_like(&o, only_parameter(call, "like"));
	else if (call->request->n_query && !o.fields)
		call_refuse(call, 0, HV_USAGE, "the same path with /status",
			    "this path takes only ?fields=KEY,... or ?like=BODY");
	else if (fields_exist(&o) && look_up(&o, false))
		answer(&o, 200, NULL);
}
