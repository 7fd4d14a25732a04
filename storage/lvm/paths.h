/* SPDX-License-Identifier: GPL-2.0-or-later */
/* paths.h - what multipathd and open-iscsi know of the paths to LUNs. Any thread that may block. */
#ifndef HV_STORAGE_LVM_PATHS_H
#define HV_STORAGE_LVM_PATHS_H

#include "storage/lvm/luns.h"

/* Fills in `queueing`, and marks the paths that multipath does not use. */
void paths_ask_multipathd(const Hv__HostLuns *all);
/* Fills in each path's `manual_target`. */
void paths_read_logins(const Hv__SeenLun *lun);
/* Has the kernel read the LUN's size again, and resizes its map. Returns why not (malloc'ed), or NULL. */
char *paths_rescan(const Hv__SeenLun *lun);

#endif
