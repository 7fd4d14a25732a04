/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells a task what cloud-init is to know of the addresses that the log has just given. */
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "resource/controller/network/network.h"
#include "resource/controller/task/task_kind.h"

static void add_address(Hv__NicSetup *setup, const struct network *net, const struct ip_address *ip)
{
	const struct subnets *s = &net->subnets;
	struct subnet_facts f;

	if (!subnet_facts(s, ip->family, &f))
		return;
	MESSAGE_APPEND(setup, addresses, hv_xasprintf("%s/%u", ip_text(ip).text, f.prefix));
	if (f.gateway.family && ip_compare(ip, &f.gateway) != 0)
		MESSAGE_APPEND(setup, gateways, hv_xstrdup(ip_text(&f.gateway).text));
	if (s->n_dns)
		texts_set(&setup->dns, &setup->n_dns, s->dns, s->n_dns);
	else if (f.server.family)
		MESSAGE_APPEND(setup, dns, hv_xstrdup(ip_text(&f.server).text));
}

static Hv__NicSetup *setup_of(const struct cluster *c, const struct nic_addresses *all,
			      const Hv__NicWish *wish)
{
	const struct network *net = cluster_network(c, wish->network);
	const struct nic_address *entry = nic_addresses_find(all, wish->mac, net);
	Hv__NicSetup *setup = MESSAGE_NEW(nic_setup);

	setup->mac = hv_xstrdup(wish->mac);
	setup->number = wish->number;
	for (size_t i = 0; entry && i < ARRAY_SIZE(entry->ip); i++)
		add_address(setup, net, &entry->ip[i]);
	if (setup->n_addresses && (net->subnets.dhcp || net->subnets.domain))
		setup->domain = subnets_domain(&net->subnets, net->name);
	return setup;
}

void nic_setups_write(const struct cluster *c, struct vm *vm, const Hv__NicWishes *wishes)
{
	const ProtobufCMessageDescriptor *kind = task_kind_find(vm->task->kind)->data;
	_cleanup_task_data_ Hv__VmFiles *files =
	    kind == &hv__vm_files__descriptor ? task_data(vm, kind) : NULL;
	_cleanup_task_data_ Hv__VmChange *change =
	    kind == &hv__vm_change__descriptor ? task_data(vm, kind) : NULL;
	struct nic_addresses all;

	if (!files && !(change && change->seed))
		return;
	nic_addresses_read(vm->nic_addresses, &all);
	for (size_t i = 0; i < wishes->n_nics; i++)
		if (wishes->nics[i]->number && files)
			MESSAGE_APPEND(files, nic_setups, setup_of(c, &all, wishes->nics[i]));
		else if (wishes->nics[i]->number)
			MESSAGE_APPEND(change->seed, nic_setups,
				       setup_of(c, &all, wishes->nics[i]));
	task_set_data(vm, files ? &files->base : &change->base);
}
