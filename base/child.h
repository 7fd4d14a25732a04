/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * child.h - starts another program: argument by argument, never through a shell.
 *
 * A child has no signals blocked, and of our open files only those that are named here. Main loops
 * start it and wait for its output or its pidfd; threads and tools run it to its end, with a
 * deadline. `argv` ends with NULL; a program without a slash is looked for in PATH.
 *
 * Not for pure code: a library of its own, which the pure ones do not link.
 */
#ifndef HV_BASE_CHILD_H
#define HV_BASE_CHILD_H

#include "base/base.h"

#include <sys/types.h>

#define CHILD_NOTHING (-1) /* /dev/null */

/* The child's first descriptors. 0: the parent's. */
struct child_files {
	int in, out, err;
	int fd3; /* 0: nothing */
};

/* 0, or errno. */
int child_start(const char *const argv[], const struct child_files *files, pid_t *ret_pid);
/* The same, with its output in a pipe. *ret_fd does not block; the caller closes it. */
int child_start_piped(const char *const argv[], const struct child_files *files, pid_t *ret_pid,
		      int *ret_fd);
/*
 * The same for a program that is not ours, as a fence agent: its errors go into the pipe too, its
 * environment is `env` alone, its folder "/", no signal is ignored, and it leads a process group of
 * its own, so that kill(-pid) ends also what it has started.
 */
int child_start_apart(const char *const argv[], const char *const env[], int in, pid_t *ret_pid,
		      int *ret_fd);

/*
 * Runs it to its end; killed after `timeout_ms` (0: never). Its exit status; 128 + the signal that
 * ended it; -errno if it could not be started.
 */
int child_run(const char *const argv[], const struct child_files *files, unsigned timeout_ms);

#define CHILD_FAILED (-1) /* it could not be started (errno), or was killed by somebody else */
#define CHILD_HANGS (-2)  /* it was killed after `ms`; it may need a while to die */

/*
 * Runs a program that may hang in the kernel, as one that touches storage may: then it is left
 * behind, which a thread cannot be. What it prints goes to `out`, cut to fit and zero-terminated.
 * Returns its exit status or one of the above. Any thread.
 */
int child_ask(const char *const argv[], uint32_t ms, char *out, size_t size);
int child_ask_with(const char *const argv[], const struct child_files *files, uint32_t ms,
		   char *out, size_t size);

/* How many children that child_ask() has left behind still hang? */
size_t child_left_behind(void);

/* The path of a program that is installed beside this one. Malloc'ed. */
char *child_program(const char *name);

#endif
