/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/clusterd_priv.h"

#include "base/clock.h"
#include "clusterd/views/view_now.h"
#include "quorum/view.h"
#include "resource/state/level.h"

#include <stdio.h>

/* The release of a host with this level, as far as this node knows. */
static const char *version_of(const struct cluster *c, uint32_t level)
{
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (cluster_node_at(c, i)->feature >= level && cluster_node_at(c, i)->version)
			return cluster_node_at(c, i)->version;
	return NULL;
}

static const char *too_old(struct clusterd *d, uint32_t level)
{
	const char *version = version_of(driver_cluster(d->driver), level);

	snprintf(d->reason, sizeof(d->reason),
		 "this host's hvcluster " HV_VERSION " is too old: the cluster has level %u%s%s%s. "
		 "Install the other hosts' release, and restart clusterd; nothing was changed here",
		 level, version ? " (hvcluster " : "", version ? version : "", version ? ")" : "");
	return d->reason;
}

/* Writes into d->reason which hosts are up and not in the group. False: there are none. */
static bool awaited(struct clusterd *d)
{
	const struct rl_status *s = driver_status(d->driver);
	struct node_set group, silent;
	int n = 0;

	node_set_from(&group, s->view, s->n_view);
	driver_silent(d->driver, SEEN_SETTLED_MS * HV_US_PER_MS, &silent);
	for (size_t i = 0; !node_set_has(&silent, d->list.self) && i < silent.n; i++)
		node_set_remove(&group, silent.ids[i]);
	for (size_t i = 0; i < d->list.n_nodes; i++) {
		const struct nodelist_node *node = &d->list.nodes[i];
		struct node_set ring;

		node_set_from(&ring, s->ring, s->n_ring);
		if (node_set_has(&ring, node->id) && !node_set_has(&group, node->id) &&
		    (size_t)n < sizeof(d->reason) / 2)
			n += snprintf(d->reason + n, sizeof(d->reason) - (size_t)n, "%s%.64s",
				      n ? ", " : "waits for ", node->name);
	}
	if (n)
		snprintf(d->reason + n, sizeof(d->reason) - (size_t)n,
			 ": up, with the former release of hvcluster or without clusterd");
	return n;
}

static const char *lacks_votes(struct clusterd *d)
{
	const struct view v = {.c = driver_cluster(d->driver),
			       .status = driver_status(d->driver),
			       .self = driver_self(d->driver),
			       .list = &d->list,
			       .seen = clusterd_seen(d)};
	struct vote_count votes = view_votes(&v);

	if (v.seen.votes->wait_for_all && votes.present >= v.status->votes_needed)
		return "after a start or a loss of quorum corosync waits until all hosts are there "
		       "(wait_for_all)";
	snprintf(d->reason, sizeof(d->reason), "this host sees %u of %u votes, %u are needed",
		 votes.present, votes.total, v.status->votes_needed);
	return d->reason;
}

const char *clusterd_local_reason(struct clusterd *d)
{
	const struct rl_status *s = driver_status(d->driver);

	if (driver_current(d->driver))
		return NULL;
	if (s->too_old)
		return too_old(d, s->too_old);
	if (corosync_hold_doing(d->hold))
		return corosync_hold_doing(d->hold);
	if (!driver_corosync_up(d->driver))
		return "corosync is not running on this host";
	if (d->list.no_votequorum)
		return VIEW_NO_VOTEQUORUM;
	switch (s->phase) {
	case RL_DOWN:
		return "this host is joining corosync's group";
	case RL_NO_QUORUM:
		return lacks_votes(d);
	case RL_HELLO:
		if (s->needs_state)
			return "this host's log was lost, and it waits for a member that has one";
		if (awaited(d))
			return d->reason;
		return !s->caught_up && 2 * s->votes <= s->votes_total
			   ? "this host may have missed decisions, and waits for more hosts"
			   : "the members are comparing their logs; if that lasts, corosync "
			     "hangs or misses packets, or most logs cannot be written";
	case RL_ACTIVATING:
		return "the members are agreeing on a new epoch";
	case RL_SYNCING:
	case RL_ACTIVE:
		return "this host is catching up";
	case RL_LEFT_OUT:
		return s->disk_failed
			   ? "this host's disk failed"
			   : "the other members left this host out; it joins again by itself";
	}
	return "this host is not active";
}

static size_t gather_warnings(struct clusterd *d)
{
	const char *why = NULL;
	size_t n = 0;

	if (driver_store_warning(d->driver))
		d->warnings[n++] = driver_store_warning(d->driver);
	if (!intake_health_ok(d->intake, &why)) {
		snprintf(d->health, sizeof(d->health), "libvirt on this host cannot be used: %s",
			 why);
		d->warnings[n++] = d->health;
	}
	if (d->feeder && feeder_trouble(d->feeder) == FEEDER_HUNGRY &&
	    !(d->keeper_has_dog &&
	      lease_may_feed(&d->lease.report.lease, &d->lease.orders.lease, boot_us())))
		d->warnings[n++] = "the watchdog is not fed: this host has lost touch with the "
				   "cluster, and is about to be reset";
	return n;
}

/* The others go on without a host after corosync's token and consensus: 2.2 s with a token of 1 s. */
static bool is_out_of_touch(const struct rl_status *s)
{
	return mono_us() - s->heartbeat_back_us > 2 * HV_US_PER_S;
}

static uint32_t records_pending(const void *daemon)
{
	const struct clusterd *d = daemon;
	const struct record_moment m = clusterd_record_moment(d);

	return driver_current(d->driver) ? record_keeper_pending(d->records, &m) : 0;
}

bool clusterd_view(void *user, struct view *ret, enum hv_rc *ret_rc, const char **ret_why)
{
	struct clusterd *d = user;

	if (!d->driver) {
		*ret_rc = d->waiting_for ? d->waiting_rc : HV_COROSYNC_DOWN;
		*ret_why = d->waiting_for
			       ? d->waiting_for
			       : "corosync is not running on this host; clusterd waits for it";
		return false;
	}
	*ret = (struct view){.c = driver_cluster(d->driver),
			     .status = driver_status(d->driver),
			     .progress = &d->progress,
			     .kept = kept_cache_main(),
			     .self = driver_self(d->driver),
			     .current = driver_current(d->driver),
			     .out_of_touch = is_out_of_touch(driver_status(d->driver)),
			     .records_pending = records_pending,
			     .daemon = d,
			     .last_host = clusterd_last_host_restarts(d),
			     .now_us = driver_now_us(d->driver),
			     .cluster_name = d->list.cluster,
			     .boot_id = d->boot_id,
			     .list = &d->list,
			     .seen = clusterd_seen(d),
			     .witness = d->lease.orders.binding.offer,
			     .turns = loop_watch_turns(),
			     .local_reason = clusterd_local_reason(d),
			     .conditions = &d->conditions.present,
			     .warnings = d->warnings};
	ret->n_warnings = gather_warnings(d);
	return true;
}
