/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/jobs/vm_job.h"

#include "clusterd/jobs/backup_work.h"
#include "clusterd/requests/project_limits.h"
#include "clusterd/mirrors/trash.h"
#include "proto/image_name.h"
#include "proto/message.h"
#include "resource/controller/access/quota.h"
#include "resource/controller/task/fill.h"
#include "resource/state/boot_certificate.h"
#include "resource/state/level.h"
#include "resource/state/network.h"
#include "resource/state/setup.h"

#include <sys/param.h>

#define DEFAULT_JOB_MS 300000

static uint32_t timeout_ms(const struct operation *op, uint64_t now_us)
{
	uint64_t left_ms;

	if (op->timeout_s || op->kind == OP_VM_STOP)
		return op->timeout_s * 1000;
	if (!op->deadline_us)
		return DEFAULT_JOB_MS;
	left_ms = op->deadline_us > now_us ? (op->deadline_us - now_us) / HV_US_PER_MS : 1;
	return left_ms > UINT32_MAX ? UINT32_MAX : (uint32_t)left_ms;
}

/* The timeout of these is migrate_timeout_s. */
static bool moves_memory(const struct cluster *c, const struct operation *op)
{
	const struct vm *vm = op->kind == OP_VM_START ? cluster_vm(c, op->vm) : NULL;

	return op->kind == OP_VM_MIGRATE || op->kind == OP_VM_SAVE || (vm && vm_is_saved(vm));
}

/* Work that may grow with size, and whose timeout no administrator has chosen. */
static bool counts_from_progress(const struct cluster *c, const struct operation *op)
{
	if (moves_memory(c, op))
		return !cluster_setting_is_set(c, "migrate_timeout_s");
	if (op->kind == OP_VM_START)
		return !cluster_setting_is_set(c, "start_timeout_s");
	return op->kind == OP_TASK_STEP || op->kind == OP_DROP_COPY;
}

void vm_job_limits(const struct cluster *c, const struct operation *op, Hv__HvJob *job)
{
	uint32_t ms = timeout_ms(op, cluster_now_us(c));
	bool untimed = op->timeout_s == OP_UNTIMED_S;

	job->timeout_ms = untimed || counts_from_progress(c, op) ? 0 : ms;
	job->stall_ms = job->timeout_ms ? 0 : ms;
	if (untimed || moves_memory(c, op))
		job->stall_ms =
		    MIN(job->timeout_ms ? ms : UINT32_MAX, cluster_stall_timeout_s(c) * 1000);
}

void vm_job_last_host(const struct cluster *c, const struct vm *vm, Hv__HvJob *job)
{
	const struct node *last = cluster_node(c, vm->downtime.node);

	if (!vm->downtime.node || vm->downtime.node == vm->node)
		return;
	job->last_uncopied = last && (last->feature < gate_level(GATE_ALL_KEPT) ||
				      setup_lists(last->setup.uncopied_vms, vm->name) ||
				      setup_lists(last->setup.uncopied_vms, SETUP_MORE_VMS));
	if (job->last_uncopied || !last || last->state != NODE_ONLINE)
		job->last_host = last ? last->name : (char *)"a removed host";
}

void vm_job_source_host(const struct cluster *c, const struct vm *vm, hv_node_id host,
			Hv__HvJob *job)
{
	const struct vm *source = vm->task && vm->task->other ? cluster_vm(c, vm->task->other) : vm;

	if (source && !source->node && source->downtime.node != host)
		vm_job_last_host(c, source, job);
}

bool vm_job_may_resume(const struct vm *vm, hv_node_id host)
{
	bool settled =
	    vm->state == VM_RUNNING || vm->state == VM_PAUSED || vm->state == VM_STOPPING;

	return settled && vm->node == host && !vm->arriving && !vm->saved.file &&
	       !(vm->task && vm->task->paused);
}

/* The fill's step may have been sent before another task has superseded the fill. */
static bool needs_point(const struct vm_task *t, const struct operation *op)
{
	if (op->kind == OP_VM_START)
		return t->flags & (STEP_FILLS | TASK_SUPERSEDES_FILL);
	return op->kind == OP_TASK_STEP && (t->flags & (STEP_FILLS | STEP_AFTER_FILL));
}

/* See hypervisor/snapshot/merge_flush.h. */
static bool starts_within_merge(const struct vm *vm, const struct operation *op)
{
	return op->kind == OP_VM_START && task_at(vm, "snapshot-commit");
}

/* `p` may be NULL: a grant on a VM without a project adds nothing to what that VM has. */
static Hv__ProjectReach *reach_of(const struct cluster *c, const struct project *p)
{
	Hv__ProjectReach *reach = MESSAGE_NEW(project_reach);

	for (size_t i = 0; i < cluster_network_count(c); i++) {
		const struct network *net = cluster_network_at(c, i);

		if (project_may_use(p, net))
			MESSAGE_APPEND(reach, bridges, hv_xstrdup(net->bridge));
	}
	for (size_t i = 0; p && i < p->n_images; i++) {
		size_t len = strcspn(p->images[i], ":");
		_cleanup_free_ char *name = hv_xstrndup(p->images[i], len);
		const struct storage *s = cluster_storage_by_name(c, name);

		if (s && p->images[i][len])
			MESSAGE_APPEND(reach, images,
				       image_path_in(s->place, p->images[i] + len + 1));
	}
	reach->limits = project_limits_of(c, p);
	return reach;
}

/* A test failover has to boot as the real one would. */
static bool may_enrol(const struct cluster *c, const struct vm *vm)
{
	return gate_open(c, GATE_SECURE_BOOT) &&
	       (task_at(vm, "change-apply") || (task_at(vm, "files-make") && !vm->tests_replica));
}

Hv__HvTask *vm_job_task(const struct cluster *c, const struct operation *op, vm_xml_fn *xml)
{
	const struct vm *vm = cluster_vm(c, op->vm);
	const struct vm_task *t = vm ? vm->task : NULL;
	_cleanup_free_ char *why = NULL;
	Hv__HvTask *task;
	size_t len;

	if (!t || (op->kind != ((t->flags & STEP_START) ? OP_VM_START : OP_TASK_STEP) &&
		   !needs_point(t, op) && !starts_within_merge(vm, op)))
		return NULL;
	task = hv_xcalloc(1, sizeof(*task));
	hv__hv_task__init(task);
	task->id = t->op;
	task->kind = t->kind;
	task->step = t->step;
	if (t->data)
		task->data = (ProtobufCBinaryData){t->data->len, t->data->data};
	task->first = !t->begun;
	task->live = t->live;
	/* Other steps would pause the guest again (activate.h), though it was resumed meanwhile. */
	task->want_paused =
	    vm->want_paused || (vm->state == VM_PAUSED && !t->paused && (t->flags & STEP_PAUSES));
	task->freeze_timeout_s = vm_freeze_timeout_s(vm);
	task->subclusters = gate_open(c, GATE_SUBCLUSTERS);
	task->read_only = op->flags & OP_F_READ_ONLY;
	task->undoing = t->rc != HV_OK;
	task->measures = vm->project != NULL;
	task->measures_data = task->measures && gate_open(c, GATE_DATA_QUOTAS);
	if (task->measures_data) /* a removal follows each merge, which changes other files */
		quota_snapshot_files(c, vm, task_at(vm, "snapshot-remove"), &task->snapshot_files,
				     &task->n_snapshot_files);
	if (op->kind == OP_TASK_STEP)
		task->trash = trash_order_of_task(c, vm, op->node);
	task->enrols = may_enrol(c, vm) ? cluster_boot_certificates(c) : NULL;
	task->reach = t->by_grant ? reach_of(c, cluster_project(c, vm->project)) : NULL;
	task->backup_target = (needs_point(t, op) ? backup_work_fill : backup_work_source)(c, vm);
	backup_work_add_others(c, vm, task);
	if (needs_point(t, op)) {
		task->step = (char *)FILL_STEP;
		task->want_paused = task->first =
		    false; /* the VM's own operations go on beside it */
	}
	if (!t->other || !xml(cluster_vm(c, t->other), &task->other_xml, &len, &why))
		task->other_xml = hv_xstrdup("");
	return task;
}

void vm_job_task_freep(Hv__HvTask **task)
{
	if (!*task)
		return;
	free((*task)->other_xml);
	for (size_t i = 0; i < (*task)->n_snapshot_files; i++)
		free((*task)->snapshot_files[i]);
	free((*task)->snapshot_files);
	free((*task)->trash.data);
	message_freep(&(*task)->question);
	message_freep(&(*task)->reach);
	message_freep(&(*task)->enrols);
	message_freep(&(*task)->backup_target);
	for (size_t i = 0; i < (*task)->n_other_targets; i++)
		message_freep(&(*task)->other_targets[i]);
	free((*task)->other_targets);
	free(*task);
}
