/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Apart from child.c, so that unit tests can stand in for the helper programs. */
#include "base/child.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

int child_ask_with(const struct child_spec *spec, char *out, size_t size)
{
	struct child_spec kept = *spec;
	_cleanup_child_ struct child *c = NULL;
	const struct child_result *r;

	kept.out = CHILD_KEEP;
	kept.output_max = size;
	c = child_start(&kept);
	r = child_wait(c, CHILD_FOREVER);
	*(char *)mempcpy(out, r->output, r->output_len < size ? r->output_len : size - 1) = '\0';
	errno = child_start_error(c);
	return r->end == CHILD_EXITED	   ? r->code
	       : r->end == CHILD_TIMED_OUT ? CHILD_HANGS
					   : CHILD_FAILED;
}

int child_ask(const char *const argv[], uint32_t ms, char *out, size_t size)
{
	return child_ask_with(&(struct child_spec){.argv = argv, .timeout_ms = ms ? ms : 1}, out,
			      size);
}

char *child_program(const char *name)
{
	char self[4096];
	ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	char *slash;

	self[n > 0 ? n : 0] = '\0';
	slash = strrchr(self, '/');
	return hv_xasprintf("%.*s/%s", slash ? (int)(slash - self) : 0, self, name);
}
