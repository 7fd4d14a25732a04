/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/job/job_program.h"

#include <stdio.h>

#define POLL_MS 100

void program_follow(struct program *p, struct job *j)
{
	job_advanced(j, program_progress_us(p));
	if (program_permille(p))
		job_flushes(j);
}

bool program_poll(struct program *p, struct job *j, const char *doing)
{
	bool cancelled = atomic_load(&j->cancel), expired;

	program_follow(p, j);
	expired = job_expired(j);
	if (cancelled || expired)
		program_kill(p);
	/* The job ends only after the child, so that an undo does not race with the child. */
	if (!program_wait(p, cancelled || expired ? PROGRAM_KILL_WAIT_MS : 0)) {
		j->permille = program_permille(p);
		snprintf(j->progress, sizeof(j->progress), "%s", doing);
		job_wait(j, POLL_MS);
		return false;
	}
	if (program_error(p) && cancelled)
		job_finish(j, HV_CANCELLED, "cancelled while %s", doing);
	else if (program_error(p) && expired)
		job_time_out(j, *doing ? doing : "the work on the files");
	else if (program_error(p))
		job_finish(j, HV_IO, "%s", program_error(p));
	return true;
}
