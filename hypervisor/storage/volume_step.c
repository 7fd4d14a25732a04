/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/volume_step.h"

#include "hypervisor/job/job_program.h"
#include "hypervisor/storage/host.h"
#include "proto/message.h"

static void release(void *program)
{
	program_free(program);
}

enum job_step volume_step(struct step *s, enum volume_call call, xmlNodePtr disk, uint64_t bytes)
{
	enum storage_kind kind = disk_kind(disk);
	const struct call_verbs *calls = host_verbs_of(kind)->calls;
	_cleanup_free_ char *doing = hv_xasprintf("waiting for %s", storage_kind_title(kind));

	if (!calls)
		return job_finish(s->job, HV_BAD_INPUT, "the disk is no image in a storage");
	if (!s->state) {
		_cleanup_message_ Hv__RbdImage *image = host_way_to_disk(s->v, disk);

		image->bytes = bytes;
		s->state = calls->start_by_way(call, image);
		s->release = release;
	}
	if (!program_poll(s->state, s->job, doing))
		return JOB_WAIT;
	if (!program_error(s->state))
		return job_finish(s->job, HV_OK, "%s", program_output(s->state));
	if (s->job->rc == HV_IO)
		job_finish(s->job, HV_IO, "%s", calls->error(s->state));
	return JOB_DONE;
}

enum job_step volume_step_xml(struct step *s, enum volume_call call, const char *disk,
			      uint64_t bytes)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(disk);
	enum job_step step = volume_step(s, call, xmlDocGetRootElement(doc), bytes);

	return step == JOB_DONE && s->job->rc == HV_OK ? job_finish(s->job, HV_OK, "%s", "") : step;
}

enum job_step volume_step_remove(struct step *s, const char *disk, enum deletion reason)
{
	return volume_step_xml(s, VOLUME_REMOVE, disk, 0);
}
