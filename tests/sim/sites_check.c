/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A step of one site's brain, and what must hold between the two sites. */
#include "tests/sim/sites.h"

#include <stdarg.h>
#include <stdio.h>

#define EPOCH_MS 1700000000000ULL

const char *const site_vm_names[SITE_VMS] = {"db", "web", "mail"};
const char *const site_vm_uuids[SITE_VMS] = {"00000000-0000-4000-8000-000000000001",
					     "00000000-0000-4000-8000-000000000002",
					     "00000000-0000-4000-8000-000000000003"};

void sites_fail(struct sites_world *w, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (!w->failure)
		w->failure = hv_xvasprintf(fmt, ap);
	va_end(ap);
}

uint64_t site_now_us(const struct sites_world *w, const struct site_sim *s)
{
	return w->now_us - s->stood_us;
}

static void take_actions(struct sites_world *w, struct site_sim *s, const struct action_list *out)
{
	for (const struct action *a = out->items; a && a < out->items + out->count; a++) {
		const struct journal_line *l =
		    a->kind == ACTION_JOURNAL ? cluster_journal(s->c, a->op) : NULL;
		unsigned long long ms = w->now_us / HV_US_PER_MS;

		if (a->kind == ACTION_REPLY) {
			s->rc = a->rc;
			s->op = a->op ? a->op : s->op;
		}
		if (l && w->trace)
			printf("%8llu %s %s: %s -> %s: %s\n", ms, s->name, l->object, l->from,
			       l->to, l->cause);
		if (l && strcmp(l->to, "skipped") == 0)
			sites_fail(w, "an event is malformed: %s", l->cause);
	}
}

/* Follows the roles, for the checks that depend on what has happened. */
static void watch_role(struct sites_world *w, struct site_sim *s, int vm)
{
	const struct vm_replica *r = site_replica(s, vm);
	struct site_disk *d = &s->disks[vm], *theirs = &other_site(w, s)->disks[vm];
	uint32_t role = r ? r->role : ROLE(NONE);

	d->added_again &= role == ROLE(SUPERSEDED) ? role != d->role : r && r->offered;
	if (role == d->role)
		return;
	if (role == ROLE(TAKEN)) {
		d->kept_as_is = true;
		theirs->kept_as_is |= !role_receives(theirs->role);
		w->failovers++;
	}
	if (role == ROLE(SUPERSEDED) && (d->role == ROLE(NONE) || d->added_again))
		w->crossings++;
	if (role == ROLE(COPY) && d->role == ROLE(HANDING_OVER)) {
		d->kept_as_is = false;
		w->handovers++;
	}
	if (role != ROLE(SOURCE) && role != ROLE(HANDING_OVER))
		d->must_ask = false;
	d->role = role;
}

void site_step(struct sites_world *w, struct site_sim *s, hv_node_id host, Hv__Event ev)
{
	struct action_list out;
	const char *bad;

	for (hv_node_id id = SITE_HOSTS; !host && id; id--)
		if (s->hosts[id - 1].state == HOST_UP && s->hosts[id - 1].member)
			host = id;
	if (!host)
		return;
	ev.proposer = host;
	ev.at_us = site_now_us(w, s);
	ev.wall_ms = EPOCH_MS + w->now_us / HV_US_PER_MS;
	ev.incarnation = s->hosts[host - 1].boot;
	ev.seq = ev.body_case == HV__EVENT__BODY_VIEW ? 0 : ++s->hosts[host - 1].seq;
	for (size_t i = 0; ev.body_case == HV__EVENT__BODY_VIEW && i < ev.view->n_members; i++)
		ev.view->members[i]->wall_ms = ev.wall_ms;
	action_list_init(&out);
	brain_step(s->c, cluster_index(s->c) + 1, &ev, &out);
	take_actions(w, s, &out);
	action_list_done(&out);
	bad = prng_chance(&w->prng, 100) ? brain_check(s->c) : brain_check_quick(s->c);
	if (bad)
		sites_fail(w, "%s: %s", s->name, bad);
	for (int vm = 0; vm < SITE_VMS; vm++)
		watch_role(w, s, vm);
}

static unsigned count_running(const struct site_sim *s, int vm)
{
	unsigned count = 0;

	for (int h = 0; h < SITE_HOSTS; h++)
		count += s->hosts[h].runs[vm] == HV__OBSERVED__OBSERVED_RUNNING;
	return count;
}

static unsigned count_keepers(const struct site_sim *s, int vm)
{
	unsigned count = 0;

	for (int h = 0; h < SITE_HOSTS; h++)
		count += s->hosts[h].programs[vm].duty && s->hosts[h].programs[vm].duty->keep;
	return count;
}

void sites_check_start(struct sites_world *w, struct site_sim *s, int vm)
{
	if (!w->vms[vm].unplanned && s->disks[vm].version != w->vms[vm].latest)
		sites_fail(w, "R3: %s starts at %s without its latest write", site_vm_names[vm],
			   s->name);
	if (s->disks[vm].must_ask && other_site(w, s)->disks[vm].role == ROLE(TAKEN))
		sites_fail(w, "R6: %s starts at %s after an outage, although it was taken over",
			   site_vm_names[vm], s->name);
}

void sites_check_heard(struct sites_world *w, const struct site_sim *s)
{
	for (int vm = 0; vm < SITE_VMS; vm++)
		if (other_site(w, s)->disks[vm].role == ROLE(TAKEN) &&
		    (!links_agree(w, vm) || site_replica(s, vm)->their_role != ROLE(TAKEN)))
			sites_fail(w, "R9: %s ignores the failover of %s", s->name,
				   site_vm_names[vm]);
}

static void check_site(struct sites_world *w, struct site_sim *s, int vm)
{
	const struct vm_replica *r = site_replica(s, vm);
	uint64_t synced_us = w->vms[vm].synced_us, dated_us = s->disks[vm].dated_us;
	uint64_t true_ms =
	    (w->now_us - (synced_us > dated_us ? synced_us : dated_us)) / HV_US_PER_MS;

	if (count_keepers(s, vm) + count_running(s, vm) > 1)
		sites_fail(w, "R2: the disks of %s at %s have two writers", site_vm_names[vm],
			   s->name);
	if (r && r->whole && !s->off_us && replica_age_ms(s->c, r, site_now_us(w, s)) < true_ms)
		sites_fail(w, "R5: %s shows too small an age of %s", s->name, site_vm_names[vm]);
}

/* Returns the site that is the source, if the other one is its copy. */
static struct site_sim *agreed_source(struct sites_world *w, int vm)
{
	for (struct site_sim *s = w->sites; s < w->sites + 2; s++) {
		const struct vm_replica *r = site_replica(s, vm);
		const struct vm_replica *copy = site_replica(other_site(w, s), vm);

		if (links_agree(w, vm) && r->role == ROLE(SOURCE) && copy->role == ROLE(COPY) &&
		    r->term == copy->term)
			return s;
	}
	return NULL;
}

void sites_check(struct sites_world *w)
{
	for (int vm = 0; vm < SITE_VMS; vm++) {
		const struct site_sim *source = agreed_source(w, vm);

		if (source && w->vms[vm].unplanned) {
			w->vms[vm].unplanned = false;
			w->vms[vm].latest = source->disks[vm].version;
		}
		if (count_running(&w->sites[0], vm) && count_running(&w->sites[1], vm) &&
		    !w->vms[vm].unplanned)
			sites_fail(w, "R1: %s runs at both sites", site_vm_names[vm]);
		if (role_sends(w->sites[0].disks[vm].role) &&
		    role_sends(w->sites[1].disks[vm].role))
			sites_fail(w, "R1: %s has two sources", site_vm_names[vm]);
		check_site(w, &w->sites[0], vm);
		check_site(w, &w->sites[1], vm);
	}
}

const char *sites_unhealed(struct sites_world *w, int vm)
{
	struct site_sim *s = agreed_source(w, vm);
	const struct vm *source = s ? cluster_vm(s->c, site_vm_uuids[vm]) : NULL;

	if (!s)
		return "it has no source and copy";
	if (source->intent == INTENT_STARTED && !count_running(s, vm))
		return "it does not run";
	if (source->replica->op || source->replica->start_due ||
	    site_replica(other_site(w, s), vm)->op)
		return "an operation goes on";
	for (int i = 0; i < 2; i++) {
		const struct vm_replica *r = site_replica(&w->sites[i], vm);

		if (!r->whole || r->late ||
		    replica_age_ms(w->sites[i].c, r, site_now_us(w, &w->sites[i])) > 40000)
			return "its copy is behind";
	}
	return NULL;
}
