/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The brain's part of create, clone, rename, delete and untrash: BEFORE / EVENT / AFTER. */
#include "tests/unit/brain_world.h"

#include "clusterd/mirrors/host_setup.h"
#include "clusterd/jobs/vm_job.h"
#include "proto/message.h"
#include "proto/trashkept.pb-c.h"
#include "resource/state/state_fields.h"

#include <criterion/criterion.h>

static struct world *w;

static void three_hosts(void)
{
	w = world_new(3);
	vm_add(w, "web1", 1024, 7, false);
}

static void free_world(void)
{
	world_free(w);
}

TestSuite(files_tasks, .init = three_hosts, .fini = free_world);

static Hv__VmTask task_of(const char *kind, const char *name)
{
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.kind = (char *)kind;
	task.name = (char *)name;
	task.node = "host1";
	return task;
}

static hv_op_id send_task(Hv__VmTask task)
{
	Hv__Command cmd = HV__COMMAND__INIT;

	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	return w->op;
}

static void step_ends(const char *name, const char *step_name, enum hv_rc rc)
{
	cr_assert_str_eq(vm(w, name)->task->step, step_name);
	result_of(w, running(w, OP_TASK_STEP, 0), rc, ABSENT, "");
}

/* Returns while host1 copies the disks. */
static hv_op_id begin_web2(const char *kind, const char *original, bool start)
{
	Hv__VmTask task = task_of(kind, "web2");
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;
	uint8_t packed[16];

	files.start = start;
	task.data = (ProtobufCBinaryData){hv__vm_files__pack(&files, packed), packed};
	add.name = "web2";
	add.uuid = (char *)uuid_of("web2");
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = 1;
	task.create = &add;
	task.new_uuid = true;
	task.other = (char *)original;
	send_task(task);
	step_ends("web2", "files-begin", HV_OK);
	for (int host = 1; host <= 3; host++)
		step_ends("web2", "files-check-shared", HV_OK);
	return vm(w, "web2")->task->op;
}

static hv_op_id make_web2(const char *kind, const char *original)
{
	return begin_web2(kind, original, false);
}

static void rename_web1(const char *name, const struct content *former_xml)
{
	Hv__VmTask task = task_of("rename", "web1");
	Hv__VmRename data = HV__VM_RENAME__INIT;
	uint8_t packed[128];

	data.name = (char *)name;
	data.xml = "<renamed/>";
	data.former_xml_sum = (ProtobufCBinaryData){CONTENT_NAME_LEN, (uint8_t *)former_xml->name};
	task.data = (ProtobufCBinaryData){hv__vm_rename__pack(&data, packed), packed};
	send_task(task);
}

static void host1_dies(void)
{
	view(w, "23", "", false);
	cr_assert_eq(running(w, OP_TASK_STEP, 0)->node, 1, "no other host writes before the proof");
	fence_result(w, 1, HV_OK);
}

Test(files_tasks, a_create_whose_host_dies_is_undone)
{
	hv_op_id id = make_web2("create", "");

	host1_dies();
	step_ends("web2", "files-undo", HV_OK);
	cr_assert_eq(op(w, id)->rc, HV_NODE_LOST);
	cr_assert_null(vm(w, "web2"));
}

Test(files_tasks, a_stop_calls_off_the_start_of_a_new_vm_from_level_13)
{
	static const char *const kinds[] = {"create", "clone", "import"};

	for (uint32_t i = 0; i < 2 * ARRAY_SIZE(kinds); i++) {
		uint32_t level = 12 + i % 2;

		world_free(w);
		w = world_of_level(3, level);
		vm_add(w, "web1", 1024, 7, false);
		begin_web2(kinds[i / 2], i / 2 == 1 ? "web1" : "", true);
		vm_stop(w, "web2", false);
		cr_assert_eq(w->rc, HV_OK);
		step_ends("web2", "files-make", HV_OK);
		all_succeed(w);
		cr_assert_null(vm(w, "web2")->task);
		cr_assert_eq(vm(w, "web2")->state, level == 13 ? VM_STOPPED : VM_RUNNING);
	}
}

Test(files_tasks, a_clone_goes_on_elsewhere_and_holds_its_original)
{
	make_web2("clone", "web1");
	vm_start(w, "web1", "");
	host1_dies();
	cr_assert_eq(vm(w, "web1")->node, 0);
	step_ends("web2", "files-make", HV_OK);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
	assert_vm(w, "web2", VM_STOPPED, 0);
	cr_assert_eq(vm(w, "web2")->priority, 7);
}

Test(files_tasks, a_renamed_vm_keeps_its_rules)
{
	running_vm(w, "db1", 2);
	rule_add(w, "pair", HV__RULE_KIND__RULE_TOGETHER, "db1 web1", "", true);
	rename_web1("db1", vm(w, "web1")->xml);
	cr_assert_eq(w->rc, HV_EXISTS);
	rename_web1("app1", &(struct content){0});
	cr_assert_eq(w->rc, HV_TRY_AGAIN);
	rename_web1("app1", vm(w, "web1")->xml);
	cr_assert_null(vm(w, "web1"));
	vm_start(w, "app1", "");
	assert_vm(w, "app1", VM_STARTING, 2);
}

Test(files_tasks, a_vm_is_removed_only_after_its_files)
{
	send_task(task_of("delete", "web1"));
	step_ends("web1", "files-check-delete", HV_OK);
	step_ends("web1", "files-delete", HV_IO);
	assert_vm(w, "web1", VM_STOPPED, 0);
	send_task(task_of("delete", "web1"));
	step_ends("web1", "files-check-delete", HV_OK);
	vm_start(w, "web1", "");
	step_ends("web1", "files-delete", HV_OK);
	cr_assert_null(vm(w, "web1"));
}

static void go_back_to_level_4(void)
{
	world_free(w);
	w = world_of_level(3, 4);
	vm_add(w, "web1", 1024, 7, false);
}

static void delete_with_local_files(void)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = task_of("delete", "web1");
	uint8_t data[16];

	files.local_files = true;
	task.data = (ProtobufCBinaryData){hv__vm_files__pack(&files, data), data};
	send_task(task);
	step_ends("web1", "files-check-delete", HV_OK);
	step_ends("web1", "files-delete", HV_OK);
}

Test(files_tasks, local_firmware_state_is_deleted_on_every_host_from_level_5)
{
	delete_with_local_files();
	for (int host = 1; host <= 3; host++)
		step_ends("web1", "firmware-delete", HV_OK);
	cr_assert_null(vm(w, "web1"));
	go_back_to_level_4();
	delete_with_local_files();
	cr_assert_null(vm(w, "web1"));
}

static bool warning_is_an_event(void)
{
	vm_start(w, "web1", "");
	result_of(w, running(w, OP_VM_START, 0), HV_OK, RUNNING, HV_WARNING "drive sda is empty");
	cr_assert_eq(vm(w, "web1")->state, VM_RUNNING);
	return journal_has(w, "vm web1", "start", "warning");
}

Test(files_tasks, a_start_that_has_lost_something_says_so_from_level_5)
{
	cr_assert(warning_is_an_event());
	go_back_to_level_4();
	cr_assert_not(warning_is_an_event());
	cr_assert(strstr(op(w, w->op)->text, "drive sda is empty"),
		  "the command says so all the same");
	cr_assert(strstr(vm(w, "web1")->reason.text, "drive sda is empty"),
		  "and the event of the start");
}

/* A host of release 0.4.0 keeps the reason's time here, and the digest covers it. */
Test(files_tasks, a_warning_changes_no_later_decision_below_level_5)
{
	uint64_t since_us;

	go_back_to_level_4();
	vm_start(w, "web1", "");
	cr_assert(!warning_is_an_event());
	since_us = vm(w, "web1")->reason.since_us;
	tick(w, 10);
	vm_pause(w, "web1");
	cr_assert_eq(vm(w, "web1")->reason.since_us, since_us);
}

/* True: it was news. */
static bool host2_cannot_copy(const char *vms)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__HostHealth health = HV__HOST_HEALTH__INIT;
	Hv__HostSetup setup = HV__HOST_SETUP__INIT;

	setup.uncopied_vms = (char *)vms;
	health.node = 2;
	health.hypervisor_ok = true;
	health.setup = &setup;
	health.more_uncopied = host_setup_more_uncopied(&setup, &node(w, 2)->setup);
	ev.body_case = HV__EVENT__BODY_HOST_HEALTH;
	ev.host_health = &health;
	step(w, &ev, 2);
	return health.more_uncopied;
}

Test(files_tasks, a_copy_that_fails_is_an_event_from_level_6)
{
	cr_assert(host2_cannot_copy("a b"));
	cr_assert(journal_has(w, "node host2", "firmware", "not copied"));
	cr_assert_not(host2_cannot_copy("b"));
	world_free(w);
	w = world_of_level(3, 5);
	cr_assert(host2_cannot_copy("a"));
	cr_assert_not(journal_has(w, "node host2", "firmware", "not copied"));
}

static Hv__HvJob start_job(void)
{
	Hv__HvJob job = HV__HV_JOB__INIT;

	vm_job_last_host(w->c, vm(w, "db"), &job);
	return job;
}

static void db_moves_from_host2(void)
{
	w->wall_offset_ms = 1000000;
	running_vm(w, "db", 2);
	cr_assert_str_empty(start_job().last_host);
	vm_stop(w, "db", true);
	all_succeed(w);
	vm_start(w, "db", "host1");
}

Test(files_tasks, a_start_is_told_of_a_last_host_that_may_have_newer_firmware_state)
{
	db_moves_from_host2();
	host2_cannot_copy("db2");
	cr_assert_str_empty(start_job().last_host);
	host2_cannot_copy("db2 db");
	cr_assert(start_job().last_uncopied);
	host2_cannot_copy("");
	view(w, "13", "", false);
	cr_assert_str_eq(start_job().last_host, "host2");
	cr_assert_not(start_job().last_uncopied);
	go_back_to_level_4();
	db_moves_from_host2();
	cr_assert(start_job().last_uncopied);
}

static bool step_is_told(hv_node_id host)
{
	Hv__HvJob job = HV__HV_JOB__INIT;

	vm_job_source_host(w->c, vm(w, "db"), host, &job);
	return job.last_uncopied;
}

Test(files_tasks, a_step_on_another_host_is_told_of_a_stopped_vms_uncopied_firmware_state)
{
	w->wall_offset_ms = 1000000;
	running_vm(w, "db", 2);
	host2_cannot_copy("db");
	cr_assert_not(step_is_told(2));
	vm_stop(w, "db", true);
	all_succeed(w);
	cr_assert(step_is_told(1));
	cr_assert_not(step_is_told(2), "that host has the latest files");
}

/* ---- the trash */

#define PLACE "/srv/vms"

static void send_body(unsigned body_case, void *body)
{
	Hv__Command cmd = HV__COMMAND__INIT;

	cmd.body_case = body_case;
	cmd.vm_start = body;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static void show_storage(hv_node_id id, uint64_t marker)
{
	_cleanup_message_ Hv__Event *ev = MESSAGE_NEW(event);
	Hv__StorageSight *sight = MESSAGE_NEW(storage_sight);

	message_set(&sight->place, PLACE);
	sight->marker = marker;
	ev->body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev->storage_shown = MESSAGE_NEW(storage_shown);
	message_set(&ev->storage_shown->boot_id, node(w, id)->boot_id);
	MESSAGE_APPEND(ev->storage_shown, sights, sight);
	step(w, ev, id);
}

static void add_storage(bool local)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;

	add.name = "vms";
	add.place = PLACE;
	add.kind = local ? "local" : "folder";
	send_body(HV__COMMAND__BODY_STORAGE_ADD, &add);
	for (hv_node_id id = 1; id <= 3; id++)
		show_storage(id, local ? 100 + id : 100);
}

/* One snapshot. Its files move from / to PLACE, except for its memory. */
static void plan_snapshot(Hv__TrashReturn *back)
{
	_cleanup_tree_ struct snapshot_tree t = {0};
	struct vm_snapshot *s = snapshot_add(&t, "a");
	struct record_writer packed = {0};

	snapshot_file_add(&t, "/base", "qcow2", 0);
	snapshot_file_add(&t, "/top", "qcow2", 1);
	t.files[1].created = t.files[1].top = t.files[1].attached = true;
	s->definition = snapshot_file_add(&t, "/top.xml", NULL, 0)->id;
	for (size_t i = 0; i < t.n_files; i++) {
		MESSAGE_APPEND(back, moves, MESSAGE_NEW(trash_move));
		message_set(&back->moves[i]->from, t.files[i].path);
		back->moves[i]->to = hv_xasprintf(PLACE "/%zu", i);
	}
	message_set(&back->moves[2]->hash, "11");
	s->memory = snapshot_file_add(&t, "/a.save", NULL, 0)->id;
	s->definition_hash = hv_xstrdup("00");
	s->vm_name = hv_xstrdup("db");
	s->disks = hv_xmemdup(&(struct snapshot_disk){hv_xstrdup("vda"), 1}, sizeof(*s->disks));
	s->n_disks = back->snapshots = 1;
	record_put(&packed, &record_snapshot_tree, &t);
	back->record->snapshots = (ProtobufCBinaryData){packed.len, packed.data};
}

/* Under another name the VM gets a new identity. */
static hv_op_id untrash(const char *former, char *name, char *project)
{
	_cleanup_message_ Hv__TrashReturn *back = MESSAGE_NEW(trash_return);
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	Hv__VmTask task = task_of("untrash", name);
	Hv__VmAdd add = HV__VM_ADD__INIT;
	hv_op_id id;

	message_set(&back->id, "0123456789");
	message_set(&back->uuid, uuid_of(former));
	MESSAGE_APPEND(back, places, hv_xstrdup(PLACE));
	back->record = MESSAGE_NEW(trash_record);
	back->record->attributes = MESSAGE_NEW(backup_source);
	MESSAGE_APPEND(back->record->attributes, attribute_keys, hv_xstrdup("priority"));
	MESSAGE_APPEND(back->record->attributes, attribute_values, hv_xstrdup("9"));
	plan_snapshot(back);
	files->from_trash = message_pack(&back->base);
	files->keeps_identity = strcmp(former, name) == 0;
	add.name = name;
	add.uuid = (char *)uuid_of(name);
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = add.n_storage = 1;
	add.storage = (char *[]){PLACE};
	add.project = project;
	task.create = &add;
	task.new_uuid = !files->keeps_identity;
	task.data = message_pack(&files->base);
	id = send_task(task);
	free(task.data.data);
	return id;
}

static hv_op_id untrash_db(bool local)
{
	hv_op_id id;

	add_storage(local);
	id = untrash("db", "db", "");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	for (hv_node_id host = 1; host <= 3; host++)
		absent_on(w, host, "db");
	cr_assert(running(w, OP_TASK_STEP, 0));
	return id;
}

static void db_comes_back(hv_op_id id)
{
	step_ends("db", "trash-take", HV_OK);
	step_ends("db", "trash-end", HV_OK);
	cr_assert_null(vm(w, "db")->task);
	cr_assert_eq(op(w, id)->rc, HV_OK);
	assert_vm(w, "db", VM_STOPPED, 0);
}

Test(files_tasks, a_vm_leaves_the_trash_with_its_snapshots_under_their_new_names)
{
	const struct snapshot_tree *t;

	db_comes_back(untrash_db(false));
	t = &vm(w, "db")->snapshots;
	cr_assert(t->n_items == 1 && t->n_files == 3 && !t->items[0].memory);
	cr_expect_str_eq(snapshot_file_get(t, t->items[0].disks[0].file)->path, PLACE "/0");
	cr_expect_str_eq(snapshot_file_get(t, t->items[0].definition)->path, PLACE "/2");
	cr_expect_str_eq(t->items[0].definition_hash, "11");
	cr_expect_eq(vm(w, "db")->priority, 9);
}

Test(files_tasks, after_a_failure_the_vm_stays_until_its_files_are_in_the_trash_again)
{
	hv_op_id id = untrash_db(false);

	step_ends("db", "trash-take", HV_IO);
	step_ends("db", "trash-undo", HV_IO);
	cr_assert(vm(w, "db"));
	tick(w, 60000);
	step_ends("db", "trash-undo", HV_OK);
	cr_assert_null(vm(w, "db"));
	cr_assert_eq(op(w, id)->rc, HV_IO);
}

Test(files_tasks, another_host_goes_on_with_a_shared_trash)
{
	hv_op_id id = untrash_db(false);

	host1_dies();
	tick(w, 60000);
	cr_assert_neq(running(w, OP_TASK_STEP, 0)->node, 1);
	db_comes_back(id);
}

Test(files_tasks, a_local_trash_waits_for_its_host)
{
	hv_op_id id = untrash_db(true);

	host1_dies();
	for (int hour = 0; hour < 48; hour++)
		tick(w, 3600000);
	cr_assert(vm(w, "db") && !running(w, OP_TASK_STEP, 0));
	rebooted(w, 1);
	view(w, "123", "", false);
	report(w, 1, "");
	show_storage(1, 101);
	tick(w, 60000);
	cr_assert_eq(running(w, OP_TASK_STEP, 0)->node, 1);
	db_comes_back(id);
	cr_assert_eq(vm(w, "db")->fitness.disk_host, 1);
}

Test(files_tasks, an_entry_that_is_being_filled_or_restored_is_busy)
{
	send_task(task_of("delete", "web1"));
	untrash("web1", "web2", "");
	cr_assert_eq(w->rc, HV_BUSY);
	untrash_db(false);
	untrash("db", "db2", "");
	cr_assert_eq(w->rc, HV_BUSY);
}

Test(files_tasks, snapshots_from_the_trash_meet_the_quota_unless_the_vm_returns_as_itself)
{
	Hv__ProjectAmounts none = HV__PROJECT_AMOUNTS__INIT;
	Hv__ProjectSet red = HV__PROJECT_SET__INIT;

	red.name = "red";
	red.adds = true;
	red.given = (char *[]){"snapshots"};
	red.n_given = 1;
	red.quota = &none;
	send_body(HV__COMMAND__BODY_PROJECT_SET, &red);
	untrash("db", "db2", "red");
	cr_assert(w->rc == HV_LIMIT && strstr(w->text, "quota of snapshots"), "%s", w->text);
	untrash("db", "db", "red");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static void step_remarks(char *text, char *remark)
{
	const struct operation *job = running(w, OP_TASK_STEP, 0);
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	changes.trash = remark;
	r.op = job->id;
	r.attempt = job->attempt;
	r.node = job->node;
	r.observed = ABSENT;
	r.text = text;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
}

static const char *answer_of_deletion(char *first, char *second, char *text)
{
	hv_op_id id;

	vm_add(w, "old", 1, 0, false);
	id = send_task(task_of("delete", "old"));
	step_remarks("", first);
	step_remarks(text, second);
	cr_assert_null(vm(w, "old"));
	return op(w, id)->text;
}

Test(files_tasks, an_answer_has_each_remark_of_the_trash_once_and_whole)
{
	char longest[HV_TEXT_MAX] = "";
	const char *answer;

	set(w, "trash_days", "3");
	cr_expect_str_eq(answer_of_deletion("kept", "gone", "done"), "done; kept; gone");
	cr_expect_str_eq(answer_of_deletion("kept", "kept", ""), "kept");
	cr_expect_str_eq(answer_of_deletion("kept", "kept; gone", ""), "kept; gone");
	memset(longest, 'x', sizeof(longest) - 1);
	answer = answer_of_deletion("", "kept", longest);
	cr_expect(strlen(answer) <= HV_TEXT_MAX && strstr(answer, "x; kept"));
}

Test(files_tasks, a_task_uses_the_trash_if_it_is_on_and_unless_it_purges)
{
	for (int i = 0; i < 3; i++) {
		Hv__VmTask task = task_of("delete", "web1");

		set(w, "trash_days", i ? "3" : "0");
		task.purge = i == 2;
		send_task(task);
		cr_assert_eq(vm(w, "web1")->task->trashes, i == 1);
		step_ends("web1", "files-check-delete", HV_IO);
	}
}

Test(files_tasks, level_18_has_no_trash)
{
	world_free(w);
	w = world_of_level(3, 18);
	set(w, "trash_days", "3");
	cr_assert_neq(w->rc, HV_OK);
	untrash("db", "db", "");
	cr_assert(w->rc != HV_OK && strstr(w->text, "the trash") && !vm(w, "db"), "%s", w->text);
	cr_assert_str_eq(answer_of_deletion("", "kept", "done"), "done");
}
