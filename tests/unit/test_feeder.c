/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A watchdog is opened, fed and closed when it is right; who is away, and for how long. */
#include "clusterd/fence/watchdog/absence.h"
#include "clusterd/fence/watchdog/feeder.h"
#include "tests/unit/small_cluster.h"

#include <criterion/criterion.h>

#define S HV_US_PER_S
#define MS HV_US_PER_MS

static struct small s;
static struct feeder *f;
static bool open_works = true, close_works = true, in_flight;
static unsigned opens, feeds, closes;
static uint64_t record = 1;
static Hv__NodeWatchdog said;
static unsigned says;

static bool dev_open(void *user, uint32_t asked_ms, uint32_t *ret_ms)
{
	*ret_ms = 5000;
	opens++;
	return open_works;
}

static void dev_feed(void *user)
{
	feeds++;
}

static bool dev_close(void *user)
{
	closes++;
	return close_works;
}

static void dev_record(void *user, const struct feeder_record *r)
{
	record = r->from_us;
}

static uint64_t propose(void *user, const Hv__Event *ev)
{
	said = *ev->node_watchdog;
	says++;
	in_flight = true;
	return says;
}

static bool pending(void *user, uint64_t mark)
{
	return in_flight;
}

static void make(uint32_t watchdog_ms)
{
	static const struct feeder_ops ops = {.open = dev_open,
					      .feed = dev_feed,
					      .close = dev_close,
					      .record = dev_record,
					      .propose = propose,
					      .pending = pending};
	struct feeder_config cfg = {
	    .timing = {watchdog_ms, 2000, 0, 0}, .token_us = S, .left_us = S};

	if (!s.c)
		s = small_online();
	f = feeder_new(&cfg, &ops, NULL);
	feeder_set_self(f, 1, SMALL_INCARNATION);
}

static void done(void)
{
	feeder_free(f);
	small_done(&s);
}

static uint64_t look(uint64_t now_ms, uint64_t heartbeat_ms, bool current)
{
	struct feeder_now now = {
	    .now_us = now_ms * MS, .current = current, .heartbeat_back_us = heartbeat_ms * MS};

	return feeder_look(f, s.c, &now);
}

/* What it proposed is committed. */
static void commit(void)
{
	Hv__Event ev = HV__EVENT__INIT;

	ev.body_case = HV__EVENT__BODY_NODE_WATCHDOG;
	ev.node_watchdog = &said;
	small_step(&s, &ev);
	in_flight = false;
}

static void arm(bool disarm)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Arm a = HV__ARM__INIT;

	a.disarm = disarm;
	cmd.body_case = HV__COMMAND__BODY_ARM;
	cmd.arm = &a;
	small_command(&s, &cmd);
}

/* Open, fed, and known to the cluster; at 1000.5 s. */
static void at_work(void)
{
	make(5000);
	look(999500, 999400, true);
	look(1000000, 999900, true);
	commit();
	look(1000500, 1000400, true);
}

Test(feeder, reports_a_quorum_device_that_is_added_at_runtime, .fini = done)
{
	at_work();
	feeder_set_device_ms(f, 6500);
	look(1000600, 1000400, true);
	cr_assert(said.watchdog_ms == 5000 && said.device_ms == 6500);
	commit();
	feeder_set_device_ms(f, 90000);
	look(1000700, 1000400, true);
	cr_assert_eq(said.watchdog_ms, 0, "the former, shorter deadline must not stay in force");
}

Test(feeder, opens_with_a_lease_and_says_so, .fini = done)
{
	make(5000);
	look(1000000, 0, false);
	look(1000200, 0, true);
	cr_assert_eq(opens, 0, "no heartbeat has come back yet");
	look(1000250, 1000220, true);
	cr_assert_eq(opens, 0, "it was the first one");
	cr_assert_gt(look(1000400, 1000300, true), 1000400 * MS);
	cr_assert_eq(opens, 1);
	cr_assert(says == 1 && said.watchdog_ms == 5000 && said.lease_ms == 2000 && said.node == 1);
	look(1000600, 1000300, true);
	cr_assert_eq(says, 1, "it is on its way");
	commit();
	cr_assert_eq(cluster_node(s.c, 1)->watch.watchdog_ms, 5000);
	look(1000800, 1000700, true);
	cr_assert_eq(says, 1, "it is known");
	cr_assert_eq(record, 1000700 * MS);
}

Test(feeder, feeds_four_times_a_timeout_while_the_lease_lasts, .fini = done)
{
	at_work();
	feeds = 0;
	for (uint64_t ms = 1001000; ms <= 1006000; ms += 250)
		look(ms, ms - 100, true);
	cr_assert_eq(feeds, 4, "every 1.25 s of 5");
	feeds = 0;
	for (uint64_t ms = 1006250; ms <= 1020000; ms += 250)
		look(ms, 1005900, true);
	cr_assert_eq(feeds, 2, "2 s more, from when the last heartbeat was sent");
	cr_assert_neq(feeder_trouble(f), FEEDER_WELL);
}

Test(feeder, a_new_epoch_causes_no_warning, .fini = done)
{
	at_work();
	look(1000750, 0, false);
	cr_assert_eq(feeder_trouble(f), FEEDER_WELL);
	look(1001500, 0, true);
	cr_assert_eq(feeder_trouble(f), FEEDER_WELL);
	look(1003000, 0, true);
	cr_assert_neq(feeder_trouble(f), FEEDER_WELL);
}

Test(feeder, does_not_feed_what_is_not_current, .fini = done)
{
	at_work();
	feeds = 0;
	for (uint64_t ms = 1001000; ms <= 1010000; ms += 250)
		look(ms, ms - 100, false);
	cr_assert_eq(feeds, 0);
}

Test(feeder, a_new_process_opens_by_the_record_of_the_one_before, .fini = done)
{
	make(5000);
	feeder_resume(f, &(struct feeder_record){998500 * MS, 5000, 2000, 0}, 1000000 * MS);
	cr_assert_eq(opens, 1);
	cr_assert(feeder_is_open(f));
}

Test(feeder, a_record_of_too_long_ago_opens_nothing, .fini = done)
{
	make(5000);
	feeder_resume(f, &(struct feeder_record){998000 * MS, 5000, 2000, 0}, 1000000 * MS);
	feeder_resume(f, &(struct feeder_record){0, 5000, 2000, 0}, 1000000 * MS);
	feeder_resume(f, &(struct feeder_record){1000001 * MS, 5000, 2000, 0}, 1000000 * MS);
	cr_assert_eq(opens, 0);
}

Test(feeder, closes_when_disarmed_and_opens_when_armed, .fini = done)
{
	at_work();
	arm(true);
	look(1000750, 1000700, true);
	cr_assert_eq(closes, 1);
	cr_assert_not(feeder_is_open(f));
	cr_assert_eq(record, 0);
	arm(false);
	look(1001000, 1000900, true);
	cr_assert_eq(opens, 2);
	cr_assert_eq(said.generation, cluster_watchdog_generation(s.c));
	commit();
	cr_assert_eq(cluster_node(s.c, 1)->watch.watchdog_ms, 5000);
}

Test(feeder, who_is_cut_off_does_not_close_it, .fini = done)
{
	at_work();
	arm(true);
	look(1000750, 1000700, false);
	cr_assert_eq(closes, 0);
}

Test(feeder, what_does_not_close_is_fed_while_it_is_not_in_force, .fini = done)
{
	at_work();
	close_works = false;
	arm(true);
	look(1000750, 1000700, true);
	cr_assert(closes && feeder_is_open(f));
	cr_assert_neq(feeder_trouble(f), FEEDER_WELL);
	feeds = 0;
	for (uint64_t ms = 1001000; ms <= 1021000; ms += 250)
		look(ms, 1000700, false);
	cr_assert_geq(feeds, 15);
}

Test(feeder, retires_when_the_cluster_has_forgotten_it, .fini = done)
{
	at_work();
	feeder_retire(f, true);
	look(1000750, 1000700, true);
	cr_assert(says == 2 && said.watchdog_ms == 0);
	cr_assert_eq(closes, 0, "not yet");
	commit();
	look(1001000, 1000900, true);
	cr_assert_eq(closes, 1);
	look(1001250, 1001200, true);
	cr_assert_eq(opens, 1, "and stays closed");
}

Test(feeder, a_device_that_does_not_open_is_tried_again, .fini = done)
{
	make(5000);
	open_works = false;
	look(999600, 999500, true);
	look(1000000, 999900, true);
	look(1000250, 1000200, true);
	cr_assert_eq(opens, 1);
	cr_assert_eq(says, 0, "nobody counts on it");
	cr_assert_neq(feeder_trouble(f), FEEDER_WELL);
	open_works = true;
	for (uint64_t ms = 1000500; ms <= 1006000; ms += 250)
		look(ms, ms - 100, true);
	cr_assert_eq(opens, 2);
	cr_assert_eq(says, 1);
}

Test(feeder, disarming_ends_the_warning_of_a_device_that_did_not_open, .fini = done)
{
	make(5000);
	open_works = false;
	look(999600, 999500, true);
	look(1000000, 999900, true);
	cr_assert_neq(feeder_trouble(f), FEEDER_WELL);
	arm(true);
	look(1000250, 1000200, true);
	cr_assert_eq(feeder_trouble(f), FEEDER_WELL);
}

Test(feeder, a_lowered_consensus_shortens_the_lease_after_a_pause, .fini = done)
{
	at_work();
	feeder_set_timeouts(f, S / 2, S / 2);
	look(1001400, 1001300, true);
	cr_assert_eq(record, 1000900 * MS, "half a second after the heartbeat before the pause");
}

/* ---- absence */

Test(absence, is_counted_from_the_view_by_our_own_clock)
{
	_cleanup_small_ struct small mine = small_online();
	struct operation op = {.victim = 2, .wait_us = 13 * S};
	struct absence a = {0};

	s = mine;
	absence_look(&a, s.c, 100 * S);
	cr_assert_eq(absence_proof_us(&a, s.c, &op), 0, "it is here");
	small_lose_host2(&s, false);
	absence_look(&a, s.c, 200 * S);
	absence_look(&a, s.c, 205 * S);
	cr_assert_eq(absence_proof_us(&a, s.c, &op), 213 * S);
	absence_forget(&a);
	cr_assert_eq(absence_proof_us(&a, s.c, &op), 0);
	absence_look(&a, s.c, 210 * S);
	cr_assert_eq(absence_proof_us(&a, s.c, &op), 223 * S, "as far as we know");
	small_view(&s);
	absence_look(&a, s.c, 220 * S);
	cr_assert_eq(absence_proof_us(&a, s.c, &op), 0, "back");
	small_lose_host2(&s, false);
	absence_look(&a, s.c, 230 * S);
	cr_assert_eq(absence_proof_us(&a, s.c, &op), 243 * S, "anew");
	mine = s;
}
