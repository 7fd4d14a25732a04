/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of the task "snapshot" on simulated images, as hypervisor/snapshot/ has them. */
#include "proto/message.h"
#include "proto/snapshot.pb-c.h"
#include "tests/sim/vms_images.h"
#include "tests/sim/vms_task.h"

#include <stdio.h>
#include <string.h>

struct work {
	struct sim_step *step;
	Hv__SnapshotTask *d;
	struct vm_images *v;
	struct domain *dom;
	struct sim_image *overlay, *base; /* of the first disk */
	bool fails;
};

/* A snapshot that a revert or a live clone has left. Its content is not modelled. */
static bool is_former(const char *snapshot)
{
	return *snapshot > '9';
}

static void ask(struct sim *s, struct host *h, const struct vm *vm, int k)
{
	const struct snapshot_tree *t = &vm->snapshots;
	struct prng *r = sim_stream(s, STREAM_TASKS);
	struct vm_images *v = images_of(s, k);
	Hv__SnapshotTask d = HV__SNAPSHOT_TASK__INIT;
	uint64_t x = t->n_items ? prng_range(r, 0, 99) : 0;
	char name[16];

	if (vm->task || v->names == IMAGE_SNAPSHOTS_MAX - 1 || v->n_files > IMAGES_MAX / 2)
		return;
	snprintf(name, sizeof(name), "%u", v->names);
	v->names += x < 40;
	d.name = x < 40 ? name : t->items[prng_range(r, 0, t->n_items - 1)].name;
	d.action = x < 40   ? HV__SNAPSHOT_ACTION__SNAPSHOT_CREATE
		   : x < 65 ? HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT
		   : x < 95 ? HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE
			    : HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE_ALL;
	if (x >= 40 && x < 65 && is_former(d.name))
		d.action = HV__SNAPSHOT_ACTION__SNAPSHOT_DELETE;
	d.memory = vm->node && prng_chance(r, 500);
	sim_task_begin(s, h, k, "snapshot", &d.base);
}

static void set_state(const struct work *w, enum dom state)
{
	vms_set(w->step->s, w->step->h, w->step->k, state, HV__CAUSE__CAUSE_ADMIN);
}

static void switch_qemu(const struct work *w, unsigned disks)
{
	w->dom->disks = vms_of(w->step->s)->disks[w->step->k] = disks;
}

static bool qemu_writes_to(const struct work *w, const struct sim_image *image)
{
	return w->step->live && images_with(w->v, w->dom->disks, image) == w->dom->disks;
}

/* ---- create and revert */

static void survey(const struct work *w, Hv__SnapshotSurvey *s)
{
	for (size_t i = 0; i < s->n_files; i++) {
		Hv__SnapshotFile *file = s->files[i];
		const struct sim_image *image = image_at(w->v, file->path);

		file->state = image->exists ? HV__SNAPSHOT_FILE__STATE__PRESENT
					    : HV__SNAPSHOT_FILE__STATE__GONE;
		file->in_use = images_use(w->v, w->step->disks, image);
		for (size_t disk = 0; disk < IMAGE_DISKS; disk++)
			file->attached |= image_top(w->v, w->step->disks, disk) == image;
		for (size_t k = 0; image->exists && k < s->n_files; k++)
			if (image->backing == image_at(w->v, s->files[k]->path))
				file->backing = (uint32_t)k + 1;
	}
}

static enum hv_rc check(struct work *w)
{
	return w->fails ? HV_REFUSED : HV_OK;
}

static enum hv_rc inspect(struct work *w)
{
	if (w->fails || (w->step->live && w->dom->disks != w->step->disks))
		return HV_TRY_AGAIN;
	if (w->d->survey)
		survey(w, w->d->survey);
	for (size_t i = 0; i < IMAGE_DISKS; i++) {
		Hv__SnapshotDisk *disk = MESSAGE_NEW(snapshot_disk);

		message_set(&disk->target, i ? "vdb" : "vda");
		message_set(&disk->image, image_top(w->v, w->step->disks, i)->path);
		message_set(&disk->format, "qcow2");
		MESSAGE_APPEND(w->d, disks, disk);
	}
	return HV_OK;
}

static enum hv_rc create_overlays(struct work *w)
{
	for (size_t i = 0; i < w->v->file_disks; i++) {
		struct sim_image *overlay = image_at(w->v, w->d->disks[i]->overlay);

		overlay->exists = true;
		overlay->backing = image_at(w->v, w->d->disks[i]->image);
		if (w->fails)
			return HV_IO;
	}
	return HV_OK;
}

static unsigned on_overlays(const struct work *w)
{
	unsigned disks = 0;

	for (size_t i = 0; i < w->v->file_disks; i++)
		disks = images_with(w->v, disks, image_at(w->v, w->d->disks[i]->overlay));
	return disks;
}

static enum hv_rc prepare(struct work *w)
{
	image_at(w->v, w->d->definition_file)->exists = true;
	if (create_overlays(w) != HV_OK)
		return HV_IO;
	message_set(&w->d->definition_hash, "hash");
	sim_step_set_disks(w->step, on_overlays(w));
	return HV_OK;
}

/* A failure leaves the first snapshot behind. */
static void take_images(const struct work *w, Hv__SnapshotDisk *const *disks, size_t n)
{
	for (size_t i = w->v->file_disks; i < n && *disks[i]->overlay; i++) {
		struct sim_image *snapshot = image_at(w->v, disks[i]->overlay);

		snapshot->exists = true;
		snapshot->data = image_at(w->v, disks[i]->image)->data;
		if (w->fails)
			return;
	}
}

static enum hv_rc take(struct work *w)
{
	size_t index = images_index_of(w->d->name);
	bool mixed = w->v->file_disks && w->v->file_disks < IMAGE_DISKS;

	if (mixed && w->d->running && !w->step->live)
		return HV_FAILED;
	if (!w->v->file_disks || (mixed && !qemu_writes_to(w, w->overlay))) {
		w->v->is_taken[index] = false;
		take_images(w, w->d->disks, w->d->n_disks);
	}
	if (w->d->memory)
		image_at(w->v, w->d->memory_file)->exists = true;
	if (w->fails || (w->d->memory && !w->step->live))
		return HV_FAILED;
	if (!w->v->is_taken[index])
		memcpy(w->v->taken[index], w->v->written, sizeof(w->v->written));
	w->v->is_taken[index] = true;
	if (w->step->live)
		switch_qemu(w, on_overlays(w));
	return HV_OK;
}

static enum hv_rc branch(struct work *w)
{
	for (size_t i = 0; i < w->v->file_disks; i++) {
		const struct blocks *taken = &w->v->taken[images_index_of(w->d->name)][i];

		if (!image_reads(image_at(w->v, w->d->disks[i]->image), taken))
			sim_fail(w->step->s, "S2: %s has changed", w->d->disks[i]->image);
		image_at(w->v, w->d->disks[i]->overlay)->reverts_to = taken;
	}
	if (*w->d->former_file) {
		image_at(w->v, w->d->former_file)->exists = true;
		message_set(&w->d->former_hash, "hash");
	}
	return create_overlays(w);
}

static enum hv_rc switch_disks(struct work *w)
{
	if (w->fails)
		return HV_IO;
	sim_step_set_disks(w->step, on_overlays(w));
	return HV_OK;
}

static enum hv_rc claim(struct work *w)
{
	take_images(w, w->d->replaced, w->d->n_replaced);
	return w->fails ? HV_BUSY : HV_OK;
}

/* Half of the failures are for good. */
static enum hv_rc roll_back(struct work *w)
{
	struct prng *r = sim_stream(w->step->s, STREAM_TASKS);
	const struct blocks *taken = w->v->taken[images_index_of(w->d->name)];

	w->v->torn = w->fails || w->step->cancelled || prng_chance(r, 200);
	for (size_t i = w->v->file_disks; i < w->d->n_disks; i++) {
		struct sim_image *image = image_at(w->v, w->d->disks[i]->image);
		const struct sim_image *snapshot = image_at(w->v, w->d->disks[i]->overlay);

		if (!image_reads(snapshot, &taken[i]))
			sim_fail(w->step->s, "S2: %s has changed", snapshot->path);
		memcpy(&image->data, &snapshot->data, sizeof(image->data) / (w->v->torn ? 2 : 1));
		w->v->written[i] = image->data;
	}
	if (!w->v->torn)
		return HV_OK;
	if (prng_chance(r, 500))
		w->step->result.next = "end";
	return w->step->cancelled ? HV_CANCELLED : HV_IO;
}

/* ---- cleanup */

static enum hv_rc remove_files(struct work *w)
{
	for (size_t i = w->fails; i < w->d->n_files; i++)
		image_at(w->v, w->d->files[i])->exists = false;
	return w->fails ? HV_IO : HV_OK;
}

static enum hv_rc commit(struct work *w)
{
	unsigned disks = w->dom->disks;
	bool live = w->step->live, stops = w->fails || w->step->cancelled;

	w->d->running = live;
	if (live && images_use(w->v, disks, w->base) && !images_use(w->v, disks, w->overlay))
		return HV_OK;
	/* An unfinished merge has taken the base out of the chain, which a host refuses. */
	if (w->overlay->backing != w->base)
		return HV_CORRUPT;
	image_commit(w->overlay, stops ? IMAGE_BLOCKS / 2 : IMAGE_BLOCKS);
	if (stops)
		return w->fails ? HV_IO : HV_CANCELLED;
	w->v->mirrors = qemu_writes_to(w, w->overlay);
	for (size_t i = 0; live && i < w->v->n_files; i++)
		if (w->v->files[i].backing == w->overlay &&
		    images_use(w->v, disks, &w->v->files[i]))
			w->v->files[i].backing = w->base;
	return HV_OK;
}

static enum hv_rc rebase(struct work *w)
{
	for (size_t i = w->fails; i < w->d->n_files; i++)
		image_at(w->v, w->d->files[i])->backing = w->base;
	return w->fails ? HV_IO : HV_OK;
}

static enum hv_rc resume(struct work *w)
{
	if (w->step->live && !w->step->want_paused && !w->fails)
		set_state(w, DOM_RUNNING);
	return w->fails ? HV_HYPERVISOR : HV_OK;
}

/* A failure is reported after the pivot has happened, which is the harder case. */
static enum hv_rc pivot(struct work *w)
{
	if (w->step->live && w->v->mirrors) {
		set_state(w, DOM_PAUSED);
		image_commit(w->overlay, IMAGE_BLOCKS);
		switch_qemu(w, images_with(w->v, w->dom->disks, w->base));
		w->v->mirrors = false;
	}
	if (w->fails)
		return HV_HYPERVISOR;
	if (w->step->live ? qemu_writes_to(w, w->base) : !w->d->running)
		sim_step_set_disks(w->step, images_with(w->v, w->step->disks, w->base));
	else
		w->step->result.next = "snapshot-commit";
	return HV_OK;
}

static enum hv_rc abort_merge(struct work *w)
{
	w->v->mirrors = false;
	if (!qemu_writes_to(w, w->base))
		return resume(w);
	w->step->result.next = "snapshot-pivot";
	return HV_OK;
}

static const struct {
	const char *name;
	enum hv_rc (*run)(struct work *w);
} steps[] = {
    {"snapshot-inspect", inspect},     {"snapshot-prepare", prepare},
    {"snapshot-take", take},	       {"snapshot-branch", branch},
    {"snapshot-switch", switch_disks}, {"snapshot-remove", remove_files},
    {"snapshot-commit", commit},       {"snapshot-rebase", rebase},
    {"snapshot-pivot", pivot},	       {"snapshot-resume", resume},
    {"snapshot-abort", abort_merge},   {"snapshot-check", check},
    {"snapshot-review", inspect},      {"snapshot-claim", claim},
    {"snapshot-rollback", roll_back},
};

static enum hv_rc run(struct sim_step *step, bool fails)
{
	_cleanup_message_ Hv__SnapshotTask *d = sim_step_data(step, &hv__snapshot_task__descriptor);
	struct work w = {step, d, images_of(step->s, step->k),
			 vms_dom(step->s, step->h->id, step->k), .fails = fails};
	enum hv_rc rc = HV_BAD_INPUT;

	if (d->n_disks) {
		w.overlay = image_at(w.v, d->disks[0]->overlay);
		w.base = image_at(w.v, d->disks[0]->image);
	}
	if (sim_step_is(step, "snapshot-prepare")) /* live clones have one place in turn */
		w.v->is_taken[IMAGE_SNAPSHOTS_MAX - 1] = false;
	images_write(step->s, step->h->id, step->k);
	images_check(step->s, step->k, step->disks, step->name);
	for (size_t i = 0; i < ARRAY_SIZE(steps); i++)
		if (sim_step_is(step, steps[i].name))
			rc = steps[i].run(&w);
	images_write(step->s, step->h->id, step->k);
	if (rc == HV_OK)
		sim_step_set_data(step, &d->base);
	return rc;
}

static const char *wrong(struct sim *s, const struct vm *vm, int k)
{
	const struct snapshot_tree *t = &vm->snapshots;
	struct vm_images *v = s->options->snapshots ? images_of(s, k) : NULL;

	if (!v)
		return NULL;
	images_check(s, k, vms_devices_of(vm), "in the end");
	for (size_t i = 0; i < t->n_items; i++)
		for (size_t disk = 0; disk < IMAGE_DISKS && !is_former(t->items[i].name); disk++) {
			const char *path = snapshot_file_get(t, t->items[i].disks[disk].file)->path;

			if (!image_reads(image_at(v, path),
					 &v->taken[images_index_of(t->items[i].name)][disk]))
				return "S2: a snapshot has changed";
		}
	for (size_t i = IMAGE_DISKS; i < v->n_files; i++)
		if (v->files[i].exists && !v->files[i].before_failover &&
		    !snapshot_file_find(t, v->files[i].path))
			return "S3: a file is left that the cluster does not know";
	return NULL;
}

const struct sim_task sim_task_snapshot = {"snapshot-", ask, run, wrong};
