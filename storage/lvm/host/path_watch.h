/* SPDX-License-Identifier: GPL-2.0-or-later */
/* path_watch.h - raises the condition of a lost path to a storage's LUN. */
#ifndef HV_STORAGE_LVM_HOST_PATH_WATCH_H
#define HV_STORAGE_LVM_HOST_PATH_WATCH_H

#include "proto/hypervisor.pb-c.h"

/* Main loop. The first storage on a LUN starts a thread. */
void path_watch_configure(const Hv__HvStorages *storages);
/* What that thread does every few seconds. */
void path_watch_look(void);

#endif
