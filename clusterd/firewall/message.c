/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/firewall/message.h"

#include "clusterd/firewall/peers.h"
#include "proto/firewall_judge.h"
#include "proto/message.h"
#include "resource/state/firewall.h"

bool firewall_needs_nics(const struct cluster *c)
{
	const struct set *uses = &cluster_firewall(c)->uses;

	for (size_t i = 0; i < uses->count; i++)
		if (((const struct firewall_use *)uses->items[i])->how != FIREWALL_SELECTS)
			return true;
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (vm->firewall.nics || vm->firewall.guard || vm->nic_addresses)
			return true;
	}
	return false;
}

/* ---- NICs */

static Hv__FilterNic *nic_of(const struct nic_guard *entry)
{
	Hv__FilterNic *nic = MESSAGE_NEW(filter_nic);

	nic->mac = hv_xstrdup(entry->mac);
	nic->guards = entry->guards;
	texts_set(&nic->addresses, &nic->n_addresses, entry->addresses.at, entry->addresses.count);
	return nic;
}

static void bar(Hv__FilterNic *nic, const char *address)
{
	struct ip_address barred, own;

	if (!address || !ip_read(address, &barred))
		return;
	for (size_t i = 0; i < nic->n_addresses; i++)
		if (ip_read(nic->addresses[i], &own) && ip_compare(&own, &barred) == 0)
			return;
	MESSAGE_APPEND(nic, barred, hv_xstrdup(address));
}

/* A subnet of one family takes nothing of the other from a guest. */
static void add_given(Hv__FilterNic *nic, const struct nic_facts *n)
{
	nic->free_ipv4 = nic->free_ipv6 = n->given.count && !nic->n_addresses;
	for (size_t i = 0; i < n->given.count; i++) {
		MESSAGE_APPEND(nic, addresses, hv_xstrdup(n->given.at[i]));
		*(strchr(n->given.at[i], ':') ? &nic->free_ipv6 : &nic->free_ipv4) = false;
	}
	if (n->serves & GUARD_ROUTER)
		nic->free_ipv4 = nic->free_ipv6 = true;
}

/* Adds what holds for a NIC only on this bridge, so that a change of its network takes nothing along (F5). */
static void add_placed_nic(Hv__FilterVm *f, const struct vm_facts *facts, const char *mac,
			   const char *bridge)
{
	_cleanup_nic_facts_ struct nic_facts n = nic_facts_of(facts, mac, bridge);
	const struct vm_nic *defined = vm_nics_find(facts->nics, mac);
	_cleanup_message_ Hv__FilterNic *nic = nic_of(n.listed);

	message_set(&nic->mac, mac);
	message_set(&nic->bridge, bridge);
	nic->guards = n.guards;
	add_given(nic, &n);
	for (size_t i = 0; n.net && i < n.net->subnets.n_of; i++) {
		bar(nic, n.net->subnets.of[i].gateway);
		bar(nic, n.net->subnets.of[i].server);
	}
	for (size_t i = 0; defined && i < defined->gateways.count; i++)
		bar(nic, defined->gateways.at[i]);
	if (nic->n_barred || n.given.count || n.serves)
		MESSAGE_APPEND(f, nics, steal_ptr(nic));
}

static void add_placed_nics(Hv__FilterVm *f, const struct vm_facts *facts)
{
	for (size_t i = 0; i < facts->addresses.count; i++) {
		const struct network *net =
		    cluster_network(facts->c, facts->addresses.at[i].network);

		if (net)
			add_placed_nic(f, facts, facts->addresses.at[i].mac, net->bridge);
	}
	for (const struct vm_nic *nic = facts->nics->at; nic < facts->nics->at + facts->nics->count;
	     nic++)
		if (*nic->mac && !nic_addresses_find(&facts->addresses, nic->mac,
						     cluster_network_on(facts->c, nic->bridge)))
			add_placed_nic(f, facts, nic->mac, nic->bridge);
}

/* ---- VMs */

static Hv__FilterVm *filter_of(const struct vm *vm, const struct name_list *groups,
			       const struct vm_facts *facts)
{
	const struct nic_guards *guards = &facts->guards;
	Hv__FilterVm *f = MESSAGE_NEW(filter_vm);

	f->uuid = hv_xstrdup(vm->uuid);
	f->name = hv_xstrdup(vm->name);
	f->groups = hv_xcalloc(groups->count + 1, sizeof(*f->groups));
	for (size_t i = 0; i < groups->count; i++)
		if (firewall_lacks(facts->c, vm, groups->at[i]))
			f->closed = true;
		else
			f->groups[f->n_groups++] =
			    (uint32_t)(cluster_firewall_group(facts->c, groups->at[i]) -
				       cluster_firewall(facts->c)->groups);
	for (size_t i = 0; i < guards->count; i++)
		MESSAGE_APPEND(f, nics, nic_of(&guards->at[i]));
	if (guards->other.guards) {
		f->other_nics = nic_of(&guards->other);
		add_placed_nics(f, facts);
	}
	return f;
}

static Hv__FilterVm *filter_and_peers(const struct cluster *c, const struct kept_cache *kept,
				      const struct vm *vm, struct set *peers)
{
	_cleanup_name_list_ struct name_list groups =
	    vm->firewall_hash ? firewall_groups_of(c, vm) : (struct name_list){0};
	_cleanup_vm_facts_ struct vm_facts facts;

	if (!vm_facts_read(c, kept, vm, &facts))
		name_list_add(&groups, FIREWALL_UNKNOWN);
	peers_add_vm(peers, vm, &facts, &groups);
	return groups.count || facts.guards.other.guards ? filter_of(vm, &groups, &facts) : NULL;
}

/* Adds it to the peers. NULL: it is not filtered. */
static Hv__FilterVm *add_vm(const struct cluster *c, const struct kept_cache *kept,
			    const struct vm *vm, struct set *peers)
{
	return kept || vm->firewall_hash ? filter_and_peers(c, kept, vm, peers) : NULL;
}

static int by_uuid(const void *a, const void *b)
{
	return strcmp((*(Hv__FilterVm *const *)a)->uuid, (*(Hv__FilterVm *const *)b)->uuid);
}

Hv__FilterGroup *firewall_group_message(const struct cluster *c, const struct firewall_group *g)
{
	Hv__FilterGroup *group = MESSAGE_NEW(filter_group);

	group->name = hv_xstrdup(g->name);
	texts_set(&group->allow, &group->n_allow, g->allow, g->n_allow);
	texts_set(&group->deny, &group->n_deny, g->deny, g->n_deny);
	texts_set(&group->block, &group->n_block, g->block, g->n_block);
	texts_set(&group->except, &group->n_except, g->except, g->n_except);
	group->incoming = g->incoming;
	group->outgoing = g->outgoing;
	for (size_t i = 0; i < g->n_networks && !firewall_is_for_network(c, g, NULL); i++)
		MESSAGE_APPEND(group, bridges, hv_xstrdup(network_resolve(c, g->networks[i])));
	return group;
}

Hv__HvFirewall *firewall_message(const struct cluster *c, const struct kept_cache *kept)
{
	const bool needs_nics = firewall_needs_nics(c);
	Hv__HvFirewall *m = MESSAGE_NEW(hv_firewall);
	struct set peers;

	peers_begin(&peers);
	m->policy = MESSAGE_NEW(filter_policy);
	for (size_t i = 0; i < cluster_firewall(c)->n_groups; i++)
		MESSAGE_APPEND(m->policy, groups,
			       firewall_group_message(c, &cluster_firewall(c)->groups[i]));
	m->vms = hv_xcalloc(cluster_vm_count(c) + 1, sizeof(*m->vms));
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		m->vms[m->n_vms] = add_vm(c, needs_nics ? kept : NULL, cluster_vm_at(c, i), &peers);
		m->n_vms += m->vms[m->n_vms] != NULL;
	}
	qsort(m->vms, m->n_vms, sizeof(*m->vms), by_uuid);
	peers_finish(&peers, c, m->policy);
	return m;
}

Hv__FilterShare *firewall_share(const struct cluster *c, const struct kept_cache *kept,
				const char *uuid)
{
	const struct vm *vm = *uuid ? cluster_vm(c, uuid) : NULL;
	Hv__FilterShare *share = MESSAGE_NEW(filter_share);
	Hv__FilterPolicy own = HV__FILTER_POLICY__INIT;
	struct set peers;

	share->uuid = hv_xstrdup(uuid);
	peers_begin(&peers);
	share->vm = vm ? add_vm(c, kept, vm, &peers) : NULL;
	peers_finish(&peers, *uuid ? NULL : c, &own);
	share->peers = own.peers;
	share->n_peers = own.n_peers;
	if (!share->vm)
		return share;
	for (size_t i = 0; i < share->vm->n_groups; i++)
		MESSAGE_APPEND(share, groups,
			       hv_xstrdup(cluster_firewall(c)->groups[share->vm->groups[i]].name));
	share->vm->n_groups = 0;
	return share;
}
