/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one change of a VM's nic_addresses, which keeps N1. */
#include "resource/state/cluster_priv.h"
#include "resource/state/nic_addresses.h"

#include <string.h>

bool nic_addresses_store(struct cluster *c, struct vm *vm, const struct nic_addresses *wanted)
{
	_cleanup_free_ char *before = NULL;
	struct nic_addresses kept = {.count = 0};
	struct subnet_facts f;

	given_addresses_index(c, vm, false);
	for (const struct nic_address *w = wanted->at; w < wanted->at + wanted->count; w++) {
		const struct network *net = cluster_network(c, w->network);
		struct nic_address *e = &kept.at[kept.count];

		if (!net || nic_addresses_find(&kept, w->mac, net))
			continue;
		*e = *w;
		kept.count++;
		for (struct ip_address *ip = e->ip; ip < e->ip + ARRAY_SIZE(e->ip); ip++)
			if (!subnet_facts(&net->subnets, ip->family, &f) ||
			    !subnet_can_give(&f, ip) || !given_address_index(c, vm, e, *ip, true))
				*ip = (struct ip_address){0};
	}
	before = vm->nic_addresses;
	vm->nic_addresses = nic_addresses_text(&kept);
	if (strcmp(before ? before : "", vm->nic_addresses ? vm->nic_addresses : "") == 0)
		return false;
	vm_touch(c, vm);
	return true;
}
