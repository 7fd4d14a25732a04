/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * routes.h - the REST routes, made from the table of commands. Each row that callers may run has one.
 *
 * A *noun* has a collection. Its verbs list, add, show, set and remove are the methods of the
 * collection and of an item, and each other verb is a path below the item. "-" stands for no item,
 * or several. A row without a noun has its title as the path. Routes only grow: tests/compat/ has
 * those of each release.
 */
#ifndef HV_API_WORKER_ROUTES_H
#define HV_API_WORKER_ROUTES_H

#include "cli/cli.h"

#define ROUTE_NO_ITEM "-"

struct noun {
	const char *title, *path;
	const char *item;	/* the parameter that names one; NULL: it has no items */
	const char *list, *key; /* in the answer of `list`, for pages; may be NULL */
	const char *kind;	/* of `export` and `apply`, which then serve an item; may be NULL */
	bool elements;		/* it has no `show`, so GET of an item takes it from the list */
};

struct route {
	const char *method;
	char *path;		       /* below /v1, such as "vms/{vm}/start" */
	const struct command *command; /* of a kind's item (objects.h): its `show` */
	const struct noun *noun;       /* may be NULL */
	bool object;
	bool element; /* one item of the command's list (element.h) */
};

/* NULL: there are no more. */
const struct route *route_at(size_t i);
/* Puts the path's values into the object `values`. False: it is another path. */
bool route_matches(const struct route *route, char *const *segments, size_t count,
		   struct json_t *values);
bool route_has_word(const struct route *route, const char *name);
/* For a route whose noun has a `kind`: may an object of that have this name? */
bool route_item_is_valid(const struct route *route, const char *name);
/* Is the command's last word this one? */
bool route_is_verb(const struct route *route, const char *verb);
/* A console or a screen: its standard streams are a WebSocket. */
bool route_is_socket(const struct route *route);
/* The request that decides about the route without optional parameters. */
const struct request_kind *route_request(const struct route *route);

#endif
