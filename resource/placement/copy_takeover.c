/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/copy_takeover.h"

#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/placement.h"
#include "resource/placement/proof_time.h"
#include "resource/state/copy_doubt.h"
#include "resource/state/level.h"

#define ROUND_S 10 /* for a round and its report */

struct copy_holder *copy_holder(const struct vm *vm, hv_node_id node)
{
	for (size_t i = 0; vm->copy && i < vm->copy->n_holders; i++)
		if (vm->copy->holders[i].node == node)
			return &vm->copy->holders[i];
	return NULL;
}

uint32_t copy_chores(const struct vm *vm, hv_node_id node)
{
	const struct copy_holder *h = copy_holder(vm, node);

	return h ? h->chores : 0;
}

bool copy_found_no_room(const struct vm *vm, hv_node_id node)
{
	const struct copy_holder *h = copy_holder(vm, node);

	return h && h->no_room;
}

/* ---- the loss */

bool copy_has_all_writes(const struct host_copy *k)
{
	return k->rests_us && k->rests_serial && k->round_serial >= k->rests_serial;
}

uint64_t copy_loss_ms(const struct cluster *c, const struct host_copy *k, uint64_t now_us)
{
	if (copy_has_all_writes(k))
		return 0;
	return k->rests_us ? k->loss_ms : replica_age_ms(c, &k->rounds, now_us);
}

unsigned long long copy_loss_s(const struct cluster *c, const struct host_copy *k)
{
	return (copy_loss_ms(c, k, c->now_us) + 999) / 1000;
}

uint32_t copy_least_loss_with_s(const struct cluster *c, hv_node_id source, uint32_t interval_s,
				const struct tuning *t)
{
	return interval_s + ROUND_S + proof_time_s(c, source, t);
}

uint32_t copy_least_loss_s(const struct cluster *c, hv_node_id source, uint32_t interval_s)
{
	return copy_least_loss_with_s(c, source, interval_s, &c->tuning);
}

static bool fits_vm(const struct host_copy *k)
{
	return k->definition && k->round_serial >= k->changed_index;
}

uint64_t copy_covered_until_us(const struct cluster *c, const struct host_copy *k)
{
	uint64_t loss_ms = replica_age_ms(c, &k->rounds, c->now_us) +
			   proof_time_s(c, k->source, &c->tuning) * 1000ULL;
	uint64_t max_ms = k->max_loss_s * 1000ULL;

	if (!k->rounds.whole || !fits_vm(k) || loss_ms >= max_ms ||
	    k->max_loss_s < copy_least_loss_s(c, k->source, replica_interval_s(&k->rounds)))
		return 0;
	return c->now_us + (max_ms - loss_ms) * HV_US_PER_MS;
}

char *copy_lacks_snapshots(size_t count)
{
	if (count > 1)
		return hv_xasprintf(" and the VM's %zu snapshots", count);
	return hv_xstrdup(count ? " and the VM's snapshot" : "");
}

/* ---- causes */

const char *copy_why_unsent(const struct cluster *c, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;

	if (!k->host || k->rounds.settings.paused)
		return "the VM is not sent";
	if (!node_is_member(cluster_node(c, k->host)))
		return "the replica's host is away";
	if (k->new_copy == NEW_COPY_QUEUED)
		return "the new replica waits for others (setting migrate_parallel), or for its "
		       "host";
	if (copy_chores(vm, k->host) || copy_chores(vm, k->source))
		return "the hosts are preparing the replica's files";
	if (cluster_barrier(c))
		return "lost hosts are not proven off yet";
	return NULL;
}

char *copy_why_unusable(const struct cluster *c, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;
	const struct node *n = cluster_node(c, k->host);

	if (!node_reachable(n))
		return hv_xstrdup(WORDED(c, "the replica's host does not answer",
					 "the copy's host does not answer"));
	/* A real failover may begin and reserve room, because the keeper checks the copy that it closes. */
	if (copy_is_unchecked(k) && (c->sites.still || !copy_source_is_off(c, k)))
		return hv_xstrdup(WORDED(c, "the replica's host has yet to check it",
					 "the copy's host has yet to check it"));
	if (!copy_has_round(&k->rounds) && !copy_is_unchecked(k))
		return hv_xstrdup(k->rounds.damage
				      ? WORDED(c, "the replica is damaged", "the copy is damaged")
				      : WORDED(c, "the replica is not complete yet",
					       "the copy is not whole yet"));
	if (vm_held(vm))
		return hv_xstrdup("the VM is locked, or a task works on it");
	if (vm->stale_ops || vm->n_sought || local_host_has_remains(c, vm, n))
		return hv_xstrdup("the remains of a migration are being removed");
	if (!gate_open(c, GATE_NEW_COPY) && local_host_is_busy(c, vm, n))
		return hv_xstrdup("the copy's host is receiving another VM's disks");
	return NULL;
}

/* A forecast proves a host off at once, and so goes by the estimate, as a VM that still runs does. */
char *copy_why_unaccepted(const struct cluster *c, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;
	uint32_t least_s = copy_least_loss_s(c, k->source, replica_interval_s(&k->rounds));

	if (!k->max_loss_s)
		return hv_xstrdup("no loss is accepted (--max-loss)");
	if (!fits_vm(k))
		return hv_xstrdup(
		    WORDED(c, "the replica has had no sync since the VM was changed or moved",
			   "the copy has had no round since the VM was changed or moved"));
	if (vm_is_saved(vm))
		return hv_xstrdup(WORDED(c, "the replica lacks the VM's saved memory",
					 "the copy lacks the VM's saved memory"));
	if (k->shutdown_us && !copy_has_all_writes(k))
		return hv_xstrdup(WORDED(
		    c,
		    "the replica lacks the last writes, and a host's orderly shutdown may lose "
		    "none",
		    "the copy lacks the last writes, and a host's orderly shutdown may lose none"));
	if (k->shutdown_us && vm->snapshots.n_items)
		return hv_xstrdup(WORDED(
		    c,
		    "the replica lacks the snapshots, and a host's orderly shutdown may lose none",
		    "the copy lacks the snapshots, and a host's orderly shutdown may lose none"));
	if (k->rests_us ? copy_loss_s(c, k) <= k->max_loss_s : k->covered)
		return NULL;
	if (k->rests_us)
		return hv_xasprintf(WORDED(c,
					   "the replica lacks up to %llu s, and %u s are accepted",
					   "the copy lacks up to %llu s, and %u s are accepted"),
				    copy_loss_s(c, k), k->max_loss_s);
	if (k->max_loss_s < least_s)
		return hv_xasprintf("a failover may lose %u s, and %u s are accepted", least_s,
				    k->max_loss_s);
	return hv_xasprintf(WORDED(c, "the replica is too far behind for the accepted loss of %u s",
				   "the copy is too far behind for the accepted loss of %u s"),
			    k->max_loss_s);
}

static char *why_not_alone(const struct cluster *c, const struct vm *vm)
{
	char *why = copy_why_unusable(c, vm);

	if (!why && vm->copy->rounds.in_doubt)
		return hv_xasprintf("%s, and needs 'hvcluster replica failover --force'",
				    WORDED(c, COPY_IN_DOUBT, "the copy is in doubt"));
	return why ? why : copy_why_unaccepted(c, vm);
}

static bool can_follow(const struct cluster *c, const struct vm *member, const struct node *n)
{
	_cleanup_free_ char *why = NULL;

	if (!placement_counts(member) || !fitness_lacks_disk(c, member, n))
		return true;
	return vm_copy_host(member) == n->id && !(why = why_not_alone(c, member));
}

static char *why_no_room(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	struct load load = {0};
	char lack[200];
	enum fit fit;

	load_add(&load, vm, +1);
	fit = vm->reserved == n->id ? FIT_OK : placement_room(c, n, &load);
	if (fit != FIT_STOCK)
		return fit == FIT_OK ? NULL : hv_xstrdup("that host has no room for it");
	placement_describe(c, vm, n, fit, lack, sizeof(lack));
	return hv_xasprintf("it cannot start there: %s", lack);
}

char *copy_why_waiting(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->copy->host);
	char *why = why_not_alone(c, vm);
	const char *verdict;

	if (why)
		return why;
	verdict = vm_verdict(vm, n);
	if (verdict && *verdict)
		return hv_xasprintf("it cannot start there: %.200s", verdict);
	if (!placement_stays(c, vm, n))
		return hv_xstrdup(
		    "that host is out of service, lacks a storage, or a rule forbids it");
	why = why_no_room(c, vm, n);
	if (why)
		return why;
	for (size_t i = 0; vm->group && i < vm->group->n_vms; i++)
		if (!can_follow(c, vm->group->vms[i], n))
			return hv_xasprintf("VM %s of its group cannot come along",
					    vm->group->vms[i]->name);
	return NULL;
}

bool copy_source_is_off(const struct cluster *c, const struct host_copy *k)
{
	const struct node *source = cluster_node(c, k->source);

	return !source || source->state == NODE_OFFLINE;
}

static const char *why_last(const struct cluster *c, const struct vm *vm, bool is_stopped)
{
	const struct host_copy *k = vm->copy;
	const struct node *source;

	if (!vm_copy_host(vm) || !gate_open(c, GATE_LAST_COPY) ||
	    !(copy_may_be_whole(k) || k->rounds.in_doubt))
		return NULL;
	source = cluster_node(c, k->source);
	if (vm->node ? !node_is_member(source) : !node_reachable(source))
		return "its host does not answer";
	if (k->rounds.source_damaged)
		return "its own disks are damaged or unreadable";
	if (!vm->node && local_storage_is_lacking(c, vm, source))
		return "its host lacks its storage";
	if (is_stopped && vm_verdict_has(vm, source, CODE_NO_DISK))
		return "a disk is missing on its host";
	return NULL;
}

const char *copy_why_last(const struct cluster *c, const struct vm *vm)
{
	return why_last(c, vm, !vm->node);
}

const char *copy_why_last_after_stop(const struct cluster *c, const struct vm *vm)
{
	return why_last(c, vm, true);
}

bool copy_is_way_out(const struct cluster *c, const struct vm *vm)
{
	return copy_why_last(c, vm) && node_reachable(cluster_node(c, vm->copy->host)) &&
	       (copy_has_round(&vm->copy->rounds) || copy_is_unchecked(vm->copy));
}

bool copy_is_needed(const struct cluster *c, const struct vm *vm)
{
	if (!vm_copy_host(vm) || vm->node || vm->intent != INTENT_STARTED || vm->state == VM_FROZEN)
		return false;
	return !vm->copy->rescuer && copy_source_is_off(c, vm->copy);
}
