/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * api-runner: clusterd's child while the remote API is enabled. It forks a worker for each connection
 * of hvcluster-api, and reads nothing of it. Workers outlive it.
 */
#include "api/worker/routes.h"
#include "api/worker/worker.h"
#include "base/child.h"
#include "base/file.h"
#include "base/remove_tree.h"
#include "base/text.h"
#include "cli/pause.h"
#include "proto/api.h"

#include <glob.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#define WORK_FOLDER API_FOLDER "/work"
#define WORKER_FD 3
#define NICENESS 10 /* a failover goes first */
#define NO_FILES_PAUSE_MS 100

static struct worker {
	struct child *child;
	char *folder;
} workers[API_WORKERS_MAX];
static size_t n_workers;
static struct worker_account account;
static glob_t inherited; /* the folders of an earlier runner's workers; "" once removed */

static _noreturn_ void fail(const char *what)
{
	fprintf(stderr, "api-runner: %s: %s\n", what,
		errno ? strerror(errno) : "it does not exist");
	exit(1);
}

/* A worker holds the lock of its folder for life. */
static void remove_inherited(void)
{
	for (size_t i = 0; i < inherited.gl_pathc; i++) {
		char *folder = inherited.gl_pathv[i];
		_cleanup_close_ int lock = *folder ? folder_lock(folder, false) : -1;

		if (lock < 0)
			continue;
		remove_tree(folder);
		*folder = '\0';
	}
}

static struct worker_account account_named(const char *name)
{
	const struct passwd *user;

	errno = 0;
	user = getpwnam(name);
	if (!user)
		fail(hv_xasprintf("the account %s (see systemd-sysusers)", name));
	return (struct worker_account){user->pw_uid, user->pw_gid};
}

static bool give(const char *path, gid_t group, mode_t mode)
{
	return chown(path, 0, group) == 0 && chmod(path, mode) == 0;
}

static int listen_for_daemon(gid_t group)
{
	const struct sockaddr_un address = {AF_UNIX, API_FOLDER "/" API_RUN_SOCKET};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	mkdir(API_FOLDER, 0700);
	unlink(address.sun_path);
	if (fd < 0 || !give(API_FOLDER, group, 0750) ||
	    (mkdir(WORK_FOLDER, 0700) != 0 && errno != EEXIST) ||
	    bind(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 ||
	    !give(address.sun_path, group, 0660) || listen(fd, 2 * API_WORKERS_MAX) != 0)
		fail(address.sun_path);
	return fd;
}

static int run_worker(void *worker)
{
	if (fcntl(WORKER_FD, F_SETFD, FD_CLOEXEC) != 0 ||
	    chdir(((struct worker *)worker)->folder) != 0 || folder_lock(".", false) < 0)
		return 1;
	worker_run(WORKER_FD, HV_IPC_NAME, &account);
	return 0;
}

static void start_worker(int listener)
{
	_cleanup_close_ int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	struct worker *w = &workers[n_workers];

	if (fd < 0) {
		if (errno != EAGAIN)
			pause_within(NO_FILES_PAUSE_MS, 0);
		return;
	}
	*w = (struct worker){.folder = hv_xstrdup(WORK_FOLDER "/XXXXXX")};
	if (mkdtemp(w->folder))
		w->child = child_start(&(struct child_spec){.function = run_worker,
							    .user = w,
							    .in = CHILD_NOTHING,
							    .out = CHILD_NOTHING,
							    .fd3 = fd});
	if (w->child && !child_start_error(w->child)) {
		n_workers++;
		return;
	}
	child_free(w->child);
	rmdir(w->folder);
	free(w->folder);
}

static void reap(struct worker *w)
{
	const struct child_result *result = child_wait(w->child, 0);

	if (!result)
		return;
	if (result->end == CHILD_SIGNALLED)
		fprintf(stderr, "api-runner: a worker has ended by signal %d\n", result->code);
	child_free(w->child);
	remove_tree(w->folder);
	free(w->folder);
	*w = workers[--n_workers];
	remove_inherited();
}

static void turn(int listener)
{
	struct pollfd p[API_WORKERS_MAX + 1];
	size_t count = n_workers;

	for (size_t i = 0; i < count; i++)
		p[i] = (struct pollfd){.fd = child_fd(workers[i].child), .events = POLLIN};
	p[count] = (struct pollfd){.fd = count < API_WORKERS_MAX ? listener : -1, .events = POLLIN};
	if (poll(p, count + 1, -1) <= 0)
		return;
	for (size_t i = count; i-- > 0;)
		if (p[i].revents)
			reap(&workers[i]);
	if (p[count].revents)
		start_worker(listener);
}

int main(void)
{
	const struct sockaddr_un control = ipc_address(HV_IPC_NAME, IPC_WORKERS);
	int listener;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	signal(SIGPIPE, SIG_IGN);
	setpriority(PRIO_PROCESS, 0, NICENESS);
	unsetenv("HVCLUSTER_WAIT");
	account = account_named(API_WORKER_ACCOUNT);
	if (!give(control.sun_path, account.gid, 0660))
		fail(control.sun_path);
	listener = listen_for_daemon(account_named(API_ACCOUNT).gid);
	glob(WORK_FOLDER "/*", GLOB_NOSORT, NULL, &inherited);
	remove_inherited();
	route_at(0); /* workers inherit the routes */
	for (;;)
		turn(listener);
}
