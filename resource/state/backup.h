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
#define BACKUP_PARALLEL_MAX 64
#define BACKUP_WORD_MAX 128		    /* a tree's id, a time zone, a schedule */
#define BACKUP_LATEST_S (UINT64_C(1) << 33) /* the year 2242 */

struct cluster;
struct vm;

/* As BackupTarget (proto/vmbackup.proto). */
struct backup_target {
	char *name, *location, *password, *region, *key_id, *secret_key, *cluster, *writer;
	uint64_t bytes_per_s;
	uint32_t parallel;
};

struct backup_job {
	char *name, *target, *schedule, *time_zone;
	uint32_t slot; /* the number of its bit */
	bool all;
	uint32_t last, daily, weekly, monthly, yearly; /* as BackupKeep */
	uint32_t verify_days;
	uint64_t last_s;  /* when it was due last */
	uint64_t after_s; /* its next date is the schedule's first after this one */
	uint64_t due_s;	  /* that date; 0: the coordinator has yet to work it out */
	bool dateless;	  /* the coordinator has tried, and `problem` is the cause */
	char *problem;
};

struct backup_run {
	char *uuid, *name; /* of the VM, which may be gone */
	char *target;
	char *job;	     /* "": asked for by hand */
	uint32_t verb;	     /* of the present step: Hv__BackupWork__Verb */
	hv_op_id op;	     /* clients wait for this operation */
	hv_op_id step_op;    /* 0: no host works on the step */
	hv_node_id node;     /* of the latest step */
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
};

struct backups {
	struct backup_target *targets; /* ascending name */
	size_t n_targets;
	struct backup_job *jobs; /* ascending name */
	size_t n_jobs;
	struct backup_run *runs; /* oldest first */
	size_t n_runs;
	/* derived: */
	struct set queue; /* VMs for which a job is due, longest first */
	bool still;	  /* in a forecast: nothing is begun */
};

enum backup_outcome { BACKUP_NOT_TRIED, BACKUP_OK, BACKUP_FAILED, BACKUP_CANCELLED };

/* The record of a VM's points on one target. */
struct backup_record {
	char *target;
	uint64_t good_s; /* the newest point that is not damaged */
	char *point;	 /* its id; NULL: not known */
	uint32_t points, damaged;
	uint64_t verified_s;
	uint64_t last_s; /* the end of the latest backup */
	enum backup_outcome outcome;
	char *text;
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
};

const struct backups *cluster_backups(const struct cluster *c);
size_t cluster_backup_target_count(const struct cluster *c);
const struct backup_target *cluster_backup_target_at(const struct cluster *c, size_t i);
/* "" stands for the only target. NULL: there is no such one. */
const struct backup_target *cluster_backup_target(const struct cluster *c, const char *name);
size_t cluster_backup_job_count(const struct cluster *c);
const struct backup_job *cluster_backup_job_at(const struct cluster *c, size_t i);
const struct backup_job *cluster_backup_job(const struct cluster *c, const char *name);
const struct backup_run *cluster_backup_run(const struct cluster *c, const char *uuid);
const struct backup_record *backup_record_find(const struct vm *vm, const char *target);

static inline uint64_t backup_job_bit(const struct backup_job *job)
{
	return UINT64_C(1) << job->slot;
}
bool backup_job_covers(const struct backup_job *job, const struct vm *vm);
/* The run's job, if that still exists and has the run's target. */
const struct backup_job *backup_job_of(const struct cluster *c, const struct backup_run *run);
const char *backup_verb_name(uint32_t verb);
const char *backup_outcome_name(enum backup_outcome outcome);
/* Why cluster_backup_target() has found none. The caller frees. */
char *backup_no_target_text(const struct cluster *c, const char *name);

/* Messages on the heap (proto/message.h). Those of a target have its secrets. */
Hv__BackupTarget *backup_target_message(const struct backup_target *t);
Hv__BackupKeep *backup_keep_message(const struct backup_job *job);
Hv__BackupTargetAdd *backup_target_command(const struct backup_target *t);
Hv__BackupJobAdd *backup_job_command(const struct cluster *c, const struct backup_job *job);

/* ---- for resource/ */
void backups_init(struct backups *b);
void backups_done(struct backups *b);
void vm_set_backup_due(struct cluster *c, struct vm *vm, uint64_t due);
struct backup_record *backup_record_make(struct cluster *c, struct vm *vm, const char *target);
/* Makes room for a zeroed item at place `at` of an array on the heap, and returns it. */
void *backup_list_insert(void *array, size_t *count, size_t size, size_t at);
struct record;
void backup_list_remove(void *items, size_t *count, const struct record *type, void *item);
/* Replaces a text with a copy. */
void backup_set_text(char **field, const char *text);

#endif
