/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The changes of a replica's role. The table is in doc/internals/replica.md. */
#include "resource/controller/replica/replica.h"
#include "resource/controller/task/task_kind.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/backup_host.h"
#include "resource/placement/replica_host.h"
#include "resource/state/copy_doubt.h"
#include "resource/state/firewall.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

void replica_move(struct cluster *c, struct vm *vm, uint32_t role, uint64_t term,
		  enum severity severity, const char *cause)
{
	struct vm_replica *r = vm->replica;

	journal(c, severity, "vm", vm->name, replica_role_name(r->role), replica_role_name(role),
		cause);
	if (role_receives(role) != role_receives(r->role))
		r->closed = false;
	if (!role_receives(role))
		rounds_forget_damage(r);
	r->role = role;
	r->term = term;
	r->role_us = r->progress_us = c->now_us;
	if (!r->releasing)
		r->keeper_serial = c->index;
	r->heard = r->round = 0;
	r->source_damaged &= role_sends(role);
	r->start_due = r->arrived = r->last_whole = r->confirmed = r->forced = false;
	text_set_optional(&r->refusal, NULL);
	text_set_optional(&r->problem, NULL);
	if (!role_sends(role) && role != ROLE(TAKING_OVER))
		replica_set_waits(c, vm, false);
	vm_hold_changed(c, vm);
}

struct vm_replica *replica_begin(struct cluster *c, struct vm *vm, const struct peer_site *s,
				 const char *link, const Hv__ReplicaSettings *settings,
				 const char *cause)
{
	struct vm_replica *r = replica_make(c, vm, s, link);

	vm->replica_declined = false;
	vm->was_replicated = gate_open(c, GATE_TRASH);
	r->origin = r->offered = r->absent = true;
	replica_settings_set(&r->settings, settings, false);
	replica_move(c, vm, ROLE(SOURCE), 1, SEV_NOTICE, cause);
	return r;
}

void replica_set_intent(struct cluster *c, struct vm *vm, enum vm_intent intent, const char *cause)
{
	if (vm->intent == intent)
		return;
	if (vm->state != VM_RECOVERING && vm->state != VM_CHECKING &&
	    vm->reason.code != REASON_UNKNOWN)
		vm_reason(c, vm, WHY(REPLICA, .text = cause));
	vm->intent = intent;
	vm_hold_changed(c, vm);
	if (intent == INTENT_STOPPED)
		return;
	vm_forget_failures(c, vm);
	/* A start that was asked for also tries hosts whose verdict is older than the first copy. */
	request_begin(c, vm, REQ_START, 0, 0, 0);
}

void replica_op_leave(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *text)
{
	/* The end of the replication does not concern the restore of a VM that is taken over. */
	if (rc != HV_OK && task_takes_over(vm) &&
	    (rc == HV_SUPERSEDED || !role_may_run(vm->replica->role))) {
		task_fail(vm, rc, text);
		vm_touch(c, vm);
	}
	rounds_op_leave(c, vm, vm->replica, rc, text);
}

void rounds_op_leave(struct cluster *c, struct vm *vm, struct vm_replica *r, enum hv_rc rc,
		     const char *text)
{
	struct operation *op = r->op ? op_get(c, r->op) : NULL;
	_cleanup_free_ char *first = NULL;

	if (!op)
		return;
	r->op = 0;
	vm_touch(c, vm);
	if (rc != HV_OK && op->rc == HV_OK) {
		op->rc = rc;
		free(op->text);
		op->text = hv_xasprintf("VM '%s': %.430s", vm->name, text);
	}
	op_progress(c, op, op->done + 1, op->total);
	if (op->done < op->total)
		return;
	first = steal_ptr(op->text);
	op_end(c, op, op->rc, first);
}

void replica_give(struct cluster *c, struct vm *vm, uint64_t term, uint64_t round,
		  const char *cause)
{
	struct vm_replica *r = vm->replica;

	replica_move(c, vm, ROLE(COPY), term, SEV_NOTICE, cause);
	r->round = round;
	r->whole = true;
	r->whole_s = replica_date_s(r);
	r->permille = 0;
	r->comparing = false;
}

void replica_call_off(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *cause)
{
	struct vm_replica *r = vm->replica;
	_cleanup_free_ char *text = hv_xasprintf("the handover was called off: %s", cause);

	replica_move(c, vm, ROLE(SOURCE), r->term, rc == HV_CANCELLED ? SEV_NOTICE : SEV_WARNING,
		     text);
	replica_op_leave(c, vm, rc, text);
	r->stay_stopped = false;
	if (r->started)
		replica_set_intent(c, vm, INTENT_STARTED, "the handover was called off");
}

void replica_end(struct cluster *c, struct vm *vm, const char *cause)
{
	struct vm_replica *r = vm->replica;

	note_end(c, vm);
	r->removed = true;
	replica_decline(c, vm);
	vm->was_replicated = gate_open(c, GATE_TRASH);
	if (role_receives(r->role)) {
		journal(c, SEV_NOTICE, "vm", vm->name, "replica", "ended", cause);
		return;
	}
	if (r->start_due)
		replica_set_intent(c, vm, INTENT_STARTED, "taken over from another site");
	replica_op_leave(c, vm, HV_CANCELLED, "the replication was ended");
	replica_move(c, vm, ROLE(NONE), r->term, SEV_NOTICE, cause);
	r->sender = 0;
	backup_disk_reader(c, vm, false, &r->sender);
}

/* ---- the other site's word */

static void supersede(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	_cleanup_free_ char *cause = hv_xasprintf(
	    "site %s has taken the VM over, so it does not run here. Both sites keep their "
	    "disks until 'hvcluster replica discard %s' at one of them",
	    r->site, vm->name);

	if (role_may_run(r->role))
		r->started = vm->intent == INTENT_STARTED || r->start_due;
	replica_op_leave(c, vm, HV_SUPERSEDED, "the other site has taken it over by a failover");
	replica_move(c, vm, ROLE(SUPERSEDED), r->their_term, SEV_ERROR, cause);
	vm_unlock(c, vm, WHY(REPLICA, .text = "another site has taken it over"));
	replica_set_intent(c, vm, INTENT_STOPPED, "another site has taken it over");
	/* A shutdown may take minutes, in which the guest would run at both sites. */
	if (vm->node)
		request_begin(c, vm, REQ_STOP, OP_F_FORCE, 0, 0);
}

/* A copy is closed first: its disks may be started again if the other site discards its own. */
static void yield(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;

	if (role_receives(r->role) && (!r->closed || r->keeper))
		return;
	if (!role_receives(r->role) || r->whole) {
		supersede(c, vm);
		return;
	}
	replica_op_leave(c, vm, HV_SUPERSEDED, "the other site has taken it over by a failover");
	replica_move(c, vm, ROLE(COPY), r->their_term + 1, SEV_NOTICE,
		     "the other site has taken the VM over, and the replica here is not complete");
	r->round = REPLICA_NO_ROUND;
}

static void get_back(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	_cleanup_free_ char *cause = hv_xasprintf("site %s has discarded its disks", r->site);
	bool starts = role_may_run(r->role) ? r->start_due : r->started && r->their_started;
	bool arrived = r->arrived;

	if (r->role == ROLE(HANDING_OVER))
		replica_op_leave(c, vm, HV_SUPERSEDED, "the other site has had it meanwhile");
	replica_move(c, vm, ROLE(SOURCE), r->their_term, SEV_NOTICE, cause);
	/* Without a round of this link the copy's age is not known: it may stem from a former one. */
	r->whole |= !gate_open(c, GATE_FAILOVER_WAIT);
	r->start_due = starts;
	r->arrived = arrived;
}

static void begin_taking(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	bool returned = r->their_round == REPLICA_NO_ROUND;
	_cleanup_free_ char *cause = hv_xasprintf(
	    "site %s has %s%s%s", r->site, returned ? "given the VM back" : "handed the VM over",
	    r->their_problem ? ": " : "", r->their_problem ? r->their_problem : "");

	replica_op_leave(c, vm, returned ? HV_FAILED : HV_OK, cause);
	replica_move(c, vm, ROLE(TAKING_OVER), r->their_term, returned ? SEV_WARNING : SEV_NOTICE,
		     cause);
	r->round = r->their_round;
	r->started = r->their_started;
	r->stay_stopped = r->closed = false;
}

void replica_follow_word(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	bool given = r->their_round && r->their_term > r->term;

	if (r->removed)
		return;
	if (replica_is_overtaken(r)) {
		yield(c, vm);
	} else if (given && r->role == ROLE(COPY)) {
		begin_taking(c, vm);
	} else if (given && r->their_round == REPLICA_NO_ROUND && r->role != ROLE(TAKING_OVER)) {
		get_back(c, vm);
	} else if (r->role == ROLE(COPY) && role_sends(r->their_role) &&
		   (r->their_term > r->term || (r->their_term == r->term && r->round))) {
		r->term = r->their_term;
		r->round = 0;
		r->stay_stopped = false;
		text_set_optional(&r->refusal, NULL);
		replica_op_leave(c, vm, HV_OK, NULL);
		vm_touch(c, vm);
	}
}

/* ---- taking over */

bool replica_takes_running_vm(const struct cluster *c, const struct vm_replica *r)
{
	return r->role == ROLE(TAKING_OVER) && r->round && r->round != REPLICA_NO_ROUND &&
	       r->started && !r->stay_stopped && gate_open(c, GATE_CONSEQUENCES);
}

/*
 * The other site has checked its handover against an older word, and the last round may have brought another
 * definition. NULL: the VM can run here, or is not meant to.
 */
static char *why_unfit_for_handover(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *group = NULL;
	const char *obstacle;

	if (!replica_takes_running_vm(c, vm->replica))
		return NULL;
	obstacle = replica_start_obstacle(c, vm);
	if (obstacle)
		return hv_xasprintf("it could not start: %s", obstacle);
	group = firewall_first_lacking(c, vm);
	return group ? hv_xasprintf("it would pass no packet without firewall group %s", group)
		     : NULL;
}

static void give_back(struct cluster *c, struct vm *vm, const char *why)
{
	struct vm_replica *r = vm->replica;

	replica_move(c, vm, ROLE(COPY), r->term + 1, SEV_WARNING, why);
	r->round = REPLICA_NO_ROUND;
	text_set_optional(&r->refusal, why);
}

void replica_stay_copy(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *cause)
{
	struct vm_replica *r = vm->replica;
	uint64_t round = r->round ? r->round : r->former_round;

	replica_move(c, vm, ROLE(COPY), r->term, rc == HV_CANCELLED ? SEV_NOTICE : SEV_ERROR,
		     cause);
	r->round = round;
	r->stay_stopped = false;
	replica_op_leave(c, vm, rc, cause);
}

void replica_take(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	uint64_t age_s = (replica_age_ms(c, r, c->now_us) + 999) / 1000;
	_cleanup_free_ char *cause = NULL, *unfit = why_unfit_for_handover(c, vm);

	if (r->round && r->round != REPLICA_NO_ROUND &&
	    (!r->whole || r->closed_round != r->round)) {
		give_back(c, vm, "the replica lacks the last sync");
		return;
	}
	if (unfit) {
		give_back(c, vm, unfit);
		return;
	}
	r->whole = copy_is_accepted(r);
	if (!r->whole) {
		replica_stay_copy(c, vm, HV_FAILED,
				  r->damage ? r->damage : "the replica is not complete");
		return;
	}
	if (r->round) {
		cause = hv_xasprintf("taken over from site %s, which keeps the replica", r->site);
		replica_move(c, vm, ROLE(SOURCE), r->term, SEV_NOTICE, cause);
	} else {
		cause = hv_xasprintf("failover from site %s, with disks that are %llu s old",
				     r->site, (unsigned long long)age_s);
		replica_move(c, vm, ROLE(TAKEN), r->term + 1, SEV_WARNING, cause);
	}
	r->start_due = r->started && !r->stay_stopped;
	r->arrived = true;
	r->late = r->stay_stopped = false;
	r->settings.paused = false; /* nobody has paused the new direction */
}
