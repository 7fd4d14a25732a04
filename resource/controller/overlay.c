/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/overlay.h"

#include "resource/controller/admin.h"
#include "resource/controller/vm_machine.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"

#include <stdio.h>
#include <string.h>

enum verdict { IGNORED, USED, DOUBTFUL };

/* ---- one overlay */

/* Is the overlay another VM's disk, or below one? */
static bool is_of_others(const Hv__OpResult *res, const Hv__Overlay *o)
{
	for (size_t depth = 0; o && depth <= res->n_overlays; depth++) {
		const Hv__Overlay *above = NULL;

		if (*o->used_by)
			return true;
		for (size_t i = 0; i < res->n_overlays && !above; i++)
			if (strcmp(res->overlays[i]->lies_on, o->path) == 0)
				above = res->overlays[i];
		o = above;
	}
	return false;
}

static bool is_covered(const Hv__OpResult *res, const Hv__Overlay *o)
{
	for (size_t i = 0; i < res->n_overlays; i++)
		if (strcmp(res->overlays[i]->lies_on, o->path) == 0)
			return true;
	return false;
}

/* Was the disk written long after the overlay? That was merged into it, or is a clone of it. */
static bool is_left(const Hv__Overlay *o)
{
	return !o->base_is_device && o->base_written_us > o->written_us + OVERLAY_LEFT_US;
}

static bool has_rival(const Hv__OpResult *res, const Hv__Overlay *o)
{
	for (size_t i = 0; i < res->n_overlays; i++) {
		const Hv__Overlay *other = res->overlays[i];

		if (other != o && strcmp(other->lies_on, o->lies_on) == 0 && other->has_data &&
		    !is_left(other))
			return true;
	}
	return false;
}

static enum verdict judge(const Hv__OpResult *res, const Hv__Overlay *o, const char **ret_why)
{
	if (is_of_others(res, o) || is_left(o))
		return IGNORED;
	*ret_why = "another overlay lies on it";
	if (is_covered(res, o))
		return DOUBTFUL;
	if (!o->has_data)
		return IGNORED;
	*ret_why = "its base is a device, which does not tell when it was written";
	if (o->base_is_device)
		return DOUBTFUL;
	*ret_why = "its base was written after it";
	if (o->base_written_us > o->written_us)
		return DOUBTFUL;
	*ret_why = "it was made long before its base was written for the last time";
	if (o->created_us && o->base_written_us > o->created_us + OVERLAY_LEFT_US)
		return DOUBTFUL;
	*ret_why = "its base has other overlays, too";
	return has_rival(res, o) ? DOUBTFUL : USED;
}

static enum verdict judge_restored(const Hv__OpResult *res, const Hv__Overlay *o,
				   const char **ret_why)
{
	*ret_why = "the backup that the VM was restored from does not know it";
	return !is_of_others(res, o) && (o->has_data || is_covered(res, o)) ? DOUBTFUL : IGNORED;
}

static bool lies_on_disk(const Hv__OpResult *res, const Hv__Overlay *o)
{
	for (size_t i = 0; i < res->n_overlays; i++)
		if (strcmp(res->overlays[i]->path, o->lies_on) == 0)
			return false;
	return true;
}

/* ---- what becomes of the VM */

static void hold(struct cluster *c, struct vm *vm, const char *text)
{
	overlays_forget(vm);
	vm->find_overlays = true;
	if (vm->state == VM_PENDING)
		vm_give_up(c, vm, WHY(OVERLAY_HELD, .subject = vm->name, .text = text));
}

static void choose(struct vm *vm, const char *path)
{
	vm->overlays = hv_xrealloc(vm->overlays, vm->n_overlays + 1, sizeof(char *));
	vm->overlays[vm->n_overlays++] = hv_xstrdup(path);
}

void overlay_found(struct cluster *c, struct vm *vm, const Hv__OpResult *res)
{
	hv_node_id node = vm->node;

	overlays_forget(vm);
	vm_absent(c, vm, why_same(&vm->reason));
	if (!res->n_overlays) {
		hold(c, vm, res->text);
		return;
	}
	for (size_t i = 0; i < res->n_overlays; i++) {
		const Hv__Overlay *o = res->overlays[i];
		const char *why = "";
		enum verdict v = IGNORED;

		/* A merged overlay that could not be removed yet. */
		if (!vm->restored && snapshot_file_find(&vm->snapshots, o->path))
			continue;
		if (lies_on_disk(res, o))
			v = vm->restored ? judge_restored(res, o, &why) : judge(res, o, &why);
		if (v == DOUBTFUL) {
			_cleanup_free_ char *text = hv_xasprintf("%s lies on its disk %s, and %s",
								 o->path, o->lies_on, why);

			hold(c, vm, text);
			return;
		}
		if (v == USED)
			choose(vm, o->path);
	}
	vm->find_overlays = false;
	if (vm->state == VM_PENDING)
		vm->prefer = node;
	for (size_t i = 0; i < vm->n_overlays; i++)
		journal_why(c, SEV_WARNING, "vm", vm->name, "devices", "overlay",
			    WHY(OVERLAY_USED, .text = vm->overlays[i]));
}

/* ---- vm overlay */

struct answer admin_vm_overlay(struct cluster *c, const char *actor, const Hv__VmOverlay *cmd)
{
	struct vm *vm = vm_find_name(c, cmd->name);
	char hint[128];

	if (!vm)
		return answer_no_vm(cmd->name);
	snprintf(hint, sizeof(hint), "hvcluster vm show %s", vm->name);
	if (vm->node || (!vm->find_overlays && !vm->n_overlays))
		return answer_no(HV_REFUSED, hint, "the disks of VM '%s' are known", vm->name);
	overlays_forget(vm);
	for (size_t i = 0; i < cmd->n_files; i++)
		choose(vm, cmd->files[i]);
	vm->find_overlays = false;
	vm_forget_failures(c, vm);
	journal_why(c, SEV_NOTICE, "vm", vm->name, "devices", cmd->n_files ? "overlay" : "as known",
		    WHY(ADMIN, .subject = actor));
	return answer_ok(0);
}
