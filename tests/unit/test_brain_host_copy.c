/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replicas on other hosts: when a VM fails over, what it is said to lose, and who keeps which files. */
#include "clusterd/requests/prepare_setting.h"
#include "clusterd/views/view_items.h"
#include "proto/snapshot.pb-c.h"
#include "tests/unit/brain_devices.h"
#include "tests/unit/host_copy_world.h"
#include "tests/unit/longest.h"

TestSuite(host_copy, .init = with_quick_fencing, .fini = teardown);

Test(host_copy, an_outage_that_is_ridden_out_counts_against_the_accepted_loss)
{
	Hv__SettingSet wish = HV__SETTING_SET__INIT;
	struct command_plan plan = {0};

	replicate("db", 120);
	cr_assert(is_protected());
	wish.key = "network_outage_s";
	wish.value = "90";
	cr_assert_eq(prepare_setting_set(w->c, &wish, &plan), HV_OK);
	cr_assert(strstr(plan.warning, "--max-loss") && strstr(plan.warning, "db ("), "%s",
		  plan.warning);
	command_plan_done(&plan);
	set(w, wish.key, wish.value);
	cr_assert_not(is_protected());
}

Test(host_copy, only_a_newer_round_shrinks_the_loss)
{
	replicate("db", 0);
	tick(w, 20000);
	vm_stop(w, "db", true);
	all_succeed(w);
	tick(w, 200000);
	round_us += 8 * HV_US_PER_S; /* the keeper's clock is 4 % slower */
	answers("db", 3);
	cr_assert_geq(DB->copy->loss_ms, 20000);
	round_of("db");
	cr_assert_eq(DB->copy->loss_ms, 0);
}

Test(host_copy, it_waits_for_its_level)
{
	world_free(w);
	w = world_of_level(3, 15);
	running_vm(w, "db", 1);
	replicate("db", 60);
	assert_refused("no site 'host3'");
}

Test(host_copy, a_vm_starts_on_its_copy_once_that_is_installed)
{
	replicate("db", 60);
	lose_host1(5000);
	cr_assert_eq(DB->reserved, 3);
	answers("db", 3);
	assert_vm(w, "db", VM_PENDING, 0);
	cr_assert(copy_chores(DB, 1) & CHORE_SET_ASIDE);
	answers("db", 3);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
	host1_returns();
	cr_assert_eq(DB->copy->rounds.sender, 0);
	answers("db", 1);
	cr_assert(DB->copy->rounds.sender == 3 && copy_holder(DB, 1)->has_old_disks);
}

/* db as `replica list` shows it, with a fresh forecast. */
static Hv__ReplicaInfo *listed(void)
{
	static const struct rl_status active = {.phase = RL_ACTIVE, .quorate = true};
	static struct progress progress;
	struct image *image = brain_encode(w->c);
	struct protection *p = protection_of(image, NULL, NULL);
	const struct view v = {.c = w->c,
			       .status = &active,
			       .progress = &progress,
			       .self = 3,
			       .now_us = w->now_us,
			       .protection = p,
			       .protection_fresh = true};
	Hv__ReplicaInfo *info = view_replica_info(&v, DB);

	protection_free(p);
	image_unref(image);
	return info;
}

Test(host_copy, no_discard_is_advised_while_the_failed_host_is_away)
{
	_cleanup_message_ Hv__ReplicaInfo *away = NULL, *back = NULL;

	replicate("db", 60);
	lose_host1(5000);
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	away = listed();
	cr_assert_str_eq(away->remedy, "bring host1 back");
	host1_returns();
	answers("db", 1);
	back = listed();
	cr_assert(strstr(back->remedy, "replica discard db"), "%s", back->remedy);
}

Test(host_copy, the_loss_counts_until_the_proof_and_no_further)
{
	replicate("db", 60);
	view(w, "23", "", false);
	fail_over();
	assert_refused("not proven off");
	lose_host1(70000);
	assert_vm(w, "db", VM_BLOCKED, 0);
	cr_assert(journal_has(w, "vm db", "replica", "waiting"));
	tick(w, 3600000);
	fail_over();
	cr_assert(copy_loss_s(w->c, DB->copy) >= 70 && copy_loss_s(w->c, DB->copy) < 75);
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
	cr_assert_null(running(w, OP_REPLICA, 0));
}

/* host1 leaves the ring, is heard like this for that time, and is fenced. */
static void lose_host1_apart(Hv__Hearing hearing, uint64_t apart_ms)
{
	Hv__NodeHeard news = HV__NODE_HEARD__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	w->heard = "1";
	view(w, "23", "", false);
	news.node = 1;
	news.away_index = node(w, 1)->away_index;
	news.hearing = hearing;
	ev.body_case = HV__EVENT__BODY_NODE_HEARD;
	ev.node_heard = &news;
	step(w, &ev, 2);
	tick(w, apart_ms - 1000);
	assert_vm(w, "db", VM_RUNNING, 1);
	tick(w, 1100);
	assert_node(w, 1, NODE_FENCING);
	tick(w, 7000);
	all_succeed(w);
}

Test(host_copy, the_time_apart_is_lost_too)
{
	set(w, "apart_limit_s", "600");
	replicate("db", 300);
	lose_host1_apart(HV__HEARING__HEARING_WORKS, 600000);
	answers("db", 3);
	assert_vm(w, "db", VM_BLOCKED, 0);
	cr_assert_geq(copy_loss_s(w->c, DB->copy), 607);
}

static void assert_least_loss_covers(const char *limit_s, Hv__Hearing hearing, uint64_t apart_ms)
{
	set(w, "apart_limit_s", limit_s);
	replicate("db", copy_least_loss_s(w->c, 1, 10));
	tick(w, 15000);
	cr_assert(is_protected());
	lose_host1_apart(hearing, apart_ms);
	answers("db", 3);
	cr_assert_eq(DB->copy->source, 3);
}

Test(host_copy, the_least_loss_covers_the_grace_of_a_host_that_is_apart)
{
	assert_least_loss_covers("0", HV__HEARING__HEARING_OTHER_NETWORK, 60000);
}

Test(host_copy, the_least_loss_covers_the_longest_time_apart)
{
	assert_least_loss_covers("900", HV__HEARING__HEARING_WORKS, 900000);
}

Test(host_copy, a_longer_time_apart_names_the_vms_that_lose_their_protection)
{
	char *keys[] = {"apart_limit_s", "apart_grace_s"};

	set(w, "apart_limit_s", "0");
	replicate("db", 180);
	for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
		Hv__SettingSet wish = HV__SETTING_SET__INIT;
		struct command_plan plan = {0};

		wish.key = keys[i];
		wish.value = "90";
		cr_assert(prepare_setting_set(w->c, &wish, &plan) == HV_OK && !plan.warning);
		wish.value = "900";
		cr_assert_eq(prepare_setting_set(w->c, &wish, &plan), HV_OK);
		cr_assert(plan.warning && strstr(plan.warning, "--max-loss") &&
			  strstr(plan.warning, "db ("));
		command_plan_done(&plan);
	}
}

Test(host_copy, level_18_spares_no_host)
{
	teardown();
	setup_in(world_of_level(3, 18));
	cr_assert_eq(copy_least_loss_s(w->c, 1, 10), 92);
}

Test(host_copy, a_host_that_returns_before_the_copy_counts_keeps_its_vm)
{
	replicate("db", 60);
	lose_host1(1000);
	host1_returns();
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
	cr_assert_eq(copy_chores(DB, 1), 0);
}

Test(host_copy, a_keeper_that_finds_an_older_round_calls_the_failover_off)
{
	tick(w, 200000);
	replicate("db", 60);
	lose_host1(1000);
	round_us -= 100 * HV_US_PER_S;
	answers("db", 3);
	assert_vm(w, "db", VM_BLOCKED, 0);
	cr_assert_eq(DB->copy->source, 1);
}

Test(host_copy, a_damaged_copy_protects_nothing_until_it_is_whole_again)
{
	replicate("db", 60);
	damage = "vda.qcow2 is missing";
	answers("db", 3);
	cr_assert(!is_protected() && journal_has(w, "vm db", "replica", "damaged"));
	damage = "";
	round_of("db");
	cr_assert(is_protected() && journal_has(w, "vm db", "replica", "whole again"));
}

Test(host_copy, damage_calls_a_failover_off)
{
	replicate("db", 60);
	lose_host1(1000);
	damage = "vda.qcow2 is missing";
	answers("db", 3);
	fail_over();
	assert_refused("the replica is damaged");
	host1_returns();
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
}

Test(host_copy, force_takes_no_damaged_copy_on_a_full_storage_whatever_the_texts_length)
{
	_cleanup_free_ char *full = hv_xasprintf("%s is too full", longest_text());

	replicate("db", 60);
	lose_host1(1000);
	damage = longest_text();
	failure = full;
	answers("db", 3);
	cr_assert(journal_has(w, "vm db", "replica", "damaged"));
	fail_over_with(true);
	assert_refused("the replica is damaged");
}

Test(host_copy, a_copy_in_doubt_starts_only_by_a_decision_that_knows_of_it)
{
	replicate("db", 60);
	lose_host1(1000);
	fail_over();
	redated = true;
	answers("db", 3);
	cr_assert(DB->copy->phase == COPY_KEPT && DB->copy->waits && !DB->copy->rounds.whole);
	fail_over();
	cr_assert_eq(w->rc, HV_REFUSED);
	fail_over_with(true);
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
}

Test(host_copy, force_covers_a_doubt_that_the_failover_finds)
{
	replicate("db", 60);
	lose_host1(1000);
	fail_over_with(true);
	redated = true;
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
	cr_assert(!DB->copy->rounds.forced && !DB->copy->rounds.in_doubt);
}

Test(host_copy, a_vm_returns_to_its_old_disks_if_the_copy_cannot_be_installed)
{
	replicate("db", 60);
	lose_host1(1000);
	answers("db", 3);
	host1_returns();
	answers("db", 1);
	answers("db", 1);
	cr_assert(DB->copy->phase == COPY_INSTALLING && !DB->copy->rounds.sender);
	fail_over();
	answers("db", 1);
	answers("db", 1);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
}

Test(host_copy, protection_ends_before_the_accepted_loss_does)
{
	uint64_t stamp;

	replicate("db", 60);
	cr_assert(is_protected());
	stamp = cluster_forecast_stamp(w->c);
	tick(w, 10000);
	round_of("db");
	cr_assert_eq(cluster_forecast_stamp(w->c), stamp);
	cr_assert_lt(brain_next_deadline_us(w->c), w->now_us + 45 * HV_US_PER_S);
	tick(w, 45000);
	cr_assert_not(is_protected());
	cr_assert_neq(cluster_forecast_stamp(w->c), stamp);
}

static void site_stops_db(void)
{
	replicate("db", 600);
	site_shutdown(w, false);
	result(w, "db", HV_OK, ABSENT);
}

static void site_returns_without_host1(void)
{
	cr_assert_not(node(w, 1)->leaving_op);
	rebooted(w, 2);
	rebooted(w, 3);
	view(w, "23", "", false);
	for (hv_node_id id = 2; id <= 3; id++) {
		report(w, id, "");
		shows(id, 100 + id);
	}
	tick(w, 30000);
	all_succeed(w);
}

Test(host_copy, the_sites_shutdown_waits_for_a_round_from_after_the_stop)
{
	site_stops_db();
	round_us = w->now_us; /* a late one of the running VM */
	answers("db", 3);
	cr_assert(DB->copy->rounds.sender == 1 && node(w, 1)->leaving_op && node(w, 2)->leaving_op);
	tick(w, 1000);
	round_of("db");
	site_returns_without_host1();
	cr_assert(DB->copy->phase == COPY_CLOSING && copy_loss_s(w->c, DB->copy) == 0);
}

Test(host_copy, without_that_round_the_hosts_go_and_the_vm_waits)
{
	set(w, "last_round_timeout_s", "60");
	site_stops_db();
	cr_assert_leq(brain_next_deadline_us(w->c), w->now_us + 60 * HV_US_PER_S);
	tick(w, 60000);
	site_returns_without_host1();
	cr_assert(DB->copy->waits && DB->copy->phase == COPY_KEPT);
	host1_returns();
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
	round_of("db");
	cr_assert(is_protected());
}

Test(host_copy, the_copys_host_waits_for_a_guest_that_is_still_stopping)
{
	replicate("db", 600);
	set(w, "node_shutdown", "failover");
	node_goes(w, 1, false);
	node_goes(w, 3, false);
	cr_assert(node(w, 3)->leaving_op);
	node_goes(w, 2, false);
	result(w, "db", HV_OK, ABSENT);
	cr_assert(node(w, 3)->leaving_op);
	round_of("db");
	cr_assert(!node(w, 1)->leaving_op && !node(w, 3)->leaving_op);
}

Test(host_copy, a_pending_stop_request_gets_its_last_round)
{
	replicate("db", 600);
	vm_stop(w, "db", false);
	node_shutdown(w, "host1", false);
	result(w, "db", HV_OK, ABSENT);
	cr_assert(DB->copy->rounds.sender == 1 && node(w, 1)->leaving_op);
}

Test(host_copy, the_last_round_has_no_bandwidth_limit)
{
	_cleanup_message_ Hv__ReplicaDuty *duty = NULL;

	site_stops_db();
	DB->copy->rounds.settings.bytes_per_s = 1000000;
	duty = replica_duty(w->c, DB, 1);
	DB->copy->rounds.settings.bytes_per_s = 0;
	cr_assert_eq(duty->send->bytes_per_s, 0);
}

Test(host_copy, level_17_takes_the_stale_copy)
{
	teardown();
	setup_in(world_of_level(3, 17));
	site_stops_db();
	site_returns_without_host1();
	cr_assert_eq(DB->copy->phase, COPY_CLOSING);
}

Test(host_copy, an_announced_shutdown_sends_a_vm_that_was_stopped_just_before)
{
	replicate("db", 600);
	vm_stop(w, "db", true);
	all_succeed(w);
	node_shutdown(w, "host1", false);
	cr_assert(DB->copy->rounds.sender == 1 && node(w, 1)->leaving_op);
	round_of("db");
	cr_assert_not(node(w, 1)->leaving_op);
}

Test(host_copy, a_host_that_stops_its_vm_unseen_is_waited_for_until_a_decision)
{
	replicate("db", 600);
	set(w, "node_shutdown", "failover");
	node_goes(w, 1, false);
	lose_host1(1000);
	cr_assert(DB->copy->waits);
	fail_over();
	cr_assert_eq(DB->copy->phase, COPY_CLOSING, "%s", w->text);
}

Test(host_copy, a_drain_prefers_the_copys_host_and_turns_the_direction)
{
	replicate("db", 60);
	node_drain(w, "host1");
	result(w, "db", HV_OK, ABSENT);
	cr_assert(DB->node == 3 && DB->copy->host == 1 && !running(w, OP_DROP_COPY, 0));
	cr_assert((copy_chores(DB, 1) & CHORE_TURN) && copy_chores(DB, 3) == CHORE_DROP);
}

Test(host_copy, a_vm_without_an_uplink_moves_to_its_copy_if_that_host_has_one)
{
	Hv__VmFitness verdict = HV__VM_FITNESS__INIT;
	Hv__VmUplink uplink = HV__VM_UPLINK__INIT;
	Hv__FitnessSeen body = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	replicate("db", 60);
	verdict.uuid = uplink.uuid = DB->uuid;
	verdict.obstacle = uplink.fault = "no link";
	verdict.definition = vm_definition(DB);
	body.vms = (Hv__VmFitness *[]){&verdict};
	body.uplinks = (Hv__VmUplink *[]){&uplink};
	body.n_vms = body.n_uplinks = 1;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &body;
	step(w, &ev, 3);
	step(w, &ev, 1);
	assert_vm(w, "db", VM_RUNNING, 1);
	verdict.obstacle = "";
	step(w, &ev, 3);
	cr_assert(DB->target == 3 && DB->via_copy);
}

Test(host_copy, libvirts_word_does_not_give_the_copy_its_last_writes)
{
	replicate("db", 60);
	vm_migrate(w, "db", "host3");
	cr_assert(DB->via_copy);
	result_absent(w, "db", HV_FAILED, HV__CAUSE__CAUSE_MIGRATED);
	cr_assert(running(w, OP_DROP_COPY, 0) && !DB->via_copy);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
	cr_assert(DB->copy->host == 3 && DB->copy->rounds.whole);
}

Test(host_copy, a_probe_does_not_either)
{
	replicate("db", 60);
	vm_migrate(w, "db", "host3");
	result(w, "db", HV_TIMEOUT, HV__OBSERVED__OBSERVED_UNKNOWN);
	result_absent(w, "db", HV_OK, HV__CAUSE__CAUSE_MIGRATED);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 1);
}

Test(host_copy, level_16_copies_the_whole_disks_and_believes_libvirt)
{
	teardown();
	setup_in(world_of_level(3, 16));
	replicate("db", 60);
	vm_migrate(w, "db", "host3");
	cr_assert(DB->carry && !DB->via_copy);
	result_absent(w, "db", HV_FAILED, HV__CAUSE__CAUSE_MIGRATED);
	cr_assert(DB->node == 3 && DB->copy->host == 1);
}

Test(host_copy, the_copy_stays_when_the_vm_moves_to_a_third_host)
{
	replicate("db", 60);
	vm_migrate(w, "db", "host2");
	all_succeed(w);
	cr_assert(DB->copy->rounds.sender == 2 && DB->copy->host == 3 && is_protected());
}

Test(host_copy, another_vms_arrival_leaves_the_copy_usable)
{
	replicate("db", 600);
	run_on_host1("web");
	vm_migrate(w, "web", "host3");
	cr_assert(vm(w, "web")->carry);
	cr_assert_null(copy_why_waiting(w->c, DB));
}

Test(host_copy, a_group_fails_over_only_as_a_whole)
{
	run_on_host1("web");
	rule_add(w, "both", HV__RULE_KIND__RULE_TOGETHER, "db web", "", true);
	replicate("db", 60);
	cr_assert_not(is_protected());
	replicate("web", 60);
	cr_assert(is_protected());
}

Test(host_copy, no_change_of_the_storage_ends_a_replica)
{
	Hv__StorageRemove gone = HV__STORAGE_REMOVE__INIT;
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	replicate("db", 0);
	vm_stop(w, "db", true);
	all_succeed(w);
	add_storage("folder");
	assert_refused("would not be local");
	add.name = gone.name = "own";
	add.place = OWN;
	add.kind = "local";
	add.hosts = (char *[]){"host2", "host1", "host3"};
	cmd.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	cmd.storage_add = &add;
	while (add.n_hosts < 3) {
		add.n_hosts++;
		command(w, &cmd);
		if (add.n_hosts < 3)
			assert_refused(add.n_hosts == 1 ? "on host1" : "has a replica");
	}
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	gone.force = true;
	cmd.body_case = HV__COMMAND__BODY_STORAGE_REMOVE;
	cmd.storage_remove = &gone;
	command(w, &cmd);
	assert_refused("has a replica");
	cr_assert_eq(vm_copy_host(DB), 3);
}

/* ---- snapshots */

static void ask_snapshot(Hv__SnapshotAction action, char *name)
{
	Hv__SnapshotTask d = HV__SNAPSHOT_TASK__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	d.action = action;
	d.name = name;
	task.name = "db";
	task.kind = "snapshot";
	task.data = message_pack(&d.base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	free(task.data.data);
}

/* The host finds one disk, and its second step gives that an overlay. */
static void snapshot_step(void)
{
	const struct operation *job = running(w, OP_TASK_STEP, 0);
	_cleanup_message_ Hv__SnapshotTask *d =
	    hv__snapshot_task__unpack(NULL, DB->task->data->len, DB->task->data->data);
	Hv__StepDefinition overlaid = HV__STEP_DEFINITION__INIT;
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	if (!d->n_disks) {
		MESSAGE_APPEND(d, disks, MESSAGE_NEW(snapshot_disk));
		message_set(&d->disks[0]->target, "vda");
		message_set(&d->disks[0]->image, OWN "/db.qcow2");
		message_set(&d->disks[0]->format, "qcow2");
	}
	message_set(&d->definition_hash, "00");
	overlaid.xml = "<domain><overlay/></domain>";
	overlaid.mem_mib = overlaid.vcpus = overlaid.n_storage = 1;
	overlaid.storage = (char *[]){OWN};
	changes.definition = strcmp(DB->task->step, "snapshot-prepare") == 0 ? &overlaid : NULL;
	changes.data = message_pack(&d->base);
	r.op = job->id;
	r.attempt = job->attempt;
	r.node = job->node;
	r.observed = RUNNING;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
	free(changes.data.data);
}

static void take_snapshot(void)
{
	ask_snapshot(HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE, "a");
	while (DB->task)
		snapshot_step();
	cr_assert_eq(DB->snapshots.n_items, 1, "%s", w->text);
}

static void assert_fails_over(void)
{
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
	cr_assert_eq(DB->snapshots.n_files, 0);
}

Test(host_copy, a_failover_loses_snapshots_and_the_former_host_learns_their_files)
{
	_cleanup_message_ Hv__ReplicaDuty *duty = NULL;

	replicate("db", 300);
	take_snapshot();
	cr_assert(is_protected(), "the guest sees the same disk");
	lose_host1(1000);
	assert_fails_over();
	cr_assert(journal_has(w, "vm db", "snapshot", "lost"));
	host1_returns();
	duty = replica_duty(w->c, DB, 1);
	cr_assert(duty->keep->n_snapshot_files == 2 && copy_holder(DB, 1)->xml);
	answers("db", 1);
	cr_assert_null(copy_holder(DB, 1)->xml);
}

Test(host_copy, a_vm_fails_over_from_the_middle_of_a_snapshot)
{
	replicate("db", 300);
	ask_snapshot(HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE, "a");
	snapshot_step();
	snapshot_step();
	lose_host1(1000);
	cr_assert_null(DB->task, "%s", DB->task ? DB->task->step : "");
	assert_fails_over();
}

Test(host_copy, the_list_agrees_with_the_protection_during_a_merge)
{
	_cleanup_message_ Hv__ReplicaInfo *info = NULL;

	replicate("db", 300);
	take_snapshot();
	ask_snapshot(HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE, "a");
	info = listed();
	cr_assert(DB->task && is_protected());
	cr_assert(info->automatic, "%s", info->text);
	lose_host1(1000);
	assert_fails_over();
}

Test(host_copy, the_list_agrees_with_the_protection_of_a_locked_vm)
{
	_cleanup_message_ Hv__ReplicaInfo *info = NULL;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmLock lock = HV__VM_LOCK__INIT;

	replicate("db", 300);
	lock.name = "db";
	lock.reason = "tool";
	cmd.body_case = HV__COMMAND__BODY_VM_LOCK;
	cmd.vm_lock = &lock;
	command(w, &cmd);
	info = listed();
	cr_assert(DB->lock && is_protected());
	cr_assert(info->automatic, "%s", info->text);
	lose_host1(1000);
	assert_fails_over();
}

Test(host_copy, a_copy_from_before_a_revert_starts_no_vm_unasked)
{
	replicate("db", 300);
	take_snapshot();
	ask_snapshot(HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT, "a");
	lose_host1(1000);
	cr_assert(DB->copy->waits && DB->snapshots.n_items);
}

Test(host_copy, a_shutdown_of_the_site_costs_no_snapshot)
{
	take_snapshot();
	site_stops_db();
	tick(w, 1000);
	round_of("db");
	site_returns_without_host1();
	cr_assert(copy_has_all_writes(DB->copy) && DB->copy->waits && DB->snapshots.n_items);
}

/* ---- the VM's removal */

static hv_op_id delete_db(void)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	files.stop_first = true;
	task.name = "db";
	task.kind = "delete";
	task.data = message_pack(&files.base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	free(task.data.data);
	return w->op;
}

static hv_op_id delete_until_copy(void)
{
	hv_op_id id;

	replicate("db", 60);
	id = delete_db();
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	result_of(w, running(w, OP_TASK_STEP, 0), HV_OK, RUNNING, "");
	cr_assert(vm_copy_host(DB), "the copy stays while the VM runs");
	result(w, "db", HV_OK, ABSENT);
	cr_assert(!vm_copy_host(DB) && !DB->task->step_op);
	return id;
}

Test(host_copy, a_removal_deletes_the_copy_and_then_the_disks)
{
	delete_until_copy();
	answers("db", 3);
	cr_assert_str_eq(DB->task->step, "files-delete");
	result_of(w, running(w, OP_TASK_STEP, 0), HV_OK, ABSENT, "");
	cr_assert_null(DB);
}

Test(host_copy, a_removal_keeps_the_disks_while_the_host_of_the_copy_is_away)
{
	hv_op_id id = delete_until_copy();

	view(w, "12", "", false);
	cr_assert(!DB->task && strstr(op(w, id)->text, "host3 has not deleted"));
	delete_db();
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "host3 is away"), "%s", w->text);
}

static void with_gpus(uint32_t on_host2, uint32_t on_host3)
{
	name_device(w, "gpu", "0000:65:00,0000:66:00");
	tell_stock(w, 1, 0, 2);
	tell_stock(w, 2, 0, on_host2);
	tell_stock(w, 3, 0, on_host3);
	vm_stop(w, "db", true);
	all_succeed(w);
	vm_set(w, "db", "devices", "gpu");
	vm_start(w, "db", "host1");
	run_with(w, "render", "gpu", 512, "host1");
	vm_set(w, "render", "priority", "5");
	running_vm(w, "load", 2);
	replicate("db", 120);
}

Test(host_copy, a_vm_with_a_choice_leaves_the_unit_beside_a_copy)
{
	with_gpus(1, 1);
	cr_expect(is_protected());
	lose_host1(1000);
	assert_vm(w, "render", VM_RUNNING, 2);
	cr_assert_eq(DB->reserved, 3);
}

Test(host_copy, the_last_unit_goes_by_priority)
{
	with_gpus(0, 1);
	lose_host1(1000);
	assert_vm(w, "render", VM_RUNNING, 3);
	cr_assert(strstr(DB->reason.text, "units of device gpu"), "%s", DB->reason.text);
}
