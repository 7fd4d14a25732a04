/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The NVRAM and TPM state of a VM in the steps of tasks. */
#include "hypervisor/running/firmware_watch.h"
#include "hypervisor/task/step.h"
#include "proto/message.h"

#include <string.h>

bool step_firmware(struct step *s, const char *verb, const char *xml, const char *definition_file,
		   char **ret_said)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(xml, strlen(xml));
	_cleanup_free_ char *snapshot = hv_xasprintf("%s" FIRMWARE_SUFFIX, definition_file);
	_cleanup_program_ struct program *p = NULL;
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;

	if (!files)
		return true;
	job.files = files;
	job.snapshot = snapshot;
	job.question = s->task->question;
	p = firmware_program(verb, job);
	if (!program_wait(p, FIRMWARE_COPY_MS)) {
		job_finish(s->job, HV_TIMEOUT, "the storage of the VM's firmware does not answer");
		return false;
	}
	if (program_error(p))
		job_finish(s->job, program_status(p) == HV_REFUSED ? HV_REFUSED : HV_IO, "%s",
			   program_error(p));
	else if (ret_said && *program_output(p))
		*ret_said = hv_xstrdup(program_output(p));
	return !program_error(p);
}

enum job_step step_firmware_copied(struct step *s, const char *xml, const char *said)
{
	_cleanup_message_ Hv__FirmwareFiles *files =
	    s->job->last_uncopied ? firmware_files(xml, strlen(xml)) : NULL;

	if (!files || !*files->copy)
		return job_finish(s->job, HV_OK, "%s", said);
	return job_finish(s->job, HV_OK,
			  HV_WARNING "this may have taken older %s: the latest are only on %s%s%s",
			  firmware_words(files), s->job->last_host, *said ? "; " : "", said);
}

/* The disks are gone already, so a failure here is no reason to keep the VM. */
enum job_step firmware_delete_step(struct step *s)
{
	step_firmware(s, "delete", s->xml, "", NULL);
	return step_done(s);
}
