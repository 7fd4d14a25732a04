/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Subnets and NICs' addresses (option --firewall). Each command that adds a VM asks for one of a few addresses,
 * chosen blindly, as by a host that knows nothing of the other commands.
 *
 * N1: no address of a network is in two entries. The check reads the attributes' texts by itself.
 */
#include "tests/sim/vms.h"

#include "proto/message.h"
#include "resource/state/network.h"

#define NETWORK "lan"
#define ADDRESSES 12
#define SEEN_MAX 256

void vms_addresses_check(struct sim *s, const struct cluster *c)
{
	const char *holders[SEEN_MAX] = {0};

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		for (const char *at = vm->nic_addresses; at && (at = strstr(at, "ip=10.0.0."));
		     at++) {
			const unsigned long last =
			    strtoul(at + strlen("ip=10.0.0."), NULL, 10) % SEEN_MAX;

			if (holders[last])
				sim_fail(s, "N1: %s and %s have 10.0.0.%lu", holders[last],
					 vm->name, last);
			if (!cluster_network(c, NETWORK) ||
			    !cluster_network(c, NETWORK)->subnets.n_of)
				sim_fail(s, "N1: %s has an address of no subnet", vm->name);
			holders[last] = vm->name;
		}
	}
}

Hv__NicWishes *vms_addresses_wish(struct sim *s, const struct cluster *c)
{
	const struct network *net = s->options->firewall ? cluster_network(c, NETWORK) : NULL;
	Hv__NicWishes *wishes;
	Hv__AddressChoice *choice;
	Hv__NicWish *nic;
	struct prng *r;

	if (!net || !net->subnets.n_of)
		return NULL;
	r = sim_stream(s, STREAM_FIREWALL);
	wishes = MESSAGE_NEW(nic_wishes);
	nic = MESSAGE_NEW(nic_wish);
	choice = MESSAGE_NEW(address_choice);
	nic->mac = hv_xasprintf("52:54:00:00:00:0%d", (int)prng_range(r, 1, 2));
	nic->network = hv_xstrdup(NETWORK);
	nic->number = 1;
	for (uint64_t i = 0, first = prng_range(r, 0, 2); i < ADDRESSES; i++)
		MESSAGE_APPEND(choice, choices, hv_xasprintf("10.0.0.%d", (int)(first + i)));
	MESSAGE_APPEND(nic, addresses, choice);
	MESSAGE_APPEND(wishes, nics, nic);
	if (cluster_vm_count(c) && prng_chance(r, 300))
		MESSAGE_APPEND(
		    wishes, stale,
		    hv_xasprintf("%s %s",
				 cluster_vm_at(c, prng_range(r, 0, cluster_vm_count(c) - 1))->uuid,
				 nic->mac));
	return wishes;
}
