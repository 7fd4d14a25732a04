/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/worker/routes.h"

#include "api/worker/parameters.h"
#include "base/text.h"
#include "cli/parse/commands.h"
#include "cli/access/gate.h"
#include "proto/firewall_rule.h"
#include "proto/tags.h"

#include <jansson.h>

/* clang-format off */
/* The first whose title begins the command's counts. */
static const struct noun nouns[] = {
	{"vm snapshot", .path = "vms/{vm}/snapshots", "snapshot", "snapshots", "name", .elements = true},
	{"vm cloud-init", .path = "vms/{vm}/cloud-init"},
	{"vm", .path = "vms", "vm", "vms", "name", "vms"},
	{"disk", .path = "vms/{vm}/disks", "disk", "disks", "target", .elements = true},
	{"nic", .path = "vms/{vm}/nics", "nic", "nics", "mac", .elements = true},
	{"media", .path = "vms/{vm}/media"},
	{"template", .path = "templates", NULL, "vms", "name"},
	{"tag", .path = "tags", "tag", "tags", "name"},
	{"host", .path = "hosts", "host", "nodes", "name"},
	{"storage", .path = "storages", "storage", "storages", "name", "storages"},
	{"array", .path = "arrays", "array", "arrays", "name"},
	{"network", .path = "networks", "network", "networks", "name", "networks"},
	{"firewall", .path = "firewall-groups", "firewall_group", "groups", "name", "firewall_groups"},
	{"device", .path = "devices", "named_device", "devices", "name", "devices"},
	{"image", .path = "images", "image", "images", "id", .elements = true},
	{"trash", .path = "trash", "entry", "entries", "id"},
	{"secure-boot", .path = "boot-certificates", "name"},
	{"project", .path = "projects", "project", "projects", "name", "projects"},
	{"backups job", .path = "backup-jobs", "job", "jobs", "name", "backup_jobs"},
	{"backups target", .path = "backup-targets", "target", "targets", "name", "backup_targets"},
	{"backups", .path = "backups", "vm", "points", "id"},
	{"site", .path = "sites", "site"},
	{"replica", .path = "replicas", "vm"},
	{"rule", .path = "rules", "rule", "rules", "name", "rules"},
	{"alert", .path = "alerts", "receiver", NULL, NULL, "alerts"},
	{"access grant", .path = "grants", "who", "grants", "id"},
	{"op", .path = "operations", "id"},
	{"access login", .path = "logins", "login"},
	{"access provider", .path = "login-provider"},
	{"access directory", .path = "login-directory"},
	{"access user", .path = "users", "user", "users", "name"},
	{"access factor", .path = "second-factors", "who", "users", "id"},
	{"access token", .path = "tokens", "access_token", "tokens", "name", .elements = true},
	{"settings", .path = "settings", "key"},
};

/* Rows for which the rule gives no good path, or a taken one. A row may have several. */
static const struct {
	const char *title, *method, *path;
} exceptions[] = {
	{"vm add", "POST", "vms/-/add"},
	{"vm notes", "GET", "vms/{vm}/notes"},
	{"vm notes", "PUT", "vms/{vm}/notes"},
	{"vm time", "GET", "vms/{vm}/time"},
	{"vm time", "POST", "vms/{vm}/time"},
	{"tag add", "POST", "vms/{vm}/tags"},
	{"tag remove", "DELETE", "vms/{vm}/tags/{tag}"},
	{"firewall explain", "GET", "vms/{vm}/firewall/explain"},
	{"fence list", "GET", "fence-devices"},
	{"fence add", "POST", "fence-devices"},
	{"fence show", "GET", "hosts/{host}/fence-devices"},
	{"fence set", "PATCH", "hosts/{host}/fence-devices/{device}"},
	{"fence remove", "DELETE", "hosts/{host}/fence-devices/{device}"},
	{"fence host", "POST", "hosts/{host}/fence"},
	{"host power on", "POST", "hosts/{host}/power/on"},
	{"host power status", "POST", "hosts/{host}/power/status"},
	{"settings set", "PATCH", "settings"},
	{"token", "POST", "join-tokens"},
	{"api show", "GET", "api"},
	{"api set", "PATCH", "api"},
	{"proxy show", "GET", "proxy"},
	{"proxy set", "PATCH", "proxy"},
	{"proxy remove", "DELETE", "proxy"},
};

static const struct {
	const char *verb, *method;
	bool of_item;
	const char *beside_object; /* where a kind's item has the method: the path below the item */
} verbs[] = {
	{"list", .method = "GET"},
	{"add", .method = "POST"},
	{"create", .method = "POST"},
	{"show", .method = "GET", true, "status"},
	{"set", .method = "PATCH", true, "set"},
	{"remove", .method = "DELETE", true},
};
/* clang-format on */

static struct route *routes;
static size_t n_routes;

/* Takes the path. */
static void append(struct route route, const char *method, char *path)
{
	route.method = method;
	route.path = path;
	routes = hv_xrealloc(routes, n_routes + 1, sizeof(*routes));
	routes[n_routes++] = route;
}

/* Also with "-" for each word that may be left out, or stands for several VMs. That comes first. */
static void add_paths(struct route route, const char *method, const char *path)
{
	struct parameter word;

	for (size_t i = 0; parameter_of_word(route.command, i, &word); i++) {
		_cleanup_free_ char *mark = hv_xasprintf("{%s}", word.name);
		const char *at = strstr(path, mark);

		if (at && (!word.required || (i == 0 && route.command->many.done)))
			append(route, method,
			       hv_xasprintf("%.*s" ROUTE_NO_ITEM "%s", (int)(at - path), path,
					    at + strlen(mark)));
	}
	append(route, method, hv_xstrdup(path));
}

static const char *usual_method(const struct command *c)
{
	return gate_changes(&c->sends) ? "POST" : "GET";
}

static bool names_item(const struct route *route)
{
	struct parameter word;

	for (size_t i = 0; route->noun->item && parameter_of_word(route->command, i, &word); i++)
		if (strcmp(word.name, route->noun->item) == 0)
			return true;
	return false;
}

static void add_object(struct route route, const char *item)
{
	static const char *const methods[] = {"GET", "PUT", "PATCH"};

	route.object = true;
	for (size_t i = 0; i < ARRAY_SIZE(methods); i++)
		append(route, methods[i], hv_xstrdup(item));
}

static void add_element(struct route route)
{
	route.element = true;
	append(route, "GET", hv_xasprintf("%s/{%s}", route.noun->path, route.noun->item));
}

static void add_verb(struct route route, const char *verb)
{
	const struct noun *noun = route.noun;
	_cleanup_free_ char *path = NULL;
	_cleanup_free_ char *item = names_item(&route)
					? hv_xasprintf("%s/{%s}", noun->path, noun->item)
				    : noun->item ? hv_xasprintf("%s/" ROUTE_NO_ITEM, noun->path)
						 : hv_xstrdup(noun->path);

	if (noun->elements && strcmp(verb, "list") == 0)
		add_element(route);
	for (size_t i = 0; i < ARRAY_SIZE(verbs); i++) {
		if (strcmp(verbs[i].verb, verb) != 0)
			continue;
		if (!noun->kind || !verbs[i].beside_object) {
			add_paths(route, verbs[i].method, verbs[i].of_item ? item : noun->path);
			return;
		}
		if (strcmp(verb, "show") == 0)
			add_object(route, item);
		verb = verbs[i].beside_object;
		break;
	}
	path = hv_xasprintf("%s/%s", item, verb);
	add_paths(route, usual_method(route.command), path);
}

static void add_command(const struct command *c)
{
	_cleanup_free_ char *title = command_title(c);
	struct route route = {.command = c};
	size_t before = n_routes;

	for (size_t i = 0; i < ARRAY_SIZE(exceptions); i++)
		if (strcmp(exceptions[i].title, title) == 0)
			add_paths(route, exceptions[i].method, exceptions[i].path);
	for (size_t i = 0; n_routes == before && i < ARRAY_SIZE(nouns); i++) {
		const char *rest = text_after(title, nouns[i].title);

		route.noun = &nouns[i];
		if (rest && *rest == ' ')
			add_verb(route, rest + 1);
	}
	if (n_routes > before)
		return;
	for (char *space = title; (space = strchr(space, ' '));)
		*space = '/';
	add_paths((struct route){.command = c}, usual_method(c), title);
}

const struct route *route_at(size_t i)
{
	if (!routes)
		for (size_t k = 0; k < command_count(); k++)
			if (gate_admits(command_at(k)))
				add_command(command_at(k));
	return i < n_routes ? &routes[i] : NULL;
}

bool route_matches(const struct route *route, char *const *segments, size_t count, json_t *values)
{
	const char *at = route->path;

	json_object_clear(values);
	for (size_t i = 0; i < count; i++) {
		size_t len = strcspn(at, "/");

		if (!len || !*segments[i])
			return false;
		if (*at == '{' ? strcmp(segments[i], ROUTE_NO_ITEM) == 0 ||
				     json_object_setn_new(values, at + 1, len - 2,
							  json_string(segments[i]))
			       : strncmp(at, segments[i], len) != 0 || segments[i][len])
			return false;
		at += len + (at[len] == '/');
	}
	return !*at;
}

bool route_has_word(const struct route *route, const char *name)
{
	_cleanup_free_ char *mark = hv_xasprintf("{%s}", name);

	return strstr(route->path, mark) != NULL;
}

bool route_item_is_valid(const struct route *route, const char *name)
{
	return strcmp(route->noun->kind, "firewall_groups") == 0 ? firewall_group_name_valid(name)
								 : hv_name_valid(name);
}

bool route_is_verb(const struct route *route, const char *verb)
{
	const char *space = strrchr(route->command->name, ' ');

	return strcmp(space ? space + 1 : route->command->name, verb) == 0;
}

bool route_is_socket(const struct route *route)
{
	return query_kind_has(route->command->sends.query, QUERY_STREAM) &&
	       query_kind_has(route->command->sends.query, QUERY_GUEST);
}

const struct request_kind *route_request(const struct route *route)
{
	static const struct request_kind applies = {SENDS_COMMAND(VM_ADD)};
	static const struct request_kind applies_own = {SENDS_COMMAND(VM_TASK)}; /* owners may */
	const struct command *c = route->command;

	if (route->object && strcmp(route->method, "GET") != 0)
		return tags_have("vms,firewall_groups", route->noun->kind) ? &applies_own
									   : &applies;
	return c->bare.request && strcmp(route->method, "GET") == 0 ? &c->bare : &c->sends;
}
