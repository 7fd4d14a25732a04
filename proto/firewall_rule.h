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

/* Beside the numbers of IP. The last two are of IPv4 and IPv6. */
enum { PROTOCOL_ANY = 256, PROTOCOL_ICMP, PROTOCOL_PING };
enum peer_kind { PEER_ANY, PEER_SUBNET, PEER_TAG, PEER_PROJECT, PEER_GROUP };

struct firewall_rule {
	bool outgoing; /* it has to= */
	unsigned protocol;
	struct port_range {
		uint16_t first, last;
	} ports[FIREWALL_RANGES_MAX];
	size_t n_ports; /* 0: any */
	enum peer_kind peer;
	struct ip_address subnet;
	unsigned prefix;
	char name[FIREWALL_GROUP_NAME_MAX + 1]; /* of the tag, project or group */
};

/* These return what is wrong and quote that part, or NULL. The caller frees. */
char *firewall_rule_read(const char *text, struct firewall_rule *ret);
/* An address, or a network without bits behind its prefix. */
char *firewall_subnet_read(const char *text, struct ip_address *ret, unsigned *ret_prefix);

/* "gre"; NULL: rules have only its number. */
const char *firewall_protocol_name(unsigned protocol);

bool firewall_group_name_valid(const char *name);
/* The project that a group belongs to; NULL: it is the administrators'. The caller frees. */
char *firewall_group_project(const char *group);
/*
 * FilterPeer.name for a rule of this group: "tag:app", "project:team" or "group:db". In a group of project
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
