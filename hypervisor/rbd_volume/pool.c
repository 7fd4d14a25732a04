/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects to a pool, explains Ceph's errors, and finds out whether the pool works. */
#include "hypervisor/rbd_volume/rbd_volume.h"

#include "proto/storage_kind.h"

#include <unistd.h>

/* NULL: the error is not that of a full pool. */
static const char *way_to_room(int result)
{
	if (result == -EDQUOT)
		return "raise its quota with 'ceph osd pool set-quota'";
	return result == -ENOSPC ? "add or free space ('ceph df')" : NULL;
}

void ceph_must(const struct ceph *c, int result, const char *doing)
{
	const Hv__RbdImage *r = c->request;

	if (result >= 0)
		return;
	if (result == -EPERM || result == -EACCES)
		fail(HV_REFUSED,
		     "client.%s lacks the right to %s pool %s: give it mon 'profile rbd' and osd "
		     "'profile rbd pool=%s' with 'ceph auth caps'",
		     r->user, *r->name ? "use the images of" : doing, r->pool, r->pool);
	if (result == -ETIMEDOUT)
		fail(HV_TIMEOUT,
		     "Ceph's monitors answer, but pool %s does not: see 'ceph health detail', and "
		     "the network to the OSDs",
		     r->pool);
	if (way_to_room(result))
		fail(HV_TIMEOUT, "pool %s is full, so guests' writes wait: %s", r->pool,
		     way_to_room(result));
	if (result == -ESHUTDOWN)
		fail(HV_REFUSED, "this host is on Ceph's blocklist: see 'ceph osd blocklist ls'");
	if (result == -ENOENT && *r->name)
		fail(HV_NOT_FOUND, "pool %s has no image %s: see 'rbd ls %s'", r->pool, r->name,
		     r->pool);
	fail(HV_IO, "cannot %s %s%s%s: %s", doing, r->pool, *r->name ? "/" : "", r->name,
	     strerror(-result));
}

/* The host's ceph.conf counts, as it does for QEMU. */
static void configure(const struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	_cleanup_free_ char *seconds = hv_xasprintf("%u", r->timeout_s);
	const char *const settings[][2] = {
	    {"log_file", ""},
	    {"admin_socket", ""},
	    {"log_to_stderr", "false"},
	    {"err_to_stderr", "false"},
	    {"client_mount_timeout", seconds},
	    {"rados_mon_op_timeout", seconds},
	    {"rados_osd_op_timeout", seconds},
	};

	rados_conf_read_file(c->cluster, *r->config ? r->config : NULL);
	for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
		rados_conf_set(c->cluster, settings[i][0], settings[i][1]);
	if (*r->monitors)
		rados_conf_set(c->cluster, "mon_host", r->monitors);
	if (*r->key) {
		rados_conf_set(c->cluster, "keyring", "");
		rados_conf_set(c->cluster, "key", r->key);
	}
}

static int try_connect(struct ceph *c)
{
	ceph_must(c, rados_create(&c->cluster, *c->request->user ? c->request->user : NULL),
		  "connect to");
	configure(c);
	return rados_connect(c->cluster);
}

void ceph_connect(struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	int result = try_connect(c);

	if (result == -ETIMEDOUT)
		fail(HV_TIMEOUT,
		     "no monitor of Ceph answers (%s): check the addresses, TCP ports 3300 and "
		     "6789, and 'ceph status'%s",
		     r->monitors,
		     strchr(r->monitors, ',') ? "; if only some are down, also the key" : "");
	if (result == -EPERM || result == -EACCES)
		fail(HV_REFUSED,
		     "Ceph does not accept client.%s with this key: compare with 'ceph auth get "
		     "client.%s'",
		     r->user, r->user);
	if (result < 0)
		fail(
		    HV_BAD_INPUT,
		    "cannot connect to Ceph (%s): check the key, and that this host can resolve %s",
		    strerror(-result), r->monitors);
	result = rados_ioctx_create(c->cluster, r->pool, &c->pool);
	if (result == -ENOENT)
		fail(HV_BAD_INPUT, "Ceph has no pool %s: see 'ceph osd pool ls'", r->pool);
	ceph_must(c, result, "open");
	rados_set_pool_full_try(c->pool); /* else a write to a full pool waits */
}

const char *ceph_enter(const struct ceph *c, const char *name)
{
	const char *slash = strchr(name, '/');
	_cleanup_free_ char *space = hv_xstrndup(name, slash ? (size_t)(slash - name) : 0);

	rados_ioctx_set_namespace(c->pool, space);
	return slash ? slash + 1 : name;
}

int ceph_ask_monitor(const struct ceph *c, const char *command, json_t **ret_answer)
{
	char *out = NULL;
	size_t len = 0;
	int result = rados_mon_command(c->cluster, &command, 1, "", 0, &out, &len, NULL, NULL);

	*ret_answer = out ? json_loadb(out, len, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
	rados_buffer_free(out);
	return result;
}

static uint64_t figure(const json_t *pool, const char *key)
{
	return (uint64_t)json_integer_value(json_object_get(json_object_get(pool, "stats"), key));
}

/* In guests' bytes, without the replicas. A Ceph without a manager has no figures. */
void pool_print_space(const struct ceph *c)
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
		if (quota && quota < size)
			size = quota > used ? quota : used;
	}
	printf("%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", size, size - used,
	       size ? used * 100 / size : 0);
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

void pool_check_room(const struct ceph *c)
{
	_cleanup_free_ char *object = probe_object();
	int result = try_write(c, object);

	if (way_to_room(result))
		fail(HV_NO_CAPACITY, "pool %s has filled up: %s", c->request->pool,
		     way_to_room(result));
	ceph_must(c, result, "write to");
}

void pool_show(const struct ceph *c)
{
	_cleanup_free_ char *warning = blocklist_add_fenced(c), *address = ceph_own_host(c);
	_cleanup_free_ char *object = probe_object();
	int result = try_write(c, object);

	if (result == -ESHUTDOWN)
		blocklist_leave(c);
	ceph_must(c, result, "write to");
	if (!warning)
		warning = health_warning(c, object);
	printf("%" PRIu64 " 1 0 ", marker_of(c));
	pool_print_space(c);
	printf("%s %s\n", *address ? address : "-", warning ? warning : "");
}

/* librbd removes an image by way of this object, which a full pool no longer lets it make. */
void pool_make_trash(const struct ceph *c)
{
	rados_write_op_t op = rados_create_write_op();

	ceph_enter(c, c->request->name);
	rados_write_op_create(op, LIBRADOS_CREATE_EXCLUSIVE, NULL);
	rados_write_op_operate(op, c->pool, "rbd_trash", NULL, LIBRADOS_OPERATION_FULL_TRY);
	rados_release_write_op(op);
}

void pool_check(const struct ceph *c)
{
	rbd_mirror_mode_t mode;

	pool_show(c);
	ceph_must(c, rbd_mirror_mode_get(c->pool, &mode), "use the images of");
	blocklist_check(c);
	pool_make_trash(c);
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
	result = try_connect(&other);
	if (result < 0 && result != -EPERM && result != -EACCES)
		fail(HV_IO, "no monitor of Ceph answers (%s): %s", name, strerror(-result));
	if (result < 0 || marker_of(&other) != marker_of(c))
		fail(HV_EXISTS,
		     "%s and %s are two Ceph clusters, and only one pool %s can be a storage", name,
		     c->request->monitors, way.pool);
}
