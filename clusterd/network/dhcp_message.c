/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/network/dhcp_message.h"

#include "proto/message.h"
#include "resource/state/nic_addresses.h"

/* dnsmasq answers all guests of its network alike, so a project's names need a network without other projects. */
static bool is_shared_by_projects(const struct cluster *c, const struct kept_cache *kept,
				  const struct network *net)
{
	const char *first = NULL;

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		const struct xpath_values *bridges =
		    vm->project ? kept_cache_bridges(kept, vm) : NULL;

		if (!bridges || !texts_have(bridges->at, bridges->count, net->bridge))
			continue;
		if (first && strcmp(first, vm->project) != 0)
			return true;
		first = vm->project;
	}
	return false;
}

static int by_text(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* An owner takes no name from the administrators' VMs. */
static struct name_list labels_of_administrators(const struct cluster *c, const struct network *net)
{
	struct name_list labels = {0};
	const struct given_address *given;

	for (size_t i = 0; (given = given_address_at(c, net->name, i)); i++) {
		_cleanup_free_ char *label =
		    given->vm->project ? NULL : host_label_of(given->vm->name);

		if (label && strcmp(label, given->vm->name) != 0)
			name_list_add(&labels, label);
	}
	return labels;
}

/* "Web_1" and "web-1" have the same label. It goes to the VM of just that name, or else to the first. */
static char *label_of(const struct cluster *c, const struct kept_cache *kept,
		      const struct network *net, const struct vm *vm, const struct set *taken)
{
	_cleanup_free_ char *label = host_label_of(vm->name);
	const struct vm *namesake = label ? cluster_vm_by_name(c, label) : NULL;
	const struct xpath_values *bridges =
	    namesake && namesake != vm && (vm->project || !namesake->project)
		? kept_cache_bridges(kept, namesake)
		: NULL;

	return !label || set_find(taken, label) ||
		       (bridges && texts_have(bridges->at, bridges->count, net->bridge))
		   ? NULL
		   : steal_ptr(label);
}

static Hv__DhcpLease *lease_of(const struct nic_address *entry)
{
	Hv__DhcpLease *lease = MESSAGE_NEW(dhcp_lease);

	lease->mac = hv_xstrdup(entry->mac);
	for (size_t i = 0; i < ARRAY_SIZE(entry->ip); i++)
		if (entry->ip[i].family)
			MESSAGE_APPEND(lease, addresses, hv_xstrdup(ip_text(&entry->ip[i]).text));
	return lease;
}

static void add_leases(const struct cluster *c, const struct kept_cache *kept,
		       const struct network *net, Hv__DhcpNetwork *to)
{
	const bool is_shared = is_shared_by_projects(c, kept, net);
	_cleanup_name_list_ struct name_list reserved = labels_of_administrators(c, net);
	struct nic_addresses all;
	struct set labels;

	set_init(&labels, by_text);
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (!vm->nic_addresses || !strstr(vm->nic_addresses, net->name))
			continue;
		nic_addresses_read(vm->nic_addresses, &all);
		for (const struct nic_address *e = all.at; e < all.at + all.count; e++) {
			const struct vm_nic *nic = vm_nics_find(kept_cache_nics(kept, vm), e->mac);
			const bool is_there = nic && strcmp(nic->bridge, net->bridge) == 0;
			Hv__DhcpLease *lease;
			char *label;

			/* Also without its NIC: one that a task adds asks before the definition has it. */
			if (strcmp(e->network, net->name) != 0 ||
			    !(e->ip[0].family || e->ip[1].family))
				continue;
			lease = lease_of(e);
			MESSAGE_APPEND(to, leases, lease);
			label = !is_there || (is_shared && vm->project)
				    ? NULL
				    : label_of(c, kept, net, vm, &labels);
			if (label && vm->project && name_list_has(&reserved, label))
				free(label);
			else if (label)
				set_add(&labels, lease->host_name = label);
		}
	}
	set_done(&labels);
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
