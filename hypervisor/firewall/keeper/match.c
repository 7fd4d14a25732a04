/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nftables' matches for a rule's service and peer. */
#include "hypervisor/firewall/keeper/render.h"

#include <netinet/in.h>

#define CHOICES_MAX (2 * FIREWALL_RANGES_MAX)

/* A packet matches a part of a rule if it matches one of these. */
struct choices {
	struct choice {
		int version; /* of IP; 0: both */
		char *text;
	} at[CHOICES_MAX];
	size_t count;
};

static _printf_(3, 4) void choose(struct choices *c, int version, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	c->at[c->count++] = (struct choice){version, hv_xvasprintf(fmt, ap)};
	va_end(ap);
}

static void choices_done(struct choices *c)
{
	while (c->count)
		free(c->at[--c->count].text);
}

/* `protocol` is a match, or empty. */
static void choose_ports(struct choices *c, const struct match *m, const char *protocol)
{
	const struct firewall_rule *rule = m->rule;
	const char *field = m->reversed ? "sport" : "dport";

	if (!rule->n_ports)
		choose(c, 0, "%s", protocol);
	for (const struct port_range *p = rule->ports; p < rule->ports + rule->n_ports; p++)
		if (p->first == p->last)
			choose(c, 0, "th %s %u %s", field, p->first, protocol);
		else
			choose(c, 0, "th %s %u-%u %s", field, p->first, p->last, protocol);
}

static struct choices services_of(const struct match *m)
{
	const unsigned protocol = m->rule->protocol;
	_cleanup_free_ char *own = hv_xasprintf("meta l4proto %u", protocol);
	struct choices c = {0};

	if (protocol == PROTOCOL_ANY) {
		choose(&c, 0, " ");
	} else if (m->meets_only_udp) {
		if (firewall_rule_has_protocol(m->rule, IPPROTO_UDP))
			choose_ports(&c, m, "");
	} else if (protocol == PROTOCOL_ICMP) {
		choose(&c, 4, "meta l4proto 1");
		choose(&c, 6, "meta l4proto 58");
	} else if (protocol == PROTOCOL_PING) {
		choose(&c, 4, "icmp type echo-request");
		choose(&c, 6, "icmpv6 type echo-request");
	} else if (protocol == PROTOCOL_TCP_AND_UDP) {
		choose_ports(&c, m, "meta l4proto tcp");
		choose_ports(&c, m, "meta l4proto udp");
	} else {
		choose_ports(&c, m, own);
	}
	return c;
}

/* `sets` may be NULL. */
static void choose_addresses(struct choices *c, const char *field, const char *sets)
{
	if (!sets)
		return;
	choose(c, 4, "ip %s @%s_4", field, sets);
	choose(c, 6, "ip6 %s @%s_6", field, sets);
}

/* An address of another network counts only if its packet can have come through a router. */
static void choose_routed(struct choices *c, const struct way *w, const char *field,
			  const char *sets)
{
	const Hv__FilterPeer *bridge = firewall_bridge_peer(w->policy, w->port->bridge);
	const char *known = bridge ? ADDRESS_SETS(w, bridge, addresses) : NULL;
	const char *plain = bridge ? MAC_SET(w, bridge, macs) : NULL;

	for (int version = 4; sets && version <= 6; version += 2) {
		const char *ip = version == 4 ? "ip" : "ip6";
		_cleanup_buffer_ struct buffer text = {0};

		buffer_printf(&text, "%s %s @%s_%d", ip, field, sets, version);
		if (known)
			buffer_printf(&text, " %s %s != @%s_%d", ip, field, known, version);
		for (size_t i = 0; bridge && i < bridge->n_subnets; i++) {
			const struct subnet_text s = render_subnet(w->r, bridge->subnets[i]);

			if (s.is_6 == (version == 6))
				buffer_printf(&text, " %s %s != %s", ip, field, s.text);
		}
		if (plain)
			buffer_printf(&text, " ether %s != @%s", field, plain);
		choose(c, version, "%s", text.data);
	}
}

static void choose_members(struct choices *c, const struct way *w, const struct match *m,
			   const Hv__FilterPeer *peer, const char *field)
{
	const struct rule_texts here = firewall_peer_placed(peer, w->port->bridge);
	_cleanup_free_ char *place = hv_xasprintf("on %s", w->port->bridge);

	if (peer->n_macs)
		choose(c, 0, "ether %s @%s", field, MAC_SET(w, peer, macs));
	if (m->bans && peer->n_banned_macs)
		choose(c, 0, "ether %s @%s", field, MAC_SET(w, peer, banned_macs));
	choose_addresses(c, field, ADDRESS_SETS(w, peer, addresses));
	choose_addresses(c, field, m->bans ? ADDRESS_SETS(w, peer, banned_addresses) : NULL);
	choose_addresses(c, field, render_addresses(w, peer, place, here));
	if (here.count < peer->n_placed)
		choose_routed(c, w, field, ADDRESS_SETS(w, peer, routed));
}

static struct choices peers_of(const struct way *w, const struct match *m)
{
	_cleanup_free_ char *name = firewall_peer_name(m->group, m->rule), *addresses = NULL;
	const Hv__FilterPeer *peer = name ? firewall_peer(w->policy, name) : NULL;
	const char *field = w->outgoing != m->reversed ? "daddr" : "saddr";
	const bool is_6 = m->rule->first.family == AF_INET6;
	struct choices c = {0};

	if (m->rule->peer == PEER_ANY) {
		choose(&c, 0, " ");
	} else if (m->rule->peer == PEER_ADDRESSES) {
		addresses = firewall_rule_addresses(m->rule);
		choose(&c, is_6 ? 6 : 4, "%s %s %s", is_6 ? "ip6" : "ip", field, addresses);
	} else if (peer) {
		choose_members(&c, w, m, peer, field);
	}
	return c;
}

void render_match(const struct way *w, const struct match *m, const char *verdict,
		  struct buffer *out)
{
	static const char *const versions[] = {[0] = "", [4] = IP4, [6] = IP6};
	_cleanup_(choices_done) struct choices services = services_of(m), peers = peers_of(w, m);

	for (const struct choice *s = services.at; s < services.at + services.count; s++)
		for (const struct choice *p = peers.at; p < peers.at + peers.count; p++)
			if (!s->version || !p->version || s->version == p->version)
				buffer_printf(out, "%s%s %s%s %s\n", versions[s->version], s->text,
					      versions[s->version ? 0 : p->version], p->text,
					      verdict);
}
