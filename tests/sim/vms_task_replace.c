/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The task "replace", a restore in place (option --backups). T3: the VM gets the new disks only when
 * they are whole, loses the old ones only afterwards, and no new folder is left over.
 */
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/task/task_kind.h"
#include "tests/sim/vms_task.h"

static void ask(struct sim *s, struct host *h, const struct vm *vm, int k)
{
	struct prng *r = sim_stream(s, STREAM_BACKUPS);
	char *old_files[] = {"/old/vda", "/old/vdb"};
	Hv__Replacement replacement = HV__REPLACEMENT__INIT;
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;

	source.target = "nas";
	source.uuid = vm->uuid;
	source.point = "0123abcd";
	replacement.xml = "not numbered yet";
	replacement.old_files = old_files;
	replacement.n_old_files = prng_range(r, 0, ARRAY_SIZE(old_files));
	files.backup = &source;
	files.replacement = &replacement;
	files.stop_first = prng_chance(r, 800);
	files.start = prng_chance(r, 800);
	sim_task_begin(s, h, k, "replace", &files.base);
}

static void expect(struct sim_step *step, bool holds, const char *otherwise)
{
	if (!holds)
		sim_fail(step->s, "T3: step %s of %s, although %s", step->name,
			 vms_of(step->s)->name[step->k], otherwise);
}

/* Numbers of disks rise (vms_devices.c), so the new ones get theirs only now. */
static void offer(struct sim_step *step, struct restored *r)
{
	Hv__VmFiles *files = sim_step_data(step, &hv__vm_files__descriptor);

	r->disks = r->disks ? r->disks : ++vms_of(step->s)->disks_made;
	sim_step_set_disks(step, r->disks);
	free(files->replacement->xml);
	files->replacement->xml = hv_xstrdup(step->definition.xml);
	sim_step_set_data(step, &files->base);
	hv__vm_files__free_unpacked(files, NULL);
}

static enum hv_rc run(struct sim_step *step, bool fails)
{
	struct restored *r = &vms_of(step->s)->restored[step->k];

	if (sim_step_is(step, "replace-check")) {
		expect(step, !r->folder, "an earlier restore has left its folder");
		*r = (struct restored){0};
	} else if (sim_step_is(step, "files-begin") || sim_step_is(step, "backup-restore")) {
		expect(step, !r->attached, "the VM has the new disks");
		r->folder = true;
		r->whole = !fails && !step->cancelled && sim_step_is(step, "backup-restore");
		fails |= step->cancelled;
	} else if (sim_step_is(step, "replace-switch")) {
		expect(step, r->whole && !step->live,
		       "the VM runs, or the new disks are not whole");
		if (!fails)
			offer(step, r);
	} else if (sim_step_is(step, "files-drop")) {
		expect(step, r->attached, "the VM still has the old disks");
	} else if (sim_step_is(step, "files-undo")) {
		expect(step, !r->attached, "the VM has the new disks");
		*r = (struct restored){0};
	}
	return fails ? HV_IO : HV_OK;
}

/* With --start, the next entry may make the VM one that is meant to run, and end the task as well. */
static void note_start(struct mind *m, const struct vm *vm, int k)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);

	m->wanted[k] |= files->start;
}

void vms_replace_look(struct mind *m)
{
	struct vms_world *w = vms_of(m->s);

	for (int k = 0; w->backups && k < (int)w->max_vms; k++) {
		struct restored *r = &w->restored[k];
		const struct vm *vm = cluster_vm(m->c, w->uuid[k]);

		if (vm && vm->task && (task_at(vm, "replace-switch") || task_at(vm, "files-drop")))
			note_start(m, vm, k);
		if (!vm || !r->disks || r->attached || vms_devices_of(vm) != r->disks)
			continue;
		r->attached = true;
		r->folder = false;
		w->disks[k] = r->disks;
	}
}

static const char *wrong(struct sim *s, const struct vm *vm, int k)
{
	return vms_of(s)->restored[k].folder ? "T3: new disks are neither attached nor deleted"
					     : NULL;
}

const struct sim_task sim_task_replace = {"", ask, run, wrong};
