/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Templates, and clones of templates, snapshots and running VMs (option --clones). The clones take the
 * places above `max_vms`, which no other command names.
 *
 * C1: the files that a clone reads exist, and are a template's or hold what their snapshot held.
 */
#include "proto/message.h"
#include "proto/vmfiles.pb-c.h"
#include "tests/sim/vms_images.h"
#include "tests/sim/vms_task.h"

static void plan_files(struct sim *s, const struct vm *vm, int k, Hv__VmFiles *files)
{
	const struct snapshot_tree *t = &vm->snapshots;
	struct prng *r = sim_stream(s, STREAM_TASKS);
	const struct vm_snapshot *of =
	    t->n_items && prng_chance(r, 500) ? &t->items[prng_range(r, 0, t->n_items - 1)] : NULL;

	if (of && *of->name > '9') /* its content is not modelled */
		of = NULL;
	files->thin = vm->is_template;
	files->live = !of && !vm->is_template;
	message_set(&files->snapshot, of ? of->name : "");
	message_set(&files->source_sum, vm->uuid); /* tells the step whose images these are */
	for (size_t i = 0; i < IMAGE_DISKS; i++) {
		MESSAGE_APPEND(files, files, MESSAGE_NEW(new_file));
		message_set(&files->files[i]->source,
			    of ? snapshot_file_get(t, of->disks[i].file)->path
			       : image_top(images_of(s, k), vms_devices_of(vm), i)->path);
	}
}

static void ask_clone(struct sim *s, struct host *h, const struct vm *vm, int k)
{
	struct vms_world *w = vms_of(s);
	int place = (int)prng_range(sim_stream(s, STREAM_TASKS), w->max_vms, VMS - 1);
	_cleanup_message_ Hv__VmFiles *files = MESSAGE_NEW(vm_files);
	_cleanup_free_ char *host = hv_xasprintf("host%u", h->id);
	Hv__Command cmd = HV__COMMAND__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;
	Hv__VmAdd add = HV__VM_ADD__INIT;

	plan_files(s, vm, k, files);
	add.name = task.name = w->name[place];
	add.uuid = w->uuid[place];
	add.xml = "<domain/>";
	add.storage = vms_storage_of(place, &add.n_storage);
	add.mem_mib = w->mem_mib[place];
	add.vcpus = 1;
	task.kind = "clone";
	task.create = &add;
	task.new_uuid = true;
	task.other = w->name[k];
	task.node = host;
	task.data = message_pack(&files->base);
	cmd.body_case = HV__COMMAND__BODY_VM_TASK;
	cmd.vm_task = &task;
	admin_ask(s, h, &cmd, 0);
	free(task.data.data);
}

static void ask(struct sim *s, struct host *h, const struct vm *vm, int k)
{
	Hv__VmTemplate d = HV__VM_TEMPLATE__INIT;

	d.undo = vm->is_template;
	d.on_ceph = k % 2;
	if (prng_chance(sim_stream(s, STREAM_TASKS),
			vm->state == VM_STOPPED && !vm->is_template ? 800 : 150))
		sim_task_begin(s, h, k, "template", &d.base);
	else if (vms_of(s)->max_vms < VMS && images_of(s, k)->n_files < IMAGES_MAX / 2)
		ask_clone(s, h, vm, k);
}

static void check_sources(const struct sim_step *step)
{
	_cleanup_message_ Hv__VmFiles *files = sim_step_data(step, &hv__vm_files__descriptor);
	struct vm_images *v = images_of(step->s, vms_find(step->s, files->source_sum));

	sim_trace(step->s, "a %s clone reads its sources",
		  files->thin	? "thin"
		  : files->live ? "live"
				: "snapshot's");
	for (size_t i = 0; i < IMAGE_DISKS; i++)
		if (!image_reads(image_at(v, files->files[i]->source),
				 files->thin ? &v->written[i]
					     : &v->taken[images_index_of(files->snapshot)][i]))
			sim_fail(step->s, "C1: %s reads other data in %s than it should",
				 vms_of(step->s)->name[step->k], files->files[i]->source);
}

static enum hv_rc run(struct sim_step *step, bool fails)
{
	if (sim_step_is(step, "files-make"))
		check_sources(step);
	return fails ? HV_IO : HV_OK;
}

const struct sim_task sim_task_clone = {.ask = ask, .step = run};
