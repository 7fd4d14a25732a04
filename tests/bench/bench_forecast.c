/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The forecast in a large cluster: the loss of one host, and the protection of all VMs. */
#include "base/clock.h"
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

/* False: an answer is wrong, for there is room for all. */
static bool measure(const struct rack *r, const struct image *state)
{
	uint64_t ns[WHAT_IFS];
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

struct child_times {
	qb_loop_t *loop;
	struct forecaster *forecaster;
	uint64_t loop_cpu_ns, child_cpu_ns, whole_ns;
	bool failed;
};

static void on_answer(void *user, Hv__ForecastAnswer *answer, const char *failure)
{
	struct child_times *t = user;

	t->failed |= !answer || (answer->trial && !answer->trial->effects->n_effects);
	t->child_cpu_ns = answer ? answer->cpu_us * 1000 : 0;
	qb_loop_stop(t->loop);
}

static void ask_child(struct child_times *t, const struct rack *r, Hv__ForecastQuestion *q)
{
	const uint64_t cpu_us = clock_us(CLOCK_THREAD_CPUTIME_ID), began = bench_now_ns();

	q->limit_ms = 600000;
	forecaster_start(
	    t->forecaster, r->c,
	    &(struct forecast_order){
		.lane = FORECAST_QUESTION, .question = q, .done = on_answer, .user = t});
	qb_loop_run(t->loop);
	t->loop_cpu_ns = (clock_us(CLOCK_THREAD_CPUTIME_ID) - cpu_us) * 1000;
	t->whole_ns = bench_now_ns() - began;
}

static void ask_what_if(struct child_times *t, const struct rack *r)
{
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	Hv__ForecastWhatIf what_if = HV__FORECAST_WHAT_IF__INIT;

	what_if.lose = (hv_node_id[]){1};
	what_if.n_lose = 1;
	what_if.keeps_quorum = true;
	q.body_case = HV__FORECAST_QUESTION__BODY_WHAT_IF;
	q.what_if = &what_if;
	ask_child(t, r, &q);
}

/* A drain, which moves as many VMs as the loss of its host does. */
static void ask_dry_run(struct child_times *t, const struct rack *r)
{
	Hv__TrialCommand item = HV__TRIAL_COMMAND__INIT, *list = &item;
	Hv__ForecastQuestion q = HV__FORECAST_QUESTION__INIT;
	Hv__ForecastTrial trial = HV__FORECAST_TRIAL__INIT;
	Hv__NodeDrain drain = HV__NODE_DRAIN__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	drain.node = cluster_node_at(r->c, 0)->name;
	cmd.body_case = HV__COMMAND__BODY_NODE_DRAIN;
	cmd.node_drain = &drain;
	item.command = &cmd;
	item.prepared = true;
	trial.commands = &list;
	trial.n_commands = trial.proposer = 1;
	trial.topics = ~TOPIC(PROTECTION);
	q.body_case = HV__FORECAST_QUESTION__BODY_TRIAL;
	q.trial = &trial;
	ask_child(t, r, &q);
}

/* A what-if and a dry run in turns, as clusterd asks them. */
static bool measure_in_child(const struct rack *r)
{
	uint64_t loop_ns[WHAT_IFS], child_ns[WHAT_IFS], what_if_ns[WHAT_IFS], dry_ns[WHAT_IFS];
	struct child_times t = {.loop = qb_loop_create()};

	t.forecaster = forecaster_new(t.loop);
	for (size_t i = 0; i < WHAT_IFS; i++) {
		ask_what_if(&t, r);
		loop_ns[i] = t.loop_cpu_ns;
		child_ns[i] = t.child_cpu_ns;
		what_if_ns[i] = t.whole_ns;
		ask_dry_run(&t, r);
		dry_ns[i] = t.whole_ns;
	}
	bench_emit_spread(r->size->name, "what_if_loop_cpu", "ms", 1000000, loop_ns, WHAT_IFS);
	bench_emit_spread(r->size->name, "what_if_child_cpu", "ms", 1000000, child_ns, WHAT_IFS);
	bench_emit_spread(r->size->name, "what_if_answered", "ms", 1000000, what_if_ns, WHAT_IFS);
	bench_emit_spread(r->size->name, "dry_run_answered", "ms", 1000000, dry_ns, WHAT_IFS);
	bench_emit(r->size->name, "dry_run_over_what_if",
		   (double)dry_ns[WHAT_IFS / 2] / (double)what_if_ns[WHAT_IFS / 2], "ratio",
		   WHAT_IFS);
	forecaster_free(t.forecaster);
	qb_loop_destroy(t.loop);
	return !t.failed;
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
