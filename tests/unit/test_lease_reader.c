/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lease-keeper's child with real threads. A disk that hangs is a FIFO without a writer. */
#include "base/clock.h"
#include "base/file.h"
#include "base/remove_tree.h"
#include "base/text.h"
#include "fence/keeper/disk_reader.h"
#include "fence/keeper/guest_disks.h"

#include <criterion/criterion.h>
#include <signal.h>

#define DISK(device, source)                                                                       \
	"<disk type='file' device='" device "'>\n<source " source "/>\n</disk>\n"

static char folder[] = "/tmp/hv-reader-XXXXXX";
static struct disk_reader reader = {
    .status_folder = folder, .lock_folder = folder, .hang_us = 200 * HV_US_PER_MS};

static void setup(void)
{
	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
	cr_assert(mkfifo("hung", 0600) == 0 && mkfifo("hung&2", 0600) == 0);
	cr_assert(file_replace("good", "x", 1, NULL));
	disk_reader_keep(&reader, NULL, NULL);
}

static void teardown(void)
{
	child_free(reader.child);
	remove_tree(folder);
}

TestSuite(reader, .init = setup, .fini = teardown, .timeout = 60);

static void define(const char *disks)
{
	cr_assert(file_replace("web.xml", disks, strlen(disks), NULL));
}

/* By the answer to a question that is asked now. */
static enum lease_disks look(pid_t pid)
{
	uint64_t asked_us = boot_us();
	enum lease_disks disks;

	do {
		disk_reader_begin(&reader, boot_us());
		disks = disk_reader_add(&reader, "web", pid);
		disk_reader_ask(&reader);
		usleep(20000);
	} while (reader.answer.asked_us < asked_us);
	return disks;
}

static void await(pid_t pid, enum lease_disks disks)
{
	for (int tries = 0; look(pid) != disks; tries++)
		cr_assert_lt(tries, 200);
}

static enum lease_disks settled(pid_t pid)
{
	look(pid);
	usleep((useconds_t)reader.hang_us);
	return look(pid);
}

static unsigned threads(void)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/task", (int)child_pid(reader.child));
	struct stat st;

	cr_assert_eq(stat(path, &st), 0);
	return (unsigned)st.st_nlink - 2;
}

Test(reader, all_disks_hang_until_one_answers)
{
	_cleanup_close_ int writer = -1;

	define(DISK("disk", "file='hung' index='1'") DISK("lun", "dev='hung&amp;2'")
		   DISK("cdrom", "file='good'"));
	cr_assert_eq(settled(7), LEASE_ALL_HANG);
	for (int i = 0; i < 10; i++)
		look(7);
	cr_assert_eq(threads(), 3);

	writer = open("hung", O_RDWR);
	cr_assert_eq(write(writer, (char[4096]){0}, 4096), 4096);
	await(7, LEASE_SOME_HANG);
}

Test(reader, one_disk_does_not_stand_for_all)
{
	define(DISK("disk", "file='hung'") DISK("disk", "file='good'"));
	cr_assert_neq(settled(7), LEASE_ALL_HANG);
	await(7, LEASE_SOME_HANG);
	define(DISK("disk", "file='hung'") DISK("disk", "protocol='nbd' name='x'"));
	cr_assert_eq(settled(7), LEASE_SOME_HANG);
}

Test(reader, errors_media_and_no_disks_are_no_evidence)
{
	define(DISK("disk", "file='missing'"));
	await(7, LEASE_NONE_HANG);
	define(DISK("cdrom", "file='hung'"));
	cr_assert_eq(settled(7), LEASE_NONE_HANG);
	unlink("web.xml");
	cr_assert_eq(settled(7), LEASE_NONE_HANG);
}

Test(reader, a_read_for_an_earlier_qemu_does_not_count)
{
	define(DISK("disk", "file='hung'"));
	cr_assert_eq(settled(7), LEASE_ALL_HANG);
	cr_assert_eq(rename("good", "hung"), 0);
	cr_assert_eq(look(8), LEASE_NONE_HANG);
}

Test(reader, its_word_ends_when_it_stands_still_and_a_dead_one_is_replaced)
{
	pid_t pid = child_pid(reader.child);

	define(DISK("disk", "file='hung'"));
	cr_assert_eq(settled(7), LEASE_ALL_HANG);
	kill(pid, SIGSTOP);
	for (int i = 0; i < 100; i++) /* its socket fills up */
		disk_reader_ask(&reader);
	disk_reader_begin(&reader, boot_us() + DISK_ANSWER_COUNTS_US);
	cr_assert_eq(disk_reader_add(&reader, "web", 7), LEASE_NONE_HANG);

	kill(pid, SIGKILL);
	child_wait(reader.child, CHILD_FOREVER);
	reader.started_us = 0;
	disk_reader_keep(&reader, NULL, NULL);
	cr_assert_eq(settled(7), LEASE_ALL_HANG);
}

Test(guest_disks, only_a_disks_own_source_counts)
{
	const char *at =
	    "<blockjob><disk dst='vda'/><chains><disk type='file'><source file='/job'/>"
	    "</disk></chains></blockjob>"
	    "<disk type='file' device='disk'><driver/></disk>"
	    "<disk type='network' device='disk'><source protocol='rbd' name='p/i'>"
	    "<host name='mon'/></source></disk>"
	    "<disk type='file' device='disk'><source file='/a&apos;&amp;lt;'/>"
	    "<backingStore><source file='/base'/></backingStore></disk>";
	struct guest_disk disk = {0};

	cr_assert(guest_disk_next(&at, &disk) && !disk.path && !disk.name);
	cr_assert(guest_disk_next(&at, &disk) && !disk.path);
	cr_assert_str_eq(disk.name, "p/i");
	cr_assert(guest_disk_next(&at, &disk));
	cr_assert_str_eq(disk.path, "/a'&lt;");
	cr_assert(!guest_disk_next(&at, &disk));
}
