/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `hvsim run --gray`: rings stall and split, and corosync, clusterd and the logs' disks fail, on any
 * hosts and for minutes. Probes pass, but for those that one bad cable loses. So every host exchanges
 * packets with all others, and I11 is judged by that alone, never by a ring.
 */
#include "tests/sim/faults.h"
#include "tests/sim/vms_probes.h"

static void part_rings(struct sim *s, struct host *h, bool on)
{
	h->group = on ? 1 + (unsigned)(s->now_us + h->id) % 2 : 0;
	net_changed(s, !on);
}

static void stall_rings(struct sim *s, struct host *h, bool on)
{
	s->no_rings = on;
	for (struct ring *r = s->rings; on && r; r = r->next)
		ring_stall(s, r);
	net_changed(s, !on);
}

static void end_clusterd(struct sim *s, struct host *h, bool on)
{
	(on ? process_kill : process_start)(s, h);
}

static void fail_log(struct sim *s, struct host *h, bool on)
{
	fault_log_disk(s, h, on, h->id % 2);
}

static const struct {
	const char *name;
	void (*set)(struct sim *s, struct host *h, bool on);
} kinds[] = {
    {"rings split", part_rings},	{"no ring forms", stall_rings},
    {"corosync stopped", net_corosync}, {"corosync hangs", net_stop},
    {"clusterd stopped", end_clusterd}, {"clusterd hangs", process_pause},
    {"log not writable", fail_log},
};

static void fault_ends(struct sim *s, struct host *h, uint64_t kind)
{
	kinds[kind].set(s, h, false);
}

static bool all_granted(struct sim *s)
{
	for (size_t i = 0; i < s->n; i++)
		for (size_t k = 0; k < s->n; k++)
			if (!vms_of(s)->probes->hosts[i].orders.hosts[k].granted)
				return false;
	return true;
}

static void one_fault(struct sim *s, struct host *unused, uint64_t arg)
{
	struct prng r;
	uint64_t kind, hosts, for_us;

	if (s->healing)
		return;
	prng_seed(&r, prng_next(sim_stream(s, STREAM_PROBES)));
	kind = prng_range(&r, 0, ARRAY_SIZE(kinds) - 1);
	hosts = prng_chance(&r, 500) ? 1U << prng_range(&r, 0, s->n - 1)
				     : prng_next(&r) | prng_next(&r);
	for_us = prng_range(&r, 500 * MS, prng_chance(&r, 200) ? 150 * SEC : 20 * SEC);
	sim_at(s, prng_range(&r, SEC, 40 * SEC), one_fault, NULL, 0);
	if (faults_all_active(s) && all_granted(s))
		vms_of(s)->probes->excused = false;
	if (vms_of(s)->probes->excused || !sim_inject(s, kinds[kind].name))
		return;
	for (size_t i = 0; i < s->n; i++) {
		if (!(hosts >> i & 1))
			continue;
		kinds[kind].set(s, &s->hosts[i], true);
		sim_at(s, for_us + prng_range(&r, 0, 2 * SEC), fault_ends, &s->hosts[i], kind);
	}
}

void gray_start(struct sim *s)
{
	struct prng *r = sim_stream(s, STREAM_PROBES);
	struct keeper *k = &vms_of(s)->probes->hosts[prng_range(r, 0, s->n - 1)];

	k->loss_permille = prng_chance(r, 500) ? (unsigned)prng_range(r, 10, 400) : 0;
	sim_at(s, 40 * SEC, one_fault, NULL, 0);
}

void gray_judge_power_off(struct sim *s, const struct host *h)
{
	struct probes *all = vms_of(s)->probes;

	if (vms_host_has_vms(s, h) && !all->excused)
		sim_fail(s, "I11: host %u is reset with its VMs, although all others hear it",
			 h->id);
	coverage_add(&s->result->coverage,
		     vms_host_has_vms(s, h) ? "host with guests off while another is"
					    : "host without guests off",
		     1);
	all->excused = true;
}
