/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives NICs their addresses. */
#include "resource/controller/access/grant_check.h"
#include "resource/controller/admin.h"
#include "resource/controller/network/network.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

#include <sys/socket.h>

#define CHOICES_MAX 64

struct giving {
	const struct cluster *c;
	const Hv__NicWishes *wishes;
	const struct vm *vm; /* NULL: it is new */
	const char *project;
	bool by_owner;
	struct nic_addresses *planned;
};

static const Hv__NicWishes *wishes_of(const struct cluster *c, const Hv__Command *cmd)
{
	if (!gate_open(c, GATE_SUBNETS))
		return NULL;
	if (cmd->body_case == HV__COMMAND__BODY_VM_TASK)
		return cmd->vm_task->nic_wishes;
	return cmd->body_case == HV__COMMAND__BODY_VM_ADD ? cmd->vm_add->nic_wishes : NULL;
}

/* NULL: the command is about a VM that exists. */
static const Hv__VmAdd *added_by(const Hv__Command *cmd)
{
	return cmd->body_case == HV__COMMAND__BODY_VM_ADD ? cmd->vm_add : cmd->vm_task->create;
}

bool network_is_own(const struct network *net, const char *project)
{
	return project && net->project && strcmp(net->project, project) == 0;
}

static bool is_stale(const struct giving *g, const struct given_address *holder)
{
	_cleanup_free_ char *key = hv_xasprintf("%s %s", holder->vm->uuid, holder->mac);

	return (holder->vm == g->vm || !holder->vm->task) &&
	       texts_have(g->wishes->stale, g->wishes->n_stale, key);
}

static bool is_planned(const struct nic_addresses *all, const struct nic_address *except,
		       const struct ip_address *ip)
{
	for (const struct nic_address *e = all->at; e < all->at + all->count; e++)
		if (e != except && strcmp(e->network, except->network) == 0 &&
		    ip_compare(&e->ip[ip->family == AF_INET6], ip) == 0)
			return true;
	return false;
}

static bool is_free(const struct giving *g, const struct network *net,
		    const struct nic_address *entry, const struct ip_address *ip)
{
	const struct given_address *holder = given_address_find(g->c, net->name, ip);
	struct subnet_facts f;

	if (holder && g->vm && holder->vm == g->vm && strcmp(holder->mac, entry->mac) == 0)
		return true;
	if (!subnet_facts(&net->subnets, ip->family, &f) || !subnet_can_give(&f, ip) ||
	    is_planned(g->planned, entry, ip) || (holder && !is_stale(g, holder)))
		return false;
	return !g->by_owner || network_is_own(net, g->project) ||
	       subnet_offers(&net->subnets, &f, ip);
}

static bool choose(const struct giving *g, const struct network *net, const Hv__AddressChoice *a,
		   struct nic_address *entry)
{
	struct ip_address ip;

	for (size_t i = 0; i < a->n_choices && i < CHOICES_MAX; i++) {
		if (ip_read(a->choices[i], &ip) && (ip.family == AF_INET6) == !!a->ipv6 &&
		    is_free(g, net, entry, &ip)) {
			entry->ip[!!a->ipv6] = ip;
			return true;
		}
	}
	entry->ip[!!a->ipv6] = (struct ip_address){0};
	return !a->n_choices;
}

static struct answer plan_nic(const struct giving *g, const struct nic_addresses *present,
			      const Hv__NicWish *wish)
{
	const struct network *net = cluster_network(g->c, wish->network);
	const struct nic_address *had = nic_addresses_find(present, wish->mac, net);
	struct nic_address *entry = &g->planned->at[g->planned->count];

	if (!had && !wish->n_addresses && !wish->serves)
		return answer_ok(0);
	if (g->planned->count == NIC_ENTRIES_MAX)
		return answer_no(HV_LIMIT, "fewer NICs",
				 "a VM has at most %d NICs with addresses from subnets",
				 NIC_ENTRIES_MAX);
	*entry = had ? *had : (struct nic_address){0};
	if (!net || !nic_mac_read(wish->mac, entry->mac) ||
	    (wish->serves & ~(uint32_t)(GUARD_DHCP | GUARD_ROUTER)))
		return answer_no(HV_TRY_AGAIN, SAME_COMMAND " again",
				 "the VM's networks were changed meanwhile");
	if ((wish->serves & ~entry->serves) && g->by_owner && !network_is_own(net, g->project))
		return answer_not_granted(
		    "a router or a DHCP server outside the project's own networks");
	snprintf(entry->network, sizeof(entry->network), "%s", net->name);
	entry->serves = wish->sets_serves ? wish->serves : entry->serves;
	g->planned->count++;
	for (size_t i = 0; i < wish->n_addresses; i++)
		if (!choose(g, net, wish->addresses[i], entry))
			return answer_no(HV_TRY_AGAIN, SAME_COMMAND " again",
					 "the addresses of network " SUBJECT
					 " were changed meanwhile",
					 net->name);
	return answer_ok(0);
}

static bool is_wished(const Hv__NicWishes *wishes, const struct nic_address *e)
{
	for (size_t i = 0; i < wishes->n_nics; i++)
		if (strcmp(wishes->nics[i]->mac, e->mac) == 0 &&
		    strcmp(wishes->nics[i]->network, e->network) == 0)
			return true;
	return false;
}

/* A revert may bring their NICs back. */
static void keep_former(const struct giving *g, const struct nic_addresses *present)
{
	for (size_t i = 0; i < present->count && g->planned->count < NIC_ENTRIES_MAX; i++) {
		struct nic_address *e = &g->planned->at[g->planned->count];

		if (is_wished(g->wishes, &present->at[i]))
			continue;
		*e = present->at[i];
		for (size_t k = 0; k < ARRAY_SIZE(e->ip); k++)
			if (is_planned(g->planned, e, &e->ip[k]))
				e->ip[k] = (struct ip_address){0};
		g->planned->count++;
	}
}

struct answer nic_wishes_plan(const struct cluster *c, const Hv__Command *cmd,
			      struct nic_addresses *ret)
{
	struct giving g = {c, wishes_of(c, cmd), .by_owner = cmd->grantee && *cmd->grantee,
			   .planned = ret};
	struct answer a = answer_ok(0);
	struct nic_addresses present;

	ret->count = 0;
	if (!g.wishes)
		return a;
	g.vm = added_by(cmd) ? NULL : cluster_vm_by_name(c, cmd->vm_task->name);
	g.project = added_by(cmd) ? added_by(cmd)->project : g.vm ? g.vm->project : NULL;
	nic_addresses_read(g.vm ? g.vm->nic_addresses : NULL, &present);
	for (size_t i = 0; a.rc == HV_OK && i < g.wishes->n_nics; i++)
		a = plan_nic(&g, &present, g.wishes->nics[i]);
	keep_former(&g, &present);
	return a;
}

/* Takes the address from an entry whose NIC is gone, and moves the network's mark if the address is a new one. */
static void claim(struct cluster *c, const struct vm *vm, const struct nic_address *entry,
		  const struct ip_address *ip)
{
	const struct given_address *holder = given_address_find(c, entry->network, ip);
	struct network *net = (struct network *)cluster_network(c, entry->network);
	struct nic_addresses all;
	struct subnet_facts f;

	if (holder && holder->vm == vm)
		return;
	if (subnet_facts(&net->subnets, ip->family, &f) && subnet_offers(&net->subnets, &f, ip))
		text_set(ip->family == AF_INET ? &net->last_given : &net->last_given_6,
			 ip_text(ip).text);
	if (!holder)
		return;
	nic_addresses_read(holder->vm->nic_addresses, &all);
	nic_addresses_find(&all, holder->mac, net)->ip[ip->family == AF_INET6] =
	    (struct ip_address){0};
	nic_addresses_store(c, holder->vm, &all);
}

void nic_wishes_fulfil(struct cluster *c, const char *actor, const Hv__Command *cmd,
		       const struct nic_addresses *planned)
{
	const Hv__NicWishes *wishes = wishes_of(c, cmd);
	struct vm *vm =
	    wishes ? vm_find_name(c, added_by(cmd) ? added_by(cmd)->name : cmd->vm_task->name)
		   : NULL;
	_cleanup_free_ char *what = NULL;

	if (!vm)
		return;
	for (const struct nic_address *e = planned->at; e < planned->at + planned->count; e++)
		for (size_t i = 0; i < ARRAY_SIZE(e->ip); i++)
			if (e->ip[i].family)
				claim(c, vm, e, &e->ip[i]);
	if (nic_addresses_store(c, vm, planned)) {
		what = hv_xasprintf(NIC_ADDRESSES_KEY "=%.400s",
				    vm->nic_addresses ? vm->nic_addresses : "none");
		journal_why(c, SEV_NOTICE, "vm", vm->name, "set", what,
			    WHY(ADMIN, .subject = actor));
	}
	if (cmd->body_case == HV__COMMAND__BODY_VM_TASK && vm->task)
		nic_setups_write(c, vm, wishes);
}

static struct answer check_entry(const struct cluster *c, const struct vm *vm,
				 const struct nic_addresses *all, const struct nic_address *e)
{
	const struct network *net = cluster_network(c, e->network);
	struct subnet_facts f;

	if (!net)
		return answer_no(HV_NOT_FOUND, "hvcluster network list",
				 "there is no network " SUBJECT, e->network);
	for (const struct ip_address *ip = e->ip; ip < e->ip + ARRAY_SIZE(e->ip); ip++) {
		const struct given_address *holder = given_address_find(c, net->name, ip);

		if (ip->family &&
		    (!subnet_facts(&net->subnets, ip->family, &f) || !subnet_can_give(&f, ip) ||
		     is_planned(all, e, ip) || (holder && holder->vm != vm)))
			return answer_no(HV_REFUSED, "hvcluster help nic set",
					 "%s is no free address of network " SUBJECT,
					 ip_text(ip).text, net->name);
	}
	return answer_ok(0);
}

struct answer nic_addresses_check_set(const struct cluster *c, const struct vm *vm,
				      const Hv__VmSet *cmd)
{
	struct answer a = answer_ok(0);
	struct nic_addresses all = {.count = 0};

	for (size_t i = 0; i < cmd->n_attributes; i++)
		if (strcmp(cmd->attributes[i]->key, NIC_ADDRESSES_KEY) == 0)
			nic_addresses_read(cmd->attributes[i]->value, &all);
	for (size_t i = 0; a.rc == HV_OK && i < all.count; i++)
		a = check_entry(c, vm, &all, &all.at[i]);
	return a;
}
