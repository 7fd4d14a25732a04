/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `storage drain`: the brain together with the coordinator's drainer. BEFORE / EVENT / AFTER. */
#include "clusterd/background/storage_drainer.h"
#include "proto/diskmove.pb-c.h"
#include "resource/controller/storage/storage_drain.h"
#include "resource/controller/task/task.h"
#include "resource/state/level.h"
#include "tests/unit/backup_world.h"
#include "tests/unit/longest.h"

#define assert_refused(code, words)                                                                \
	cr_assert(w->rc == (code) && strstr(w->text, words), "%s: %s", hv_rc_name(w->rc), w->text)

static hv_op_id id;
static hv_node_id coordinator = 1;
static Hv__Event *latest; /* proposal */
static char *old_file = "/old/vda", *new_file = "/new/vda", *failure = "it went wrong";

static void done(void)
{
	message_freep(&latest);
	world_free(w);
}

TestSuite(storage_drain, .fini = done);

static void add_storage(char *name, char *place)
{
	Hv__StorageAdd add = HV__STORAGE_ADD__INIT;

	add.name = name;
	add.kind = (char *)storage_kind_name(STORAGE_KIND_FOLDER);
	add.place = place;
	SEND(STORAGE_ADD, storage_add, add);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static void add_vm(char *name)
{
	Hv__VmAdd add = HV__VM_ADD__INIT;
	char *place = "/old";

	add.name = name;
	add.uuid = (char *)uuid_of(name);
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = 1;
	add.storage = &place;
	add.n_storage = 1;
	SEND(VM_ADD, vm_add, add);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
	for (hv_node_id n = 1; n <= 3 && vm(w, name)->n_sought; n++)
		absent_on(w, n, name);
}

static void show_storages(hv_node_id host)
{
	Hv__StorageSight sights[] = {HV__STORAGE_SIGHT__INIT, HV__STORAGE_SIGHT__INIT};
	Hv__StorageSight *list[] = {&sights[0], &sights[1]};
	Hv__StorageShown shown = HV__STORAGE_SHOWN__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	for (size_t i = 0; i < ARRAY_SIZE(sights); i++) {
		sights[i].place = i ? "/old" : "/new";
		sights[i].marker = 7 + i;
	}
	shown.sights = list;
	shown.boot_id = node(w, host)->boot_id;
	shown.n_sights = ARRAY_SIZE(list);
	ev.body_case = HV__EVENT__BODY_STORAGE_SHOWN;
	ev.storage_shown = &shown;
	step(w, &ev, host);
}

/* "a" runs on host1, and "b" and "c" are stopped. */
static void with_vms(uint32_t level)
{
	w = world_of_level(3, level);
	add_storage("old", "/old");
	add_storage("new", "/new");
	for (hv_node_id n = 1; n <= 3; n++)
		show_storages(n);
	add_vm("a");
	add_vm("b");
	add_vm("c");
	vm_start(w, "a", "host1");
	all_succeed(w);
	assert_vm(w, "a", VM_RUNNING, 1);
}

static hv_op_id drain(char *from, char *to)
{
	Hv__StorageDrain d = HV__STORAGE_DRAIN__INIT;

	d.storage = from;
	d.to = to;
	SEND(STORAGE_DRAIN, storage_drain, d);
	return w->op;
}

/* ---- the coordinator */

static uint64_t propose(void *user, const Hv__Event *ev)
{
	message_freep(&latest);
	latest = message_copy(&ev->base);
	step(w, latest, coordinator);
	return 1;
}

static bool pending(void *user, uint64_t mark)
{
	return false;
}

static Hv__VmTask *plan(void *user, const struct cluster *c, const struct vm *v,
			const Hv__StorageDrain *order, Hv__DrainedVm *words)
{
	_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);
	_cleanup_message_ Hv__VmTask *task = MESSAGE_NEW(vm_task);
	Hv__MovedVolume *volume = MESSAGE_NEW(moved_volume);
	struct answer a;

	message_set(&volume->device, "vda");
	message_set(&volume->from, old_file);
	message_set(&volume->to, new_file);
	volume->from_shared = move->shared = true;
	MESSAGE_APPEND(move, volumes, volume);
	message_set(&move->place, "/new");
	message_set(&task->name, v->name);
	message_set(&task->kind, "move");
	task->data = message_pack(&move->base);
	message_set(&words->name, v->name);
	a = task_would_begin(c, task);
	message_set(&words->refusal, a.text ? a.text : "");
	free(a.text);
	answer_drop_hint(&a);
	return a.rc == HV_OK ? steal_ptr(task) : NULL;
}

/* Each look is that of a new coordinator, which knows only the state. */
static void looks(void)
{
	static const struct storage_drainer_ops ops = {propose, pending, plan};

	storage_drainer_reconcile(&(struct storage_drainer){0}, w->c, w->now_us, &ops, NULL);
}

/* ---- the hosts */

static void job_ends(const struct vm *v, enum hv_rc rc)
{
	_cleanup_task_data_ Hv__DiskMove *move = task_data(v, &hv__disk_move__descriptor);
	const struct operation *job = op(w, v->task->step_op);
	Hv__StepDefinition definition = HV__STEP_DEFINITION__INIT;
	Hv__StepResult changes = HV__STEP_RESULT__INIT;
	Hv__OpResult r = HV__OP_RESULT__INIT;
	Hv__Event ev = HV__EVENT__INIT;

	if (rc == HV_OK && task_at(v, v->node ? "move-switch" : "move-copy")) {
		move->volumes[0]->switched = true;
		definition.xml = "<domain>moved</domain>";
		definition.mem_mib = definition.vcpus = 1;
		definition.storage = &move->place;
		definition.n_storage = 1;
		changes.definition = &definition;
		changes.data = message_pack(&move->base);
	}
	r.op = job->id;
	r.attempt = job->attempt;
	r.node = job->node;
	r.rc = rc;
	r.text = rc ? failure : "";
	r.observed = v->node ? RUNNING : ABSENT;
	r.step = &changes;
	ev.body_case = HV__EVENT__BODY_OP_RESULT;
	ev.op_result = &r;
	step(w, &ev, r.node);
	free(changes.data.data);
}

/* `until` NULL: to the end of the task. */
static void goes_on(const char *name, const char *until)
{
	while (vm(w, name)->task && !(until && task_at(vm(w, name), until)))
		job_ends(vm(w, name), HV_OK);
}

static void begins_move(const char *name)
{
	looks();
	cr_assert(vm(w, name)->task, "%s does not move", name);
	cr_assert_eq(op(w, vm(w, name)->task->op)->parent, id);
	cr_assert_eq(running_count(w, OP_VM_TASK), 1);
}

static void moves(const char *name)
{
	begins_move(name);
	goes_on(name, NULL);
}

static void assert_ended(enum hv_rc rc, uint32_t moved, const char *words)
{
	const struct operation *o = op(w, id);

	cr_assert(o->state != OP_RUNNING && o->rc == rc && strstr(o->text, words), "%s: %s",
		  hv_rc_name(o->rc), o->text);
	cr_assert_eq(o->drain->moved, moved);
}

static void draining(void)
{
	with_vms(HV_LEVEL);
	id = drain("old", "new");
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

/* ---- tests */

Test(storage_drain, it_needs_level_18)
{
	with_vms(17);
	drain("old", "new");
	assert_refused(HV_REFUSED, "'storage drain'");
	cr_assert_null(running(w, OP_STORAGE_DRAIN, 0));
}

Test(storage_drain, the_vms_move_one_after_the_other_in_the_name_of_the_user, .init = draining)
{
	begins_move("a");
	cr_assert(strstr(cluster_journal(w->c, cluster_journal_next(w->c) - 1)->cause, "root@"));
	looks();
	cr_assert_eq(running_count(w, OP_VM_TASK), 1);
	goes_on("a", NULL);
	cr_assert(op(w, id)->done == 1 && op(w, id)->total == 3);
	moves("b");
	moves("c");
	looks();
	assert_ended(HV_OK, 3, "no VM has a disk in it");
	cr_assert(journal_has(w, "storage old", "draining", "drained"));
}

Test(storage_drain, its_storage_keeps_its_name_meanwhile, .init = draining)
{
	Hv__StorageRemove gone = HV__STORAGE_REMOVE__INIT;

	gone.name = "old";
	gone.force = true;
	SEND(STORAGE_REMOVE, storage_remove, gone);
	assert_refused(HV_BUSY, "takes part in a drain");
}

Test(storage_drain, a_refused_vm_and_a_failed_move_are_named_and_hold_up_no_other, .init = draining)
{
	vm_lock(w, "a", "mine");
	begins_move("b");
	job_ends(vm(w, "b"), HV_NO_CAPACITY);
	moves("c");
	looks();
	assert_ended(HV_HELD, 1, "2 of its 3 VMs; a: ");
	cr_assert(strstr(op(w, id)->drain->vms[0].text, "locked"));
	cr_assert(strstr(op(w, id)->drain->vms[1].text, "it went wrong"));
}

/* The move of "a" ends with a step that fails. Returns the move's text. */
static const char *leaves_a_file(const char *step, enum hv_rc rc)
{
	hv_op_id move = vm(w, "a")->task->op;

	goes_on("a", step);
	cr_assert(vm(w, "a")->task, "the move has ended before %s", step);
	job_ends(vm(w, "a"), rc);
	cr_assert_null(vm(w, "a")->task);
	cr_assert(op(w, id)->drain->remarks, "the drain does not tell of: %s", op(w, move)->text);
	return op(w, move)->text;
}

Test(storage_drain, an_old_file_that_is_kept_is_named_and_no_other, .init = draining)
{
	begins_move("a");
	leaves_a_file("move-drop", HV_REFUSED);
	moves("b");
	cr_assert_str_eq(op(w, id)->drain->remarks,
			 "vm a: vda is now /new/vda; /old/vda is kept (something else needs it)");
}

Test(storage_drain, an_old_file_that_is_kept_is_named_with_the_longest_paths, .init = draining)
{
	_cleanup_free_ char *from = longest_path("/old"), *to = longest_path("/new");
	_cleanup_free_ char *kept = hv_xasprintf("%s is kept (something else needs it)", from);
	const char *text;

	old_file = from;
	new_file = to;
	begins_move("a");
	text = leaves_a_file("move-drop", HV_REFUSED);
	cr_assert(strstr(op(w, id)->drain->remarks, "hvcluster op history"));
	cr_assert(strstr(text, kept), "%s", text);
}

Test(storage_drain, a_new_file_that_is_left_is_named_beside_the_longest_failure, .init = draining)
{
	_cleanup_free_ char *to = longest_path("/new");
	_cleanup_free_ char *left = hv_xasprintf("delete %s on host1, if it is left", to);
	const char *text;

	new_file = to;
	failure = longest_text();
	begins_move("a");
	goes_on("a", "move-copy");
	job_ends(vm(w, "a"), HV_IO);
	text = leaves_a_file("move-undo", HV_IO);
	cr_assert(strstr(text, left) && strstr(strstr(text, left) + strlen(left), filler(100)),
		  "%s", text);
	cr_assert(op(w, id)->drain->staying == 1 && op(w, id)->drain->vms[0].refused);
}

Test(storage_drain, a_move_that_has_lost_its_host_is_tried_again_after_the_failover,
     .init = draining)
{
	begins_move("a");
	goes_on("a", "move-copy");
	coordinator = 2;
	view(w, "23", "", false);
	looks();
	fence_result(w, 1, HV_OK);
	looks();
	result(w, "a", HV_OK, RUNNING);
	goes_on("a", NULL);
	cr_assert(op(w, id)->done == 0 && op(w, id)->drain->staying == 0);
	moves("a");
	moves("b");
	moves("c");
	looks();
	assert_ended(HV_OK, 3, "");
}

Test(storage_drain, a_vm_gets_three_tries, .init = draining)
{
	for (int i = 0; i < 3; i++) {
		begins_move("a");
		job_ends(vm(w, "a"), HV_TRY_AGAIN);
	}
	begins_move("b");
	cr_assert_eq(op(w, id)->drain->staying, 1);
}

Test(storage_drain, a_vm_that_migrates_is_waited_for_but_not_for_ever, .init = draining)
{
	vm_migrate(w, "a", "host2");
	looks();
	cr_assert_eq(op(w, id)->drain->steps, 0);
	w->now_us += DRAINER_PATIENCE_US;
	begins_move("b");
	cr_assert_str_eq(op(w, id)->drain->vms[0].name, "a");
}

Test(storage_drain, a_step_that_comes_twice_counts_once, .init = draining)
{
	begins_move("a");
	job_ends(vm(w, "a"), HV_IO);
	step(w, latest, 2);
	cr_assert(!vm(w, "a")->task && op(w, id)->done == 1);
}

Test(storage_drain, a_cancel_between_two_moves_ends_it_at_once, .init = draining)
{
	moves("a");
	op_cancel_cmd(w, id);
	assert_ended(HV_CANCELLED, 1, "cancelled by");
	looks();
	cr_assert_null(running(w, OP_VM_TASK, 0));
}

Test(storage_drain, a_cancel_during_a_copy_undoes_that_move, .init = draining)
{
	begins_move("a");
	goes_on("a", "move-copy");
	op_cancel_cmd(w, id);
	cr_assert(op(w, id)->state == OP_RUNNING && running(w, OP_TASK_STEP, 0)->cancel);
	job_ends(vm(w, "a"), HV_CANCELLED);
	goes_on("a", NULL);
	assert_ended(HV_CANCELLED, 0, "cancelled");
}

Test(storage_drain, a_cancel_during_a_switch_lets_that_move_finish, .init = draining)
{
	begins_move("a");
	goes_on("a", "move-switch");
	op_cancel_cmd(w, id);
	goes_on("a", NULL);
	assert_ended(HV_CANCELLED, 1, "cancelled");
}

Test(storage_drain, the_cancel_of_its_move_ends_it, .init = draining)
{
	begins_move("a");
	op_cancel_cmd(w, vm(w, "a")->task->op);
	job_ends(vm(w, "a"), HV_CANCELLED);
	assert_ended(HV_CANCELLED, 0, "cancelled");
}

Test(storage_drain, it_waits_while_the_cluster_is_disarmed, .init = draining)
{
	disarm(w, false);
	looks();
	cr_assert(op(w, id)->state == OP_RUNNING && op(w, id)->drain->steps == 0);
}

Test(storage_drain, the_same_command_joins_it_and_a_rival_is_refused, .init = draining)
{
	cr_assert_eq(drain("old", "new"), id);
	drain("old", "/elsewhere");
	assert_refused(HV_BUSY, "is being drained");
	drain("new", "old");
	assert_refused(HV_BUSY, "is being drained");
	drain("none", "/elsewhere");
	assert_refused(HV_NOT_FOUND, "no storage");
}

Test(storage_drain, a_vm_that_comes_behind_it_is_no_success, .init = draining)
{
	moves("a");
	moves("b");
	add_vm("aa");
	moves("c");
	looks();
	assert_ended(HV_HELD, 3, "repeat the command");
}

Test(storage_drain, only_so_many_vms_are_named, .init = draining)
{
	for (int i = 0; i < DRAIN_STAYING_MAX + 5; i++) {
		_cleanup_free_ char *name = hv_xasprintf("locked%d", i);

		add_vm(name);
		vm_lock(w, name, "mine");
	}
	moves("a");
	moves("b");
	moves("c");
	for (int i = 0; i < 5; i++)
		looks();
	assert_ended(HV_HELD, 3, "69 of its 72 VMs");
	cr_assert_eq(op(w, id)->drain->n_vms, DRAIN_STAYING_MAX);
}
