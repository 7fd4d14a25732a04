/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/obstacle.h"

#include "resource/controller/vm/carry.h"
#include "resource/controller/vm/saved.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/placement.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

/* Also forgets nodes that have left the cluster, which bounds the list. */
static void forget(struct cluster *c, struct vm *vm, hv_node_id node)
{
	size_t kept = 0;

	for (size_t i = 0; i < vm->n_obstacles; i++) {
		struct obstacle o = vm->obstacles[i];

		if (o.node == node || !node_get(c, o.node))
			free(o.text);
		else
			vm->obstacles[kept++] = o;
	}
	vm->n_obstacles = kept;
	vm_touch(c, vm);
}

static void remember(struct cluster *c, struct vm *vm, hv_node_id node, const char *text)
{
	forget(c, vm, node);
	if (!node_get(c, node))
		return;
	vm->obstacles = hv_xrealloc(vm->obstacles, vm->n_obstacles + 1, sizeof(*vm->obstacles));
	vm->obstacles[vm->n_obstacles++] = (struct obstacle){node, hv_xstrdup(text)};
	vm_migration_refused(c, vm, node);
}

/* A request that names no node goes on while there is another one to try. */
static void settle_request(struct cluster *c, struct vm *vm, const char *obstacle)
{
	struct operation *req = request_of(c, vm);
	_cleanup_free_ char *text = NULL;
	hv_node_id other = 0;
	enum fit fit;

	if (!req || op_request(req) != REQ_MIGRATE)
		return;
	fit = placement_pick(c, vm, true, &other);
	req->flags &= ~(uint32_t)OP_F_OFFLINE;
	op_touch(c, req);
	if (!(req->flags & OP_F_NAMED) && fit != FIT_OK && fit != FIT_BUSY)
		text = placement_why_none(c, vm, true);
	else if ((req->flags & OP_F_NAMED) && vm_refused(vm, req->target))
		text = hv_xasprintf("%s: %s", node_name(c, req->target), obstacle);
	if (text)
		request_end(c, vm, HV_OBSTACLE, text);
}

bool obstacle_result(struct cluster *c, struct vm *vm, const struct operation *op,
		     const Hv__OpResult *res)
{
	struct why why = WHY(OBSTACLE, .subject = node_name(c, op->target), .text = res->text);
	bool runs = res->observed == HV__OBSERVED__OBSERVED_RUNNING;
	bool stays_paused =
	    res->observed == HV__OBSERVED__OBSERVED_PAUSED && (op->flags & OP_F_PAUSED);

	if (res->rc != HV_OBSTACLE || !op->target || !gate_open(c, GATE_OBSTACLES))
		return false;
	if (op->kind != OP_VM_RECHECK && !runs && !stays_paused)
		return false;
	remember(c, vm, op->target, res->text);
	carry_end(c, vm, vm->node);
	if (op->kind == OP_VM_SAVE)
		saved_cleaned_up(c, vm);
	if (op->kind == OP_VM_RECHECK)
		vm_reason(c, vm, why);
	else if (runs)
		vm_running(c, vm, why);
	else
		vm_move(c, vm, VM_PAUSED, why);
	vm_set_retry(c, vm, c->now_us + c->tuning.start_retry_max_us);
	settle_request(c, vm, res->text);
	c->freed = true;
	return true;
}

/* Also after a check without an answer: the move itself checks once more. */
void recheck_result(struct cluster *c, struct vm *vm, const struct operation *op,
		    const Hv__OpResult *res _unused_)
{
	forget(c, vm, op->target);
	c->freed = true;
}

bool obstacles_hold(const struct vm *vm)
{
	for (size_t i = 0; i < vm->n_refused; i++)
		if (!vm_obstacle(vm, vm->refused[i]))
			return false;
	return vm->n_refused > 0;
}
