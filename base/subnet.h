/* SPDX-License-Identifier: GPL-2.0-or-later */
/* subnet.h - IPv4 and IPv6 networks in CIDR notation, such as 10.1.0.0/24. Pure. */
#ifndef HV_BASE_SUBNET_H
#define HV_BASE_SUBNET_H

#include "base/base.h"

struct ip_address {
	int family;
	uint8_t bytes[16];
};

bool ip_read(const char *text, struct ip_address *ret);
/* The part behind the slash: "24", or "255.255.255.0". Returns the length, or 0. */
unsigned ip_read_prefix(const char *text, const struct ip_address *a);
unsigned ip_bits(const struct ip_address *a);
/* Have all bits behind the prefix this value? */
bool ip_host_bits_are(const struct ip_address *a, unsigned prefix, bool value);
bool ip_same_prefix(const struct ip_address *a, const struct ip_address *b, unsigned prefix);
/* IPv4 comes before IPv6. */
int ip_compare(const struct ip_address *a, const struct ip_address *b);
bool ip_is_within(const struct ip_address *a, const struct ip_address *first,
		  const struct ip_address *last);
/* `by` is 1 or -1. It wraps around. */
struct ip_address ip_step(struct ip_address a, int by);
/* The first or the last address of a network. */
struct ip_address ip_with_host_bits(struct ip_address a, unsigned prefix, bool value);
struct ip_text {
	char text[46];
};
struct ip_text ip_text(const struct ip_address *a);
/* "10.0.0.5-10.0.0.20", of one family and in order. */
bool ip_range_read(const char *text, struct ip_address *ret_first, struct ip_address *ret_last);
/* Not zero, loopback, link-local or multicast. */
bool ip_is_of_machine(const struct ip_address *a);
bool ip_is_multicast(const struct ip_address *a);

/* The bits behind the prefix may be those of a host. Returns the prefix's length, or 0. */
unsigned subnet_read(const char *text, struct ip_address *ret);
bool subnet_valid(const char *subnet);
/* As subnet_read(), but an address without a prefix is a subnet of its own. */
unsigned subnet_or_address_read(const char *text, struct ip_address *ret);
/* The first of `addresses`, which have spaces between them, that is in `subnet`; or NULL. Malloc'ed. */
char *subnet_find(const char *subnet, const char *addresses);

#endif
