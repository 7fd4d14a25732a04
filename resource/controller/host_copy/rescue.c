/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A *rescue* is a forced start on disks that an administrator has brought from the VM's dead host.
 * Nothing changes unless the guest may have run on them. They may be damaged, so the copy then stays as it
 * is until the administrator resumes the replication.
 */
#include "resource/controller/host_copy/host_copy.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

bool start_is_rescue(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	return vm && n && vm->copy && !vm->node && fitness_lacks_disk(c, vm, n);
}

struct answer rescue_check(const struct cluster *c, const struct vm *vm, const struct node *n,
			   bool force)
{
	bool possible = gate_open(c, GATE_RESCUE) && copy_source_is_off(c, vm->copy);

	if (!possible || !force)
		return answer_no(
		    HV_REFUSED,
		    possible ? CMD("hvcluster replica failover VM") ", to start it on its "
								    "replica" OR_ELSE OPT(
									"--force") ", if you have "
										   "brought its "
										   "disks there"
			     : CMD("hvcluster replica failover VM") ", to start it on its replica",
		    "the disks of VM " SUBJECT " are on %s", vm->name,
		    node_name(c, vm->copy->source));
	if (local_host_is_busy(c, vm, n))
		return answer_no(HV_BUSY, "hvcluster replica list",
				 "%s has yet to clear outdated disks of VM " SUBJECT " away",
				 n->name, vm->name);
	return answer_ok(0);
}

static void take_disks(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;
	_cleanup_free_ char *cause =
	    hv_xasprintf("the disks that were brought to %s count now%s", node_name(c, k->rescuer),
			 k->host ? "; check the guest, then run 'hvcluster replica resume'" : "");

	journal(c, SEV_WARNING, "vm", vm->name, "replica", "rescued", cause);
	if (k->former.host == k->source)
		new_copy_end(c, vm);
	if (k->rescuer == k->host)
		copy_turn_keeping(c, vm, CHORE_SET_ASIDE | CHORE_INHERIT);
	else
		copy_to_third_host(c, vm, k->rescuer);
	k->rounds.settings.paused = true;
	k->rounds.resyncs++; /* the bitmaps in those files may be of any age */
	k->changed_index = c->index;
}

void rescue_settle(struct cluster *c, struct vm *vm)
{
	struct host_copy *k = vm->copy;

	if (!k->rescuer || vm->state == VM_STARTING)
		return;
	if (!vm_takes_copy(vm) && fitness_disk_host(vm) == k->rescuer)
		take_disks(c, vm);
	else if (vm->request && vm->prefer == k->rescuer)
		return;
	k->rescuer = 0;
	vm_touch(c, vm);
}
