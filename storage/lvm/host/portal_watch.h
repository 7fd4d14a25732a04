/* SPDX-License-Identifier: GPL-2.0-or-later */
/* portal_watch.h - keeps this host logged in at the portals of the cluster's arrays. Any thread. */
#ifndef HV_STORAGE_LVM_HOST_PORTAL_WATCH_H
#define HV_STORAGE_LVM_HOST_PORTAL_WATCH_H

#include "proto/portal.h"

/* Each portal gets a thread, so that a silent one delays no other. */
void portal_watch_configure(const Hv__HvPaths *wanted);
bool portal_watch_has(const char *portal);
/* Does a portal that was removed still have sessions? */
bool portal_watch_is_leaving(void);
/* Has each portal been tried as this entry of the log asks? */
bool portal_watch_has_tried(uint64_t index);
void portal_watch_describe(Hv__HostPortals *ret);

#endif
