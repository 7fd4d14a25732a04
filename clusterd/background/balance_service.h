/* SPDX-License-Identifier: GPL-2.0-or-later */
/* balance_service.h - connects load_mirror.h and balancer.h with the log and the forecaster. */
#ifndef HV_CLUSTERD_BACKGROUND_BALANCE_SERVICE_H
#define HV_CLUSTERD_BACKGROUND_BALANCE_SERVICE_H

#include "proto/hypervisor.pb-c.h"

struct clusterd;

void balance_service_take(struct clusterd *d, const Hv__HvLoad *load);
/* Returns when to call again (CLOCK_MONOTONIC), or 0. Only while this node may act. */
uint64_t balance_service_reconcile(struct clusterd *d);

#endif
