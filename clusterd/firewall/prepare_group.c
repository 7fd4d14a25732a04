/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Refuses a group for a VM that cannot be filtered, and warns of peers that match no VM. */
#include "clusterd/firewall/prepare.h"
#include "clusterd/firewall/vm_finder.h"
#include "clusterd/network/nic_facts.h"
#include "proto/tags.h"
#include "resource/controller/firewall/firewall.h"

#define PEERS_TOLD 5
#define NAMES_TOLD 20

/* `g` is the planned group. */
static bool will_have(const struct firewall_group *g, const Hv__FirewallSet *set,
		      const struct vm *vm)
{
	if (set->added && texts_have(set->added->vms, set->added->n_vms, vm->name))
		return true;
	if (set->removed && texts_have(set->removed->vms, set->removed->n_vms, vm->name))
		return firewall_selects(g, vm);
	return firewall_has_vm(g, vm);
}

/* `vm` may be NULL. */
static void add_vm(struct set *vms, const struct vm *vm)
{
	if (vm)
		set_add(vms, (void *)vm);
}

/* At least the group's VMs and those that `added` names, by name. Both may be NULL. */
static struct set likely_members(const struct cluster *c, const struct firewall_group *g,
				 const Hv__FirewallParts *added)
{
	_cleanup_(vm_labels_done) struct vm_labels wanted = {0};
	struct set vms;

	for (size_t i = 0; g && i < g->n_tags; i++)
		name_list_add(&wanted.tags, g->tags[i]);
	for (size_t i = 0; g && i < g->n_projects; i++)
		name_list_add(&wanted.projects, g->projects[i]);
	if (g)
		name_list_add(&wanted.groups, g->name);
	vms = vm_finder_find(c, &wanted);
	for (size_t i = 0; added && i < added->n_vms; i++)
		add_vm(&vms, cluster_vm_by_name(c, added->vms[i]));
	return vms;
}

/* Also collects the bridges of the group's VMs. */
static enum hv_rc check_members(const struct cluster *c, const struct firewall_group *g,
				const Hv__FirewallSet *set, struct name_list *bridges,
				struct command_plan *plan)
{
	_cleanup_(set_done) struct set vms = likely_members(c, g, set->added);
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < vms.count; i++) {
		const struct vm *vm = vms.items[i];
		const struct vm_nics *nics = will_have(g, set, vm) ? firewall_nics_of(c, vm) : NULL;

		if (!nics)
			continue;
		if (nics->obstacle && !firewall_binds(c, vm))
			rc = firewall_refuse_nics(vm->name, nics, plan);
		for (size_t k = 0; k < nics->count; k++)
			name_list_add(bridges, nics->at[k].bridge);
	}
	return rc;
}

/* ---- the peers that new rules name, and new selectors */

struct peer_look {
	const struct cluster *c;
	const struct firewall_group *g;
	const Hv__FirewallSet *set;
	struct name_list bridges, seen;
	size_t told;
};

static bool is_on(const struct cluster *c, const struct vm *vm, const char *network)
{
	const struct network *net = cluster_network(c, network);
	const struct vm_nics *nics = firewall_nics_of(c, vm);

	for (size_t i = 0; net && i < nics->count; i++)
		if (strcmp(nics->at[i].bridge, net->bridge) == 0)
			return true;
	return false;
}

static bool is_peer(const struct peer_look *l, const struct firewall_rule *r, const struct vm *vm)
{
	if (!firewall_belongs_to(l->g->name, NULL) && !firewall_belongs_to(l->g->name, vm->project))
		return false;
	if (r->peer == PEER_VM)
		return strlen(vm->name) == strcspn(r->name, "@") &&
		       text_starts(r->name, vm->name) &&
		       (!strchr(r->name, '@') || is_on(l->c, vm, strchr(r->name, '@') + 1));
	if (r->peer == PEER_TAG)
		return tags_have(vm->tags, r->name);
	if (r->peer == PEER_PROJECT)
		return vm->project && strcmp(vm->project, r->name) == 0;
	return strcmp(r->name, l->g->name) == 0
		   ? will_have(l->g, l->set, vm)
		   : firewall_has_vm(cluster_firewall_group(l->c, r->name), vm);
}

/* At least those for which is_peer() holds, by name. */
static struct set likely_peers(const struct peer_look *l, const struct firewall_rule *r)
{
	_cleanup_(vm_labels_done) struct vm_labels wanted = {0};
	_cleanup_free_ char *name = hv_xstrndup(r->name, strcspn(r->name, "@"));
	struct set vms;

	if (r->peer == PEER_GROUP && strcmp(r->name, l->g->name) == 0)
		return likely_members(l->c, l->g, l->set->added);
	if (r->peer == PEER_GROUP)
		return likely_members(l->c, cluster_firewall_group(l->c, r->name), NULL);
	if (r->peer != PEER_VM)
		name_list_add(r->peer == PEER_TAG ? &wanted.tags : &wanted.projects, r->name);
	vms = vm_finder_find(l->c, &wanted);
	if (r->peer == PEER_VM)
		add_vm(&vms, cluster_vm_by_name(l->c, name));
	return vms;
}

/* The addresses of a project's own network count beyond it only for that project's groups (peers.c). */
static bool has_routed_address(const struct peer_look *l, const struct vm *vm)
{
	struct nic_addresses all;

	nic_addresses_read(vm->nic_addresses, &all);
	for (size_t i = 0; i < all.count; i++) {
		const struct network *net = cluster_network(l->c, all.at[i].network);

		if (net && (!net->project || strchr(l->g->name, ':')))
			return true;
	}
	return false;
}

static bool is_hidden_by_router(const struct peer_look *l, const struct vm *vm)
{
	const struct vm_nics *nics = firewall_nics_of(l->c, vm);

	for (size_t i = 0; i < nics->count; i++)
		if (name_list_has(&l->bridges, nics->at[i].bridge))
			return false;
	return nics->count && l->bridges.count && !has_routed_address(l, vm) &&
	       !(vm->firewall.nics && strstr(vm->firewall.nics, "addresses="));
}

enum doubt { NO_DOUBT, BEHIND_ROUTER, IS_ROUTER, LENDS, DOUBTS };

static enum doubt doubt_of(const struct peer_look *l, const struct vm *vm, bool allows)
{
	_cleanup_vm_facts_ struct vm_facts facts = {0};
	enum doubt doubt = NO_DOUBT;

	if (is_hidden_by_router(l, vm))
		return BEHIND_ROUTER;
	vm_facts_read(l->c, kept_cache_main(), vm, &facts);
	for (const struct vm_nic *nic = facts.nics->at;
	     allows && nic < facts.nics->at + facts.nics->count; nic++) {
		_cleanup_nic_facts_ struct nic_facts n =
		    nic_facts_of(&facts, nic->mac, nic->bridge);

		if (n.addresses.count || !name_list_has(&l->bridges, nic->bridge) ||
		    !gate_open(l->c, GATE_PEER_PLACES))
			continue;
		if (n.may_route)
			doubt = IS_ROUTER;
		else if (facts.has_several_networks && !n.guards && !doubt)
			doubt = LENDS;
	}
	return doubt;
}

static bool was_peer(const struct firewall_rule *r, const struct former_vm *vm)
{
	if (r->peer == PEER_TAG)
		return tags_have(vm->tags, r->name);
	return r->peer == PEER_VM && strlen(vm->name) == strcspn(r->name, "@") &&
	       text_starts(r->name, vm->name);
}

/* An owner may take no name or tag of the administrators' rules, but a VM that comes back has its own. */
static void warn_of_former_peers(const struct peer_look *l, const struct firewall_rule *r,
				 const char *peer, struct command_plan *plan)
{
	const struct projects *all = cluster_projects(l->c);
	const struct former_vm *latest = NULL;
	size_t count = 0;

	for (const struct former_vm *vm = all->former; vm < all->former + all->n_former; vm++) {
		if (!cluster_project(l->c, vm->project) || !was_peer(r, vm))
			continue;
		count++;
		if (!latest || vm->index > latest->index)
			latest = vm;
	}
	if (latest)
		command_plan_warn(plan,
				  hv_xasprintf("%s also matches the removed VM %s of project %s%s, "
					       "if an owner restores it",
					       peer, latest->name, latest->project,
					       count > 1 ? ", or an earlier one" : ""));
}

static void warn_of_peer(struct peer_look *l, const char *text, bool allows,
			 struct command_plan *plan)
{
	static const char *const lacks[] = {[PEER_TAG] = "has the tag",
					    [PEER_PROJECT] = "is in project",
					    [PEER_GROUP] = "is in group"};
	static const char *const effects[DOUBTS] = {
	    [BEHIND_ROUTER] = "does not match VMs behind a router",
	    [IS_ROUTER] = "does not match VMs that may be routers",
	    [LENDS] = "also matches what these unguarded VMs pass on if they are routers"};
	struct firewall_rule r;
	_cleanup_free_ char *fault = firewall_rule_read(text, &r);
	_cleanup_free_ char *name = fault ? NULL : firewall_peer_name("", &r);
	_cleanup_(set_done) struct set vms = {0};
	struct buffer names[DOUBTS] = {0};
	size_t counts[DOUBTS] = {0}, all = 0;

	if (!name || name_list_has(&l->seen, name) || l->told == PEERS_TOLD)
		return;
	name_list_add(&l->seen, name);
	vms = likely_peers(l, &r);
	for (size_t i = 0; i < vms.count; i++) {
		const struct vm *vm = vms.items[i];
		const enum doubt doubt = is_peer(l, &r, vm) ? doubt_of(l, vm, allows) : DOUBTS;

		all += doubt != DOUBTS;
		if (doubt != DOUBTS && counts[doubt]++ < NAMES_TOLD && doubt)
			buffer_join(&names[doubt], ", ", "%s", vm->name);
	}
	l->told += !all || counts[NO_DOUBT] < all;
	if (!all && r.peer == PEER_VM)
		command_plan_warn(plan, hv_xasprintf("%s matches no NIC yet", name));
	else if (!all)
		command_plan_warn(
		    plan,
		    hv_xasprintf("no VM%s %s %s yet",
				 firewall_belongs_to(l->g->name, NULL) ? "" : " of the project",
				 lacks[r.peer], r.name));
	if (allows && firewall_belongs_to(l->g->name, NULL))
		warn_of_former_peers(l, &r, name, plan);
	for (enum doubt doubt = BEHIND_ROUTER; doubt < DOUBTS; doubt++) {
		if (counts[doubt] > NAMES_TOLD)
			buffer_printf(&names[doubt], " and %zu more", counts[doubt] - NAMES_TOLD);
		if (counts[doubt])
			command_plan_warn(plan,
					  hv_xasprintf("%s %s, until 'nic set' gives them "
						       "addresses=: %s",
						       name, effects[doubt], names[doubt].data));
		buffer_done(&names[doubt]);
	}
}

static void warn_of_peers(struct peer_look *l, const Hv__FirewallParts *added,
			  struct command_plan *plan)
{
	for (enum firewall_action k = 0; k < RULE_ACTIONS; k++)
		for (size_t i = 0; i < RULES_OF(added, k).count; i++)
			warn_of_peer(l, RULES_OF(added, k).at[i],
				     k == RULE_ALLOW || k == RULE_EXCEPT, plan);
	for (size_t i = 0; i < added->n_tags; i++) {
		_cleanup_free_ char *rule = hv_xasprintf("any,from=tag:%s", added->tags[i]);

		warn_of_peer(l, rule, false, plan);
	}
}

enum hv_rc prepare_firewall_set(const struct cluster *c, const Hv__FirewallSet *set,
				struct command_plan *plan)
{
	_cleanup_(firewall_group_done) struct firewall_group g = {0};
	struct answer a = firewall_set_plan(c, set, &g);
	struct peer_look look = {.c = c, .g = &g, .set = set};

	if (a.rc != HV_OK) {
		plan->text = a.text;
		plan->hint = plan->own_hint = a.hint;
		plan->wording = a.wording;
		return a.rc;
	}
	a.rc = check_rule_traps(c, &g, set, plan);
	if (a.rc == HV_OK)
		a.rc = check_members(c, &g, set, &look.bridges, plan);
	if (set->added)
		warn_of_peers(&look, set->added, plan);
	name_list_done(&look.bridges);
	name_list_done(&look.seen);
	return a.rc;
}
