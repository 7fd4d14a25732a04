/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects to a pool, and explains Ceph's errors. */
#include "storage/rbd/program/rbd_volume.h"

const char *ceph_way_to_room(int result)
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
	if (ceph_way_to_room(result))
		fail(HV_TIMEOUT, "pool %s is full, so guests' writes wait: %s", r->pool,
		     ceph_way_to_room(result));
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

int ceph_try_connect(struct ceph *c)
{
	ceph_must(c, rados_create(&c->cluster, *c->request->user ? c->request->user : NULL),
		  "connect to");
	configure(c);
	return rados_connect(c->cluster);
}

void ceph_connect(struct ceph *c)
{
	const Hv__RbdImage *r = c->request;
	int result = ceph_try_connect(c);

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
