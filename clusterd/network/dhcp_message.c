/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/network/dhcp_message.h"

#include "clusterd/network/lease_index.h"
#include "proto/message.h"

/* A VM whose name is just the label keeps it, unless that would take it from the administrators' VM. */
static bool yields_to_namesake(const struct cluster *c, const struct kept_cache *kept,
			       const struct network *net, const struct indexed_lease *l)
{
	const struct vm *namesake =
	    l->is_namesake ? NULL : cluster_vm_by_name(c, l->message.host_name);
	const struct xpath_values *bridges = namesake && (l->has_project || !namesake->project)
						 ? kept_cache_bridges(kept, namesake)
						 : NULL;

	return bridges && texts_have(bridges->at, bridges->count, net->bridge);
}

/*
 * "Web_1" and "web-1" have the same label. It goes to the VM of just that name, or else to the first;
 * an owner takes none from the administrators' VMs. Returns `count` if none of the rivals gets it.
 */
static size_t winner_of(const struct cluster *c, const struct kept_cache *kept,
			const struct network *net, struct indexed_lease *const *rivals,
			size_t count, bool admits_projects)
{
	for (size_t i = 0; i < count; i++)
		admits_projects &= rivals[i]->has_project || rivals[i]->is_namesake;
	for (size_t i = 0; i < count; i++)
		if (strcmp(rivals[i]->bridge, net->bridge) == 0 &&
		    (admits_projects || !rivals[i]->has_project) &&
		    !yields_to_namesake(c, kept, net, rivals[i]))
			return i;
	return count;
}

/* The leases stand behind the list of their pointers, and borrow their texts. */
static void add_leases(const struct cluster *c, const struct kept_cache *kept,
		       const struct network *net, Hv__DhcpNetwork *to)
{
	/* dnsmasq answers all guests of its network alike, so a project's names need a network without other projects. */
	const bool admits_projects = !lease_index_is_shared(kept->leases, net->bridge);
	struct indexed_lease *const *all = lease_index_of(kept->leases, net->name, &to->n_leases);
	Hv__DhcpLease *leases;

	to->leases = hv_xrealloc(NULL, to->n_leases + 1, sizeof(void *) + sizeof(*leases));
	leases = (Hv__DhcpLease *)(to->leases + to->n_leases);
	for (size_t first = 0, end = 1; first < to->n_leases; first = end++) {
		const char *label = all[first]->message.host_name;
		size_t winner;

		while (end < to->n_leases && strcmp(all[end]->message.host_name, label) == 0)
			end++;
		winner = first + winner_of(c, kept, net, all + first, end - first, admits_projects);
		for (size_t i = first; i < end; i++) {
			leases[i] = all[i]->message;
			if (i != winner)
				leases[i].host_name = "";
			to->leases[i] = &leases[i];
		}
	}
}

void dhcp_network_freep(Hv__DhcpNetwork **m)
{
	if (*m)
		(*m)->n_leases = 0;
	message_freep(m);
}

void dhcp_message_freep(Hv__HvDhcp **m)
{
	while (*m && (*m)->n_networks)
		dhcp_network_freep(&(*m)->networks[--(*m)->n_networks]);
	message_freep(m);
}

Hv__DhcpNetwork *dhcp_network_of(const struct cluster *c, const struct kept_cache *kept,
				 const struct network *net)
{
	const struct subnets *s = &net->subnets;
	Hv__DhcpNetwork *m = MESSAGE_NEW(dhcp_network);

	m->name = hv_xstrdup(net->name);
	m->bridge = hv_xstrdup(net->bridge);
	m->mtu = net->mtu;
	m->domain = subnets_domain(s, net->name);
	m->forwards = s->forwards;
	texts_set(&m->dns, &m->n_dns, s->dns, s->n_dns);
	for (const struct subnet *one = s->of; one < s->of + s->n_of; one++) {
		Hv__DhcpSubnet *subnet = MESSAGE_NEW(dhcp_subnet);

		subnet->subnet = hv_xstrdup(one->subnet);
		subnet->gateway = hv_xstrdup(one->gateway ? one->gateway : "");
		subnet->server = hv_xstrdup(one->server ? one->server : "");
		MESSAGE_APPEND(m, subnets, subnet);
	}
	add_leases(c, kept, net, m);
	return m;
}

Hv__HvDhcp *dhcp_message(const struct cluster *c, const struct kept_cache *kept, const char *node)
{
	Hv__HvDhcp *m = MESSAGE_NEW(hv_dhcp);

	for (size_t i = 0; i < cluster_network_count(c); i++) {
		const struct network *net = cluster_network_at(c, i);

		if (net->subnets.dhcp &&
		    (!net->n_hosts || texts_have(net->hosts, net->n_hosts, node)))
			MESSAGE_APPEND(m, networks, dhcp_network_of(c, kept, net));
	}
	return m;
}
