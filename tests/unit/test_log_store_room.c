/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The log on a file system that another program fills. */
#include "tests/unit/store_box.h"

#include "base/condition.h"
#include "base/file.h"
#include "proto/message.h"

#include <sched.h>
#include <sys/mount.h>

static struct box b;
static char disk[] = "/tmp/hv-room-XXXXXX";
static int filler;
static uint64_t last;

static void begin(void)
{
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0)
		cr_skip_test("a file system of its own needs root");
	cr_assert(mkdtemp(disk));
	cr_assert_eq(mount("none", disk, "tmpfs", 0, "size=16m"), 0);
	filler = open(disk, O_TMPFILE | O_WRONLY | O_APPEND, 0600);
	snprintf(b.dir, sizeof(b.dir), "%s/log", disk);
	reopen(&b);
}

static void end(uint64_t acknowledged)
{
	reopen(&b);
	cr_assert_not(log_store_boot(b.store)->damaged, "%s", log_store_damage(b.store));
	cr_assert_geq(log_store_boot(b.store)->n_entries, acknowledged);
	log_store_close(steal_ptr(b.store));
	close(filler);
	umount(disk);
	box_done(&b);
}

static void fill(void)
{
	static const char page[4096];

	while (write(filler, page, sizeof(page)) > 0)
		;
}

/* "": none */
static void await_condition(const char *code)
{
	for (int i = 0; i < 1000; i++) {
		_cleanup_message_ Hv__Conditions *all = conditions_raised();

		if (all->n_items <= 1 && strcmp(all->n_items ? all->items[0]->code : "", code) == 0)
			return;
		usleep(20000);
	}
	cr_assert_fail("the condition is not '%s'", code);
}

/* The two reserves leave less than 1 MiB. */
static void fill_with_warnings(void)
{
	cr_assert_eq(fallocate(filler, 0, 0, 27 << 19), 0);
	await_condition("log-disk-low");
	fill();
	await_condition("log-disk-full");
}

static void commit(unsigned entries)
{
	append(&b, last + 1, last + entries, 3);
	last += entries;
	wait_for(&b, b.number);
}

static void stop_loop(void *data)
{
	qb_loop_stop(b.loop);
}

/* Writes twice the reserve, and sees that the store waits. */
static void exceed_the_reserve(void)
{
	static const uint8_t data[1 << 16];
	qb_loop_timer_handle timer;

	for (int i = 0; i < 64; i++) {
		struct rl_entry e = {.epoch = epoch(3),
				     .index = ++last,
				     .type = RL_COMMAND,
				     .data = data,
				     .len = sizeof(data)};

		write_it(&b, (struct rl_write){.entries = &e, .n_entries = 1});
	}
	b.want = b.number;
	qb_loop_timer_add(b.loop, QB_LOOP_LOW, 1500000000, NULL, stop_loop, &timer);
	qb_loop_run(b.loop);
	cr_assert(b.durable < b.number && !b.failures, "%s", b.failed_text);
}

Test(log_store_room, the_reserve_outlasts_a_flood_and_a_restart)
{
	begin();
	fill_with_warnings();
	for (int i = 0; i < 500; i++) {
		commit(10);
		fill();
	}
	cr_assert_eq(b.failures, 0, "%s", b.failed_text);
	log_store_close(steal_ptr(b.store));
	fill();
	end(last);
}

Test(log_store_room, writes_wait_until_there_is_room)
{
	begin();
	fill_with_warnings();
	exceed_the_reserve();
	cr_assert_eq(ftruncate(filler, 0), 0);
	commit(1);
	cr_assert_eq(b.failures, 0, "%s", b.failed_text);
	await_condition("");
	end(last);
}

Test(log_store_room, a_store_that_waits_can_be_closed_and_loses_nothing_acknowledged)
{
	begin();
	fill_with_warnings();
	commit(200);
	exceed_the_reserve();
	log_store_close(steal_ptr(b.store));
	cr_assert_eq(ftruncate(filler, 0), 0);
	end(b.durable);
}

static bool has_reserve(const char *name)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/%s", b.dir, name);
	struct stat st;

	cr_assert_eq(stat(path, &st), 0, "%s", path);
	return st.st_blocks * S_BLKSIZE >= st.st_size + (1 << 16);
}

static void await_reserves(void)
{
	for (int i = 0; !has_reserve("log.db") || !has_reserve("log.db-wal"); i++) {
		cr_assert_lt(i, 1000, "a file has no reserve");
		usleep(20000);
	}
}

Test(log_store_room, after_a_restart_on_a_full_disk_the_files_share_the_room_and_leave_some)
{
	begin();
	await_reserves();
	log_store_close(steal_ptr(b.store));
	fill();
	reopen(&b);
	await_reserves();
	usleep(1500000); /* a second look takes no more */
	cr_assert_eq(fallocate(filler, 0, lseek(filler, 0, SEEK_END), 300 << 10), 0);
	end(0);
}

Test(log_store_room, a_log_that_is_moved_aside_keeps_no_reserve)
{
	_cleanup_free_ char *aside = NULL, *text = NULL;

	begin();
	await_reserves();
	cr_assert_eq(log_store_put_aside(b.store, false, &aside, &text), HV_OK, "%s", text);
	cr_assert_not(has_reserve("log.db.damaged-1"));
	await_reserves();
	end(0);
}

Test(log_store_room, contents_count_toward_the_limit_of_a_waiting_queue)
{
	static const uint8_t data[1 << 20];
	struct content *c;

	begin();
	fill_with_warnings();
	exceed_the_reserve();
	c = content_new(data, sizeof(data));
	for (int i = 0; i < 256; i++)
		write_it(&b, (struct rl_write){.ahead = &c, .n_ahead = 1});
	content_unref(c);
	wait_for(&b, b.number);
	cr_assert_eq(b.failures, 1);
	cr_assert_eq(ftruncate(filler, 0), 0);
	end(b.durable);
}

static sqlite3_vfs *real_vfs;
static _Atomic bool sync_fails;

static int sync_or_fail_once(sqlite3_file *f, int flags)
{
	bool fails = sync_fails;

	sync_fails = false;
	return fails ? SQLITE_FULL : SQLITE_OK;
}

static int open_failing(sqlite3_vfs *vfs, const char *name, sqlite3_file *f, int flags, int *out)
{
	static sqlite3_io_methods failing;
	int rc = real_vfs->xOpen(real_vfs, name, f, flags, out);

	if (rc == SQLITE_OK && flags & SQLITE_OPEN_WAL) {
		failing = *f->pMethods;
		failing.xSync = sync_or_fail_once;
		f->pMethods = &failing;
	}
	return rc;
}

Test(log_store_room, a_sync_that_fails_for_lack_of_room_is_not_repeated)
{
	static sqlite3_vfs vfs;

	real_vfs = sqlite3_vfs_find(NULL);
	vfs = *real_vfs;
	vfs.xOpen = open_failing;
	vfs.zName = "failing";
	sqlite3_vfs_register(&vfs, 1);
	begin();
	commit(5);
	sync_fails = true;
	commit(1);
	cr_assert(b.failures == 1 && b.durable == 5);
	end(5);
}
