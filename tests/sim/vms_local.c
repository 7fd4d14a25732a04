/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/vms_local.h"

#include "resource/placement/copy_takeover.h"

#include "tests/sim/vms_call.h"
#include "tests/sim/vms_task.h"

#include <stdio.h>

bool local_vm(struct sim *s, int k)
{
	return s->options->local && k % 3 != 0;
}

bool local_storage_comes_first(struct sim *s, struct host *h)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	size_t count;

	if (!s->options->local || cluster_storage_by_name(h->proc.mind->c, "own"))
		return false;
	add.name = "own";
	add.kind = "local";
	add.place = *vms_storage_of(1, &count);
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	admin_ask(s, h, &cmd, 0);
	return true;
}

struct local_copy *local_copy_on(struct sim *s, hv_node_id host, int k)
{
	return &vms_of(s)->local_copies[host - 1][k];
}

static bool is_whole_somewhere(struct sim *s, int k)
{
	for (hv_node_id id = 1; id <= s->n; id++)
		if (local_copy_on(s, id, k)->whole)
			return true;
	return false;
}

bool local_lacks_disk(struct sim *s, hv_node_id host, int k)
{
	return vms_of(s)->local_history[k].has_run && !local_copy_on(s, host, k)->exists;
}

/* A VM's disks are where it runs first. */
void local_runs(struct sim *s, hv_node_id host, int k)
{
	struct local_copy *own = local_copy_on(s, host, k);

	if (!local_vm(s, k))
		return;
	if (vms_of(s)->local_history[k].has_run && !own->whole)
		sim_fail(s, "I9: %s runs on host %u, whose copy of its disks is %s",
			 vms_of(s)->name[k], host, own->exists ? "stale" : "gone");
	for (hv_node_id id = 1; id <= s->n; id++)
		local_copy_on(s, id, k)->whole = id == host;
	own->exists = vms_of(s)->local_history[k].has_run = true;
	own->current_us = s->now_us;
}

bool local_receive(struct sim *s, const struct call *call)
{
	struct local_copy *there = local_copy_on(s, call->target, call->vm);
	const struct vm *vm =
	    cluster_vm(sim_host(s, call->host)->proc.mind->c, vms_of(s)->uuid[call->vm]);

	if (!local_vm(s, call->vm))
		return true;
	local_runs(s, call->host, call->vm);
	local_copy_on(s, call->host, call->vm)->migration = call->op;
	if (!sim_host(s, call->target)->power ||
	    vms_dom(s, call->target, call->vm)->state != DOM_ABSENT ||
	    there->exists != (there->migration == call->op))
		return false;
	there->exists = true;
	there->whole = false;
	there->awaits_writes = vm && vm->via_copy;
	there->migration = call->op;
	return true;
}

void local_copied(struct sim *s, const struct move *v)
{
	struct local_copy *there = local_copy_on(s, v->dst, v->vm);

	there->whole = there->exists && !there->awaits_writes;
}

enum hv_rc local_deliver(struct sim *s, const struct call *call)
{
	struct local_copy *there = local_copy_on(s, call->target, call->vm);

	if (!there->awaits_writes || there->migration != call->op)
		return HV_OK;
	if (!there->exists || !sim_host(s, call->target)->power ||
	    (prng_chance(sim_stream(s, STREAM_HYPERVISOR), 300) &&
	     sim_inject(s, "last-writes-lost")))
		return HV_FAILED;
	there->awaits_writes = false;
	there->whole = true;
	return HV_OK;
}

/* A step that fails may leave a part of the disks at the target, or all. */
enum hv_rc local_send_stopped(struct sim_step *step, bool fails)
{
	struct sim *s = step->s;
	struct local_copy *own = local_copy_on(s, step->h->id, step->k);
	struct local_copy *there = local_copy_on(s, step->target, step->k);

	if (!own->exists || step->cancelled || !sim_host(s, step->target)->power ||
	    there->exists != (there->migration == step->task))
		return HV_IO;
	own->migration = there->migration = step->task;
	there->exists = true;
	if (!fails || step->op % 2)
		there->whole = own->whole;
	there->current_us = own->current_us;
	return fails ? HV_IO : HV_OK;
}

void local_ask_stopped(struct sim *s)
{
	struct host *h = s->options->local && s->seed % 3 == 0 ? admin_host(s) : NULL;
	Hv__VmMigrate move = HV__VM_MIGRATE__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	cmd.body_case = HV__COMMAND__BODY_VM_MIGRATE;
	cmd.vm_migrate = &move;
	for (int k = 0; h && k < VMS; k++) {
		const struct vm *vm = cluster_vm(h->proc.mind->c, vms_of(s)->uuid[k]);

		if (!vm || vm->state != VM_STOPPED || vm->task ||
		    !vms_of(s)->local_history[k].has_run || !sim_inject(s, "stopped vm migrate"))
			continue;
		move.name = vms_of(s)->name[k];
		admin_ask(s, h, &cmd, 0);
		return;
	}
}

/* In a failover the old disks may be set aside before the replica has taken their place. */
static bool is_being_installed(struct sim *s, const struct host *h, int k)
{
	const struct vm *vm = cluster_vm(h->proc.mind->c, vms_of(s)->uuid[k]);

	for (hv_node_id id = 1; id <= s->n; id++)
		if (local_copy_on(s, id, k)->round_us && vm &&
		    (copy_chores(vm, id) & CHORE_INSTALL))
			return true;
	return false;
}

void local_drop(struct sim *s, struct host *h, size_t n)
{
	const struct call *call = &vms_of(s)->calls[n];
	struct local_copy *own = local_copy_on(s, h->id, call->vm);

	if (call->cancelled || vms_dom(s, h->id, call->vm)->state != DOM_ABSENT ||
	    (prng_chance(sim_stream(s, STREAM_HYPERVISOR), 100) && sim_inject(s, "drop-fails"))) {
		call_done_seen(s, h, n, HV_IO);
		return;
	}
	if (own->migration == call->parent)
		own->exists = own->whole = false;
	if (!own->exists && own->migration == call->parent && !is_whole_somewhere(s, call->vm) &&
	    !is_being_installed(s, h, call->vm))
		sim_fail(s, "I9: host %u has deleted the disks of %s", h->id,
			 vms_of(s)->name[call->vm]);
	if (!own->exists)
		own->migration = call->parent;
	call_done_seen(s, h, n, HV_OK);
}

/* The files of a host that has left the cluster cannot be deleted. */
static bool has_leftover(struct sim *s, int k)
{
	const struct vm *vm = cluster_vm(s->hosts[0].proc.mind->c, vms_of(s)->uuid[k]);
	unsigned disks = 0;

	for (hv_node_id id = 1; id <= s->n; id++) {
		const struct local_copy *own = local_copy_on(s, id, k);

		if (sim_is_gone(s, id))
			continue;
		if (own->round_us || own->has_old_disks)
			return true;
		disks += own->exists;
	}
	return disks > 1 || (vm && vm->copy);
}

bool local_wrong(struct sim *s, char *buf, size_t size)
{
	for (int k = 0; s->options->local && k < VMS; k++)
		if (has_leftover(s, k)) {
			snprintf(buf, size, "a copy of the disks of %s is left over",
				 vms_of(s)->name[k]);
			return true;
		}
	return false;
}
