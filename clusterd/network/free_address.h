/* SPDX-License-Identifier: GPL-2.0-or-later */
/* free_address.h - which addresses of a network are in use: by the log, by `--ip` or `addresses=`, or by a host. */
#ifndef HV_CLUSTERD_NETWORK_FREE_ADDRESS_H
#define HV_CLUSTERD_NETWORK_FREE_ADDRESS_H

#include "clusterd/requests/kept_cache.h"
#include "resource/state/nic_addresses.h"

/* For one NIC and one family. The cache is filled. */
struct address_search {
	const struct cluster *c;
	const struct kept_cache *kept;
	const struct network *net;
	struct subnet_facts subnet;
	const struct vm *vm; /* NULL: it is new */
	const char *mac;
};

struct address_use {
	bool is_taken;
	const struct vm *vm; /* that has it; NULL: a host, or nobody */
	const struct given_address
	    *stale;		/* the entry of a NIC that is gone, from which it must be taken */
	struct ip_address last; /* all addresses up to this one are taken likewise */
};
/* The NIC's own address counts as free. */
struct address_use address_use_of(const struct address_search *s, const struct ip_address *ip);
/* Adds a free address to the choices. */
void address_choose(const struct address_search *s, const struct ip_address *ip,
		    Hv__AddressChoice *choice, Hv__NicWishes *wishes);
/* Adds the next free ones of the range, enough for commands that come at the same time. */
void address_choose_next(const struct address_search *s, Hv__AddressChoice *choice,
			 Hv__NicWishes *wishes);
/* Is it in one of these addresses, or networks whose prefix is longer than `beyond`? */
bool addresses_hold(const struct name_list *list, const struct ip_address *ip, unsigned beyond);
/* Has the VM's definition still the NIC of this address? */
bool given_address_is_used(const struct cluster *c, const struct kept_cache *kept,
			   const struct given_address *given);

#endif
