/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The forecast: what the cluster would do, and which VMs would stay down. */
#include "resource/forecast/pace.h"
#include "resource/forecast/protection.h"
#include "resource/forecast/what_if.h"
#include "tests/unit/brain_rules.h"

#include <string.h>

static struct what_if *ask(const struct world *w, struct what_if_question q)
{
	struct image *image = brain_encode(w->c);
	struct what_if *answer = what_if_ask(image, &q);

	image_unref(image);
	return answer;
}

static struct what_if *if_lost(const struct world *w, hv_node_id host)
{
	return ask(w, (struct what_if_question){.lose = &host, .n_lose = 1});
}

static struct what_if *if_asked(const struct world *w, Hv__Command *cmd)
{
	Hv__Event ev = HV__EVENT__INIT;
	const Hv__Event *events[] = {&ev};

	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = cmd;
	return ask(w, (struct what_if_question){.events = events, .n_events = 1});
}

static struct what_if *if_drained(const struct world *w, const char *host)
{
	Hv__NodeDrain drain = HV__NODE_DRAIN__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	drain.node = (char *)host;
	cmd.body_case = HV__COMMAND__BODY_NODE_DRAIN;
	cmd.node_drain = &drain;
	return if_asked(w, &cmd);
}

static struct protection *protection(const struct world *w)
{
	struct image *image = brain_encode(w->c);
	struct protection *p = protection_of(image, NULL, NULL);

	image_unref(image);
	return p;
}

#define assert_change(a, i, vm_name, how, target)                                                  \
	cr_assert((a)->n_vms > (i) && strcmp((a)->vms[i].name, vm_name) == 0 &&                    \
		  (a)->vms[i].change == (how) && (a)->vms[i].to == (target))
#define assert_says(text, part) cr_assert(strstr(text, part), "%s", text)

Test(what_if, a_lost_host_is_fenced_and_its_vms_start_elsewhere)
{
	struct world *w = count_world(3);
	struct what_if *a;

	running_vm(w, "stays", 1);
	running_vm(w, "web1", 3);
	a = if_lost(w, 3);
	cr_assert(a->n_fences == 1 && a->fences[0].node == 3 && a->n_vms == 1);
	cr_assert_str_eq(a->fences[0].how, "bmc");
	assert_change(a, 0, "web1", WHAT_IF_STARTED, 2);
	cr_assert(!a->measured && a->duration_us > a->fences[0].after_us);
	assert_vm(w, "web1", VM_RUNNING, 3);
	what_if_free(a);
	world_free(w);
}

Test(what_if, times_are_those_of_the_last_failover)
{
	struct world *w = world_with_web1(5, 5);
	struct what_if *a;

	view(w, "1234", "", false);
	tick(w, 11000);
	fence_result(w, 5, HV_OK);
	tick(w, 40000);
	all_succeed(w);
	a = if_lost(w, vm(w, "web1")->node);
	cr_assert(a->measured);
	cr_assert(a->duration_us > 20 * HV_US_PER_S && a->duration_us < 60 * HV_US_PER_S, "%llu",
		  (unsigned long long)a->duration_us);
	what_if_free(a);
	world_free(w);
}

Test(what_if, without_a_proof_or_quorum_vms_stay_down)
{
	struct world *w = world_with_web1(3, 3);
	struct what_if *a;

	a = ask(w, (struct what_if_question){.lose = (hv_node_id[]){2, 3}, .n_lose = 2});
	cr_assert(a->quorum_lost);
	assert_change(a, 0, "web1", WHAT_IF_DOWN, 0);
	what_if_free(a);

	fence_remove(w, "host3", "bmc");
	a = if_lost(w, 3);
	cr_assert(a->n_fences == 1 && !a->fences[0].how);
	assert_change(a, 0, "web1", WHAT_IF_DOWN, 0);
	assert_says(a->vms[0].remedy, "fence device");
	what_if_free(a);
	world_free(w);
}

Test(what_if, a_drain_moves_restarts_and_is_held)
{
	struct world *w = world_new(2);
	struct what_if *a;

	running_vm(w, "cold", 2);
	running_vm(w, "live", 2);
	running_vm(w, "pinned", 2);
	vm_set(w, "cold", "live_migration", "off");
	rule_add(w, "pin", NODES, "pinned", "host2", true);
	a = if_drained(w, "host2");
	assert_change(a, 0, "cold", WHAT_IF_RESTARTED, 1);
	assert_change(a, 1, "live", WHAT_IF_MIGRATED, 1);
	assert_change(a, 2, "pinned", WHAT_IF_STUCK, 2);
	assert_says(a->vms[2].remedy, "rule pin");
	what_if_free(a);

	a = if_drained(w, "host9");
	cr_assert_eq(a->rc, HV_NOT_FOUND);
	what_if_free(a);
	world_free(w);
}

static void vm_with_storage(struct world *w, char *name, char *place)
{
	Hv__VmAdd add = HV__VM_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	add.name = name;
	add.uuid = (char *)uuid_of(name);
	add.xml = "<domain/>";
	add.mem_mib = 512;
	add.vcpus = 1;
	add.storage = &place;
	add.n_storage = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	all_succeed(w);
	vm_start(w, name, "host1");
	all_succeed(w);
}

Test(what_if, vms_leave_a_storage_that_fails_on_one_host_only)
{
	struct world *w = world_of_level(2, 4);
	struct what_if *a;

	vm_with_storage(w, "a", "/srv/a");
	vm_with_storage(w, "b", "/srv/b");
	a = ask(w, (struct what_if_question){.storage = "/srv/a", .storage_node = 1});
	cr_assert_eq(a->n_vms, 1);
	assert_change(a, 0, "a", WHAT_IF_MIGRATED, 2);
	what_if_free(a);

	a = ask(w, (struct what_if_question){.storage = "/srv/a"});
	assert_change(a, 0, "a", WHAT_IF_STUCK, 1);
	cr_assert_str_eq(a->vms[0].remedy, "mend the storage /srv/a");
	what_if_free(a);
	world_free(w);
}

static void assert_remedy(const struct world *w, const char *words)
{
	struct what_if *a = if_lost(w, 1);

	assert_change(a, 0, "web1", WHAT_IF_DOWN, 0);
	assert_says(a->vms[0].remedy, words);
	what_if_free(a);
}

Test(what_if, a_host_that_is_away_as_planned_is_the_remedy_if_it_would_take_the_vm)
{
	struct world *w = world_with_web1(5, 1);

	rule_add(w, "pair", NODES, "web1", "host1 host2", true);
	node_drain(w, "host2");
	assert_remedy(w, "end the maintenance of host2");
	node_resume(w, "host2");
	node_shutdown(w, "host2", false);
	assert_remedy(w, "bring host2 back");
	view(w, "1345", "", false);
	assert_remedy(w, "bring host2 back");
	rule_add(w, "never", BAN, "web1", "host2", true);
	assert_remedy(w, "loosen or remove rule");
	world_free(w);
}

Test(what_if, protection_names_rule_and_need_also_while_disarmed)
{
	struct world *w = world_new(2);
	struct protection *p;

	running_vm(w, "app", 1);
	running_vm(w, "db", 2);
	running_vm(w, "free", 2);
	rule_add(w, "pin", NODES, "db", "host2", true);
	rule_add(w, "order", AFTER, "app db", "", true);
	disarm(w, false);
	p = protection(w);
	cr_assert_eq(p->n_vms, 2);
	assert_says(protection_find(p, "db")->why, "rule pin");
	cr_assert_eq(protection_find(p, "app")->lost, 2);
	assert_says(protection_find(p, "app")->remedy, "VM db");
	protection_free(p);
	world_free(w);
}

Test(what_if, a_vm_that_is_starting_counts_and_one_that_keeps_failing_does_not)
{
	struct world *w = world_new(2);
	struct protection *p;

	vm_add(w, "broken", 5000, 0, true);
	result(w, "broken", HV_FAILED, ABSENT);
	result(w, "broken", HV_FAILED, ABSENT);
	assert_vm(w, "broken", VM_FAILED, 0);
	vm_add(w, "one", 5000, 0, true);
	p = protection(w);
	cr_assert_eq(p->n_vms, 0);
	protection_free(p);

	vm_add(w, "two", 5000, 0, true);
	p = protection(w);
	cr_assert_eq(p->n_vms, 2);
	assert_says(p->vms[0].remedy, "memory");
	protection_free(p);
	world_free(w);
}

Test(what_if, a_vm_whose_host_cannot_tell_its_state_is_judged_too)
{
	struct world *w = world_new(3);
	struct protection *p;

	vm_add(w, "db", 512, 0, false);
	rule_add(w, "pin", NODES, "db", "host2", true);
	vm_start(w, "db", "");
	health(w, 2, false);
	result(w, "db", HV_FAILED, UNKNOWN);
	assert_vm(w, "db", VM_CHECKING, 2);
	p = protection(w);
	cr_assert(protection_find(p, "db"));
	protection_free(p);
	world_free(w);
}

static void only_two_are_configured(struct world *w)
{
	Hv__ConfiguredNode nodes[] = {HV__CONFIGURED_NODE__INIT, HV__CONFIGURED_NODE__INIT};
	Hv__NodesConfigured list = HV__NODES_CONFIGURED__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	for (uint32_t i = 0; i < ARRAY_SIZE(nodes); i++) {
		nodes[i].id = i + 1;
		nodes[i].name = i ? "host2" : "host1";
		nodes[i].votes = 1;
	}
	list.nodes = (Hv__ConfiguredNode *[]){&nodes[0], &nodes[1]};
	list.n_nodes = ARRAY_SIZE(nodes);
	ev.body_case = HV__EVENT__BODY_NODES_CONFIGURED;
	ev.nodes_configured = &list;
	step(w, &ev, 1);
}

Test(what_if, a_host_that_corosync_conf_no_longer_lists_is_named)
{
	struct world *w = world_new(3);
	struct protection *p;

	vm_add(w, "full1", 7000, 0, true);
	vm_add(w, "full2", 7000, 0, true);
	vm_add(w, "full3", 7000, 0, true);
	all_succeed(w);
	fence_remove(w, "host3", "bmc");
	only_two_are_configured(w);
	p = protection(w);
	assert_says(protection_find(p, "full3")->why, "if host3 fails");
	protection_free(p);
	world_free(w);
}

static bool is_protected(const struct world *w, const char *name)
{
	struct protection *p = protection(w);
	bool found = protection_find(p, name);

	protection_free(p);
	return !found;
}

static void run_big(struct world *w, const char *name, int32_t priority, const char *host)
{
	vm_add(w, name, 5000, priority, false);
	all_succeed(w);
	vm_start(w, name, host);
	all_succeed(w);
}

Test(what_if, a_stop_that_keeps_failing_frees_no_room)
{
	struct world *w = world_new(2);

	run_big(w, "a", 0, "host1");
	run_big(w, "stuck", 0, "host2");
	vm_stop(w, "stuck", false);
	cr_assert(is_protected(w, "a"));
	result(w, "stuck", HV_FAILED, RUNNING);
	tick_due(w);
	result(w, "stuck", HV_FAILED, RUNNING);
	cr_assert(!is_protected(w, "a"), "between two tries");
	tick_due(w);
	cr_assert(vm_op(w, "stuck") && !is_protected(w, "a"), "during a try");
	world_free(w);
}

Test(what_if, a_copy_that_cannot_be_destroyed_stays)
{
	struct world *w = world_new(2);

	run_big(w, "a", 0, "host1");
	vm_migrate(w, "a", "host2");
	result(w, "a", HV_FAILED, RUNNING);
	cr_assert(is_protected(w, "a"));
	result_of(w, running(w, OP_VM_DESTROY, 0), HV_FAILED, PAUSED, "busy");
	cr_assert(!is_protected(w, "a"));
	world_free(w);
}

Test(what_if, a_migration_that_keeps_failing_does_not_succeed)
{
	struct world *w = world_with_web1(2, 1);
	struct what_if *a;

	node_drain(w, "host1");
	for (int i = 0; i < 2; i++) {
		result(w, "web1", HV_FAILED, RUNNING);
		all_succeed(w);
		while (!vm_op(w, "web1"))
			tick_due(w);
	}
	a = ask(w, (struct what_if_question){0});
	cr_assert_eq(cluster_vm_by_name(a->after, "web1")->node, 1);
	what_if_free(a);
	world_free(w);
}

Test(what_if, a_host_is_lost_now_and_not_after_its_drain)
{
	struct world *w = world_with_web1(3, 1);
	hv_node_id target;
	struct what_if *a;

	node_drain(w, "host1");
	target = vm(w, "web1")->target;
	a = if_lost(w, 1);
	cr_assert(a->n_vms == 1 && a->vms[0].change == WHAT_IF_STARTED && a->vms[0].from == 1);
	what_if_free(a);

	a = ask(w, (struct what_if_question){.lose = (hv_node_id[]){1, 5 - target}, .n_lose = 2});
	assert_change(a, 0, "web1", WHAT_IF_DOWN, 0);
	what_if_free(a);

	a = if_lost(w, target);
	assert_change(a, 0, "web1", WHAT_IF_MIGRATED, 5 - target);
	what_if_free(a);
	world_free(w);
}

Test(what_if, a_vm_that_is_about_to_be_displaced_is_not_protected)
{
	struct world *w = world_new(2);

	run_big(w, "high", 9, "host1");
	run_big(w, "low", 0, "host2");
	set(w, "preemption", "on");
	vm_add(w, "new", 5000, 5, true);
	cr_assert_eq(vm(w, "low")->node, 2);
	cr_assert(!is_protected(w, "low"));
	world_free(w);
}

Test(what_if, a_drain_that_runs_already_still_has_its_moves)
{
	struct world *w = world_with_web1(2, 1);
	struct what_if *a;

	node_drain(w, "host1");
	a = if_drained(w, "host1");
	assert_change(a, 0, "web1", WHAT_IF_MIGRATED, 2);
	what_if_free(a);
	world_free(w);
}

static void fail_fence_test(struct world *w)
{
	fence_test(w, "host3", "bmc");
	result_of(w, op(w, w->op), HV_TIMEOUT, UNKNOWN, "no answer");
}

Test(what_if, a_device_that_has_failed_its_test_gives_no_proof)
{
	struct world *w = world_with_web1(3, 3);
	struct what_if *a;

	fail_fence_test(w);
	a = if_lost(w, 3);
	cr_assert_str_eq(a->fences[0].how, "bmc", "another host still reaches it");
	what_if_free(a);

	fail_fence_test(w);
	a = if_lost(w, 3);
	cr_assert_null(a->fences[0].how);
	assert_change(a, 0, "web1", WHAT_IF_DOWN, 0);
	what_if_free(a);

	watchdog(w, 3, true);
	a = if_lost(w, 3);
	cr_assert_str_eq(a->fences[0].how, "watchdog");
	cr_assert_eq(a->vms[0].change, WHAT_IF_STARTED);
	what_if_free(a);
	world_free(w);
}

Test(what_if, the_wait_for_another_hosts_proof_is_no_wait_for_a_lock)
{
	struct world *w = world_with_web1(4, 4);
	struct pace pace;

	view(w, "12", "", true);
	fence_result(w, 4, HV_OK);
	tick(w, 40000);
	assert_vm(w, "web1", VM_PENDING, 0);
	fence_result(w, 3, HV_OK);
	all_succeed(w);
	pace_measure(w->c, &pace);
	cr_assert_lt(pace_lock_us(&pace), HV_US_PER_S);
	world_free(w);
}
