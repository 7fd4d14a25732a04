/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ports that open or close, guards that go, and VMs that leave a group. Thousands of VMs have the same
 * groups, so the ports are compared once for each pair of lists.
 */
#include "clusterd/effects/ports.h"
#include "resource/effects/comparison.h"

#include <string.h>

#define PEER_KINDS_MAX 32

struct shared_changes {
	char *key;
	struct port_changes changes;
};

/* VMs that join and leave the same tags, projects and groups which rules name. */
struct changed_peers {
	struct peers before, after;
	char *key;
	const char *first;
	size_t count;
};

struct firewall_look {
	struct comparison *cmp;
	struct set shared;
	struct changed_peers peers[PEER_KINDS_MAX];
	size_t n_peers;
};

/* ---- peers */

static struct name_list used_keys(const struct comparison *cmp, const struct cluster *c,
				  const struct vm *vm)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	struct name_list keys = firewall_keys_of(vm, &groups);

	for (size_t i = keys.count; i-- > 0;)
		if (!firewall_user_of(cmp->after, keys.at[i], FIREWALL_ALLOWS | FIREWALL_DENIES))
			name_list_remove(&keys, keys.at[i]);
	return keys;
}

/* NULL: both are the same, and `unless_same` is set. The caller frees. */
static char *key_of(const struct name_list *before, const struct name_list *after, bool unless_same)
{
	_cleanup_free_ char *was = name_list_text(before), *is = name_list_text(after);

	if (unless_same && strcmp(was ? was : "", is ? is : "") == 0)
		return NULL;
	return hv_xasprintf("%s>%s", was ? was : "", is ? is : "");
}

static void note_peer(struct firewall_look *look, const struct vm *was, const struct vm *is)
{
	struct comparison *cmp = look->cmp;
	_cleanup_name_list_ struct name_list before = used_keys(cmp, cmp->before, was);
	_cleanup_name_list_ struct name_list after = used_keys(cmp, cmp->after, is);
	_cleanup_free_ char *key = key_of(&before, &after, true);

	if (!key)
		return;
	for (size_t i = 0; i < look->n_peers; i++)
		if (strcmp(look->peers[i].key, key) == 0) {
			look->peers[i].count++;
			return;
		}
	if (look->n_peers == PEER_KINDS_MAX) {
		comparison_gives_up(cmp, TOPIC_FIREWALL);
		return;
	}
	look->peers[look->n_peers++] = (struct changed_peers){
	    {.names = before}, {.names = after}, steal_ptr(key), is->name, 1};
	before = after = (struct name_list){0};
}

static void compare_for_peers(const struct firewall_look *look, const struct vm_rules *rules,
			      struct port_changes *changes)
{
	for (const struct changed_peers *p = look->peers; p < look->peers + look->n_peers; p++) {
		_cleanup_free_ char *who =
		    p->count > 1 ? hv_xasprintf("VM %s and %zu more", p->first, p->count - 1)
				 : hv_xasprintf("VM %s", p->first);

		ports_compare_peers(rules, &p->before, &p->after, who, changes);
	}
}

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
		    true};
	}
}

static int shared_cmp(const void *a, const void *b)
{
	return strcmp(((const struct shared_changes *)a)->key,
		      ((const struct shared_changes *)b)->key);
}

static void add_networks(const struct cluster *c, const struct name_list *groups,
			 struct name_list *to)
{
	for (size_t i = 0; i < groups->count; i++) {
		const struct firewall_group *g = cluster_firewall_group(c, groups->at[i]);

		for (size_t k = 0; g && k < g->n_networks; k++)
			name_list_add(to, g->networks[k]);
	}
}

/* `network` NULL: those that no group of the VM names. `place` may be NULL. */
static void compare_on(const struct firewall_look *look, const struct vm *was, const struct vm *is,
		       const char *network, const char *place, struct port_changes *changes)
{
	_cleanup_vm_rules_ struct vm_rules old = vm_rules_of(look->cmp->before, was, network);
	_cleanup_vm_rules_ struct vm_rules new = vm_rules_of(look->cmp->after, is, network);
	const size_t first = changes->count;

	ports_compare(&old, &new, changes);
	compare_for_peers(look, &new, changes);
	for (size_t i = first; place && i < changes->count; i++) {
		_cleanup_free_ char *detail = changes->at[i].detail;

		changes->at[i].detail = hv_xasprintf("%s, on %s", detail, place);
	}
}

/* `was` is NULL for a new VM, which had no ports. */
static const struct port_changes *changes_of(struct firewall_look *look, const struct vm *was,
					     const struct vm *is, const struct name_list *before,
					     const struct name_list *after)
{
	const struct comparison *cmp = look->cmp;
	_cleanup_free_ char *lists = key_of(before, after, false);
	/* The project decides whether a VM lacks a group that it names. */
	_cleanup_free_ char *key = hv_xasprintf("%s %s %s", lists,
						!was	       ? "+"
						: was->project ? was->project
							       : "",
						is->project ? is->project : "");
	struct shared_changes *shared =
	    set_find(&look->shared, &(struct shared_changes){.key = key});
	_cleanup_name_list_ struct name_list networks = {0};
	_cleanup_vm_rules_ struct vm_rules new = {0};

	if (shared)
		return &shared->changes;
	shared = hv_xcalloc(1, sizeof(*shared));
	shared->key = steal_ptr(key);
	set_add(&look->shared, shared);
	add_networks(cmp->before, before, &networks);
	add_networks(cmp->after, after, &networks);
	for (size_t i = 0; was && i < networks.count; i++)
		compare_on(look, was, is, networks.at[i], networks.at[i], &shared->changes);
	if (was)
		compare_on(look, was, is, NULL, networks.count ? "other networks" : NULL,
			   &shared->changes);
	new = vm_rules_of(cmp->after, is, NULL);
	add_if_voided(cmp, before, after, &new, &shared->changes);
	return &shared->changes;
}

static void compare_groups(struct firewall_look *look, const struct vm *was, const struct vm *is)
{
	struct comparison *cmp = look->cmp;
	_cleanup_name_list_ struct name_list before =
	    was ? firewall_groups_of(cmp->before, was) : (struct name_list){0};
	_cleanup_name_list_ struct name_list after = firewall_groups_of(cmp->after, is);
	const struct port_changes *changes;

	if (!before.count && !after.count)
		return;
	changes = changes_of(look, was, is, &before, &after);
	for (const struct port_change *p = changes->at; p < changes->at + changes->count; p++)
		comparison_add(
		    cmp, (struct found_effect){.kind = p->kind,
					       .vm = is->name,
					       .detail = p->detail,
					       .asked = p->sweeping ? UNASKED : ASKED_BY_ROW});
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
		if (cmd->body_case == HV__COMMAND__BODY_VM_TASK && cmd->vm_task->nic_guard)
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

void compare_firewall(struct comparison *cmp)
{
	struct firewall_look look = {.cmp = cmp};

	set_init(&look.shared, shared_cmp);
	EACH_KEPT_VM (cmp, was, is)
		note_peer(&look, was, is);
	for (size_t i = 0; i < cluster_vm_count(cmp->after); i++) {
		const struct vm *is = cluster_vm_at(cmp->after, i);
		const struct vm *was = cluster_vm(cmp->before, is->uuid);

		if (vm_is_replica_copy(is))
			continue;
		compare_groups(&look, was, is);
		if (was)
			compare_guards(cmp, was, is);
	}
	for (size_t i = 0; i < look.shared.count; i++) {
		_cleanup_free_ struct shared_changes *shared = look.shared.items[i];

		port_changes_done(&shared->changes);
		free(shared->key);
	}
	set_done(&look.shared);
	for (size_t i = 0; i < look.n_peers; i++) {
		name_list_done(&look.peers[i].before.names);
		name_list_done(&look.peers[i].after.names);
		free(look.peers[i].key);
	}
}
