/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The host query NETWORKS: what this host has of the networks, or would have of a planned one. */
#include "hypervisor/network/network_judge.h"
#include "hypervisor/network/networks.h"
#include "hypervisor/network/private_bridge.h"
#include "hypervisor/network/vlan_bridge.h"
#include "hypervisor/query/query.h"
#include "proto/network_name.h"

#define INTERFACES_MAX 256
#define NETFILTER_WARNING                                                                          \
	"br_netfilter sends the guests' packets through the host's firewall and connection "       \
	"tracking; set net.bridge.bridge-nf-call-iptables and -ip6tables to 0"

/* NULL: the interface is of no use for a network. */
static const char *kind_shown(const struct host_links *links, const struct host_link *l)
{
	const struct host_link *master = host_link_named(links, l->master);

	if (l->own || !l->ethernet || (master && strcmp(master->kind, "bridge") != 0))
		return NULL;
	if (strcmp(l->kind, "bridge") == 0 || strcmp(l->kind, "bond") == 0 || l->vlan)
		return l->kind;
	return !*l->kind || (!master && strcmp(l->kind, "veth") == 0) ? "adapter" : NULL;
}

static void add_interfaces(const struct host_links *links, Hv__HostNetworks *reply)
{
	for (size_t i = 0; i < links->count && reply->n_interfaces < INTERFACES_MAX; i++) {
		const char *kind = kind_shown(links, &links->at[i]);
		Hv__HostInterface *item;

		if (!kind || !hv_name_valid(links->at[i].name))
			continue;
		item = MESSAGE_NEW(host_interface);
		item->name = hv_xstrdup(links->at[i].name);
		item->kind = hv_xstrdup(kind);
		MESSAGE_APPEND(reply, interfaces, item);
	}
}

static char *lack_for(const struct host_links *links, const Hv__HvNetworks *wanted,
		      const Hv__NetworkAdd *net)
{
	char *lack;

	if (!net->is_private)
		return net->vlan && network_is_for(net, wanted->node) ? vlan_kernel_lack() : NULL;
	lack = underlay_fault(links, wanted->underlay);
	return lack ? lack : underlay_mtu_fault(links, wanted->underlay, net->mtu);
}

static Hv__NetworkSight *judge_planned(const struct host_links *links, const Hv__HvNetworks *wanted,
				       const Hv__NetworkAdd *net)
{
	Hv__NetworkSight *sight = network_judge_planned(links, net, wanted->node);
	_cleanup_free_ char *lack = *sight->problem ? NULL : lack_for(links, wanted, net);

	if (lack)
		message_set(&sight->problem, lack);
	return sight;
}

static void take_sights(const Hv__HvNetworks *wanted, Hv__HostNetworks *seen,
			Hv__HostNetworks *reply)
{
	bool netfilter = private_bridges_meet_netfilter();

	for (size_t i = 0; i < seen->n_sights; i++) {
		if (netfilter && wanted->networks[i]->is_private && !*seen->sights[i]->warning)
			message_set(&seen->sights[i]->warning, NETFILTER_WARNING);
		MESSAGE_APPEND(reply, sights, seen->sights[i]);
	}
	seen->n_sights = 0;
}

enum hv_rc query_networks(struct query *q, const Hv__NetworkQuery *request, Hv__HostNetworks *reply)
{
	_cleanup_message_ Hv__HvNetworks *wanted = NULL;
	_cleanup_message_ Hv__HostNetworks *seen = NULL;
	_cleanup_links_ struct host_links links = {0};
	_cleanup_free_ char *failure = NULL;

	if (request->planned && !hv_name_valid(request->planned->name))
		return query_fail(q, HV_BAD_INPUT, NULL, "that is no name for a network");
	wanted = networks_look(&seen);
	if (!wanted)
		return query_fail(q, HV_TRY_AGAIN, NULL, "it has not joined the cluster yet");
	failure = host_links_read(&links);
	if (failure)
		return query_fail(q, HV_FAILED, NULL, "%s", failure);
	add_interfaces(&links, reply);
	reply->private_mtu = underlay_room(&links, wanted->underlay);
	if (request->planned)
		MESSAGE_APPEND(reply, sights, judge_planned(&links, wanted, request->planned));
	else if (seen)
		take_sights(wanted, seen, reply);
	return HV_OK;
}
