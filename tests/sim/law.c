/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a case of the law (law.h): its steps, the checks around each, and the advice at the end. */
#include "tests/sim/law_priv.h"

#include <string.h>

#define STATUS_US (60 * SEC)
#define SETTLED_US (120 * SEC) /* apart_grace_s, a watchdog's deadline, and the starts */
#define SHUTDOWN_US (1500 * SEC)

static bool goes_down(const struct host *h)
{
	return h->proc.up && h->proc.mind->site.began_us;
}

static void wait_for_shutdown(struct law *l, const struct host *h)
{
	uint64_t end_us = l->s.now_us + SHUTDOWN_US;

	while (goes_down(h) && l->s.now_us < end_us && !l->s.failed)
		law_wait(l, SEC);
}

static bool all_is_well(struct law *l)
{
	bool well = true;

	LAW_EACH_HOST (l, h)
		well &= law_is_well(l, h) && vms_host_works(h);
	for (int vm = 0; vm < l->n_vms; vm++)
		well &= law_works_on(l, vm) != NULL;
	return well;
}

/* A host that is just back has joined, and no more. */
static void wait_for_join(struct law *l, const struct host *h)
{
	for (unsigned i = 0; i < 100 && !vms_host_works(h); i++)
		law_wait(l, 100 * MS);
	law_wait(l, prng_range(sim_stream(&l->s, STREAM_FAULTS), 0, 3 * SEC));
}

static void take_step(struct law *l, const struct law_step *step)
{
	struct host *h = sim_host(&l->s, step->host);
	_cleanup_message_ Hv__ControlResponse *forecast = NULL;
	struct law_before before;

	l->step = step;
	law_look_before(l, &before);
	forecast = law_ask_what_if(l, step);
	sim_trace(&l->s, "STEP %s:%u", step->kind->name, step->host);
	coverage_add(&l->s.result->coverage, step->kind->name, 1);
	law_host(l, h)->failed |= (step->kind->flags & STEP_FAILS_HOST) != 0;
	step->kind->happen(l, h);
	LAW_EACH_HOST (l, each)
		law_note_lacks(l, each);
	if (step->kind->flags & STEP_IS_FRESH) {
		wait_for_join(l, h);
		law_check_stops(l, &before);
		return;
	}
	wait_for_shutdown(l, h);
	law_wait(l, STATUS_US);
	law_check_status(l);
	if (!all_is_well(l))
		law_wait(l, SETTLED_US - STATUS_US);
	law_check_stops(l, &before);
	law_check_mended(l, &before, step);
	if (forecast)
		law_check_what_if(l, &before, forecast->what_if);
}

static bool applies(struct law *l, const struct law_step *step)
{
	return law_kind_fits(step->kind, l->c.cluster) &&
	       step->kind->applies(l, sim_host(&l->s, step->host));
}

static void play_steps(struct law *l)
{
	for (size_t i = 0; i < l->c.n_steps && !l->s.failed; i++) {
		if (applies(l, &l->c.steps[i]))
			take_step(l, &l->c.steps[i]);
		else
			coverage_add(&l->s.result->coverage, "step that does not apply", 1);
	}
}

static struct law_step any_step(struct prng *r, const struct law_cluster *cluster)
{
	const struct law_kind *kind = &law_kinds[prng_range(r, 0, law_n_kinds - 1)];

	return (struct law_step){kind, (hv_node_id)prng_range(r, 1, cluster->hosts)};
}

/* The first step is a standing state. */
static struct law_case begin_sequence(struct prng *r, uint64_t seed)
{
	struct law_case c = {&law_clusters[seed % LAW_CLUSTERS], seed, .n_steps = 1};

	do
		c.steps[0] = any_step(r, c.cluster);
	while (!(c.steps[0].kind->flags & STEP_STATE) ||
	       !law_kind_fits(c.steps[0].kind, c.cluster));
	return c;
}

static void continue_sequence(struct law *l, struct prng *r)
{
	while (l->c.n_steps < LAW_STEPS && !l->s.failed) {
		struct law_step step = any_step(r, l->c.cluster);

		if ((step.kind->flags & STEP_AT_BOOT) || !applies(l, &step))
			continue;
		l->c.steps[l->c.n_steps] = step;
		take_step(l, &l->c.steps[l->c.n_steps++]);
	}
}

static void report_failure(struct law *l, struct sim_result *result)
{
	_cleanup_free_ char *failure = hv_xstrdup(result->failure);
	char name[LAW_NAME_MAX];

	law_case_name(&l->c, name);
	snprintf(result->failure, sizeof(result->failure), "%s: %s", name, failure);
}

bool law_run(uint64_t number, const struct sim_options *o, struct sim_result *ret)
{
	_cleanup_free_ struct law *l = hv_xcalloc(1, sizeof(*l));
	struct prng r;

	prng_seed(&r, ~number);
	l->c = o->law->cases ? o->law->cases[number - 1] : begin_sequence(&r, number);
	if (o->law->tries_commands && number % 2) /* half of these clusters are healthy */
		l->c.n_steps = 0;
	l->options = *o;
	l->s = (struct sim){.seed = l->c.seed,
			    .mind = &vms_mind,
			    .trace = o->trace,
			    .options = &l->options,
			    .result = ret};
	law_rack_begin(l);
	play_steps(l);
	if (o->law->tries_commands)
		law_try_commands(l, &r, number);
	else if (!o->law->cases)
		continue_sequence(l, &r);
	if (!l->s.failed && !o->law->tries_commands)
		law_follow_advice(l);
	if (l->s.failed)
		report_failure(l, ret);
	ret->simulated_us = l->s.now_us;
	LAW_EACH_HOST (l, h)
		quorum_force_done(&law_host(l, h)->daemon.force);
	sim_end(&l->s);
	return !ret->failure[0];
}
