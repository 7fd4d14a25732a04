/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nic_addresses.h - a VM's attribute nic_addresses, and the index of all addresses that the log has given. PURE.
 *
 *   52:54:00:00:00:01 on=back ip=10.0.7.4,fd00:7::4; 52:54:00:00:00:02 on=team.lan serves=dhcp
 *
 * An entry counts only while its NIC is on that network. One that outlives its NIC keeps the address for a revert,
 * until another NIC needs it. No address of a network is in two entries (N1).
 */
#ifndef HV_RESOURCE_STATE_NIC_ADDRESSES_H
#define HV_RESOURCE_STATE_NIC_ADDRESSES_H

#include "resource/state/cluster.h"
#include "resource/state/network.h"
#include "resource/state/nic_guards.h"

#define NIC_ADDRESSES_KEY "nic_addresses"
#define NIC_ENTRIES_MAX 32
#define NIC_ADDRESSES_TEXT_MAX 6144 /* takes that many */
#define SERVES_FORM "dhcp, router, both with a comma, or none"

struct nic_address {
	char mac[NIC_MAC_LEN + 1];
	char network[HV_NAME_MAX + 1];
	struct ip_address ip[2]; /* IPv4, IPv6; family 0: none */
	uint32_t serves;	 /* GUARD_DHCP, GUARD_ROUTER: these are lifted there */
};
struct nic_addresses {
	struct nic_address at[NIC_ENTRIES_MAX];
	size_t count;
};

/* NULL and "none" are empty. False: the text is malformed. */
bool nic_addresses_read(const char *text, struct nic_addresses *ret);
/* NULL: no entry says anything. The caller frees. */
char *nic_addresses_text(const struct nic_addresses *all);
/* NULL: there is none. `net` may be NULL. */
struct nic_address *nic_addresses_find(const struct nic_addresses *all, const char *mac,
				       const struct network *net);
bool nic_address_is_gateway(const struct nic_address *entry, const struct network *net);
bool nic_serves_read(const char *text, uint32_t *ret);

struct given_address {
	char network[HV_NAME_MAX + 1];
	struct ip_address ip;
	char mac[NIC_MAC_LEN + 1];
	struct vm *vm;
};
/* NULL: it is free. */
const struct given_address *given_address_find(const struct cluster *c, const char *network,
					       const struct ip_address *ip);
/* A network's, in ascending order; NULL: there are no more. */
const struct given_address *given_address_at(const struct cluster *c, const char *network,
					     size_t n);
size_t given_address_count(const struct cluster *c, const char *network);

/* ---- for the brain */
/*
 * The only way to change the attribute. It leaves out each address that is taken or that the network cannot give,
 * and each entry whose network is missing. Returns whether the attribute has changed.
 */
bool nic_addresses_store(struct cluster *c, struct vm *vm, const struct nic_addresses *wanted);
/* False: it is taken already. */
bool given_address_index(struct cluster *c, struct vm *vm, const struct nic_address *entry,
			 struct ip_address ip, bool adds);
void given_addresses_index(struct cluster *c, struct vm *vm, bool adds);
void given_addresses_init(struct cluster *c);
void given_addresses_done(struct cluster *c);

#endif
