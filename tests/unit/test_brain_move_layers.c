/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The task "move" with snapshots, and with the NVRAM of a running VM: BEFORE / EVENT / AFTER. */
#include "proto/moved_volume.h"
#include "resource/controller/task/move_layers.h"
#include "tests/unit/snapshot_world.h"

TestSuite(brain_move_layers, .fini = free_world);

static Hv__DiskMove *move_of(const char *from, const char *place)
{
	Hv__DiskMove *d = MESSAGE_NEW(disk_move);
	Hv__MovedVolume *v = MESSAGE_NEW(moved_volume);

	message_set(&d->place, place);
	message_set(&v->device, "vda");
	message_set(&v->from, from);
	v->to = hv_xasprintf("%s/root", place);
	v->from_shared = d->shared = true;
	move_layers_plan(db(), v, 7);
	MESSAGE_APPEND(d, volumes, v);
	return d;
}

static enum hv_rc verdict(const Hv__DiskMove *d)
{
	struct answer a = move_layers_check(w->c, db(), d);

	free(a.text);
	answer_drop_hint(&a);
	return a.rc;
}

static void go_to(const char *name)
{
	while (!is_at(name))
		succeed(NULL);
}

static void switch_at(const char *name)
{
	_cleanup_task_data_ Hv__DiskMove *d = NULL;

	go_to(name);
	d = task_data(db(), &hv__disk_move__descriptor);
	d->volumes[d->at]->switched = true;
	succeed_with(&d->base);
}

static void assert_drops(const char *path, enum hv_rc rc)
{
	_cleanup_task_data_ Hv__DiskMove *d = task_data(db(), &hv__disk_move__descriptor);

	go_to("move-drop");
	cr_assert_str_eq(moved_next_drop(d->volumes[0]), path);
	result_of(w, running(w, OP_TASK_STEP, 0), rc, RUNNING, "");
}

Test(brain_move_layers, the_tree_follows_in_the_switch_and_old_files_go_from_the_top)
{
	_cleanup_message_ Hv__DiskMove *d = NULL;
	hv_op_id id;

	running_db();
	d = move_of("/2", "/new");
	id = begin("move", &d->base)->id;
	go_to("move-switch");
	cr_assert(file("/0") && !file("/new/root"));
	switch_at("move-switch");
	for (size_t i = 0; i < db()->snapshots.n_files; i++)
		cr_assert(strstr(db()->snapshots.files[i].path, "/new/"));
	cr_assert(file(d->volumes[0]->to)->attached && file("/new/root")->id == 1);
	assert_drops("/b.xml", HV_OK);
	assert_drops("/a.xml", HV_OK);
	assert_drops("/2", HV_OK);
	assert_drops("/1", HV_OK);
	assert_drops("/0", HV_REFUSED);
	cr_assert(!db()->task && !op(w, id)->rc && strstr(op(w, id)->text, "/0 is kept"));
}

Test(brain_move_layers, a_pool_and_an_outdated_plan_are_refused)
{
	_cleanup_message_ Hv__DiskMove *pool = NULL, *outdated = NULL, *apart = NULL;

	running_db();
	pool = move_of("/2", "rbd:vms");
	apart = move_of("/added-later", "rbd:vms");
	outdated = move_of("/2", "/new");
	message_set(&outdated->volumes[0]->layers[1]->from, "/merged");
	cr_assert_eq(verdict(pool), HV_REFUSED);
	cr_assert_eq(verdict(apart), HV_OK);
	cr_assert_eq(verdict(outdated), HV_TRY_AGAIN);
}

Test(brain_move_layers, snapshots_stay_at_level_17)
{
	_cleanup_message_ Hv__DiskMove *d = NULL;

	restore(17);
	d = move_of("/added-later", "/new");
	cr_assert_eq(verdict(d), HV_REFUSED);
}

static void defer_nvram(void)
{
	_cleanup_message_ Hv__DiskMove *d = NULL;

	running_db();
	d = move_of("/nvram", "/new");
	d->volumes[0]->kind = HV__MOVED_VOLUME__KIND__NVRAM;
	d->volumes[0]->at_next_start = true;
	begin("move", &d->base);
	finish();
	cr_assert_str_eq(db()->nvram_move.to, "/new/root");
}

static void restart(void)
{
	vm_stop(w, "db", true);
	all_succeed(w);
	vm_start(w, "db", "");
	cr_assert(db()->task && !db()->node);
}

Test(brain_move_layers, the_nvram_moves_before_the_next_start)
{
	defer_nvram();
	restart();
	switch_at("move-copy");
	finish();
	cr_assert(db()->state == VM_RUNNING && !db()->nvram_move.from);
}

Test(brain_move_layers, a_failed_nvram_move_is_tried_once_at_each_start_until_it_is_outdated)
{
	static const enum hv_rc results[] = {HV_IO, HV_NO_CAPACITY, HV_TRY_AGAIN};

	defer_nvram();
	for (size_t i = 0; i < ARRAY_SIZE(results); i++) {
		restart();
		result_of(w, running(w, OP_TASK_STEP, 0), results[i], ABSENT, "no");
		cr_assert(!db()->task);
		all_succeed(w);
		cr_assert_eq(db()->state, VM_RUNNING);
	}
	cr_assert(!db()->nvram_move.from);
}

Test(brain_move_layers, a_failover_does_not_wait_for_the_nvram)
{
	defer_nvram();
	cr_assert_eq(db()->node, 1);
	view(w, "23", "", false);
	fence_result(w, 1, HV_OK);
	cr_assert(db()->state == VM_STARTING && !db()->task && db()->nvram_move.from);
}
