/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the program vm-files: for the steps "files-VERB", and for the query that plans a new VM. */
#include "hypervisor/disk/program.h"
#include "hypervisor/query/query.h"
#include "hypervisor/task/step.h"
#include "proto/child.h"

#include <nettle/base16.h>
#include <string.h>

#define PLAN_MS 50000 /* below the query's time limit */

static struct program *start(const char *verb, const ProtobufCMessage *input)
{
	_cleanup_free_ char *path = child_program("vm-files");
	_cleanup_free_ uint8_t *packed =
	    hv_xcalloc(protobuf_c_message_get_packed_size(input) + 1, 1);
	const char *const argv[] = {path, verb, NULL};

	return program_start(argv, packed, protobuf_c_message_pack(input, packed));
}

static enum hv_rc failure_of(const struct program *p)
{
	int status = program_status(p);

	return status > HV_OK && status <= HV_INTERNAL ? (enum hv_rc)status : HV_FAILED;
}

static void release(void *program)
{
	program_free(program);
}

enum job_step files_step(struct step *s)
{
	const char *verb = s->task->step + strlen("files-");
	bool copies = strcmp(verb, "make") == 0 || strcmp(verb, "export") == 0;
	Hv__VmPlan plan = HV__VM_PLAN__INIT;

	if (!s->state) {
		plan.name = s->job->name;
		plan.uuid = s->job->uuid;
		plan.xml = (char *)s->xml;
		plan.source_xml = s->task->other_xml;
		plan.files = step_data(s, &hv__vm_files__descriptor);
		s->state = start(verb, &plan.base);
		s->release = release;
	}
	if (!program_poll(s->state, s->job, copies ? "writing the disks" : ""))
		return JOB_WAIT;
	if (!program_error(s->state))
		return job_finish(s->job, HV_OK, "%s", program_output(s->state));
	if (s->job->rc == HV_IO)
		s->job->rc = failure_of(s->state);
	return JOB_DONE;
}

static Hv__VmPlan *decode_plan(const char *hex)
{
	size_t len = strlen(hex);
	_cleanup_free_ uint8_t *packed = hv_xcalloc(len + 1, 1);
	struct base16_decode_ctx decoder;

	base16_decode_init(&decoder);
	if (!base16_decode_update(&decoder, &len, packed, len, hex))
		return NULL;
	return hv__vm_plan__unpack(NULL, len, packed);
}

enum hv_rc query_vm_plan(struct query *q, const Hv__VmSpec *request, Hv__VmPlan *reply)
{
	_cleanup_program_ struct program *p = start("plan", &request->base);
	_cleanup_free_ Hv__VmPlan *plan = NULL; /* its members go to the reply */

	if (!program_wait(p, PLAN_MS))
		return query_fail(q, HV_TIMEOUT, "hvcluster storage",
				  "the storage does not answer");
	if (program_error(p))
		return query_fail(q, failure_of(p),
				  *request->archive ? "hvcluster help vm import"
						    : "hvcluster help vm create",
				  "%s", program_error(p));
	plan = decode_plan(program_output(p));
	if (!plan)
		return query_fail(q, HV_PROTOCOL, NULL, "the output of vm-files is not understood");
	*reply = *plan;
	return HV_OK;
}
