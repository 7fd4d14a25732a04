/* SPDX-License-Identifier: GPL-2.0-or-later */
/* own_link.h - the interfaces that the cluster has made on this host. */
#ifndef HV_HYPERVISOR_NETWORK_OWN_LINK_H
#define HV_HYPERVISOR_NETWORK_OWN_LINK_H

#include "base/host_links.h"

/* NULL: there is none of this name, or it is the host's. */
const struct host_link *own_link(const struct host_links *links, const char *name);
/* Keeps guests from reaching the host by it. NULL, or the cause of the failure; the caller frees. */
char *own_link_switch_ip_off(const char *name);

#endif
