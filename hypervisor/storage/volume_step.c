/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/volume_step.h"

#include "storage/rbd/host/rbd_keys.h"
#include "storage/rbd/rbd_program.h"
#include "hypervisor/job/job_program.h"
#include "proto/message.h"

static void release(void *program)
{
	program_free(program);
}

enum job_step rbd_step(struct step *s, const char *verb, xmlNodePtr disk, uint64_t bytes)
{
	if (!s->state) {
		_cleanup_message_ Hv__RbdImage *image = rbd_keys_image(s->v, disk);

		if (!image)
			return job_finish(s->job, HV_BAD_INPUT, "the disk is no image of Ceph");
		image->bytes = bytes;
		s->state = rbd_program_start(verb, image, RBD_CALL_S);
		s->release = release;
	}
	if (!program_poll(s->state, s->job, "waiting for Ceph"))
		return JOB_WAIT;
	if (!program_error(s->state))
		return job_finish(s->job, HV_OK, "%s", program_output(s->state));
	if (s->job->rc == HV_IO)
		job_finish(s->job, HV_IO, "%s", rbd_program_error(s->state));
	return JOB_DONE;
}

enum job_step rbd_step_xml(struct step *s, const char *verb, const char *disk, uint64_t bytes)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(disk);
	enum job_step step = rbd_step(s, verb, xmlDocGetRootElement(doc), bytes);

	return step == JOB_DONE && s->job->rc == HV_OK ? job_finish(s->job, HV_OK, "%s", "") : step;
}
