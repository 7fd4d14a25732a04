/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restores and prunes of many VMs, with the coordinator's restorer. BEFORE / EVENT / AFTER. */
#include "clusterd/background/restorer.h"
#include "resource/controller/backup/restore_list.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/maintenance/drain_work.h"
#include "resource/state/level.h"
#include "tests/unit/backup_world.h"

#define NEW_XML "<domain>new</domain>"

static hv_op_id id;
static Hv__BackupRestore *page;
static Hv__RestoreTasks *tasks;

TestSuite(restore_list, .fini = free_world);

/* "a" and "b" run on host2. */
static void with_vms(uint32_t level)
{
	w = world_of_level(3, level);
	running_vm(w, "a", 2);
	running_vm(w, "b", 2);
	target_add("nas", "/srv/backup", PASSWORD, 0);
}

static Hv__VmTask *task_for(const char *name)
{
	Hv__Replacement r = HV__REPLACEMENT__INIT;
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask *task = MESSAGE_NEW(vm_task);

	source.uuid = (char *)uuid_of(name);
	source.point = "0123abcd";
	r.xml = NEW_XML;
	files.backup = &source;
	files.replacement = &r;
	files.stop_first = true;
	message_set(&task->name, name);
	message_set(&task->kind, "replace");
	task->data = message_pack(&files.base);
	return task;
}

static void restore_by_hand(const char *name)
{
	_cleanup_message_ Hv__VmTask *task = task_for(name);

	SEND(VM_TASK, vm_task, *task);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static Hv__BackupRestore *next_page(void)
{
	if (!page) {
		page = MESSAGE_NEW(backup_restore);
		tasks = MESSAGE_NEW(restore_tasks);
		message_set(&page->run, "key-1");
		page->last = true;
	}
	return page;
}

static Hv__RestoreItem *list_start(const char *name)
{
	Hv__RestoreItem *m = MESSAGE_NEW(restore_item);

	next_page();
	message_set(&m->name, name);
	message_set(&m->uuid, uuid_of(name));
	m->start = true;
	MESSAGE_APPEND(page, items, m);
	return m;
}

static Hv__RestoreItem *list(const char *name)
{
	Hv__RestoreItem *m = list_start(name);

	message_set(&m->target, "nas");
	message_set(&m->point, "0123abcd");
	m->replaces = true;
	MESSAGE_APPEND(tasks, tasks, task_for(name));
	return m;
}

static void send_page(void)
{
	page->tasks = message_pack(&tasks->base);
	SEND(BACKUP_RESTORE, backup_restore, *page);
	id = w->op;
	message_freep(&page);
	message_freep(&tasks);
	page = NULL;
}

static void restore_both(void)
{
	list("a");
	list("b");
	send_page();
}

static const struct restore_item *item(const char *name)
{
	return restore_item_find(op(w, id)->restore, uuid_of(name));
}

static uint64_t propose(void *user, const Hv__Event *ev)
{
	Hv__Event copy = *ev;

	step(w, &copy, 3);
	return 1;
}

/* Each step is a new coordinator's. */
static void coordinate(void)
{
	for (int i = 0;; i++) {
		struct restorer r = {0};

		restorer_reconcile(&r, w->c, w->now_us, &(struct restorer_ops){.propose = propose},
				   NULL);
		if (!r.mark)
			return;
		cr_assert(i < 20, "the steps do not end");
	}
}

static const struct operation *job_of(const char *name)
{
	return op(w, vm(w, name)->task->step_op);
}

static void job_ends(const char *name, enum hv_rc rc)
{
	Hv__StepDefinition definition = HV__STEP_DEFINITION__INIT;
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	definition.xml = NEW_XML;
	definition.mem_mib = definition.vcpus = 1;
	if (strcmp(vm(w, name)->task->step, "replace-switch") == 0)
		changes.definition = &definition;
	r.op = job_of(name)->id;
	r.attempt = job_of(name)->attempt;
	r.node = job_of(name)->node;
	r.rc = rc;
	r.observed = vm(w, name)->node == r.node ? RUNNING : ABSENT;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
}

/* `until` NULL: to the task's end. */
static void work_on(const char *name, const char *until)
{
	coordinate();
	cr_assert(vm(w, name)->task, "%s has no task", name);
	while (vm(w, name)->task && !(until && strcmp(vm(w, name)->task->step, until) == 0))
		job_of(name) ? job_ends(name, HV_OK) : result(w, name, HV_OK, ABSENT);
	coordinate();
}

static void starts(const char *name)
{
	result(w, name, HV_OK, RUNNING);
	coordinate();
}

Test(restore_list, vms_take_turns_and_start_after_those_that_they_depend_on)
{
	with_vms(HV_LEVEL);
	rule_add(w, "order", HV__RULE_KIND__RULE_AFTER, "a b", "", false);
	restore_both();
	work_on("a", "backup-restore");
	cr_assert_null(vm(w, "b")->task);
	work_on("a", NULL);
	work_on("b", NULL);
	assert_vm(w, "a", VM_STOPPED, 0);
	starts("b");
	starts("a");
	cr_assert(op(w, id)->state == OP_DONE && item("a")->runs);
	cr_assert_null(op(w, id)->restore->pages[0].tasks);
}

Test(restore_list, level_18_refuses_it)
{
	with_vms(18);
	restore_both();
	cr_assert_eq(w->rc, HV_REFUSED);
	restore_by_hand("a");
	work_on("a", NULL);
	cr_assert_eq(vm(w, "a")->restored_index, 0);
}

Test(restore_list, jobs_keep_off_a_vm_until_it_is_restored)
{
	with_vms(HV_LEVEL);
	job_add("nightly", "b", "daily", "UTC", 0);
	job_run("nightly");
	store_configurations();
	step_succeeds("b");
	restore_both();
	cr_assert(step_of("b")->cancel, "the commit would apply the retention");
	step_ends("b", HV_CANCELLED);
	cr_assert(!run_of("b") && vm(w, "b")->backup.due);
	upkeep(VERB(FORGET), "b", "", "0123abcd");
	cr_assert_eq(w->rc, HV_BUSY);
	upkeep(VERB(PRUNE), "b", "", "");
	work_on("a", NULL);
	cr_assert_null(run_of("b"));
	work_on("b", NULL);
	cr_assert(run_of("b") && run_of("b")->verb == VERB(READ));
}

Test(restore_list, the_backup_that_has_waited_does_not_follow_a_failed_restore)
{
	with_vms(HV_LEVEL);
	job_add("nightly", "b", "daily", "UTC", 0);
	list("b");
	send_page();
	job_run("nightly");
	work_on("b", "replace-check");
	job_ends("b", HV_IO);
	cr_assert(op(w, id)->rc == HV_IO && !run_of("b") &&
		  record_of("b")->outcome == BACKUP_CANCELLED);
	job_run("nightly");
	cr_assert(run_of("b"));
}

Test(restore_list, a_backup_by_hand_goes_on_and_the_target_stays)
{
	with_vms(HV_LEVEL);
	restore_both();
	target_remove("nas");
	cr_assert_eq(w->rc, HV_BUSY);
	backup("b");
	assert_step("b", READ, 2);
}

Test(restore_list, a_vm_that_was_restored_meanwhile_is_left_alone)
{
	with_vms(HV_LEVEL);
	restore_both();
	restore_by_hand("b");
	work_on("a", NULL);
	starts("a");
	cr_assert(item("b")->waits);
	work_on("b", NULL);
	tick(w, 10000);
	coordinate();
	cr_assert(op(w, id)->state == OP_DONE && item("b")->earlier && !vm(w, "b")->task);
	assert_vm(w, "b", VM_STOPPED, 0);
}

Test(restore_list, a_stop_during_the_restore_calls_the_start_off)
{
	with_vms(HV_LEVEL);
	list("a");
	send_page();
	work_on("a", "backup-restore");
	tick(w, 1000);
	vm_stop(w, "a", false);
	work_on("a", NULL);
	cr_assert_eq(op(w, id)->state, OP_DONE);
	assert_vm(w, "a", VM_STOPPED, 0);
}

Test(restore_list, a_repetition_joins_it_and_another_run_does_not_get_its_vms)
{
	hv_op_id first;

	with_vms(HV_LEVEL);
	restore_both();
	first = id;
	restore_both();
	cr_assert(id == first && op(w, id)->total == 2);
	message_set(&next_page()->run, "other-1");
	restore_both();
	cr_assert(id != first && op(w, id)->rc == HV_BUSY);
}

Test(restore_list, a_cancel_ends_the_tasks_and_begins_no_more)
{
	with_vms(HV_LEVEL);
	restore_both();
	work_on("a", "backup-restore");
	op_cancel_cmd(w, id);
	cr_assert(job_of("a")->cancel);
	job_ends("a", HV_CANCELLED);
	work_on("a", NULL);
	cr_assert(op(w, id)->rc == HV_CANCELLED && !vm(w, "b")->task);
	assert_vm(w, "a", VM_RUNNING, 2);
}

Test(restore_list, half_a_list_does_nothing_and_ends)
{
	with_vms(HV_LEVEL);
	next_page()->last = false;
	restore_both();
	coordinate();
	tick(w, 181000);
	cr_assert(op(w, id)->rc == HV_TIMEOUT && !vm(w, "a")->task);
}

Test(restore_list, an_interrupted_task_is_repeated_and_a_failure_stops_what_waits_for_it)
{
	with_vms(HV_LEVEL);
	message_set(&list("b")->after, uuid_of("a"));
	list("a");
	send_page();
	for (int i = 0; i < 3; i++) {
		work_on("a", "replace-check");
		job_ends("a", HV_TRY_AGAIN);
		tick(w, 30000);
	}
	coordinate();
	cr_assert(item("a")->rc == HV_TRY_AGAIN && op(w, id)->rc == HV_HELD);
}

Test(restore_list, a_recovery_rests_all_jobs_and_brings_a_template_before_its_clone)
{
	Hv__RestoreItem *clone;

	with_vms(HV_LEVEL);
	vm_add(w, "clone", 1, 0, false);
	vm_add(w, "gold", 1, 0, false);
	next_page()->recovery = true;
	page->last = false;
	send_page();
	job_add("nightly", "b", "daily", "UTC", 0);
	tick(w, 3600000);
	job_run("nightly");
	cr_assert_eq(w->rc, HV_BUSY);
	cr_assert_not(backup_has_reader(w->c, vm(w, "b")));
	clone = list_start("clone");
	message_set(&clone->after, uuid_of("gold"));
	message_set(&clone->host, "host2");
	list("gold")->as_template = true;
	page->recovery = true;
	send_page();
	work_on("gold", "replace-switch");
	assert_vm(w, "clone", VM_STOPPED, 0);
	work_on("gold", NULL);
	starts("clone");
	assert_vm(w, "clone", VM_RUNNING, 2);
	cr_assert(vm(w, "gold")->is_template && op(w, id)->state == OP_DONE);
	cr_assert(backup_has_reader(w->c, vm(w, "b")));
}

static void begin_recovery_and_wait(uint32_t level, uint64_t hours)
{
	with_vms(level);
	next_page()->recovery = true;
	page->last = false;
	send_page();
	job_add("nightly", "b", "2099-01-01", "UTC", 0);
	tick(w, hours * 3600000);
	job_run("nightly");
}

Test(restore_list, a_recovery_whose_list_never_arrives_ends_and_frees_the_jobs)
{
	begin_recovery_and_wait(HV_LEVEL, 13);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	cr_assert(!op(w, id) || op(w, id)->rc == HV_TIMEOUT);
}

Test(restore_list, a_recovery_waits_for_ever_at_level_19)
{
	begin_recovery_and_wait(19, 13);
	cr_assert_eq(w->rc, HV_BUSY);
}

Test(restore_list, a_recovery_leaves_a_vm_that_has_run_since_its_plan)
{
	with_vms(HV_LEVEL);
	vm_stop(w, "b", true);
	all_succeed(w);
	next_page()->recovery = true;
	restore_both();
	coordinate();
	cr_assert(op(w, id)->state == OP_DONE && !vm(w, "a")->task && !vm(w, "b")->task);
	assert_vm(w, "a", VM_RUNNING, 2);
}

Test(restore_list, a_vm_whose_plan_was_refused_is_held_too)
{
	Hv__RestoreItem *refused = list_start("b");

	with_vms(HV_LEVEL);
	job_add("nightly", "b", "daily", "UTC", 0);
	refused->rc = HV_REFUSED;
	refused->replaces = true;
	list("a");
	send_page();
	job_run("nightly");
	cr_assert_null(run_of("b"));
	work_on("a", NULL);
	starts("a");
	cr_assert(!run_of("b") && record_of("b")->outcome == BACKUP_CANCELLED);
}

/* ---- drains */

static bool drain_would_wait(hv_node_id host)
{
	_cleanup_free_ char **lines = NULL;
	size_t count = 0;

	drain_work_describe(w->c, node(w, host), &lines, &count);
	for (size_t i = 0; i < count; i++)
		free(lines[i]);
	return count;
}

static void restore_stopped_on_host1(uint32_t level)
{
	with_vms(level);
	vm_add(w, "c", 1, 0, false);
	node_drain(w, "host3");
	restore_by_hand("c");
	work_on("c", "backup-restore");
	node_resume(w, "host3");
	cr_assert_eq(job_of("c")->node, 1);
}

Test(restore_list, a_drain_moves_the_restore_of_a_stopped_vm)
{
	restore_stopped_on_host1(HV_LEVEL);
	cr_assert_not(drain_would_wait(1));
	node_drain(w, "host1");
	cr_assert(job_of("c")->cancel);
	job_ends("c", HV_CANCELLED);
	cr_assert(job_of("c")->node != 1 && node(w, 1)->admin == NODE_MAINTENANCE);
	work_on("c", NULL);
	cr_assert(vm(w, "c")->restored_index);
}

Test(restore_list, at_level_18_the_restore_stays_and_is_named)
{
	restore_stopped_on_host1(18);
	cr_assert(drain_would_wait(1));
	node_drain(w, "host1");
	cr_assert_not(job_of("c")->cancel);
}

Test(restore_list, a_running_vm_migrates_and_its_restore_follows)
{
	with_vms(HV_LEVEL);
	running_vm(w, "c", 1);
	restore_by_hand("c");
	work_on("c", "backup-restore");
	node_drain(w, "host1");
	assert_vm(w, "c", VM_RUNNING, 1);
	job_ends("c", HV_CANCELLED);
	assert_vm(w, "c", VM_MIGRATING, 1);
	result(w, "c", HV_OK, ABSENT);
	result(w, "c", HV_OK, RUNNING);
	cr_assert(job_of("c")->node == vm(w, "c")->node && node(w, 1)->admin == NODE_MAINTENANCE);
	work_on("c", NULL);
	cr_assert(vm(w, "c")->restored_index);
}

/* ---- prunes */

static void prune(unsigned first, unsigned count)
{
	_cleanup_message_ Hv__BackupUpkeep *u = MESSAGE_NEW(backup_upkeep);

	u->verb = VERB(PRUNE);
	for (unsigned i = first; i < first + count; i++) {
		Hv__BackupPruned *one = MESSAGE_NEW(backup_pruned);

		one->name = hv_xasprintf("vm%u", i);
		one->uuid = hv_xasprintf("10000000-0000-4000-8000-%012u", i);
		MESSAGE_APPEND(u, each, one);
	}
	SEND(BACKUP_UPKEEP, backup_upkeep, *u);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	id = w->op;
}

static unsigned answer_prunes(void)
{
	unsigned count = 0;

	for (; running(w, OP_BACKUP_KEEP, 0); count++)
		answer_step(running(w, OP_BACKUP_KEEP, 0), UNKNOWN, 0);
	return count;
}

Test(restore_list, a_prune_takes_its_repositories_by_itself)
{
	with_vms(HV_LEVEL);
	prune(0, 100);
	cr_assert_eq(answer_prunes(), 100);
	cr_assert(op(w, id)->state == OP_DONE && op(w, id)->done == 100);
}

Test(restore_list, a_prune_holds_more_than_can_wait_and_is_cancelled_as_one)
{
	with_vms(HV_LEVEL);
	for (unsigned i = 0; i < 3; i++)
		prune(500 * i, 500);
	cr_assert_eq(backup_target_prunes(w->c, cluster_backup_target(w->c, "nas")), 1500);
	op_cancel_cmd(w, id);
	cr_assert_lt(answer_prunes(), 10);
	cr_assert_eq(op(w, id)->rc, HV_CANCELLED);
}

Test(restore_list, at_level_18_a_prune_has_only_its_runs)
{
	with_vms(18);
	prune(0, 3);
	cr_assert(!id && answer_prunes() == 3);
}
