/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The last of two hosts, as clusterd/fence/last_host_acts.c. Nothing of it acts without --probes.
 *
 * I2 while a host feeds its watchdog as the last one, its peer cannot lead.
 */
#include "tests/sim/vms_probes.h"

#include "clusterd/fence/lease/last_host.h"

/* NULL also for a clusterd of a former release, which leaves the note as it is. */
static struct keeper *keeper_for(const struct mind *m)
{
	struct probes *all = vms_of(m->s)->probes;

	return all && m->h->speaks >= LAST_HOST_SPEAKS ? &all->hosts[m->h->id - 1] : NULL;
}

struct rl_alone mind_last_host_found(struct mind *m)
{
	const struct keeper *k = keeper_for(m);

	return k ? last_host_found(&k->note, &k->orders) : (struct rl_alone){0};
}

void mind_last_host_writes(struct mind *m)
{
	const struct rl_status *s = rl_status(m->h->proc.log);
	struct keeper *k = keeper_for(m);

	if (!k)
		return;
	last_host_write(s, &k->binding, &k->orders);
	k->note = s->alone;
}

void mind_last_host_look(struct mind *m)
{
	struct replog *log = m->h->proc.log;
	struct keeper *k = keeper_for(m);
	hv_node_id peer;

	if (!k)
		return;
	if (mind_current(m) && !rl_status(log)->leads_alone &&
	    last_host_judge(m->c, rl_status(log), &peer) == LAST_HOST_SURE) {
		rl_lead_alone(log, peer);
		coverage_add(&m->s->result->coverage, "last of two hosts",
			     rl_status(log)->leads_alone);
	}
	k->note = rl_status(log)->alone;
}

bool last_host_feeds(struct sim *s, const struct host *h)
{
	const struct keeper *k = vms_of(s)->probes ? &vms_of(s)->probes->hosts[h->id - 1] : NULL;

	return k && k->orders.unrivalled && !binding_won(&k->binding);
}

void last_host_check(struct sim *s, const struct host *h)
{
	for (size_t i = 0; last_host_feeds(s, h) && !s->forced && i < s->n; i++) {
		const struct host *other = &s->hosts[i];

		if (other != h && other->power && other->proc.up &&
		    rl_status(other->proc.log)->caught_up)
			sim_fail(s, "I2: host %u feeds as the last one, and node %u can lead",
				 h->id, other->id);
	}
}
