/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * network.h - the named networks of the cluster.
 *
 * PURE. A network is a name for a bridge: one that the hosts have, or one that they make for a VLAN
 * or a private network (hypervisor/network/networks.h). A VM's definition names only the bridge. Hosts
 * say for each VM whether they have its bridges (placement/fitness.h), and placement and protection go
 * by that.
 */
#ifndef HV_RESOURCE_STATE_NETWORK_H
#define HV_RESOURCE_STATE_NETWORK_H

#include "base/base.h"
#include "proto/network.pb-c.h"
#include "resource/state/subnets.h"

#define NETWORKS_MAX 256 /* each step hashes them all */
#define VLAN_ID_MAX 4094

struct host_uplink {
	char *node, *uplink;
};

struct network {
	char *name, *bridge;
	uint32_t vlan; /* 0: it is no VLAN */
	char *uplink;  /* of the hosts that have none of their own; may be "" */
	struct host_uplink *host_uplinks;
	size_t n_host_uplinks;
	char **hosts; /* names of the only hosts that have it; none: all */
	size_t n_hosts;
	uint32_t vni; /* its id in VXLAN; 0: it is not private */
	uint32_t mtu;
	char *project; /* whose own it is; NULL: the administrators' */
	struct subnets subnets;
	char *last_given, *last_given_6; /* the next address follows it, so none is reused soon */
};

struct cluster;
size_t cluster_network_count(const struct cluster *c);
const struct network *cluster_network_at(const struct cluster *c, size_t i); /* ascending name */
const struct network *cluster_network(const struct cluster *c, const char *name);
const struct network *cluster_network_on(const struct cluster *c, const char *bridge);
/* Of all but the addresses that were given last. */
uint64_t cluster_networks_hash(const struct cluster *c);
/* The bridge of the network with this name; else `word` itself. */
const char *network_resolve(const struct cluster *c, const char *word);
struct project;
bool network_belongs_to(const struct network *net, const struct project *p);
size_t project_network_count(const struct cluster *c, const struct project *p);
/* Is the network the project's own, or in its list? Either may be NULL. */
bool project_may_use(const struct project *p, const struct network *net);

/* The request's own fault; NULL: it has none. Static, and worded (proto/wording.h). */
const char *network_add_fault(const Hv__NetworkAdd *add);
/* The command that makes the network again. The caller frees. */
Hv__NetworkAdd *network_command(const struct network *net);

/* ---- for the brain */
/* Adds the network, or replaces the one of its name. Its subnets stay. */
void network_put(struct cluster *c, const Hv__NetworkAdd *add);
void network_delete(struct cluster *c, const struct network *net);
void networks_replace_host(struct cluster *c, const char *from, const char *to);
void networks_done(struct cluster *c);

#endif
