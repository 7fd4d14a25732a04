/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/file.h"
#include "base/remove_tree.h"

#include <criterion/criterion.h>
#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>

static char folder[] = "/tmp/test-file.XXXXXX";

static void enter(void)
{
	cr_assert(mkdtemp(folder) && chdir(folder) == 0);
}
TestSuite(file, .init = enter);

static void expect_only(const char *name, const char *text)
{
	_cleanup_free_ char *found = file_load(name, 99, NULL);

	cr_assert_str_eq(found, text);
	cr_assert(unlink(name) == 0 && rmdir(folder) == 0, "something else was left");
}

Test(file, is_replaced_with_its_mode_and_what_a_crash_has_left)
{
	char host[HOST_NAME_MAX + 1] = "", start[3];
	_cleanup_free_ char *left = NULL;
	struct stat st;

	gethostname(host, sizeof(host) - 1);
	left = hv_xasprintf("f.%s.partial", host);
	cr_assert(file_replace(left, "rubbish", 7, NULL));
	umask(077);
	cr_assert(file_replace("f", "new", 3, &(struct file_options){.mode = 0644}));
	cr_assert(stat("f", &st) == 0 && (st.st_mode & 0777) == 0644);
	cr_assert(!file_load("f", 2, NULL) && errno == EFBIG);
	cr_assert_eq(file_peek("f", start, sizeof(start)), 2);
	cr_assert_str_eq(start, "ne");
	expect_only("f", "new");
}

Test(file, may_have_the_longest_name)
{
	char name[NAME_MAX + 1] = "";

	memset(name, 'x', NAME_MAX);
	cr_assert(file_replace(name, "a", 1, NULL));
	expect_only(name, "a");
}

Test(file, stays_after_a_failure)
{
	struct rlimit before;
	bool failed;

	cr_assert(file_replace("f", "old", 3, NULL));
	cr_assert(!file_replace("f", "x", 1, &(struct file_options){.flags = FILE_NEW}) &&
		  errno == EEXIST);
	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &before);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){2, before.rlim_max});
	failed = !file_replace("f", "new", 3, NULL) && errno == EFBIG;
	setrlimit(RLIMIT_FSIZE, &before);
	cr_assert(failed);
	expect_only("f", "old");
}

static void *write_often(void *ret_good)
{
	bool *good = ret_good;
	char seen[9];

	*good = true;
	for (int i = 0; *good && i < 50; i++)
		*good =
		    file_replace("f", "whole", 5, NULL) && file_peek("f", seen, sizeof(seen)) == 5;
	return NULL;
}

Test(file, is_always_whole_among_several_writers)
{
	pthread_t threads[4];
	bool good[4];

	for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
		cr_assert_eq(pthread_create(&threads[i], NULL, write_often, &good[i]), 0);
	for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
		cr_assert(pthread_join(threads[i], NULL) == 0 && good[i]);
	expect_only("f", "whole");
}

Test(file, a_tree_is_removed_without_what_is_mounted_in_it)
{
	cr_assert(mkdir("mounted", 0700) == 0 && file_replace("own", "", 0, NULL));
	if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("none", "mounted", "tmpfs", 0, NULL) != 0) {
		remove_tree(folder);
		cr_skip_test("no mount namespace");
	}
	cr_assert(file_replace("mounted/disk", "", 0, NULL));
	remove_tree(folder);
	cr_assert(access("mounted/disk", F_OK) == 0 && access("own", F_OK) != 0);
	cr_assert_eq(umount("mounted"), 0);
	remove_tree(folder);
	cr_assert_neq(access(folder, F_OK), 0);
}

Test(file, a_folder_has_one_lock_at_a_time)
{
	int lock = folder_lock(folder, true);

	cr_assert(lock >= 0 && folder_lock(folder, false) < 0 && errno == EWOULDBLOCK);
	close(lock);
	lock = folder_lock(folder, false);
	cr_assert(lock >= 0 && close(lock) == 0 && rmdir(folder) == 0);
	cr_assert(folder_lock(folder, true) < 0 && errno == ENOENT);
}
