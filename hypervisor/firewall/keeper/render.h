/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * render.h - turns a plan into rules (doc/internals/firewall.md). No I/O.
 *
 * A NIC has two short chains of its own, so that a start costs little. They jump to shared ones, which
 * return if the packet may go on. Rules say "meta protocol", which also looks behind a VLAN tag.
 */
#ifndef HV_HYPERVISOR_FIREWALL_KEEPER_RENDER_H
#define HV_HYPERVISOR_FIREWALL_KEEPER_RENDER_H

#include "hypervisor/firewall/keeper/ruleset.h"
#include "proto/firewall_judge.h"

enum { TABLE_BRIDGE, TABLE_INET, TABLE_FAMILIES };

struct rendering {
	struct ruleset tables[TABLE_FAMILIES];
	Hv__FilterCounts *counts; /* the counters point into it */
	char **guarded_bridges;	  /* those with a NIC that has GUARD_MAC */
	size_t n_guarded_bridges;
	uint64_t *crowded; /* the sum of the ports' counts */
	char *fault;	   /* the plan's first one; NULL: the rules are whole */
};

struct rendering render_plan(const Hv__FilterPlan *plan);
void rendering_done(struct rendering *r);

/* ---- between the parts */

#define IP4 "meta protocol ip "
#define IP6 "meta protocol ip6 "
#define ARP "meta protocol arp "
#define RARP "0x8035"	  /* QEMU announces a migration with it */
#define CROWDED "crowded" /* a counter of all ports */
#define GUARDED "goto guarded\n"

/* One direction of one NIC. */
struct way {
	struct rendering *r;
	struct ruleset *table;
	const Hv__FilterPolicy *policy;
	const Hv__FilterPort *port;
	bool outgoing;
};

static inline const char *way_drop(const struct way *w)
{
	return w->outgoing ? "goto dropped_out" : "goto dropped_in";
}

/* Values as nft reads them. Malformed ones become the rendering's fault. */
struct subnet_text {
	bool is_6, is_single;
	char text[64];
	char raw[80]; /* a comparison with 128 raw bits; of a single address only its number */
};
struct subnet_text subnet_text(const struct ip_address *address, unsigned prefix);
struct subnet_text render_subnet(struct rendering *r, const char *text);
struct mac_text {
	char text[18], raw[15];
};
struct mac_text render_mac(struct rendering *r, const char *text);
/* Takes the text, which may be NULL. */
void render_fault(struct rendering *r, char *fault);
/* These add the sets for one part of a peer, and return NAME. NULL: that part is empty. */
const char *render_macs(const struct way *w, const Hv__FilterPeer *peer, const char *part,
			struct rule_texts macs);
/* NAME_4 and NAME_6. A text may have a bridge and a space before its address. */
const char *render_addresses(const struct way *w, const Hv__FilterPeer *peer, const char *part,
			     struct rule_texts addresses);
#define MAC_SET(w, peer, list)                                                                     \
	render_macs(w, peer, #list, (struct rule_texts){(peer)->list, (peer)->n_##list})
#define ADDRESS_SETS(w, peer, list)                                                                \
	render_addresses(w, peer, #list, (struct rule_texts){(peer)->list, (peer)->n_##list})

struct match {
	const char *group;
	const struct firewall_rule *rule;
	bool bans;     /* it is a deny or a block */
	bool reversed; /* it is for the UDP packets to which the rule's would be the answer */
	bool meets_only_udp;
};
void render_match(const struct way *w, const struct match *m, const char *verdict,
		  struct buffer *out);

/* The guards that need no header of TCP, UDP or ICMP, and those that do. */
void render_frame_guards(const struct way *w, struct buffer *rules);
void render_service_guards(const struct way *w, struct buffer *rules);

/* The rules of a NIC's groups in one direction. */
struct group_rules {
	struct buffer deny;
	struct buffer deny_fragments; /* those that can judge a later fragment */
	struct buffer allow;	      /* with the blocks; empty: the direction is open */
	/* Chains, or NULL. They accept UDP that `allow` would pass, and the other direction's that need not be remembered. */
	const char *serving, *served;
};
struct group_rules render_groups(const struct way *w);
void group_rules_done(struct group_rules *g);

/* Lets the ports of DHCP servers exchange frames only with taps. */
void render_servers(struct rendering *r);
/* Guards VXLAN's port. `from_ports` gets the rules for frames that enter a bridge. */
void render_tunnel(struct rendering *r, const Hv__FilterPlan *plan, struct buffer *from_ports);

#endif
