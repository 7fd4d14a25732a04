/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The task "move". T5: the guest runs on the copy only when the definition names it, no volume is
 * deleted that the VM needs, and none is left over.
 */
#include "proto/message.h"
#include "proto/moved_volume.h"
#include "resource/controller/task/move_layers.h"
#include "tests/sim/vms_images.h"
#include "tests/sim/vms_task.h"

#include <stdio.h>

static void ask_with_layers(struct sim *s, struct host *h, const struct vm *vm, int k)
{
	_cleanup_message_ Hv__DiskMove *move = MESSAGE_NEW(disk_move);
	uint32_t token = (uint32_t)prng_range(sim_stream(s, STREAM_TASKS), 0, INT32_MAX);

	message_set(&move->place, "/vms");
	for (size_t disk = 0; disk < IMAGE_DISKS; disk++) {
		Hv__MovedVolume *v = MESSAGE_NEW(moved_volume);

		MESSAGE_APPEND(move, volumes, v);
		message_set(&v->device, disk ? "vdb" : "vda");
		message_set(&v->from, image_top(images_of(s, k), vms_devices_of(vm), disk)->path);
		v->to = hv_xasprintf("/vms/%s-%x", v->device, token);
		v->from_shared = move->shared = true;
		move_layers_plan(vm, v, token);
		if (!v->n_layers) /* this host's state is behind */
			return;
	}
	sim_task_begin(s, h, k, "move", &move->base);
}

/* A name that the cluster uses too early or too long leads to no file, which S2 and S3 find. */
static void rename_layers(struct sim_step *step, const Hv__MovedVolume *v)
{
	struct vm_images *images = images_of(step->s, step->k);

	for (struct sim_image *m = images->files; m < images->files + images->n_files; m++) {
		uint32_t place = moved_layer_place(v, m->path);

		if (place && sim_step_is(step, "move-copy"))
			snprintf(m->copy, sizeof(m->copy), "%s", v->layers[place - 1]->to);
		if (place == v->n_layers && sim_step_is(step, "move-drop"))
			memcpy(m->path, m->copy, sizeof(m->path));
		if (place && sim_step_is(step, "move-undo"))
			*m->copy = '\0';
	}
}

/* On shared storage: no other host would delete a local file. */
static void ask(struct sim *s, struct host *h, const struct vm *vm, int k)
{
	Hv__MovedVolume volume = HV__MOVED_VOLUME__INIT, *volumes[] = {&volume, &volume};
	Hv__DiskMove move = HV__DISK_MOVE__INIT;

	if (s->options->snapshots) {
		ask_with_layers(s, h, vm, k);
		return;
	}
	volume.device = "vda";
	volume.from = "/old/vda";
	volume.to = "/new/vda";
	volume.from_shared = move.shared = true;
	move.place = "/new";
	move.asks_hosts = k % 2;
	move.volumes = volumes;
	move.n_volumes = prng_range(sim_stream(s, STREAM_TASKS), 1, ARRAY_SIZE(volumes));
	sim_task_begin(s, h, k, "move", &move.base);
}

static void expect(struct sim_step *step, bool holds, const char *otherwise)
{
	if (!holds)
		sim_fail(step->s, "T5: step %s of %s, although %s", step->name,
			 vms_of(step->s)->name[step->k], otherwise);
}

static enum hv_rc offer(struct sim_step *step, Hv__DiskMove *move, const struct domain *dom)
{
	move->volumes[move->at]->switched = true;
	sim_step_set_data(step, &move->base);
	sim_step_set_disks(step, step->live ? dom->disks : step->disks);
	return HV_OK;
}

/* A failure comes before the pivot or after it. */
static enum hv_rc pivot(struct sim_step *step, Hv__DiskMove *move, struct domain *dom, bool fails)
{
	if (dom->mirror == MIRROR_READY) {
		if (step->want_paused && dom->state == DOM_RUNNING) {
			step->result.next = "move-copy";
			return HV_OK;
		}
		vms_set(step->s, step->h, step->k, DOM_PAUSED, HV__CAUSE__CAUSE_ADMIN);
		if (!fails || prng_chance(sim_stream(step->s, STREAM_TASKS), 500))
			dom->mirror = MIRROR_PIVOTED;
	}
	return fails || !dom->mirror ? HV_HYPERVISOR : offer(step, move, dom);
}

static enum hv_rc resume(struct sim_step *step, struct domain *dom, bool fails)
{
	dom->mirror = MIRROR_NONE;
	if (dom->state == DOM_PAUSED && !step->want_paused && !fails)
		vms_set(step->s, step->h, step->k, DOM_RUNNING, HV__CAUSE__CAUSE_ADMIN);
	return fails ? HV_HYPERVISOR : HV_OK;
}

static enum hv_rc run(struct sim_step *step, bool fails)
{
	_cleanup_message_ Hv__DiskMove *move = sim_step_data(step, &hv__disk_move__descriptor);
	struct domain *dom = vms_dom(step->s, step->h->id, step->k);
	bool *spare = &vms_of(step->s)->spare_volume[step->k];
	bool needs_switch = sim_step_is(step, "move-resume") || sim_step_is(step, "move-drop");

	expect(step, move->volumes[move->at]->switched == needs_switch,
	       "the definition names the other volume");
	expect(step,
	       needs_switch || dom->mirror != MIRROR_PIVOTED || dom->state != DOM_RUNNING ||
		   dom->stray,
	       "the guest has run on the copy");
	if (move->volumes[move->at]->n_layers) {
		rename_layers(step, move->volumes[move->at]);
		fails &= !sim_step_is(step, "move-drop"); /* the rest would stay */
	}
	if (sim_step_is(step, "move-check")) {
		expect(step, !*spare, "an earlier move has left a volume");
	} else if (sim_step_is(step, "move-copy")) {
		*spare = true;
		if (step->live)
			dom->mirror = fails ? MIRROR_NONE : MIRROR_READY;
		if (step->cancelled)
			return HV_CANCELLED;
		if (!step->live && !fails)
			return offer(step, move, dom);
	} else if (sim_step_is(step, "move-switch")) {
		return pivot(step, move, dom, fails);
	} else if (sim_step_is(step, "move-abort") && dom->mirror == MIRROR_PIVOTED) {
		step->result.next = fails ? "" : "move-switch";
	} else if (sim_step_is(step, "move-abort") || sim_step_is(step, "move-resume")) {
		return resume(step, dom, fails);
	} else if (sim_step_is(step, "move-drop") || sim_step_is(step, "move-undo")) {
		expect(step, needs_switch || !dom->mirror, "QEMU has the copy open");
		*spare = false;
	}
	return fails ? HV_IO : HV_OK;
}

static const char *wrong(struct sim *s, const struct vm *vm, int k)
{
	return vms_of(s)->spare_volume[k] ? "T5: a move has left a volume" : NULL;
}

const struct sim_task sim_task_move = {"move-", ask, run, wrong};
