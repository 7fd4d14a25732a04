/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firewall_rule.h - rules and guards as people write them. Pure.
 *
 *   tcp/5432,from=tag:app     udp/53,123,to=10.0.0.0/8     ping     any,to=group:db,comment=any text
 *
 * A rule is stored as it was typed. Only its parsed values reach nftables.
 */
#ifndef HV_PROTO_FIREWALL_RULE_H
#define HV_PROTO_FIREWALL_RULE_H

#include "base/subnet.h"
#include "proto/ids.h"

#define FIREWALL_RULE_MAX 255 /* bytes */
#define FIREWALL_RANGES_MAX 8
#define FIREWALL_GROUP_NAME_MAX (2 * HV_NAME_MAX + 1)
#define FIREWALL_ADDRESSES_MAX 16 /* of a NIC */
#define FIREWALL_TAP_PREFIX "hvt"
#define TUNNEL_PORT 5422 /* UDP; not VXLAN's usual one, which the host itself may use */

/* Beside the numbers of IP. ICMP and ping are of IPv4 and IPv6. */
enum { PROTOCOL_ANY = 256, PROTOCOL_ICMP, PROTOCOL_PING, PROTOCOL_TCP_AND_UDP };
enum peer_kind { PEER_ANY, PEER_ADDRESSES, PEER_TAG, PEER_PROJECT, PEER_GROUP, PEER_VM };

struct firewall_rule {
	bool outgoing; /* it has to= */
	unsigned protocol;
	struct port_range {
		uint16_t first, last;
	} ports[FIREWALL_RANGES_MAX];
	size_t n_ports; /* 0: any */
	enum peer_kind peer;
	struct ip_address first, last;
	char name[FIREWALL_GROUP_NAME_MAX + 1]; /* of the tag, project or group; VM or VM@NETWORK */
	bool has_new_word;			/* 0.19.0 cannot read it */
};

/* A deny drops every packet. A block drops only what opens a connection, unless an exception of its group has that. */
enum firewall_action { RULE_ALLOW, RULE_DENY, RULE_BLOCK, RULE_EXCEPT, RULE_ACTIONS };
const char *firewall_action_word(enum firewall_action action);

struct rule_texts {
	char **at;
	size_t count;
};
/* Of any struct with the four lists. */
#define RULES_OF(g, action)                                                                        \
	((const struct rule_texts[]){{(g)->allow, (g)->n_allow},                                   \
				     {(g)->deny, (g)->n_deny},                                     \
				     {(g)->block, (g)->n_block},                                   \
				     {(g)->except, (g)->n_except}}[action])
#define RULE_COUNT(g) ((g)->n_allow + (g)->n_deny + (g)->n_block + (g)->n_except)

/*
 * A group's default for connections that no rule names. The values are stored. Usually it denies incoming ones, and
 * outgoing ones once it allows any. With DEFAULT_ALLOW it closes nothing, though another group may.
 */
enum firewall_default { DEFAULT_USUAL, DEFAULT_DENY, DEFAULT_ALLOW };
const char *firewall_default_word(enum firewall_default value, bool outgoing);
bool firewall_default_read(const char *word, bool outgoing, uint32_t *ret);
bool firewall_default_closes(enum firewall_default value, bool outgoing, bool has_allow);

/* These return what is wrong and quote that part, or NULL. The caller frees. */
char *firewall_rule_read(const char *text, struct firewall_rule *ret);
/* An address, or a network without bits behind its prefix. */
char *firewall_subnet_read(const char *text, struct ip_address *ret, unsigned *ret_prefix);
/* The fault of a new rule whose only peer stands in its comment, or NULL. */
char *firewall_comment_fault(const char *text);

/* Has the rule this one of TCP, UDP or another number of IP? */
bool firewall_rule_has_protocol(const struct firewall_rule *r, unsigned protocol);
bool firewall_rule_has_port(const struct firewall_rule *r, unsigned port);
/* Of PEER_ADDRESSES: "10.0.0.7", "10.0.0.0/8" or "10.0.0.5-10.0.0.20". The caller frees. */
char *firewall_rule_addresses(const struct firewall_rule *r);
/* The names of services, one after the other; NULL: no more. */
const char *firewall_service_at(size_t i, const char **ret_ports);

/* Where VRRP and OSPF send their packets; NULL: the protocol is another one. */
const char *firewall_multicast_of(unsigned protocol, int family);
/* "gre"; NULL: rules have only its number. */
const char *firewall_protocol_name(unsigned protocol);

bool firewall_group_name_valid(const char *name);
/* The project that a group belongs to; NULL: it is the administrators'. The caller frees. */
char *firewall_group_project(const char *group);
/*
 * FilterPeer.name for a rule of this group: "tag:app", "project:team", "group:db" or "vm:web1". In a group of project
 * team it is "team/tag:app", and stands for that project's VMs only. NULL: the rule names none. The caller frees.
 */
char *firewall_peer_name(const char *group, const struct firewall_rule *rule);

/* The bits are stored. */
enum firewall_guard {
	GUARD_MAC = 1 << 0,
	GUARD_VLAN = 1 << 1,
	GUARD_PROTOCOL = 1 << 2, /* only IPv4, IPv6 and ARP */
	GUARD_DHCP = 1 << 3,
	GUARD_ROUTER = 1 << 4,
	GUARD_ADDRESS = 1 << 5, /* only the NIC's own; without these, none of another NIC */
	GUARDS_ALL = (1 << 6) - 1,
};
#define GUARDS_FORM                                                                                \
	"on, off, or some of mac, vlan, protocol, dhcp, router and address, with commas; "         \
	"on,-dhcp lifts one"
bool firewall_guards_read(const char *text, uint32_t *ret);
/* "on", "off" or "mac,vlan". The caller frees. */
char *firewall_guards_text(uint32_t guards);

#endif
