/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Trials of tasks: the VMs that stop and start, the data that goes, and the room that is needed. */
#include "base/size.h"
#include "proto/change.pb-c.h"
#include "proto/moved_volume.h"
#include "resource/controller/admin.h"
#include "tests/unit/snapshot_world.h"
#include "tests/unit/trial_world.h"

#define expect_lines(got, wanted)                                                                  \
	do {                                                                                       \
		const char *lines = got;                                                           \
                                                                                                   \
		cr_expect(!tried->n_obstacles, "%s", tried->obstacles[0]->text);                   \
		cr_expect(strcmp(lines, wanted) == 0, "got:\n%swanted:\n%s", lines, wanted);       \
		cr_expect_eq(tried->effects->n_not_computed, 0);                                   \
	} while (0)
#define NEW_DISK(vm) "VM " vm " needs 2 GiB on srv: when the new disks are full\n"

static void accepts(unsigned body_case, void *body)
{
	Hv__Command cmd = command_of(body_case, body);

	command(w, &cmd);
	cr_assert_eq(w->rc, HV_OK, "%s", w->text);
}

static Hv__VmAdd definition_of(char *name)
{
	Hv__VmAdd add = HV__VM_ADD__INIT;

	add.name = name;
	add.uuid = (char *)uuid_of(name);
	add.xml = "<domain/>";
	add.mem_mib = add.vcpus = 1;
	return add;
}

/* db runs with two snapshots, and shop runs without any. */
static void with_two_vms(void)
{
	Hv__BackupTargetAdd add = HV__BACKUP_TARGET_ADD__INIT;
	Hv__BackupTarget target = HV__BACKUP_TARGET__INIT;
	Hv__StorageAdd storage = HV__STORAGE_ADD__INIT;

	running_db();
	running_vm(w, "shop", 2);
	set(w, "trash_days", "3");
	storage.name = "srv";
	storage.place = "/srv";
	storage.kind = "folder";
	accepts(HV__COMMAND__BODY_STORAGE_ADD, &storage);
	target.name = "nas";
	target.location = "/backup";
	target.password = "0123456789abcdef0123456789abcdef";
	target.writer = "0123456789abcdef";
	add.target = &target;
	accepts(HV__COMMAND__BODY_BACKUP_TARGET_ADD, &add);
}

static void end(void)
{
	message_freep(&tried);
	free_world();
}

TestSuite(effects_data, .init = with_two_vms, .fini = end);

static const char *try_task(Hv__VmTask task, char *kind, const ProtobufCMessage *d)
{
	const char *lines;

	task.kind = kind;
	task.data = message_pack(d);
	lines = TRIED(VM_TASK, &task);
	free(task.data.data);
	return lines;
}

static Hv__VmTask on(char *name, bool purge)
{
	Hv__VmTask task = HV__VM_TASK__INIT;

	task.name = name;
	task.purge = purge;
	return task;
}

static Hv__VmFiles with_new_disk(char *source)
{
	static Hv__NewFile disk = HV__NEW_FILE__INIT, *list = &disk;
	Hv__VmFiles files = HV__VM_FILES__INIT;

	disk.name = "vda.qcow2";
	disk.source = source;
	disk.bytes = 2 * HV_GIB;
	files.folder = "/srv";
	files.files = &list;
	files.n_files = 1;
	return files;
}

static const char *try_new(char *kind, char *original, const Hv__VmFiles *files, uint64_t mem_mib)
{
	Hv__VmTask task = on("fresh", false);
	Hv__VmAdd add = definition_of("fresh");

	add.mem_mib = mem_mib;
	task.create = &add;
	task.new_uuid = true;
	task.node = "host1";
	task.other = original;
	return try_task(task, kind, &files->base);
}

static const char *try_snapshot(Hv__SnapshotAction action, bool purge)
{
	Hv__SnapshotTask d = HV__SNAPSHOT_TASK__INIT;

	d.action = action;
	d.name = "a";
	return try_task(on("db", purge), "snapshot", &d.base);
}

static const char *try_replace(bool start, uint64_t mem_mib)
{
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__Replacement r = HV__REPLACEMENT__INIT;
	Hv__VmFiles files = with_new_disk("");

	source.uuid = (char *)uuid_of("shop");
	source.point = "0123abcd";
	r.xml = "<domain>restored</domain>";
	r.mem_mib = mem_mib;
	r.old_files = (char *[]){"/srv/old"};
	r.n_old_files = 1;
	files.backup = &source;
	files.replacement = &r;
	files.stop_first = true;
	files.start = start;
	return try_task(on("shop", false), "replace", &files.base);
}

Test(effects_data, a_new_vm_starts_only_if_it_is_told_to)
{
	Hv__VmFiles files = with_new_disk("");

	expect_lines(try_new("create", "", &files, 1), NEW_DISK("fresh"));
	files.start = true;
	expect_lines(try_new("create", "", &files, 1),
		     "VM fresh starts on host3\n" NEW_DISK("fresh"));
	files.files[0]->bytes = 0;
	cr_expect(strstr(try_new("import", "", &files, 1), "needs room on srv: only a host can"));
}

Test(effects_data, a_new_vm_without_room_cannot_start)
{
	Hv__VmFiles files = with_new_disk("");

	files.start = true;
	node_drain(w, "host3");
	cr_expect(strstr(try_new("create", "", &files, largest_node_mib(w->c)),
			 "! VM fresh cannot start: "));
}

Test(effects_data, a_live_clone_starts_and_leaves_its_original_alone)
{
	Hv__VmFiles files = with_new_disk("/2");

	files.live = files.start = true;
	expect_lines(try_new("clone", "db", &files, 1),
		     "VM fresh starts on host3\n" NEW_DISK("fresh"));
	files.files[0]->source = "/srv/shop.qcow2";
	expect_lines(try_new("clone", "shop", &files, 1),
		     "VM fresh starts on host3\n" NEW_DISK("fresh"));
}

#define REPLACED "VM shop has data moved to the trash: its present disks, for up to 3 days\n"

Test(effects_data, a_restore_in_place_restarts_its_vm_or_leaves_it_stopped)
{
	expect_lines(try_replace(true, 1), "VM shop restarts on host2\n" REPLACED NEW_DISK("shop"));
	expect_lines(try_replace(false, 1), "VM shop stops\n" REPLACED NEW_DISK("shop"));
	vm_stop(w, "shop", true);
	all_succeed(w);
	cr_expect(strstr(try_replace(true, 1), "VM shop starts on "));
}

Test(effects_data, a_revert_restarts_its_vm_and_the_trash_goes_by_the_setting_and_purge)
{
#define RESTARTS "VM db restarts on host1\n"
#define LOST RESTARTS "VM db loses data for good: all changes that no snapshot holds\n"
	expect_lines(try_snapshot(ACTION(REVERT), false),
		     RESTARTS "VM db has data moved to the trash: all changes that no snapshot "
			      "holds, for up to 3 days\n");
	expect_lines(try_snapshot(ACTION(REVERT), true), LOST);
	set(w, "trash_days", "0");
	expect_lines(try_snapshot(ACTION(REVERT), false), LOST);
}

Test(effects_data, deleted_snapshots_do_not_go_to_the_trash_and_a_merge_loses_nothing)
{
	expect_lines(try_snapshot(ACTION(DELETE), false),
		     "VM db loses data for good: snapshot a\n");
	expect_lines(try_snapshot(ACTION(DELETE_ALL), false),
		     "VM db loses data for good: snapshots a, b\n");
	expect_lines(try_snapshot(ACTION(MERGE), false), "");
}

Test(effects_data, a_removal_stops_its_vm_and_takes_the_snapshots_along)
{
	Hv__VmFiles files = HV__VM_FILES__INIT;

	files.stop_first = true;
	files.snapshot_files = (char *[]){"/a.xml", "/b.xml"};
	files.n_snapshot_files = 2;
	expect_lines(try_task(on("db", true), "delete", &files.base),
		     "VM db stops\nVM db is removed\n"
		     "VM db loses data for good: its own disks and 2 snapshots\n");
	files.n_snapshot_files = 0;
	expect_lines(try_task(on("shop", false), "delete", &files.base),
		     "VM shop stops\nVM shop is removed\n"
		     "VM shop has data moved to the trash: its own disks, for up to 3 days\n");
}

Test(effects_data, a_change_stops_nothing_and_only_a_disk_goes_to_the_trash)
{
	Hv__VmChange change = HV__VM_CHANGE__INIT;

	change.verb = "vm set";
	change.xml = "<domain>larger</domain>";
	change.mem_mib = largest_node_mib(w->c);
	change.vcpus = 1;
	expect_lines(try_task(on("shop", false), "change", &change.base), "");
	change.old_file = "/srv/shop.nvram";
	expect_lines(try_task(on("shop", false), "change", &change.base),
		     "VM shop loses data for good: the UEFI settings\n");
	change.verb = "disk remove";
	change.device = "vdb";
	expect_lines(try_task(on("shop", false), "change", &change.base),
		     "VM shop has data moved to the trash: disk vdb, for up to 3 days\n");
	change.verb = "disk add";
	change.old_file = "";
	change.new_file = "/srv/shop-vdb.qcow2";
	change.new_bytes = 2 * HV_GIB;
	expect_lines(try_task(on("shop", false), "change", &change.base), NEW_DISK("shop"));
}

Test(effects_data, a_move_stops_nothing_and_needs_room_of_unknown_size)
{
	Hv__MovedVolume volume = HV__MOVED_VOLUME__INIT, *list = &volume;
	Hv__DiskMove move = HV__DISK_MOVE__INIT;

	volume.device = "vda";
	volume.from = "/old/vda";
	volume.to = "/srv/vda";
	volume.from_shared = move.shared = true;
	move.place = "/new";
	move.volumes = &list;
	move.n_volumes = 1;
	expect_lines(try_task(on("shop", false), "move", &move.base),
		     "VM shop needs room on /new: only a host can tell how much\n");
}

Test(effects_data, a_disk_whose_storage_is_not_known_gives_the_topic_up)
{
	Hv__DiskResize resize = HV__DISK_RESIZE__INIT;

	resize.device = "vda";
	cr_expect_str_empty(try_task(on("shop", false), "resize", &resize.base));
	cr_assert_eq(tried->effects->n_not_computed, 1);
	cr_expect_str_eq(tried->effects->not_computed[0], "data");
}

Test(effects_data, the_first_start_after_a_restore_of_the_configuration_succeeds)
{
	Hv__VmStart start = HV__VM_START__INIT;

	free_world();
	restore(HV_LEVEL);
	start.name = "db";
	expect_lines(TRIED(VM_START, &start), "VM db starts on host1\n");
}

Test(effects_data, restore_points_are_lost_when_they_are_forgotten_or_expire)
{
	Hv__BackupUpkeep u = HV__BACKUP_UPKEEP__INIT;

	u.name = "shop";
	u.target = "nas";
	u.verb = HV__BACKUP_WORK__VERB__PRUNE;
	expect_lines(TRIED(BACKUP_UPKEEP, &u), "");
	u.verb = HV__BACKUP_WORK__VERB__FORGET;
	u.point = "0123abcd";
	expect_lines(TRIED(BACKUP_UPKEEP, &u),
		     "VM shop loses data for good: restore point 0123abcd on nas\n");
	u.verb = HV__BACKUP_WORK__VERB__PRUNE;
	u.point = "";
	u.name = "gone";
	u.uuid = (char *)uuid_of("gone");
	u.expire_before_s = 1;
	expect_lines(
	    TRIED(BACKUP_UPKEEP, &u),
	    "VM gone loses data for good: the restore points on nas that are not pinned\n");
}
