/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/firewall/peers.h"

#include "proto/firewall_judge.h"
#include "proto/message.h"
#include "resource/state/firewall.h"
#include "resource/state/level.h"

static int by_name(const void *a, const void *b)
{
	return strcmp(((const Hv__FilterPeer *)a)->name, ((const Hv__FilterPeer *)b)->name);
}

void peers_begin(struct set *peers)
{
	set_init(peers, by_name);
}

static Hv__FilterPeer *peer_named(struct set *peers, char *name)
{
	Hv__FilterPeer *peer = set_find(peers, &(Hv__FilterPeer){.name = name});

	if (!peer) {
		peer = MESSAGE_NEW(filter_peer);
		peer->name = hv_xstrdup(name);
		set_add(peers, peer);
	}
	return peer;
}

static Hv__FilterPeer *peer_of_bridge(struct set *peers, const char *bridge)
{
	_cleanup_free_ char *name = hv_xasprintf(FIREWALL_BRIDGE_PEER "%s", bridge);

	return peer_named(peers, name);
}

#define APPEND_ALL(peer, member, list)                                                             \
	for (size_t _i = 0; _i < (list)->count; _i++)                                              \
	MESSAGE_APPEND(peer, member, hv_xstrdup((list)->at[_i]))

/* Below level 20 a MAC address and an address count everywhere. */
static void add_anywhere(Hv__FilterPeer *peer, const struct vm_nic *nic, const struct nic_facts *n,
			 bool is_denied)
{
	if (*nic->mac)
		MESSAGE_APPEND(peer, macs, hv_xstrdup(nic->mac));
	APPEND_ALL(peer, addresses, is_denied ? &n->listed->addresses : &n->addresses);
}

/*
 * An owner chooses the subnet of his own network, and so any address. Beyond that network it counts only for his
 * own groups (F5).
 */
static bool counts_behind_router(const Hv__FilterPeer *peer, const struct nic_facts *n,
				 const char *address)
{
	return !name_list_has(&n->given, address) || !n->net->project || strchr(peer->name, '/');
}

/*
 * The addresses that a NIC without an entry may use are other NICs'. They stand for it only where a
 * rule denies, or an owner would escape that rule by replacing the NIC (F5).
 */
static void add_in_place(Hv__FilterPeer *peer, const struct vm_nic *nic, const struct nic_facts *n,
			 bool is_denied)
{
	if (*nic->mac && !n->may_route)
		MESSAGE_APPEND(peer, macs, hv_xstrdup(nic->mac));
	else if (*nic->mac && is_denied)
		MESSAGE_APPEND(peer, banned_macs, hv_xstrdup(nic->mac));
	if (is_denied)
		APPEND_ALL(peer, banned_addresses, &n->listed->addresses);
	for (size_t i = 0; i < n->addresses.count; i++) {
		const char *address = n->addresses.at[i];

		MESSAGE_APPEND(peer, placed, hv_xasprintf("%s %s", nic->bridge, address));
		if (!counts_behind_router(peer, n, address))
			continue;
		MESSAGE_APPEND(peer, routed, hv_xstrdup(address));
		/* Or an owner would lift the ban by a subnet that has this address. */
		if (is_denied && !name_list_has(&n->listed->addresses, address))
			MESSAGE_APPEND(peer, banned_addresses, hv_xstrdup(address));
	}
}

static void add_to_keys(struct set *peers, const struct cluster *c, const struct name_list *keys,
			const struct vm_nic *nic, const struct nic_facts *n)
{
	for (size_t i = 0; i < keys->count; i++)
		if (firewall_user_of(c, keys->at[i], FIREWALL_ALLOWS | FIREWALL_DENIES))
			(gate_open(c, GATE_PEER_PLACES) ? add_in_place : add_anywhere)(
			    peer_named(peers, keys->at[i]), nic, n,
			    firewall_user_of(c, keys->at[i], FIREWALL_DENIES));
}

/*
 * A NIC that cannot be a router passes for no VM of another network, whatever address it sends from. Nothing leads off
 * a private network but a VM with a second one, and an owner's VM routes only where its guard is lifted.
 */
static bool carries_only_its_own(const struct vm *vm, const struct vm_facts *facts,
				 const struct nic_facts *n)
{
	const bool is_guarded = n->guards & GUARD_ROUTER;

	if (facts->has_several_networks)
		return is_guarded && vm->project;
	return !n->may_route && (is_guarded || (n->net && n->net->vni));
}

void peers_add_vm(struct set *peers, const struct vm *vm, const struct vm_facts *facts,
		  const struct name_list *groups)
{
	const bool has_rules = cluster_firewall(facts->c)->uses.count;
	_cleanup_name_list_ struct name_list keys =
	    has_rules && facts->nics->count ? firewall_keys_of(vm, groups) : (struct name_list){0};

	for (const struct vm_nic *nic = facts->nics->at; nic < facts->nics->at + facts->nics->count;
	     nic++) {
		_cleanup_nic_facts_ struct nic_facts n = nic_facts_of(facts, nic->mac, nic->bridge);
		_cleanup_name_list_ struct name_list own =
		    has_rules && n.net ? firewall_keys_of_nic(vm, n.net->name)
				       : (struct name_list){0};
		const bool is_plain = *nic->mac && has_rules && carries_only_its_own(vm, facts, &n);
		Hv__FilterPeer *bridge =
		    n.addresses.count || is_plain ? peer_of_bridge(peers, nic->bridge) : NULL;

		APPEND_ALL(bridge, addresses, &n.addresses);
		if (is_plain)
			MESSAGE_APPEND(bridge, macs, hv_xstrdup(nic->mac));
		add_to_keys(peers, facts->c, &keys, nic, &n);
		add_to_keys(peers, facts->c, &own, nic, &n);
	}
}

static void add_subnet(Hv__FilterPeer *bridge, const struct subnet *s)
{
	MESSAGE_APPEND(bridge, subnets, hv_xstrdup(s->subnet));
	if (s->gateway)
		MESSAGE_APPEND(bridge, addresses, hv_xstrdup(s->gateway));
	if (s->server)
		MESSAGE_APPEND(bridge, addresses, hv_xstrdup(s->server));
}

void peers_finish(struct set *peers, const struct cluster *c, Hv__FilterPolicy *policy)
{
	for (size_t i = 0; c && i < cluster_network_count(c); i++) {
		const struct network *net = cluster_network_at(c, i);

		for (size_t k = 0; k < net->subnets.n_of; k++)
			add_subnet(peer_of_bridge(peers, net->bridge), &net->subnets.of[k]);
	}
	for (size_t i = 0; i < peers->count; i++) {
		Hv__FilterPeer *peer = peers->items[i];
		size_t entries = 0;

		for (unsigned k = 0; k < PEER_LISTS; k++)
			entries += *firewall_peer_list(peer, k).count;
		firewall_peer_sort(peer);
		if (entries)
			MESSAGE_APPEND(policy, peers, peer);
		else
			message_freep(&peer);
	}
	set_done(peers);
}
