/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What follows for replicas and sites from the state, and from time. */
#include "resource/controller/arm.h"
#include "resource/controller/replica/replica.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"

#define OTHERS_US (120 * HV_US_PER_S) /* for which a start waits for the other VMs of a failover */
#define CLEAN_US (30 * HV_US_PER_S)   /* for which the removal of bitmaps is waited for */
#define LEAP_US (5 * HV_US_PER_S)

void replicas_outage(struct cluster *c)
{
	EACH_REPLICA (vm, c) {
		const struct vm_replica *r = vm->replica;

		if ((!role_sends(r->role) && r->role != ROLE(TAKING_OVER)) || r->offered ||
		    r->settings.starts_unasked || !site_is_paired(peer_site_of(c, r)))
			continue;
		replica_set_waits(c, vm, true);
		if (vm->state == VM_STARTING && vm->op)
			op_cancel(c, op_get(c, vm->op));
	}
}

static void settle_wait(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	bool up = (vm->state == VM_RUNNING || vm->state == VM_PAUSED) &&
		  node_reachable(node_get(c, vm->node));

	if (r->settings.starts_unasked || !site_is_paired(peer_site_of(c, r)))
		replica_set_waits(c, vm, false);
	if (!r->waits_us || r->waits_us > c->now_us)
		return;
	/* A tick comes in time. After a leap of the clock the hosts may not have reported yet. */
	if (c->now_us - r->waits_us > LEAP_US)
		r->waits_us = c->now_us + OTHERS_US;
	else if (up)
		replica_set_waits(c, vm, false);
	else
		r->waits_us = 0;
	vm_touch(c, vm);
}

/* ---- handing over */

static uint64_t handover_limit_us(const struct cluster *c, const struct vm *vm)
{
	uint64_t stop_s = vm->stop_timeout_s ? vm->stop_timeout_s : c->tuning.stop_timeout_s;

	return vm->replica->progress_us + stop_s * HV_US_PER_S + REPLICA_PATIENCE_US;
}

static const char *handover_hindrance(struct cluster *c, const struct vm *vm)
{
	const struct vm_replica *r = vm->replica;

	if (replica_has_ended(c, r))
		return "the replication has ended";
	if (peer_site_of(c, r)->told)
		return "the other site does not answer";
	if (vm_is_saved(vm) || vm->find_overlays || vm->n_overlays)
		return "the VM did not shut down cleanly";
	if (!r->last_whole && handover_limit_us(c, vm) <= c->now_us)
		return r->problem ? r->problem : "the last round makes no progress";
	return NULL;
}

static bool is_handed_over_by(const struct vm *vm, hv_op_id op)
{
	return vm->replica->role == ROLE(HANDING_OVER) && vm->replica->op == op;
}

/* The VMs of one command go together or stay together, since they may need each other. */
static void settle_handover(struct cluster *c, struct vm *first)
{
	const char *why = handover_hindrance(c, first);
	_cleanup_free_ char *cause = why ? hv_xstrdup(why) : NULL;
	hv_op_id op = first->replica->op;

	if (!why && !first->replica->last_whole)
		return;
	EACH_REPLICA (vm, c)
		if (!why && is_handed_over_by(vm, op) &&
		    (!vm->replica->last_whole || vm->state != VM_STOPPED || vm->stale_ops))
			return;
	EACH_REPLICA (vm, c) {
		struct vm_replica *r = vm->replica;

		if (is_handed_over_by(vm, op) && why)
			replica_call_off(c, vm, HV_FAILED, cause);
		else if (is_handed_over_by(vm, op))
			replica_give(c, vm, r->term + 1, r->serial,
				     "the other site has its last round");
	}
}

/* ---- taking over */

static bool others_are_taking_over(const struct cluster *c, const struct vm_replica *r)
{
	EACH_REPLICA (vm, c)
		if (vm->replica->role == ROLE(TAKING_OVER) && strcmp(vm->replica->ca, r->ca) == 0)
			return c->now_us < r->role_us + OTHERS_US;
	return false;
}

static void settle_start(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;

	if (r->start_due && op_room(c) && !others_are_taking_over(c, r)) {
		r->start_due = false;
		vm_touch(c, vm);
		replica_set_intent(c, vm, INTENT_STARTED, "taken over from another site");
	}
	if (r->arrived && vm->state == VM_RUNNING) {
		_cleanup_free_ char *cause = hv_xasprintf("runs here in place of site %s", r->site);

		r->arrived = false;
		vm_touch(c, vm);
		journal(c, SEV_NOTICE, "vm", vm->name, "replica", "taken over", cause);
	}
}

/* ---- what a client waits for */

/* By a rule, for a VM that runs now or that the same command starts. */
static bool waits_its_turn(const struct cluster *c, const struct vm *vm)
{
	const struct vm *first =
	    vm->reason.code == REASON_NEEDS ? cluster_vm_by_name(c, vm->reason.subject) : NULL;

	return first && (first->state == VM_RUNNING ||
			 (first->replica && first->replica->op == vm->replica->op));
}

static void settle_failover_op(struct cluster *c, struct vm *vm)
{
	_cleanup_free_ char *why = NULL, *text = NULL;

	if (!role_may_run(vm->replica->role) || vm->replica->start_due)
		return;
	if (vm->intent == INTENT_STOPPED || vm->state == VM_RUNNING || vm->state == VM_PAUSED) {
		replica_op_leave(c, vm, HV_OK, NULL);
	} else if (vm->state == VM_FAILED ||
		   (vm->state == VM_BLOCKED && !vm->request && !waits_its_turn(c, vm))) {
		why = reason_sentence(&vm->reason);
		text = hv_xasprintf("it is taken over, but does not run: %s", why);
		replica_op_leave(c, vm, vm->state == VM_FAILED ? HV_FAILED : HV_NO_CAPACITY, text);
	}
}

static void settle_op(struct cluster *c, struct vm *vm)
{
	static const char *const overdue[] = {
	    [REPLICA_OP_ADD] = "the other site has not answered yet; the offer stands",
	    [REPLICA_OP_HANDOVER] = "it is given away, but the other site has not taken it yet",
	    [REPLICA_OP_FAILOVER] = "its failover has not ended yet, and goes on",
	    [REPLICA_OP_OTHER] = ""};
	struct vm_replica *r = vm->replica;
	uint32_t kind = op_get(c, r->op)->flags & 3;
	_cleanup_free_ char *text = NULL;

	if (kind == REPLICA_OP_FAILOVER) {
		settle_failover_op(c, vm);
	} else if (kind == REPLICA_OP_ADD && !r->offered) {
		replica_op_leave(c, vm, HV_OK, NULL);
	} else if (kind == REPLICA_OP_ADD && r->their_problem) {
		text =
		    hv_xasprintf("site %s refuses it: %s. It is offered again each minute, until "
				 "'hvcluster replica remove'",
				 r->site, r->their_problem);
		replica_op_leave(c, vm, HV_REFUSED, text);
	} else if (r->role != ROLE(HANDING_OVER) && replica_has_ended(c, r)) {
		replica_op_leave(c, vm, HV_FAILED, "the replication has ended");
	}
	if (r->op && r->role != ROLE(HANDING_OVER) && r->role_us + REPLICA_PATIENCE_US <= c->now_us)
		replica_op_leave(c, vm, HV_TIMEOUT, overdue[kind]);
}

static void settle_test(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	const struct vm *test = cluster_vm(c, r->test_vm);

	if (test && (r->test_counted || test->state != VM_RUNNING))
		return;
	r->test_counted = test != NULL;
	if (test)
		r->tested_s = c->wall_ms / 1000;
	else
		text_set(&r->test_vm, NULL);
	vm_touch(c, vm);
}

static void settle_vm(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;

	replica_follow_word(c, vm);
	if (r->waits)
		settle_wait(c, vm);
	if (r->role == ROLE(HANDING_OVER))
		settle_handover(c, vm);
	replica_keeper_settle(c, vm);
	if (r->role == ROLE(TAKING_OVER) && r->closed && !r->keeper && !replica_is_overtaken(r))
		replica_take(c, vm);
	/* A task or a cancelled request may have set the intent. */
	if (!role_may_run(r->role))
		replica_set_intent(c, vm, INTENT_STOPPED, "it may not run at this site");
	if (r->test_vm)
		settle_test(c, vm);
}

void replicas_settle(struct cluster *c)
{
	if (c->sites.still)
		return;
	EACH_REPLICA (vm, c)
		if (vm_replica(vm))
			settle_vm(c, vm);
	EACH_REPLICA (vm, c) {
		struct vm_replica *r = vm->replica;

		settle_start(c, vm);
		if (r->op)
			settle_op(c, vm);
		if (r->removed && !r->op && !r->start_due && !r->keeper && vm_replica(vm) &&
		    !role_receives(r->role))
			replica_end(c, vm, "the replication had ended");
	}
}

/* ---- alarms, and the books */

static bool is_watched(const struct cluster *c, const struct vm_replica *r)
{
	return (r->role == ROLE(SOURCE) || r->role == ROLE(COPY)) && !r->offered &&
	       !r->settings.paused && !replica_has_ended(c, r);
}

/* When the copy counts as behind. A first copy does when it makes no progress. */
static uint64_t late_us(const struct cluster *c, const struct vm_replica *r)
{
	uint64_t age_ms = replica_age_ms(c, r, c->now_us), limit_ms = replica_late_ms(r);

	if (!r->whole)
		return r->progress_us + REPLICA_PATIENCE_US;
	return c->now_us + (age_ms < limit_ms ? limit_ms - age_ms : 0) * HV_US_PER_MS;
}

static void tell_late(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	uint64_t age_ms = replica_age_ms(c, r, c->now_us);
	_cleanup_free_ char *cause = NULL;

	if (r->late ? !r->whole || age_ms > replica_late_ms(r) / 2 : late_us(c, r) > c->now_us)
		return;
	r->late = !r->late;
	vm_touch(c, vm);
	cause = r->whole ? hv_xasprintf("the copy is %llu s old%s%s",
					(unsigned long long)(age_ms + 999) / 1000,
					r->problem ? ": " : "", r->problem ? r->problem : "")
			 : hv_xasprintf("the first copy makes no progress%s%s",
					r->problem ? ": " : "", r->problem ? r->problem : "");
	journal(c, r->late ? SEV_WARNING : SEV_NOTICE, "vm", vm->name, "replica",
		r->late ? "behind" : "caught up", cause);
}

static void tell_wait(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = vm->replica;
	const struct peer_site *s = peer_site_of(c, r);

	if (r->waits_told || vm->state != VM_PENDING || !s || !s->told || !is_armed(c))
		return;
	r->waits_told = true;
	vm_touch(c, vm);
	journal_why(c, SEV_ERROR, "vm", vm->name, "replica", "waiting",
		    WHY(REPLICA_WAITS, .subject = r->site, .text = vm->name));
}

static void close_site(struct cluster *c, struct peer_site *s)
{
	s->used_bytes = 0;
	EACH_REPLICA (vm, c)
		if (vm_is_replica_copy(vm) && vm_replica_at(vm, s))
			s->used_bytes += vm->replica->counted_bytes;
	for (size_t i = 0; i < s->n_notes; i++)
		if (s->notes[i].retry_us <= c->now_us)
			s->notes[i].retry_us = 0;
	if (s->problem && !s->told && site_is_paired(s) &&
	    s->since_us + SITE_PATIENCE_US <= c->now_us) {
		s->told = true;
		journal(c, SEV_WARNING, "peer site", s->name, "connected", "unreachable",
			s->problem);
	}
}

static void close_sites(struct cluster *c)
{
	struct peer_sites *all = &c->sites;

	for (size_t i = all->n_peers; i-- > 0;) {
		struct peer_site *s = &all->peers[i];

		if (s->forget_us && (s->forget_us <= c->now_us || (s->ended && !s->n_notes)))
			backup_list_remove(all->peers, &all->n_peers, &record_peer_site, s);
		else
			close_site(c, s);
	}
	for (size_t i = all->n_tokens; i-- > 0;)
		if (all->tokens[i].until_us <= c->now_us)
			backup_list_remove(all->tokens, &all->n_tokens, &record_site_token,
					   &all->tokens[i]);
}

void replicas_close(struct cluster *c)
{
	if (c->sites.still)
		return;
	close_sites(c);
	for (size_t i = c->sites.vms.count; i-- > 0;) {
		struct vm *vm = c->sites.vms.items[i];
		struct vm_replica *r = vm->replica;

		if (!vm_replica(vm) && !r->keeper &&
		    (!r->sender || r->role_us + CLEAN_US <= c->now_us)) {
			replica_forget(c, vm);
			continue;
		}
		replica_duty_settle(c, vm);
		if (is_watched(c, r))
			tell_late(c, vm);
		if (r->waits)
			tell_wait(c, vm);
	}
}

static void sooner(uint64_t *first, uint64_t at)
{
	if (at && (!*first || at < *first))
		*first = at;
}

static void vm_deadline(const struct cluster *c, const struct vm *vm, uint64_t *first)
{
	const struct vm_replica *r = vm->replica;
	const struct peer_site *s = cluster_peer_site_by_ca(c, r->ca);

	sooner(first, r->waits_us);
	if (r->role == ROLE(HANDING_OVER) && s && s->told)
		sooner(first, c->now_us);
	if (r->role == ROLE(HANDING_OVER) && !r->last_whole)
		sooner(first, handover_limit_us(c, vm));
	if (r->role != ROLE(HANDING_OVER) && r->op)
		sooner(first, r->role_us + REPLICA_PATIENCE_US);
	if (r->start_due && r->role_us + OTHERS_US > c->now_us)
		sooner(first, r->role_us + OTHERS_US);
	if (r->role == ROLE(NONE) && !r->keeper)
		sooner(first, r->role_us + CLEAN_US);
	if (!r->late && is_watched(c, r))
		sooner(first, late_us(c, r));
}

uint64_t replicas_deadline_us(const struct cluster *c)
{
	uint64_t first = 0;

	if (c->sites.still)
		return 0;
	for (size_t i = 0; i < c->sites.n_tokens; i++)
		sooner(&first, c->sites.tokens[i].until_us);
	for (size_t i = 0; i < c->sites.n_peers; i++) {
		const struct peer_site *s = &c->sites.peers[i];

		sooner(&first, s->forget_us);
		if (s->problem && !s->told && site_is_paired(s))
			sooner(&first, s->since_us + SITE_PATIENCE_US);
		for (size_t k = 0; k < s->n_notes; k++)
			sooner(&first, s->notes[k].retry_us);
	}
	EACH_REPLICA (vm, c)
		vm_deadline(c, vm, &first);
	return first;
}

void replicas_keep_still(struct cluster *c)
{
	c->sites.still = true;
	EACH_REPLICA (vm, c)
		replica_set_keeper(c, vm, 0);
}
