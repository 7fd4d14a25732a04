/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/child_lines.h"

#include "base/child.h"
#include "base/file.h"

#include <sys/mman.h>
#include <unistd.h>

void child_ask_lines(const char *const argv[], uint32_t ms, char *out, size_t size)
{
	_cleanup_close_ int lines = memfd_create("lines", MFD_CLOEXEC);
	ssize_t len = 0;

	if (lines >= 0) {
		child_run(&(struct child_spec){.argv = argv, .out = lines, .timeout_ms = ms});
		len = pread(lines, out, size - 1, 0);
	}
	out[len > 0 ? len : 0] = '\0';
}
