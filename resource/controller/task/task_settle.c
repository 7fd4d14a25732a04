/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides when and where the present step of each task is carried out. */
#include "resource/controller/fence/arm.h"
#include "resource/controller/maintenance/drain.h"
#include "resource/controller/replica/replica.h"
#include "resource/controller/task/carry_stopped.h"
#include "resource/controller/task/clone.h"
#include "resource/controller/task/delete_parts.h"
#include "resource/controller/task/fill.h"
#include "resource/controller/task/restore.h"
#include "resource/controller/task/task.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/placement.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define DISPENSE_US (60 * HV_US_PER_S) /* a daemon that has crashed is back sooner */
#define NO_LIBVIRT "the host's libvirt does not answer"

static void send_step(struct cluster *c, struct vm *vm, hv_node_id node)
{
	struct vm_task *t = vm->task;
	bool read_only = t->flags & STEP_ON_EVERY_HOST;
	const struct op_spec spec = {.kind = OP_TASK_STEP,
				     .vm = vm,
				     .node = node,
				     .timeout_s = task_step_of(vm)->timeout_s,
				     .parent = t->op,
				     .flags = read_only ? OP_F_READ_ONLY : 0};
	const struct operation *op = op_begin(c, &spec, NULL);

	if (!op)
		return;
	t->step_op = op->id;
	t->flags &= ~(uint32_t)TASK_LETS_MOVE;
	t->node = node;
	t->visited = read_only ? node : 0;
	t->live = vm->node;
	t->epoch = vm->epoch;
	t->paused |= (t->flags & STEP_PAUSES) && vm->state == VM_RUNNING;
	if (t->live || (t->flags & STEP_YIELDS))
		t->recovering = false;
	vm_hold_changed(c, vm);
}

/* A step on the wrong host ends the task. Only a new VM's own files are still cleaned up. */
static void send_or_refuse(struct cluster *c, struct vm *vm, const struct node *n)
{
	const struct task_kind *kind = task_kind_find(vm->task->kind);
	_cleanup_free_ char *why =
	    kind->wrong_host && gate_open(c, GATE_FITNESS) ? kind->wrong_host(c, vm, n) : NULL;

	if (why && vm->task->rc) /* the task's answer is the earlier failure */
		journal(c, SEV_WARNING, "vm", vm->name, kind->name, "not cleaned up", why);
	if (why)
		task_step_ended(c, vm, HV_REFUSED, why, vm->task->provisional ? NULL : TASK_END);
	else
		send_step(c, vm, n->id);
}

/* ---- the host */

/* Does the host lack the storage of the files that the task claims, or of a clone's original? */
static bool lacks_task_storage(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct vm_task *t = vm->task;
	const struct vm *other = cluster_vm(c, t->other);

	return gate_open(c, GATE_TASK_HOST) &&
	       (storage_lacking_files(c, t->claims, t->n_claims, n) ||
		(other && storage_lacking(c, other, n, NULL)));
}

/* Whether a folder is shared is known only once a VM uses it. */
static bool may_touch_local_files(const struct cluster *c, const struct vm *vm)
{
	for (size_t i = 0; i < vm->task->n_claims; i++) {
		const struct storage *s = storage_of_path(c, vm->task->claims[i]);

		if (!s || !s->marker)
			return true;
	}
	return false;
}

/* A local disk counts on the host where its VM ran last (fitness.h), so it must be made there. */
static bool misses_local_files(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct vm *original = cluster_vm(c, vm->task->other);
	hv_node_id last = fitness_disk_host(vm);

	if (!gate_open(c, GATE_FITNESS))
		return false;
	/* Of a VM that has never run, only the hosts' verdicts say where its disks are. */
	if (!last && fitness_may_have_local_disk(c, vm) &&
	    fitness_of(c, vm, n, NULL) == FITNESS_UNFIT)
		return true;
	return (last && last != n->id && may_touch_local_files(c, vm)) ||
	       fitness_lacks_disk(c, vm, n) || (original && fitness_lacks_disk(c, original, n));
}

/* Lower is better. A host without the storage comes last: the step fails there and says why. */
static uint64_t host_cost(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	bool asks = gate_open(c, GATE_TASK_HOST) && task_kind_find(vm->task->kind)->asks_need;
	uint64_t unseen = asks ? storage_count_lacking(c, n) : 0;
	/* The obstacle may be that the host does not reach the backup's target. */
	bool unfit = vm_fills(vm) && fitness_of(c, vm, n, NULL) == FITNESS_UNFIT;

	return (storage_lacking(c, vm, n, NULL) ? UINT64_MAX / 2 : 0) +
	       (misses_local_files(c, vm, n) ? UINT64_MAX / 4 : 0) + (unfit ? UINT64_MAX / 8 : 0) +
	       unseen * 8 * TASKS_MAX + (node_takes_vms(n) ? 0 : 4 * TASKS_MAX) +
	       (n->id == vm->task->node ? 0 : 1 + n->task_steps);
}

static bool is_better(const struct cluster *c, const struct vm *vm, const struct node *n,
		      const struct node *best)
{
	bool lacks = lacks_task_storage(c, vm, n);

	if (lacks != lacks_task_storage(c, vm, best))
		return !lacks;
	if (!restore_rule_against(c, vm, n) != !restore_rule_against(c, vm, best))
		return !restore_rule_against(c, vm, n);
	return host_cost(c, vm, n) < host_cost(c, vm, best);
}

static const struct node *best_host(const struct cluster *c, const struct vm *vm)
{
	const struct node *best = NULL;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (node_reachable(n) && !n->in_transit && !n->said_goodbye &&
		    n->leaving == NODE_STAYS && (!best || is_better(c, vm, n, best)))
			best = n;
	}
	return best;
}

/* The other hosts lack the VM's local files, and are checked when it migrates. */
static bool checks_one_host(const struct cluster *c, const struct vm *vm)
{
	bool local = local_place(c, vm);

	for (size_t i = 0; i < vm->task->n_claims; i++)
		local |= local_path(c, vm->task->claims[i]);
	return local && task_at(vm, "change-hosts");
}

static void send_to_next_host(struct cluster *c, struct vm *vm)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (c->nodes[i]->id > vm->task->visited && node_reachable(c->nodes[i]) &&
		    !storage_excludes(c, vm, c->nodes[i]) &&
		    (c->nodes[i]->id == vm->task->node || !checks_one_host(c, vm))) {
			send_step(c, vm, c->nodes[i]->id);
			return;
		}
	if (vm->task->visited)
		task_step_ended(c, vm, HV_OK, "", NULL);
	else if (best_host(c,
			   vm)) /* all hosts of its storage are away: the step fails and says why */
		send_step(c, vm, best_host(c, vm)->id);
}

static void send_to_named_host(struct cluster *c, struct vm *vm, hv_node_id host)
{
	const struct node *n = node_get(c, host);

	if (!n || n->state == NODE_OFFLINE || n->state == NODE_LOST || n->in_transit ||
	    n->said_goodbye)
		task_step_ended(c, vm, HV_NODE_LOST, "the host that the task needs is away", NULL);
	else if (node_reachable(n))
		send_or_refuse(c, vm, n);
	else if (n->state == NODE_ONLINE && task_kind_find(vm->task->kind) == &task_replace)
		task_step_ended(c, vm, HV_HYPERVISOR_DOWN, NO_LIBVIRT, NULL);
}

/* The cleanup after a failure does not wait for that host. */
static bool needs_writer(const struct cluster *c, const struct vm *vm)
{
	const struct vm_task *t = vm->task;

	return t->writer && !vm->node && (!t->rc || node_reachable(cluster_node(c, t->writer)));
}

/* ---- a restore leaves a host that is drained */

static const struct node *next_restorer(const struct cluster *c, const struct vm *vm,
					const struct node *from)
{
	const struct node *best = NULL;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (n != from && node_reachable(n) && node_takes_vms(n) && !n->said_goodbye &&
		    !lacks_task_storage(c, vm, n) && !storage_lacking(c, vm, n, NULL) &&
		    !misses_local_files(c, vm, n) && (!best || is_better(c, vm, n, best)))
			best = n;
	}
	return best;
}

/* The steps of a running VM are its host's, so the VM has to migrate between two of them. */
static enum fit migration_fit(const struct cluster *c, const struct vm *vm)
{
	hv_node_id target = 0;
	enum fit fit;

	if (vm->state != VM_RUNNING || vm->intent != INTENT_STARTED || !vm->live_migration ||
	    vm->retry_us || vm->migrate_attempts >= c->tuning.drain_tries || local_place(c, vm))
		return FIT_UNFIT;
	if (vm->op || vm->stale_ops || rules_awaited(vm) || rules_leader_comes(vm) ||
	    cluster_node(c, vm->node)->migrations_running >= c->tuning.migrate_parallel)
		return FIT_BUSY;
	fit = placement_pick(c, vm, true, &target);
	return fit == FIT_OK && lacks_task_storage(c, vm, cluster_node(c, target)) ? FIT_STORAGE
										   : fit;
}

bool restore_can_leave(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	if (!restore_is_movable(c, vm) || !is_armed(c) || !node_reachable(n))
		return false;
	if (!vm->node)
		return next_restorer(c, vm, n);
	return vm->node == n->id &&
	       (migration_fit(c, vm) == FIT_OK || migration_fit(c, vm) == FIT_BUSY);
}

static bool restore_leaves_now(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	if (node_takes_vms(n) || !restore_can_leave(c, vm, n))
		return false;
	return !vm->node || (n->admin == NODE_DRAINING && migration_fit(c, vm) == FIT_OK);
}

static void move_restore(struct cluster *c, struct vm *vm, struct node *n)
{
	if (!vm->node) {
		send_or_refuse(c, vm, next_restorer(c, vm, n));
		return;
	}
	vm->task->flags |= TASK_LETS_MOVE;
	vm->task->live = false;
	vm->task->recovering = true; /* if the VM dies on the way, it starts before the next step */
	vm_touch(c, vm);
	drain_one(c, n, vm, n->drain_op, WHY(DRAIN, .subject = n->name));
}

/* ---- steps */

static bool is_up(const struct vm *vm)
{
	return vm->state == VM_RUNNING || vm->state == VM_PAUSED;
}

/* Is it certain where the VM runs, or that it runs nowhere? */
static bool is_steady(const struct vm *vm)
{
	return !vm->op && !vm->stale_ops && !vm->n_sought && (!vm->node || is_up(vm));
}

/* A copy of another site's VM is read only while its keeper holds it. */
static bool awaits_hold(const struct cluster *c, const struct vm *vm)
{
	const struct vm *read = vm->task->other ? cluster_vm(c, vm->task->other) : vm;

	return vm_is_replica_copy(read) && !replica_is_readable(read->replica) && !vm->task->rc &&
	       !vm->task->shares_other && task_kind_find(vm->task->kind) != &task_delete;
}

static void settle_job(struct cluster *c, struct vm *vm)
{
	const struct node *n = vm->node ? node_get(c, vm->node) : best_host(c, vm);

	/* While the cluster is disarmed, somebody may start a stopped VM by hand. */
	if (!is_steady(vm) || (!vm->node && !is_armed(c)))
		return;
	if ((vm->state == VM_PENDING && !vm_start_held(vm)) || fill_awaits_prune(c, vm) ||
	    awaits_hold(c, vm) || carry_stopped_waits(c, vm))
		return;
	if (vm->task->flags & STEP_ON_EVERY_HOST)
		send_to_next_host(c, vm);
	else if ((vm->task->flags & STEP_ON_NAMED_HOST) && !vm->node)
		send_to_named_host(c, vm, vm->task->named);
	else if (needs_writer(c, vm))
		send_to_named_host(c, vm, vm->task->writer);
	else if (n && restore_leaves_now(c, vm, n))
		move_restore(c, vm, node_get(c, n->id));
	else if (node_reachable(n))
		send_or_refuse(c, vm, n);
}

static void settle_stop(struct cluster *c, struct vm *vm)
{
	bool at_once = (vm->task->flags & STEP_DESTROY) || vm->state == VM_PAUSED;

	if (!is_steady(vm))
		return;
	if (!vm->node) {
		task_step_ended(c, vm, HV_OK, "", NULL);
	} else if (is_armed(c)) {
		vm_move(c, vm, VM_STOPPING, vm_held_why(vm));
		vm_set_relocating(c, vm, true);
		vm_prefer(c, vm, vm->node);
		vm->tries = at_once;
	}
}

static void settle_start(struct cluster *c, struct vm *vm)
{
	_cleanup_free_ char *why = reason_sentence(&vm->reason);

	if (is_up(vm))
		task_step_ended(c, vm, HV_OK, "", NULL);
	else if (vm->state == VM_BLOCKED)
		task_step_ended(c, vm, HV_NO_CAPACITY, why, NULL);
	else if (!vm->node && vm->intent == INTENT_STOPPED)
		task_step_ended(c, vm, HV_CANCELLED, "the VM was stopped meanwhile", NULL);
	else if (!vm->node && (vm->epoch != vm->task->epoch || vm->state == VM_FAILED))
		task_step_ended(c, vm, HV_FAILED, why, NULL);
}

static void settle_dropped_copy(struct cluster *c, struct vm *vm)
{
	_cleanup_free_ char *why = delete_copy_failure(c, vm);

	if (!vm->copy || !vm->copy->rounds.op)
		task_step_ended(c, vm, why ? HV_FAILED : HV_OK, why ? why : "", NULL);
}

static bool is_cancelled(struct cluster *c, const struct vm_task *t)
{
	return op_get(c, t->op)->cancel && !t->rc && (t->flags & STEP_CANCELLABLE);
}

/* A stopped VM's fill gives way to a start, also by hand, and leaves a host that goes out of service. */
static bool fill_is_in_the_way(struct cluster *c, const struct vm *vm, const struct node *n)
{
	if (!vm_fills(vm) || vm->task->live)
		return false;
	return vm->state == VM_PENDING || !is_armed(c) ||
	       (!node_takes_vms(n) && best_host(c, vm) != n);
}

/*
 * When a step that delays its VM's start is given up; 0: never. A host without libvirt answers no
 * cancel, so the operation ends without its word, and the job is dropped with it.
 */
static uint64_t give_up_us(const struct cluster *c, const struct vm *vm, const struct operation *op)
{
	const struct node *n = cluster_node(c, op->node);
	_cleanup_task_data_ Hv__VmFiles *files = NULL;

	if (!(vm->task->flags & STEP_DISPENSABLE) || vm->node || n->state != NODE_ONLINE ||
	    node_reachable(n))
		return 0;
	files = task_data(vm, &hv__vm_files__descriptor);
	return vm->intent == INTENT_STARTED || (files->start && !task_start_called_off(vm))
		   ? op->began_us + DISPENSE_US
		   : 0;
}

static void settle_sent(struct cluster *c, struct vm *vm, struct operation *op)
{
	uint64_t last_us = give_up_us(c, vm, op);

	if ((op->flags & OP_F_READ_ONLY) && !node_reachable(node_get(c, op->node))) {
		op_end(c, op, HV_NODE_LOST, "the host does not answer, and is left out");
		vm->task->step_op = 0;
		return;
	}
	if (last_us && last_us <= c->now_us) {
		op_end(c, op, HV_HYPERVISOR_DOWN, NO_LIBVIRT);
		vm->task->step_op = 0;
		task_step_ended(c, vm, HV_HYPERVISOR_DOWN, NO_LIBVIRT, NULL);
		return;
	}
	if (op->deadline_us && op->deadline_us <= c->now_us)
		op_again(c, op);
	if (is_cancelled(c, vm->task) || fill_is_in_the_way(c, vm, node_get(c, op->node)) ||
	    restore_leaves_now(c, vm, node_get(c, op->node)))
		op_cancel(c, op);
}

/* Each change makes the VM dirty, so the brain's loop comes back for the next one. */
static void settle(struct cluster *c, struct vm *vm)
{
	struct vm_task *t = vm->task;

	if (t->retry_us && t->retry_us <= c->now_us) {
		t->retry_us = 0;
		vm_touch(c, vm);
	}
	if ((t->flags & TASK_LETS_MOVE) && vm->target)
		return;
	if (t->step_op)
		settle_sent(c, vm, op_get(c, t->step_op));
	else if (t->flags & STEP_TAKE_OVER)
		replica_task_settle(c, vm, is_cancelled(c, t));
	else if (t->host_lost || (t->live && (!vm->node || vm->epoch != t->epoch)))
		task_interrupted(c, vm);
	else if (is_cancelled(c, t))
		task_step_ended(c, vm, HV_CANCELLED, "cancelled", NULL);
	else if (t->retry_us)
		return;
	else if (t->flags & (STEP_SHUT_DOWN | STEP_DESTROY))
		settle_stop(c, vm);
	else if (t->flags & STEP_START)
		settle_start(c, vm);
	else if (t->shares_other && clone_at_snapshot(vm))
		clone_settle(c, vm);
	else if (task_at(vm, DELETE_COPY_STEP))
		settle_dropped_copy(c, vm);
	else
		settle_job(c, vm);
}

void tasks_settle(struct cluster *c)
{
	/* Backwards, because a task that ends leaves the set. One that begins causes another round. */
	for (size_t i = c->tasks.count; i-- > 0;)
		settle(c, c->tasks.items[i]);
}

uint64_t tasks_deadline_us(const struct cluster *c)
{
	uint64_t first = 0;

	for (size_t i = 0; i < c->tasks.count; i++) {
		const struct vm *vm = c->tasks.items[i];
		const struct operation *op =
		    vm->task->step_op ? cluster_op(c, vm->task->step_op) : NULL;
		uint64_t at = op ? op->deadline_us : vm->task->retry_us;
		uint64_t last_us = op ? give_up_us(c, vm, op) : 0;

		if (last_us && (!at || last_us < at))
			at = last_us;
		if (at && (!first || at < first))
			first = at;
	}
	return first;
}
