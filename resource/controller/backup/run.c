/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A run from one step to the next, and what its VM remembers of it. */
#include "base/plural.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "resource/state/level.h"
#include "resource/controller/backup/boot_test.h"
#include "resource/controller/backup/copy.h"
#include "resource/controller/backup/removed_job.h"
#include "resource/controller/backup/loss.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"
#include "resource/state/state_fields.h"
#include "proto/damaged_disk.h"

#define REPEATS_MAX 30
#define REPEAT_US (2 * HV_US_PER_S)
#define REPEAT_MAX_US (300 * HV_US_PER_S)
#define JOB_TRIES 3  /* a job runs unattended, so its failed steps are retried */
#define AWAY_TRIES 9 /* if its bucket is away (HV_HELD): the pauses add up to 18 minutes */
#define JOB_RETRY_US (30 * HV_US_PER_S)
#define EARLY_S (6 * 3600) /* a job's runs do not end at the same time each day */

#define VERB(name) HV__BACKUP_WORK__VERB__##name

static bool makes_point(const struct backup_run *run)
{
	return run->verb == VERB(READ) || run->verb == VERB(COMMIT);
}

char *backup_run_summary(const struct backup_run *run)
{
	if (makes_point(run) && *run->job)
		return hv_xasprintf("backup to %s (job %s)", run->target, run->job);
	if (makes_point(run))
		return hv_xasprintf("backup to %s", run->target);
	if (backup_run_tests(run))
		return hv_xasprintf("test boot from %s", run->target);
	if (run->verb == VERB(COPY))
		return hv_xasprintf("copy from %s to %s", run->source, run->target);
	if (run->verb == VERB(CONFIGURATION))
		return hv_xasprintf("store the configuration on %s", run->target);
	if (run->verb == VERB(VERIFY))
		return hv_xasprintf(PHRASE_VERIFY "%s", run->target);
	if (run->verb == VERB(PRUNE))
		return hv_xasprintf("%s the backups on %s",
				    run->expire_before_s || run->expired_job ? "expire" : "prune",
				    run->target);
	return hv_xasprintf("%s restore point %s on %s",
			    run->verb == VERB(FORGET) ? "forget"
			    : *run->note	      ? "pin"
						      : "unpin",
			    run->point, run->target);
}

char *backup_run_waits_for(const struct cluster *c, const struct backup_run *run)
{
	hv_node_id node;
	const char *why;

	if (run->step_op && node_is_member(cluster_node(c, run->node)))
		return NULL;
	if (run->step_op)
		return hv_xasprintf("%s may still write to the target, until it is back or proven "
				    "off",
				    node_name(c, run->node));
	if (backup_run_is_waiting(c, run) && cluster_backup_run(c, run->uuid))
		return hv_xasprintf("the VM's step '%s' comes first",
				    backup_verb_name(cluster_backup_run(c, run->uuid)->verb));
	why = backup_host(c, run, &node);
	if (!why && backup_run_is_waiting(c, run) && !run->retry_us)
		why = "the VM's next backup comes first";
	return why ? hv_xstrdup(why)
		   : hv_xasprintf("it is tried again soon, after: %.400s",
				  run->text ? run->text : "an interruption");
}

static void enter(struct cluster *c, struct backup_run *run, uint32_t verb, uint64_t pause_us)
{
	run->verb = verb;
	run->retry_us = pause_us ? c->now_us + pause_us : 0;
	run->give_up_us = c->now_us + BACKUP_PATIENCE_US;
}

struct backup_run *backup_run_begin(struct cluster *c, const char *uuid, const char *name,
				    const char *target, uint32_t verb)
{
	struct backups *b = &c->backups;
	struct backup_run *run = record_list_insert(&b->runs, &b->n_runs, sizeof(*run), b->n_runs);

	hv_assert(b->n_runs <= BACKUP_RUNS_MAX);
	backup_run_init(c, run, uuid, name, target, verb);
	return run;
}

void backup_run_init(struct cluster *c, struct backup_run *run, const char *uuid, const char *name,
		     const char *target, uint32_t verb)
{
	const struct vm key = {.uuid = (char *)uuid};
	char **texts[] = {&run->job, &run->point, &run->note, &run->tree, &run->consistency};

	hv_assert(op_room(c));
	run->uuid = hv_xstrdup(uuid);
	run->name = hv_xstrdup(name);
	run->target = hv_xstrdup(target);
	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		*texts[i] = hv_xstrdup("");
	run->op = op_begin(c, &(struct op_spec){.kind = OP_BACKUP, .vm = &key}, NULL)->id;
	enter(c, run, verb, 0);
}

void backup_step_send(struct cluster *c, struct backup_run *run, hv_node_id node)
{
	const struct vm *vm = run->verb == VERB(READ) ? vm_get(c, run->uuid) : NULL,
			key = {.uuid = run->uuid};
	const struct op_spec spec = {.kind = vm ? OP_BACKUP_READ : OP_BACKUP_KEEP,
				     .vm = &key,
				     .node = node,
				     .parent = run->op};
	const struct operation *op = op_begin(c, &spec, NULL);

	if (!op) {
		run->retry_us = c->now_us + HV_US_PER_S;
		return;
	}
	run->step_op = op->id;
	run->node = node;
	backup_loss_expect(c, run);
	if (!vm)
		return;
	run->live = vm->node;
	run->epoch = vm->epoch;
	run->definition = vm_definition(vm);
}

/* ---- the VM's record */

static void note_outcome(struct cluster *c, const struct backup_run *run,
			 enum backup_outcome outcome, uint32_t codes, const char *text)
{
	struct backup_record *r = backup_run_record(c, run);

	if (!r || (outcome == BACKUP_CANCELLED && r->outcome == BACKUP_FAILED))
		return;
	r->last_s = backup_date_s(c);
	r->outcome = outcome;
	r->codes = codes_at_level(c, CODE_KNOWN | codes);
	free(r->text);
	r->text = hv_xstrndup(text, HV_TEXT_MAX);
}

static void note_points(struct cluster *c, const struct backup_run *run,
			const Hv__BackupResult *res)
{
	struct backup_record *r =
	    vm_get(c, run->uuid) ? backup_run_record(c, run) : backup_removed_record(c, run);

	if (!r)
		return;
	backup_loss_count(c, run, r, res);
	if ((run->verb == VERB(COMMIT) || (run->verb == VERB(COPY) && res->point)) &&
	    res->point->time_s == res->newest_good_s)
		text_set(&r->point, res->point->id);
	else if (r->good_s != res->newest_good_s)
		free(steal_ptr(r->point));
	r->good_s = res->newest_good_s;
	r->points = res->points;
	r->damaged = res->damaged_points;
	if (run->verb != VERB(VERIFY))
		return;
	r->verified_s = backup_date_s(c);
	/* What was stored after the first slice may not have been read. */
	if (res->resumed_s && res->resumed_s < r->verified_s && gate_open(c, GATE_BACKUP_ROOM))
		r->verified_s = res->resumed_s;
	backup_copy_verified(c, r);
}

static bool verify_has_failed(const struct backup_record *r)
{
	return r->outcome == BACKUP_FAILED && codes_among(r->codes, CODE_VERIFICATION, r->text);
}

/* A verification replaces the failure of an earlier one, but never that of a backup. */
static void note_verification(struct cluster *c, const struct backup_run *run, enum hv_rc rc,
			      const char *text)
{
	const struct vm *vm = vm_get(c, run->uuid);
	struct backup_record *r =
	    vm && backup_record_find(vm, run->target) ? backup_run_record(c, run) : NULL;

	if (!r)
		return;
	if (verify_has_failed(r) || (rc != HV_OK && r->outcome != BACKUP_FAILED))
		note_outcome(c, run, rc == HV_OK ? BACKUP_OK : BACKUP_FAILED, CODE_VERIFICATION,
			     text);
	/* The repository is missing or cannot be opened. */
	if (rc == HV_NOT_FOUND || rc == HV_CORRUPT || rc == HV_NOT_PERMITTED) {
		r->good_s = r->points = r->damaged = 0;
		free(steal_ptr(r->point));
	}
}

/* A good backup counts for each job that has the same target. */
static void meet_jobs(struct cluster *c, struct vm *vm, const char *target)
{
	for (size_t i = 0; i < c->backups.n_jobs; i++) {
		const struct backup_job *job = &c->backups.jobs[i];

		if (strcmp(job->target, target) != 0)
			continue;
		vm->backup.unmet &= ~backup_job_bit(job);
		vm->backup.overdue &= ~backup_job_bit(job);
	}
	vm_touch(c, vm);
}

/* ---- the end */

/* A verification or a test boot may follow in the same operation, whose history must have both results. */
static void keep_result(const struct cluster *c, struct backup_run *run, const char *text)
{
	if (!gate_open(c, GATE_BACKUP_LOSS))
		return;
	free(run->remark);
	run->remark = hv_xstrndup(text, HV_TEXT_MAX);
}

void backup_run_finish(struct cluster *c, struct backup_run *run, enum hv_rc rc, const char *text)
{
	struct backups *b = &c->backups;
	_cleanup_free_ char *both =
	    text && run->remark && !makes_point(run) && gate_open(c, GATE_BACKUP_LOSS)
		? hv_xasprintf("%.*s; then %s: %s",
			       (int)(strlen(text) < 400 ? 480 - strlen(text) : 80), run->remark,
			       backup_verb_name(run->verb), text)
		: NULL;

	hv_assert(!run->step_op);
	op_end(c, op_get(c, run->op), rc, both ? both : text);
	if (backup_run_is_waiting(c, run))
		record_list_remove(b->waiting, &b->n_waiting, &record_backup_run, run);
	else
		record_list_remove(b->runs, &b->n_runs, &record_backup_run, run);
}

void backup_run_end(struct cluster *c, struct backup_run *run, enum hv_rc rc, const char *text)
{
	_cleanup_free_ char *summary = backup_run_summary(run);
	_cleanup_free_ char *cause = hv_xasprintf("%s: %s", summary, text);
	bool failed = rc != HV_OK && rc != HV_CANCELLED;

	if (run->source || run->verb == VERB(CONFIGURATION)) {
		(run->source ? backup_copy_note : backup_configuration_note)(c, run, rc, text);
		backup_run_finish(c, run, rc, text);
		return;
	}
	if (failed && backup_run_tests(run)) {
		boot_test_fail(c, run, rc, text);
		return;
	}
	if (makes_point(run) && rc != HV_OK)
		note_outcome(c, run, failed ? BACKUP_FAILED : BACKUP_CANCELLED, 0, text);
	else if (run->verb == VERB(VERIFY) && rc != HV_CANCELLED)
		note_verification(c, run, rc, cause);
	else if (run->verb == VERB(PRUNE) && rc != HV_OK)
		backup_prune_failed(c, run, text);
	journal_run(c, failed ? SEV_WARNING : SEV_INFO, run, "backup",
		    failed	  ? "failed"
		    : rc == HV_OK ? "done"
				  : "cancelled",
		    cause);
	if (rc == HV_OK && boot_test_is_due(c, run)) {
		boot_test_prepare(c, run, backup_job_of(c, run)->test_timeout_s);
		enter(c, run, VERB(TEST), 0);
		return;
	}
	backup_run_finish(c, run, rc, text);
}

static void end_damaged(struct cluster *c, struct backup_run *run, const Hv__BackupResult *res)
{
	_cleanup_free_ char *text = hv_xasprintf(
	    "%u of %u restore point%s on %s %s damaged; see 'hvcluster backups list %s'",
	    res->damaged_points, res->points, plural(res->points), run->target,
	    res->damaged_points == 1 ? "is" : "are", run->name);

	journal_run(c, SEV_ERROR, run, "backup", "damaged", text);
	backup_run_finish(c, run, HV_CORRUPT, text);
}

/* ---- results */

static bool is_id(const char *text)
{
	size_t len = strspn(text, "0123456789abcdef");

	return len && len <= BACKUP_WORD_MAX && !text[len];
}

static bool result_valid(const struct backup_run *run, const Hv__BackupResult *r)
{
	if (r->newest_good_s > BACKUP_LATEST_S)
		return false;
	if (backup_run_tests(run))
		return boot_test_valid(run, r->test);
	if (run->verb == VERB(READ))
		return r->draft && is_id(r->draft->tree) && hv_name_valid(r->draft->consistency);
	if (run->verb == VERB(COPY))
		return !r->point || is_id(r->point->id);
	return run->verb != VERB(COMMIT) || (r->point && is_id(r->point->id));
}

/* A copy's point is as old, and as consistent, as the round that its disks have. */
static void date_as_copy(struct backup_run *run, const struct vm_replica *r)
{
	uint64_t closed_ms = r->age_wall_ms > r->age_ms ? r->age_wall_ms - r->age_ms : 0;

	text_set(&run->consistency, r->held && r->held_frozen ? "frozen" : "crash");
	run->time_s = (r->held ? r->held_wall_ms : closed_ms) / 1000;
}

static bool has_damaged_disk(const struct cluster *c, const char *consistency)
{
	return is_of_damaged_disk(consistency) && gate_open(c, GATE_LAST_COPY);
}

static void take_draft(struct cluster *c, struct backup_run *run, const Hv__BackupDraft *d,
		       const char *text)
{
	/* A saved guest has not shut down, and its memory is no part of the point. */
	bool saved = vm_is_saved(vm_get(c, run->uuid));

	text_set(&run->tree, d->tree);
	text_set(&run->consistency, saved ? "crash" : d->consistency);
	text_set(&run->remark, text);
	run->time_s = d->time_s;
	if (vm_is_replica_copy(vm_get(c, run->uuid)))
		date_as_copy(run, vm_get(c, run->uuid)->replica);
	if (has_damaged_disk(c, d->consistency))
		text_set(&run->consistency, d->consistency);
	run->bytes = d->bytes;
	run->read_bytes = d->read_bytes;
	run->stored_bytes = d->stored_bytes;
	run->freeze_failed = d->freeze_failed && gate_open(c, GATE_BACKUP_CARE);
	enter(c, run, VERB(COMMIT), 0);
}

bool backup_days_over(const struct cluster *c, uint64_t last_s, uint32_t days)
{
	uint64_t now_s = backup_date_s(c);

	return last_s > now_s || now_s - last_s + EARLY_S >= days * UINT64_C(86400);
}

static bool verify_waits(const struct cluster *c, const struct backup_run *run)
{
	return cluster_backup_waiting(c, run->uuid, run->target, VERB(VERIFY));
}

static bool verify_is_due(const struct cluster *c, const struct backup_run *run,
			  const struct vm *vm)
{
	const struct backup_job *job = backup_job_of(c, run);
	uint64_t last_s = backup_record_find(vm, run->target)->verified_s;

	return job && job->verify_days && backup_days_over(c, last_s, job->verify_days);
}

static void note_point(struct cluster *c, const struct backup_run *run, const struct vm *vm,
		       const char *text)
{
	bool empty = vm && vm->backup.skip && !run->bytes && gate_open(c, GATE_BACKUP_CARE);
	_cleanup_free_ char *advice =
	    empty ? hv_xasprintf("%.400s. See its attribute backup_skip", text)
		  : hv_xasprintf(
			"%.380s. Mend the agent, or accept such restore points with 'hvcluster vm "
			"set %s freeze=off'",
			text, run->name);

	if (has_damaged_disk(c, run->consistency) ||
	    (codes_among(op_get(c, run->op)->codes, CODE_IN_DOUBT, text) &&
	     gate_open(c, GATE_BACKUP_LOSS))) {
		note_outcome(c, run, BACKUP_WARNING, 0, text);
		journal_run(c, SEV_WARNING, run, "backup", "disk damaged", text);
		return;
	}
	if (empty || run->freeze_failed)
		note_outcome(c, run, BACKUP_WARNING, empty ? 0 : CODE_NOT_FROZEN, advice);
	else
		note_outcome(c, run, BACKUP_OK, 0, text);
	if (run->freeze_failed)
		journal_run(c, SEV_WARNING, run, "backup", "not frozen", text);
}

static void take_point(struct cluster *c, struct backup_run *run, const Hv__BackupResult *r,
		       const char *more)
{
	struct vm *vm = vm_get(c, run->uuid);
	bool damaged = r->found_damage && gate_open(c, GATE_BACKUP_CARE);
	const char *remark = run->remark ? run->remark : "";
	_cleanup_free_ char *text =
	    hv_xasprintf("restore point %s (%s%s)%s%s%s%s", r->point->id, run->consistency,
			 strcmp(run->consistency, "crash") == 0 ? "-consistent" : "",
			 *more ? ": " : "", more, *remark ? "; " : "", remark);

	note_point(c, run, vm, text);
	if (gate_open(c, GATE_JOB_RUNS)) {
		op_get(c, run->op)->flags |= OP_F_POINT;
		op_touch(c, op_get(c, run->op));
	}
	keep_result(c, run, text);
	if (vm)
		backup_copy_owe(c, vm, run);
	if (vm && !has_damaged_disk(c, run->consistency))
		meet_jobs(c, vm, run->target);
	if (!vm || !(damaged || verify_is_due(c, run, vm)) || verify_waits(c, run) ||
	    op_get(c, run->op)->cancel) {
		backup_run_end(c, run, HV_OK, text);
		return;
	}
	journal_run(c, SEV_INFO, run, "backup", "done", text);
	enter(c, run, VERB(VERIFY), 0);
}

static void take_copy(struct cluster *c, struct backup_run *run, const Hv__BackupResult *r,
		      const char *text)
{
	const struct vm *vm = vm_get(c, run->uuid);

	if (r->unreadable_points) {
		backup_copy_end_damaged(c, run, text);
	} else if (!vm || !verify_is_due(c, run, vm) || verify_waits(c, run) ||
		   op_get(c, run->op)->cancel) {
		backup_run_end(c, run, HV_OK, text);
	} else {
		backup_copy_note(c, run, HV_OK, text);
		keep_result(c, run, text);
		enter(c, run, VERB(VERIFY), 0);
	}
}

/* The host has read only the points that are there. `pinned`: those that the record had before. */
static void end_verified(struct cluster *c, struct backup_run *run, const Hv__BackupResult *r,
			 uint32_t pinned, const char *text)
{
	const struct backup_record *record = backup_run_record(c, run);
	_cleanup_free_ char *warning = NULL;

	if (record && record->vanished && gate_open(c, GATE_VERIFY_LOSS)) {
		warning = hv_xasprintf(
		    "%.200s; " HV_WARNING "%u more %s vanished from %s%s. Copy %s back, or accept "
		    "the loss with 'hvcluster backups acknowledge %s'",
		    text, record->vanished, record->vanished == 1 ? "has" : "have", run->target,
		    r->found && r->found->pinned < pinned ? ", and a pinned one is missing" : "",
		    record->vanished == 1 ? "it" : "them", run->name);
		op_note(c, op_get(c, run->op), CODE_KNOWN | CODE_WARNS);
	}
	backup_run_end(c, run, HV_OK, warning ? warning : text);
}

static void take_result(struct cluster *c, struct backup_run *run, const Hv__BackupResult *r,
			const Hv__OpResult *res)
{
	const struct vm *vm = vm_get(c, run->uuid);
	const struct backup_record *known = vm ? backup_record_find(vm, run->target) : NULL;
	const uint32_t pinned = known ? known->own_pinned : 0;
	const char *text = res->text;
	_cleanup_free_ char *count =
	    hv_xasprintf("%u restore point%s%s", r->points, r->points == 1 ? "" : "s",
			 run->verb == VERB(VERIFY) ? ", none damaged" : " on the target");

	/* A doubt outlasts a READ that is repeated, which finds the earlier point pinned already. */
	op_note(c, op_get(c, run->op), result_codes(res));
	if (run->verb == VERB(READ)) {
		take_draft(c, run, r->draft, text);
		return;
	}
	if (backup_run_tests(run)) {
		boot_test_take(c, run, r->test, text);
		return;
	}
	note_points(c, run, r);
	if (run->verb == VERB(PRUNE)) {
		backup_removed_pruned(c, run, r->own_points);
		removed_job_pruned(c, run, r->job_points);
	}
	if (run->verb == VERB(COMMIT))
		take_point(c, run, r, text);
	else if (run->verb == VERB(COPY))
		take_copy(c, run, r, text);
	else if (run->verb == VERB(VERIFY) && r->damaged_points)
		end_damaged(c, run, r);
	else if (run->verb == VERB(VERIFY))
		end_verified(c, run, r, pinned, *text ? text : count);
	else
		backup_run_end(c, run, HV_OK, *text ? text : count);
}

static void repeat(struct cluster *c, struct backup_run *run, uint32_t verb, const char *text)
{
	_cleanup_free_ char *last =
	    hv_xasprintf("it was interrupted %u times, last because %s", REPEATS_MAX, text);

	text_set(&run->text, text);
	if (++run->repeats < REPEATS_MAX)
		enter(c, run, verb, backoff_us(REPEAT_US, REPEAT_MAX_US, run->repeats));
	else
		backup_run_end(c, run, HV_FAILED, last);
}

/* Only a slice that gets further is free, so the number of steps stays bounded. */
static void take_slice(struct cluster *c, struct backup_run *run, const Hv__BackupResult *r)
{
	if (r->place <= run->place) {
		repeat(c, run, VERB(VERIFY), "the target has not kept the verification's place");
		return;
	}
	run->place = r->place;
	if (r->permille > run->permille && r->permille < 1000)
		run->permille = r->permille;
	run->repeats = run->failures = 0;
	free(steal_ptr(run->text));
	enter(c, run, VERB(VERIFY), 0);
}

static void fail(struct cluster *c, struct backup_run *run, enum hv_rc rc, const char *text)
{
	_cleanup_free_ char *where = hv_xasprintf("on %s: %.440s", node_name(c, run->node), text);
	uint32_t tries = rc == HV_HELD && gate_open(c, GATE_BACKUP_JOBS) ? AWAY_TRIES : JOB_TRIES;

	text_set(&run->text, where);
	if ((*run->job || run->verb == VERB(CONFIGURATION)) && ++run->failures < tries)
		enter(c, run, run->verb, run->failures * JOB_RETRY_US);
	else
		backup_run_end(c, run, rc, where);
}

/* Is the VM not where the READ has taken it to be? */
static bool misplaced(const struct backup_run *run, const Hv__OpResult *res)
{
	bool absent = res->observed == HV__OBSERVED__OBSERVED_ABSENT;

	if (run->verb != VERB(READ) || res->observed == HV__OBSERVED__OBSERVED_UNKNOWN)
		return false;
	return run->live ? absent && res->rc != HV_OK : !absent;
}

/* A time-out without an observation is libvirt's, not the target's. */
static bool is_interruption(const struct backup_run *run, const Hv__OpResult *res)
{
	if (res->rc == HV_TIMEOUT)
		return run->verb == VERB(READ) && res->observed == HV__OBSERVED__OBSERVED_UNKNOWN;
	return res->rc == HV_TRY_AGAIN || res->rc == HV_CANCELLED || res->rc == HV_SUPERSEDED ||
	       res->rc == HV_HYPERVISOR_DOWN || res->rc == HV_LIMIT;
}

void backup_step_result(struct cluster *c, struct operation *op, const Hv__OpResult *res)
{
	struct backup_run *run = backup_run_get(c, op->vm);
	_cleanup_message_ Hv__BackupResult *r =
	    message_unpack(&hv__backup_result__descriptor,
			   res->step ? res->step->data : (ProtobufCBinaryData){0, (uint8_t *)""});
	_cleanup_free_ char *outdated = hv_xstrdup(run->text ? run->text : "it was cancelled");
	const char *text = *res->text ? res->text : hv_rc_text(res->rc);
	bool reads = run->verb == VERB(READ);
	bool found_damage = run->verb == VERB(VERIFY) && r && r->damaged_points;
	bool good = r && (res->rc == HV_OK || found_damage) && result_valid(run, r);

	op_end(c, op, res->rc, res->text);
	run->step_op = 0;
	backup_room_take(c, run, r ? r->room : NULL, res->rc);
	backup_loss_see_target(c, run, r, res);
	if (good && run->verb == VERB(VERIFY) && r->unfinished && gate_open(c, GATE_BACKUP_ROOM))
		take_slice(c, run, r);
	else if (good && !(reads && op->cancel) && !misplaced(run, res))
		take_result(c, run, r, res);
	else if (op_get(c, run->op)->cancel)
		backup_run_end(c, run, HV_CANCELLED, "cancelled");
	else if (op->cancel)
		repeat(c, run, run->verb, outdated);
	else if (misplaced(run, res))
		repeat(c, run, run->verb, "the VM was started or has ended");
	else if (res->rc == HV_TRY_AGAIN && run->verb == VERB(COMMIT))
		repeat(c, run, VERB(READ), text);
	else if (res->rc == HV_NO_CAPACITY && backup_run_tests(run))
		boot_test_lacks_room(c, run, text);
	else if (is_interruption(run, res))
		repeat(c, run, run->verb, text);
	else if (res->rc == HV_OK)
		fail(c, run, HV_PROTOCOL, "the answer is malformed");
	else
		fail(c, run, res->rc, text);
}

void backups_node_off(struct cluster *c, const struct node *n)
{
	for (size_t i = c->backups.n_runs; i-- > 0;) {
		struct backup_run *run = &c->backups.runs[i];

		if (!run->step_op || run->node != n->id)
			continue;
		op_end(c, op_get(c, run->step_op), HV_NODE_LOST, "the host is off");
		run->step_op = 0;
		repeat(c, run, run->verb, "its host was lost");
	}
}

void backups_keep_still(struct cluster *c)
{
	c->backups.still = true;
	while (c->backups.n_waiting)
		backup_run_finish(c, &c->backups.waiting[c->backups.n_waiting - 1], HV_CANCELLED,
				  NULL);
	for (size_t i = c->backups.n_runs; i-- > 0;) {
		struct backup_run *run = &c->backups.runs[i];

		if (run->step_op)
			op_end(c, op_get(c, run->step_op), HV_CANCELLED, NULL);
		run->step_op = 0;
		backup_run_finish(c, run, HV_CANCELLED, NULL);
	}
}
