/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/helper.h"

#include "base/clock.h"
#include "base/condition.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

char *helper_beside(const char *hypervisord, const char *name)
{
	const char *slash = strrchr(hypervisord, '/');

	return hv_xasprintf("%.*s%s", slash ? (int)(slash + 1 - hypervisord) : 0, hypervisord,
			    name);
}

void helper_start(struct helper *p, int in, uint64_t again_us)
{
	const char *const argv[] = {p->path, p->option, NULL};
	uint64_t now = mono_us();
	int r;

	if (p->pid || (p->began_us && now < p->began_us + again_us))
		return;
	p->began_us = now;
	r = child_start(argv, &(struct child_files){.in = in}, &p->pid);
	condition_set(CONDITION_HELPER_MISSING, p->path, r ? strerror(r) : NULL);
	if (r != 0)
		p->pid = 0;
}

void helper_reap(struct helper *p)
{
	if (p->pid && waitpid(p->pid, NULL, WNOHANG) != 0)
		p->pid = 0;
}

void helper_stop(struct helper *p)
{
	if (p->pid && kill(p->pid, SIGKILL) == 0)
		while (waitpid(p->pid, NULL, 0) < 0 && errno == EINTR)
			;
	p->pid = 0;
}
