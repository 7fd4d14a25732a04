/* SPDX-License-Identifier: GPL-2.0-or-later */
/* child_lines.h - child_ask() for a helper of ours that prints hundreds of lines, one at a time. */
#ifndef HV_BASE_CHILD_LINES_H
#define HV_BASE_CHILD_LINES_H

#include "base/base.h"

/* The lines go to a file in memory, since a pipe would wake the caller for each. `out` has those of a killed one, too. */
void child_ask_lines(const char *const argv[], uint32_t ms, char *out, size_t size);

#endif
