/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/jobs/executor_priv.h"

#include "base/deadline.h"
#include "base/text.h"
#include "clusterd/jobs/backup_work.h"
#include "clusterd/jobs/device_terms.h"
#include "clusterd/jobs/move_job.h"
#include "clusterd/requests/carry_scope.h"
#include "clusterd/jobs/overlay_facts.h"
#include "clusterd/process/logging.h"
#include "clusterd/jobs/vm_job.h"
#include "hypervisor/job/job_kind.h"
#include "proto/code_list.h"
#include "proto/message.h"
#include "resource/controller/vm/guest_plan.h"
#include "resource/controller/replica/query.h"
#include "resource/placement/local_disks.h"
#include "resource/placement/storage.h"
#include "resource/state/migration_link.h"

static_assert((int)RESET_ASKED == HV__HV_RESET_IF__HV_RESET_ASKED &&
		  (int)RESET_LOST == HV__HV_RESET_IF__HV_RESET_LOST &&
		  (int)RESET_PANICKED == HV__HV_RESET_IF__HV_RESET_PANICKED &&
		  (int)RESET_WATCHDOG == HV__HV_RESET_IF__HV_RESET_WATCHDOG,
	      "why a guest is reset has the same numbers in the state and in a job");

struct executor *executor_new(qb_loop_t *loop, hv_node_id self, const struct executor_ops *ops,
			      void *user)
{
	struct executor *e = hv_xcalloc(1, sizeof(*e));

	e->loop = loop;
	e->self = self;
	e->ops = *ops;
	e->user = user;
	e->rescan = true;
	return e;
}

static void job_free(struct job *j)
{
	fence_job_free(j->fence);
	host_control_cancel(j->release);
	free(j->text);
	free(j->evidence);
	free(j->device_models);
	overlay_keep(&j->found, NULL);
	free(j);
}

void executor_free(struct executor *e)
{
	if (!e)
		return;
	for (size_t i = 0; i < e->count; i++)
		job_free(e->jobs[i]);
	free(e->jobs);
	free(e->hints);
	free(e);
}

size_t executor_jobs(const struct executor *e)
{
	return e->count;
}

/* ---- the table of jobs */

static struct job *job_find(const struct executor *e, hv_op_id id)
{
	for (size_t i = 0; i < e->count; i++) {
		if (e->jobs[i]->id == id)
			return e->jobs[i];
	}
	return NULL;
}

bool executor_knows(const struct executor *e, hv_op_id op)
{
	return job_find(e, op) != NULL;
}

static const struct job *departure_find(const struct executor *e, hv_op_id id)
{
	const struct job *j = job_find(e, id);

	return j && (j->kind == OP_VM_MIGRATE || j->kind == OP_VM_SAVE) ? j : NULL;
}

bool executor_departs(const struct executor *e, hv_op_id op)
{
	const struct job *j = departure_find(e, op);

	return j && j->phase == PHASE_RUNNING;
}

bool executor_left_paused(const struct executor *e, hv_op_id op)
{
	const struct job *j = departure_find(e, op);

	return j && j->phase == PHASE_DONE && j->observed == HV__OBSERVED__OBSERVED_PAUSED;
}

void executor_job_remove(struct executor *e, struct job *j)
{
	for (size_t i = 0; i < e->count; i++) {
		if (e->jobs[i] != j)
			continue;
		e->jobs[i] = e->jobs[--e->count];
		job_free(j);
		return;
	}
}

static struct job *job_add(struct executor *e, const struct operation *op)
{
	struct job *j = hv_xcalloc(1, sizeof(*j));

	if (e->count == e->cap) {
		e->cap = e->cap ? 2 * e->cap : 32;
		e->jobs = hv_xrealloc(e->jobs, e->cap, sizeof(struct job *));
	}
	j->owner = e;
	j->id = op->id;
	j->attempt = op->attempt;
	j->kind = op->kind;
	j->victim = op->victim;
	j->waits = op->flags & OP_F_WATCHDOG;
	j->proves =
	    op->kind == OP_FENCE && (op->flags & OP_F_FINAL) && !(op->flags & OP_F_POWER_ON);
	e->jobs[e->count++] = j;
	return j;
}

void executor_job_done(struct job *j, enum hv_rc rc, const char *text, Hv__Observed observed)
{
	j->phase = PHASE_DONE;
	j->rc = rc;
	free(j->text);
	j->text = hv_xstrndup(text ? text : "", HV_TEXT_MAX - 1);
	hv_text_flatten(j->text); /* an event with line ends in its text is invalid */
	j->codes = CODE_KNOWN;
	j->observed = observed;
	j->mark = 0;
}

/* ---- VM jobs */

/* The job of hypervisord for this operation; HV_JOB_NONE: the operation needs none. */
static enum hv_job job_kind(enum op_kind kind)
{
	static const enum hv_job jobs[] = {
#define X(kind, name, words, traits, timeout, job, ...) HV_JOB_##job,
	    OP_KIND_LIST(X)
#undef X
	};

	return jobs[kind];
}

/*
 * Storage that answers with errors here looks local to libvirt, which would refuse the migration.
 * The target was chosen because the storage works there.
 */
static bool leaves_storage(const struct executor *e, const struct cluster *c, const struct vm *vm)
{
	const struct node *self = cluster_node(c, e->self);

	return self && storage_lacking(c, vm, self, NULL);
}

/* A backup by hand was checked by its command, which has --ignore-images. */
static bool is_unchecked_backup(const Hv__BackupWork *work)
{
	return work && *work->job && !work->live;
}

/*
 * A job that moves or drops local disks, or backs up a stopped VM, gets a task that has only the
 * question. False: do not send it now.
 */
static bool add_question(struct executor *e, struct job *j, const struct cluster *c,
			 const struct operation *op, Hv__HvJob *job, Hv__HvTask **owned)
{
	bool asks = job->n_places || op->kind == OP_DROP_COPY || is_unchecked_backup(job->backup);
	Hv__HvTask *task;

	if (!*owned && asks && e->ops.question) {
		*owned = MESSAGE_NEW(hv_task);
		(*owned)->other_xml = hv_xstrdup(""); /* vm_job_task_freep() frees it */
	}
	job->task = task = *owned;
	if (!task || (!asks && (op->kind != OP_TASK_STEP || task->backup_target)))
		return true;
	if (e->ops.question && !e->ops.question(e->user, c, op, &task->question)) {
		e->question_waits = true;
		return false;
	}
	if (hv__hv_task__get_packed_size(task) <= HV_HV_FRAME_MAX - 2 * HV_XML_MAX)
		return true;
	if (task->question && task->question->before_start) { /* no answer is no obstacle */
		message_freep(&task->question);
		return true;
	}
	executor_job_done(
	    j, HV_TOO_LARGE,
	    "the cluster's VMs have too many files to tell whether one of them needs these",
	    HV__OBSERVED__OBSERVED_UNKNOWN);
	return false;
}

static void hand_over(struct executor *e, struct job *j, Hv__HvJob *job)
{
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	req.body_case = HV__HV_REQUEST__BODY_JOB;
	req.job = job;
	e->ops.request(e->user, &req);
	j->phase = PHASE_RUNNING;
	log_info("op %llu: %s %s attempt %u handed to hypervisord", (unsigned long long)j->id,
		 op_kind_name(j->kind), *job->name ? job->name : job->uuid, j->attempt);
}

/* A cancelled step is not begun: its VM may be gone. Writers end with their hypervisord. */
static void send_backup_job(struct executor *e, struct job *j, const struct cluster *c,
			    const struct operation *op)
{
	const struct vm *vm = op->kind == OP_BACKUP_READ ? cluster_vm(c, op->vm) : NULL;
	_cleanup_message_ Hv__BackupWork *work = backup_work(c, op);
	_cleanup_(vm_job_task_freep) Hv__HvTask *task = NULL;
	_cleanup_free_ char *xml = NULL, *why = NULL;
	Hv__HvJob job = HV__HV_JOB__INIT;

	if (op->cancel || (vm && !e->ops.xml(vm, &xml, &job.xml.len, &why))) {
		executor_job_done(j, op->cancel ? HV_CANCELLED : HV_BAD_XML, why,
				  HV__OBSERVED__OBSERVED_UNKNOWN);
		return;
	}
	job.id = op->id;
	job.attempt = op->attempt;
	job.kind = job_kind(op->kind);
	job.uuid = op->vm;
	job.name = cluster_backup_run(c, op->vm)->name;
	vm_job_limits(c, op, &job);
	job.xml.data = (uint8_t *)xml;
	job.backup = work;
	if (vm)
		vm_job_source_host(c, vm, op->node, &job);
	if (!vm || add_question(e, j, c, op, &job, &task))
		hand_over(e, j, &job);
}

static void send_vm_job(struct executor *e, struct job *j, const struct cluster *c,
			const struct operation *op)
{
	const struct vm *vm = cluster_vm(c, op->vm);
	const struct node *target = op->target ? cluster_node(c, op->target) : NULL;
	bool tls = cluster_migration_tls(c);
	_cleanup_free_ char *uri = target ? migration_uri(target, tls) : NULL;
	_cleanup_free_ char *xml = NULL, *why = NULL, **places = NULL;
	_cleanup_(vm_job_task_freep) Hv__HvTask *task = vm_job_task(c, op, e->ops.xml);
	_cleanup_message_ Hv__ReplicaDuty *rounds = NULL;
	_cleanup_message_ Hv__CarryScope *scope = NULL;
	_cleanup_free_ char *address = move_job_address(c, op, task);
	Hv__MigrationTerms terms = HV__MIGRATION_TERMS__INIT;
	char *local[HV_MAX_VM_STORAGE];
	Hv__DeviceTerms devices;
	Hv__HvJob job = HV__HV_JOB__INIT;

	job.id = op->id;
	job.attempt = op->attempt;
	job.kind = job_kind(op->kind);
	job.uuid = op->vm;
	vm_job_limits(c, op, &job);
	if (vm) {
		job.name = vm->name;
		job.paused_ok = op->kind == OP_VM_STOP ? vm_job_may_resume(vm, op->node)
						       : op->flags & OP_F_PAUSED;
		devices = device_terms(c, vm, target ? target->id : op->node);
		job.devices = &devices;
	}
	if (op->kind == OP_DROP_COPY)
		job.migration = op->parent;
	if (vm && (op->id == vm->carry || op->kind == OP_VM_RECHECK)) {
		job.n_places = local_places(c, vm, local);
		job.places = local;
		job.rounds = rounds = vm->via_copy ? copy_migration_duty(c, vm) : NULL;
	}
	if (vm && (job.n_places || (task && vm->task && vm->task->target)))
		job.scope = scope = carry_scope_of(c, vm);
	if (vm && (move_job_fill(c, vm, op, &job) || task || job.n_places) &&
	    !e->ops.xml(vm, &xml, &job.xml.len, &why)) {
		executor_job_done(j, HV_BAD_XML, why, HV__OBSERVED__OBSERVED_UNKNOWN);
		return;
	}
	job.xml.data = (uint8_t *)xml;
	if (vm && op->kind == OP_VM_START) {
		places = overlay_wishes(c, vm, &job);
		vm_job_last_host(c, vm, &job);
	} else if (vm && task) {
		vm_job_source_host(c, vm, op->node, &job);
	}
	job.starts_at_a_time = cluster_start_parallel(c);
	if (target) {
		job.target_uri = uri;
		job.target_name = target->name;
	}
	job.memory_address = address;
	job.terms = move_job_terms(c, vm, op, &terms) ? &terms : NULL;
	if (op->kind == OP_VM_RESET)
		job.reset_if = (Hv__HvResetIf)op_reset_if(op);
	job.clear_text = !tls;
	job.unsafe = vm && leaves_storage(e, c, vm);
	if (!vm || add_question(e, j, c, op, &job, &task))
		hand_over(e, j, &job);
}

static void cancel_vm_job(struct executor *e, hv_op_id id)
{
	Hv__HvCancel cancel = HV__HV_CANCEL__INIT;
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	cancel.id = id;
	req.body_case = HV__HV_REQUEST__BODY_CANCEL;
	req.cancel = &cancel;
	e->ops.request(e->user, &req);
}

void executor_call_off_migrations(struct executor *e)
{
	for (size_t i = 0; i < e->count; i++) {
		struct job *j = e->jobs[i];

		if (j->kind != OP_VM_MIGRATE || j->phase != PHASE_RUNNING || j->cancelled)
			continue;
		log_notice("op %llu: cancelling, because the ring does not work",
			   (unsigned long long)j->id);
		j->cancelled = true;
		cancel_vm_job(e, j->id);
	}
}

bool executor_owes_handover(const struct executor *e)
{
	for (size_t i = 0; i < e->count; i++)
		if (e->jobs[i]->kind == OP_VM_MIGRATE && e->jobs[i]->phase == PHASE_DONE &&
		    e->jobs[i]->rc == HV_OK)
			return true;
	return false;
}

void executor_result(struct executor *e, const Hv__HvResult *r)
{
	struct job *j = job_find(e, r->id);

	if (!j || j->attempt != r->attempt || j->phase != PHASE_RUNNING)
		return;
	j->began_us = r->began_us;
	j->ended_us = r->ended_us;
	j->paused_us = r->paused_us;
	j->link_bytes_per_s = r->link_bytes_per_s;
	j->cause = r->cause;
	free(j->evidence);
	j->evidence = *r->evidence ? hv_xstrndup(r->evidence, HV_PATH_MAX) : NULL;
	if (j->evidence)
		hv_text_flatten(j->evidence);
	text_set(&j->device_models, r->device_models);
	overlay_keep(&j->found, r);
	executor_job_done(j, (enum hv_rc)r->rc, r->text, r->observed);
	j->codes = r->codes;
	log_info("op %llu: %s: %s%s%s", (unsigned long long)j->id, op_kind_name(j->kind),
		 hv_rc_name(r->rc), j->text[0] ? ": " : "", j->text);
}

void executor_hypervisor_up(struct executor *e)
{
	for (size_t i = 0; i < e->count; i++) {
		struct job *j = e->jobs[i];

		if (job_kind(j->kind) == HV_JOB_NONE || j->phase != PHASE_RUNNING)
			continue;
		j->phase = PHASE_WAITING;
		j->cancelled = false;
	}
	e->rescan = true;
}

/* ---- results */

static void propose_result(struct executor *e, const struct cluster *c, struct job *j,
			   const struct operation *op)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;

	if (e->ops.pending(e->user, j->mark))
		return;
	/* The failure to destroy a copy was reported already: the next attempt follows. */
	if (op && op->kind == OP_VM_DESTROY && op->deadline_us &&
	    j->observed != HV__OBSERVED__OBSERVED_ABSENT)
		return;
	if (op && (op->kind == OP_TASK_STEP || op->kind == OP_DROP_COPY) && op->deadline_us)
		return;
	r.step = j->found ? j->found->step : NULL;
	if (r.step && r.step->definition)
		cluster_places_trim(c, r.step->definition->storage, &r.step->definition->n_storage);
	r.op = j->id;
	r.attempt = j->attempt;
	r.node = e->self;
	r.rc = j->rc;
	r.text = j->text;
	r.codes = j->codes;
	r.observed = j->observed;
	r.power = j->power;
	r.machine = j->machine;
	if (j->evidence)
		r.evidence = j->evidence;
	if (j->device_models)
		r.device_models = j->device_models;
	if (op && op->vm && j->observed == HV__OBSERVED__OBSERVED_ABSENT)
		r.cause = e->ops.cause(e->user, op->vm, j->cause);
	r.began_us = j->began_us ? e->ops.time_at(e->user, j->began_us) : 0;
	r.ended_us = j->ended_us ? e->ops.time_at(e->user, j->ended_us) : 0;
	r.paused_us = j->paused_us ? e->ops.time_at(e->user, j->paused_us) : 0;
	r.link_bytes_per_s = j->link_bytes_per_s;
	if (j->proves && j->rc == HV_OK)
		r.fenced_node = j->victim;
	if (op && j->found)
		overlay_report(c, op->vm, j->found, &r);
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	j->mark = e->ops.propose(e->user, &ev, j->kind == OP_FENCE, r.fenced_node);
}

void executor_progress(struct executor *e, const struct cluster *c, const Hv__HvProgress *p)
{
	const struct operation *op = cluster_op(c, p->id);
	Hv__MigrationEnding body = HV__MIGRATION_ENDING__INIT;
	struct job *j = job_find(e, p->id);
	Hv__Event ev = HV__EVENT__INIT;

	if (!op || !j || !migration_ending_is_news(c, op, p->ending) ||
	    e->ops.pending(e->user, j->ending_mark))
		return;
	body.op = op->id;
	body.ending = p->ending;
	ev.body_case = HV__EVENT__BODY_MIGRATION_ENDING;
	ev.migration_ending = &body;
	j->ending_mark = e->ops.propose(e->user, &ev, false, 0);
}

/* ---- comparing with the state */

void executor_hint(struct executor *e, hv_op_id op)
{
	if (e->n_hints == e->cap_hints) {
		e->cap_hints = e->cap_hints ? 2 * e->cap_hints : 64;
		e->hints = hv_xrealloc(e->hints, e->cap_hints, sizeof(hv_op_id));
	}
	e->hints[e->n_hints++] = op;
}

void executor_rescan(struct executor *e)
{
	e->rescan = true;
}

void executor_installed(struct executor *e)
{
	absence_forget(&e->absence);
	executor_rescan(e);
}

static bool ours(const struct executor *e, const struct operation *op)
{
	return op && op->state == OP_RUNNING && op->node == e->self &&
	       (is_fence(op->kind) || op->kind == OP_NFS_RELEASE ||
		job_kind(op->kind) != HV_JOB_NONE);
}

static void drop_job(struct executor *e, struct job *j)
{
	if (job_kind(j->kind) != HV_JOB_NONE && j->phase == PHASE_RUNNING && !j->cancelled)
		cancel_vm_job(e, j->id);
	executor_job_remove(e, j);
}

/*
 * A node that joins must report first what runs on it. Until then it only destroys copies: other
 * operations may be of an earlier boot, and are decided again after the report.
 */
static bool is_joining(const struct executor *e, const struct cluster *c)
{
	const struct node *n = cluster_node(c, e->self);

	return n && n->state == NODE_JOINING;
}

static bool is_held(struct executor *e, struct job *j, const struct operation *op)
{
	uint64_t until_us = e->ops.held ? e->ops.held(e->user, op) : 0;

	j->held = until_us != 0;
	e->held_us = deadline_sooner(e->held_us, until_us);
	return j->held;
}

static void look_at(struct executor *e, const struct cluster *c, hv_op_id id, bool hypervisor_up)
{
	const struct operation *op = cluster_op(c, id);
	struct job *j = job_find(e, id);

	if (!ours(e, op)) {
		if (j)
			drop_job(e, j);
		return;
	}
	if (j && j->attempt != op->attempt) {
		/* hypervisord replaces the job of an id by its next attempt; an agent is killed. */
		executor_job_remove(e, j);
		j = NULL;
	}
	if (!j)
		j = job_add(e, op);
	if (j->kind == OP_NFS_RELEASE) {
		executor_look_at_release(j, c, op);
		return;
	}
	/*
	 * A cancelled operation whose agent has not run yet: an agent that is started and killed
	 * may still switch the host off.
	 */
	if (j->phase == PHASE_WAITING && is_fence(j->kind) && op->cancel)
		executor_job_done(j, HV_CANCELLED, NULL, HV__OBSERVED__OBSERVED_UNKNOWN);
	else if (j->phase == PHASE_WAITING && is_fence(j->kind))
		executor_start_fence(e, j, c, op);
	else if (j->phase == PHASE_WAITING && hypervisor_up &&
		 (op->kind == OP_VM_DESTROY || !is_joining(e, c)) && !is_held(e, j, op))
		(op_is_backup_step(j->kind) ? send_backup_job : send_vm_job)(e, j, c, op);
	if (op->cancel && !j->cancelled && j->phase == PHASE_RUNNING) {
		j->cancelled = true;
		log_info("op %llu: cancelling", (unsigned long long)id);
		if (j->waits)
			executor_job_done(j, HV_CANCELLED, NULL, HV__OBSERVED__OBSERVED_UNKNOWN);
		else if (is_fence(j->kind))
			fence_job_cancel(j->fence);
		else
			cancel_vm_job(e, id);
	}
}

static void scan(struct executor *e, const struct cluster *c, bool hypervisor_up)
{
	size_t n = cluster_op_count(c);

	for (size_t i = e->count; i > 0; i--)
		look_at(e, c, e->jobs[i - 1]->id, hypervisor_up);
	for (size_t i = 0; i < n; i++) {
		const struct operation *op = cluster_op_at(c, i);

		if (ours(e, op) && !job_find(e, op->id))
			look_at(e, c, op->id, hypervisor_up);
	}
}

uint64_t executor_reconcile(struct executor *e, const struct cluster *c, bool current,
			    bool hypervisor_up, uint64_t now_us)
{
	bool barrier = cluster_barrier(c);
	/* Behind the barrier only fencing begins: other decisions made there may be discarded. */
	bool vm_jobs = hypervisor_up && !barrier;

	e->absence.won = e->ops.won ? e->ops.won(e->user) : 0;
	absence_look(&e->absence, c, now_us);
	if (!current)
		return executor_wait_to_be_current(e, now_us);
	if (e->idle_since_us)
		executor_forget_proofs(e);
	e->idle_since_us = 0;
	e->question_waits = false;
	for (size_t i = 0; e->held_us && i < e->count; i++)
		if (e->jobs[i]->held)
			executor_hint(e, e->jobs[i]->id);
	e->held_us = 0;
	if (e->rescan)
		scan(e, c, vm_jobs);
	else
		for (size_t i = 0; i < e->n_hints; i++)
			look_at(e, c, e->hints[i], vm_jobs);
	/* Operations that waited for the barrier or for the report are found by the next scan. */
	e->rescan = barrier || is_joining(e, c) || e->question_waits;
	e->n_hints = 0;
	executor_wait_for_watchdogs(e, c, now_us);
	for (size_t i = 0; i < e->count; i++) {
		if (e->jobs[i]->phase == PHASE_DONE)
			propose_result(e, c, e->jobs[i], cluster_op(c, e->jobs[i]->id));
	}
	return e->question_waits ? now_us + 1 : deadline_sooner(e->held_us, e->proof_due_us);
}
