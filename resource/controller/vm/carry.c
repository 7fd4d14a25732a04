/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/carry.h"

#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/task/task_kind.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/local_disks.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

uint32_t carry_timeout_s(const struct cluster *c, const struct vm *vm)
{
	return local_place(c, vm) ? STEP_LONG_S : c->tuning.migrate_timeout_s;
}

void carry_begin(const struct cluster *c, struct vm *vm)
{
	vm->carry = local_place(c, vm) ? vm->op : 0;
	vm->via_copy = vm->carry && vm_copy_host(vm) == vm->target && gate_open(c, GATE_VIA_COPY);
}

void carry_report(struct cluster *c, struct vm *vm, const Hv__OpResult *res)
{
	if (*res->text)
		journal(c, SEV_NOTICE, "vm", vm->name, "replica", "disks moved", res->text);
}

void carry_end(struct cluster *c, struct vm *vm, hv_node_id keeper)
{
	const struct op_spec drop = {.kind = OP_DROP_COPY,
				     .vm = vm,
				     .node = keeper == vm->node ? vm->target : vm->node,
				     .parent = vm->carry};

	vm->via_copy = false;
	if (vm->carry && keeper == vm->target && copy_migrated(c, vm)) {
		vm->carry = 0;
		vm->fitness.disk_host = vm->target;
	}
	if (vm->carry) {
		vm->carry = 0;
		vm->fitness.disk_host = keeper;
		op_begin(c, &drop, NULL);
	}
	vm_set_target(c, vm, 0);
}

void drop_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	if (res->rc == HV_OK) {
		op_end(c, op, HV_OK, res->text);
		c->freed = true;
		return;
	}
	if (op->deadline_us)
		return;
	if (op->attempt == 1)
		journal(c, SEV_WARNING, "node", node_name(c, op->node), "unused disk copy",
			"not deleted", res->text);
	op->deadline_us = c->now_us + backoff_us(c->tuning.start_retry_us,
						 c->tuning.start_retry_max_us, op->attempt);
	op_touch(c, op);
}

void drops_settle(struct cluster *c)
{
	for (size_t i = c->drops.count; i-- > 0;) {
		struct operation *op = c->drops.items[i];
		const struct vm *vm = cluster_vm(c, op->vm);

		if (!cluster_node(c, op->node))
			op_end(c, op, HV_NODE_LOST, "the host has left the cluster");
		else if (vm &&
			 vm->node == op->node) /* somebody may have started that copy by hand */
			op_end(c, op, HV_CANCELLED, "the VM is on that host now");
		else if (op->deadline_us && op->deadline_us <= c->now_us)
			op_again(c, op);
	}
}

uint64_t drops_deadline_us(const struct cluster *c)
{
	uint64_t first = 0;

	for (size_t i = 0; i < c->drops.count; i++) {
		uint64_t at = ((const struct operation *)c->drops.items[i])->deadline_us;

		if (at && (!first || at < first))
			first = at;
	}
	return first;
}
