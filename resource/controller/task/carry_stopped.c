/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/carry_stopped.h"

#include "proto/compat.pb-c.h"
#include "resource/controller/admin.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/task/task_kind.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/placement.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

static const struct task_step steps[] = {
    {"carry-send", STEP_CANCELLABLE | STEP_ON_NAMED_HOST, .on_interrupt = TASK_END,
     .timeout_s = STEP_LONG_S},
};

/* ---- the target */

/* A stopped VM needs no memory yet, and the host's verdict says only that it lacks the disks. */
char *carry_stopped_obstacle(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const char *hindrance = local_hindrance(c, vm, n);
	enum fit fit = placement_fit(c, vm, n, false);
	char text[HV_TEXT_MAX];

	if (n->id == fitness_disk_host(vm))
		return hv_xstrdup("its disks are there already");
	if (hindrance)
		return hv_xstrdup(hindrance);
	if (fit == FIT_UNFIT && !fitness_unshared_place(c, vm, n))
		return NULL;
	placement_describe(c, vm, n, fit, text, sizeof(text));
	return hv_xstrdup(text);
}

const struct node *carry_stopped_pick(const struct cluster *c, const struct vm *vm)
{
	const struct node *best = NULL;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		_cleanup_free_ char *obstacle = carry_stopped_obstacle(c, vm, n);

		if (!obstacle && (!best || placement_free_mib(n) > placement_free_mib(best)))
			best = n;
	}
	return best;
}

bool carry_stopped_runs(const struct vm *vm)
{
	return vm->task && strcmp(vm->task->kind, task_carry.name) == 0;
}

/* NULL: it has left the cluster. */
static const struct node *target_of(const struct cluster *c, const struct vm *vm)
{
	return cluster_node(c, vm->task->target);
}

static char *wrong_host(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	const struct node *target = target_of(c, vm);
	const char *why =
	    vm->node || fitness_disk_host(vm) != vm->task->named ? "the VM was started meanwhile"
	    : !node_is_member(target) || target->in_transit	 ? "the target is away"
								 : local_hindrance(c, vm, target);

	return why ? hv_xstrdup(why) : NULL;
}

bool carry_stopped_waits(const struct cluster *c, const struct vm *vm)
{
	_cleanup_free_ char *hopeless = carry_stopped_runs(vm) ? wrong_host(c, vm, NULL) : NULL;

	return carry_stopped_runs(vm) && !hopeless &&
	       node_is_member(cluster_node(c, vm->task->named)) &&
	       (local_host_is_busy(c, vm, target_of(c, vm)) ||
		local_host_receives(c, target_of(c, vm)));
}

/* ---- the request */

bool carry_stopped_applies(const struct cluster *c, const struct vm *vm)
{
	return vm->state == VM_STOPPED && local_place(c, vm) && gate_open(c, GATE_CARRY_STOPPED);
}

static struct answer check_source(const struct cluster *c, const struct vm *vm)
{
	const struct node *source = cluster_node(c, fitness_disk_host(vm));

	if (!source)
		return answer_no(HV_REFUSED, "start the VM once",
				 "no host is known to have the disks of VM " SUBJECT, vm->name);
	if (!node_reachable(source))
		return answer_no(HV_REFUSED, "hvcluster status",
				 "%s has the disks of VM " SUBJECT ", and does not answer",
				 source->name, vm->name);
	if (local_host_is_busy(c, vm, source))
		return answer_no(HV_BUSY, "hvcluster status",
				 "%s is still deleting a former copy of VM " SUBJECT, source->name,
				 vm->name);
	return vm->n_overlays ? answer_disks_in_doubt(vm) : answer_ok(0);
}

static struct answer admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			   const void *data)
{
	const struct node *n = cluster_node_by_name(c, cmd->node);
	_cleanup_free_ char *obstacle = NULL;
	struct answer a;

	if (!gate_open(c, GATE_CARRY_STOPPED))
		return answer_closed(gate_level(GATE_CARRY_STOPPED), gate_what(GATE_CARRY_STOPPED));
	if (!local_place(c, vm) || *cmd->other)
		return answer_no(HV_BAD_INPUT, NULL, "the request to migrate is malformed");
	a = check_source(c, vm);
	obstacle = a.rc == HV_OK && n ? carry_stopped_obstacle(c, vm, n) : NULL;
	if (!obstacle)
		return a;
	return answer_no(HV_REFUSED, "hvcluster vm migrate VM --dry-run",
			 "%s cannot take " SUBJECT ": %s", n->name, vm->name, obstacle);
}

/* ---- the task */

/* The command names the target, and the step runs on the source. */
static const char *begin(struct cluster *c, struct vm *vm, const char *next)
{
	Hv__CarryTask d = HV__CARRY_TASK__INIT;
	char *places[HV_MAX_VM_STORAGE];

	vm->task->target = vm->task->named;
	vm->task->named = fitness_disk_host(vm);
	d.target = (char *)node_name(c, vm->task->target);
	d.n_places = local_places(c, vm, places);
	d.places = places;
	task_set_data(vm, &d.base);
	return next;
}

static void drop(struct cluster *c, const struct vm *vm, hv_node_id node)
{
	if (vm->task->node && cluster_node(c, node)) /* else the step was never sent */
		op_begin(c,
			 &(struct op_spec){
			     .kind = OP_DROP_COPY, .vm = vm, .node = node, .parent = vm->task->op},
			 NULL);
}

static void arrive(struct cluster *c, struct vm *vm)
{
	vm->fitness.disk_host = vm->task->target;
	vm->fitness.guessed_host = 0;
	vm->prefer = 0; /* a start that waits may have named the source */
	task_note(vm, "its disks are on %s now", node_name(c, vm->task->target));
	if (vm_copy_host(vm) != vm->task->target) {
		drop(c, vm, vm->task->named);
		return;
	}
	replica_set_age(c, &vm->copy->rounds, 0, op_get(c, vm->task->op)->began_us);
	copy_turn(c, vm, CHORE_TURN);
}

static const char *result(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *next)
{
	_cleanup_free_ char *why = wrong_host(c, vm, NULL);

	if (why || vm->epoch != vm->task->epoch)
		task_fail(vm, HV_FAILED, why ? why : "the VM was started meanwhile");
	if (vm->task->rc == HV_OK)
		arrive(c, vm);
	else
		drop(c, vm, vm->task->target);
	c->freed = true;
	return TASK_END;
}

static const char *interrupted(struct cluster *c, struct vm *vm, const char *next)
{
	task_fail(vm, HV_NODE_LOST, "the host that has its disks is off, and keeps them");
	return result(c, vm, HV_NODE_LOST, next);
}

const struct task_kind task_carry = {
    .name = "carry",
    .flags = TASK_NEEDS_STOPPED,
    .data = &hv__carry_task__descriptor,
    .steps = steps,
    .n_steps = ARRAY_SIZE(steps),
    .admit = admit,
    .begin = begin,
    .result = result,
    .interrupted = interrupted,
    .wrong_host = wrong_host,
};
