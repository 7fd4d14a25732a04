/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names the connections that end when peers become a network and an address (GATE_PEER_PLACES). */
#include "clusterd/firewall/prepare.h"
#include "clusterd/network/nic_facts.h"
#include "resource/state/firewall.h"

#define NICS_TOLD 5

struct closing {
	const struct cluster *c;
	const struct kept_cache *kept;
	struct buffer text;
	size_t count;
};

/* The allowing rules that name the VM: "RULE of group NAME". NULL: none does. The caller frees. */
static char *allowing_rule(const struct cluster *c, const struct vm *vm)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	_cleanup_name_list_ struct name_list keys = firewall_keys_of(vm, &groups);
	_cleanup_buffer_ struct buffer rules = {0};

	for (size_t i = 0; i < cluster_firewall(c)->uses.count; i++) {
		const struct firewall_use *use = cluster_firewall(c)->uses.items[i];
		const struct firewall_group *g = use->group;

		if (use->how != FIREWALL_ALLOWS || !name_list_has(&keys, use->key))
			continue;
		for (size_t k = 0; k < g->n_allow; k++) {
			struct firewall_rule r;
			_cleanup_free_ char *fault = firewall_rule_read(g->allow[k], &r);
			_cleanup_free_ char *peer = fault ? NULL : firewall_peer_name(g->name, &r);

			if (peer && strcmp(peer, use->key) == 0 && rules.len < FIREWALL_RULE_MAX)
				buffer_join(&rules, ", ", "%s of group %s", g->allow[k], g->name);
		}
	}
	return rules.len ? buffer_take(&rules) : NULL;
}

/* Another VM that has one of the NIC's addresses on another bridge; NULL: none. */
static const struct vm *twin_of(const struct closing *x, const struct vm *vm,
				const struct vm_nic *nic, const struct nic_facts *n)
{
	for (size_t i = 0; i < n->addresses.count * cluster_network_count(x->c); i++) {
		const char *bridge = cluster_network_at(x->c, i / n->addresses.count)->bridge,
			   *uuid;
		struct ip_address ip;

		if (strcmp(bridge, nic->bridge) == 0 ||
		    !ip_read(n->addresses.at[i % n->addresses.count], &ip))
			continue;
		uuid = kept_cache_address_user(x->kept, bridge, &ip, ip_bits(&ip), 0);
		if (uuid && strcmp(uuid, vm->uuid) != 0)
			return cluster_vm(x->c, uuid);
	}
	return NULL;
}

static void look_at(struct closing *x, const struct vm *vm)
{
	_cleanup_vm_facts_ struct vm_facts facts;

	vm_facts_read(x->c, x->kept, vm, &facts);
	for (const struct vm_nic *nic = facts.nics->at; nic < facts.nics->at + facts.nics->count;
	     nic++) {
		_cleanup_nic_facts_ struct nic_facts n =
		    nic_facts_of(&facts, nic->mac, nic->bridge);
		const struct vm *twin = twin_of(x, vm, nic, &n);
		_cleanup_free_ char *rules = n.may_route || twin ? allowing_rule(x->c, vm) : NULL;

		if (rules && n.may_route && x->count++ < NICS_TOLD)
			buffer_join(&x->text, "; ", "%s for %s VM %s routes through NIC %s", rules,
				    n.addresses.count ? "what"
						      : "the VM itself, until 'nic set' gives it "
							"addresses=, and for what",
				    vm->name, nic->mac);
		if (rules && twin && x->count++ < NICS_TOLD)
			buffer_join(&x->text, "; ",
				    "%s for VM %s, which has an address of VM %s on "
				    "another network",
				    rules, twin->name, vm->name);
	}
}

char *firewall_upgrade_warning(const struct cluster *c, struct kept_cache *kept)
{
	struct closing x = {.c = c, .kept = kept};
	_cleanup_free_ char *list = NULL;

	if (gate_open(c, GATE_PEER_PLACES) || !cluster_firewall(c)->uses.count || !kept ||
	    !kept_cache_fill(kept, c))
		return NULL;
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (cluster_vm_at(c, i)->firewall.nics || cluster_vm_at(c, i)->firewall.guard)
			look_at(&x, cluster_vm_at(c, i));
	if (x.count > NICS_TOLD)
		buffer_printf(&x.text, "; and %zu more", x.count - NICS_TOLD);
	list = x.text.data;
	return list ? hv_xasprintf("when the upgrade is finished, these rules no longer hold: %s",
				   list)
		    : NULL;
}

enum hv_rc prepare_upgrade_finish(const struct cluster *c, const Hv__UpgradeFinish *finish,
				  struct command_plan *plan)
{
	while (!kept_cache_fill(kept_cache_main(), c))
		continue;
	command_plan_warn(plan, firewall_upgrade_warning(c, kept_cache_main()));
	return HV_OK;
}
