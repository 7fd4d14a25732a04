/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A roll with --stop-tied-vms: VMs that cannot leave are shut down, and none is forgotten. */
#include "tests/unit/brain_rules.h"
#include "tests/unit/roll_world.h"

static struct world *w;

static void done(void)
{
	world_free(w);
}

TestSuite(roll_tied, .fini = done);

/* web1 can leave host1, and db cannot. */
static void make(void)
{
	w = world_with_web1(3, 1);
	running_vm(w, "db", 1);
	rule_add(w, "pin", NODES, "db", "host1", true);
}

static void begin(bool restart_vms)
{
	Hv__RollOptions options = HV__ROLL_OPTIONS__INIT;

	options.stop_tied = true;
	options.restart_vms = restart_vms;
	begin_with(w, (Hv__Roll){.options = &options});
	checks(w);
}

static void all_move(void)
{
	for (int wave = 0; wave < 4; wave++)
		vms_move(w);
}

static void make_updating(void)
{
	make();
	begin(false);
	all_move();
	assert_at(w, 1, ROLL_UPDATING);
	assert_vm(w, "db", VM_FROZEN, 0);
}

static void up_to_resume(void)
{
	host_says(w, OP_ROLL_UPDATE, HV_OK, "", false);
	tick(w, 5000);
	assert_at(w, 1, ROLL_RESUMING);
}

static void verdict(hv_node_id id, const char *name, const char *obstacle)
{
	Hv__VmFitness seen = HV__VM_FITNESS__INIT, *list[] = {&seen};
	Hv__FitnessSeen body = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	seen.uuid = (char *)uuid_of(name);
	seen.definition = vm_definition(vm(w, name));
	seen.obstacle = (char *)obstacle;
	body.vms = list;
	body.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &body;
	step(w, &ev, id);
}

static void cannot_start(hv_node_id id, const char *name)
{
	verdict(id, name, id == 1 ? "no firmware" : "no such device");
}

Test(roll_tied, the_refusal_names_the_option)
{
	make();
	begin_with(w, (Hv__Roll){0});
	checks(w);
	assert_ended(w, ROLL_STOPPED, HV_HELD, "vm db cannot leave, and needs --stop-tied-vms");
	assert_vm(w, "db", VM_RUNNING, 1);
}

Test(roll_tied, it_stops_last_waits_through_the_reboot_and_runs_before_the_next_host)
{
	make();
	set(w, "node_shutdown", "freeze");
	begin(false);
	cr_assert(strstr(roll(w)->hosts[0].finding, "1 live; to shut down meanwhile: db"));
	assert_vm(w, "db", VM_RUNNING, 1);
	result(w, "web1", HV_OK, ABSENT);
	cr_assert_eq(vm_op(w, "db")->kind, OP_VM_STOP);
	all_move();
	host_says(w, OP_ROLL_UPDATE, HV_OK, "", true);
	node_shutdown(w, "host1", true);
	view(w, "23", "", false);
	comes_back(w, 1);
	assert_vm(w, "db", VM_FROZEN, 0);
	tick(w, 5000);
	assert_vm(w, "db", VM_STARTING, 1);
	cr_assert(vm(w, "db")->downtime.ongoing->planned);
	result(w, "web1", HV_OK, ABSENT);
	result(w, "web1", HV_OK, RUNNING);
	tick(w, 2000);
	assert_at(w, 1, ROLL_RESUMING);
	all_move();
	tick(w, 1000);
	assert_at(w, 2, ROLL_FORECASTING);
	cr_assert(!journal_has(w, "node host1", "draining", "held"));
}

Test(roll_tied, after_a_failure_it_is_blocked_until_its_host_is_resumed)
{
	make_updating();
	host_says(w, OP_ROLL_UPDATE, HV_FAILED, "exit status 100", false);
	assert_ended(w, ROLL_STOPPED, HV_FAILED, "such as db, stay down until it is resumed");
	assert_vm(w, "db", VM_BLOCKED, 0);
	cr_assert_not(vm(w, "db")->downtime.ongoing->planned);
	go_on(w, false, false);
	checks(w);
	up_to_resume();
	assert_vm(w, "db", VM_STARTING, 1);
}

Test(roll_tied, a_roll_that_skips_its_host_names_it_at_the_end)
{
	make_updating();
	host_says(w, OP_ROLL_UPDATE, HV_FAILED, "exit status 100", false);
	go_on(w, true, false);
	whole_turn(w, 2);
	whole_turn(w, 3);
	assert_ended(w, ROLL_DONE, HV_OK, "tied to host1, such as db");
	node_resume(w, "host1");
	assert_vm(w, "db", VM_STARTING, 1);
}

Test(roll_tied, a_cancel_during_its_shutdown_starts_it_again)
{
	make();
	begin(false);
	result(w, "web1", HV_OK, ABSENT);
	cancel(w);
	result(w, "db", HV_OK, ABSENT);
	assert_vm(w, "db", VM_STARTING, 1);
}

Test(roll_tied, a_cancel_during_the_update_starts_it_afterwards)
{
	make_updating();
	cancel(w);
	up_to_resume();
	assert_vm(w, "db", VM_STARTING, 1);
}

Test(roll_tied, a_disarmed_cluster_starts_it_after_arm_and_resume)
{
	make_updating();
	disarm(w, false);
	assert_vm(w, "db", VM_PENDING, 0);
	arm(w);
	for (hv_node_id id = 1; id <= 3; id++)
		report(w, id, id == vm(w, "web1")->node ? "web1=running" : "");
	node_resume(w, "host1");
	assert_vm(w, "db", VM_STARTING, 1);
}

Test(roll_tied, one_that_is_stopped_meanwhile_stays_so)
{
	make_updating();
	vm_stop(w, "db", false);
	up_to_resume();
	all_move();
	tick(w, 1000);
	assert_vm(w, "db", VM_STOPPED, 0);
	assert_at(w, 2, ROLL_FORECASTING);
}

Test(roll_tied, one_that_does_not_start_again_stops_the_roll)
{
	make_updating();
	cannot_start(1, "db");
	up_to_resume();
	all_move();
	tick(w, 1801000);
	assert_ended(w, ROLL_STOPPED, HV_TIMEOUT, "vm db has not started again");
}

Test(roll_tied, one_that_its_own_host_cannot_start_is_not_stopped)
{
	make();
	cannot_start(1, "db");
	begin(false);
	assert_ended(w, ROLL_STOPPED, HV_HELD, "vm db would not start again");
}

static void can_start(hv_node_id id, const char *name)
{
	verdict(id, name, "");
}

Test(roll_tied, an_update_that_makes_its_host_unfit_reaches_no_further_host)
{
	make();
	can_start(1, "web1");
	can_start(1, "db");
	begin(false);
	all_move();
	host_says(w, OP_ROLL_UPDATE, HV_OK, "", false);
	cannot_start(1, "web1");
	tick(w, 5000);
	assert_at(w, 1, ROLL_VERIFYING);
	tick(w, 1000 * roll(w)->host_timeout_s);
	assert_ended(w, ROLL_STOPPED, HV_TIMEOUT, "not vm web1: no firmware");
	cr_assert_eq(node(w, 1)->admin, NODE_MAINTENANCE);
}

Test(roll_tied, a_start_that_fails_on_an_updated_host_spares_the_next_host)
{
	w = world_with_web1(2, 2);
	vm_set(w, "web1", "live_migration", "off");
	begin(true);
	up_to_resume();
	tick(w, 1000);
	checks(w);
	result(w, "web1", HV_OK, ABSENT);
	assert_vm(w, "web1", VM_STARTING, 1);
	cr_assert_neq(roll(w)->phase, ROLL_UPDATING);
	result(w, "web1", HV_HYPERVISOR, ABSENT);
	assert_ended(w, ROLL_STOPPED, HV_FAILED, "vm web1 has failed to start on host1");
	cr_assert_eq(node(w, 2)->admin, NODE_ACTIVE);
}

Test(roll_tied, a_host_that_was_unfit_before_its_update_is_healthy)
{
	make();
	can_start(1, "db");
	cannot_start(1, "web1");
	begin(false);
	all_move();
	up_to_resume();
}

Test(roll_tied, a_device_ties_a_vm_without_live_migration)
{
	w = world_with_web1(3, 1);
	vm_set(w, "web1", "live_migration", "off");
	cannot_start(2, "web1");
	cannot_start(3, "web1");
	begin(false);
	all_move();
	assert_at(w, 1, ROLL_UPDATING);
	up_to_resume();
	assert_vm(w, "web1", VM_STARTING, 1);
}

Test(roll_tied, a_follower_stops_first_and_starts_last)
{
	make();
	rule_add(w, "with", FOLLOW, "web1 db", "", true);
	begin(false);
	assert_vm(w, "web1", VM_STOPPING, 1);
	assert_vm(w, "db", VM_RUNNING, 1);
	all_move();
	up_to_resume();
	assert_vm(w, "db", VM_STARTING, 1);
	cr_assert_eq(vm(w, "web1")->node, 0);
	all_move();
	assert_vm(w, "web1", VM_RUNNING, 1);
}

Test(roll_tied, a_vm_elsewhere_that_needs_it_takes_restart_vms)
{
	make();
	running_vm(w, "app", 2);
	rule_add(w, "order", AFTER, "app db", "", true);
	begin(false);
	assert_ended(w, ROLL_STOPPED, HV_HELD, "vm app would be shut down and started again");
	begin(true);
	cr_assert(strstr(roll(w)->hosts[0].finding, "on other hosts: app"));
	all_move();
	up_to_resume();
	all_move();
	cr_assert(vm(w, "app")->state == VM_RUNNING && vm(w, "db")->state == VM_RUNNING);
}

Test(roll_tied, a_vm_that_only_lacks_room_is_not_tied)
{
	w = world_new(2);
	vm_add(w, "big1", 6000, 0, true);
	vm_add(w, "big2", 6000, 0, true);
	all_succeed(w);
	begin(false);
	assert_ended(w, ROLL_STOPPED, HV_HELD, "cannot leave: ");
}

Test(roll_tied, none_is_stopped_on_a_host_that_the_roll_would_not_resume)
{
	make();
	node_drain(w, "host1");
	all_succeed(w);
	begin(false);
	assert_ended(w, ROLL_STOPPED, HV_HELD, "hvcluster host resume host1");
	assert_vm(w, "db", VM_RUNNING, 1);
}

Test(roll_tied, none_is_stopped_while_another_vm_holds_the_drain)
{
	make();
	begin(false);
	result(w, "web1", HV_FAILED, RUNNING);
	vm_lock(w, "web1", "backup");
	all_succeed(w);
	assert_ended(w, ROLL_STOPPED, HV_HELD, "backup");
	cr_assert(!journal_has(w, "vm db", "running", "stopping"));
}

Test(roll_tied, a_long_start_of_a_moved_vm_is_waited_for)
{
	w = world_with_web1(2, 2);
	vm_set(w, "web1", "live_migration", "off");
	begin(true);
	up_to_resume();
	tick(w, 1000);
	checks(w);
	result(w, "web1", HV_OK, ABSENT);
	tick(w, 1801000);
	assert_vm(w, "web1", VM_STARTING, 1);
	assert_at(w, 2, ROLL_DRAINED);
	result(w, "web1", HV_OK, RUNNING);
	assert_at(w, 2, ROLL_UPDATING);
}

Test(roll_tied, so_is_that_of_a_tied_vm)
{
	make_updating();
	up_to_resume();
	tick(w, 1801000);
	assert_vm(w, "db", VM_STARTING, 1);
	assert_at(w, 1, ROLL_RESUMING);
}
