/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The task "snapshot" of a restored VM, whose files have changed since: BEFORE / EVENT / AFTER. */
#include "resource/controller/fence/proven_off.h"
#include "tests/unit/snapshot_world.h"

#include "resource/state/overlay_list.h"

TestSuite(brain_snapshot, .fini = free_world);

/* NULL: none. */
static void choose(const char *path)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmOverlay overlay = HV__VM_OVERLAY__INIT;

	overlay.name = "db";
	overlay.files = (char **)&path;
	overlay.n_files = path != NULL;
	cmd.body_case = HV__COMMAND__BODY_VM_OVERLAY;
	cmd.vm_overlay = &overlay;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static void expect_move(const char *files, const char *to)
{
	_cleanup_message_ Hv__SnapshotTask *d = data();

	assert_step("repoint");
	cr_assert_str_eq(d->disks[0]->image, to);
	succeed(NULL);
	inspected(files, to);
	cr_assert_eq(db()->state, VM_STARTING);
	cr_assert(file(to)->attached && !db()->n_overlays);
}

static void expect_hold(const char *words)
{
	_cleanup_free_ char *why = reason_sentence(&db()->reason);

	cr_assert_eq(db()->state, VM_FAILED);
	cr_assert(strstr(why, words), "%s", why);
}

Test(brain_snapshot, level_4_starts_without_a_comparison)
{
	restore(4);
	vm_start(w, "db", "");
	cr_assert(!db()->task && db()->state == VM_STARTING);
}

Test(brain_snapshot, a_merge_in_the_middle_moves_the_later_snapshot)
{
	started_with("/b.xml /0 /2:/0");
	cr_assert_eq(db()->state, VM_STARTING);
	cr_assert_eq(db()->snapshots.n_items, 1);
	cr_assert_str_eq(snapshot_of_file(&db()->snapshots, file("/0")->id)->name, "b");
	cr_assert_not(snapshot_cleanup_due(&db()->snapshots));
}

Test(brain_snapshot, a_disk_that_was_merged_follows_its_data)
{
	started_with("/a.xml /0 /1:/0");
	expect_move("/a.xml /0 /1:/0", "/1");
	cr_assert_str_eq(db()->snapshots.current, "a");
}

Test(brain_snapshot, a_later_branch_is_a_question_although_the_recorded_disk_is_whole)
{
	started_with(WHOLE " /3:/0");
	expect_hold("'hvcluster vm overlay db /3'");
	choose("/3");
	inspected(WHOLE " /3:/0", "/2");
	expect_move(WHOLE " /3:/0", "/3");
	cr_assert(file("/2")->top, "the other branch is kept");
	cr_assert_str_eq(db()->snapshots.current, "a");
}

Test(brain_snapshot, latest_stands_for_files_that_do_not_fit_in_the_question)
{
	_cleanup_free_ char *name = hv_xasprintf("/%0220d", 3);
	_cleanup_free_ char *files = hv_xasprintf(WHOLE " %s:/0", name);

	started_with(files);
	expect_hold("'hvcluster vm overlay db latest'");
	choose(OVERLAY_LATEST);
	inspected(files, "/2");
	expect_move(files, name);
}

Test(brain_snapshot, none_keeps_the_recorded_disk_and_leaves_the_stranger_alone)
{
	started_with(WHOLE " /3:/0");
	choose(NULL);
	inspected(WHOLE " /3:/0", "/2");
	cr_assert(db()->state == VM_STARTING && !file("/3"));
}

Test(brain_snapshot, a_disk_never_falls_back_to_the_image_of_a_snapshot)
{
	started_with("/a.xml /b.xml /0 /1:/0");
	expect_hold("'hvcluster vm snapshot revert db b'");
	ask(ACTION(REVERT), "b");
}

Test(brain_snapshot, snapshots_are_not_merged_or_removed_while_a_disk_is_missing)
{
	static const char files[] = "/a.xml /b.xml /0 /1:/0";

	started_with(files);
	for (Hv__SnapshotAction action = ACTION(DELETE); action <= ACTION(MERGE); action++) {
		hv_op_id id = ask(action, "b")->id;

		inspected(files, "/2");
		cr_assert_eq(op(w, id)->rc, HV_REFUSED);
		cr_assert(db()->snapshots.n_items == 2 && file("/1"));
	}
	vm_stop(w, "db", false);
	ask(ACTION(REVERT), "b");
	inspected(files, "/2");
	finish();
	cr_assert(file("/1") && !file("/2") && !snapshot_cleanup_due(&db()->snapshots));
}

Test(brain_snapshot, a_hole_in_a_chain_changes_no_record)
{
	started_with("/b.xml /0 /2:/1");
	expect_hold("/1 is missing, and /2 lies on it");
	cr_assert_eq(db()->snapshots.n_items, 2);
}

Test(brain_snapshot, a_missing_file_costs_only_the_snapshot_that_is_given_up)
{
	hv_op_id id;

	running_db();
	id = ask(ACTION(DELETE), "b")->id;
	inspected("/b.xml /0 /1:/0 /2:/1", "/2");
	cr_assert_eq(op(w, id)->rc, HV_REFUSED);
	cr_assert_eq(db()->snapshots.n_items, 2);
	ask(ACTION(DELETE), "a");
	inspected("/b.xml /0 /1:/0 /2:/1", "/2");
	assert_step("check");
}

Test(brain_snapshot, a_refused_check_keeps_the_snapshots)
{
	running_db();
	ask(ACTION(DELETE_ALL), "");
	inspected(WHOLE, "/2");
	result_of(w, running(w, OP_TASK_STEP, 0), HV_REFUSED, RUNNING, "no room");
	cr_assert(!db()->task && db()->snapshots.n_items == 2);
}

Test(brain_snapshot, a_detached_disk_is_merged)
{
	hv_op_id id;

	running_db();
	id = ask(ACTION(DELETE_ALL), "")->id;
	inspected(WHOLE, NULL);
	finish();
	cr_assert_str_eq(op(w, id)->text, "the detached disk /2 is /0 now");
	cr_assert_eq(db()->snapshots.n_files, 0);
}

/* The disk was detached as /2, and the VM has a new overlay of /1. Returns at the last cleanup. */
static void delete_all_beside_a_branch(uint32_t level)
{
	_cleanup_free_ char *disk = NULL, *files = NULL;

	restore(level);
	vm_start(w, "db", "");
	inspected(WHOLE, "/2");
	all_succeed(w);
	ask(ACTION(REVERT), "b");
	inspected(WHOLE, NULL);
	finish();
	disk = hv_xstrdup(db()->snapshots.files[db()->snapshots.n_files - 1].path);
	files = hv_xasprintf(WHOLE " %s:/1", disk);
	ask(ACTION(DELETE_ALL), "");
	inspected(files, disk);
	while (db()->task && !is_at("snapshot-separate"))
		succeed(NULL);
}

Test(brain_snapshot, a_detached_branch_becomes_independent_and_the_disk_one_file)
{
	delete_all_beside_a_branch(HV_LEVEL);
	succeed(NULL);
	cr_assert(!file("/2") && is_at("snapshot-commit"));
	succeed(NULL);
	assert_step("pivot");
}

Test(brain_snapshot, nothing_is_merged_below_a_branch_that_was_not_copied)
{
	delete_all_beside_a_branch(HV_LEVEL);
	result_of(w, running(w, OP_TASK_STEP, 0), HV_IO, RUNNING, "no room");
	cr_assert(!db()->task && !db()->snapshots.n_files);
}

Test(brain_snapshot, branches_stay_at_level_17)
{
	delete_all_beside_a_branch(17);
	cr_assert(!db()->task);
}

static void revert_until_the_start(void)
{
	_cleanup_message_ Hv__SnapshotTask *d = NULL;

	running_db();
	ask(ACTION(REVERT), "a");
	inspected(WHOLE, "/2");
	succeed(NULL);
	assert_step("branch");
	d = data();
	message_set(&d->former_hash, "00");
	succeed(d);
	result(w, "db", HV_OK, ABSENT);
	succeed(NULL);
	assert_step("start");
}

Test(brain_snapshot, a_revert_removes_the_former_state_when_the_vm_runs)
{
	revert_until_the_start();
	finish();
	cr_assert(db()->snapshots.n_items == 2 && !file("/2"));
}

Test(brain_snapshot, a_revert_keeps_the_room_of_the_vm)
{
	hv_node_id host;

	running_db();
	host = db()->node;
	ask(ACTION(REVERT), "a");
	inspected(WHOLE, "/2");
	while (!db()->op)
		succeed(NULL);
	result(w, "db", HV_OK, ABSENT);
	cr_assert_eq(db()->reserved, host);
}

Test(brain_snapshot, a_revert_keeps_the_former_state_if_the_vm_does_not_start)
{
	revert_until_the_start();
	result(w, "db", HV_HYPERVISOR, ABSENT);
	finish();
	cr_assert_str_eq(snapshot_of_file(&db()->snapshots, file("/2")->id)->name, "before-revert");
	cr_assert_str_eq(snapshot_find(&db()->snapshots, "before-revert")->parent, "b");
	cr_assert_str_eq(db()->snapshots.current, "a");
}

Test(brain_snapshot, a_revert_to_more_memory_than_any_node_has_leaves_the_vm_running)
{
	_cleanup_message_ Hv__SnapshotTask *d = NULL;

	running_db();
	ask(ACTION(REVERT), "a");
	inspected(WHOLE, "/2");
	succeed(NULL);
	d = data();
	d->mem_mib = 8193;
	succeed(d);
	assert_step("remove");
	cr_assert_eq(db()->task->rc, HV_NO_CAPACITY);
	finish();
	cr_assert(db()->state == VM_RUNNING && file("/2")->attached);
	cr_assert_eq(db()->snapshots.n_files, 5);
}

/* ---- what a revert brings back */

/* `lacking` has a digit for each host with an obstacle. `saved_mib` 0: the VM boots. */
static Hv__RevertNeeds *needs_of(uint32_t defined_mib, uint32_t saved_mib, const char *lacking)
{
	Hv__RevertNeeds *needs = MESSAGE_NEW(revert_needs);

	needs->defined = MESSAGE_NEW(revert_size);
	needs->defined->mem_mib = defined_mib;
	needs->defined->vcpus = 1;
	needs->saved = saved_mib ? message_copy(&needs->defined->base) : NULL;
	if (saved_mib)
		needs->saved->mem_mib = saved_mib;
	for (const char *id = lacking; *id; id++) {
		Hv__RevertObstacle *obstacle = MESSAGE_NEW(revert_obstacle);

		message_set(&obstacle->node, node_name(w->c, (hv_node_id)(*id - '0')));
		message_set(&obstacle->text, "its CPU lacks bmi2");
		MESSAGE_APPEND(needs, obstacles, obstacle);
	}
	return needs;
}

static void warm_db(uint32_t level)
{
	with_memory = true;
	restore(level);
	vm_start(w, "db", node_name(w->c, 1));
	inspected(WHOLE " /a.save", "/2");
	all_succeed(w);
	cr_assert(db()->state == VM_RUNNING && db()->node == 1);
}

/* Takes `needs`. */
static void branch_with(Hv__RevertNeeds *needs)
{
	_cleanup_message_ Hv__SnapshotTask *d = NULL;

	ask(ACTION(REVERT), "a");
	inspected(with_memory ? WHOLE " /a.save" : WHOLE, "/2");
	succeed(NULL);
	assert_step("branch");
	d = data();
	d->needs = needs;
	succeed(d);
}

Test(brain_snapshot, memory_that_no_host_in_service_can_run_leaves_the_vm_running)
{
	warm_db(HV_LEVEL);
	node_drain(w, node_name(w->c, 3));
	branch_with(needs_of(1, 1, "12"));
	cr_assert_eq(db()->task->rc, HV_REFUSED);
	finish();
	cr_assert(db()->state == VM_RUNNING && file("/2")->attached);
}

Test(brain_snapshot, a_request_with_its_needs_is_refused_at_once)
{
	_cleanup_message_ Hv__SnapshotTask *d = MESSAGE_NEW(snapshot_task);
	Hv__VmTask packed = HV__VM_TASK__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	warm_db(HV_LEVEL);
	d->action = ACTION(REVERT);
	d->memory = true;
	d->needs = needs_of(1, 1, "123");
	message_set(&d->name, "a");
	packed.name = "db";
	packed.kind = "snapshot";
	packed.data = message_pack(&d->base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &packed;
	command(w, &cmd);
	free(packed.data.data);
	cr_assert(w->rc == HV_REFUSED && !db()->task && strstr(w->text, "bmi2"), "%s", w->text);
}

Test(brain_snapshot, memory_goes_to_the_host_that_can_run_it)
{
	warm_db(HV_LEVEL);
	branch_with(needs_of(1, 1, "12"));
	finish();
	cr_assert(db()->state == VM_RUNNING && db()->node == 3);
}

Test(brain_snapshot, memory_counts_with_its_own_size_until_the_guest_ends)
{
	warm_db(HV_LEVEL);
	branch_with(needs_of(1, 2048, ""));
	finish();
	cr_assert_eq(cluster_node(w->c, db()->node)->mem_used_mib, 2048);
	vm_stop(w, "db", true);
	all_succeed(w);
	cr_assert_eq(db()->mem_mib, 1);
}

Test(brain_snapshot, a_larger_definition_needs_room_before_the_vm_is_stopped)
{
	running_db();
	vm_add(w, "one", 6000, 0, true);
	vm_add(w, "two", 6000, 0, true);
	vm_add(w, "three", 6000, 0, true);
	all_succeed(w);
	branch_with(needs_of(4096, 0, ""));
	cr_assert_eq(db()->task->rc, HV_NO_CAPACITY);
	finish();
	cr_assert(db()->state == VM_RUNNING && file("/2")->attached);
	branch_with(needs_of(2048, 0, ""));
	assert_step("stop");
}

Test(brain_snapshot, needs_do_not_count_at_level_19)
{
	warm_db(19);
	branch_with(needs_of(1, 2048, "123"));
	finish();
	cr_assert(db()->state == VM_RUNNING && db()->mem_mib == 1);
	cr_assert_str_eq(db()->snapshots.current, "a");
}

Test(brain_snapshot, a_stop_during_a_revert_wins_over_the_snapshots_memory)
{
	with_memory = true;
	started_with(WHOLE " /a.save");
	all_succeed(w);
	ask(ACTION(REVERT), "a");
	vm_stop(w, "db", false);
	inspected(WHOLE " /a.save", "/2");
	finish();
	cr_assert(db()->state == VM_STOPPED && db()->saved.file);
}

Test(brain_snapshot, only_a_revert_keeps_a_stopped_vm_from_counting_as_off)
{
	running_db();
	vm_stop(w, "db", true);
	all_succeed(w);
	ask(ACTION(REVERT), "a");
	cr_assert_not_null(vm_off_doubt(w->c, db()));
	inspected(WHOLE, "/2");
	finish();
	ask(ACTION(CREATE), "c");
	cr_assert_null(vm_off_doubt(w->c, db()));
}

/* Each state of the five files and a stranger, with each base for the overlays. */
Test(brain_snapshot, every_survey_gives_a_valid_tree_and_frees_no_recorded_top)
{
	restore(HV_LEVEL);
	for (unsigned n = 0; n < 729 * 7 * 7 * 3; n++) {
		_cleanup_message_ Hv__SnapshotSurvey *s = snapshot_survey_new(&db()->snapshots);
		_cleanup_verdict_ struct snapshot_verdict v = {0};
		const struct snapshot_file *top;
		unsigned rest = n;

		place_of(s, "/3");
		for (size_t i = 0; i < s->n_files; i++, rest /= 3)
			s->files[i]->state = rest % 3;
		s->files[1]->backing = rest % 7;
		s->files[2]->backing = rest / 7 % 7;
		s->files[5]->backing = rest / 49 + 1;
		s->files[2]->attached = s->files[2]->in_use = n % 2;
		snapshot_compare(db(), s, &v);
		top = snapshot_file_find(&v.tree, "/2");
		if (v.broken || s->files[2]->state == HV__SNAPSHOT_FILE__STATE__GONE)
			continue;
		if (!snapshot_tree_valid(&v.tree) || !top || snapshot_file_removable(&v.tree, top))
			cr_assert_fail("survey %u", n);
	}
}
