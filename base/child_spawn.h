/* SPDX-License-Identifier: GPL-2.0-or-later */
/* child_spawn.h - makes the process of a child. Only for child.c. */
#ifndef HV_BASE_CHILD_SPAWN_H
#define HV_BASE_CHILD_SPAWN_H

#include "base/child.h"

#define CHILD_FDS 4

/* Each of `fds` is a descriptor, CHILD_NOTHING, or 0 for ours. Returns 0 or errno. */
int child_spawn(const struct child_spec *spec, const int fds[CHILD_FDS], pid_t *ret_pid);

#endif
