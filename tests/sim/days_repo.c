/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The targets of `hvsim run --days`, with retention as shipped, and the checks B5 to B7 (days.h). */
#include "tests/sim/days.h"

#include "backup/retention.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#define SOON_S 900
#define JOB_TRIES 3
#define SUMMER_S 1711846800 /* 31 March 2024, 01:00 UTC */
#define WINTER_S 1729990800 /* 27 October */
#define VERB(name) HV__BACKUP_WORK__VERB__##name

/* Summer time skips 02:30 once, and repeats it once. By UTC, 01:30 is on one day in winter and on another in summer. */
const struct days_job days_jobs[DAYS_JOBS] = {
    {"nightly", "nas", "02:30", 9000, DAYS_VMS, .daily = 7, .weekly = 4, .monthly = 2,
     .verify_days = 7},
    {"offsite", "cloud", "01:30", 5400, 2, .last = 1, .daily = 3},
};

/* ---- the calendar, without the C library on which retention relies */

uint64_t days_now_s(const struct sim *s)
{
	return host_wall_ms(s, &s->hosts[0]) / 1000;
}

static bool is_summer(uint64_t time_s)
{
	return time_s >= SUMMER_S && time_s < WINTER_S;
}

static uint64_t local_day(uint64_t time_s)
{
	return (time_s + (is_summer(time_s) ? 7200 : 3600)) / DAY_S;
}

uint64_t days_date_after(const struct days_job *job, uint64_t after_s)
{
	for (uint64_t day = local_day(after_s);; day++) {
		uint64_t local_s = day * DAY_S + job->second;
		uint64_t due_s = local_s - (is_summer(local_s - 7200) ? 7200 : 3600);

		if (due_s > after_s)
			return due_s;
	}
}

/* ---- runs */

static size_t job_of_target(const char *target)
{
	return strcmp(target, days_jobs[0].target) != 0;
}

static void check_on_time(struct sim *s, size_t job, int k)
{
	const struct days *d = vms_of(s)->days;
	uint64_t due_s = days_date_after(&days_jobs[job], d->repos[job][k].begun_s);

	if (days_now_s(s) > MAX(due_s, d->working_s) + SOON_S)
		sim_fail(s, "B5: %s has had no run of job %s %" PRIu64 " s after its date",
			 vms_of(s)->name[k], days_jobs[job].name, days_now_s(s) - due_s);
}

static void run_begins(struct sim *s, size_t job, int k, const struct operation *run)
{
	struct days_repo *repo = &vms_of(s)->days->repos[job][k];
	/* The cluster's date may lag by the time that a message takes. */
	uint64_t begun_s = run->wall_ms / 1000 + 1;

	if ((unsigned)k >= days_jobs[job].vms ||
	    days_date_after(&days_jobs[job], repo->begun_s) > begun_s)
		sim_fail(s, "B5: %s gets a run of job %s that is not due", vms_of(s)->name[k],
			 days_jobs[job].name);
	check_on_time(s, job, k);
	repo->run = run->id;
	repo->begun_s = begun_s;
	repo->made = repo->failures = 0;
	coverage_add(&s->result->coverage, "run of a job", 1);
}

void days_check(struct sim *s, const struct cluster *c)
{
	for (size_t job = 0; job < DAYS_JOBS; job++)
		for (int k = 0; k < (int)days_jobs[job].vms; k++) {
			struct days_repo *repo = &vms_of(s)->days->repos[job][k];
			const struct backup_record *r = backup_record_find(
			    cluster_vm(c, vms_of(s)->uuid[k]), days_jobs[job].target);

			check_on_time(s, job, k);
			if (repo->run && !repo->made &&
			    (repo->failures < JOB_TRIES || !r || r->outcome != BACKUP_FAILED))
				sim_fail(s, "B6: job %s has made no point of %s, after %u failures",
					 days_jobs[job].name, vms_of(s)->name[k], repo->failures);
			repo->run = 0;
		}
}

/* ---- retention */

static void choose(const struct days_step *step, const char *job, uint64_t now_s, bool *ret_stays)
{
	Hv__BackupPoint facts[DAYS_POINTS], *list[DAYS_POINTS] = {0};

	for (size_t i = 0; i < step->repo->count; i++) {
		struct days_point *p = &step->repo->points[i];

		list[i] = &facts[i];
		hv__backup_point__init(&facts[i]);
		facts[i].id = p->id;
		facts[i].time_s = p->time_s;
		facts[i].writer = DAYS_WRITER;
		facts[i].job = p->of_job ? (char *)job : "";
		facts[i].pin = p->pinned ? "note" : "";
		facts[i].damaged = p->damaged;
	}
	retention_choose(&step->keep, step->of_job ? job : "", DAYS_WRITER, now_s, list,
			 step->repo->count, ret_stays);
}

static void check_choice(struct sim *s, const struct days_job *job, const struct days_repo *repo,
			 const bool *stays)
{
	unsigned days = 0, kept = 0;
	uint64_t day = 0;

	for (size_t i = repo->count; i-- > 0;) {
		const struct days_point *p = &repo->points[i];
		bool counts = p->of_job && !p->pinned && !p->damaged;
		bool newest_of_day = counts && local_day(p->time_s) != day;

		if (newest_of_day)
			day = local_day(p->time_s);
		days += newest_of_day;
		kept += counts && stays[i];
		if (!stays[i] && (p->pinned || !p->of_job || (newest_of_day && days <= job->daily)))
			sim_fail(s, "B7: job %s removes point %s, %s", job->name, p->id,
				 p->pinned    ? "which is pinned"
				 : !p->of_job ? "which was made by hand"
					      : "the last good one of its day");
	}
	if (kept > job->last + job->daily + job->weekly + job->monthly)
		sim_fail(s, "B7: job %s keeps %u points", job->name, kept);
}

static void apply_retention(struct sim *s, const struct days_step *step, const struct days_job *job)
{
	struct days_repo *repo = step->repo;
	bool stays[DAYS_POINTS];
	size_t left = 0;

	choose(step, job->name, days_now_s(s), stays);
	if (step->of_job)
		check_choice(s, job, repo, stays);
	for (size_t i = 0; i < repo->count; i++)
		if (stays[i])
			repo->points[left++] = repo->points[i];
	if (!step->of_job && left < repo->count)
		sim_fail(s, "B7: a backup by hand removes points");
	coverage_add(&s->result->coverage, "point removed", repo->count - left);
	repo->count = left;
}

/* ---- steps */

static struct days_step *step_of(struct sim *s, const struct host *h, int k)
{
	return vms_of(s)->days && k >= 0 && k < DAYS_VMS ? &vms_of(s)->days->steps[h->id - 1][k]
							 : NULL;
}

static size_t job_of_step(struct sim *s, const struct days_step *step, int k)
{
	return step->repo != &vms_of(s)->days->repos[0][k];
}

static struct days_point *point_of(const struct days_step *step)
{
	for (size_t i = 0; i < step->repo->count; i++)
		if (strcmp(step->repo->points[i].id, step->point) == 0)
			return &step->repo->points[i];
	return NULL;
}

void days_step_begins(struct mind *m, const struct backup_run *run, int k)
{
	struct days_step *step = step_of(m->s, m->h, k);
	const struct backup_job *job = backup_job_of(m->c, run);
	size_t target = job_of_target(run->target);

	if (!step)
		return;
	*step =
	    (struct days_step){.repo = &vms_of(m->s)->days->repos[target][k],
			       .verb = run->verb,
			       .of_job = job,
			       .pins = *run->note,
			       .time_s = run->verb == VERB(READ) ? days_now_s(m->s) : run->time_s,
			       .keep = HV__BACKUP_KEEP__INIT};
	if (run->verb == VERB(COMMIT)) /* the same draft gives the same point */
		snprintf(step->point, sizeof(step->point), "%08x", (unsigned)run->time_s);
	else
		snprintf(step->point, sizeof(step->point), "%s", run->point);
	if (!job)
		return;
	step->keep.last = job->last;
	step->keep.daily = job->daily;
	step->keep.weekly = job->weekly;
	step->keep.monthly = job->monthly;
	step->keep.time_zone = strcmp(job->time_zone, DAYS_ZONE) == 0 ? DAYS_ZONE : "UTC";
	/* A verification that has stepped aside may go on after a later run has begun. */
	if (run->op != step->repo->run && run->verb == VERB(READ))
		run_begins(m->s, target, k, cluster_op(m->c, run->op));
}

bool days_step_hangs(struct sim *s, const struct host *h, int k)
{
	const struct days_step *step = step_of(s, h, k);

	return step && vms_of(s)->days->health[job_of_step(s, step, k)] == TARGET_HANGS;
}

static void commit(struct sim *s, const struct days_step *step, int k)
{
	const struct days_job *job = &days_jobs[job_of_step(s, step, k)];
	struct days_repo *repo = step->repo;

	if (!point_of(step)) {
		struct days_point *p = &repo->points[repo->count++];

		hv_assert(repo->count <= DAYS_POINTS);
		*p = (struct days_point){.time_s = step->time_s, .of_job = step->of_job};
		memcpy(p->id, step->point, sizeof(p->id));
		if (step->of_job && ++repo->made > 1)
			sim_fail(s, "B6: one run of job %s makes two points of %s", job->name,
				 vms_of(s)->name[k]);
	}
	apply_retention(s, step, job);
}

enum hv_rc days_step_ends(struct sim *s, const struct host *h, int k, enum hv_rc rc)
{
	struct days_step *step = step_of(s, h, k);

	if (!step || rc == HV_CANCELLED)
		return rc;
	if (vms_of(s)->days->health[job_of_step(s, step, k)] != TARGET_WELL)
		rc = HV_IO;
	if (rc == HV_TRY_AGAIN && step->verb == VERB(COMMIT) && point_of(step))
		rc = HV_OK; /* the draft's data is not gone: it has its point */
	step->repo->failures += rc == HV_IO && step->of_job;
	if (rc != HV_OK && rc != HV_HYPERVISOR_DOWN) /* that is a lost answer */
		return rc;
	if (step->verb == VERB(COMMIT))
		commit(s, step, k);
	if (step->verb == VERB(PIN) && point_of(step))
		point_of(step)->pinned = step->pins;
	for (size_t i = 0; step->verb == VERB(VERIFY) && i < step->repo->count; i++)
		step->repo->points[i].damaged = step->repo->points[i].rotten;
	return rc;
}

void days_step_result(struct mind *m, int k, Hv__BackupResult *r)
{
	struct days_step *step = step_of(m->s, m->h, k);

	if (!step)
		return;
	r->draft->time_s = r->point->time_s = step->time_s;
	if (step->verb == VERB(COMMIT))
		r->point->id = step->point;
	r->points = (uint32_t)step->repo->count;
	r->damaged_points = r->unreadable_points = 0;
	r->newest_good_s = 0;
	for (size_t i = 0; i < step->repo->count; i++) {
		r->damaged_points += step->repo->points[i].damaged;
		if (!step->repo->points[i].damaged)
			r->newest_good_s = step->repo->points[i].time_s;
	}
}
