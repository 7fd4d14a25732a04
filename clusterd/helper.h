/* SPDX-License-Identifier: GPL-2.0-or-later */
/* helper.h - a helper program that clusterd keeps running, and that never hangs in the kernel. */
#ifndef HV_CLUSTERD_HELPER_H
#define HV_CLUSTERD_HELPER_H

#include "base/child.h"

struct helper {
	char *path;
	const char *option;  /* NULL: none */
	struct child *child; /* NULL: it does not run */
	uint64_t began_us;
	bool
	    ordinary; /* it has neither clusterd's protection from the OOM killer nor its priority */
};

/* The path of a program in the folder of hypervisord. The caller frees. */
char *helper_beside(const char *hypervisord, const char *name);
/* Does nothing if it runs, or was started less than `again_us` ago. `in`: its standard input. */
void helper_start(struct helper *p, int in, uint64_t again_us);
/* Notices that it has ended. */
void helper_reap(struct helper *p);
void helper_stop(struct helper *p);

#endif
