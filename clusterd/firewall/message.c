/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes HvFirewall from the state. */
#include "clusterd/firewall/mirror.h"
#include "proto/firewall_judge.h"
#include "proto/message.h"
#include "resource/state/firewall.h"

bool firewall_needs_nics(const struct cluster *c)
{
	const struct set *uses = &cluster_firewall(c)->uses;

	for (size_t i = 0; i < uses->count; i++)
		if (((const struct firewall_use *)uses->items[i])->how != FIREWALL_SELECTS)
			return true;
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (cluster_vm_at(c, i)->firewall.nics)
			return true;
	return false;
}

/* ---- peers */

static int by_name(const void *a, const void *b)
{
	return strcmp(((const Hv__FilterPeer *)a)->name, ((const Hv__FilterPeer *)b)->name);
}

/* `mac` may be empty. */
static void add_to_peer(struct set *peers, char *name, const char *mac,
			const struct name_list *addresses)
{
	Hv__FilterPeer *peer = set_find(peers, &(Hv__FilterPeer){.name = name});

	if (!*mac && !addresses->count)
		return;
	if (!peer) {
		peer = MESSAGE_NEW(filter_peer);
		peer->name = hv_xstrdup(name);
		set_add(peers, peer);
	}
	if (*mac)
		MESSAGE_APPEND(peer, macs, hv_xstrdup(mac));
	for (size_t i = 0; i < addresses->count; i++)
		MESSAGE_APPEND(peer, addresses, hv_xstrdup(addresses->at[i]));
}

/*
 * The addresses that a NIC without an entry may use are other NICs'. They stand for it only where a
 * rule denies, or an owner would escape that rule by replacing the NIC (F5).
 */
static void add_nic(const struct cluster *c, struct set *peers, const struct name_list *keys,
		    const struct vm_nic *nic, const struct nic_guards *guards)
{
	const struct nic_guard *entry = nic_guards_get(guards, nic->mac);
	const struct name_list addresses = *entry->mac ? entry->addresses : (struct name_list){0};
	_cleanup_free_ char *bridge =
	    addresses.count ? hv_xasprintf(FIREWALL_BRIDGE_PEER "%s", nic->bridge) : NULL;

	if (bridge)
		add_to_peer(peers, bridge, "", &addresses);
	for (size_t i = 0; i < keys->count; i++)
		if (firewall_user_of(c, keys->at[i], FIREWALL_DENIES))
			add_to_peer(peers, keys->at[i], nic->mac, &entry->addresses);
		else if (firewall_user_of(c, keys->at[i], FIREWALL_ALLOWS))
			add_to_peer(peers, keys->at[i], nic->mac, &addresses);
}

/* ---- VMs */

static Hv__FilterNic *nic_of(const struct nic_guard *entry)
{
	Hv__FilterNic *nic = MESSAGE_NEW(filter_nic);

	nic->mac = hv_xstrdup(entry->mac);
	nic->guards = entry->guards;
	texts_set(&nic->addresses, &nic->n_addresses, entry->addresses.at, entry->addresses.count);
	return nic;
}

static Hv__FilterVm *filter_of(const struct cluster *c, const struct vm *vm,
			       const struct name_list *groups, const struct nic_guards *guards)
{
	Hv__FilterVm *f = MESSAGE_NEW(filter_vm);

	f->uuid = hv_xstrdup(vm->uuid);
	f->groups = hv_xcalloc(groups->count + 1, sizeof(*f->groups));
	for (size_t i = 0; i < groups->count; i++)
		if (firewall_lacks(c, vm, groups->at[i]))
			f->closed = true;
		else
			f->groups[f->n_groups++] =
			    (uint32_t)(cluster_firewall_group(c, groups->at[i]) -
				       cluster_firewall(c)->groups);
	for (size_t i = 0; i < guards->count; i++)
		MESSAGE_APPEND(f, nics, nic_of(&guards->at[i]));
	f->other_nics = guards->other.guards ? nic_of(&guards->other) : NULL;
	return f;
}

static void add_vm(const struct cluster *c, const struct kept_cache *kept, const struct vm *vm,
		   Hv__HvFirewall *m, struct set *peers)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	_cleanup_name_list_ struct name_list keys = {0};
	_cleanup_nic_guards_ struct nic_guards guards = {0};
	const struct vm_nics *nics = kept ? kept_cache_nics(kept, vm) : NULL;

	if (!nic_guards_read(&vm->firewall, &guards))
		name_list_add(&groups, FIREWALL_UNKNOWN);
	if (groups.count || guards.other.guards)
		m->vms[m->n_vms++] = filter_of(c, vm, &groups, &guards);
	if (!nics)
		return;
	keys = firewall_keys_of(vm, &groups);
	for (size_t i = 0; i < nics->count; i++)
		add_nic(c, peers, &keys, &nics->at[i], &guards);
}

static int by_uuid(const void *a, const void *b)
{
	return strcmp((*(Hv__FilterVm *const *)a)->uuid, (*(Hv__FilterVm *const *)b)->uuid);
}

static Hv__FilterGroup *group_of(const struct firewall_group *g)
{
	Hv__FilterGroup *group = MESSAGE_NEW(filter_group);

	group->name = hv_xstrdup(g->name);
	texts_set(&group->allow, &group->n_allow, g->allow, g->n_allow);
	texts_set(&group->deny, &group->n_deny, g->deny, g->n_deny);
	return group;
}

Hv__HvFirewall *firewall_message(const struct cluster *c, const struct kept_cache *kept)
{
	const struct firewall *all = cluster_firewall(c);
	const bool needs_nics = firewall_needs_nics(c);
	Hv__HvFirewall *m = MESSAGE_NEW(hv_firewall);
	struct set peers;

	set_init(&peers, by_name);
	m->policy = MESSAGE_NEW(filter_policy);
	for (size_t i = 0; i < all->n_groups; i++)
		MESSAGE_APPEND(m->policy, groups, group_of(&all->groups[i]));
	m->vms = hv_xcalloc(cluster_vm_count(c) + 1, sizeof(*m->vms));
	for (size_t i = 0; i < cluster_vm_count(c); i++)
		if (cluster_vm_at(c, i)->firewall_hash)
			add_vm(c, needs_nics ? kept : NULL, cluster_vm_at(c, i), m, &peers);
	qsort(m->vms, m->n_vms, sizeof(*m->vms), by_uuid);
	for (size_t i = 0; i < peers.count; i++)
		MESSAGE_APPEND(m->policy, peers, peers.items[i]);
	set_done(&peers);
	return m;
}
