/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fenced hosts on Ceph's blocklist. The other hosts put one there, and it removes its entry itself,
 * since only it knows whether a former QEMU is left. A blocked host still reaches the monitors.
 */
#include "storage/rbd/program/rbd_volume.h"

#include "base/clock.h"
#include "hypervisor/running/qemu_proc.h"
#include "storage/rbd/rbd_qemu.h"

#include <syslog.h>

/* Each entry needs an end, before 2106. The year also tells our entries from an administrator's. */
#define END_YEAR "2100-"
#define END_S 4118083200LL

char *ceph_host_of(const char *address)
{
	const char *end = address + strcspn(address, "/"), *begin = address;

	while (end > begin && *end != ':')
		end--;
	if (end > begin && end[-1] == ']')
		end--;
	begin = memrchr(address, *end == ']' ? '[' : ':', (size_t)(end - address));
	begin = begin ? begin + 1 : address;
	return hv_xstrndup(begin, (size_t)(end - begin));
}

char *ceph_own_host(const struct ceph *c)
{
	_cleanup_free_ char *own = NULL;

	return ceph_host_of(rados_getaddrs(c->cluster, &own) < 0 ? "" : own);
}

/* Port and nonce 0 stand for all clients of the host. */
static char *entry_of(const char *host)
{
	return hv_xasprintf(strchr(host, ':') ? "[%s]:0/0" : "%s:0/0", host);
}

static int change(const struct ceph *c, const char *how, const char *host)
{
	_cleanup_free_ char *entry = entry_of(host);
	_cleanup_free_ char *command = hv_xasprintf(
	    "{\"prefix\": \"osd blocklist\", \"blocklistop\": \"%s\", \"addr\": \"%s\", "
	    "\"expire\": %lld.0}",
	    how, entry, END_S - (long long)(wall_ms() / 1000));
	json_auto_t *answer = NULL;

	return ceph_ask_monitor(c, command, &answer);
}

static void must_remove(const struct ceph *c, int result)
{
	if (result == -EPERM || result == -EACCES)
		fail(HV_REFUSED,
		     "client.%s lacks the right to take a host off Ceph's blocklist: give it mon "
		     "'profile rbd, allow command \"osd blocklist\", allow command \"osd blocklist "
		     "ls\"' with 'ceph auth caps'",
		     c->request->user);
	ceph_must(c, result, "change the blocklist of");
}

static int read_list(const struct ceph *c, json_t **ret)
{
	return ceph_ask_monitor(c, "{\"prefix\": \"osd blocklist ls\", \"format\": \"json\"}", ret);
}

/* The monitor checks the right before it refuses the address, so the blocklist stays as it is. */
void blocklist_check(const struct ceph *c)
{
	int result = change(c, "add", "none");
	json_auto_t *list = NULL;

	ceph_must(c, result == -EINVAL ? 0 : result, "break dead clients' locks in");
	if (!c->request->hosts || !c->request->hosts->blocklist)
		return;
	result = change(c, "rm", "none");
	must_remove(c, result == -EINVAL ? read_list(c, &list) : result);
}

char *blocklist_add_fenced(const struct ceph *c)
{
	const Hv__RbdHosts *hosts = c->request->hosts;

	for (size_t i = 0; hosts && i < hosts->n_fenced; i++) {
		int result = change(c, "add", hosts->fenced[i]);

		if (result < 0)
			return hv_xasprintf(
			    "the fenced host %s cannot be put on Ceph's blocklist: %s",
			    hosts->fenced[i], strerror(-result));
		syslog(LOG_NOTICE, "the fenced host %s is on Ceph's blocklist", hosts->fenced[i]);
	}
	return NULL;
}

static bool has_our_entry(const struct ceph *c, const char *host)
{
	_cleanup_free_ char *entry = entry_of(host);
	json_auto_t *list = NULL;

	read_list(c, &list);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *address, *until;

		if (json_unpack(json_array_get(list, i), "{s:s, s:s}", "addr", &address, "until",
				&until) == 0 &&
		    strcmp(address, entry) == 0)
			return strncmp(until, END_YEAR, strlen(END_YEAR)) == 0;
	}
	return false;
}

/* A QEMU from before the fence would write again at once. */
void blocklist_leave(const struct ceph *c)
{
	_cleanup_free_ struct qemu_proc *qemus = NULL;
	_cleanup_free_ char *host = ceph_own_host(c);
	size_t count;

	if (!c->request->hosts || !has_our_entry(c, host) || !qemu_proc_list(&qemus, &count))
		return;
	for (size_t i = 0; i < count; i++)
		if (rbd_qemu_has_images(qemus[i].pid))
			fail(HV_REFUSED,
			     "this host was fenced, and stays on Ceph's blocklist until VM %s is "
			     "stopped here",
			     qemus[i].name);
	must_remove(c, change(c, "rm", host));
	syslog(LOG_NOTICE, "this host is off Ceph's blocklist");
	fail(HV_TRY_AGAIN, "this host was fenced, and has just left Ceph's blocklist");
}
