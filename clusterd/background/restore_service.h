/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_service.h - connects the restorer with the daemon, and checks each step as a client's command
 * is checked: against domain XML, the paired sites, and the setting `survive`.
 */
#ifndef HV_CLUSTERD_BACKGROUND_RESTORE_SERVICE_H
#define HV_CLUSTERD_BACKGROUND_RESTORE_SERVICE_H

#include "base/base.h"

struct clusterd;
/* `current`: this host may act. Returns when to call again (CLOCK_MONOTONIC), or 0. */
uint64_t restore_service_reconcile(struct clusterd *d, bool current);
void restore_service_stop(struct clusterd *d);

#endif
