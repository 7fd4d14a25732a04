/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/firewall/openings.h"

#include "proto/firewall_rule.h"
#include "proto/message.h"

#include <netinet/in.h>

#define NAMES_TOLD 20
#define NEARLY_ALL_PORTS 60000 /* as in tcp/1-24,26-65535 */

enum { INCOMING, OUTGOING };
enum { TCP4 = 1, TCP6 = 2, UDP4 = 4, UDP6 = 8, ALL_TRAFFIC = 15 };

/* The whole protocols that a group's rules of one direction allow or deny. */
struct way_reach {
	unsigned to_all, to_peers; /* allowed on all ports: for everybody, or for some */
	unsigned to_new_peers;	   /* by rules that the stored group lacks */
	unsigned denied;	   /* on all ports, for everybody */
	bool allows;		   /* anything at all */
};

struct group_reach {
	bool read;
	struct way_reach ways[2];
};

/* The same for all groups of a VM. */
struct vm_reach {
	unsigned to_all, to_new_peers;
	size_t narrow_groups; /* that allow something, but not everything */
};

void some_vms_add_if(struct some_vms *some, const char *name, bool counts)
{
	if (counts && some->count++ < NAMES_TOLD)
		buffer_join(&some->names, ", ", "%s", name);
}

void some_vms_warn(struct some_vms *some, const char *what, struct command_plan *plan)
{
	if (some->count > NAMES_TOLD)
		buffer_printf(&some->names, " and %zu more", some->count - NAMES_TOLD);
	if (some->count)
		command_plan_warn(plan, hv_xasprintf("%s: %s", what, some->names.data));
	buffer_done(&some->names);
	some->count = 0;
}

/* The traffic of which the rule matches at least so many ports. */
static unsigned traffic_of(const struct firewall_rule *r, unsigned least_ports)
{
	unsigned ports = r->n_ports ? 0 : UINT16_MAX;
	unsigned traffic = r->protocol == PROTOCOL_ANY	? ALL_TRAFFIC
			   : r->protocol == IPPROTO_TCP ? TCP4 | TCP6
			   : r->protocol == IPPROTO_UDP ? UDP4 | UDP6
							: 0;

	for (size_t i = 0; i < r->n_ports; i++)
		ports += r->ports[i].last - r->ports[i].first + 1U;
	if (r->peer == PEER_SUBNET)
		traffic &= r->subnet.family == AF_INET ? TCP4 | UDP4 : TCP6 | UDP6;
	return ports >= least_ports ? traffic : 0;
}

static void read_group(const struct firewall_group *g, const struct firewall_group *stored,
		       struct group_reach *ret)
{
	for (size_t i = 0; i < g->n_allow + g->n_deny; i++) {
		const char *text = i < g->n_allow ? g->allow[i] : g->deny[i - g->n_allow];
		struct firewall_rule r;
		_cleanup_free_ char *fault = firewall_rule_read(text, &r);
		struct way_reach *way;
		bool for_all;

		if (fault)
			continue;
		way = &ret->ways[r.outgoing];
		for_all = r.peer == PEER_ANY || (r.peer == PEER_SUBNET && !r.prefix);
		if (i >= g->n_allow) {
			way->denied |= for_all ? traffic_of(&r, UINT16_MAX) : 0;
			continue;
		}
		way->allows = true;
		*(for_all ? &way->to_all : &way->to_peers) |= traffic_of(&r, NEARLY_ALL_PORTS);
		if (!for_all && !(stored && texts_have(stored->allow, stored->n_allow, text)))
			way->to_new_peers |= traffic_of(&r, NEARLY_ALL_PORTS);
	}
	ret->read = true;
}

/* Reads each group once, because thousands of VMs may have it. NULL: there is no such group. */
static const struct group_reach *reach_of_group(struct openings *o, const char *name, bool after)
{
	const struct firewall *f = cluster_firewall(o->c);
	const struct firewall_group *stored = cluster_firewall_group(o->c, name);
	const bool planned = after && o->planned && strcmp(o->planned->name, name) == 0;
	struct group_reach *reach;

	if (!stored && !planned)
		return NULL;
	if (!o->known)
		o->known = hv_xcalloc(f->n_groups + 1, sizeof(*o->known));
	reach = &o->known[planned ? f->n_groups : (size_t)(stored - f->groups)];
	if (!reach->read)
		read_group(planned ? o->planned : stored, stored, reach);
	return reach;
}

/*
 * As firewall_judge() has it, a packet must pass the administrators' groups and the project's.
 * `before` is NULL if `groups` are the present ones.
 */
static struct vm_reach reach_of_vm(struct openings *o, const struct name_list *groups,
				   const struct name_list *before, int direction)
{
	struct way_reach sides[2] = {0};
	struct vm_reach reach = {.to_all = ALL_TRAFFIC};
	unsigned passes = ALL_TRAFFIC; /* for anybody */
	size_t narrow[2] = {0};

	for (size_t i = 0; i < groups->count; i++) {
		const struct group_reach *g = reach_of_group(o, groups->at[i], before != NULL);
		const bool of_project = !firewall_belongs_to(groups->at[i], NULL);
		struct way_reach *side = &sides[of_project];
		const struct way_reach *way;

		if (!g) /* a VM that lacks a group passes no packet */
			return (struct vm_reach){0};
		way = &g->ways[direction];
		side->allows |= way->allows || direction == INCOMING;
		side->to_all |= way->to_all;
		side->to_peers |= way->to_peers;
		side->denied |= way->denied;
		narrow[of_project] += way->allows && !way->to_all;
		if (before)
			reach.to_new_peers |= name_list_has(before, groups->at[i])
						  ? way->to_new_peers
						  : way->to_peers;
	}
	for (size_t i = 0; i < ARRAY_SIZE(sides); i++) {
		const unsigned to_all = sides[i].allows ? sides[i].to_all : ALL_TRAFFIC;

		reach.to_all &= to_all & ~sides[i].denied;
		passes &= (to_all | sides[i].to_peers) & ~sides[i].denied;
		reach.narrow_groups += narrow[i];
	}
	reach.to_new_peers &= passes & ~reach.to_all;
	return reach;
}

void openings_add(struct openings *o, const char *vm, const struct name_list *before,
		  const struct name_list *after)
{
	const struct vm_reach was = reach_of_vm(o, before, NULL, INCOMING),
			      is = reach_of_vm(o, after, before, INCOMING),
			      was_out = reach_of_vm(o, before, NULL, OUTGOING),
			      is_out = reach_of_vm(o, after, before, OUTGOING);
	const bool opens = is.to_all & ~was.to_all;

	if (!after->count) /* the callers warn of a VM that leaves its last group */
		return;
	some_vms_add_if(&o->vms[OPEN_TO_ALL], vm, opens);
	some_vms_add_if(&o->vms[OPEN_TO_PEERS], vm, !opens && is.to_new_peers & ~was.to_all);
	some_vms_add_if(&o->vms[OPEN_OUTWARDS], vm, is_out.to_all & ~was_out.to_all);
	some_vms_add_if(&o->vms[STAYS_OPEN], vm,
			!opens && is.to_all && is.narrow_groups > was.narrow_groups);
}

void openings_add_draft(struct openings *o, const struct vm *vm, const struct vm *draft)
{
	_cleanup_name_list_ struct name_list before =
	    vm ? firewall_groups_of(o->c, vm) : (struct name_list){0};
	_cleanup_name_list_ struct name_list after = firewall_groups_of(o->c, draft);

	openings_add(o, draft->name, &before, &after);
}

void openings_warn(struct openings *o, struct command_plan *plan)
{
	static const char *const texts[OPENING_KINDS] = {
	    [OPEN_TO_ALL] = "VMs become OPEN to everybody, on all or nearly all ports",
	    [OPEN_TO_PEERS] = "VMs open all or nearly all ports to further peers",
	    [OPEN_OUTWARDS] = "VMs are no longer limited in where they connect",
	    [STAYS_OPEN] = "VMs stay OPEN to everybody, because another of their groups allows all "
			   "or nearly all ports",
	};

	for (size_t i = 0; i < OPENING_KINDS; i++)
		some_vms_warn(&o->vms[i], texts[i], plan);
	free(steal_ptr(o->known));
}
