/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The subnets of `network add` and `network set`. */
#include "resource/controller/admin.h"
#include "resource/controller/network/network.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

static bool fits(const struct subnets *s, const struct ip_address *ip)
{
	struct subnet_facts f;

	return s && subnet_facts(s, ip->family, &f) && subnet_can_give(&f, ip);
}

/* A router that keeps its address would lose its guests, and its right to route. */
static bool loses_gateway(const struct subnets *old, const struct subnets *next,
			  const struct ip_address *ip)
{
	struct subnet_facts was, is;

	return subnet_facts(old, ip->family, &was) && ip_compare(ip, &was.gateway) == 0 &&
	       subnet_facts(next, ip->family, &is) && ip_compare(ip, &is.gateway) != 0;
}

static struct answer check_guests(const struct cluster *c, const struct network *old,
				  const struct subnets *next)
{
	const struct given_address *g;

	for (size_t i = 0; (g = given_address_at(c, old->name, i)); i++) {
		if (!fits(next, &g->ip))
			return answer_no(
			    HV_REFUSED,
			    "give it another one with " QUOTED_CMD("hvcluster nic set")
				COMMA_OR OPT(
				    "--force") ", with which such NICs lose their addresses",
			    "VM " SUBJECT
			    " has the address %s, which the network could no longer give",
			    g->vm->name, ip_text(&g->ip).text);
		if (loses_gateway(&old->subnets, next, &g->ip))
			return answer_no(HV_REFUSED, OPT("--force") ", which ends that",
					 "VM " SUBJECT " is the network's gateway, at %s",
					 g->vm->name, ip_text(&g->ip).text);
	}
	return answer_ok(0);
}

struct answer subnets_check(const struct cluster *c, const Hv__NetworkAdd *cmd, struct subnets *ret)
{
	const struct network *old = cluster_network(c, cmd->name);
	_cleanup_free_ char *fault = NULL;

	if (!gate_open(c, GATE_SUBNETS))
		return answer_closed(gate_level(GATE_SUBNETS), gate_what(GATE_SUBNETS));
	fault = subnets_plan(old ? &old->subnets : &(struct subnets){0}, cmd->subnets,
			     old ? old->vni != 0 : cmd->is_private, ret);
	if (fault)
		return answer_no(HV_BAD_INPUT, "hvcluster help network set", AS_WORDED, fault);
	return old && !cmd->subnets->force ? check_guests(c, old, ret) : answer_ok(0);
}

static bool has_lost_some(const struct vm *vm, const char *network, const struct subnets *s)
{
	struct nic_addresses all;

	nic_addresses_read(vm->nic_addresses, &all);
	for (const struct nic_address *e = all.at; e < all.at + all.count; e++)
		for (size_t i = 0; i < ARRAY_SIZE(e->ip) && strcmp(e->network, network) == 0; i++)
			if (!s || (e->ip[i].family && !fits(s, &e->ip[i])))
				return true;
	return false;
}

void subnets_put(struct cluster *c, const char *actor, const char *network, struct subnets *planned)
{
	struct network *net = planned ? (struct network *)cluster_network(c, network) : NULL;
	struct nic_addresses all;

	if (net) {
		subnets_done(&net->subnets);
		net->subnets = *planned;
		*planned = (struct subnets){0};
	}
	for (size_t i = 0; i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];
		_cleanup_free_ char *what = NULL;

		if (!vm->nic_addresses || !has_lost_some(vm, network, net ? &net->subnets : NULL))
			continue;
		nic_addresses_read(vm->nic_addresses, &all);
		nic_addresses_store(c, vm, &all);
		what = hv_xasprintf(NIC_ADDRESSES_KEY "=%.400s",
				    vm->nic_addresses ? vm->nic_addresses : "none");
		journal_why(c, SEV_NOTICE, "vm", vm->name, "set", what,
			    WHY(ADMIN, .subject = actor));
	}
}
