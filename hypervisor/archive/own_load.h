/* SPDX-License-Identifier: GPL-2.0-or-later */
/* own_load.h - the load of this host, its VMs and its storages since the last report. Main loop only. */
#ifndef HV_HYPERVISOR_ARCHIVE_OWN_LOAD_H
#define HV_HYPERVISOR_ARCHIVE_OWN_LOAD_H

#include "proto/archive.pb-c.h"

/* Calls `take` with each part; a part fits into one message between hosts. */
void own_load_report(const Hv__LoadWanted *wanted, void (*take)(const Hv__LoadMinute *part));

#endif
