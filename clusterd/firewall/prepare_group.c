/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Refuses a group for a VM that cannot be filtered, and warns of what its change does to VMs. */
#include "clusterd/firewall/openings.h"
#include "clusterd/firewall/prepare.h"
#include "proto/tags.h"
#include "resource/controller/firewall/firewall.h"

#define PEERS_TOLD 5

/* `g` is the planned group; NULL: it is removed. */
static bool will_have(const struct firewall_group *g, const Hv__FirewallSet *set,
		      const struct vm *vm)
{
	if (!g)
		return false;
	if (set->added && texts_have(set->added->vms, set->added->n_vms, vm->name))
		return true;
	if (set->removed && texts_have(set->removed->vms, set->removed->n_vms, vm->name))
		return firewall_selects(g, vm);
	return firewall_has_vm(g, vm);
}

static void warn_of_leavers(const struct cluster *c, const struct firewall_group *old,
			    const struct firewall_group *g, const Hv__FirewallSet *set,
			    struct command_plan *plan)
{
	struct some_vms open = {0}, others = {0};

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		_cleanup_name_list_ struct name_list groups = {0};

		if (!firewall_has_vm(old, vm) || will_have(g, set, vm) || vm_is_replica_copy(vm))
			continue;
		groups = firewall_groups_of(c, vm);
		some_vms_add_if(groups.count == 1 ? &open : &others, vm->name, true);
	}
	some_vms_warn(&open, "VMs leave their last firewall group, and are OPEN", plan);
	some_vms_warn(&others, "VMs leave the group, and keep their other ones", plan);
}

static void warn_of_openings(const struct cluster *c, const char *name,
			     const struct firewall_group *g, const Hv__FirewallSet *set,
			     struct command_plan *plan)
{
	const struct firewall_group *old = cluster_firewall_group(c, name);
	struct openings openings = {.c = c, .planned = g};

	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		const bool member = will_have(g, set, vm);
		_cleanup_name_list_ struct name_list before = {0};
		_cleanup_name_list_ struct name_list after = {0};

		if (!member && (!firewall_has_vm(old, vm) || vm_is_replica_copy(vm)))
			continue;
		before = firewall_groups_of(c, vm);
		after = firewall_groups_of(c, vm);
		if (member)
			name_list_add(&after, name);
		else
			name_list_remove(&after, name);
		openings_add(&openings, vm->name, &before, &after);
	}
	openings_warn(&openings, plan);
}

/* Also collects the bridges of the group's VMs. */
static enum hv_rc check_members(const struct cluster *c, const struct firewall_group *g,
				const Hv__FirewallSet *set, struct name_list *bridges,
				struct command_plan *plan)
{
	const bool lets_nothing_in = firewall_admits_nothing(c, &(struct vm){0}, g);
	const struct firewall_group *old = cluster_firewall_group(c, g->name);
	const bool limits_out = firewall_allows_any(g, true),
		   limited_out = firewall_allows_any(old, true);
	struct some_vms closed = {0}, stopped = {0}, kept_in = {0};
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);
		const struct vm_nics *nics = will_have(g, set, vm) ? firewall_nics_of(c, vm) : NULL;

		if (!nics)
			continue;
		if (nics->obstacle && !firewall_binds(c, vm))
			rc = firewall_refuse_nics(vm->name, nics, plan);
		for (size_t k = 0; k < nics->count; k++)
			name_list_add(bridges, nics->at[k].bridge);
		some_vms_add_if(vm->node ? &closed : &stopped, vm->name,
				lets_nothing_in && firewall_admits_nothing(c, vm, g) &&
				    !firewall_admits_nothing(c, vm, NULL));
		some_vms_add_if(&kept_in, vm->name,
				limits_out && !(limited_out && firewall_has_vm(old, vm)));
	}
	some_vms_warn(&closed, "running VMs accept no new connection, because no rule allows one",
		      plan);
	some_vms_warn(&stopped, "stopped VMs will accept no connection, because no rule allows one",
		      plan);
	some_vms_warn(&kept_in, "VMs can connect only to what a rule with to= allows", plan);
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

static bool is_peer(const struct peer_look *l, const struct firewall_rule *r, const struct vm *vm)
{
	if (!firewall_belongs_to(l->g->name, NULL) && !firewall_belongs_to(l->g->name, vm->project))
		return false;
	if (r->peer == PEER_TAG)
		return tags_have(vm->tags, r->name);
	if (r->peer == PEER_PROJECT)
		return vm->project && strcmp(vm->project, r->name) == 0;
	return strcmp(r->name, l->g->name) == 0
		   ? will_have(l->g, l->set, vm)
		   : firewall_has_vm(cluster_firewall_group(l->c, r->name), vm);
}

static bool is_hidden_by_router(const struct peer_look *l, const struct vm *vm)
{
	const struct vm_nics *nics = firewall_nics_of(l->c, vm);

	for (size_t i = 0; i < nics->count; i++)
		if (name_list_has(&l->bridges, nics->at[i].bridge))
			return false;
	return nics->count && l->bridges.count &&
	       !(vm->firewall.nics && strstr(vm->firewall.nics, "addresses="));
}

static void warn_of_peer(struct peer_look *l, const char *text, struct command_plan *plan)
{
	static const char *const lacks[] = {[PEER_TAG] = "has the tag",
					    [PEER_PROJECT] = "is in project",
					    [PEER_GROUP] = "is in group"};
	struct firewall_rule r;
	_cleanup_free_ char *fault = firewall_rule_read(text, &r), *what = NULL;
	_cleanup_free_ char *name = fault ? NULL : firewall_peer_name("", &r);
	struct some_vms hidden = {0};
	bool any = false;

	if (!name || name_list_has(&l->seen, name) || l->told == PEERS_TOLD)
		return;
	name_list_add(&l->seen, name);
	for (size_t i = 0; i < cluster_vm_count(l->c); i++) {
		const struct vm *vm = cluster_vm_at(l->c, i);

		if (!is_peer(l, &r, vm))
			continue;
		any = true;
		some_vms_add_if(&hidden, vm->name, is_hidden_by_router(l, vm));
	}
	l->told += !any || hidden.count;
	if (!any)
		command_plan_warn(
		    plan,
		    hv_xasprintf("no VM%s %s %s yet",
				 firewall_belongs_to(l->g->name, NULL) ? "" : " of the project",
				 lacks[r.peer], r.name));
	what = hv_xasprintf(
	    "%s does not match VMs behind a router, until 'nic set' gives them addresses=", name);
	some_vms_warn(&hidden, what, plan);
}

static void warn_of_peers(struct peer_look *l, const Hv__FirewallParts *added,
			  struct command_plan *plan)
{
	for (size_t i = 0; i < added->n_allow; i++)
		warn_of_peer(l, added->allow[i], plan);
	for (size_t i = 0; i < added->n_deny; i++)
		warn_of_peer(l, added->deny[i], plan);
	for (size_t i = 0; i < added->n_tags; i++) {
		_cleanup_free_ char *rule = hv_xasprintf("any,from=tag:%s", added->tags[i]);

		warn_of_peer(l, rule, plan);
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
	warn_of_openings(c, set->name, &g, set, plan);
	a.rc = check_members(c, &g, set, &look.bridges, plan);
	warn_of_leavers(c, cluster_firewall_group(c, set->name), &g, set, plan);
	if (set->added)
		warn_of_peers(&look, set->added, plan);
	name_list_done(&look.bridges);
	name_list_done(&look.seen);
	return a.rc;
}

enum hv_rc prepare_firewall_remove(const struct cluster *c, const Hv__FirewallRemove *remove,
				   struct command_plan *plan)
{
	warn_of_openings(c, remove->name, NULL, NULL, plan);
	warn_of_leavers(c, cluster_firewall_group(c, remove->name), NULL, NULL, plan);
	return HV_OK;
}
