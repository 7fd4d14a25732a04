/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tables.h - keeps the owned and the plain tables in the kernel. Failures are texts that the caller frees. */
#ifndef HV_HYPERVISOR_FIREWALL_KEEPER_TABLES_H
#define HV_HYPERVISOR_FIREWALL_KEEPER_TABLES_H

#include "base/base.h"
#include "proto/filter.pb-c.h"

/* Returns a descriptor that is readable when tables_mend() may have work. -1: errno. */
int tables_open(void);
/* Has a former keeper left its filter? */
bool tables_found(void);
char *tables_load(const Hv__FilterPlan *plan);
/* Writes the plain tables anew if another program has changed them. */
char *tables_mend(void);
bool tables_are_empty(void);
/* NULL: they cannot be read. The caller frees. */
Hv__FilterCounts *tables_count(void);
/* The sum of all ports' `crowded`, also of former ones. */
uint64_t tables_count_crowded(void);

#endif
