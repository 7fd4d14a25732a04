/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * uplink.h - does an interface reach a cable? No I/O.
 *
 * Its own carrier does not tell: a bridge keeps it while it has a guest, and a bond without miimon always.
 * So ports, members and parents are followed down to the adapters, of which one must have a link.
 * A private network's VXLAN port leads to the interface that has its local address.
 */
#ifndef HV_BASE_UPLINK_H
#define HV_BASE_UPLINK_H

#include "base/host_links.h"

/*
 * As "port eno1 of bridge br0 has no link"; the caller frees. NULL: it has a link, does not exist, or
 * has no way out at all, like a bridge for guests only.
 */
char *uplink_fault(const struct host_links *links, const char *name);
struct ifaddrs;
/* The same for an address of this host. With empty `links` only its interface's own carrier counts. */
char *uplink_address_fault(const struct host_links *links, const struct ifaddrs *a);

#endif
