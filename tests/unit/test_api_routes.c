/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The routes, the command lines that their parameters give, and their description. */
#include "api/worker/hint.h"
#include "api/worker/line.h"
#include "api/worker/openapi.h"
#include "api/worker/page.h"
#include "base/file.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/output/document.h"
#include "cli/access/gate.h"
#include "tests/unit/released_lists.h"

#include <criterion/criterion.h>
#include <jansson.h>

TestSuite(api_routes, .timeout = 60);

/* As a worker looks for it. */
static const struct route *find(const char *method, const char *path, json_t *values)
{
	_cleanup_free_ char *copy = hv_xstrdup(path);
	const struct route *route;
	char *segments[8] = {0};
	size_t n = 0;

	for (char *rest = copy; rest;)
		segments[n++] = strsep(&rest, "/");
	for (size_t i = 0; (route = route_at(i)); i++)
		if (strcmp(route->method, method) == 0 && route_matches(route, segments, n, values))
			break;
	return route;
}

static void assert_line(const char *method, const char *path, const char *body,
			const char *expected)
{
	json_auto_t *values = json_object(), *more = json_loads(body, 0, NULL);
	const struct route *route = find(method, path, values);
	_cleanup_(parameters_done) struct parameters all = {0};
	_cleanup_(line_done) struct line line = {0};
	_cleanup_buffer_ struct buffer text = {0};
	_cleanup_free_ char *wrong = NULL;

	cr_assert(route && more, "%s %s", method, path);
	json_object_update(values, more);
	parameters_of(route, &all);
	wrong = line_make(route, &all, values, &(struct line_wishes){0}, &line);
	for (size_t i = 0; i < line.n_words; i++)
		buffer_join(&text, " ", "%s", line.words[i]);
	for (size_t i = 0; i < line.n_files; i++)
		buffer_printf(&text, " [%s: %s]", line.files[i].name, line.files[i].data);
	cr_assert_str_eq(wrong ? wrong : text.data, expected);
}

Test(api_routes, each_row_has_a_route_and_each_route_is_reached)
{
	json_auto_t *values = json_object();
	const struct route *route;

	for (size_t k = 0; k < command_count(); k++) {
		bool found = false;

		for (size_t i = 0; (route = route_at(i)); i++)
			found = found || (route->command == command_at(k) && !route->object);
		cr_assert_eq(found, gate_admits(command_at(k)), "%s %s", command_at(k)->group,
			     command_at(k)->name);
	}
	for (size_t i = 0; (route = route_at(i)); i++)
		cr_assert_eq(find(route->method, route->path, values), route, "%s %s",
			     route->method, route->path);
}

Test(api_routes, names_are_distinct_and_a_path_has_only_words)
{
	const struct route *route;

	for (size_t i = 0; (route = route_at(i)); i++) {
		_cleanup_(parameters_done) struct parameters all = {0};
		size_t in_path = route->element; /* its last word is not the command's */

		parameters_of(route, &all);
		for (const struct parameter *p = all.at; p < all.at + all.count; p++) {
			cr_assert(!parameter_is_named(p) || parameter_find(&all, p->name) == p,
				  "%s: %s", route->path, p->name);
			in_path += p->in_path;
		}
		for (const char *at = route->path; (at = strchr(at, '{')); at++)
			in_path--;
		cr_assert_eq(in_path, 0, "%s", route->path);
		cr_assert(!route_has_pages(route) ||
			  !(parameter_find(&all, "limit") || parameter_find(&all, "after")));
	}
}

Test(api_routes, a_get_changes_nothing)
{
	const struct route *route;

	for (size_t i = 0; (route = route_at(i)); i++)
		cr_assert(strcmp(route->method, "GET") != 0 || !gate_changes(route_request(route)),
			  "%s", route->path);
	assert_line("GET", "vms/a/notes", "{\"text\": \"x\"}", "there is no parameter 'text' here");
	assert_line("GET", "vms/a/time", "{\"sync\": true}", "there is no parameter 'sync' here");
}

Test(api_routes, paths_name_things)
{
	assert_line("GET", "vms", "{\"tag\": [\"a\", \"b\"], \"wide\": \"\"}",
		    "vm list --tag=a --tag=b --wide --");
	assert_line("POST", "vms/a/start", "{\"on\": \"host2\"}",
		    "vm start --no-wait --on=host2 -- a");
	assert_line("POST", "vms/-/stop", "{\"vm\": [\"a\", \"b\"], \"wait\": true}",
		    "vm stop --wait -- a,b");
	assert_line("POST", "vms/-/snapshots", "{\"tag\": \"db\", \"name\": \"s\"}",
		    "vm snapshot create --no-wait --tag=db -- s");
	assert_line("DELETE", "vms/a", "{\"delete_disks\": \"true\", \"yes\": \"false\"}",
		    "vm remove --no-wait --delete-disks -- a");
	assert_line("POST", "vms/a/disks", "{\"size\": \"1G\", \"iops\": 500}",
		    "disk add -- a 1G iops=500");
	assert_line("POST", "vms/a/set", "{\"tags\": [\"x\", \"y\"], \"tpm\": true}",
		    "vm set -- a tpm=on tags=x,y");
	assert_line("PATCH", "settings", "{\"survive\": 1}", "settings set -- survive=1");
	assert_line("POST", "vms/a/exec", "{\"program\": [\"df\", \"-h\"]}", "vm exec -- a df -h");
	assert_line("GET", "operations/4096", "{}", "op show -- 4096");
	assert_line("POST", "images", "{\"name\": \"a.iso\"}", "image add --name=a.iso -- -");
}

Test(api_routes, a_value_becomes_neither_an_option_nor_a_name_of_a_file)
{
	assert_line("POST", "vms/a/lock", "{\"reason\": \"--all\"}", "vm lock -- a --all");
	assert_line("POST", "vms/a/stop", "{\"all\": true}", "there is no parameter 'all' here");
	assert_line("POST", "vms/a/start", "{\"--force\": true}",
		    "there is no parameter '--force' here");
	assert_line("POST", "vms", "{\"name\": \"a\", \"cloud_init\": \"/etc/shadow\"}",
		    "vm create --no-wait --cloud-init=cloud_init -- a [cloud_init: /etc/shadow]");
	assert_line("POST", "fence-devices",
		    "{\"device\": \"d\", \"secret_file\": {\"password\": \"-\"}}",
		    "fence add --secret-file=password=secret_file[0] -- d [secret_file[0]: -]");
	assert_line("GET", "vms/a/screenshot", "{\"output\": \"/etc/x\"}",
		    "there is no parameter 'output' here");
}

Test(api_routes, wrong_parameters_are_named)
{
	assert_line("POST", "vms", "{}", "the parameter 'name' is missing");
	assert_line("POST", "vms", "{\"ram\": \"1G\"}",
		    "there is no parameter 'ram' here, but there is memory");
	assert_line("POST", "vms/a/stop", "{\"force\": \"maybe\"}", "'force' is true or false");
	assert_line("POST", "vms/a/stop", "{\"reason\": {}}",
		    "'reason' is a string or a whole number");
	assert_line("POST", "fence/test", "{\"device\": \"d\"}", "'device' needs 'host'");
}

static void assert_hint(const char *method, const char *path, const char *hint,
			const char *expected)
{
	json_auto_t *values = json_object(), *document = document_of_error(HV_REFUSED, "no", hint);
	json_t *error = json_object_get(document, "error");

	hint_translate(find(method, path, values), error);
	cr_assert_str_eq(json_string_value(json_object_get(error, "hint")), expected);
}

Test(api_routes, hints_name_parameters_and_requests)
{
	assert_hint("DELETE", "vms/a", SAME_WITH("--delete-disks") " " OPT("--yes"),
		    "the same request with delete_disks=true yes=true");
	assert_hint("PUT", "vms/a", SAME_WITH("--delete"),
		    "the same request with delete_disks=true");
	assert_hint("DELETE", "vms/a/disks/vdb", OPT("--delete") ", and a longer " OPT("--timeout"),
		    "delete=true, and a longer timeout");
	assert_hint("DELETE", "vms/a",
		    "'--yes' is a name; " CMD("hvcluster vm stop VM --wait") OR_ELSE OPT("--stop"),
		    "'--yes' is a name; hvcluster vm stop VM --wait; or stop=true");
	assert_hint("GET", "vms/a", "hvcluster vm list", "GET /v1/vms");
	assert_hint("GET", "vms/a", "hvcluster vm stop a --force",
		    "POST /v1/vms/a/stop?force=true");
	assert_hint("GET", "vms/a", "hvcluster vm set a memory=1G", "POST /v1/vms/a/set?memory=1G");
	assert_hint("GET", "vms/a", "hvcluster help vm create", "GET /v1/openapi.json");
}

Test(api_routes, pages_follow_each_other_also_after_a_removal)
{
	json_auto_t *values = json_object();
	json_auto_t *document = json_loads(
	    "{\"vms\": [{\"name\": \"d\"}, {\"name\": \"a\"}, {\"name\": \"c\"}]}", 0, NULL);
	const struct noun *noun = find("GET", "vms", values)->noun;

	page_cut(&(struct page){.limit = 1, .after = "b"}, noun, document);
	cr_assert_eq(json_array_size(json_object_get(document, "vms")), 1);
	cr_assert_str_eq(json_string_value(json_object_get(document, "next")), "c");
	page_cut(&(struct page){.limit = 1, .after = "c"}, noun, document);
	cr_assert(json_is_null(json_object_get(document, "next")));
}

static void assert_references_exist(json_t *part, const json_t *named)
{
	const char *key, *to = json_string_value(json_object_get(part, "$ref"));
	json_t *inner;

	cr_assert(!to || json_object_get(named, strrchr(to, '/') + 1), "%s", to);
	json_object_foreach(part, key, inner)
	{
		assert_references_exist(inner, named);
	}
	for (size_t i = 0; i < json_array_size(part); i++)
		assert_references_exist(json_array_get(part, i), named);
}

Test(api_routes, the_description_has_each_route_once)
{
	json_auto_t *description = openapi_description(), *ids = json_object();
	const struct route *route;

	for (size_t i = 0; (route = route_at(i)); i++) {
		_cleanup_free_ char *path = hv_xasprintf("/v1/%s", route->path),
				    *method = hv_xstrdup(route->method);
		const json_t *operation;
		const char *id;

		for (char *at = method; *at; at++)
			*at |= 0x20;
		operation = json_object_get(
		    json_object_get(json_object_get(description, "paths"), path), method);
		id = json_string_value(json_object_get(operation, "operationId"));
		cr_assert(id && !json_object_get(ids, id), "%s %s", method, path);
		json_object_set_new(ids, id, json_true());
		if (route->element)
			cr_assert_eq(json_unpack((json_t *)operation, "{s{s{s{s{s{}}}}}}",
						 "responses", "200", "content", "application/json",
						 "schema"),
				     0, "%s describes no answer", path);
	}
	assert_references_exist(
	    description, json_object_get(json_object_get(description, "components"), "schemas"));
}

/* Each line has a method, a path, and the route's parameters. Programs use them, so none may go. */
static void check_line(char *line, void *values)
{
	_cleanup_(parameters_done) struct parameters all = {0};
	const char *method = strsep(&line, " "), *where = strsep(&line, " ");
	const struct route *route = where ? find(method, where, values) : NULL;

	if (!*method)
		return;
	cr_assert(route && strcmp(route->path, where) == 0, "%s %s", method, where);
	parameters_of(route, &all);
	for (const char *name; (name = strsep(&line, " "));)
		cr_assert_not_null(parameter_find(&all, name), "%s %s: %s", method, where, name);
}

Test(api_routes, each_stored_route_still_takes_its_parameters)
{
	json_auto_t *values = json_object();

	each_released_line("routes", 200, check_line, values);
}
