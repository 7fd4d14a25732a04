/* SPDX-License-Identifier: GPL-2.0-or-later */
/* network_outage_s and a changed token: host1's feeder together with the brain. */
#include "base/condition.h"
#include "clusterd/requests/prepare_setting.h"
#include "clusterd/fence/watchdog/feeder.h"
#include "clusterd/fence/watchdog/quorum_loss.h"
#include "proto/message.h"
#include "tests/unit/world_server.h"

#include <criterion/criterion.h>

#define SEC HV_US_PER_S
#define LOGGED (node(w, 1)->watch)

static struct world *w;
static struct feeder *f;
static uint64_t now_us = 1000 * SEC, suspended_us, fed_us;
static uint32_t device_ms, device_most_ms = 60000, device_step_ms = 1000;
static struct feeder_record record;
static bool starves;
static Hv__NodeWatchdog said; /* in flight while it names a node */

static void dev_feed(void *user)
{
	fed_us = now_us;
}

static uint32_t dev_retime(void *user, uint32_t asked_ms)
{
	if (asked_ms <= device_most_ms)
		device_ms = (asked_ms + device_step_ms - 1) / device_step_ms * device_step_ms;
	dev_feed(user);
	return device_ms;
}

static bool dev_open(void *user, uint32_t asked_ms, uint32_t *ret_ms)
{
	*ret_ms = dev_retime(user, asked_ms);
	return true;
}

static void dev_record(void *user, const struct feeder_record *r)
{
	record = *r;
}

static uint64_t propose(void *user, const Hv__Event *ev)
{
	said = *ev->node_watchdog;
	cr_assert(device_ms <= said.watchdog_ms && record.lease_ms <= said.lease_ms &&
		      record.outage_ms <= said.outage_ms,
		  "shorter figures are in force first");
	return 1;
}

static bool pending(void *user, uint64_t mark)
{
	return said.node;
}

static void look(bool current)
{
	now_us += SEC / 4;
	feeder_look(f, w->c,
		    &(struct feeder_now){.now_us = now_us,
					 .suspended_us = suspended_us,
					 .current = current,
					 .heartbeat_back_us = current ? now_us : 0,
					 .starves = starves});
}

static void commit(void)
{
	Hv__Event ev = HV__EVENT__INIT;

	ev.body_case = HV__EVENT__BODY_NODE_WATCHDOG;
	ev.node_watchdog = &said;
	if (said.node)
		step(w, &ev, 1);
	said.node = 0;
}

static void settle(void)
{
	for (int i = 0; i < 10; i++) {
		look(true);
		cr_assert(!LOGGED.watchdog_ms || (device_ms <= LOGGED.watchdog_ms &&
						  record.lease_ms <= LOGGED.lease_ms &&
						  record.outage_ms <= LOGGED.outage_ms),
			  "longer figures are committed first");
		commit();
	}
}

static void start_clusterd(uint32_t watchdog_ms, uint32_t lease_ms)
{
	static const struct feeder_ops ops = {.open = dev_open,
					      .retime = dev_retime,
					      .feed = dev_feed,
					      .record = dev_record,
					      .propose = propose,
					      .pending = pending};
	struct feeder_config cfg = {
	    .timing = {watchdog_ms, lease_ms, 0, 0}, .token_us = SEC, .left_us = SEC};

	feeder_free(f);
	f = feeder_new(&cfg, &ops, NULL);
	feeder_set_self(f, 1, w->incarnation[1]);
	feeder_resume(f, &record, now_us);
}

static void begin(unsigned nodes, const char *outage_s)
{
	w = world_with_web1(nodes, 1);
	set(w, "majority_fences_at_once", "off");
	set(w, "network_outage_s", outage_s);
	start_clusterd(5000, 2700);
	settle();
}

/* Returns for how many of these seconds the device was fed. */
static uint64_t cut_off(unsigned seconds)
{
	uint64_t began_us = now_us;

	while (now_us < began_us + seconds * SEC)
		look(false);
	return fed_us > began_us ? (fed_us - began_us) / SEC : 0;
}

static void done(void)
{
	feeder_free(f);
	world_free(w);
}

TestSuite(outage, .fini = done);

Test(outage, the_host_feeds_on_with_a_short_timeout_and_is_proven_off_later)
{
	uint64_t fed_s;

	begin(3, "90");
	fed_s = cut_off(200);
	cr_assert(fed_s >= 91 && fed_s <= 92 && device_ms == 5000);
	fence_remove(w, "host1", "bmc");
	view(w, "23", "", false);
	set(w, "network_outage_s", "0"); /* the absent host keeps its figures */
	tick(w, 96000);
	cr_assert_eq(op(w, node(w, 1)->fence_op)->wait_us, 120047 * HV_US_PER_MS);
}

Test(outage, the_forecast_counts_the_wait_once)
{
	begin(3, "90");
	fence_remove(w, "host1", "bmc");
	hosts_check_vms(serve(w), 0);
	must_have(ask("node show host1")->out, "rides out 90 s");
	must_have(ask("what-if lose host1")->out, "by watchdog, after 2 min.");
}

Test(outage, a_longer_time_in_flight_is_not_used)
{
	begin(3, "0");
	set(w, "network_outage_s", "90");
	look(true);
	look(true);
	cr_assert_eq(said.outage_ms, 90000);
	cr_assert_eq(cut_off(100), 0);
}

Test(outage, a_shorter_time_in_flight_counts_although_the_setting_went_back)
{
	begin(3, "90");
	set(w, "network_outage_s", "0");
	look(true);
	set(w, "network_outage_s", "90");
	look(true);
	cr_assert_eq(cut_off(100), 0);
}

Test(outage, a_longer_time_behind_a_barrier_is_not_used)
{
	begin(2, "0");
	set(w, "network_outage_s", "90");
	look(true);
	commit();
	view(w, "1", "", true);
	look(true);
	cr_assert_eq(cut_off(100), 0);
}

Test(outage, a_new_process_feeds_for_the_rest_with_the_recorded_figures)
{
	uint64_t fed_s;

	begin(3, "90");
	cut_off(50);
	start_clusterd(21000, 20000);
	fed_s = cut_off(44);
	cr_assert(fed_s >= 41 && fed_s <= 42 && device_ms == 5000);
	start_clusterd(21000, 20000);
	cr_assert_not(feeder_is_open(f));
}

Test(outage, a_new_process_whose_snapshot_lacks_the_setting_does_not_reset_early)
{
	struct quorum_loss *g = quorum_loss_new(&(struct quorum_loss_ops){0}, NULL);

	begin(3, "0");
	set(w, "quorum_loss", "self-fence");
	quorum_loss_set_outage(g, 90000);
	cr_assert_eq(quorum_loss_reconcile(g, w->c, false, now_us), now_us + 95 * SEC);
	quorum_loss_free(g);
}

Test(outage, a_host_that_was_suspended_does_not_feed_on)
{
	begin(3, "90");
	suspended_us = 300 * SEC;
	cr_assert_eq(cut_off(100), 0);
}

Test(outage, a_token_is_followed_at_level_17_by_a_device_that_rounds)
{
	w = world_of_level(3, 17);
	set(w, "network_outage_s", "90");
	cr_assert_neq(w->rc, HV_OK);
	device_step_ms = 8000;
	start_clusterd(5000, 2700);
	settle();
	feeder_set_figures(f, 9300, 11000);
	settle();
	cr_assert(device_ms == 16000 && LOGGED.watchdog_ms == 16000 && record.lease_ms == 9300);
	feeder_set_figures(f, 2700, 5000);
	settle();
	cr_assert(device_ms == 8000 && LOGGED.watchdog_ms == 8000 && LOGGED.lease_ms == 2700);
}

Test(outage, a_new_timeout_waits_while_a_drill_starves_the_device)
{
	static const struct timing figures[] = {{11000, 9300, 0, 0}, {5000, 2700, 0, 0}};

	begin(3, "0");
	for (size_t i = 0; i < ARRAY_SIZE(figures); i++) {
		uint64_t last_us = fed_us;

		starves = true;
		feeder_set_figures(f, figures[i].lease_ms, figures[i].watchdog_ms);
		settle();
		cr_assert_eq(fed_us, last_us);
		starves = false;
		settle();
		cr_assert_eq(device_ms, figures[i].watchdog_ms);
	}
}

Test(outage, a_timeout_that_the_device_cannot_hold_changes_nothing)
{
	struct timing goal;

	device_most_ms = 8000;
	begin(3, "0");
	feeder_set_figures(f, 9300, 11000);
	settle();
	goal = feeder_goal(f);
	cr_assert(device_ms == 5000 && LOGGED.watchdog_ms == 5000 && LOGGED.lease_ms == 2700);
	cr_assert(timing_wrong(&goal, 4000, 4800), "which raises watchdog-unsafe");
}

Test(outage, devices_wait_for_a_late_port_unless_an_administrator_asks)
{
	uint64_t grace_us;

	begin(3, "90");
	cluster_quorum_loss(w->c, &grace_us);
	cr_assert_eq(grace_us, 95 * SEC);
	w->outage_ms = 10000;
	view(w, "23", "", false);
	tick(w, 80000);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	node_fence(w, "host1");
	assert_node(w, 1, NODE_FENCING);
}

Test(outage, two_hosts_wait_and_the_lesser_one_longer)
{
	begin(2, "90");
	w->duel = true;
	view(w, "2", "", true);
	tick(w, 94000);
	cr_assert_eq(node(w, 1)->reason.code, REASON_NETWORK_AWAITED);
	tick(w, 1500);
	tick(w, 12000);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	tick(w, 1500);
	assert_node(w, 1, NODE_FENCING);
}

Test(outage, the_answer_names_the_price_or_the_host_that_cannot)
{
	_cleanup_message_ Hv__Conditions *raised = NULL;
	Hv__SettingSet wish = HV__SETTING_SET__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	struct command_plan plan = {0}, refusal = {0};

	begin(3, "0");
	set(w, "network_outage_s", "121");
	cr_assert_eq(w->rc, HV_BAD_INPUT);
	wish.key = "network_outage_s";
	wish.value = "90";
	cr_assert_eq(prepare_setting_set(w->c, &wish, &plan), HV_OK);
	cr_assert(strstr(plan.warning, "for 95 s") && strstr(plan.warning, "after 120 s"));
	command_plan_done(&plan);

	condition_set(CONDITION_WATCHDOG_UNSAFE, "", "token 20000 ms");
	ev.body_case = HV__EVENT__BODY_CONDITIONS;
	ev.conditions = raised = conditions_raised();
	step(w, &ev, 2);
	cr_assert_eq(prepare_setting_set(w->c, &wish, &refusal), HV_REFUSED);
	cr_assert(strstr(refusal.text, "host2 cannot"));
	command_plan_done(&refusal);
}
