/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/placement/backup_host.h"

#include "proto/message.h"
#include "resource/placement/fitness.h"

#define HOST_BUSY "the host works on other backups (setting backup_parallel)"
#define DISARMED "the cluster is disarmed, or is being shut down"

static bool acts(const struct cluster *c)
{
	return c->arm == ARMED && c->site.phase == SITE_UP;
}

uint32_t backup_target_steps(const struct cluster *c, const struct backup_target *t)
{
	uint32_t count = 0;

	for (size_t i = 0; i < c->backups.n_runs; i++) {
		const struct backup_run *run = &c->backups.runs[i];

		count += run->step_op && strcmp(run->target, t->name) == 0 &&
			 node_is_member(cluster_node(c, run->node));
	}
	return count;
}

const struct vm *backup_restorer(const struct cluster *c, const char *target, const char *uuid)
{
	for (size_t i = 0; i < c->tasks.count; i++) {
		const struct vm *vm = c->tasks.items[i];
		const struct content *data = vm->task->data;
		_cleanup_message_ Hv__VmFiles *files =
		    data && strcmp(vm->task->kind, "restore") == 0
			? hv__vm_files__unpack(NULL, data->len, data->data)
			: NULL;

		if (files && files->backup && strcmp(files->backup->target, target) == 0 &&
		    (!uuid || strcmp(files->backup->uuid, uuid) == 0))
			return vm;
	}
	return NULL;
}

/* ---- the VM */

static bool stays_up(const struct vm *vm)
{
	return (vm->state == VM_RUNNING || vm->state == VM_PAUSED) &&
	       vm->intent == INTENT_STARTED && vm->reason.code != REASON_UNKNOWN;
}

static bool stays_down(const struct vm *vm)
{
	return vm->state == VM_STOPPED || vm->state == VM_BLOCKED || vm->given_up;
}

const char *backup_unreadable(const struct cluster *c, const struct vm *vm)
{
	if (!acts(c))
		return DISARMED;
	if (!vm->managed)
		return "the VM is not managed";
	if (vm->lock)
		return "the VM is locked";
	if (vm_in_task(vm))
		return "a task works on the VM";
	if (vm->stale_ops || vm->n_sought)
		return "it is not certain where the VM runs";
	if (vm->op || vm->request || vm->removing || !(stays_up(vm) || stays_down(vm)))
		return "the VM is being started, stopped, moved or recovered";
	if (vm->find_overlays || vm->n_overlays || vm->compare_snapshots)
		return "the VM's disks are in doubt until its next start";
	return NULL;
}

/* ---- the host */

static bool stays(const struct node *n, bool live)
{
	return live ? n->leaving == NODE_STAYS : node_takes_vms(n) && !n->said_goodbye;
}

static bool takes_steps(const struct node *n, bool live)
{
	return node_reachable(n) && stays(n, live);
}

static bool has_room(const struct cluster *c, const struct node *n)
{
	return n->backup_steps < c->tuning.backup_parallel;
}

/* In a folder that is not shared, a file of the same name is another disk on another host. */
static bool has_disks(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	hv_node_id last = fitness_disk_host(vm);

	return !fitness_lacks_storage(c, vm, n) && !fitness_lacks_disk(c, vm, n) &&
	       (!last || last == n->id || !fitness_may_have_local_disk(c, vm));
}

/* Of a VM that has never run, only the hosts' verdicts say where its disks are. */
static uint32_t reader_cost(const struct cluster *c, const struct vm *vm, const struct node *n)
{
	static const uint32_t ranks[] = {
	    [FITNESS_FIT] = 0, [FITNESS_UNCHECKED] = 1, [FITNESS_UNFIT] = 2};

	return ranks[fitness_of(c, vm, n, NULL)] * (BACKUP_RUNS_MAX + 1) + n->backup_steps;
}

/* The host where the VM ran last has its latest NVRAM and TPM state. */
static const struct node *reader_of_stopped(const struct cluster *c, const struct vm *vm)
{
	const struct node *best = cluster_node(c, fitness_disk_host(vm));

	if (takes_steps(best, false) && has_disks(c, vm, best))
		return best;
	best = NULL;
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (takes_steps(n, false) && has_disks(c, vm, n) &&
		    (!best || reader_cost(c, vm, n) < reader_cost(c, vm, best)))
			best = n;
	}
	return best;
}

const char *backup_reader(const struct cluster *c, const struct vm *vm, hv_node_id *ret_node)
{
	const char *why = backup_unreadable(c, vm);
	const struct node *n;

	if (why)
		return why;
	n = vm->node ? cluster_node(c, vm->node) : reader_of_stopped(c, vm);
	if (!n)
		return "no host in service has the VM's disks";
	if (!takes_steps(n, vm->node))
		return "the VM's host does not answer, or is going down";
	if (!has_room(c, n))
		return HOST_BUSY;
	*ret_node = n->id;
	return NULL;
}

/* The host of the former step, or else the VM's, is the likeliest to reach the target. */
static const char *keeper(const struct cluster *c, const struct backup_run *run, bool limited,
			  hv_node_id *ret_node)
{
	const struct vm *vm = cluster_vm(c, run->uuid);
	hv_node_id cached = run->node || !vm ? run->node : vm->node;
	const struct node *best = NULL;

	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];

		if (!takes_steps(n, false))
			continue;
		if (n->id == cached && has_room(c, n)) {
			best = n;
			break;
		}
		if (!best || n->backup_steps < best->backup_steps)
			best = n;
	}
	if (!best)
		return "no host is in service";
	if (limited && !has_room(c, best))
		return HOST_BUSY;
	*ret_node = best->id;
	return NULL;
}

const char *backup_host(const struct cluster *c, const struct backup_run *run, hv_node_id *ret_node)
{
	const struct backup_target *t = cluster_backup_target(c, run->target);
	bool limited = run->verb != HV__BACKUP_WORK__VERB__PIN; /* a pin takes a moment */
	bool prunes = run->verb == HV__BACKUP_WORK__VERB__COMMIT ||
		      run->verb == HV__BACKUP_WORK__VERB__FORGET;

	if (!acts(c))
		return DISARMED;
	if (limited && backup_target_steps(c, t) >= t->parallel)
		return "the target works on other backups (its option --parallel)";
	if (run->verb == HV__BACKUP_WORK__VERB__READ)
		return backup_reader(c, cluster_vm(c, run->uuid), ret_node);
	if (prunes && backup_restorer(c, run->target, run->uuid))
		return "a restore reads the VM's backups";
	return keeper(c, run, limited, ret_node);
}

const char *backup_step_outdated(const struct cluster *c, const struct backup_run *run)
{
	const struct node *n = cluster_node(c, run->node);
	const struct vm *vm = cluster_vm(c, run->uuid);
	bool reads = run->verb == HV__BACKUP_WORK__VERB__READ;

	if (c->site.phase != SITE_UP || !stays(n, reads && run->live))
		return "its host has gone out of service";
	if (!reads)
		return NULL;
	if (!vm)
		return "the VM was removed";
	if (n->state != NODE_ONLINE)
		return "its host was lost";
	if (backup_unreadable(c, vm))
		return backup_unreadable(c, vm);
	if (vm->node != (run->live ? run->node : 0) || vm->epoch != run->epoch)
		return "the VM was started or has ended";
	if (vm_definition(vm) != run->definition)
		return "the VM was changed";
	return !run->live && fitness_lacks_storage(c, vm, n) ? "its host has lost a storage" : NULL;
}
