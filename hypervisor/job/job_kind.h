/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * job_kind.h - the jobs that hypervisord can do, one row each. See doc/internals/recipes.md.
 *
 *   kind     HV_JOB_<kind>
 *   number   HvJob.kind in requests: never changed, never used again
 *   word     its name for people and for tests/hvdrive
 *   step     does what is still missing (job.h declares it)
 *   release  frees what the steps keep in job.state; job_keeps_nothing: there is nothing
 *   time_ms  its deadline where the request has neither timeout_ms nor stall_ms
 *   traits   what the request must have, and how the job stands in the queue of its VM: below
 *   goal     what its VM is once the job has succeeded: one of JOB_SEES(...)
 */
#ifndef HV_HYPERVISOR_JOB_JOB_KIND_H
#define HV_HYPERVISOR_JOB_JOB_KIND_H

#include "base/base.h"
#include "proto/hypervisor.pb-c.h"

enum job_trait {
	JOB_PLAIN = 0,
	/* the request must have a name, an XML, a target_uri */
	JOB_NEEDS_NAME = 1 << 0,
	JOB_NEEDS_XML = 1 << 1,
	JOB_NEEDS_TARGET = 1 << 2, /* target_uri */
	/* timeout_ms is the time that the guest gets to obey; time_ms is added to it */
	JOB_GRACE = 1 << 3,
	/* Jobs of one VM run one after the other, with these exceptions: */
	JOB_LOOKS = 1 << 4,	 /* changes nothing, and runs beside jobs that are JOB_LONG */
	JOB_LONG = 1 << 5,	 /* takes minutes */
	JOB_SUPERSEDES = 1 << 6, /* asks all earlier jobs of the VM to end */
	/* libvirt continues the job without hypervisord: it is looked at before it is called off */
	JOB_GOES_ON = 1 << 7,
	/* the guest boots because of the job, and not by itself */
	JOB_BOOTS_GUEST = 1 << 8,
	/* has no answer until a QEMU that is ending is gone: job_follow_exit() */
	JOB_AWAITS_EXIT = 1 << 9,
	/* holds up only later steps of a task, and those even when it is abandoned */
	JOB_OF_TASK = 1 << 12,
	/* waits only for other such jobs, and holds up only those */
	JOB_OF_BACKUP = 1 << 13,
	/* but this one also waits for those that change the VM, and ends as soon as one arrives */
	JOB_GIVES_WAY = 1 << 14,
};

#define JOB_SEES(what) (1U << HV__OBSERVED__OBSERVED_##what)

/* clang-format off */
#define JOB_KINDS(X) \
	X(START, 1, "start", lifecycle_start, host_prepare_release, 60000, \
	  JOB_NEEDS_NAME | JOB_NEEDS_XML, JOB_SEES(RUNNING)) \
	X(STOP, 2, "stop", lifecycle_stop, job_keeps_nothing, 30000, \
	  JOB_GRACE | JOB_LONG | JOB_AWAITS_EXIT, JOB_SEES(ABSENT)) \
	X(DESTROY, 3, "destroy", lifecycle_destroy, job_keeps_nothing, 30000, \
	  JOB_SUPERSEDES | JOB_AWAITS_EXIT, JOB_SEES(ABSENT)) \
	X(MIGRATE, 4, "migrate", migrate_step, migrate_release, 600000, \
	  JOB_NEEDS_TARGET | JOB_LONG | JOB_GOES_ON, JOB_SEES(ABSENT)) \
	X(RESUME, 5, "resume", lifecycle_resume, job_keeps_nothing, 30000, \
	  JOB_PLAIN, JOB_SEES(RUNNING)) \
	X(PAUSE, 6, "pause", lifecycle_pause, job_keeps_nothing, 30000, \
	  JOB_PLAIN, JOB_SEES(PAUSED) | JOB_SEES(INCOMING)) \
	X(PROBE, 7, "probe", lifecycle_probe, job_keeps_nothing, 10000, \
	  JOB_LOOKS | JOB_AWAITS_EXIT, JOB_SEES(ABSENT) | JOB_SEES(RUNNING) | JOB_SEES(PAUSED) | JOB_SEES(INCOMING)) \
	X(STEP, 500, "step", step_run, step_release, 120000, \
	  JOB_NEEDS_NAME | JOB_NEEDS_XML | JOB_OF_TASK, JOB_SEES(ABSENT) | JOB_SEES(RUNNING) | JOB_SEES(PAUSED)) \
	X(SAVE, 600, "save", save_step, save_release, 600000, \
	  JOB_NEEDS_NAME | JOB_NEEDS_XML | JOB_LONG | JOB_GOES_ON, JOB_SEES(ABSENT)) \
	X(RECHECK, 601, "recheck", target_recheck, job_keeps_nothing, 60000, \
	  JOB_LOOKS, JOB_SEES(RUNNING) | JOB_SEES(PAUSED)) \
	X(DROP_COPY, 1520, "drop-copy", carry_drop_step, carry_drop_release, 600000, \
	  JOB_LOOKS, JOB_SEES(ABSENT)) \
	X(BACKUP_READ, 900, "backup-read", backup_step, backup_release, 604800000, \
	  JOB_NEEDS_NAME | JOB_NEEDS_XML | JOB_OF_BACKUP | JOB_GIVES_WAY, JOB_SEES(ABSENT) | JOB_SEES(RUNNING) | JOB_SEES(PAUSED)) \
	X(BACKUP_KEEP, 901, "backup-keep", backup_step, backup_release, 604800000, \
	  JOB_NEEDS_NAME | JOB_OF_BACKUP, JOB_SEES(ABSENT) | JOB_SEES(RUNNING) | JOB_SEES(PAUSED)) \
	X(RESET, 100, "reset", reset_step, reset_release, 60000, \
	  JOB_BOOTS_GUEST, JOB_SEES(RUNNING)) \
	X(REBOOT, 101, "reboot", reboot_step, reset_release, 180000, \
	  JOB_LONG, JOB_SEES(RUNNING))
/* clang-format on */

enum hv_job {
	HV_JOB_NONE,
#define X(kind, number, ...) HV_JOB_##kind = (number),
	JOB_KINDS(X)
#undef X
};

struct job_kind {
	enum hv_job kind;
	const char *word;
	uint32_t time_ms;
	unsigned traits; /* enum job_trait */
	unsigned goal;	 /* JOB_SEES(...) */
};

/* NULL: the kind is not known here, but may be to a newer clusterd. */
const struct job_kind *job_kind_get(uint32_t kind);
const struct job_kind *job_kind_find(const char *word);
/* An unknown kind has no traits. */
bool job_kind_has(uint32_t kind, enum job_trait trait);
/* The deadline of a job with this timeout_ms. */
uint32_t job_kind_time_ms(const struct job_kind *k, uint32_t timeout_ms);

#endif
