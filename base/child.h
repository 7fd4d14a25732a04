/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * child.h - another process: started argument by argument, never through a shell.
 *
 * A child has no signals blocked, and of our open files only those that its specification names. It is
 * always reaped, and nothing blocks after a kill: one that hangs in the kernel is reaped when it ends.
 * A main loop uses child_watch.h; a thread or a tool calls child_wait() or child_run().
 * One thread at a time may use a child.
 *
 * A child stays in our process group unless it asks for its own, so that Ctrl-C, and whoever kills our
 * group, reach it. A descendant that must outlive a kill calls setsid().
 */
#ifndef HV_BASE_CHILD_H
#define HV_BASE_CHILD_H

#include "base/base.h"

#include <sys/types.h>

#define CHILD_NOTHING (-1) /* /dev/null */
#define CHILD_KEEP (-2)	   /* for `out` and `err`: into the result */
#define CHILD_AS_OUT (-3)  /* for `err` */

#define CHILD_FOREVER UINT32_MAX
#define CHILD_NOT_FOUND 127 /* the exit status of a forked child whose exec has failed */

enum child_flags {
	CHILD_GROUP = 1 << 0, /* leads a process group, which is killed with it */
	CHILD_SWEEP = 1 << 1, /* its group is killed also when it exits by itself */
	CHILD_TIED = 1 << 2,  /* dies with the calling thread */
	CHILD_STALL = 1 << 3, /* `timeout_ms` counts from its latest output, which shows progress */
};

/* CHILD_TIED, `prepare` and `function` need a fork, which clusterd cannot afford. */
struct child_spec {
	const char *const *argv; /* a program without a slash is looked for in PATH */
	/* For a program that is not ours: only these variables, folder "/", no ignored signals. */
	const char *const *env;
	void (*prepare)(void *user); /* in the child, before the exec */
	int (*function)(void *user); /* in place of `argv`; returns the exit status */
	/* Gets the output of CHILD_KEEP as it comes, in place of the result. */
	void (*take_output)(const char *bytes, size_t len, void *user);
	void *user;
	int in, out, err, fd3; /* 0: ours, and no descriptor 3 */
	const void *input;     /* in place of `in` */
	size_t input_len;
	size_t output_max;   /* the rest is dropped; 0: no limit */
	size_t flood_max;    /* after so much output its pipe is closed; 0: never */
	uint32_t timeout_ms; /* then it is killed; 0: never */
	uint32_t grace_ms;   /* from that kill to the result, if it does not die; 0: a moment */
	unsigned flags;
};

struct child_result {
	enum { CHILD_EXITED, CHILD_SIGNALLED, CHILD_TIMED_OUT, CHILD_NOT_STARTED } end;
	int code;   /* the exit status, the signal, or errno */
	int status; /* both in one: the exit status, 128 + the signal, or -errno */
	bool hangs; /* timed out, and has outlived the kill */
	bool output_cut;
	/* Raw, zero-terminated and never NULL. The owner may change their bytes. */
	char *output, *errors;
	size_t output_len, errors_len;
};

struct child;

/* Never NULL: a failure is in the result, which is there at once. */
struct child *child_start(const struct child_spec *spec);
/* 0, or the errno for which it was not started. */
int child_start_error(const struct child *c);
pid_t child_pid(const struct child *c);
/* Of a started child: readable when child_wait(c, 0) has work, also at the deadline. */
int child_fd(const struct child *c);
/* NULL: it still runs after `ms`. The result lives as long as `c`. */
const struct child_result *child_wait(struct child *c, uint32_t ms);
/* With the process group that it leads, if any. The result comes when it is dead. */
void child_kill(struct child *c);
/* Lets the time of a child with `timeout_ms` end now. False: it was over already. */
bool child_expire(struct child *c);
/* Kills one that runs, and wipes the output. NULL is fine. */
void child_free(struct child *c);
void child_freep(struct child **c);
#define _cleanup_child_ _cleanup_(child_freep)
/* Frees `c`, and lets the process run on. */
void child_detach(struct child *c);
/* How many children that were killed and freed are not dead yet? */
size_t child_left_behind(void);

/* Runs it to its end. Returns the result's `status`. */
int child_run(const struct child_spec *spec);

#define CHILD_FAILED (-1) /* it could not be started (errno), or was killed by somebody else */
#define CHILD_HANGS (-2)  /* it was killed after `ms`; it may need a while to die */

/*
 * Runs a program for a short answer, which goes to `out`, cut to fit and zero-terminated.
 * Returns its exit status or one of the above.
 */
int child_ask(const char *const argv[], uint32_t ms, char *out, size_t size);
int child_ask_with(const struct child_spec *spec, char *out, size_t size);

/* The path of a program that is installed beside this one. Malloc'ed. */
char *child_program(const char *name);

#endif
