/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out whether a pool works, how full it is, and which Ceph it belongs to. */
#include "storage/rbd/program/rbd_volume.h"

#include "storage/rbd/program/ceph_status.h"
#include "proto/storage_kind.h"
#include "storage/room.h"

#include <unistd.h>

#define OPTIONS_MAX 512 /* librbd has about 80 */

static uint64_t figure(const json_t *pool, const char *key)
{
	return (uint64_t)json_integer_value(json_object_get(json_object_get(pool, "stats"), key));
}

/* In guests' bytes, without the replicas. A Ceph without a manager has no figures. */
static struct space space_of(const struct ceph *c, bool *ret_by_quota)
{
	json_auto_t *df = NULL;
	uint64_t used = 0, size = 0;
	const json_t *pools;

	ceph_ask_monitor(c, "{\"prefix\": \"df\", \"detail\": \"detail\", \"format\": \"json\"}",
			 &df);
	pools = json_object_get(df, "pools");
	for (size_t i = 0; i < json_array_size(pools); i++) {
		const json_t *pool = json_array_get(pools, i);
		uint64_t quota = figure(pool, "quota_bytes");

		if (json_integer_value(json_object_get(pool, "id")) !=
			rados_ioctx_get_id(c->pool) ||
		    !figure(pool, "max_avail"))
			continue;
		used = figure(pool, "stored");
		size = used + figure(pool, "max_avail");
		*ret_by_quota = quota && quota < size;
		if (*ret_by_quota)
			size = quota > used ? quota : used;
	}
	return (struct space){.bytes = size, .free_bytes = size - used};
}

int pool_room_error(const struct ceph *c)
{
	bool by_quota = false;

	if (room_fits(space_of(c, &by_quota), 0, ROOM_ORDINARY))
		return 0;
	return by_quota ? -EDQUOT : -ENOSPC;
}

void pool_print_space(const struct ceph *c)
{
	const struct space s = space_of(c, &(bool){false});

	printf("%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", s.bytes, s.free_bytes,
	       s.bytes ? (s.bytes - s.free_bytes) * 100 / s.bytes : 0);
}

/* Hosts with the same marker reach the same Ceph, whatever the monitors' names mean to each. */
static uint64_t marker_of(const struct ceph *c)
{
	char fsid[HV_UUID_LEN + 1];
	uint64_t marker = 0;

	ceph_must(c, rados_cluster_fsid(c->cluster, fsid, sizeof(fsid)), "identify");
	for (const char *at = fsid; *at; at++)
		marker = marker * 31 + (uint8_t)*at;
	return marker | (STORAGE_NO_MARKER + 1);
}

static char *probe_object(void)
{
	char host[HV_NAME_MAX + 1] = "";

	gethostname(host, sizeof(host) - 1);
	return hv_xasprintf("hvcluster-probe-%s", host);
}

/* A full pool refuses only what makes it fuller. Another probe of this host may remove the object. */
static int try_write(const struct ceph *c, const char *object)
{
	int result;

	/* All hosts probe the same placement group, or its loss would look like one host's fault. */
	rados_ioctx_locator_set_key(c->pool, "hvcluster-probe");
	result = rados_append(c->pool, object, "h", 1);
	if (result >= 0)
		rados_remove(c->pool, object);
	rados_ioctx_locator_set_key(c->pool, NULL);
	return result;
}

/* New images have their data there, as with erasure coding. NULL: the pool has none. */
static char *data_pool_of(const struct ceph *c)
{
	rbd_config_option_t options[OPTIONS_MAX];
	int count = OPTIONS_MAX;
	char *name = NULL;

	if (rbd_config_pool_list(c->pool, options, &count) < 0)
		return NULL;
	for (int i = 0; i < count && !name; i++)
		if (strcmp(options[i].name, "rbd_default_data_pool") == 0 && *options[i].value)
			name = hv_xstrdup(options[i].value);
	rbd_config_pool_list_cleanup(options, count);
	return name;
}

/* Only faults count that make guests wait: older images may work without that pool. */
static void probe_data_pool(const struct ceph *c, const char *object,
			    void (*must)(const struct ceph *c, int result, const char *doing))
{
	_cleanup_free_ char *name = data_pool_of(c);
	Hv__RbdImage request = *c->request;
	struct ceph data = {.request = &request, .cluster = c->cluster};
	int result;

	if (!name || rados_ioctx_create(c->cluster, name, &data.pool) < 0)
		return;
	request.pool = name;
	rados_set_pool_full_try(data.pool);
	result = try_write(&data, object);
	if (result == -ETIMEDOUT || ceph_way_to_room(result))
		must(&data, result, "write to");
}

static void must_have_room(const struct ceph *c, int result, const char *doing)
{
	if (ceph_way_to_room(result))
		fail(HV_NO_CAPACITY, "pool %s has filled up: %s", c->request->pool,
		     ceph_way_to_room(result));
	ceph_must(c, result, doing);
}

void pool_check_room(const struct ceph *c)
{
	_cleanup_free_ char *object = probe_object();
	const char *remedy;

	must_have_room(c, try_write(c, object), "write to");
	probe_data_pool(c, object, must_have_room);
	remedy = ceph_way_to_room(pool_room_error(c));
	if (remedy)
		fail(HV_NO_CAPACITY, "pool %s has filled up: %s; the rest is left to running VMs",
		     c->request->pool, remedy);
}

/* librbd removes an image by way of this object, which a full pool no longer lets it make. */
static void make_trash(const struct ceph *c)
{
	if (rados_stat(c->pool, "rbd_trash", NULL, NULL) == -ENOENT)
		rados_append(c->pool, "rbd_trash", "", 0);
}

static void print_redundancy(const struct ceph *c)
{
	json_auto_t *status = NULL;
	int result = ceph_ask_monitor(c, "{\"prefix\": \"status\", \"format\": \"json\"}", &status);

	/* Monitors that are silent may be holding an election. */
	printf(REDUNDANCY_WORD "%d ", result < 0 && result != -EACCES && result != -EPERM
					  ? REDUNDANCY_DEGRADED
					  : (int)ceph_redundancy(status));
}

void pool_show(const struct ceph *c)
{
	_cleanup_free_ char *warning = blocklist_add_fenced(c), *address = ceph_own_host(c);
	_cleanup_free_ char *object = probe_object();
	int result = try_write(c, object);

	if (result == -ESHUTDOWN)
		blocklist_leave(c);
	ceph_must(c, result, "write to");
	probe_data_pool(c, object, ceph_must);
	make_trash(c);
	if (!warning)
		warning = health_warning(c, object);
	if (c->request->with_redundancy)
		print_redundancy(c);
	printf("%" PRIu64 " 1 0 ", marker_of(c));
	pool_print_space(c);
	printf("%s %s\n", *address ? address : "-", warning ? warning : "");
}

void pool_check(const struct ceph *c)
{
	rbd_mirror_mode_t mode;

	pool_show(c);
	ceph_must(c, rbd_mirror_mode_get(c->pool, &mode), "use the images of");
	blocklist_check(c);
}

/* The same Ceph accepts the same key, so no other is needed. Ceph's login does not disclose it. */
void pool_check_same(const struct ceph *c)
{
	Hv__RbdImage way = *c->request;
	struct ceph other = {.request = &way};
	const char *name;
	int result;

	if (!way.original)
		fail(HV_PROTOCOL, "the input names no original");
	way.monitors = way.original->monitors;
	way.config = way.original->config;
	name = *way.monitors ? way.monitors : "ceph.conf";
	result = ceph_try_connect(&other);
	if (result < 0 && result != -EPERM && result != -EACCES)
		fail(HV_IO, "no monitor of Ceph answers (%s): %s", name, strerror(-result));
	if (result < 0 || marker_of(&other) != marker_of(c))
		fail(HV_EXISTS,
		     "%s and %s are two Ceph clusters, and only one pool %s can be a storage", name,
		     c->request->monitors, way.pool);
}
