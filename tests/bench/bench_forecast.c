/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The forecast in a large cluster: the loss of one host, and the protection of all VMs. */
#include "base/clock.h"
#include "clusterd/effects/trial_answer.h"
#include "clusterd/requests/forecaster.h"
#include "proto/effect_list.h"
#include "proto/message.h"
#include "resource/forecast/protection.h"
#include "resource/forecast/setback.h"
#include "resource/forecast/what_if.h"
#include "resource/state/level.h"
#include "tests/bench/bench.h"
#include "tests/bench/rack.h"

#include <stdio.h>

#define WHAT_IFS 9
#define PROTECTIONS 3

static const struct rack_size sizes[] = {
    {"forecast_100_vms_3_nodes", 100, 3, false},
    {"forecast_1000_vms_16_nodes", 1000, 16, false},
    {"forecast_10000_vms_32_nodes", 10000, 32, false},
};

/* Two VMs of each ten have a rule. tests/bench/forecast gives Pacemaker the same. */
static void add_rules(struct rack *r)
{
	static const Hv__RuleKind kinds[] = {HV__RULE_KIND__RULE_APART, HV__RULE_KIND__RULE_AFTER,
					     HV__RULE_KIND__RULE_TOGETHER};

	for (unsigned i = 0; i + 1 < r->size->vms; i += 10) {
		char name[16],
		    *vms[] = {cluster_vm_at(r->c, i)->name, cluster_vm_at(r->c, i + 1)->name};
		Hv__RuleAdd add = HV__RULE_ADD__INIT;
		Hv__Command cmd = HV__COMMAND__INIT;

		snprintf(name, sizeof(name), "rule%u", i);
		add.name = name;
		add.kind = kinds[i / 10 % ARRAY_SIZE(kinds)];
		add.hard = add.mandatory = true;
		add.vms = vms;
		add.n_vms = ARRAY_SIZE(vms);
		cmd.body_case = HV__COMMAND__BODY_RULE_ADD;
		cmd.rule_add = &add;
		rack_command(r, &cmd);
		rack_all_succeed(r);
	}
}

/* A drain, which moves as many VMs as the loss of its host does. Returns the median; 0: the answer is wrong. */
static uint64_t dry_run_ns(const struct rack *r, const struct image *state)
{
	Hv__TrialCommand item = HV__TRIAL_COMMAND__INIT, *list = &item;
	Hv__ForecastTrial q = HV__FORECAST_TRIAL__INIT;
	Hv__NodeDrain drain = HV__NODE_DRAIN__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	uint64_t ns[WHAT_IFS];
	bool ok = true;

	cmd.body_case = HV__COMMAND__BODY_NODE_DRAIN;
	cmd.node_drain = &drain;
	item.command = &cmd;
	item.prepared = true;
	q.commands = &list;
	q.n_commands = q.proposer = 1;
	q.topics = ~TOPIC(PROTECTION);
	for (size_t i = 0; i < WHAT_IFS; i++) {
		uint64_t began = bench_now_ns();
		_cleanup_message_ Hv__TryResponse *answer = NULL;

		drain.node = cluster_node_at(r->c, i % r->size->nodes)->name;
		answer = trial_answer(&q, state);
		ns[i] = bench_now_ns() - began;
		ok = ok && answer->effects->n_effects;
	}
	bench_emit_spread(r->size->name, "dry_run", "ms", 1000000, ns, WHAT_IFS);
	return ok ? ns[WHAT_IFS / 2] : 0;
}

/* False: an answer is wrong, for there is room for all. */
static bool measure(const struct rack *r, const struct image *state)
{
	uint64_t ns[WHAT_IFS], dry_ns;
	bool ok = cluster_rule_count(r->c) == r->size->vms / 10 && !r->c->uneasy.count;

	for (size_t i = 0; i < WHAT_IFS; i++) {
		hv_node_id host = (hv_node_id)(i % r->size->nodes + 1);
		uint64_t began = bench_now_ns();
		struct what_if *w =
		    what_if_ask(state, &(struct what_if_question){.lose = &host, .n_lose = 1});

		ok = ok && w->n_vms >= cluster_node_vm_count(r->c, host) &&
		     cluster_vms_in_state(w->after, VM_RUNNING) == r->size->vms;
		what_if_free(w);
		ns[i] = bench_now_ns() - began;
	}
	bench_emit_spread(r->size->name, "what_if_lose", "ms", 1000000, ns, WHAT_IFS);
	dry_ns = dry_run_ns(r, state);
	ok = ok && dry_ns;
	bench_emit(r->size->name, "dry_run_over_what_if", (double)dry_ns / (double)ns[WHAT_IFS / 2],
		   "ratio", WHAT_IFS);
	for (size_t i = 0; i < PROTECTIONS; i++) {
		uint64_t began = bench_now_ns();
		struct protection *p = protection_of(state, NULL, NULL);

		ok = ok && !p->n_vms;
		protection_free(p);
		ns[i] = bench_now_ns() - began;
	}
	bench_emit_spread(r->size->name, "protection", "ms", 1000000, ns, PROTECTIONS);
	for (size_t i = 0; i < PROTECTIONS; i++) {
		uint64_t began = bench_now_ns();
		struct setback s = setback_between(state, state, &(struct effort){0});

		ok = ok && !s.vms->vms.count;
		setback_done(&s);
		ns[i] = bench_now_ns() - began;
	}
	bench_emit_spread(r->size->name, "command_check", "ms", 1000000, ns, PROTECTIONS);
	return ok;
}

/* The least time of some runs. */
static uint64_t protection_ns(const struct rack *r, size_t *ret_lacking_zones)
{
	struct image *state = brain_encode(r->c);
	uint64_t least = UINT64_MAX;

	for (size_t i = 0; i < PROTECTIONS; i++) {
		uint64_t began = bench_now_ns();
		struct protection *p = protection_of(state, NULL, NULL);
		uint64_t ns = bench_now_ns() - began;

		least = ns < least ? ns : least;
		*ret_lacking_zones = 0;
		for (size_t k = 0; k < p->n_zones; k++)
			*ret_lacking_zones += p->zones[k]->n_lacks > 0;
		protection_free(p);
	}
	image_unref(state);
	return least;
}

/* Returns the number of zones whose loss leaves VMs down. */
static size_t measure_with_zones(struct rack *r, unsigned zones, uint64_t without_ns)
{
	char zone[16], metric[48];
	size_t lacking = 0;
	uint64_t ns;

	for (unsigned i = 0; i < r->size->nodes; i++) {
		Hv__Command cmd = HV__COMMAND__INIT;
		Hv__ZoneSet set = HV__ZONE_SET__INIT;

		snprintf(zone, sizeof(zone), "zone%u", i % zones);
		set.node = cluster_node_at(r->c, i)->name;
		set.zone = zone;
		cmd.body_case = HV__COMMAND__BODY_ZONE_SET;
		cmd.zone_set = &set;
		rack_command(r, &cmd);
	}
	rack_all_succeed(r);
	ns = protection_ns(r, &lacking);
	snprintf(metric, sizeof(metric), "protection_%u_zones", zones);
	bench_emit(r->size->name, metric, (double)ns / 1e6, "ms", PROTECTIONS);
	snprintf(metric, sizeof(metric), "protection_%u_zones_ratio", zones);
	bench_emit(r->size->name, metric, (double)ns / (double)without_ns, "ratio", PROTECTIONS);
	return lacking;
}

/* The hosts have room for the loss of a quarter of them, and not for that of a half. */
static bool measure_zones(struct rack *r)
{
	uint64_t without_ns = protection_ns(r, &(size_t){0});

	return measure_with_zones(r, 4, without_ns) == 0 &&
	       measure_with_zones(r, 2, without_ns) > 0;
}

static uint64_t child_cpu_ns; /* 0: the forecast has failed */

static void on_answer(void *loop, Hv__ForecastAnswer *answer, const char *failure)
{
	child_cpu_ns = answer ? answer->cpu_us * 1000 : 0;
	qb_loop_stop(loop);
}

/* A what-if as clusterd asks it: the processor time of the main loop, and of the child. */
static bool measure_in_child(const struct rack *r)
{
	qb_loop_t *loop = qb_loop_create();
	struct forecaster *f = forecaster_new(loop);
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	Hv__ForecastWhatIf what_if = HV__FORECAST_WHAT_IF__INIT;
	uint64_t loop_ns[WHAT_IFS], child_ns[WHAT_IFS];
	bool ok = true;

	what_if.lose = (hv_node_id[]){1};
	what_if.n_lose = 1;
	what_if.keeps_quorum = true;
	q.limit_ms = 600000;
	q.body_case = HV__FORECAST_QUESTION__BODY_WHAT_IF;
	q.what_if = &what_if;
	for (size_t i = 0; i < WHAT_IFS; i++) {
		uint64_t began_us = clock_us(CLOCK_THREAD_CPUTIME_ID);

		forecaster_start(f, r->c,
				 &(struct forecast_order){.lane = FORECAST_QUESTION,
							  .question = &q,
							  .done = on_answer,
							  .user = loop});
		qb_loop_run(loop);
		loop_ns[i] = (clock_us(CLOCK_THREAD_CPUTIME_ID) - began_us) * 1000;
		child_ns[i] = child_cpu_ns;
		ok = ok && child_cpu_ns;
	}
	bench_emit_spread(r->size->name, "what_if_loop_cpu", "ms", 1000000, loop_ns, WHAT_IFS);
	bench_emit_spread(r->size->name, "what_if_child_cpu", "ms", 1000000, child_ns, WHAT_IFS);
	forecaster_free(f);
	qb_loop_destroy(loop);
	return ok;
}

bool bench_forecast(void)
{
	bool ok = true;

	for (size_t i = 0; i < (bench_short ? 1 : ARRAY_SIZE(sizes)) && ok; i++) {
		struct rack *r = rack_new(&sizes[i]);
		struct image *state;

		r->level = HV_LEVEL;
		rack_view(r);
		add_rules(r);
		state = brain_encode(r->c);
		ok = cluster_feature(r->c) == HV_LEVEL && measure_in_child(r) &&
		     measure(r, state) && measure_zones(r);
		if (!ok)
			fprintf(stderr, "hvbench: %s: not every VM comes back\n", sizes[i].name);
		image_unref(state);
		rack_free(r);
	}
	return ok;
}
