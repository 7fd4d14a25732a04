/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The NVRAM and TPM state of a VM in the steps of tasks. */
#include "hypervisor/definition/hardware.h"
#include "hypervisor/running/firmware_watch.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/task/step.h"
#include "pki/boot_certificates.h"
#include "proto/message.h"
#include "proto/storage_kind.h"

#include <qb/qblog.h>
#include <string.h>
#include <unistd.h>

static bool run_verb(struct step *s, const char *verb, const char *xml, Hv__FirmwareJob job,
		     char **ret_said)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(xml, strlen(xml));
	_cleanup_program_ struct program *p = NULL;

	if (!files)
		return true;
	job.files = files;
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

bool step_firmware(struct step *s, const char *verb, const char *xml, const char *definition_file,
		   char **ret_said)
{
	_cleanup_free_ char *snapshot = hv_xasprintf("%s" FIRMWARE_SUFFIX, definition_file);
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;

	job.snapshot = snapshot;
	job.question = s->task->question;
	return run_verb(s, verb, xml, job, ret_said);
}

Hv__BootCertificateAdd *step_boot_certificates(const struct step *s)
{
	const Hv__BootCertificateAdd *stored = s->task->enrols;

	return stored ? boot_certificates_complete(stored->certificates, stored->n_certificates,
						   BOOT_PACKAGE_FOLDER)
		      : NULL;
}

bool step_firmware_enrol(struct step *s, const char *verb, const char *xml, char **ret_said)
{
	_cleanup_message_ Hv__BootCertificateAdd *offer = step_boot_certificates(s);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;

	job.enrols = offer;
	job.nvram_template = (char *)hardware_template_of(doc);
	job.last_host = s->job->last_host;
	job.last_uncopied = s->job->last_uncopied;
	return !hardware_of(doc).secure_boot || run_verb(s, verb, xml, job, ret_said);
}

enum job_step step_firmware_copied(struct step *s, const char *xml, const char *said,
				   uint32_t codes)
{
	_cleanup_message_ Hv__FirmwareFiles *files =
	    s->job->last_uncopied ? firmware_files(xml, strlen(xml)) : NULL;

	if (!files || !*files->copy)
		return job_finish_with(s->job, HV_OK, codes, "%s", said);
	return job_finish_with(s->job, HV_OK, codes | CODE_WARNS,
			       HV_WARNING
			       "this may have taken older %s: the latest are only on %s%s%s",
			       firmware_words(files), s->job->last_host, *said ? "; " : "", said);
}

bool step_firmware_fetch(struct step *s, const char *xml, const char *former)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_message_ Hv__FirmwareFiles *local = firmware_files(s->xml, strlen(s->xml));
	_cleanup_free_ char *to = NULL, *why = NULL;
	Hv__FirmwareFiles files = HV__FIRMWARE_FILES__INIT;
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;

	kept_read(xml, strlen(xml), &kept);
	job.former_copy = (char *)former;
	files.copy = to = kept_firmware_copy(&kept, s->job->uuid);
	if ((!kept.folder && !storage_at_has(to, NEEDS_OPEN)) || strcmp(former, to) == 0 ||
	    (!storage_at_has(former, NEEDS_OPEN) && !file_call(FILE_MODE, former, NULL)))
		return true;
	files.uuid = s->job->uuid;
	/* The local files of a VM that has this definition already may be ahead of both copies. */
	job.files = local && strcmp(local->copy, to) == 0 ? local : &files;
	if (program_run(firmware_program("sync", job), FIRMWARE_COPY_MS, &why) != HV_OK)
		job_finish(s->job, HV_IO, "the VM's firmware state cannot follow its disks: %s",
			   why);
	return !why;
}

bool step_firmware_follow(struct step *s, const char *xml)
{
	_cleanup_kept_ struct kept_list before = {0};
	_cleanup_kept_ struct kept_list after = {0};
	_cleanup_free_ char *tpm = hv_xasprintf(KEPT_TPM_FOLDER "%s", s->job->uuid), *from = NULL;

	kept_read(s->xml, strlen(s->xml), &before);
	kept_read(xml, strlen(xml), &after);
	from = kept_firmware_copy(&before, s->job->uuid);
	if (kept_first(&before, KEPT_FIRMWARE) && kept_first(&after, KEPT_FIRMWARE))
		return true;
	/* Only a TPM that was taken out leaves a copy. Other VMs can be taken off a Ceph that hangs. */
	if (storage_at_has(from, NEEDS_OPEN) && !kept_first(&before, KEPT_FIRMWARE) &&
	    access(tpm, F_OK) != 0)
		return true;
	return step_firmware_fetch(s, xml, from);
}

/* A failure ends no step: QEMU may be on the new disks already, or the former storage be dead. */
void step_firmware_precede(struct step *s, const char *xml)
{
	_cleanup_message_ Hv__FirmwareFiles *from = firmware_files(s->xml, strlen(s->xml));
	_cleanup_message_ Hv__FirmwareFiles *to = firmware_files(xml, strlen(xml));
	_cleanup_free_ char *why = NULL;
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;

	if (!from || !to || !*from->copy || !*to->copy || strcmp(from->copy, to->copy) == 0)
		return;
	job.files = to;
	job.former_copy = from->copy;
	if (program_run(firmware_program("precede", job), FIRMWARE_FLUSH_MS, &why) != HV_OK)
		qb_log(LOG_WARNING, "vm %s: %s is not yet copied to %s: %s", s->job->name,
		       from->copy, to->copy, why);
}

/* The disks are gone already, so a failure here is no reason to keep the VM. */
enum job_step firmware_delete_step(struct step *s)
{
	_cleanup_message_ Hv__FirmwareFiles *files = firmware_files(s->xml, strlen(s->xml));
	_cleanup_free_ char *tpm = hv_xasprintf(KEPT_TPM_FOLDER "%s", s->job->uuid), *why = NULL;
	Hv__FirmwareJob job = HV__FIRMWARE_JOB__INIT;

	job.files = files = files ? files : MESSAGE_NEW(firmware_files);
	message_set(&files->uuid, s->job->uuid);
	message_set(&files->tpm, tpm); /* also one that was taken out */
	if (*files->copy || access(tpm, F_OK) == 0)
		program_run(firmware_program("delete", job), FIRMWARE_COPY_MS, &why);
	return step_done(s);
}
