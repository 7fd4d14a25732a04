/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/stop_note.h"

#include "resource/state/journal.h"
#include "resource/state/level.h"

static void clear(struct vm *vm)
{
	free(steal_ptr(vm->stopped_by));
	free(steal_ptr(vm->stop_reason));
	vm->stopped_wall_ms = 0;
}

void stop_note_set(struct cluster *c, struct vm *vm, const char *actor, const char *reason)
{
	/* A repeated stop, as with --force after a slow guest, keeps the first note. */
	if (!gate_open(c, GATE_STOP_NOTE) || (vm->intent == INTENT_STOPPED && !*reason))
		return;
	clear(vm);
	vm->stopped_by = hv_xstrdup(*actor ? actor : "?");
	vm->stopped_wall_ms = c->downtime.wall_ms;
	if (*reason) {
		_cleanup_free_ char *cause = hv_xasprintf("%s: %s", actor, reason);

		vm->stop_reason = hv_xstrdup(reason);
		journal(c, SEV_INFO, "vm", vm->name, "", "stop reason", cause);
	}
	vm_touch(c, vm);
}

void stop_note_settle(struct cluster *c)
{
	for (size_t i = 0; i < c->n_touched_vms; i++) {
		struct vm *vm = c->touched_vms[i];
		/* A save changes the intent only when its file is complete. */
		bool saving = vm->state == VM_STOPPING && vm->departure == DEPART_SAVE;

		if (vm->stopped_by && vm->intent == INTENT_STARTED && !vm->want_paused && !saving)
			clear(vm);
	}
}
