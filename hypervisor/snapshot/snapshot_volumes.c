/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/snapshot/snapshot_volumes.h"

#include "base/clock.h"
#include "hypervisor/definition/rbd_disk.h"
#include "hypervisor/job/job_program.h"
#include "proto/rbd_source.h"

#define PAUSE_US (8 * HV_US_PER_S) /* below FREEZE_DEADLINE_S */
/* A call that the lock's holder carries out has no time limit of its own. */
#define CALL_US (2 * HV_US_PER_S * RBD_CALL_S)

const Hv__SnapshotDisk *snapshot_first_disk(const Hv__SnapshotTask *d, bool on_ceph)
{
	for (size_t i = 0; i < d->n_disks; i++)
		if (!d->disks[i]->left_out && rbd_in_pool(d->disks[i]->image) == on_ceph)
			return d->disks[i];
	return NULL;
}

/* Snapshots are reached through the storage, and QEMU goes by the disk's own monitors. */
static bool are_in_storages(struct step *s, const Hv__SnapshotTask *d)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(s->xml);

	for (size_t i = 0; i < d->n_disks; i++) {
		const char *image = d->disks[i]->left_out ? NULL : rbd_image_at(d->disks[i]->image);
		_cleanup_free_ char *why =
		    image ? rbd_outside_storage(rbd_disk_read(device_find_source(doc, image)))
			  : NULL;

		if (why) {
			job_finish(s->job, HV_REFUSED, "image %s must be in a storage for this: %s",
				   image, why);
			return false;
		}
	}
	return true;
}

bool snapshot_rbd_probe(struct step *s, const Hv__SnapshotTask *d)
{
	const char *probed = "";

	for (size_t i = 0; i < d->n_disks; i++) {
		const char *image = d->disks[i]->image;

		if (d->disks[i]->left_out || !rbd_in_pool(image) ||
		    strncmp(probed, image, strcspn(image, "/") + 1) == 0)
			continue;
		if (!rbd_call_probe(s->job, image, 0))
			return false;
		probed = image;
	}
	return !*probed || are_in_storages(s, d);
}

bool snapshot_rbd_take(struct step *s, const Hv__SnapshotTask *d)
{
	_cleanup_free_ struct program **calls = hv_xcalloc(d->n_disks + 1, sizeof(void *));
	uint64_t until_us = mono_us() + (s->domain ? PAUSE_US : CALL_US);
	size_t count = 0;
	bool ok = true;

	for (size_t i = 0; i < d->n_disks; i++)
		if (rbd_in_pool(d->disks[i]->image))
			calls[count++] =
			    rbd_call_start(s->job, "resnapshot", d->disks[i]->overlay, -1);
	/* A call that is killed early may leave the image's lock behind. */
	for (size_t i = 0; i < count; i++) {
		ok &= rbd_call_wait(s->job, calls[i], until_us);
		program_free(calls[i]);
	}
	return ok;
}

/* ---- one call after the other */

struct series {
	size_t at;
	struct program *call;
};

/* NULL: the job has failed, or this item needs no call. */
typedef struct program *start_fn(struct job *j, const Hv__SnapshotTask *d, size_t i);

static void series_free(void *state)
{
	program_free(((struct series *)state)->call);
	free(state);
}

static enum job_step run_series(struct step *s, start_fn *start, size_t count, uint64_t stall_us,
				const char *doing)
{
	struct series *r = s->state ? s->state : hv_xcalloc(1, sizeof(*r));

	s->state = r;
	s->release = series_free;
	for (; r->at < count && s->job->rc == HV_OK; r->at++) {
		if (!r->call)
			r->call = start(s->job, snapshot_data(s), r->at);
		if (!r->call)
			continue;
		if (!program_poll(r->call, s->job, doing)) {
			uint64_t progress_us = program_progress_us(r->call);

			s->job->permille = (uint32_t)((r->at * 1000 + s->job->permille) / count);
			return mono_us() - progress_us < stall_us
				   ? JOB_WAIT
				   : job_finish(s->job, HV_IO, RBD_SILENT_TEXT);
		}
		if (s->job->rc == HV_IO)
			job_finish(s->job, rbd_program_rc(r->call), "%s",
				   rbd_program_error(r->call));
		program_free(steal_ptr(r->call));
	}
	return JOB_DONE;
}

static struct program *start_on(struct job *j, const char *verb, const char *name)
{
	return rbd_in_pool(name) ? rbd_call_start(j, verb, name, -1) : NULL;
}

static struct program *start_store(struct job *j, const Hv__SnapshotTask *d, size_t i)
{
	return rbd_memory_store(j, d->memory_file);
}

enum job_step snapshot_rbd_store_memory(struct step *s)
{
	return run_series(s, start_store, 1, UINT64_MAX, "writing the memory to Ceph");
}

/* Two items for each file: a definition has its firmware state beside it. */
static struct program *start_remove(struct job *j, const Hv__SnapshotTask *d, size_t i)
{
	const char *file = d->files[i / 2];
	_cleanup_free_ char *object = hv_xasprintf("%s%s", file, i % 2 ? "" : FIRMWARE_SUFFIX);

	if (!rbd_in_pool(file))
		return NULL;
	if (strchr(file, '@'))
		return i % 2 ? start_on(j, "unsnapshot", file) : NULL;
	if (rbd_is_memory(file))
		return i % 2 ? rbd_memory_delete(j, file) : NULL;
	return start_on(j, "remove-object", object);
}

enum job_step snapshot_rbd_remove(struct step *s)
{
	return run_series(s, start_remove, 2 * snapshot_data(s)->n_files, CALL_US,
			  "deleting in Ceph");
}

/* ---- revert */

static bool is_detached(const Hv__SnapshotTask *d, const char *image)
{
	for (size_t i = 0; i < d->n_replaced; i++)
		if (strcmp(d->replaced[i]->image, image) == 0)
			return false;
	return true;
}

bool snapshot_rbd_check_detached(struct step *s, const Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < d->n_disks; i++) {
		const char *image = d->disks[i]->image;
		_cleanup_program_ struct program *p = NULL;

		if (!rbd_in_pool(image) || !is_detached(d, image))
			continue;
		p = rbd_call_start(s->job, "unsaved", image, -1);
		if (!rbd_call_wait(s->job, p, mono_us() + CALL_US))
			return false;
		if (!*program_output(p))
			continue;
		job_finish(s->job, HV_REFUSED,
			   "the revert would overwrite the detached image %s, which has changed "
			   "since its last snapshot: attach it again with 'hvcluster disk attach', "
			   "and take a snapshot if you need its data",
			   rbd_image_at(image));
		return false;
	}
	return true;
}

static struct program *start_claim(struct job *j, const Hv__SnapshotTask *d, size_t i)
{
	return i < d->n_disks ? start_on(j, "check-unused", d->disks[i]->image)
			      : start_on(j, "resnapshot", d->replaced[i - d->n_disks]->overlay);
}

/* The last step whose failure leaves the disks as they were. It also keeps the former state. */
enum job_step snapshot_claim_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);

	return run_series(s, start_claim, d->n_disks + d->n_replaced, CALL_US, "waiting for Ceph");
}

static struct program *start_rollback(struct job *j, const Hv__SnapshotTask *d, size_t i)
{
	return start_on(j, "rollback", d->disks[i]->overlay);
}

/* The cluster repeats the step while Ceph hangs or is full, and if rbd-volume was killed. */
enum job_step snapshot_rollback_step(struct step *s)
{
	enum job_step step = run_series(s, start_rollback, snapshot_data(s)->n_disks, UINT64_MAX,
					"rolling the disks back");
	enum hv_rc rc = s->job->rc;

	if (rc != HV_OK && rc != HV_TIMEOUT && rc != HV_FAILED)
		step_set_next(s, "end");
	return step;
}
