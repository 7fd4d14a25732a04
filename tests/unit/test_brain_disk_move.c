/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The task "move", which takes disks to another storage: BEFORE / EVENT / AFTER. */
#include "proto/diskmove.pb-c.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "resource/controller/task/task_kind.h"
#include "resource/placement/fitness.h"
#include "tests/unit/brain_world.h"

#include <criterion/criterion.h>

#define WEB1 vm(w, "web1")
#define assert_at(name) cr_assert_str_eq(WEB1->task->step, "move-" name)

static struct world *w;
static hv_op_id id;

static void done(void)
{
	world_free(w);
}

TestSuite(brain_disk_move, .fini = done);

static void ask_move(size_t disks, bool shared)
{
	_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	for (size_t i = 0; i < disks; i++) {
		Hv__MovedVolume *v = MESSAGE_NEW(moved_volume);

		v->device = hv_xasprintf("vd%c", (int)('a' + i));
		v->from = hv_xasprintf("/old/%s", v->device);
		v->to = hv_xasprintf("/new/%s", v->device);
		v->from_shared = shared;
		MESSAGE_APPEND(move, volumes, v);
	}
	message_set(&move->place, "/new");
	move->shared = shared;
	task.name = "web1";
	task.kind = "move";
	task.data = message_pack(&move->base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	command(w, &cmd);
	free(task.data.data);
	id = w->op;
}

/* As a host would answer the present step. */
static void answer(enum hv_rc rc, const char *next)
{
	_cleanup_task_data_ Hv__DiskMove *move = task_data(WEB1, &hv__disk_move__descriptor);
	const struct operation *job = running(w, OP_TASK_STEP, 0);
	Hv__StepDefinition definition = HV__STEP_DEFINITION__INIT;
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	cr_assert(job, "no job at %s", WEB1->task->step);
	if (rc == HV_OK && task_at(WEB1, WEB1->node ? "move-switch" : "move-copy")) {
		move->volumes[move->at]->switched = true;
		definition.xml = "<domain>moved</domain>";
		definition.mem_mib = definition.vcpus = 1;
		definition.storage = &move->place;
		definition.n_storage = 1;
		changes.definition = &definition;
		changes.data = message_pack(&move->base);
	}
	changes.next = (char *)next;
	r.op = job->id;
	r.attempt = job->attempt;
	r.node = job->node;
	r.rc = rc;
	r.text = rc ? "it went wrong" : "";
	r.observed = !WEB1->node			     ? ABSENT
		     : task_at(WEB1, "move-switch") || *next ? PAUSED
							     : RUNNING;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
	free(changes.data.data);
}

/* These steps come in this order, and succeed. */
static void pass(const char *steps)
{
	_cleanup_free_ char *list = hv_xstrdup(steps);

	for (char *rest = list, *name; (name = strsep(&rest, " "));) {
		cr_assert(WEB1->task, "the task has ended before %s", name);
		cr_assert_str_eq(WEB1->task->step + strlen("move-"), name);
		answer(HV_OK, "");
	}
}

static void moving(size_t disks, bool shared, const char *steps)
{
	w = world_with_web1(3, 2);
	ask_move(disks, shared);
	pass(steps);
}

static void assert_ended(enum hv_rc rc, const char *words)
{
	cr_assert(!WEB1->task && op(w, id)->rc == rc, "%s", op(w, id)->text);
	cr_assert(strstr(op(w, id)->text, words), "%s", op(w, id)->text);
	cr_assert_eq(codes_among(op(w, id)->codes, CODE_LEFTOVER, op(w, id)->text),
		     codes_among(0, CODE_LEFTOVER, op(w, id)->text), "%s", op(w, id)->text);
}

static void fail_over(void)
{
	view(w, "13", "", false);
	fence_result(w, 2, HV_OK);
	cr_assert(!running(w, OP_TASK_STEP, 0), "the start comes first");
	result(w, "web1", HV_OK, RUNNING);
}

Test(brain_disk_move, it_needs_level_15)
{
	w = world_of_level(3, 14);
	running_vm(w, "web1", 1);
	ask_move(1, true);
	cr_assert(w->rc != HV_OK && !WEB1->task && strstr(w->text, "moving disks"), "%s", w->text);
}

Test(brain_disk_move, a_request_without_a_plan_is_refused)
{
	w = world_with_web1(3, 2);
	ask_move(0, true);
	cr_assert_eq(w->rc, HV_BAD_INPUT);
}

Test(brain_disk_move, each_old_disk_goes_after_its_switch_and_one_that_is_needed_stays)
{
	moving(2, true, "check begin copy switch resume drop copy switch resume");
	answer(HV_REFUSED, "");
	assert_ended(HV_OK,
		     "vda is now /new/vda; vdb is now /new/vdb; /old/vdb is kept (something");
	assert_vm(w, "web1", VM_RUNNING, 2);
}

Test(brain_disk_move, the_pauses_for_the_switches_do_not_end_the_uptime)
{
	uint64_t started_us;

	moving(2, true, "check begin");
	started_us = WEB1->since_us;
	tick(w, 5000);
	pass("copy switch resume drop copy switch resume drop");
	assert_vm(w, "web1", VM_RUNNING, 2);
	cr_assert_eq(WEB1->ran_since_us, started_us);
	cr_assert_eq(WEB1->reason.code, REASON_TASK_ENDED);
	fail_over();
	cr_assert_eq(WEB1->ran_since_us, 0);
}

Test(brain_disk_move, a_failed_copy_is_undone_and_earlier_disks_stay_moved)
{
	moving(2, true, "check begin copy switch resume drop");
	answer(HV_IO, "");
	pass("abort undo");
	assert_ended(HV_IO, "it went wrong; vda is now /new/vda; vdb stays where it was");
}

Test(brain_disk_move, a_cancel_that_comes_too_late_for_one_disk_spares_the_next)
{
	moving(2, true, "check begin");
	op_cancel_cmd(w, id);
	pass("copy switch resume drop abort undo");
	assert_ended(HV_CANCELLED, "vdb stays");
}

Test(brain_disk_move, a_pivot_that_only_seemed_to_fail_is_finished)
{
	moving(1, true, "check begin copy");
	answer(HV_HYPERVISOR, "");
	assert_at("abort");
	answer(HV_OK, "move-switch");
	cr_assert(WEB1->state == VM_PAUSED && !WEB1->op);
	pass("switch resume drop");
	assert_ended(HV_OK, "vda is now");
}

Test(brain_disk_move, a_host_that_dies_in_the_switch_leaves_the_vm_on_its_old_disk)
{
	moving(1, true, "check begin copy");
	fail_over();
	pass("undo");
	assert_ended(HV_TRY_AGAIN, "vda stays");
}

Test(brain_disk_move, a_host_that_dies_after_the_switch_leaves_the_vm_on_its_new_disk)
{
	moving(1, true, "check begin copy switch");
	fail_over();
	pass("drop");
	assert_ended(HV_OK, "vda is now");
}

Test(brain_disk_move, no_other_host_deletes_a_local_file)
{
	moving(1, false, "check begin");
	fail_over();
	assert_ended(HV_TRY_AGAIN, "delete /new/vda on host2");
}

Test(brain_disk_move, a_stopped_vm_is_tied_to_the_host_that_has_made_its_local_disk)
{
	hv_node_id host;

	w = world_new(3);
	vm_add(w, "web1", 256, 0, false);
	ask_move(1, false);
	host = running(w, OP_TASK_STEP, 0)->node;
	pass("check begin copy");
	cr_assert(fitness_disk_host(WEB1) == host && WEB1->fitness.disk_places == 1);
	cr_assert_eq(running(w, OP_TASK_STEP, 0)->node, host);
	pass("drop-own");
	assert_ended(HV_OK, "vda is now");
}
