/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands `replica add`, `set`, `move`, `remove`, `failover` and `discard` for a host copy. */
#include "resource/controller/admin_check.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/stranger.h"
#include "resource/placement/copy_host.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/state/copy_doubt.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define LIST "hvcluster replica list"

static struct answer check_settings(const Hv__ReplicaSettings *s)
{
	const char *fault = replica_settings_fault(s);

	if (s && (s->n_skipped_disks || s->n_storages || s->n_bridges || s->starts_unasked))
		fault = OPT("--skip-disk") ", " OPT("--storage") ", " OPT("--bridge") " and " OPT(
		    "--after-outage") " are for another site";
	return fault ? answer_no(HV_BAD_INPUT, "hvcluster help replica add", AS_WORDED, fault)
		     : answer_ok(0);
}

static void take_settings(struct host_copy *k, const Hv__ReplicaSettings *s)
{
	replica_settings_set(&k->rounds.settings, s, false);
	if (!k->rounds.settings.interval_s)
		k->rounds.settings.interval_s = REPLICA_INTERVAL_MIN_S;
	k->max_loss_s = s ? s->max_loss_s : 0;
}

static struct answer check_room_for_op(const struct cluster *c)
{
	return op_room(c)
		   ? answer_ok(0)
		   : answer_no(HV_LIMIT, "hvcluster status", "too many operations are in progress");
}

static void join_op(struct cluster *c, struct vm *vm, struct operation *op)
{
	struct vm_replica *r = &vm->copy->rounds;

	if (r->op == op->id)
		return;
	rounds_op_leave(c, vm, r, HV_SUPERSEDED, "another command has followed");
	op_progress(c, op, 0, op->total + 1);
	r->op = op->id;
	r->role_us = c->now_us;
	vm_touch(c, vm);
}

struct answer answer_last_copy(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *hint =
	    hv_xasprintf("%s" CMD("hvcluster replica failover %s") " first; 'vm restore --as NAME' "
								   "leaves the replica alone",
			 vm->node ? "stop the VM, and run " : "", vm->name);

	return answer_no(HV_REFUSED, hint,
			 "the replica on %s may be all that is left of VM " SUBJECT ", because %s",
			 node_name(c, vm->copy->host), vm->name, copy_why_last(c, vm));
}

/* ---- add, set and remove */

const struct node *copy_host_named(const struct cluster *c, const Hv__ReplicaAdd *cmd)
{
	const struct peer_site *s = cluster_peer_site(c, cmd->site);

	return *cmd->tag || (s && !s->forget_us) ? NULL : cluster_node_by_name(c, cmd->site);
}

static struct answer check_disks(const struct cluster *c, const struct vm *vm)
{
	if (!local_place(c, vm))
		return answer_no(
		    HV_REFUSED, "hvcluster storage list",
		    "VM " SUBJECT
		    " has no disk on a local storage, so it needs no replica on a host",
		    vm->name);
	if (!fitness_disk_host(vm) || fitness_disk_host_is_guessed(vm))
		return answer_no(HV_REFUSED, "start the VM once",
				 "it is not known which host has the disks of VM " SUBJECT,
				 vm->name);
	return answer_ok(0);
}

struct answer admin_copy_add_check(const struct cluster *c, const Hv__ReplicaAdd *cmd)
{
	const struct vm *vm = cluster_vm_by_name(c, cmd->vm);
	struct answer a = answer_ok(0);

	if (cluster_peer_site(c, cmd->site)) /* a removed site with the host's name */
		a = conflicts_check_vm(c, vm, DOES(REPLICATE), CONFLICTS_EARLY);
	if (a.rc == HV_OK)
		a = conflicts_check_vm(c, vm, DOES(COPY),
				       CONFLICTS_LATE_OF(CONFLICTS_ROLE | CONFLICTS_HOLD));
	if (a.rc != HV_OK)
		return a;
	if (vm->removing || vm->target || vm->state == VM_STARTING)
		return answer_no(HV_BUSY, "hvcluster vm list", "VM " SUBJECT " is busy", vm->name);
	return check_disks(c, vm);
}

static struct answer check_host(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	hv_node_id source = fitness_disk_host(vm);

	if (n->id == source)
		return answer_no(HV_REFUSED, "another host",
				 "%s has the disks of VM " SUBJECT " itself", n->name, vm->name);
	if (!node_reachable(n) || n->in_transit || fitness_lacks_storage(c, vm, n))
		return answer_no(
		    HV_REFUSED, CMD("hvcluster status") "; " CMD("hvcluster storage list"),
		    "%s is not online, or lacks a storage of VM " SUBJECT, n->name, vm->name);
	if (local_shares_folder(c, vm, source, n->id))
		return answer_no(HV_REFUSED, "add the storage again without " OPT("--local"),
				 "the local storage of VM " SUBJECT " is in fact shared", vm->name);
	if ((!vm_copy_host(vm) && copy_host_count(c, source) >= HOST_COPIES_MAX) ||
	    copy_host_count(c, n->id) >= HOST_COPIES_MAX)
		return answer_no(HV_LIMIT, LIST, "a host sends or keeps at most %d replicas",
				 HOST_COPIES_MAX);
	return answer_ok(0);
}

struct answer admin_copy_add(struct cluster *c, const char *actor, const Hv__ReplicaAdd *cmd)
{
	const struct node *n = copy_host_named(c, cmd);
	struct vm *vm = vm_find_name(c, cmd->vm);
	struct answer a = check_host(c, vm, n);
	_cleanup_free_ char *cause = hv_xasprintf("to %s, requested by %s", n->name, actor);
	struct vm_replica *r;

	if (a.rc == HV_OK)
		a = check_settings(cmd->settings);
	if (a.rc != HV_OK)
		return a;
	if (!vm->copy) {
		vm->copy = hv_xcalloc(1, sizeof(*vm->copy));
		vm->n_copy = 1;
		set_add(&c->sites.copied, vm);
	}
	r = &vm->copy->rounds;
	r->role = ROLE(SOURCE);
	text_set(&r->site, HOST_COPY_CA);
	text_set(&r->ca, HOST_COPY_CA);
	text_set(&r->link, cmd->link);
	replica_set_age(c, r, 0, c->now_us);
	take_settings(vm->copy, cmd->settings);
	vm->copy->source = fitness_disk_host(vm);
	copy_begin_term(c, vm, n->id);
	journal(c, SEV_NOTICE, "vm", vm->name, "replica", "added", cause);
	return a;
}

struct answer copy_add_again(struct cluster *c, const char *actor, const Hv__ReplicaAdd *cmd)
{
	struct answer a = copy_host_named(c, cmd) ? check_disks(c, cluster_vm_by_name(c, cmd->vm))
						  : answer_no_node(cmd->site);

	return a.rc == HV_OK ? admin_copy_add(c, actor, cmd) : a;
}

struct answer admin_copy_set(struct cluster *c, const char *actor, const Hv__ReplicaSet *cmd)
{
	struct vm *vm = vm_find_name(c, cmd->vm);
	struct answer a = check_settings(cmd->settings);

	if (a.rc != HV_OK)
		return a;
	if (cmd->settings)
		take_settings(vm->copy, cmd->settings);
	vm->copy->rounds.resyncs += cmd->resync;
	vm_touch(c, vm);
	c->freed = true;
	journal_why(c, SEV_NOTICE, "vm", vm->name, "replica",
		    vm->copy->rounds.settings.paused ? "paused" : "changed",
		    WHY(ADMIN, .subject = actor));
	return a;
}

struct answer admin_copy_move(struct cluster *c, const char *actor, const Hv__ReplicaSet *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);
	const struct node *n = cluster_node_by_name(c, cmd->to_host);
	struct vm *vm = vm_find_name(c, cmd->vm);
	const struct host_copy *k = vm->copy;
	struct answer a;

	if (!vm_copy_host(vm))
		return answer_no(HV_REFUSED, LIST, "VM " SUBJECT " has no replica on a host",
				 vm->name);
	if (!n)
		return answer_no_node(cmd->to_host);
	if (n->id == k->host)
		return answer_ok(0);
	if (copy_host_is_fixed(vm) || vm->state == VM_STARTING)
		return answer_no(HV_BUSY, "hvcluster vm list", "VM " SUBJECT " is busy", vm->name);
	if (n->id != k->former.host &&
	    (k->rounds.settings.paused || !node_is_member(cluster_node(c, k->source))))
		return answer_no(HV_REFUSED, LIST,
				 "VM " SUBJECT
				 " cannot be sent: its replica is paused, or its host is away",
				 vm->name);
	if (n->id != k->former.host && copy_is_way_out(c, vm))
		return answer_last_copy(c, vm);
	a = check_host(c, vm, n);
	if (a.rc == HV_OK)
		new_copy_begin(c, vm, n->id, NEW_COPY_SENT, cause);
	return a;
}

/* The deletions that the present command has asked for go past the trash. */
static void purge_chores(const struct cluster *c, struct vm *vm)
{
	for (size_t i = 0; gate_open(c, GATE_TRASH) && i < vm->copy->n_holders; i++)
		if (vm->copy->holders[i].serial == c->index &&
		    (vm->copy->holders[i].chores & (CHORE_DROP | CHORE_DISCARD)))
			vm->copy->holders[i].chores |= CHORE_PURGE;
}

struct answer admin_copy_remove(struct cluster *c, struct vm *vm, const char *cause, bool purge)
{
	const struct op_spec spec = {.kind = OP_REPLICA, .vm = vm, .flags = REPLICA_OP_OTHER};
	const struct host_copy *k = vm->copy;
	struct answer a = vm_takes_copy(vm) ? answer_copy_taken(vm) : check_room_for_op(c);

	if (a.rc != HV_OK)
		return a;
	if (vm->via_copy)
		return answer_no(
		    HV_BUSY,
		    "wait for the migration, or end it with " QUOTED_CMD("hvcluster op cancel"),
		    "VM " SUBJECT " is migrating to its replica", vm->name);
	if ((copy_may_be_whole(k) || k->rounds.in_doubt) &&
	    !node_is_member(cluster_node(c, k->source)))
		return answer_no(HV_REFUSED, CMD("hvcluster replica failover VM") " first",
				 "the host of VM " SUBJECT
				 " is away, so its replica may be all that is left",
				 vm->name);
	copy_end(c, vm, SEV_NOTICE, cause);
	if (purge)
		purge_chores(c, vm);
	join_op(c, vm, op_begin(c, &spec, NULL));
	return answer_ok(k->rounds.op);
}

/* ---- failover and discard */

static struct answer check_failover(const struct cluster *c, const struct vm *vm, bool force)
{
	_cleanup_free_ char *why = vm_copy_host(vm) ? copy_why_unusable(c, vm) : NULL;

	if (!vm_copy_host(vm))
		return answer_no(HV_NOT_FOUND, LIST, "VM " SUBJECT " is not replicated", vm->name);
	if (vm->node && node_is_member(cluster_node(c, vm->node)))
		return answer_no(HV_REFUSED,
				 CMD("hvcluster vm migrate") ", which loses nothing" OR_ELSE
							     "stop the VM",
				 "VM " SUBJECT " is %s on %s", vm->name, vm_state_name(vm->state),
				 node_name(c, vm->node));
	if (vm->node || vm->state == VM_FROZEN)
		return answer_no(HV_REFUSED,
				 CMD("hvcluster status") "; " CMD("hvcluster help fence confirm"),
				 "%s is not proven off, or has announced its return",
				 node_name(c, vm->copy->source));
	if (!why && vm->copy->rounds.in_doubt && !force)
		return answer_copy_in_doubt(vm);
	return why ? answer_no(HV_REFUSED, LIST, "VM " SUBJECT " cannot fail over: %s", vm->name,
			       why)
		   : answer_ok(0);
}

/* A host that is away is left out: its disks may yet turn out to be the better ones. */
static bool can_discard(const struct cluster *c, const struct copy_holder *h)
{
	return copy_has_old_disks(h) && node_is_member(cluster_node(c, h->node));
}

static struct answer check_switch(const struct cluster *c, const char *name,
				  const Hv__ReplicaSwitch *cmd)
{
	const struct vm *vm = cluster_vm_by_name(c, name);

	if (!vm)
		return answer_no_vm(name);
	if (!vm->copy)
		return answer_no(HV_REFUSED, "a command of its own for that VM",
				 "VM " SUBJECT " has no replica on a host", name);
	if (cmd->how == HV__REPLICA_SWITCH__HOW__UNPLANNED)
		return check_failover(c, vm, cmd->force);
	if (cmd->how != HV__REPLICA_SWITCH__HOW__DISCARD)
		return answer_no(
		    HV_REFUSED,
		    CMD("hvcluster vm migrate") COMMA_OR CMD("hvcluster replica failover"),
		    "the replica of VM " SUBJECT " is on a host, not at another site", name);
	if (vm_takes_copy(vm))
		return answer_copy_taken(vm);
	for (size_t i = 0; i < vm->copy->n_holders; i++)
		if (can_discard(c, &vm->copy->holders[i]))
			return answer_ok(0);
	return answer_no(HV_REFUSED, LIST, "no host that is online has old disks of VM " SUBJECT,
			 name);
}

static void discard(struct cluster *c, struct vm *vm)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct copy_holder *h = copy_holder(vm, c->nodes[i]->id);

		if (h && can_discard(c, h))
			copy_add_chores(c, vm, h->node, CHORE_DISCARD);
	}
}

struct answer admin_copy_switch(struct cluster *c, const Hv__ReplicaSwitch *cmd, const char *cause)
{
	bool fails_over = cmd->how == HV__REPLICA_SWITCH__HOW__UNPLANNED;
	const struct op_spec spec = {.kind = OP_REPLICA,
				     .vm = cmd->n_vms == 1 ? vm_find_name(c, cmd->vms[0]) : NULL,
				     .flags = fails_over ? REPLICA_OP_FAILOVER : REPLICA_OP_OTHER};
	struct answer a = check_room_for_op(c);
	struct operation *op;

	for (size_t i = 0; a.rc == HV_OK && i < cmd->n_vms; i++)
		a = check_switch(c, cmd->vms[i], cmd);
	if (a.rc != HV_OK)
		return a;
	op = op_begin(c, &spec, NULL);
	for (size_t i = 0; i < cmd->n_vms; i++) {
		struct vm *vm = vm_find_name(c, cmd->vms[i]);

		join_op(c, vm, op);
		journal(c, SEV_NOTICE, "vm", vm->name, "replica",
			fails_over ? "taking over" : "old disks discarded", cause);
		if (fails_over) {
			copy_begin_failover(c, vm, true);
			vm->copy->rounds.forced = cmd->force && gate_open(c, GATE_COPY_DAMAGE);
		} else {
			discard(c, vm);
			if (cmd->purge)
				purge_chores(c, vm);
		}
		if (fails_over && cmd->stay_stopped)
			replica_set_intent(c, vm, INTENT_STOPPED, cause);
	}
	return answer_ok(op->id);
}

bool admin_copy_cancel(struct cluster *c, const struct operation *op, const char *cause)
{
	bool any = false;

	for (size_t i = 0; i < c->sites.copied.count; i++) {
		struct vm *vm = c->sites.copied.items[i];

		if (vm->copy->rounds.op != op->id || vm->copy->phase != COPY_CLOSING)
			continue;
		copy_call_off(c, vm, HV_CANCELLED, cause);
		any = true;
	}
	return any;
}

/* ---- the VM's removal */

struct answer copy_check_delete_all(const struct cluster *c, const struct vm *vm)
{
	if (copy_why_last(c, vm))
		return answer_last_copy(c, vm);
	for (size_t i = 0; vm->copy && i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		const struct copy_holder *h = copy_holder(vm, n->id);
		bool has_files = n->id == vm->copy->host || n->id == vm->copy->former.host ||
				 (h && (h->chores || h->has_old_disks));

		if (has_files && !node_is_member(n))
			return answer_no(HV_REFUSED,
					 "wait for that host, or " QUOTED_CMD(
					     "hvcluster host remove") " if it is gone for good",
					 "%s is away, and has old disks or a replica of VM " SUBJECT
					 ", so it is not removed",
					 n->name, vm->name);
	}
	return answer_ok(0);
}

struct answer copy_delete_all(struct cluster *c, struct vm *vm, const char *cause)
{
	const struct op_spec spec = {.kind = OP_REPLICA, .vm = vm, .flags = REPLICA_OP_OTHER};
	struct answer a = copy_check_delete_all(c, vm);
	bool has_chores = false;

	if (a.rc == HV_OK)
		a = check_room_for_op(c);
	if (a.rc != HV_OK)
		return a;
	if (vm->copy->host)
		copy_end(c, vm, SEV_NOTICE, cause);
	discard(c, vm);
	for (size_t i = 0; i < vm->copy->n_holders; i++)
		has_chores |= vm->copy->holders[i].chores != 0;
	if (has_chores)
		join_op(c, vm, op_begin(c, &spec, NULL));
	return a;
}
