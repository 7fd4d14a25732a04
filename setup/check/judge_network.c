/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Findings about the way from each host to each: names, ports, TLS, MTU and loss. */
#include "setup/check/judge_priv.h"

#include "proto/firewall_rule.h"

#include <string.h>

struct pair {
	const struct survey *survey;
	Hv__CheckReport *report;
	size_t from_index;
	const char *from, *to;
	const Hv__PeerFacts *facts;
};

/* The target gets a single finding, however many hosts see the same fault. */
#define PAIR_ADD(p, code, ...) seen(p, report_add((p)->report, code, (p)->to, __VA_ARGS__))

static Hv__CheckFinding *seen(const struct pair *p, Hv__CheckFinding *f)
{
	finding_seen_from(f, p->from);
	return f;
}

/* A name that leads nowhere matters only where migrations use it: clusterd reports that. */
static void judge_name(const struct pair *p)
{
	const Hv__HostFacts *target = p->survey->own[p->facts->node];
	const Hv__SystemFacts *system = target ? target->system : NULL;
	const Hv__NameFacts *name = p->facts->name;

	if (!name || !name->n_addresses || !system || !system->n_addresses)
		return;
	for (size_t i = 0; i < name->n_addresses; i++)
		for (size_t k = 0; k < system->n_addresses; k++)
			if (strcmp(name->addresses[i], system->addresses[k]) == 0)
				return;
	finding_fix(PAIR_ADD(p, CHECK_NAME_WRONG,
			     "the name resolves to %s, which is no address of %s",
			     name->addresses[0], p->to),
		    "correct DNS, or write '%s %s' into /etc/hosts; getent hosts %s",
		    system->addresses[0], p->to, p->to);
}

static void judge_port(const struct pair *p, const Hv__PortFacts *f, enum check_code code,
		       const char *fix)
{
	if (f && *f->error)
		finding_fix(PAIR_ADD(p, code, "no connection to TCP port %u of %s: %s", f->port,
				     f->address, f->error),
			    "on %s: %s", p->to, fix);
}

static void judge_migration_ports(const struct pair *p)
{
	const Hv__PortFacts *f = p->facts->own_network, *join = p->facts->join;

	if (f && *f->error && !(join && *join->error))
		finding_fix(PAIR_ADD(p, CHECK_MIGRATION_NETWORK,
				     "no connection to TCP port %u of %s in the migration network, "
				     "so migrations and replication share corosync's link: %s",
				     f->port, f->address, f->error),
			    "check that network's switches, VLANs and firewalls; ping %s",
			    f->address);
	else
		judge_port(
		    p, p->facts->migration, CHECK_PORT_MIGRATION,
		    "allow QEMU's migration ports, by default 49152-49215, in the firewall (nft "
		    "list ruleset)");
}

/* A failure whose cause is in the report already is left out. */
static void judge_ports(const struct pair *p)
{
	const Hv__PortFacts *libvirt = p->facts->libvirt;
	const Hv__CheckReport *r = p->report;

	if (p->survey->own[p->facts->node] && !report_has(r, CHECK_HOST_UNREACHABLE, p->to))
		judge_port(p, p->facts->join, CHECK_PORT_JOIN,
			   "allow the port in the firewall (nft list ruleset)");
	if (!report_has(r, CHECK_LISTENER, p->to) && !report_has(r, CHECK_NAME_UNKNOWN, p->from))
		judge_port(
		    p, libvirt, CHECK_PORT_LIBVIRT,
		    "systemctl status libvirtd; allow the port in the firewall (nft list ruleset)");
	judge_migration_ports(p);
	if (libvirt && *libvirt->tls_error)
		finding_fix(PAIR_ADD(p, CHECK_HANDSHAKE, "no TLS session with libvirtd at %s: %s",
				     libvirt->address, libvirt->tls_error),
			    "on both hosts: hvcluster pki show; on %s: check tls_allowed_dn_list "
			    "in /etc/libvirt/libvirtd.conf; systemctl restart libvirtd",
			    p->to);
}

/* The MTU of the way back on the same network; 0: not known. */
static uint32_t reverse_mtu(const struct pair *p, size_t network)
{
	const Hv__HostFacts *target = p->survey->peers[p->facts->node];

	for (size_t i = 0; target && i < target->n_peers; i++)
		if (target->peers[i]->node == p->from_index && network < target->peers[i]->n_pings)
			return target->peers[i]->pings[network]->mtu;
	return 0;
}

static void judge_ping(const struct pair *p, size_t network)
{
	const Hv__PingFacts *f = p->facts->pings[network];
	uint32_t back = reverse_mtu(p, network);

	if (back && back < f->mtu)
		finding_fix(PAIR_ADD(p, CHECK_MTU_DIFFERS,
				     "the MTU at %s is %u, and %u at the other end", f->address,
				     back, f->mtu),
			    "on each host, with the same value: ip link set INTERFACE mtu VALUE");
	if (f->sent && !f->received)
		finding_fix(PAIR_ADD(p, CHECK_INCOMPLETE,
				     "%s answers no ping, so MTU and loss were not measured",
				     f->address),
			    "allow ICMP echo between the hosts; ping %s", f->address);
	else if (f->received + JUDGE_LOST_PINGS <= f->sent)
		finding_fix(PAIR_ADD(p, CHECK_LOSS, "%u of %u pings to %s were lost",
				     f->sent - f->received, f->sent, f->address),
			    "check cables, switch ports and ICMP rate limits; ip -s link; ping -f "
			    "-c 1000 %s",
			    f->address);
	else if (f->sent && !f->large_received && (!back || back >= f->mtu))
		finding_fix(PAIR_ADD(p, CHECK_MTU_PATH,
				     "packets of %u bytes to %s are lost, and small ones arrive",
				     f->mtu, f->address),
			    "raise the MTU of the switch ports, or lower it on each host: ip link "
			    "set INTERFACE mtu VALUE");
}

static void judge_tunnel(const struct pair *p)
{
	const Hv__HostFacts *from = p->survey->own[p->from_index],
			    *to = p->survey->peers[p->facts->node];
	const Hv__CheckPlan *plan = p->survey->plan;
	const char *address = plan->nodes[p->facts->node]->tunnel_address;
	uint32_t sender = 1U << p->from_index;

	if (!from || !from->tunnel || !to || !to->tunnel)
		return;
	if (*from->tunnel->error || *to->tunnel->error)
		finding_fix(PAIR_ADD(p, CHECK_INCOMPLETE,
				     "the private networks' way to %s was not tested: %s", address,
				     *to->tunnel->error ? to->tunnel->error : from->tunnel->error),
			    "hvcluster network list");
	else if (!(to->tunnel->small_seen & sender))
		finding_fix(
		    PAIR_ADD(p, CHECK_PORT_TUNNEL, "nothing arrives at UDP port %u of %s",
			     TUNNEL_PORT, address),
		    "on %s: allow the port for the other hosts in the firewall (nft list ruleset)",
		    p->to);
	else if (!(to->tunnel->large_seen & sender))
		finding_fix(
		    PAIR_ADD(p, CHECK_MTU_TUNNEL,
			     "guests' packets of %u bytes to %s are lost, and small ones arrive",
			     plan->tunnel_mtu, address),
		    "raise the MTU of the hosts' links and switch ports, or lower the guests': "
		    "hvcluster network set NETWORK --mtu N");
}

void judge_network(const struct survey *s, Hv__CheckReport *r)
{
	for (size_t i = 0; i < s->plan->n_nodes; i++)
		for (size_t k = 0; s->peers[i] && k < s->peers[i]->n_peers; k++) {
			struct pair p = {.survey = s,
					 .report = r,
					 .from_index = i,
					 .from = node_name(s, i),
					 .facts = s->peers[i]->peers[k]};

			if (p.facts->node >= s->plan->n_nodes)
				continue;
			p.to = node_name(s, p.facts->node);
			judge_name(&p);
			judge_ports(&p);
			judge_tunnel(&p);
			for (size_t network = 0; network < p.facts->n_pings; network++)
				judge_ping(&p, network);
		}
}
