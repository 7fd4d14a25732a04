/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a move that work on volumes and on the definition. */
#include "hypervisor/change/apply.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/move/move_step.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/pool_listing.h"
#include "hypervisor/task/files.h"
#include "proto/message.h"
#include "proto/moved_volume.h"

#include <string.h>

static void release(void *user)
{
	struct move_state *state = user;

	program_free(state->program);
	write_watch_done(&state->pool);
	room_watch_done(&state->folder);
	message_freep(&state->target);
	free(state);
}

static void find_target(const struct step *s, struct move_state *state)
{
	const char *xml = state->volume->to_disk;
	_cleanup_doc_ xmlDocPtr doc = tree_read(*xml ? xml : NULL);
	xmlNodePtr disk = xmlDocGetRootElement(doc);

	state->target = host_way_to_disk(s->v, disk);
	state->calls = host_verbs_of(disk_kind(disk))->calls;
}

struct move_state *move_state_of(struct step *s)
{
	struct move_state *state = s->state;

	if (state)
		return state;
	s->state = state = hv_xcalloc(1, sizeof(*state));
	s->release = release;
	state->move = step_data(s, &hv__disk_move__descriptor);
	hv_assert(state->move->at < state->move->n_volumes);
	state->volume = state->move->volumes[state->move->at];
	find_target(s, state);
	return state;
}

static void add_image(const struct step *s, Hv__DiskMoveJob *job, const char *disk)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(*disk ? disk : NULL);
	Hv__RbdImage *image = host_way_to_disk(s->v, xmlDocGetRootElement(doc));

	if (image)
		MESSAGE_APPEND(job, images, image);
}

static struct program *start(const struct step *s, const char *verb, Hv__DiskMove *move)
{
	_cleanup_message_ Hv__DiskMoveJob *job = MESSAGE_NEW(disk_move_job);
	struct program *p;

	message_set(&job->uuid, s->job->uuid);
	message_set(&job->xml, s->xml);
	job->running = s->domain != NULL;
	for (size_t i = 0; i < move->n_volumes; i++) {
		add_image(s, job, move->volumes[i]->from_disk);
		add_image(s, job, move->volumes[i]->to_disk);
	}
	job->move = move;
	p = vm_files_start(verb, &job->base);
	job->move = NULL;
	return p;
}

bool move_run(struct step *s, const char *verb, enum job_step *ret)
{
	struct move_state *state = move_state_of(s);
	_cleanup_free_ char *doing = hv_xasprintf("moving %s", state->volume->device);

	if (!state->program) {
		state->program = start(s, verb, state->move);
		program_wait(state->program, 10 * MOVE_POLL_MS);
	}
	*ret = program_poll(state->program, s->job, doing) ? JOB_DONE : JOB_WAIT;
	if (*ret == JOB_DONE && s->job->rc == HV_IO)
		s->job->rc = vm_files_failure(state->program);
	if (*ret == JOB_WAIT || program_error(state->program))
		return false;
	program_free(steal_ptr(state->program));
	return true;
}

/* ---- the definition */

/* The definition with these volumes moved. NULL: the job has failed. */
static char *moved_xml(struct step *s, Hv__MovedVolume *const *volumes, size_t count)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(s->xml);
	struct verdict verdict = {.rc = HV_OK};
	size_t len;
	char *xml;

	for (size_t i = 0; i < count; i++) {
		if (!move_xml_switch(doc, volumes[i])) {
			job_finish(s->job, HV_TRY_AGAIN, CHANGE_STALE ": repeat the command");
			return NULL;
		}
	}
	xml = domain_doc_text(doc, &len, &verdict);
	if (!xml)
		job_finish(s->job, verdict.rc, "%s", verdict.why);
	free(verdict.why);
	return xml;
}

enum job_step move_switched(struct step *s)
{
	struct move_state *state = move_state_of(s);
	_cleanup_free_ char *xml = moved_xml(s, &state->volume, 1);
	/* A running VM has shown that QEMU can open the volume. */
	_cleanup_free_ char *obstacle = xml && !s->domain ? change_start_obstacle(s, xml) : NULL;
	_cleanup_free_ char *before = obstacle ? change_start_obstacle(s, s->xml) : NULL;

	if (obstacle && !before)
		return job_finish(s->job, HV_REFUSED, "the VM could not start from there: %s",
				  obstacle);
	if (!xml || !step_set_definition(s, xml))
		return JOB_DONE;
	state->volume->switched = true;
	step_set_data(s, &state->move->base);
	return step_done(s);
}

/* ---- steps */

enum job_step move_files_step(struct step *s)
{
	enum job_step instead;

	return move_run(s, s->task->step, &instead) ? step_done(s) : instead;
}

/* The new definition is tried now, because nothing may fail after a pivot. */
enum job_step move_check_step(struct step *s)
{
	const Hv__DiskMove *move = move_state_of(s)->move;
	_cleanup_free_ char *xml = moved_xml(s, move->volumes, move->n_volumes);

	return xml ? move_files_step(s) : JOB_DONE;
}

/* The hosts move the firmware state, too, but only those that have seen its former place. */
enum job_step move_drop_step(struct step *s)
{
	const struct move_state *state = move_state_of(s);
	const char *former = state->volume->former_firmware;
	enum job_step instead;

	if (!state->program && *former && !step_firmware_fetch(s, s->xml, former))
		return JOB_DONE;
	if (state->move->keep_old || state->volume->is_lun)
		return step_done(s);
	if (!move_run(s, s->task->step, &instead))
		return instead;
	pool_listing_forget(s->v, moved_next_drop(state->volume));
	return step_done(s);
}
