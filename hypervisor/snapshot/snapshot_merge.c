/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The snapshot steps that merge an overlay into its base: commit, separate, pivot, resume, abort.
 *
 * A commit only copies data that the overlay hides, so it may be interrupted and repeated.
 */
#include "hypervisor/backup/bitmap_layers.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/snapshot/merge_apparmor.h"
#include "hypervisor/snapshot/merge_flush.h"
#include "hypervisor/snapshot/snapshot_step.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/task/files.h"
#include "hypervisor/vm_files/move_layers.h"
#include "hypervisor/xml/live_xml.h"
#include "proto/message.h"
#include "storage/qemu_img.h"

#include <stdio.h>
#include <string.h>

#define COMMIT_TRIES 2 /* a restart of libvirtd may cost one */
#define NEXT_STEP "'hvcluster vm snapshot merge %s' continues the merge"

struct merge_state {
	struct program *measuring, *program;
	unsigned tries;
};

/* The merge as libvirt has it now. All false for a VM that does not run. */
struct merge {
	const Hv__SnapshotDisk *disk;
	struct chain_place overlay, base;
	bool committing;
	virDomainBlockJobInfo job;
};

static void release(void *state)
{
	program_free(((struct merge_state *)state)->measuring);
	program_free(((struct merge_state *)state)->program);
	free(state);
}

static struct merge_state *state_of(struct step *s)
{
	if (!s->state) {
		s->state = hv_xcalloc(1, sizeof(struct merge_state));
		s->release = release;
	}
	return s->state;
}

static bool locate(struct step *s, struct merge *m)
{
	_cleanup_free_ char *xml = live_xml(s->domain, 0);

	if (!xml)
		return false;
	m->overlay = snapshot_xml_locate(xml, m->disk->overlay);
	m->base = snapshot_xml_locate(xml, m->disk->image);
	return true;
}

/* The chain is read again after the block job, because the job's end changes it. */
static bool ask_libvirt(struct step *s, struct merge *m)
{
	int jobs;

	if (!locate(s, m))
		return false;
	if (!m->base.found)
		return true;
	jobs = virDomainGetBlockJobInfo(s->domain, m->base.target, &m->job, 0);
	m->committing = jobs > 0 && (m->job.type == VIR_DOMAIN_BLOCK_JOB_TYPE_COMMIT ||
				     m->job.type == VIR_DOMAIN_BLOCK_JOB_TYPE_ACTIVE_COMMIT);
	return jobs >= 0 && locate(s, m);
}

/* False: the job has failed. */
static bool look(struct step *s, struct merge *ret)
{
	const Hv__SnapshotTask *d = snapshot_data(s);

	*ret = (struct merge){.disk = d->n_disks ? d->disks[0] : NULL};
	if (!ret->disk)
		job_finish(s->job, HV_PROTOCOL, "the merge names no disk");
	else if (s->domain && !ask_libvirt(s, ret))
		step_libvirt_failed(s, "reading the VM's disks");
	else
		return true;
	return false;
}

static enum job_step go_to(struct step *s, const char *step)
{
	step_set_next(s, step);
	return step_done(s);
}

/* ---- commit */

/* The task has checked the room when it began, but guests have written since. */
static bool has_room(struct step *s, const struct merge *m, enum job_step *ret)
{
	Hv__SnapshotFile base = HV__SNAPSHOT_FILE__INIT, overlay = HV__SNAPSHOT_FILE__INIT;
	Hv__SnapshotCleanup merge = HV__SNAPSHOT_CLEANUP__INIT;
	Hv__SnapshotFile *files[] = {&overlay, &base};
	Hv__SnapshotCleanup *cleanup[] = {&merge};
	Hv__SnapshotSurvey survey = HV__SNAPSHOT_SURVEY__INIT;
	_cleanup_message_ Hv__SnapshotSurvey *reply = NULL;

	overlay.path = m->disk->overlay;
	overlay.format = (char *)"qcow2";
	base.path = m->disk->image;
	base.format = m->disk->format;
	merge.merge = true;
	merge.backing = 1;
	survey.files = files;
	survey.n_files = ARRAY_SIZE(files);
	survey.cleanup = cleanup;
	survey.n_cleanup = ARRAY_SIZE(cleanup);
	reply = snapshot_ask(s, &state_of(s)->measuring, &survey, ret);
	return reply;
}

static enum job_step commit_offline(struct step *s, const struct merge *m)
{
	struct merge_state *state = state_of(s);
	_cleanup_free_ char *why = NULL;

	if (!state->program) {
		struct disk_image image;
		enum hv_rc rc = qemu_img_info(m->disk->overlay, "qcow2", &image, &why);

		if (rc != HV_OK)
			return job_finish(s->job, rc, "%s", why);
		/* qemu-img writes to the file that the header names. */
		if (strcmp(image.backing, m->disk->image) != 0)
			return job_finish(
			    s->job, HV_CORRUPT,
			    "%s was changed outside the cluster: its backing file must be %s",
			    m->disk->overlay, m->disk->image);
		file_call(FILE_UNCACHE, m->disk->image, NULL);
		state->program = qemu_img_commit(m->disk->overlay);
	}
	if (!program_poll(state->program, s->job, "merging"))
		return JOB_WAIT;
	if (s->job->rc == HV_OK && strcmp(m->disk->format, "qcow2") == 0)
		bitmaps_hand_on(m->disk->overlay, m->disk->image);
	return s->job->rc == HV_OK ? snapshot_done(s) : JOB_DONE;
}

/* The base gets the data, and the file above the overlay a new header. False: the job has failed. */
static bool prepare_writes(struct step *s, const struct merge *m, const char *xml)
{
	_cleanup_doc_ xmlDocPtr live = tree_read(xml);
	struct coming_writes base = {.path = m->disk->image, .format = m->disk->format};
	struct coming_writes above = {.path = "", .format = "qcow2"};

	base.from = device_find(live, m->overlay.target);
	while (base.from && strcmp(device_source(base.from), m->disk->overlay) != 0) {
		above.path = device_source(base.from);
		base.from = tree_child(base.from, "backingStore");
	}
	return host_prepare_writes(s->job, &base) && host_prepare_writes(s->job, &above);
}

static enum job_step begin_commit(struct step *s, const struct merge *m)
{
	_cleanup_free_ char *xml = live_xml(s->domain, 0);
	_cleanup_free_ char *base = guest_path_of(m->disk->image);
	_cleanup_free_ char *overlay = guest_path_of(m->disk->overlay);
	int err;

	if (!xml)
		return step_libvirt_failed(s, "reading the VM's disks");
	if (!prepare_writes(s, m, xml))
		return JOB_DONE;
	err = merge_apparmor_prepare("", s->job->uuid, xml, m->disk->overlay);
	if (err)
		return job_finish(
		    s->job, HV_IO,
		    "the VM's profile in /etc/apparmor.d/libvirt cannot be changed: %s; " NEXT_STEP,
		    strerror(err), s->job->name);
	if (virDomainBlockCommit(s->domain, m->overlay.target, base, overlay, 0,
				 m->overlay.top ? VIR_DOMAIN_BLOCK_COMMIT_ACTIVE : 0) != 0)
		return step_libvirt_failed(s, "beginning the merge");
	return job_wait(s->job, SNAPSHOT_POLL_MS);
}

static enum job_step commit_live(struct step *s, const struct merge *m)
{
	const char *target = m->overlay.target;

	if (m->committing && m->overlay.top && m->overlay.ready)
		return snapshot_done(s);
	if (m->committing) {
		/* A libvirtd that died while it began the job cannot pivot. */
		if (m->overlay.top && !m->overlay.mirrored)
			virDomainBlockJobAbort(s->domain, target, 0);
		if (!s->task->want_paused)
			host_resume_grown(s->domain);
		job_remainder(s->job, m->job.end - m->job.cur);
		s->job->permille = m->job.end ? (uint32_t)(m->job.cur * 1000 / m->job.end) : 0;
		snprintf(s->job->progress, sizeof(s->job->progress), "merging %s", target);
		return job_wait(s->job, 2 * SNAPSHOT_POLL_MS);
	}
	if (state_of(s)->tries++ >= COMMIT_TRIES)
		return job_finish(
		    s->job, HV_IO,
		    "QEMU could not merge into %s: check the storage's free space; " NEXT_STEP,
		    m->disk->image, s->job->name);
	job_next_phase(s->job);
	return begin_commit(s, m);
}

/* False: the job has failed. */
static bool take_back(struct step *s)
{
	_cleanup_free_ char *why = merge_take_back(snapshot_data(s));

	if (why)
		job_finish(s->job, HV_IO, "%s; " NEXT_STEP, why, s->job->name);
	return !why;
}

enum job_step snapshot_commit_step(struct step *s)
{
	enum job_step instead;
	struct merge m;

	if (!look(s, &m))
		return JOB_DONE;
	snapshot_data(s)->running = s->domain != NULL;
	if (!s->domain && !state_of(s)->measuring && !take_back(s))
		return JOB_DONE;
	/* Merged already, or the overlay of a failed snapshot was never used. */
	if (m.base.found && !m.overlay.found) {
		bool merged = m.base.top ? snapshot_confirm_use(s, m.disk->overlay, false)
					 : merge_confirm_flush(s, m.disk, m.base.target);

		if (merged)
			bitmaps_note_merge(s->domain, m.disk->overlay, m.disk->image);
		return merged ? snapshot_done(s) : JOB_DONE;
	}
	if (step_cancelled(s))
		return job_finish(s->job, HV_CANCELLED, "cancelled; " NEXT_STEP, s->job->name);
	if (!m.committing && !has_room(s, &m, &instead))
		return instead;
	return m.overlay.found ? commit_live(s, &m) : commit_offline(s, &m);
}

/* ---- separate */

enum job_step snapshot_separate_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);
	struct merge_state *state = state_of(s);
	_cleanup_free_ char *part = NULL;

	if (!d->n_disks)
		return job_finish(s->job, HV_PROTOCOL, "the step names no disk");
	if (!state->program)
		state->program = vm_files_start("separate", &d->disks[0]->base);
	if (!program_poll(state->program, s->job, "copying a detached disk"))
		return JOB_WAIT;
	if (s->job->rc == HV_OK)
		return step_done(s);
	part = hv_xasprintf("%s" LAYER_PART_SUFFIX, d->disks[0]->overlay);
	file_call_delete(part, s->job, DELETE_SCRATCH);
	return JOB_DONE;
}

/* ---- pivot, resume, abort */

/* A guest must not be resumed on the base while its definition names the overlay. */
static bool confirm_no_pivot(struct step *s, const struct merge *m)
{
	return !m->overlay.top || snapshot_confirm_use(s, m->disk->overlay, true);
}

enum job_step snapshot_pivot_step(struct step *s)
{
	struct merge m;

	if (!look(s, &m))
		return JOB_DONE;
	if (m.base.top)
		bitmaps_note_merge(s->domain, m.disk->overlay, m.disk->image);
	if (s->domain ? m.base.top : !snapshot_data(s)->running)
		return snapshot_done_with(s, snapshot_xml_on_base(s->xml, m.disk));
	if (!m.committing && !confirm_no_pivot(s, &m))
		return JOB_DONE;
	if (!m.committing && state_of(s)->tries)
		return job_finish(s->job, HV_IO, "QEMU could not switch to %s; " NEXT_STEP,
				  m.disk->image, s->job->name);
	if (!m.committing) {
		snapshot_unpause(s);
		return go_to(s, "snapshot-commit");
	}
	if (!m.overlay.ready) /* an earlier pivot is under way */
		return job_wait(s->job, SNAPSHOT_POLL_MS);
	/* The guest was resumed from outside. The brain must hear so, or it would leave it paused. */
	if (s->task->want_paused && s->job->observed == HV__OBSERVED__OBSERVED_RUNNING)
		return go_to(s, "snapshot-commit");
	if (virDomainSuspend(s->domain) != 0)
		return step_libvirt_failed(s, "pausing the VM");
	state_of(s)->tries++;
	if (virDomainBlockJobAbort(s->domain, m.overlay.target, VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT) !=
	    0)
		return step_libvirt_failed(s, "switching to the merged disk");
	return job_wait(s->job, 1);
}

enum job_step snapshot_resume_step(struct step *s)
{
	return snapshot_unpause(s) ? step_done(s) : step_libvirt_failed(s, "resuming the VM");
}

enum job_step snapshot_abort_step(struct step *s)
{
	struct merge m;

	if (!look(s, &m))
		return JOB_DONE;
	if (m.committing) {
		virDomainBlockJobAbort(s->domain, m.base.target, 0);
		return job_wait(s->job, SNAPSHOT_POLL_MS);
	}
	/* The job may have ended before the abort. A failure would only repeat this step. */
	if (m.base.found && !m.base.top && !m.overlay.found)
		merge_secure(s, m.disk, m.base.target);
	else if (!s->domain)
		free(merge_take_back(snapshot_data(s)));
	/* The pivot has happened after all: the guest stays paused until the definition follows. */
	if (m.base.top)
		return snapshot_confirm_use(s, m.disk->overlay, false) ? go_to(s, "snapshot-pivot")
								       : JOB_DONE;
	return confirm_no_pivot(s, &m) ? snapshot_resume_step(s) : JOB_DONE;
}
