/* SPDX-License-Identifier: GPL-2.0-or-later */
/* subnets.h - a network's IPv4 and IPv6 subnet, and what its guests are told. PURE. */
#ifndef HV_RESOURCE_STATE_SUBNETS_H
#define HV_RESOURCE_STATE_SUBNETS_H

#include "base/subnet.h"
#include "proto/network.pb-c.h"

#define SUBNET_DNS_MAX 4
#define SUBNET_DOMAIN_MAX 189 /* leaves room for a host's label */

/* Texts in their usual form. */
struct subnet {
	char *subnet;
	char *gateway, *range; /* NULL: none; the whole subnet */
	char *server;	       /* of DHCP and names; NULL: the network has none */
};

struct subnets {
	struct subnet *of; /* IPv4 first */
	size_t n_of;
	char **dns;
	size_t n_dns;
	char *domain; /* NULL: none was given */
	bool dhcp, forwards;
};

/* A subnet in numbers. What it lacks has the family 0. */
struct subnet_facts {
	struct ip_address network, gateway, server;
	unsigned prefix;
	struct ip_address first, last; /* of the range */
};
/* False: there is no subnet of this family. */
bool subnet_facts(const struct subnets *s, int family, struct subnet_facts *ret);
/* May a NIC have it? The gateway's counts, and the server's does not. */
bool subnet_can_give(const struct subnet_facts *f, const struct ip_address *a);
/* May a NIC get it without asking? */
bool subnet_offers(const struct subnets *s, const struct subnet_facts *f,
		   const struct ip_address *a);

/*
 * Applies a command. `is_private` chooses the defaults. Returns what is wrong, worded (proto/wording.h), or NULL.
 * The caller frees that, and `ret` in any case.
 */
char *subnets_plan(const struct subnets *old, const Hv__Subnets *cmd, bool is_private,
		   struct subnets *ret);
/* An empty field gets `none`, unless that is NULL. The caller frees. */
Hv__Subnets *subnets_message(const struct subnets *s, const char *none);
/* The given one, or NETWORK.internal. The caller frees. */
char *subnets_domain(const struct subnets *s, const char *network);
void subnets_done(struct subnets *s);
#define _cleanup_subnets_ _cleanup_(subnets_done)

/* A VM's name as a label of DNS: "Web_1" becomes "web-1". NULL: nothing is left of it. The caller frees. */
char *host_label_of(const char *name);

#endif
