/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Planned and unplanned failovers between two brains, and the wait after an outage. */
#include "tests/unit/replica_world.h"

TestSuite(replica_switch, .init = with_web1, .fini = free_sites);

/* ---- planned */

Test(replica_switch, a_handover_ends_with_the_direction_reversed)
{
	hv_op_id id = replica_switch(east, HOW(PLANNED), "web1");
	_cleanup_message_ Hv__ReplicaDuty *duty = NULL;
	uint64_t round;

	cr_assert_eq(vm_op(east, "web1")->kind, OP_VM_STOP);
	all_succeed(east);
	sites_talk();
	assert_role(west, "web1", COPY);
	round = sends_last_round(east, "web1");
	assert_role(east, "web1", COPY);
	sites_talk();
	SAYS(west, "web1", .whole = true, .closed = true, .last_round = round);
	assert_vm(west, "web1", VM_STOPPED, 0);
	SAYS(west, "web1", .released = true);
	all_succeed(west);
	cr_assert_eq(op(east, id)->state, OP_RUNNING);
	sites_talk();
	cr_assert(op(east, id)->state == OP_DONE && vm(west, "web1")->state == VM_RUNNING);
	cr_assert(journal_has(west, "vm web1", "replica", "taken over"));
	duty = duty_of(east, "web1");
	cr_assert(duty->keep->whole && duty->term == 2 && replica(west, "web1")->sender);
}

Test(replica_switch, the_maps_are_inverted_for_the_way_back)
{
	Hv__ReplicaMap map = {
	    .base.descriptor = &hv__replica_map__descriptor, .from = "br0", .to = "br9"};
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;
	Hv__ReplicaSet set = HV__REPLICA_SET__INIT;
	Hv__ReplicaMap *maps = &map;

	settings.bridges = &maps;
	settings.n_bridges = 1;
	set.vm = "web1";
	set.settings = &settings;
	AT(east);
	SEND(REPLICA_SET, replica_set, set);
	sites_talk();
	cr_assert_str_eq(replica(west, "web1")->settings.bridges[0].from, "br9");
	cr_assert_str_eq(replica(west, "web1")->settings.bridges[0].to, "br0");
}

Test(replica_switch, a_copy_without_the_last_round_gives_the_vm_back)
{
	hv_op_id id = replica_switch(east, HOW(PLANNED), "web1");
	uint64_t round;

	all_succeed(east);
	round = sends_last_round(east, "web1");
	sites_talk();
	keeper_closes(west, "web1", round - 1);
	assert_vm(west, "web1", VM_STOPPED, 0);
	sites_talk();
	cr_assert(op(east, id)->rc == HV_FAILED && strstr(op(east, id)->text, "last round"));
	keeper_closes(east, "web1", 0);
	assert_role(east, "web1", SOURCE);
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

Test(replica_switch, a_handover_is_refused_before_the_vm_stops)
{
	hears_nothing(east);
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_REFUSED, "does not answer");
	for (hv_node_id id = 1; id <= 3; id++)
		vm_add(west, (char[]){'v', (char)('0' + id), 0}, 8000, 0, true);
	sites_talk();
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_NO_CAPACITY, "free memory");
	cr_assert_eq(cluster_peer_site(east->c, "west")->without_room, 1);
	running_vm(east, "new", 1);
	replica_add("new", NULL);
	sites_talk();
	replica_switch(east, HOW(PLANNED), "new");
	assert_refused(HV_REFUSED, "not whole");
	assert_vm(east, "web1", VM_RUNNING, 2);
}

Test(replica_switch, a_handover_that_cannot_end_is_called_off)
{
	hv_op_id id = replica_switch(east, HOW(PLANNED), "web1");

	all_succeed(east);
	hears_nothing(east);
	tick(east, 30000);
	tick_due(east);
	assert_role(east, "web1", SOURCE);
	cr_assert(op(east, id)->rc == HV_FAILED && vm(east, "web1")->state == VM_STARTING);
}

Test(replica_switch, a_handover_can_be_cancelled_until_the_vm_is_given_away)
{
	hv_op_id id = replica_switch(east, HOW(PLANNED), "web1");

	all_succeed(east);
	op_cancel_cmd(east, id);
	all_succeed(east);
	cr_assert(op(east, id)->rc == HV_CANCELLED && vm(east, "web1")->state == VM_RUNNING);
	id = replica_switch(east, HOW(PLANNED), "web1");
	all_succeed(east);
	sends_last_round(east, "web1");
	op_cancel_cmd(east, id);
	assert_refused(HV_REFUSED, "too late");
}

Test(replica_switch, vms_are_handed_over_together_and_start_in_their_order)
{
	uint64_t web1, db;

	replicated("db");
	rule_add(east, "order", HV__RULE_KIND__RULE_AFTER, "web1 db", "", false);
	sites_talk();
	replica_switch(east, HOW(PLANNED), NULL);
	all_succeed(east);
	web1 = sends_last_round(east, "web1");
	assert_role(east, "web1", HANDING_OVER);
	db = sends_last_round(east, "db");
	sites_talk();
	keeper_closes(west, "web1", web1);
	assert_vm(west, "web1", VM_STOPPED, 0);
	keeper_closes(west, "db", db);
	cr_assert(vm(west, "db")->state == VM_STARTING && vm(west, "web1")->state == VM_PENDING);
}

Test(replica_switch, a_cancelled_failover_leaves_the_vm_given_away)
{
	uint64_t round;

	replica_switch(east, HOW(PLANNED), "web1");
	all_succeed(east);
	round = sends_last_round(east, "web1");
	op_cancel_cmd(east, replica_switch(east, HOW(UNPLANNED), "web1"));
	sites_talk();
	keeper_closes(west, "web1", round);
	assert_role(west, "web1", SOURCE);
}

/* ---- unplanned */

Test(replica_switch, the_former_source_stops_and_nothing_is_sent_before_a_discard)
{
	hv_op_id id = replica_switch(west, HOW(UNPLANNED), "web1");

	keeper_closes(west, "web1", 0);
	cr_assert_eq(op(west, id)->state, OP_RUNNING);
	all_succeed(west);
	cr_assert_eq(op(west, id)->state, OP_DONE);
	sites_talk();
	all_succeed(east);
	cr_assert_str_eq(vm_state_shown(vm(east, "web1")), "superseded");
	cr_assert(!duty_of(east, "web1") && !duty_of(west, "web1"));
	vm_start(AT(east), "web1", "");
	assert_refused(HV_REFUSED, "has taken");
	replica_switch(east, HOW(DISCARD), "web1");
	sites_talk();
	assert_role(west, "web1", SOURCE);
	cr_assert(replica(west, "web1")->sender && replica(east, "web1")->keeper);
}

Test(replica_switch, the_site_that_took_over_may_give_its_disks_up)
{
	fails_over("web1");
	sites_talk();
	all_succeed(east);
	replica_switch(west, HOW(DISCARD), "web1");
	assert_refused(HV_REFUSED, "in use");
	vm_stop(west, "web1", false);
	all_succeed(west);
	replica_switch(west, HOW(DISCARD), "web1");
	sites_talk();
	assert_role(east, "web1", SOURCE);
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

Test(replica_switch, two_discards_at_once_make_no_source)
{
	fails_over("web1");
	sites_talk();
	all_succeed(east);
	vm_stop(west, "web1", false);
	all_succeed(west);
	replica_switch(west, HOW(DISCARD), "web1");
	replica_switch(east, HOW(DISCARD), "web1");
	sites_talk();
	assert_role(east, "web1", COPY);
	assert_role(west, "web1", COPY);
	fails_over("web1");
	sites_talk();
	assert_role(east, "web1", COPY); /* until its disks are plain files */
	keeper_closes(east, "web1", 0);
	assert_role(east, "web1", SUPERSEDED);
}

Test(replica_switch, taken_outlives_the_removal_of_replica_and_site)
{
	fails_over("web1");
	replica_remove("web1");
	site_remove(false);
	cr_assert(w->rc == HV_OK && !vm_replica(vm(west, "web1")));
	tick(west, 30 * 86400 * 1000ULL);
	power_cut(east);
	asks(east);
	assert_role(east, "web1", SUPERSEDED);
	assert_vm(east, "web1", VM_STOPPED, 0);
	asks(west);
	cr_assert_eq(cluster_peer_site(west->c, "east")->n_notes, 0);
}

Test(replica_switch, an_ended_copy_becomes_an_ordinary_vm)
{
	AT(east);
	replica_remove("web1");
	sites_talk();
	fails_over("web1");
	cr_assert(vm(west, "web1")->state == VM_RUNNING && !vm_replica(vm(west, "web1")));
}

/* ---- after an outage */

Test(replica_switch, an_answer_from_before_the_outage_starts_nothing)
{
	_cleanup_message_ Hv__SiteWord *old = site_word(west->c, "east", "");
	uint64_t asked_at = east->index;

	power_cut(east);
	propose_news(east, site_news(east->c, "west", asked_at, old, NULL));
	assert_vm(east, "web1", VM_PENDING, 0);
	cr_assert_eq(vm(east, "web1")->reason.code, REASON_REPLICA_WAITS);
	asks(east);
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

Test(replica_switch, a_waiting_vm_raises_an_alarm_and_can_be_released)
{
	power_cut(east);
	hears_nothing(east);
	tick(east, 30000);
	cr_assert(journal_has(east, "vm web1", "replica", "waiting"));
	replica_switch(east, HOW(RELEASE), NULL);
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

Test(replica_switch, a_setting_waives_the_wait)
{
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;

	running_vm(AT(east), "db", 1);
	settings.starts_unasked = true;
	replica_add("db", &settings);
	sites_talk();
	power_cut(east);
	cr_assert(vm(east, "db")->state == VM_STARTING && vm(east, "web1")->state == VM_PENDING);
}

Test(replica_switch, a_vm_that_ran_through_the_outage_is_recovered_as_usual)
{
	east->outage_ms = 10000;
	view(east, "123", "", false);
	east->outage_ms = 0;
	cr_assert(replica(east, "web1")->waits);
	tick(east, 121000);
	view(east, "13", "", false);
	fence_result(east, 2, HV_OK);
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}
