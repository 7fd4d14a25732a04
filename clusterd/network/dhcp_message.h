/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dhcp_message.h - what the networks' DHCP and name servers know.
 *
 * The messages need a filled cache, and borrow from it until its next fill.
 */
#ifndef HV_CLUSTERD_NETWORK_DHCP_MESSAGE_H
#define HV_CLUSTERD_NETWORK_DHCP_MESSAGE_H

#include "clusterd/requests/kept_cache.h"
#include "resource/state/network.h"

/* For one network, on any host. */
Hv__DhcpNetwork *dhcp_network_of(const struct cluster *c, const struct kept_cache *kept,
				 const struct network *net);
/* For the host of this name. */
Hv__HvDhcp *dhcp_message(const struct cluster *c, const struct kept_cache *kept, const char *node);

void dhcp_network_freep(Hv__DhcpNetwork **m);
void dhcp_message_freep(Hv__HvDhcp **m);

#endif
