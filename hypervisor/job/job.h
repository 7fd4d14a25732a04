/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * job.h - requests, one VM at a time: order, waiting, deadlines, cancelling. Knows no libvirt.
 *
 * A job is a row of steps. A step runs on a worker thread, makes at most one call that takes long,
 * and says either that the job is done or how long it wants to wait; while it waits it holds no
 * thread, and is taken up again at once when something happens to its VM (job_wake).
 *
 *            turn comes          WAIT                    every job is answered exactly once:
 *   [queued] ---------> [stepping] ----> [waiting]       with the result of its last step, or with
 *      |                 |   |   ^          |            HV_TIMEOUT and OBSERVED_UNKNOWN when it is
 *      | deadline        |   |   +----------+            still queued at its deadline, or its step
 *      v            DONE |   |    timer, wake, cancel    does not return (then it is abandoned)
 *   answered <-----------+   | deadline
 *                            v
 *                       [abandoned] -- the call returns after all --> backend's `late`
 *
 * Work that grows with size has a `stall_ms`: each progress (base/stall.h) moves its deadline that far
 * ahead, but not beyond `timeout_ms`, if there is one, and not after a cancel.
 *
 * Jobs of one VM run one after the other in the order of arrival. Exceptions, which the rows of
 * job_kind.h grant:
 *  - a job that only looks (PROBE) runs beside those that take minutes (STOP, MIGRATE);
 *  - one that supersedes (DESTROY) asks every earlier job of the VM to end: HV_SUPERSEDED;
 *  - a START waits while others are at work, so that the first VMs run sooner. It begins when a
 *    processor is idle that the first start does not need, or beside one other as soon as the first
 *    VM runs, or when the administrator allows so many. A start that takes longer than
 *    START_SLOW_US is not counted;
 *  - the jobs of a backup hold up no others, but for the moment that one which reads the disks needs
 *    to give way. The same goes for the sender of a replica;
 *  - an abandoned job holds nobody up. The backend must not take "not there" for proven while it
 *    lasts.
 *
 * The same id and attempt again while the job is under way changes nothing: one answer will come.
 * The same id with another attempt is the same job, whose answer carries the newer attempt; but
 * after a cancel it is a new one, which waits for the end of the cancelled one.
 */
#ifndef HV_HYPERVISOR_JOB_JOB_H
#define HV_HYPERVISOR_JOB_JOB_H

#include "base/stall.h"
#include "hypervisor/job/job_kind.h"
#include "hypervisor/job/pool.h"
#include "proto/code_list.h"
#include "proto/ids.h"
#include "proto/rc.h"

#include <stdatomic.h>
#include <sys/types.h>

#define JOB_MAX 4096 /* one for each VM of a large host, and more; beyond that: HV_LIMIT */
#define JOB_URI_MAX 512
/* A step that began just before the deadline gets this much time. */
#define JOB_STUCK_US (2 * HV_US_PER_S)
#define JOB_EXIT_US (20 * HV_US_PER_S) /* for a QEMU that is ending, without progress */
#define START_SLOW_US (3 * HV_US_PER_S)
/* Kept for the first start: libvirtd and QEMU are idle for moments, then need a processor each. */
#define START_FIRST_CPUS 2
/* How often processors are looked at while a start waits. */
#define START_LOOK_US (50 * HV_US_PER_MS)

enum job_step { JOB_DONE, JOB_WAIT };

struct job {
	/* The request. Constant. */
	uint64_t id;
	enum hv_job kind;
	char uuid[HV_UUID_LEN + 1], name[HV_NAME_MAX + 1];
	uint8_t *xml;
	size_t xml_len;
	char *target_uri;
	/* Name in the target's certificate; "": the URI's host. */
	char target_name[HV_NAME_MAX + 1];
	/* Where the target's QEMU takes the memory; "": libvirt decides. */
	char memory_address[HV_NAME_MAX + 1];
	Hv__MigrationTerms *terms; /* MIGRATE */
	bool find_overlays;	   /* START: see overlays.h, also for the next three */
	char **overlays, **places;
	size_t n_overlays, n_places;
	Hv__Overlay **found; /* part of the answer */
	size_t n_found;
	Hv__HvTask *task;	 /* NULL: the job is no step of a task */
	Hv__BackupWork *backup;	 /* NULL: the job is no backup's */
	Hv__ReplicaDuty *rounds; /* MIGRATE; NULL: the target has no copy of the VM */
	Hv__CarryScope *scope;	 /* as in HvJob, or NULL */
	Hv__StepResult *changes; /* STEP: part of the answer, owned by `state` */
	uint32_t timeout_ms, stall_ms;
	uint32_t starts_at_a_time; /* START; 0: as many as the processors allow */
	bool paused_ok, unsafe, clear_text;
	bool check_target, restarts; /* compat/target.h; the first is cleared by the check */
	Hv__DeviceTerms *devices;    /* as in HvJob; may be NULL */
	char *last_host;	     /* START: as in HvJob, also the next */
	bool last_uncopied;
	char *memory_file, *leftover; /* save.h; "": none */
	bool set_clock;
	uint64_t migration; /* DROP_COPY */
	Hv__HvResetIf reset_if;
	uint64_t accepted_us;

	/* The job is to end early; read by steps. */
	atomic_bool cancel;
	atomic_bool superseded; /* by a DESTROY, or it gives way; `cancel` is set, too */
	atomic_uint boots;	/* boots of the guest since the job was accepted; read by steps */
	/* The call that a step is in, for the answer if it does not return. Static strings. */
	_Atomic(const char *) doing;

	_Atomic uint64_t deadline_us; /* a step may move it, to have time for tidying up */

	/* Used by the running step, else by the main loop. */
	uint32_t wait_ms;  /* with JOB_WAIT; 0: until a wake or the deadline */
	unsigned phase;	   /* the backend's; 0 at first */
	uint64_t mark;	   /* the backend's */
	void *state;	   /* the backend's; freed by its `release` */
	uint32_t permille; /* progress is sent when one of these two has changed */
	char progress[HV_TEXT_MAX];
	uint32_t progress_codes;
	bool ending;			   /* as in HvProgress */
	Hv__MigrationFigures figures;	   /* sent with the progress, once total_bytes is set */
	struct stall remainder, unwritten; /* job_remainder(), job_flushes() */
	/* The answer. Default: HV_OK, "", OBSERVED_UNKNOWN, 0, 0. */
	enum hv_rc rc;
	char text[HV_TEXT_MAX];
	uint32_t codes; /* of `text` (proto/code_list.h), without CODE_KNOWN */
	Hv__Observed observed;
	Hv__Cause cause; /* of OBSERVED_ABSENT, if libvirt's log has it */
	uint64_t began_us, ended_us;
	uint64_t paused_us, link_bytes_per_s; /* MIGRATE: as in HvResult */
	char evidence[HV_PATH_MAX + 1];	      /* RESET: folder of the evidence */
	char *device_models;		      /* START: as in HvResult; NULL: none */

	/* Used by the main loop. */
	uint32_t attempt;
	bool advanced;	      /* for the backend's `progress`: there was some since its last call */
	struct stall exit;    /* job_follow_exit(), also the next */
	uint64_t exit_cpu_ms; /* at which the process has had all its time; 0: it is not ending */
	struct job_private *priv;
};

/* All but `step` are called in the main loop. */
struct job_backend {
	enum job_step (*step)(struct job *j, void *user);
	uint32_t (*deadline_ms)(const struct job *j, void *user); /* of one without stall_ms */
	void (*answer)(const struct job *j, void *user);
	void (*progress)(const struct job *j, void *user);
	/* The step of an abandoned job has returned: the VM must be looked at. */
	void (*late)(const struct job *j, void *user);
	/* Just before the job is freed; NULL: nothing to do. */
	void (*release)(struct job *j, void *user);
	/* Processors that were idle since the last call. */
	uint32_t (*idle_cpus)(void *user);
	/* A queued job needs this VM. False: it is not free yet, and job_retry() follows. May be NULL. */
	bool (*make_way)(const char *uuid, void *user);
	/* The VM's QEMU, or 0. Must not block. May be NULL. */
	pid_t (*qemu)(const char *name, const char *uuid);
};

/* The functions that the rows of job_kind.h name; job_keeps_nothing() is for steps that leave
 * job.state NULL. */
struct conn;
#define X(kind, number, word, step, release, ...)                                                  \
	enum job_step step(struct job *j, struct conn *c);                                         \
	void release(struct job *j);
JOB_KINDS(X)
#undef X

struct job_table;
struct job_table *job_table_new(qb_loop_t *loop, struct pool *pool,
				const struct job_backend *backend, void *user);
/* No step may be running. NULL is fine. */
void job_table_free(struct job_table *t);

/* The fault of a request, in a sentence; NULL: it is well-formed. Pure. */
const char *job_request_fault(const Hv__HvJob *request);
/* May this text be the host in a URI? "" is allowed. Pure. */
bool job_address_valid(const char *s);
/* Checks and queues a request. One that is malformed or too much is answered at once. */
void job_submit(struct job_table *t, const Hv__HvJob *request);
/* Unknown ids are ignored: the answer may be on its way. */
void job_cancel(struct job_table *t, uint64_t id);
/* Something has happened to this VM (NULL: to all, for example libvirt is back). */
void job_wake(struct job_table *t, const char *uuid);
/* The guest of this VM boots, for whatever reason: its jobs are told, and woken. */
void job_guest_booted(struct job_table *t, const char *uuid);
/* Is there a job that works on this VM, or waits to? Those of backups and those that look do not count. */
bool job_needs_vm(const struct job_table *t, const char *uuid);
/* Begins the jobs that the backend has held up. */
void job_retry(struct job_table *t);
size_t job_count(const struct job_table *t);

/* For steps: the deadline (job_deadline.c). */
bool job_expired(const struct job *j);
/* Tells what is still to do, in any unit. Call it before job_expired(). */
void job_remainder(struct job *j, uint64_t left);
/* The next remainders are of other work, or of a new try. Counts as progress, so bound the calls. */
void job_next_phase(struct job *j);
/* Progress that somebody else has judged, such as a child program. */
void job_advanced(struct job *j, uint64_t at_us);
/* The job may be waiting in fsync(): a shrinking of the host's unwritten pages counts as progress. */
void job_flushes(struct job *j);
/* For the main loop: keeps the deadline JOB_EXIT_US ahead while the kernel frees that process's memory. */
void job_follow_exit(struct job *j, pid_t qemu);
/* Finishes an expired job with HV_TIMEOUT: `what` "made no progress for ...", or met its limit. */
enum job_step job_time_out(struct job *j, const char *what);

/* For steps. */
/* Is the VM, as last observed, in the state that the job is to reach (job_kind.h)? */
bool job_reached_goal(const struct job *j);
/* Sets rc and text, without codes; returns JOB_DONE. */
enum job_step job_finish(struct job *j, enum hv_rc rc, const char *fmt, ...) _printf_(3, 4);
/* The same with codes. */
enum job_step job_finish_with(struct job *j, enum hv_rc rc, uint32_t codes, const char *fmt, ...)
    _printf_(4, 5);
void job_forget_found(struct job *j); /* job.found */
/* Sets wait_ms; returns JOB_WAIT. */
enum job_step job_wait(struct job *j, uint32_t ms);

#endif
