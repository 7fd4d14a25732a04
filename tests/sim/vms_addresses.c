/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Subnets and NICs' addresses (option --firewall). Each command that adds, clones or restores a VM asks for one of a few
 * addresses, chosen blindly, as by a host that knows nothing of the other commands. The trash has no other way.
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

static Hv__NicWishes *wish(struct prng *r, const struct cluster *c)
{
	Hv__NicWishes *wishes = MESSAGE_NEW(nic_wishes);
	Hv__AddressChoice *choice = MESSAGE_NEW(address_choice);
	Hv__NicWish *nic = MESSAGE_NEW(nic_wish);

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

/* As from a saved configuration: the address may be another VM's by now. */
static void bring_former(struct prng *r, Hv__VmAdd *add)
{
	Hv__KeyValue *former = MESSAGE_NEW(key_value);

	former->key = hv_xstrdup("nic_addresses");
	former->value =
	    hv_xasprintf("52:54:00:00:00:01 on=" NETWORK " ip=10.0.0.%d", (int)prng_range(r, 1, 4));
	MESSAGE_APPEND(add, attributes, former);
}

Hv__Command *vms_addresses_add(struct sim *s, const struct cluster *c, const Hv__Command *cmd)
{
	const struct network *net = s->options->firewall ? cluster_network(c, NETWORK) : NULL;
	const bool adds = cmd->body_case == HV__COMMAND__BODY_VM_ADD;
	const Hv__VmTask *task = cmd->body_case == HV__COMMAND__BODY_VM_TASK ? cmd->vm_task : NULL;
	Hv__Command *with;
	struct prng *r;

	if (!net || !net->subnets.n_of ||
	    !(adds || (task && (task->create || strcmp(task->kind, "replace") == 0))))
		return NULL;
	r = sim_stream(s, STREAM_FIREWALL);
	with = message_copy(&cmd->base);
	if (adds && prng_chance(r, 300))
		bring_former(r, with->vm_add);
	else
		*(adds ? &with->vm_add->nic_wishes : &with->vm_task->nic_wishes) = wish(r, c);
	return with;
}
