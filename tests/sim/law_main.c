/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `hvsim law`: the command line, the names of cases, and the list of all pairs. */
#include "tests/sim/law_priv.h"
#include "tests/sim/mutant.h"
#include "tests/sim/runner.h"

#include <string.h>

static const char usage[] =
    "usage: hvsim law [OPTION...]                 each standing state with each next event\n"
    "       hvsim law [OPTION...] --sequences N   so many random sequences of five steps\n"
    "       hvsim law [OPTION...] --commands N    so many clusters, each with random commands and "
    "their dry runs\n"
    "       hvsim law [--trace] CASE              as a failure names it: bmc/fenced:2/reboot:1\n"
    "\n"
    "  --seed N         of the pairs, whose state it moves to another host; or the first sequence\n"
    "  --every N        only one of N pairs\n"
    "  --jobs N         processes\n"
    "  --mutant NAME    with this bug (only hvsim-mutants has them)\n";

struct arguments {
	int64_t seed, every, jobs, sequences;
	const char *name;
	bool trace, commands;
};

/* ---- names: CLUSTER[@SEED]/STEP:HOST/... */

void law_case_name(const struct law_case *c, char name[LAW_NAME_MAX])
{
	int at = snprintf(name, LAW_NAME_MAX, "%s", c->cluster->name);

	if (c->seed != 1)
		at += snprintf(name + at, LAW_NAME_MAX - (size_t)at, "@%llu",
			       (unsigned long long)c->seed);
	for (size_t i = 0; i < c->n_steps; i++)
		at += snprintf(name + at, LAW_NAME_MAX - (size_t)at, "/%s:%u",
			       c->steps[i].kind->name, c->steps[i].host);
}

static bool parse_step(char *text, struct law_case *c)
{
	const char *name = strsep(&text, ":");
	int64_t host;

	if (c->n_steps == LAW_STEPS || !text ||
	    !hv_parse_number(text, 1, (int64_t)c->cluster->hosts, &host))
		return false;
	for (const struct law_kind *k = law_kinds; k < law_kinds + law_n_kinds; k++) {
		if (strcmp(k->name, name) == 0 && !(c->n_steps && (k->flags & STEP_AT_BOOT))) {
			c->steps[c->n_steps++] = (struct law_step){k, (hv_node_id)host};
			return true;
		}
	}
	return false;
}

static bool parse_case(const char *name, struct law_case *ret)
{
	_cleanup_free_ char *copy = hv_xstrdup(name);
	char *rest = copy, *seed_text = strsep(&rest, "/");
	const char *cluster = strsep(&seed_text, "@");
	int64_t seed = 1;

	for (size_t i = 0; i < LAW_CLUSTERS; i++)
		if (strcmp(law_clusters[i].name, cluster) == 0)
			ret->cluster = &law_clusters[i];
	if (!ret->cluster || (seed_text && !hv_parse_number(seed_text, 1, INT32_MAX, &seed)))
		return false;
	ret->seed = (uint64_t)seed;
	while (rest)
		if (!parse_step(strsep(&rest, "/"), ret))
			return false;
	return true;
}

/* ---- pairs */

struct cases {
	struct law_case *items;
	size_t count, met;
};

/* A host that is off can only return, and only the state's host can be away. */
static bool can_follow(const struct law_step *state, const struct law_step *event)
{
	if (event->kind->flags & STEP_STATE)
		return false;
	if (event->kind->flags & STEP_RETURNS)
		return event->host == state->host;
	return event->host != state->host || !(state->kind->flags & STEP_LEAVES_OFF);
}

static void add_events(const struct arguments *q, struct law_case c, struct cases *all)
{
	for (const struct law_kind *k = law_kinds; k < law_kinds + law_n_kinds; k++) {
		for (hv_node_id host = 1; host <= c.cluster->hosts; host++) {
			c.steps[1] = (struct law_step){k, host};
			if (!can_follow(&c.steps[0], &c.steps[1]) || all->met++ % (size_t)q->every)
				continue;
			all->items = hv_xrealloc(all->items, all->count + 1, sizeof(c));
			all->items[all->count++] = c;
		}
	}
}

static void list_pairs(const struct arguments *q, struct cases *ret)
{
	for (const struct law_cluster *on = law_clusters; on < law_clusters + LAW_CLUSTERS; on++) {
		hv_node_id host = (hv_node_id)((size_t)q->seed % on->hosts + 1);

		for (const struct law_kind *k = law_kinds; k < law_kinds + law_n_kinds; k++)
			if ((k->flags & STEP_STATE) && law_kind_fits(k, on))
				add_events(q,
					   (struct law_case){on, (uint64_t)q->seed, {{k, host}}, 2},
					   ret);
	}
}

/* ---- the command line */

static bool parse_value(const char *word, const char *value, struct arguments *q)
{
	if (strcmp(word, "--mutant") == 0)
		return mutant_choose(value);
	if (strcmp(word, "--jobs") == 0)
		return hv_parse_number(value, 1, 64, &q->jobs);
	if (strcmp(word, "--seed") == 0)
		return hv_parse_number(value, 1, INT32_MAX, &q->seed);
	if (strcmp(word, "--every") == 0)
		return hv_parse_number(value, 1, INT32_MAX, &q->every);
	q->commands |= strcmp(word, "--commands") == 0;
	return (strcmp(word, "--sequences") == 0 || strcmp(word, "--commands") == 0) &&
	       hv_parse_number(value, 1, INT32_MAX, &q->sequences);
}

static bool parse(int argc, char **argv, struct arguments *q)
{
	for (int i = 0; i < argc; i++) {
		if (strcmp(argv[i], "--trace") == 0)
			q->trace = true;
		else if (argv[i][0] != '-' && !q->name)
			q->name = argv[i];
		else if (i + 1 < argc && parse_value(argv[i], argv[i + 1], q))
			i++;
		else
			return false;
	}
	return q->name || q->commands || !q->trace;
}

static int run_cases(const struct arguments *q, const struct law_case *cases, size_t count)
{
	const struct law_plan plan = {cases, q->commands};
	const struct sim_options o = {.law = &plan, .trace = q->trace ? stdout : NULL};
	uint64_t first = cases ? 1 : (uint64_t)q->seed;
	struct totals t = {0};

	run_many(first, first + count - 1, &(struct run_how){.jobs = (unsigned)q->jobs}, &o, &t);
	totals_print(&t, stdout);
	return t.failed ? 1 : t.stopped ? 2 : 0;
}

int law_main(int argc, char **argv)
{
	struct arguments q = {.seed = 1, .every = 1, .jobs = 1};
	struct law_case named = {0};
	struct cases pairs = {0};
	int status;

	if (!parse(argc, argv, &q) || (q.name && !parse_case(q.name, &named))) {
		fputs(usage, stderr);
		return 2;
	}
	if (q.name)
		return run_cases(&q, &named, 1);
	if (q.sequences)
		return run_cases(&q, NULL, (size_t)q.sequences);
	list_pairs(&q, &pairs);
	status = run_cases(&q, pairs.items, pairs.count);
	free(pairs.items);
	return status;
}
