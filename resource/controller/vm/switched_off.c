/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/switched_off.h"

#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/operation.h"

#define NAMED_MAX 5

static void count_in(struct cluster *c, hv_op_id id, const struct vm *vm)
{
	struct operation *op = id ? op_get(c, id) : NULL;

	if (!op || op->state != OP_RUNNING)
		return;
	if (op->switched_off++ < NAMED_MAX) {
		_cleanup_free_ char *before = op->switched_off_vms;

		op->switched_off_vms =
		    before ? hv_xasprintf("%s, %s", before, vm->name) : hv_xstrdup(vm->name);
	}
	op_touch(c, op);
}

void switched_off_tell(struct cluster *c, struct vm *vm, const char *text)
{
	const struct node *n = node_get(c, vm->node);
	const struct operation *req = op_get(c, vm->request);
	const struct roll_host *rolled = roll_current(&c->roll);

	if (!gate_open(c, GATE_UNCLEAN_ENDS))
		return;
	if (vm->downtime.ongoing)
		vm->downtime.ongoing->switched_off = true;
	vm_touch(c, vm);
	if (req && (req->flags & OP_F_FORCE)) {
		journal(c, SEV_NOTICE, "vm", vm->name, "guest", "switched off",
			"the stop was forced");
		return;
	}
	journal(c, SEV_WARNING, "vm", vm->name, "guest", "switched off",
		*text ? text : "the guest did not shut down and was switched off");
	count_in(c, vm->request, vm);
	count_in(c, vm->task ? vm->task->op : 0, vm);
	count_in(c, n->drain_op, vm);
	count_in(c, n->leaving_op, vm);
	count_in(c, c->site.op, vm);
	count_in(c, rolled && rolled->node == n->id ? c->roll.op : 0, vm);
}

char *switched_off_warning(const struct operation *op)
{
	_cleanup_free_ char *more = NULL;

	if (!op->switched_off_vms)
		return NULL;
	if (op->switched_off > NAMED_MAX)
		more = hv_xasprintf(" and %u more", op->switched_off - NAMED_MAX);
	return hv_xasprintf(
	    HV_WARNING "%s%s did not shut down and %s switched off, which may lose data",
	    op->switched_off_vms, more ? more : "", op->switched_off == 1 ? "was" : "were");
}
