/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hosts that are no members but are still heard: the brain, its listener, and the grants. */
#include "clusterd/fence/lease/departures.h"
#include "clusterd/fence/lease/grants.h"
#include "clusterd/fence/lease/listener.h"
#include "clusterd/requests/command.h"
#include "clusterd/fence/watchdog/absence.h"
#include "proto/condition_list.h"
#include "proto/message.h"
#include "resource/controller/fence/apart.h"
#include "tests/unit/brain_folders.h"

#include <criterion/criterion.h>

#define NOW_US (100 * HV_US_PER_S)
#define HEARD_US (2 * HV_US_PER_S)

static struct world *w;
static struct lease_report reports[6]; /* by node id */
static bool listener_reaches;

static void done(void)
{
	world_free(w);
}

TestSuite(apart, .fini = done);

static struct lease_heard *hears(hv_node_id listener, const char *guest)
{
	struct lease_heard *h = &reports[listener].hosts[0];

	*h = (struct lease_heard){
	    .id = 3, .echoed_us = NOW_US, .link_us = NOW_US, .guests_known = true};
	if (guest)
		lease_guests_add(&h->guests, guest);
	return h;
}

static bool reaches(void *user, const struct vm *vm)
{
	return listener_reaches;
}

static void listen_until_quiet(void)
{
	for (unsigned turn = 0; turn < 20; turn++) {
		struct lease_orders o = {
		    .self = apart_listener(w->c, node(w, 3)), .on = true, .heard_us = HEARD_US};
		_cleanup_message_ Hv__NodeHeard *news =
		    listener_news(w->c, &o, &reports[o.self],
				  (struct listener_sight){.reaches = reaches}, NOW_US);
		Hv__Event ev = HV__EVENT__INIT;

		if (!news)
			return;
		ev.body_case = HV__EVENT__BODY_NODE_HEARD;
		ev.node_heard = news;
		step(w, &ev, o.self);
	}
	cr_assert_fail("the listeners never stop writing");
}

/* web1 and web2 are on host3, which has a watchdog, and leaves the ring. */
static void part(uint32_t level)
{
	w = world_of_level(3, level);
	watchdog(w, 3, true);
	running_vm(w, "web1", 3);
	running_vm(w, "web2", 3);
	w->heard = "3";
	view(w, "12", "", false);
}

static bool time_counts(void)
{
	struct absence a = {0};

	absence_look(&a, w->c, NOW_US);
	return absence_proof_us(&a, w->c, &(struct operation){.victim = 3});
}

Test(apart, a_host_is_spared_while_a_guest_lives_and_its_dead_ones_are_named)
{
	part(19);
	hears(1, "web1");
	listen_until_quiet();
	tick(w, 86400000);
	assert_node(w, 3, NODE_MANAGER_DOWN);
	assert_vm(w, "web1", VM_RUNNING, 3);
	cr_assert_str_eq(node(w, 3)->reason.text,
			 "1 of its VMs runs on, unprotected; not running: web2");
	cr_assert(!time_counts() && !running_count(w, OP_FENCE));
	fence_confirm(w, "host3");
	cr_assert_eq(w->rc, HV_REFUSED);

	view(w, "123", "", false);
	report(w, 3, "web1=running web2=running");
	assert_node(w, 3, NODE_ONLINE);
}

Test(apart, level_18_counts_from_the_view)
{
	part(18);
	assert_node(w, 3, NODE_FENCING);
	cr_assert(time_counts());
}

Test(apart, without_a_living_guest_it_is_given_up_after_the_grace)
{
	part(19);
	hears(1, "foreign");
	listen_until_quiet();
	tick(w, 59000);
	assert_node(w, 3, NODE_MANAGER_DOWN);
	tick(w, 1100);
	assert_node(w, 3, NODE_FENCING);
	cr_assert(!time_counts(), "not before its mark");
	listen_until_quiet();
	cr_assert(time_counts());
}

Test(apart, a_guest_that_has_arrived_paused_is_named_and_spares_nothing)
{
	w = world_with_web1(3, 1);
	vm_migrate(w, "web1", "host3");
	w->heard = "3";
	view(w, "12", "", false);
	result(w, "web1", HV_OK, ABSENT);
	lease_guests_add_paused(&hears(1, NULL)->guests, "web1");
	listen_until_quiet();
	cr_assert(strstr(node(w, 3)->reason.text, "not running: web1 (paused)"));
	tick(w, 60100);
	assert_node(w, 3, NODE_FENCING);
}

/* web1 migrates from host3 to host2, and host3 leaves. Returns what host3 has noted. */
static struct departure leave_while_migrating(uint32_t level)
{
	struct departures note = {0};

	w = world_of_level(3, level);
	running_vm(w, "web1", 3);
	vm_migrate(w, "web1", "host2");
	cr_assert(!departures_note(w->c, 2, &note), "the target notes nothing");
	cr_assert(departures_note(w->c, 3, &note) && note.count == 1);
	cr_assert(!departures_note(w->c, 3, &note));
	w->heard = "3";
	view(w, "12", "", false);
	tick(w, 20000);
	note.items[0].left_us = NOW_US - 7 * HV_US_PER_S;
	return note.items[0];
}

/* `d` NULL: the probes merely lack the guest. */
static bool relays(const struct departure *d)
{
	struct lease_orders o = {.self = 1, .on = true, .heard_us = HEARD_US};
	struct lease_guests *g = &hears(1, NULL)->guests;
	_cleanup_message_ Hv__OpResult *res = NULL;
	Hv__Event ev = HV__EVENT__INIT;

	if (d)
		departure_add(g, d, NOW_US);
	lease_guests_add(g, "web2");
	res = departures_heard(w->c, &o, &reports[1], NOW_US, w->now_us);
	if (!res)
		return false;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = res;
	step(w, &ev, 1);
	return true;
}

Test(apart, a_guest_that_has_left_a_host_that_is_apart_is_resumed_at_its_target)
{
	struct departure d = leave_while_migrating(20);

	cr_assert(relays(&d));
	assert_vm(w, "web1", VM_RESUMING, 2);
	cr_assert_eq(outage_duration_ms(cluster_vm_by_name(w->c, "web1")->downtime.ongoing), 7000);
	cr_assert(!relays(&d), "only once");
	result(w, "web1", HV_OK, RUNNING);
	view(w, "123", "", false);
	report(w, 3, "");
	assert_vm(w, "web1", VM_RUNNING, 2);
}

Test(apart, only_the_departure_of_this_vm_by_this_migration_counts)
{
	struct departure d = leave_while_migrating(19), earlier = d, other = d;

	earlier.op--;
	other.uuid[0] ^= 1;
	cr_assert(!relays(NULL) && !relays(&earlier) && !relays(&other));
	view(w, "1", "", true);
	cr_assert(!relays(&d), "not behind a barrier");
	assert_vm(w, "web1", VM_MIGRATING, 3);
}

Test(apart, a_guest_that_an_administrator_has_paused_spares_its_host)
{
	w = world_with_web1(3, 3);
	vm_pause(w, "web1");
	result(w, "web1", HV_OK, PAUSED);
	w->heard = "3";
	view(w, "12", "", false);
	lease_guests_add_paused(&hears(1, NULL)->guests, "web1");
	listen_until_quiet();
	tick(w, 60100);
	assert_node(w, 3, NODE_MANAGER_DOWN);
}

static void shows_san(hv_node_id id, uint64_t marker)
{
	_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list = &sight;
	Hv__StorageShown shown = HV__STORAGE_SHOWN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	sight.place = "/srv/san";
	sight.marker = marker;
	sight.remote = true;
	shown.boot_id = boot;
	shown.n_sights = 1;
	shown.sights = &list;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &shown;
	step(w, &ev, id);
}

/* The only guest of host3 has its disks on a storage that all hosts have shown. */
static void part_with_disks(uint32_t level, enum lease_disks disks)
{
	struct lease_guests groups[LEASE_DISKS_COUNT] = {0};

	w = world_of_level(3, level);
	vm_add_on_storage(w, "db", "/srv/san", false);
	for (hv_node_id id = 1; id <= 3; id++)
		shows_san(id, 7);
	vm_start(w, "db", "host3");
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
	w->heard = "3";
	view(w, "12", "", false);
	lease_guests_add(&groups[disks], "db");
	lease_guests_join(groups, &hears(1, NULL)->guests);
}

static enum node_state after(unsigned seconds)
{
	for (; seconds && node(w, 3)->state == NODE_MANAGER_DOWN; seconds--) {
		listen_until_quiet();
		tick(w, 1000);
	}
	return node(w, 3)->state;
}

Test(apart, a_hung_guest_is_named_and_spares_nothing)
{
	part_with_disks(20, LEASE_ALL_HANG);
	cr_assert_eq(after(59), NODE_MANAGER_DOWN);
	cr_assert(strstr(node(w, 3)->reason.text, "not running: db (its storage hangs)"));
	cr_assert(listener_finds_hanging(w->c, &reports[1], vm(w, "db")));
	cr_assert_eq(after(2), NODE_FENCING);
	cr_assert_eq(running_count(w, OP_VM_START), 0);
}

Test(apart, a_hung_guest_lives_at_level_19)
{
	part_with_disks(19, LEASE_ALL_HANG);
	cr_assert_eq(after(200), NODE_MANAGER_DOWN);
	storage_as(w, 1, "/srv/san", true, true);
	storage_as(w, 1, "", false, false);
	cr_assert_eq(node(w, 3)->storage_grace_us, 0);
}

Test(apart, a_guest_with_a_working_disk_is_named_and_spares_its_host)
{
	part_with_disks(20, LEASE_SOME_HANG);
	cr_assert_eq(after(200), NODE_MANAGER_DOWN);
	cr_assert(listener_finds_hanging(w->c, &reports[1], vm(w, "db")));
}

Test(apart, a_member_without_hypervisord_or_with_a_bare_mount_point_reaches_nothing)
{
	part_with_disks(20, LEASE_ALL_HANG);
	health(w, 1, false);
	shows_san(2, 8);
	cr_assert_eq(after(200), NODE_MANAGER_DOWN);
}

Test(apart, behind_a_barrier_only_the_listeners_own_sight_counts)
{
	part_with_disks(20, LEASE_ALL_HANG);
	view(w, "12", "", true);
	cr_assert(cluster_barrier(w->c));
	cr_assert_eq(after(200), NODE_MANAGER_DOWN);
	listener_reaches = true;
	cr_assert_eq(after(62), NODE_FENCING);
}

Test(apart, a_storage_that_was_away_for_all_gets_time_to_return)
{
	part_with_disks(20, LEASE_ALL_HANG);
	storage_as(w, 1, "/srv/san", true, true);
	storage_as(w, 2, "/srv/san", true, true);
	cr_assert_eq(after(200), NODE_MANAGER_DOWN);
	storage_as(w, 2, "", false, false);
	cr_assert_leq(brain_next_deadline_us(w->c), node(w, 3)->storage_grace_us);
	cr_assert_eq(after(75 + 59), NODE_MANAGER_DOWN);
	cr_assert_eq(after(3), NODE_FENCING);
}

Test(apart, one_member_that_hears_it_is_enough)
{
	part(19);
	hears(2, "web1");
	listen_until_quiet();
	tick(w, 600000);
	assert_node(w, 3, NODE_MANAGER_DOWN);

	hears(2, "web1")->echoed_us -= HEARD_US;
	listen_until_quiet();
	assert_node(w, 3, NODE_FENCING);
	cr_assert(time_counts());
}

Test(apart, a_host_that_was_given_up_stays_so)
{
	part(19);
	w->heard = NULL;
	view(w, "12", "", false);
	w->heard = "3";
	view(w, "12", "", false);
	assert_node(w, 3, NODE_FENCING);
	cr_assert(time_counts());
}

Test(apart, another_network_alone_spares_it_for_the_grace_or_until_its_uplink_is_lost)
{
	part(19);
	hears(1, "web1")->link_us = hears(2, "web1")->link_us = 0;
	listen_until_quiet();
	cr_assert_eq(node(w, 3)->deadline_us, node(w, 3)->since_us + 60 * HV_US_PER_S);
	reports[1].hosts[0].uplink_lost = reports[2].hosts[0].uplink_lost = true;
	listen_until_quiet();
	assert_node(w, 3, NODE_FENCING);
}

Test(apart, a_limit_that_is_set_later_ends_it)
{
	part(19);
	hears(1, "web1");
	listen_until_quiet();
	tick(w, 600000);
	set(w, "apart_limit_s", "300");
	assert_node(w, 3, NODE_FENCING);
}

Test(apart, fence_host_ends_it_with_a_watchdog_alone)
{
	part(19);
	fence_remove(w, "host3", "bmc");
	hears(1, "web1");
	listen_until_quiet();
	node_fence(w, "host3");
	cr_assert(w->rc == HV_OK && w->op, "%s", w->text);
	listen_until_quiet();
	cr_assert(time_counts());
}

Test(apart, a_host_that_nothing_can_prove_off_still_loses_its_lease)
{
	w = world_with_web1(3, 3);
	fence_remove(w, "host3", "bmc");
	w->heard = "3";
	view(w, "12", "3", false);
	hears(1, "web1");
	node_fence(w, "host3");
	listen_until_quiet();
	assert_vm(w, "web1", VM_RECOVERING, 3);
	cr_assert(!node(w, 3)->apart.leased);
}

static void shut_site_down(void)
{
	Hv__SiteShutdown shutdown = HV__SITE_SHUTDOWN__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	cmd.body_case = HV__COMMAND__BODY_SITE_SHUTDOWN;
	cmd.site_shutdown = &shutdown;
	command(w, &cmd);
}

Test(apart, a_shutdown_of_the_site_waits_only_while_its_guests_may_stop)
{
	part(19);
	set(w, "stop_timeout_s", "100");
	shut_site_down();
	tick(w, 129000);
	assert_node(w, 3, NODE_MANAGER_DOWN);
	tick(w, 2000);
	assert_node(w, 3, NODE_LOST);
}

Test(apart, guests_that_stop_in_order_get_the_sum_of_their_timeouts)
{
	part(19);
	set(w, "stop_timeout_s", "100");
	rule_add(w, "order", HV__RULE_KIND__RULE_AFTER, "web1 web2", "", false);
	shut_site_down();
	tick(w, 229000);
	assert_node(w, 3, NODE_MANAGER_DOWN);
	tick(w, 2000);
	assert_node(w, 3, NODE_LOST);
}

Test(apart, the_brake_holds_it)
{
	w = world_new(5);
	set(w, "fence_window_s", "600");
	running_vm(w, "web1", 3);
	running_vm(w, "web2", 4);
	running_vm(w, "web3", 5);
	w->heard = "3";
	view(w, "1245", "", false);
	node_fence(w, "host4");
	node_fence(w, "host5");
	tick(w, 60100);
	assert_node(w, 3, NODE_MANAGER_DOWN);
	cr_assert(!apart_is_to_be_given_up(w->c, node(w, 3)));
}

Test(apart, fewer_than_half_of_the_hosts_cannot_prove_it_off_by_time)
{
	part(19);
	view(w, "1", "", true);
	cr_assert_eq(cluster_watchdog_proof_us(w->c, node(w, 3)), 0);
}

Test(apart, behind_a_barrier_a_refused_confirmation_lifts_nothing_and_fence_host_works)
{
	Hv__FenceConfirm confirm = HV__FENCE_CONFIRM__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	struct command_plan plan;

	w = world_with_web1(2, 2);
	w->heard = "2";
	view(w, "1", "2", true);
	confirm.node = "host2";
	cmd.body_case = HV__COMMAND__BODY_FENCE_CONFIRM;
	cmd.fence_confirm = &confirm;
	cr_assert(command_prepare(w->c, &cmd, &plan) == HV_OK && !plan.fenced);
	command_plan_done(&plan);
	node_fence(w, "host2");
	assert_node(w, 2, NODE_FENCING);
}

Test(apart, arming_names_the_hosts_that_it_will_fence)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Arm arm = HV__ARM__INIT;

	w = world_with_web1(3, 3);
	disarm(w, false);
	cmd.body_case = HV__COMMAND__BODY_ARM;
	cmd.arm = &arm;
	for (int is_lost = 0; is_lost < 2; is_lost++) {
		_cleanup_(command_plan_done) struct command_plan plan = {0};

		cr_assert_eq(command_prepare(w->c, &cmd, &plan), HV_OK);
		cr_assert_eq(plan.warning && strstr(plan.warning, "VMs: host3"), is_lost);
		view(w, "12", "", false);
	}
}

Test(apart, grants_need_the_level_the_whole_log_and_no_barrier)
{
	static const struct nodelist list = {
	    .self = 1, .n_nodes = 3, .nodes = {{.id = 1}, {.id = 2}, {.id = 3}}};
	struct lease_orders o = {0};

	w = world_of_level(3, 18);
	grants_list(&o, &list);
	grants_settle(&o, w->c, &(struct rl_status){.last_index = 1}, &list);
	grants_settle(&o, w->c, &(struct rl_status){.barrier = 1}, &list);
	cr_assert(!o.hosts[2].granted);
	grants_settle(&o, w->c, &(struct rl_status){0}, &list);
	cr_assert(!o.on);
	world_free(w);
	part(19);
	grants_settle(&o, w->c, &(struct rl_status){0}, &list);
	cr_assert(o.on && o.hosts[2].granted && o.hosts[2].absent);
	listen_until_quiet();
	grants_settle(&o, w->c, &(struct rl_status){0}, &list);
	cr_assert(o.hosts[1].granted && !o.hosts[2].granted);
}

static void report_bad_link(uint32_t level)
{
	Hv__Condition bad = HV__CONDITION__INIT, *items[] = {&bad};
	Hv__Conditions all = HV__CONDITIONS__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	w = world_of_level(3, level);
	running_vm(w, "web1", 3);
	bad.code = BAD_LINK_CODE;
	bad.severity = "error";
	bad.unprotects = "none";
	bad.text = bad.remedy = "text";
	all.n_items = 1;
	all.items = items;
	ev.body_case = HV__EVENT__BODY_CONDITIONS;
	ev.conditions = &all;
	step(w, &ev, 3);
	cr_assert_eq(running_count(w, OP_VM_MIGRATE), 0, "not over the lossy link");
	set(w, "migration_network", "10.1.0.0/24");
}

Test(apart, vms_leave_a_host_with_a_bad_link_but_may_start_there)
{
	report_bad_link(18);
	cr_assert_eq(running_count(w, OP_VM_MIGRATE), 0);
	world_free(w);
	report_bad_link(19);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 1);
	vm_migrate(w, "web1", "host3");
	cr_assert(w->rc != HV_OK && strstr(w->text, "loses packets"), "%s", w->text);
	node_drain(w, "host1");
	node_drain(w, "host2");
	vm_add(w, "web2", 512, 0, true);
	assert_vm(w, "web2", VM_STARTING, 3);
}

static enum node_state after_loss(unsigned nodes, const char *at_once, uint32_t outage_ms)
{
	if (w)
		world_free(w);
	w = world_with_web1(nodes, nodes);
	set(w, "network_outage_s", "90");
	set(w, "majority_fences_at_once", at_once);
	w->outage_ms = outage_ms;
	view(w, nodes == 2 ? "1" : "12", "", nodes == 2);
	return node(w, nodes)->state;
}

Test(apart, only_a_majority_that_kept_its_quorum_skips_the_outage)
{
	cr_assert_eq(after_loss(3, "on", 0), NODE_FENCING);
	cr_assert_eq(after_loss(3, "off", 0), NODE_LOST);
	cr_assert_eq(after_loss(3, "on", 30000), NODE_LOST);
	cr_assert_eq(after_loss(2, "on", 0), NODE_LOST);
}
