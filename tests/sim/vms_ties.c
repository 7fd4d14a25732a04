/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `hvsim run --disk-witness --duel`: two hosts without fence devices, and one fault at a time.
 *
 * L1 after a power cut or a partition exactly one host goes on, without a reset, and it is the one whose
 *    guests have their uplink. It outlives the storage. I11: an outage of the storage resets nobody.
 */
#include "tests/sim/vms_probes.h"

#define DECIDED_US (160 * SEC) /* a tie, and the longest deadline */
#define OUTAGE_US (30 * SEC)
#define PAUSE_US (30 * SEC)

enum story { POWER_CUT, PARTITION, NO_UPLINK, RACE, APART, OUTAGE };

static void begin(struct sim *s, struct host *unused, uint64_t arg);

static struct keeper *keeper_of(struct sim *s, const struct host *h)
{
	return &vms_of(s)->probes->hosts[h->id - 1];
}

static bool goes_on(struct sim *s, const struct host *h)
{
	return h->powers == keeper_of(s, h)->powers && vms_host_works(h) &&
	       !cluster_barrier(h->proc.mind->c);
}

static unsigned going_on(struct sim *s)
{
	return (unsigned)goes_on(s, &s->hosts[0]) + goes_on(s, &s->hosts[1]);
}

static void end(struct sim *s, struct host *h, uint64_t expected)
{
	if (s->healing)
		return;
	if (going_on(s) != expected)
		sim_fail(s, "I11: an outage of the disk witness has stopped a host");
	keeper_of(s, h)->orders.uplink_lost = false;
	h->group = 0;
	net_changed(s, true);
	host_power_on(s, h);
	sim_at(s, PAUSE_US, begin, NULL, 0);
}

static void judge(struct sim *s, struct host *h, uint64_t story)
{
	if (s->healing)
		return;
	if (going_on(s) != 1)
		sim_fail(s, "L1: %u of two hosts go on with a disk witness", going_on(s));
	if (story == NO_UPLINK && goes_on(s, h))
		sim_fail(s, "L1: the disk witness has chosen host %u, which has no uplink", h->id);
	coverage_add(&s->result->coverage, "exactly one host goes on", 1);
	disk_witness_fault(s, OUTAGE_US);
	sim_at(s, OUTAGE_US, end, h, 1);
}

/* Both mark in the same moment, as when each has taken the other for dead. */
static void race(struct sim *s, struct host *unused, uint64_t arg)
{
	struct witness *a = &keeper_of(s, &s->hosts[0])->binding.witness;
	struct witness *b = &keeper_of(s, &s->hosts[1])->binding.witness;

	if (a->lost_us && b->lost_us && !a->mark && !b->mark) {
		a->mark = a->lone_epoch;
		b->mark = b->lone_epoch;
	}
}

static void end_apart(struct sim *s, struct host *h, uint64_t arg)
{
	if (s->healing)
		return;
	h->group = 0;
	net_changed(s, true);
	sim_at(s, OUTAGE_US, end, h, 2);
}

/* corosync and the storage lose their switch, and probes pass by another network. */
static void stay_apart(struct sim *s, struct host *h)
{
	for (size_t i = 0; i < 2; i++)
		keeper_of(s, &s->hosts[i])->round.hangs_until_us =
		    s->now_us + DECIDED_US + 10 * SEC;
	h->group = 1;
	net_changed(s, false);
	sim_at(s, DECIDED_US, end_apart, h, 0);
}

static void begin(struct sim *s, struct host *unused, uint64_t arg)
{
	struct prng *r = sim_stream(s, STREAM_FAULTS);
	struct host *h = &s->hosts[prng_range(r, 0, 1)];
	uint64_t story = prng_range(r, POWER_CUT, OUTAGE);

	if (s->healing)
		return;
	for (size_t i = 0; i < 2; i++) {
		keeper_of(s, &s->hosts[i])->powers = s->hosts[i].powers;
		if (!keeper_of(s, &s->hosts[i])->binding.offer)
			sim_fail(s, "L1: host %zu is not bound to a disk witness that works",
				 i + 1);
	}
	sim_trace(s, "story %llu of host %u", (unsigned long long)story, h->id);
	if (story == APART && vms_of(s)->probes->second_network) {
		stay_apart(s, h);
		return;
	}
	if (story == OUTAGE) {
		disk_witness_fault(s, OUTAGE_US);
		sim_at(s, OUTAGE_US, end, h, 2);
		return;
	}
	keeper_of(s, h)->orders.uplink_lost = story == NO_UPLINK;
	if (story == POWER_CUT)
		host_power_off(s, h);
	if (story == RACE)
		sim_at(s, 7 * SEC, race, NULL, 0);
	h->group = 1;
	net_changed(s, false);
	sim_at(s, DECIDED_US, judge, h, story);
}

void ties_start(struct sim *s)
{
	vms_of(s)->probes->only_rings_part = false;
	sim_at(s, PAUSE_US, begin, NULL, 0);
}
