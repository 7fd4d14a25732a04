/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/helper.h"

#include "base/clock.h"
#include "base/condition.h"
#include "base/file.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>

#define DIES_MS 50 /* so that a successor finds the port free */

char *helper_beside(const char *hypervisord, const char *name)
{
	const char *slash = strrchr(hypervisord, '/');

	return hv_xasprintf("%.*s%s", slash ? (int)(slash + 1 - hypervisord) : 0, hypervisord,
			    name);
}

static void make_ordinary(pid_t pid)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/oom_score_adj", (int)pid);
	_cleanup_close_ int fd = open(path, O_RDWR | O_CLOEXEC);
	char first;

	/* The helper may have chosen a higher score or niceness by now. */
	if (fd >= 0 && read(fd, &first, 1) == 1 && first == '-' && lseek(fd, 0, SEEK_SET) == 0)
		fd_write_all(fd, "0", 1);
	sched_setscheduler(pid, SCHED_OTHER, &(struct sched_param){0});
	if (getpriority(PRIO_PROCESS, (id_t)pid) < 0)
		setpriority(PRIO_PROCESS, (id_t)pid, 0);
}

void helper_start(struct helper *p, int in, uint64_t again_us)
{
	const char *const argv[] = {p->path, p->option, NULL};
	uint64_t now = mono_us();
	int r;

	if (p->child || (p->began_us && now < p->began_us + again_us))
		return;
	p->began_us = now;
	p->child = child_start(&(struct child_spec){.argv = argv, .in = in});
	r = child_start_error(p->child);
	condition_set(CONDITION_HELPER_MISSING, p->path, r ? strerror(r) : NULL);
	if (r != 0)
		child_free(steal_ptr(p->child));
	else if (p->ordinary)
		make_ordinary(child_pid(p->child));
}

void helper_reap(struct helper *p)
{
	if (p->child && child_wait(p->child, 0))
		child_free(steal_ptr(p->child));
}

void helper_stop(struct helper *p)
{
	if (!p->child)
		return;
	child_kill(p->child);
	child_wait(p->child, DIES_MS);
	child_free(steal_ptr(p->child));
}
