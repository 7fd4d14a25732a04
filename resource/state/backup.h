/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup.h - the replicated part of VMs' backups (resource/controller/backup/backup.h). PURE.
 * Members that end in _s are dates in seconds since 1970; 0 means never.
 */
#ifndef HV_RESOURCE_STATE_BACKUP_H
#define HV_RESOURCE_STATE_BACKUP_H

#include "proto/ids.h"
#include "proto/log.pb-c.h"
#include "resource/state/set.h"

#define BACKUP_TARGETS_MAX 16
#define BACKUP_JOBS_MAX 64  /* each has a bit in struct vm_backup */
#define BACKUP_RUNS_MAX 256 /* each is looked at after every event */
#define BACKUP_WAITING_MAX 1024
#define BACKUP_JOB_HISTORY 14  /* the runs that a job remembers */
#define BACKUP_REMOVED_MAX 512 /* they fit into one answer of clusterd */
#define BACKUP_REMOVED_JOBS_MAX 128
#define BACKUP_KEEP_REMOVED_MAX_DAYS 3650
#define BACKUP_BYTES_MAX (UINT64_C(1) << 56) /* so that sums and percentages do not overflow */
#define BACKUP_PARALLEL_MAX 64
#define SALVAGE_RANGES_MAX 1024
#define SALVAGE_FILES_MAX 8
#define BACKUP_WORD_MAX 128 /* a tree's id, a time zone, a schedule */
#define BOOT_TEST_TIMEOUT_S 300
#define BOOT_TEST_TIMEOUT_MAX_S 3600
#define BACKUP_SUMMARY_DELAY_US (3600 * HV_US_PER_S) /* of a problem, while the run goes on */
#define BACKUP_LATEST_S (UINT64_C(1) << 33)	     /* the year 2242 */

struct cluster;
struct vm;

/* What the hosts have said about a target's room (resource/controller/backup/room.h). */
struct backup_room {
	uint64_t own_bytes;		 /* the sum over the records of VMs and of removed VMs */
	uint64_t other_bytes;		 /* all other repositories */
	uint64_t surveyed_s;		 /* when those were measured */
	uint64_t size_bytes, free_bytes; /* of its file system; a size of 0: not known */
	uint64_t measured_s;
	/* What backups have added and freed since `growth_us`. Old figures are scaled down. */
	uint64_t added_bytes, dropped_bytes, growth_us;
	bool refuses;	  /* a step has failed because it is full, and none has found room since */
	bool nearly_full; /* as the latest alert has it */
	/* Of the prunes since it had none: */
	uint64_t pruned_bytes;
	uint32_t prune_failures;
	char *prune_problem;
};

/* A repository whose VM has left the cluster. One without `kept` stays when the VM is back, but does not expire. */
struct backup_removed {
	char *uuid, *name, *target;
	uint64_t bytes;
	uint64_t removed_s, removed_us; /* expiry goes by the latter, which no wrong date moves */
	uint64_t retry_us;		/* it does not expire before */
	struct backup_record *kept;	/* for the VM's return, without its `bytes` */
	size_t n_kept;			/* 0 or 1 */
};

/* A removed job whose points on one target expire. A *pass* prunes one repository after the other. */
struct removed_job {
	char *name, *target;
	uint64_t removed_s;
	uint64_t due_us;     /* of the next pass, or of its next repository */
	char *after;	     /* the UUID that the pass has reached; NULL: none runs */
	uint32_t unfinished; /* repositories of the pass that may still have such points */
};

/* As BackupTarget (proto/vmbackup.proto). */
struct backup_target {
	char *name, *location, *password, *region, *key_id, *secret_key, *cluster, *writer;
	char *former_password; /* NULL: none */
	uint64_t password_change, as_of_s;
	uint64_t bytes_per_s;
	uint32_t parallel;
	uint64_t capacity_bytes;    /* 0: none */
	uint32_t keep_removed_days; /* 0: for ever */
	struct backup_room room;
	bool gone; /* the latest step could not open it */
	char *gone_text;
	/* The cluster's configuration on this target: */
	bool configuration_due, configuration_failed;
	uint64_t configuration_s, configuration_tried_s;
	char *configuration_problem;
};

/* As BackupKeep. */
struct copy_keep {
	bool own; /* else the job's retention holds */
	uint32_t last, hourly, daily, weekly, monthly, yearly;
};

struct former_job {
	char *name, *target;
	struct copy_keep keep;
};

/* One run of a job. The counts are of the VMs that have been summed up (controller/backup/summary.c). */
struct job_run {
	uint64_t began_s, ended_s;
	uint32_t good, warned, not_copied, failed, not_done;
	char *problem; /* "VM: cause" of the worst result; NULL: all are good */
};

struct backup_job {
	char *name, *target, *schedule, *time_zone;
	char *copy_to; /* NULL: no second target */
	char *tags;    /* it also covers the VMs that have one of these; NULL: none */
	uint32_t slot; /* the number of its bit */
	bool all;
	char *excluded_tags;
	uint32_t last, hourly, daily, weekly, monthly, yearly; /* as BackupKeep */
	struct copy_keep copy_keep;
	bool paused;
	uint32_t summary;    /* Hv__BackupJobAdd__Summary */
	bool summary_owed;   /* a run has begun, and has not been summed up */
	uint64_t summary_us; /* a problem is known, and the summary is sent by then; 0: none is */
	uint32_t verify_days;
	uint32_t test_days, test_timeout_s;
	uint64_t last_s;  /* when it was due last */
	uint64_t after_s; /* its next date is the schedule's first after this one */
	uint64_t due_s;	  /* that date; 0: the coordinator has yet to work it out */
	bool dateless;	  /* the coordinator has tried, and `problem` is the cause */
	char *problem;
	struct job_run *history; /* oldest first */
	size_t n_history;
};

struct backup_run {
	char *uuid, *name; /* of the VM, which may be gone */
	char *target;
	char *source;	     /* of a copy, which `target` gets; NULL: the run is none */
	char *job;	     /* "": asked for by hand */
	uint32_t verb;	     /* of the present step: Hv__BackupWork__Verb */
	hv_op_id op;	     /* clients wait for this operation */
	hv_op_id step_op;    /* 0: no host works on the step */
	hv_node_id node;     /* of the latest step */
	bool full;	     /* READ: no earlier bitmap is trusted */
	bool live;	     /* READ: the VM had an owner when the step was sent, */
	uint64_t epoch;	     /* this epoch, */
	uint64_t definition; /* and this vm_definition() */
	uint32_t repeats;    /* steps that were interrupted */
	uint32_t failures;   /* steps that have failed */
	uint64_t retry_us;   /* the next step is not sent before */
	uint64_t give_up_us; /* the run fails if it still waits then */
	char *text;	     /* why the latest step did not succeed */
	char *remark;	     /* of the READ that has succeeded */
	char *point, *note;  /* of FORGET and PIN; `point` is also the one that COMMIT has made */
	char *tree, *consistency; /* with the rest: the BackupDraft */
	uint64_t time_s, bytes, read_bytes, stored_bytes;
	uint32_t test_timeout_s; /* TEST: 0 is the default */
	uint64_t test_mib;	 /* TEST: the memory that the guest needs, as far as is known */
	hv_node_id *unable;	 /* TEST: hosts that have failed to start the guest */
	size_t n_unable;
	bool freeze_failed;
	uint64_t expire_before_s; /* PRUNE: as in BackupPruning */
	char *expired_job;	  /* likewise; NULL: none */
	uint64_t place;		  /* VERIFY: the furthest that a slice has reported, */
	uint32_t permille;	  /* and the most that it had read */
};

struct backups {
	struct backup_target *targets; /* ascending name */
	size_t n_targets;
	struct backup_job *jobs; /* ascending name */
	size_t n_jobs;
	struct backup_run *runs; /* oldest first */
	size_t n_runs;
	struct backup_run *waiting; /* runs that have stepped aside, and hold no repository */
	size_t n_waiting;
	struct backup_removed *removed; /* oldest first */
	size_t n_removed;
	struct restore_run *restore_runs; /* oldest first (restore_list.h) */
	size_t n_restore_runs;
	struct removed_job *removed_jobs;
	size_t n_removed_jobs;
	struct former_job *former_jobs; /* oldest first (controller/backup/former_job.h) */
	size_t n_former_jobs;
	/* derived: */
	struct set queue;	     /* VMs for which a job is due, longest first */
	bool still;		     /* in a forecast: nothing is begun */
	struct set copies;	     /* as `queue`, of VMs whose points wait to be copied */
	struct set restores, prunes; /* those operations that run, by id */
};

/* A VM's latest test boot. */
struct boot_test {
	uint32_t outcome; /* Hv__BootTest__Outcome */
	char *target, *point, *text;
	uint64_t ended_s;
	uint32_t seconds;
	bool screenshot;
};

enum backup_outcome {
	BACKUP_NOT_TRIED,
	BACKUP_OK,
	BACKUP_FAILED,
	BACKUP_CANCELLED,
	BACKUP_WARNING, /* there is a point, but the guest's freeze has failed */
};

/* The record of a VM's points on one target. */
struct backup_record {
	char *target;
	uint64_t good_s; /* the newest point that is not damaged */
	char *point;	 /* its id; NULL: not known */
	uint32_t points, damaged;
	uint64_t verified_s;
	uint64_t bytes;	 /* of the repository; 0: not known */
	uint64_t last_s; /* the end of the latest backup */
	enum backup_outcome outcome;
	char *text;
	/* The same three, of the latest copy to this target: */
	uint64_t copy_s;
	enum backup_outcome copy_outcome;
	char *copy_text;
	uint32_t codes, copy_codes; /* of the two texts (proto/code_list.h) */
	/* As BackupCensus, after the latest step that has counted: */
	uint32_t own_points, own_pinned;
	uint64_t own_removed;
	uint32_t vanished; /* points, until they are back or their loss is acknowledged */
};

struct lost_range {
	char *disk;
	uint64_t offset, bytes;
};

/* As Salvage (proto/vmfiles.proto). */
struct salvage {
	char *point; /* NULL: the VM's latest restore was no salvage */
	uint64_t lost_bytes, lost_range_count, other_targets_bytes;
	struct lost_range *lost_ranges;
	size_t n_lost_ranges;
	char **lost_files;
	size_t n_lost_files;
};

/* The first four are sets of jobs: see backup_job_bit(). */
struct vm_backup {
	uint64_t named;	  /* they name the VM */
	uint64_t due;	  /* the VM waits for their run */
	uint64_t unmet;	  /* they were due, and no good backup has followed */
	uint64_t overdue; /* they were due again meanwhile */
	uint64_t due_us;  /* since when `due` is not empty */
	char *skip;	  /* the attribute backup_skip; NULL: no disk */
	struct backup_record *records;
	size_t n_records;
	struct boot_test test;
	struct salvage salvage;
	/* As `due` to `due_us`, for the copies that follow the jobs' backups: */
	uint64_t copy_due, copy_unmet, copy_overdue, copy_due_us;
	uint64_t excluded;   /* the jobs that leave the VM out by name */
	uint64_t summarized; /* the jobs whose next summary tells of the VM */
};

const struct backups *cluster_backups(const struct cluster *c);
size_t cluster_backup_target_count(const struct cluster *c);
const struct backup_target *cluster_backup_target_at(const struct cluster *c, size_t i);
/* "" stands for the only target; read-only ones count only if there is no other. NULL: there is none. */
const struct backup_target *cluster_backup_target(const struct cluster *c, const char *name);
size_t cluster_backup_job_count(const struct cluster *c);
const struct backup_job *cluster_backup_job_at(const struct cluster *c, size_t i);
const struct backup_job *cluster_backup_job(const struct cluster *c, const char *name);
const struct backup_run *cluster_backup_run(const struct cluster *c, const char *uuid);
/* The run, also a waiting one, that has this operation or this step. */
const struct backup_run *cluster_backup_run_of(const struct cluster *c, hv_op_id op);
/* The first waiting run of the VM. A `target` of NULL stands for any target and any verb. */
const struct backup_run *cluster_backup_waiting(const struct cluster *c, const char *uuid,
						const char *target, uint32_t verb);
bool backup_run_is_waiting(const struct cluster *c, const struct backup_run *run);
const struct backup_removed *cluster_backup_removed(const struct cluster *c, const char *uuid,
						    const char *target);
const struct backup_record *backup_record_find(const struct vm *vm, const char *target);

static inline uint64_t backup_job_bit(const struct backup_job *job)
{
	return UINT64_C(1) << job->slot;
}
bool backup_job_covers(const struct backup_job *job, const struct vm *vm);
/* Would it, if the VM had these tags? */
bool backup_job_would_cover(const struct backup_job *job, const struct vm *vm, const char *tags);
/* The same for a VM that the job neither names nor excludes by name. */
bool backup_choice_covers(bool all, const char *job_tags, const char *excluded_tags,
			  const char *tags);
/* Is this alert left to the summary of a job's run? If so, the summary gets a deadline. */
struct journal_line;
bool backup_summary_takes(struct cluster *c, const struct journal_line *line);
const char *backup_summary_name(uint32_t summary);
bool backup_job_copies_to(const struct backup_job *job, const char *target);
/* Is this the job's target, or the one that it copies to? */
bool backup_job_uses(const struct backup_job *job, const char *target);
bool backup_run_uses(const struct backup_run *run, const char *target);
/* Has this cluster made a point there under the present `writer`, or may it be making one? */
bool backup_target_written(const struct cluster *c, const struct backup_target *t);
/* The run's job, if that still exists and has the run's targets. */
const struct backup_job *backup_job_of(const struct cluster *c, const struct backup_run *run);
const char *backup_verb_name(uint32_t verb);
const char *backup_outcome_name(enum backup_outcome outcome);
const char *boot_test_outcome_name(uint32_t outcome);
/* Why cluster_backup_target() has found none. The caller frees. */
char *backup_no_target_text(const struct cluster *c, const char *name);

/* Messages on the heap (proto/message.h). Those of a target have its secrets. */
Hv__BackupTarget *backup_target_message(const struct backup_target *t);
/* The same with the cluster's proxy, as each program needs it that opens the target. */
Hv__BackupTarget *backup_target_for_host(const struct cluster *c, const struct backup_target *t);
void backup_target_add_proxy(const struct cluster *c, Hv__BackupTarget *m);
Hv__BackupKeep *backup_keep_message(const struct backup_job *job);
/* The retention on the job's second target. */
Hv__BackupKeep *backup_copy_keep_message(const struct backup_job *job);
Hv__BackupTargetAdd *backup_target_command(const struct backup_target *t);
Hv__BackupJobAdd *backup_job_command(const struct cluster *c, const struct backup_job *job);

/* ---- for resource/ */
void backups_init(struct backups *b);
void backups_done(struct backups *b);
void vm_set_backup_due(struct cluster *c, struct vm *vm, uint64_t due);
void vm_set_copy_due(struct cluster *c, struct vm *vm, uint64_t due);
struct backup_record *backup_record_make(struct cluster *c, struct vm *vm, const char *target);

#endif
