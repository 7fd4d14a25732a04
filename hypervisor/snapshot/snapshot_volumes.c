/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/snapshot/snapshot_volumes.h"

#include "base/clock.h"
#include "hypervisor/definition/disk_volume.h"
#include "hypervisor/job/job_program.h"
#include "hypervisor/snapshot/snapshot_keeping.h"
#include "proto/volume_name.h"

#define PAUSE_US (8 * HV_US_PER_S) /* below FREEZE_DEADLINE_S */

const Hv__SnapshotDisk *snapshot_first_disk(const Hv__SnapshotTask *d, bool by_storage)
{
	for (size_t i = 0; i < d->n_disks; i++)
		if (!d->disks[i]->left_out &&
		    storage_at_has(d->disks[i]->image, CAN_SNAPSHOT) == by_storage)
			return d->disks[i];
	return NULL;
}

/* Snapshots are reached through the storage, and QEMU goes by the disk's own monitors. */
static bool are_in_storages(struct step *s, const Hv__SnapshotTask *d)
{
	_cleanup_doc_ xmlDocPtr doc = tree_read(s->xml);

	for (size_t i = 0; i < d->n_disks; i++) {
		const char *name = d->disks[i]->image, *image = volume_name_bare(name);
		_cleanup_free_ char *why = NULL;

		if (!d->disks[i]->left_out && storage_at_has(name, CAN_SNAPSHOT))
			why = host_calls_at(name)->outside_storage(
			    disk_way(device_find_source(doc, image)));
		if (why) {
			job_finish(s->job, HV_REFUSED, "image %s must be in a storage for this: %s",
				   image, why);
			return false;
		}
	}
	return true;
}

bool snapshot_volumes_probe(struct step *s, const Hv__SnapshotTask *d)
{
	const char *probed = "";

	for (size_t i = 0; i < d->n_disks; i++) {
		const char *image = d->disks[i]->image;

		if (d->disks[i]->left_out || !storage_at_has(image, CAN_SNAPSHOT) ||
		    strncmp(probed, image, strcspn(image, "/") + 1) == 0)
			continue;
		if (!host_calls_at(image)->check_writable(s->job, image, 0))
			return false;
		probed = image;
	}
	return !*probed || are_in_storages(s, d);
}

bool snapshot_volumes_take(struct step *s, const Hv__SnapshotTask *d)
{
	_cleanup_free_ struct program **calls = hv_xcalloc(d->n_disks + 1, sizeof(void *));
	uint64_t began_us = mono_us();
	bool ok = true;

	for (size_t i = 0; i < d->n_disks; i++)
		if (storage_at_has(d->disks[i]->image, CAN_SNAPSHOT))
			calls[i] = host_calls_at(d->disks[i]->image)
				       ->start(s->job, VOLUME_SNAPSHOT, d->disks[i]->overlay, -1);
	/* A call that is killed early may leave the image's lock behind. */
	for (size_t i = 0; i < d->n_disks; i++) {
		const char *image = d->disks[i]->image;
		uint64_t wait_us;

		if (!storage_at_has(image, CAN_SNAPSHOT))
			continue;
		wait_us = s->domain ? PAUSE_US : host_calls_at(image)->patience_us;
		ok &= volume_call_wait(s->job, image, calls[i], began_us + wait_us);
		program_free(calls[i]);
	}
	return ok;
}

/* ---- one call after the other */

struct call {
	struct program *program; /* NULL: the job has failed, or this item needs no call */
	enum storage_kind kind;
};

struct series {
	size_t at;
	struct call call;
};

typedef struct call start_fn(struct job *j, const Hv__SnapshotTask *d, size_t i);

static void series_free(void *state)
{
	program_free(((struct series *)state)->call.program);
	free(state);
}

/* The storage's title completes `doing`. Unless the calls are `long_calls`, one that stalls fails. */
static enum job_step run_series(struct step *s, start_fn *start, size_t count, bool long_calls,
				const char *doing)
{
	struct series *r = s->state ? s->state : hv_xcalloc(1, sizeof(*r));

	s->state = r;
	s->release = series_free;
	for (; r->at < count && s->job->rc == HV_OK; r->at++) {
		_cleanup_free_ char *text = NULL;
		const struct call_verbs *calls;
		struct program *p;

		if (!r->call.program)
			r->call = start(s->job, snapshot_data(s), r->at);
		p = r->call.program;
		if (!p)
			continue;
		calls = host_calls_of(r->call.kind);
		text = hv_xasprintf("%s %s", doing, storage_kind_title(r->call.kind));
		if (!program_poll(p, s->job, text)) {
			uint64_t progress_us = program_progress_us(p);

			s->job->permille = (uint32_t)((r->at * 1000 + s->job->permille) / count);
			return long_calls || mono_us() - progress_us < calls->patience_us
				   ? JOB_WAIT
				   : job_finish(s->job, HV_IO, "%s", calls->silent_text);
		}
		if (s->job->rc == HV_IO)
			job_finish(s->job, calls->rc(p), "%s", calls->error(p));
		program_free(steal_ptr(r->call.program));
	}
	return JOB_DONE;
}

static struct call call_on(const char *name, struct program *program)
{
	return (struct call){program, storage_kind_at(name)};
}

static struct call start_on(struct job *j, enum volume_call call, const char *name)
{
	return call_on(
	    name, storage_at_has(name, CAN_SNAPSHOT) ? volume_call_start(j, call, name, -1) : NULL);
}

static struct call start_store(struct job *j, const Hv__SnapshotTask *d, size_t i)
{
	return call_on(d->memory_file, staging_store(j, d->memory_file));
}

enum job_step snapshot_volumes_store_memory(struct step *s)
{
	return run_series(s, start_store, 1, true, "writing the memory to");
}

/* Two items for each file: a definition has its firmware state beside it. */
static struct call start_remove(struct job *j, const Hv__SnapshotTask *d, size_t i)
{
	const char *file = d->files[i / 2];
	const struct snapshot_keeping *kind = snapshot_keeping_at(file);

	return call_on(file, kind->start_remove ? kind->start_remove(j, file, i % 2 == 0) : NULL);
}

enum job_step snapshot_volumes_remove(struct step *s)
{
	return run_series(s, start_remove, 2 * snapshot_data(s)->n_files, false, "deleting in");
}

/* ---- revert */

static bool is_detached(const Hv__SnapshotTask *d, const char *image)
{
	for (size_t i = 0; i < d->n_replaced; i++)
		if (strcmp(d->replaced[i]->image, image) == 0)
			return false;
	return true;
}

bool snapshot_volumes_check_detached(struct step *s, const Hv__SnapshotTask *d)
{
	for (size_t i = 0; i < d->n_disks; i++) {
		const char *image = d->disks[i]->image;
		_cleanup_program_ struct program *p = NULL;

		if (!storage_at_has(image, CAN_SNAPSHOT) || !is_detached(d, image))
			continue;
		p = volume_call_start(s->job, VOLUME_UNSAVED, image, -1);
		if (!volume_call_wait(s->job, image, p,
				      mono_us() + host_calls_at(image)->patience_us))
			return false;
		if (!*program_output(p))
			continue;
		job_finish(s->job, HV_REFUSED,
			   "the revert would overwrite the detached image %s, which has changed "
			   "since its last snapshot: attach it again with 'hvcluster disk attach', "
			   "and take a snapshot if you need its data",
			   volume_name_bare(image));
		return false;
	}
	return true;
}

static struct call start_claim(struct job *j, const Hv__SnapshotTask *d, size_t i)
{
	return i < d->n_disks ? start_on(j, VOLUME_CHECK_UNUSED, d->disks[i]->image)
			      : start_on(j, VOLUME_SNAPSHOT, d->replaced[i - d->n_disks]->overlay);
}

/* The last step whose failure leaves the disks as they were. It also keeps the former state. */
enum job_step snapshot_claim_step(struct step *s)
{
	const Hv__SnapshotTask *d = snapshot_data(s);

	return run_series(s, start_claim, d->n_disks + d->n_replaced, false, "waiting for");
}

static struct call start_rollback(struct job *j, const Hv__SnapshotTask *d, size_t i)
{
	return start_on(j, VOLUME_ROLLBACK, d->disks[i]->overlay);
}

/* The cluster repeats the step while the storage hangs or is full, and if the call was killed. */
enum job_step snapshot_rollback_step(struct step *s)
{
	enum job_step step = run_series(s, start_rollback, snapshot_data(s)->n_disks, true,
					"rolling the disks back in");
	enum hv_rc rc = s->job->rc;

	if (rc != HV_OK && rc != HV_TIMEOUT && rc != HV_FAILED)
		step_set_next(s, "end");
	return step;
}
