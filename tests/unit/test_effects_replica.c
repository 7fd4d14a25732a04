/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Trials of commands that delete a VM's replica on a host, or its old disks. */
#include "base/size.h"
#include "proto/change.pb-c.h"
#include "tests/unit/host_copy_world.h"
#include "tests/unit/trial_world.h"

#define expect_line(lines, line) cr_expect(strstr(lines, line), "'%s' lacks '%s'", lines, line)

static void begin(void)
{
	setup();
	set(w, "trash_days", "1");
	replicate("db", 60);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static void end(void)
{
	message_freep(&tried);
	teardown();
}

TestSuite(effects_replica, .init = begin, .fini = end);

static const char *try_task(char *kind, const ProtobufCMessage *data)
{
	Hv__VmTask task = HV__VM_TASK__INIT;
	const char *lines;

	task.name = "db";
	task.kind = kind;
	task.data = message_pack(data);
	lines = TRIED(VM_TASK, &task);
	free(task.data.data);
	return lines;
}

Test(effects_replica, an_ended_replica_goes_to_the_trash_unless_it_is_purged)
{
	Hv__ReplicaRemove remove = HV__REPLICA_REMOVE__INIT;
	const char *lines;

	remove.vm = "db";
	lines = TRIED(REPLICA_REMOVE, &remove);
	expect_line(lines,
		    "VM db has data moved to the trash: the replica on host3, for up to 1 day\n");
	remove.purge = true;
	lines = TRIED(REPLICA_REMOVE, &remove);
	expect_line(lines, "VM db loses data for good: the replica on host3\n");
}

Test(effects_replica, a_lock_stops_the_syncs)
{
	Hv__VmLock lock = HV__VM_LOCK__INIT;
	const char *lines;

	lock.name = "db";
	lock.reason = "tool";
	lines = TRIED(VM_LOCK, &lock);
	expect_line(lines, "replicated to host3: no sync runs while the VM is locked\n");
}

Test(effects_replica, a_removal_goes_on_after_the_replica_is_deleted)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;
	const char *lines;

	files.stop_first = true;
	lines = try_task("delete", &files.base);
	expect_line(lines, "VM db is removed\n");
	expect_line(lines, "trash: the replica on host3");
}

Test(effects_replica, a_discard_names_the_host_of_the_old_disks)
{
	Hv__ReplicaSwitch discard = HV__REPLICA_SWITCH__INIT;
	const char *lines;

	lose_host1(1000);
	answers("db", 3);
	answers("db", 3);
	all_succeed(w);
	host1_returns();
	answers("db", 1);
	discard.how = HV__REPLICA_SWITCH__HOW__DISCARD;
	discard.vms = (char *[]){"db"};
	discard.n_vms = 1;
	lines = TRIED(REPLICA_SWITCH, &discard);
	cr_assert(!tried->n_obstacles, "%s", tried->obstacles[0]->text);
	expect_line(lines, "VM db has data moved to the trash: the old disks on host1");
}

Test(effects_replica, a_disk_grows_in_the_only_storage_of_its_vm)
{
	Hv__DiskResize resize = HV__DISK_RESIZE__INIT;

	resize.device = "vda";
	resize.bytes = HV_GIB;
	resize.relative = true;
	cr_expect_str_eq(try_task("resize", &resize.base),
			 "VM db needs 1 GiB on own: when the disk is full\n");
}
