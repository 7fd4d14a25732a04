/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/backup/backup.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/frame_io.h"
#include "base/thread.h"
#include "hypervisor/backup/boot_test.h"
#include "hypervisor/backup/pull.h"
#include "hypervisor/guest/freeze.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/query/query.h"
#include "hypervisor/running/activate.h"
#include "hypervisor/running/lifecycle.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/task/files.h"
#include "hypervisor/task/step.h"
#include "proto/guestfiles.pb-c.h"
#include "proto/phrases.h"

#include <string.h>
#include <sys/param.h>

#define THAW_US (5 * HV_US_PER_S) /* a frozen guest could not migrate */
#define QUERY_POLL_MS 250
#define SILENCE_US (30 * HV_US_PER_S) /* after which a step's progress says that it waits */
#define QUERY_PATIENCE_S 45
#define RESTORE_RESTARTS 3 /* within one percent of the disks */
#define RESTORE_RESTART_MS 1000
#define FILES_SESSIONS_MAX 4 /* each runs an appliance, whose memory placement does not count */

static Hv__BackupRun host = HV__BACKUP_RUN__INIT;

void backup_init(const char *uri, const char *state_dir, const char *run_dir)
{
	host.uri = (char *)uri;
	host.state_dir = (char *)state_dir;
	host.run_dir = (char *)run_dir;
	boot_test_clear_former();
}

static void *end_left_jobs(void *conn)
{
	_cleanup_lease_ struct conn_lease lease = {0};

	conn_lease(conn, &lease);
	if (lease.v)
		pull_end_all(lease.v);
	return NULL;
}

void backup_libvirt_up(struct conn *c)
{
	if (pull_any())
		thread_start(end_left_jobs, c);
}

static struct program *start(const char *verb, Hv__BackupRun *run, virConnectPtr v)
{
	_cleanup_free_ char *path = child_program("vm-backup");
	_cleanup_free_ uint8_t *input = NULL;
	ProtobufCBinaryData packed;

	if (v)
		host_ways_add(v, run->xml, &run->images, &run->n_images);
	packed = message_pack(&run->base);
	input = packed.data;
	host_ways_clear(&run->images, &run->n_images);

	return program_start((const char *const[]){path, verb, NULL}, input, packed.len);
}

/* ---- the jobs */

struct backup_job {
	struct program *program;
	bool over; /* the job has its answer, and clears up */
	uint64_t thaw_us;
	uint64_t begun_us;
	struct program *asking; /* files_are_latest() */
	uint64_t asked_us;
};

static const char *doing(const Hv__BackupWork *work)
{
	return work->verb == HV__BACKUP_WORK__VERB__READ     ? "reading the disks"
	       : work->verb == HV__BACKUP_WORK__VERB__VERIFY ? "verifying"
	       : work->verb == HV__BACKUP_WORK__VERB__TEST   ? "booting the restore point"
	       : work->verb == HV__BACKUP_WORK__VERB__COPY   ? "copying the restore points"
	       : work->verb == HV__BACKUP_WORK__VERB__PRUNE  ? "pruning"
							     : "updating the restore points";
}

static void start_work(struct job *j, struct backup_job *b, virConnectPtr v)
{
	_cleanup_free_ char *xml = hv_xstrndup((const char *)j->xml, j->xml_len);
	Hv__BackupRun run = host;

	run.work = j->backup;
	run.name = j->name;
	run.uuid = j->uuid;
	run.xml = xml;
	b->program = start("work", &run, v);
	b->begun_us = mono_us();
}

/* A test boot is silent while its guest boots. */
static bool poll_work(struct job *j, struct backup_job *b)
{
	uint64_t heard_us = MAX(program_progress_us(b->program), b->begun_us);
	bool silent;

	if (program_poll(b->program, j, doing(j->backup)))
		return true;
	silent =
	    j->backup->verb != HV__BACKUP_WORK__VERB__TEST && mono_us() > heard_us + SILENCE_US;
	j->progress_codes = silent ? CODE_SILENT : 0;
	if (silent)
		snprintf(j->progress, sizeof(j->progress), PHRASE_SILENCE " target %s%s",
			 j->backup->target->name,
			 j->backup->source		 ? " or the copy's source"
			 : j->kind == HV_JOB_BACKUP_READ ? " or the VM's storage"
							 : "");
	return false;
}

static void take_result(struct job *j, const struct program *p)
{
	bool full = program_error(p) && vm_files_failure(p) == HV_NO_CAPACITY;
	_cleanup_message_ Hv__BackupResult *result =
	    vm_files_output(p, &hv__backup_result__descriptor);

	if (result && (!program_error(p) || full || result->target_gone)) {
		j->changes = MESSAGE_NEW(step_result);
		j->changes->data = message_pack(&result->base);
	}
	if (!result || program_error(p)) {
		/* A program that was killed has failed for no reason of its own. */
		job_finish(j, program_status(p) < 0 ? HV_TRY_AGAIN : vm_files_failure(p), "%s",
			   program_error(p) ? program_error(p)
					    : "the output of vm-backup is not understood");
		return;
	}
	if (j->last_uncopied && result->draft)
		job_finish_with(j, HV_OK, result->codes | CODE_WARNS,
				HV_WARNING "the latest NVRAM or TPM state may be only on %s%s%s",
				j->last_host, *result->text ? "; " : "", result->text);
	else
		job_finish_with(j, HV_OK, result->codes, "%s", result->text);
}

static enum job_step keep_step(struct job *j, struct backup_job *b)
{
	if (!b->program)
		start_work(j, b, NULL);
	if (!poll_work(j, b))
		return JOB_WAIT;
	if (j->rc == HV_OK || j->rc == HV_IO)
		take_result(j, b->program);
	return JOB_DONE;
}

static enum job_step test_step(struct job *j, struct backup_job *b)
{
	if (!b->program)
		boot_test_clear();
	if (keep_step(j, b) == JOB_WAIT)
		return JOB_WAIT;
	boot_test_clear();
	return JOB_DONE;
}

static enum job_step called_off(struct job *j)
{
	if (atomic_load(&j->superseded))
		return job_finish(j, HV_TRY_AGAIN, "the backup has given way to another job");
	return job_expired(j) ? job_time_out(j, "the backup")
			      : job_finish(j, HV_CANCELLED, "cancelled");
}

static enum job_step begin_read(struct job *j, virConnectPtr v, struct sight *s)
{
	_cleanup_domain_ virDomainPtr d = NULL;
	bool up = s->observed == HV__OBSERVED__OBSERVED_RUNNING ||
		  s->observed == HV__OBSERVED__OBSERVED_PAUSED;

	if (up)
		d = virDomainLookupByUUIDString(v, j->uuid);
	if (j->backup->live ? !d : s->observed != HV__OBSERVED__OBSERVED_ABSENT)
		return job_finish(j, HV_TRY_AGAIN, "the VM is not as the cluster has it");
	if (d && !activate_disks(j, d, false))
		return JOB_DONE;
	start_work(j, j->state, v);
	return job_wait(j, 1);
}

/* Without libvirt there is nothing to wait for: backup_libvirt_up() ends the job later. */
static enum job_step clear_up(struct job *j, struct backup_job *b, struct conn *c)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr d = NULL;
	struct sight sight;

	conn_lease(c, &lease);
	if (lease.v && j->backup->live)
		d = virDomainLookupByUUIDString(lease.v, j->uuid);
	if (d)
		pull_end_left(d, PULL_BACKUP);
	if (freeze_pending(j->uuid) && mono_us() < b->thaw_us)
		return job_wait(j, LIFECYCLE_AGAIN_MS);
	observe(lease.v, j->uuid, &sight);
	j->observed = sight.observed;
	if (j->rc != HV_OK && j->rc != HV_CANCELLED && j->backup->live &&
	    sight.observed != HV__OBSERVED__OBSERVED_RUNNING &&
	    sight.observed != HV__OBSERVED__OBSERVED_PAUSED)
		j->rc = HV_TRY_AGAIN;
	return JOB_DONE;
}

static enum job_step read_step(struct job *j, struct backup_job *b, struct conn *c)
{
	bool stop = atomic_load(&j->cancel) || job_expired(j);
	enum job_step instead;

	if (!stop && !b->over && !b->program &&
	    !files_are_latest(j, &b->asking, &b->asked_us, &instead))
		return instead;
	if (!b->over && !b->program)
		return stop ? called_off(j) : lifecycle_after_look(j, c, begin_read);
	if (!b->over) {
		if (!stop && !poll_work(j, b))
			return JOB_WAIT;
		if (stop || j->rc == HV_CANCELLED)
			called_off(j);
		else
			take_result(j, b->program);
		program_free(steal_ptr(b->program));
		b->over = true;
		b->thaw_us = mono_us() + THAW_US;
	}
	return clear_up(j, b, c);
}

enum job_step backup_step(struct job *j, struct conn *c)
{
	if (!j->state)
		j->state = hv_xcalloc(1, sizeof(struct backup_job));
	if (j->backup->verb == HV__BACKUP_WORK__VERB__TEST)
		return test_step(j, j->state);
	return j->kind == HV_JOB_BACKUP_READ ? read_step(j, j->state, c) : keep_step(j, j->state);
}

void backup_release(struct job *j)
{
	struct backup_job *b = j->state;

	if (b) {
		program_free(b->program);
		program_free(b->asking);
	}
	hv__step_result__free_unpacked(j->changes, NULL);
	free(b);
}

/* ---- the step of a restore */

struct restore_job {
	struct program *program;
	uint32_t permille; /* the most that a run has reached */
	unsigned restarts; /* since then */
};

static void release_restore(void *state)
{
	program_free(((struct restore_job *)state)->program);
	free(state);
}

static struct program *start_restore(struct step *s)
{
	Hv__BackupWork work = HV__BACKUP_WORK__INIT;
	Hv__VmPlan plan = HV__VM_PLAN__INIT;
	Hv__BackupRun run = host;

	work.target = s->task->backup_target;
	plan.name = s->job->name;
	plan.uuid = s->job->uuid;
	plan.files = step_data(s, &hv__vm_files__descriptor);
	plan.xml = plan.files->replacement ? plan.files->replacement->xml : (char *)s->xml;
	run.work = &work;
	run.plan = &plan;
	run.other_targets = s->task->other_targets;
	run.n_other_targets = s->task->n_other_targets;
	return start("restore", &run, NULL);
}

/* The task answers a failure by deleting the disks, which a killed vm-backup or qemu-nbd does not call for. */
static bool grant_restart(struct restore_job *r)
{
	int status = program_status(r->program);

	if (program_permille(r->program) > r->permille) {
		r->permille = program_permille(r->program);
		r->restarts = 0;
	}
	return (status < 0 || status == HV_TRY_AGAIN) && r->restarts++ < RESTORE_RESTARTS;
}

static enum job_step finish_restore(struct step *s, const struct program *p)
{
	Hv__VmFiles *files = step_data(s, &hv__vm_files__descriptor);

	if (!files->backup->salvage)
		return job_finish(s->job, HV_OK, "%s", program_output(p));
	message_freep(&files->backup->salvaged);
	files->backup->salvaged = vm_files_output(p, &hv__salvage__descriptor);
	if (!files->backup->salvaged)
		return job_finish(s->job, HV_PROTOCOL, "the output of vm-backup is not understood");
	step_set_data(s, &files->base);
	return job_finish(s->job, HV_OK, "%s", "");
}

enum job_step backup_restore_step(struct step *s)
{
	struct restore_job *r;

	if (!s->state) {
		s->state = hv_xcalloc(1, sizeof(*r));
		s->release = release_restore;
	}
	r = s->state;
	if (!r->program)
		r->program = start_restore(s);
	if (!program_poll(r->program, s->job, "writing the disks"))
		return JOB_WAIT;
	if (!program_error(r->program))
		return finish_restore(s, r->program);
	if (s->job->rc != HV_IO) /* cancelled, or timed out */
		return JOB_DONE;
	if (program_status(r->program) == RESTORE_WAITS) {
		step_set_next(s, s->task->step);
		return JOB_DONE;
	}
	if (!grant_restart(r)) {
		s->job->rc = vm_files_failure(r->program);
		return JOB_DONE;
	}
	program_free(steal_ptr(r->program));
	s->job->rc = HV_OK;
	return job_wait(s->job, RESTORE_RESTART_MS);
}

/* ---- queries */

static enum hv_rc ask(struct query *q, const char *verb, const Hv__BackupQuery *request,
		      ProtobufCMessage *reply)
{
	_cleanup_program_ struct program *p = NULL;
	Hv__BackupWork work = HV__BACKUP_WORK__INIT;
	_cleanup_free_ void *answer = NULL; /* its members go to the reply */
	Hv__BackupRun run = host;

	/* A viewer may list, but no other location than the cluster's. */
	work.target = request->new_target && strcmp(verb, "target") == 0 ? request->new_target
									 : q->head->backup_target;
	run.work = &work;
	run.query = (Hv__BackupQuery *)request;
	run.patience_s = QUERY_PATIENCE_S;
	run.other_targets = q->head->other_targets;
	run.n_other_targets = q->head->n_other_targets;
	p = start(verb, &run, NULL);
	while (!program_wait(p, QUERY_POLL_MS))
		if (query_abandoned(q))
			return query_fail(q, HV_CANCELLED, NULL, "cancelled");
	if (program_error(p))
		return query_fail(q, vm_files_failure(p), NULL, "%s", program_error(p));
	answer = vm_files_output(p, reply->descriptor);
	if (!answer)
		return query_fail(q, HV_PROTOCOL, NULL,
				  "the output of vm-backup is not understood");
	memcpy(reply, answer, reply->descriptor->sizeof_message);
	return HV_OK;
}

enum hv_rc query_backup_target(struct query *q, const Hv__BackupQuery *request,
			       Hv__BackupTargetState *reply)
{
	return ask(q, "target", request, &reply->base);
}

enum hv_rc query_backup_rekey(struct query *q, const Hv__BackupQuery *request,
			      Hv__BackupRekeyed *reply)
{
	return ask(q, "rekey", request, &reply->base);
}

enum hv_rc query_backup_list(struct query *q, const Hv__BackupQuery *request, Hv__BackupList *reply)
{
	return ask(q, "list", request, &reply->base);
}

enum hv_rc query_backup_usage(struct query *q, const Hv__BackupQuery *request,
			      Hv__BackupUsage *reply)
{
	return ask(q, "usage", request, &reply->base);
}

enum hv_rc query_backup_waste(struct query *q, const Hv__BackupQuery *request,
			      Hv__BackupWaste *reply)
{
	return ask(q, "waste", request, &reply->base);
}

enum hv_rc query_backup_configuration(struct query *q, const Hv__BackupQuery *request,
				      Hv__BackupConfiguration *reply)
{
	return ask(q, "configuration", request, &reply->base);
}

enum hv_rc query_backup_plan(struct query *q, const Hv__BackupQuery *request, Hv__BackupPlan *reply)
{
	return ask(q, "plan", request, &reply->base);
}

enum hv_rc query_backup_inventory(struct query *q, const Hv__BackupQuery *request,
				  Hv__BackupInventory *reply)
{
	return ask(q, "inventory", request, &reply->base);
}

enum hv_rc query_backup_test(struct query *q, const Hv__BackupQuery *request, Hv__BootTest *reply)
{
	return ask(q, "tested", request, &reply->base);
}

/* vm-backup gets the client's socket. Its failure is the stream's last part. */
static void serve_files(struct query *q, const Hv__BackupQuery *request)
{
	_cleanup_free_ char *path = child_program("vm-backup");
	_cleanup_program_ struct program *p = NULL;
	Hv__BackupWork work = HV__BACKUP_WORK__INIT;
	Hv__FilesPart last = HV__FILES_PART__INIT;
	Hv__BackupRun run = host;
	ProtobufCBinaryData input;

	work.target = q->head->backup_target;
	run.work = &work;
	run.query = (Hv__BackupQuery *)request;
	run.patience_s = QUERY_PATIENCE_S;
	input = message_pack(&run.base);
	p = program_start_with((const char *const[]){path, "files", NULL}, input.data, input.len,
			       q->fd);
	free(input.data);
	while (!program_wait(p, QUERY_POLL_MS))
		if (query_abandoned(q))
			return;
	if (!program_error(p))
		return;
	last.end = true;
	last.rc = vm_files_failure(p);
	last.text = (char *)program_error(p);
	frame_send(q->fd, &last.base, FRAME_SEND_MS);
}

enum hv_rc query_backup_files(struct query *q, const Hv__BackupQuery *request,
			      Hv__NoArguments *reply)
{
	static atomic_uint sessions;
	enum hv_rc rc = HV_OK;

	if (atomic_fetch_add(&sessions, 1) >= FILES_SESSIONS_MAX)
		rc =
		    query_fail(q, HV_LIMIT, SAME_COMMAND " later, or on another host",
			       "the files of %d restore points are being read on this host already",
			       FILES_SESSIONS_MAX);
	else if (query_reply(q, HV_OK, &reply->base))
		serve_files(q, request);
	atomic_fetch_sub(&sessions, 1);
	return rc;
}
