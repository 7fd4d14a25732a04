/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/carry_send.h"

#include "base/frame_io.h"
#include "hypervisor/compat/target.h"
#include "hypervisor/definition/bases.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/migration/carry.h"
#include "hypervisor/query/query.h"
#include "hypervisor/task/files.h"
#include "hypervisor/task/step.h"
#include "hypervisor/xml/xpath.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define LOOK_MS 100
#define FOLLOW_MS 250 /* each step of a live migration asks libvirt */

/* ---- the source */

void carry_send_done(struct carry_send *s)
{
	program_free(steal_ptr(s->files));
	program_free(steal_ptr(s->relay));
}

static struct program *start_relay(const char *target, const char *address,
				   const Hv__CanRunQuery *needs, int fd)
{
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	_cleanup_free_ char *program = target_relay_program();
	ProtobufCBinaryData packed;
	struct program *p;

	plan->query = MESSAGE_NEW(query);
	plan->query->kind = HV_QUERY_CARRY_STOPPED;
	plan->query->body = message_pack(&needs->base);
	MESSAGE_APPEND(plan, targets, MESSAGE_NEW(query_target));
	message_set(&plan->targets[0]->node, target);
	message_set(&plan->targets[0]->address, address);
	packed = message_pack(&plan->base);
	p = program_start_with((const char *const[]){program, NULL}, packed.data, packed.len, fd);
	free(packed.data);
	return p;
}

static enum job_step start(struct carry_send *s, struct job *j, const char *target,
			   const char *address, const Hv__CanRunQuery *needs)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		return job_finish(j, HV_IO, "no socket can be made: %s", strerror(errno));
	s->relay = start_relay(target, address, needs, ends[0]);
	needs->carry->mib_per_s = j->terms->mib_per_s;
	s->files = vm_files_start_with("carry-send", &needs->carry->base, ends[1]);
	close(ends[0]);
	close(ends[1]);
	return job_wait(j, LOOK_MS);
}

static bool has_ended(struct carry_send *s, struct job *j, const char *doing)
{
	/* Freeing the relay closes its socket, by which vm-files learns that the line has ended. */
	if (s->relay && program_wait(s->relay, 0))
		program_free(steal_ptr(s->relay));
	return program_poll(s->files, j, doing);
}

/* ---- a running VM */

bool carry_send_is_due(const struct carry_send *s, const struct job *j, const char *xml)
{
	_cleanup_doc_ xmlDocPtr doc = NULL;

	if (s->sent || !j->scope)
		return false;
	doc = tree_read(xml);
	return !doc || j->scope->n_images || j->scope->n_files || strstr(xml, BASES_NAMESPACE) ||
	       xpath_node(doc, "/domain/devices/disk/backingStore/source");
}

enum job_step carry_send_layers(struct carry_send *s, struct job *j, virDomainPtr d,
				const char *address)
{
	_cleanup_message_ Hv__CanRunQuery *needs = NULL;
	_cleanup_free_ char *why = NULL;

	needs = target_needs(j, d, j->id, &why);
	if (why || !needs->carry)
		return job_finish(j, HV_OBSTACLE, "%s", why ? why : "the VM has no local files");
	return start(s, j, j->target_name, address, needs);
}

enum job_step carry_send_follow(struct carry_send *s, struct job *j)
{
	if (!has_ended(s, j, "copying snapshots and backing files"))
		return job_wait(j, FOLLOW_MS);
	if (j->rc == HV_IO)
		j->rc = vm_files_failure(s->files) == HV_REFUSED ? HV_OBSTACLE : HV_HYPERVISOR;
	if (program_error(s->files))
		return JOB_DONE;
	carry_send_done(s);
	s->sent = true;
	j->permille = 0;
	job_next_phase(j);
	return job_wait(j, 1);
}

/* ---- a stopped VM */

static void release(void *state)
{
	carry_send_done(state);
	free(state);
}

static enum job_step begin_sending(struct step *s)
{
	const Hv__CarryTask *d = step_data(s, &hv__carry_task__descriptor);
	const struct carry_request request = {.definition = s->xml,
					      .places = d->places,
					      .n_places = d->n_places,
					      .migration = s->task->id,
					      .stopped_uuid = s->job->uuid,
					      .scope = s->job->scope};
	_cleanup_message_ Hv__CanRunQuery *needs = MESSAGE_NEW(can_run_query);
	_cleanup_free_ char *why = NULL;

	if (!step_firmware(s, "sync", s->xml, "", NULL))
		return JOB_DONE;
	message_set(&needs->xml, s->xml);
	why = carry_offer(&request, needs);
	if (why || !needs->carry)
		return job_finish(s->job, HV_OBSTACLE, "%s",
				  why ? why : "the VM has no local files");
	s->state = hv_xcalloc(1, sizeof(struct carry_send));
	s->release = release;
	return start(s->state, s->job, d->target, s->job->memory_address, needs);
}

enum job_step carry_send_step(struct step *s)
{
	struct carry_send *sending = s->state;

	if (!sending)
		return begin_sending(s);
	if (!has_ended(sending, s->job, "copying the disks"))
		return JOB_WAIT;
	return program_error(sending->files) ? JOB_DONE : step_done(s);
}

enum hv_rc query_carry_check(struct query *q, const Hv__MoveCheckQuery *request,
			     Hv__MoveCheckAnswer *reply)
{
	if (!q->head->n_local_places)
		return query_fail(q, HV_BAD_INPUT, NULL, "the query names no VM with local disks");
	return query_move_check(q, request, reply);
}

/* ---- the target */

static void receive(const struct query *q, Hv__Carry carry)
{
	_cleanup_program_ struct program *p = NULL;
	Hv__CarriedPiece last = HV__CARRIED_PIECE__INIT;

	carry.streams = true;
	carry.state_dir = (char *)vm_files_state_dir();
	p = vm_files_start_with("carry-receive", &carry.base, q->fd);
	while (!program_wait(p, LOOK_MS))
		if (query_abandoned(q))
			return;
	last.end = true;
	if (program_error(p))
		last.error = (char *)(*program_error(p) ? program_error(p) : "vm-files has failed");
	last.refuses = program_status(p) == HV_EXISTS || program_status(p) == HV_NO_CAPACITY;
	frame_send(q->fd, &last.base, FRAME_SEND_MS);
}

enum hv_rc query_carry_stopped(struct query *q, const Hv__CanRunQuery *request,
			       Hv__CanRunAnswer *reply)
{
	const Hv__Carry *carry = request->carry;
	enum hv_rc rc;

	if (!carry || !carry->migration)
		return query_fail(q, HV_BAD_INPUT, NULL, "the query names no files");
	rc = query_can_run(q, request, reply);
	if (rc != HV_OK)
		return rc;
	if (reply->n_obstacles)
		return query_fail(q, HV_OBSTACLE, NULL, "%s", reply->obstacles[0]->text);
	query_leave_libvirt(q);
	if (query_reply(q, HV_OK, &reply->base))
		receive(q, *carry);
	return HV_OK;
}
