/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nic_facts.h - a NIC's guards and addresses, from its VM's attributes, its network and its definition together. */
#ifndef HV_CLUSTERD_NETWORK_NIC_FACTS_H
#define HV_CLUSTERD_NETWORK_NIC_FACTS_H

#include "clusterd/requests/kept_cache.h"
#include "resource/state/nic_addresses.h"

struct vm_facts {
	const struct cluster *c;
	const struct vm_nics *nics; /* none if the cache has not read them */
	struct nic_guards guards;
	struct nic_addresses addresses;
	bool has_several_networks;
};
/* `kept` may be NULL. False: the guards are unreadable. */
bool vm_facts_read(const struct cluster *c, const struct kept_cache *kept, const struct vm *vm,
		   struct vm_facts *ret);
bool vm_facts_read_with(const struct cluster *c, const struct vm_nics *nics, const struct vm *vm,
			struct vm_facts *ret);
void vm_facts_done(struct vm_facts *facts);
#define _cleanup_vm_facts_ _cleanup_(vm_facts_done)

struct nic_facts {
	const struct network *net; /* NULL: its bridge has no name */
	const struct nic_guard *listed;
	uint32_t guards, serves;
	struct name_list given;	    /* by the log */
	struct name_list addresses; /* these, and its own addresses=; not those that it inherits */
	bool is_gateway;
	/* Its MAC address may carry other machines' packets. */
	bool may_route;
};
struct nic_facts nic_facts_of(const struct vm_facts *facts, const char *mac, const char *bridge);
void nic_facts_done(struct nic_facts *n);
#define _cleanup_nic_facts_ _cleanup_(nic_facts_done)

#endif
