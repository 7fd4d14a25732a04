/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/child.h"

#include "base/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

/* ---- starting */

static int give(posix_spawn_file_actions_t *actions, int fd, int as)
{
	if (fd == CHILD_NOTHING)
		return posix_spawn_file_actions_addopen(actions, as, "/dev/null", O_RDWR, 0);
	/* Needed even if fd == as. */
	return fd ? posix_spawn_file_actions_adddup2(actions, fd, as) : 0;
}

static int give_all(posix_spawn_file_actions_t *actions, const struct child_files *files)
{
	const int fds[] = {files->in, files->out, files->err, files->fd3};
	int err = 0;

	for (int as = 0; !err && as < (int)ARRAY_SIZE(fds); as++)
		err = give(actions, fds[as], as);
	return err ? err : posix_spawn_file_actions_addclosefrom_np(actions, files->fd3 ? 4 : 3);
}

static int set_signals(posix_spawnattr_t *attr, bool apart)
{
	sigset_t none, all;

	sigemptyset(&none);
	sigfillset(&all);
	posix_spawnattr_setsigmask(attr, &none);
	posix_spawnattr_setsigdefault(attr, &all);
	posix_spawnattr_setpgroup(attr, 0);
	return posix_spawnattr_setflags(
	    attr,
	    POSIX_SPAWN_SETSIGMASK | (apart ? POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP : 0));
}

/* `env` is NULL for a program of ours. */
static int start(const char *const argv[], const char *const env[], const struct child_files *files,
		 pid_t *ret_pid)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	pid_t pid;
	int err;

	posix_spawn_file_actions_init(&actions);
	posix_spawnattr_init(&attr);
	err = set_signals(&attr, env != NULL);
	if (!err)
		err = give_all(&actions, files);
	if (!err && env)
		err = posix_spawn_file_actions_addchdir_np(&actions, "/");
	if (!err)
		err = posix_spawnp(&pid, argv[0], &actions, &attr, (char *const *)argv,
				   env ? (char *const *)env : environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attr);
	if (!err)
		*ret_pid = pid;
	return err;
}

int child_start(const char *const argv[], const struct child_files *files, pid_t *ret_pid)
{
	return start(argv, NULL, files, ret_pid);
}

static int open_pipe(int fds[2])
{
	if (pipe2(fds, O_CLOEXEC) != 0)
		return errno;
	fcntl(fds[0], F_SETFL, O_NONBLOCK);
	return 0;
}

/* Takes over both ends of the pipe. */
static int keep_reader(int err, const int fds[2], int *ret_fd)
{
	close(fds[1]);
	if (err)
		close(fds[0]);
	else
		*ret_fd = fds[0];
	return err;
}

int child_start_piped(const char *const argv[], const struct child_files *files, pid_t *ret_pid,
		      int *ret_fd)
{
	struct child_files all = *files;
	int fds[2], err = open_pipe(fds);

	if (err)
		return err;
	all.out = fds[1];
	return keep_reader(start(argv, NULL, &all, ret_pid), fds, ret_fd);
}

int child_start_apart(const char *const argv[], const char *const env[], int in, pid_t *ret_pid,
		      int *ret_fd)
{
	int fds[2], err = open_pipe(fds);

	if (err)
		return err;
	return keep_reader(start(argv, env,
				 &(struct child_files){.in = in, .out = fds[1], .err = fds[1]},
				 ret_pid),
			   fds, ret_fd);
}

/* ---- running to the end */

/* Returns its status as wait(2) has it, or -errno. */
static int wait_for(pid_t pid)
{
	int status = 0;

	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return -errno;
	return status;
}

/* `until_us` of CLOCK_MONOTONIC. False: not in time. */
static bool readable_until(int fd, uint64_t until_us)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};
	uint64_t now;

	while ((now = mono_us()) < until_us)
		if (poll(&p, 1, (int)((until_us - now) / HV_US_PER_MS) + 1) > 0)
			return true;
	return false;
}

int child_run(const char *const argv[], const struct child_files *files, unsigned timeout_ms)
{
	pid_t pid;
	int err = child_start(argv, files, &pid), fd, status;

	if (err)
		return -err;
	if (timeout_ms) {
		fd = pidfd_open(pid, 0);
		if (fd < 0 || !readable_until(fd, mono_us() + timeout_ms * HV_US_PER_MS))
			kill(pid, SIGKILL);
		if (fd >= 0)
			close(fd);
	}
	status = wait_for(pid);
	if (status < 0)
		return status;
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* ---- one that may hang */

#define LEFT_MAX 64 /* that hang in the kernel and are dead only later */
#define DIES_MS 50

static struct {
	pthread_mutex_t lock;
	pid_t pids[LEFT_MAX];
	size_t count;
} left = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Also reaps those that have died meanwhile. */
size_t child_left_behind(void)
{
	size_t kept = 0;

	pthread_mutex_lock(&left.lock);
	for (size_t i = 0; i < left.count; i++)
		if (waitpid(left.pids[i], NULL, WNOHANG) == 0)
			left.pids[kept++] = left.pids[i];
	left.count = kept;
	pthread_mutex_unlock(&left.lock);
	return kept;
}

/* More than can be noted stay zombies until we end: each has cost a hung storage. */
static void leave(pid_t pid)
{
	kill(pid, SIGKILL);
	for (int i = 0; i < DIES_MS; i++) {
		if (waitpid(pid, NULL, WNOHANG) != 0)
			return;
		usleep(1000);
	}
	pthread_mutex_lock(&left.lock);
	if (left.count < LEFT_MAX)
		left.pids[left.count++] = pid;
	pthread_mutex_unlock(&left.lock);
}

/* Until it closes its output, which it does by ending. False: not in time. */
static bool listen_until(int fd, uint64_t until_us, char *out, size_t size)
{
	size_t len = 0;

	while (readable_until(fd, until_us)) {
		char spill[256];
		bool fits = len + 1 < size;
		ssize_t n =
		    read(fd, fits ? out + len : spill, fits ? size - 1 - len : sizeof(spill));

		if (n == 0 || (n < 0 && errno != EINTR && errno != EAGAIN))
			return true;
		if (n > 0 && fits)
			len += (size_t)n;
		out[len] = '\0';
	}
	return false;
}

int child_ask(const char *const argv[], uint32_t ms, char *out, size_t size)
{
	return child_ask_with(argv, &(struct child_files){0}, ms, out, size);
}

int child_ask_with(const char *const argv[], const struct child_files *files, uint32_t ms,
		   char *out, size_t size)
{
	uint64_t until_us = mono_us() + ms * HV_US_PER_MS;
	int fd, status, err;
	bool ended;
	pid_t pid;

	out[0] = '\0';
	child_left_behind();
	err = child_start_piped(argv, files, &pid, &fd);
	if (err) {
		errno = err;
		return CHILD_FAILED;
	}
	ended = listen_until(fd, until_us, out, size);
	close(fd);
	if (!ended) {
		leave(pid);
		return CHILD_HANGS;
	}
	status = wait_for(pid);
	return status >= 0 && WIFEXITED(status) ? WEXITSTATUS(status) : CHILD_FAILED;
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
