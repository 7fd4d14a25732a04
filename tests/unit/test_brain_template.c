/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Templates, and clones that share their original: BEFORE / EVENT / AFTER. */
#include "tests/unit/snapshot_world.h"

#include "proto/change.pb-c.h"
#include "proto/vmfiles.pb-c.h"

TestSuite(brain_template, .fini = free_world);

static enum hv_rc send_task(Hv__VmTask task, const char *kind, const ProtobufCMessage *d)
{
	Hv__Command cmd = HV__COMMAND__INIT;

	task.kind = (char *)kind;
	task.data = message_pack(d);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	free(task.data.data);
	return w->rc;
}

static enum hv_rc try_task(const char *kind, const ProtobufCMessage *d)
{
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = "db";
	return send_task(task, kind, d);
}

static enum hv_rc set_template(bool on)
{
	Hv__VmTemplate d = HV__VM_TEMPLATE__INIT;

	d.undo = !on;
	return try_task("template", &d.base);
}

static void stopped_db(uint32_t level)
{
	w = world_of_level(3, level);
	vm_add(w, "db", 1024, 0, false);
}

/* `how`: "thin", "live", or a snapshot. */
static enum hv_rc clone_db(const char *name, const char *how, const char *source)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	files->thin = strcmp(how, "thin") == 0;
	files->live = strcmp(how, "live") == 0;
	message_set(&files->snapshot, files->thin || files->live ? "" : how);
	MESSAGE_APPEND(files, files, MESSAGE_NEW(new_file));
	message_set(&files->files[0]->source, source);
	add.name = task.name = (char *)name;
	add.uuid = (char *)uuid_of(name);
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = 1;
	task.create = &add;
	task.new_uuid = true;
	task.other = "db";
	task.node = "host1";
	return send_task(task, "clone", &files->base);
}

static void step_ends(const char *name, const char *step_name, enum hv_rc rc)
{
	cr_assert_str_eq(vm(w, name)->task->step, step_name);
	result_of(w, op(w, vm(w, name)->task->step_op), rc, vm(w, name)->node ? RUNNING : ABSENT,
		  "");
}

static void folder_is_made(const char *name)
{
	step_ends(name, "files-begin", HV_OK);
	for (int host = 1; host <= 3; host++)
		step_ends(name, "files-check-shared", HV_OK);
}

Test(brain_template, level_14_has_no_templates)
{
	stopped_db(14);
	cr_assert_neq(set_template(true), HV_OK);
	cr_assert_not(db()->is_template);
}

static void template_on_ceph(void)
{
	Hv__VmTemplate d = HV__VM_TEMPLATE__INIT;

	d.on_ceph = true;
	cr_assert_eq(try_task("template", &d.base), HV_OK);
}

Test(brain_template, level_15_takes_no_snapshot_on_ceph)
{
	stopped_db(15);
	template_on_ceph();
	cr_assert_null(db()->task);
}

Test(brain_template, on_ceph_clones_wait_for_the_snapshot)
{
	stopped_db(HV_LEVEL);
	template_on_ceph();
	cr_assert_eq(clone_db("one", "thin", "rbd:vms/db"), HV_BUSY);
	step_ends("db", "template-snapshot", HV_OK);
	cr_assert_eq(clone_db("one", "thin", "rbd:vms/db"), HV_OK);
}

Test(brain_template, a_failed_snapshot_on_ceph_leaves_the_vm_what_it_was)
{
	stopped_db(HV_LEVEL);
	template_on_ceph();
	step_ends("db", "template-snapshot", HV_IO);
	step_ends("db", "template-unsnapshot", HV_OK);
	cr_assert_not(db()->is_template || db()->task);
	template_on_ceph();
	step_ends("db", "template-snapshot", HV_OK);
	template_on_ceph();
	step_ends("db", "template-snapshot", HV_IO);
	cr_assert(db()->is_template && !db()->task);
}

Test(brain_template, only_a_stopped_vm_without_snapshots_becomes_one)
{
	running_db();
	cr_assert_eq(set_template(true), HV_REFUSED);
	vm_stop(w, "db", true);
	all_succeed(w);
	cr_assert_eq(set_template(true), HV_REFUSED);
	cr_assert(strstr(w->text, "has snapshots"), "%s", w->text);
	cr_assert_eq(clone_db("one", "thin", "/2"), HV_REFUSED);
}

Test(brain_template, it_neither_starts_nor_changes_its_disks)
{
	static const char *const kinds[] = {"snapshot", "resize", "change"};
	Hv__VmChange change = HV__VM_CHANGE__INIT;

	stopped_db(HV_LEVEL);
	cr_assert_eq(set_template(true), HV_OK);
	cr_assert_str_eq(vm_state_shown(db()), "template");
	vm_force_start(w, "db");
	cr_assert_eq(w->rc, HV_REFUSED);
	vm_set(w, "db", "managed", "off");
	cr_assert_eq(w->rc, HV_REFUSED);
	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
		cr_assert(try_task(kinds[i], &change.base) == HV_REFUSED &&
			      strstr(w->text, "is a template"),
			  "%s", kinds[i]);
	change.verb = "nic add";
	cr_assert_eq(try_task("change", &change.base), HV_OK);
}

Test(brain_template, before_level_19_it_has_no_id_and_is_not_restored)
{
	stopped_db(18);
	cr_assert_eq(set_template(true), HV_OK);
	cr_assert_eq(db()->template_id, 0);
	cr_assert_eq(try_task("replace", &((Hv__VmFiles)HV__VM_FILES__INIT).base), HV_REFUSED);
	cr_assert(strstr(w->text, "is a template"));
}

Test(brain_template, its_id_changes_only_if_it_was_a_vm_in_between)
{
	uint64_t first;

	stopped_db(HV_LEVEL);
	set_template(true);
	first = db()->template_id;
	set_template(true);
	cr_assert(first && db()->template_id == first);
	set_template(false);
	step_ends("db", "template-check", HV_OK);
	set_template(true);
	cr_assert_neq(db()->template_id, first);
}

Test(brain_template, it_stays_until_the_last_clone_is_made_and_no_host_finds_one)
{
	static const char *const names[] = {"one", "two"};
	Hv__VmFiles files = HV__VM_FILES__INIT;

	stopped_db(HV_LEVEL);
	set_template(true);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		cr_assert_eq(clone_db(names[i], "thin", "/0"), HV_OK);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		cr_assert_eq(set_template(false), HV_BUSY);
		cr_assert_eq(try_task("delete", &files.base), HV_BUSY);
		vm_remove(w, "db", false);
		cr_assert_eq(w->rc, HV_BUSY);
		folder_is_made(names[i]);
		step_ends(names[i], "files-make", HV_OK);
		cr_assert_not(vm(w, names[i])->is_template);
	}
	set_template(false);
	cr_assert_eq(clone_db("late", "thin", "/0"), HV_BUSY);
	step_ends("db", "template-check", HV_REFUSED);
	cr_assert(db()->is_template);
	set_template(false);
	step_ends("db", "template-check", HV_OK);
	vm_start(w, "db", "");
	cr_assert_eq(db()->state, VM_STARTING);
}

Test(brain_template, the_original_of_a_snapshots_clone_is_restarted_but_not_merged)
{
	Hv__SnapshotTask d = HV__SNAPSHOT_TASK__INIT;

	running_db();
	cr_assert_eq(clone_db("one", "a", "/2"), HV_TRY_AGAIN, "the guest writes to that file");
	cr_assert_eq(clone_db("one", "a", "/0"), HV_OK);
	folder_is_made("one");
	d.action = ACTION(DELETE_ALL);
	cr_assert_eq(try_task("snapshot", &d.base), HV_BUSY);
	cr_assert_eq(clone_db("two", "live", "/2"), HV_BUSY);
	observed(w, db()->node, "db", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	tick(w, 10000);
	cr_assert_eq(db()->state, VM_STARTING);
}

static hv_op_id live_clone_copies(void)
{
	_cleanup_message_ Hv__SnapshotTask *d = NULL;

	running_db();
	cr_assert_eq(clone_db("one", "live", "/2"), HV_OK);
	folder_is_made("one");
	inspected(WHOLE, "/2");
	d = data();
	message_set(&d->definition_hash, "00");
	succeed(d);
	cr_assert_str_eq(vm(w, "one")->task->step, "take-snapshot");
	succeed(NULL);
	cr_assert_eq(db()->snapshots.n_items, 3);
	return vm(w, "one")->task->op;
}

Test(brain_template, a_live_clone_that_fails_deletes_its_snapshot)
{
	hv_op_id id = live_clone_copies();

	step_ends("one", "files-make", HV_IO);
	step_ends("one", "files-undo", HV_OK);
	cr_assert(strstr(db()->task->summary, "delete snapshot clone-"));
	step_ends("db", "snapshot-inspect", HV_TIMEOUT);
	cr_assert_eq(op(w, id)->rc, HV_IO);
	cr_assert_null(vm(w, "one"));
}

Test(brain_template, a_live_clone_tells_of_a_snapshot_that_it_must_leave)
{
	hv_op_id id = live_clone_copies();

	vm_lock(w, "db", "backup");
	step_ends("one", "files-make", HV_OK);
	cr_assert_null(vm(w, "one")->task);
	cr_assert_eq(op(w, id)->rc, HV_OK);
	cr_assert(strstr(op(w, id)->text, "is not merged"), "%s", op(w, id)->text);
}
