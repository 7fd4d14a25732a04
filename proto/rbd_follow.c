/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "proto/rbd_follow.h"

#include "proto/message.h"
#include "proto/rbd_source.h"

static bool is_usual(const char *port)
{
	return !*port || strcmp(port, "3300") == 0 || strcmp(port, "6789") == 0;
}

static bool has_monitor(const char *list, const struct rbd_monitor *wanted)
{
	struct rbd_monitor m;

	while (rbd_monitor_next(&list, &m))
		if (strcmp(m.host, wanted->host) == 0 &&
		    (strcmp(m.port, wanted->port) == 0 ||
		     (is_usual(m.port) && is_usual(wanted->port))))
			return true;
	return false;
}

static bool has_all(const char *list, const char *wanted)
{
	struct rbd_monitor m;

	while (rbd_monitor_next(&wanted, &m))
		if (!has_monitor(list, &m))
			return false;
	return true;
}

static bool had_monitor(const Hv__RbdImage *pool, const struct rbd_monitor *m)
{
	for (size_t i = 0; i < pool->n_former_sources; i++)
		if (has_monitor(rbd_source_monitors(pool->former_sources[i]), m))
			return true;
	return false;
}

static bool had_user(const Hv__RbdImage *pool, const char *user)
{
	for (size_t i = 0; i < pool->n_former_sources; i++) {
		_cleanup_free_ char *former = rbd_source_user(pool->former_sources[i]);

		if (strcmp(former, user) == 0)
			return true;
	}
	return false;
}

static bool has_dropped_monitor(const Hv__RbdImage *pool)
{
	for (size_t i = 0; i < pool->n_former_sources; i++)
		if (!has_all(pool->monitors, rbd_source_monitors(pool->former_sources[i])))
			return true;
	return false;
}

bool rbd_follows(const Hv__RbdImage *disk, const Hv__RbdImage *pool)
{
	const char *list = disk->monitors;
	bool former = *list && had_user(pool, disk->user);
	struct rbd_monitor m;

	if (strcmp(disk->pool, pool->pool) != 0)
		return false;
	while (*list) {
		if (!rbd_monitor_next(&list, &m))
			return false;
		if (has_monitor(pool->monitors, &m))
			return true;
		former = former && had_monitor(pool, &m);
	}
	return former;
}

bool rbd_follow(Hv__RbdImage *disk, const Hv__RbdImage *pool)
{
	_cleanup_free_ char *usage = NULL;
	bool monitors, user;

	if (!disk || !pool || !rbd_follows(disk, pool))
		return false;
	usage = hv_xasprintf(RBD_SECRET_USAGE "%s", pool->pool);
	/* Monitors beyond the storage's are a reserve, until the storage gives one up. */
	monitors = has_dropped_monitor(pool) ? strcmp(disk->monitors, pool->monitors) != 0
					     : !has_all(disk->monitors, pool->monitors);
	user = strcmp(disk->secret_usage, usage) == 0 ? strcmp(disk->user, pool->user) != 0
						      : had_user(pool, disk->user);
	if (monitors)
		message_set(&disk->monitors, pool->monitors);
	if (user) {
		message_set(&disk->user, pool->user);
		message_set(&disk->secret_uuid, "");
		message_set(&disk->secret_usage, usage);
	}
	return monitors || user;
}
