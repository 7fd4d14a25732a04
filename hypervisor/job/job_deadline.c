/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A job's deadline, and the progress that moves it. */
#include "hypervisor/job/job.h"

#include "base/clock.h"
#include "base/proc_figures.h"

#include <sys/param.h>

#define FLUSH_UNIT_KIB (256U << 10) /* above what comes and goes on a host by itself */
#define FREED_KIB_PER_MS 256	    /* far below what a kernel frees, even in small pages */

static uint64_t limit_us(const struct job *j)
{
	return j->timeout_ms ? j->accepted_us + j->timeout_ms * HV_US_PER_MS : UINT64_MAX;
}

static void move_deadline(struct job *j, uint64_t progress_us)
{
	uint64_t until_us = MIN(progress_us + j->stall_ms * HV_US_PER_MS, limit_us(j));

	j->remainder.progress_us = progress_us;
	if (j->stall_ms && !atomic_load(&j->cancel) && until_us > j->deadline_us)
		j->deadline_us = until_us;
}

static void take_progress(struct job *j, uint64_t at_us)
{
	stall_begin(&j->unwritten, at_us);
	move_deadline(j, at_us);
}

bool job_expired(const struct job *j)
{
	return mono_us() >= j->deadline_us;
}

void job_advanced(struct job *j, uint64_t at_us)
{
	if (at_us > j->remainder.progress_us)
		take_progress(j, at_us);
}

void job_remainder(struct job *j, uint64_t left)
{
	if (stall_note(&j->remainder, left, mono_us()))
		take_progress(j, j->remainder.progress_us);
}

void job_next_phase(struct job *j)
{
	stall_begin(&j->remainder, mono_us());
	take_progress(j, j->remainder.progress_us);
}

/* A host with 1 TiB of memory may hold 200 GiB of a copy that is "complete". */
void job_flushes(struct job *j)
{
	uint64_t now_us = mono_us();

	if (j->stall_ms && stall_lasted_us(&j->remainder, now_us) >= HV_US_PER_S &&
	    stall_note(&j->unwritten, proc_unwritten_kib() / FLUSH_UNIT_KIB, now_us))
		move_deadline(j, now_us);
}

/*
 * /proc shows no memory of a process that is ending, and the host's free memory also changes with other
 * guests. But the kernel frees the pages in the process's own time, of which one that hangs on a storage
 * uses none. So the remainder is the time that all of the host's memory could take.
 */
void job_follow_exit(struct job *j, pid_t qemu)
{
	uint64_t now_us = mono_us(), cpu_ms;

	if (qemu <= 0 || atomic_load(&j->cancel) || !proc_is_ending(qemu))
		return;
	cpu_ms = proc_system_ms(qemu);
	if (!j->exit_cpu_ms)
		j->exit_cpu_ms = cpu_ms + proc_host_memory_kib() / FREED_KIB_PER_MS;
	if (cpu_ms < j->exit_cpu_ms && stall_note(&j->exit, j->exit_cpu_ms - cpu_ms, now_us) &&
	    j->deadline_us < now_us + JOB_EXIT_US)
		j->deadline_us = now_us + JOB_EXIT_US;
}

enum job_step job_time_out(struct job *j, const char *what)
{
	if (j->stall_ms && mono_us() < limit_us(j))
		return job_finish(j, HV_TIMEOUT, "%s made no progress for %u s", what,
				  j->stall_ms / 1000);
	if (j->timeout_ms >= 1000)
		return job_finish(j, HV_TIMEOUT, "%s did not end within its limit of %u s", what,
				  j->timeout_ms / 1000);
	return job_finish(j, HV_TIMEOUT, "%s did not end in time", what);
}
