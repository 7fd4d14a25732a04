/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The named networks and their VMs. The client asks the hosts whether they have them. */
#include "clusterd/views/view_items.h"

#include "base/sorted.h"
#include "clusterd/grants/sight.h"
#include "clusterd/network/dhcp_message.h"
#include "clusterd/network/free_address.h"
#include "clusterd/requests/kept_cache.h"
#include "clusterd/requests/underlay.h"
#include "proto/message.h"
#include "proto/network_name.h"
#include "resource/state/level.h"
#include "resource/state/network.h"

#define NETWORK_PAGE 32
#define ADDRESSES_SHOWN 1000
#define NETWORK_NAMES 20 /* VMs that are named with each */

static Hv__NetworkItem *list_item(const struct view *v, const struct network *net)
{
	const struct cluster *c = v->c;
	_cleanup_message_ Hv__NetworkAdd *add = network_command(net);
	Hv__NetworkItem *item = MESSAGE_NEW(network_item);

	item->name = view_str(net->name);
	item->kind = view_str(net->vni ? "private" : net->vlan ? "vlan" : "bridge");
	item->bridge = view_str(net->bridge);
	item->vlan = net->vlan;
	item->uplink = view_str(net->uplink);
	if (net->vni) {
		item->project = view_str(add->project);
		item->mtu = net->mtu;
		item->underlay = underlay_name(c, v->list);
		item->shares_corosync_link = underlay_is_only_link(c, v->list);
	}
	item->subnets = net->subnets.n_of ? subnets_message(&net->subnets, NULL) : NULL;
	item->given = (uint32_t)given_address_count(c, net->name);
	texts_set(&item->only_hosts, &item->n_only_hosts, net->hosts, net->n_hosts);
	for (size_t i = 0; i < add->n_host_uplinks; i++)
		MESSAGE_APPEND(item, host_uplinks, add->host_uplinks[i]);
	add->n_host_uplinks = 0;
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);
		Hv__NetworkHost *host;

		if (!n->configured)
			continue;
		host = MESSAGE_NEW(network_host);
		host->node = view_str(n->name);
		host->state = view_str(network_is_for(add, n->name) ? "unknown" : "excluded");
		MESSAGE_APPEND(item, hosts, host);
	}
	return item;
}

static int by_mac(const void *a, const void *b)
{
	return strcmp((*(Hv__DhcpLease *const *)a)->mac, (*(Hv__DhcpLease *const *)b)->mac);
}

/* The leases are in the order of their MAC addresses. */
static char *host_name_of(const Hv__DhcpNetwork *dhcp, const char *mac)
{
	const size_t at = LOWER_BOUND(i, dhcp->n_leases, strcmp(dhcp->leases[i]->mac, mac) < 0);

	return at < dhcp->n_leases && *dhcp->leases[at]->host_name
		   ? hv_xasprintf("%s.%s", dhcp->leases[at]->host_name, dhcp->domain)
		   : view_str("");
}

static void add_addresses(const struct view *v, const struct network *net, Hv__NetworkItem *item)
{
	_cleanup_(dhcp_network_freep) Hv__DhcpNetwork *dhcp =
	    net->subnets.dhcp ? dhcp_network_of(v->c, v->kept, net) : MESSAGE_NEW(dhcp_network);
	struct view_budget budget = {.left = VIEW_BYTES / 2};
	const struct given_address *g;
	struct subnet_facts f;

	if (dhcp->n_leases)
		qsort(dhcp->leases, dhcp->n_leases, sizeof(*dhcp->leases), by_mac);
	for (size_t i = 0;
	     item->n_addresses < ADDRESSES_SHOWN && (g = given_address_at(v->c, net->name, i));
	     i++) {
		Hv__NetworkAddress *a;

		if (!sight_has_vm(v, g->vm))
			continue;
		a = MESSAGE_NEW(network_address);
		a->address = view_str(ip_text(&g->ip).text);
		a->vm = view_str(g->vm->name);
		a->mac = view_str(g->mac);
		a->host_name = host_name_of(dhcp, g->mac);
		a->gateway = subnet_facts(&net->subnets, g->ip.family, &f) &&
			     ip_compare(&g->ip, &f.gateway) == 0;
		a->unused = !given_address_is_used(v->c, v->kept, g);
		if (!view_add(&budget, &item->addresses, &item->n_addresses, a))
			return;
	}
}

static void count_vm(const struct vm *vm, const struct xpath_values *bridges, Hv__NetworkItem *item)
{
	if (!texts_have(bridges->at, bridges->count, item->bridge))
		return;
	item->vms++;
	if (item->n_names < NETWORK_NAMES)
		MESSAGE_APPEND(item, names, view_str(vm->name));
}

enum hv_rc view_network_list(const struct view *v, const Hv__NetworkListRequest *req,
			     Hv__ControlResponse *r)
{
	struct view_budget budget = {.left = VIEW_BYTES};
	Hv__NetworkItem *page[NETWORK_PAGE];
	Hv__NetworkListResponse *list;
	size_t n = 0, next = 0;

	if (*req->network && !cluster_network(v->c, req->network))
		return view_fail(r, HV_NOT_FOUND, "hvcluster network list",
				 "there is no network " SUBJECT_CUT(64), req->network);
	if (cluster_network_count(v->c) && v->kept && !kept_cache_fill(v->kept, v->c))
		return view_fail(r, HV_TRY_AGAIN, SAME_COMMAND " again",
				 "clusterd is still reading the VMs' definitions");
	for (; next < cluster_network_count(v->c) && n < NETWORK_PAGE; next++) {
		const struct network *net = cluster_network_at(v->c, next);

		if (!sight_has_network(v, net->name))
			continue;
		if (*req->network ? strcmp(net->name, req->network) == 0
				  : strcmp(net->name, req->after) > 0)
			page[n++] = list_item(v, net);
	}
	for (size_t i = 0; n && v->kept && i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		const struct xpath_values *bridges = kept_cache_bridges(v->kept, vm);

		for (size_t k = 0; k < n && sight_has_vm(v, vm); k++)
			count_vm(vm, bridges, page[k]);
	}
	if (n && *req->network && v->kept)
		add_addresses(v, cluster_network(v->c, req->network), page[0]);
	r->body_case = HV__CONTROL_RESPONSE__BODY_NETWORK_LIST;
	r->network_list = list = MESSAGE_NEW(network_list_response);
	list->upgrading = !gate_open(v->c, GATE_NETWORKS);
	for (size_t k = 0; k < n; k++)
		if (list->more)
			message_freep(&page[k]);
		else
			list->more =
			    !view_add(&budget, &list->networks, &list->n_networks, page[k]);
	list->more |= next < cluster_network_count(v->c);
	return HV_OK;
}
