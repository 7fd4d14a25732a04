/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/helper.h"

#include "base/clock.h"
#include "base/condition.h"

#include <errno.h>
#include <signal.h>
#include <string.h>

#define DIES_MS 50 /* so that a successor finds the port free */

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

	if (p->child || (p->began_us && now < p->began_us + again_us))
		return;
	p->began_us = now;
	p->child = child_start(&(struct child_spec){.argv = argv, .in = in});
	r = child_start_error(p->child);
	condition_set(CONDITION_HELPER_MISSING, p->path, r ? strerror(r) : NULL);
	if (r != 0)
		child_free(steal_ptr(p->child));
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
