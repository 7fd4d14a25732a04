/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Refuses a group for a VM that cannot be filtered, and warns of peers that match no VM. */
#include "clusterd/firewall/prepare.h"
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

/* Also collects the bridges of the group's VMs. */
static enum hv_rc check_members(const struct cluster *c, const struct firewall_group *g,
				const Hv__FirewallSet *set, struct name_list *bridges,
				struct command_plan *plan)
{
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
	_cleanup_free_ char *fault = firewall_rule_read(text, &r);
	_cleanup_free_ char *name = fault ? NULL : firewall_peer_name("", &r);
	_cleanup_buffer_ struct buffer hidden = {0};
	size_t n_hidden = 0;
	bool any = false;

	if (!name || name_list_has(&l->seen, name) || l->told == PEERS_TOLD)
		return;
	name_list_add(&l->seen, name);
	for (size_t i = 0; i < cluster_vm_count(l->c); i++) {
		const struct vm *vm = cluster_vm_at(l->c, i);

		if (!is_peer(l, &r, vm))
			continue;
		any = true;
		if (is_hidden_by_router(l, vm) && n_hidden++ < NAMES_TOLD)
			buffer_join(&hidden, ", ", "%s", vm->name);
	}
	l->told += !any || n_hidden;
	if (!any)
		command_plan_warn(
		    plan,
		    hv_xasprintf("no VM%s %s %s yet",
				 firewall_belongs_to(l->g->name, NULL) ? "" : " of the project",
				 lacks[r.peer], r.name));
	if (n_hidden > NAMES_TOLD)
		buffer_printf(&hidden, " and %zu more", n_hidden - NAMES_TOLD);
	if (n_hidden)
		command_plan_warn(plan, hv_xasprintf("%s does not match VMs behind a router, until "
						     "'nic set' gives them addresses=: %s",
						     name, hidden.data));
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
	a.rc = check_members(c, &g, set, &look.bridges, plan);
	if (set->added)
		warn_of_peers(&look, set->added, plan);
	name_list_done(&look.bridges);
	name_list_done(&look.seen);
	return a.rc;
}
