/* SPDX-License-Identifier: GPL-2.0-or-later */
/* G4 of the law (law.h): `what-if` before a loss of a host or of its storage, against what follows. */
#include "tests/sim/law_priv.h"

#include "clusterd/requests/what_if_request.h"
#include "clusterd/views/view_now.h"

#include <string.h>

/* A doubt excuses the forecast only if the rack bears it out. */
static bool doubts_rightly(struct law *l, struct host *at, const struct view *v)
{
	_cleanup_free_ char *unrecorded = view_unrecorded(v);
	const struct node *self = cluster_node(v->c, at->id);

	return unrecorded && (self->hypervisor_ok != vms_layer_well(&l->s, at->id) ||
			      (self->n_bad_storage != 0) != (law_host(l, at)->storage_bad_us != 0));
}

static Hv__ControlResponse *ask(struct law *l, struct host *at, Hv__WhatIfRequest *request)
{
	_cleanup_message_ Hv__ControlResponse *refusal = MESSAGE_NEW(control_response);
	_cleanup_message_ Hv__ForecastWhatIf *question = NULL;
	Hv__ControlResponse *r;
	struct law_view view;
	struct image *image;

	law_view(l, at, &view);
	if (what_if_request_new(&view.v, request, refusal, &question) != HV_OK) {
		sim_trace(&l->s, "what-if on %s is refused: %s", at->name, refusal->text);
		return NULL;
	}
	l->doubted = doubts_rightly(l, at, &view.v);
	image = brain_encode(view.v.c);
	r = what_if_request_run(question, image);
	image_unref(image);
	hv_assert(r->body_case == HV__CONTROL_RESPONSE__BODY_WHAT_IF);
	what_if_request_finish(&view.v, r->what_if);
	sim_trace(&l->s, "what-if on %s: %s", at->name, r->what_if->note);
	for (size_t i = 0; i < r->what_if->n_vms; i++)
		sim_trace(&l->s, "what-if: %s %s %s %s", r->what_if->vms[i]->name,
			  r->what_if->vms[i]->change, r->what_if->vms[i]->to,
			  r->what_if->vms[i]->reason);
	return r;
}

Hv__ControlResponse *law_ask_what_if(struct law *l, const struct law_step *step)
{
	Hv__WhatIfRequest request = HV__WHAT_IF_REQUEST__INIT;
	char *name = sim_host(&l->s, step->host)->name;
	size_t count;

	if (step->kind->flags & STEP_ASKS_LOSS) {
		request.lose = &name;
		request.n_lose = 1;
	} else if (step->kind->flags & STEP_ASKS_STORAGE) {
		request.storage = vms_storage_of(0, &count)[0];
		request.storage_node = name;
	} else {
		return NULL;
	}
	for (size_t i = 0; i < l->s.n; i++) {
		struct host *at = &l->s.hosts[(l->c.seed + i) % l->s.n];

		if (vms_host_works(at) && !at->stays_former)
			return ask(l, at, &request);
	}
	return NULL;
}

static const char *change_of(const Hv__WhatIfResponse *said, const char *name)
{
	for (size_t i = 0; i < said->n_vms; i++)
		if (strcmp(said->vms[i]->name, name) == 0)
			return said->vms[i]->change;
	return "untouched";
}

/* Hosts that were reset may boot and find a quorum again, which the forecast leaves out. */
static bool is_right(struct law *l, const struct law_before *b, const Hv__WhatIfResponse *said,
		     int vm, const char *change)
{
	bool stopped = law_stopped_on(l, b, vm), works = law_works_on(l, vm);

	if (l->doubted && strcmp(change, "untouched") != 0)
		return true;
	/* The forecast does not count on a host that is still joining. */
	if (law_follows_return(l) && works &&
	    (strcmp(change, "down") == 0 || strcmp(change, "stuck") == 0))
		return true;
	if (strcmp(change, "down") == 0)
		return !works || (stopped && said->quorum_lost);
	if (strcmp(change, "stuck") == 0)
		return !works;
	if (strcmp(change, "untouched") == 0 || strcmp(change, "migrated") == 0)
		return works && !stopped;
	return works;
}

void law_check_what_if(struct law *l, const struct law_before *b, const Hv__WhatIfResponse *said)
{
	coverage_add(&l->s.result->coverage, "checked: what-if", 1);
	if (l->doubted)
		coverage_add(&l->s.result->coverage, "what-if that doubts itself", 1);
	for (int vm = 0; vm < l->n_vms; vm++) {
		const char *change = change_of(said, vms_of(&l->s)->name[vm]);

		if (b->works_on[vm] && !is_right(l, b, said, vm, change))
			sim_fail(&l->s, "G4: what-if said that vm%d would be %s; it has %s, and %s",
				 vm, change, law_stopped_on(l, b, vm) ? "stopped" : "not stopped",
				 law_works_on(l, vm) ? "works" : "does not work");
	}
}
