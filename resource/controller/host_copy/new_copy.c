/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A copy moves to another host as a *new copy* in a new term. The *former copy* gets no more rounds, and
 * stays until the new one is whole. Until then it can become the copy again, in its own term.
 */
#include "base/deadline.h"
#include "resource/controller/fence/arm.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/placement/copy_host.h"
#include "resource/state/copy_doubt.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

/* ---- changing the host */

struct former_copy copy_worth_keeping(const struct host_copy *k)
{
	const struct vm_replica *r = &k->rounds;

	if (k->former.host || !(copy_may_be_whole(k) || r->damage))
		return k->former;
	return (struct former_copy){.host = k->host,
				    .term = r->term,
				    .round_serial = k->round_serial,
				    .whole_s = r->whole_s,
				    .whole = r->whole || copy_is_unchecked(k)};
}

void new_copy_end(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;

	if (k->former.host)
		copy_drop(c, vm, k->former.host);
	k->former = (struct former_copy){0};
	k->new_copy = NEW_COPY_NONE;
	for (size_t i = 0; i < k->n_holders; i++)
		k->holders[i].no_room = false;
	vm_touch(c, vm);
}

/* The age and the loss in the log are still the former copy's, because no round has been whole since. */
static void go_back(struct cluster *c, struct vm *vm, const char *why)
{
	struct host_copy *k = vm->copy;
	const struct former_copy unchecked = {.term = k->former.term, .whole = k->former.whole};
	_cleanup_free_ char *cause =
	    hv_xasprintf("the replica on %s is used again: %s", node_name(c, k->former.host), why);

	copy_drop(c, vm, k->host);
	copy_begin_term(c, vm, 0);
	k->host = k->former.host;
	k->round_serial = k->former.round_serial;
	k->rounds.term = k->former.term;
	k->rounds.whole_s = k->former.whole_s;
	k->former.host = 0;
	new_copy_end(c, vm);
	k->former = unchecked;
	c->freed = true;
	journal(c, SEV_NOTICE, "vm", vm->name, "replica", "move called off", cause);
}

void new_copy_begin(struct cluster *c, struct vm *vm, hv_node_id host, enum new_copy how,
		    const char *why)
{
	struct host_copy *k = vm->copy;
	_cleanup_free_ char *cause =
	    hv_xasprintf("a new replica is made on %s: %s", node_name(c, host), why);

	if (host == k->former.host) {
		go_back(c, vm, why);
		return;
	}
	if (!copy_node_has_left(c, k->host))
		k->former = copy_worth_keeping(k);
	if (k->former.host != k->host)
		copy_drop(c, vm, k->host);
	copy_begin_term(c, vm, host);
	new_copy_note_room(c, vm, false);
	k->new_copy = how;
	journal(c, SEV_NOTICE, "vm", vm->name, "replica", "moving", cause);
}

/* ---- when the cluster does that by itself */

static bool replaces(const struct cluster *c)
{
	return gate_open(c, GATE_NEW_COPY) && c->tuning.copy_replace_us;
}

/* NULL also if the VM has come to that host. */
static const struct node *former_host(const struct cluster *c, const struct host_copy *k)
{
	return k->former.host == k->source || copy_node_has_left(c, k->former.host)
		   ? NULL
		   : cluster_node(c, k->former.host);
}

/* The new machine of a `host replace`, until it has joined; 0: there is none. */
static hv_node_id joining_successor(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->replaces && c->list.change == LIST_JOIN &&
		    c->list.node == c->nodes[i]->id)
			return c->nodes[i]->id;
	return 0;
}

bool new_copy_for_removed_host(struct cluster *c, struct vm *vm)
{
	const struct node *former = former_host(c, vm->copy);
	hv_node_id host = replaces(c) && !c->sites.still ? copy_host_pick(c, vm) : 0;
	bool awaits_successor = replaces(c) && !c->sites.still && gate_open(c, GATE_CONSEQUENCES);

	if (former && (!host || node_reachable(former)))
		host = former->id;
	if (!host && awaits_successor)
		host = joining_successor(c);
	if (host)
		new_copy_begin(c, vm, host, NEW_COPY_QUEUED,
			       "the replica's host has left the cluster");
	/* The state keeps a host that has left only while its replacement may go on. */
	return host || (awaits_successor && cluster_node(c, vm->copy->host));
}

/* The state has neither the hosts' free space nor the size of the data, so only an attempt tells. */
void new_copy_note_room(struct cluster *c, struct vm *vm, bool no_room)
{
	bool counts = no_room && vm->copy->new_copy;
	struct copy_holder *h;

	if (counts)
		copy_add_chores(c, vm, vm->copy->host, 0); /* makes the holder */
	h = copy_holder(vm, vm->copy->host);
	if (h)
		h->no_room = counts;
}

/* A host in maintenance is expected back, and its VMs return to it by way of their copies. */
static void watch_absence(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;
	const struct node *n = cluster_node(c, k->host);
	bool counts =
	    replaces(c) && is_armed(c) && n && !node_is_member(n) && n->admin == NODE_ACTIVE;

	if (counts == (k->away_us != 0))
		return;
	k->away_us = counts ? c->now_us : 0;
	vm_touch(c, vm);
}

static bool is_overdue(const struct cluster *c, const struct host_copy *k)
{
	return k->away_us && k->away_us + c->tuning.copy_replace_us <= c->now_us;
}

static bool is_under_way(const struct cluster *c, const struct host_copy *k)
{
	return k->new_copy == NEW_COPY_SENT && rounds_late_us(c, &k->rounds) > c->now_us;
}

/* A migration, a move of disks or a failover relies on the copy's host. */
bool copy_host_is_fixed(const struct vm *vm)
{
	return vm_takes_copy(vm) || vm->target || vm->task || vm->copy->rescuer;
}

/* A copy that waits for its VM, as during a task, is not stuck. */
static bool is_stuck(const struct cluster *c, const struct host_copy *k)
{
	return k->new_copy == NEW_COPY_SENT && !is_under_way(c, k) &&
	       (k->rounds.sender || !node_is_member(cluster_node(c, k->host)));
}

static bool can_be_sent(const struct cluster *c, const struct vm *vm)
{
	return is_armed(c) && !vm->copy->rounds.settings.paused &&
	       node_reachable(cluster_node(c, vm->copy->source));
}

/* A new copy that makes progress goes on: the former one has lost its bitmap, and would be read whole. */
static const char *why_go_back(const struct cluster *c, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;

	if (!node_reachable(former_host(c, k)))
		return NULL;
	if (k->new_copy == NEW_COPY_QUEUED)
		return "its host is back";
	if (copy_source_is_off(c, k) && vm->state != VM_FROZEN)
		return "the VM's host is off, and the new replica is not complete";
	if (k->rounds.source_damaged)
		return "the VM's disks are damaged, and the new replica is not complete";
	if (copy_found_no_room(vm, k->host))
		return "there is no room for the new replica";
	if (is_overdue(c, k) || is_stuck(c, k))
		return "the new replica makes no progress";
	return NULL;
}

static void replace(struct cluster *c, struct vm *vm, const char *fault)
{
	hv_node_id host = can_be_sent(c, vm) ? copy_host_pick(c, vm) : 0;
	_cleanup_free_ char *why = NULL;

	if (!host || vm->copy->rounds.source_damaged)
		return;
	/* A copy that fits nowhere would fill one host after the other for ever. */
	if (copy_found_no_room(vm, host) && !is_overdue(c, vm->copy))
		return;
	why = hv_xasprintf("%s %s", node_name(c, vm->copy->host), fault);
	new_copy_begin(c, vm, host, NEW_COPY_QUEUED, why);
}

static void finish(struct cluster *c, struct vm *vm)
{
	_cleanup_free_ char *cause =
	    hv_xasprintf("the new replica on %s is complete", node_name(c, vm->copy->host));

	journal(c, SEV_NOTICE, "vm", vm->name, "replica", "moved", cause);
	new_copy_end(c, vm);
}

void new_copy_settle(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;

	if (c->sites.still || !k->host)
		return;
	if (k->former.host && copy_node_has_left(c, k->former.host)) {
		k->former = (struct former_copy){0};
		vm_touch(c, vm);
	}
	/* Disks that a host has inherited are whole without any round. */
	if ((k->new_copy || k->former.host) && copy_has_round(&k->rounds) && k->round_serial)
		finish(c, vm);
	watch_absence(c, vm);
	if (copy_host_is_fixed(vm))
		return;
	if (why_go_back(c, vm))
		go_back(c, vm, why_go_back(c, vm));
	else if (is_overdue(c, k))
		replace(c, vm, "stays away");
	else if (replaces(c) && copy_found_no_room(vm, k->host))
		replace(c, vm, "has no room for it");
	else if ((k->new_copy == NEW_COPY_QUEUED ||
		  (replaces(c) && k->rounds.sender && is_stuck(c, k))) &&
		 !copy_host_suits(c, vm, cluster_node(c, k->host)))
		replace(c, vm, "cannot take it any more");
}

uint64_t new_copy_deadline_us(const struct cluster *c, const struct host_copy *k)
{
	return deadline_sooner(
	    k->away_us && !is_overdue(c, k) ? k->away_us + c->tuning.copy_replace_us : 0,
	    is_under_way(c, k) ? rounds_late_us(c, &k->rounds) : 0);
}

/* ---- the queue: a hundred copies at once would starve the guests, and all be whole only at the end */

static bool has_turn(const struct cluster *c, const struct set *sent, hv_node_id node)
{
	uint32_t count = 0;

	for (size_t i = 0; i < sent->count; i++) {
		const struct host_copy *k = ((const struct vm *)sent->items[i])->copy;

		count += k->source == node || k->host == node;
	}
	return count < c->tuning.migrate_parallel;
}

void new_copies_admit(struct cluster *c)
{
	struct set queued, sent;

	set_init(&queued, vm_cmp_rank);
	set_init(&sent, vm_cmp_rank);
	for (size_t i = 0; i < c->sites.copied.count; i++) {
		struct vm *vm = c->sites.copied.items[i];

		if (vm->copy->new_copy == NEW_COPY_QUEUED && can_be_sent(c, vm))
			set_add(&queued, vm);
		else if (is_under_way(c, vm->copy))
			set_add(&sent, vm);
	}
	for (size_t i = 0; i < queued.count; i++) {
		struct vm *vm = queued.items[i];
		struct host_copy *k = vm->copy;

		if (!has_turn(c, &sent, k->source) || !has_turn(c, &sent, k->host) ||
		    !copy_host_suits(c, vm, cluster_node(c, k->host)))
			continue;
		k->new_copy = NEW_COPY_SENT;
		k->rounds.progress_us = c->now_us;
		vm_touch(c, vm);
		set_add(&sent, vm);
	}
	set_done(&queued);
	set_done(&sent);
}
