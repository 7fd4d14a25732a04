/* SPDX-License-Identifier: GPL-2.0-or-later */
/* released_lists.h - reads the lists that tests/compat/interface has printed for each release. */
#ifndef HV_TESTS_UNIT_RELEASED_LISTS_H
#define HV_TESTS_UNIT_RELEASED_LISTS_H

#include "base/file.h"
#include "base/text.h"

#include <criterion/criterion.h>
#include <glob.h>

/* Calls `check` with each line but the comments of tests/compat/KIND-*. A file ends with an empty line. */
static inline void each_released_line(const char *kind, size_t least_lines,
				      void (*check)(char *line, void *user), void *user)
{
	_cleanup_free_ char *pattern = hv_xasprintf("%s/tests/compat/%s-*", getenv("srcdir"), kind);
	glob_t found;

	cr_assert(glob(pattern, 0, NULL, &found) == 0 && found.gl_pathc >= 2, "%s", pattern);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		_cleanup_free_ char *text = file_load(found.gl_pathv[i], 1 << 20, NULL);
		size_t count = 0;

		for (char *rest = text, *line; (line = strsep(&rest, "\n")); count++)
			if (*line != '#')
				check(line, user);
		cr_assert_gt(count, least_lines, "%s", found.gl_pathv[i]);
	}
	globfree(&found);
}

#endif
