/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/rbd/program/ceph_status.h"

#include <stdbool.h>
#include <string.h>

static const json_t *member(const json_t *status, const char *part, const char *key)
{
	return json_object_get(json_object_get(status, part), key);
}

static bool is_muted(const json_t *checks, const char *code)
{
	return json_is_true(member(checks, code, "muted"));
}

static bool fails(const json_t *checks, const char *code)
{
	return json_object_get(checks, code) && !is_muted(checks, code);
}

/*
 * Ceph's own checks name a placement group that peers or lacks an OSD only after a minute. A group
 * that is only misplaced has all its copies.
 */
static bool lacks_copies(const json_t *checks, const char *state)
{
	if (!strstr(state, "active") || strstr(state, "stale"))
		return !is_muted(checks, "PG_AVAILABILITY");
	return (strstr(state, "degraded") || strstr(state, "undersized") ||
		strstr(state, "recover")) &&
	       !is_muted(checks, "PG_DEGRADED");
}

enum redundancy ceph_redundancy(const json_t *status)
{
	const json_t *checks = member(status, "health", "checks");
	const json_t *groups = member(status, "pgmap", "pgs_by_state");
	bool managed = json_is_true(member(status, "mgrmap", "available"));
	bool degraded = fails(checks, "OSD_DOWN") || fails(checks, "MON_DOWN"), copies = false;

	/* Without a manager the states of the groups are old. It may be on the host that has rebooted. */
	if (json_array_size(groups) && !managed && !is_muted(checks, "MGR_DOWN"))
		return REDUNDANCY_DEGRADED;
	if (!managed || !json_array_size(groups))
		return degraded ? REDUNDANCY_DEGRADED : REDUNDANCY_UNSEEN;
	for (size_t i = 0; i < json_array_size(groups); i++) {
		const char *state =
		    json_string_value(json_object_get(json_array_get(groups, i), "state_name"));

		degraded = degraded || !state || lacks_copies(checks, state);
		copies = copies ||
			 (state && (strstr(state, "recovering") || strstr(state, "backfilling")));
	}
	if (!degraded)
		return REDUNDANCY_FULL;
	return copies ? REDUNDANCY_RECOVERING : REDUNDANCY_DEGRADED;
}
