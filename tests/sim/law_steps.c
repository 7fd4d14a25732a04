/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The standing states and the events of the law. A daemon that hangs does so until it is restarted. */
#include "tests/sim/law_priv.h"

#define RESTART_US (500 * MS)
#define DRAIN_US (30 * SEC)

/* ---- where a step applies */

static bool is_on(struct law *l, const struct host *h)
{
	return h->power;
}

static bool is_plugged(struct law *l, const struct host *h)
{
	return h->power && !law_host(l, h)->cut;
}

static bool has_clusterd(struct law *l, const struct host *h)
{
	return process_runs(h);
}

static bool has_corosync(struct law *l, const struct host *h)
{
	return net_alive(h);
}

static bool has_libvirtd(struct law *l, const struct host *h)
{
	return h->power && vms_layer_well(&l->s, h->id);
}

static bool has_storage(struct law *l, const struct host *h)
{
	return h->power && !law_host(l, h)->storage_bad_us;
}

static bool has_guest(struct law *l, const struct host *h)
{
	return vms_host_has_vms(&l->s, h);
}

static bool takes_commands(struct law *l, const struct host *h)
{
	return vms_host_works(h) && !rl_status(h->proc.log)->barrier;
}

static bool may_be_drained(struct law *l, const struct host *h)
{
	LAW_EACH_HOST (l, other)
		if (other != h && law_is_well(l, other) && takes_commands(l, other))
			return takes_commands(l, h) && !l->disarmed;
	return false;
}

static bool is_away(struct law *l, const struct host *h)
{
	return !law_daemons_run(h) || law_host(l, h)->cut;
}

static bool has_witness(struct law *l, const struct host *h)
{
	return !l->witness_lost;
}

/* ---- daemons */

static void clusterd_starts(struct sim *s, struct host *h, uint64_t powers)
{
	if (h->powers == powers)
		process_start(s, h);
}

static void clusterd_ends(struct law *l, struct host *h)
{
	if (process_runs(h)) {
		mind_site_goodbye(h->proc.mind);
		mind_wake(h->proc.mind);
		law_wait(l, 100 * MS);
	}
	process_kill(&l->s, h);
}

void law_restart_clusterd(struct law *l, struct host *h)
{
	clusterd_ends(l, h);
	sim_at(&l->s, RESTART_US, clusterd_starts, h, h->powers);
}

static void clusterd_crashes(struct law *l, struct host *h)
{
	process_kill(&l->s, h);
	sim_at(&l->s, RESTART_US, clusterd_starts, h, h->powers);
}

static void clusterd_hangs(struct law *l, struct host *h)
{
	process_pause(&l->s, h, true);
}

static void corosync_ends(struct law *l, struct host *h)
{
	net_corosync(&l->s, h, true);
	h->stopped = h->stale_token = false;
}

static void corosync_starts(struct sim *s, struct host *h, uint64_t arg)
{
	net_corosync(s, h, false);
}

void law_restart_corosync(struct law *l, struct host *h)
{
	corosync_ends(l, h);
	sim_at(&l->s, RESTART_US, corosync_starts, h, 0);
}

/* Long enough for the others to form a ring without it. */
static void corosync_crashes(struct law *l, struct host *h)
{
	corosync_ends(l, h);
	sim_at(&l->s, 3 * SEC, corosync_starts, h, 0);
}

static void corosync_hangs(struct law *l, struct host *h)
{
	net_stop(&l->s, h, true);
}

void law_restart_keeper(struct law *l, struct host *h)
{
	probes_keeper_crashes(&l->s, h);
	law_keeper(l, h)->hangs_until_us = l->s.now_us + RESTART_US;
}

static void keeper_crashes(struct law *l, struct host *h)
{
	probes_keeper_crashes(&l->s, h);
	law_keeper(l, h)->hangs_until_us = l->s.now_us + 100 * MS;
}

static void keeper_hangs(struct law *l, struct host *h)
{
	law_keeper(l, h)->hangs_until_us = LAW_FOR_GOOD_US;
}

void law_restart_libvirtd(struct law *l, struct host *h)
{
	vms_libvirt_restarts(&l->s, h, 300);
}

static void libvirtd_crashes(struct law *l, struct host *h)
{
	vms_libvirt_restarts(&l->s, h, 3000);
}

static void libvirtd_hangs(struct law *l, struct host *h)
{
	vms_libvirt(&l->s, h, true);
}

/* ---- power, cables and storages */

void law_switch_off(struct law *l, struct host *h)
{
	node_set_add(&l->s.destroyed, h->id);
	host_power_off(&l->s, h);
}

void law_switch_on(struct law *l, struct host *h)
{
	node_set_remove(&l->s.destroyed, h->id);
	host_power_on(&l->s, h);
}

static void reboot(struct law *l, struct host *h)
{
	if (process_runs(h)) {
		vms_site_systemd_stops(&l->s, h, true);
		return;
	}
	host_power_off(&l->s, h);
	law_wait(l, 20 * SEC);
	host_power_on(&l->s, h);
}

static void tell_witness(struct law *l)
{
	LAW_EACH_HOST (l, h) {
		h->no_device = l->witness_lost || law_host(l, h)->cut;
		law_keeper(l, h)->round.fails_permille = l->witness_lost ? 1000 : 0;
	}
	votes_device(&l->s, NULL, 0);
}

/* The cable carries corosync, the probes, the guests, and the ways to the BMCs and the witness. */
void law_cable(struct law *l, struct host *h, bool cut)
{
	law_host(l, h)->cut = vms_of(&l->s)->hyper[h->id - 1].fence_cut = cut;
	h->group = cut ? h->id : 0;
	net_changed(&l->s, !cut);
	tell_witness(l);
}

static void cable_is_cut(struct law *l, struct host *h)
{
	law_cable(l, h, true);
}

void law_witness(struct law *l, bool lost)
{
	l->witness_lost = lost;
	tell_witness(l);
}

static void witness_is_lost(struct law *l, struct host *h)
{
	law_witness(l, true);
}

/* The first storage gives errors, or all of them hang. */
static void break_storage(struct law *l, struct host *h, bool hangs)
{
	struct hyper *y = &vms_of(&l->s)->hyper[h->id - 1];

	law_host(l, h)->storage_bad_us = l->s.now_us;
	law_host(l, h)->lost_storage = true;
	for (size_t i = 0; i < STORAGES; i++) {
		y->storage_bad[i] |= hangs || i == 0;
		y->storage_hangs[i] = hangs;
		y->storage_lasts[i] = false;
	}
	if (h->proc.up && vms_layer_well(&l->s, h->id))
		vms_storage_tell(h->proc.mind);
	if (process_runs(h))
		mind_wake(h->proc.mind);
}

static void storage_fails(struct law *l, struct host *h)
{
	break_storage(l, h, false);
}

/* An adapter hangs, and with it all that needs a disk. lease-keeper has locked its memory. */
static void hang(struct law *l, struct host *h)
{
	process_pause(&l->s, h, true);
	vms_libvirt(&l->s, h, true);
	break_storage(l, h, true);
}

static void guest_crashes(struct law *l, struct host *h)
{
	for (l->crashed = 0; law_runs_on(l, l->crashed) != h;)
		l->crashed++;
	vms_guest_ends(&l->s, h, l->crashed, HV__CAUSE__CAUSE_CRASHED);
	if (process_runs(h))
		mind_wake(h->proc.mind);
}

/* ---- administrators */

void law_arm(struct law *l, struct host *at, bool disarm)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Arm arm = HV__ARM__INIT;

	arm.disarm = l->disarmed = disarm;
	cmd.body_case = HV__COMMAND__BODY_ARM;
	cmd.arm = &arm;
	admin_ask(&l->s, at, &cmd, 0);
}

static void disarm(struct law *l, struct host *h)
{
	law_arm(l, h, true);
}

void law_resume(struct law *l, struct host *at, struct host *h)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NodeResume resume = HV__NODE_RESUME__INIT;

	resume.node = h->name;
	cmd.body_case = HV__COMMAND__BODY_NODE_RESUME;
	cmd.node_resume = &resume;
	admin_ask(&l->s, at, &cmd, 0);
}

/* A host that its guests cannot leave stays on. */
static void drain_and_switch_off(struct law *l, struct host *h)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__NodeDrain drain = HV__NODE_DRAIN__INIT;

	drain.node = h->name;
	cmd.body_case = HV__COMMAND__BODY_NODE_DRAIN;
	cmd.node_drain = &drain;
	admin_ask(&l->s, h, &cmd, 0);
	law_wait(l, DRAIN_US);
	if (has_guest(l, h))
		return;
	node_set_add(&l->s.destroyed, h->id);
	vms_site_systemd_stops(&l->s, h, false);
}

void law_come_back(struct law *l, struct host *h)
{
	if (law_host(l, h)->cut)
		law_cable(l, h, false);
	if (!h->power) {
		law_switch_on(l, h);
		return;
	}
	if (!net_alive(h))
		law_restart_corosync(l, h);
	if (!process_runs(h))
		law_restart_clusterd(l, h);
}

/* The next step follows within seconds (law.c). */
static void be_just_back(struct law *l, struct host *h)
{
	law_switch_off(l, h);
	law_wait(l, 60 * SEC);
	law_switch_on(l, h);
}

/* The host boots first, so that the cluster begins at its level. */
static void stay_former(struct law *l, struct host *h)
{
	if (h->stays_former)
		return;
	h->stays_former = true;
	host_power_on(&l->s, h);
	law_wait(l, 2 * SEC);
}

#define LOST (STEP_LEAVES_OFF | STEP_FAILS_HOST | STEP_LOSES_HOST | STEP_ASKS_LOSS)
const struct law_kind law_kinds[] = {
    {"drained", STEP_STATE | STEP_LEAVES_OFF, may_be_drained, drain_and_switch_off},
    {"fenced", STEP_STATE | LOST, is_on, law_switch_off},
    {"no-corosync", STEP_STATE, has_corosync, corosync_ends},
    {"no-clusterd", STEP_STATE, has_clusterd, clusterd_ends},
    {"hung", STEP_STATE | STEP_FAILS_HOST | STEP_LOSES_HOST, is_on, hang},
    {"just-back", STEP_STATE | STEP_FAILS_HOST | STEP_IS_FRESH, is_on, be_just_back},
    {"witness-lost", STEP_STATE | STEP_WITNESS, has_witness, witness_is_lost},
    {"disarmed", STEP_STATE, takes_commands, disarm},
    {"half-upgraded", STEP_STATE | STEP_AT_BOOT, is_on, stay_former},
    {"clusterd-restart", STEP_PASSES, is_on, law_restart_clusterd},
    {"clusterd-crash", STEP_PASSES, has_clusterd, clusterd_crashes},
    {"clusterd-hang", 0, has_clusterd, clusterd_hangs},
    {"corosync-restart", STEP_PASSES, is_on, law_restart_corosync},
    {"corosync-crash", STEP_PASSES, has_corosync, corosync_crashes},
    {"corosync-hang", 0, has_corosync, corosync_hangs},
    {"keeper-restart", STEP_PASSES, is_on, law_restart_keeper},
    {"keeper-crash", STEP_PASSES, law_keeper_runs, keeper_crashes},
    {"keeper-hang", 0, law_keeper_runs, keeper_hangs},
    {"libvirtd-restart", STEP_PASSES, is_on, law_restart_libvirtd},
    {"libvirtd-crash", STEP_PASSES, has_libvirtd, libvirtd_crashes},
    {"libvirtd-hang", 0, has_libvirtd, libvirtd_hangs},
    {"reboot", STEP_FAILS_HOST, is_on, reboot},
    {"power-cut", LOST, is_on, law_switch_off},
    {"cable", STEP_FAILS_HOST | STEP_LOSES_HOST, is_plugged, cable_is_cut},
    {"storage", STEP_ASKS_STORAGE, has_storage, storage_fails},
    {"guest-crash", 0, has_guest, guest_crashes},
    {"return", STEP_RETURNS, is_away, law_come_back},
};
const size_t law_n_kinds = ARRAY_SIZE(law_kinds);
