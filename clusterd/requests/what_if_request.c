/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `hvcluster what-if`: checks the question, has the forecast answer it, and words the result. */
#include "clusterd/requests/what_if_request.h"

#include "base/text.h"
#include "clusterd/requests/command.h"
#include "clusterd/requests/copy_disks.h"
#include "clusterd/views/view_condition.h"
#include "clusterd/views/view_items.h"
#include "clusterd/views/view_loss.h"
#include "clusterd/views/view_protection.h"
#include "clusterd/views/view_zone.h"
#include "fence/fence_plan.h"
#include "proto/message.h"
#include "resource/controller/admission.h"
#include "resource/forecast/pace.h"
#include "resource/forecast/setback.h"
#include "resource/forecast/survive.h"
#include "resource/forecast/what_if.h"
#include "resource/placement/local_disks.h"
#include "resource/state/zone.h"

#define ALL_DOWN "No host is left: all VMs are down."
#define NO_MEMBER "QUORUM IS LOST: nothing is begun, because no member is left"

/* ---- the question */

static bool is_lost(const Hv__ForecastWhatIf *q, hv_node_id node)
{
	for (size_t i = 0; i < q->n_lose; i++)
		if (q->lose[i] == node)
			return true;
	return false;
}

/* The brain does not decide what hosts do without quorum, so the forecast is told. */
static void lose_the_rest(const struct view *v, const struct aftermath *a, Hv__ForecastWhatIf *q)
{
	for (size_t i = 0; i < a->resets.n; i++)
		q->lose[q->n_lose++] = a->resets.ids[i];
	for (size_t i = 0; i < a->stops.n; i++)
		q->lose[q->n_lose++] = a->stops.ids[i];
	q->quorum_text = view_aftermath_text(v, a);
}

static bool are_all_lost(const struct view *v, const Hv__ForecastWhatIf *q)
{
	for (size_t i = 0; i < cluster_node_count(v->c); i++) {
		const struct node *n = cluster_node_at(v->c, i);

		if (n->state != NODE_OFFLINE && !is_lost(q, n->id))
			return false;
	}
	return true;
}

static void lose_zone(const struct view *v, const char *zone, Hv__ForecastWhatIf *q)
{
	hv_node_id hosts[HV_MAX_NODES];
	size_t count = zone_live_hosts(v->c, zone, hosts);

	message_set(&q->zone, zone);
	for (size_t i = 0; i < count; i++)
		if (!is_lost(q, hosts[i]))
			q->lose[q->n_lose++] = hosts[i];
}

static enum hv_rc take_lost(const struct view *v, const Hv__WhatIfRequest *req,
			    Hv__ForecastWhatIf *q, Hv__ControlResponse *r)
{
	struct aftermath after;

	q->lose = hv_xcalloc(HV_MAX_NODES, sizeof(*q->lose));
	for (size_t i = 0; i < req->n_lose; i++) {
		const struct node *n = cluster_node_by_name(v->c, req->lose[i]);

		if (!n)
			return view_no_node(r, req->lose[i]);
		if (n->state == NODE_OFFLINE && !n->apart.leased)
			return view_fail(r, HV_REFUSED, "hvcluster host list",
					 "%s is offline already", n->name);
		if (is_lost(q, n->id))
			return view_fail(r, HV_BAD_INPUT, NULL, "%s is named twice", n->name);
		q->lose[q->n_lose++] = n->id;
	}
	if (*req->zone && !zone_exists(v->c, req->zone))
		return view_fail(r, HV_NOT_FOUND, "hvcluster status",
				 "there is no zone " SUBJECT_CUT(64), req->zone);
	lose_zone(v, req->zone, q);
	q->loses_all = are_all_lost(v, q);
	after = view_aftermath(v, q->zone, q->lose, q->n_lose);
	q->keeps_quorum = after.quorate;
	if (!q->keeps_quorum)
		lose_the_rest(v, &after, q);
	q->detect_us = v->list ? (v->list->token_ms + v->list->consensus_ms) * HV_US_PER_MS : 0;
	return HV_OK;
}

static enum hv_rc take_storage(const struct view *v, const Hv__WhatIfRequest *req,
			       Hv__ForecastWhatIf *q, Hv__ControlResponse *r)
{
	const struct storage *s = *req->storage == '/'
				      ? cluster_storage_of(v->c, req->storage)
				      : cluster_storage_by_name(v->c, req->storage);
	const struct node *n = cluster_node_by_name(v->c, req->storage_node);

	if (!s)
		return view_fail(r, HV_NOT_FOUND, "hvcluster storage list",
				 "there is no storage " SUBJECT_CUT(128), req->storage);
	if (*req->storage_node && !n)
		return view_no_node(r, req->storage_node);
	q->storage = hv_xstrdup(s->place);
	q->storage_node = n ? n->id : 0;
	return HV_OK;
}

/* Viewers may ask, so no command is taken whose preparation looks at files or parses their input. */
static bool may_be_asked(const Hv__Command *cmd)
{
	return cmd->body_case == HV__COMMAND__BODY_NODE_DRAIN ||
	       cmd->body_case == HV__COMMAND__BODY_VM_START ||
	       cmd->body_case == HV__COMMAND__BODY_VM_MIGRATE ||
	       cmd->body_case == HV__COMMAND__BODY_RULE_ADD ||
	       cmd->body_case == HV__COMMAND__BODY_RULE_REMOVE;
}

static Hv__Event event_of(const Hv__ForecastWhatIf *q)
{
	Hv__Event ev = HV__EVENT__INIT;

	ev.proposer = q->proposer;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = q->command;
	return ev;
}

static enum hv_rc take_command(const struct view *v, Hv__WhatIfRequest *req, Hv__ForecastWhatIf *q,
			       Hv__ControlResponse *r)
{
	struct command_plan plan;
	const char *why = "";
	enum hv_rc rc;
	Hv__Event ev;

	if (!may_be_asked(req->command))
		return view_fail(r, HV_BAD_INPUT, "hvcluster help what-if",
				 "there is no forecast for this command");
	q->command = steal_ptr(req->command);
	message_set(&q->command->actor, v->actor ? v->actor : "");
	ev = event_of(q);
	if (!event_valid(&ev, &why))
		return view_fail(r, HV_BAD_INPUT, NULL, "%s", why);
	rc = command_prepare(v->c, q->command, &plan);
	if (rc != HV_OK)
		view_pass_on(r, rc, plan.hint, plan.text ? plan.text : hv_rc_text(rc),
			     plan.wording);
	command_plan_done(&plan);
	q->with_survive = admission_concerns(v->c, q->command);
	q->with_protection = req->protection && setback_is_affordable(v->c);
	return rc;
}

static enum hv_rc take_question(const struct view *v, Hv__WhatIfRequest *req, Hv__ForecastWhatIf *q,
				Hv__ControlResponse *r)
{
	if (!v->current)
		return view_fail(r, HV_NO_QUORUM, "hvcluster status",
				 "a forecast needs the cluster's present state, but %s",
				 v->local_reason ? v->local_reason
						 : "this host is not part of the active cluster");
	if ((req->n_lose || *req->zone) + !!*req->storage + !!req->command != 1)
		return view_fail(r, HV_BAD_INPUT, "hvcluster help what-if",
				 "a forecast is about lost hosts, a lost storage or a command");
	if (req->n_lose || *req->zone)
		return take_lost(v, req, q, r);
	return req->command ? take_command(v, req, q, r) : take_storage(v, req, q, r);
}

enum hv_rc what_if_request_new(const struct view *v, Hv__WhatIfRequest *req, Hv__ControlResponse *r,
			       Hv__ForecastWhatIf **ret)
{
	Hv__ForecastWhatIf *q = MESSAGE_NEW(forecast_what_if);
	enum hv_rc rc;

	q->proposer = v->self;
	q->now_us = v->now_us;
	q->tries_unfit = req->tries_unfit;
	q->obstacles = req->obstacles ? message_copy(&req->obstacles->base) : NULL;
	rc = take_question(v, req, q, r);
	if (rc == HV_OK)
		*ret = q;
	else
		message_freep(&q);
	return rc;
}

/* ---- the answer, in the forecast's process */

static const char *name_of(const struct cluster *c, hv_node_id id)
{
	const struct node *n = id ? cluster_node(c, id) : NULL;

	return n ? n->name : "";
}

static bool is_harmed(const struct what_if_vm *vm)
{
	return vm->change == WHAT_IF_DOWN || vm->change == WHAT_IF_STUCK;
}

static bool takes_disks(const struct cluster *after, const struct what_if_vm *vm)
{
	const struct vm *moved = cluster_vm_by_name(after, vm->name);

	return vm->change == WHAT_IF_MIGRATED && moved && local_place(after, moved);
}

/* After a migration to the copy's host, the source has the copy. */
static bool goes_to_copy(const struct cluster *after, const struct what_if_vm *vm)
{
	return takes_disks(after, vm) &&
	       vm_copy_host(cluster_vm_by_name(after, vm->name)) == vm->from;
}

/* Only the hosts know the sizes of local disks, so hvcluster asks them and adds the time. */
static void note_disks(const struct cluster *after, const struct what_if_vm *vm,
		       Hv__WhatIfResponse *answer)
{
	const struct node *source = cluster_node(after, vm->from);

	if (!source || !takes_disks(after, vm) || goes_to_copy(after, vm))
		return;
	answer->vms_disks_uncounted++;
	answer->disk_bytes_per_s = pace_bytes_per_s(after, source, 1);
}

static Hv__WhatIfVm *vm_item(const struct cluster *c, const struct what_if_vm *vm)
{
	static const char *const words[] = {
	    [WHAT_IF_STARTED] = "started",     [WHAT_IF_MIGRATED] = "migrated",
	    [WHAT_IF_RESTARTED] = "restarted", [WHAT_IF_STOPPED] = "stopped",
	    [WHAT_IF_DOWN] = "down",	       [WHAT_IF_STUCK] = "stuck"};
	const struct vm *after = cluster_vm_by_name(c, vm->name);
	Hv__WhatIfVm *item = MESSAGE_NEW(what_if_vm);

	item->name = view_str(vm->name);
	item->change = view_str(words[vm->change]);
	item->from = view_str(name_of(c, vm->from));
	item->to = view_str(name_of(c, vm->to));
	item->reason = view_str(vm->why);
	if (vm_copy_host(after) && (vm->change == WHAT_IF_STARTED || vm->change == WHAT_IF_DOWN))
		copy_name_lacking_disks(c, after, &item->reason);
	item->remedy = view_str(vm->remedy);
	item->after_ms = vm->after_us / HV_US_PER_MS;
	item->with_disks = takes_disks(c, vm);
	item->to_copy = goes_to_copy(c, vm);
	return item;
}

/* Harmed VMs come first, so that a list that is cut still has them. */
static void add_vms(const struct what_if *w, struct view_budget *b, Hv__WhatIfResponse *answer)
{
	answer->vms_total = (uint32_t)w->n_vms;
	for (size_t i = 0; i < w->n_vms; i++) {
		answer->vms_down += w->vms[i].change == WHAT_IF_DOWN;
		answer->vms_stuck += w->vms[i].change == WHAT_IF_STUCK;
		note_disks(w->after, &w->vms[i], answer);
		if (is_harmed(&w->vms[i]) && b->left)
			view_add(b, &answer->vms, &answer->n_vms, vm_item(w->after, &w->vms[i]));
	}
	for (size_t i = 0; i < w->n_vms && b->left; i++)
		if (!is_harmed(&w->vms[i]))
			view_add(b, &answer->vms, &answer->n_vms, vm_item(w->after, &w->vms[i]));
}

static Hv__WhatIfFence **fences_of(const struct what_if *w)
{
	Hv__WhatIfFence **fences = hv_xcalloc(w->n_fences + 1, sizeof(Hv__WhatIfFence *));

	for (size_t i = 0; i < w->n_fences; i++) {
		Hv__WhatIfFence *fence = MESSAGE_NEW(what_if_fence);

		fence->node = view_str(name_of(w->after, w->fences[i].node));
		fence->by = view_str(w->fences[i].how);
		fence->after_ms = w->fences[i].after_us / HV_US_PER_MS;
		fences[i] = fence;
	}
	return fences;
}

/* Has a device given a proof? Only then can its death change the answer. */
static bool relies_on_device(const struct what_if *w)
{
	for (size_t i = 0; i < w->n_fences; i++)
		if (w->fences[i].how && strcmp(w->fences[i].how, FENCE_PLAN_WATCHDOG) != 0)
			return true;
	return false;
}

static Hv__WhatIfDeadDevices *with_dead_bmcs(const struct image *state, struct what_if_question q,
					     const struct what_if *w)
{
	Hv__WhatIfDeadDevices *dead = MESSAGE_NEW(what_if_dead_devices);
	struct what_if *again = NULL;

	q.dead_bmcs = true;
	if (relies_on_device(w))
		w = again = what_if_ask(state, &q);
	dead->fences = fences_of(w);
	dead->n_fences = w->n_fences;
	for (size_t i = 0; i < w->n_fences; i++)
		dead->never_ends |= !w->fences[i].how;
	for (size_t i = 0; i < w->n_vms; i++)
		dead->vms_down += w->vms[i].change == WHAT_IF_DOWN;
	dead->duration_ms = dead->never_ends ? 0 : w->duration_us / HV_US_PER_MS;
	what_if_free(again);
	return dead;
}

static void add_protection(const struct image *state, const struct what_if *w,
			   struct view_budget *b, Hv__WhatIfResponse *answer)
{
	struct image *after = brain_encode(w->after);
	struct setback s = setback_between(state, after, &(struct effort){0});

	answer->protection_checked = s.vms != NULL;
	answer->unprotected_total = s.vms ? (uint32_t)s.vms->vms.count : 0;
	for (size_t i = 0; i < answer->unprotected_total && i < VIEW_UNPROTECTED_MAX; i++) {
		const struct exposed_vm *vm = s.vms->vms.items[i];

		view_add(b, &answer->unprotected, &answer->n_unprotected,
			 view_unprotected(vm->name, name_of(w->after, vm->node),
					  (struct lack){vm->why, vm->remedy}));
	}
	setback_done(&s);
	image_unref(after);
}

static void judge_survive(const struct image *state, const Hv__Event *ev, struct what_if *w)
{
	struct survive_verdict verdict = survive_judge(state, ev, NULL, NULL);

	w->rc = verdict.rc;
	w->refusal = verdict.text;
	w->hint = verdict.hint;
}

static void prepend_note(Hv__WhatIfResponse *answer, const char *text)
{
	_cleanup_free_ char *both = NULL;

	if (!text || !*text)
		return;
	both = hv_xasprintf("%s%s%s", text,
			    !*answer->note	   ? ""
			    : text_ends(text, ".") ? " "
						   : ". ",
			    answer->note);
	message_set(&answer->note, both);
}

/* A question about something that does not exist is the user's mistake; other refusals are answers. */
static bool is_mistake(enum hv_rc rc)
{
	return rc == HV_NOT_FOUND || rc == HV_BAD_INPUT || rc == HV_INTERNAL || rc == HV_CORRUPT;
}

Hv__ControlResponse *what_if_request_run(const Hv__ForecastWhatIf *q, const struct image *state)
{
	const Hv__Event ev = event_of(q), *events[] = {&ev};
	const struct what_if_question question = {.events = events,
						  .n_events = q->command != NULL,
						  .lose = q->lose,
						  .n_lose = q->n_lose,
						  .zone = *q->zone ? q->zone : NULL,
						  .keeps_quorum = q->keeps_quorum,
						  .tries_unfit = q->tries_unfit,
						  .obstacles = q->obstacles,
						  .loses_quorum = !q->keeps_quorum,
						  .detect_us = q->detect_us,
						  .now_us = q->now_us,
						  .storage = *q->storage ? q->storage : NULL,
						  .storage_node = q->storage_node};
	struct what_if *w = what_if_ask(state, &question);
	struct view_budget budget = {.left = VIEW_BYTES - 8192};
	Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	Hv__WhatIfResponse *answer;

	if (q->with_survive && w->rc == HV_OK)
		judge_survive(state, &ev, w);
	if (is_mistake(w->rc)) {
		r->rc = view_pass_on(r, w->rc, w->hint, w->refusal, w->wording);
		what_if_free(w);
		return r;
	}
	r->body_case = HV__CONTROL_RESPONSE__BODY_WHAT_IF;
	r->what_if = answer = MESSAGE_NEW(what_if_response);
	answer->refusal = view_str(w->refusal);
	answer->hint = view_str(w->hint);
	answer->quorum_lost = w->quorum_lost;
	answer->duration_ms = w->duration_us / HV_US_PER_MS;
	answer->measured = w->measured;
	answer->zone = view_str(q->zone);
	answer->fences = fences_of(w);
	answer->n_fences = w->n_fences;
	if (q->n_lose && !w->quorum_lost)
		answer->dead_devices = with_dead_bmcs(state, question, w);
	add_vms(w, &budget, answer);
	if ((*q->storage || *q->zone) && !q->loses_all && answer->vms_stuck)
		answer->note = view_str("VMs that cannot leave lose access to their disks: they "
					"hang, pause or get I/O errors until the storage is back.");
	if (q->loses_all)
		answer->note = view_str(ALL_DOWN);
	else if (w->quorum_lost)
		prepend_note(answer, *q->quorum_text ? q->quorum_text : NO_MEMBER);
	if (q->with_protection && w->rc == HV_OK)
		add_protection(state, w, &budget, answer);
	what_if_free(w);
	return r;
}

/* ---- the answer, in clusterd */

/* Takes the note of a lost quorum out of the answer. NULL: the cluster acts as usual. */
static char *standstill_text(const struct view *v, Hv__WhatIfResponse *answer)
{
	if (answer->quorum_lost) {
		char *text = hv_xstrdup(answer->note);

		message_set(&answer->note, "");
		return text;
	}
	if (site_text(v->c))
		return view_str("The site is shut down: nothing is fenced or started.");
	if (cluster_arm(v->c) != ARMED)
		return view_str("The cluster is disarmed: nothing is fenced, started or "
				"moved before 'hvcluster arm'.");
	return NULL;
}

void what_if_request_finish(const struct view *v, Hv__WhatIfResponse *answer)
{
	_cleanup_free_ char *doubt = view_forecast_doubt(v),
			    *standstill = standstill_text(v, answer);
	_cleanup_free_ char *assumed = *answer->zone ? view_zone_assumptions(v) : NULL;

	prepend_note(answer, assumed);
	prepend_note(answer, standstill);
	prepend_note(answer, doubt);
}
