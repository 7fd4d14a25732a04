/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of backups, and the words for their enums. */
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/state_fields.h"

const char *backup_verb_name(uint32_t verb)
{
	static const char *const words[] = {"read", "commit", "verify", "forget", "pin"};

	return verb < ARRAY_SIZE(words) ? words[verb] : "?";
}

const char *backup_outcome_name(enum backup_outcome outcome)
{
	static const char *const words[] = {"", "ok", "failed", "cancelled"};

	return (size_t)outcome < ARRAY_SIZE(words) ? words[outcome] : "?";
}

#define SECRET(n, m) SIZED(n, m, TEXT, .flags = FIELD_FILLED | FIELD_SECRET)

/* clang-format off */
#define OF struct backup_target
static const struct field backup_target_fields[] = {
	NAME(1, name),
	NAME(2, location),
	SECRET(3, password),
	NAME(4, region),
	NAME(5, key_id),
	SECRET(6, secret_key),
	NUMBER(7, bytes_per_s),
	NAME(8, cluster),
	NAME(9, writer),
	UPTO(10, parallel, BACKUP_PARALLEL_MAX),
};
TABLE(backup_target, "a backup target is damaged");
#undef OF

#define OF struct backup_job
static const struct field backup_job_fields[] = {
	NAME(1, name),
	NAME(2, target),
	NAME(3, schedule),
	NAME(4, time_zone),
	UPTO(5, slot, BACKUP_JOBS_MAX - 1),
	NUMBER(6, all),
	NUMBER(7, last),
	NUMBER(8, daily),
	NUMBER(9, weekly),
	NUMBER(10, monthly),
	NUMBER(11, yearly),
	NUMBER(12, verify_days),
	NUMBER(13, last_s),
	NUMBER(14, after_s),
	UPTO(15, due_s, BACKUP_LATEST_S),
	NUMBER(16, dateless),
	SENTENCE(17, problem),
};
TABLE(backup_job, "a backup job is damaged");
#undef OF

#define OF struct backup_run
static const struct field backup_run_fields[] = {
	NAME(1, uuid),
	NAME(2, name),
	NAME(3, target),
	NAME(4, job),
	WORD(5, verb, backup_verb_name),
	NUMBER(6, op),
	NUMBER(7, step_op),
	NUMBER(8, node),
	NUMBER(9, live),
	NUMBER(10, epoch),
	NUMBER(11, definition),
	NUMBER(12, repeats),
	NUMBER(13, failures),
	NUMBER(14, retry_us),
	NUMBER(15, give_up_us),
	SENTENCE(16, text),
	NAME(17, point),
	NAME(18, note),
	NAME(19, tree),
	NAME(20, consistency),
	NUMBER(21, time_s),
	NUMBER(22, bytes),
	NUMBER(23, read_bytes),
	NUMBER(24, stored_bytes),
	SENTENCE(25, remark),
};
TABLE(backup_run, "a backup in progress is damaged");
#undef OF

#define OF struct backups
static const struct field backups_fields[] = {
	OWNED(1, targets, backup_target, BACKUP_TARGETS_MAX),
	OWNED(2, jobs, backup_job, BACKUP_JOBS_MAX),
	OWNED(3, runs, backup_run, BACKUP_RUNS_MAX),
};
TABLE(backups, "the lists of backups are damaged");
#undef OF

#define OF struct backup_record
static const struct field backup_record_fields[] = {
	NAME(1, target),
	NUMBER(2, good_s),
	TEXT(3, point),
	NUMBER(4, points),
	NUMBER(5, damaged),
	NUMBER(6, verified_s),
	NUMBER(7, last_s),
	WORD(8, outcome, backup_outcome_name),
	SENTENCE(9, text),
};
TABLE(backup_record, "the record of a VM's backups is damaged");
#undef OF

#define OF struct vm_backup
static const struct field vm_backup_fields[] = {
	NUMBER(1, named),
	NUMBER(2, due),
	NUMBER(3, unmet),
	NUMBER(4, overdue),
	NUMBER(5, due_us),
	TEXT(6, skip),
	OWNED(7, records, backup_record, BACKUP_TARGETS_MAX),
};
TABLE(vm_backup, "the backups of a VM are damaged");
#undef OF
/* clang-format on */
