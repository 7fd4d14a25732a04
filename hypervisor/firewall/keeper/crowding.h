/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crowding.h - finds the taps whose set of UDP flows has been full lately. */
#ifndef HV_HYPERVISOR_FIREWALL_KEEPER_CROWDING_H
#define HV_HYPERVISOR_FIREWALL_KEEPER_CROWDING_H

#include "proto/filter.pb-c.h"

/* Adds them to the reply. While no set is full this reads one counter. */
void crowding_report(Hv__FilterReply *reply);

#endif
