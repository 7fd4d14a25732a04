/* SPDX-License-Identifier: GPL-2.0-or-later */
/* probe_port.h - the UDP port of the probes, for IPv4 and IPv6. Nothing blocks. */
#ifndef HV_FENCE_KEEPER_PROBE_PORT_H
#define HV_FENCE_KEEPER_PROBE_PORT_H

#include "base/subnet.h"

#include <sys/types.h>

struct probe_port {
	int fds[2];
};
#define PROBE_PORT_CLOSED {{-1, -1}}

/* Opens what is not open yet. Returns 0, or errno. */
int probe_port_open(struct probe_port *p);
void probe_port_close(struct probe_port *p);
/*
 * `answers`: tells the kernel that the neighbour is there. Else it asks by ARP twice a minute, and
 * after three lost questions sends nothing for seconds.
 */
void probe_port_send(const struct probe_port *p, const struct ip_address *to, bool answers,
		     const void *data, size_t len);
/* The MTU of this host's route to that address; 0: there is none. */
uint32_t probe_port_mtu(const struct ip_address *to);
/* -1: nothing waits. */
ssize_t probe_port_receive(const struct probe_port *p, void *data, size_t size);

#endif
