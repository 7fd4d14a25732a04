/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that pass VMs from one site to the other: handover, failover, discard and release. */
#include "resource/controller/admin.h"
#include "resource/controller/conflicts.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/copy_doubt.h"
#include "resource/state/firewall.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"
#include "resource/state/overlay_list.h"

#define HOW(name) HV__REPLICA_SWITCH__HOW__##name
#define LIST "hvcluster replica list"

/* The disks are about to become a copy. Rounds go to their top files, so snapshots stay as they are. */
static struct answer check_disks(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *merge =
	    hv_xasprintf("hvcluster vm snapshot merge %s --wait", vm->name);
	struct answer a = conflicts_check_vm(c, vm, DOES(BECOME_COPY), CONFLICTS_ALL);

	if (a.rc != HV_OK)
		return a;
	if (vm->compare_snapshots)
		return answer_no(HV_REFUSED, merge,
				 "the snapshots of VM " SUBJECT
				 " have not been compared with their files",
				 vm->name);
	return answer_ok(0);
}

static struct answer check_other_site(const struct cluster *c, const struct vm *vm, bool starts)
{
	const struct vm_replica *r = vm->replica;
	const struct peer_site *s = cluster_peer_site_by_ca(c, r->ca);
	_cleanup_free_ char *resume = hv_xasprintf("hvcluster replica resume %s", vm->name);

	if (replica_has_ended(c, r))
		return answer_no(HV_REFUSED, LIST, "the replication of VM " SUBJECT " has ended",
				 vm->name);
	if (s->problem)
		return answer_no(HV_REFUSED, "hvcluster site list", "site %s does not answer: %s",
				 s->name, s->problem);
	if (r->offered || !r->whole)
		return answer_no(HV_REFUSED, LIST,
				 "the first sync of VM " SUBJECT " is not complete yet", vm->name);
	if (r->settings.paused)
		return answer_no(HV_REFUSED, resume, "the replication of VM " SUBJECT " is paused",
				 vm->name);
	if (r->their_role != ROLE(COPY) || r->their_term != r->term || r->waits)
		return answer_no(HV_TRY_AGAIN, LIST, "site %s is not ready to receive VM " SUBJECT,
				 s->name, vm->name);
	if (r->problem)
		return answer_no(HV_REFUSED, LIST, "VM " SUBJECT " cannot be sent now: %s",
				 vm->name, r->problem);
	if (replica_is_behind(c, r, c->now_us))
		return answer_no(HV_REFUSED, LIST,
				 "the replica of VM " SUBJECT
				 " is behind, so the VM would be down for long",
				 vm->name);
	if (firewall_is_lost_at_site(c, vm))
		return answer_no(HV_REFUSED,
				 "upgrade that site, or take the VM's groups and guards away",
				 "site %s has no firewall, so VM " SUBJECT " would run open there",
				 s->name, vm->name);
	if (starts && r->their_problem && !r->their_round)
		return answer_no(HV_NO_CAPACITY, "change that there, or " GIVE_OPT("--stopped"),
				 "VM " SUBJECT " could not start at site %s: %s", vm->name, s->name,
				 r->their_problem);
	return answer_ok(0);
}

static struct answer check_handover(const struct cluster *c, const struct vm *vm, bool stay_stopped)
{
	const struct vm_replica *r = vm->replica;
	_cleanup_free_ char *resume = hv_xasprintf("hvcluster vm resume %s", vm->name);
	struct answer a;

	if (r->role == ROLE(TAKEN))
		return answer_no(HV_REFUSED, CMD("hvcluster replica discard") ", at the other site",
				 "VM " SUBJECT " is not replicated since its failover", vm->name);
	if (r->role != ROLE(SOURCE))
		return answer_replica_role(c, vm);
	a = check_other_site(c, vm, !stay_stopped && vm->intent == INTENT_STARTED);
	if (a.rc == HV_OK)
		a = check_disks(c, vm);
	if (a.rc != HV_OK)
		return a;
	if (vm->find_overlays || vm->n_overlays)
		return answer_disks_in_doubt(vm);
	if (vm->state == VM_PAUSED)
		return answer_no(HV_REFUSED, resume,
				 "VM " SUBJECT " is paused: it cannot shut itself down", vm->name);
	if (r->op || r->start_due || vm->op || (vm->node && vm->state != VM_RUNNING))
		return answer_no(HV_BUSY, "hvcluster status", "VM " SUBJECT " is busy", vm->name);
	return a;
}

static struct answer check_failover(const struct cluster *c, const struct vm *vm, bool force)
{
	const struct vm_replica *r = vm->replica;

	if (role_may_run(r->role))
		return answer_no(HV_REFUSED,
				 CMD("hvcluster replica handover") " moves it to the other site",
				 "VM " SUBJECT " belongs to this site already", vm->name);
	if (r->role != ROLE(COPY))
		return answer_replica_role(c, vm);
	if (replica_is_overtaken(r))
		return answer_no(HV_REFUSED, LIST, "site %s has taken VM " SUBJECT " over", r->site,
				 vm->name);
	if (r->damage && !r->in_doubt)
		return answer_no(HV_REFUSED, LIST, "the replica of VM " SUBJECT " is damaged",
				 vm->name);
	if (r->in_doubt && !force)
		return answer_copy_in_doubt(vm);
	if (!copy_has_round(r))
		return answer_no(HV_REFUSED, LIST,
				 "the first sync of VM " SUBJECT
				 " was never completed, so it cannot start",
				 vm->name);
	if (vm->removing || (vm->task && strcmp(vm->task->kind, "delete") == 0))
		return answer_no(HV_BUSY, "hvcluster vm list", "VM " SUBJECT " is being removed",
				 vm->name);
	return answer_ok(0);
}

static struct answer check_discard(const struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;
	_cleanup_free_ char *stop = hv_xasprintf("hvcluster vm stop %s --wait", vm->name);

	if (r->role != ROLE(TAKEN) && r->role != ROLE(SUPERSEDED))
		return answer_no(HV_REFUSED, LIST,
				 "VM " SUBJECT " does not wait for a decision after a failover",
				 vm->name);
	if (replica_has_ended(c, r))
		return answer_no(HV_REFUSED, "hvcluster replica remove",
				 "the replication of VM " SUBJECT
				 " has ended, so no other disks are known",
				 vm->name);
	if (vm->state != VM_STOPPED || vm->stale_ops || r->start_due)
		return answer_no(HV_REFUSED, stop, "VM " SUBJECT " is %s: its disks are in use",
				 vm->name, vm_state_name(vm->state));
	return check_disks(c, vm);
}

static struct answer check_one(const struct cluster *c, const struct vm *vm,
			       const Hv__ReplicaSwitch *cmd)
{
	if (!vm_replica(vm))
		return answer_no(HV_NOT_FOUND, LIST, "VM " SUBJECT " is not replicated", vm->name);
	if (cmd->how == HOW(PLANNED))
		return check_handover(c, vm, cmd->stay_stopped);
	if (cmd->how == HOW(UNPLANNED))
		return check_failover(c, vm, cmd->force);
	if (cmd->how == HOW(DISCARD))
		return check_discard(c, vm);
	return role_may_run(vm->replica->role) || vm->replica->waits ? answer_ok(0)
								     : answer_replica_role(c, vm);
}

/* Of the VMs of a whole site. A copy that was never completed must not hold up the others' failover. */
static bool applies(const struct vm_replica *r, const Hv__ReplicaSwitch *cmd)
{
	Hv__ReplicaSwitch__How how = cmd->how;

	if (how == HOW(PLANNED))
		return r->role == ROLE(SOURCE);
	if (how == HOW(UNPLANNED))
		return r->role == ROLE(COPY) && (cmd->force ? copy_has_round(r) : r->whole) &&
		       !r->removed && !replica_is_overtaken(r);
	if (how == HOW(DISCARD))
		return r->role == ROLE(TAKEN) || r->role == ROLE(SUPERSEDED);
	return r->waits;
}

static struct answer choose(struct cluster *c, const Hv__ReplicaSwitch *cmd, struct set *vms)
{
	const struct peer_site *s = cluster_peer_site(c, cmd->site);

	if (*cmd->site && (!s || s->forget_us))
		return answer_no_site(cmd->site);
	EACH_REPLICA (vm, c)
		if (s && vm_replica_at(vm, s) && applies(vm->replica, cmd))
			set_add(vms, vm);
	for (size_t i = 0; i < cmd->n_vms; i++) {
		struct vm *vm = vm_find_name(c, cmd->vms[i]);

		if (!vm)
			return answer_no_vm(cmd->vms[i]);
		set_add(vms, vm);
	}
	if (!vms->count)
		return answer_no(HV_NOT_FOUND, LIST, "the command applies to no VM");
	for (size_t i = 0; i < vms->count; i++) {
		struct answer a = check_one(c, vms->items[i], cmd);

		if (a.rc != HV_OK)
			return a;
	}
	return op_room(c)
		   ? answer_ok(0)
		   : answer_no(HV_LIMIT, "hvcluster status", "too many operations are in progress");
}

/* A site says only how many of all VMs would not fit. One VM alone has been checked already. */
static struct answer check_room(const struct cluster *c, const struct set *vms)
{
	for (size_t i = 0; i < c->sites.n_peers; i++) {
		const struct peer_site *s = &c->sites.peers[i];
		uint32_t going = 0, staying = 0;

		EACH_REPLICA (vm, c)
			if (vm_replica_at(vm, s) && role_sends(vm->replica->role) &&
			    vm->intent == INTENT_STARTED)
				set_find(vms, vm) ? going++ : staying++;
		if (going > 1 && s->without_room > staying)
			return answer_no(
			    HV_NO_CAPACITY,
			    "make room there, name fewer VMs, or " GIVE_OPT("--stopped"),
			    "site %s has no room for %u of this site's VMs", s->name,
			    s->without_room);
	}
	return answer_ok(0);
}

static const struct vm *needed_by(const struct vm *vm, const struct rule *r)
{
	bool binds = r->kind == HV__RULE_KIND__RULE_FOLLOW ||
		     (r->kind == HV__RULE_KIND__RULE_AFTER && r->mandatory);

	return binds && r->members[0] == vm ? r->members[1] : NULL;
}

/* Rules among replicated VMs hold at the other site too, which cannot know who goes along. */
static struct answer check_needed(const struct cluster *c, const struct set *vms)
{
	for (size_t i = 0; i < vms->count && gate_open(c, GATE_CONSEQUENCES); i++) {
		const struct vm *vm = vms->items[i];
		const struct peer_site *s = cluster_peer_site_by_ca(c, vm->replica->ca);

		for (size_t k = 0; k < vm->n_rules && vm->intent == INTENT_STARTED; k++) {
			const struct vm *needed = needed_by(vm, vm->rules[k]);
			const struct vm_replica *r = needed ? vm_replica_at(needed, s) : NULL;

			if (r && r->role == ROLE(SOURCE) && !set_find(vms, needed))
				return answer_no(
				    HV_NO_CAPACITY, "name both VMs, or " GIVE_OPT("--stopped"),
				    "VM " SUBJECT
				    " could not start at site %s: by rule %s it needs "
				    "VM %s, which stays here",
				    vm->name, s->name, vm->rules[k]->name, needed->name);
		}
	}
	return answer_ok(0);
}

static void begin(struct cluster *c, struct vm *vm, const Hv__ReplicaSwitch *cmd, const char *cause)
{
	struct vm_replica *r = vm->replica;

	if (cmd->how == HOW(RELEASE)) {
		journal(c, SEV_NOTICE, "vm", vm->name, "replica", "released", cause);
		replica_set_waits(c, vm, false);
		return;
	}
	r->stay_stopped = cmd->stay_stopped;
	if (cmd->how == HOW(PLANNED)) {
		r->started = vm->intent == INTENT_STARTED;
		request_end(c, vm, HV_SUPERSEDED, "the VM is handed over to another site");
		replica_move(c, vm, ROLE(HANDING_OVER), r->term, SEV_NOTICE, cause);
		replica_set_intent(c, vm, INTENT_STOPPED, "handed over to another site");
	} else if (cmd->how == HOW(UNPLANNED)) {
		r->removed |= r->absent;
		r->former_round = r->round;
		replica_move(c, vm, ROLE(TAKING_OVER), r->term, SEV_NOTICE, cause);
		r->forced = cmd->force && gate_open(c, GATE_COPY_DAMAGE);
	} else {
		r->started = true;
		overlay_settled(vm);
		replica_give(c, vm, (r->term > r->their_term ? r->term : r->their_term) + 1,
			     REPLICA_NO_ROUND, cause);
	}
}

struct answer admin_replica_switch(struct cluster *c, const char *actor,
				   const Hv__ReplicaSwitch *cmd)
{
	static const char *const words[] = {"handover", "failover", "discard", "release"};
	_cleanup_free_ char *cause = hv_xasprintf("%s, requested by %s", words[cmd->how], actor);
	struct op_spec spec = {.kind = OP_REPLICA,
			       .flags = cmd->how == HOW(PLANNED)     ? REPLICA_OP_HANDOVER
					: cmd->how == HOW(UNPLANNED) ? REPLICA_OP_FAILOVER
								     : REPLICA_OP_OTHER};
	const struct vm *first = cmd->n_vms ? vm_find_name(c, cmd->vms[0]) : NULL;
	_cleanup_(set_done) struct set vms;
	struct operation *op;
	struct answer a;

	set_init(&vms, vm_cmp_name);
	if (first && first->copy)
		return admin_copy_switch(c, cmd, cause);
	a = choose(c, cmd, &vms);
	if (a.rc == HV_OK && cmd->how == HOW(PLANNED) && !cmd->stay_stopped)
		a = check_needed(c, &vms);
	if (a.rc == HV_OK && cmd->how == HOW(PLANNED) && !cmd->stay_stopped)
		a = check_room(c, &vms);
	if (a.rc != HV_OK)
		return a;
	spec.vm = vms.count == 1 ? vms.items[0] : NULL;
	op = op_begin(c, &spec, NULL);
	op_progress(c, op, spec.flags == REPLICA_OP_OTHER ? (uint32_t)vms.count : 0,
		    (uint32_t)vms.count);
	for (size_t i = 0; i < vms.count; i++) {
		struct vm *vm = vms.items[i];

		if (cmd->how != HOW(RELEASE))
			replica_op_leave(c, vm, HV_SUPERSEDED, cause);
		begin(c, vm, cmd, cause);
		if (spec.flags != REPLICA_OP_OTHER)
			vm->replica->op = op->id;
	}
	if (spec.flags == REPLICA_OP_OTHER)
		op_end(c, op, HV_OK, NULL);
	return answer_ok(op->id);
}

/* The task begins first and holds the VM, so nothing starts it between the failover and the restore. */
struct answer admin_replica_restore(struct cluster *c, const char *actor,
				    const Hv__ReplicaRestore *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("failover to a %s, requested by %s",
						  WORDED(c, "restore point", "point"), actor);
	const Hv__ReplicaSwitch failover = {
	    .how = HOW(UNPLANNED), .stay_stopped = true, .force = cmd->force};
	struct vm *vm = vm_find_name(c, cmd->replace->name);
	struct answer a;

	if (!vm)
		return answer_no_vm(cmd->replace->name);
	a = check_one(c, vm, &failover);
	if (a.rc == HV_OK)
		a = admin_vm_task(c, actor, cmd->replace);
	if (a.rc != HV_OK)
		return a;
	rounds_op_leave(c, vm, vm->replica, HV_SUPERSEDED, cause);
	begin(c, vm, &failover, cause);
	return a;
}

struct answer admin_replica_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	_cleanup_free_ char *cause = hv_xasprintf("cancelled by %s", actor);
	bool any = admin_copy_cancel(c, op, cause);

	EACH_REPLICA (vm, c) {
		struct vm_replica *r = vm->replica;

		if (r->op != op->id)
			continue;
		if (r->role == ROLE(HANDING_OVER)) {
			replica_call_off(c, vm, HV_CANCELLED, cause);
		} else if (r->role == ROLE(TAKING_OVER)) {
			replica_stay_copy(c, vm, HV_CANCELLED, cause);
		} else if (op->flags == REPLICA_OP_ADD) {
			replica_end(c, vm, cause);
		} else {
			continue;
		}
		any = true;
	}
	if (!any)
		return answer_no(HV_REFUSED, LIST, "it is too late: the VMs have changed sites");
	return answer_ok(op->id);
}
