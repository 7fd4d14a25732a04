/* SPDX-License-Identifier: GPL-2.0-or-later */
/* program.h - a helper program that clusterd keeps running, and that never hangs in the kernel. */
#ifndef HV_CLUSTERD_PROGRAM_H
#define HV_CLUSTERD_PROGRAM_H

#include "proto/child.h"

struct program {
	char *path;
	const char *option; /* NULL: none */
	pid_t pid;	    /* 0: it does not run */
	uint64_t began_us;
	bool missed; /* it could not be started, which is said once */
};

/* The path of a program in the folder of hypervisord. The caller frees. */
char *program_beside(const char *hypervisord, const char *name);
/* Does nothing if it runs, or was started less than `again_us` ago. `in`: its standard input. */
void program_start(struct program *p, int in, uint64_t again_us);
/* Notices that it has ended. */
void program_reap(struct program *p);
void program_stop(struct program *p);

#endif
