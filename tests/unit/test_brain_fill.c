/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The task "fill", of a restore at once: BEFORE / EVENT / AFTER. */
#include "clusterd/jobs/backup_work.h"
#include "clusterd/views/view_items.h"
#include "resource/controller/task/fill.h"
#include "resource/placement/backup_host.h"
#include "tests/unit/backup_world.h"

#include <stdio.h>

#define assert_at(name) cr_assert_str_eq(web1()->task->step, name)

TestSuite(brain_fill, .fini = free_world);

static char new_xml[32], *new_storage;

static const struct vm *web1(void)
{
	return vm(w, "web1");
}

static const struct operation *job(void)
{
	return running(w, OP_TASK_STEP, 0);
}

/* "": the disks are whole. */
static const char *point(void)
{
	_cleanup_message_ Hv__Fill *fill = backup_fill_of(web1());
	static char id[16];

	snprintf(id, sizeof(id), "%s", fill ? fill->source->point : "");
	return id;
}

static hv_op_id begin(char *kind, Hv__VmFiles *files)
{
	Hv__VmTask task = HV__VM_TASK__INIT;

	files->stop_first = true;
	task.name = "web1";
	task.kind = kind;
	task.data = message_pack(&files->base);
	SEND(VM_TASK, vm_task, task);
	free(task.data.data);
	return w->op;
}

static hv_op_id remove_by(char *kind)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;

	return begin(kind, &files);
}

/* The new disk is /new/vda.qcow2. */
static hv_op_id replace(char *id, char *old_file, bool instant)
{
	Hv__Replacement r = HV__REPLACEMENT__INIT;
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__NewFile disk = HV__NEW_FILE__INIT, *disks = &disk;
	Hv__VmFiles files = HV__VM_FILES__INIT;

	snprintf(new_xml, sizeof(new_xml), "<domain>%s</domain>", id);
	source.uuid = (char *)uuid_of("web1");
	source.point = id;
	r.xml = new_xml;
	r.old_files = &old_file;
	r.n_old_files = 1;
	disk.name = "vda.qcow2";
	files.folder = "/new";
	files.files = &disks;
	files.n_files = 1;
	files.backup = &source;
	files.replacement = &r;
	files.instant = instant;
	return begin("replace", &files);
}

static void job_ends(enum hv_rc rc)
{
	Hv__StepDefinition definition = HV__STEP_DEFINITION__INIT;
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	cr_assert(job(), "no job at %s", web1()->task->step);
	definition.xml = new_xml;
	definition.storage = &new_storage;
	definition.n_storage = new_storage != NULL;
	definition.mem_mib = definition.vcpus = 1;
	changes.definition = task_at(web1(), "replace-switch") ? &definition : NULL;
	r.op = job()->id;
	r.attempt = job()->attempt;
	r.node = job()->node;
	r.rc = rc;
	r.text = rc ? "it went wrong" : "";
	r.observed = web1()->node == r.node ? RUNNING : ABSENT;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
}

/* `name` NULL: to the end. */
static void go_to(const char *name)
{
	for (int i = 0; web1() && web1()->task && !(name && task_at(web1(), name)); i++) {
		cr_assert(i < 30, "stuck at %s", web1()->task->step);
		if (job())
			job_ends(HV_OK);
		else if (web1()->op)
			result(w, "web1", HV_OK, web1()->state == VM_STARTING ? RUNNING : ABSENT);
		else
			tick(w, 5000);
	}
	cr_assert(!name || web1()->task, "the task has ended before %s", name);
}

/* web1 runs on host2, from the point 0123abcd. */
static hv_op_id with_fill(void)
{
	hv_op_id id;

	with_target();
	id = replace("0123abcd", "/old/vda", true);
	go_to(FILL_STEP);
	cr_assert(web1()->state == VM_STARTING && !job());
	result(w, "web1", HV_OK, RUNNING);
	cr_assert(job() && job()->node == 2 && web1()->task->op == id);
	return id;
}

static void stop_web1(void)
{
	vm_stop(w, "web1", false);
	cr_assert_eq(vm_op(w, "web1")->kind, OP_VM_STOP);
	result(w, "web1", HV_OK, ABSENT);
	job_ends(HV_REFUSED);
	cr_assert(web1()->state == VM_STOPPED && job() && !web1()->task->live);
}

Test(brain_fill, the_former_disks_go_when_the_new_ones_are_whole)
{
	hv_op_id id = with_fill();

	cr_assert_str_eq(point(), "0123abcd");
	job_ends(HV_OK);
	assert_at("files-drop");
	cr_assert_str_eq(point(), "");
	job_ends(HV_OK);
	cr_assert(!web1()->task && op(w, id)->state == OP_DONE && web1()->state == VM_RUNNING);
}

Test(brain_fill, a_failure_is_repeated_and_a_cancel_is_refused)
{
	hv_op_id id = with_fill();
	static const enum hv_rc failures[] = {HV_IO, HV_CANCELLED, HV_TIMEOUT, HV_NOT_FOUND};

	for (size_t i = 0; i < ARRAY_SIZE(failures); i++) {
		job_ends(failures[i]);
		op_cancel_cmd(w, id);
		cr_assert_eq(w->rc, HV_BUSY);
		tick(w, 5000);
		assert_at(FILL_STEP);
	}
	go_to(NULL);
	cr_assert_eq(op(w, id)->state, OP_DONE);
}

Test(brain_fill, the_vm_fails_over_before_the_fill_goes_on)
{
	hv_op_id id = with_fill();

	view(w, "13", "", false);
	cr_assert(!web1()->op && job()->node == 2);
	fence_result(w, 2, HV_OK);
	cr_assert(web1()->state == VM_STARTING && !job());
	result(w, "web1", HV_OK, RUNNING);
	cr_assert(job()->node == web1()->node && strcmp(point(), "0123abcd") == 0);
	go_to(NULL);
	cr_assert_str_eq(op(w, id)->text, "/old/vda is kept (it could not be checked or deleted)");
}

Test(brain_fill, the_fill_of_a_stopped_vm_gives_way_to_a_start)
{
	with_fill();
	stop_web1();
	vm_start(w, "web1", "host3");
	cr_assert(job()->cancel && !web1()->node);
	job_ends(HV_CANCELLED);
	assert_vm(w, "web1", VM_STARTING, 3);
	result(w, "web1", HV_OK, RUNNING);
	cr_assert(job()->node == 3 && !web1()->task->rc && !web1()->task->repeats);
}

Test(brain_fill, a_stop_during_the_restore_cancels_the_start)
{
	with_target();
	replace("0123abcd", "/old/vda", true);
	vm_stop(w, "web1", false);
	go_to(FILL_STEP);
	cr_assert(web1()->state == VM_STOPPED && job());
	go_to(NULL);
	cr_assert(web1()->state == VM_STOPPED && !web1()->op);
}

Test(brain_fill, a_deletion_on_a_host_without_libvirt_does_not_hold_up_a_start)
{
	with_fill();
	stop_web1();
	go_to("files-drop");
	vm_start(w, "web1", "");
	libvirt_fails(job()->node);
	tick(w, 60000);
	cr_assert(!web1()->task && web1()->state == VM_STARTING);
}

Test(brain_fill, a_drain_waits_for_a_running_vm_and_says_so)
{
	_cleanup_free_ char **lines = NULL;
	size_t count;

	with_fill();
	node_drain(w, "host2");
	lines = brain_drain_held_by(w->c, node(w, 2), &count);
	cr_assert(!web1()->op && count == 1 && strstr(lines[0], "when its disks are complete"));
	free(lines[0]);
	go_to(NULL);
	cr_assert_eq(web1()->state, VM_MIGRATING);
}

Test(brain_fill, the_fill_of_a_stopped_vm_leaves_a_drained_host)
{
	with_fill();
	stop_web1();
	cr_assert_eq(job()->node, 2);
	node_drain(w, "host2");
	cr_assert(job()->cancel);
	job_ends(HV_CANCELLED);
	cr_assert(job()->node != 2 && !job()->cancel && node(w, 2)->admin == NODE_MAINTENANCE);
}

Test(brain_fill, the_fill_of_a_stopped_vm_leaves_a_host_without_the_target)
{
	Hv__VmFitness verdict = HV__VM_FITNESS__INIT, *verdicts = &verdict;
	Hv__FitnessSeen seen = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	with_fill();
	stop_web1();
	verdict.uuid = web1()->uuid;
	verdict.definition = vm_definition(web1());
	verdict.obstacle = "file /srv/backup/config does not exist";
	seen.vms = &verdicts;
	seen.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &seen;
	step(w, &ev, 2);
	job_ends(HV_IO);
	tick(w, 5000);
	cr_assert_neq(job()->node, 2);
}

Test(brain_fill, the_guest_can_be_paused_and_reset_but_not_moved_or_removed)
{
	with_fill();
	vm_pause(w, "web1");
	result(w, "web1", HV_OK, PAUSED);
	vm_resume(w, "web1");
	result(w, "web1", HV_OK, RUNNING);
	vm_reset(w, "web1");
	cr_assert_eq(vm_op(w, "web1")->kind, OP_VM_RESET);
	result(w, "web1", HV_OK, RUNNING);
	vm_migrate(w, "web1", "host1");
	cr_expect(w->rc == HV_BUSY && strstr(w->text, "point 0123abcd"), "%s", w->text);
	vm_remove(w, "web1", true);
	cr_expect_eq(w->rc, HV_BUSY);
	backup("web1");
	cr_expect_eq(w->rc, HV_BUSY);
	cr_assert(job() && !job()->cancel);
}

Test(brain_fill, its_point_and_target_stay_but_the_target_may_move)
{
	with_fill();
	target_remove("nas");
	cr_expect_eq(w->rc, HV_BUSY);
	upkeep(VERB(FORGET), "web1", "", "0123abcd");
	cr_expect_eq(w->rc, HV_BUSY);
	target_add("nas", "/srv/moved", PASSWORD, 0);
	cr_expect_eq(w->rc, HV_OK);
	go_to(NULL);
	target_remove("nas");
	cr_expect_eq(w->rc, HV_OK);
}

/* The VM "copy" runs from web1's point. */
static void with_copy(bool stopped_meanwhile)
{
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	with_target();
	source.uuid = web1()->uuid;
	source.point = "0123abcd";
	files.folder = "/new";
	files.backup = &source;
	files.instant = task.new_uuid = true;
	add.name = task.name = "copy";
	add.uuid = "0b0e5c1a-7d52-4f0e-9c55-3a1f6f1d2b01";
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = 1;
	task.kind = "restore";
	task.node = "host1";
	task.create = &add;
	task.data = message_pack(&files.base);
	SEND(VM_TASK, vm_task, task);
	free(task.data.data);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	if (stopped_meanwhile)
		vm_stop(w, "copy", false);
	while (!vm_fills(vm(w, "copy")))
		result_of(w, job(), HV_OK, ABSENT, "");
	if (!stopped_meanwhile)
		result(w, "copy", HV_OK, RUNNING);
}

Test(brain_fill, a_stop_during_the_restore_of_a_copy_cancels_its_start)
{
	with_copy(true);
	cr_assert(vm(w, "copy")->state == VM_STOPPED && job());
}

Test(brain_fill, a_backup_of_the_original_is_told_to_remove_nothing)
{
	_cleanup_message_ Hv__BackupWork *work = NULL;

	with_copy(false);
	backup("web1");
	step_succeeds("web1");
	work = backup_work(w->c, step_of("web1"));
	cr_assert_str_eq(work->filling_vm, "copy");
}

/* Malloc'ed. */
static char *warning_when_stuck(void)
{
	_cleanup_message_ Hv__StatusResponse *status = MESSAGE_NEW(status_response);

	for (int i = 0; i < 2; i++) {
		result_of(w, job(), HV_IO, RUNNING, "it is damaged");
		tick(w, 5000);
	}
	view_task_warnings(&(struct view){.c = w->c}, status);
	cr_assert_eq(status->n_warnings, 1);
	return hv_xstrdup(status->warnings[0]);
}

Test(brain_fill, the_advice_for_a_copy_names_the_originals_point_and_no_replacement)
{
	_cleanup_free_ char *text = NULL;

	with_copy(false);
	target_add("far", "/srv/far", PASSWORD, 0);
	text = warning_when_stuck();
	cr_expect(strstr(text, "'hvcluster backups copy web1 0123abcd --target far --to nas'") &&
		      strstr(text, "vm remove copy --stop") && !strstr(text, "--replace"),
		  "%s", text);
	op_cancel_cmd(w, vm(w, "copy")->task->op);
	cr_expect(strstr(w->hint, "vm remove copy --stop") && !strstr(w->hint, "--replace"));
}

Test(brain_fill, the_advice_with_one_target_names_no_second_copy)
{
	_cleanup_free_ char *text = NULL;

	with_fill();
	text = warning_when_stuck();
	cr_expect(strstr(text, "vm restore web1 POINT --replace --stop") &&
		      !strstr(text, "backups copy"),
		  "%s", text);
}

Test(brain_fill, no_overlay_is_made_while_a_host_may_remove_the_point)
{
	with_target();
	upkeep(VERB(FORGET), "web1", "", "0123abcd");
	replace("0123abcd", "/old/vda", true);
	go_to("backup-restore");
	cr_assert_null(job());
	step_succeeds("web1");
	cr_assert(job());
}

Test(brain_fill, another_restore_waits_for_the_step_and_the_fill_goes_on_if_it_fails)
{
	hv_op_id first = with_fill(), second;

	stop_web1();
	replace("4567abcd", "/new/vdb.qcow2", false);
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "disk vda"), "%s", w->text);
	second = replace("4567abcd", "/new/vda.qcow2", false);
	cr_assert(op(w, first)->rc == HV_SUPERSEDED && job()->cancel);
	job_ends(HV_OK);
	assert_at("replace-check");
	go_to("backup-restore");
	cr_assert_str_eq(point(), "0123abcd");
	job_ends(HV_IO);
	go_to(FILL_STEP);
	cr_assert(op(w, second)->rc == HV_IO && strcmp(point(), "0123abcd") == 0);
	go_to("files-drop");
}

Test(brain_fill, another_restore_ends_the_need_for_the_point)
{
	with_fill();
	replace("4567abcd", "/new/vda.qcow2", false);
	go_to("replace-switch");
	cr_assert_str_eq(point(), "0123abcd");
	job_ends(HV_OK);
	cr_assert(!*point() && journal_has(w, "vm web1", "replaced file", "kept"));
	go_to(NULL);
	cr_assert_null(web1()->task);
}

Test(brain_fill, another_restore_at_once_has_its_own_point)
{
	with_fill();
	replace("4567abcd", "/new/vda.qcow2", true);
	go_to(FILL_STEP);
	cr_assert_str_eq(point(), "4567abcd");
}

Test(brain_fill, the_vm_can_be_deleted_or_abandoned)
{
	with_fill();
	remove_by("delete");
	job_ends(HV_CANCELLED);
	job_ends(HV_NOT_FOUND);
	cr_assert(vm_fills(web1()) && web1()->state == VM_RUNNING && job());
	remove_by("abandon");
	go_to(NULL);
	cr_assert_null(web1());
}

Test(brain_fill, an_owner_cannot_leave_the_former_disks_behind)
{
	static char *const kinds[] = {"delete", "replace"};

	with_fill();
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		struct answer a =
		    fill_check_owner(w->c, &(Hv__VmTask){.name = "web1", .kind = kinds[i]});

		cr_expect_eq(a.rc, HV_REFUSED);
		free(a.text);
		answer_drop_hint(&a);
	}
}

Test(brain_fill, only_a_restore_begins_it)
{
	with_target();
	remove_by("fill");
	cr_expect_eq(w->rc, HV_BAD_INPUT);
	remove_by("abandon");
	cr_expect_eq(w->rc, HV_REFUSED);
	cr_assert_null(web1()->task);
}

Test(brain_fill, a_full_task_table_does_not_keep_it_from_being_abandoned)
{
	Hv__VmTask task = HV__VM_TASK__INIT;
	char name[16];

	with_fill();
	task.name = name;
	task.kind = "delete";
	for (int i = 1; i < TASKS_MAX; i++) {
		snprintf(name, sizeof(name), "vm%d", i);
		vm_add(w, name, 1, 0, false);
		SEND(VM_TASK, vm_task, task);
	}
	cr_assert_eq(w->c->tasks.count, TASKS_MAX, "%s", w->text);
	remove_by("abandon");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

Test(brain_fill, a_host_that_has_lost_the_storage_is_fenced_if_that_is_asked_for)
{
	Hv__StorageSeen seen = HV__STORAGE_SEEN__INIT, *list = &seen;
	Hv__HostHealth health = HV__HOST_HEALTH__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	new_storage = seen.path = "/new";
	with_fill();
	set(w, "storage_loss", "fence");
	seen.text = "no luck";
	health.node = 2;
	health.hypervisor_ok = health.storage_told = true;
	health.bad_storage = &list;
	health.n_bad_storage = 1;
	ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
	ev.host_health = &health;
	step(w, &ev, 2);
	cr_assert_eq(running_count(w, OP_FENCE), 0);
	for (uint32_t i = 0; i < w->c->tuning.drain_tries; i++) {
		job_ends(HV_IO);
		tick(w, 5000);
	}
	cr_assert(running_count(w, OP_FENCE) == 1 && running(w, OP_FENCE, 0)->victim == 2);
}
