/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `replica failover --point`: a restore in place that begins with the failover. BEFORE / EVENT / AFTER. */
#include "resource/controller/replica/replica.h"
#include "resource/state/cluster_priv.h"
#include "tests/unit/replica_world.h"

#define WEB1 vm(west, "web1")
#define NEW_XML "<domain>new</domain>"
#define SNAPSHOT_IMAGE "/srv/vms/old.qcow2"
#define assert_at(name) cr_assert_str_eq(WEB1->task->step, name)

static hv_op_id id;
static bool deletes_snapshots;

TestSuite(replica_restore, .fini = free_sites);

static void ask(struct world *site, bool start)
{
	Hv__Replacement r = HV__REPLACEMENT__INIT;
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__ReplicaRestore restore = HV__REPLICA_RESTORE__INIT;

	AT(site);
	source.uuid = (char *)uuid_of("web1");
	source.point = "0123abcd";
	r.xml = NEW_XML;
	r.deletes_snapshots = deletes_snapshots;
	r.snapshot_images = (char *[]){SNAPSHOT_IMAGE};
	r.n_snapshot_images = vm(site, "web1")->snapshots.n_items;
	files.backup = &source;
	files.replacement = &r;
	files.start = start;
	task.name = "web1";
	task.kind = "replace";
	task.data = message_pack(&files.base);
	restore.replace = &task;
	SEND(REPLICA_RESTORE, replica_restore, restore);
	free(task.data.data);
	id = w->op;
}

static void with_point(void)
{
	with_web1();
	AT(west);
	target_add("nas", "/srv/backup", PASSWORD, 0);
	assert_ok();
}

static void asked(void)
{
	with_point();
	ask(west, true);
	assert_ok();
	assert_role(west, "web1", TAKING_OVER);
	assert_at("take-over");
}

static void job_ends(enum hv_rc rc)
{
	const struct operation *job = running(west, OP_TASK_STEP, 0);
	Hv__StepDefinition definition = HV__STEP_DEFINITION__INIT;
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	cr_assert(job, "no job at %s", WEB1->task->step);
	cr_assert(!WEB1->node, "the VM runs at %s", WEB1->task->step);
	definition.xml = NEW_XML;
	definition.mem_mib = definition.vcpus = 1;
	if (strcmp(WEB1->task->step, "replace-switch") == 0)
		changes.definition = &definition;
	r.op = job->id;
	r.attempt = job->attempt;
	r.node = job->node;
	r.rc = rc;
	r.text = rc ? "it went wrong" : "";
	r.observed = ABSENT;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(west, &ev, r.node);
}

/* `name` NULL: to the end. */
static void go_to(const char *name)
{
	while (WEB1->task && !(name && strcmp(WEB1->task->step, name) == 0))
		if (WEB1->op)
			all_succeed(west);
		else
			job_ends(HV_OK);
}

static void assert_ended(enum hv_rc rc, const char *words)
{
	const struct operation *o = op(west, id);

	cr_assert(!WEB1->task && o->rc == rc, "%s: %s", hv_rc_name(o->rc), o->text);
	cr_assert(strstr(o->text ? o->text : "", words), "%s", o->text);
	cr_assert_eq(journal_has(west, "vm web1", "disks", "restored"), rc == HV_OK);
	cr_assert(rc == HV_OK || WEB1->state == VM_STOPPED);
}

static void lose(hv_node_id host)
{
	view(west, host == 1 ? "23" : host == 2 ? "13" : "12", "", false);
	fence_result(west, host, HV_OK);
}

static void give_snapshot(struct vm *web1)
{
	struct vm_snapshot *s = snapshot_add(&web1->snapshots, "old");
	uint32_t image = snapshot_file_add(&web1->snapshots, SNAPSHOT_IMAGE, "qcow2", 0)->id;

	s->disks = hv_xmemdup(&(struct snapshot_disk){hv_xstrdup("vda"), image}, sizeof(*s->disks));
	s->n_disks = 1;
	s->definition = snapshot_file_add(&web1->snapshots, "/srv/vms/old.xml", NULL, 0)->id;
	s->definition_hash = hv_xstrdup("00");
	s->vm_name = hv_xstrdup("web1");
	vm_touch(west->c, web1);
	digest_update(west->c);
}

/* The host would object only after the failover, which has stopped the VM at the other site. */
Test(replica_restore, snapshots_are_an_obstacle_before_the_failover)
{
	with_point();
	give_snapshot((struct vm *)WEB1);
	ask(west, true);
	assert_refused(HV_REFUSED, "has snapshots");
	assert_role(west, "web1", COPY);
	deletes_snapshots = true;
	ask(west, true);
	assert_ok();
}

Test(replica_restore, it_needs_level_18)
{
	sites_level = 17;
	with_point();
	ask(west, true);
	assert_refused(HV_REFUSED, "--point");
	assert_role(west, "web1", COPY);
}

Test(replica_restore, a_restore_that_is_refused_takes_nothing_over, .init = with_web1)
{
	ask(west, true);
	cr_assert(w->rc != HV_OK && !WEB1->task, "it has no target");
	assert_role(west, "web1", COPY);
	ask(east, true);
	assert_refused(HV_REFUSED, "belongs to this site");
}

Test(replica_restore, the_vm_starts_only_on_the_restored_disks, .init = asked)
{
	cr_assert(!running(west, OP_TASK_STEP, 0) && !running(west, OP_REPLICA, 0));
	keeper_closes(west, "web1", 0);
	assert_role(west, "web1", TAKEN);
	go_to("backup-restore");
	vm_start(west, "web1", "");
	go_to(NULL);
	assert_ended(HV_OK, "");
	cr_assert_eq(WEB1->state, VM_RUNNING);
}

Test(replica_restore, without_start_it_stays_stopped, .init = with_point)
{
	ask(west, false);
	keeper_closes(west, "web1", 0);
	go_to(NULL);
	assert_ended(HV_OK, "");
	cr_assert(WEB1->state == VM_STOPPED && WEB1->intent == INTENT_STOPPED);
}

Test(replica_restore, it_goes_on_when_the_keeper_is_lost, .init = asked)
{
	lose(replica(west, "web1")->keeper);
	assert_at("take-over");
	keeper_closes(west, "web1", 0);
	go_to(NULL);
	assert_ended(HV_OK, "");
}

Test(replica_restore, it_goes_on_when_the_restoring_host_is_lost, .init = asked)
{
	keeper_closes(west, "web1", 0);
	go_to("backup-restore");
	lose(running(west, OP_TASK_STEP, 0)->node);
	assert_at("backup-restore");
	go_to(NULL);
	assert_ended(HV_OK, "");
	cr_assert_eq(WEB1->state, VM_RUNNING);
}

Test(replica_restore, a_cancel_before_the_failover_leaves_a_copy, .init = asked)
{
	op_cancel_cmd(west, id);
	assert_ended(HV_CANCELLED, "stays a replica");
	assert_role(west, "web1", COPY);
}

Test(replica_restore, a_later_cancel_leaves_the_vm_stopped_on_its_newest_copy, .init = asked)
{
	keeper_closes(west, "web1", 0);
	go_to("backup-restore");
	op_cancel_cmd(west, id);
	job_ends(HV_CANCELLED);
	go_to(NULL);
	assert_ended(HV_CANCELLED, "");
	assert_role(west, "web1", TAKEN);
}

Test(replica_restore, a_failed_restore_starts_nothing, .init = asked)
{
	keeper_closes(west, "web1", 0);
	go_to("backup-restore");
	job_ends(HV_CORRUPT);
	go_to(NULL);
	assert_ended(HV_CORRUPT, "it went wrong");
}

Test(replica_restore, a_copy_that_turns_out_damaged_is_not_taken, .init = asked)
{
	SAYS(west, "web1", .closed = true, .damage = "vda is missing");
	SAYS(west, "web1", .released = true);
	assert_ended(HV_FAILED, "vda is missing");
	assert_role(west, "web1", COPY);
}

Test(replica_restore, a_keeper_that_never_closes_ends_it, .init = asked)
{
	uint64_t began_us = west->now_us;

	while (WEB1->task && west->now_us < began_us + 2 * REPLICA_PATIENCE_US)
		tick_due(west);
	assert_ended(HV_TIMEOUT, "no host has closed the replica");
	assert_role(west, "web1", COPY);
}

Test(replica_restore, a_new_definition_outdates_the_plan, .init = asked)
{
	Hv__VmAdd add =
	    definition_of(&(Hv__ReplicaWord){.name = "web1", .uuid = (char *)uuid_of("web1")});

	add.xml = "<domain>another disk</domain>";
	report_with(west, "web1", (Hv__ReplicaSeen){.whole = true, .closed = true}, &add);
	assert_ended(HV_TRY_AGAIN, "new definition");
	assert_role(west, "web1", COPY);
}

Test(replica_restore, a_copy_whose_replication_has_ended_is_restored_too, .init = with_point)
{
	AT(east);
	replica_remove("web1");
	sites_talk();
	keeper_closes(west, "web1", 0);
	ask(west, true);
	assert_ok();
	go_to(NULL);
	assert_ended(HV_OK, "");
	cr_assert_eq(WEB1->state, VM_RUNNING);
}

Test(replica_restore, the_other_site_stops_the_vm_when_it_hears_of_the_failover, .init = asked)
{
	keeper_closes(west, "web1", 0);
	sites_talk();
	assert_role(east, "web1", SUPERSEDED);
	cr_assert_eq(vm(east, "web1")->intent, INTENT_STOPPED);
}
