/* SPDX-License-Identifier: GPL-2.0-or-later */
/* luns.h - the LUNs that this host sees. */
#ifndef HV_STORAGE_LVM_LUNS_H
#define HV_STORAGE_LVM_LUNS_H

#include "base/base.h"
#include "proto/lunlist.pb-c.h"

/* From sysfs alone; paths.h and lun-inspect know more. The caller frees. */
Hv__HostLuns *luns_list(void);
/* `name` is a WWID in any spelling, or the device of the LUN or of one of its paths. */
Hv__SeenLun *luns_find(const Hv__HostLuns *all, const char *name);
size_t lun_working_paths(const Hv__SeenLun *lun);

/* Has it a path through these portals, and no other that works? Its paths must have their portals. */
bool lun_needs_portals(const Hv__SeenLun *lun, char *const *portals, size_t count);
/* The device to use, which is multipath's if there is one. Malloc'ed. NULL: *ret_why (malloc'ed). Reads no LUN. */
char *lun_device(const char *wwid, char **ret_why);
/* Why this device must not be formatted: a signature, or a use by this host. Malloc'ed, or NULL. May hang with the LUN. */
char *lun_obstacle(const char *device);

/* ---- reserved.c: the LUNs of all storages, also of those that are only for other hosts */
struct lun_user {
	const char *storage, *place, *source;
};
/* clusterd notes all storages here before each job. It costs nothing unless their LUNs have changed. */
void lun_members_note(const struct lun_user *all, size_t count);
/* Why no guest may get this device, as "is ..."; malloc'ed, or NULL. Reads no LUN. */
char *lun_guest_obstacle(const char *device);

#endif
