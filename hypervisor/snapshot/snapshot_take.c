/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The snapshot step "take": switches a running VM to its overlays, and saves its memory.
 *
 * The storages' own snapshots come first, within the same pause. So a QEMU that is on its overlays proves that they
 * are complete. In any other case a repeated step takes them again.
 */
#include "hypervisor/compat/target.h"
#include "hypervisor/guest/freeze.h"
#include "hypervisor/running/activate.h"
#include "hypervisor/running/job_lock.h"
#include "hypervisor/running/memory_meter.h"
#include "hypervisor/snapshot/snapshot_keeping.h"
#include "hypervisor/snapshot/snapshot_volumes.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/room_watch.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define FLAGS                                                                                      \
	(VIR_DOMAIN_SNAPSHOT_CREATE_ATOMIC | VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA |              \
	 VIR_DOMAIN_SNAPSHOT_CREATE_REUSE_EXT)

/* The call of an earlier hypervisord goes on in libvirtd. */
static bool is_under_way(struct step *s)
{
	unsigned long long left = 0;
	virTypedParameterPtr stats = NULL;
	int type, count = 0, operation = VIR_DOMAIN_JOB_OPERATION_UNKNOWN;

	if (virDomainGetJobStats(s->domain, &type, &stats, &count, 0) != 0)
		return true;
	virTypedParamsGetInt(stats, count, VIR_DOMAIN_JOB_OPERATION, &operation);
	if (virTypedParamsGetULLong(stats, count, VIR_DOMAIN_JOB_DATA_REMAINING, &left) == 1)
		job_remainder(s->job, left);
	job_flushes(s->job);
	virTypedParamsFree(stats, count);
	return type != VIR_DOMAIN_JOB_NONE && operation == VIR_DOMAIN_JOB_OPERATION_SNAPSHOT;
}

static enum job_step taken(struct step *s, Hv__SnapshotTask *d, const char *why_not_frozen)
{
	if (!snapshot_unpause(s))
		return step_libvirt_failed(s, "resuming the VM");
	return snapshot_keeping_at(d->memory_file)->finish_take(s, d, why_not_frozen);
}

static char *memory_path(const Hv__SnapshotTask *d)
{
	return snapshot_keeping_at(d->memory_file)->memory_path(d->memory_file);
}

/* Without the flag LIVE the guest is paused while its memory is written, which bounds the file. */
static bool take_in_qemu(struct step *s, const Hv__SnapshotTask *d, const char *memory,
			 const char *request)
{
	bool staged = strcmp(memory, d->memory_file) != 0;
	virDomainSnapshotPtr snapshot;
	struct memory_meter meter;
	struct room_guard room;

	if (d->memory) /* a writer of an earlier call may still have it open */
		file_call_delete(memory, NULL, DELETE_SCRATCH);
	else if (!snapshot_first_disk(d, false))
		return true;
	atomic_store(&s->job->doing, "virDomainSnapshotCreateXML");
	room_guard_begin(&room, s->domain, d->memory ? memory : "",
			 staged ? ROOM_SCRATCH : ROOM_ORDINARY);
	memory_meter_begin(&meter, s->job);
	snapshot = virDomainSnapshotCreateXML(
	    s->domain, request, FLAGS | (d->memory ? 0 : VIR_DOMAIN_SNAPSHOT_CREATE_DISK_ONLY));
	memory_meter_end(&meter);
	room_guard_end(&room);
	if (snapshot)
		virDomainSnapshotFree(snapshot);
	else if (*room.watch.lack)
		job_finish(s->job, HV_IO, "%s", room.watch.lack);
	else
		step_libvirt_failed(s, "taking the snapshot");
	return snapshot != NULL;
}

/* An earlier hypervisord may have left the guest paused, with its memory written. */
static bool storages_are_ready(struct step *s, const Hv__SnapshotTask *d)
{
	const struct snapshot_keeping *kind = snapshot_keeping_at(d->memory_file);

	snapshot_unpause(s);
	return snapshot_volumes_probe(s, d) &&
	       (!kind->book_memory || kind->book_memory(s->job, s->domain, d->memory_file)) &&
	       activate_disks(s->job, s->domain, s->task->want_paused);
}

static bool take_in_storages(struct step *s, const Hv__SnapshotTask *d)
{
	atomic_store(&s->job->doing, "virDomainSuspend");
	if (virDomainSuspend(s->domain) == 0)
		return snapshot_volumes_take(s, d);
	step_libvirt_failed(s, "pausing the VM");
	return false;
}

static enum job_step take(struct step *s, Hv__SnapshotTask *d, const char *xml)
{
	struct not_frozen cause = {.why = "the freeze ended too early"};
	bool by_storage = snapshot_first_disk(d, true), ok;
	_cleanup_free_ char *memory = memory_path(d);
	_cleanup_free_ char *request = snapshot_xml_request(xml, d, memory);
	_cleanup_(opening_done) struct opening overlays = *OPENING(s->job, s->v);
	struct freeze *freeze;

	overlays.keeps_open = true; /* the freeze or the memory comes first */
	if ((by_storage && !storages_are_ready(s, d)) || !host_open_xml(&overlays, &request))
		return JOB_DONE;
	freeze = d->memory ? NULL : freeze_begin(s->domain, s->task->freeze_timeout_s, &cause);
	ok = (!by_storage || take_in_storages(s, d)) && take_in_qemu(s, d, memory, request);
	snapshot_unpause(s); /* a paused guest cannot thaw */
	d->frozen = freeze_end(freeze) && ok;
	return ok ? taken(s, d, cause.why) : JOB_DONE;
}

static enum job_step take_stopped(struct step *s, const Hv__SnapshotTask *d)
{
	/* The guest may have written to its overlays and its images after the snapshot. */
	if (d->running && snapshot_first_disk(d, false) && snapshot_first_disk(d, true))
		return job_finish(s->job, HV_FAILED,
				  "the VM ended during the snapshot: take it again");
	return snapshot_volumes_take(s, d) ? step_done(s) : JOB_DONE;
}

static void note_cpu(const struct step *s, Hv__SnapshotTask *d, const char *xml)
{
	_cleanup_free_ char *cpu = d->judges && d->memory ? target_running_cpu(s->v, xml) : NULL;

	if (cpu)
		message_set(&d->memory_cpu, cpu);
}

static enum job_step look_and_take(struct step *s, Hv__SnapshotTask *d)
{
	const Hv__SnapshotDisk *file = snapshot_first_disk(d, false);
	_cleanup_free_ char *xml = NULL;

	/* A memory file may exist, but the guest may have written to the disks after it. */
	if (!s->domain && d->memory)
		return job_finish(
		    s->job, HV_FAILED,
		    "the VM ended before its memory was saved: take the snapshot again");
	if (!s->domain || !d->n_disks)
		return take_stopped(s, d);
	if (is_under_way(s))
		return job_lock_lacks_data() && job_lock_is_lost(s->domain)
			   ? job_finish(s->job, HV_HYPERVISOR, JOB_LOCK_LOST_TEXT)
			   : job_wait(s->job, SNAPSHOT_POLL_MS);
	xml = live_xml(s->domain, 0);
	if (!xml)
		return step_libvirt_failed(s, "reading the VM's disks");
	note_cpu(s, d, xml);
	if (file && snapshot_xml_locate(xml, file->overlay).top)
		return taken(s, d, "a daemon was restarted meanwhile");
	/* A guest that is restored frozen would have no guard. */
	if (d->memory && freeze_pending(s->job->uuid))
		return job_finish(s->job, HV_TRY_AGAIN,
				  "the guest's file systems may still be frozen: try again when "
				  "its agent answers");
	return take(s, d, xml);
}

enum job_step snapshot_take_step(struct step *s)
{
	Hv__SnapshotTask *d = snapshot_data(s);
	const struct snapshot_keeping *kind = snapshot_keeping_at(d->memory_file);
	enum job_step step = s->state ? snapshot_volumes_store_memory(s) : look_and_take(s, d);

	if (step == JOB_DONE && kind->release_memory)
		kind->release_memory(d->memory_file);
	return step;
}
