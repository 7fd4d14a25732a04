/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The hosts' duties for a host copy, and their reports. A host's chores come before its other duty. */
#include "proto/message.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/stranger.h"
#include "resource/controller/task/task_kind.h"
#include "resource/placement/replica_host.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/migration_link.h"
#include "resource/state/operation.h"
#include "resource/state/record.h"

#define CLOCK_SLACK_MS 1000 /* hosts' estimates of cluster time differ */

static uint64_t situation_of(const struct cluster *c, const struct vm *vm)
{
	const struct host_copy *k = vm->copy;
	const uint64_t facts[] = {
	    vm->epoch,	    vm->node,	      k->changed_index,	 k->phase,
	    k->rounds.term, k->rounds.sender, k->rounds.resyncs, replica_finds_overlays(c, vm)};
	uint64_t h = 0;

	for (size_t i = 0; i < ARRAY_SIZE(facts); i++)
		h = record_mix(h, facts[i]);
	return h;
}

void copy_duty_settle(struct cluster *c, struct vm *vm)
{
	struct vm_replica *r = &vm->copy->rounds;
	bool was_sent = r->sender != 0;

	if (replica_sender(c, vm, &r->sender))
		r->sender = 0;
	if (vm->copy->new_copy && r->sender && !was_sent) /* a wait is no lack of progress */
		r->progress_us = c->now_us;
	rounds_renew_serial(c, vm, r, situation_of(c, vm));
	if (vm->copy->rests_us && !vm->copy->rests_serial && gate_open(c, GATE_LAST_ROUND)) {
		vm->copy->rests_serial = r->serial;
		vm_touch(c, vm);
	}
}

/* ---- duties */

static Hv__KeepDuty *keep_duty(const struct cluster *c, const struct host_copy *k, uint32_t chores)
{
	Hv__KeepDuty *keep = MESSAGE_NEW(keep_duty);

	keep->of_host = true;
	keep->chores = chores;
	keep->ca = (ProtobufCBinaryData){strlen(HOST_COPY_CA), (uint8_t *)hv_xstrdup(HOST_COPY_CA)};
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (!storage_kind_has(s->kind, CAN_SHARE))
			MESSAGE_APPEND(keep, storages, replica_map_message(s->name, s->place));
	}
	keep->whole = k->rounds.whole_s != 0;
	keep->whole_s = k->rounds.whole_s;
	keep->close = k->phase == COPY_CLOSING;
	return keep;
}

static Hv__SendDuty *send_duty(const struct cluster *c, const struct vm *vm)
{
	Hv__SendDuty *send = rounds_send_duty(c, vm, &vm->copy->rounds);
	char *address = migration_address(c, vm->copy->source, vm->copy->host);

	send->peer = MESSAGE_NEW(replica_peer);
	message_set(&send->peer->name, node_name(c, vm->copy->host));
	if (address)
		MESSAGE_APPEND(send->peer, addresses, address);
	return send;
}

Hv__ReplicaDuty *copy_duty(const struct cluster *c, const struct vm *vm, hv_node_id node)
{
	const struct host_copy *k = vm->copy;
	uint32_t chores = copy_chores(vm, node);
	bool ended = !k->host && node == k->source;
	Hv__ReplicaDuty *duty;

	/* A task may be making new files of the VM there. */
	if ((chores & CHORES_OF_LEAVING) && vm->task && vm->task->node == node)
		return NULL;
	if (!node || (!chores && !ended && node != k->host && node != k->rounds.sender))
		return NULL;
	duty = rounds_duty(vm, &k->rounds);
	if (chores) {
		duty->serial = copy_holder(vm, node)->serial;
		duty->term = copy_holder(vm, node)->term;
	}
	if (chores || node == k->host) {
		duty->keep = keep_duty(c, k, chores);
	} else if (ended) {
		duty->ended = true;
		duty->serial = duty->term;
	} else {
		duty->send = send_duty(c, vm);
	}
	if (chores & CHORES_OF_LEAVING)
		texts_set(&duty->keep->snapshot_files, &duty->keep->n_snapshot_files,
			  copy_holder(vm, node)->snapshot_files,
			  copy_holder(vm, node)->n_snapshot_files);
	return duty;
}

Hv__ReplicaDuty *copy_migration_duty(const struct cluster *c, const struct vm *vm)
{
	Hv__ReplicaDuty *duty;

	/* The job must learn of the copy also if that has ended, or it would believe libvirt. */
	if (!vm_copy_host(vm))
		return MESSAGE_NEW(replica_duty);
	duty = rounds_duty(vm, &vm->copy->rounds);
	duty->send = send_duty(c, vm);
	duty->send->bytes_per_s = 0;
	duty->send->find_overlays = false;
	return duty;
}

/* ---- reports */

/* The chores are done, but have spared files that something needs. */
static void tell_kept(struct cluster *c, struct vm *vm, hv_node_id node, const char *problem)
{
	_cleanup_free_ char *cause = hv_xasprintf("on %s %s", node_name(c, node), problem);
	const struct operation *op = cluster_op(c, vm->copy->rounds.op);

	journal(c, SEV_WARNING, "vm", vm->name, "replica", "not deleted", cause);
	if (op && op->flags == REPLICA_OP_OTHER)
		rounds_op_leave(c, vm, &vm->copy->rounds, HV_REFUSED, cause);
}

static void tell_trash(struct cluster *c, const struct vm *vm, const char *remark)
{
	struct operation *op = vm->copy->rounds.op ? op_get(c, vm->copy->rounds.op) : NULL;

	if (!op || op->rc != HV_OK || op->flags != REPLICA_OP_OTHER)
		return;
	free(op->text);
	op->text = stranger_text(remark, REPLICA_PROBLEM_MAX);
	op_touch(c, op);
}

static void holder_says(struct cluster *c, struct vm *vm, struct copy_holder *h,
			const Hv__ReplicaSeen *seen, const Hv__VmAdd *definition)
{
	_cleanup_free_ char *problem = stranger_text(seen->problem, REPLICA_PROBLEM_MAX);

	if (!seen->chores_done) {
		if (*problem && !h->problem)
			journal(c, SEV_WARNING, "vm", vm->name, "replica", "held up", problem);
		if (*problem)
			text_set_optional(&h->problem, problem);
		return;
	}
	/* The guest has gone back in time, and gets a new generation ID. */
	if ((h->chores & CHORE_INSTALL) && definition && strcmp(definition->uuid, vm->uuid) == 0)
		replica_set_definition(c, vm, definition);
	if (*seen->trash && gate_open(c, GATE_TRASH))
		tell_trash(c, vm, seen->trash);
	if (*problem && gate_open(c, GATE_COPY_KEPT))
		tell_kept(c, vm, h->node, problem);
	h->chores = 0;
	h->has_old_disks = seen->has_old_disks;
	text_set_optional(&h->problem, NULL);
	c->freed = true;
}

/* Cluster time may run fast and overstate the rest. So the loss shrinks only by what no clock's error explains. */
static uint64_t loss_of(const struct cluster *c, const struct host_copy *k, uint64_t age_ms)
{
	uint64_t rested_ms = (c->now_us - k->rests_us) / HV_US_PER_MS;
	uint64_t surely_ms =
	    rested_ms * (100 - TIMING_CLOCK_PERCENT) / (100 + TIMING_CLOCK_PERCENT);
	uint64_t likely_ms = age_ms > rested_ms ? age_ms - rested_ms : 0;
	uint64_t most_ms = age_ms > surely_ms ? age_ms - surely_ms : 0;

	if (!k->rests_us || likely_ms >= k->loss_ms || !gate_open(c, GATE_LOSS_DRIFT))
		return likely_ms;
	return most_ms < k->loss_ms ? most_ms : k->loss_ms;
}

/*
 * Cluster time may run slow, so the keeper's own clock measures the loss, once it has the duty from after
 * the VM's end. Inherited disks have no serial, and are at least as old as the log says.
 */
static void take_round(struct cluster *c, struct host_copy *k, const Hv__ReplicaSeen *seen,
		       uint64_t at_us)
{
	uint64_t age_ms = seen->age_ms < REPLICA_AGE_MAX_MS ? seen->age_ms : REPLICA_AGE_MAX_MS;

	if (seen->round_serial || age_ms > replica_age_ms(c, &k->rounds, c->now_us))
		replica_set_age(c, &k->rounds, age_ms + CLOCK_SLACK_MS, at_us);
	age_ms = replica_age_ms(c, &k->rounds, c->now_us);
	k->loss_ms = loss_of(c, k, age_ms);
	k->round_id = seen->serial == k->rounds.serial ? seen->round_id : 0;
	k->round_serial = seen->round_serial;
}

static void keeper_says(struct cluster *c, struct vm *vm, const Hv__ReplicaSeen *seen,
			uint64_t at_us)
{
	_cleanup_free_ char *problem = stranger_text(seen->problem, REPLICA_PROBLEM_MAX);
	struct host_copy *k = vm->copy;
	struct vm_replica *r = &k->rounds;

	if (copy_is_unchecked(k) && seen->serial != r->serial)
		return; /* it may be from before the move, which had this term too */
	text_set_optional(&r->refusal, problem);
	new_copy_note_room(c, vm, seen->no_room);
	if (!rounds_take_damage(c, vm, r, seen) && *problem && !seen->whole && !seen->closed)
		return; /* the program has failed, and hypervisord knows no more */
	if ((seen->whole || (seen->in_doubt && r->in_doubt)) &&
	    (!r->whole || seen->round_id != k->round_id))
		take_round(c, k, seen, at_us);
	/* The failover was begun for a whole copy. */
	if (r->in_doubt && !r->forced && k->phase == COPY_CLOSING)
		copy_call_off(c, vm, HV_FAILED, r->damage);
	if (copy_is_unchecked(k))
		k->former = (struct former_copy){0};
	r->whole = seen->whole;
	r->whole_s = 0;
	r->closed = k->phase == COPY_CLOSING && seen->closed && seen->serial == r->serial;
	c->freed |= vm->state == VM_BLOCKED;
}

void copy_reported(struct cluster *c, struct vm *vm, const Hv__ReplicaSeen *seen,
		   const Hv__Event *ev)
{
	struct copy_holder *h = copy_holder(vm, ev->proposer);
	struct vm_replica *r = &vm->copy->rounds;

	vm_touch(c, vm);
	if (h && h->chores) {
		if (seen->serial == h->serial)
			holder_says(c, vm, h, seen, ev->replica_report->definition);
		return;
	}
	if (seen->released || seen->chores_done || seen->serial < r->term ||
	    seen->serial > r->serial)
		return;
	if (ev->proposer == vm->copy->host)
		keeper_says(c, vm, seen, ev->at_us);
	else if (ev->proposer == r->sender)
		rounds_sender_says(c, vm, r, seen);
}

bool copy_seen_is_awaited(const struct vm *vm, hv_node_id node, const Hv__ReplicaSeen *seen)
{
	const struct host_copy *k = vm->copy;

	if (copy_chores(vm, node))
		return seen->chores_done;
	if (node == k->host)
		return seen->closed || seen->whole != k->rounds.whole ||
		       seen->in_doubt != k->rounds.in_doubt ||
		       seen->round_serial != k->round_serial;
	if (seen->source_damaged && !k->rounds.source_damaged)
		return true;
	return !vm->node && (seen->read != k->rounds.confirmed || seen->no_overlays);
}
