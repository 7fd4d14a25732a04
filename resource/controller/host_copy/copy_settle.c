/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at each host copy after an entry: the loss, a failover, the client's operation, alarms. */
#include "base/deadline.h"
#include "proto/snapshot.pb-c.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/last_round.h"
#include "resource/controller/task/task_kind.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

/* Does the VM's task change only the layers of its disks, and nothing that the guest sees? */
static bool task_is_unseen(const struct cluster *c, const struct vm *vm)
{
	const struct vm_task *t = vm->task;
	_cleanup_task_data_ Hv__SnapshotTask *d = NULL;

	if (!t || strcmp(t->kind, task_snapshot.name) != 0 || !gate_open(c, GATE_COPY_LAYERS) ||
	    (t->data && t->data->missing) || task_at(vm, "snapshot-repoint"))
		return false;
	d = task_data(vm, &hv__snapshot_task__descriptor);
	return d->action != HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT;
}

/*
 * A clone, an export or a migration only reads the disks, and a snapshot changes only their layers.
 * Any other task may write to them, or exchange them.
 */
static void watch_disks(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;
	bool unseen = task_is_unseen(c, vm);
	bool changing =
	    vm->task && !unseen && strcmp(vm->task->kind, "export") != 0 && !vm->task->target;
	uint64_t definition = changing ? 0 : vm_definition(vm);
	bool rests = !vm->node && !changing;

	last_round_note_shutdown(c, vm);
	if (c->sites.still) {
		k->rests_us = rests ? k->rests_us : 0;
		return;
	}
	if (unseen && k->definition && definition != k->definition) {
		k->definition = definition;
		vm_touch(c, vm);
	}
	if (definition == k->definition && rests == (k->rests_us != 0))
		return;
	if (definition != k->definition)
		k->changed_index = c->index;
	k->definition = definition;
	k->rests_us = rests ? c->now_us : 0;
	k->loss_ms = replica_age_ms(c, &k->rounds, c->now_us);
	k->round_id = k->rests_serial = 0;
	vm_touch(c, vm);
}

/* A host that is away does its chores when it is back. */
static const struct copy_holder *busy_holder(const struct cluster *c, const struct host_copy *k)
{
	for (size_t i = 0; i < k->n_holders; i++)
		if (k->holders[i].chores && node_is_member(cluster_node(c, k->holders[i].node)))
			return &k->holders[i];
	return NULL;
}

static void settle_op(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;
	struct vm_replica *r = &k->rounds;
	const struct copy_holder *busy = busy_holder(c, k);

	if (op_get(c, r->op)->flags == REPLICA_OP_FAILOVER) {
		if (k->phase == COPY_KEPT)
			rounds_await_start(c, vm, r);
	} else if (!busy || busy->problem) {
		rounds_op_leave(c, vm, r, busy ? HV_FAILED : HV_OK, busy ? busy->problem : NULL);
	}
	if (r->op && r->role_us + REPLICA_PATIENCE_US <= c->now_us)
		rounds_op_leave(c, vm, r, HV_TIMEOUT, "that has not ended yet, and goes on");
}

void copies_settle(struct cluster *c)
{
	for (size_t i = 0; i < c->sites.copied.count; i++)
		watch_disks(c, c->sites.copied.items[i]);
	for (size_t i = 0; i < c->sites.copied.count; i++) {
		struct vm *vm = c->sites.copied.items[i];

		copy_follow(c, vm);
		new_copy_settle(c, vm);
		copy_failover_settle(c, vm);
		if (vm->copy->rounds.op)
			settle_op(c, vm);
	}
}

/* The loss of the VM's host has an alert of its own. */
static bool is_watched(const struct cluster *c, const struct host_copy *k)
{
	return k->host && !k->rounds.settings.paused && node_is_member(cluster_node(c, k->source));
}

static void forget(struct cluster *c, struct vm *vm)
{
	set_remove(&c->sites.copied, vm);
	record_clear(&record_host_copy, vm->copy);
	free(steal_ptr(vm->copy));
	vm->n_copy = 0;
	vm_touch(c, vm);
}

void copies_close(struct cluster *c)
{
	new_copies_admit(c);
	for (size_t i = c->sites.copied.count; i-- > 0;) {
		struct vm *vm = c->sites.copied.items[i];
		struct host_copy *k = vm->copy;

		if (!k->host && !k->n_holders && !k->rounds.op && k->phase == COPY_KEPT) {
			forget(c, vm);
			continue;
		}
		watch_disks(c, vm);
		copy_duty_settle(c, vm);
		last_round_settle(c, vm);
		if (is_watched(c, k))
			rounds_tell_late(c, vm, &k->rounds);
		if (k->covered != (copy_covered_until_us(c, k) != 0)) {
			k->covered = !k->covered;
			vm_touch(c, vm);
		}
	}
}

uint64_t copies_deadline_us(const struct cluster *c)
{
	uint64_t first = 0;

	for (size_t i = 0; i < c->sites.copied.count; i++) {
		const struct host_copy *k = ((const struct vm *)c->sites.copied.items[i])->copy;

		first = deadline_sooner(first, copy_covered_until_us(c, k));
		first = deadline_sooner(first, last_round_deadline_us(c, c->sites.copied.items[i]));
		first = deadline_sooner(first, new_copy_deadline_us(c, k));
		if (k->host && !cluster_node(c, k->host))
			return c->now_us;
		if (k->rounds.op)
			first = deadline_sooner(first, k->rounds.role_us + REPLICA_PATIENCE_US);
		if (is_watched(c, k) && !k->rounds.late)
			first = deadline_sooner(first, rounds_late_us(c, &k->rounds));
	}
	return first;
}
