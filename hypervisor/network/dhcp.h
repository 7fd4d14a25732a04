/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dhcp.h - keeps one dnsmasq for each network with dhcp=on (doc/internals/addresses.md).
 *
 * A server's folder in /run is all that is known of it, so a new hypervisord takes the running ones over. None is
 * ended before clusterd has said what it wants.
 */
#ifndef HV_HYPERVISOR_NETWORK_DHCP_H
#define HV_HYPERVISOR_NETWORK_DHCP_H

#include "base/base.h"
#include "proto/network.pb-c.h"

/* For the main loop. A thread does the work, and is started only if there is any. */
void dhcp_want(const Hv__HvDhcp *wanted);
/* Where no hypervisord runs. */
void dhcp_stop_all(void);

#endif
