/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the storages' LUNs from guests. */
#include "storage/lvm/luns.h"

#include "base/file.h"
#include "base/text.h"
#include "proto/lun_place.h"
#include "proto/message.h"
#include "storage/lvm/wwid.h"

/* Each line has a storage's name and its source. Without storages on LUNs there is no such file. */
#define MEMBERS LUN_RUN ".reserved"
#define MEMBERS_MAX (1 << 20)

void lun_members_note(const struct lun_user *all, size_t count)
{
	static char *noted;
	_cleanup_buffer_ struct buffer lines = {0};

	for (size_t i = 0; i < count; i++)
		if (text_starts(all[i].place, LUN_PLACES))
			buffer_printf(&lines, "%s %s\n", all[i].storage, all[i].source);
	if (noted && strcmp(noted, lines.len ? lines.data : "") == 0)
		return;
	if (lines.len) /* hypervisord looks at a guest's disks only where this folder exists */
		folders_make(LUN_RUN);
	if (lines.len ? file_replace(MEMBERS, lines.data, lines.len,
				     &(struct file_options){.flags = FILE_VOLATILE})
		      : unlink(MEMBERS) == 0 || errno == ENOENT)
		text_set(&noted, lines.len ? lines.data : "");
}

char *lun_guest_obstacle(const char *device)
{
	_cleanup_message_ Hv__HostLuns *all = NULL;
	_cleanup_free_ char *lines = NULL;
	const Hv__SeenLun *lun;
	struct stat st;

	lines = file_load(MEMBERS, MEMBERS_MAX, NULL);
	if (!lines || stat(device, &st) != 0 || !S_ISBLK(st.st_mode))
		return NULL;
	all = luns_list();
	lun = luns_find(all, device);
	for (char *rest = lines, *source; lun && (source = strsep(&rest, "\n"));) {
		const char *storage = strsep(&source, " ");

		if (source && wwid_listed(source, lun->wwid))
			return hv_xasprintf(
			    "is a LUN of storage %s, with other VMs' disks on it: use "
			    "'hvcluster disk add' with storage=%s",
			    storage, storage);
	}
	return NULL;
}
