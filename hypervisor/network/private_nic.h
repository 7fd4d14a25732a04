/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * private_nic.h - what a guest's interface needs on a private network. Not for the main loop.
 *
 * A guest reads its MTU from the device once. So an interface gets the network's when it is made, and
 * keeps it through migrations and saved memory, which go by the live XML.
 */
#ifndef HV_HYPERVISOR_NETWORK_PRIVATE_NIC_H
#define HV_HYPERVISOR_NETWORK_PRIVATE_NIC_H

#include "hypervisor/xml/tree.h"

/* These do nothing for a device that is no <interface> on a private network. */
void private_nic_set_mtu(xmlNodePtr device);
/* Tells all hosts that the guest is here now. They would else send to its former host until it speaks. */
void private_nic_announce(xmlNodePtr device);

/* The same for all interfaces of a domain XML. The first may replace the text. */
void private_nics_set_mtu(char **xml);
void private_nics_announce(const char *xml);

/* Why a running guest's interface cannot change to the bridge of `wanted`; or NULL. The caller frees. */
char *private_nic_move_obstacle(xmlNodePtr live, xmlNodePtr wanted);

#endif
