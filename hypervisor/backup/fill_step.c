/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The step "backup-fill": copies into each overlay what only the point has, one disk after the other.
 * QEMU does that for a running VM, and goes on without hypervisord; qemu-img does it for a stopped one.
 */
#include "hypervisor/backup/fill.h"

#include "base/clock.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/running/disk_flush.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/room_watch.h"
#include "hypervisor/task/step.h"
#include "hypervisor/xml/live_xml.h"
#include "hypervisor/xml/tree.h"
#include "storage/qemu_img.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define POLL_MS 500
#define SERVER_POLL_MS 50
#define SERVER_STARTS 3
/* After the server's restart the first request only makes QEMU connect again, and fails. */
#define TRIES 4
#define DISK_ERRORS_MAX 64
#define RECOVERED_US (5 * HV_US_PER_S) /* a new copy skips what is there, which proves nothing */
#define DAMAGED_OR_FULL "the restore point is damaged, or the VM's storage fails or is full"

struct filling {
	Hv__VmFiles *files;
	Hv__Fill *fill;
	struct program *server; /* while it starts */
	unsigned server_starts, pulls, resumes;
	size_t disk;
	struct room_watch room;
	uint64_t began_us; /* of the present copy, as far as this step has seen it */
	/* Of a stopped VM: */
	struct program *program;
	bool copies; /* else `program` names the point as the base */
	bool buffered, recovered;
};

static void release(void *state)
{
	program_free(((struct filling *)state)->server);
	program_free(((struct filling *)state)->program);
	room_watch_done(&((struct filling *)state)->room);
	free(state);
}

static void tell_progress(struct step *s, const struct filling *f, uint64_t permille)
{
	s->job->permille = (uint32_t)((f->disk * 1000 + permille) / f->fill->n_disks);
	snprintf(s->job->progress, sizeof(s->job->progress), "filling disk %s%s",
		 f->fill->disks[f->disk], s->domain ? "" : " of the stopped VM");
}

/* The cluster shows the latest failure until the step ends well, so it has to end once. */
static bool has_recovered(const struct step *s, const struct filling *f)
{
	return f->fill->failed_at && s->job->permille > f->fill->failed_at &&
	       mono_us() - f->began_us > RECOVERED_US;
}

static enum job_step go_on_afresh(struct step *s, struct filling *f)
{
	f->fill->failed_at = 0;
	step_set_data(s, &f->files->base);
	step_set_next(s, FILL_STEP_NAME);
	return step_done(s);
}

static enum job_step finish(struct step *s, const struct filling *f)
{
	_cleanup_free_ char *socket = fill_socket(s->job->name, f->fill->source);
	_cleanup_free_ char *mark = hv_xasprintf("%s/" FILL_MARK, f->fill->folder);

	if (!file_call_delete(mark, NULL, DELETE_NO_DATA))
		return job_finish(s->job, HV_IO, "cannot delete %s: %s", mark, strerror(errno));
	unlink(socket);
	return step_done(s);
}

/* False: *ret is what the job does instead. */
static bool has_server(struct step *s, struct filling *f, enum job_step *ret)
{
	_cleanup_program_ struct program *ended = NULL;

	if (!f->server && fill_server_answers(s->job, f->fill))
		return true;
	if (!f->server && f->server_starts++ == SERVER_STARTS) {
		*ret = job_finish(s->job, HV_IO, "target '%s' fails again and again: check it",
				  s->task->backup_target->name);
		return false;
	}
	if (!f->server)
		f->server = fill_server_start(s->job, f->files);
	if (!program_wait(f->server, 0)) {
		*ret = job_wait(s->job, SERVER_POLL_MS);
		return false;
	}
	ended = steal_ptr(f->server);
	f->pulls = f->resumes = 0;
	if (program_error(ended))
		*ret = job_finish(s->job, HV_IO, "%s", program_error(ended));
	return !program_error(ended);
}

static enum job_step wait_for_room(struct step *s, const char *lack)
{
	return job_finish(s->job, HV_IO, "the fill waits, because %s", lack);
}

/* The step is repeated, and each try would write until the watch has looked. False: the job has failed. */
static bool may_begin(struct step *s, const struct filling *f)
{
	const char *folder = fill_folder(f->fill, f->disk);
	struct space space;
	_cleanup_free_ char *lack =
	    room_measure(folder, &space) ? room_lack(folder, space, 0, ROOM_SCRATCH) : NULL;

	if (lack)
		wait_for_room(s, lack);
	return !lack;
}

/* ---- a running VM */

/* A guest that has run out of space is resumed by the cluster, when there is room again. */
static bool waits_for_point(const struct step *s, const Hv__Fill *fill)
{
	virDomainDiskError errors[DISK_ERRORS_MAX];
	bool waits = false;

	if (!conn_is_paused_by_disk(s->domain))
		return false;
	for (int i = virDomainGetDiskErrors(s->domain, errors, DISK_ERRORS_MAX, 0); i-- > 0;) {
		for (size_t k = 0; k < fill->n_disks; k++)
			waits |= errors[i].error == VIR_DOMAIN_DISK_ERROR_UNSPEC &&
				 strcmp(errors[i].disk, fill->disks[k]) == 0;
		free(errors[i].disk);
	}
	return waits;
}

/* After a failure with the same server, the guest would only meet the same damage again. */
static bool resume_guest(struct step *s, struct filling *f)
{
	bool may_help = !f->fill->failed_at || f->server_starts || f->disk == f->fill->n_disks;

	if (!may_help || f->resumes == TRIES || !waits_for_point(s, f->fill))
		return false;
	f->resumes++;
	virDomainResume(s->domain);
	return true;
}

/* QEMU has let go of the point by now, so only a new start can fetch the lost data again. */
static bool flush(struct step *s, xmlNodePtr disk)
{
	_cleanup_free_ char *node =
	    hv_xasprintf("libvirt-%s-format", tree_get(disk, "source", "index"));
	enum hv_rc rc = disk_flush(s->domain, disk, node, false);

	if (rc == HV_IO)
		job_finish(s->job, rc,
			   "the storage has not kept the data of disk %s, and may be full: stop "
			   "the VM now, make room, and start it again",
			   device_key(disk));
	else if (rc != HV_OK)
		step_libvirt_failed(s, "flushing the filled disk");
	return rc == HV_OK;
}

static enum job_step pull(struct step *s, struct filling *f)
{
	const char *disk = f->fill->disks[f->disk];
	virDomainBlockJobInfo job;
	int jobs = virDomainGetBlockJobInfo(s->domain, disk, &job, 0);

	if (jobs < 0)
		return step_libvirt_failed(s, "asking for the progress");
	if (jobs && room_watch_poll(&f->room, fill_folder(f->fill, f->disk), ROOM_SCRATCH)) {
		virDomainBlockJobAbort(s->domain, disk, VIR_DOMAIN_BLOCK_JOB_ABORT_ASYNC);
		return wait_for_room(s, f->room.lack);
	}
	if (jobs) {
		job_remainder(s->job, job.end - job.cur);
		tell_progress(s, f, job.end ? job.cur * 1000 / job.end : 0);
		return has_recovered(s, f) ? go_on_afresh(s, f) : job_wait(s->job, POLL_MS);
	}
	if (!may_begin(s, f))
		return JOB_DONE;
	if (f->pulls++ == TRIES)
		return job_finish(s->job, HV_IO, "QEMU cannot fill disk %s: " DAMAGED_OR_FULL,
				  disk);
	f->began_us = mono_us();
	job_next_phase(s->job);
	/* The former job may have ended since the look at the disks. */
	if (virDomainBlockPull(s->domain, disk, 0, 0) != 0 && f->pulls == TRIES)
		return step_libvirt_failed(s, "beginning to fill");
	return job_wait(s->job, POLL_MS);
}

static enum job_step fill_live(struct step *s, struct filling *f)
{
	_cleanup_free_ char *xml = live_xml(s->domain, 0);
	_cleanup_doc_ xmlDocPtr doc = tree_read(xml);
	enum job_step instead = JOB_DONE;

	if (!doc)
		return step_libvirt_failed(s, "reading the VM's disks");
	for (; f->disk < f->fill->n_disks; f->disk++, f->pulls = 0) {
		xmlNodePtr disk = device_find(doc, f->fill->disks[f->disk]);

		if (!disk)
			return job_finish(s->job, HV_NOT_FOUND,
					  "disk %s was detached: stop the VM, and start it again",
					  f->fill->disks[f->disk]);
		if (tree_child(tree_child(disk, "backingStore"), "source"))
			break;
		if (!flush(s, disk))
			return JOB_DONE;
	}
	if (f->disk < f->fill->n_disks && !has_server(s, f, &instead))
		return instead;
	if (resume_guest(s, f))
		return job_wait(s->job, POLL_MS);
	return f->disk < f->fill->n_disks ? pull(s, f) : finish(s, f);
}

/* ---- a stopped VM */

/* qemu-img drops the base before its last flush, so a full storage has to show in the writes. */
static struct program *start_qemu_img(const struct step *s, const struct filling *f)
{
	const char *disk = f->fill->disks[f->disk];
	_cleanup_free_ char *path = fill_path(f->fill, f->disk);
	_cleanup_free_ char *base = fill_base(s->job->name, f->fill->source, disk);

	file_call(FILE_UNCACHE, path, NULL);
	if (!f->copies)
		return qemu_img_rebase(path, base, "raw", true);
	return qemu_img_fill(path, f->buffered ? "writeback" : "none");
}

static enum job_step program_ended(struct step *s, struct filling *f)
{
	_cleanup_program_ struct program *p = steal_ptr(f->program);
	const char *error = program_error(p);

	if (*f->room.lack)
		return wait_for_room(s, f->room.lack);
	if (f->recovered)
		return go_on_afresh(s, f);
	if (error && f->copies && !f->buffered && strstr(error, "O_DIRECT"))
		f->buffered = true;
	else if (error && !step_cancelled(s))
		return job_finish(s->job, HV_IO, "cannot fill disk %s: %s", f->fill->disks[f->disk],
				  error);
	if (!error) {
		f->disk += f->copies;
		f->copies = !f->copies;
	}
	return job_wait(s->job, 1);
}

/* The step ends only after qemu-img, because the VM may start next. */
static enum job_step fill_stopped(struct step *s, struct filling *f)
{
	enum job_step instead = JOB_DONE;

	if (!f->program && f->disk == f->fill->n_disks)
		return finish(s, f);
	if (!f->program && !has_server(s, f, &instead))
		return instead;
	if (!f->program) {
		if (f->copies && !may_begin(s, f))
			return JOB_DONE;
		f->program = start_qemu_img(s, f);
		f->began_us = mono_us();
	}
	if (program_wait(f->program, SERVER_POLL_MS))
		return program_ended(s, f);
	program_follow(f->program, s->job);
	tell_progress(s, f, program_permille(f->program));
	f->recovered |= has_recovered(s, f);
	if (f->recovered || step_cancelled(s) ||
	    (f->copies && room_watch_poll(&f->room, fill_folder(f->fill, f->disk), ROOM_SCRATCH)))
		program_kill(f->program);
	return job_wait(s->job, f->recovered || step_cancelled(s) ? 1 : POLL_MS);
}

enum job_step backup_fill_step(struct step *s)
{
	Hv__VmFiles *files = step_data(s, &hv__vm_files__descriptor);
	struct filling *f = s->state;
	enum job_step result;

	if (!f && !fill_is_valid(s->job, files))
		return JOB_DONE;
	if (!f) {
		s->state = f = hv_xcalloc(1, sizeof(*f));
		*f = (struct filling){.files = files, .fill = files->fill, .began_us = mono_us()};
		s->release = release;
		if (fill_is_over(f->fill))
			return finish(s, f);
	}
	if (step_cancelled(s) && !f->program)
		return job_finish(s->job, HV_CANCELLED, "cancelled");
	result = s->domain ? fill_live(s, f) : fill_stopped(s, f);
	if (s->job->rc != HV_OK && s->job->permille >= f->fill->failed_at) {
		f->fill->failed_at = s->job->permille + 1;
		step_set_data(s, &files->base);
	}
	return result;
}
