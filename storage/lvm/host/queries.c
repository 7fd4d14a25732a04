/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The host queries behind `array list`, `storage luns`, `storage add --lun`, `storage grow` and `storage repair`. */
#include "base/child.h"
#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/query/query.h"
#include "storage/lvm/call.h"
#include "storage/lvm/host/portal_watch.h"
#include "storage/lvm/paths.h"

#include <sys/param.h>
#include <unistd.h>

#define AT_ONCE 16
#define LOGINS_MS 120000
#define LOOK_US 100000
#define INSPECT_MS 15000
#define SURVEY_MS 30000	   /* no further LUN is read after this */
#define PATIENCE_MS 180000 /* long enough for a stuck holder of the lock to be fenced */

/* ---- listing */

static bool is_installed(const char *program)
{
	const char *path = getenv("PATH");
	_cleanup_free_ char *folders = hv_xasprintf("%s:/usr/sbin:/sbin", path ? path : "/usr/bin");

	for (char *rest = folders, *folder; (folder = strsep(&rest, ":"));) {
		_cleanup_free_ char *file = path_join(folder, program);

		if (access(file, X_OK) == 0)
			return true;
	}
	return false;
}

static char *missing_software(void)
{
	struct buffer missing = {0};

	if (!is_installed("lvm"))
		buffer_join(&missing, " and ", "the package lvm2");
	if (!is_installed("dmsetup"))
		buffer_join(&missing, " and ", "the package dmsetup");
	if (access("/dev/fuse", F_OK) != 0)
		buffer_join(&missing, " and ", "the kernel module fuse");
	return buffer_take(&missing);
}

/* A path outside /dev may lie on a storage that hangs. */
static void mark_named(const Hv__HostLuns *all, char *const *names, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		Hv__SeenLun *lun = *names[i] != '/' || text_starts(names[i], "/dev/")
				       ? luns_find(all, names[i])
				       : NULL;

		if (lun)
			MESSAGE_APPEND(lun, names, hv_xstrdup(names[i]));
	}
}

static void select_luns(const Hv__LunQuery *request, Hv__HostLuns *ret)
{
	_cleanup_message_ Hv__HostLuns *all = luns_list();

	mark_named(all, request->names, request->n_names);
	for (size_t i = 0; i < all->n_luns; i++)
		if (!request->n_names || all->luns[i]->n_names)
			MESSAGE_APPEND(ret, luns, message_copy(&all->luns[i]->base));
	mark_named(ret, request->devices, request->n_devices);
	paths_ask_multipathd(ret);
}

/* NULL: the LUN has an error. */
static struct child *inspect_begin(Hv__SeenLun *lun, bool late)
{
	_cleanup_free_ char *program = child_program("lun-inspect");
	const char *const argv[] = {program, lun->device, NULL};

	if (!lun_working_paths(lun))
		message_set(&lun->error, "all its paths are down");
	else if (late)
		message_set(&lun->error, "other LUNs have taken too long to read");
	if (*lun->error)
		return NULL;
	return child_start(&(struct child_spec){
	    .argv = argv, .out = CHILD_KEEP, .timeout_ms = INSPECT_MS, .flags = CHILD_GROUP});
}

static void inspect_end(Hv__SeenLun *lun, const struct child_result *r)
{
	_cleanup_message_ Hv__SeenLun *found =
	    hv__seen_lun__unpack(NULL, r->output_len, (const uint8_t *)r->output);

	if (r->status || !found) {
		message_set(&lun->error, r->end == CHILD_TIMED_OUT ? "it does not answer"
								   : "lun-inspect has failed");
		return;
	}
	message_set(&lun->error, found->error);
	message_set(&lun->obstacle, found->obstacle);
	message_set(&lun->storage, found->storage);
	message_set(&lun->group, found->group);
	lun->index = found->index;
	lun->unfinished = found->unfinished;
}

static void read_logins(const Hv__SeenLun *lun)
{
	paths_read_logins(lun);
	for (size_t i = 0; i < lun->n_paths; i++)
		if (portal_watch_has(lun->paths[i]->portal))
			message_set(&lun->paths[i]->manual_target, "");
}

enum hv_rc query_luns(struct query *q _unused_, const Hv__LunQuery *request, Hv__HostLuns *reply)
{
	uint64_t end_ms = mono_ms() + SURVEY_MS;

	select_luns(request, reply);
	reply->lacks = missing_software();
	for (size_t first = 0; first < reply->n_luns; first += AT_ONCE) {
		size_t count = MIN(AT_ONCE, reply->n_luns - first);
		Hv__SeenLun **luns = reply->luns + first;
		struct child *children[AT_ONCE];

		for (size_t i = 0; i < count; i++)
			children[i] = inspect_begin(luns[i], mono_ms() > end_ms);
		for (size_t i = 0; i < count; i++) {
			read_logins(luns[i]);
			if (children[i])
				inspect_end(luns[i], child_wait(children[i], CHILD_FOREVER));
			child_free(children[i]);
		}
	}
	return HV_OK;
}

enum hv_rc query_portals(struct query *q, const Hv__PortalQuery *request, Hv__HostPortals *reply)
{
	const uint64_t end_ms = mono_ms() + LOGINS_MS;

	while (request->index && !portal_watch_has_tried(request->index) && mono_ms() < end_ms &&
	       !query_abandoned(q))
		usleep(LOOK_US);
	portal_watch_describe(reply);
	return HV_OK;
}

/* ---- changing */

enum hv_rc query_lun_rescan(struct query *q, const Hv__LunQuery *request, Hv__HostLuns *reply)
{
	_cleanup_message_ Hv__HostLuns *before = MESSAGE_NEW(host_luns);

	select_luns(request, before);
	for (size_t i = 0; i < before->n_luns; i++) {
		_cleanup_free_ char *why = paths_rescan(before->luns[i]);

		if (why)
			return query_fail(q, HV_REFUSED, "multipath -ll",
					  "the size of LUN %s cannot be read again: %s",
					  before->luns[i]->wwid, why);
	}
	return query_luns(q, request, reply);
}

enum hv_rc query_lun_change(struct query *q, const Hv__LunChange *request, Hv__LunStorage *reply)
{
	_cleanup_message_ Hv__LunReply *done = NULL;
	Hv__LunCall call = HV__LUN_CALL__INIT;

	if (!hv_name_valid(request->storage) || request->verb < LUN_CALL(FORMAT) ||
	    request->verb > LUN_CALL(REPAIR))
		return query_fail(q, HV_BAD_INPUT, NULL, "the query is malformed");
	call.verb = (Hv__LunCall__Verb)request->verb;
	call.wwid = request->wwid;
	call.force = request->force;
	call.from_copy = request->from_copy;
	done = lun_call(request->storage, &call, PATIENCE_MS, NULL, NULL);
	if (done->rc != HV_OK)
		return query_fail(q, (enum hv_rc)done->rc, "hvcluster storage luns", "%s",
				  done->text);
	reply->name = hv_xstrdup(request->storage);
	reply->size_bytes = done->size_bytes;
	reply->free_bytes = done->free_bytes;
	reply->volumes = done->volumes;
	reply->warning = hv_xstrdup(done->text);
	for (size_t i = 0; i < done->n_luns; i++)
		MESSAGE_APPEND(reply, luns, hv_xstrdup(done->luns[i]->wwid));
	return HV_OK;
}
