/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firewall_policy.h - finds things in the firewall as hosts get it (filter.proto). Pure. */
#ifndef HV_PROTO_FIREWALL_POLICY_H
#define HV_PROTO_FIREWALL_POLICY_H

#include "proto/filter.pb-c.h"
#include "proto/firewall_rule.h"

#define FIREWALL_BRIDGE_PEER "bridge:"

/* NULL: the policy lacks it. */
const Hv__FilterPeer *firewall_peer(const Hv__FilterPolicy *policy, const char *name);
const Hv__FilterPeer *firewall_bridge_peer(const Hv__FilterPolicy *policy, const char *bridge);
/* The addresses in `placed` that are on this bridge. */
struct rule_texts firewall_peer_placed(const Hv__FilterPeer *peer, const char *bridge);
/* A peer's lists of texts, by their number. Each ascends in an HvFirewall. */
#define PEER_LISTS 7
struct peer_list {
	char ***at;
	size_t *count;
};
struct peer_list firewall_peer_list(Hv__FilterPeer *peer, unsigned number);
void firewall_peer_sort(Hv__FilterPeer *peer);

/* The port of one of the VM's NICs, without a tap. `vm` may be NULL. The caller frees. */
Hv__FilterPort *firewall_port_of(const Hv__FilterPolicy *policy, const Hv__FilterVm *vm,
				 const char *mac, const char *bridge);
/* May it use any address of this family that its bridge does not know? */
bool firewall_nic_is_free(const Hv__FilterNic *nic, bool is_6);
bool firewall_same_mac(const char *a, const char *b);

#endif
