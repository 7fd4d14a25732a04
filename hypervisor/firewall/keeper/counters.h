/* SPDX-License-Identifier: GPL-2.0-or-later */
/* counters.h - reads a bridge table's counters from the kernel. libnftables would fetch every remembered flow with them. */
#ifndef HV_HYPERVISOR_FIREWALL_KEEPER_COUNTERS_H
#define HV_HYPERVISOR_FIREWALL_KEEPER_COUNTERS_H

#include "hypervisor/firewall/keeper/ruleset.h"

/* Stores each count where its object in `loaded` points. `only` names one counter, or is NULL. False: errno. */
bool counters_read(const char *table, const char *only, const struct ruleset *loaded);

#endif
