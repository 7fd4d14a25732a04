/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/process/last_words.h"

#include "base/base.h"
#include "proto/ids.h"

#include <stdio.h>
#include <unistd.h>

static char *path_in(const char *state_dir)
{
	return hv_xasprintf("%s/" HV_LAST_WORDS, state_dir);
}

/* Errors are ignored: the log has the same text. */
void last_words_write(const char *state_dir, const char *why)
{
	_cleanup_free_ char *path = path_in(state_dir);
	FILE *f = fopen(path, "we");

	if (!f)
		return;
	fprintf(f, "%s\n", why);
	fclose(f);
}

void last_words_clear(const char *state_dir)
{
	_cleanup_free_ char *path = path_in(state_dir);

	unlink(path);
}
