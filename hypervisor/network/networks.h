/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * networks.h - keeps the cluster's named networks on this host.
 *
 * A pass reads the host's interfaces, removes the bridges of former networks, and makes what is
 * missing. A thread runs one when the networks or the interfaces have changed, and every
 * NETWORKS_EVERY_S while there are networks. It then puts guests back into their bridges
 * (guest_ports.h), named or not. Nothing is stored on the host: after a reboot clusterd names the
 * networks before it sends a job, and whoever needs a bridge waits for that pass.
 *
 * A network without a link is an obstacle for placement, and none for a start: when a switch is off,
 * the VMs still start, and have their network when it is back.
 */
#ifndef HV_HYPERVISOR_NETWORK_NETWORKS_H
#define HV_HYPERVISOR_NETWORK_NETWORKS_H

#include "hypervisor/conn.h"
#include "hypervisor/link.h"
#include "proto/network.pb-c.h"

#define NETWORKS_EVERY_S 5

/* ---- the main loop */
/* `changed` gets a sentence each about the networks that the guests and this host lack; "": none.
 * clusterd is told which guests are cut off. */
void networks_init(struct mailbox *mailbox, struct conn *conn, struct link *link,
		   const char *state_dir,
		   void (*changed)(const char *cut_off, const char *lacking, void *user),
		   void *user);
void networks_want(const Hv__HvNetworks *networks);

/* ---- other threads. These may block; the caller frees. */
/* Why this bridge's named network cannot be used, or why any bridge has no link. Else NULL. */
char *networks_obstacle(const char *bridge);
/* The same for all bridges of a domain XML that is to be started. */
char *networks_obstacle_of_vm(const char *xml);
/* Is a missing link this bridge's only obstacle? */
bool networks_lack_only_link(const char *bridge);
/* Is this bridge a named network that is only for other hosts? */
bool networks_exclude(const char *bridge);
/* For a definition that has a network's name in place of its bridge. NULL: no network has this name. */
char *networks_advice(const char *name);
/* For the guests of the private network with this bridge; 0: there is none. */
uint32_t networks_private_mtu(const char *bridge);
/* Runs a pass. Returns the networks, and a sight of each unless ip has failed. NULL: clusterd has not named them. */
Hv__HvNetworks *networks_look(Hv__HostNetworks **ret_seen);

#endif
