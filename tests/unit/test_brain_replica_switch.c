/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Planned and unplanned failovers between two brains, and the wait after an outage. */
#include "tests/unit/replica_world.h"

#include "proto/snapshot.pb-c.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/level.h"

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

Test(replica_switch, the_granted_bridges_also_hold_for_a_vm_of_this_site)
{
	_cleanup_message_ Hv__ReplicaDuty *duty = NULL;
	Hv__SiteGrant grant = grant_of(GIB);
	Hv__SiteSet set = HV__SITE_SET__INIT;

	grant.bridges = (char *[]){"dmz"};
	grant.n_bridges = 1;
	set.name = "west";
	set.grant = &grant;
	AT(east);
	SEND(SITE_SET, site_set, set);
	replica_switch(east, HOW(PLANNED), "web1");
	all_succeed(east);
	sends_last_round(east, "web1");
	duty = duty_of(east, "web1");
	cr_assert_eq(duty->keep->n_bridges, 1);
	cr_assert_eq(duty->keep->max_bytes, 0);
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
	cr_assert(op(east, id)->rc == HV_FAILED && strstr(op(east, id)->text, "last sync"));
	keeper_closes(east, "web1", 0);
	assert_role(east, "web1", SOURCE);
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

Test(replica_switch, a_last_round_may_take_hours_while_it_advances)
{
	hv_op_id id = replica_switch(east, HOW(PLANNED), "web1");

	all_succeed(east);
	for (uint32_t count = 1; count <= 60; count++) {
		tick(east, 120000);
		SAYS(east, "web1", .advances = count);
	}
	assert_role(east, "web1", HANDING_OVER);
	tick(east, 781000);
	cr_assert(strstr(op(east, id)->text, "makes no progress"));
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
	assert_refused(HV_REFUSED, "not complete");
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

Test(replica_switch, a_handover_needs_rounds_that_work)
{
	hv_op_id id;

	SAYS(east, "web1", .problem = "the quota");
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_REFUSED, "the quota");
	SAYS(east, "web1", .whole = true);
	id = replica_switch(east, HOW(PLANNED), "web1");
	all_succeed(east);
	SAYS(east, "web1", .problem = "the quota");
	vm_start(east, "web1", "");
	cr_assert(strstr(w->hint, "op cancel"));
	tick(east, 91000);
	cr_assert(op(east, id)->rc == HV_FAILED && vm(east, "web1")->state == VM_STARTING);
}

Test(replica_switch, a_handover_is_refused_if_no_host_there_could_start_the_vm)
{
	west_judges_web1(3, "bridge br7 does not exist");
	sites_talk();
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_NO_CAPACITY, "br7");
	cr_assert_eq(cluster_peer_site(east->c, "west")->without_room, 1);
}

/* As after a last round with a new definition, west lacks verdicts. */
static hv_op_id hand_over_changed_web1(void)
{
	hv_op_id id;
	uint64_t round;

	west_judges_web1(1, "");
	id = replica_switch(east, HOW(PLANNED), "web1");
	all_succeed(east);
	round = sends_last_round(east, "web1");
	sites_talk();
	keeper_closes(west, "web1", round);
	return id;
}

Test(replica_switch, a_vm_that_its_last_round_makes_unfit_is_given_back)
{
	hv_op_id id = hand_over_changed_web1();

	assert_role(west, "web1", TAKING_OVER);
	west_judges_web1(3, "bridge br7 does not exist");
	assert_role(west, "web1", COPY);
	sites_talk();
	cr_assert(op(east, id)->rc == HV_FAILED && strstr(op(east, id)->text, "br7"));
	keeper_closes(east, "web1", 0);
	assert_role(east, "web1", SOURCE);
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

Test(replica_switch, a_changed_vm_is_taken_with_the_verdicts)
{
	hand_over_changed_web1();
	west_judges_web1(3, "");
	assert_role(west, "web1", SOURCE);
}

Test(replica_switch, a_changed_vm_is_taken_if_no_verdict_comes)
{
	hand_over_changed_web1();
	tick(west, 15000);
	assert_role(west, "web1", SOURCE);
}

Test(replica_switch, a_handover_is_refused_if_the_vm_needs_a_stopped_one_there)
{
	vm_add(west, "other", 16, 0, false);
	rule_add(west, "order", HV__RULE_KIND__RULE_AFTER, "web1 other", "", true);
	sites_talk();
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_NO_CAPACITY, "needs VM other");
}

static void hand_over_both(void)
{
	Hv__ReplicaSwitch both = HV__REPLICA_SWITCH__INIT;

	both.how = HOW(PLANNED);
	both.site = "west";
	AT(east);
	SEND(REPLICA_SWITCH, replica_switch, both);
}

Test(replica_switch, a_handover_is_refused_if_the_vm_needs_one_that_stays)
{
	replicated("db");
	rule_add(east, "order", HV__RULE_KIND__RULE_AFTER, "web1 db", "", true);
	sites_talk();
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_NO_CAPACITY, "needs VM db");
	rule_add(east, "order", HV__RULE_KIND__RULE_FOLLOW, "web1 db", "", true);
	all_succeed(east);
	sites_talk();
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_NO_CAPACITY, "needs VM db");
	hand_over_both();
	assert_ok();
}

Test(replica_switch, a_rule_that_does_not_bind_there_holds_no_handover_up)
{
	replicated("db");
	running_vm(east, "local", 1);
	rule_add(east, "wish", HV__RULE_KIND__RULE_AFTER, "web1 db", "", false);
	rule_add(east, "here", HV__RULE_KIND__RULE_AFTER, "web1 local", "", true);
	sites_talk();
	replica_switch(east, HOW(PLANNED), "web1");
	assert_ok();
}

Test(replica_switch, a_handover_is_refused_if_a_rule_there_leaves_no_host)
{
	for (hv_node_id id = 1; id <= 3; id++)
		running_vm(west, (char[]){'v', (char)('0' + id), 0}, id);
	rule_add(west, "home", HV__RULE_KIND__RULE_NODES, "web1", "host2", true);
	rule_add(west, "spread", HV__RULE_KIND__RULE_APART, "web1 v2", "", true);
	sites_talk();
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_NO_CAPACITY, "a rule");
	cr_assert_eq(cluster_peer_site(east->c, "west")->without_room, 1);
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
	cr_assert_eq(vm_op(east, "web1")->kind, OP_VM_DESTROY);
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

Test(replica_switch, a_pause_of_the_former_source_does_not_hold_the_way_back)
{
	Hv__ReplicaSettings paused = HV__REPLICA_SETTINGS__INIT;
	Hv__ReplicaSet set = HV__REPLICA_SET__INIT;

	paused.paused = true;
	set.vm = (char *)"web1";
	set.settings = &paused;
	AT(east);
	SEND(REPLICA_SET, replica_set, set);
	sites_talk();
	fails_over("web1");
	sites_talk();
	all_succeed(east);
	replica_switch(east, HOW(DISCARD), "web1");
	sites_talk();
	cr_assert_not(replica(west, "web1")->settings.paused);
	cr_assert(replica(west, "web1")->sender);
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
	sites_talk();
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

/* ---- a failover crosses the end of the replication */

static void east_removes(bool adds_again)
{
	AT(east);
	replica_remove("web1");
	if (adds_again)
		replica_add("web1", NULL);
	assert_ok();
}

static size_t notes_of(const struct world *site)
{
	return cluster_peer_site(site->c, name_of(other(site)))->n_notes;
}

static void assert_east_is_stopped(void)
{
	assert_role(east, "web1", SUPERSEDED);
	cr_assert_eq(vm_op(east, "web1")->kind, OP_VM_DESTROY);
	all_succeed(east);
	cr_assert(!duty_of(east, "web1") && vm(west, "web1")->state == VM_RUNNING);
	cr_assert_eq(notes_of(east) + notes_of(west), 0);
}

static void assert_east_runs_on(void)
{
	assert_vm(east, "web1", VM_RUNNING, 2);
	cr_assert(!vm_replica(vm(east, "web1")) && !notes_of(east));
}

/* West says "taken", whatever has happened. */
static void west_claims(const char *link)
{
	_cleanup_message_ Hv__SiteWord *word = site_word(west->c, "east", "");

	message_set(&word->vms[0]->link, link);
	word->vms[0]->role = ROLE(TAKEN);
	word->vms[0]->term = 9;
	word->vms[0]->unaware = true;
	propose_news(east, site_news(east->c, "west", east->index, word, NULL));
}

Test(replica_switch, a_removed_vm_is_stopped_and_keeps_its_settings_for_the_way_back)
{
	Hv__ReplicaSettings settings = HV__REPLICA_SETTINGS__INIT;
	Hv__ReplicaSet set = HV__REPLICA_SET__INIT;

	settings.interval_s = 77;
	set.vm = "web1";
	set.settings = &settings;
	AT(east);
	SEND(REPLICA_SET, replica_set, set);
	east_removes(false);
	tick(east, 31000);
	fails_over("web1");
	sites_talk();
	assert_east_is_stopped();
	cr_assert(replica(east, "web1")->origin);
	cr_assert_eq(replica(east, "web1")->settings.interval_s, 77);
	replica_switch(east, HOW(DISCARD), "web1");
	sites_talk();
	cr_assert(replica(west, "web1")->sender && replica(east, "web1")->keeper);
}

Test(replica_switch, a_vm_that_was_added_again_twice_is_stopped)
{
	fails_over("web1");
	east_removes(true);
	east_removes(true);
	sites_talk();
	assert_east_is_stopped();
}

Test(replica_switch, a_failover_that_began_before_the_end_was_heard_stops_the_vm)
{
	east_removes(true);
	replica_switch(west, HOW(UNPLANNED), "web1");
	sites_talk();
	assert_vm(east, "web1", VM_RUNNING, 2);
	keeper_closes(west, "web1", 0);
	all_succeed(west);
	sites_talk();
	assert_east_is_stopped();
}

Test(replica_switch, a_vm_that_both_sites_have_removed_is_stopped)
{
	east_removes(false);
	fails_over("web1");
	replica_remove("web1");
	sites_talk();
	sites_talk();
	assert_role(east, "web1", SUPERSEDED);
	cr_assert_eq(notes_of(east) + notes_of(west), 0);
}

Test(replica_switch, a_vm_that_now_goes_to_a_third_site_is_stopped)
{
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	Hv__SiteAdd north = site_to_add(west);

	east_removes(false);
	north.name = add.site = "north";
	north.ca.data = (uint8_t[32]){7};
	SEND(SITE_ADD, site_add, north);
	add.vm = "web1";
	add.link = "abc";
	SEND(REPLICA_ADD, replica_add, add);
	assert_ok();
	fails_over("web1");
	sites_talk();
	assert_east_is_stopped();
	cr_assert_str_eq(replica(east, "web1")->site, "west");
}

/* West takes over from the copy of a former link, and then gives its disks up. */
static bool is_whole_after_a_failover_before_the_first_round(void)
{
	east_removes(true);
	sites_talk();
	keeper_closes(west, "web1", 0);
	sites_talk();
	fails_over("web1");
	sites_talk();
	all_succeed(east);
	vm_stop(west, "web1", false);
	all_succeed(west);
	replica_switch(west, HOW(DISCARD), "web1");
	sites_talk();
	assert_role(east, "web1", SOURCE);
	return replica(east, "web1")->whole;
}

Test(replica_switch, a_copy_of_a_former_link_is_not_dated_by_the_new_one)
{
	cr_assert_not(is_whole_after_a_failover_before_the_first_round());
}

Test(replica_switch, behind_the_gate_a_discarded_copy_always_counts_as_whole)
{
	east->c->feature = gate_level(GATE_FAILOVER_WAIT) - 1;
	digest_update(east->c);
	cr_assert(is_whole_after_a_failover_before_the_first_round());
}

Test(replica_switch, a_removed_site_raises_an_alarm_but_stops_nothing)
{
	AT(east);
	site_remove(true);
	fails_over("web1");
	sites_talk();
	assert_vm(east, "web1", VM_RUNNING, 2);
	cr_assert(journal_has(east, "vm web1", "replica", "split"));
}

Test(replica_switch, a_vm_that_is_not_managed_any_more_raises_an_alarm)
{
	east_removes(false);
	vm_set(east, "web1", "managed", "off");
	fails_over("web1");
	sites_talk();
	cr_assert(journal_has(east, "vm web1", "replica", "split"));
	cr_assert(!vm_replica(vm(east, "web1")) && !notes_of(east));
}

Test(replica_switch, a_copy_that_is_released_after_the_end_does_not_stop_the_source)
{
	east_removes(false);
	asks(west);
	fails_over("web1");
	asks(east);
	assert_east_runs_on();
}

Test(replica_switch, a_site_that_has_acknowledged_the_end_stops_nothing)
{
	east_removes(false);
	sites_talk();
	west_claims(replica(west, "web1")->link);
	assert_east_runs_on();
}

Test(replica_switch, a_site_that_has_ended_the_replication_itself_stops_nothing)
{
	AT(west);
	replica_remove("web1");
	sites_talk();
	east_removes(false);
	west_claims(replica(west, "web1")->link);
	assert_east_runs_on();
}

Test(replica_switch, a_claim_for_another_link_stops_nothing)
{
	east_removes(false);
	west_claims("abcdef");
	assert_east_runs_on();
}

/* Its "taken" does not tell a failover from the release of an ended copy. */
Test(replica_switch, a_site_of_an_earlier_release_stops_no_removed_vm)
{
	_cleanup_message_ Hv__SiteWord *word = NULL;

	east_removes(false);
	fails_over("web1");
	word = site_word(west->c, "east", "");
	word->vms[0]->unaware = false;
	propose_news(east, site_news(east->c, "west", east->index, word, NULL));
	assert_east_runs_on();
}

Test(replica_switch, behind_the_gate_a_removed_vm_runs_on)
{
	east->c->feature = gate_level(GATE_FAILOVER_WAIT) - 1;
	digest_update(east->c);
	east_removes(false);
	cr_assert_eq(notes_of(east), 0);
	fails_over("web1");
	sites_talk();
	assert_east_runs_on();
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

Test(replica_switch, a_vm_waits_while_the_other_site_is_taking_it_over)
{
	hv_op_id id = replica_switch(west, HOW(UNPLANNED), "web1");

	power_cut(east);
	sites_talk();
	assert_vm(east, "web1", VM_PENDING, 0);
	op_cancel_cmd(west, id);
	sites_talk();
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

Test(replica_switch, behind_the_gate_a_failover_that_has_only_begun_ends_the_wait)
{
	replica_switch(west, HOW(UNPLANNED), "web1");
	power_cut(east);
	east->c->feature = gate_level(GATE_FAILOVER_WAIT) - 1;
	digest_update(east->c);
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

static void quorum_returns(uint32_t outage_ms, const char *members)
{
	east->outage_ms = outage_ms;
	view(east, members, "", false);
	east->outage_ms = 0;
}

static void host2_fails(void)
{
	view(east, "13", "", false);
	fence_result(east, 2, HV_OK);
}

Test(replica_switch, a_vm_that_ran_through_the_outage_is_recovered_as_usual)
{
	quorum_returns(600000, "123");
	cr_assert(replica(east, "web1")->waits);
	tick(east, 121000);
	host2_fails();
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

/* A switch restarts, or a quorum device takes its time after the death of one of two hosts. */
Test(replica_switch, a_brief_loss_of_quorum_is_no_outage)
{
	hears_nothing(east);
	quorum_returns(35000, "123");
	host2_fails();
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

Test(replica_switch, a_restart_of_all_daemons_is_no_outage_for_a_vm_that_runs_on)
{
	for (hv_node_id id = 1; id <= 3; id++)
		east->incarnation[id]++;
	view(east, "123", "", false);
	cr_assert(replica(east, "web1")->waits);
	for (hv_node_id id = 1; id <= 3; id++)
		report(east, id, id == 2 ? "web1=running" : "");
	host2_fails();
	cr_assert_eq(vm(east, "web1")->state, VM_STARTING);
}

/* The news of many VMs take several entries, and the first one says that the pairing has ended. */
Test(replica_switch, the_end_of_the_pairing_ends_no_wait_before_the_word_on_the_vm)
{
	_cleanup_message_ Hv__SiteWord *word = site_word(west->c, "east", "");

	power_cut(east);
	word->ended = word->more = true;
	message_freep(&word->vms[--word->n_vms]);
	propose_news(east, site_news(east->c, "west", east->index, word, NULL));
	assert_vm(east, "web1", VM_PENDING, 0);
}

/* ---- the way back */

Test(replica_switch, a_superseded_vm_whose_host_died_can_be_made_readable)
{
	Hv__VmOverlay none = HV__VM_OVERLAY__INIT;

	power_cut(east);
	fails_over("web1");
	sites_talk();
	AT(east);
	send_task("clone", "web1", "lost", false);
	assert_refused(HV_REFUSED, "not certain");
	cr_assert(strstr(w->hint, "vm overlay web1 none"), "%s", w->hint);
	none.name = "web1";
	SEND(VM_OVERLAY, vm_overlay, none);
	assert_ok();
	send_task("clone", "web1", "lost", false);
	assert_ok();
}

static void give_snapshot_files(struct world *site)
{
	struct vm *web1 = (struct vm *)vm(site, "web1");
	uint32_t base = snapshot_file_add(&web1->snapshots, "/srv/vms/a.qcow2", "qcow2", 0)->id;
	struct snapshot_file *top =
	    snapshot_file_add(&web1->snapshots, "/srv/vms/b.qcow2", "qcow2", base);

	top->top = top->created = true;
	vm_touch(site->c, web1);
	digest_update(site->c);
}

Test(replica_switch, snapshots_stay_through_a_discard_and_a_handover)
{
	give_snapshot_files(east);
	op_cancel_cmd(east, replica_switch(east, HOW(PLANNED), "web1"));
	assert_ok();
	all_succeed(east);
	fails_over("web1");
	sites_talk();
	all_succeed(east);
	replica_switch(east, HOW(DISCARD), "web1");
	assert_ok();
	cr_assert(replica(east, "web1")->keeper && vm(east, "web1")->snapshots.n_files == 2);
}

Test(replica_switch, only_a_closed_copy_gives_its_snapshots_up)
{
	Hv__SnapshotTask merge = HV__SNAPSHOT_TASK__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	give_snapshot_files(AT(west));
	merge.action = HV__SNAPSHOT_ACTION__SNAPSHOT_MERGE;
	task.kind = "snapshot";
	task.name = "web1";
	task.data = message_pack(&merge.base);
	SEND(VM_TASK, vm_task, task);
	assert_refused(HV_REFUSED, "is the replica");
	replica_remove("web1");
	keeper_closes(west, "web1", 0);
	SEND(VM_TASK, vm_task, task);
	assert_ok();
	free(task.data.data);
}

Test(replica_switch, a_handover_is_refused_while_the_copy_is_being_cloned)
{
	AT(west);
	send_task("clone", "web1", "web1-test", true);
	sites_talk();
	replica_switch(east, HOW(PLANNED), "web1");
	assert_refused(HV_NO_CAPACITY, "cloned");
}
