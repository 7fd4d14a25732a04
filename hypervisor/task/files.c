/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the program vm-files: for the steps "files-VERB", questions of need, and host queries. */
#include "hypervisor/task/files.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/query/query.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/pool_listing.h"
#include "hypervisor/task/step.h"
#include "proto/volume_name.h"

#include <nettle/base16.h>
#include <string.h>

#define PLAN_MS 50000 /* below the query's time limit */
#define WRITE_CHECK_MS 10000
#define LEAVE_MS 10000
#define NEED_S 60
#define NEED_POLL_MS 20

static const char *state_dir;

void vm_files_init(const char *dir)
{
	state_dir = dir;
}

const char *vm_files_state_dir(void)
{
	return state_dir;
}

struct program *vm_files_start_with(const char *verb, const ProtobufCMessage *input, int fd)
{
	_cleanup_free_ char *path = child_program("vm-files");
	_cleanup_free_ uint8_t *packed =
	    hv_xcalloc(protobuf_c_message_get_packed_size(input) + 1, 1);
	const char *const argv[] = {path, verb, NULL};

	return program_start_with(argv, packed, protobuf_c_message_pack(input, packed), fd);
}

struct program *vm_files_start(const char *verb, const ProtobufCMessage *input)
{
	return vm_files_start_with(verb, input, -1);
}

enum hv_rc vm_files_failure(const struct program *p)
{
	int status = program_status(p);

	return status > HV_OK && status <= HV_INTERNAL ? (enum hv_rc)status : HV_FAILED;
}

static void release(void *program)
{
	program_free(program);
}

static struct program *start_with_images(const struct step *s, const char *verb, Hv__VmPlan *plan)
{
	struct program *p;

	host_ways_add(s->v, plan->xml, &plan->images, &plan->n_images);
	host_ways_add(s->v, plan->source_xml, &plan->images, &plan->n_images);
	p = vm_files_start(verb, &plan->base);
	host_ways_clear(&plan->images, &plan->n_images);
	return p;
}

static void unlist_deleted(const struct step *s, const char *verb, const Hv__Replacement *r)
{
	if (strcmp(verb, "delete") == 0)
		pool_listing_forget_disks(s->v, s->xml);
	else if (strcmp(verb, "drop") == 0 && r && r->n_old_files)
		pool_listing_forget(s->v, r->old_files[r->n_old_files - 1]);
}

static enum job_step carry_out(struct step *s, const char *verb, Hv__VmFiles *files)
{
	bool copies = strcmp(verb, "make") == 0 || strcmp(verb, "export") == 0;
	Hv__VmPlan plan = HV__VM_PLAN__INIT;

	/* The cluster may have given the step up, and said that the file is kept. */
	if (!s->state && step_cancelled(s) && strcmp(verb, "drop") == 0)
		return job_finish(s->job, HV_CANCELLED, "cancelled");
	if (!s->state) {
		_cleanup_message_ Hv__BootCertificateAdd *offer = step_boot_certificates(s);

		plan.enrols = offer;
		plan.name = s->job->name;
		plan.uuid = s->job->uuid;
		plan.xml = (char *)s->xml;
		plan.source_xml = s->task->other_xml;
		plan.state_dir = (char *)state_dir;
		plan.files = files;
		plan.subclusters = s->task->subclusters;
		plan.set_aside = s->set_aside;
		s->state = start_with_images(s, verb, &plan);
		s->release = release;
	}
	if (!program_poll(s->state, s->job, copies ? "writing the disks" : ""))
		return JOB_WAIT;
	if (!program_error(s->state))
		unlist_deleted(s, verb, files->replacement);
	if (!program_error(s->state) && copies)
		return step_firmware_copied(s, *s->task->other_xml ? s->task->other_xml : s->xml,
					    program_output(s->state), program_codes(s->state));
	if (!program_error(s->state))
		return job_finish(s->job, HV_OK, "%s",
				  program_output(s->state) +
				      strspn(program_output(s->state), "; "));
	if (s->job->rc == HV_IO)
		s->job->rc = vm_files_failure(s->state);
	return JOB_DONE;
}

enum job_step files_step(struct step *s)
{
	return carry_out(s, s->task->step + strlen("files-"),
			 step_data(s, &hv__vm_files__descriptor));
}

enum job_step files_convert_step(struct step *s, const Hv__VmChange *change)
{
	_cleanup_free_ char *folder = path_parent(change->new_file);
	Hv__NewFile file = HV__NEW_FILE__INIT, *list = &file;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmPlan plan = HV__VM_PLAN__INIT;

	if (!s->state) {
		file.name = (char *)path_base(change->new_file);
		file.image = (char *)(*change->rbd_disk ? volume_name_bare(change->new_file) : "");
		file.source = change->new_image;
		file.bytes = change->new_bytes;
		files.folder = *change->rbd_disk ? (char *)state_dir : folder;
		files.files = &list;
		files.n_files = 1;
		plan.uuid = s->job->uuid;
		plan.xml = change->xml;
		plan.files = &files;
		s->state = start_with_images(s, "add-disk", &plan);
		s->release = release;
	}
	if (!program_poll(s->state, s->job, "converting the image"))
		return JOB_WAIT;
	if (!program_error(s->state))
		return step_done(s);
	if (s->job->rc == HV_IO)
		s->job->rc = vm_files_failure(s->state);
	return JOB_DONE;
}

/* "template-check" is only called if nothing lies on the files. */
enum job_step template_step(struct step *s)
{
	return carry_out(s, s->task->step, &(Hv__VmFiles)HV__VM_FILES__INIT);
}

bool files_are_latest(struct job *j, struct program **asking, uint64_t *asked_us,
		      enum job_step *ret)
{
	if (!j->task || !j->task->question)
		return true;
	if (!*asking) {
		*asking = vm_files_start("need", &j->task->question->base);
		*asked_us = mono_us();
	}
	if (!program_wait(*asking, 0)) {
		if (mono_us() - *asked_us > WRITE_CHECK_MS * HV_US_PER_MS)
			return true;
		*ret = job_wait(j, NEED_POLL_MS);
		return false;
	}
	if (!program_error(*asking) || vm_files_failure(*asking) != HV_EXISTS)
		return true;
	*ret = job_finish(j, HV_REFUSED,
			  "%s: give the VM that image with 'hvcluster vm edit', or delete it",
			  program_error(*asking));
	return false;
}

bool files_are_free(struct step *s, enum job_step *ret)
{
	const Hv__NeedQuestion *question = s->task->question;

	if (!question || question->before_start)
		return files_are_latest(s->job, &s->asking, &s->asked_us, ret);
	if (!s->asking) {
		s->asking = vm_files_start("need", &question->base);
		s->asked_us = mono_us();
	}
	if (program_wait(s->asking, NEED_POLL_MS) && !program_error(s->asking))
		return true;
	if (program_wait(s->asking, 0) && program_error(s->asking))
		*ret =
		    job_finish(s->job, vm_files_failure(s->asking), "%s", program_error(s->asking));
	else if (step_cancelled(s))
		*ret = job_finish(s->job, HV_CANCELLED, "cancelled");
	else if (mono_us() - s->asked_us > NEED_S * HV_US_PER_S)
		*ret = job_finish(s->job, HV_TIMEOUT,
				  "a storage does not answer, so it is not known whether another "
				  "VM needs these files: see 'hvcluster storage'");
	else
		*ret = job_wait(s->job, NEED_POLL_MS);
	if (*ret == JOB_DONE)
		program_free(steal_ptr(s->asking));
	return false;
}

void *vm_files_output(const struct program *p, const ProtobufCMessageDescriptor *type)
{
	const char *hex = program_output(p);
	size_t len = strlen(hex);
	_cleanup_free_ uint8_t *packed = hv_xcalloc(len + 1, 1);
	struct base16_decode_ctx decoder;

	base16_decode_init(&decoder);
	if (!base16_decode_update(&decoder, &len, packed, len, hex))
		return NULL;
	return protobuf_c_message_unpack(type, NULL, len, packed);
}

enum hv_rc query_vm_plan(struct query *q, const Hv__VmSpec *request, Hv__VmPlan *reply)
{
	_cleanup_program_ struct program *p = vm_files_start("plan", &request->base);
	_cleanup_free_ Hv__VmPlan *plan = NULL; /* its members go to the reply */

	if (!program_wait(p, PLAN_MS))
		return query_fail(q, HV_TIMEOUT, "hvcluster storage",
				  "the storage does not answer");
	if (program_error(p))
		return query_fail(q, vm_files_failure(p),
				  *request->archive ? "hvcluster help vm import"
						    : "hvcluster help vm create",
				  "%s", program_error(p));
	plan = vm_files_output(p, &hv__vm_plan__descriptor);
	if (!plan)
		return query_fail(q, HV_PROTOCOL, NULL, "the output of vm-files is not understood");
	*reply = *plan;
	return HV_OK;
}

enum hv_rc query_remains(struct query *q, const Hv__RemainsQuery *request, Hv__Remains *reply)
{
	_cleanup_program_ struct program *p = vm_files_start("remains", &request->base);
	_cleanup_free_ Hv__Remains *remains = NULL; /* its members go to the reply */

	if (!program_wait(p, PLAN_MS))
		return query_fail(q, HV_TIMEOUT, "hvcluster storage", "a storage does not answer");
	if (program_error(p))
		return query_fail(q, vm_files_failure(p), NULL, "%s", program_error(p));
	remains = vm_files_output(p, &hv__remains__descriptor);
	if (!remains)
		return query_fail(q, HV_PROTOCOL, NULL, "the output of vm-files is not understood");
	*reply = *remains;
	return HV_OK;
}

/* An empty `folder` is that of the disks. Returns NULL, or the cause of a failure (malloc'ed). */
static char *leave(const struct query *q, const char *verb, const char *folder,
		   Hv__DefinitionLeft *reply)
{
	_cleanup_program_ struct program *p = NULL;
	Hv__VmFiles files = HV__VM_FILES__INIT;
	Hv__VmPlan plan = HV__VM_PLAN__INIT;

	files.folder = (char *)folder;
	plan.name = q->head->vm;
	plan.uuid = q->head->uuid;
	plan.xml = q->head->xml;
	plan.files = &files;
	p = vm_files_start(verb, &plan.base);
	if (!program_wait(p, LEAVE_MS))
		return hv_xstrdup("the storage does not answer");
	if (program_error(p))
		return hv_xstrdup(program_error(p));
	reply->existed = *program_output(p) == '=';
	if (*program_output(p))
		message_set(&reply->path, program_output(p) + 1);
	return NULL;
}

enum hv_rc query_leave_definition(struct query *q, const Hv__LeaveDefinition *request,
				  Hv__DefinitionLeft *reply)
{
	_cleanup_free_ char *why = NULL, *spare = hv_xasprintf("%s/removed", state_dir);

	if (!hv_name_valid(q->head->vm))
		return query_fail(q, HV_BAD_INPUT, NULL, "the query names no VM");
	why =
	    leave(q, request->undo ? "leave-undo" : "leave", request->on_host ? spare : "", reply);
	if (request->on_host && !request->undo) {
		reply->trouble = hv_xstrdup("a storage of the VM cannot be used there");
	} else if (why && !request->undo) {
		reply->trouble = steal_ptr(why);
		why = leave(q, "leave", spare, reply);
	}
	return why ? query_fail(q, HV_IO, NULL, "%s", why) : HV_OK;
}

static enum hv_rc check_writing(struct query *q)
{
	_cleanup_program_ struct program *p =
	    q->head->need ? vm_files_start("need", &q->head->need->base) : NULL;

	if (p && !program_wait(p, WRITE_CHECK_MS))
		return query_fail(q, HV_TIMEOUT, NULL, "a storage does not answer");
	return p && program_error(p)
		   ? query_fail(q, vm_files_failure(p), NULL, "%s", program_error(p))
		   : HV_OK;
}

enum hv_rc query_add_check(struct query *q, const Hv__AddCheck *request, Hv__NoArguments *reply)
{
	return check_writing(q);
}

enum hv_rc query_start_check(struct query *q, const Hv__NoArguments *request,
			     Hv__NoArguments *reply)
{
	return check_writing(q);
}
