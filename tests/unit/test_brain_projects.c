/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Projects and their quotas: BEFORE / EVENT / AFTER. */
#include "resource/controller/access/quota.h"

#include "proto/change.pb-c.h"
#include "tests/unit/snapshot_world.h"

#include <stdio.h>

TestSuite(projects, .fini = free_world);

#define SEND(BODY, member, body)                                                                   \
	send_command(&(Hv__Command){PROTOBUF_C_MESSAGE_INIT(&hv__command__descriptor),             \
				    .actor = "", .grantee = "",                                    \
				    .body_case = HV__COMMAND__BODY_##BODY, .member = (body)})

static enum hv_rc send_command(Hv__Command *cmd)
{
	command(w, cmd);
	return w->rc;
}

/* Sets one quota to `limit`, or one list to `item`; makes the project if there is none. */
static enum hv_rc put(char *name, char *field, uint64_t limit, char *item)
{
	Hv__ProjectAmounts quota = HV__PROJECT_AMOUNTS__INIT;
	Hv__ProjectLimits limits = HV__PROJECT_LIMITS__INIT;
	Hv__ProjectSet m = HV__PROJECT_SET__INIT;

	quota.vms = quota.vcpus = quota.memory_mib = quota.disk_mib = quota.snapshots = limit;
	quota.snapshot_mib = quota.backup_mib = limit;
	m.name = name;
	m.adds = !cluster_project(w->c, name);
	m.given = &field;
	m.n_given = 1;
	m.quota = &quota;
	limits.iops = limits.cpu_weight = limit;
	m.limits = &limits;
#define X(list)                                                                                    \
	m.list = &item;                                                                            \
	m.n_##list = strcmp(field, #list) == 0;
	PROJECT_LISTS(X)
#undef X
	return SEND(PROJECT_SET, project_set, &m);
}

static void limit(char *field, uint64_t most)
{
	cr_assert_eq(put("red", field, most, NULL), HV_OK, "%s", w->text);
}

static enum hv_rc assign(char *project, char *name, uint64_t disk_mib)
{
	Hv__DiskTotal total = HV__DISK_TOTAL__INIT, *list = &total;
	Hv__ProjectAssign m = HV__PROJECT_ASSIGN__INIT;

	total.mib = disk_mib;
	total.complete = true;
	m.project = project;
	m.vms = &name;
	m.disks = &list;
	m.n_vms = m.n_disks = 1;
	return SEND(PROJECT_ASSIGN, project_assign, &m);
}

static enum hv_rc remove_red(void)
{
	Hv__ProjectRemove m = HV__PROJECT_REMOVE__INIT;

	m.name = "red";
	return SEND(PROJECT_REMOVE, project_remove, &m);
}

static Hv__VmAdd described(char *name, char *project)
{
	Hv__VmAdd m = HV__VM_ADD__INIT;

	m.name = name;
	m.uuid = (char *)uuid_of(name);
	m.xml = "<domain/>";
	m.mem_mib = 1024;
	m.vcpus = 2;
	m.project = project;
	return m;
}

static enum hv_rc add(char *name, char *project, bool restored)
{
	Hv__VmAdd m = described(name, project);

	m.restored = restored;
	return SEND(VM_ADD, vm_add, &m);
}

static enum hv_rc send_task(char *name, char *kind, const ProtobufCMessage *d, Hv__VmAdd *new_vm)
{
	Hv__VmTask m = HV__VM_TASK__INIT;

	m.name = name;
	m.kind = kind;
	m.node = "host1";
	m.create = new_vm;
	m.new_uuid = true;
	m.data = message_pack(d);
	SEND(VM_TASK, vm_task, &m);
	free(m.data.data);
	return w->rc;
}

static enum hv_rc create(char *name, uint64_t disk_bytes)
{
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	Hv__VmAdd m = described(name, "red");

	MESSAGE_APPEND(files, files, MESSAGE_NEW(new_file));
	files->files[0]->bytes = disk_bytes;
	return send_task(name, "create", &files->base, &m);
}

static enum hv_rc change(uint64_t mem_mib, uint64_t new_disk_mib)
{
	Hv__VmChange d = HV__VM_CHANGE__INIT;

	d.mem_mib = mem_mib;
	d.new_file = new_disk_mib ? "/new" : "";
	d.new_bytes = new_disk_mib << 20;
	return send_task("db", "change", &d.base, NULL);
}

static void run_until(const char *name)
{
	while (!is_at(name))
		succeed(NULL);
}

/* The step of "db" succeeds. Each argument may be 0, for no such part. */
static void found(uint64_t disk_mib, uint64_t wanted_mib, uint64_t defined_memory_mib)
{
	const struct operation *job = op(w, db()->task->step_op);
	Hv__StepDefinition definition = HV__STEP_DEFINITION__INIT;
	Hv__ProjectAmounts wanted = HV__PROJECT_AMOUNTS__INIT;
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	Hv__DiskTotal disks = HV__DISK_TOTAL__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	disks.mib = disk_mib;
	disks.complete = true;
	wanted.disk_mib = wanted_mib;
	definition.xml = "<domain/>";
	definition.mem_mib = defined_memory_mib;
	definition.vcpus = 1;
	changes.disks = disk_mib ? &disks : NULL;
	changes.wanted = wanted_mib ? &wanted : NULL;
	changes.definition = defined_memory_mib ? &definition : NULL;
	r.op = job->id;
	r.attempt = job->attempt;
	r.node = job->node;
	r.observed = db()->node ? RUNNING : ABSENT;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
}

static const struct project *red(void)
{
	return cluster_project(w->c, "red");
}

static struct project_amounts used(void)
{
	return quota_use(w->c, red());
}

/* "db" runs in "red", with two snapshots and disks of 100 MiB. */
static void db_with_limit(char *field, uint64_t most)
{
	running_db();
	limit(field, most);
	cr_assert_eq(assign("red", "db", 100), HV_OK, "%s", w->text);
}

/* ---- projects */

Test(projects, there_are_none_below_the_gate)
{
	w = world_of_level(3, gate_level(GATE_PROJECTS) - 1);

	cr_expect_neq(put("red", "vms", 1, NULL), HV_OK);
	cr_assert_eq(add("a", "red", false), HV_OK);

	cr_expect_null(vm(w, "a")->project);
	cr_expect_eq(cluster_projects(w->c)->hash, 0);
}

Test(projects, a_project_of_level_18_has_no_limits_for_data)
{
	struct cluster *copy;
	struct image *image;

	w = world_of_level(3, 18);
#define X(amount) limit(#amount, 0);
	PROJECT_AMOUNTS(X)
#undef X
	cr_expect_eq(put("red", "backup_mib", 1, NULL), HV_BAD_INPUT);

	image = brain_encode(w->c);
	copy = brain_copy(image);
	cr_expect_eq(cluster_project(copy, "red")->quota.backup_mib, QUOTA_UNLIMITED);
	cluster_free(copy);
	image_unref(image);
}

Test(projects, limits_wait_for_their_gate)
{
	w = world_of_level(3, gate_level(GATE_PROJECT_LIMITS) - 1);
	limit("vms", 500);

	cr_expect_eq(put("red", "iops", 500, NULL), HV_BAD_INPUT);

	cr_expect_eq(cluster_project(w->c, "red")->limits.iops, 0);
}

Test(projects, limits_change_singly_and_within_their_range)
{
	w = world_of_level(3, gate_level(GATE_PROJECT_LIMITS));
	limit("iops", 500);
	limit("cpu_weight", 50);

	limit("iops", 0);
	cr_expect_eq(put("red", "cpu_weight", 1, NULL), HV_BAD_INPUT);
	cr_expect_eq(put("red", "cpu_weight", 10001, NULL), HV_BAD_INPUT);

	cr_expect_eq(cluster_project(w->c, "red")->limits.iops, 0);
	cr_expect_eq(cluster_project(w->c, "red")->limits.cpu_weight, 50);
}

Test(projects, bad_requests_change_nothing)
{
	w = world_new(3);

#define X(list) cr_expect_neq(put("red", #list, 0, "No such"), HV_OK, #list);
	PROJECT_LISTS(X)
#undef X
	cr_expect_eq(put("red", "backup_targets", 0, ""), HV_NOT_FOUND);
	cr_expect_eq(put("red", "images", 0, "vms:../a.iso"), HV_BAD_INPUT);
	cr_expect_eq(put("red", "colour", 0, NULL), HV_BAD_INPUT);
	cr_expect_eq(put("a b", "vms", 0, NULL), HV_BAD_INPUT);
	cr_expect_eq(add("a", "red", false), HV_NOT_FOUND);

	cr_expect(!cluster_projects(w->c)->n_items && !cluster_vm_count(w->c));
}

Test(projects, a_change_keeps_the_rest)
{
	w = world_new(3);
	limit("vms", 3);

	limit("vcpus", 8);
	cr_expect_not(w->no_change);
	limit("vcpus", 8);

	cr_expect(w->no_change);
	cr_expect(red()->quota.vms == 3 && red()->quota.disk_mib == QUOTA_UNLIMITED);
}

Test(projects, a_removed_template_leaves_the_list)
{
	Hv__VmTemplate d = HV__VM_TEMPLATE__INIT;

	w = world_new(3);
	add("gold", "", false);
	cr_assert_eq(put("red", "templates", 0, "gold"), HV_NOT_FOUND);
	send_task("gold", "template", &d.base, NULL);
	cr_assert_eq(put("red", "templates", 0, "gold"), HV_OK);
	cr_assert_str_eq(red()->templates[0], uuid_of("gold"));

	vm_remove(w, "gold", false);

	cr_expect_eq(red()->n_templates, 0);
}

Test(projects, a_uuid_returns_to_its_project_and_its_quota)
{
	w = world_new(3);
	limit("vms", 1);
	add("a", "red", false);
	vm_remove(w, "a", false);
	cr_assert_eq(project_of_uuid(w->c, uuid_of("a")), red());
	cr_assert_eq(add("b", "red", false), HV_OK);

	cr_expect_eq(add("a", "", false), HV_LIMIT);
	cr_assert_eq(add("a", "", true), HV_OK, "a restored configuration meets no quota");

	cr_expect_str_eq(vm(w, "a")->project, "red");
	cr_expect_eq(cluster_projects(w->c)->n_former, 0);
}

Test(projects, a_namesake_inherits_no_former_vm)
{
	w = world_new(3);
	limit("vms", 1);
	add("a", "red", false);
	cr_assert_eq(remove_red(), HV_REFUSED);
	vm_remove(w, "a", false);

	cr_assert_eq(remove_red(), HV_OK);
	cr_expect_eq(cluster_projects(w->c)->hash, 0);
	limit("vms", 1);

	cr_expect_null(project_of_uuid(w->c, uuid_of("a")));
}

static void leave(unsigned number, char *project, bool has_backups)
{
	char uuid[16];

	snprintf(uuid, sizeof(uuid), "%05u", 99999 - number);
	w->c->index++;
	former_vm_add(
	    w->c, &(struct vm){
		      .uuid = uuid, .name = "x", .project = project, .had_backups = has_backups});
}

Test(projects, a_busy_one_pushes_out_its_own_former_vms_without_backups)
{
	w = world_new(3);
	limit("vms", 1);
	put("blue", "vms", 1, NULL);
	leave(0, "blue", false);
	leave(1, "red", true);

	for (unsigned i = 2; i <= FORMER_VMS_MAX; i++)
		leave(i, "red", false);

	cr_expect_eq(cluster_projects(w->c)->n_former, FORMER_VMS_MAX);
	cr_expect(cluster_former_vm(w->c, "99999") && cluster_former_vm(w->c, "99998"));
	cr_expect_null(cluster_former_vm(w->c, "99997"));
}

/* ---- quotas */

Test(projects, a_vm_counts_from_the_beginning_of_its_task)
{
	w = world_new(3);
	limit("disk_mib", 3072);
	cr_assert_eq(create("a", 2ULL << 30), HV_OK);

	cr_expect_eq(create("b", 1025ULL << 20), HV_LIMIT);

	cr_expect_str_eq(w->text, "project 'red' would exceed its quota of disk: it uses 2 GiB, "
				  "this needs 1025 MiB more, and the limit is 3 GiB");
	cr_expect_eq(create("b", UINT64_MAX), HV_LIMIT);
	cr_expect_eq(create("b", 1ULL << 30), HV_OK);
	cr_expect_eq(create("b", 1ULL << 30), HV_EXISTS);
}

Test(projects, a_new_vm_whose_disks_turn_out_too_large_is_undone)
{
	hv_op_id task;

	w = world_new(3);
	limit("disk_mib", 100);
	create("db", 0);
	task = w->op;
	run_until("files-make");

	found(101, 101, 0);

	cr_assert(is_at("files-undo"));
	succeed(NULL);
	cr_expect_eq(op(w, task)->rc, HV_LIMIT);
	cr_expect_null(db());
}

Test(projects, memory_counts_in_a_task_and_while_it_waits_for_a_start)
{
	db_with_limit("memory_mib", 2048);
	cr_assert_eq(change(2049, 0), HV_LIMIT);

	cr_assert_eq(change(2000, 0), HV_OK);
	cr_expect_eq(add("a", "red", false), HV_LIMIT);
	run_until("change-apply");
	found(0, 0, 2000);

	cr_expect(!db()->task && db()->mem_mib == 1);
	cr_expect_eq(used().memory_mib, 2000);
}

Test(projects, a_failed_task_gives_its_room_back)
{
	db_with_limit("disk_mib", 200);
	change(0, 100);
	cr_assert_eq(used().disk_mib, 200);

	result_of(w, running(w, OP_TASK_STEP, 0), HV_IO, RUNNING, "full");

	cr_expect_eq(used().disk_mib, 100);
}

Test(projects, a_resize_is_judged_by_what_the_host_has_measured)
{
	Hv__DiskResize d = HV__DISK_RESIZE__INIT;
	const struct operation *task;

	db_with_limit("disk_mib", 200);
	task = begin("resize", &d.base);

	found(150, 201, 0);

	cr_expect(!db()->task && task->rc == HV_LIMIT);
	cr_expect_eq(used().disk_mib, 150);
}

Test(projects, the_growth_of_a_disk_is_judged_at_once)
{
	Hv__DiskResize d = HV__DISK_RESIZE__INIT;

	db_with_limit("disk_mib", 200);
	d.relative = true;
	d.bytes = 101 << 20;
	cr_expect_eq(send_task("db", "resize", &d.base, NULL), HV_LIMIT);
	d.bytes = 100 << 20;
	cr_expect_eq(send_task("db", "resize", &d.base, NULL), HV_OK);
}

Test(projects, a_disk_that_only_snapshots_keep_still_counts)
{
	db_with_limit("disk_mib", 120);
	change(0, 0);
	run_until("change-apply");
	found(10, 0, 0);
	cr_assert_eq(used().disk_mib, 100);

	cr_expect_eq(change(0, 21), HV_LIMIT);
	cr_assert_eq(change(0, 20), HV_OK);
	run_until("change-apply");
	found(30, 0, 0);

	cr_expect_eq(used().disk_mib, 120);
}

Test(projects, a_revert_to_larger_disks_leaves_the_vm_running)
{
	const struct operation *task;

	db_with_limit("disk_mib", 120);
	task = ask(ACTION(REVERT), "a");
	inspected(WHOLE, "/2");
	run_until("snapshot-branch");

	found(0, 121, 0);
	finish();

	cr_expect_eq(task->rc, HV_LIMIT);
	cr_expect(db()->state == VM_RUNNING && file("/2")->attached);
}

Test(projects, above_a_quota_only_its_growth_is_refused)
{
	Hv__SnapshotTask d = HV__SNAPSHOT_TASK__INIT;

	db_with_limit("snapshots", 1);
	d.name = "c";

	cr_expect_eq(send_task("db", "snapshot", &d.base, NULL), HV_LIMIT);
	cr_expect_eq(add("a", "red", false), HV_OK);
	ask(ACTION(REVERT), "a");
	cr_expect_eq(assign("red", "db", 1), HV_BUSY);
}

Test(projects, a_restored_vm_joins_while_its_snapshots_are_compared)
{
	restore(HV_LEVEL);
	limit("vms", 0);
	vm_start(w, "db", "");
	cr_assert(db()->task);

	cr_expect_eq(assign("red", "db", 100), HV_OK, "%s", w->text);
}

Test(projects, a_failover_meets_no_quota)
{
	w = world_with_web1(3, 3);
#define X(amount) limit(#amount, 0);
	PROJECT_AMOUNTS(X)
#undef X
	cr_assert_eq(assign("red", "web1", 100), HV_OK);

	view(w, "12", "", false);
	all_succeed(w);

	cr_expect(vm(w, "web1")->state == VM_RUNNING && vm(w, "web1")->node != 3);
}
