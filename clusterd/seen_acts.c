/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gathers what this host sees (views/seen.h) from corosync, lease-keeper and hypervisord. */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "base/condition.h"
#include "clusterd/mirrors/domain_mirror.h"

/* A process that has had no epoch has only the snapshot of its log, which may be days old. */
static uint64_t state_age_ms(const struct clusterd *d, uint64_t stuck_ms)
{
	uint64_t then_ms = cluster_wall_ms(driver_cluster(d->driver)), now_ms = wall_ms();

	if (d->last_members.n || driver_current(d->driver))
		return stuck_ms;
	return then_ms && then_ms < now_ms ? now_ms - then_ms : 0;
}

static Hv__Observed observed_in(const void *mirror, const char *uuid)
{
	return domain_mirror_observed(mirror, uuid);
}

struct seen clusterd_seen(const struct clusterd *d)
{
	const struct rl_status *status = driver_status(d->driver);
	struct seen s = {.votes = driver_votes(d->driver),
			 .corosync_held = corosync_hold_doing(d->hold) != NULL,
			 .heard = d->witness.living,
			 .guests = intake_live_mirror(d->intake),
			 .observed = observed_in,
			 .storage_news = intake_storage_news(d->intake, driver_cluster(d->driver)),
			 .stuck_ms = d->stuck_us ? (mono_us() - d->stuck_us) / HV_US_PER_MS : 0,
			 .last_members =
			     d->last_members.n ? d->last_members : *driver_boot_members(d->driver),
			 .absences = &d->absences};

	s.state_age_ms = state_age_ms(d, s.stuck_ms);
	node_set_from(&s.ring, status->ring, status->n_ring);
	node_set_from(&s.refusers, d->grants.refusers, HV_MAX_NODES);
	driver_silent(d->driver, SEEN_SETTLED_MS * HV_US_PER_MS, &s.silent);
	seen_take_probes(&s, &d->lease.orders.lease, &d->lease.report.lease, boot_us());
	return s;
}

void clusterd_seen_look(struct clusterd *d)
{
	const struct rl_status *status = driver_status(d->driver);
	bool current = driver_current(d->driver);
	struct seen s = {.heard = d->witness.living};

	if (current && !status->barrier)
		node_set_from(&d->last_members, status->members, status->n_members);
	node_set_from(&s.ring, status->ring, status->n_ring);
	absences_look(&d->absences, &s, current, driver_now_us(d->driver));
}

/* Probes name a host's guests only to those who ask, which is the log's business while it goes on. */
static void ask_for_guests(struct clusterd *d)
{
	struct lease_orders *o = &d->lease.orders.lease;

	if (!d->stuck_us || mono_us() - d->stuck_us < SEEN_SETTLED_MS * HV_US_PER_MS / 2)
		return;
	for (size_t i = 0; i < o->n_hosts; i++)
		o->hosts[i].absent = true;
}

void clusterd_seen_conditions(struct clusterd *d)
{
	const struct cluster *c = driver_cluster(d->driver);

	ask_for_guests(d);
	d->grants = grant_note_read(BOARD_FOLDER);
	condition_clear(CONDITION_LEASE_REFUSED, NULL);
	for (size_t i = 0; driver_current(d->driver) && i < HV_MAX_NODES; i++) {
		hv_node_id id = d->grants.refusers[i];
		const struct node *n = id ? cluster_node(c, id) : NULL;

		if (n && n->apart.leased && node_set_has(&d->lease.heard, id))
			condition_set(CONDITION_LEASE_REFUSED, n->name, "");
	}
}
