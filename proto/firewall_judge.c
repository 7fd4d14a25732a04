/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tests/integration/firewall_kernel.c compares this with the rules that firewall-keeper loads. */
#include "proto/firewall_judge.h"

#include "base/sorted.h"
#include "base/text.h"
#include "proto/message.h"

#include <netinet/in.h>

/* One packet at one NIC. */
struct passage {
	const Hv__FilterPolicy *policy;
	const struct firewall_question *q;
	const struct firewall_end *own, *other;
	bool outgoing, is_answer;
	struct firewall_verdict *verdict;
};

/* Digits and colons have the bit of small letters already. */
static bool same_mac(const char *a, const char *b)
{
	for (; *a && *b && (*a | ' ') == (*b | ' '); a++)
		b++;
	return !*a && !*b;
}

Hv__FilterPort *firewall_port_of(const Hv__FilterVm *vm, const char *mac, const char *bridge)
{
	Hv__FilterPort *port = MESSAGE_NEW(filter_port);
	const Hv__FilterNic *nic = vm ? vm->other_nics : NULL;

	for (size_t i = 0; vm && i < vm->n_nics; i++)
		if (same_mac(vm->nics[i]->mac, mac))
			nic = vm->nics[i];
	port->nic = nic ? message_copy(&nic->base) : MESSAGE_NEW(filter_nic);
	message_set(&port->nic->mac, mac);
	message_set(&port->bridge, bridge);
	port->closed = vm && vm->closed;
	if (vm && vm->n_groups) {
		port->groups = hv_xmemdup(vm->groups, vm->n_groups * sizeof(*vm->groups));
		port->n_groups = vm->n_groups;
	}
	return port;
}

const Hv__FilterPeer *firewall_peer(const Hv__FilterPolicy *policy, const char *name)
{
	const size_t count = policy ? policy->n_peers : 0;
	const size_t at = LOWER_BOUND(i, count, strcmp(policy->peers[i]->name, name) < 0);

	return at < count && strcmp(policy->peers[at]->name, name) == 0 ? policy->peers[at] : NULL;
}

static bool any_has(char *const *subnets, size_t count, const struct ip_address *address,
		    bool with_prefixes)
{
	for (size_t i = 0; i < count; i++) {
		struct ip_address one;
		unsigned prefix;
		_cleanup_free_ char *fault = firewall_subnet_read(subnets[i], &one, &prefix);

		if (!fault && (with_prefixes || prefix == ip_bits(&one)) &&
		    ip_same_prefix(&one, address, prefix))
			return true;
	}
	return false;
}

static bool peer_has(const Hv__FilterPeer *peer, const char *mac, const struct ip_address *address)
{
	for (size_t i = 0; peer && mac && i < peer->n_macs; i++)
		if (same_mac(peer->macs[i], mac))
			return true;
	return peer && any_has(peer->addresses, peer->n_addresses, address, false);
}

static bool service_matches(const struct passage *p, const struct firewall_rule *r)
{
	const unsigned icmp = p->q->family == AF_INET ? IPPROTO_ICMP : IPPROTO_ICMPV6;
	const unsigned port = p->is_answer ? FIREWALL_CLIENT_PORT : p->q->port;
	bool has_port = !r->n_ports;

	if (r->protocol == PROTOCOL_ANY)
		return true;
	if (p->q->protocol == PROTOCOL_PING)
		return r->protocol == PROTOCOL_ICMP || r->protocol == icmp ||
		       (r->protocol == PROTOCOL_PING && !p->is_answer);
	for (size_t i = 0; i < r->n_ports; i++)
		has_port |= port >= r->ports[i].first && port <= r->ports[i].last;
	return r->protocol == p->q->protocol && has_port;
}

static bool peer_matches(const struct passage *p, const char *group, const struct firewall_rule *r)
{
	_cleanup_free_ char *name = firewall_peer_name(group, r);

	if (name)
		return peer_has(firewall_peer(p->policy, name), p->other->mac, &p->other->address);
	if (r->peer == PEER_ANY)
		return true;
	if (r->subnet.family != p->q->family)
		return false;
	p->verdict->depends_on_address |= r->prefix && !p->other->address.family;
	return !r->prefix || ip_same_prefix(&r->subnet, &p->other->address, r->prefix);
}

/* Returns whether the packet goes on. */
static bool note(const struct passage *p, struct firewall_step step)
{
	step.at_server = p->own == &p->q->server;
	step.of_answer = p->is_answer;
	hv_assert(p->verdict->n_steps < FIREWALL_STEPS_MAX);
	p->verdict->steps[p->verdict->n_steps++] = step;
	return step.cause == FIREWALL_ALLOWED;
}

/* By the denying or the allowing rules of the administrators' or the project's groups. */
static bool passes_rules(const struct passage *p, enum firewall_cause kind, bool of_project)
{
	const bool deny = kind == FIREWALL_DENIED;
	bool needs_rule = false;

	for (size_t i = 0; i < p->own->port->n_groups; i++) {
		const Hv__FilterGroup *g = p->policy->groups[p->own->port->groups[i]];

		if ((strchr(g->name, ':') != NULL) != of_project)
			continue;
		needs_rule |= !p->outgoing;
		for (size_t k = 0; k < (deny ? g->n_deny : g->n_allow); k++) {
			const char *text = deny ? g->deny[k] : g->allow[k];
			struct firewall_rule r;
			_cleanup_free_ char *fault = firewall_rule_read(text, &r);

			if (fault || r.outgoing != p->outgoing)
				continue;
			needs_rule = true;
			if (service_matches(p, &r) && peer_matches(p, g->name, &r))
				return note(p,
					    (struct firewall_step){kind, .of_project = of_project,
								   .group = g->name, .rule = text});
		}
	}
	return deny || !needs_rule ||
	       note(p, (struct firewall_step){FIREWALL_NO_RULE, .of_project = of_project});
}

static bool is_link_local(const struct ip_address *a)
{
	return ip_same_prefix(&(struct ip_address){AF_INET6, {0xfe, 0x80}}, a, 64);
}

static bool has_foreign_address(const struct passage *p)
{
	const Hv__FilterNic *nic = p->own->port->nic;
	const struct ip_address *own = &p->own->address;
	_cleanup_free_ char *taken = hv_xasprintf(FIREWALL_BRIDGE_PEER "%s", p->own->port->bridge);
	bool has_family = false;

	if (!(nic->guards & GUARD_ADDRESS) || any_has(nic->addresses, nic->n_addresses, own, true))
		return false;
	if (!nic->n_addresses || is_link_local(own))
		return peer_has(firewall_peer(p->policy, taken), NULL, own);
	for (size_t i = 0; i < nic->n_addresses; i++)
		has_family |= !strchr(nic->addresses[i], ':') == (p->q->family == AF_INET);
	return own->family || !has_family;
}

static bool passes(const struct passage *p)
{
	const unsigned protocol = p->q->protocol;

	if (!p->own->port)
		return true;
	if (p->own->port->closed)
		return note(p, (struct firewall_step){.cause = FIREWALL_CLOSED});
	if (p->outgoing && has_foreign_address(p))
		return note(p, (struct firewall_step){.cause = FIREWALL_FOREIGN_ADDRESS});
	if (!passes_rules(p, FIREWALL_DENIED, false) || !passes_rules(p, FIREWALL_DENIED, true))
		return false;
	if (protocol == IPPROTO_IGMP && p->q->family == AF_INET)
		return true;
	if (p->is_answer &&
	    (protocol == IPPROTO_TCP || protocol == IPPROTO_UDP || protocol == PROTOCOL_PING))
		return true;
	return passes_rules(p, FIREWALL_ALLOWED, false) && passes_rules(p, FIREWALL_ALLOWED, true);
}

struct firewall_verdict firewall_judge(const Hv__FilterPolicy *policy,
				       const struct firewall_question *q)
{
	struct firewall_verdict v = {.reaches = true};
	const struct passage way[] = {
	    {policy, q, &q->client, &q->server, .outgoing = true, .verdict = &v},
	    {policy, q, &q->server, &q->client, .verdict = &v},
	    {policy, q, &q->server, &q->client, .outgoing = true, .is_answer = true, .verdict = &v},
	    {policy, q, &q->client, &q->server, .is_answer = true, .verdict = &v},
	};

	for (size_t i = 0; v.reaches && i < ARRAY_SIZE(way); i++)
		v.reaches = passes(&way[i]);
	return v;
}
