/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * objects.h - GET, PUT and PATCH of an item whose noun is a kind of `export` and `apply`.
 *
 * The item is its configuration, with `name`, and with the answer of its `show` as `status`. The
 * first part of its ETag is of the configuration alone, and only that part counts for If-Match.
 */
#ifndef HV_API_WORKER_OBJECTS_H
#define HV_API_WORKER_OBJECTS_H

#include "api/worker/call.h"
#include "api/worker/routes.h"

/* Flags of `apply` in the query of PUT and PATCH. */
#define OBJECT_FLAGS                                                                               \
	"dry_run", "yes", "off_elsewhere", "prune", "delete_disks", "purge", "exact", "any_project"

/* While the worker is still root. */
void objects_open_lock(void);
void object_answer(struct call *call, const struct route *route, const char *name);
/*
 * For all other routes; `values` are the path's. False: If-Match does not hold for the item with
 * which the path begins, or there is none, and the call was refused.
 */
bool object_is_as_expected(struct call *call, const struct route *route,
			   const struct json_t *values);

#endif
