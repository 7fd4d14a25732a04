/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The course of `hvsim run --days`: leaps from date to date, with a fault or a command at most of them. */
#include "tests/sim/days.h"

#include "tests/sim/faults.h"
#include "tests/sim/scenario_priv.h"

#include <string.h>
#include <sys/param.h>

#define FEBRUARY_S 1708430400 /* 20 February 2024, at noon */
#define SEPTEMBER_S 1726833600
#define LOOK_US (500 * MS)
#define IDLE_US (600 * SEC) /* the cluster is idle again by then */
#define FAILOVER_US (90 * SEC)

static const char given[] =
    "{\"schema\": \"vmha-scenario/1\", \"id\": \"days\", \"settle_s\": 0, \"expect\": {},"
    "\"nodes\": [{\"name\": \"host1\"}, {\"name\": \"host2\"}, {\"name\": \"host3\"}],"
    "\"vms\": [{\"name\": \"vm0\", \"node\": \"host1\"}, {\"name\": \"vm1\", \"node\": \"host2\"},"
    "{\"name\": \"vm2\", \"node\": \"host3\"}, {\"name\": \"vm3\", \"node\": \"host1\"}]}";

static struct {
	const struct sim_options *options;
	struct sim_result *result;
} the;

#define SEND(r, BODY, member, message)                                                             \
	do {                                                                                       \
		Hv__Command cmd = HV__COMMAND__INIT;                                               \
                                                                                                   \
		cmd.body_case = HV__COMMAND__BODY_##BODY;                                          \
		cmd.member = &(message);                                                           \
		cmd_send(r, &cmd, 0);                                                              \
	} while (0)

/* ---- time */

/* As clusterd/background/backup_dates.h. True: a date was missing. */
static bool propose_date(struct host *h)
{
	for (size_t i = 0; i < DAYS_JOBS; i++) {
		const struct backup_job *job =
		    cluster_backup_job(h->proc.mind->c, days_jobs[i].name);
		Hv__BackupDue due = HV__BACKUP_DUE__INIT;
		Hv__Event ev = HV__EVENT__INIT;

		if (!job || job->due_s)
			continue;
		due.job = job->name;
		due.schedule = job->schedule;
		due.time_zone = job->time_zone;
		due.after_s = job->after_s;
		due.due_s = days_date_after(&days_jobs[i], job->after_s);
		ev.body_case = HV__EVENT__BODY_BACKUP_DUE;
		ev.backup_due = &due;
		mind_propose(h->proc.mind, &ev, RL_COMMAND, 0);
		mind_wake(h->proc.mind);
		return true;
	}
	return false;
}

/* Lets a moment pass. True: nothing was under way in it. */
static bool stays_idle(struct sim *s)
{
	struct host *first = admin_host(s);
	uint64_t index = first ? first->proc.applied : 0;
	bool idle = first && !propose_date(first);

	sim_run_until(s, s->now_us + LOOK_US);
	for (const struct host *h = s->hosts; idle && h < s->hosts + s->n; h++) {
		const struct mind *m = h->proc.mind;

		idle = !h->power ||
		       (process_runs(h) && mind_current(m) && !m->n_jobs &&
			h->proc.applied == index && m->inventory_sent &&
			!proposer_count(m->proposer) && node_reachable(cluster_node(m->c, h->id)));
	}
	return idle;
}

static void wait_for(struct sim *s, uint64_t us)
{
	for (uint64_t end = s->now_us + us; !s->failed && s->now_us < end;)
		stays_idle(s);
}

static void leap(struct sim *s, uint64_t us)
{
	s->skipped_us += us;
	for (uint64_t *end = vms_of(s)->locked_us; end < vms_of(s)->locked_us + VMS; end++)
		*end -= MIN(*end, us);
	for (size_t i = 0; i < s->n; i++)
		if (s->hosts[i].proc.up)
			s->hosts[i].proc.mind->time.base_us += us;
	for (size_t i = 0; i < s->n; i++)
		if (s->hosts[i].proc.up)
			mind_wake(s->hosts[i].proc.mind);
}

/* Returns a host of the idle cluster; NULL: the seed has failed. */
static struct mind *until_idle(struct sim *s)
{
	uint64_t end = s->now_us + IDLE_US;

	for (unsigned looks = 0; !s->failed && looks < 2; looks = stays_idle(s) ? looks + 1 : 0)
		if (s->now_us > end)
			sim_fail(s, "L2: the cluster does not come to rest");
	return s->failed ? NULL : admin_host(s)->proc.mind;
}

/* Each leap ends at the brain's next deadline. */
static void pass_until(struct sim *s, uint64_t date_s)
{
	for (struct mind *m; (m = until_idle(s));) {
		uint64_t deadline_us = brain_next_deadline_us(m->c);
		uint64_t now_us = cluster_time_at(&m->time, mind_mono(m));
		uint64_t us = (date_s - MIN(date_s, days_now_s(s))) * SEC;

		if (!cluster_backups(m->c)->n_runs)
			days_check(s, m->c);
		if (!us)
			return;
		leap(s, deadline_us ? MIN(us, deadline_us - MIN(deadline_us, now_us)) : us);
	}
}

static uint64_t next_date(const struct sim *s)
{
	return MIN(days_date_after(&days_jobs[0], days_now_s(s)),
		   days_date_after(&days_jobs[1], days_now_s(s)));
}

/* ---- faults. Each begins a few seconds after a date, and returns when it is over. */

static void heal(struct sim *s)
{
	faults_undo(s);
	memset(vms_of(s)->days->health, 0, sizeof(vms_of(s)->days->health));
	vms_of(s)->days->working_s = days_now_s(s);
}

static void short_fault(struct scenario_run *r, struct prng *p)
{
	static void (*const kinds[])(struct sim *s, struct prng *r) = {
	    fault_kill, fault_pause,	 fault_power,	 fault_reboot,
	    fault_hang, fault_partition, fault_corosync, fault_blackout};

	kinds[prng_range(p, 0, ARRAY_SIZE(kinds) - 1)](&r->s, p);
	wait_for(&r->s, prng_range(p, SEC, 20 * SEC));
}

static bool all_run(struct scenario_run *r)
{
	unsigned count = 0;

	for (size_t i = 0; i < r->s.n; i++)
		for (int k = 0; r->s.hosts[i].power && k < DAYS_VMS; k++)
			count += vms_dom(&r->s, r->s.hosts[i].id, k)->state == DOM_RUNNING;
	return count == DAYS_VMS;
}

static void lose_host(struct scenario_run *r, struct prng *p)
{
	struct sim *s = &r->s;
	uint64_t end = s->now_us + FAILOVER_US + r->w->lease_us;

	/* Two lost hosts of three end the quorum. */
	for (size_t i = 0; i < s->n; i++)
		if (!s->hosts[i].power)
			return;
	for (size_t i = 0; i < DAYS_JOBS; i++)
		r->w->days->health[i] = TARGET_HANGS;
	host_power_off(s, &s->hosts[prng_range(p, 0, s->n - 1)]);
	while (!s->failed && !all_run(r) && s->now_us < end)
		stays_idle(s);
	if (!all_run(r))
		sim_fail(s, "B8: the VMs of a lost host wait while the targets hang");
	memset(r->w->days->health, 0, sizeof(r->w->days->health));
	pass_until(s, days_now_s(s) + prng_range(p, 0, 2 * DAY_S));
}

static void lose_target(struct scenario_run *r, struct prng *p)
{
	r->w->days->health[prng_range(p, 0, DAYS_JOBS - 1)] = TARGET_FAILS;
	pass_until(&r->s, days_now_s(&r->s) + prng_range(p, 0, 3 * DAY_S));
}

/* Begins when all runs have ended, so that B5 can tell the one that is made up from them. */
static void lose_site(struct scenario_run *r, struct prng *p)
{
	pass_until(&r->s, days_now_s(&r->s) + 1800);
	for (size_t i = 0; i < r->s.n; i++)
		host_power_off(&r->s, &r->s.hosts[i]);
	wait_for(&r->s, 5 * SEC);
	leap(&r->s, prng_range(p, 0, 3 * DAY_S) * SEC);
}

static void move_vm(struct scenario_run *r, struct prng *p)
{
	int k = (int)prng_range(p, 0, DAYS_VMS - 1);

	cmd_vm_migrate(r, k, r->s.hosts[prng_range(p, 0, r->s.n - 1)].name);
}

static void stop_vm(struct scenario_run *r, struct prng *p)
{
	int k = (int)prng_range(p, 0, DAYS_VMS - 1);

	cmd_vm_stop(r, k, false);
	pass_until(&r->s, next_date(&r->s) - 2);
	wait_for(&r->s, prng_range(p, 2 * SEC, 8 * SEC));
	cmd_vm_start(r, k, "");
}

static void rot_point(struct scenario_run *r, struct prng *p)
{
	struct days_repo *repo = &r->w->days->repos[0][prng_range(p, 0, DAYS_VMS - 1)];

	for (size_t i = repo->count - MIN(repo->count, prng_range(p, 1, 9)); i < repo->count; i++)
		repo->points[i].rotten = true;
}

/* The command comes later, because a VM has one run at a time. */
static void pin_or_back_up(struct scenario_run *r, struct prng *p)
{
	size_t job = prng_range(p, 0, DAYS_JOBS - 1), k = prng_range(p, 0, days_jobs[job].vms - 1);
	struct days_repo *repo = &r->w->days->repos[job][k];
	Hv__BackupUpkeep pin = HV__BACKUP_UPKEEP__INIT;
	Hv__VmBackup backup = HV__VM_BACKUP__INIT;

	pass_until(&r->s, days_now_s(&r->s) + 1800);
	backup.name = pin.name = r->w->name[k];
	backup.target = pin.target = days_jobs[job].target;
	if (!repo->count || prng_chance(p, 300)) {
		SEND(r, VM_BACKUP, vm_backup, backup);
		return;
	}
	pin.verb = HV__BACKUP_WORK__VERB__PIN;
	pin.point = repo->points[prng_range(p, 0, repo->count - 1)].id;
	pin.note = prng_chance(p, 800) ? "note" : "";
	SEND(r, BACKUP_UPKEEP, backup_upkeep, pin);
}

static const struct {
	const char *name;
	unsigned permille; /* of the dates */
	void (*fn)(struct scenario_run *r, struct prng *p);
} episodes[] = {
    {"short fault", 300, short_fault},
    {"host lost for days", 70, lose_host},
    {"target lost for days", 40, lose_target},
    {"site off for days", 40, lose_site},
    {"migration", 80, move_vm},
    {"VM stopped", 50, stop_vm},
    {"points rot", 50, rot_point},
    {"pin or backup by hand", 150, pin_or_back_up},
};

static void one_date(struct scenario_run *r)
{
	struct sim *s = &r->s;
	struct prng p;
	uint64_t x;

	prng_seed(&p, prng_next(sim_stream(s, STREAM_FAULTS)));
	x = prng_range(&p, 0, 999);
	pass_until(s, next_date(s) - 2);
	wait_for(s, prng_range(&p, 3 * SEC, 9 * SEC));
	for (size_t i = 0; !s->failed && i < ARRAY_SIZE(episodes); x -= episodes[i++].permille) {
		if (x >= episodes[i].permille)
			continue;
		if (sim_inject(s, episodes[i].name))
			episodes[i].fn(r, &p);
		heal(s);
		return;
	}
}

/* ---- the whole */

static void add_job(struct scenario_run *r, size_t i)
{
	const struct days_job *job = &days_jobs[i];
	_cleanup_free_ char *location = hv_xasprintf("/%s", job->target);
	char *vms[] = {r->w->name[0], r->w->name[1]};
	Hv__BackupTargetAdd target_add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;
	Hv__BackupJobAdd add = HV__BACKUP_JOB_ADD__INIT;
	Hv__BackupKeep keep = HV__BACKUP_KEEP__INIT;

	target.name = add.target = job->target;
	target.location = location;
	target.password = "simulated";
	target.writer = DAYS_WRITER;
	target_add.target = &target;
	SEND(r, BACKUP_TARGET_ADD, backup_target_add, target_add);
	keep.last = job->last;
	keep.daily = job->daily;
	keep.weekly = job->weekly;
	keep.monthly = job->monthly;
	keep.time_zone = DAYS_ZONE;
	add.name = job->name;
	add.all = job->vms == DAYS_VMS;
	add.vms = vms;
	add.n_vms = add.all ? 0 : job->vms;
	add.schedule = job->schedule;
	add.keep = &keep;
	add.verify_days = job->verify_days;
	SEND(r, BACKUP_JOB_ADD, backup_job_add, add);
	for (size_t k = 0; k < DAYS_VMS; k++)
		r->w->days->repos[i][k].begun_s = days_now_s(&r->s);
}

/* Odd seeds see summer time begin, and even ones see it end. */
static void play(struct scenario_run *r)
{
	_cleanup_free_ struct days *days = hv_xcalloc(1, sizeof(*days));
	struct sim *s = &r->s;
	uint64_t first_s = s->seed % 2 ? FEBRUARY_S : SEPTEMBER_S;

	r->options = (struct sim_options){.backups = true,
					  .days = the.options->days,
					  .drop = the.options->drop,
					  .n_drop = the.options->n_drop};
	r->w->days = days;
	r->w->keep_log = false;
	streams_start(s);
	vms_backup_setup(s);
	leap(s, (first_s - days_now_s(s)) * SEC);
	until_idle(s);
	for (size_t i = 0; i < DAYS_JOBS; i++)
		add_job(r, i);
	while (!s->failed && days_now_s(s) < first_s + (uint64_t)r->options.days * DAY_S)
		one_date(r);
	pass_until(s, days_now_s(s) + 1800);
	if (!s->failed && !all_run(r))
		sim_fail(s, "L1: a VM does not run at the end");
	*the.result = r->result;
	the.result->simulated_us = s->now_us;
	r->w->days = NULL;
}

bool days_run(uint64_t seed, const struct sim_options *o, struct sim_result *ret)
{
	_cleanup_free_ char *why = NULL;
	struct scenario *sc = NULL;

	the.options = o;
	the.result = ret;
	hv_assert(scenario_read(given, strlen(given), &sc, &why) == HV_OK);
	why = scenario_play_by(sc, seed, o->trace, play);
	scenario_free(sc);
	snprintf(ret->failure, sizeof(ret->failure), "%s", why ? why : "");
	return !why;
}
