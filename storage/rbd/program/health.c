/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out whether a pool that takes a write is down in part. */
#include "storage/rbd/program/rbd_volume.h"

#include "base/clock.h"

#include <poll.h>

#define SAMPLES 64     /* each may cost a connection to an OSD */
#define ANSWER_MS 4000 /* well below STORAGE_HANG_MS */
#define POLL_MS 5

/* Ceph knows all placement groups, but only with a manager, and after up to a minute. */
static bool has_inactive_group(const struct ceph *c)
{
	_cleanup_free_ char *prefix = hv_xasprintf("pg %" PRId64 ".", rados_ioctx_get_id(c->pool));
	json_auto_t *health = NULL;
	json_t *lines = NULL;

	ceph_ask_monitor(
	    c, "{\"prefix\": \"health\", \"detail\": \"detail\", \"format\": \"json\"}", &health);
	json_unpack(health, "{s{s{so}}}", "checks", "PG_AVAILABILITY", "detail", &lines);
	for (size_t i = 0; i < json_array_size(lines); i++) {
		const char *line =
		    json_string_value(json_object_get(json_array_get(lines, i), "message"));

		if (line && strncmp(line, prefix, strlen(prefix)) == 0)
			return true;
	}
	return false;
}

/* Asking for missing objects also finds an OSD that only this host cannot reach. */
static bool has_silent_sample(const struct ceph *c, const char *stem)
{
	static rados_completion_t calls[SAMPLES];
	uint64_t end_ms = mono_ms() + ANSWER_MS;

	for (int i = 0; i < SAMPLES; i++) {
		_cleanup_free_ char *object = hv_xasprintf("%s-%d", stem, i);

		ceph_must(c, rados_aio_create_completion2(NULL, NULL, &calls[i]), "read");
		ceph_must(c, rados_aio_stat(c->pool, object, calls[i], NULL, NULL), "read");
	}
	for (int i = 0; i < SAMPLES; i++)
		for (; !rados_aio_is_complete(calls[i]); poll(NULL, 0, POLL_MS))
			if (mono_ms() >= end_ms)
				return true;
	return false;
}

char *health_warning(const struct ceph *c, const char *stem)
{
	if (!has_inactive_group(c) && !has_silent_sample(c, stem))
		return NULL;
	return hv_xasprintf("a part of pool %s does not answer, so guests may hang: see 'ceph "
			    "health detail', and the network to the OSDs",
			    c->request->pool);
}
