/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a move that work on volumes and on the definition. */
#include "hypervisor/change/apply.h"
#include "hypervisor/move/move_step.h"
#include "hypervisor/task/files.h"

#include <string.h>

#define KIND(name) HV__MOVED_VOLUME__KIND__##name

static void release(void *state)
{
	program_free(((struct move_state *)state)->program);
	free(state);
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
	return state;
}

bool move_run(struct step *s, const char *verb, enum job_step *ret)
{
	struct move_state *state = move_state_of(s);
	_cleanup_free_ char *doing = hv_xasprintf("moving %s", state->volume->device);
	Hv__DiskMoveJob job = HV__DISK_MOVE_JOB__INIT;

	job.move = state->move;
	job.uuid = s->job->uuid;
	job.xml = (char *)s->xml;
	job.running = s->domain != NULL;
	if (!state->program) {
		state->program = vm_files_start(verb, &job.base);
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

/* NULL: the VM does not have the old volume there. */
static xmlNodePtr find_device(xmlDocPtr doc, const Hv__MovedVolume *v)
{
	xmlNodePtr n = v->kind == KIND(NVRAM) ? tree_child(tree_section(doc, "os"), "nvram")
					      : device_find(doc, v->device);
	_cleanup_xml_ char *text = tree_child(n, "source") ? NULL : tree_content(n);

	return strcmp(text ? text : device_source(n), v->from) == 0 ? n : NULL;
}

void move_set_source(xmlNodePtr device, const Hv__MovedVolume *v)
{
	if (tree_child(device, "source"))
		tree_set(device, "source", "file", v->to);
	else
		tree_set_content(device, v->to);
	if (v->kind == KIND(NVRAM))
		return;
	tree_set(tree_ensure(device, "driver"), NULL, "type", v->to_format);
	tree_drop_all(device, "backingStore");
}

/* The definition with these volumes moved. NULL: the job has failed. */
static char *moved_xml(struct step *s, Hv__MovedVolume *const *volumes, size_t count)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(s->xml);
	struct verdict verdict = {.rc = HV_OK};
	size_t len;
	char *xml;

	for (size_t i = 0; i < count; i++) {
		xmlNodePtr device = find_device(doc, volumes[i]);

		if (!device) {
			job_finish(s->job, HV_TRY_AGAIN, CHANGE_STALE ": repeat the command");
			return NULL;
		}
		move_set_source(device, volumes[i]);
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

	if (!state->program && *former && !step_firmware_fetch(s, s->xml, former))
		return JOB_DONE;
	return state->move->keep_old ? step_done(s) : move_files_step(s);
}
