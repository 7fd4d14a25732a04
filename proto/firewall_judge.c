/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tests/integration/firewall_kernel.c compares this with the rules that firewall-keeper loads. */
#include "proto/firewall_judge.h"

#include "base/text.h"

#include <netinet/in.h>

enum { DHCP_SERVER = 67, DHCP_CLIENT = 68, DHCP6_CLIENT = 546, DHCP6_SERVER = 547 };

/* One packet at one NIC. */
struct passage {
	const Hv__FilterPolicy *policy;
	const struct firewall_question *q;
	const struct firewall_end *own, *other;
	bool outgoing, is_answer;
	struct firewall_verdict *verdict;
};

static unsigned client_port(const struct passage *p)
{
	return p->q->client_port ? p->q->client_port : FIREWALL_CLIENT_PORT;
}

static unsigned source_port(const struct passage *p)
{
	return p->is_answer ? p->q->port : client_port(p);
}

static unsigned target_port(const struct passage *p)
{
	return p->is_answer ? client_port(p) : p->q->port;
}

/* ---- one rule */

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

static bool macs_have(char *const *macs, size_t count, const char *mac)
{
	for (size_t i = 0; mac && i < count; i++)
		if (firewall_same_mac(macs[i], mac))
			return true;
	return false;
}

static bool may_be_routed(const Hv__FilterPeer *bridge, const struct firewall_end *end)
{
	return !bridge || !(macs_have(bridge->macs, bridge->n_macs, end->mac) ||
			    any_has(bridge->addresses, bridge->n_addresses, &end->address, false) ||
			    any_has(bridge->subnets, bridge->n_subnets, &end->address, true));
}

bool firewall_peer_has(const Hv__FilterPolicy *policy, const Hv__FilterPeer *peer,
		       const char *bridge, const struct firewall_end *end, bool bans)
{
	const struct rule_texts here = firewall_peer_placed(peer, bridge);

	for (size_t i = 0; i < here.count; i++)
		if (any_has(&(char *){here.at[i] + strlen(bridge) + 1}, 1, &end->address, false))
			return true;
	if (bans &&
	    (macs_have(peer->banned_macs, peer->n_banned_macs, end->mac) ||
	     any_has(peer->banned_addresses, peer->n_banned_addresses, &end->address, false)))
		return true;
	return macs_have(peer->macs, peer->n_macs, end->mac) ||
	       any_has(peer->addresses, peer->n_addresses, &end->address, false) ||
	       (here.count < peer->n_placed &&
		any_has(peer->routed, peer->n_routed, &end->address, false) &&
		may_be_routed(firewall_bridge_peer(policy, bridge), end));
}

static bool service_matches(const struct passage *p, const struct firewall_rule *r)
{
	const unsigned icmp = p->q->family == AF_INET ? IPPROTO_ICMP : IPPROTO_ICMPV6;

	if (p->q->protocol == PROTOCOL_PING)
		return r->protocol == PROTOCOL_ICMP || firewall_rule_has_protocol(r, icmp) ||
		       (r->protocol == PROTOCOL_PING && !p->is_answer);
	return firewall_rule_has_protocol(r, p->q->protocol) &&
	       firewall_rule_has_port(r, target_port(p));
}

static bool peer_matches(const struct passage *p, const char *group, const struct firewall_rule *r,
			 bool bans)
{
	_cleanup_free_ char *name = firewall_peer_name(group, r);
	const Hv__FilterPeer *peer = name ? firewall_peer(p->policy, name) : NULL;

	if (name)
		return peer &&
		       firewall_peer_has(p->policy, peer, p->own->port->bridge, p->other, bans);
	if (r->peer == PEER_ANY)
		return true;
	if (r->first.family != p->q->family)
		return false;
	if (ip_host_bits_are(&r->first, 0, false) && ip_host_bits_are(&r->last, 0, true))
		return true;
	p->verdict->depends_on_address |= !p->other->address.family;
	return ip_is_within(&p->other->address, &r->first, &r->last);
}

/* ---- groups */

/* The first rule of this kind that matches, or NULL. *ret_has_any: one of them is for this direction. */
static const char *match_in(const struct passage *p, const Hv__FilterGroup *g,
			    enum firewall_action action, bool *ret_has_any)
{
	const struct rule_texts rules = RULES_OF(g, action);

	for (size_t i = 0; i < rules.count; i++) {
		struct firewall_rule r;
		_cleanup_free_ char *fault = firewall_rule_read(rules.at[i], &r);

		if (fault || r.outgoing != p->outgoing)
			continue;
		if (ret_has_any)
			*ret_has_any = true;
		if (service_matches(p, &r) &&
		    peer_matches(p, g->name, &r, action == RULE_DENY || action == RULE_BLOCK))
			return rules.at[i];
	}
	return NULL;
}

/* Returns whether the packet goes on. An exception is left out if the steps would not fit. */
static bool note(const struct passage *p, enum firewall_cause cause, const Hv__FilterGroup *g,
		 const char *rule, bool of_project)
{
	struct firewall_verdict *v = p->verdict;

	if (cause == FIREWALL_EXCEPTED && v->n_steps >= FIREWALL_STEPS_MAX / 2)
		return true;
	hv_assert(v->n_steps < FIREWALL_STEPS_MAX);
	v->steps[v->n_steps++] = (struct firewall_step){
	    cause, p->own == &p->q->server, p->is_answer, of_project, g ? g->name : NULL, rule};
	return cause == FIREWALL_ALLOWED || cause == FIREWALL_EXCEPTED;
}

/* The administrators' groups come first. NULL: the n-th one is not of that side. */
static const Hv__FilterGroup *group_at(const struct passage *p, size_t n, bool of_project)
{
	const Hv__FilterGroup *g = p->policy->groups[p->own->port->groups[n]];

	return (strchr(g->name, ':') != NULL) == of_project ? g : NULL;
}

static bool passes_bans(const struct passage *p, enum firewall_action action, bool of_project)
{
	for (size_t i = 0; i < p->own->port->n_groups; i++) {
		const Hv__FilterGroup *g = group_at(p, i, of_project);
		const char *ban = g ? match_in(p, g, action, NULL) : NULL;
		const char *exception =
		    ban && action == RULE_BLOCK ? match_in(p, g, RULE_EXCEPT, NULL) : NULL;

		if (exception)
			note(p, FIREWALL_EXCEPTED, g, exception, of_project);
		else if (ban)
			return note(p, action == RULE_DENY ? FIREWALL_DENIED : FIREWALL_BLOCKED, g,
				    ban, of_project);
	}
	return true;
}

static bool is_allowed(const struct passage *p, bool of_project)
{
	const Hv__FilterGroup *allowing = NULL;
	const char *rule = NULL;
	bool needs_rule = false;

	for (size_t i = 0; i < p->own->port->n_groups; i++) {
		const Hv__FilterGroup *g = group_at(p, i, of_project);
		bool has_allow = false;
		const char *match = g ? match_in(p, g, RULE_ALLOW, &has_allow) : NULL;

		needs_rule |= g && firewall_default_closes(p->outgoing ? g->outgoing : g->incoming,
							   p->outgoing, has_allow);
		if (match && !rule) {
			allowing = g;
			rule = match;
		}
	}
	return !needs_rule ||
	       note(p, rule ? FIREWALL_ALLOWED : FIREWALL_NO_RULE, allowing, rule, of_project);
}

/* ---- guards */

static bool is_link_local(const struct ip_address *a)
{
	return ip_same_prefix(&(struct ip_address){AF_INET6, {0xfe, 0x80}}, a, 64);
}

static bool has_foreign_address(const struct passage *p)
{
	const Hv__FilterNic *nic = p->own->port->nic;
	const struct ip_address *own = &p->own->address;
	const Hv__FilterPeer *bridge = firewall_bridge_peer(p->policy, p->own->port->bridge);
	bool has_family = false;

	if (!(nic->guards & GUARD_ADDRESS) || any_has(nic->addresses, nic->n_addresses, own, false))
		return false;
	if (any_has(nic->barred, nic->n_barred, own, false))
		return true;
	if (any_has(nic->addresses, nic->n_addresses, own, true))
		return false;
	if (firewall_nic_is_free(nic, p->q->family == AF_INET6) || is_link_local(own))
		return bridge && any_has(bridge->addresses, bridge->n_addresses, own, false);
	for (size_t i = 0; i < nic->n_addresses; i++)
		has_family |= !strchr(nic->addresses[i], ':') == (p->q->family == AF_INET);
	return own->family || !has_family;
}

static bool is_of_dhcp_server(const struct passage *p)
{
	const bool is_4 = p->q->family == AF_INET;

	return p->q->protocol == IPPROTO_UDP &&
	       (source_port(p) == (is_4 ? DHCP_SERVER : DHCP6_SERVER) ||
		target_port(p) == (is_4 ? DHCP_CLIENT : DHCP6_CLIENT));
}

static bool is_of_dhcp_client(const struct passage *p)
{
	const unsigned own = p->outgoing ? source_port(p) : target_port(p),
		       other = p->outgoing ? target_port(p) : source_port(p);

	if (p->q->protocol != IPPROTO_UDP)
		return false;
	if (p->q->family == AF_INET)
		return own == DHCP_CLIENT && other == DHCP_SERVER;
	return own == DHCP6_CLIENT &&
	       (p->outgoing ? other == DHCP6_SERVER
			    : !p->q->multicast.family && is_link_local(&p->own->address));
}

/* ---- a packet's way */

static bool needs_no_rule(const struct passage *p)
{
	const unsigned protocol = p->q->protocol;

	return (protocol == IPPROTO_IGMP && p->q->family == AF_INET) || is_of_dhcp_client(p) ||
	       (p->is_answer &&
		(protocol == IPPROTO_TCP || protocol == IPPROTO_UDP || protocol == PROTOCOL_PING));
}

static bool passes(const struct passage *p)
{
	if (!p->own->port)
		return true;
	if (p->own->port->closed)
		return note(p, FIREWALL_CLOSED, NULL, NULL, false);
	if (p->outgoing && has_foreign_address(p))
		return note(p, FIREWALL_FOREIGN_ADDRESS, NULL, NULL, false);
	if (p->outgoing && (p->own->port->nic->guards & GUARD_DHCP) && is_of_dhcp_server(p))
		return note(p, FIREWALL_GUARDED, NULL, NULL, false);
	if (!passes_bans(p, RULE_DENY, false) || !passes_bans(p, RULE_DENY, true))
		return false;
	return needs_no_rule(p) ||
	       (passes_bans(p, RULE_BLOCK, false) && passes_bans(p, RULE_BLOCK, true) &&
		is_allowed(p, false) && is_allowed(p, true));
}

struct firewall_verdict firewall_judge(const Hv__FilterPolicy *policy,
				       const struct firewall_question *q)
{
	const struct firewall_end group = {.address = q->multicast};
	struct firewall_verdict v = {.reaches = true};
	const struct passage way[] = {
	    {policy, q, &q->client, q->multicast.family ? &group : &q->server, .outgoing = true,
	     .verdict = &v},
	    {policy, q, &q->server, &q->client, .verdict = &v},
	    {policy, q, &q->server, &q->client, .outgoing = true, .is_answer = true, .verdict = &v},
	    {policy, q, &q->client, &q->server, .is_answer = true, .verdict = &v},
	};

	for (size_t i = 0; v.reaches && i < ARRAY_SIZE(way); i++)
		v.reaches = (way[i].is_answer && q->multicast.family) || passes(&way[i]);
	return v;
}
