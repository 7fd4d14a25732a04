/* SPDX-License-Identifier: GPL-2.0-or-later */
/* path_watch.h - counts the paths to the storages' LUNs, names lost ones, and tries to get them back. */
#ifndef HV_STORAGE_LVM_HOST_PATH_WATCH_H
#define HV_STORAGE_LVM_HOST_PATH_WATCH_H

#include "hypervisor/storage/host_verbs.h"

/* Main loop, after portal_watch_configure(). The first storage on a LUN starts a thread. */
void path_watch_configure(const Hv__HvPaths *wanted);
/* Counts and judges the paths, as that thread does every few seconds. True: the kernel lacks paths that it should have. */
bool path_watch_look(void);
struct path_count path_watch_count(const char *place);

#endif
