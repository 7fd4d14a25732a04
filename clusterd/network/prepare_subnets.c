/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks a network's new subnets against the guests that are on it. */
#include "clusterd/firewall/prepare.h"
#include "clusterd/network/free_address.h"
#include "clusterd/network/lease_index.h"
#include "clusterd/network/nic_facts.h"
#include "clusterd/network/prepare.h"
#include "proto/network_name.h"
#include "resource/controller/network/network.h"
#include "resource/state/project.h"

#include <sys/socket.h>

#define NAMES_TOLD 5

struct told {
	struct buffer names;
	size_t count;
	const struct vm *last;
};

static void note(struct told *t, const struct vm *vm)
{
	if (vm == t->last) /* for another of its NICs */
		return;
	t->last = vm;
	if (t->count++ < NAMES_TOLD)
		buffer_join(&t->names, ", ", "%s", vm->name);
}

static void warn(struct command_plan *plan, struct told *t, const char *text)
{
	if (t->count > NAMES_TOLD)
		buffer_printf(&t->names, " and %zu more", t->count - NAMES_TOLD);
	if (t->count)
		command_plan_warn(plan, hv_xasprintf("%s: %s", text, t->names.data));
	buffer_done(&t->names);
}

/* A guarded router that the cluster knows by no address would be cut off. */
static bool may_be_barred_gateway(const struct vm_facts *facts, const struct vm_nic *nic,
				  const struct subnet_facts *f)
{
	_cleanup_nic_facts_ struct nic_facts n = nic_facts_of(facts, nic->mac, nic->bridge);
	const struct ip_text gateway = ip_text(&f->gateway);

	return f->gateway.family && (n.guards & GUARD_ADDRESS) && !n.addresses.count &&
	       (!nic->given.count || name_list_has(&nic->given, gateway.text));
}

static void warn_of_guests(const struct address_search *s, bool is_first, bool has_new_gateway,
			   struct command_plan *plan)
{
	struct told without = {0}, routers = {0};

	for (size_t i = 0; i < cluster_vm_count(s->c); i++) {
		const struct vm *vm = cluster_vm_at(s->c, i);
		_cleanup_vm_facts_ struct vm_facts facts = {0};
		const struct vm_nic *nic;

		vm_facts_read(s->c, s->kept, vm, &facts);
		for (nic = facts.nics->at; nic < facts.nics->at + facts.nics->count; nic++) {
			if (strcmp(nic->bridge, s->net->bridge) != 0)
				continue;
			if (is_first)
				note(&without, vm);
			if (has_new_gateway && may_be_barred_gateway(&facts, nic, &s->subnet))
				note(&routers, vm);
		}
	}
	warn(plan, &without,
	     "these VMs get no address of the new subnet until 'hvcluster nic set VM NIC ip=auto', "
	     "and "
	     "only their --ip and addresses= are known to be taken");
	warn(plan, &routers,
	     "no guarded guest can use the gateway's address; if one of these VMs is the gateway, "
	     "it needs 'hvcluster nic set VM NIC ip=gateway'");
}

static enum hv_rc check_subnet(struct address_search *s, const struct subnets *old, int family,
			       struct command_plan *plan)
{
	struct subnet_facts was;
	const bool is_first = !subnet_facts(old, family, &was);
	const struct given_address *router;
	bool has_new_gateway;

	if (!subnet_facts(&s->net->subnets, family, &s->subnet))
		return HV_OK;
	if (ip_compare(&s->subnet.server, &was.server) != 0 && s->subnet.server.family &&
	    address_use_of(s, &s->subnet.server).is_taken) {
		command_plan_text(plan,
				  "the DHCP server would have the address %s, which is in use",
				  ip_text(&s->subnet.server).text);
		command_plan_hint(plan, "another one with " OPT("--dhcp-address"));
		return HV_EXISTS;
	}
	has_new_gateway = ip_compare(&s->subnet.gateway, &was.gateway) != 0;
	router = given_address_find(s->c, s->net->name, &s->subnet.gateway);
	if (has_new_gateway && router)
		command_plan_warn(
		    plan, hv_xasprintf("VM %s has %s, so it becomes the gateway, and may route",
				       router->vm->name, ip_text(&router->ip).text));
	if (!is_first &&
	    (has_new_gateway || (was.server.family && s->subnet.server.family &&
				 ip_compare(&s->subnet.server, &was.server) != 0)) &&
	    given_address_count(s->c, s->net->name))
		command_plan_warn(
		    plan,
		    hv_xstrdup("guests keep the former gateway and name server until they renew "
			       "their leases; "
			       "those with fixed addresses until 'hvcluster vm cloud-init set "
			       "VM --ip auto'"));
	if (is_first || has_new_gateway)
		warn_of_guests(s, is_first, has_new_gateway, plan);
	return HV_OK;
}

static void warn_of_losses(const struct cluster *c, const struct network *net,
			   struct command_plan *plan)
{
	const struct given_address *given;
	struct told losers = {0};
	struct subnet_facts f;

	for (size_t i = 0; (given = given_address_at(c, net->name, i)); i++)
		if (!subnet_facts(&net->subnets, given->ip.family, &f) ||
		    !subnet_can_give(&f, &given->ip))
			note(&losers, given->vm);
	warn(
	    plan, &losers,
	    "these VMs lose an address, and get another one by 'hvcluster nic set VM NIC ip=auto'");
}

void warn_of_ending_leases(const struct cluster *c, const struct network *net,
			   struct command_plan *plan)
{
	const struct given_address *given;
	struct told clients = {0};

	for (size_t i = 0; net->subnets.dhcp && (given = given_address_at(c, net->name, i)); i++)
		if (given->ip.family == given_address_at(c, net->name, 0)->ip.family)
			note(&clients, given->vm);
	warn(plan, &clients,
	     "the DHCP and name server ends, so guests that use it LOSE THEIR ADDRESSES within an "
	     "hour");
}

static void warn_of_others(const struct subnets *old, const struct subnets *next,
			   struct command_plan *plan)
{
	for (size_t i = old->n_of; i < next->n_of; i++)
		if (!next->of[i].range)
			command_plan_warn(
			    plan,
			    hv_xasprintf("new NICs may get any address of %s, also one that a "
					 "machine outside the cluster has: give --range",
					 next->of[i].subnet));
	if (next->dhcp && !old->dhcp)
		command_plan_warn(
		    plan, hv_xasprintf(
			      "the DHCP server takes the address %s, which no other machine may "
			      "have; guests "
			      "may also hear another one on this network, and take its offer first",
			      next->of->server));
}

static bool is_on(const struct cluster *c, const struct vm *vm, const struct network *net)
{
	const struct vm_nics *nics = firewall_nics_of(c, vm);

	for (size_t i = 0; i < nics->count; i++)
		if (strcmp(nics->at[i].bridge, net->bridge) == 0)
			return true;
	return false;
}

/* A host that is left out serves the network no more, but nothing moves its guests. */
static void warn_of_stranded(const struct cluster *c, const struct network *net,
			     const Hv__NetworkAdd *add, struct command_plan *plan)
{
	struct told stranded = {0};

	for (size_t i = 0; add->n_hosts && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (is_on(c, vm, net) && vm->node &&
		    !texts_have(add->hosts, add->n_hosts, cluster_node(c, vm->node)->name))
			note(&stranded, vm);
	}
	warn(plan, &stranded,
	     net->subnets.dhcp ? "these VMs run on hosts that are left out, and GET NO DHCP LEASES "
				 "AND NO NAMES until you migrate them"
			       : "these VMs run on hosts that are left out, and stay there until "
				 "you migrate them");
}

enum hv_rc prepare_network_add(const struct cluster *c, const Hv__NetworkAdd *add,
			       struct command_plan *plan)
{
	const struct network *old = cluster_network(c, add->name);
	const struct subnets *before = old ? &old->subnets : &(struct subnets){0};
	_cleanup_free_ char *bridge = old ? hv_xstrdup(old->bridge) : network_bridge_of(add);
	struct network net = {add->name, bridge, .vni = old ? old->vni != 0 : add->is_private != 0};
	struct address_search search = {c, kept_cache_main(), &net, .mac = ""};
	_cleanup_subnets_ struct subnets next = {0};
	_cleanup_free_ char *fault = NULL;
	enum hv_rc rc;

	if (old && !add->only_subnets)
		warn_of_stranded(c, old, add, plan);
	if (!add->subnets)
		return HV_OK;
	if (!gate_open(c, GATE_SUBNETS))
		return command_refuse_closed(c, GATE_SUBNETS, plan);
	fault = subnets_plan(before, add->subnets, net.vni, &next);
	if (fault) /* the brain tells it */
		return HV_OK;
	net.subnets = next;
	while (!kept_cache_fill(kept_cache_main(), c))
		continue;
	rc = check_subnet(&search, before, AF_INET, plan);
	rc = rc == HV_OK ? check_subnet(&search, before, AF_INET6, plan) : rc;
	if (rc == HV_OK && add->subnets->force)
		warn_of_losses(c, &net, plan);
	if (rc == HV_OK && old && !next.dhcp)
		warn_of_ending_leases(c, old, plan);
	if (rc == HV_OK && !net.vni)
		warn_of_others(before, &next, plan);
	return rc;
}

/* ---- names, which projects' VMs have only on a network without other projects (dhcp_message.c) */

/* The project whose VMs lose their names on `net` when `project` joins it; NULL: none. */
static const char *loser_of_names(const struct cluster *c, const struct network *net,
				  const char *project)
{
	const char *tenant;

	if (!net || !net->subnets.dhcp || !project || !*project)
		return NULL;
	while (!kept_cache_fill(kept_cache_main(), c))
		continue;
	tenant = lease_index_tenant(kept_cache_main()->leases, net->bridge);
	return tenant && strcmp(tenant, project) != 0 ? tenant : NULL;
}

static void warn_of_names(const struct network *net, const char *loser, const char *project,
			  struct command_plan *plan)
{
	command_plan_warn(plan,
			  hv_xasprintf("the VMs of project %s LOSE THEIR DNS NAMES on network %s "
				       "while project %s has a VM there",
				       loser, net->name, project));
}

/* An owner learns nothing of the other project; the administrator was warned when the network was listed. */
void warn_of_second_project(const struct cluster *c, const struct network *net, const char *project,
			    struct command_plan *plan)
{
	const char *loser = plan->by_owner ? NULL : loser_of_names(c, net, project);

	if (loser)
		warn_of_names(net, loser, project, plan);
}

/* The projects on the network afterwards count, since all VMs of one may go to the other. */
static void warn_of_assignment(const struct cluster *c, const struct network *net,
			       const Hv__ProjectAssign *assign, struct command_plan *plan)
{
	const char *other = NULL;
	bool joins = false;

	for (size_t i = 0; i < assign->n_vms; i++) {
		const struct vm *vm = cluster_vm_by_name(c, assign->vms[i]);

		joins |= vm && is_on(c, vm, net);
	}
	if (!joins || lease_index_is_shared(kept_cache_main()->leases, net->bridge))
		return;
	for (size_t i = 0; !other && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (vm->project && strcmp(vm->project, assign->project) != 0 && is_on(c, vm, net) &&
		    !texts_have(assign->vms, assign->n_vms, vm->name))
			other = vm->project;
	}
	if (other)
		warn_of_names(net, other, assign->project, plan);
}

/* A project that only lists the network counts too: its owners may join at any time, unwarned. */
static void warn_of_listing(const struct cluster *c, const struct network *net,
			    const Hv__ProjectSet *set, struct command_plan *plan)
{
	const struct projects *all = cluster_projects(c);
	const char *loser = loser_of_names(c, net, set->name);

	if (!texts_have(set->networks, set->n_networks, net->name) ||
	    project_may_use(cluster_project(c, set->name), net))
		return;
	for (size_t i = 0; !loser && i < all->n_items; i++)
		if (project_may_use(&all->items[i], net))
			loser = all->items[i].name;
	if (loser)
		warn_of_names(net, loser, set->name, plan);
}

void warn_of_shared_networks(const struct cluster *c, const Hv__Command *cmd,
			     struct command_plan *plan)
{
	const bool lists = cmd->body_case == HV__COMMAND__BODY_PROJECT_SET;
	const bool assigns = cmd->body_case == HV__COMMAND__BODY_PROJECT_ASSIGN &&
			     *cmd->project_assign->project && !cmd->project_assign->restored;

	for (size_t i = 0; (lists || assigns) && i < cluster_network_count(c); i++) {
		const struct network *net = cluster_network_at(c, i);

		if (net->subnets.dhcp && lists)
			warn_of_listing(c, net, cmd->project_set, plan);
		else if (net->subnets.dhcp)
			warn_of_assignment(c, net, cmd->project_assign, plan);
	}
}
