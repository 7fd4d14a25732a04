/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/protection_keeper.h"

#include "base/clock.h"
#include "clusterd/requests/forecast_answer.h"
#include "resource/forecast/protection.h"
#include "resource/state/record.h"

#include <sys/param.h>

#define PAUSE_MIN_US (300 * HV_US_PER_MS) /* changes come in bursts */
#define PAUSE_FAILED_MIN_US (10 * HV_US_PER_S)
#define PAUSE_FAILED_MAX_US (300 * HV_US_PER_S)
#define YIELD_US (500 * HV_US_PER_MS)
#define RUN_LIMIT_MS 300000
#define SHORT_RUN_CPU_US (250 * HV_US_PER_MS) /* no request waits for a longer one */
#define SHORT_RUN_US HV_US_PER_S
#define RUNS_AWAITED 3		      /* by one request, while the state goes on changing */
#define OVERDUE_US (60 * HV_US_PER_S) /* a run that takes longer leaves all VMs unknown */

struct stamp {
	uint64_t frame; /* hosts, rules, storages and settings */
	uint64_t vms;	/* and the hosts' loads */
};

struct run {
	struct protection *result;
	struct stamp stamp;
	uint64_t cpu_us;
};

struct protection_keeper {
	struct forecaster *forecaster;
	void (*wake)(void *user);
	void *user;
	struct run last;
	uint64_t runs;
	uint64_t failed_pause_us; /* 0: the last run has not failed */
	struct forecast_job *job;
	uint64_t yields_until_us; /* 0: no VM is being resumed */
	struct stamp job_stamp;
	uint64_t began_us, pause_until_us;
	uint64_t digest; /* of the state that was looked at last */
	struct stamp stamp;
};

static void done(void *user, Hv__ForecastAnswer *answer, const char *failure _unused_)
{
	struct protection_keeper *k = user;

	k->job = NULL;
	k->runs++;
	protection_free(k->last.result);
	if (answer) {
		k->last =
		    (struct run){forecast_answer_protection(answer), k->job_stamp, answer->cpu_us};
		k->failed_pause_us = 0;
		k->pause_until_us = mono_us() + PAUSE_MIN_US + 2 * answer->cpu_us;
	} else {
		k->last = (struct run){0};
		k->failed_pause_us =
		    MIN(MAX(2 * k->failed_pause_us, PAUSE_FAILED_MIN_US), PAUSE_FAILED_MAX_US);
		k->pause_until_us = mono_us() + k->failed_pause_us;
	}
	k->wake(k->user);
}

static struct stamp stamp_of(const struct cluster *c)
{
	struct stamp s = {0};

	for (size_t i = 0; i < cluster_vm_count(c); i++)
		s.vms += cluster_vm_at(c, i)->forecast_hash;
	s.frame = cluster_forecast_stamp(c) - s.vms;
	for (size_t i = 0; i < cluster_node_count(c); i++)
		s.vms = record_mix(s.vms, cluster_node_at(c, i)->other_load_mib);
	return s;
}

static bool is_fresh(struct protection_keeper *k, const struct cluster *c)
{
	if (k->digest != cluster_digest(c))
		k->stamp = stamp_of(c);
	k->digest = cluster_digest(c);
	return k->last.result && k->last.stamp.frame == k->stamp.frame &&
	       k->last.stamp.vms == k->stamp.vms;
}

/* After is_fresh(). */
static void begin(struct protection_keeper *k, const struct cluster *c)
{
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	const struct forecast_order order = {
	    .lane = FORECAST_BACKGROUND, .question = &q, .done = done, .user = k};

	q.limit_ms = RUN_LIMIT_MS;
	q.body_case = HV__FORECAST_QUESTION__BODY_PROTECTION;
	k->job_stamp = k->stamp;
	k->began_us = mono_us();
	k->job = forecaster_start(k->forecaster, c, &order);
}

/* A migrated guest stands still until it is resumed, and starting a forecast would take a processor from that. */
static bool yields(struct protection_keeper *k, const struct cluster *c, uint64_t now_us)
{
	if (!cluster_vms_in_state(c, VM_RESUMING))
		k->yields_until_us = 0;
	else if (!k->yields_until_us)
		k->yields_until_us = now_us + YIELD_US;
	return now_us < k->yields_until_us;
}

uint64_t protection_keeper_look(struct protection_keeper *k, const struct cluster *c,
				uint64_t now_us)
{
	if (yields(k, c, now_us))
		return k->yields_until_us;
	if (k->job)
		return 0;
	if (now_us < k->pause_until_us)
		return k->pause_until_us;
	if (is_fresh(k, c))
		return 0;
	begin(k, c);
	return k->job ? 0 : now_us + PAUSE_MIN_US;
}

void protection_keeper_show(struct protection_keeper *k, struct view *v)
{
	v->protection = k->last.result;
	v->protection_failed = k->failed_pause_us != 0;
	v->protection_fresh = is_fresh(k, v->c);
	v->protection_recent = k->last.result && k->last.stamp.frame == k->stamp.frame &&
			       (!k->job || mono_us() < k->began_us + OVERDUE_US);
}

bool protection_keeper_ask(struct protection_keeper *k, struct view *v, uint64_t *ticket)
{
	protection_keeper_show(k, v);
	if (v->protection_fresh || !v->current || k->failed_pause_us ||
	    k->last.cpu_us > SHORT_RUN_CPU_US)
		return true;
	if (!*ticket)
		*ticket = k->runs + RUNS_AWAITED;
	if (k->runs >= *ticket)
		return true;
	if (!k->job)
		begin(k, v->c);
	return mono_us() > k->began_us + SHORT_RUN_US;
}

uint64_t protection_keeper_runs(const struct protection_keeper *k)
{
	return k->runs;
}

struct protection_keeper *protection_keeper_new(struct forecaster *f, void (*wake)(void *user),
						void *user)
{
	struct protection_keeper *k = hv_xcalloc(1, sizeof(*k));

	*k = (struct protection_keeper){.forecaster = f, .wake = wake, .user = user};
	return k;
}

void protection_keeper_free(struct protection_keeper *k)
{
	if (!k)
		return;
	forecast_cancel(k->job);
	protection_free(k->last.result);
	free(k);
}
