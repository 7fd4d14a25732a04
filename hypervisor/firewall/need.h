/* SPDX-License-Identifier: GPL-2.0-or-later */
/* need.h - NEED_FIREWALL (compat/needs.h): what a VM needs of a host while it is filtered. */
#ifndef HV_HYPERVISOR_FIREWALL_NEED_H
#define HV_HYPERVISOR_FIREWALL_NEED_H

#include "hypervisor/compat/needs.h"

void firewall_needs_read(xmlDocPtr doc, struct need_list *list);
/* The obstacle, or NULL. Blocks. */
char *firewall_need_lack(virConnectPtr v, const struct need *n);

#endif
