/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/child.h"
#include "base/clock.h"
#include "base/file.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define SH(script)                                                                                 \
	.argv = (const char *const[])                                                              \
	{                                                                                          \
		"sh", "-c", script, NULL                                                           \
	}
#define START(...) child_start(&(struct child_spec){__VA_ARGS__})

static int pipe_errno; /* pipes fail with it */

/* In place of libc's. */
int pipe2(int fds[2], int flags)
{
	if (!pipe_errno)
		return (int)syscall(SYS_pipe2, fds, flags);
	errno = pipe_errno;
	return -1;
}

static int run(const char *const argv[], uint32_t ms)
{
	return child_run(&(struct child_spec){.argv = argv, .timeout_ms = ms});
}

Test(child, says_how_it_ended)
{
	cr_assert_eq(run((const char *const[]){"true", NULL}, 5000), 0);
	cr_assert_eq(run((const char *const[]){"sh", "-c", "exit 7", NULL}, 0), 7);
	cr_assert_eq(run((const char *const[]){"sh", "-c", "kill -TERM $$", NULL}, 0),
		     128 + SIGTERM);
	cr_assert_eq(run((const char *const[]){"/nonexistent", NULL}, 0), -ENOENT);
}

Test(child, is_killed_at_its_deadline)
{
	const char *const argv[] = {"sleep", "30", NULL};
	uint64_t began = mono_us();

	cr_assert_eq(run(argv, 50), 128 + SIGKILL);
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
	_cleanup_close_ int open_too = open("/dev/null", O_RDONLY);

	cr_assert_geq(open_too, 0);
	for (int forked = 0; forked < 2; forked++) {
		_cleanup_close_ int word = file_in_memory("word", "word", 4);
		_cleanup_child_ struct child *c =
		    START(SH("ls /proc/self/fd | tr '\\n' ' '; cat <&3; cat >&2"), .input = "in",
			  .input_len = 2, .out = CHILD_KEEP, .err = CHILD_KEEP, .fd3 = word,
			  .flags = forked ? CHILD_TIED : 0);
		const struct child_result *r = child_wait(c, CHILD_FOREVER);

		cr_assert_str_eq(r->output, "0 1 2 3 4 word", "4 is the folder that ls reads");
		cr_assert_str_eq(r->errors, "in");
	}
}

Test(child, a_pipe_that_cannot_be_made_is_named)
{
	pipe_errno = ENFILE;
	cr_assert_eq(child_run(&(struct child_spec){SH("true"), .out = CHILD_KEEP}), -ENFILE);
}

static bool is_reaped_soon(pid_t pid)
{
	for (int i = 0; i < 2000 && (kill(pid, 0) == 0 || child_left_behind()); i++)
		usleep(10000);
	return kill(pid, 0) != 0 && !child_left_behind();
}

Test(child, a_freed_one_dies_with_its_group_and_is_reaped)
{
	struct child *c;
	int ends[2];
	char byte;
	pid_t pid;

	cr_assert_eq(pipe(ends), 0);
	c = START(SH("(echo; sleep 30; echo) & wait"), .out = ends[1], .flags = CHILD_GROUP);
	pid = child_pid(c);
	close(ends[1]);
	cr_assert_eq(read(ends[0], &byte, 1), 1);
	cr_assert_null(child_wait(c, 1));
	child_free(c);
	cr_assert_eq(read(ends[0], &byte, 1), 0);
	cr_assert(is_reaped_soon(pid));
}

Test(child, a_detached_one_and_its_descendant_run_on)
{
	struct child *c;
	int in[2], out[2];
	char byte;
	pid_t pid;

	cr_assert(pipe(in) == 0 && pipe(out) == 0);
	c = START(SH("read x <&3; (read x <&3; echo) &"), .fd3 = in[0], .out = out[1],
		  .flags = CHILD_GROUP);
	pid = child_pid(c);
	close(out[1]);
	child_detach(c);
	cr_assert(fd_write_all(in[1], "\n", 1) && is_reaped_soon(pid));
	close(in[1]);
	cr_assert_eq(read(out[0], &byte, 1), 1);
}

Test(child, a_flood_meets_the_deadline_or_a_closed_pipe)
{
	_cleanup_child_ struct child *timed =
	    START(SH("exec yes"), .out = CHILD_KEEP, .output_max = 9, .timeout_ms = 200);
	_cleanup_child_ struct child *closed =
	    START(SH("exec yes"), .out = CHILD_KEEP, .err = CHILD_NOTHING, .output_max = 4,
		  .flood_max = 99);

	cr_assert_eq(child_wait(timed, CHILD_FOREVER)->end, CHILD_TIMED_OUT);
	cr_assert(child_wait(closed, CHILD_FOREVER)->output_cut);
	cr_assert_str_eq(child_wait(closed, 0)->output, "y\ny\n");
}

Test(child, output_puts_off_the_deadline_of_one_that_may_stall)
{
	_cleanup_child_ struct child *c =
	    START(SH("for i in 1 2 3 4 5 6 7 8; do printf $i; sleep 0.3; done; exec sleep 60"),
		  .out = CHILD_KEEP, .timeout_ms = 2000, .flags = CHILD_STALL);

	cr_assert_eq(child_wait(c, CHILD_FOREVER)->end, CHILD_TIMED_OUT);
	cr_assert_str_eq(child_wait(c, 0)->output, "12345678");
}

static int seven(void *user)
{
	return 7;
}

Test(child, a_function_has_its_status_also_if_sigchld_was_ignored)
{
	signal(SIGCHLD, SIG_IGN);
	cr_assert_eq(child_run(&(struct child_spec){.function = seven}), 7);
}
