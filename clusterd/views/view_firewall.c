/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The firewall groups and their VMs. The client asks the hosts for the counters. */
#include "clusterd/views/view_firewall.h"

#include "clusterd/firewall/prepare.h"
#include "clusterd/grants/sight.h"
#include "clusterd/network/nic_facts.h"
#include "proto/message.h"
#include "resource/controller/firewall/firewall.h"

#define LIST_NAMES 20
#define SHOW_NAMES 500
#define SHOWN_GROUPS 64 /* of a VM */
#define PROBLEMS_TOLD 3

struct members {
	uint32_t count;
	const struct vm **first;
	size_t n_first;
};

/* The VMs that the caller sees, for each group, from one pass. */
static struct members *members_of_all(const struct view *v, const struct firewall_group *only)
{
	const struct firewall *all = cluster_firewall(v->c);
	struct members *members = hv_xcalloc(all->n_groups + 1, sizeof(*members));

	for (size_t i = 0; all->n_groups && i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		_cleanup_name_list_ struct name_list groups = {0};

		if (sight_has_vm(v, vm))
			groups = firewall_groups_of(v->c, vm);
		for (size_t k = 0; k < groups.count; k++) {
			const struct firewall_group *g = cluster_firewall_group(v->c, groups.at[k]);
			struct members *m = firewall_lacks(v->c, vm, groups.at[k])
						? NULL
						: &members[g - all->groups];

			if (m && m->count++ < (g == only ? SHOW_NAMES : LIST_NAMES))
				MESSAGE_APPEND(m, first, vm);
		}
	}
	return members;
}

static Hv__FirewallGroupInfo *info_of(const struct view *v, const struct firewall_group *g,
				      const struct members *m)
{
	Hv__FirewallGroupInfo *info = MESSAGE_NEW(firewall_group_info);
	_cleanup_free_ char *project = firewall_group_project(g->name);

	info->name = view_str(g->name);
	info->project = view_str(project);
	info->description = view_str(g->description);
#define X(list) texts_set(&info->list, &info->n_##list, g->list, g->n_##list);
	FIREWALL_LISTS(X)
#undef X
	info->incoming = view_str(firewall_default_word(g->incoming, false));
	info->outgoing = view_str(firewall_default_word(g->outgoing, true));
	info->editable = v->role == ADMIN ||
			 (project && v->rights && rights_on_project(v->rights, project) >= OWNER);
	info->vms = m->count;
	for (size_t i = 0; i < m->n_first; i++) {
		MESSAGE_APPEND(info, names, view_str(m->first[i]->name));
		if (firewall_is_named(g->name, m->first[i]))
			MESSAGE_APPEND(info, named, view_str(m->first[i]->name));
	}
	return info;
}

enum hv_rc view_firewall_list(const struct view *v, const Hv__FirewallListRequest *req,
			      Hv__ControlResponse *r)
{
	const struct firewall *all = cluster_firewall(v->c);
	const struct firewall_group *only = cluster_firewall_group(v->c, req->name);
	const struct vm *vm = cluster_vm_by_name(v->c, req->vm);
	_cleanup_message_ Hv__FirewallListResponse *list = MESSAGE_NEW(firewall_list_response);
	_cleanup_free_ struct members *members = NULL;
	struct view_budget budget = {.left = VIEW_BYTES};

	if (*req->vm && !vm)
		return view_fail(r, HV_NOT_FOUND, "hvcluster vm list",
				 "there is no VM " SUBJECT_CUT(64), req->vm);
	members = members_of_all(v, only);
	for (size_t i = 0; i < all->n_groups; i++) {
		const struct firewall_group *g = &all->groups[i];
		const bool wanted = (*req->name ? g == only : strcmp(g->name, req->after) > 0) &&
				    (!vm || firewall_has_vm(g, vm));

		if (wanted && !list->more && (members[i].count || sight_has_firewall_group(v, g)))
			list->more = !view_add(&budget, &list->groups, &list->n_groups,
					       info_of(v, g, &members[i]));
		free(members[i].first);
	}
	if (*req->name && !list->n_groups)
		return view_fail(r, HV_NOT_FOUND, FIREWALL_LIST_HINT,
				 "there is no firewall group " SUBJECT_CUT(127), req->name);
	list->upgrading = !gate_open(v->c, GATE_FIREWALL);
	r->body_case = HV__CONTROL_RESPONSE__BODY_FIREWALL_LIST;
	r->firewall_list = steal_ptr(list);
	return HV_OK;
}

enum hv_rc view_firewall_try(const struct view *v, const Hv__FirewallSet *req,
			     Hv__ControlResponse *r)
{
	_cleanup_(command_plan_done) struct command_plan plan = {0};
	enum hv_rc rc = gate_open(v->c, GATE_FIREWALL)
			    ? prepare_firewall_set(v->c, req, &plan)
			    : command_refuse_closed(v->c, GATE_FIREWALL, &plan);

	if (rc != HV_OK)
		return view_pass_on(r, rc, plan.hint, plan.text, plan.wording);
	r->body_case = HV__CONTROL_RESPONSE__BODY_FIREWALL_TRY;
	r->firewall_try = MESSAGE_NEW(firewall_tried);
	r->firewall_try->warning = view_str(plan.warning);
	return HV_OK;
}

/* ---- in other views */

static char *problem_of(const struct cluster *c, const struct vm *vm)
{
	char *text = firewall_closed_text(c, vm);

	if (text || !firewall_is_lost_at_site(c, vm))
		return text;
	return hv_xasprintf("VM %s would run OPEN at site %s, which has no firewall, so a failover "
			    "leaves it stopped: upgrade that site",
			    vm->name, vm->replica->site);
}

void view_vm_firewall(const struct view *v, const struct vm *vm, struct view_budget *b,
		      Hv__VmShowResponse *show)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(v->c, vm);
	_cleanup_free_ char *problem = problem_of(v->c, vm);
	size_t bytes = problem ? strlen(problem) : 0;

	show->firewall_problem = view_str(problem);
	for (size_t i = 0; i < groups.count && i < SHOWN_GROUPS && sight_has_vm(v, vm); i++) {
		MESSAGE_APPEND(show, firewall_groups, view_str(groups.at[i]));
		bytes += strlen(groups.at[i]) + 4;
	}
	b->left -= bytes < b->left ? bytes : b->left;
}

void view_nic_guard(const struct cluster *c, const struct vm *vm, Hv__NicInfo *nic)
{
	_cleanup_vm_facts_ struct vm_facts facts;
	_cleanup_nic_facts_ struct nic_facts n = {0};

	vm_facts_read(c, NULL, vm, &facts);
	n = nic_facts_of(&facts, nic->mac, nic->source);
	nic->guard = firewall_guards_text(n.guards);
	texts_set(&nic->addresses, &nic->n_addresses, n.listed->addresses.at,
		  n.listed->addresses.count);
	texts_set(&nic->ips, &nic->n_ips, n.given.at, n.given.count);
	nic->gateway = n.is_gateway;
	if (n.serves & GUARD_DHCP)
		MESSAGE_APPEND(nic, serves, view_str("dhcp"));
	if (n.serves & GUARD_ROUTER)
		MESSAGE_APPEND(nic, serves, view_str("router"));
}

/* A NIC's address from the log replaces what `--ip` has noted in that family. */
void view_given_addresses(const struct cluster *c, const struct vm *vm, const struct vm_nics *nics,
			  const struct xpath_values *noted, char ***list, size_t *count)
{
	_cleanup_message_ Hv__VmDetails *found = MESSAGE_NEW(vm_details);
	_cleanup_name_list_ struct name_list replaced = {0};
	struct nic_addresses all;

	nic_addresses_read(vm->nic_addresses, &all);
	for (const struct vm_nic *nic = nics->at; all.count && nic < nics->at + nics->count;
	     nic++) {
		const struct nic_address *e =
		    nic_addresses_find(&all, nic->mac, cluster_network_on(c, nic->bridge));

		for (size_t i = 0; e && i < ARRAY_SIZE(e->ip); i++)
			if (e->ip[i].family)
				MESSAGE_APPEND(found, given_addresses,
					       view_str(ip_text(&e->ip[i]).text));
		for (size_t i = 0; e && i < nic->given.count; i++)
			if (e->ip[strchr(nic->given.at[i], ':') != NULL].family)
				name_list_add(&replaced, nic->given.at[i]);
	}
	for (size_t i = 0; i < noted->count; i++)
		if (!name_list_has(&replaced, noted->at[i]))
			MESSAGE_APPEND(found, given_addresses, view_str(noted->at[i]));
	texts_set(list, count, found->given_addresses, found->n_given_addresses);
}

void view_firewall_warnings(const struct view *v, Hv__StatusResponse *s)
{
	char *closing = firewall_upgrade_warning(v->c, v->kept);
	size_t count = 0;

	if (closing)
		MESSAGE_APPEND(s, warnings, closing);
	for (size_t i = 0; i < cluster_vm_count(v->c); i++) {
		const struct vm *vm = cluster_vm_at(v->c, i);
		_cleanup_free_ char *problem =
		    vm->firewall.groups || vm->replica ? problem_of(v->c, vm) : NULL;

		if (problem && count++ < PROBLEMS_TOLD)
			MESSAGE_APPEND(s, warnings, steal_ptr(problem));
	}
	if (count > PROBLEMS_TOLD)
		MESSAGE_APPEND(s, warnings,
			       hv_xasprintf("%zu more VMs have such a problem with their firewall",
					    count - PROBLEMS_TOLD));
}
