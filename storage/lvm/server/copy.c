/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows an array's snapshot or clone of a storage, read-only. It knows neither the log nor LVM, and writes nothing. */
#include "storage/lvm/server/files.h"

#include "storage/lvm/wwid.h"

static char *wwids[MAX_LUNS];

const char *copy_wwid(size_t lun)
{
	return wwids[lun] ? wwids[lun] : "?";
}

bool copy_start(char *list)
{
	_cleanup_catalog_ struct catalog *c = NULL;
	size_t count = 0;

	while (list && count < MAX_LUNS)
		wwids[count++] = strsep(&list, ",");
	server.is_copy = true;
	server.wwid = wwids[0];
	server.place = hv_xasprintf(LUN_COPY "%s", server.name);
	server.run_dir = hv_xstrdup(LUN_COPY);
	c = members_check(NULL) ? catalog_read() : NULL;
	if (c && c->t->n_luns != count)
		return refuse(EINVAL, "storage %s has %zu LUNs: name the copy of each one",
			      server.name, c->t->n_luns);
	return c && members_check(c->t) && folder_mount();
}
