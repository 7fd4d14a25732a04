/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/maintenance/roll_ceph.h"

#include "resource/state/level.h"

/* OSDs report every 5 s, the manager every 2 s, and a host asks about every 6 s. */
#define LAG_S 15

/* The worst that an online host sees. */
static enum redundancy storage_redundancy(const struct cluster *c, const struct storage *s)
{
	enum redundancy worst = REDUNDANCY_UNTOLD;
	bool silent = false;

	for (size_t i = 0; i < s->n_sights; i++) {
		const struct storage_sight *x = &s->sights[i];
		const struct node *n = x->redundancy ? cluster_node(c, x->node) : NULL;

		if (!n || n->state != NODE_ONLINE || !x->current)
			continue;
		silent |= !x->works;
		if (x->works && x->redundancy > worst)
			worst = x->redundancy;
	}
	return silent && !worst ? REDUNDANCY_DEGRADED : worst;
}

static const struct storage *first_within(const struct cluster *c, enum redundancy best,
					  enum redundancy worst)
{
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (storage_kind_has(s->kind, NEEDS_KEY) && storage_redundancy(c, s) >= best &&
		    storage_redundancy(c, s) <= worst)
			return s;
	}
	return NULL;
}

/* A host whose update has begun is finished: its own OSDs may need the reboot. */
static const struct storage *awaited(const struct cluster *c)
{
	const struct roll *r = &c->roll;

	if (r->state != ROLL_RUNNING || (r->phase != ROLL_WAITING && r->phase != ROLL_DRAINED) ||
	    r->turn.updated || r->turn.unsure)
		return NULL;
	return first_within(c, REDUNDANCY_RECOVERING, REDUNDANCY_DEGRADED);
}

void roll_ceph_extend(struct cluster *c)
{
	const struct storage *s = awaited(c);

	if (s && storage_redundancy(c, s) == REDUNDANCY_RECOVERING)
		c->roll.deadline_us = c->now_us + c->roll.host_timeout_s * HV_US_PER_S;
}

char *roll_ceph_obstacle(const struct cluster *c)
{
	const struct storage *s = awaited(c);

	if (!s)
		return NULL;
	if (storage_redundancy(c, s) == REDUNDANCY_RECOVERING)
		return hv_xasprintf("the Ceph of storage %s is recovering", s->name);
	return hv_xasprintf("the Ceph of storage %s is degraded or silent (see 'ceph health "
			    "detail'; what 'ceph health mute' hides does not count)",
			    s->name);
}

uint32_t roll_ceph_lag_s(const struct cluster *c)
{
	return first_within(c, REDUNDANCY_UNSEEN, REDUNDANCY_DEGRADED) ? LAG_S : 0;
}

char *roll_ceph_warning(const struct cluster *c)
{
	const struct storage *s = first_within(c, REDUNDANCY_UNTOLD, REDUNDANCY_UNSEEN);

	if (!s)
		return NULL;
	return hv_xasprintf(
	    "the rolling update does not wait for the Ceph of storage %s to recover: %s; if "
	    "the hosts run OSDs, update one host at a time",
	    s->name,
	    gate_open(c, GATE_ROLL_CEPH) ? "its key cannot see that, or Ceph has no manager"
					 : "the upgrade of hvcluster is not finished");
}
