/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firewall.h - keeps this host's rules in force (doc/internals/firewall.md).
 *
 *   clusterd ---- groups, guards ----+
 *   admit.h ----- coming taps -------+--> record.h --> a thread --> keeper_call.h
 *   survey.h ---- running taps ------+
 *
 * The thread loads all changes that have come meanwhile as one plan. It never asks libvirt, and it is
 * only started when there is something to load. Texts that are returned are the caller's to free.
 */
#ifndef HV_HYPERVISOR_FIREWALL_FIREWALL_H
#define HV_HYPERVISOR_FIREWALL_FIREWALL_H

#include "base/base.h"
#include "proto/filterkept.pb-c.h"
#include "proto/firewall_change.h"

/* ---- These do not block. */
/* Goes on from the record of the former hypervisord. */
void firewall_init(const char *run_dir);
void firewall_want(const Hv__HvFirewall *wanted);
/* Takes a part of a change. Returns whether any VM may have become filtered, beside those that `news` gets. */
bool firewall_take_change(const Hv__HvFirewallChange *part, struct firewall_news *news);
/* The rules that have come so far are current up to this index of the log. */
void firewall_is_of(uint64_t index);
/* Has the cluster a group or a filtered VM? */
bool firewall_is_on(void);
bool firewall_filters(const char *uuid);
/* Why the latest plan is not in force, or NULL. */
char *firewall_obstacle(void);
/* Adds these taps, or renews them. */
void firewall_put_taps(Hv__FilterTap *const *taps, size_t count);
/* All running guests' taps have been put. */
void firewall_surveyed(void);
/* Has the VM a tap that was expected, and so has had its rules from the start? */
bool firewall_has_admitted(const char *uuid);

/* ---- These block, and return NULL or why the rules are not in force. */
/* Waits for all changes so far, and for a policy with all peers. */
char *firewall_await(void);
/* Lets VXLAN pass only between these addresses; none: ends that. Quick if nothing changes. */
char *firewall_guard_tunnel(char *const *addresses, size_t count);
/* Likewise: keeps the frames of networks' DHCP servers among this host's taps. */
char *firewall_guard_servers(bool any);
/* Removes keeper, tables and record, on a host where no hypervisord runs. */
char *firewall_remove(const char *run_dir);

#endif
