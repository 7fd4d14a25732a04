/* SPDX-License-Identifier: GPL-2.0-or-later */
/* world_server.h - the hvcluster program against clusterd's real views of a test's world. */
#ifndef HV_TESTS_UNIT_WORLD_SERVER_H
#define HV_TESTS_UNIT_WORLD_SERVER_H

#include "clusterd/effects/trial_answer.h"
#include "clusterd/requests/kept_cache.h"
#include "clusterd/requests/what_if_request.h"
#include "clusterd/views/views.h"
#include "proto/effect_list.h"
#include "proto/message.h"
#include "resource/forecast/protection.h"
#include "tests/unit/brain_world.h"
#include "tests/unit/cli_check.h"

static struct world *served;
static struct rl_status served_log = {.phase = RL_ACTIVE, .coordinator = 1, .quorate = true};
static struct vote_info served_votes;
static struct seen served_seen = {.votes = &served_votes};
static bool served_inactive; /* although corosync has a quorum */
static struct nodelist served_list;
static const char *served_name = "lab";
static bool served_outdated;	 /* the forecast of protection */
static bool served_tries = true; /* else it is of a release without trials */
static bool served_unchanged;	 /* the latest forecast is used again */

static inline struct world *serve(struct world *w)
{
	served_log.votes = served_log.votes_total = (uint32_t)cluster_node_count(w->c);
	served_log.votes_needed = served_log.votes / 2 + 1;
	served_votes = (struct vote_info){
	    .known = true, .expected = served_log.votes, .quorum = served_log.votes_needed};
	for (hv_node_id id = 1; id <= served_log.votes; id++) {
		served_log.view[served_log.n_view++] = id;
		served_list.nodes[served_list.n_nodes].id = id;
		snprintf(served_list.nodes[served_list.n_nodes].name, HV_NAME_MAX, "host%u", id);
		served_list.nodes[served_list.n_nodes++].votes = 1;
	}
	return served = w;
}

/* Each host finds that it can start each VM. `disk_places`: bits, as in vm_fitness.h. */
static inline void hosts_check_vms(struct world *w, uint32_t disk_places)
{
	Hv__VmFitness seen = HV__VM_FITNESS__INIT, *list[] = {&seen};
	Hv__FitnessSeen body = HV__FITNESS_SEEN__INIT;

	body.vms = list;
	body.n_vms = 1;
	seen.disk_places = disk_places;
	for (size_t i = 0; i < cluster_vm_count(w->c) * cluster_node_count(w->c); i++) {
		const struct vm *checked = cluster_vm_at(w->c, i % cluster_vm_count(w->c));
		Hv__Event ev = HV__EVENT__INIT;

		seen.uuid = checked->uuid;
		seen.definition = vm_definition(checked);
		ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
		ev.fitness_seen = &body;
		step(w, &ev, cluster_node_at(w->c, i / cluster_vm_count(w->c))->id);
	}
}

/* Without a forecast of protection. */
static inline struct view served_view(void)
{
	static struct progress progress;
	static struct kept_cache kept;

	return (struct view){.c = served->c,
			     .status = &served_log,
			     .progress = &progress,
			     .seen = served_seen,
			     .list = &served_list,
			     .kept = &kept,
			     .self = 1,
			     .role = ADMIN,
			     .current = served_log.quorate && !served_inactive,
			     .now_us = served->now_us,
			     .cluster_name = served_name};
}

static inline void served_forecast(struct view *v)
{
	static struct protection *protection;

	if (!served_unchanged) {
		struct image *state = brain_encode(v->c);

		protection_free(protection);
		protection = protection_of(state, NULL, NULL);
		image_unref(state);
	}
	v->protection = protection;
	v->protection_fresh = !served_outdated;
}

static inline void answer_what_if(const struct view *v, Hv__WhatIfRequest *request,
				  Hv__ControlResponse **response)
{
	_cleanup_message_ Hv__ForecastWhatIf *question = NULL;
	struct image *state;
	enum hv_rc rc = what_if_request_new(v, request, *response, &question);

	if (rc == HV_OK) {
		state = brain_encode(v->c);
		message_freep(response);
		*response = what_if_request_run(question, state);
		rc = (*response)->rc;
		if (rc == HV_OK)
			what_if_request_finish(v, (*response)->what_if);
		image_unref(state);
	}
	(*response)->rc = rc;
}

/* The commands are prepared in the trial, as several are by clusterd. */
static inline void answer_try(const Hv__TryRequest *request, Hv__ControlResponse *response)
{
	static Hv__ForecastTrial *question;
	Hv__TrialCommand *item = MESSAGE_NEW(trial_command);
	struct image *state;

	if (!request->earlier) {
		message_freep(&question);
		question = MESSAGE_NEW(forecast_trial);
	}
	item->command = message_copy(&request->command->base);
	item->in_turn = request->in_turn;
	message_set(&item->command->actor, "root@host1");
	MESSAGE_APPEND(question, commands, item);
	response->body_case = HV__CONTROL_RESPONSE__BODY_TRY_COMMAND;
	if (request->more) {
		response->try_command = MESSAGE_NEW(try_response);
		return;
	}
	question->proposer = 1;
	question->topics = UINT32_MAX;
	state = brain_encode(served->c);
	response->try_command = trial_answer(question, state);
	effects_word(response->try_command->effects);
	image_unref(state);
}

static inline enum server_act answer_from_world(const Hv__ControlRequest *request, unsigned n,
						Hv__ControlResponse *ret)
{
	static Hv__ControlResponse *response;
	struct view v = served_view();

	served_forecast(&v);
	message_freep(&response);
	response = MESSAGE_NEW(control_response);
	response->node = hv_xstrdup("host1");
	response->stale = !v.current;
	response->state_age_ms = v.seen.state_age_ms;
	if (request->body_case == HV__CONTROL_REQUEST__BODY_WHAT_IF)
		answer_what_if(&v, request->what_if, &response);
	if (request->body_case == HV__CONTROL_REQUEST__BODY_TRY_COMMAND && served_tries)
		answer_try(request->try_command, response);
#define ANSWER(body, name, ...)                                                                    \
	if (request->body_case == HV__CONTROL_REQUEST__BODY_##body)                                \
		response->rc = view_##name(&v, request->name, response);
#define HANDLE(...)
	REQUEST_LIST(ANSWER, HANDLE)
#undef ANSWER
#undef HANDLE
	*ret = *response;
	return SERVER_ANSWER;
}

/* Runs "hvcluster WORDS", which must succeed. */
static inline struct run *ask(const char *words)
{
	_cleanup_free_ char *line = hv_xasprintf("hvcluster %s", words);

	return runs(answer_from_world, line, 0);
}

#endif
