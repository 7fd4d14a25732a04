/* SPDX-License-Identifier: GPL-2.0-or-later */
/* network_name.h - commands name a bridge as "br0", and a network of libvirt as "network:default". Pure. */
#ifndef HV_PROTO_NETWORK_NAME_H
#define HV_PROTO_NETWORK_NAME_H

#include <stdbool.h>
#include <string.h>

#define NETWORK_PREFIX "network:"

static inline bool network_is_bridge(const char *network)
{
	return strncmp(network, NETWORK_PREFIX, strlen(NETWORK_PREFIX)) != 0;
}

/* The name without the prefix. */
static inline const char *network_bare_name(const char *network)
{
	return network_is_bridge(network) ? network : network + strlen(NETWORK_PREFIX);
}

#endif
