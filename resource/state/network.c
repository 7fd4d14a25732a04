/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/network.h"

#include "proto/message.h"
#include "proto/network_name.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"
#include "proto/wording.h"

/* clang-format off */
#define OF struct host_uplink
static const struct field host_uplink_fields[] = {
	NAME(1, node),
	NAME(2, uplink),
};
TABLE(host_uplink, "a host's uplink is damaged");
#undef OF

#define OF struct network
static const struct field network_fields[] = {
	NAME(1, name),
	NAME(2, bridge),
	UPTO(3, vlan, VLAN_ID_MAX),
	NAME(4, uplink),
	OWNED(5, host_uplinks, host_uplink, HV_MAX_NODES),
	TEXTS(6, hosts, HV_MAX_NODES),
	UPTO(4200, vni, TUNNEL_PROBE_VNI - 1),
	UPTO(4201, mtu, PRIVATE_MTU_MAX),
	TEXT(4202, project),
	RECORD(4600, subnets, subnets),
	TEXT(4601, last_given),
	TEXT(4602, last_given_6),
};
TABLE(network, "a network is damaged");
#undef OF
/* clang-format on */

size_t cluster_network_count(const struct cluster *c)
{
	return c->n_networks;
}

const struct network *cluster_network_at(const struct cluster *c, size_t i)
{
	return &c->networks[i];
}

const struct network *cluster_network(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->n_networks; i++)
		if (strcmp(c->networks[i].name, name) == 0)
			return &c->networks[i];
	return NULL;
}

const struct network *cluster_network_on(const struct cluster *c, const char *bridge)
{
	for (size_t i = 0; i < c->n_networks; i++)
		if (strcmp(c->networks[i].bridge, bridge) == 0)
			return &c->networks[i];
	return NULL;
}

uint64_t cluster_networks_hash(const struct cluster *c)
{
	uint64_t hash = 0;

	for (size_t i = 0; i < c->n_networks; i++) {
		struct network net = c->networks[i];

		net.last_given = net.last_given_6 = NULL;
		hash = record_hash(hash, &record_network, &net);
	}
	return hash;
}

const char *network_resolve(const struct cluster *c, const char *word)
{
	const struct network *net = cluster_network(c, word);

	return net ? net->bridge : word;
}

bool network_belongs_to(const struct network *net, const struct project *p)
{
	return net->project && strcmp(net->project, p->name) == 0;
}

size_t project_network_count(const struct cluster *c, const struct project *p)
{
	size_t count = 0;

	for (size_t i = 0; i < c->n_networks; i++)
		count += network_belongs_to(&c->networks[i], p);
	return count;
}

bool project_may_use(const struct project *p, const struct network *net)
{
	return p && net &&
	       (network_belongs_to(net, p) ||
		project_list_has(p->networks, p->n_networks, net->name));
}

/* ---- the command */

#define INTERFACE_RULE "letters, digits, '.', '_' and '-', at most 15"

static bool interface_valid(const char *name)
{
	return hv_name_valid(name) && strlen(name) <= INTERFACE_NAME_MAX;
}

static const char *uplinks_fault(const Hv__NetworkAdd *add)
{
	if (!*add->uplink && !add->n_host_uplinks)
		return "a VLAN needs " OPT(
		    "--uplink") ": the adapter or bond that carries it, such as eno1";
	if (*add->uplink && !interface_valid(add->uplink))
		return ABOUT("--uplink") "an uplink is the name of an interface: " INTERFACE_RULE;
	for (size_t i = 0; i < add->n_host_uplinks; i++) {
		const Hv__HostUplink *own = add->host_uplinks[i];

		if (!hv_name_valid(own->node) || !interface_valid(own->uplink))
			return ABOUT("--uplink") "a host's uplink is given as HOST=INTERFACE, such "
						 "as host3=enp5s0";
		if (!network_is_for(add, own->node))
			return OPT("--uplink") " names a host that " OPT("--hosts") " leaves out";
		for (size_t k = 0; k < i; k++)
			if (strcmp(own->node, add->host_uplinks[k]->node) == 0)
				return ABOUT("--uplink") "a host has two uplinks: join them in a "
							 "bond, and give that";
	}
	return NULL;
}

static const char *private_fault(const Hv__NetworkAdd *add)
{
	if (add->vlan || *add->uplink || add->n_host_uplinks || add->n_hosts)
		return "a private network is on all hosts, and takes no " OPT("--vlan") ", " OPT(
		    "--uplink") " or " OPT("--hosts");
	if (*add->bridge && !network_bridge_is_private(add->bridge))
		return "with " OPT("--private") ", " OPT(
		    "--bridge") " is that of a former private network: " PRIVATE_BRIDGE_PREFIX
				" and 12 hex digits";
	if (add->mtu && (add->mtu < PRIVATE_MTU_MIN || add->mtu > PRIVATE_MTU_MAX))
		return ABOUT("--mtu") "a private network's MTU is from 1280 to 9000";
	return NULL;
}

const char *network_add_fault(const Hv__NetworkAdd *add)
{
	if (!hv_name_valid(add->name))
		return ABOUT(
		    "NAME") "a network's name has letters, digits, '.', '_' and '-', at most 63";
	if (strcmp(add->name, "none") == 0)
		return ABOUT("NAME") "a network cannot be called none, because '--net none' means "
				     "no network";
	if (add->only_subnets)
		return add->subnets ? NULL : "no option says what to change";
	if (add->is_private)
		return private_fault(add);
	if (*add->project || add->mtu)
		return OPT("--project") " and " OPT("--mtu") " are only for a network with " OPT(
		    "--private");
	if (add->n_hosts > HV_MAX_NODES || add->n_host_uplinks > HV_MAX_NODES)
		return "more hosts are named than a cluster can have";
	for (size_t i = 0; i < add->n_hosts; i++)
		if (!hv_name_valid(add->hosts[i]) || texts_have(add->hosts, i, add->hosts[i]))
			return OPT(
			    "--hosts") " takes names of hosts, each once, with commas between them";
	if (*add->bridge ? add->vlan || *add->uplink || add->n_host_uplinks : !add->vlan)
		return "a network is either " OPT("--bridge") " BRIDGE, or " OPT(
		    "--vlan") " ID with " OPT("--uplink") " INTERFACE, or " OPT("--private");
	if (*add->bridge)
		return interface_valid(add->bridge)
			   ? NULL
			   : ABOUT("--bridge") "a bridge's name has " INTERFACE_RULE;
	return add->vlan > VLAN_ID_MAX ? ABOUT("--vlan") "a VLAN's id is from 1 to 4094"
				       : uplinks_fault(add);
}

Hv__NetworkAdd *network_command(const struct network *net)
{
	Hv__NetworkAdd *add = MESSAGE_NEW(network_add);

	add->name = hv_xstrdup(net->name);
	add->bridge = hv_xstrdup(net->vlan ? "" : net->bridge);
	add->vlan = net->vlan;
	add->is_private = net->vni != 0;
	add->project = hv_xstrdup(net->project ? net->project : "");
	add->mtu = net->mtu;
	add->uplink = hv_xstrdup(net->uplink);
	for (size_t i = 0; i < net->n_host_uplinks; i++) {
		Hv__HostUplink *own = MESSAGE_NEW(host_uplink);

		own->node = hv_xstrdup(net->host_uplinks[i].node);
		own->uplink = hv_xstrdup(net->host_uplinks[i].uplink);
		MESSAGE_APPEND(add, host_uplinks, own);
	}
	texts_set(&add->hosts, &add->n_hosts, net->hosts, net->n_hosts);
	add->subnets = net->subnets.n_of ? subnets_message(&net->subnets, "none") : NULL;
	return add;
}

/* ---- changes */

void network_delete(struct cluster *c, const struct network *net)
{
	record_list_remove(c->networks, &c->n_networks, &record_network, (struct network *)net);
}

static bool vni_is_taken(const struct cluster *c, uint32_t vni)
{
	for (size_t i = 0; i < c->n_networks; i++)
		if (c->networks[i].vni == vni)
			return true;
	return false;
}

/*
 * The id follows the log's index, so it returns only after 16 million entries, and a host that has missed
 * a removal mixes no two networks. The time's hash tells the bridge from those of other clusters.
 */
static void make_private(const struct cluster *c, struct network *net, const Hv__NetworkAdd *add)
{
	uint32_t salt = (uint32_t)((c->now_us * UINT64_C(0x9e3779b97f4a7c15)) >> 40);
	_cleanup_free_ char *bridge = NULL;
	uint64_t index = c->index;
	uint32_t vni;

	do {
		vni = (uint32_t)(index++ % (TUNNEL_PROBE_VNI - 1)) + 1;
		free(bridge);
		bridge = hv_xasprintf(PRIVATE_BRIDGE_PREFIX "%06x%06x", salt, vni);
	} while (vni_is_taken(c, vni) || cluster_network_on(c, bridge));
	net->vni = vni;
	net->mtu = add->mtu ? add->mtu : PRIVATE_MTU_SAFE;
	text_set_optional(&net->project, add->project);
	if (!*add->bridge)
		text_set(&net->bridge, bridge);
}

void network_put(struct cluster *c, const Hv__NetworkAdd *add)
{
	struct network *old = (struct network *)cluster_network(c, add->name), *net;
	struct network kept = {0};
	size_t at = 0;

	if (old && old->vni) {
		old->mtu = add->mtu ? add->mtu : old->mtu;
		return;
	}
	if (old) {
		kept.subnets = old->subnets;
		kept.last_given = steal_ptr(old->last_given);
		kept.last_given_6 = steal_ptr(old->last_given_6);
		old->subnets = (struct subnets){0};
		network_delete(c, old);
	}
	while (at < c->n_networks && strcmp(c->networks[at].name, add->name) < 0)
		at++;
	net = record_list_insert(&c->networks, &c->n_networks, sizeof(*net), at);
	*net = kept;
	net->name = hv_xstrdup(add->name);
	net->bridge = network_bridge_of(add);
	net->vlan = add->vlan;
	net->uplink = hv_xstrdup(add->uplink);
	for (size_t i = 0; i < add->n_host_uplinks; i++) {
		struct host_uplink *own =
		    record_list_insert(&net->host_uplinks, &net->n_host_uplinks, sizeof(*own), i);

		own->node = hv_xstrdup(add->host_uplinks[i]->node);
		own->uplink = hv_xstrdup(add->host_uplinks[i]->uplink);
	}
	texts_set(&net->hosts, &net->n_hosts, add->hosts, add->n_hosts);
	if (add->is_private)
		make_private(c, net, add);
}

void networks_replace_host(struct cluster *c, const char *from, const char *to)
{
	for (size_t i = 0; i < c->n_networks; i++) {
		struct network *net = &c->networks[i];
		bool has_uplink = false;

		for (size_t k = 0; k < net->n_hosts && !texts_have(net->hosts, net->n_hosts, to);
		     k++)
			if (strcmp(net->hosts[k], from) == 0)
				text_set(&net->hosts[k], to);
		for (size_t k = 0; k < net->n_host_uplinks; k++)
			has_uplink |= strcmp(net->host_uplinks[k].node, to) == 0;
		for (size_t k = 0; k < net->n_host_uplinks && !has_uplink; k++)
			if (strcmp(net->host_uplinks[k].node, from) == 0)
				text_set(&net->host_uplinks[k].node, to);
	}
}

void networks_done(struct cluster *c)
{
	for (size_t i = 0; i < c->n_networks; i++)
		record_clear(&record_network, &c->networks[i]);
	free(c->networks);
}
