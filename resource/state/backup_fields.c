/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored fields of backups, and the words for their enums. */
#include "resource/state/cluster_priv.h"
#include "resource/state/field_rows.h"
#include "resource/state/restore_list.h"
#include "resource/state/state_fields.h"

const char *backup_verb_name(uint32_t verb)
{
	static const char *const words[] = {"read", "commit", "verify",	       "forget", "pin",
					    "copy", "test",   "configuration", "prune"};

	return verb < ARRAY_SIZE(words) ? words[verb] : "?";
}

const char *backup_outcome_name(enum backup_outcome outcome)
{
	static const char *const words[] = {"", "ok", "failed", "cancelled", "warning"};

	return (size_t)outcome < ARRAY_SIZE(words) ? words[outcome] : "?";
}

const char *backup_summary_name(uint32_t summary)
{
	static const char *const words[] = {"off", "problems", "always"};

	return summary < ARRAY_SIZE(words) ? words[summary] : "?";
}

const char *boot_test_outcome_name(uint32_t outcome)
{
	static const char *const words[] = {"",		 "passed",	"unconfirmed",
					    "no-answer", "not-started", "not-tested"};

	return outcome < ARRAY_SIZE(words) ? words[outcome] : "?";
}

/* clang-format off */
#define OF struct backup_room
static const struct field backup_room_fields[] = {
	NUMBER(1, own_bytes),
	NUMBER(2, other_bytes),
	NUMBER(3, surveyed_s),
	NUMBER(4, size_bytes),
	NUMBER(5, free_bytes),
	NUMBER(6, measured_s),
	NUMBER(7, added_bytes),
	NUMBER(8, dropped_bytes),
	NUMBER(9, growth_us),
	NUMBER(10, refuses),
	NUMBER(11, nearly_full),
	NUMBER(12, pruned_bytes),
	NUMBER(13, prune_failures),
	SENTENCE(14, prune_problem),
};
TABLE(backup_room, "the room of a backup target is damaged");
#undef OF

#define OF struct backup_removed
static const struct field backup_removed_fields[] = {
	NAME(1, uuid),
	NAME(2, name),
	NAME(3, target),
	NUMBER(4, bytes),
	NUMBER(5, removed_s),
	NUMBER(6, removed_us),
	NUMBER(7, retry_us),
	OWNED(4400, kept, backup_record, 1),
};
TABLE(backup_removed, "the record of a removed VM's backups is damaged");
#undef OF

#define OF struct removed_job
static const struct field removed_job_fields[] = {
	NAME(1, name),
	NAME(2, target),
	NUMBER(3, removed_s),
	NUMBER(4, due_us),
	TEXT(5, after),
	NUMBER(6, unfinished),
};
TABLE(removed_job, "the record of a removed job's restore points is damaged");
#undef OF

#define OF struct backup_target
static const struct field backup_target_fields[] = {
	NAME(1, name),
	NAME(2, location),
	SECRET(3, password),
	NAME(4, region),
	SIZED(5, key_id, TEXT, .flags = FIELD_FILLED | FIELD_PUBLIC),
	SECRET(6, secret_key),
	NUMBER(7, bytes_per_s),
	NAME(8, cluster),
	NAME(9, writer),
	UPTO(10, parallel, BACKUP_PARALLEL_MAX),
	NUMBER(1040, configuration_due),
	NUMBER(1041, configuration_failed),
	NUMBER(1042, configuration_s),
	NUMBER(1043, configuration_tried_s),
	SENTENCE(1044, configuration_problem),
	UPTO(2200, capacity_bytes, BACKUP_BYTES_MAX),
	UPTO(2201, keep_removed_days, BACKUP_KEEP_REMOVED_MAX_DAYS),
	RECORD(2202, room, backup_room),
	NUMBER(2240, as_of_s),
	NUMBER(2241, password_change),
	SIZED(2242, former_password, TEXT, .flags = FIELD_SECRET),
	NUMBER(3120, gone),
	SENTENCE(3121, gone_text),
};
TABLE(backup_target, "a backup target is damaged");
#undef OF

#define OF struct copy_keep
static const struct field copy_keep_fields[] = {
	NUMBER(1, own),
	NUMBER(2, last),
	NUMBER(3, hourly),
	NUMBER(4, daily),
	NUMBER(5, weekly),
	NUMBER(6, monthly),
	NUMBER(7, yearly),
};
TABLE(copy_keep, "the retention of a job's copies is damaged");
#undef OF

#define OF struct former_job
static const struct field former_job_fields[] = {
	NAME(1, name),
	NAME(2, target),
	RECORD(3, keep, copy_keep),
};
TABLE(former_job, "the record of a former job is damaged");
#undef OF

#define OF struct job_run
static const struct field job_run_fields[] = {
	NUMBER(1, began_s),
	NUMBER(2, ended_s),
	NUMBER(3, good),
	NUMBER(4, warned),
	NUMBER(5, not_copied),
	NUMBER(6, failed),
	NUMBER(7, not_done),
	SENTENCE(8, problem),
};
TABLE(job_run, "a run of a backup job is damaged");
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
	NUMBER(1020, test_days),
	UPTO(1021, test_timeout_s, BOOT_TEST_TIMEOUT_MAX_S),
	TEXT(1040, copy_to),
	TEXT(1420, tags),
	TEXT(2260, excluded_tags),
	NUMBER(2261, hourly),
	RECORD(2262, copy_keep, copy_keep),
	NUMBER(2263, paused),
	WORD(2264, summary, backup_summary_name),
	NUMBER(2265, summary_owed),
	NUMBER(2266, summary_us),
	OWNED(2282, history, job_run, BACKUP_JOB_HISTORY),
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
	NUMBER(26, full),
	UPTO(1020, test_timeout_s, BOOT_TEST_TIMEOUT_MAX_S),
	NUMBER(1021, test_mib),
	NODES(1022, unable),
	TEXT(1040, source),
	NUMBER(1080, freeze_failed),
	NUMBER(2200, expire_before_s),
	NUMBER(2201, place),
	UPTO(2202, permille, 1000),
	TEXT(3470, expired_job),
};
TABLE(backup_run, "a backup in progress is damaged");
#undef OF

#define OF struct backups
static const struct field backups_fields[] = {
	OWNED(1, targets, backup_target, BACKUP_TARGETS_MAX),
	OWNED(2, jobs, backup_job, BACKUP_JOBS_MAX),
	OWNED(3, runs, backup_run, BACKUP_RUNS_MAX),
	OWNED(2200, waiting, backup_run, BACKUP_WAITING_MAX),
	OWNED(2201, removed, backup_removed, BACKUP_REMOVED_MAX),
	OWNED(2202, restore_runs, restore_run, RESTORE_RUNS_MAX),
	OWNED(3470, removed_jobs, removed_job, BACKUP_REMOVED_JOBS_MAX),
	OWNED(4200, former_jobs, former_job, BACKUP_REMOVED_JOBS_MAX),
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
	NUMBER(1040, copy_s),
	WORD(1041, copy_outcome, backup_outcome_name),
	SENTENCE(1042, copy_text),
	NUMBER(2200, bytes),
	NUMBER(3120, own_points),
	NUMBER(3121, own_pinned),
	NUMBER(3122, own_removed),
	NUMBER(3123, vanished),
	NUMBER(4200, codes),
	NUMBER(4201, copy_codes),
};
TABLE(backup_record, "the record of a VM's backups is damaged");
#undef OF

#define OF struct boot_test
static const struct field boot_test_fields[] = {
	WORD(1, outcome, boot_test_outcome_name),
	TEXT(2, target),
	TEXT(3, point),
	SENTENCE(4, text),
	NUMBER(5, ended_s),
	NUMBER(6, seconds),
	NUMBER(7, screenshot),
};
TABLE(boot_test, "the record of a VM's test boot is damaged");
#undef OF

#define OF struct lost_range
static const struct field lost_range_fields[] = {
	NAME(1, disk),
	NUMBER(2, offset),
	NUMBER(3, bytes),
};
static TABLE(lost_range, "a lost range of a salvage is damaged");
#undef OF

#define OF struct salvage
static const struct field salvage_fields[] = {
	TEXT(1, point),
	NUMBER(2, lost_bytes),
	NUMBER(3, lost_range_count),
	NUMBER(4, other_targets_bytes),
	OWNED(5, lost_ranges, lost_range, SALVAGE_RANGES_MAX),
	TEXTS(6, lost_files, SALVAGE_FILES_MAX),
};
static TABLE(salvage, "the record of a VM's salvage is damaged");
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
	RECORD(1020, test, boot_test),
	NUMBER(1040, copy_due),
	NUMBER(1041, copy_unmet),
	NUMBER(1042, copy_overdue),
	NUMBER(1043, copy_due_us),
	NUMBER(2260, excluded),
	NUMBER(2261, summarized),
	RECORD(3120, salvage, salvage),
};
TABLE(vm_backup, "the backups of a VM are damaged");
#undef OF
/* clang-format on */
