/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A folder target on storage that is missing, full or failing. test_target.c has the contract. */
#include "tests/unit/target_box.h"

#include <dirent.h>
#include <errno.h>
#include <sched.h>
#include <sys/fsuid.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

static char location[128];

/* The linker sends the target's calls of these three functions here (--wrap). */
extern typeof(fsync) __real_fsync, __wrap_fsync;
extern typeof(pread) __real_pread, __wrap_pread;
extern typeof(readdir) __real_readdir, __wrap_readdir;

static unsigned countdown; /* the call that fails; 0: none */
static int planted_error;
static void (*before_file_sync)(void);
static char synced[512]; /* below the location */

static bool call_fails(void)
{
	if (countdown == 0 || --countdown > 0)
		return false;
	errno = planted_error;
	return true;
}

static void fail_call(unsigned number, int error)
{
	countdown = number;
	planted_error = error;
}

int __wrap_fsync(int fd)
{
	char link[64], path[256] = "";
	size_t used = strlen(synced);

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	cr_assert_gt(readlink(link, path, sizeof(path) - 1), 0);
	char *temporary = strstr(path, "/put_");
	if (temporary)
		temporary[strlen("/put")] = '\0';
	snprintf(synced + used, sizeof(synced) - used, "[%s]", path + strlen(location));
	if (temporary && before_file_sync)
		steal_ptr(before_file_sync)();
	return call_fails() ? -1 : __real_fsync(fd);
}

ssize_t __wrap_pread(int fd, void *data, size_t len, off_t offset)
{
	return call_fails() ? -1 : __real_pread(fd, data, len, offset);
}

struct dirent *__wrap_readdir(DIR *dir)
{
	return call_fails() ? NULL : __real_readdir(dir);
}

static const char *at(const char *name)
{
	static char path[256];

	snprintf(path, sizeof(path), "%s/%s", location, name);
	return path;
}

static void set_up(void)
{
	make_box();
	snprintf(location, sizeof(location), "%s/share", box);
	cr_assert_eq(mkdir(location, 0700), 0);
	works(open_folder(location));
}

static void tear_down(void)
{
	umount2(location, MNT_DETACH);
	close_box();
}

TestSuite(folder, .init = set_up, .fini = tear_down);

static bool has_temporary_file(void)
{
	struct stat st;

	return stat(at("vm/tmp"), &st) == 0 && rmdir(at("vm/tmp")) < 0;
}

static void mount_small_disk(void)
{
	if (unshare(CLONE_NEWNS) < 0 || mount("none", "/", "none", MS_REC | MS_PRIVATE, "") < 0)
		cr_skip_test("a mount namespace needs root");
	cr_assert_eq(mount("none", location, "tmpfs", 0, "size=64k"), 0);
}

Test(folder, the_location_is_an_absolute_path)
{
	fails(open_folder("backup"), HV_BAD_INPUT, "absolute path");
	fails(open_folder(""), HV_BAD_INPUT, "absolute path");
	fails(open_folder("//"), HV_BAD_INPUT, "absolute path");
}

Test(folder, a_missing_location_is_an_error_and_is_never_made)
{
	cr_assert_eq(rmdir(location), 0);
	every_verb_fails("mount its disk or share");
	target->kind->sweep(target, "vm");
	cr_assert_eq(target->kind->free_bytes(target), 0);
	cr_assert_eq(mkdir(location, 0700), 0);
	works(put("vm/file", "it is back"));
}

Test(folder, a_location_that_is_removed_later_is_an_error)
{
	gives(list(NULL), "");
	cr_assert_eq(rmdir(location), 0);
	every_verb_fails("has gone");
}

Test(folder, the_mount_point_is_not_taken_for_a_share_that_is_unmounted_later)
{
	mount_small_disk();
	works(put("other", "text"));
	cr_assert_eq(umount2(location, MNT_DETACH), 0);
	every_verb_fails("has gone");
	cr_assert_eq(rmdir(location), 0, "the mount point is empty");
}

Test(folder, only_the_owner_may_read)
{
	struct stat st;

	umask(0);
	works(put("vm/data/1", "text"));
	cr_assert(stat(at("vm/data/1"), &st) == 0 && (st.st_mode & 07777) == 0600);
	cr_assert(stat(at("vm/data"), &st) == 0 && (st.st_mode & 07777) == 0700);
}

Test(folder, a_put_and_a_removal_sync_each_folder_that_they_change)
{
	works(put("vm/data/ab/1", "text"));
	cr_assert_str_eq(synced, "[][/vm][/vm/data][][/vm][/vm/tmp/put][/vm/data/ab]");
	synced[0] = '\0';
	works(drop("vm/data/ab/1"));
	cr_assert_str_eq(synced, "[/vm/data/ab]");
}

Test(folder, a_failed_sync_fails_the_put_and_leaves_a_whole_file)
{
	works(put("vm/data/1", "old"));
	for (unsigned call = 1; call <= 6; call++) {
		fail_call(call, EDQUOT);
		fails(put("vm/data/1", "new"), HV_NO_CAPACITY, "raise the quota");
		gives(get("vm/data/1", 0, SIZE_MAX), call < 6 ? "old" : "new");
		cr_assert_not(has_temporary_file());
	}
}

Test(folder, a_share_that_cannot_sync_folders_works)
{
	fail_call(1, EINVAL);
	works(put("vm/file", "text"));
}

Test(folder, a_full_disk_keeps_the_old_file_and_can_be_cleared)
{
	_cleanup_free_ char *large = memset(hv_xcalloc(100001, 1), 'x', 100000);

	mount_small_disk();
	cr_assert_eq(target->kind->free_bytes(target), 64 << 10);
	works(put("vm/file", "old"));
	fails(put("vm/file", large), HV_NO_CAPACITY, "free some space");
	cr_assert_not(has_temporary_file());
	gives(get("vm/file", 0, SIZE_MAX), "old");
	works(drop("vm/file"));
}

/* Aligned memory is written directly, and the rest of the file through the cache. */
Test(folder, a_large_file_is_whole_and_a_full_disk_is_named)
{
	_cleanup_bytes_ struct bytes large = {bytes_for_direct_io(2 << 20), (1 << 20) + 4097};
	_cleanup_bytes_ struct bytes stored = {0};

	for (size_t i = 0; i < large.len; i++)
		large.data[i] = (uint8_t)(i % 251);
	works(target->kind->put(target, "vm/large", large, new_why()));
	works(target->kind->get(target, "vm/large", 0, SIZE_MAX, &stored, new_why()));
	cr_assert_eq(stored.len, large.len);
	cr_assert_arr_eq(stored.data, large.data, large.len);
	mount_small_disk();
	works(open_folder(location));
	fails(target->kind->put(target, "vm/large", large, new_why()), HV_NO_CAPACITY,
	      "free some space");
	cr_assert_not(has_temporary_file());
}

Test(folder, a_read_only_share_can_be_read)
{
	mount_small_disk();
	works(put("vm/file", "text"));
	cr_assert_eq(mount("none", location, "tmpfs", MS_REMOUNT | MS_RDONLY, ""), 0);
	fails(put("vm/file", "new"), HV_FAILED, "mount or export it for writing");
	fails(drop("vm/file"), HV_FAILED, "mount or export it for writing");
	gives(get("vm/file", 0, SIZE_MAX), "text");
	gives(list("vm"), "file:4");
}

Test(folder, a_folder_without_permission_is_not_empty)
{
	works(put("vm/file", "text"));
	cr_assert(chmod(box, 0755) == 0 && chmod(location, 0755) == 0 && chmod(at("vm"), 0) == 0);
	setfsuid(65534);
	fails(get("vm/file", 0, 1), HV_FAILED, "squashes root");
	fails(list("vm"), HV_FAILED, "squashes root");
	fails(put("vm/file", "new"), HV_FAILED, "squashes root");
	fails(drop("vm/file"), HV_FAILED, "squashes root");
	setfsuid(geteuid());
	cr_assert_eq(chmod(at("vm"), 0700), 0);
}

Test(folder, a_read_error_differs_from_a_lost_share)
{
	works(put("vm/file", "text"));
	fail_call(1, EIO);
	fails(get("vm/file", 0, 4), HV_IO, "check the disk");
	fail_call(1, ESTALE);
	fails(get("vm/file", 0, 4), HV_FAILED, "mount the share again");
}

Test(folder, a_listing_that_fails_half_way_is_an_error)
{
	works(put("vm/data/ab/1", "text"));
	works(put("vm/data/cd/2", "text"));
	/* Each of three folders has "." and "..", and an end. */
	for (unsigned call = 1; call <= 3 * 3 + 4; call++) {
		fail_call(call, ESTALE);
		fails(list("vm/data"), HV_FAILED, "mount the share again");
	}
}

Test(folder, a_fifo_or_a_folder_in_place_of_a_file_does_not_block)
{
	works(put("vm/data/1", "text"));
	cr_assert_eq(mkfifo(at("vm/fifo"), 0600), 0);
	fails(get("vm/fifo", 0, 1), HV_IO, "not a regular file");
	fails(get("vm/data", 0, 1), HV_IO, "not a regular file");
	fails(list("vm/fifo"), HV_FAILED, "Not a directory");
	gives(list("vm"), "data/1:4");
	works(put("vm/fifo", "replaced"));
	gives(get("vm/fifo", 0, SIZE_MAX), "replaced");
}

Test(folder, a_link_to_a_missing_disk_is_not_a_missing_file)
{
	cr_assert_eq(symlink("../unmounted", at("vm")), 0);
	every_verb_fails("leads nowhere");
}

Test(folder, a_circle_of_links_ends)
{
	works(put("vm/data/1", "text"));
	cr_assert_eq(symlink(".", at("vm/tmp/again")), 0);
	fails(list("vm/tmp"), HV_FAILED, "Too many levels");
}

Test(folder, what_a_killed_put_has_left_is_not_listed_and_is_swept)
{
	works(put("vm/file", "text"));
	cr_assert_eq(mknod(at("vm/tmp/put_0123456789abcdef"), S_IFREG | 0600, 0), 0);
	gives(list("vm"), "file:4");
	target->kind->sweep(target, "vm");
	cr_assert_not(has_temporary_file());
	gives(list("vm"), "file:4");
}

static void sweep(void)
{
	target->kind->sweep(target, "vm");
}

Test(folder, a_put_survives_a_sweep)
{
	before_file_sync = sweep;
	works(put("vm/file", "text"));
	gives(get("vm/file", 0, SIZE_MAX), "text");
}
