/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a restore in place that look at the definition (resource/controller/task/replace.c). */
#include "hypervisor/change/apply.h"
#include "hypervisor/change/plan.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/task/files.h"
#include "hypervisor/task/reach.h"
#include "proto/text_digest.h"

#include <errno.h>

#define READY_MS 60000

/* NULL: the job has failed. */
static Hv__VmFiles *current_plan(struct step *s)
{
	Hv__VmFiles *files = step_data(s, &hv__vm_files__descriptor);
	_cleanup_free_ char *digest = text_digest(s->xml);

	if (files->replacement && strcmp(digest, files->source_sum) == 0)
		return files;
	job_finish(s->job, HV_TRY_AGAIN, CHANGE_STALE ": repeat the command");
	return NULL;
}

static bool loses_snapshots(const Hv__Replacement *r)
{
	for (size_t i = 0; !r->deletes_snapshots && i < r->n_snapshot_images; i++)
		if (*r->snapshot_images[i] != '/' ||
		    file_call(FILE_MODE, r->snapshot_images[i], NULL) || errno != ENOENT)
			return true;
	return false;
}

enum job_step replace_check_step(struct step *s)
{
	const Hv__VmFiles *files = current_plan(s);
	_cleanup_free_ char *objection = NULL;

	if (!files)
		return JOB_DONE;
	if (loses_snapshots(files->replacement))
		return job_finish(s->job, HV_REFUSED,
				  "the VM has snapshots, which need its present disks: add "
				  "--delete-snapshots, or restore it as a new VM with --as");
	if (s->task->reach)
		objection = reach_of_replacement(s->task->reach, s->xml, files);
	if (objection)
		return job_finish(s->job, HV_REFUSED, "%s", objection);
	objection = change_new_objection(s->v, s->xml, files->replacement->xml);
	if (!objection)
		return step_done(s);
	if (files->from_trash.len)
		return job_finish(s->job, HV_BAD_XML,
				  "libvirt refuses the entry's definition: %s. Leave out --swap",
				  objection);
	return job_finish(
	    s->job, HV_BAD_XML,
	    "libvirt refuses the restore point's definition: %s. Restore only the disks, "
	    "with --disk",
	    objection);
}

enum job_step replace_switch_step(struct step *s)
{
	_cleanup_program_ struct program *p = NULL;
	Hv__VmPlan plan = HV__VM_PLAN__INIT;

	plan.files = current_plan(s);
	if (!plan.files)
		return JOB_DONE;
	if (s->domain)
		return job_finish(s->job, HV_REFUSED,
				  "the VM was started outside the cluster: repeat the command");
	if (plan.files->from_trash.len) /* other steps of a swap see to its files */
		return step_set_definition(s, plan.files->replacement->xml) ? step_done(s)
									    : JOB_DONE;
	plan.uuid = s->job->uuid;
	plan.xml = plan.files->replacement->xml;
	plan.source_xml = (char *)s->xml;
	p = vm_files_start("ready", &plan.base);
	if (!program_wait(p, READY_MS))
		return job_finish(s->job, HV_TIMEOUT,
				  "the storage of the new disks does not answer");
	if (program_error(p))
		return job_finish(s->job, vm_files_failure(p), "%s", program_error(p));
	return step_set_definition(s, plan.xml) ? step_done(s) : JOB_DONE;
}
