/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/host_control.h"

#include "base/child.h"
#include "proto/ids.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define LIMIT_S 60
#define NS_PER_S 1000000000ULL

struct host_control {
	qb_loop_t *loop;
	host_control_done *done;
	void *user;
	const char *name; /* of the program */
	pid_t pid;	  /* 0: not running */
	int pidfd, out;
	qb_loop_timer_handle timer;
	char output[4096]; /* less than a pipe holds, so it is read at the end */
};

static char folder[PATH_MAX];

void host_control_locate(const char *hypervisord)
{
	const char *slash = strrchr(hypervisord, '/');

	if (slash)
		snprintf(folder, sizeof(folder), "%.*s/", (int)(slash - hypervisord), hypervisord);
}

bool host_control_updates(const char *lock)
{
	int fd = open(lock, O_RDONLY | O_CLOEXEC);
	bool held = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) < 0 && errno == EWOULDBLOCK;

	if (fd >= 0)
		close(fd);
	return held;
}

void host_control_cancel(struct host_control *call)
{
	if (!call)
		return;
	if (call->timer)
		qb_loop_timer_del(call->loop, call->timer);
	if (call->pid > 0) {
		kill(call->pid, SIGKILL);
		waitpid(call->pid, NULL, WNOHANG); /* it may hang in the kernel */
	}
	if (call->pidfd >= 0) {
		qb_loop_poll_del(call->loop, call->pidfd);
		close(call->pidfd);
		close(call->out);
	}
	free(call);
}

static void finish(struct host_control *call, int status)
{
	struct host_control ended = *call;

	host_control_cancel(call);
	ended.done(ended.user, status, ended.output);
}

static int32_t on_program_exit(int32_t fd, int32_t events, void *user)
{
	struct host_control *call = user;
	int status = 0;
	ssize_t n;

	if (waitpid(call->pid, &status, WNOHANG) == 0)
		return 0;
	call->pid = 0;
	n = read(call->out, call->output, sizeof(call->output) - 1);
	call->output[n > 0 ? n : 0] = '\0';
	if (!WIFEXITED(status))
		snprintf(call->output, sizeof(call->output), "%s was killed", call->name);
	finish(call, WIFEXITED(status) ? WEXITSTATUS(status) : HOST_CONTROL_FAILED);
	return 0;
}

static void on_timer(void *user)
{
	struct host_control *call = user;

	call->timer = 0;
	if (call->pid > 0)
		snprintf(call->output, sizeof(call->output), "%s did not end within %d s",
			 call->name, LIMIT_S);
	finish(call, HOST_CONTROL_FAILED);
}

struct host_control *host_program_start(qb_loop_t *loop, const char *name, const char *const args[],
					host_control_done *done, void *user)
{
	static const char *const env[] = {
	    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8",
	    NULL};
	struct host_control *call = hv_xcalloc(1, sizeof(*call));
	_cleanup_free_ char *program = hv_xasprintf("%s%s", folder, name);
	const char *argv[HOST_CONTROL_WORDS + 2] = {program};
	int err;

	*call = (struct host_control){
	    .loop = loop, .done = done, .user = user, .name = name, .pidfd = -1};
	for (size_t i = 0; args[i]; i++) {
		hv_assert(i + 2 < ARRAY_SIZE(argv));
		argv[i + 1] = args[i];
	}
	err =
	    *folder ? child_start_apart(argv, env, CHILD_NOTHING, &call->pid, &call->out) : ENOENT;
	if (err) {
		snprintf(call->output, sizeof(call->output), "%.255s cannot be run: %s", program,
			 strerror(err));
	} else {
		call->pidfd = pidfd_open(call->pid, 0);
		hv_assert(call->pidfd >= 0);
		qb_loop_poll_add(loop, QB_LOOP_LOW, call->pidfd, POLLIN, call, on_program_exit);
	}
	qb_loop_timer_add(loop, QB_LOOP_LOW, err ? 1 : LIMIT_S * NS_PER_S, call, on_timer,
			  &call->timer);
	return call;
}

struct host_control *host_control_start(qb_loop_t *loop, const char *const args[],
					host_control_done *done, void *user)
{
	return host_program_start(loop, "host-control", args, done, user);
}
