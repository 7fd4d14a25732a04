/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The whole site goes down, by command or by systemd, and comes back. */
#include "clusterd/jobs/vm_job.h"
#include "tests/unit/site_world.h"

#include <string.h>

static struct world *w;

static void done(void)
{
	world_free(w);
}

TestSuite(site, .fini = done);

#define assert_site(p)                                                                             \
	cr_assert(cluster_site(w->c)->phase == SITE_##p, "the site is %s",                         \
		  site_phase_name(cluster_site(w->c)->phase))

static void goodbye(hv_node_id id)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__NodeGoodbye bye = HV__NODE_GOODBYE__INIT;

	bye.node = id;
	bye.incarnation = w->incarnation[id];
	ev.body_case = HV__EVENT__BODY_NODE_GOODBYE;
	ev.node_goodbye = &bye;
	step(w, &ev, id);
}

static bool released(hv_node_id id)
{
	return node(w, id)->going && !node(w, id)->leaving_op;
}

/* `booted` have been off; `members` is the next view. */
static void come_back(const char *booted, const char *members)
{
	for (const char *id = booted; *id; id++)
		rebooted(w, (hv_node_id)(*id - '0'));
	view(w, members, "", false);
	for (const char *id = booted; *id; id++)
		report(w, (hv_node_id)(*id - '0'), "");
}

static void shut_down(bool hold)
{
	site_shutdown(w, hold);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	watchdogs_closed(w);
	all_succeed(w);
}

/* ---- the command */

Test(site, guests_stop_in_reverse_order_and_then_hosts_go)
{
	hv_op_id id;

	w = site_world(3, 1, 2);
	site_shutdown(w, false);
	id = w->op;
	assert_vm(w, "web", VM_STOPPING, 2);
	assert_vm(w, "db", VM_RUNNING, 1);
	cr_assert(!cluster_watchdogs_on(w->c) && !node(w, 3)->watch.watchdog_ms);
	result(w, "web", HV_OK, ABSENT);
	assert_vm(w, "web", VM_PENDING, 0);
	cr_assert_eq(vm_op(w, "db")->kind, OP_VM_STOP);
	cr_assert(!released(2) && !released(3), "db's host needs the quorum");
	result(w, "db", HV_OK, ABSENT);
	cr_assert(!released(1), "watchdogs may still be open");
	watchdogs_closed(w);
	cr_assert(released(1) && released(2) && released(3));
	cr_assert(op(w, id)->state == OP_DONE && op(w, id)->done == 2);
	cr_assert_eq(brain_next_deadline_us(w->c), 0);
}

Test(site, what_ran_starts_again_in_order_where_it_ran)
{
	w = site_world(3, 3, 2);
	vm_add(w, "idle", 512, 0, false);
	shut_down(false);
	come_back("12", "12");
	assert_site(RETURNING);
	cr_assert_eq(running_count(w, OP_VM_START), 0);
	come_back("3", "123");
	assert_site(UP);
	assert_vm(w, "db", VM_STARTING, 3);
	assert_vm(w, "web", VM_PENDING, 0);
	all_succeed(w);
	assert_vm(w, "web", VM_RUNNING, 2);
	assert_vm(w, "idle", VM_STOPPED, 0);
	cr_assert(cluster_watchdogs_on(w->c) && !cluster_failover_count(w->c));
	cr_assert(!node(w, 1)->off_order && node(w, 1)->leaving == NODE_STAYS);
}

Test(site, a_host_that_stays_off_is_not_fenced_and_its_vms_start_elsewhere)
{
	w = site_world(3, 3, 3);
	shut_down(false);
	come_back("12", "12");
	tick_due(w);
	assert_site(UP);
	assert_node(w, 3, NODE_OFFLINE);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	all_succeed(w);
	cr_assert_eq(vm(w, "web")->state, VM_RUNNING);
}

Test(site, hold_waits_for_startup_and_outlives_a_repetition_and_a_second_outage)
{
	w = site_world(3, 1, 2);
	site_shutdown(w, true);
	shut_down(false);
	come_back("123", "123");
	assert_site(HELD);
	for (hv_node_id id = 1; id <= 3; id++)
		node_goes(w, id, false);
	come_back("123", "123");
	tick(w, 3600000);
	assert_site(HELD);
	assert_vm(w, "db", VM_PENDING, 0);
	vm_reset(w, "db");
	cr_assert_str_eq(w->hint, "hvcluster startup");
	site_startup(w);
	assert_vm(w, "db", VM_STARTING, 1);
}

Test(site, a_repeated_command_joins_the_first)
{
	hv_op_id id;

	w = site_world(3, 1, 2);
	site_shutdown(w, false);
	id = w->op;
	site_shutdown(w, false);
	cr_assert(w->rc == HV_OK && w->op == id);
	cr_assert_eq(running_count(w, OP_VM_STOP), 1);
}

Test(site, a_host_that_is_lost_meanwhile_keeps_its_vms_until_there_is_proof)
{
	hv_op_id id;

	w = site_world(3, 1, 3);
	site_shutdown(w, false);
	id = w->op;
	view(w, "12", "", false);
	watchdog(w, 1, false);
	watchdog(w, 2, false);
	result(w, "db", HV_OK, ABSENT);
	cr_assert(released(1) && released(2));
	cr_assert(op(w, id)->rc == HV_NODE_LOST && strstr(op(w, id)->text, "host3"));
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	come_back("12", "12");
	tick(w, 21000);
	assert_site(UP);
	assert_vm(w, "web", VM_RECOVERING, 3);
	cr_assert_eq(cluster_watchdog_proof_us(w->c, node(w, 3)), 0, "it may have closed it");
	fence_result(w, 3, HV_OK);
	all_succeed(w);
	cr_assert_eq(vm(w, "web")->state, VM_RUNNING);
}

Test(site, a_host_that_was_cut_off_before_is_still_proven_off_by_time)
{
	w = site_world(3, 1, 3);
	view(w, "12", "", false);
	site_shutdown(w, false);
	cr_assert(cluster_watchdog_proof_us(w->c, node(w, 3)) && !node(w, 3)->watchdog_closing);
}

Test(site, a_host_that_returns_in_the_same_boot_goes_down_too)
{
	w = site_world(3, 1, 3);
	site_shutdown(w, false);
	view(w, "12", "", false);
	view(w, "123", "", false);
	report(w, 3, "web=running");
	cr_assert(node(w, 3)->off_order);
	assert_vm(w, "web", VM_STOPPING, 3);
}

static void host3_meets_host1_after_its_boot(void)
{
	rebooted(w, 1);
	view(w, "13", "", false);
	cr_assert_not(node(w, 3)->off_order);
	report(w, 3, "web=running");
	report(w, 1, "");
	cr_assert_not(node(w, 3)->going);
	assert_vm(w, "web", VM_RUNNING, 3);
}

Test(site, a_host_that_has_missed_the_shutdown_stays_on)
{
	w = site_world(3, 1, 3);
	view(w, "12", "", false);
	shut_down(false);
	host3_meets_host1_after_its_boot();
}

Test(site, a_host_that_has_missed_a_shutdown_that_lost_its_quorum_stays_on)
{
	w = site_world(3, 1, 3);
	view(w, "12", "", false);
	site_shutdown(w, false);
	host3_meets_host1_after_its_boot();
}

Test(site, a_host_that_returns_while_released_ones_are_on_goes_down_too)
{
	w = site_world(3, 1, 3);
	view(w, "12", "", false);
	shut_down(false);
	view(w, "123", "", false);
	report(w, 3, "web=running");
	assert_vm(w, "web", VM_STOPPING, 3);
}

Test(site, a_host_that_has_booted_stays_on_and_starts_nothing_before_the_others_are_down)
{
	w = site_world(3, 1, 2);
	site_shutdown(w, false);
	watchdogs_closed(w);
	result(w, "web", HV_OK, ABSENT);
	view(w, "12", "", false);
	come_back("3", "123");
	cr_assert(!node(w, 3)->off_order && !node(w, 3)->going);
	assert_site(GOING_DOWN);
	assert_vm(w, "web", VM_PENDING, 0);
	result(w, "db", HV_OK, ABSENT);
	come_back("12", "123");
	assert_site(UP);
}

Test(site, a_shutdown_that_lost_its_quorum_is_not_repeated_after_the_boot)
{
	w = site_world(3, 1, 2);
	site_shutdown(w, false);
	come_back("123", "123");
	assert_site(UP);
	cr_assert(!node(w, 1)->off_order && !node(w, 2)->off_order && !node(w, 3)->off_order);
	all_succeed(w);
	cr_assert(vm(w, "db")->state == VM_RUNNING && vm(w, "web")->state == VM_RUNNING);
}

Test(site, a_host_that_is_just_joining_is_waited_for)
{
	w = site_world(3, 1, 2);
	rebooted(w, 3);
	view(w, "123", "", false);
	shut_down(false);
	cr_assert(!released(1));
	report(w, 3, "");
	cr_assert(node(w, 3)->off_order && released(3) && released(1));
}

Test(site, startup_calls_it_off)
{
	w = site_world(3, 1, 2);
	site_shutdown(w, true);
	result(w, "web", HV_OK, ABSENT);
	cancel_node_shutdown(w, "host1");
	cr_assert_str_eq(w->hint, "hvcluster startup");
	site_startup(w);
	cr_assert(vm_op(w, "db")->cancel && cluster_watchdogs_on(w->c));
	result(w, "db", HV_CANCELLED, RUNNING);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
	assert_vm(w, "web", VM_RUNNING, 2);
	cr_assert(!node(w, 1)->off_order && !cluster_site(w->c)->hold);
}

Test(site, locked_and_paused_vms_stop_and_unmanaged_ones_are_left)
{
	w = site_world(3, 1, 2);
	running_vm(w, "other", 3);
	vm_set(w, "other", "managed", "off");
	vm_lock(w, "web", "backup");
	vm_pause(w, "db");
	all_succeed(w);
	shut_down(false);
	assert_vm(w, "web", VM_PENDING, 0);
	assert_vm(w, "db", VM_PENDING, 0);
	assert_vm(w, "other", VM_RUNNING, 3);
	cr_assert(released(3));
}

Test(site, a_locked_vm_that_its_going_host_has_stopped_starts_again)
{
	w = site_world(3, 1, 2);
	vm_lock(w, "web", "backup");
	health(w, 2, false);
	node_goes(w, 2, true);
	cr_assert(vm(w, "web")->lock);
	observed(w, 2, "web", ABSENT, HV__CAUSE__CAUSE_ADMIN);
	all_succeed(w);
	cr_assert(!vm(w, "web")->lock && vm(w, "web")->state == VM_RUNNING);
}

Test(site, a_paused_guest_gets_its_time)
{
	w = site_world(3, 1, 2);
	vm_pause(w, "web");
	all_succeed(w);
	site_shutdown(w, false);
	watchdogs_closed(w);
	cr_assert_eq(op(w, vm(w, "web")->op)->kind, OP_VM_STOP);
}

Test(site, a_paused_guest_gets_its_time_in_a_node_shutdown)
{
	w = world_with_web1(3, 1);
	set(w, "node_shutdown", "failover");
	vm_pause(w, "web1");
	all_succeed(w);
	node_shutdown(w, "host1", false);
	cr_assert_eq(op(w, vm(w, "web1")->op)->kind, OP_VM_STOP);
}

Test(site, no_copy_of_a_migration_is_resumed_to_be_shut_down)
{
	w = world_with_web1(3, 1);
	vm_migrate(w, "web1", "host2");
	cr_assert(!vm_job_may_resume(vm(w, "web1"), 1) && !vm_job_may_resume(vm(w, "web1"), 2));
	result(w, "web1", HV_OK, ABSENT);
	cr_assert(!vm_job_may_resume(vm(w, "web1"), 1) && !vm_job_may_resume(vm(w, "web1"), 2));
	all_succeed(w);
	vm_pause(w, "web1");
	all_succeed(w);
	cr_assert(!vm_job_may_resume(vm(w, "web1"), 1) && vm_job_may_resume(vm(w, "web1"), 2));
}

Test(site, a_vm_that_cannot_be_stopped_holds_nobody_up)
{
	w = site_world(3, 1, 2);
	site_shutdown(w, false);
	watchdogs_closed(w);
	result(w, "web", HV_TIMEOUT, RUNNING);
	result(w, "db", HV_OK, ABSENT);
	cr_assert(released(1) && released(2));
	assert_vm(w, "web", VM_STOPPING, 2);
}

Test(site, a_disarmed_cluster_shuts_down_and_stays_disarmed)
{
	w = site_world(3, 1, 2);
	disarm(w, false);
	shut_down(false);
	cr_assert(released(1));
	come_back("123", "123");
	assert_vm(w, "db", VM_PENDING, 0);
	arm(w);
	assert_vm(w, "db", VM_STARTING, 1);
}

Test(site, the_commands_wait_for_level_7)
{
	w = world_of_level(3, 6);
	site_shutdown(w, false);
	cr_assert_eq(w->rc, HV_REFUSED);
	assert_site(UP);
}

/* ---- systemd */

Test(site, poweroff_at_once_is_a_shutdown_of_the_site)
{
	w = site_world(3, 3, 2);
	set(w, "node_shutdown", "failover");
	node_goes(w, 2, false);
	node_goes(w, 3, false);
	node_goes(w, 1, false);
	assert_site(GOING_DOWN);
	site_startup(w);
	cr_assert_eq(w->rc, HV_REFUSED);
	watchdogs_closed(w);
	cr_assert(released(1), "a majority stays without it");
	assert_vm(w, "db", VM_RUNNING, 3);
	result(w, "web", HV_OK, ABSENT);
	assert_vm(w, "web", VM_PENDING, 0);
	cr_assert(!released(2), "host3 needs its vote");
	result(w, "db", HV_OK, ABSENT);
	cr_assert(released(2) && released(3) && !node(w, 1)->off_order);
	come_back("123", "123");
	assert_vm(w, "db", VM_STARTING, 3);
}

Test(site, the_last_but_one_in_turn_waits_until_the_last_has_its_vms_and_no_watchdog)
{
	w = site_world(3, 2, 3);
	node_goes(w, 1, false);
	cr_assert(released(1) && cluster_watchdogs_on(w->c));
	goodbye(1);
	view(w, "23", "1", false);
	assert_node(w, 1, NODE_OFFLINE);
	node_goes(w, 2, false);
	cr_assert(cluster_watchdogs_on(w->c), "until the quorum is about to end");
	result(w, "db", HV_OK, ABSENT);
	assert_vm(w, "db", VM_RESUMING, 3);
	watchdogs_closed(w);
	cr_assert(!cluster_watchdogs_on(w->c) && !released(2));
	result(w, "db", HV_OK, RUNNING);
	cr_assert(released(2));
	goodbye(2);
	come_back("1", "13");
	cr_assert(cluster_watchdogs_on(w->c));
	assert_vm(w, "db", VM_RUNNING, 3);
}

Test(site, one_host_that_goes_down_and_is_cut_off_is_proven_off_by_time)
{
	w = site_world(3, 1, 2);
	node_goes(w, 1, false);
	view(w, "23", "", false);
	assert_vm(w, "db", VM_RECOVERING, 1);
	cr_assert(cluster_watchdog_proof_us(w->c, node(w, 1)));
}

Test(site, a_disarmed_cluster_stops_the_guests_of_one_host)
{
	w = site_world(3, 1, 2);
	disarm(w, true);
	node_goes(w, 1, true);
	cr_assert_eq(vm_op(w, "db")->kind, OP_VM_STOP);
	result(w, "db", HV_OK, ABSENT);
	cr_assert(released(1));
	assert_vm(w, "db", VM_PENDING, 0);
	assert_vm(w, "web", VM_RUNNING, 2);
}

Test(site, one_of_two_hosts_reboots_without_being_fenced)
{
	w = site_world(2, 1, 2);
	node_goes(w, 1, true);
	all_succeed(w);
	watchdogs_closed(w);
	cr_assert(released(1));
	goodbye(1);
	view(w, "2", "", true);
	cr_assert(running(w, OP_FENCE, 0)->flags & OP_F_VACANT);
	fence_result(w, 1, HV_OK);
	cr_assert(!cluster_barrier(w->c) && cluster_watchdogs_on(w->c));
	assert_vm(w, "db", VM_RUNNING, 2);
}

/* host1 has shut db down, said goodbye and left. */
static void one_of_two_reboots_frozen(void)
{
	w = site_world(2, 1, 2);
	set(w, "node_shutdown", "freeze");
	node_goes(w, 1, true);
	all_succeed(w);
	watchdogs_closed(w);
	goodbye(1);
	view(w, "2", "", true);
	cr_assert(running(w, OP_FENCE, 0)->flags & OP_F_VACANT);
	fence_result(w, 1, HV_OK);
	cr_assert(!cluster_barrier(w->c), "host2 decides, and is the last host");
	assert_vm(w, "db", VM_FROZEN, 0);
}

Test(site, one_of_two_hosts_goes_on_while_frozen_vms_wait_for_the_other)
{
	one_of_two_reboots_frozen();
	tick(w, 29 * 60000);
	assert_vm(w, "db", VM_FROZEN, 0);
	come_back("1", "12");
	assert_vm(w, "db", VM_STARTING, 1);
}

Test(site, frozen_vms_do_not_wait_for_the_other_of_two_hosts_for_ever)
{
	one_of_two_reboots_frozen();
	tick(w, 31 * 60000);
	assert_vm(w, "db", VM_STARTING, 2);
}

Test(site, frozen_vms_wait_for_a_proof_if_their_host_left_without_goodbye)
{
	w = site_world(2, 1, 2);
	set(w, "node_shutdown", "freeze");
	node_goes(w, 1, true);
	all_succeed(w);
	view(w, "2", "", true);
	cr_assert(cluster_barrier(w->c));
	cr_assert_eq(node(w, 1)->state, NODE_LOST);
}

Test(site, behind_a_barrier_watchdogs_stay_in_force)
{
	w = site_world(2, 1, 1);
	node_goes(w, 1, false);
	view(w, "1", "", true);
	cr_assert(cluster_watchdogs_on(w->c));
	assert_site(UP);
}

/* ---- the default */

Test(site, a_new_cluster_moves_vms_live_before_a_reboot)
{
	w = site_world(3, 1, 2);
	node_goes(w, 1, true);
	assert_vm(w, "db", VM_MIGRATING, 1);
}

Test(site, an_upgraded_cluster_keeps_its_default_and_says_why_a_vm_stopped)
{
	w = world_of_level(3, 6);
	cr_assert_str_eq(cluster_setting(w->c, "node_shutdown"), "conditional");
	memset(w->level, 0, sizeof(w->level));
	come_back("123", "123");
	tick(w, 25 * 3600000);
	cr_assert_geq(cluster_feature(w->c), 7);
	cr_assert_str_eq(cluster_setting(w->c, "node_shutdown"), "conditional");
	running_vm(w, "db", 1);
	for (hv_node_id id = 1; id <= 3; id++)
		node_shutdown(w, node(w, id)->name, false);
	result(w, "db", HV_OK, ABSENT);
	for (uint64_t id = cluster_journal_first(w->c); id < cluster_journal_next(w->c); id++)
		cr_assert_null(strstr(cluster_journal(w->c, id)->cause, "live migration is off"));
}
