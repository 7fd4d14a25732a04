/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The task "snapshot" for a disk on Ceph. */
#include "proto/rbd_source.h"
#include "resource/placement/backup_host.h"
#include "tests/unit/snapshot_world.h"

#define IMAGE "rbd:vms/db"

TestSuite(snapshot_rbd, .fini = free_world);

static void found_image(void)
{
	_cleanup_message_ Hv__SnapshotTask *d = data();

	for (size_t i = 0; i < d->survey->n_files; i++)
		d->survey->files[i]->state = HV__SNAPSHOT_FILE__STATE__PRESENT;
	add_disk(d, "vda", IMAGE);
	message_set(&d->definition_hash, "00");
	message_set(&d->former_hash, "00");
	succeed(d);
}

static const struct operation *create_at(uint32_t level)
{
	const struct operation *task;

	w = world_of_level(3, level);
	running_vm(w, "db", 1);
	task = ask(ACTION(CREATE), "a");
	found_image();
	finish();
	return task;
}

static const struct operation *revert_until(const char *name)
{
	const struct operation *task = ask(ACTION(REVERT), "a");

	for (found_image(); !is_at(name);)
		if (is_at("snapshot-stop"))
			result(w, "db", HV_OK, ABSENT);
		else
			succeed(NULL);
	return task;
}

static void step_fails(enum hv_rc rc)
{
	result_of(w, running(w, OP_TASK_STEP, 0), rc, ABSENT, "no");
}

Test(snapshot_rbd, waits_for_its_gate)
{
	cr_assert_eq(create_at(15)->rc, HV_REFUSED);
	cr_assert_eq(db()->snapshots.n_files, 0);
}

Test(snapshot_rbd, is_listed_without_an_overlay_and_deleted_without_a_merge)
{
	cr_assert_eq(create_at(HV_LEVEL)->rc, HV_OK);
	cr_assert_eq(db()->snapshots.n_files, 2);
	cr_assert(snapshot_image_find(&db()->snapshots, IMAGE));
	cr_assert_eq(storage_kind_at(db()->snapshots.files[1].path), STORAGE_KIND_RBD);

	ask(ACTION(DELETE), "a");
	found_image();
	succeed(NULL);
	assert_step("remove");
	succeed(NULL);
	cr_assert(!db()->task && !db()->snapshots.n_files);
}

Test(snapshot_rbd, a_rollback_is_logged_first_and_repeated)
{
	create_at(HV_LEVEL);
	revert_until("snapshot-rollback");
	cr_assert(db()->snapshots.half_reverted);
	cr_assert(snapshot_find(&db()->snapshots, "before-revert"));

	step_fails(HV_TIMEOUT);
	tick(w, 6000);
	assert_step("rollback");
	cr_assert_eq(db()->node, 0);

	finish();
	cr_assert_eq(db()->state, VM_RUNNING);
	cr_assert_eq(db()->snapshots.n_files, 2);
}

Test(snapshot_rbd, a_cancelled_rollback_bars_starts_and_backups_until_the_next_revert)
{
	create_at(HV_LEVEL);
	op_cancel_cmd(w, revert_until("snapshot-rollback")->id);
	step_fails(HV_CANCELLED);
	found_image();
	vm_force_start(w, "db");
	cr_assert_eq(db()->state, VM_FAILED);
	cr_assert_str_eq(backup_unreadable(w->c, db()), HALF_REVERTED_TEXT);

	revert_until("snapshot-rollback");
	cr_assert_not(snapshot_find(&db()->snapshots, "before-revert-2"));
	finish();
	cr_assert_eq(db()->state, VM_RUNNING);
}

Test(stored_tree, has_an_rbd_snapshot)
{
	static const char sample[] = "\022\052\010\001\032\037rbd:vms/"
				     "db@hvcluster-snapshot-1\042\003raw\050\001\360\145\001";
	_cleanup_tree_ struct snapshot_tree t = {0};

	cr_assert(snapshot_tree_decode((const uint8_t *)sample, sizeof(sample) - 1, &t));
	cr_assert(t.half_reverted && snapshot_image_find(&t, IMAGE));
}
