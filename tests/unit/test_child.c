/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/child.h"
#include "base/clock.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct child_files ours = {0};
static int pipe_errno; /* pipes fail with it */

/* In place of libc's. */
int pipe2(int fds[2], int flags)
{
	if (!pipe_errno)
		return (int)syscall(SYS_pipe2, fds, flags);
	errno = pipe_errno;
	return -1;
}

Test(child, says_how_it_ended)
{
	cr_assert_eq(child_run((const char *const[]){"true", NULL}, &ours, 5000), 0);
	cr_assert_eq(child_run((const char *const[]){"sh", "-c", "exit 7", NULL}, &ours, 0), 7);
	cr_assert_eq(child_run((const char *const[]){"sh", "-c", "kill -TERM $$", NULL}, &ours, 0),
		     128 + SIGTERM);
	cr_assert_eq(child_run((const char *const[]){"/nonexistent", NULL}, &ours, 0), -ENOENT);
}

Test(child, is_killed_at_its_deadline)
{
	const char *const argv[] = {"sleep", "30", NULL};
	uint64_t began = mono_us();

	cr_assert_eq(child_run(argv, &ours, 50), 128 + SIGKILL);
	cr_assert_lt(mono_us() - began, 10 * HV_US_PER_S);
}

static int ask(uint32_t ms, char *out, size_t size, const char *script)
{
	return child_ask((const char *const[]){"sh", "-c", script, NULL}, ms, out, size);
}

Test(child, its_words_and_its_status_are_had)
{
	char out[16];

	cr_assert_eq(ask(5000, out, sizeof(out), "echo hello; exit 200"), 200);
	cr_assert_str_eq(out, "hello\n");
	cr_assert_eq(ask(5000, out, sizeof(out), "yes | head -c 200000"), 0,
		     "more than it has room");
	cr_assert_eq(strlen(out), sizeof(out) - 1);
	cr_assert_eq(ask(5000, out, sizeof(out), "kill -9 $$"), CHILD_FAILED);
}

Test(child, one_that_hangs_is_left_in_time)
{
	char out[16];

	cr_assert_eq(ask(3000, out, sizeof(out), "echo path; exec sleep 100"), CHILD_HANGS,
		     "long enough for a busy machine to start a shell");
	cr_assert_str_eq(out, "path\n", "what it said before counts");
}

Test(child, one_that_cannot_be_started_is_said)
{
	char out[16];

	cr_assert_eq(
	    child_ask((const char *const[]){"/nonexistent/program", NULL}, 1000, out, sizeof(out)),
	    CHILD_FAILED);
	cr_assert_str_empty(out);
}

/* It has the descriptors that it is given, and no other of ours. */
Test(child, inherits_only_what_is_named)
{
	const char *const argv[] = {"sh", "-c",
				    "ls /proc/self/fd | tr '\\n' ' '; read x <&3; echo $x", NULL};
	int open_too = open("/dev/null", O_RDONLY), in[2], out, status;
	struct pollfd p = {.events = POLLIN};
	char text[64] = "";
	size_t len = 0;
	ssize_t n = 1;
	pid_t pid;

	cr_assert(open_too >= 0 && pipe2(in, O_CLOEXEC) == 0);
	cr_assert_eq(write(in[1], "word\n", 5), 5);
	cr_assert_eq(child_start_piped(argv,
				       &(struct child_files){.in = CHILD_NOTHING, .fd3 = in[0]},
				       &pid, &out),
		     0);
	for (p.fd = out; n > 0 && poll(&p, 1, 5000) == 1; len += n > 0 ? (size_t)n : 0)
		n = read(out, text + len, sizeof(text) - 1 - len);
	cr_assert_eq(waitpid(pid, &status, 0), pid);
	/* 4 is the folder that ls reads. */
	cr_assert_str_eq(text, "0 1 2 3 4 word\n");
}

Test(child, a_pipe_that_cannot_be_made_is_named)
{
	const char *const argv[] = {"true", NULL};
	int out = -1;
	pid_t pid;

	pipe_errno = ENFILE;
	cr_assert_eq(child_start_piped(argv, &ours, &pid, &out), ENFILE);
	cr_assert_eq(child_start_apart(argv, argv, CHILD_NOTHING, &pid, &out), ENFILE);
	cr_assert_eq(out, -1);
}
