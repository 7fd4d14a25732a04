/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cancels the steps that are in the way, sends those that can go, and takes VMs from the queue. */
#include "base/deadline.h"
#include "resource/controller/backup/boot_test.h"
#include "resource/controller/backup/copy.h"
#include "resource/controller/backup/prune_list.h"
#include "resource/controller/backup/restore_list.h"
#include "resource/controller/backup/removed_job.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/backup/waiting.h"
#include "resource/controller/task/task.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"

static bool reads(const struct backup_run *run)
{
	return run->verb == HV__BACKUP_WORK__VERB__READ;
}

static void watch_step(struct cluster *c, struct backup_run *run)
{
	struct operation *step = op_get(c, run->step_op);
	const char *why;

	if (step->cancel)
		return;
	why = op_get(c, run->op)->cancel     ? "it was cancelled"
	      : backup_expiry_revoke(c, run) ? "the VM's restore points no longer expire"
					     : backup_step_outdated(c, run);
	if (!why)
		return;
	text_set(&run->text, why);
	op_cancel(c, step);
}

/* A draft of the bad disks must not become the newest point later, so the job begins anew. */
static void requeue(struct cluster *c, struct backup_run *run)
{
	const struct backup_job *job = backup_job_of(c, run);
	struct vm *vm = vm_get(c, run->uuid);

	if (job && vm && backup_job_covers(job, vm)) {
		if (run->source)
			vm_set_copy_due(c, vm, vm->backup.copy_due | backup_job_bit(job));
		else
			vm_set_backup_due(c, vm, vm->backup.due | backup_job_bit(job));
	}
	journal_run(c, SEV_INFO, run, "backup", "queued", restore_hold_of_run(c, run));
	op_cancel(c, op_get(c, run->op));
}

/* May end the run. */
static void watch(struct cluster *c, struct backup_run *run)
{
	struct vm *vm = vm_get(c, run->uuid);

	if (vm && reads(run) && !cluster_barrier(c))
		task_compare_for_backup(c, vm);
	if (vm && strcmp(vm->name, run->name) != 0)
		text_set(&run->name, vm->name);
	if (*run->job && restore_hold_of_run(c, run) && !op_get(c, run->op)->cancel)
		requeue(c, run);
	if (run->step_op)
		watch_step(c, run);
	else if (op_get(c, run->op)->cancel)
		backup_run_end(c, run, HV_CANCELLED, "cancelled");
	else if (reads(run) && !vm)
		backup_run_end(c, run, HV_CANCELLED, "the VM was removed");
	else if (backup_run_tests(run))
		boot_test_watch(c, run);
}

static void send_waiting(struct cluster *c, bool reading)
{
	for (size_t i = 0; i < c->backups.n_runs; i++) {
		struct backup_run *run = &c->backups.runs[i];
		hv_node_id node = 0;

		if (run->step_op || reads(run) != reading || run->retry_us > c->now_us)
			continue;
		run->retry_us = 0;
		backup_expiry_revoke(c, run);
		if (!backup_host(c, run, &node))
			backup_step_send(c, run, node);
	}
}

static void give_up(struct cluster *c)
{
	for (size_t i = c->backups.n_runs; i-- > 0;) {
		struct backup_run *run = &c->backups.runs[i];
		_cleanup_free_ char *why = NULL, *text = NULL;

		if (run->step_op || run->give_up_us > c->now_us)
			continue;
		why = backup_run_waits_for(c, run);
		text = hv_xasprintf("it has waited for %u hours: %.400s",
				    (unsigned)(BACKUP_PATIENCE_US / HV_US_PER_S / 3600), why);
		backup_run_end(c, run, HV_TIMEOUT, text);
	}
}

/* ---- the queue */

/* The jobs that may begin a run now. */
static uint64_t open_jobs(const struct cluster *c)
{
	const struct backups *b = &c->backups;
	uint64_t open = 0;

	for (size_t i = 0; i < b->n_targets && b->n_runs < BACKUP_JOB_RUNS_MAX && op_room(c); i++) {
		const struct backup_target *t = &b->targets[i];
		bool room = backup_target_has_room(c, t, false);

		for (size_t k = 0; room && k < b->n_jobs; k++)
			if (strcmp(b->jobs[k].target, t->name) == 0)
				open |= backup_job_bit(&b->jobs[k]);
	}
	return open;
}

/* Copies are held from the beginning of their runs, so only a few may wait for their READ. */
static bool may_ask_for_hold(const struct cluster *c, const char *target)
{
	uint32_t count = 0;

	for (size_t i = 0; i < c->backups.n_runs; i++) {
		const struct backup_run *run = &c->backups.runs[i];
		const struct vm *vm = cluster_vm(c, run->uuid);

		count += reads(run) && vm_is_replica_copy(vm) && vm->replica->keeper &&
			 strcmp(run->target, target) == 0;
	}
	return count < cluster_backup_target(c, target)->parallel;
}

/* A run begins only when its READ can be sent, so a VM that has to wait holds up no other. */
static void admit(struct cluster *c, struct vm *vm, uint64_t *open)
{
	const struct backup_job *job = c->backups.jobs;
	struct backup_run *run;
	hv_node_id node = 0;

	task_compare_for_backup(c, vm);
	if (!(vm->backup.due & *open) || vm->gone || backup_reader(c, vm, &node) ||
	    cluster_backup_run(c, vm->uuid))
		return;
	while (!(vm->backup.due & *open & backup_job_bit(job)))
		job++;
	if (backup_awaits_hold(vm) && (!vm->replica->keeper || !may_ask_for_hold(c, job->target)))
		return;
	vm_set_backup_due(c, vm, vm->backup.due & ~backup_job_bit(job));
	run = backup_run_begin(c, vm->uuid, vm->name, job->target, HV__BACKUP_WORK__VERB__READ);
	text_set(&run->job, job->name);
	if (!backup_awaits_hold(vm))
		backup_step_send(c, run, node);
	*open = open_jobs(c);
}

static bool any_host_has_room(const struct cluster *c)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_reachable(c->nodes[i]) && backup_host_has_room(c, c->nodes[i]))
			return true;
	return false;
}

static void admit_queue(struct cluster *c)
{
	const struct set *queue = &c->backups.queue;
	uint64_t open = open_jobs(c);

	for (size_t i = 0; open && i < queue->count && any_host_has_room(c);) {
		struct vm *vm = queue->items[i];

		admit(c, vm, &open);
		i += vm->backup.due != 0; /* else it has left the queue */
	}
}

static void admit_touched(struct cluster *c)
{
	uint64_t open = open_jobs(c);

	for (size_t i = 0; open && i < c->n_touched_vms; i++)
		admit(c, c->touched_vms[i], &open);
}

/* These events are frequent, and can unblock only the VMs that they have changed. */
static bool is_about_vms(const struct cluster *c, const Hv__Event *ev)
{
	Hv__Event__BodyCase body = ev->body_case;
	const struct operation *op =
	    body == HV__EVENT__BODY_OP_RESULT ? cluster_op(c, ev->op_result->op) : NULL;

	return (op && op->vm && !op_is_backup_step(op->kind)) ||
	       body == HV__EVENT__BODY_VM_OBSERVED || body == HV__EVENT__BODY_VMS_ABSENT ||
	       body == HV__EVENT__BODY_GUEST_HEALTH || body == HV__EVENT__BODY_VM_DEFINITION ||
	       body == HV__EVENT__BODY_LOAD_REPORT || body == HV__EVENT__BODY_FITNESS_SEEN ||
	       body == HV__EVENT__BODY_ALERT_RESULT || body == HV__EVENT__BODY_MIGRATION_ENDING;
}

void backups_settle(struct cluster *c, const Hv__Event *ev)
{
	struct backups *b = &c->backups;
	size_t runs = b->n_runs;
	bool released = restores_settle(c), fired, all;

	if (!b->n_targets || b->still)
		return;
	if (ev->body_case == HV__EVENT__BODY_BACKUP_DUE)
		backup_due_seen(c, ev->backup_due);
	for (size_t i = b->n_runs; i-- > 0;)
		watch(c, &b->runs[i]);
	backup_waiting_watch(c);
	backup_room_settle(c);
	if (cluster_barrier(c))
		return;
	fired = backup_jobs_settle(c);
	backup_prune_expired(c);
	prunes_feed(c);
	removed_jobs_settle(c);
	backup_waiting_make_way(c);
	backup_copies_give_way(c);
	send_waiting(c, false); /* first: a draft is no backup before its COMMIT */
	send_waiting(c, true);
	give_up(c);
	all = fired || released || b->n_runs < runs || !is_about_vms(c, ev);
	if (b->queue.count)
		(all ? admit_queue : admit_touched)(c);
	backup_copies_admit(c, all);
	backup_configuration_admit(c);
	backup_waiting_admit(c);
	backup_summaries_settle(c);
}

uint64_t backups_deadline_us(const struct cluster *c)
{
	const struct backups *b = &c->backups;
	uint64_t first = deadline_sooner(restores_deadline_us(c), removed_jobs_deadline_us(c));

	if (b->still)
		return 0;
	for (size_t i = 0; i < b->n_runs; i++)
		if (!b->runs[i].step_op)
			first = deadline_sooner(
			    first, deadline_sooner(b->runs[i].retry_us, b->runs[i].give_up_us));
	for (size_t i = 0; i < b->n_waiting; i++)
		first = deadline_sooner(
		    first, deadline_sooner(b->waiting[i].retry_us, b->waiting[i].give_up_us));
	for (size_t i = 0; i < b->n_removed; i++)
		first = deadline_sooner(first, backup_removed_due_us(c, &b->removed[i]));
	for (size_t i = 0; i < b->n_jobs; i++)
		first = deadline_sooner(first, backup_job_deadline_us(c, &b->jobs[i]));
	return first;
}
