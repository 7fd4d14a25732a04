/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/child_spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <unistd.h>

#define NOT_PREPARED 126

/* ---- without a copy of our memory */

static int give(posix_spawn_file_actions_t *actions, int fd, int as)
{
	if (fd == CHILD_NOTHING)
		return posix_spawn_file_actions_addopen(actions, as, "/dev/null", O_RDWR, 0);
	/* Needed even if fd == as. */
	return fd ? posix_spawn_file_actions_adddup2(actions, fd, as) : 0;
}

static int set_attributes(posix_spawnattr_t *attr, const struct child_spec *spec)
{
	sigset_t none, all;

	sigemptyset(&none);
	sigfillset(&all);
	posix_spawnattr_setsigmask(attr, &none);
	posix_spawnattr_setsigdefault(attr, &all);
	posix_spawnattr_setpgroup(attr, 0);
	return posix_spawnattr_setflags(
	    attr, (short)(POSIX_SPAWN_SETSIGMASK | (spec->env ? POSIX_SPAWN_SETSIGDEF : 0) |
			  (spec->flags & CHILD_GROUP ? POSIX_SPAWN_SETPGROUP : 0)));
}

static int spawn(const struct child_spec *spec, const int fds[CHILD_FDS], pid_t *ret_pid)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	int err;

	posix_spawn_file_actions_init(&actions);
	posix_spawnattr_init(&attr);
	err = set_attributes(&attr, spec);
	for (int as = 0; !err && as < CHILD_FDS; as++)
		err = give(&actions, fds[as], as);
	if (!err)
		err = posix_spawn_file_actions_addclosefrom_np(&actions, fds[3] ? 4 : 3);
	if (!err && spec->env)
		err = posix_spawn_file_actions_addchdir_np(&actions, "/");
	if (!err)
		err =
		    posix_spawnp(ret_pid, spec->argv[0], &actions, &attr, (char *const *)spec->argv,
				 spec->env ? (char *const *)spec->env : environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attr);
	return err;
}

/* ---- in a copy, where another thread may have held any lock */

static bool take(int fd, int as)
{
	int from = fd == CHILD_NOTHING ? open("/dev/null", O_RDWR) : fd;

	return !fd || (from >= 0 && dup2(from, as) == as && fcntl(as, F_SETFD, 0) == 0);
}

static _noreturn_ void run_copy(const struct child_spec *spec, const int fds[CHILD_FDS],
				pid_t parent)
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (spec->flags & CHILD_TIED &&
	    (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent))
		_exit(NOT_PREPARED);
	if (spec->flags & CHILD_GROUP)
		setpgid(0, 0);
	for (int as = 0; as < CHILD_FDS; as++)
		if (!take(fds[as], as))
			_exit(NOT_PREPARED);
	closefrom(fds[3] ? 4 : 3);
	if (spec->prepare)
		spec->prepare(spec->user);
	if (spec->function)
		_exit(spec->function(spec->user));
	execvp(spec->argv[0], (char *const *)spec->argv);
	_exit(CHILD_NOT_FOUND);
}

int child_spawn(const struct child_spec *spec, const int fds[CHILD_FDS], pid_t *ret_pid)
{
	pid_t parent = getpid(), pid;
	struct sigaction now;

	/* If SIGCHLD was inherited as ignored, exit statuses would be lost. */
	if (sigaction(SIGCHLD, NULL, &now) == 0 && now.sa_handler == SIG_IGN)
		signal(SIGCHLD, SIG_DFL);
	if (!spec->function && !spec->prepare && !(spec->flags & CHILD_TIED))
		return spawn(spec, fds, ret_pid);
	hv_assert(!spec->env);
	pid = fork();
	if (pid < 0)
		return errno;
	if (pid == 0)
		run_copy(spec, fds, parent);
	*ret_pid = pid;
	return 0;
}
