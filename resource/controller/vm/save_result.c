/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The result of saving a VM (saved.h). */
#include "resource/controller/vm/saved.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/state/operation.h"

static void save_succeeded(struct cluster *c, struct vm *vm, bool asked, const char *path)
{
	_cleanup_free_ char *file = steal_ptr(vm->saved.leftover);
	bool moves;

	if (asked) {
		vm->intent = INTENT_STOPPED;
		rules_notice(c, vm);
	}
	moves = vm->intent == INTENT_STARTED;
	saved_set(c, vm, file, moves ? SAVED_TO_MOVE : SAVED_BY_ADMIN,
		  node_cpu_vendor(node_get(c, vm->node)));
	vm_set_relocating(c, vm, false);
	vm_absent(c, vm, WHY(SAVED, .text = path));
}

void save_result(struct cluster *c, struct vm *vm, const struct operation *op,
		 const Hv__OpResult *res)
{
	const struct operation *req = request_of(c, vm);
	enum vm_request asked = req ? op_request(req) : REQ_NONE;
	struct why why = WHY(SAVE_FAILED, .subject = node_name(c, vm->node), .text = res->text);

	if (op->rc == HV_OK && vm->saved.leftover) {
		if (asked == REQ_SAVE)
			op_note(c, request_of(c, vm), result_codes(res));
		save_succeeded(c, vm, asked == REQ_SAVE, res->text);
		return;
	}
	if (asked == REQ_SAVE || asked == REQ_MIGRATE)
		request_end(c, vm, op->rc, res->text);
	else if (!op->cancel)
		vm->saved.failed = true;
	/* The host's answer decides whether the VM is resumed or started again. */
	vm_move(c, vm, VM_CHECKING, why);
}
