/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/change/apply.h"

#include "hypervisor/definition/firmware_files.h"
#include "proto/message.h"
#include "proto/secure_boot.h"

#include <string.h>

#define LOOK_AGAIN_MS 200

static enum apply_result (*const parts[])(struct apply *a) = {
    apply_check_plugs, apply_weights,	  apply_update, apply_attach_first,
    apply_detach,      apply_attach_rest, apply_vcpus,	apply_memory,
};

static void release(void *state)
{
	struct apply *a = state;

	xmlFreeDoc(a->old);
	xmlFreeDoc(a->new);
	xmlFreeDoc(a->live);
	free(a);
}

static struct apply *state_of(struct step *s, const Hv__VmChange *change)
{
	struct apply *a = s->state;

	if (a)
		return a;
	s->state = a = hv_xcalloc(1, sizeof(*a));
	s->release = release;
	*a = (struct apply){
	    .step = s, .change = change, .old = tree_read(s->xml), .new = tree_read(change->xml)};
	return a;
}

/* The addresses are left out if they conflict with a change that waits for the next start. */
static char *definition_of(struct apply *a)
{
	_cleanup_free_ char *xml = NULL, *objection = NULL, *without = NULL;

	if (!a->plugged)
		return hv_xstrdup(a->change->xml);
	apply_keep_addresses(a);
	xml = tree_text(xmlDocGetRootElement(a->new));
	objection = change_objection(a->step->v, xml);
	without = objection ? change_objection(a->step->v, a->change->xml) : NULL;
	return objection && !without ? hv_xstrdup(a->change->xml) : steal_ptr(xml);
}

static void report_vcpus(const struct apply *a)
{
	Hv__VmChange rest = *a->change;

	rest.xml = ""; /* the result has the definition, and no room for a second one */
	rest.live_vcpus = (uint32_t)resources_of(a->live).vcpus;
	step_set_data(a->step, &rest.base);
}

/* libvirt accepts the weight wherever the disks are. */
static enum job_step done_with_caveat(struct step *s, const Hv__VmChange *change)
{
	_cleanup_doc_ xmlDocPtr old = tree_read(s->xml), new = tree_read(change->xml);
	_cleanup_free_ char *said = hv_xstrdup(s->job->text);
	uint64_t weight = resources_of(new).io_weight;

	if (s->job->rc != HV_OK || !weight || weight == resources_of(old).io_weight)
		return JOB_DONE;
	return job_finish(
	    s->job, HV_OK,
	    "%s%sio_weight has no effect on NFS or network disks, only on block devices "
	    "with BFQ or io.cost; 'hvcluster disk set' limits any disk",
	    said, *said ? "; " : "");
}

static enum job_step finish(struct apply *a)
{
	_cleanup_free_ char *xml = NULL;

	apply_say_rest(a);
	xml = definition_of(a);
	if (!step_firmware_follow(a->step, xml) || !step_set_definition(a->step, xml))
		return JOB_DONE;
	report_vcpus(a);
	a->step->job->changes->awaits_start = *a->later != '\0' || a->change->seed;
	if (*a->change->note)
		return job_finish(a->step->job, HV_OK, "%s", a->change->note);
	return job_finish(a->step->job, HV_OK, "%s%s%s%s%s", *a->now ? "now: " : "", a->now,
			  *a->now && *a->later ? "; " : "", *a->later ? "at the next start: " : "",
			  a->later);
}

/* A local NVRAM is made from the shared copy, which still has the former firmware's. */
static bool blank_new_nvram(struct step *s, const Hv__VmChange *change)
{
	_cleanup_message_ Hv__FirmwareFiles *old = firmware_files(s->xml, strlen(s->xml));
	_cleanup_message_ Hv__FirmwareFiles *new = firmware_files(change->xml, strlen(change->xml));

	if (strcmp(change->verb, "vm set") != 0 || !new ||
	    (old && strcmp(old->nvram, new->nvram) == 0))
		return true;
	return (!new->nvram_local || step_firmware(s, "blank", change->xml, "", NULL)) &&
	       step_firmware_enrol(s, "enrol-blank", change->xml, NULL);
}

/* QEMU keeps the NVRAM in its memory, and would write over the change. */
static enum job_step enrol(struct step *s)
{
	_cleanup_free_ char *said = NULL;

	if (s->domain)
		return job_finish(s->job, HV_REFUSED, "the VM runs: stop it first");
	if (!step_firmware_enrol(s, "enrol", s->xml, &said))
		return JOB_DONE;
	/* A guest may ask for its recovery key after any new certificate. */
	return said ? job_finish_with(s->job, HV_OK, CODE_WARNS, "%s", said) : step_unchanged(s);
}

static enum job_step apply(struct step *s, const Hv__VmChange *change)
{
	struct apply *a;

	if (!s->domain)
		return step_firmware_follow(s, change->xml) && blank_new_nvram(s, change) &&
			       step_set_definition(s, change->xml)
			   ? job_finish(s->job, HV_OK, "%s", change->note)
			   : JOB_DONE;
	for (a = state_of(s, change); a->part < ARRAY_SIZE(parts); a->part++, a->asked_us = 0) {
		enum apply_result result;

		xmlFreeDoc(a->live);
		a->live = change_read_live(s->domain);
		result = a->live ? parts[a->part](a) : APPLY_WAIT;
		if (result != APPLY_DONE)
			return result == APPLY_WAIT ? job_wait(s->job, LOOK_AGAIN_MS) : JOB_DONE;
	}
	return finish(a);
}

/* The job's text names each change of the running VM. */
static bool has_changed_nothing(const struct step *s, const Hv__VmChange *change)
{
	_cleanup_doc_ xmlDocPtr old = tree_read(s->xml), new = tree_read(change->xml);
	_cleanup_free_ char *before = NULL, *after = NULL;

	if (s->job->rc != HV_OK || *s->job->text || !strstr(change->verb, " set") || !old || !new)
		return false;
	before = tree_text(xmlDocGetRootElement(old));
	after = tree_text(xmlDocGetRootElement(new));
	return strcmp(before, after) == 0;
}

enum job_step change_apply(struct step *s)
{
	const Hv__VmChange *change = step_data(s, &hv__vm_change__descriptor);

	if (strcmp(change->verb, ENROL_VERB) == 0)
		return enrol(s);
	if (change->seed && !s->state && !change_write_seed(s, change))
		return JOB_DONE;
	if (apply(s, change) == JOB_WAIT)
		return JOB_WAIT;
	return has_changed_nothing(s, change) ? step_unchanged(s) : done_with_caveat(s, change);
}
