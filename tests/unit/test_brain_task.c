/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VM tasks, with the kind "change": BEFORE / EVENT / AFTER. */
#include "tests/unit/brain_world.h"

#include "clusterd/views/view_items.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"

#include <criterion/criterion.h>

#define assert_step(name) cr_assert_str_eq(vm(w, "web1")->task->step, name)

static struct world *w;
static hv_op_id task_op;

static hv_op_id add_disk(const char *name, bool skip_hosts)
{
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	uint8_t data[64];

	change.new_file = "/srv/new";
	change.skip_hosts = skip_hosts;
	task.name = (char *)name;
	task.kind = "change";
	task.data = (ProtobufCBinaryData){hv__vm_change__pack(&change, data), data};
	task.claims = &change.new_file;
	task.n_claims = 1;
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	return w->op;
}

static const struct operation *job(void)
{
	return running(w, OP_TASK_STEP, 0);
}

/* The step succeeds, with a definition of 2 GiB. */
static void applied(Hv__Observed seen)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	Hv__StepDefinition d = HV__STEP_DEFINITION__INIT;

	d.xml = "<new/>";
	d.mem_mib = 2048;
	d.vcpus = 2;
	changes.definition = &d;
	r.op = job()->id;
	r.attempt = job()->attempt;
	r.node = job()->node;
	r.observed = seen;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
}

static void devices_reported(void)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__VmDefinition d = HV__VM_DEFINITION__INIT;

	d.node = 1;
	d.uuid = (char *)uuid_of("web1");
	d.epoch = vm(w, "web1")->epoch;
	d.changes = "<changes/>";
	ev.body_case = HV__EVENT__BODY_VM_DEFINITION;
	ev.vm_definition = &d;
	step(w, &ev, 1);
}

static void free_world(void)
{
	world_free(w);
}

TestSuite(brain_task, .fini = free_world);

static void at_apply(void)
{
	w = world_with_web1(3, 1);
	task_op = add_disk("web1", true);
	result_of(w, job(), HV_OK, RUNNING, "");
	result_of(w, job(), HV_OK, RUNNING, "");
	assert_step("change-apply");
}

Test(brain_task, a_running_vm_keeps_its_size_until_it_ends)
{
	at_apply();
	applied(RUNNING);
	cr_assert_eq(op(w, task_op)->state, OP_DONE);
	cr_assert_str_eq((const char *)vm(w, "web1")->xml->data, "<new/>");
	cr_assert_neq(node(w, 1)->mem_used_mib, 2048);
	observed(w, 1, "web1", ABSENT, HV__CAUSE__CAUSE_CRASHED);
	cr_assert_eq(node(w, 1)->mem_used_mib, 2048);
}

Test(brain_task, the_first_error_is_the_outcome_after_the_undo)
{
	at_apply();
	result_of(w, job(), HV_HYPERVISOR, RUNNING, "no slot");
	assert_step("change-undo");
	result_of(w, job(), HV_OK, RUNNING, "deleted");
	cr_assert_eq(op(w, task_op)->rc, HV_HYPERVISOR);
	cr_assert_str_eq(op(w, task_op)->text, "no slot");
}

Test(brain_task, an_uncertain_step_is_repeated_on_its_host)
{
	at_apply();
	result_of(w, job(), HV_TIMEOUT, UNKNOWN, "");
	tick_due(w);
	assert_step("change-apply");
	cr_assert(job()->attempt == 2 && job()->node == 1);
}

Test(brain_task, status_names_a_task_that_is_stuck)
{
	_cleanup_message_ Hv__StatusResponse *status = MESSAGE_NEW(status_response);

	at_apply();
	for (size_t warnings = 0; warnings < 2; warnings++) {
		result_of(w, job(), HV_TIMEOUT, UNKNOWN, "the call hangs");
		tick_due(w);
		view_task_warnings(&(struct view){.c = w->c}, status);
		cr_assert_eq(status->n_warnings, warnings);
	}
	cr_assert(strstr(status->warnings[0], "at step change-apply on host1: the call hangs"));
}

Test(brain_task, a_failover_waits_for_the_step_that_changes_disks)
{
	at_apply();
	view(w, "23", "", false);
	cr_assert_eq(job()->node, 1);
	fence_result(w, 1, HV_OK);
	assert_vm(w, "web1", VM_PENDING, 0);
	applied(ABSENT);
	cr_assert_eq(vm(w, "web1")->state, VM_STARTING);
}

/* Another VM uses the folder of the new disk, and all hosts show the same marker in it. */
static void share_folder(void)
{
	Hv__StorageSight sight = HV__STORAGE_SIGHT__INIT, *list[] = {&sight};
	Hv__StorageShown shown = HV__STORAGE_SHOWN__INIT;
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	sight.place = "/srv";
	sight.marker = 7;
	add.name = "db";
	add.uuid = (char *)uuid_of("db");
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = add.n_storage = shown.n_sights = 1;
	add.storage = &sight.place;
	cmd.body_case = HV__COMMAND__BODY_VM_ADD;
	cmd.vm_add = &add;
	command(w, &cmd);
	shown.sights = list;
	for (hv_node_id id = 1; id <= 3; id++) {
		_cleanup_free_ char *boot = hv_xstrdup(node(w, id)->boot_id);
		Hv__Event ev = HV__EVENT__INIT;

		shown.boot_id = boot;
		ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
		ev.storage_shown = &shown;
		step(w, &ev, id);
	}
}

Test(brain_task, a_failover_goes_before_a_step_that_yields)
{
	at_apply();
	share_folder();
	result_of(w, job(), HV_HYPERVISOR, RUNNING, "");
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	cr_assert_null(job());
	result(w, "web1", HV_OK, RUNNING);
	assert_step("change-undo");
	cr_assert_eq(job()->node, vm(w, "web1")->node);
}

Test(brain_task, a_host_is_fenced_for_the_step_of_a_stopped_vm)
{
	w = world_new(3);
	vm_add(w, "web1", 512, 0, false);
	add_disk("web1", true);
	vm_start(w, "web1", "");
	view(w, "23", "", false);
	cr_assert_eq(job()->node, 1);
	fence_result(w, 1, HV_OK);
	cr_assert_eq(job()->node, 2);
	assert_vm(w, "web1", VM_PENDING, 0);
}

Test(brain_task, a_drain_waits)
{
	at_apply();
	node_drain(w, "host1");
	cr_assert_eq(op(w, w->op)->state, OP_RUNNING);
	assert_vm(w, "web1", VM_RUNNING, 1);
	applied(RUNNING);
	assert_vm(w, "web1", VM_MIGRATING, 1);
}

Test(brain_task, only_a_forced_stop_does_not_wait)
{
	at_apply();
	vm_stop(w, "web1", false);
	assert_vm(w, "web1", VM_RUNNING, 1);
	vm_stop(w, "web1", true);
	result_of(w, job(), HV_REFUSED, ABSENT, "the VM has ended");
	result(w, "web1", HV_OK, ABSENT);
	applied(ABSENT);
	assert_vm(w, "web1", VM_STOPPED, 0);
	cr_assert_eq(op(w, task_op)->state, OP_DONE);
}

Test(brain_task, outdated_devices_do_not_undo_the_definition)
{
	at_apply();
	devices_reported();
	cr_assert_null(vm(w, "web1")->changes);
	vm_stop(w, "web1", true);
	result(w, "web1", HV_OK, ABSENT);
	applied(ABSENT);
	devices_reported();
	cr_assert_null(vm(w, "web1")->changes);
}

Test(brain_task, other_requests_are_refused)
{
	at_apply();
	vm_lock(w, "web1", "backup");
	cr_assert_eq(w->rc, HV_BUSY);
	vm_migrate(w, "web1", "host2");
	cr_assert_eq(w->rc, HV_BUSY);
	vm_remove(w, "web1", true);
	cr_assert_eq(w->rc, HV_BUSY);
	vm_set(w, "web1", "managed", "off");
	cr_assert_eq(w->rc, HV_BUSY);
	op_cancel_cmd(w, task_op);
	cr_assert_eq(w->rc, HV_REFUSED);
	running_vm(w, "web2", 2);
	add_disk("web2", true);
	cr_assert_str_eq(w->text, "a task of VM 'web1' uses /srv/new");
}

Test(brain_task, a_cancelled_task_is_undone)
{
	w = world_with_web1(3, 1);
	task_op = add_disk("web1", true);
	result_of(w, job(), HV_OK, RUNNING, "");
	op_cancel_cmd(w, task_op);
	cr_assert(job()->cancel);
	result_of(w, job(), HV_CANCELLED, RUNNING, "");
	assert_step("change-undo");
	cr_assert_not(job()->cancel);
	result_of(w, job(), HV_OK, RUNNING, "");
	cr_assert_eq(op(w, task_op)->rc, HV_CANCELLED);
}

Test(brain_task, every_host_that_answers_is_checked)
{
	w = world_with_web1(3, 1);
	task_op = add_disk("web1", false);
	result_of(w, job(), HV_OK, RUNNING, "");
	result_of(w, job(), HV_OK, RUNNING, "");
	health(w, 2, false);
	result_of(w, job(), HV_REFUSED, ABSENT, "no bridge");
	cr_assert_str_eq(op(w, task_op)->text, "on host3: no bridge");
}

Test(brain_task, a_locked_vm_gets_no_task)
{
	w = world_with_web1(3, 1);
	vm_lock(w, "web1", "backup");
	add_disk("web1", true);
	cr_assert_eq(w->rc, HV_REFUSED);
}

Test(brain_task, the_gate_is_closed_at_level_3)
{
	w = world_of_level(3, 3);
	running_vm(w, "web1", 1);
	add_disk("web1", true);
	cr_assert_eq(w->rc, HV_REFUSED);
	cr_assert_null(vm(w, "web1")->task);
}
