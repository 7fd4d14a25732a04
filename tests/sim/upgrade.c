/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `--upgrade`: hosts run two releases that differ in their level (resource/state/level.h). Processes are
 * restarted as the other release, forward and back; an administrator asks for the end of the
 * upgrade now and then; a host that the cluster has left behind gets the new release. Whoever is of
 * a lower level than the cluster applies nothing and is in no epoch.
 *
 * The releases are this one and the next. With --probes they are the last one without the direct
 * lease, and this one.
 */
#include "tests/sim/vms_admin.h"

#include "resource/state/level.h"

uint32_t upgrade_speaks(struct sim *s, struct host *h)
{
	struct prng *r = sim_stream(s, STREAM_UPGRADE);
	uint32_t former = s->options->probes ? gate_level(GATE_DIRECT_LEASE) - 1 : HV_LEVEL;
	uint32_t next = s->options->probes ? HV_LEVEL : HV_LEVEL + 1;

	if (!s->options->upgrade)
		return HV_LEVEL - h->stays_former;
	if (h->left_behind || s->healing)
		return next;
	return h->speaks && prng_chance(r, 650) ? next : former;
}

static void start(struct sim *s, struct host *h, uint64_t unused)
{
	process_start(s, h);
}

/* The administrator reads what it says, and installs the release of the others. */
static void replace(struct sim *s, struct host *h, uint64_t incarnation)
{
	if (!process_runs(h) || h->proc.incarnation != incarnation)
		return;
	process_kill(s, h);
	process_start(s, h);
}

void upgrade_look(struct sim *s, struct host *h)
{
	uint32_t level = s->mind->level ? s->mind->level(h->proc.mind) : 0;

	rl_set_level(h->proc.log, level);
}

static void look_behind(struct sim *s, struct host *h)
{
	const struct rl_status *st = process_runs(h) ? rl_status(h->proc.log) : NULL;

	if (!st || !st->too_old)
		return;
	if (st->phase != RL_DOWN)
		sim_fail(s, "U1: node %u is too old for the cluster, and in an epoch", h->id);
	h->left_behind = true;
	sim_at(s, 2 * SEC, replace, h, h->proc.incarnation);
}

static void turn(struct sim *s, struct host *unused, uint64_t arg)
{
	struct prng *r = sim_stream(s, STREAM_UPGRADE);
	struct host *h = &s->hosts[prng_range(r, 0, s->n - 1)], *at = admin_host(s);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__UpgradeFinish finish = HV__UPGRADE_FINISH__INIT;
	bool ends = prng_chance(r, s->options->probes ? 400 : 150);

	for (size_t i = 0; i < s->n; i++)
		look_behind(s, &s->hosts[i]);
	sim_at(s, prng_range(r, 3 * SEC, 15 * SEC), turn, NULL, 0);
	if (s->healing)
		return;
	if (ends && at && sim_inject(s, "upgrade finished")) {
		cmd.body_case = HV__COMMAND__BODY_UPGRADE_FINISH;
		cmd.upgrade_finish = &finish;
		admin_command_at(s, at, &cmd);
	} else if (!ends && process_runs(h) && sim_inject(s, "restarted as another release")) {
		process_kill(s, h);
		sim_at(s, 100 * MS, start, h, 0);
	}
}

void upgrade_start(struct sim *s)
{
	if (s->options->upgrade && s->mind->level)
		sim_at(s, 10 * SEC, turn, NULL, 0);
}
