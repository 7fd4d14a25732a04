/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hosts.h - the addresses at which another site may reach this one's hosts. */
#ifndef HV_SETUP_SITE_HOSTS_H
#define HV_SETUP_SITE_HOSTS_H

#include "base/base.h"
#include "proto/replica.pb-c.h"

/*
 * Gives each host its addresses from corosync.conf below `root`. Names are resolved, since the other
 * site may not know them, or have hosts of the same names. Loopback addresses are left out.
 */
void site_hosts_add_addresses(const char *root, Hv__SiteHost *const *hosts, size_t n);
bool site_hosts_have_address(Hv__SiteHost *const *hosts, size_t n, const char *address);

#endif
