/* SPDX-License-Identifier: GPL-2.0-or-later */
/* start_files.h - what a start does about the VM's media, NVRAM and TPM state. Blocks. */
#ifndef HV_HYPERVISOR_RUNNING_START_FILES_H
#define HV_HYPERVISOR_RUNNING_START_FILES_H

#include "hypervisor/job/job.h"

/* The text of a start that succeeds. */
struct start_note {
	char *text; /* malloc'ed, or NULL */
	uint32_t codes;
};

static inline void start_note_done(struct start_note *note)
{
	free(note->text);
}

/* Takes `text`. */
void start_note_warn(struct start_note *note, char *text);

/*
 * Puts the firmware state in place, and takes missing media out of *xml, which is about to be
 * started. A loss is added to the note, as a warning. False: the job is finished.
 */
bool start_files_ready(struct job *j, char **xml, struct start_note *note);
/* Gives a start that has failed the result HV_NOT_FOUND, if this host lacks a disk's file. Returns `step`. */
enum job_step start_files_explain(struct job *j, enum job_step step);
/* Does this error of a start say that another process holds a disk? */
bool start_files_are_locked(const char *text);

#endif
