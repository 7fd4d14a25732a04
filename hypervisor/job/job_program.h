/* SPDX-License-Identifier: GPL-2.0-or-later */
/* job_program.h - a program that does the work of a job. */
#ifndef HV_HYPERVISOR_JOB_JOB_PROGRAM_H
#define HV_HYPERVISOR_JOB_JOB_PROGRAM_H

#include "hypervisor/job/job.h"
#include "storage/program.h"

/* Counts the child's progress as the job's. program_poll() does so by itself. */
void program_follow(struct program *p, struct job *j);
/*
 * For long programs in a job's step; keep `p` in job.state, and free it in the job's release.
 * False: the child is at work, the job's progress (`doing`) and wait_ms are set: return JOB_WAIT.
 * True: the child has ended. After a failure, a cancel or the job's deadline, job.rc and job.text
 * are set. Files that the child has begun are the caller's to delete.
 */
bool program_poll(struct program *p, struct job *j, const char *doing);

#endif
