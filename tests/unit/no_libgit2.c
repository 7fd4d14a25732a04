/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Criterion initializes libgit2 in each test's process. That parses all CA certificates of the system,
 * which takes longer than most tests. Only the diffs of <criterion/new/assert.h> need libgit2, and no
 * test includes that header.
 */
#pragma GCC visibility push(default)
int git_libgit2_init(void);
int git_libgit2_shutdown(void);
#pragma GCC visibility pop

int git_libgit2_init(void)
{
	return 1;
}

int git_libgit2_shutdown(void)
{
	return 0;
}
