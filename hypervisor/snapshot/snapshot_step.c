/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/snapshot/snapshot_step.h"
#include "hypervisor/backup/bitmap.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/task/files.h"

#include <jansson.h>
#include <libvirt/libvirt-qemu.h>
#include <limits.h>
#include <string.h>

enum job_step snapshot_done(struct step *s)
{
	step_set_data(s, &snapshot_data(s)->base);
	return step_done(s);
}

enum job_step snapshot_done_with(struct step *s, char *xml)
{
	_cleanup_free_ char *taken = xml;

	if (!taken)
		return job_finish(
		    s->job, HV_BAD_XML,
		    "the VM's definition lacks a disk of the snapshot, or is too large");
	return step_set_definition(s, taken) ? snapshot_done(s) : JOB_DONE;
}

Hv__SnapshotSurvey *snapshot_ask(struct step *s, struct program **program,
				 const Hv__SnapshotSurvey *survey, enum job_step *ret)
{
	Hv__SnapshotSurvey request = *survey, *reply;

	if (!*program) {
		request.xml = (char *)s->xml;
		request.uuid = s->job->uuid;
		request.running = s->domain != NULL;
		*program = vm_files_start("snapshots", &request.base);
		program_wait(*program, SNAPSHOT_POLL_MS);
	}
	*ret = program_poll(*program, s->job, "looking at the files") ? JOB_DONE : JOB_WAIT;
	if (*ret == JOB_DONE && s->job->rc == HV_IO)
		s->job->rc = vm_files_failure(*program);
	if (*ret == JOB_WAIT || program_error(*program))
		return NULL;
	reply = vm_files_output(*program, &hv__snapshot_survey__descriptor);
	if (!reply)
		job_finish(s->job, HV_PROTOCOL, "the output of vm-files is not understood");
	return reply;
}

bool snapshot_unpause(struct step *s)
{
	int state;

	if (!s->domain || s->task->want_paused)
		return true;
	if (virDomainGetState(s->domain, &state, NULL, 0) != 0)
		return false;
	return state != VIR_DOMAIN_PAUSED || virDomainResume(s->domain) == 0;
}

bool snapshot_confirm_use(struct step *s, const char *overlay, bool expected)
{
	return snapshot_confirm_name(s, basename(overlay), expected);
}

/* QEMU describes a chain that differs from its headers in JSON, and cuts that off before the top's name. */
static bool is_top_file(virDomainPtr d, const char *name)
{
	json_auto_t *disks = qemu_ask(d, "query-blockstats", json_object());
	json_auto_t *nodes = bitmap_nodes(d);

	for (size_t i = 0; i < json_array_size(disks); i++) {
		const json_t *top = json_array_get(disks, i);

		while (json_object_get(top, "parent"))
			top = json_object_get(top, "parent");
		for (size_t k = 0; k < json_array_size(nodes); k++) {
			const json_t *node = json_array_get(nodes, k);
			const char *file = json_string_value(json_object_get(node, "file"));

			if (file && strstr(file, name) &&
			    json_equal(json_object_get(node, "node-name"),
				       json_object_get(top, "node-name")))
				return true;
		}
	}
	return false;
}

bool snapshot_confirm_name(struct step *s, const char *name, bool expected)
{
	_cleanup_free_ char *text = NULL;
	json_auto_t *reply = NULL;
	const json_t *disks;
	bool used = false;

	if (virDomainQemuMonitorCommand(s->domain, "{\"execute\":\"query-block\"}", &text, 0) == 0)
		reply = json_loads(text, 0, NULL);
	disks = json_object_get(reply, "return");
	if (!disks) {
		step_libvirt_failed(s, "asking QEMU for its disks");
		return false;
	}
	for (size_t i = 0; i < json_array_size(disks); i++) {
		const json_t *medium = json_object_get(json_array_get(disks, i), "inserted");
		const char *file = json_string_value(json_object_get(medium, "file"));

		/* The file may be given as "json:{...}". */
		used |= file && (strlen(file) < PATH_MAX - 1 ? strstr(file, name) != NULL
							     : is_top_file(s->domain, name));
	}
	if (used == expected)
		return true;
	virDomainDestroy(s->domain);
	job_finish(s->job, HV_HYPERVISOR,
		   "libvirt has lost track of the VM's disks, so the VM is restarted");
	return false;
}
