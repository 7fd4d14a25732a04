/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/paths.h"

#include "base/child.h"
#include "base/file.h"
#include "base/text.h"
#include "proto/message.h"
#include "storage/lvm/iscsi.h"
#include "storage/lvm/sysfs.h"

#define ASK_MS 5000
#define RESCAN_MS 20000

/* With a newline before each line. NULL: multipathd does not answer. */
static char *show(const char *what, const char *format)
{
	const char *const argv[] = {"multipathd", "show", what, "raw", "format", format, NULL};
	const struct child_spec spec = {.argv = argv,
					.in = CHILD_NOTHING,
					.out = CHILD_KEEP,
					.err = CHILD_NOTHING,
					.timeout_ms = ASK_MS};
	_cleanup_child_ struct child *c = child_start(&spec);
	const struct child_result *r = child_wait(c, CHILD_FOREVER);

	return r->status ? NULL : hv_xasprintf("\n%s", r->output);
}

/* What follows the key in its line. NULL: it has none. */
static const char *value_of(const char *lines, const char *key)
{
	_cleanup_free_ char *head = hv_xasprintf("\n%s ", key);
	const char *line = lines ? strstr(lines, head) : NULL;

	return line ? line + strlen(head) : NULL;
}

/* multipathd says "on", "off", "-" for unset, or what is left of a limit: "12 chk", "55 sec". */
static const char *queueing_of(const char *value)
{
	if (text_starts(value, "on"))
		return "on";
	return strspn(value, "0123456789") ? "limited" : "off";
}

void paths_ask_multipathd(const Hv__HostLuns *all)
{
	_cleanup_free_ char *maps = NULL, *paths = NULL;
	bool needed = false;

	for (size_t i = 0; i < all->n_luns; i++)
		needed |= all->luns[i]->multipath;
	maps = needed ? show("maps", "%w %Q") : NULL;
	paths = maps ? show("paths", "%d %t") : NULL;
	for (size_t i = 0; paths && i < all->n_luns; i++) {
		Hv__SeenLun *lun = all->luns[i];
		const char *queueing = value_of(maps, lun->wwid);

		if (!queueing)
			continue;
		message_set(&lun->queueing, queueing_of(queueing));
		for (size_t k = 0; k < lun->n_paths; k++) {
			const char *state = value_of(paths, lun->paths[k]->name);

			lun->paths[k]->works &= state && text_starts(state, "active");
		}
	}
}

static void read_login(Hv__LunPath *path, unsigned long session)
{
	_cleanup_free_ char *target =
	    sysfs_line("/sys/class/iscsi_session/session%lu/targetname", session);
	_cleanup_free_ char *portal =
	    sysfs_line("/sys/class/iscsi_connection/connection%lu:0/persistent_address", session);
	_cleanup_free_ char *records =
	    hv_xasprintf("{/etc,/var/lib}/iscsi/nodes/%s/%s,*{,/*}", target, portal);

	path->portal = iscsi_portal_of(session);
	/* A session without a record is the firmware's. */
	if (sysfs_grep("node.startup = manual", records) &&
	    !sysfs_grep("startup = automatic", records))
		message_set(&path->manual_target, target);
}

void paths_read_logins(const Hv__SeenLun *lun)
{
	for (size_t i = 0; i < lun->n_paths; i++) {
		_cleanup_free_ char *place = sysfs_place(lun->paths[i]->name);
		const char *session = strstr(place, "/session");

		if (session)
			read_login(lun->paths[i], strtoul(session + strlen("/session"), NULL, 10));
	}
}

/* A child writes, because the kernel waits for the array. */
static bool rescan(const char *name)
{
	_cleanup_(globfree) glob_t file = sysfs_glob("/sys/block/%s/device/rescan*", name);
	const char *const argv[] = {"tee", file.gl_pathc ? file.gl_pathv[0] : NULL, NULL};
	const struct child_spec spec = {.argv = argv,
					.input = "1",
					.input_len = 1,
					.out = CHILD_NOTHING,
					.timeout_ms = RESCAN_MS};

	return !file.gl_pathc || child_run(&spec) == 0;
}

static char *resize_map(const Hv__SeenLun *lun)
{
	_cleanup_free_ char *name = sysfs_attribute(path_base(lun->device), "dm/name");
	const char *const argv[] = {"multipathd", "resize", "map", name, NULL};
	char said[HV_TEXT_MAX];

	if (child_ask(argv, RESCAN_MS, said, sizeof(said)) == 0)
		return NULL;
	return hv_xasprintf("'multipathd resize map %s' has failed", name);
}

char *paths_rescan(const Hv__SeenLun *lun)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < lun->n_paths; i++) {
		const char *name = lun->paths[i]->name;

		/* It would come back with the former size. */
		if (!lun->paths[i]->works)
			return hv_xasprintf("its path %s is down", name);
		if (!rescan(name))
			return hv_xasprintf("its path %s does not answer", name);
		if (lun->multipath && i && sysfs_bytes(name) != bytes)
			return hv_xstrdup("its paths show different sizes");
		bytes = sysfs_bytes(name);
	}
	return lun->multipath && bytes > lun->bytes ? resize_map(lun) : NULL;
}
