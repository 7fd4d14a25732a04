/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/task/step.h"

#include "base/clock.h"
#include "hypervisor/definition/changes.h"
#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/definition/originals.h"
#include "hypervisor/running/activate.h"
#include "hypervisor/running/devices.h"
#include "hypervisor/running/domain_log.h"
#include "hypervisor/running/lifecycle.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/task/measure.h"
#include "hypervisor/trash/trash.h"
#include "proto/phrases.h"

#include <string.h>

#define ORPHAN_WAIT_US (10 * HV_US_PER_S) /* a new libvirtd may still be finding its QEMUs */

/* As enum vm_pages of the cluster's state. */
enum { SMALL_PAGES = 1, HUGE_PAGES = 2 };

static const struct {
	const char *name;
	enum job_step (*run)(struct step *s);
} rows[] = {
#define X(name, function) {name, function},
    STEP_LIST(X)
#undef X
	{NULL, NULL},
};

/* ---- for step functions */

void *step_data(struct step *s, const ProtobufCMessageDescriptor *type)
{
	if (!s->data)
		s->data =
		    protobuf_c_message_unpack(type, NULL, s->task->data.len, s->task->data.data);
	if (!s->data)
		s->data = protobuf_c_message_unpack(type, NULL, 0, NULL);
	hv_assert(s->data);
	return s->data;
}

bool step_cancelled(const struct step *s)
{
	return atomic_load(&s->job->cancel);
}

Hv__StepResult *step_result(struct step *s)
{
	if (!s->job->changes) {
		s->job->changes = hv_xcalloc(1, sizeof(Hv__StepResult));
		hv__step_result__init(s->job->changes);
	}
	return s->job->changes;
}

bool step_set_definition(struct step *s, const char *xml)
{
	_cleanup_free_ char *why = NULL;
	struct domain_info info;
	enum hv_rc rc = domain_xml_parse(xml, strlen(xml), &info, &why);
	Hv__StepDefinition *d;

	if (rc != HV_OK) {
		job_finish(s->job, rc, "%s", why);
		return false;
	}
	step_firmware_precede(s, xml);
	d = hv_xcalloc(1, sizeof(*d));
	hv__step_definition__init(d);
	d->xml = hv_xstrdup(xml);
	d->mem_mib = info.mem_mib;
	d->vcpus = info.current_vcpus;
	d->pages = info.huge_pages ? HUGE_PAGES : SMALL_PAGES;
	d->page_kib = info.page_kib;
	d->storage = hv_xcalloc(info.n_storage + 1, sizeof(char *));
	d->media_places = info.media_places;
	for (; d->n_storage < info.n_storage; d->n_storage++)
		d->storage[d->n_storage] = hv_xstrdup(info.storage[d->n_storage]);
	hv__step_definition__free_unpacked(step_result(s)->definition, NULL);
	step_result(s)->definition = d;
	return true;
}

void step_set_data(struct step *s, const ProtobufCMessage *data)
{
	ProtobufCBinaryData *packed = &step_result(s)->data;

	packed->data = hv_xrealloc(packed->data, 1, protobuf_c_message_get_packed_size(data) + 1);
	packed->len = protobuf_c_message_pack(data, packed->data);
}

void step_set_next(struct step *s, const char *step)
{
	Hv__StepResult *r = step_result(s);

	if (r->next != protobuf_c_empty_string)
		free(r->next);
	r->next = hv_xstrdup(step);
}

enum job_step step_done(struct step *s)
{
	return job_finish(s->job, HV_OK, "%s", "");
}

enum job_step step_unchanged(struct step *s)
{
	return job_finish_with(s->job, HV_OK, CODE_UNCHANGED, PHRASE_UNCHANGED);
}

enum job_step step_libvirt_failed(struct step *s, const char *what)
{
	_cleanup_free_ char *error = hv_xstrdup(conn_error());
	_cleanup_free_ char *original = originals_migration_obstacle(s->xml, strlen(s->xml), error);

	return job_finish(s->job, HV_HYPERVISOR, "%s: %s", what, original ? original : error);
}

/* ---- the job */

static enum job_step call(struct step *s)
{
	enum job_step instead;

	if (!files_are_free(s, &instead) || !trash_before_step(s, &instead))
		return instead;
	for (size_t i = 0; rows[i].name; i++)
		if (strcmp(rows[i].name, s->task->step) == 0) {
			atomic_store(&s->job->doing, rows[i].name);
			return rows[i].run(s);
		}
	return job_finish(s->job, HV_BAD_INPUT, "hypervisord does not know the step '%s'",
			  s->task->step);
}

static void look(struct step *s, struct sight *ret)
{
	observe(s->v, s->job->uuid, ret);
	s->job->observed = ret->observed;
	if (ret->observed == HV__OBSERVED__OBSERVED_ABSENT && s->task->live)
		s->job->cause = domain_log_cause(s->job->name);
}

static bool pauses_guest(const struct step *s)
{
	static const char *const pausing[] = {PAUSING_STEPS};

	for (size_t i = 0; i < ARRAY_SIZE(pausing); i++)
		if (strcmp(pausing[i], s->task->step) == 0)
			return true;
	return false;
}

/* Once for each job. A step that pauses the guest alone decides when it may run. */
static bool activate(struct step *s)
{
	if (!s->domain || s->activated || s->task->read_only || pauses_guest(s))
		return true;
	s->activated = true;
	return activate_disks(s->job, s->domain, s->task->want_paused);
}

static enum job_step call_and_look(struct step *s)
{
	struct job *j = s->job;
	struct sight sight;

	if (activate(s) && call(s) == JOB_WAIT) {
		_cleanup_free_ char *what = NULL;

		if (!job_expired(j))
			return JOB_WAIT;
		what = *j->progress ? hv_xasprintf("step %s (%.300s)", s->task->step, j->progress)
				    : hv_xasprintf("step %s", s->task->step);
		job_time_out(j, what);
	}
	trash_after_step(s);
	measure_after_step(s);
	look(s, &sight);
	if (j->rc == HV_OK || sight.observed != HV__OBSERVED__OBSERVED_UNKNOWN)
		return JOB_DONE;
	/* The call may have taken effect, or QEMU is ending. The brain sends the step again. */
	return job_finish(j, HV_HYPERVISOR_DOWN, "step %s was interrupted: %s", s->task->step,
			  sight.text);
}

/* A task begins with the disks that the VM has now, reported or not. False: see *ret. */
static bool catch_up(struct step *s, enum job_step *ret)
{
	_cleanup_free_ char *live = NULL, *devices = NULL, *changes = NULL, *why = NULL;
	size_t len = strlen(s->xml);
	char *xml;

	if (!s->task->first || !s->task->live)
		return true;
	live = devices_xml(s->domain);
	devices = live ? definition_devices(live) : NULL;
	if (!devices) {
		*ret = live ? job_finish(s->job, HV_BAD_XML,
					 "the running VM's XML cannot be read, because it is too "
					 "large or a disk has too many layers: stop the VM, and "
					 "repeat the command")
			    : job_wait(s->job, LIFECYCLE_AGAIN_MS);
		return false;
	}
	s->job->task->first = false;
	if (definition_changes(s->xml, len, devices, &changes, &why) == HV_OK && changes &&
	    definition_join(s->xml, len, changes, strlen(changes), &xml, &len, &why) == HV_OK) {
		step_set_definition(s, xml);
		free((char *)s->xml);
		s->xml = xml;
	}
	return true;
}

/*
 * libvirt 9.0 cannot read the status file that it writes in the middle of a pivot, so its death there
 * loses the domain. Nothing could resume that guest: QEMU is killed, and the cluster starts the VM.
 */
static void end_paused_orphan(struct step *s, pid_t orphan)
{
	if (!orphan || !s->orphan_us)
		s->orphan_us = orphan ? mono_us() : 0;
	if (!orphan || !s->task->live || mono_us() - s->orphan_us < ORPHAN_WAIT_US)
		return;
	if (pauses_guest(s))
		qemu_proc_kill(orphan, s->job->uuid);
}

enum job_step step_run(struct job *j, struct conn *c)
{
	_cleanup_lease_ struct conn_lease lease = {0};
	_cleanup_domain_ virDomainPtr domain = NULL;
	struct step *s = j->state;
	enum job_step instead;
	struct sight sight;
	bool absent;

	if (!s) {
		j->state = s = hv_xcalloc(1, sizeof(*s));
		*s = (struct step){.job = j,
				   .task = j->task,
				   .xml = hv_xstrndup((const char *)j->xml, j->xml_len)};
	}
	conn_lease(c, &lease);
	s->v = lease.v;
	look(s, &sight);
	end_paused_orphan(s, sight.orphan ? sight.pid : 0);
	if (sight.observed == HV__OBSERVED__OBSERVED_UNKNOWN)
		return lifecycle_again(j, 2 * LIFECYCLE_AGAIN_MS, sight.text);
	absent = sight.observed == HV__OBSERVED__OBSERVED_ABSENT;
	if (!s->task->read_only && absent == s->task->live)
		return job_finish(j, HV_REFUSED,
				  absent ? "the VM has ended"
					 : "the VM was started outside the cluster");
	s->domain = domain = absent ? NULL : virDomainLookupByUUIDString(s->v, j->uuid);
	if (!absent && !domain)
		return job_wait(j, LIFECYCLE_AGAIN_MS);
	if (!absent && !catch_up(s, &instead))
		return instead;
	return call_and_look(s);
}

void step_release(struct job *j)
{
	struct step *s = j->state;

	if (!s)
		return;
	if (s->release && s->state)
		s->release(s->state);
	program_free(s->asking);
	program_free(s->trashing);
	protobuf_c_message_free_unpacked(s->data, NULL);
	hv__step_result__free_unpacked(j->changes, NULL);
	free((char *)s->xml);
	free(s);
}
