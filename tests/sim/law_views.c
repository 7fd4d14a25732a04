/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The shipped views on a simulated host, fed as clusterd/seen_acts.c and its conditions feed them. */
#include "tests/sim/law_priv.h"

#include "clusterd/mirrors/domain_mirror.h"
#include "fence/grant_note.h"
#include "proto/condition_list.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/forecast/protection.h"

#define UNHEARD_S 20
#define NEEDS_BOTH_S 5
#define UNWITNESSED_S 10

static Hv__Observed observed_in(const void *mirror, const char *uuid)
{
	return domain_mirror_observed(mirror, uuid);
}

static struct vote_info votes_of(const struct sim *s, const struct host *h)
{
	const struct item *told = &h->proc.votes;

	return (struct vote_info){.known = told->kind == ITEM_VOTES && !h->corosync_down,
				  .two_node = s->two_node,
				  .wait_for_all = s->wait_for_all,
				  .expected = (uint32_t)s->n + s->device_votes,
				  .quorum = told->quorum,
				  .device = s->device,
				  .device_votes = told->device_votes,
				  .device_has = s->device_votes};
}

static void stored_members(struct sim *s, struct host *h, struct node_set *ret)
{
	struct rl_entry *entries;
	struct rl_boot boot;

	disk_boot(s, h, &boot, &entries);
	seen_last_members(&boot, ret);
	image_unref(boot.image);
	free(entries);
}

static struct seen seen_by(struct law *l, struct host *h)
{
	const struct rl_status *status = rl_status(h->proc.log);
	const struct keeper *k = law_keeper(l, h);
	const struct grant_note note = grant_note_of(&k->lease, &k->orders);
	const struct mind *m = h->proc.mind;
	struct seen seen = {.corosync_held = h->held,
			    .guests = intake_live_mirror(m->intake),
			    .observed = observed_in,
			    .storage_news = intake_storage_news(m->intake, m->c),
			    .stuck_ms = m->lost_us ? (l->s.now_us - m->lost_us) / MS : 0,
			    .last_members = law_host(l, h)->daemon.last_members};

	seen.state_age_ms = seen.stuck_ms;
	node_set_from(&seen.ring, status->ring, status->n_ring);
	node_set_from(&seen.refusers, note.refusers, HV_MAX_NODES);
	for (size_t i = 0; i < status->n_view; i++)
		if (h->stopped || !process_runs(sim_host(&l->s, status->view[i])))
			node_set_add(&seen.silent, status->view[i]);
	if (k->binding.witness.id && witness_sees_peer(&k->binding.witness, mind_mono(m)))
		node_set_add(&seen.heard, k->binding.witness.peer);
	seen_take_probes(&seen, &k->orders, &k->lease.report, mind_mono(m));
	return seen;
}

void law_view(struct law *l, struct host *h, struct law_view *ret)
{
	const struct rl_status *status = rl_status(h->proc.log);
	struct mind *m = h->proc.mind;

	m->list.two_node = l->s.two_node;
	m->list.device_ms = vms_of(&l->s)->watch.timing.device_ms;
	*ret = (struct law_view){.votes = votes_of(&l->s, h)};
	ret->v = (struct view){.c = m->c,
			       .status = status,
			       .progress = &ret->progress,
			       .self = h->id,
			       .role = ADMIN,
			       .actor = "root@sim",
			       .current = mind_current(m),
			       .last_host = status->leads_alone,
			       .out_of_touch = mind_mono(m) - status->heartbeat_back_us > 2 * SEC,
			       .now_us = process_cluster_us(&l->s, h),
			       .cluster_name = "sim",
			       .list = &m->list,
			       .seen = seen_by(l, h),
			       .witness = law_keeper(l, h)->binding.offer};
	ret->v.seen.votes = &ret->votes;
}

Hv__ControlResponse *law_ask_status(struct law *l, struct host *h, Hv__ControlResponse **ret_vms)
{
	const Hv__VmListRequest all = HV__VM_LIST_REQUEST__INIT;
	Hv__ControlResponse *r = MESSAGE_NEW(control_response);
	struct protection *protection = NULL;
	struct law_view view;

	law_view(l, h, &view);
	if (view.v.current) {
		struct image *image = brain_encode(view.v.c);

		view.v.protection = protection = protection_of(image, NULL, NULL);
		view.v.protection_fresh = true;
		image_unref(image);
	}
	view_status(&view.v, NULL, r);
	if (ret_vms)
		view_vm_list(&view.v, &all, *ret_vms = MESSAGE_NEW(control_response));
	protection_free(protection);
	sim_trace(&l->s, "status on %s: %s, may lose %u: %s Next: %s", h->name,
		  r->status->health->code, r->status->may_lose, r->status->health->text,
		  r->status->health->step ? r->status->health->step->text : "nothing");
	return r;
}

/* ---- conditions */

static bool lasts(unsigned *seconds, bool holds, unsigned limit_s)
{
	*seconds = holds ? *seconds + 1 : 0;
	return *seconds >= limit_s;
}

static bool misses_probes(struct law *l, struct host *h, const struct view *v)
{
	bool misses = false;

	LAW_EACH_HOST (l, other)
		misses |=
		    lasts(&law_host(l, h)->daemon.unheard_s[other->id - 1],
			  other != h && !law_keeper(l, h)->orders.hosts[other->id - 1].absent &&
			      !node_set_has(&v->seen.probed, other->id),
			  UNHEARD_S);
	return misses;
}

static bool is_refused(const struct view *v)
{
	for (size_t i = 0; i < v->seen.refusers.n; i++) {
		const struct node *n = cluster_node(v->c, v->seen.refusers.ids[i]);

		if (n && n->apart.leased && node_set_has(&v->seen.probed, n->id))
			return true;
	}
	return false;
}

static bool needs_both(struct law *l, struct host *h, const struct view *v)
{
	const hv_node_id peer = 3 - h->id;

	return lasts(&law_host(l, h)->daemon.needs_both_s,
		     l->s.n == 2 && !v->status->leads_alone && !view_keeps_quorum(v, &peer, 1),
		     NEEDS_BOTH_S);
}

static void tell_conditions(struct law *l, struct host *h, const struct view *v)
{
	struct law_daemon *d = &law_host(l, h)->daemon;
	const struct node *self = cluster_node(v->c, h->id);
	const struct {
		char *code;
		bool holds;
	} all[] = {{PROBES_LOST_CODE, misses_probes(l, h, v)},
		   {LEASE_REFUSED_CODE, is_refused(v) && !h->stays_former},
		   {LAST_HOST_CODE, v->status->leads_alone && !law_keeper_runs(l, h)},
		   {NEEDS_BOTH_CODE, needs_both(l, h, v)},
		   {DISK_WITNESS_CODE,
		    lasts(&d->unwitnessed_s, l->witness_lost && !l->s.device, UNWITNESSED_S)}};
	Hv__Condition items[ARRAY_SIZE(all)], *list[ARRAY_SIZE(all)];
	Hv__Conditions conditions = HV__CONDITIONS__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	bool differs = false;

	conditions.items = list;
	for (size_t i = 0; self && i < ARRAY_SIZE(all); i++) {
		differs |= all[i].holds != node_has_condition(self, all[i].code);
		hv__condition__init(&items[i]);
		items[i].code = items[i].text = items[i].remedy = all[i].code;
		items[i].severity = "warning";
		items[i].unprotects = "none";
		if (all[i].holds)
			list[conditions.n_items++] = &items[i];
	}
	if (!differs || v->status->barrier || proposer_pending(h->proc.mind->proposer, d->mark))
		return;
	ev.body_case = HV__EVENT__BODY_CONDITIONS;
	ev.conditions = &conditions;
	d->mark = mind_propose(h->proc.mind, &ev, RL_COMMAND, 0);
}

/* ---- quorum force */

static enum hv_rc force_begins(void *user, char **ret_text)
{
	struct mind *m = user;

	m->s->forced = 1;
	net_votes(m->s, m->h);
	law_wait(law_of(m->s), 100 * MS);
	rl_force(m->h->proc.log, mind_mono(m));
	return HV_OK;
}

static uint64_t force_proposes(void *user, const Hv__Event *ev, enum rl_entry_type type,
			       hv_node_id fenced)
{
	return mind_propose(user, ev, type, fenced);
}

static bool force_is_pending(void *user, uint64_t mark)
{
	return proposer_pending(((struct mind *)user)->proposer, mark);
}

static const struct quorum_force_ops force_ops = {force_begins, force_proposes, force_is_pending};

void law_force(struct law *l, struct host *h, struct host *off)
{
	Hv__QuorumForceRequest request = HV__QUORUM_FORCE_REQUEST__INIT;
	_cleanup_free_ char *refusal = NULL;
	char *name = off->name;
	struct law_view view;
	const char *hint;

	request.off = &name;
	request.n_off = 1;
	law_view(l, h, &view);
	if (quorum_force_begin(&law_host(l, h)->daemon.force, &view.v, &request, &force_ops,
			       h->proc.mind, &refusal, &hint) != HV_OK)
		sim_fail(&l->s, "G5: %s advises quorum force, and refuses it: %s", h->name,
			 refusal);
	vms_proven(&l->s, off->id);
	mind_wake(h->proc.mind);
}

/* ---- each second */

void law_daemon_look(struct law *l, struct host *h)
{
	const struct rl_status *status = rl_status(h->proc.log);
	struct lease_orders *orders = &law_keeper(l, h)->orders;
	struct law_daemon *d = &law_host(l, h)->daemon;
	struct law_view view;

	if (d->incarnation != h->proc.incarnation) {
		quorum_force_done(&d->force);
		*d = (struct law_daemon){.incarnation = h->proc.incarnation};
		stored_members(&l->s, h, &d->last_members);
	}
	law_view(l, h, &view);
	for (size_t i = 0; view.v.seen.stuck_ms >= SEEN_SETTLED_MS / 2 && i < orders->n_hosts; i++)
		orders->hosts[i].absent = true;
	if (!view.v.current)
		return;
	d->has_decided |= !status->barrier;
	if (!status->barrier)
		node_set_from(&d->last_members, status->members, status->n_members);
	if (status->n_members == l->s.n)
		l->s.forced = 0;
	tell_conditions(l, h, &view.v);
	quorum_force_look(&d->force, view.v.c, status->barrier, &force_ops, h->proc.mind);
	if (h->proc.mind->unsettled)
		mind_wake(h->proc.mind);
}
