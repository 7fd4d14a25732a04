/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hosts' verdicts on next definitions, and what placement makes of them: BEFORE / EVENT / AFTER. */
#include "clusterd/jobs/device_terms.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/snapshot.pb-c.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/forecast/remedy.h"
#include "resource/forecast/survive.h"
#include "resource/forecast/survive_bound.h"
#include "resource/placement/fitness.h"
#include "resource/placement/placement.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define NO_BRIDGE "bridge br7 does not exist"
#define OWN "/srv/own"

static struct world *w;

static void setup(void)
{
	w = world_with_web1(3, 1);
}

static void teardown(void)
{
	world_free(w);
}

TestSuite(fitness, .init = setup, .fini = teardown);

/* `obstacle` NULL: the host withdraws its verdict. */
static void says_of(hv_node_id id, const char *name, uint64_t definition, const char *obstacle)
{
	Hv__VmFitness seen = HV__VM_FITNESS__INIT, *list[] = {&seen};
	Hv__FitnessSeen body = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	seen.uuid = (char *)uuid_of(name);
	seen.definition = definition;
	seen.obstacle = (char *)(obstacle ? obstacle : "");
	seen.withdrawn = !obstacle;
	seen.disk_places = 1;
	body.vms = list;
	body.n_vms = 1;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &body;
	step(w, &ev, id);
}

static void says(hv_node_id id, const char *name, const char *obstacle)
{
	says_of(id, name, vm_definition(vm(w, name)), obstacle);
}

static void verdicts(const char *host1, const char *host2, const char *host3)
{
	says(1, "web1", host1);
	says(2, "web1", host2);
	says(3, "web1", host3);
}

static enum fitness of(const char *name, hv_node_id id)
{
	return fitness_of(w->c, vm(w, name), node(w, id), NULL);
}

static void lose_host1(void)
{
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
}

static void change_places(const char *name, char **places, size_t count)
{
	Hv__VmDefinition d = HV__VM_DEFINITION__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	d.node = 1;
	d.uuid = (char *)uuid_of(name);
	d.epoch = vm(w, name)->epoch;
	d.storage = places;
	d.n_storage = count;
	d.changes = "<changes/>";
	ev.body_case = HV__EVENT__BODY_VM_DEFINITION;
	ev.vm_definition = &d;
	step(w, &ev, 1);
}

Test(fitness, a_verdict_counts_for_its_definition_only)
{
	uint64_t former = vm_definition(vm(w, "web1"));

	cr_assert(of("web1", 2) == FITNESS_UNCHECKED && fitness_awaited(w->c, vm(w, "web1")));
	verdicts("", NO_BRIDGE, "");
	cr_assert(of("web1", 2) == FITNESS_UNFIT && of("web1", 3) == FITNESS_FIT);
	cr_assert_not(fitness_awaited(w->c, vm(w, "web1")));
	cr_assert(journal_has(w, "node host2", "fit", "unfit"));
	change_places("web1", NULL, 0);
	says_of(3, "web1", former, "");
	cr_assert(of("web1", 2) == FITNESS_UNCHECKED && of("web1", 3) == FITNESS_UNCHECKED);
	says(1, "web1", "");
	cr_assert(of("web1", 1) == FITNESS_FIT && of("web1", 3) == FITNESS_UNCHECKED);
}

Test(fitness, a_failover_skips_an_unfit_host_and_does_not_wait_for_an_unchecked_one)
{
	says(2, "web1", NO_BRIDGE);
	lose_host1();
	assert_vm(w, "web1", VM_STARTING, 3);
}

Test(fitness, a_vm_is_blocked_until_a_host_is_mended)
{
	verdicts("", NO_BRIDGE, NO_BRIDGE);
	lose_host1();
	assert_vm(w, "web1", VM_BLOCKED, 0);
	cr_assert(strstr(vm(w, "web1")->reason.text, "host2, host3: " NO_BRIDGE));
	says(3, "web1", "");
	assert_vm(w, "web1", VM_STARTING, 3);
}

static void assert_cause_at(uint32_t level, const char *expected)
{
	_cleanup_free_ char *why = NULL;

	world_free(w);
	w = world_of_level(7, level);
	running_vm(w, "web1", 1);
	for (hv_node_id id = 2; id <= 7; id++)
		says(id, "web1", NO_BRIDGE);
	view(w, "234567", "", false);
	all_succeed(w);
	why = placement_why_none(w->c, vm(w, "web1"), false);
	cr_assert(strstr(why, expected), "%s", why);
}

Test(fitness, many_hosts_do_not_bury_the_cause)
{
	assert_cause_at(19, "host2, host3, host4 and 3 more: " NO_BRIDGE);
	assert_cause_at(18, "host2, host3, host4, host5, host6, host7: " NO_BRIDGE);
}

Test(fitness, an_administrators_start_is_tried_and_shows_the_real_error)
{
	hv_op_id request;

	verdicts("", NO_BRIDGE, NO_BRIDGE);
	lose_host1();
	vm_start(w, "web1", "");
	request = w->op;
	for (hv_node_id id = 2; id <= 3; id++) {
		assert_vm(w, "web1", VM_STARTING, id);
		result_of(w, vm_op(w, "web1"), HV_HYPERVISOR, ABSENT, "Cannot get interface MTU");
	}
	cr_assert(strstr(op(w, request)->text, "Cannot get interface MTU"));
}

Test(fitness, a_withdrawn_verdict_leads_to_tries_on_all_hosts)
{
	verdicts("", NO_BRIDGE, NO_BRIDGE);
	lose_host1();
	cr_assert(placement_but_for_verdict(w->c, vm(w, "web1"), node(w, 3)));
	says(3, "web1", NULL);
	says(3, "web1", NO_BRIDGE);
	assert_vm(w, "web1", VM_STARTING, 3);
	result(w, "web1", HV_HYPERVISOR, ABSENT);
	assert_vm(w, "web1", VM_STARTING, 2);
}

Test(fitness, a_vm_waits_for_room_on_a_fit_host)
{
	vm_add(w, "big", 8192, 0, false);
	vm_start(w, "big", "host3");
	all_succeed(w);
	verdicts("", NO_BRIDGE, "");
	lose_host1();
	assert_vm(w, "web1", VM_BLOCKED, 0);
	cr_assert_not(placement_but_for_verdict(w->c, vm(w, "web1"), node(w, 2)));
}

Test(fitness, a_start_prefers_a_fit_host_unless_another_is_named)
{
	verdicts(NO_BRIDGE, NO_BRIDGE, "");
	vm_stop(w, "web1", true);
	all_succeed(w);
	vm_start(w, "web1", "");
	assert_vm(w, "web1", VM_STARTING, 3);
	vm_stop(w, "web1", true);
	all_succeed(w);
	vm_start(w, "web1", "host2");
	assert_vm(w, "web1", VM_STARTING, 2);
}

Test(fitness, a_drain_prefers_a_fit_host_and_then_has_the_others_checked_afresh)
{
	verdicts("", NO_BRIDGE, "");
	node_drain(w, "host1");
	cr_assert_eq(vm(w, "web1")->target, 3);
	result_of(w, vm_op(w, "web1"), HV_OBSTACLE, RUNNING, "the CPU lacks aes");
	cr_assert_eq(vm(w, "web1")->target, 2);
}

Test(fitness, a_vm_is_not_shut_down_for_a_move_to_an_unfit_host)
{
	verdicts("", NO_BRIDGE, NO_BRIDGE);
	vm_set(w, "web1", "live_migration", "off");
	node_drain(w, "host1");
	assert_vm(w, "web1", VM_RUNNING, 1);
	cr_assert(strstr(node(w, 1)->reason.text, NO_BRIDGE));
	says(3, "web1", "");
	assert_vm(w, "web1", VM_STOPPING, 1);
}

Test(fitness, a_broken_next_definition_does_not_stop_a_live_migration)
{
	verdicts(NO_BRIDGE, NO_BRIDGE, NO_BRIDGE);
	rule_add(w, "there", HV__RULE_KIND__RULE_NODES, "web1", "host3", true);
	cr_assert_eq(vm(w, "web1")->target, 3);
}

Test(fitness, an_asked_migration_is_tried_but_a_preference_is_not)
{
	verdicts("", NO_BRIDGE, NO_BRIDGE);
	rule_add(w, "there", HV__RULE_KIND__RULE_NODES, "web1", "host3", false);
	assert_vm(w, "web1", VM_RUNNING, 1);
	vm_migrate(w, "web1", "");
	cr_assert_eq(vm(w, "web1")->target, 3);
	result_of(w, vm_op(w, "web1"), HV_OBSTACLE, RUNNING, NO_BRIDGE);
	cr_assert_eq(vm(w, "web1")->target, 2);
}

Test(fitness, a_group_goes_where_all_of_it_can_start)
{
	running_vm(w, "db", 1);
	rule_add(w, "pair", HV__RULE_KIND__RULE_TOGETHER, "db web1", "", true);
	says(2, "web1", NO_BRIDGE);
	lose_host1();
	assert_vm(w, "db", VM_STARTING, 3);
	assert_vm(w, "web1", VM_STARTING, 3);
}

Test(fitness, nothing_is_kept_while_the_gate_is_closed)
{
	world_free(w);
	w = world_of_level(3, 6);
	running_vm(w, "web1", 1);
	says(2, "web1", NO_BRIDGE);
	cr_assert(!node(w, 2)->fitness_bit && !fitness_awaited(w->c, vm(w, "web1")));
	lose_host1();
	assert_vm(w, "web1", VM_STARTING, 2);
}

/* ---- disks in a folder of which each host has its own */

static void show_own_folder(hv_node_id id)
{
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list[] = {&sight};
	Hv__StorageShown body = HV__STORAGE_SHOWN__INIT;
	_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);
	Hv__Event ev = HV__EVENT__INIT;

	sight.place = OWN;
	sight.marker = 100 + id;
	body.boot_id = boot;
	body.sights = list;
	body.n_sights = 1;
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &body;
	step(w, &ev, id);
}

static void run_local_vm(const char *host)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd m = HV__VM_ADD__INIT;

	m.name = "db";
	m.uuid = (char *)uuid_of("db");
	m.xml = "<domain/>";
	m.mem_mib = m.vcpus = 1;
	m.storage = (char *[]){OWN};
	m.n_storage = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &m;
	command(w, &cmd);
	for (hv_node_id id = 1; id <= 3; id++) {
		show_own_folder(id);
		says(id, "db", "");
	}
	cr_assert_eq(of("db", 2), FITNESS_FIT, "it has not run anywhere yet");
	vm_start(w, "db", host);
	all_succeed(w);
}

Test(fitness, a_file_of_the_same_name_is_not_the_disk)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;

	run_local_vm("host1");
	cr_assert(of("db", 1) == FITNESS_FIT && of("db", 2) == FITNESS_UNFIT);
	vm_migrate(w, "db", "host2");
	cr_assert(w->rc == HV_REFUSED && strstr(w->text, "its disk is on host1"), "%s", w->text);
	lose_host1();
	vm_start(w, "db", "");
	assert_vm(w, "db", VM_BLOCKED, 0);
	vm_start(w, "db", "host2");
	cr_assert(w->rc == HV_REFUSED && strstr(w->hint, "--force"));
	start.name = "db";
	start.node = "host2";
	start.force = true;
	cmd.body_case = HV__COMMAND__BODY_VM_START;
	cmd.vm_start = &start;
	command(w, &cmd);
	all_succeed(w);
	assert_vm(w, "db", VM_RUNNING, 2);
	cr_assert_eq(of("db", 3), FITNESS_UNFIT);
}

static hv_node_id host_of_change(const char *name, const char *new_file)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	uint8_t data[64];

	change.new_file = (char *)new_file;
	task.name = (char *)name;
	task.kind = "change";
	task.data = (ProtobufCBinaryData){hv__vm_change__pack(&change, data), data};
	task.claims = &change.new_file;
	task.n_claims = *new_file != '\0';
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	return vm(w, name)->task->node;
}

static void stop(const char *name)
{
	vm_stop(w, name, false);
	all_succeed(w);
}

Test(fitness, a_local_disk_still_ties_its_vm_when_another_place_is_added)
{
	run_local_vm("host1");
	change_places("db", (char *[]){"/a", OWN}, 2);
	cr_assert(vm(w, "db")->n_storage == 2 && fitness_lacks_disk(w->c, vm(w, "db"), node(w, 2)));
}

Test(fitness, level_7_kept_the_bits_of_the_former_places)
{
	world_free(w);
	w = world_of_level(3, 7);
	run_local_vm("host1");
	change_places("db", (char *[]){"/a", OWN}, 2);
	cr_assert_eq(vm(w, "db")->fitness.disk_places, 1);
}

Test(fitness, a_disk_in_a_folder_that_may_be_local_is_made_where_the_vm_ran)
{
	running_vm(w, "b", 2);
	stop("b");
	cr_assert_eq(host_of_change("b", "/var/local/b2.qcow2"), 2);
}

Test(fitness, a_stopped_vm_is_changed_where_its_local_disk_is)
{
	run_local_vm("host3");
	stop("db");
	cr_assert_eq(host_of_change("db", ""), 3);
}

static void finish_task(const char *name)
{
	while (vm(w, name)->task)
		result_of(w, cluster_op(w->c, vm(w, name)->task->step_op), HV_OK, ABSENT, "");
}

Test(fitness, a_stopped_vm_follows_its_first_local_disk_while_its_last_host_is_away)
{
	hv_node_id maker;

	stop("web1");
	view(w, "23", "", false);
	maker = host_of_change("web1", OWN "/b2.qcow2");
	cr_assert_eq(fitness_disk_host(vm(w, "web1")), 1, "the disk has not been made yet");
	while (strcmp(vm(w, "web1")->task->step, "change-apply") != 0) {
		maker = vm(w, "web1")->task->node;
		result_of(w, cluster_op(w->c, vm(w, "web1")->task->step_op), HV_OK, ABSENT, "");
	}
	finish_task("web1");
	cr_assert(maker != 1 && fitness_disk_host(vm(w, "web1")) == maker);
	vm_start(w, "web1", maker == 2 ? "host3" : "host2");
	all_succeed(w);
	stop("web1");
	cr_assert_eq(fitness_disk_host(vm(w, "web1")), 5 - maker, "a later run counts");
}

Test(fitness, local_disks_of_a_vm_are_not_made_on_two_hosts)
{
	run_local_vm("host1");
	stop("db");
	lose_host1();
	cr_assert_neq(host_of_change("db", OWN "/b2.qcow2"), 1);
	result_of(w, cluster_op(w->c, vm(w, "db")->task->step_op), HV_OK, ABSENT, "");
	cr_assert_null(vm(w, "db")->task, "it has ended after the check");
	cr_assert_eq(cluster_op(w->c, w->op)->rc, HV_REFUSED);
	cr_assert_eq(fitness_disk_host(vm(w, "db")), 1);
	host_of_change("db", "");
	finish_task("db");
	cr_assert_eq(cluster_op(w->c, w->op)->rc, HV_OK, "a change without files goes on");
}

static void succeed_until(const char *name, const char *wanted)
{
	while (vm(w, name)->task && strcmp(vm(w, name)->task->step, wanted) != 0)
		result_of(w, cluster_op(w->c, vm(w, name)->task->step_op), HV_OK, ABSENT, "");
	cr_assert(vm(w, name)->task);
}

static void assert_ended(const char *name, hv_op_id op, const char *why)
{
	const struct vm_task *t = vm(w, name)->task;

	cr_assert_null(t, "%s is sent to host%u", t ? t->step : "", t ? t->node : 0);
	cr_assert_neq(cluster_op(w->c, op)->rc, HV_OK);
	cr_assert(strstr(cluster_op(w->c, op)->text, why), "%s", cluster_op(w->c, op)->text);
}

Test(fitness, a_local_disk_is_made_on_the_host_that_has_checked_its_name)
{
	hv_node_id checker;

	vm_add(w, "new", 1, 0, false);
	all_succeed(w);
	checker = host_of_change("new", OWN "/b2.qcow2");
	succeed_until("new", "change-create");
	cr_assert_eq(vm(w, "new")->task->node, checker);
}

Test(fitness, no_other_host_makes_or_deletes_the_new_local_disk_of_a_host_that_dies)
{
	hv_op_id op;

	stop("web1");
	cr_assert_eq(host_of_change("web1", OWN "/b2.qcow2"), 1);
	op = w->op;
	succeed_until("web1", "change-create");
	lose_host1();
	assert_ended("web1", op, "b2.qcow2 was checked on host1");
}

Test(fitness, a_new_local_disk_is_not_undone_on_the_host_of_the_failover)
{
	hv_op_id op;

	host_of_change("web1", OWN "/b2.qcow2");
	op = w->op;
	while (strcmp(vm(w, "web1")->task->step, "change-create") != 0)
		result_of(w, cluster_op(w->c, vm(w, "web1")->task->step_op), HV_OK, RUNNING, "");
	lose_host1();
	result_of(w, vm_op(w, "web1"), HV_OK, RUNNING, "");
	assert_ended("web1", op, "the VM ended before it was changed");
	cr_assert(journal_has(w, "vm web1", "change", "not cleaned up"));
	cr_assert_eq(vm(w, "web1")->state, VM_RUNNING);
}

static hv_op_id begin_task(Hv__VmTask task, const ProtobufCMessage *data)
{
	Hv__Command cmd = HV__COMMAND__INIT;

	task.data = message_pack(data);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	free(task.data.data);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	return w->op;
}

static Hv__VmTask task_of_db(char *kind, char *host)
{
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = "db";
	task.kind = kind;
	task.node = host;
	return task;
}

#define ON_HOST1 "VM 'db' has a disk on host1 only"

Test(fitness, no_other_host_deletes_the_local_disks_of_a_vm)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;
	hv_op_id op;

	run_local_vm("host1");
	stop("db");
	op = begin_task(task_of_db("delete", ""), &files.base);
	succeed_until("db", "files-delete");
	cr_assert_eq(vm(w, "db")->task->node, 1);
	lose_host1();
	assert_ended("db", op, ON_HOST1);
	assert_ended("db", begin_task(task_of_db("delete", ""), &files.base), ON_HOST1);
}

Test(fitness, no_other_host_grows_a_local_disk)
{
	Hv__DiskResize resize = HV__DISK_RESIZE__INIT;
	hv_op_id op;

	run_local_vm("host1");
	stop("db");
	op = begin_task(task_of_db("resize", ""), &resize.base);
	succeed_until("db", "resize-grow");
	lose_host1();
	assert_ended("db", op, ON_HOST1);
}

Test(fitness, no_other_host_takes_a_snapshot_of_a_local_disk)
{
	Hv__SnapshotTask d = HV__SNAPSHOT_TASK__INIT;

	run_local_vm("host1");
	stop("db");
	lose_host1();
	d.action = HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE;
	d.name = "s1";
	assert_ended("db", begin_task(task_of_db("snapshot", ""), &d.base), ON_HOST1);
}

Test(fitness, no_other_host_exports_a_local_disk)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;

	run_local_vm("host1");
	stop("db");
	assert_ended("db", begin_task(task_of_db("export", "host2"), &files.base), ON_HOST1);
	begin_task(task_of_db("export", "host1"), &files.base);
	cr_assert_eq(vm(w, "db")->task->node, 1);
}

Test(fitness, no_other_host_copies_a_local_disk_for_a_clone)
{
	Hv__VmTask task = task_of_db("clone", "host2");
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmAdd copy = HV__VM_ADD__INIT;

	run_local_vm("host1");
	stop("db");
	task.name = copy.name = "copy";
	task.other = "db";
	task.create = &copy;
	task.new_uuid = true;
	copy.uuid = (char *)uuid_of("copy");
	copy.xml = "<domain/>";
	copy.mem_mib = copy.vcpus = 1;
	begin_task(task, &files.base);
	succeed_until("copy", "files-make");
	cr_assert_eq(vm(w, "copy")->task->node, 1);
	lose_host1();
	cr_assert_str_eq(vm(w, "copy")->task->step, "files-undo");
	cr_assert(strstr(vm(w, "copy")->task->text, ON_HOST1));
}

Test(fitness, no_host_is_said_to_have_a_disk_that_it_may_lack)
{
	char why[FITNESS_WHY_SIZE];

	run_local_vm("host2");
	says(2, "db", "the file does not exist");
	fitness_of(w->c, vm(w, "db"), node(w, 3), why);
	cr_assert_str_eq(why, "it is tied to host2, because " OWN " is not shared");
}

Test(fitness, survive_judges_a_forced_start_on_its_host)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	struct survive_verdict verdict;
	struct image *state;

	run_local_vm("host2");
	stop("db");
	set(w, "survive", "1");
	says(2, "db", "the file does not exist");
	start.name = "db";
	start.node = "host3";
	start.force = true;
	cmd.actor = "root";
	cmd.body_case = HV__COMMAND__BODY_VM_START;
	cmd.vm_start = &start;
	ev.body_case = HV__EVENT__BODY_COMMAND;
	ev.command = &cmd;
	state = brain_encode(w->c);
	verdict = survive_judge(state, &ev, NULL, NULL);
	cr_assert(verdict.text && strstr(verdict.text, "if host3 fails"), "%s", verdict.text);
	survive_verdict_done(&verdict);
	image_unref(state);
}

static void runs_with(const char *name, char *models)
{
	Hv__VmHostDevices seen = HV__VM_HOST_DEVICES__INIT;
	Hv__FitnessSeen body = HV__FITNESS_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	seen.uuid = (char *)uuid_of(name);
	seen.definition = vm_definition(vm(w, name));
	seen.models = models;
	body.devices = &seen;
	ev.body_case = HV__EVENT__BODY_FITNESS_SEEN;
	ev.fitness_seen = &body;
	step(w, &ev, vm(w, name)->node);
}

static void runs_with_gpu(const char *name)
{
	runs_with(name, "pci/0000:65:00.0=10de:20b5:030200");
}

Test(fitness, two_vms_may_share_a_scsi_unit)
{
	running_vm(w, "web2", 2);
	runs_with("web1", "scsi/2:0:1:0=LIO:disk:naa5");
	runs_with("web2", "scsi/2:0:1:0=LIO:disk:naa5");
	verdicts("", "", "");
	cr_assert_eq(of("web1", 2), FITNESS_FIT);
}

Test(fitness, two_vms_do_not_count_on_one_card)
{
	_cleanup_(survive_bound_done) struct survive_bound bound = {0};

	running_vm(w, "web2", 2);
	verdicts("", "", "");
	runs_with_gpu("web1");
	runs_with_gpu("web2");
	cr_assert(of("web1", 2) == FITNESS_UNFIT && of("web1", 3) == FITNESS_UNCHECKED);
	bound = survive_bound(w->c, 2);
	cr_assert_eq(bound.n_doubts, 2);
	lose_host1();
	assert_vm(w, "web1", VM_STARTING, 3);
	cr_assert_eq(of("web2", 3), FITNESS_UNFIT);
}

Test(fitness, during_an_upgrade_a_card_counts_only_on_the_last_host)
{
	world_free(w);
	w = world_of_level(3, 18);
	running_vm(w, "web1", 1);
	runs_with_gpu("web1");
	cr_assert_null(vm(w, "web1")->fitness.devices);
	lose_host1();
	for (hv_node_id id = 1; id <= 3; id++)
		cr_assert_eq(device_terms(w->c, vm(w, "web1"), id).unknown,
			     id == 1 ? HV__DEVICE_TERMS__UNKNOWN__TAKE
				     : HV__DEVICE_TERMS__UNKNOWN__REFUSE);
}

Test(fitness, a_restart_alone_is_no_remedy_for_a_cpu_model_of_another_vendor)
{
	struct what_if_vm stuck = {0};

	report_vendors(w, "IAA");
	verdicts("", "the CPU lacks hle", "the CPU lacks hle");
	node_drain(w, "host1");
	cr_assert(remedy_stuck(w->c, vm(w, "web1"), &stuck));
	cr_expect(strstr(stuck.why, "cpu_model=cluster"), "%s", stuck.why);
	cr_expect(strstr(stuck.remedy, "web1 cpu_model=cluster"), "%s", stuck.remedy);
	free(stuck.why);
	free(stuck.remedy);
}
