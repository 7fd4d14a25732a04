/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * days.h - `hvsim run --days N`: two daily backup jobs for months, across a change of summer time.
 *
 * Whenever the cluster is idle, cluster time and the wall clocks leap to the next deadline. The brain
 * cannot tell that from waiting, since an idle cluster writes nothing. Only heartbeats are left out.
 *
 * B1 to B3 (vms_backup.h) hold throughout. Besides:
 *
 * B5: each VM gets one run for each date of a job, soon after it; dates that the cluster has missed get
 *     one run together.
 * B6: a run makes one point. Only a failing target may keep it from that, and the cluster says so.
 * B7: retention keeps pinned points, those made by hand, and the newest good one of each of the last
 *     days. It keeps no more than the job asks for.
 * B8: the VMs of a lost host run again while their target still hangs.
 */
#ifndef HV_TESTS_SIM_DAYS_H
#define HV_TESTS_SIM_DAYS_H

#include "base/duration.h"
#include "tests/sim/vms.h"

#define DAYS_MAX 180 /* the calendar knows one summer */
#define DAYS_VMS 4
#define DAYS_JOBS 2 /* each has a target of its own, with the same number */
#define DAYS_POINTS 128
#define DAYS_ZONE "Europe/Berlin"
#define DAYS_WRITER "5eed"

struct days_job {
	char *name, *target, *schedule;
	uint32_t second; /* of the local day */
	unsigned vms;	 /* it covers the first so many */
	uint32_t last, daily, weekly, monthly, verify_days;
};
extern const struct days_job days_jobs[DAYS_JOBS];

struct days_point {
	char id[9];
	uint64_t time_s;
	bool of_job, pinned;
	bool rotten, damaged; /* a verification turns the first into the second */
};

/* One VM's backups on one target. */
struct days_repo {
	struct days_point points[DAYS_POINTS]; /* oldest first */
	size_t count;
	hv_op_id run;	  /* the job's latest */
	uint64_t begun_s; /* of that run, or of the job */
	unsigned made, failures;
};

/* A step as its host has got it. */
struct days_step {
	struct days_repo *repo;
	uint32_t verb;
	bool of_job, pins;
	uint64_t time_s; /* of the draft */
	char point[9];
	Hv__BackupKeep keep;
};

enum target_health { TARGET_WELL, TARGET_FAILS, TARGET_HANGS };

struct days {
	struct days_repo repos[DAYS_JOBS][DAYS_VMS];
	struct days_step steps[SIM_HOSTS][DAYS_VMS];
	enum target_health health[DAYS_JOBS];
	uint64_t working_s; /* since when no fault has kept the cluster from beginning a run */
};

/* ---- days.c */
bool days_run(uint64_t seed, const struct sim_options *o, struct sim_result *ret);

/* ---- days_repo.c: the calendar, the targets and the checks */
uint64_t days_now_s(const struct sim *s);
uint64_t days_date_after(const struct days_job *job, uint64_t after_s);
/* For a cluster that is idle, and has no run. */
void days_check(struct sim *s, const struct cluster *c);
/* For vms_backup.c. Each does nothing without --days. */
void days_step_begins(struct mind *m, const struct backup_run *run, int k);
bool days_step_hangs(struct sim *s, const struct host *h, int k);
/* Returns the step's result, which chance has put at `rc`. */
enum hv_rc days_step_ends(struct sim *s, const struct host *h, int k, enum hv_rc rc);
void days_step_result(struct mind *m, int k, Hv__BackupResult *r);

#endif
