/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * apart.h - hosts that are no members, but whose probes are still heard (fence/lease.h).
 *
 * PURE. Such a host is *leased*: it may go on feeding its watchdog, so no time counts towards its
 * proof. That ends when it is *given up*, by a view that does not name it as heard, or by a
 * NodeHeard with HEARING_GIVE_UP. The latter is proposed when it is to be fenced, or is silent.
 *
 * A leased host that would have to be fenced is *spared* instead: it stays MANAGER_DOWN, and its VMs
 * run on. That ends
 *
 *   - when no member hears it any more;
 *   - after apart_grace_s without a living guest, or unheard on corosync's links. A guest whose
 *     storage hangs only there does not live (clusterd/fence/lease/listener.h);
 *   - at once if it is unheard there, and its guests have lost their uplink;
 *   - after apart_limit_s;
 *   - when it blocks the growth of other hosts' disks (lun_blocker.h);
 *   - by 'fence host', or a shutdown of the site.
 *
 * The brake on fencing holds all of these but the first and the last.
 *
 * One member at a time, the *listener*, reports what it hears. A listener that hears nothing passes
 * the turn on, so that one broken pair of hosts condemns nobody.
 */
#ifndef HV_RESOURCE_CONTROLLER_FENCE_APART_H
#define HV_RESOURCE_CONTROLLER_FENCE_APART_H

#include "resource/state/cluster_priv.h"

/* At each view without the node, before its absence is noted. `patient`: all were without quorum. */
void apart_view(struct cluster *c, struct node *n, const Hv__View *view, bool patient);
/* A member has left the view. True: it is MANAGER_DOWN now, and spared. */
bool apart_spare(struct cluster *c, struct node *n);
void apart_heard(struct cluster *c, hv_node_id listener, const Hv__NodeHeard *ev);
/* For a spared node. The other hosts wait for it, perhaps on battery, only while its guests may stop. */
void apart_site_goes_down(struct cluster *c, struct node *n);
/* The settings or the site's phase have changed. */
void apart_reschedule(struct cluster *c);
/* A spared node's deadline has come. Returns why it is given up (static); NULL: the brake holds. */
const char *apart_time_is_over(struct cluster *c, struct node *n);

hv_node_id apart_listener(const struct cluster *c, const struct node *n);
/* Is the listener to propose HEARING_GIVE_UP? */
bool apart_is_to_be_given_up(const struct cluster *c, const struct node *n);

#endif
