/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `hvsim run --marks`: two stories about a host that is given up, which chance tells too seldom.
 * Hosts have only watchdogs, probes pass between rings, and every keeper's last feed is late.
 * Odd seeds have three hosts, even ones four and a quorum device.
 */
#include "tests/sim/faults.h"
#include "tests/sim/vms_probes.h"

#define BEGIN_US (30 * SEC)

static void give_up(struct sim *s, struct host *by, uint64_t victim)
{
	if (vms_host_works(by))
		admin_fence(s, by, sim_host(s, (hv_node_id)victim));
}

static void reboot(struct sim *s, struct host *h, uint64_t arg)
{
	host_power_off(s, h);
	host_power_on(s, h);
}

/* These hosts form one ring and reach the quorum device; the rest form another. */
static void part(struct sim *s, struct host *unused, uint64_t bits)
{
	for (size_t i = 0; i < s->n; i++)
		s->hosts[i].group = s->hosts[i].no_device = !(bits >> i & 1);
	net_changed(s, true);
	if (s->device)
		votes_device(s, NULL, 0);
}

/* Host 3 lives as long as it can after its mark. Later a host that holds the mark boots. */
static void outlive_mark(struct sim *s)
{
	sim_at(s, BEGIN_US, part, NULL, 0x3);
	sim_at(s, BEGIN_US + 10 * SEC, give_up, sim_host(s, 1), 3);
	sim_at(s, BEGIN_US + 70 * SEC, reboot, sim_host(s, 2), 0);
}

/* Host 3 takes host 4 in again behind a barrier. Then the other half wins, and undoes that. */
static void undo_return(struct sim *s)
{
	sim_at(s, BEGIN_US, part, NULL, 0x7);
	sim_at(s, BEGIN_US + 10 * SEC, give_up, sim_host(s, 1), 4);
	sim_at(s, BEGIN_US + 11 * SEC, part, NULL, 0xc);
	sim_at(s, BEGIN_US + 16 * SEC, part, NULL, 0x3);
	/* Each restart raises that half's epoch. */
	sim_at(s, BEGIN_US + 22 * SEC, vms_clusterd_crashes, sim_host(s, 2), 0);
	sim_at(s, BEGIN_US + 28 * SEC, vms_clusterd_crashes, sim_host(s, 2), 0);
	sim_at(s, BEGIN_US + 34 * SEC, part, NULL, 0xf);
}

void marks_start(struct sim *s)
{
	(s->device ? undo_return : outlive_mark)(s);
}
