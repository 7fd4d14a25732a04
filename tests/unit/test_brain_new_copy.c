/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a VM with a copy on a host stays protected: new copies, rescues, room, fencing time, last rounds. */
#include "clusterd/requests/removal_warning.h"
#include "resource/forecast/zone_loss.h"
#include "resource/placement/proof_time.h"
#include "resource/state/level.h"
#include "tests/unit/brain_zones.h"
#include "tests/unit/node_list_world.h"
#undef assert_refused /* local_world.h has its own */
#include "tests/unit/host_copy_world.h"

#define REPLACE_MS 1800000

TestSuite(new_copy, .init = with_quick_fencing, .fini = teardown);

static void begin_with(unsigned hosts, uint32_t level)
{
	teardown();
	w = world_of_level(hosts, level);
	add_storage("local");
	for (hv_node_id id = 1; id <= hosts; id++)
		shows(id, 100 + id);
	run_on_host1("db");
}

static void remain(const char *members)
{
	view(w, members, "", false);
	all_succeed(w);
}

static void returns(hv_node_id id, const char *members)
{
	rebooted(w, id);
	view(w, members, "", false);
	report(w, id, "");
	shows(id, 100 + id);
}

static void configure(unsigned hosts, uint32_t detect_ms)
{
	static char *const names[] = {"host1", "host2", "host3"};
	Hv__ConfiguredNode nodes[3];
	Hv__NodesConfigured body = HV__NODES_CONFIGURED__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	for (unsigned i = 0; i < hosts; i++) {
		hv__configured_node__init(&nodes[i]);
		nodes[i].id = i + 1;
		nodes[i].name = names[i];
		nodes[i].votes = 1;
	}
	body.nodes = (Hv__ConfiguredNode *[]){nodes, nodes + 1, nodes + 2};
	body.n_nodes = hosts;
	body.detect_ms = detect_ms;
	ev.body_case = HV__EVENT__BODY_NODES_CONFIGURED;
	ev.nodes_configured = &body;
	step(w, &ev, 1);
}

static void move_to(char *host)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__ReplicaSet body = HV__REPLICA_SET__INIT;

	body.vm = "db";
	body.to_host = host;
	cmd.body_case = HV__COMMAND__BODY_REPLICA_SET;
	cmd.replica_set = &body;
	command(w, &cmd);
}

static void host3_stays_away(void)
{
	replicate("db", 600);
	remain("12");
	tick(w, REPLACE_MS);
}

static void becomes_whole(const char *name)
{
	answers(name, vm(w, name)->copy->host);
	round_of(name);
}

Test(new_copy, it_begins_after_the_time_and_the_stale_copy_is_deleted)
{
	replicate("db", 600);
	remain("12");
	tick(w, REPLACE_MS - 5000);
	cr_assert_eq(DB->copy->host, 3);
	cr_assert_leq(brain_next_deadline_us(w->c), w->now_us + 5 * HV_US_PER_S);
	tick(w, 5000);
	cr_assert(DB->copy->host == 2 && !DB->copy->rounds.whole && !copy_chores(DB, 3));
	becomes_whole("db");
	returns(3, "123");
	cr_assert(is_protected() && copy_chores(DB, 3) == CHORE_DROP);
	answers("db", 3);
	cr_assert(DB->copy->host == 2 && !DB->copy->n_holders && !DB->copy->former.host);
}

Test(new_copy, level_17_waits_for_the_host)
{
	begin_with(3, 17);
	host3_stays_away();
	move_to("host2");
	cr_assert_eq(DB->copy->host, 3);
}

Test(new_copy, none_is_made_for_maintenance_or_with_the_setting_off)
{
	node_drain(w, "host3");
	host3_stays_away();
	cr_assert_eq(DB->copy->host, 3);
	set(w, "copy_replace_s", "0");
	node_resume(w, "host3");
	tick(w, REPLACE_MS);
	cr_assert_eq(DB->copy->host, 3);
}

Test(new_copy, it_waits_for_a_host_that_the_rules_allow)
{
	rule_add(w, "not2", HV__RULE_KIND__RULE_BAN, "db", "host2", true);
	host3_stays_away();
	cr_assert_eq(DB->copy->host, 3);
	rule_remove(w, "not2");
	cr_assert_eq(DB->copy->host, 2);
}

Test(new_copy, the_former_copy_counts_with_its_true_age_if_the_source_dies)
{
	uint64_t term;

	host3_stays_away();
	term = DB->copy->former.term;
	answers("db", 2);
	returns(3, "123");
	cr_assert(DB->copy->host == 2 && !replica_duty(w->c, DB, 3));
	lose_host1(1000);
	cr_assert(DB->copy->host == 3 && DB->copy->rounds.term == term && DB->copy->waits);
	cr_assert(copy_loss_s(w->c, DB->copy) > 1800 && copy_chores(DB, 2) == CHORE_DROP);
	fail_over();
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
}

Test(new_copy, one_without_progress_gives_way_to_the_former)
{
	host3_stays_away();
	answers("db", 2);
	returns(3, "123");
	tick(w, 600000);
	cr_assert(DB->copy->host == 3 && DB->copy->rounds.sender == 1);
}

Test(new_copy, the_former_copy_outlasts_a_second_loss)
{
	begin_with(5, 18);
	replicate("db", 600);
	remain("1245");
	tick(w, REPLACE_MS);
	remain("145");
	tick(w, REPLACE_MS);
	cr_assert(DB->copy->host == 4 && DB->copy->former.host == 3 && !copy_chores(DB, 3));
	cr_assert(copy_chores(DB, 2) & CHORE_DROP);
}

Test(new_copy, after_a_failover_the_dead_host_still_sets_its_disks_aside)
{
	replicate("db", 600);
	lose_host1(1000);
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	tick(w, REPLACE_MS);
	becomes_whole("db");
	cr_assert(DB->copy->host == 2 && DB->copy->covered);
	cr_assert_eq(copy_chores(DB, 1), CHORE_SET_ASIDE | CHORE_PRUNE | CHORE_DROP);
}

Test(new_copy, many_take_turns_by_priority_and_those_that_wait_go_back)
{
	for (char name[] = "a"; *name < 'e'; ++*name) {
		run_on_host1(name);
		replicate(name, 600);
	}
	vm_set(w, "db", "priority", "5");
	host3_stays_away();
	answers("b", 2);
	cr_assert(DB->copy->new_copy == NEW_COPY_SENT && !vm(w, "b")->copy->rounds.sender);
	becomes_whole("db");
	cr_assert_eq(vm(w, "b")->copy->rounds.sender, 1);
	returns(3, "123");
	cr_assert(vm(w, "b")->copy->host == 2 && vm(w, "c")->copy->host == 3);
}

Test(new_copy, a_removed_host_is_replaced_at_once)
{
	replicate("db", 600);
	remain("12");
	node_remove(w, "host3");
	list_spreads(w, 2);
	tick(w, 1);
	cr_assert(vm_copy_host(DB) == 2 && !DB->copy->former.host);
}

static void host3_joins_anew(void)
{
	Hv__NodeJoin m = HV__NODE_JOIN__INIT;

	m.replaces = (char *)"host3";
	join_with(w, &(struct joiner){"t1", "secret", "host3", "10.0.0.3", "key"}, m);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

/* host2 takes no replica, as if the cluster had two hosts. */
static void host3_leaves_for_its_replacement(void)
{
	replicate("db", 600);
	node_drain(w, "host2");
	remain("12");
	fence_confirm(w, "host3");
	token(w, "t1", "secret", 3600);
	host3_joins_anew();
	list_spreads(w, 2);
	tick(w, 1);
}

Test(new_copy, a_new_machine_gets_the_replicas_that_no_other_host_takes)
{
	host3_leaves_for_its_replacement();
	cr_assert_eq(vm_copy_host(DB), 3);
	host3_joins_anew();
	list_spreads(w, 2);
	cr_assert(vm_copy_host(DB) == 4 && !DB->copy->former.host && !DB->copy->rounds.whole);
	view(w, "124", "", false);
	report(w, 4, "");
	list_spreads(w, 3);
	shows(4, 104);
	answers("db", 4);
	round_of("db");
	cr_assert(DB->copy->rounds.whole && !DB->copy->new_copy);
}

Test(new_copy, the_replication_ends_if_the_replacement_is_given_up)
{
	host3_leaves_for_its_replacement();
	node_remove(w, "host3");
	tick(w, 1);
	cr_assert_eq(vm_copy_host(DB), 0);
}

Test(new_copy, the_removal_of_a_host_names_the_replicas_there)
{
	_cleanup_free_ char *warning = NULL;

	replicate("db", 0);
	warning = removal_warning(w->c, "host3");
	cr_assert(warning && strstr(warning, "host3 has the replicas of db:"), "%s", warning);
	cr_assert_null(removal_warning(w->c, "host2"));
}

Test(new_copy, no_vm_waits_for_a_host_that_was_removed)
{
	replicate("db", 0);
	lose_host1(1000);
	cr_assert(strstr(DB->reason.text, "waits for host1"), "%s", DB->reason.text);
	node_remove(w, "host1");
	list_spreads(w, 2);
	tick(w, 1);
	cr_assert_null(node(w, 1));
	assert_vm(w, "db", VM_BLOCKED, 0);
	cr_assert(!strstr(DB->reason.text, NO_NODE_NAME) && !strstr(DB->reason.text, "host1") &&
		      strstr(DB->reason.text, "hvcluster replica failover"),
		  "%s", DB->reason.text);
}

Test(new_copy, an_administrator_moves_a_copy_and_calls_that_off)
{
	replicate("db", 600);
	move_to("host1");
	assert_refused("itself");
	move_to("host2");
	cr_assert(DB->copy->host == 2 && !is_protected());
	move_to("host3");
	cr_assert(!is_protected() && !DB->copy->rounds.whole && (copy_chores(DB, 2) & CHORE_DROP));
	answers("db", 3);
	cr_assert(is_protected());
}

Test(new_copy, an_unchecked_copy_outlasts_the_next_move_and_takes_over)
{
	replicate("db", 600);
	move_to("host2");
	move_to("host3");
	move_to("host2");
	cr_assert(DB->copy->former.host == 3 && !copy_chores(DB, 3));
	lose_host1(1000);
	cr_assert(DB->copy->phase == COPY_CLOSING && !DB->copy->waits && DB->reserved == 3);
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
}

Test(new_copy, a_former_copy_that_was_damaged_meanwhile_starts_no_vm)
{
	replicate("db", 600);
	move_to("host2");
	lose_host1(1000);
	damage = "vda.qcow2 is missing";
	answers("db", 3);
	cr_assert(DB->copy->phase == COPY_KEPT && DB->copy->source == 1);
	cr_assert_not(copy_may_be_whole(DB->copy));
}

Test(new_copy, a_move_to_a_host_that_dies_is_called_off)
{
	replicate("db", 600);
	set(w, "copy_replace_s", "0");
	move_to("host2");
	remain("13");
	tick(w, REPLACE_MS / 2);
	cr_assert_eq(DB->copy->host, 3);
}

static void runs_out_of_room(hv_node_id host)
{
	cr_assert_eq(DB->copy->host, host);
	answers("db", host);
	failure = "the storage is too full to take a round: free some space there";
	answers("db", host);
	failure = NULL;
}

Test(new_copy, each_host_without_room_is_tried_once)
{
	begin_with(5, 18);
	rule_add(w, "not5", HV__RULE_KIND__RULE_BAN, "db", "host5", true);
	replicate("db", 600);
	remain("1245");
	tick(w, REPLACE_MS);
	runs_out_of_room(2);
	cr_assert_eq(copy_chores(DB, 2), CHORE_DROP);
	answers("db", 2);
	runs_out_of_room(4);
	tick(w, REPLACE_MS);
	cr_assert(DB->copy->host == 4 && DB->copy->rounds.sender && !replica_duty(w->c, DB, 2));
	rule_remove(w, "not5");
	cr_assert(DB->copy->host == 5 && DB->copy->former.host == 3);
	becomes_whole("db");
	answers("db", 4);
	cr_assert(DB->copy->covered && !copy_holder(DB, 2) && !copy_holder(DB, 4));
}

Test(new_copy, a_copy_in_the_same_zone_is_named_and_the_next_one_is_not_there)
{
	_cleanup_message_ Hv__ZoneInfo *zone = NULL;
	struct image *state;

	begin_with(5, 19);
	for (hv_node_id id = 1; id <= 3; id++)
		set_zone(w, node(w, id)->name, "a");
	replicate("db", 600);
	state = brain_encode(w->c);
	zone = zone_loss_lacks(state, w->c, "a");
	image_unref(state);
	cr_assert(zone->n_lacks == 1 && strstr(zone->lacks[0]->text, "their replica in the zone"));
	remain("1245");
	tick(w, REPLACE_MS);
	cr_assert_eq(DB->copy->host, 4);
}

Test(new_copy, the_only_host_goes_on_when_it_has_room_again)
{
	host3_stays_away();
	runs_out_of_room(2);
	round_of("db");
	cr_assert(DB->copy->host == 2 && DB->copy->covered && !copy_holder(DB, 2));
}

Test(new_copy, a_move_to_a_host_without_room_is_called_off)
{
	replicate("db", 600);
	move_to("host2");
	runs_out_of_room(2);
	cr_assert(DB->copy->host == 3 && copy_chores(DB, 2) == CHORE_DROP);
}

/* ---- rescued disks */

static void rescue_on(char *host)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmStart body = HV__VM_START__INIT;

	body.name = "db";
	body.node = host;
	body.force = true;
	cmd.body_case = HV__COMMAND__BODY_VM_START;
	cmd.vm_start = &body;
	command(w, &cmd);
}

Test(new_copy, a_rescue_needs_a_dead_host_and_comes_before_a_failover)
{
	replicate("db", 600);
	vm_stop(w, "db", true);
	all_succeed(w);
	rescue_on("host2");
	assert_refused("are on host1");
	lose_host1(1000);
	vm_start(w, "db", "host2");
	assert_refused("are on host1");
	rescue_on("host2");
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 2);
	cr_assert(DB->copy->rounds.whole && !DB->copy->rounds.sender && !DB->copy->covered);
	cr_assert_eq(copy_chores(DB, 1), CHORE_SET_ASIDE);
}

Test(new_copy, a_rescue_on_the_copys_host_keeps_the_copy)
{
	replicate("db", 0);
	lose_host1(1000);
	rescue_on("host3");
	all_succeed(w);
	tick(w, REPLACE_MS);
	assert_vm(w, "db", VM_RUNNING, 3);
	cr_assert(DB->copy->host == 1 && DB->copy->former.host == 3 && !copy_chores(DB, 3));
	node_remove(w, "host1");
	assert_refused("would lose its replica");
	returns(1, "123");
	round_serial = 0; /* host1 has only the disks that were rescued */
	answers("db", 1);
	answers("db", 1);
	cr_assert(DB->copy->rounds.whole && DB->copy->former.host == 3 && !copy_chores(DB, 3));
}

Test(new_copy, a_rescue_that_fails_changes_nothing)
{
	replicate("db", 0);
	lose_host1(1000);
	rescue_on("host3");
	result(w, "db", HV_NOT_FOUND, ABSENT);
	cr_assert(DB->copy->source == 1 && !DB->copy->n_holders && !DB->copy->rescuer);
	fail_over();
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 3);
}

Test(new_copy, level_17_has_no_rescue)
{
	begin_with(3, 17);
	replicate("db", 0);
	lose_host1(1000);
	rescue_on("host2");
	assert_refused("are on host1");
}

/* ---- a restore in place */

static char *disk_folder = ""; /* of the restored disk, if that is not the local one */

static bool stops_first;

static hv_op_id ask_restore(void)
{
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__Replacement r = HV__REPLACEMENT__INIT;
	Hv__NewFile disk = HV__NEW_FILE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	target.name = "nas";
	target.location = "/srv/backup";
	target.password = "the-target's-password";
	target.writer = "1";
	add.target = &target;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	cmd.backup_target_add = &add;
	command(w, &cmd);
	source.uuid = (char *)uuid_of("db");
	source.point = "0123abcd";
	r.xml = "<domain/>"; /* so that the switch needs no answer of its own */
	r.old_files = (char *[]){OWN "/vda", OWN "/vdb"};
	r.n_old_files = 2;
	files.folder = OWN "/new.hvm";
	disk.name = "vda.qcow2";
	disk.folder = disk_folder;
	files.files = (Hv__NewFile *[]){&disk};
	files.n_files = 1;
	files.backup = &source;
	files.replacement = &r;
	files.stop_first = stops_first;
	task.name = "db";
	task.kind = "replace";
	task.data = message_pack(&files.base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	free(task.data.data);
	return w->op;
}

static void finish_restore(hv_op_id id)
{
	for (int i = 0; i < 10 && running(w, OP_TASK_STEP, 0); i++)
		result_of(w, running(w, OP_TASK_STEP, 0), HV_OK, ABSENT, "");
	cr_assert(!DB->task && op(w, id)->text);
}

static void restore_without_host1(const char *remedy)
{
	hv_op_id id;

	lose_host1(1000);
	id = ask_restore();
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	finish_restore(id);
	cr_assert(strstr(op(w, id)->text, "host1") && strstr(op(w, id)->text, remedy), "%s",
		  op(w, id)->text);
}

Test(new_copy, a_restore_makes_old_disks_of_a_dead_hosts_files)
{
	for (hv_node_id host = 2; host <= 3; host++) {
		begin_with(3, 18);
		replicate("db", 0);
		if (host == 2) {
			move_to("host2");
			becomes_whole("db");
		}
		restore_without_host1("replica discard");
		cr_assert(copy_chores(DB, 1) & CHORE_SET_ASIDE);
		cr_assert_eq(copy_holder(DB, 1)->n_snapshot_files, 2);
	}
}

Test(new_copy, a_restore_without_a_copy_names_the_dead_host)
{
	restore_without_host1("delete them there");
}

/* ---- the copy is all that is left */

Test(new_copy, a_restore_waits_for_the_failover_from_a_dead_host)
{
	replicate("db", 0);
	lose_host1(1000);
	vm_stop(w, "db", true);
	ask_restore();
	assert_refused("all that is left");
	fail_over();
	answers("db", 3);
	answers("db", 3);
	ask_restore();
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static void host1_says(const char *obstacle, uint32_t codes)
{
	Hv__VmFitness verdict = HV__VM_FITNESS__INIT, *list[] = {&verdict};
	Hv__FitnessSeen seen = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	verdict.uuid = (char *)uuid_of("db");
	verdict.definition = vm_definition(DB);
	verdict.obstacle = (char *)obstacle;
	verdict.codes = CODE_KNOWN | codes;
	seen.vms = list;
	seen.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &seen;
	step(w, &ev, 1);
}

Test(new_copy, a_restore_waits_for_the_failover_from_a_host_that_lost_a_disk)
{
	begin_with(3, HV_LEVEL);
	replicate("db", 0);
	vm_stop(w, "db", true);
	all_succeed(w);
	host1_says("file " OWN "/vda does not exist", CODE_MISSING | CODE_NO_DISK);
	ask_restore();
	assert_refused("all that is left");
	host1_says("file /srv/iso/setup.iso does not exist", CODE_MISSING);
	ask_restore();
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

Test(new_copy, a_restore_pauses_the_rounds_to_a_copy_that_is_away_too)
{
	hv_op_id id;

	begin_with(5, 19);
	replicate("db", 0);
	remain("245");
	id = ask_restore();
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	finish_restore(id);
	cr_assert(strstr(op(w, id)->text, "replica resume"));
	tick(w, REPLACE_MS);
	returns(3, "2345");
	cr_assert(DB->copy->host == 3 && !copy_chores(DB, 3) && !DB->copy->rounds.sender);
}

Test(new_copy, a_restore_to_shared_storage_drops_no_copy_that_is_away_too)
{
	disk_folder = "/srv/vms/new.hvm";
	for (uint32_t level = 18; level <= 19; level++) {
		begin_with(5, level);
		replicate("db", 0);
		remain("245");
		ask_restore();
		cr_assert_eq(w->rc == HV_OK, level == 18, "%s", w->text);
	}
	assert_refused("all that is left");
}

Test(new_copy, a_restore_to_shared_storage_drops_no_copy_of_a_running_vm_whose_disk_is_deleted)
{
	disk_folder = "/srv/vms/new.hvm";
	stops_first = true;
	begin_with(3, HV_LEVEL);
	replicate("db", 0);
	host1_says("file " OWN "/vda does not exist", CODE_MISSING | CODE_NO_DISK);
	ask_restore();
	assert_refused("all that is left");
}

Test(new_copy, a_restore_to_shared_storage_is_undone_if_the_hosts_leave_meanwhile)
{
	hv_op_id id;

	disk_folder = "/srv/vms/new.hvm";
	begin_with(5, 19);
	replicate("db", 0);
	vm_stop(w, "db", true);
	all_succeed(w);
	id = ask_restore();
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	view(w, "245", "", false);
	fence_confirm(w, "host1");
	fence_confirm(w, "host3");
	finish_restore(id);
	cr_assert(strstr(op(w, id)->text, "all that is left"), "%s", op(w, id)->text);
	cr_assert(DB->copy->source == 1 && !journal_has(w, "vm db", "disks", "restored"));
}

static void sender_says(bool damaged)
{
	Hv__ReplicaSeen seen = HV__REPLICA_SEEN__INIT;
	Hv__ReplicaReport body = HV__REPLICA_REPORT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	seen.uuid = (char *)uuid_of("db");
	seen.serial = DB->copy->rounds.serial;
	seen.whole = true;
	seen.source_damaged = damaged;
	seen.problem = damaged ? "disk vda is damaged" : "";
	body.n_vms = 1;
	body.vms = (Hv__ReplicaSeen *[]){&seen};
	ev.body_case = HV__EVENT__BODY_REPLICA_REPORT;
	ev.replica_report = &body;
	step(w, &ev, 1);
}

Test(new_copy, damaged_disks_replace_no_copy_until_a_round_is_whole)
{
	replicate("db", 0);
	sender_says(true);
	vm_migrate(w, "db", "host3");
	cr_assert(w->rc != HV_OK && strstr(w->text, "would replace its replica"), "%s", w->text);
	vm_stop(w, "db", true);
	all_succeed(w);
	ask_restore();
	assert_refused("all that is left");
	move_to("host2");
	assert_refused("all that is left");
	sender_says(false);
	move_to("host2");
	cr_assert_eq(DB->copy->host, 2);
	answers("db", 2);
	sender_says(true);
	cr_assert(DB->copy->host == 3 && !copy_chores(DB, 3));
}

Test(new_copy, damaged_disks_do_not_migrate_while_their_copy_is_away)
{
	replicate("db", 0);
	sender_says(true);
	remain("12");
	vm_migrate(w, "db", "host2");
	assert_refused("would replace its replica");
}

Test(new_copy, level_18_knows_no_damaged_source)
{
	begin_with(3, 18);
	replicate("db", 0);
	sender_says(true);
	move_to("host2");
	cr_assert(!DB->copy->rounds.source_damaged && DB->copy->host == 2);
}

/* ---- room in a failover */

/* host3 has room for one of app and db, and is the better host for app. */
static bool db_gets_room(uint32_t level, int32_t priority_of_app)
{
	begin_with(3, level);
	replicate("db", 600);
	vm_add(w, "filler", node(w, 3)->mem_mib - 100, 0, false);
	vm_start(w, "filler", "host3");
	vm_add(w, "app", 100, priority_of_app, false);
	vm_start(w, "app", "host1");
	all_succeed(w);
	running_vm(w, "x", 2);
	running_vm(w, "y", 2);
	lose_host1(1000);
	cr_assert_eq(vm(w, "app")->state, VM_RUNNING);
	return DB->reserved == 3;
}

Test(new_copy, a_vm_with_one_host_is_placed_first_within_its_priority)
{
	cr_assert(db_gets_room(18, 0));
	cr_assert_not(db_gets_room(18, 1));
	cr_assert_not(db_gets_room(17, 0));
}

/* ---- the time of fencing */

Test(new_copy, protection_counts_the_token_and_each_device)
{
	replicate("db", 60);
	cr_assert_eq(proof_time_s(w->c, 1, &w->c->tuning), 10 + 8 + 2);
	fence_add(w, "host1", "pdu", 2);
	cr_assert(proof_time_s(w->c, 1, &w->c->tuning) == 28 && is_protected());
	configure(3, 44000);
	cr_assert(proof_time_s(w->c, 1, &w->c->tuning) == 64 && !is_protected());
}

Test(new_copy, a_watchdog_overtakes_a_slow_device)
{
	set(w, "fence_timeout_s", "600");
	watchdog(w, 1, true);
	cr_assert_lt(proof_time_s(w->c, 1, &w->c->tuning), 60);
	set(w, "fence_proof", "seen");
	cr_assert_gt(proof_time_s(w->c, 1, &w->c->tuning), 600);
}

Test(new_copy, the_retries_of_the_latest_fencing_count)
{
	view(w, "23", "", false);
	tick(w, 8000);
	fence_result(w, 1, HV_TIMEOUT);
	lose_host1(12000);
	cr_assert(proof_time_s(w->c, 1, &w->c->tuning) >= 32 &&
		  proof_time_s(w->c, 1, &w->c->tuning) < 35);
}

Test(new_copy, level_17_assumes_20_s)
{
	begin_with(3, 17);
	configure(3, 44000);
	lose_host1(30000);
	cr_assert(proof_time_s(w->c, 1, &w->c->tuning) == 20 && !w->c->detect_ms &&
		  !node(w, 1)->fence_took_us);
}

/* ---- last rounds */

static hv_node_id sender_after_stop_in_drain(uint32_t level)
{
	begin_with(3, level);
	replicate("db", 600);
	vm_stop(w, "db", false);
	node_drain(w, "host1");
	result(w, "db", HV_OK, ABSENT);
	return DB->copy->rounds.sender;
}

Test(new_copy, a_drained_host_sends_the_last_round)
{
	cr_assert_eq(sender_after_stop_in_drain(17), 0);
	cr_assert_eq(sender_after_stop_in_drain(18), 1);
	round_of("db");
	cr_assert(copy_has_all_writes(DB->copy) && !DB->copy->rounds.sender);
}

Test(new_copy, the_copys_host_waits_for_it_as_long_as_is_set)
{
	replicate("db", 600);
	vm_stop(w, "db", false);
	all_succeed(w);
	node_shutdown(w, "host3", false);
	tick(w, 170000);
	cr_assert(node(w, 3)->leaving_op);
	tick(w, 10000);
	cr_assert_not(node(w, 3)->leaving_op);
}

Test(new_copy, a_short_return_of_the_host_does_not_excuse_a_missed_round)
{
	replicate("db", 600);
	vm_stop(w, "db", false);
	all_succeed(w);
	node_shutdown(w, "host1", false);
	remain("23");
	host1_returns();
	lose_host1(1000);
	vm_start(w, "db", "");
	cr_assert(DB->copy->waits);
}
