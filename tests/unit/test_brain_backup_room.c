/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A target's room, prunes, the expiry of removed VMs, and verification in slices: BEFORE / EVENT / AFTER. */
#include "base/size.h"
#include "clusterd/jobs/backup_work.h"
#include "clusterd/requests/backup_gates.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/backup/waiting.h"
#include "resource/controller/access/quota.h"
#include "tests/unit/backup_world.h"
#include "base/duration.h"

#define NAS "backup target nas"

static Hv__BackupWork *sent;

static void teardown(void)
{
	message_freep(&sent);
	free_world();
}

TestSuite(backup_room, .fini = teardown);

static void set_target(uint32_t parallel, uint64_t capacity_gib, uint32_t keep_days)
{
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget t = HV__BACKUP_TARGET__INIT;

	t.name = "nas";
	t.location = "/srv/backup";
	t.password = PASSWORD;
	t.writer = "a1";
	add.target = &t;
	add.parallel = parallel;
	add.capacity_bytes = capacity_gib * HV_GIB;
	add.keep_removed_days = keep_days;
	SEND(BACKUP_TARGET_ADD, backup_target_add, add);
}

static void at_level(uint32_t level, uint64_t capacity_gib, uint32_t keep_days)
{
	w = world_of_level(3, level);
	running_vm(w, "web1", 2);
	set(w, "fence_test_interval_s", "0");
	set_target(1, capacity_gib, keep_days);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static const struct backup_target *nas(void)
{
	return cluster_backup_target(w->c, "nas");
}

static struct backup_space space(void)
{
	return backup_target_space(w->c, nas());
}

static const Hv__BackupWork *work_of(const struct operation *step_op)
{
	message_freep(&sent);
	cr_assert(step_op, "no step was sent");
	return sent = backup_work(w->c, step_op);
}

/* The step succeeds, and the repository then has so many GiB. A size of 0 is a bucket. */
static void measures(const char *name, uint64_t gib, uint64_t size_gib, uint64_t free_gib)
{
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;
	Hv__BackupDraft draft = HV__BACKUP_DRAFT__INIT;
	Hv__BackupPoint point = HV__BACKUP_POINT__INIT;
	Hv__BackupRoom room = HV__BACKUP_ROOM__INIT;

	draft.tree = "f00d";
	draft.consistency = "frozen";
	point.id = "0123abcd";
	point.time_s = result.newest_good_s = now_s();
	room.measured = true;
	room.bytes = gib * HV_GIB;
	room.size_bytes = size_gib * HV_GIB;
	room.free_bytes = free_gib * HV_GIB;
	result.draft = &draft;
	result.point = &point;
	result.room = &room;
	result.points = result.own_points = gib != 0;
	answer_with(step_of(name), UNKNOWN, &result);
}

static void backed_up(char *name, uint64_t gib, uint64_t size_gib, uint64_t free_gib)
{
	backup(name);
	measures(name, gib, size_gib, free_gib);
	measures(name, gib, size_gib, free_gib);
}

static void removed(const char *name)
{
	vm_remove(w, name, true);
	result(w, name, HV_OK, ABSENT);
	cr_assert(!cluster_vm_by_name(w->c, name));
}

static hv_op_id prune(char *name, uint64_t expire_before_s)
{
	Hv__BackupUpkeep u = HV__BACKUP_UPKEEP__INIT;

	u.verb = VERB(PRUNE);
	u.name = name;
	u.uuid = (char *)uuid_of(name);
	u.expire_before_s = expire_before_s;
	SEND(BACKUP_UPKEEP, backup_upkeep, u);
	return w->op;
}

static void slice_ends(const char *name, uint64_t place, uint32_t permille)
{
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;

	result.unfinished = true;
	result.place = place;
	result.permille = permille;
	answer_with(step_of(name), UNKNOWN, &result);
}

#define assert_verb(name, verb_name)                                                               \
	cr_assert(step_of(name) && run_of(name)->verb == VERB(verb_name))

/* ---- used and free */

Test(backup_room, one_alert_by_the_percentage_and_one_when_it_is_over)
{
	at_level(18, 0, 0);
	backed_up("web1", 100, 1000, 160);
	cr_assert(space().used_bytes == 100 * HV_GIB && record_of("web1")->bytes == 100 * HV_GIB);
	cr_assert(!nas()->room.nearly_full && !space().daily_bytes, "a first backup is no growth");
	backed_up("web1", 100, 1000, 150);
	cr_assert(nas()->room.nearly_full && journal_has(w, NAS, "has room", "nearly full"));
	backed_up("web1", 100, 1000, 180);
	cr_assert(nas()->room.nearly_full && !journal_has(w, NAS, "nearly full", "has room"));
	backed_up("web1", 100, 1000, 200);
	cr_assert(journal_has(w, NAS, "nearly full", "has room"));
}

Test(backup_room, growth_raises_the_alert_a_week_ahead)
{
	uint64_t gib = 100;

	at_level(18, 1000, 0);
	for (; !nas()->room.nearly_full; gib += 50) {
		tick(w, DAY_MS);
		backed_up("web1", gib, 0, 0);
	}
	cr_assert_eq(space().daily_bytes, 50 * HV_GIB);
	cr_assert_eq(space().free_bytes, 300 * HV_GIB, "which is six days, at only 70 %%");
	set_target(1, 2000, 0);
	cr_assert(journal_has(w, NAS, "nearly full", "has room") && space().used_bytes);
}

Test(backup_room, a_bucket_without_a_capacity_is_full_when_it_says_so)
{
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;
	Hv__BackupRoom room = HV__BACKUP_ROOM__INIT;
	Hv__StepResult data = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	at_level(18, 0, 0);
	backup("web1");
	room.full = true;
	result.room = &room;
	data.data = message_pack(&result.base);
	r.op = step_of("web1")->id;
	r.attempt = step_of("web1")->attempt;
	r.node = 2;
	r.rc = HV_NO_CAPACITY;
	r.step = &data;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, 2);
	free(data.data.data);
	cr_assert(nas()->room.nearly_full && record_of("web1")->outcome == BACKUP_FAILED);
	backed_up("web1", 1, 0, 0);
	cr_assert(!nas()->room.nearly_full);
}

Test(backup_room, other_repositories_are_surveyed_once_a_day)
{
	Hv__BackupResult result = HV__BACKUP_RESULT__INIT;
	Hv__BackupRoom room = HV__BACKUP_ROOM__INIT;

	at_level(18, 100, 0);
	job_add("nightly", NULL, "daily", "UTC", 0);
	for (int run = 0; run < 2; run++) {
		const struct operation *storing;

		job_run("nightly");
		storing = op(w, cluster_backup_run(w->c, CONFIGURATION_UUID)->step_op);
		cr_assert(work_of(storing)->surveys == !run && sent->n_known == !run);
		room.surveyed = !run;
		room.other_bytes = 80 * HV_GIB;
		result.room = &room;
		answer_with(storing, UNKNOWN, &result);
		measures("web1", 10, 0, 0);
		measures("web1", 10, 0, 0);
	}
	cr_assert(space().free_bytes == 10 * HV_GIB && nas()->room.nearly_full);
}

Test(backup_room, the_former_level_knows_nothing_of_it)
{
	Hv__BackupUpkeep upkeep_prune = HV__BACKUP_UPKEEP__INIT;
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;

	at_level(17, 10, 1);
	backed_up("web1", 100, 1000, 1);
	cr_assert(!space().used_bytes && !space().size_bytes && !nas()->keep_removed_days);
	prune("web1", 0);
	cr_assert_eq(w->rc, HV_BAD_INPUT);
	upkeep(VERB(VERIFY), "web1", "", "");
	cr_assert(!work_of(step_of("web1"))->slice_s);
	backup("web1");
	cr_assert_eq(w->rc, HV_BUSY);
	removed("web1");
	cr_assert(!cluster_backups(w->c)->n_removed);
	upkeep_prune.verb = VERB(PRUNE);
	cmd.body_case = HV__COMMAND__BODY_BACKUP_UPKEEP;
	cmd.backup_upkeep = &upkeep_prune;
	cr_assert_eq(backup_option_closed(w->c, &cmd), GATE_BACKUP_ROOM);
	add.keep_removed_days = 1;
	cmd.body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	cmd.backup_target_add = &add;
	cr_assert_eq(backup_option_closed(w->c, &cmd), GATE_BACKUP_ROOM);
}

/* ---- prunes */

Test(backup_room, hundreds_of_prunes_take_turns_and_let_a_backup_pass)
{
	_cleanup_message_ Hv__BackupUpkeep *all = MESSAGE_NEW(backup_upkeep);
	const struct backups *b;

	at_level(18, 0, 0);
	b = cluster_backups(w->c);
	all->verb = VERB(PRUNE);
	for (unsigned i = 0; i < 300; i++) {
		Hv__BackupPruned *one = MESSAGE_NEW(backup_pruned);

		one->name = hv_xasprintf("old%u", i);
		one->uuid = hv_xstrdup(uuid_of(one->name));
		MESSAGE_APPEND(all, each, one);
	}
	SEND(BACKUP_UPKEEP, backup_upkeep, *all);
	SEND(BACKUP_UPKEEP, backup_upkeep, *all);
	cr_assert(w->rc == HV_OK && b->n_runs == 1 && b->n_waiting == 300, "%s", w->text);
	cr_assert(work_of(step_of("old0"))->pruning->vm_gone);
	backup("web1");
	step_ends("old0", HV_IO);
	assert_verb("web1", READ);
	cr_assert(nas()->room.prune_failures == 1 && strstr(nas()->room.prune_problem, "old0: "));
	target_remove("nas");
	cr_assert_eq(w->rc, HV_BUSY);
	while (b->n_runs)
		step_succeeds(b->runs->name);
	cr_assert(!backup_target_prunes(w->c, nas()) && nas()->room.prune_failures == 1);
}

Test(backup_room, on_a_full_target_a_prune_comes_before_the_backups)
{
	at_level(18, 0, 0);
	backed_up("web1", 100, 1000, 1);
	running_vm(w, "db1", 3);
	job_add("nightly", NULL, "daily", "UTC", 0);
	job_run("nightly");
	store_configurations();
	prune("old", 0);
	step_ends(cluster_backups(w->c)->runs->name, HV_NO_CAPACITY);
	assert_verb("old", PRUNE);
}

Test(backup_room, a_prune_waits_for_the_vms_backup_and_can_be_cancelled)
{
	hv_op_id waiting;

	at_level(18, 0, 0);
	set_target(4, 0, 0);
	backup("web1");
	waiting = prune("web1", 0);
	assert_verb("web1", READ);
	op_cancel_cmd(w, waiting);
	cr_assert(op(w, waiting)->rc == HV_CANCELLED && !step_of("web1")->cancel);
	prune("web1", now_s());
	step_succeeds("web1");
	step_succeeds("web1");
	cr_assert(!work_of(step_of("web1"))->pruning->vm_gone && !sent->pruning->expire_before_s);
}

/* An empty record would make the VM count as never backed up. */
Test(backup_room, a_prune_on_a_target_that_the_vm_does_not_use_leaves_no_record)
{
	at_level(18, 0, 0);
	prune("web1", 0);
	measures("web1", 0, 0, 0);
	cr_assert(!run_of("web1") && !record_of("web1"));
}

/* ---- removed VMs */

static const struct backup_removed *remembered(void)
{
	return cluster_backup_removed(w->c, uuid_of("web1"), "nas");
}

Test(backup_room, points_of_a_removed_vm_stay_unless_asked)
{
	at_level(18, 0, 0);
	backed_up("web1", 7, 0, 0);
	removed("web1");
	tick(w, 400 * DAY_MS);
	cr_assert(remembered() && !run_of("web1") && space().used_bytes == 7 * HV_GIB);
	set_target(1, 0, 30);
	tick(w, DAY_MS - 1000);
	cr_assert(!run_of("web1"), "a new setting leaves a day to reconsider");
	tick(w, 1000);
	assert_verb("web1", PRUNE);
}

Test(backup_room, a_removal_names_the_jobs_that_lose_the_vm)
{
	hv_op_id id;

	at_level(18, 0, 0);
	job_add("nightly", "web1", "daily", "", 0);
	vm_remove(w, "web1", true);
	id = w->op;
	result(w, "web1", HV_OK, ABSENT);
	cr_assert(strstr(op(w, id)->text, "backup job nightly no longer names it"));
}

Test(backup_room, they_expire_at_their_date_and_again_after_a_failure)
{
	at_level(18, 0, 30);
	backed_up("web1", 7, 0, 0);
	removed("web1");
	tick(w, 30 * DAY_MS - 1000);
	cr_assert(!run_of("web1"));
	tick(w, 1000);
	cr_assert_eq(work_of(step_of("web1"))->pruning->expire_before_s,
		     remembered()->removed_s + 3600,
		     "a later point is of a cluster that has the VM");
	step_ends("web1", HV_IO);
	cr_assert(!run_of("web1") && journal_has(w, "vm web1", "backup", "failed"));
	tick(w, DAY_MS);
	measures("web1", 1, 0, 0); /* a pinned point is left */
	tick(w, 6 * DAY_MS);
	cr_assert(remembered() && !run_of("web1") && space().used_bytes == HV_GIB);
	tick(w, DAY_MS);
	measures("web1", 0, 0, 0);
	cr_assert(!remembered() && !space().used_bytes);
}

Test(backup_room, a_vm_that_comes_back_keeps_its_points)
{
	at_level(18, 0, 30);
	backed_up("web1", 7, 0, 0);
	removed("web1");
	tick(w, 30 * DAY_MS);
	assert_verb("web1", PRUNE);
	running_vm(w, "web1", 2);
	cr_assert(step_of("web1")->cancel);
	step_ends("web1", HV_CANCELLED);
	tick(w, 60000);
	cr_assert(!work_of(step_of("web1"))->pruning->expire_before_s);
	step_ends("web1", HV_IO);
	tick(w, 100 * DAY_MS);
	cr_assert(!run_of("web1"));
	removed("web1");
	cr_assert(remembered()->removed_s == now_s() && !run_of("web1"), "it counts from now");
	running_vm(w, "web1", 2);
	backed_up("web1", 8, 0, 0);
	cr_assert(!remembered() && space().used_bytes == 8 * HV_GIB);
}

/* As after a disaster: the restore fails beside a verification, and takes its VM away again. */
Test(backup_room, points_that_were_only_looked_at_do_not_expire)
{
	at_level(18, 0, 30);
	upkeep(VERB(VERIFY), "web1", "", "");
	measures("web1", 7, 0, 0);
	upkeep(VERB(VERIFY), "web1", "", "");
	removed("web1");
	cr_assert(!remembered() && space().used_bytes == 7 * HV_GIB);
}

Test(backup_room, a_vm_that_was_back_without_a_backup_expires_again)
{
	at_level(18, 0, 30);
	backed_up("web1", 7, 0, 0);
	removed("web1");
	running_vm(w, "web1", 2);
	upkeep(VERB(VERIFY), "web1", "", "");
	measures("web1", 7, 0, 0);
	removed("web1");
	cr_assert(remembered() && space().used_bytes == 7 * HV_GIB);
}

Test(backup_room, a_restore_of_a_copy_holds_the_expiry_up)
{
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	at_level(18, 0, 30);
	backed_up("web1", 7, 0, 0);
	removed("web1");
	tick(w, 30 * DAY_MS);
	source.target = "nas";
	source.uuid = (char *)uuid_of("web1");
	files.backup = &source;
	task.data = message_pack(&files.base);
	add.name = "copy";
	add.uuid = (char *)uuid_of("copy");
	add.xml = "<domain/>";
	add.mem_mib = 64;
	add.vcpus = 1;
	task.kind = "restore";
	task.create = &add;
	task.new_uuid = true;
	SEND(VM_TASK, vm_task, task);
	free(task.data.data);
	cr_assert(w->rc == HV_OK && step_of("web1")->cancel, "%s", w->text);
	step_ends("web1", HV_CANCELLED);
	tick(w, 60000);
	cr_assert(!run_of("web1") && backup_target_prunes(w->c, nas()) == 1);
}

Test(backup_room, an_expiry_by_hand_heeds_the_date_of_the_removal)
{
	at_level(18, 0, 0);
	backed_up("web1", 7, 0, 0);
	removed("web1");
	prune("web1", now_s() - 1);
	cr_assert(!work_of(step_of("web1"))->pruning->expire_before_s);
	measures("web1", 7, 0, 0);
	prune("web1", now_s());
	cr_assert_eq(work_of(step_of("web1"))->pruning->expire_before_s, now_s());
}

Test(backup_room, the_list_of_removed_vms_is_bounded)
{
	at_level(18, 0, 30);
	w->twin = false;
	for (unsigned i = 0; i <= BACKUP_REMOVED_MAX; i++) {
		_cleanup_free_ char *name = hv_xasprintf("old%u", i);

		running_vm(w, name, 3);
		backed_up(name, 1, 0, 0);
		removed(name);
	}
	cr_assert_eq(cluster_backups(w->c)->n_removed, BACKUP_REMOVED_MAX);
	cr_assert(journal_has(w, NAS, "expiry", "dropped"));
	cr_assert_eq(space().used_bytes, (BACKUP_REMOVED_MAX + 1) * HV_GIB);
	target_remove("nas");
	cr_assert(w->rc == HV_OK && !cluster_backups(w->c)->n_removed);
}

/* ---- slices */

Test(backup_room, all_backups_of_a_job_come_before_its_verifications)
{
	const struct backups *b;

	at_level(18, 0, 0);
	b = cluster_backups(w->c);
	running_vm(w, "db1", 3);
	job_add("nightly", NULL, "daily", "UTC", 7);
	job_run("nightly");
	store_configurations();
	for (int i = 0; i < 4; i++) {
		cr_assert(b->n_runs == 1 && b->runs->verb == (i % 2 ? VERB(COMMIT) : VERB(READ)));
		step_succeeds(b->runs->name);
	}
	cr_assert(b->runs->verb == VERB(VERIFY) && b->n_waiting == 1);
	cr_assert_eq(work_of(op(w, b->runs->step_op))->slice_s, BACKUP_SLICE_S);
}

Test(backup_room, the_vms_own_backup_passes_and_the_verification_goes_on)
{
	Hv__BackupResult last = HV__BACKUP_RESULT__INIT;
	hv_op_id verifying;

	at_level(18, 0, 0);
	set_target(4, 0, 0);
	job_add("nightly", NULL, "daily", "UTC", 7);
	backed_up("web1", 1, 0, 0);
	verifying = upkeep(VERB(VERIFY), "web1", "", "");
	last.resumed_s = now_s();
	slice_ends("web1", 10, 300);
	cr_assert(work_of(step_of("web1"))->continues && !record_of("web1")->verified_s);
	job_run("nightly");
	store_configurations();
	cr_assert(!step_of("web1")->cancel);
	slice_ends("web1", 20, 250);
	assert_verb("web1", READ);
	upkeep(VERB(VERIFY), "web1", "", "");
	cr_assert_eq(w->rc, HV_BUSY);
	step_succeeds("web1");
	step_succeeds("web1");
	cr_assert(run_of("web1")->op == verifying && run_of("web1")->permille == 300);
	cr_assert(!cluster_backups(w->c)->n_waiting, "the job begins no second one");
	tick(w, DAY_MS);
	answer_with(step_of("web1"), UNKNOWN, &last);
	cr_assert(op(w, verifying)->state == OP_DONE);
	cr_assert_eq(record_of("web1")->verified_s, last.resumed_s);
}

Test(backup_room, a_backup_by_hand_follows_the_slice)
{
	hv_op_id by_hand;

	at_level(18, 0, 0);
	upkeep(VERB(VERIFY), "web1", "", "");
	by_hand = backup("web1");
	cr_assert_eq(w->rc, HV_OK);
	backup("web1");
	cr_assert_eq(w->rc, HV_BUSY);
	slice_ends("web1", 10, 300);
	cr_assert(run_of("web1")->op == by_hand && step_of("web1"));
}

Test(backup_room, slices_that_get_no_further_come_to_an_end)
{
	hv_op_id verifying;
	unsigned slices = 0;

	at_level(18, 0, 0);
	verifying = upkeep(VERB(VERIFY), "web1", "", "");
	for (uint64_t place = 1; place < 100; place++)
		slice_ends("web1", place, 1);
	for (; op(w, verifying)->state == OP_RUNNING; slices++) {
		slice_ends("web1", 5, 1);
		tick(w, op(w, verifying)->state == OP_RUNNING ? 300000 : 0);
	}
	cr_assert(slices == 30 && strstr(op(w, verifying)->text, "place"));
}

/* ---- a project's quota */

Test(backup_room, above_its_quota_a_project_gets_an_alert_and_only_the_backups_of_jobs)
{
	Hv__ProjectAmounts quota = HV__PROJECT_AMOUNTS__INIT;
	Hv__ProjectAssign assign = HV__PROJECT_ASSIGN__INIT;
	Hv__BackupJobRun run = HV__BACKUP_JOB_RUN__INIT;
	Hv__ProjectSet red = HV__PROJECT_SET__INIT;
	Hv__VmBackup by_hand = HV__VM_BACKUP__INIT;

	at_level(19, 0, 0);
	red.name = assign.project = "red";
	red.adds = true;
	red.given = (char *[]){"backup_mib"};
	red.quota = &quota;
	quota.backup_mib = 5 << 10;
	by_hand.name = "web1";
	assign.vms = &by_hand.name;
	red.n_given = assign.n_vms = 1;
	SEND(PROJECT_SET, project_set, red);
	SEND(PROJECT_ASSIGN, project_assign, assign);

	backed_up("web1", 7, 0, 0);
	cr_assert(journal_has(w, "project red", "backups", "above quota"));
	SEND(VM_BACKUP, vm_backup, by_hand);
	cr_assert_eq(w->rc, HV_LIMIT);
	job_add(run.name = "nightly", "web1", "daily", "", 0);
	SEND(BACKUP_JOB_RUN, backup_job_run, run);
	measures("web1", 8, 0, 0);
	measures("web1", 4, 0, 0);
	cr_assert(journal_has(w, "project red", "backups", "within quota"));
	removed("web1");
	cr_assert_eq(quota_use(w->c, cluster_project(w->c, "red")).backup_mib, 4 << 10);
}

/* ---- a removed job */

static void with_expiring_job(uint32_t level)
{
	Hv__BackupJobRemove gone = HV__BACKUP_JOB_REMOVE__INIT;

	at_level(level, 0, 0);
	job_add(gone.name = "nightly", "web1", "daily", "", 0);
	backed_up("web1", 7, 0, 0);
	gone.expires = true;
	gone.expire_days = 30;
	SEND(BACKUP_JOB_REMOVE, backup_job_remove, gone);
	tick(w, 30 * DAY_MS - 1000);
	cr_assert(!run_of("web1"));
	tick(w, 1000);
}

Test(backup_room, the_points_of_a_removed_job_expire_and_again_after_a_failure)
{
	with_expiring_job(19);
	cr_assert_str_eq(work_of(step_of("web1"))->pruning->expired_job, "nightly");
	step_ends("web1", HV_IO);
	cr_assert(!run_of("web1"));
	tick(w, 7 * DAY_MS);
	measures("web1", 1, 0, 0);
	cr_assert(!cluster_backups(w->c)->n_removed_jobs);
}

Test(backup_room, a_job_that_comes_back_keeps_its_points)
{
	with_expiring_job(19);
	job_add("nightly", "web1", "daily", "", 0);
	cr_assert(step_of("web1")->cancel && !*work_of(step_of("web1"))->pruning->expired_job);
}

Test(backup_room, no_job_expires_at_level_18)
{
	with_expiring_job(18);
	cr_assert(!run_of("web1") && !cluster_backups(w->c)->n_removed_jobs);
}
