/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * site_shutdown.h - hosts that go down together, and their return.
 *
 * PURE. A host is *going* when systemd takes it down, or when 'hvcluster shutdown' has ordered it
 * off. node_shutdown.h empties it. This file decides when it is *released*: its NODE_SHUTDOWN
 * operation ends, and clusterd/maintenance/going_down.h lets the host go.
 *
 *     UP --the command, or all members are going--> GOING_DOWN
 *     GOING_DOWN --no member is going any more: they have booted--> RETURNING
 *     RETURNING --all hosts are back, or startup_grace_ms is over--> UP, or HELD if so asked
 *     any --'hvcluster startup'--> UP
 *
 * Outside UP the cluster behaves as if disarmed (arm.h), but stops the guests of going hosts. VMs
 * keep their intent, so what ran starts again by the usual rules.
 *
 * A host is released at once if a majority stays without it. Else, and always after the command, it
 * waits until the other going hosts are empty, so that their stops are logged and in order. If the
 * hosts that stay are no majority, site.quorum_ends takes watchdogs out of force, and the host also
 * waits until each member has closed its own.
 *
 * Nothing here is a proof. A member's watchdog is forgotten in the step that lets the member close
 * it (watchdog.h), and a VM keeps its owner until that has reported it absent or is proven off. A
 * host that was cut off before that step never hears of it, and is reset. Behind a barrier entries
 * may be discarded, so there nothing takes watchdogs out of force.
 *
 * The order to power off holds for one boot: a host that has booted since is back, and stays on. A
 * host that was away follows the order only if it meets one that is still going down.
 */
#ifndef HV_RESOURCE_CONTROLLER_MAINTENANCE_SITE_SHUTDOWN_H
#define HV_RESOURCE_CONTROLLER_MAINTENANCE_SITE_SHUTDOWN_H

#include "resource/state/cluster_priv.h"

/* Moves the phase; before watchdog_settle(). */
void site_settle(struct cluster *c);
/* Releases going hosts; after node_shutdown_settle(), and never behind a barrier. */
void site_release(struct cluster *c);
/* Before the view changes any node. */
void site_view(struct cluster *c, const Hv__View *view);
/* The node has reported from a new boot. */
void site_node_booted(struct cluster *c, struct node *n);

#endif
