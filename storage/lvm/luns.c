/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/lvm/luns.h"

#include "base/text.h"
#include "base/utf8.h"
#include "proto/message.h"
#include "storage/lvm/sysfs.h"
#include "storage/lvm/wwid.h"

#include <ctype.h>
#include <sys/param.h>

static const char *transport_of(const char *name)
{
	static const char *const signs[][2] = {{"/session", "iscsi"},
					       {"/rport-", "fc"},
					       {"/end_device-", "sas"},
					       {"/nvme-fabrics/", "nvme"}};
	_cleanup_free_ char *place = sysfs_place(name);

	for (size_t i = 0; i < ARRAY_SIZE(signs); i++)
		if (strstr(place, signs[i][0]))
			return signs[i][1];
	return "";
}

static char *model_of(const char *name)
{
	_cleanup_free_ char *vendor = sysfs_attribute(name, "device/vendor");
	_cleanup_free_ char *model = sysfs_attribute(name, "device/model");

	return utf8_clean(hv_xasprintf("%s%s%s", vendor, *vendor ? " " : "", model));
}

static void add_path(Hv__SeenLun *lun, const char *name)
{
	_cleanup_free_ char *state = sysfs_attribute(name, "device/state");
	_cleanup_free_ char *access = sysfs_attribute(name, "ana_state");
	_cleanup_free_ char *patience = sysfs_attribute(name, "device/ctrl_loss_tmo");
	Hv__LunPath *path = MESSAGE_NEW(lun_path);

	path->name = hv_xstrdup(name);
	path->bytes = sysfs_bytes(name);
	path->works = !*state || strcmp(state, "running") == 0 || strcmp(state, "live") == 0;
	path->works &= !*access || text_ends(access, "optimized"); /* also "non-optimized" */
	if (isdigit((unsigned char)*patience))			   /* else "off" */
		path->gives_up_s = (uint32_t)MAX(strtoul(patience, NULL, 10), 1);
	if (!lun->n_paths) {
		lun->model = model_of(name);
		lun->transport = hv_xstrdup(transport_of(name));
	}
	MESSAGE_APPEND(lun, paths, path);
}

/* At boot the first path comes before its map, and whoever holds it keeps multipath from making that. */
static bool multipath_wants(const struct block *b)
{
	_cleanup_free_ char *line = hv_xasprintf("\n/%s/", b->wwid);
	_cleanup_free_ char *number = sysfs_attribute(b->name, "dev");
	_cleanup_free_ char *record = hv_xasprintf("/run/udev/data/b%s", number);

	return sysfs_grep(line, "/etc/multipath/wwids") ||
	       sysfs_grep("DM_MULTIPATH_DEVICE_PATH=1", record) ||
	       sysfs_grep("DM_MULTIPATH_DEVICE_PATH=2", record);
}

static bool belongs_to(const struct block *b, const char *wwid)
{
	return b->wwid && strcmp(b->wwid, wwid) == 0;
}

static Hv__SeenLun *describe(const struct blocks *all, const char *wwid)
{
	Hv__SeenLun *lun = MESSAGE_NEW(seen_lun);
	const struct block *top = NULL;
	size_t count[BLOCK_NVME_PATH + 1] = {0};

	for (const struct block *b = all->at; b < all->at + all->count; b++) {
		if (!belongs_to(b, wwid))
			continue;
		count[b->role]++;
		if (b->role == BLOCK_MAP || (!top && b->role == BLOCK_DISK))
			top = b;
	}
	for (const struct block *b = all->at; b < all->at + all->count; b++)
		if (belongs_to(b, wwid) &&
		    b->role == (count[BLOCK_NVME_PATH] ? BLOCK_NVME_PATH : BLOCK_DISK))
			add_path(lun, b->name);
	lun->wwid = hv_xstrdup(wwid);
	lun->multipath = count[BLOCK_MAP];
	lun->bytes = top ? sysfs_bytes(top->name) : 0;
	if (!top || (!lun->multipath && (count[BLOCK_DISK] > 1 || multipath_wants(top))))
		lun->error = hv_xstrdup("its paths have no multipath device: see 'multipath -ll'");
	else if (!lun->bytes)
		lun->error = hv_xstrdup("its device has no size");
	else
		lun->device = hv_xstrdup(top->node);
	return lun;
}

Hv__SeenLun *luns_find(const Hv__HostLuns *all, const char *name)
{
	_cleanup_free_ char *kernel = *name == '/' ? sysfs_name_of(name) : NULL;

	for (size_t i = 0; i < all->n_luns; i++) {
		Hv__SeenLun *lun = all->luns[i];

		if (kernel ? strcmp(path_base(lun->device), kernel) == 0
			   : wwid_matches(lun->wwid, name))
			return lun;
		for (size_t k = 0; kernel && k < lun->n_paths; k++)
			if (strcmp(lun->paths[k]->name, kernel) == 0)
				return lun;
	}
	return NULL;
}

Hv__HostLuns *luns_list(void)
{
	_cleanup_(blocks_done) struct blocks all = blocks_scan();
	Hv__HostLuns *list = MESSAGE_NEW(host_luns);

	for (const struct block *b = all.at; b < all.at + all.count; b++) {
		bool is_new = b->wwid;

		for (size_t i = 0; is_new && i < list->n_luns; i++)
			is_new = !belongs_to(b, list->luns[i]->wwid);
		if (is_new)
			MESSAGE_APPEND(list, luns, describe(&all, b->wwid));
	}
	return list;
}

char *lun_device(const char *wwid, char **ret_why)
{
	_cleanup_message_ Hv__HostLuns *all = luns_list();
	const Hv__SeenLun *lun = luns_find(all, wwid);

	if (lun && *lun->device)
		return hv_xstrdup(lun->device);
	*ret_why = lun ? hv_xasprintf("LUN %s cannot be used, because %s", wwid, lun->error)
		       : hv_xasprintf("this host does not see LUN %s", wwid);
	return NULL;
}

size_t lun_working_paths(const Hv__SeenLun *lun)
{
	size_t count = 0;

	for (size_t i = 0; i < lun->n_paths; i++)
		count += lun->paths[i]->works;
	return count;
}

bool lun_needs_portals(const Hv__SeenLun *lun, char *const *portals, size_t count)
{
	bool uses = false;

	for (size_t i = 0; i < lun->n_paths; i++) {
		const bool is_among = texts_have(portals, count, lun->paths[i]->portal);

		if (!is_among && lun->paths[i]->works)
			return false;
		uses |= is_among;
	}
	return uses;
}
