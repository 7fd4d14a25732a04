/* SPDX-License-Identifier: GPL-2.0-or-later */
/* G1 and G2 of the law (law.h): which guests may stop in a step, and which must work after it. */
#include "tests/sim/law_priv.h"

#include "proto/condition_list.h"

#include <string.h>

/* ---- before a step */

static unsigned warnings_in(const Hv__StatusResponse *s, const struct host *about)
{
	unsigned found = 0;

	for (size_t i = 0; i < s->n_nodes; i++)
		if (s->nodes[i]->id == about->id &&
		    (s->nodes[i]->apart || strcmp(s->nodes[i]->state, "lost") == 0))
			found |= WARNS_APART;
	for (size_t i = 0; i < s->n_conditions; i++) {
		const char *code = s->conditions[i]->code;

		found |= strcmp(code, PROBES_LOST_CODE) == 0 ? WARNS_PROBES_LOST : 0;
		found |= strcmp(code, LAST_HOST_CODE) == 0 ? WARNS_LAST_HOST : 0;
	}
	return found;
}

void law_look_before(struct law *l, struct law_before *ret)
{
	bool has_spare = false;

	*ret = (struct law_before){.n_log = vms_of(&l->s)->n_log};
	for (int vm = 0; vm < l->n_vms; vm++)
		ret->works_on[vm] = law_works_on(l, vm) ? law_works_on(l, vm)->id : 0;
	LAW_EACH_HOST (l, h) {
		_cleanup_message_ Hv__ControlResponse *r = NULL, *vms = NULL;

		law_host(l, h)->failed = law_host(l, h)->cut;
		law_host(l, h)->lacked = 0;
		law_host(l, h)->lost_storage = law_host(l, h)->was_reset = false;
		if (!process_runs(h)) {
			ret->warnings[h->id - 1] |= WARNS_APART;
			continue;
		}
		r = law_ask_status(l, h, &vms);
		ret->deciding[h->id - 1] = r->status->deciding;
		LAW_EACH_HOST (l, about)
			ret->warnings[about->id - 1] |= warnings_in(r->status, about);
		has_spare |= r->status->may_lose > 0;
		for (size_t i = 0; i < vms->vm_list->n_vms; i++)
			ret->protected[vms_find(&l->s, vms->vm_list->vms[i]->uuid)] |=
			    strcmp(vms->vm_list->vms[i]->protection, "protected") == 0;
	}
	LAW_EACH_HOST (l, h)
		ret->warnings[h->id - 1] |= has_spare ? 0 : WARNS_NO_SPARE;
	l->crashed = -1;
}

/* ---- G1 */

/* The hosts that are linked to `h`, itself among them, and run lease-keeper or the other daemons. */
static size_t count_linked(struct law *l, const struct host *h, bool keepers)
{
	size_t count = 0;

	LAW_EACH_HOST (l, other)
		count += law_linked(l, h, other) &&
			 (keepers ? law_keeper_runs(l, other) && law_host(l, other)->has_joined
				  : law_daemons_run(other));
	return count;
}

static bool lacks_majority(struct law *l, const struct host *h)
{
	bool by_probes = law_keeper_runs(l, h) && 2 * count_linked(l, h, true) > l->s.n;
	bool by_ring = law_daemons_run(h) && 2 * count_linked(l, h, false) > l->s.n;

	return !by_probes && !by_ring && !law_host(l, h)->is_last;
}

static bool lacks_both_feeders(struct law *l, const struct host *h)
{
	return !law_keeper_runs(l, h) && !law_daemons_run(h);
}

/* When a guest may stop although its host has not failed. `status` must have given one of the warnings. */
static const struct exception {
	const char *reason;
	bool (*holds)(struct law *l, const struct host *h);
	unsigned warnings;
} exceptions[] = {
    /* Nothing is left that could tell the other hosts of its guests, or feed its watchdog. */
    {"exception: apart without keeper", lacks_both_feeders,
     WARNS_APART | WARNS_PROBES_LOST | WARNS_LAST_HOST},
    /* The host cannot tell dead hosts from a majority that takes its guests over. */
    {"exception: half of the hosts are gone", lacks_majority, WARNS_NO_SPARE | WARNS_PROBES_LOST},
};

void law_note_lacks(struct law *l, const struct host *h)
{
	for (size_t i = 0; h->power && !law_host(l, h)->was_reset && i < ARRAY_SIZE(exceptions);
	     i++)
		law_host(l, h)->lacked |= (unsigned)exceptions[i].holds(l, h) << i;
}

/* The source of a migration ends, too. A guest that has stopped is started anew, or runs nowhere. */
struct host *law_stopped_on(struct law *l, const struct law_before *b, int vm)
{
	const struct vms_world *w = vms_of(&l->s);
	struct host *last = NULL;

	for (const struct vms_event *e = w->log + b->n_log; e < w->log + w->n_log; e++) {
		if (e->vm == vm && e->kind == VMS_STARTED)
			return last;
		if (e->vm == vm && (e->kind == VMS_STOPPED || e->kind == VMS_PAUSED))
			last = sim_host(&l->s, e->host);
	}
	return law_runs_on(l, vm) ? NULL : last;
}

static void excuse(struct law *l, const struct law_before *b, const struct host *h, int vm)
{
	const char *unwarned = NULL;

	for (size_t i = 0; i < ARRAY_SIZE(exceptions); i++) {
		if (!(law_host(l, h)->lacked >> i & 1))
			continue;
		if (b->warnings[h->id - 1] & exceptions[i].warnings) {
			coverage_add(&l->s.result->coverage, exceptions[i].reason, 1);
			return;
		}
		unwarned = exceptions[i].reason;
	}
	if (unwarned)
		sim_fail(&l->s, "G1: vm%d has stopped on %s without a warning (%s)", vm, h->name,
			 unwarned);
	else
		sim_fail(&l->s, "G1: vm%d has stopped on %s, which has not failed", vm, h->name);
}

void law_check_stops(struct law *l, const struct law_before *b)
{
	for (int vm = 0; vm < l->n_vms; vm++) {
		const struct host *h = b->works_on[vm] ? law_stopped_on(l, b, vm) : NULL;

		if (h && vm != l->crashed && !law_host(l, h)->failed &&
		    !law_host(l, h)->lost_storage)
			excuse(l, b, h, vm);
	}
}

/* ---- G2 */

/* The former level restarts no guest in place, and gives no hung host up. */
static bool is_half_upgraded(const struct law *l)
{
	return l->c.steps[0].kind->flags & STEP_AT_BOOT;
}

static void check_crashed(struct law *l, const struct law_before *b, struct host *h)
{
	/* A clusterd that has never had the present state may have an old definition. */
	if (!b->deciding[h->id - 1] && (is_half_upgraded(l) || !law_host(l, h)->daemon.has_decided))
		return;
	if (!b->works_on[l->crashed] || l->disarmed || !process_runs(h) ||
	    !vms_layer_well(&l->s, h->id) || law_host(l, h)->lacked || law_host(l, h)->cut)
		return;
	coverage_add(&l->s.result->coverage, "checked: a crashed guest", 1);
	if (!law_works_on(l, l->crashed))
		sim_fail(&l->s, "G2: vm%d has crashed on %s, and stays down", l->crashed, h->name);
}

static void check_protected(struct law *l, const struct law_before *b)
{
	for (int vm = 0; vm < l->n_vms; vm++) {
		if (!b->protected[vm])
			continue;
		coverage_add(&l->s.result->coverage, "checked: a protected guest", 1);
		if (!law_works_on(l, vm))
			sim_fail(&l->s, "G2: vm%d was called protected, and is down", vm);
	}
}

static void check_deciding(struct law *l, const struct law_before *b)
{
	LAW_EACH_HOST (l, h)
		if (law_host(l, h)->lacked && law_host(l, h)->was_reset)
			return;
	LAW_EACH_HOST (l, h) {
		if (!b->deciding[h->id - 1] || h->stays_former)
			continue;
		coverage_add(&l->s.result->coverage, "checked: decisions go on", 1);
		if (!vms_host_works(h) || rl_status(h->proc.log)->barrier)
			sim_fail(&l->s, "G2: %s decides nothing after a daemon's restart", h->name);
	}
}

void law_check_mended(struct law *l, const struct law_before *b, const struct law_step *step)
{
	if (l->crashed >= 0)
		check_crashed(l, b, sim_host(&l->s, step->host));
	if ((step->kind->flags & STEP_LOSES_HOST) &&
	    !(is_half_upgraded(l) && law_host(l, sim_host(&l->s, step->host))->lost_storage))
		check_protected(l, b);
	if (step->kind->flags & STEP_PASSES)
		check_deciding(l, b);
}
