/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/network/nic_facts.h"

bool vm_facts_read(const struct cluster *c, const struct kept_cache *kept, const struct vm *vm,
		   struct vm_facts *ret)
{
	static const struct vm_nics none;

	return vm_facts_read_with(c, kept ? kept_cache_nics(kept, vm) : &none, vm, ret);
}

bool vm_facts_read_with(const struct cluster *c, const struct vm_nics *nics, const struct vm *vm,
			struct vm_facts *ret)
{
	ret->c = c;
	ret->nics = nics;
	ret->has_several_networks = false;
	for (size_t i = 1; i < ret->nics->count; i++)
		ret->has_several_networks |=
		    strcmp(ret->nics->at[i].bridge, ret->nics->at->bridge) != 0;
	nic_addresses_read(vm->nic_addresses, &ret->addresses);
	return nic_guards_read(&vm->firewall, &ret->guards);
}

void vm_facts_done(struct vm_facts *facts)
{
	nic_guards_done(&facts->guards);
}

/*
 * An unguarded NIC counts as a router only if its addresses are known. Otherwise no rule could name an ordinary
 * server that is on two networks.
 */
struct nic_facts nic_facts_of(const struct vm_facts *facts, const char *mac, const char *bridge)
{
	struct nic_facts n = {.net = cluster_network_on(facts->c, bridge),
			      .listed = nic_guards_get(&facts->guards, mac)};
	const struct nic_address *entry = nic_addresses_find(&facts->addresses, mac, n.net);

	for (size_t i = 0; entry && i < ARRAY_SIZE(entry->ip); i++) {
		if (!entry->ip[i].family)
			continue;
		name_list_add(&n.given, ip_text(&entry->ip[i]).text);
		name_list_add(&n.addresses, ip_text(&entry->ip[i]).text);
	}
	for (size_t i = 0; *n.listed->mac && i < n.listed->addresses.count; i++)
		name_list_add(&n.addresses, n.listed->addresses.at[i]);
	n.is_gateway = entry && nic_address_is_gateway(entry, n.net);
	n.serves = (entry ? entry->serves : 0) | (n.is_gateway ? GUARD_ROUTER : 0);
	n.guards = n.listed->guards & ~n.serves;
	n.may_route = (n.serves & GUARD_ROUTER) ||
		      (!(n.guards & GUARD_ROUTER) &&
		       (n.guards || (facts->has_several_networks && n.addresses.count)));
	return n;
}

void nic_facts_done(struct nic_facts *n)
{
	name_list_done(&n->given);
	name_list_done(&n->addresses);
}
