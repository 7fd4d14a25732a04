/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/remedy.h"

#include "resource/controller/maintenance/drain.h"
#include "resource/placement/copy_takeover.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/vm_memory.h"
#include "resource/state/zone.h"

/* The host that passes most of placement's filters, which are in the order of enum fit. */
static const struct node *nearest(const struct cluster *c, const struct vm *vm, enum fit *ret_fit)
{
	const struct node *best = NULL;

	*ret_fit = FIT_OFFLINE;
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		enum fit fit = placement_fit(c, vm, n, vm->node != 0);

		if (fit > *ret_fit ||
		    (best && fit == *ret_fit && placement_free_mib(n) > placement_free_mib(best))) {
			best = n;
			*ret_fit = fit;
		}
	}
	return best;
}

/* Away as planned. The host whose loss or drain the question is about is no remedy. */
static bool is_sent_away(const struct vm *vm, const struct node *n)
{
	if (!n->configured || n->in_transit || n->id == vm->node || n->id == vm->recover_from)
		return false;
	return n->leaving != NODE_STAYS ||
	       (n->admin != NODE_ACTIVE && n->state == NODE_ONLINE && n->id != journal_vm_node(vm));
}

/* A host that would take the VM if it were back; NULL: none. */
static const struct node *missed(const struct cluster *c, const struct vm *vm)
{
	struct load load = {0};

	load_add(&load, vm, +1);
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (is_sent_away(vm, n) && !placement_barred(c, vm, n, vm->node != 0) &&
		    placement_room(c, n, &load) == FIT_OK)
			return n;
	}
	return NULL;
}

static char *for_a_return(const struct node *n)
{
	if (n->leaving == NODE_STAYS)
		return hv_xasprintf("end the maintenance of %s: 'hvcluster host resume %s'",
				    n->name, n->name);
	if (node_is_member(n) && !n->going)
		return hv_xasprintf("bring %s back after its shutdown, or call that off: "
				    "'hvcluster host resume %s'",
				    n->name, n->name);
	return hv_xasprintf("bring %s back after its shutdown", n->name);
}

const struct storage_fault *remedy_storage_fault(const struct cluster *c, const struct vm *vm,
						 const struct node *n)
{
	const struct storage_fault *fault = storage_fault_of(vm, n);

	for (size_t i = 0; n->n_bad_storage && !fault && i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(c, vm->storage[i]);

		fault = s ? storage_fault_at(n, s->place) : NULL;
	}
	return fault;
}

static char *for_a_storage(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct storage_fault *fault = remedy_storage_fault(c, vm, n);

	if (fault)
		return hv_xasprintf("mend the storage %s", fault->path);
	return hv_xasprintf("give %s the storage %s, or move the VM's files to a shared one",
			    n->name, storage_lacking_group(c, vm, n, NULL));
}

static char *for_an_unfit_host(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	bool foreign = fitness_bar(c, vm, n, true, NULL) == BAR_VENDOR;

	if (fitness_bar(c, vm, n, false, NULL) == BAR_LOCAL_DISK)
		return hv_xasprintf("move the VM's disks to a shared storage%s",
				    local_place(c, vm) && !vm->node
					? ", or give it a replica: 'hvcluster replica add VM HOST'"
					: "");
	if (foreign && vm_is_saved(vm))
		return hv_xasprintf("stop the VM, and drop its memory: 'hvcluster vm discard %s'",
				    vm->name);
	if (vm_verdict_has(vm, n, CODE_CPU))
		return hv_xasprintf(
		    "give it a CPU that all hosts have, from its next start: 'hvcluster vm set %s "
		    "cpu_model=cluster'%s",
		    vm->name, foreign ? "; then set live_migration=off offline_move=restart" : "");
	if (foreign)
		return hv_xasprintf("let it move by a restart: 'hvcluster vm set %s "
				    "live_migration=off offline_move=restart'",
				    vm->name);
	return hv_xasprintf("give %s what it lacks, or change the VM: 'hvcluster vm edit %s'",
			    n->name, vm->name);
}

static char *for_a_place(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *unknown = placement_unknown_device(c, vm);
	enum fit fit;
	const struct node *n = nearest(c, vm, &fit), *away = missed(c, vm);

	if (unknown)
		return hv_xasprintf("name the device: 'hvcluster device add %s HOST=ADDRESS'; or "
				    "'hvcluster vm set %s devices=none'",
				    unknown, vm->name);
	if (away)
		return for_a_return(away);
	if (!n)
		return hv_xstrdup("bring another host online, or add one: 'hvcluster token'");
	if (fit == FIT_PINNED)
		return hv_xasprintf(
		    "stop it, or allow a restart: 'hvcluster vm set %s live_migration=off'",
		    vm->devices ? vm->name : "VM");
	if (fit == FIT_STOCK)
		return hv_xasprintf(
		    "%s on another host, or stop a VM that has some: 'hvcluster device list'",
		    vm->devices		 ? "add units of its devices"
		    : vm_needs_stock(vm) ? "reserve huge pages"
					 : "add devices or huge pages");
	if (fit == FIT_MEMORY || fit == FIT_CPU)
		return hv_xasprintf("stop or shrink VMs to free %s on %s, or add a host",
				    fit == FIT_CPU ? "processors" : "memory", n->name);
	if (fit == FIT_RULE)
		return hv_xasprintf("loosen or remove rule %s, or add a host that it allows",
				    placement_rule(c, vm, n, vm->node != 0)->name);
	if (fit == FIT_STORAGE)
		return for_a_storage(c, vm, n);
	if (fit == FIT_UNFIT)
		return for_an_unfit_host(c, vm, n);
	if (fit == FIT_DRAINED && (n->admin != NODE_ACTIVE || n->leaving != NODE_STAYS))
		return for_a_return(n);
	return hv_xasprintf("mend %s: 'hvcluster vm explain %s' says what it lacks", n->name,
			    vm->name);
}

static bool lacks_room(const struct cluster *c, const struct vm *vm)
{
	enum fit fit;

	nearest(c, vm, &fit);
	return fit == FIT_MEMORY || fit == FIT_CPU || fit == FIT_DRAINED || fit == FIT_OFFLINE;
}

static char *for_a_hold(const struct vm *vm)
{
	if (!vm->managed)
		return hv_xasprintf("let the cluster manage it: 'hvcluster vm set %s managed=on'",
				    vm->name);
	if (vm->lock)
		return hv_xasprintf("unlock it: 'hvcluster vm unlock %s'", vm->name);
	return hv_xstrdup("wait for the end of its task");
}

static void cluster_holds(const struct cluster *c, struct what_if_vm *ret)
{
	ret->why = hv_xstrdup(site_text(c) ? "the site is shut down" : "the cluster is disarmed");
	ret->remedy =
	    hv_xstrdup(site_text(c) ? "start it: 'hvcluster startup'" : "arm it: 'hvcluster arm'");
}

void remedy_down(const struct cluster *c, const struct vm *vm, struct what_if_vm *ret)
{
	const struct node *n = cluster_node(c, vm->node);

	if (vm_held_outside(vm) && (!vm->managed || !n)) {
		ret->why = why_sentence(vm_held_why(vm));
		ret->remedy = for_a_hold(vm);
	} else if (site_text(c) || c->arm != ARMED) {
		cluster_holds(c, ret);
	} else if (vm->state == VM_RECOVERING) {
		ret->why = reason_sentence(&n->reason);
		ret->remedy = hv_xasprintf(
		    "give %s a watchdog or a working fence device: 'hvcluster fence list'",
		    n->name);
	} else if (vm->reason.code == REASON_NEEDS) {
		ret->why = reason_sentence(&vm->reason);
		ret->remedy = hv_xasprintf("see to VM %s, which it needs", vm->reason.subject);
	} else if (copy_is_needed(c, vm)) {
		ret->why = reason_sentence(&vm->reason);
		ret->remedy = hv_xasprintf("see 'hvcluster replica list %s'", vm->name);
	} else {
		ret->why = reason_sentence(&vm->reason);
		ret->lacks_room = vm->state == VM_BLOCKED && lacks_room(c, vm);
		ret->remedy = vm->state == VM_BLOCKED
				  ? for_a_place(c, vm)
				  : hv_xasprintf("see 'hvcluster vm explain %s'", vm->name);
	}
}

bool remedy_dark_zone(const struct cluster *c, const char *zone, const struct vm *vm,
		      struct what_if_vm *ret)
{
	for (size_t i = 0; zone && vm->managed && c->arm == ARMED && i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (!zone_same(n->zone, zone) || (n->id != vm->node && !n->barrier))
			continue;
		ret->why = hv_xasprintf("%s is not proven off: the zone's fence devices fail, too",
					n->name);
		ret->remedy = hv_xasprintf("give the hosts of zone %s watchdogs that count as a "
					   "proof: 'hvcluster fence list'",
					   zone);
		return true;
	}
	return false;
}

const struct storage *remedy_storage_in(const struct cluster *c, const struct vm *vm,
					const char *zone)
{
	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(c, vm->storage[i]);

		if (s && zone_same(s->zone, zone))
			return s;
	}
	return NULL;
}

void remedy_lost_storage(const struct cluster *c, const char *zone, const struct vm *vm,
			 struct what_if_vm *ret)
{
	if (!zone || !remedy_storage_in(c, vm, zone))
		return;
	free(ret->remedy);
	ret->remedy =
	    hv_xstrdup("use a storage that outlives the zone, or local disks with a replica "
		       "in another zone");
}

void remedy_no_quorum(struct what_if_vm *ret)
{
	ret->why = hv_xstrdup("the other hosts have no quorum");
	ret->remedy = hv_xstrdup(
	    "bring absent hosts back, or add a host or a witness: see 'hvcluster quorum'");
}

bool remedy_stuck(const struct cluster *c, const struct vm *vm, struct what_if_vm *ret)
{
	const struct node *n = cluster_node(c, vm->node);
	const struct storage_fault *fault = remedy_storage_fault(c, vm, n);

	if (n->admin == NODE_DRAINING && (site_text(c) || c->arm != ARMED)) {
		cluster_holds(c, ret);
		return true;
	}
	if (fault)
		ret->why = hv_xasprintf("its storage %s fails on %s, and it does not leave",
					fault->path, n->name);
	else if (n->admin != NODE_DRAINING)
		return false;
	else if (drain_item(c, n, vm, &ret->why) != ITEM_STUCK)
		ret->why = reason_sentence(&vm->reason);
	if (vm_held(vm))
		ret->remedy = for_a_hold(vm);
	else if (fault && (!vm->live_migration || c->tuning.storage_loss == STORAGE_STAY ||
			   !nearest(c, vm, &(enum fit){0})))
		ret->remedy = hv_xstrdup("mend the storage: the guest waits for it");
	else
		ret->remedy = for_a_place(c, vm);
	return true;
}
