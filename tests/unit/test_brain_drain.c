/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drains: in what order, what holds them, and what ends them. */
#include "resource/state/level.h"
#include "resource/state/migration_link.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>
#include <string.h>

Test(brain_drain, a_drain_moves_all_by_rank_a_few_at_a_time_and_ends_in_maintenance)
{
	struct world *w = world_new(3);
	hv_op_id drain;

	running_vm(w, "a", 1);
	running_vm(w, "b", 1);
	running_vm(w, "c", 1);
	vm_add(w, "urgent", 512, 9, false);
	vm_start(w, "urgent", "host1");
	result(w, "urgent", HV_OK, RUNNING);
	vm_add(w, "off", 512, 0, false);

	node_drain(w, "host1");
	drain = w->op;
	cr_assert_eq(node(w, 1)->admin, NODE_DRAINING);
	assert_vm(w, "urgent", VM_MIGRATING, 1);
	assert_vm(w, "a", VM_MIGRATING, 1);
	assert_vm(w, "b", VM_RUNNING, 1);
	cr_assert_eq(op(w, drain)->total, 4);

	result(w, "a", HV_OK, ABSENT);
	assert_vm(w, "b", VM_MIGRATING, 1);
	cr_assert_eq(op(w, drain)->done, 1);
	all_succeed(w);
	cr_assert_eq(op(w, drain)->state, OP_DONE);
	cr_assert_eq(op(w, drain)->done, 4);
	cr_assert_eq(node(w, 1)->admin, NODE_MAINTENANCE);
	cr_assert_eq(node(w, 1)->vm_count, 0);

	vm_start(w, "off", "");
	cr_assert_neq(vm(w, "off")->node, 1, "nothing is placed on a drained node");
	node_drain(w, "host1");
	cr_assert_eq(w->rc, HV_OK, "a drained node is drained");
	node_resume(w, "host1");
	cr_assert_eq(node(w, 1)->admin, NODE_ACTIVE);
	world_free(w);
}

Test(brain_drain, a_drain_tries_three_times_then_says_what_holds_it_and_goes_on_when_asked_again)
{
	struct world *w = world_new(2);
	hv_op_id drain;
	size_t count;
	char **held;

	running_vm(w, "a", 1);
	running_vm(w, "b", 1);
	node_drain(w, "host1");
	drain = w->op;
	result(w, "b", HV_OK, ABSENT);
	result(w, "b", HV_OK, RUNNING);
	for (int i = 0; i < 3; i++) {
		result(w, "a", HV_HYPERVISOR, RUNNING);
		result_of(w, running(w, OP_VM_DESTROY, 0), HV_OK, ABSENT, "");
		tick(w, 10000);
	}
	cr_assert_eq(op(w, drain)->state, OP_FAILED);
	cr_assert_eq(op(w, drain)->rc, HV_HELD);
	cr_assert(strstr(op(w, drain)->text, "vm a: migration to host2 failed"), "%s",
		  op(w, drain)->text);
	cr_assert_eq(node(w, 1)->admin, NODE_DRAINING);
	held = brain_drain_held_by(w->c, node(w, 1), &count);
	cr_assert_eq(count, 1);
	free(held[0]);
	free(held);

	node_drain(w, "host1");
	assert_vm(w, "a", VM_MIGRATING, 1);
	all_succeed(w);
	cr_assert_eq(node(w, 1)->admin, NODE_MAINTENANCE);
	world_free(w);
}

Test(brain_drain, a_drain_without_a_place_ends_at_once_and_goes_on_when_there_is_one)
{
	struct world *w = world_new(2);

	running_vm(w, "a", 1);
	vm_add(w, "fat", 8000, 0, true);
	all_succeed(w);
	assert_vm(w, "fat", VM_RUNNING, 2);
	node_drain(w, "host1");
	cr_assert_eq(op(w, w->op)->rc, HV_HELD);
	cr_assert(strstr(op(w, w->op)->text,
			 "vm a: host1 is drained; not enough memory for 512 MiB: host2") ||
		      strstr(op(w, w->op)->text, "not enough memory for 512 MiB: host2"),
		  "%s", op(w, w->op)->text);

	vm_stop(w, "fat", true);
	all_succeed(w);
	assert_vm(w, "a", VM_RUNNING, 2);
	cr_assert_eq(node(w, 1)->admin, NODE_MAINTENANCE);
	world_free(w);
}

Test(brain_drain, resume_of_a_node_ends_its_drain)
{
	struct world *w = world_new(2);
	hv_op_id drain;

	running_vm(w, "a", 1);
	node_drain(w, "host1");
	drain = w->op;
	node_resume(w, "host1");
	cr_assert_eq(op(w, drain)->rc, HV_CANCELLED);
	result(w, "a", HV_OK, ABSENT);
	result(w, "a", HV_OK, RUNNING);
	assert_vm(w, "a", VM_MIGRATING, 2);
	cr_assert_eq(vm(w, "a")->reason.code, REASON_RETURNS, "what had left comes back");
	all_succeed(w);
	assert_vm(w, "a", VM_RUNNING, 1);
	cr_assert_eq(node(w, 1)->admin, NODE_ACTIVE);
	world_free(w);
}

Test(brain_drain, a_node_lost_in_its_drain_ends_the_drain_and_is_recovered)
{
	struct world *w = world_new(3);
	hv_op_id drain;

	running_vm(w, "a", 1);
	node_drain(w, "host1");
	drain = w->op;
	view(w, "23", "", false);
	cr_assert_eq(op(w, drain)->rc, HV_NODE_LOST);
	fence_result(w, 1, HV_OK);
	all_succeed(w);
	cr_assert_eq(vm(w, "a")->state, VM_RUNNING);
	world_free(w);
}

Test(brain_drain, a_drain_with_a_dead_hypervisor_layer_says_so)
{
	struct world *w = world_new(2);

	running_vm(w, "a", 1);
	health(w, 1, false);
	node_drain(w, "host1");
	cr_assert_eq(op(w, w->op)->rc, HV_HELD);
	cr_assert(strstr(op(w, w->op)->text, "libvirt on host1 does not answer"), "%s",
		  op(w, w->op)->text);
	health(w, 1, true);
	assert_vm(w, "a", VM_MIGRATING, 1);
	world_free(w);
}

/* ---- a node that does not take it */

/* The migration fails, and its half-arrived copy is destroyed. Returns the next target, 0: none. */
static hv_node_id refused(struct world *w)
{
	result(w, "web1", HV_HYPERVISOR, RUNNING);
	result_of(w, running(w, OP_VM_DESTROY, 0), HV_OK, ABSENT, "");
	return vm(w, "web1")->target;
}

Test(brain_drain, what_one_node_refuses_another_takes)
{
	struct world *w = world_with_web1(4, 1);

	node_drain(w, "host1");
	cr_assert_eq(vm(w, "web1")->target, 2);
	cr_assert_eq(refused(w), 3);
	cr_assert_eq(refused(w), 4);
	cr_assert_eq(refused(w), 0, "all have refused it: a pause");
	tick(w, 2001);
	cr_assert_eq(vm(w, "web1")->target, 2, "the next round");
	cr_assert_eq(refused(w), 3);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 3);
	cr_assert_eq(node(w, 1)->admin, NODE_MAINTENANCE);
	world_free(w);
}

Test(brain_drain, a_copy_that_takes_long_to_destroy_does_not_bring_it_back_to_the_same_node)
{
	struct world *w = world_with_web1(3, 1);

	node_drain(w, "host1");
	result(w, "web1", HV_HYPERVISOR, RUNNING);
	for (int i = 0; i < 10; i++)
		tick(w, 2500);
	result_of(w, running(w, OP_VM_DESTROY, 0), HV_OK, ABSENT, "");
	cr_assert_eq(vm(w, "web1")->target, 3);
	world_free(w);
}

Test(brain_drain, all_rounds_are_counted_before_it_is_held)
{
	struct world *w = world_with_web1(3, 1);
	hv_op_id drain;

	node_drain(w, "host1");
	drain = w->op;
	for (int i = 0; i < 3; i++) {
		cr_assert_eq(op(w, drain)->state, OP_RUNNING);
		cr_assert_eq(refused(w), 3);
		cr_assert_eq(refused(w), 0);
		tick(w, 10000);
	}
	cr_assert_eq(op(w, drain)->rc, HV_HELD);
	world_free(w);
}

Test(brain_drain, hosts_of_level_1_try_the_same_node_again)
{
	struct world *w = world_of_level(3, 1);

	running_vm(w, "web1", 1);
	node_drain(w, "host1");
	cr_assert_eq(refused(w), 0);
	tick(w, 1001);
	cr_assert_eq(vm(w, "web1")->target, 2);
	world_free(w);
}

Test(brain_drain, an_administrator_who_names_the_node_that_refused_it_means_it)
{
	struct world *w = world_with_web1(3, 1);

	vm_migrate(w, "web1", "host2");
	cr_assert_eq(refused(w), 0);
	vm_migrate(w, "web1", "");
	cr_assert_eq(vm(w, "web1")->target, 3);
	cr_assert_eq(refused(w), 0);
	vm_migrate(w, "web1", "host2");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert_eq(vm(w, "web1")->target, 2);
	world_free(w);
}

Test(brain_drain, a_rule_tries_the_next_best_node)
{
	struct world *w = world_with_web1(3, 1);

	rule_add(w, "r", HV__RULE_KIND__RULE_NODES, "web1", "host1=1 host2=5 host3=4", true);
	cr_assert_eq(vm(w, "web1")->target, 2);
	cr_assert_eq(refused(w), 3);
	world_free(w);
}

Test(brain_drain, balance_tries_another_node)
{
	struct world *w = world_with_web1(3, 1);

	set(w, "placement", "count");
	running_vm(w, "web2", 1);
	vm_set(w, "web2", "live_migration", "off");
	set(w, "stickiness", "off");
	tick(w, 11000);
	cr_assert_eq(vm(w, "web1")->target, 2);
	cr_assert_eq(refused(w), 0, "it waits until it is calm");
	for (int i = 0; i < 3 && vm(w, "web1")->state == VM_RUNNING; i++)
		tick(w, 11000);
	cr_assert_eq(vm(w, "web1")->target, 3);
	world_free(w);
}

/* ---- the next VM is prepared while the former ones finish */

static void say_ending(struct world *w, const char *name, hv_node_id proposer, bool ending)
{
	Hv__MigrationEnding body = HV__MIGRATION_ENDING__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	body.op = vm_op(w, name)->id;
	body.ending = ending;
	ev.body_case = HV__EVENT__BODY_MIGRATION_ENDING;
	ev.migration_ending = &body;
	step(w, &ev, proposer);
}

static struct world *draining_five(struct world *w)
{
	for (char name[] = "a"; *name <= 'e'; ++*name)
		running_vm(w, name, 1);
	node_drain(w, "host1");
	return w;
}

Test(brain_drain, one_more_migration_begins_when_all_others_are_ending)
{
	struct world *w = draining_five(world_new(2));

	cr_expect(migration_ending_is_news(w->c, vm_op(w, "a"), true));
	say_ending(w, "a", 1, true);
	say_ending(w, "b", 2, true); /* only the source knows */
	assert_vm(w, "c", VM_RUNNING, 1);

	say_ending(w, "b", 1, true);
	assert_vm(w, "c", VM_MIGRATING, 1);
	say_ending(w, "c", 1, true);
	assert_vm(w, "d", VM_RUNNING, 1);

	say_ending(w, "c", 1, false); /* its guest is busy */
	result(w, "a", HV_OK, ABSENT);
	assert_vm(w, "d", VM_RUNNING, 1);
	all_succeed(w);
	cr_expect_eq(node(w, 1)->admin, NODE_MAINTENANCE);
	cr_expect(!node(w, 1)->migrations_ending && !node(w, 2)->migrations_ending);
	world_free(w);
}

Test(brain_drain, a_limit_that_was_set_stays_strict_unless_migrate_ahead_is_on)
{
	static const struct {
		uint32_t level;
		const char *parallel, *ahead;
		bool goes_ahead;
	} cases[] = {{HV_LEVEL, "2", "auto", false},
		     {HV_LEVEL, "2", "on", true},
		     {HV_LEVEL, "", "off", false},
		     {19, "", "", false}};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world *w = world_of_level(2, cases[i].level);

		set(w, "migrate_parallel", cases[i].parallel);
		set(w, "migrate_ahead", cases[i].ahead);
		draining_five(w);
		cr_expect_eq(migration_ending_is_news(w->c, vm_op(w, "a"), true),
			     cases[i].goes_ahead, "%zu", i);
		say_ending(w, "a", 1, true);
		say_ending(w, "b", 1, true);
		cr_expect_eq(vm(w, "c")->state == VM_MIGRATING, cases[i].goes_ahead, "%zu", i);
		world_free(w);
	}
}
