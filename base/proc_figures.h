/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * proc_figures.h - figures from /proc that show the progress of work which reports none.
 *
 * None of them waits for a storage. A figure that cannot be read is 0.
 */
#ifndef HV_BASE_PROC_FIGURES_H
#define HV_BASE_PROC_FIGURES_H

#include "base/base.h"

#include <sys/types.h>

bool proc_is_named(pid_t pid, const char *name);
/* The bytes that the process has read and written so far. */
uint64_t proc_moved_bytes(pid_t pid);
uint64_t proc_mapped_kib(pid_t pid);
uint64_t proc_resident_kib(pid_t pid); /* with huge pages */
/* Was the process killed, or has its first thread given up its memory? */
bool proc_is_ending(pid_t pid);
/* Is its first thread stopped, or in a wait that nothing can interrupt? */
bool proc_is_held(pid_t pid);
bool proc_is_stopped(pid_t pid); /* by a signal */
/* The time that all its threads have worked in the kernel. */
uint64_t proc_system_ms(pid_t pid);
uint64_t proc_host_memory_kib(void);
uint64_t proc_oom_kills(void); /* since the host has booted */
/* The host's page cache that has not reached its storage yet. */
uint64_t proc_unwritten_kib(void);

#endif
