/* SPDX-License-Identifier: GPL-2.0-or-later */
/* top_tables.h - the tables of `hvcluster top`. */
#ifndef HV_CLI_STATS_TOP_TABLES_H
#define HV_CLI_STATS_TOP_TABLES_H

#include "cli/query.h"

enum top_order { TOP_CPU, TOP_MEMORY, TOP_DISK, TOP_NETWORK, TOP_VM, TOP_ORDERS };

/* Prints the hosts, the errors of those that gave no figures, and the VMs. */
void top_tables(const struct out *o, const struct host_replies *hosts, enum top_order order);

#endif
