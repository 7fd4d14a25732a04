/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/replica_host.h"
#include "resource/placement/backup_host.h"
#include "resource/placement/copy_takeover.h"
#include "resource/placement/fitness.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/state/level.h"
#include "resource/state/vm_memory.h"

/* A restored VM may still get its files, and a held one has overlays already. */
bool replica_finds_overlays(const struct cluster *c, const struct vm *vm)
{
	return gate_open(c, GATE_REPLICA_OVERLAYS) && vm->find_overlays && !vm->node &&
	       !vm->restored && vm->reason.code != REASON_OVERLAY_HELD;
}

static bool lacks_last_writes(const struct vm *vm)
{
	if (vm->copy)
		return vm->copy->rounds.whole && !copy_has_all_writes(vm->copy);
	return vm->replica->role == ROLE(SOURCE) && vm->replica->whole &&
	       !vm->replica->has_all_writes;
}

hv_node_id replica_last_sender(const struct cluster *c, const struct vm *vm)
{
	hv_node_id found = 0;

	if (vm->node || !gate_open(c, GATE_LAST_ROUND) || !lacks_last_writes(vm) ||
	    !backup_readable_in_shutdown(c, vm))
		return 0;
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if ((!found || n->id == fitness_disk_host(vm)) && node_reachable(n) &&
		    backup_host_has_disks(c, vm, n))
			found = n->id;
	}
	return found;
}

static const char *reader(const struct cluster *c, const struct vm *vm, hv_node_id *ret_node)
{
	const char *why = backup_disk_reader(c, vm, replica_finds_overlays(c, vm), ret_node);
	hv_node_id last = why ? replica_last_sender(c, vm) : 0;

	if (last)
		*ret_node = last;
	return last ? NULL : why;
}

static const char *why_unsent_to_site(const struct cluster *c, const struct vm_replica *r)
{
	if (!role_sends(r->role) || replica_has_ended(c, r) || r->settings.paused)
		return "the VM is not sent";
	if (r->their_role != ROLE(COPY) || r->their_term != r->term)
		return "the other site does not receive yet";
	if (cluster_barrier(c))
		return "lost hosts are not proven off yet";
	return NULL;
}

const char *replica_sender(const struct cluster *c, const struct vm *vm, hv_node_id *ret_node)
{
	const char *why = vm->copy ? copy_why_unsent(c, vm) : why_unsent_to_site(c, vm->replica);

	return why ? why : reader(c, vm, ret_node);
}

static bool takes_copies(const struct node *n)
{
	return node_reachable(n) && node_takes_vms(n) && !n->said_goodbye;
}

hv_node_id replica_pick_keeper(const struct cluster *c, const struct vm *vm)
{
	const struct node *best = NULL;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (takes_copies(n) && backup_host_has_disks(c, vm, n) &&
		    (!best || n->keepers < best->keepers))
			best = n;
	}
	return best ? best->id : 0;
}

bool replica_keeper_stays(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->replica->keeper);

	return c->site.phase == SITE_UP && node_takes_vms(n) &&
	       (n->state != NODE_ONLINE || !fitness_lacks_storage(c, vm, n));
}

/* NULL: the host knows of none. A copy has no disks before its first round. */
static const char *obstacle_on(const struct vm *vm, const struct node *n)
{
	const char *verdict = vm->fitness.n_unfit && vm->replica->whole ? vm_verdict(vm, n) : NULL;

	return verdict && *verdict ? verdict : NULL;
}

static bool fits(const struct cluster *c, const struct vm *vm, const uint64_t *free_mib, size_t i)
{
	return free_mib[i] >= vm_guaranteed_mib(vm) && !obstacle_on(vm, c->nodes[i]) &&
	       backup_host_has_disks(c, vm, c->nodes[i]);
}

/* Returns the place of the first allowed host with room in `free_mib`, or n_nodes. */
static size_t first_fit(const struct cluster *c, const struct vm *vm, const uint64_t *free_mib)
{
	size_t i = 0;

	while (i < c->n_nodes &&
	       (!fits(c, vm, free_mib, i) || rule_forbids(c, vm, c->nodes[i]->id)))
		i++;
	return i;
}

static void free_memory(const struct cluster *c, uint64_t ret_mib[HV_MAX_NODES])
{
	for (size_t i = 0; i < c->n_nodes; i++)
		ret_mib[i] = takes_copies(c->nodes[i]) ? placement_free_mib(c->nodes[i]) : 0;
}

const char *replica_start_obstacle(const struct cluster *c, const struct vm *vm)
{
	uint64_t free_mib[HV_MAX_NODES] = {0};

	free_memory(c, free_mib);
	if (first_fit(c, vm, free_mib) < c->n_nodes)
		return NULL;
	for (size_t i = 0; i < c->n_nodes; i++)
		if (fits(c, vm, free_mib, i))
			return "a rule forbids each host that has room for it";
	for (size_t i = 0; i < c->n_nodes; i++)
		if (takes_copies(c->nodes[i]) && obstacle_on(vm, c->nodes[i]))
			return obstacle_on(vm, c->nodes[i]);
	return "no host has the storage and the free memory for it";
}

uint32_t replica_count_without_room(const struct cluster *c, const struct peer_site *s)
{
	uint64_t free_mib[HV_MAX_NODES] = {0};
	uint32_t count = 0;

	free_memory(c, free_mib);
	for (size_t i = 0; i < c->sites.vms.count; i++) {
		const struct vm *vm = c->sites.vms.items[i];
		const struct vm_replica *r = vm_replica_at(vm, s);
		size_t host;

		if (!r || !role_receives(r->role) || !r->started || replica_has_ended(c, r))
			continue;
		host = first_fit(c, vm, free_mib);
		if (host < c->n_nodes)
			free_mib[host] -= vm_guaranteed_mib(vm);
		else
			count++;
	}
	return count;
}
