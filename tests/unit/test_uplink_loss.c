/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A VM that is cut off from its network, from hypervisord's word to its migration. */
#include "resource/controller/uplink_loss.h"

#include "clusterd/mirrors/uplink_mirror.h"
#include "proto/message.h"
#include "resource/placement/fitness.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define NO_LINK "port eno1 of bridge br0 has no link"
#define WEB1 vm(w, "web1")

static struct world *w;
static struct uplink_mirror mirrors[4];

static void setup(void)
{
	w = world_with_web1(3, 1);
}

static void teardown(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(mirrors); i++)
		uplink_mirror_done(&mirrors[i]);
	world_free(w);
}

TestSuite(uplink_loss, .init = setup, .fini = teardown);

static void propose(hv_node_id id, Hv__FitnessSeen *body)
{
	Hv__Event ev = HV__EVENT__INIT;

	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = body;
	step(w, &ev, id);
}

static void after(uint64_t ms)
{
	tick(w, ms);
	for (hv_node_id id = 1; id <= 3; id++) {
		_cleanup_message_ Hv__FitnessSeen *news = MESSAGE_NEW(fitness_seen);

		uplink_mirror_compare(&mirrors[id], node(w, id), w->now_us, news);
		if (news->n_uplinks)
			propose(id, news);
	}
}

static void cable(hv_node_id id, bool plugged)
{
	Hv__VmFitness verdict = HV__VM_FITNESS__INIT;
	Hv__FitnessSeen body = HV__FITNESS_SEEN__INIT;
	Hv__VmUplink guest = {.uuid = WEB1->uuid, .fault = NO_LINK}, *list = &guest;

	uplink_mirror_take(&mirrors[id], &(Hv__HvCutOff){.n_vms = !plugged, .vms = &list});
	verdict.uuid = WEB1->uuid;
	verdict.definition = vm_definition(WEB1);
	verdict.obstacle = plugged ? "" : NO_LINK;
	body.vms = (Hv__VmFitness *[]){&verdict};
	body.n_vms = 1;
	propose(id, &body);
	after(0);
}

static void cut(hv_node_id id)
{
	cable(id, false);
	after(10000);
}

static void assert_stays(hv_node_id id, const char *words)
{
	_cleanup_free_ char *text = uplink_loss_text(w->c, WEB1);

	assert_vm(w, "web1", VM_RUNNING, id);
	cr_assert(text && strstr(text, NO_LINK) && strstr(text, words), "%s", text ? text : "");
}

Test(uplink_loss, short_outages_do_not_add_up)
{
	for (int i = 0; i < 3; i++) {
		cable(1, false);
		after(9000);
		cable(1, true);
	}
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert_not(journal_has(w, "node host1", "uplink good", "uplink lost"));
}

Test(uplink_loss, the_vm_moves_only_to_a_host_with_a_link)
{
	cable(2, false);
	cable(3, false);
	cut(1);
	assert_stays(1, "no other host");
	cable(3, true);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 3);
	cr_assert(!WEB1->uplink.fault && !node(w, 1)->cut_off_vms);
}

Test(uplink_loss, a_drain_tries_hosts_without_a_link_if_none_has_one)
{
	cable(2, false);
	cable(3, false);
	cut(1);
	node_drain(w, "host1");
	assert_vm(w, "web1", VM_MIGRATING, 1);
	cr_assert_eq(fitness_bar(w->c, WEB1, node(w, 3), true, NULL), BAR_NONE); /* for forecasts */
	cable(2, true);
	cr_assert_eq(fitness_bar(w->c, WEB1, node(w, 3), true, NULL), BAR_VERDICT);
}

Test(uplink_loss, a_target_that_refuses_is_no_reason_to_brake)
{
	cut(1);
	cr_assert_eq(WEB1->target, 2);
	result(w, "web1", HV_OBSTACLE, RUNNING);
	all_succeed(w);
	assert_vm(w, "web1", VM_RUNNING, 3);
}

Test(uplink_loss, each_further_move_waits_twice_as_long)
{
	for (uint64_t rest_s = 60; rest_s <= 240; rest_s *= 2) {
		hv_node_id from = WEB1->node;

		cut(from);
		if (rest_s > 60) {
			assert_stays(from, "has just left");
			tick_due(w);
		}
		all_succeed(w);
		cr_assert_neq(WEB1->node, from);
		cr_assert_eq((WEB1->uplink.rest_us - w->now_us + HV_US_PER_S / 2) / HV_US_PER_S,
			     rest_s);
		cable(from, true);
	}
	tick(w, 2 * 3600000);
	cut(WEB1->node);
	all_succeed(w);
	cr_assert_eq(WEB1->uplink.moves, 1);
}

Test(uplink_loss, a_rule_takes_the_vm_back_only_when_it_could_leave_again)
{
	rule_add(w, "home", HV__RULE_KIND__RULE_NODES, "web1", "host1=2", false);
	cut(1);
	all_succeed(w);
	cable(1, true);
	assert_vm(w, "web1", VM_RUNNING, 2);
	tick(w, 60000);
	cr_assert_eq(WEB1->target, 1);
}

Test(uplink_loss, a_group_follows)
{
	running_vm(w, "db", 1);
	rule_add(w, "both", HV__RULE_KIND__RULE_TOGETHER, "db web1", "", true);
	cut(1);
	all_succeed(w);
	cr_assert(WEB1->node != 1 && vm(w, "db")->node == WEB1->node);
}

Test(uplink_loss, no_vm_is_stopped_for_it)
{
	vm_set(w, "web1", "live_migration", "off");
	cut(1);
	assert_stays(1, "cannot migrate live");
	uplink_mirror_done(&mirrors[1]); /* hypervisord has ended */
	after(1000);
	cr_assert(WEB1->uplink.fault);
	cable(1, true);
	cr_assert(!WEB1->uplink.fault &&
		  journal_has(w, "node host1", "uplink lost", "uplink good"));
}

Test(uplink_loss, an_upgraded_cluster_only_says_it)
{
	world_free(w);
	w = world_of_level(3, 17);
	running_vm(w, "web1", 1);
	cut(1);
	cr_assert_null(WEB1->uplink.fault);
	memset(w->level, 0, sizeof(w->level));
	view(w, "123", "", false);
	after(25 * 3600000);
	assert_stays(1, "uplink_loss");
	set(w, "uplink_loss", "evacuate");
	assert_vm(w, "web1", VM_MIGRATING, 1);
}
