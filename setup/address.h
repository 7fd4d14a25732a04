/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address.h - this host's addresses, and which of them the other hosts of a cluster should use.
 */
#ifndef HV_SETUP_ADDRESS_H
#define HV_SETUP_ADDRESS_H

#include "base/base.h"

#include <net/if.h>
#include <netinet/in.h>

#define ADDRESSES_MAX 32

struct own_address {
	char text[INET6_ADDRSTRLEN];
	char interface[IF_NAMESIZE];
};

/*
 * The addresses at which other hosts may reach this one, the best guess first: those of the interface
 * with the default route, then IPv4 before IPv6. Bridges that virtual machines and containers have
 * to themselves are left out. Returns how many.
 */
size_t own_addresses(struct own_address ret[ADDRESSES_MAX]);

/* Did it come by DHCP or from a router? Then it may be another one tomorrow. */
bool address_may_change(const char *address);

/* Of another site: "HOST", "HOST:PORT", an IPv6 address, or "[ADDRESS]:PORT". */
bool site_address_valid(const char *address);
/* Returns the host, malloc'ed. *ret_port points into the address; NULL: it names none. */
char *site_address_split(const char *address, const char **ret_port);

#endif
