/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ports that open or close, guards that go, and VMs that leave a group. Thousands of VMs have the same
 * groups, so the ports are compared once for each pair of lists.
 */
#include "clusterd/effects/peer_vms.h"
#include "clusterd/effects/trial_nics.h"
#include "clusterd/network/nic_facts.h"
#include "resource/state/network.h"
#include "resource/state/vm_fitness.h"

#include <string.h>

/* Of the VMs with the same groups before and after, or of their NICs on one bridge. */
struct shared_changes {
	char *key;
	bool needs_nics; /* their NICs may differ, so `changes` lacks the ports */
	struct port_changes changes;
};

struct firewall_look {
	struct comparison *cmp;
	struct set shared;
	struct peer_vms peers;
	size_t overlap_looks;
};

/* `was` is NULL for a new VM, which had no ports unless it is adopted. */
struct vm_change {
	const struct vm *was, *is;
	struct name_list before, after; /* its groups */
	char *key;
};

/* ---- ports */

static bool allows_only_some(const struct cluster *c, const char *group)
{
	_cleanup_vm_rules_ struct vm_rules alone =
	    vm_rules_of(c, &(struct vm){.firewall.groups = (char *)group}, NULL);
	struct traffic reach;

	reach_of(&alone, false, &(struct peers){0}, &reach);
	for (size_t i = 0; i < alone.count; i++)
		if (alone.at[i].action == RULE_ALLOW &&
		    alone.closes[alone.at[i].of_project][false] && !alone.at[i].rule.outgoing)
			return !traffic_is_wide(&reach);
	return false;
}

/* Groups add up, so one rule for all ports voids a narrow group that the VM gets. */
static void add_if_voided(const struct comparison *cmp, const struct name_list *before,
			  const struct name_list *after, const struct vm_rules *rules,
			  struct port_changes *changes)
{
	struct traffic reach;

	reach_of(rules, false, &(struct peers){0}, &reach);
	for (size_t i = 0; i < changes->count; i++)
		if (changes->at[i].kind == EFFECT_PORT_OPENS && changes->at[i].sweeping)
			return;
	for (size_t i = 0; traffic_is_wide(&reach) && i < after->count; i++) {
		if (name_list_has(before, after->at[i]) ||
		    !allows_only_some(cmp->after, after->at[i]))
			continue;
		changes->at = hv_xrealloc(changes->at, changes->count + 1, sizeof(*changes->at));
		changes->at[changes->count++] = (struct port_change){
		    EFFECT_VM_STAYS_OPEN,
		    hv_xasprintf("another group than %s allows all or nearly all ports",
				 after->at[i]),
		    true, NULL};
	}
}

static int shared_cmp(const void *a, const void *b)
{
	return strcmp(((const struct shared_changes *)a)->key,
		      ((const struct shared_changes *)b)->key);
}

/* Takes `key`. */
static struct shared_changes *shared_for(struct firewall_look *look, char *key, bool *ret_is_new)
{
	struct shared_changes like = {.key = key}, *shared = set_find(&look->shared, &like);

	*ret_is_new = !shared;
	if (shared)
		free(key);
	else
		set_add(&look->shared, shared = hv_xmemdup(&like, sizeof(like)));
	return shared;
}

static const char *network_name(const struct cluster *c, const char *bridge)
{
	const struct network *net = bridge ? cluster_network_on(c, bridge) : NULL;

	return net ? net->name : NULL;
}

/* The bridges are NULL if all NICs fare alike. */
static void compare_on(struct firewall_look *look, const struct vm_change *vm, const char *former,
		       const char *bridge, struct port_changes *changes)
{
	const struct cluster *before = look->cmp->before, *after = look->cmp->after;
	_cleanup_vm_rules_ struct vm_rules old =
	    vm_rules_of(before, vm->was, network_name(before, former));
	_cleanup_vm_rules_ struct vm_rules new =
	    vm_rules_of(after, vm->is, network_name(after, bridge));

	if (!ports_compare(&old, &new, &look->overlap_looks, changes))
		comparison_gives_up(look->cmp, TOPIC_FIREWALL);
	if (bridge)
		peer_vms_compare(&look->peers,
				 &(struct filtered_nic){{&old, &new}, {former, bridge}}, changes);
}

static bool needs_nics(const struct firewall_look *look, const struct vm_change *vm)
{
	const struct cluster *states[] = {look->cmp->before, look->cmp->after};
	const struct name_list *groups[] = {&vm->before, &vm->after};
	_cleanup_vm_rules_ struct vm_rules old = vm_rules_of(states[0], vm->was, NULL);
	_cleanup_vm_rules_ struct vm_rules new = vm_rules_of(states[1], vm->is, NULL);
	const bool rules_change = !vm_rules_equal(&old, &new);

	for (size_t side = 0; side < ARRAY_SIZE(states); side++) {
		for (size_t i = 0; i < groups[side]->count; i++) {
			const struct firewall_group *g =
			    cluster_firewall_group(states[side], groups[side]->at[i]);

			if (g && (g->n_networks || peer_vms_concern(&look->peers, g, rules_change)))
				return true;
		}
	}
	return false;
}

static const struct shared_changes *changes_of_vm(struct firewall_look *look,
						  const struct vm_change *vm)
{
	bool is_new;
	struct shared_changes *shared = shared_for(look, hv_xstrdup(vm->key), &is_new);
	_cleanup_vm_rules_ struct vm_rules new = {0};

	if (!is_new)
		return shared;
	shared->needs_nics = vm->was && needs_nics(look, vm);
	if (vm->was && !shared->needs_nics)
		compare_on(look, vm, NULL, NULL, &shared->changes);
	new = vm_rules_of(look->cmp->after, vm->is, NULL);
	add_if_voided(look->cmp, &vm->before, &vm->after, &new, &shared->changes);
	return shared;
}

static const struct port_changes *changes_of_nic(struct firewall_look *look,
						 const struct vm_change *vm, const char *former,
						 const char *bridge)
{
	bool is_new;
	struct shared_changes *shared =
	    shared_for(look, hv_xasprintf("%s %s>%s", vm->key, former, bridge), &is_new);

	if (is_new)
		compare_on(look, vm, former, bridge, &shared->changes);
	return &shared->changes;
}

static bool has_change(const struct port_changes *changes, const struct port_change *p)
{
	for (size_t i = 0; i < changes->count; i++)
		if (changes->at[i].kind == p->kind && strcmp(changes->at[i].detail, p->detail) == 0)
			return true;
	return false;
}

/* `network` NULL: on all. */
static void tell(struct comparison *cmp, const struct vm *vm, const struct port_change *p,
		 const char *network)
{
	if (!p->only_peer || strcmp(p->only_peer, vm->name) != 0)
		comparison_add(
		    cmp, (struct found_effect){.kind = p->kind,
					       .vm = vm->name,
					       .object = network,
					       .detail = p->detail,
					       .asked = p->sweeping ? UNASKED : ASKED_BY_ROW});
}

/* A change names its network unless all NICs have it. A new NIC had no ports. */
static void compare_nics(struct firewall_look *look, const struct vm_change *vm)
{
	_cleanup_vm_nics_ struct vm_nics nics = trial_nics_of(look->cmp->question, vm->is);
	const bool is_redefined = vm_definition(vm->was) != vm_definition(vm->is);
	_cleanup_vm_nics_ struct vm_nics former =
	    is_redefined ? trial_nics_of(look->cmp->question, vm->was) : (struct vm_nics){0};
	_cleanup_free_ const struct port_changes **of = hv_xcalloc(nics.count + 1, sizeof(void *));

	for (size_t i = 0; i < nics.count; i++) {
		const struct vm_nic *was = vm_nics_find(&former, nics.at[i].mac);
		const char *bridge = nics.at[i].bridge;

		if (was || !is_redefined)
			of[i] = changes_of_nic(look, vm, was ? was->bridge : bridge, bridge);
	}
	for (size_t i = 0; i < nics.count; i++) {
		const char *network = network_name(look->cmp->after, nics.at[i].bridge);

		for (size_t k = 0; of[i] && k < of[i]->count; k++) {
			bool everywhere = true;

			for (size_t n = 0; n < nics.count; n++)
				everywhere &= !of[n] || has_change(of[n], &of[i]->at[k]);
			tell(look->cmp, vm->is, &of[i]->at[k],
			     everywhere ? NULL
			     : network	? network
					: nics.at[i].bridge);
		}
	}
}

/* The project decides whether a VM lacks a group that it names. The caller frees. */
static char *key_of(const struct vm *vm, const struct name_list *groups)
{
	_cleanup_free_ char *list = name_list_text(groups);

	return hv_xasprintf("%s %s", list ? list : "", !vm ? "+" : vm->project ? vm->project : "");
}

static void compare_groups(struct firewall_look *look, const struct vm *was, const struct vm *is)
{
	struct comparison *cmp = look->cmp;
	_cleanup_name_list_ struct name_list before =
	    was ? firewall_groups_of(cmp->before, was) : (struct name_list){0};
	_cleanup_name_list_ struct name_list after = firewall_groups_of(cmp->after, is);
	_cleanup_free_ char *former = NULL, *present = NULL, *key = NULL;
	const struct shared_changes *shared;
	struct vm_change vm;

	if (!before.count && !after.count)
		return;
	former = key_of(was, &before);
	present = key_of(is, &after);
	key = hv_xasprintf("%s>%s", former, present);
	vm = (struct vm_change){was, is, before, after, key};
	shared = changes_of_vm(look, &vm);
	for (size_t i = 0; i < shared->changes.count; i++)
		tell(cmp, is, &shared->changes.at[i], NULL);
	if (shared->needs_nics)
		compare_nics(look, &vm);
	for (size_t i = 0; i < before.count; i++)
		if (!name_list_has(&after, before.at[i]))
			comparison_add(cmp, (struct found_effect){.kind = EFFECT_VM_LEAVES_GROUP,
								  .vm = is->name,
								  .object = before.at[i]});
}

/* ---- guards */

static bool sets_guards(const struct trial *t, const struct vm *vm)
{
	for (size_t i = 0; i < t->n_accepted; i++) {
		const Hv__Command *cmd = t->accepted[i];
		const char *subject = effect_subject_of(cmd);

		if (!subject || strcmp(subject, vm->name) != 0)
			continue;
		if (cmd->body_case == HV__COMMAND__BODY_VM_TASK &&
		    (cmd->vm_task->nic_guard || cmd->vm_task->nic_wishes))
			return true;
		for (size_t k = 0;
		     cmd->body_case == HV__COMMAND__BODY_VM_SET && k < cmd->vm_set->n_attributes;
		     k++)
			if (strcmp(cmd->vm_set->attributes[k]->key, "guard") == 0)
				return true;
	}
	return false;
}

/* `mac` NULL: the NICs without guards of their own. `told`: the guards that those lose. */
static uint32_t compare_nic(struct comparison *cmp, const struct vm *is, const char *mac,
			    const struct nic_guard *before, const struct nic_guard *after,
			    uint32_t told)
{
	const bool frees_addresses = before->addresses.count && !after->addresses.count;
	const uint32_t lost =
	    before->guards & (~after->guards | (frees_addresses ? GUARD_ADDRESS : 0));
	_cleanup_free_ char *names = NULL, *detail = NULL;

	if (!(lost & ~told))
		return lost;
	names = lost == GUARDS_ALL ? hv_xstrdup("all of them") : firewall_guards_text(lost);
	detail = mac ? hv_xasprintf("%s, on NIC %s", names, mac) : steal_ptr(names);
	comparison_add(cmp, (struct found_effect){
				.kind = EFFECT_GUARD_GOES,
				.vm = is->name,
				.detail = detail,
				.asked = sets_guards(cmp->trial, is) ? ASKED : ASKED_BY_ROW});
	return lost;
}

static void compare_guards(struct comparison *cmp, const struct vm *was, const struct vm *is)
{
	_cleanup_nic_guards_ struct nic_guards before = {0}, after = {0};
	const struct nic_guards *both[] = {&before, &after};
	uint32_t told;

	if (!was->firewall.guard && !was->firewall.nics)
		return;
	nic_guards_read(&was->firewall, &before);
	nic_guards_read(&is->firewall, &after);
	told = before.count ? 0 : compare_nic(cmp, is, NULL, &before.other, &after.other, 0);
	for (size_t k = 0; k < ARRAY_SIZE(both); k++)
		for (size_t i = 0; i < both[k]->count; i++) {
			const char *mac = both[k]->at[i].mac;

			compare_nic(cmp, is, mac, nic_guards_get(&before, mac),
				    nic_guards_get(&after, mac), told);
		}
}

static struct nic_guard guard_in_force(const struct cluster *c, const struct vm_nics *nics,
				       const struct vm *vm, const struct vm_nic *nic,
				       uint32_t *ret_listed)
{
	_cleanup_vm_facts_ struct vm_facts facts;
	_cleanup_nic_facts_ struct nic_facts n = {0};

	vm_facts_read_with(c, nics, vm, &facts);
	n = nic_facts_of(&facts, nic->mac, nic->bridge);
	*ret_listed = n.listed->guards;
	return (struct nic_guard){.guards = n.guards,
				  .addresses.count = n.given.count + n.listed->addresses.count};
}

/* A NIC also loses guards by what it serves, and with its address from the subnet. */
static void compare_placed_guards(struct comparison *cmp, const struct vm *was, const struct vm *is)
{
	_cleanup_vm_nics_ struct vm_nics nics = trial_nics_of(cmp->question, is);

	for (const struct vm_nic *nic = nics.at; nic < nics.at + nics.count; nic++) {
		uint32_t listed[2];
		const struct nic_guard before =
		    guard_in_force(cmp->before, &nics, was, nic, &listed[0]);
		const struct nic_guard after =
		    guard_in_force(cmp->after, &nics, is, nic, &listed[1]);

		compare_nic(cmp, is, nic->mac, &before, &after, listed[0] & ~listed[1]);
	}
}

/* The guest that is adopted as this VM: it has the same NICs, and nothing filters them. */
static struct vm unfiltered(const struct vm *is)
{
	return (struct vm){
	    .uuid = is->uuid, .name = is->name, .xml = is->xml, .changes = is->changes};
}

void compare_firewall(struct comparison *cmp)
{
	struct firewall_look look = {.cmp = cmp};

	set_init(&look.shared, shared_cmp);
	peer_vms_begin(&look.peers, cmp);
	for (size_t i = 0; i < cluster_vm_count(cmp->after); i++) {
		const struct vm *is = cluster_vm_at(cmp->after, i);
		const struct vm *was = cluster_vm(cmp->before, is->uuid);
		const struct vm guest = unfiltered(is);

		if (vm_is_replica_copy(is))
			continue;
		compare_groups(&look, trial_adopts(cmp->trial, is) ? &guest : was, is);
		if (was)
			compare_guards(cmp, was, is);
		if (was && nic_entries_change(cmp, was, is))
			compare_placed_guards(cmp, was, is);
	}
	for (size_t i = 0; i < look.shared.count; i++) {
		_cleanup_free_ struct shared_changes *shared = look.shared.items[i];

		port_changes_done(&shared->changes);
		free(shared->key);
	}
	set_done(&look.shared);
	peer_vms_done(&look.peers);
}
