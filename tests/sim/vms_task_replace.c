/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The task "replace", a restore in place (option --backups). T3: the VM gets the new disks only when
 * they are whole, loses the old ones only afterwards, and no new folder is left over.
 *
 * T4, of a restore at once: each start of a VM on overlays has their point and its target. The old disks
 * go only when the new ones have filled, and in the end all have.
 */
#include "proto/vmfiles.pb-c.h"
#include "proto/message.h"
#include "resource/controller/task/fill.h"
#include "resource/placement/backup_host.h"
#include "tests/sim/vms_task.h"

Hv__VmFiles *sim_replace_files(struct sim *s, int k)
{
	struct prng *r = sim_stream(s, STREAM_BACKUPS);
	char *old_files[] = {"/new/vda.qcow2", "/old/vdb"};
	_cleanup_free_ char *point = hv_xasprintf("%u", (unsigned)prng_range(r, 1, 99999999));
	Hv__NewFile disk = HV__NEW_FILE__INIT, *disks = &disk;
	Hv__Replacement replacement = HV__REPLACEMENT__INIT;
	Hv__BackupSource source = HV__BACKUP_SOURCE__INIT;
	Hv__VmFiles files = HV__VM_FILES__INIT;

	source.target = "nas";
	source.uuid = vms_of(s)->uuid[k];
	source.point = point;
	replacement.xml = "not numbered yet";
	replacement.old_files = old_files;
	replacement.n_old_files = prng_range(r, 0, ARRAY_SIZE(old_files));
	disk.name = "vda.qcow2";
	files.folder = "/new";
	files.files = &disks;
	files.n_files = 1;
	files.instant = prng_chance(r, 600);
	files.backup = &source;
	files.replacement = &replacement;
	files.stop_first = prng_chance(r, 800);
	files.start = prng_chance(r, 800);
	return message_copy(&files.base);
}

static void ask(struct sim *s, struct host *h, const struct vm *vm, int k)
{
	_cleanup_message_ Hv__VmFiles *files = sim_replace_files(s, k);

	sim_task_begin(s, h, k, "replace", &files->base);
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
	r->new_point = files->instant ? (unsigned)strtoul(files->backup->point, NULL, 10) : 0;
	sim_step_set_disks(step, r->disks);
	free(files->replacement->xml);
	files->replacement->xml = hv_xstrdup(step->definition.xml);
	sim_step_set_data(step, &files->base);
	hv__vm_files__free_unpacked(files, NULL);
}

static enum hv_rc fill(struct sim_step *step, struct restored *r, bool fails)
{
	struct prng *chance = sim_stream(step->s, STREAM_BACKUPS);

	if (step->cancelled && prng_chance(chance, 800))
		return HV_CANCELLED;
	if (fails || (!vms_of(step->s)->healed && prng_chance(chance, 300)))
		return HV_IO;
	r->point = 0;
	r->filled = true;
	return HV_OK;
}

bool vms_fill_lasts(const struct sim_step *step)
{
	return (sim_step_is(step, FILL_STEP) || sim_step_is(step, "backup-restore")) &&
	       !step->cancelled && !vms_of(step->s)->healed &&
	       prng_chance(sim_stream(step->s, STREAM_BACKUPS),
			   sim_step_is(step, FILL_STEP) ? 950 : 800);
}

void vms_fill_start_sent(struct mind *m, int k)
{
	const struct vms_world *w = vms_of(m->s);
	const struct vm *vm = cluster_vm(m->c, w->uuid[k]);
	_cleanup_message_ Hv__Fill *named = backup_fill_of(vm);
	unsigned point = w->restored[k].point;

	if (point && (!named || strtoul(named->source->point, NULL, 10) != point ||
		      !cluster_backup_target(m->c, named->source->target)))
		sim_fail(m->s, "T4: %s starts without point %u", w->name[k], point);
}

static enum hv_rc run(struct sim_step *step, bool fails)
{
	struct restored *r = &vms_of(step->s)->restored[step->k];

	if (sim_step_is(step, "replace-check")) {
		expect(step, !r->folder, "an earlier restore has left its folder");
		*r = (struct restored){.point = r->point};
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
		expect(step, r->attached || r->filled, "the VM still has the old disks");
		expect(step, !r->point, "the new disks have not filled");
	} else if (sim_step_is(step, "files-undo")) {
		expect(step, !r->attached, "the VM has the new disks");
		*r = (struct restored){.point = r->point};
	} else if (sim_step_is(step, FILL_STEP)) {
		return fill(step, r, fails);
	}
	return fails ? HV_IO : HV_OK;
}

/* With --start, the next entry may make the VM one that is meant to run, and end the task as well. */
static void note_start(struct mind *m, const struct vm *vm, int k)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);

	m->wanted[k] |= (files->start || files->instant) && !task_start_called_off(vm);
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
		r->point = r->new_point;
		r->folder = false;
		w->disks[k] = r->disks;
	}
}

static const char *wrong(struct sim *s, const struct vm *vm, int k)
{
	if (vms_of(s)->restored[k].point)
		return "T4: its disks have not filled";
	return vms_of(s)->restored[k].folder ? "T3: new disks are neither attached nor deleted"
					     : NULL;
}

const struct sim_task sim_task_replace = {"", ask, run, wrong};
