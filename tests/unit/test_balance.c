/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Balance by measured load: the real planner, balancer and brain. Nodes have 8 CPUs and 8 GiB. */
#include "clusterd/background/balancer.h"
#include "proto/message.h"
#include "resource/state/vm_load.h"
#include "tests/unit/brain_rules.h"

#include <stdio.h>
#include <string.h>

#define MINUTE_MS 60000

static struct world *w;
static struct balancer balancer;
static Hv__BalancePlan *shown;
static unsigned steps;

static void tear_down(void)
{
	message_freep(&shown);
	balancer_done(&balancer);
	world_free(w);
}

TestSuite(balance, .fini = tear_down);

static void load_world(unsigned nodes)
{
	w = world_new(nodes);
	set(w, "placement", "load");
}

static void uses(const char *name, uint32_t cpu, uint32_t mib)
{
	hv_node_id on = vm(w, name)->node;
	Hv__VmLoad load = HV__VM_LOAD__INIT, *list[] = {&load};
	Hv__LoadReport report = HV__LOAD_REPORT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	load.uuid = (char *)uuid_of(name);
	load.cpu_permille = cpu;
	load.mem_mib = mib;
	report.vms = list;
	report.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_LOAD_REPORT;
	ev.load_report = &report;
	step(w, &ev, on);
}

static void sized_vm(const char *name, const char *on, uint32_t size_mib, uint32_t cpu,
		     uint32_t mib)
{
	vm_add(w, name, size_mib, 0, false);
	vm_start(w, name, on);
	all_succeed(w);
	uses(name, cpu, mib);
}

static void busy_vm(const char *name, const char *on, uint32_t cpu)
{
	sized_vm(name, on, 512, cpu, 100);
}

static void two_busy_vms_on_host1(unsigned nodes)
{
	load_world(nodes);
	busy_vm("a", "host1", 3000);
	busy_vm("b", "host1", 3000);
}

static Hv__BalancePlan *make_plan(const struct cluster *c, const struct balance_question *q)
{
	struct image *state = brain_encode(c);
	Hv__BalancePlan *plan = balance_plan_make(state, q);

	image_unref(state);
	return plan;
}

/* "a>host2 b>host3" */
static const char *proposed(void)
{
	static char text[256];

	message_freep(&shown);
	shown = make_plan(w->c, &(struct balance_question){.now_us = w->now_us});
	*text = '\0';
	for (size_t i = 0; i < shown->n_moves; i++)
		snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s%s>%s", i ? " " : "",
			 shown->moves[i]->vm, shown->moves[i]->to);
	return text;
}

static bool plans_fail;
static unsigned plans_failed;

static void plan(void *user, const struct cluster *c, const struct balance_question *q)
{
	plans_failed += plans_fail;
	balancer_planned(&balancer, plans_fail ? NULL : make_plan(c, q));
}

static uint64_t propose(void *user, const Hv__Event *ev)
{
	command(w, ev->command);
	return ++steps;
}

static bool pending(void *user, uint64_t mark)
{
	return false;
}

static void reconcile(void)
{
	balancer_reconcile(&balancer, w->c, w->now_us,
			   &(struct balancer_ops){propose, pending, plan}, NULL);
}

/* Time passes, and each migration succeeds. */
static void pass_minutes(unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		w->now_us += MINUTE_MS * HV_US_PER_MS;
		reconcile();
		reconcile();
		all_succeed(w);
	}
}

static hv_op_id apply(void)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__Balance body = HV__BALANCE__INIT;

	cmd.body_case = HV__COMMAND__BODY_BALANCE;
	cmd.balance = &body;
	command(w, &cmd);
	return w->op;
}

Test(balance, it_needs_level_7)
{
	w = world_of_level(2, 6);

	set(w, "placement", "load");
	cr_assert_neq(w->rc, HV_OK);
	apply();
	cr_assert_neq(w->rc, HV_OK);
}

Test(balance, a_vm_starts_where_least_is_used)
{
	load_world(2);
	busy_vm("a", "host1", 6000);
	busy_vm("b", "host2", 100);
	busy_vm("c", "host2", 100);

	vm_add(w, "new", 512, 0, true);

	assert_vm(w, "new", VM_STARTING, 2);
}

Test(balance, with_stickiness_it_only_proposes)
{
	two_busy_vms_on_host1(2);
	pass_minutes(30);

	cr_assert_eq(steps, 0);
	cr_assert_str_eq(proposed(), "a>host2");
	cr_assert_eq(shown->moves[0]->gain_percent, 37);
	cr_assert_str_eq(shown->moves[0]->reason, "host1 is busier: its CPU load goes from 75% to "
						  "38%, that of host2 from 0% to 38%");
	cr_assert_eq(shown->hosts[1]->cpu_after_percent, 38);
}

Test(balance, a_failed_plan_is_tried_again_only_after_five_minutes)
{
	two_busy_vms_on_host1(2);
	set(w, "stickiness", "off");
	plans_fail = true;
	for (unsigned i = 0; i < 10; i++) {
		tick(w, 0);
		pass_minutes(1);
	}

	cr_assert_eq(plans_failed, 2);
	cr_assert_eq(steps, 0);
}

Test(balance, without_stickiness_it_moves_and_then_writes_nothing)
{
	two_busy_vms_on_host1(2);
	set(w, "stickiness", "off");

	pass_minutes(200);

	assert_vm(w, "a", VM_RUNNING, 2);
	assert_vm(w, "b", VM_RUNNING, 1);
	cr_assert_eq(steps, 1);
	cr_assert(journal_has(w, "vm a", "running", "migrating"));
}

Test(balance, a_small_gain_is_not_worth_a_move)
{
	load_world(2);
	sized_vm("a", "host1", 512, 20, 20);
	sized_vm("b", "host1", 512, 20, 20);

	cr_assert_str_eq(proposed(), "");
}

Test(balance, a_trifle_off_a_peak_that_must_remain_is_not_worth_a_move)
{
	two_busy_vms_on_host1(2);
	busy_vm("c", "host2", 2900);
	sized_vm("idle", "host1", 512, 20, 10);

	cr_assert_str_eq(proposed(), "");
}

Test(balance, of_two_equally_busy_vms_the_smaller_is_copied)
{
	load_world(2);
	sized_vm("large", "host1", 2048, 3000, 2000);
	sized_vm("small", "host1", 512, 3000, 200);

	cr_assert_str_eq(proposed(), "small>host2");
}

Test(balance, two_vms_are_exchanged_in_one_step)
{
	load_world(2);
	busy_vm("a", "host1", 4000);
	busy_vm("b", "host1", 4000);
	busy_vm("c", "host2", 2000);
	busy_vm("d", "host2", 2000);
	apply();

	pass_minutes(1);

	cr_assert_eq(steps, 1);
	cr_assert_eq(node(w, 1)->vms_load_cpu, 6000);
}

Test(balance, vms_that_may_not_move_stay)
{
	load_world(2);
	busy_vm("locked", "host1", 1000);
	busy_vm("unmanaged", "host1", 1000);
	busy_vm("cold", "host1", 1000);
	busy_vm("banned", "host1", 1000);
	busy_vm("prefers", "host1", 1000);
	busy_vm("leader", "host1", 1000);
	busy_vm("follower", "host1", 1000);
	vm_lock(w, "locked", "backup");
	vm_set(w, "unmanaged", "managed", "off");
	vm_set(w, "cold", "live_migration", "off");
	rule_add(w, "r1", BAN, "banned", "host2", true);
	rule_add(w, "r2", NODES, "prefers", "host1", false);
	rule_add(w, "r3", FOLLOW, "follower leader", "", true);
	cr_assert_str_eq(proposed(), "");

	vm_lock(w, "locked", "");

	cr_assert_str_eq(proposed(), "locked>host2");
}

Test(balance, rivals_are_not_sent_to_the_same_host)
{
	load_world(3);
	busy_vm("a", "host1", 2000);
	busy_vm("b", "host2", 2000);
	busy_vm("x", "host1", 5000);
	busy_vm("y", "host2", 5000);
	vm_lock(w, "x", "backup");
	vm_lock(w, "y", "backup");
	cr_assert_str_eq(proposed(), "a>host3 b>host3");

	rule_add(w, "r", APART, "a b", "", true);

	cr_assert_str_eq(proposed(), "a>host3");
}

Test(balance, a_group_moves_as_one)
{
	two_busy_vms_on_host1(2);
	busy_vm("c", "host1", 5000);
	vm_lock(w, "c", "backup");
	rule_add(w, "r", TOGETHER, "a b", "", true);
	set(w, "stickiness", "off");

	pass_minutes(20);

	assert_vm(w, "a", VM_RUNNING, 2);
	assert_vm(w, "b", VM_RUNNING, 2);
	cr_assert_eq(steps, 1);
}

Test(balance, nothing_moves_back_within_a_day)
{
	two_busy_vms_on_host1(2);
	busy_vm("c", "host2", 0);
	vm_lock(w, "b", "backup");
	vm_lock(w, "c", "backup");
	set(w, "stickiness", "off");
	pass_minutes(10);
	assert_vm(w, "a", VM_RUNNING, 2);

	uses("b", 0, 100);
	uses("c", 4000, 100);
	pass_minutes(24 * 60);
	assert_vm(w, "a", VM_RUNNING, 2);

	pass_minutes(70);
	assert_vm(w, "a", VM_RUNNING, 1);
}

Test(balance, a_host_that_is_short_of_memory_gives_a_vm_to_a_busier_one)
{
	load_world(2);
	sized_vm("a", "host1", 7000, 0, 7000);
	sized_vm("b", "host1", 1000, 900, 100);
	sized_vm("c", "host2", 6000, 7000, 6000);
	cr_assert_str_eq(proposed(), "");

	uses("b", 900, 500);

	cr_assert_str_eq(proposed(), "b>host2");
	cr_assert(strstr(shown->moves[0]->reason, "host1 is short of memory"));
}

Test(balance, no_host_is_filled_until_it_is_short_itself)
{
	load_world(2);
	sized_vm("a", "host1", 7000, 0, 7000);
	sized_vm("b", "host1", 1000, 0, 1000);
	sized_vm("c", "host2", 6500, 0, 6500);

	cr_assert_str_eq(proposed(), "");
	cr_assert(strstr(shown->note, "host1 is short of memory"));
}

Test(balance, without_figures_there_is_no_plan)
{
	hv_op_id id;

	load_world(2);
	running_vm(w, "a", 1);
	running_vm(w, "b", 1);
	id = apply();

	pass_minutes(1);

	cr_assert_eq(op(w, id)->rc, HV_REFUSED);
	cr_assert(strstr(op(w, id)->text, "2 VMs have not been measured"));
}

Test(balance, apply_counts_its_moves_and_ends)
{
	hv_op_id id;

	two_busy_vms_on_host1(3);
	busy_vm("c", "host1", 3000);
	id = apply();

	pass_minutes(1);
	cr_assert_eq(op(w, id)->done, 1);
	cr_assert_eq(op(w, id)->total, 2);
	pass_minutes(2);

	cr_assert_eq(op(w, id)->state, OP_DONE);
	cr_assert_eq(node(w, 1)->vm_count, 1);
}

Test(balance, apply_ends_with_a_failed_migration)
{
	hv_op_id id;

	two_busy_vms_on_host1(2);
	id = apply();
	w->now_us += MINUTE_MS * HV_US_PER_MS;
	reconcile();
	reconcile();

	result(w, "a", HV_FAILED, RUNNING);

	cr_assert_eq(op(w, id)->rc, HV_FAILED);
	cr_assert(strstr(op(w, id)->text, "a has not moved to host2"));
}

Test(balance, nothing_moves_during_a_drain_a_failover_or_while_disarmed)
{
	two_busy_vms_on_host1(4);
	busy_vm("held", "host4", 0);
	vm_lock(w, "held", "backup");
	set(w, "stickiness", "off");

	node_drain(w, "host4");
	pass_minutes(20);
	apply();
	cr_assert_eq(w->rc, HV_BUSY);
	disarm(w, false);
	node_resume(w, "host4");
	pass_minutes(20);
	arm(w);
	view(w, "123", "", false);
	w->now_us += 20 * MINUTE_MS * HV_US_PER_MS;
	reconcile();
	reconcile();
	cr_assert_eq(steps, 0);

	fence_result(w, 4, HV_OK);
	pass_minutes(20);
	cr_assert_eq(steps, 1);
}

Test(balance, the_brain_refuses_an_outdated_step)
{
	two_busy_vms_on_host1(2);
	set(w, "stickiness", "off");
	w->now_us += 10 * MINUTE_MS * HV_US_PER_MS;
	reconcile();

	vm_lock(w, "a", "backup");
	reconcile();

	cr_assert_eq(w->rc, HV_TRY_AGAIN);
	assert_vm(w, "a", VM_RUNNING, 1);
}

/* "big" needs 6 GiB on host3 if host1 is lost, and host2 is banned for it. */
static void host3_is_kept_free(void)
{
	sized_vm("big", "host1", 6000, 100, 100);
	rule_add(w, "r", BAN, "big", "host2", true);
	vm_lock(w, "big", "backup");
	sized_vm("a", "host2", 2500, 3000, 100);
	sized_vm("b", "host2", 2500, 3000, 100);
	set(w, "stickiness", "off");
}

Test(balance, a_move_that_breaks_survive_is_not_made)
{
	load_world(3);
	host3_is_kept_free();
	cr_assert_str_eq(proposed(), "a>host3");

	set(w, "survive", "1");
	pass_minutes(30);

	cr_assert_eq(steps, 0);
	cr_assert_str_eq(proposed(), "");
	cr_assert(strstr(shown->note, "survive=1"), "%s", shown->note);
}

Test(balance, survive_lets_another_vm_move_instead)
{
	load_world(3);
	host3_is_kept_free();
	sized_vm("c", "host2", 512, 1000, 100);
	set(w, "survive", "1");

	pass_minutes(30);

	cr_assert_neq(vm(w, "c")->node, 2);
	assert_vm(w, "a", VM_RUNNING, 2);
	assert_vm(w, "b", VM_RUNNING, 2);
}

Test(balance, balance_by_count_keeps_survive_too)
{
	w = count_world(3);
	host3_is_kept_free();
	set(w, "survive", "1");

	tick(w, MINUTE_MS);
	pass_minutes(30);
	cr_assert_eq(node(w, 3)->vm_count, 0);

	set(w, "survive", "0");
	tick(w, MINUTE_MS);
	cr_assert_eq(node(w, 3)->vm_count, 1);
}

Test(balance, a_plan_from_before_survive_was_set_is_turned_back)
{
	load_world(3);
	host3_is_kept_free();
	w->now_us += 10 * MINUTE_MS * HV_US_PER_MS;
	reconcile();

	set(w, "survive", "1");
	reconcile();

	cr_assert_eq(w->rc, HV_TRY_AGAIN);
	assert_vm(w, "a", VM_RUNNING, 2);
}

Test(balance, apply_also_evens_out_by_count)
{
	w = count_world(2);
	running_vm(w, "a", 1);
	running_vm(w, "b", 1);
	cr_assert_str_eq(proposed(), "b>host2");

	apply();
	pass_minutes(2);

	assert_vm(w, "b", VM_RUNNING, 2);
}
