/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/process/last_words.h"

#include "base/base.h"
#include "base/file.h"
#include "proto/ids.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char *path_in(const char *state_dir)
{
	return hv_xasprintf("%s/" HV_LAST_WORDS, state_dir);
}

/* Errors are ignored: the log has the same text. */
void last_words_write(const char *state_dir, const char *why)
{
	_cleanup_free_ char *path = path_in(state_dir);
	_cleanup_free_ char *line = hv_xasprintf("%s\n", why);

	file_replace(path, line, strlen(line),
		     &(struct file_options){.flags = FILE_VOLATILE, .mode = 0644});
}

void last_words_clear(const char *state_dir)
{
	_cleanup_free_ char *path = path_in(state_dir);

	unlink(path);
}
