/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * network add, network remove. A network may name hosts that have not joined yet, as in a restored
 * configuration. Whether VMs use it is in their XML: clusterd/requests/network_use.h.
 */
#include "resource/controller/admin.h"

#include "proto/message.h"
#include "proto/network_name.h"
#include "resource/controller/network/network.h"
#include "resource/state/firewall.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/network.h"

#define ALL_NETWORKS "hvcluster network list"

static struct answer answer_no_network(const char *name)
{
	return answer_no(HV_NOT_FOUND, ALL_NETWORKS, "there is no network " SUBJECT,
			 hv_name_valid(name) ? name : "?");
}

static char *description(const struct network *net)
{
	if (net->vni)
		return hv_xasprintf("private on %s", net->bridge);
	return net->vlan ? hv_xasprintf("VLAN %u", net->vlan)
			 : hv_xasprintf("bridge %s", net->bridge);
}

static bool share_uplink_on(const Hv__NetworkAdd *a, const Hv__NetworkAdd *b, const char *node)
{
	return network_is_for(a, node) && network_is_for(b, node) && *network_uplink_on(a, node) &&
	       strcmp(network_uplink_on(a, node), network_uplink_on(b, node)) == 0;
}

static struct answer check_other(const struct cluster *c, const Hv__NetworkAdd *cmd,
				 const char *bridge, const struct network *other)
{
	_cleanup_message_ Hv__NetworkAdd *its = NULL;

	if (strcmp(other->bridge, bridge) == 0)
		return answer_no(HV_EXISTS, cmd->vlan ? "another name" : ALL_NETWORKS,
				 "bridge %s is network " SUBJECT " already", bridge, other->name);
	/* One word would mean two bridges in --net. */
	if (strcmp(other->bridge, cmd->name) == 0)
		return answer_no(HV_EXISTS, "another name", "%s is the bridge of network " SUBJECT,
				 cmd->name, other->name);
	if (strcmp(other->name, bridge) == 0)
		return answer_no(HV_EXISTS, ALL_NETWORKS, "%s is the name of another network",
				 bridge);
	if (!cmd->vlan || cmd->vlan != other->vlan)
		return answer_ok(0);
	its = network_command(other);
	for (size_t i = 0; i < c->n_nodes; i++)
		if (share_uplink_on(cmd, its, c->nodes[i]->name))
			return answer_no(HV_EXISTS, ALL_NETWORKS,
					 "VLAN %u on %s is network " SUBJECT " already", cmd->vlan,
					 network_uplink_on(cmd, c->nodes[i]->name), other->name);
	return answer_ok(0);
}

static bool is_same(const struct network *old, const Hv__NetworkAdd *cmd, const char *bridge)
{
	if (!cmd->is_private)
		return !old->vni && old->vlan == cmd->vlan && strcmp(old->bridge, bridge) == 0;
	return old->vni && strcmp(old->project ? old->project : "", cmd->project) == 0 &&
	       (!*bridge || strcmp(old->bridge, bridge) == 0);
}

static struct answer check_add(const struct cluster *c, const Hv__NetworkAdd *cmd)
{
	const struct network *old = cluster_network(c, cmd->name);
	_cleanup_free_ char *bridge = network_bridge_of(cmd);
	_cleanup_free_ char *is = old ? description(old) : NULL;
	struct answer a = answer_ok(0);

	if (cmd->only_subnets)
		return old ? a : answer_no_network(cmd->name);
	if (cmd->is_private && !gate_open(c, GATE_PRIVATE_NETWORKS))
		return answer_no(HV_BAD_INPUT, "hvcluster upgrade finish",
				 "the cluster's level has no private networks");
	if (*cmd->project && !cluster_project(c, cmd->project))
		return answer_no_project(cmd->project);
	/* Running VMs would be on another network at once. */
	if (old && !is_same(old, cmd, bridge))
		return answer_no(
		    HV_EXISTS,
		    "another name" OR_ELSE QUOTED_CMD("hvcluster network remove") " first",
		    "there is a network " SUBJECT " already: %s", old->name, is);
	if (!old && c->n_networks >= NETWORKS_MAX)
		return answer_no(HV_LIMIT, ALL_NETWORKS,
				 "the cluster has the maximum of %u networks", NETWORKS_MAX);
	for (size_t i = 0; i < c->n_networks && a.rc == HV_OK; i++)
		if (&c->networks[i] != old)
			a = check_other(c, cmd, bridge, &c->networks[i]);
	return a;
}

struct answer admin_network_add(struct cluster *c, const char *actor, const Hv__NetworkAdd *cmd)
{
	const char *fault = network_add_fault(cmd);
	struct answer a =
	    fault ? answer_no(HV_BAD_INPUT, "hvcluster help network add", AS_WORDED, fault)
		  : check_add(c, cmd);
	bool exists = cluster_network(c, cmd->name);
	_cleanup_subnets_ struct subnets subnets = {0};
	_cleanup_free_ char *is = NULL;

	if (a.rc == HV_OK && cmd->subnets)
		a = subnets_check(c, cmd, &subnets);
	if (a.rc != HV_OK)
		return a;
	if (!cmd->only_subnets)
		network_put(c, cmd);
	if (cmd->subnets)
		subnets_put(c, actor, cmd->name, &subnets);
	is = description(cluster_network(c, cmd->name));
	journal_why(c, SEV_NOTICE, "network", cmd->name, exists ? is : "new", is,
		    WHY(ADMIN, .subject = actor));
	return a;
}

struct answer admin_network_remove(struct cluster *c, const char *actor,
				   const Hv__NetworkRemove *cmd)
{
	const struct network *net = cluster_network(c, cmd->name);
	const struct firewall_group *user = firewall_naming_network(c, cmd->name);
	_cleanup_free_ char *was = NULL;

	if (!net)
		return answer_no_network(cmd->name);
	if (user)
		return answer_no(HV_REFUSED,
				 "change that first: " CMD("hvcluster help firewall set"),
				 "firewall group %s names network " SUBJECT, user->name, net->name);
	was = description(net);
	journal_why(c, SEV_NOTICE, "network", net->name, was, "removed",
		    WHY(ADMIN, .subject = actor));
	projects_forget_network(c, net->name);
	network_delete(c, net);
	subnets_put(c, actor, cmd->name, NULL);
	return answer_ok(0);
}
