/* SPDX-License-Identifier: GPL-2.0-or-later */
/* server_watch.h - supervises this host's lun-servers: raises what they report, and ends one that hangs. */
#ifndef HV_STORAGE_LVM_HOST_SERVER_WATCH_H
#define HV_STORAGE_LVM_HOST_SERVER_WATCH_H

#include "base/base.h"
#include "proto/hypervisor.pb-c.h"

/* Each storage on a LUN gets a thread. Does not block. */
void server_watch_configure(const Hv__HvStorages *storages);

#endif
