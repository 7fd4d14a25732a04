/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A deletion that lasts until its file system was looked at five times. */
#include "base/slow_unlink.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define LOOKS 5
#define DISK "/nonexistent/huge.qcow2"

extern typeof(unlink) __wrap_unlink, __real_unlink;
extern typeof(statvfs) __wrap_statvfs;

static atomic_uint looks;
static unsigned advances;

int __wrap_unlink(const char *path)
{
	if (strcmp(path, DISK) != 0)
		return __real_unlink(path);
	while (looks < LOOKS)
		usleep(10000);
	return 0;
}

int __wrap_statvfs(const char *path, struct statvfs *ret)
{
	static const unsigned free_blocks[LOOKS] = {10, 20, 15, 20, 30};
	unsigned look = looks++;

	cr_assert_str_eq(path, "/nonexistent");
	*ret = (struct statvfs){.f_blocks = 100, .f_bfree = free_blocks[look < LOOKS ? look : 0]};
	return 0;
}

static void count(void)
{
	advances++;
}

Test(slow_unlink, more_free_space_than_ever_is_progress, .timeout = 60)
{
	cr_assert_eq(slow_unlink(DISK, count), 0);
	cr_assert_eq(advances, 3, "the first look, and two more");
}

Test(slow_unlink, the_caller_gets_the_errno)
{
	int error = slow_unlink("/nonexistent/other", count) == -1 ? errno : 0;

	cr_assert_eq(error, ENOENT);
}
