/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/vm/overlay.h"

#include "base/text.h"
#include "resource/controller/admin.h"
#include "resource/controller/vm/vm_machine.h"
#include "resource/placement/storage.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/overlay_list.h"

#include <stdio.h>
#include <string.h>

#define ADVICE_ROOM 200 /* for the rest of the reason's sentence in an answer */

enum verdict { IGNORED, USED, DOUBTFUL };

/* ---- one overlay, before GATE_NEWEST_CHAIN */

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
	if (overlay_is_of_others(res, o) || is_left(o))
		return IGNORED;
	*ret_why = "another overlay lies on it";
	if (is_covered(res, o))
		return DOUBTFUL;
	if (!o->has_data)
		return IGNORED;
	*ret_why = overlay_time_doubt(o, o->written_us);
	if (*ret_why)
		return DOUBTFUL;
	*ret_why = OVERLAY_HAS_RIVALS;
	return has_rival(res, o) ? DOUBTFUL : USED;
}

static enum verdict judge_restored(const Hv__OpResult *res, const Hv__Overlay *o,
				   const char **ret_why)
{
	*ret_why = OVERLAY_UNKNOWN_TO_BACKUP;
	return !overlay_is_of_others(res, o) && (o->has_data || is_covered(res, o)) ? DOUBTFUL
										    : IGNORED;
}

static bool lies_on_disk(const Hv__OpResult *res, const Hv__Overlay *o)
{
	for (size_t i = 0; i < res->n_overlays; i++)
		if (strcmp(res->overlays[i]->path, o->lies_on) == 0)
			return false;
	return true;
}

/* ---- what becomes of the VM */

/* `unlisted`: the search has ended without a list, and would do so again. */
static void hold(struct cluster *c, struct vm *vm, const char *text, bool unlisted)
{
	overlays_forget(vm);
	vm->find_overlays = true;
	if (vm->state == VM_PENDING)
		vm_give_up(
		    c, vm,
		    WHY(OVERLAY_HELD, .subject = vm->name, .text = text, .number = unlisted));
}

static void choose(struct vm *vm, const char *path)
{
	vm->overlays = hv_xrealloc(vm->overlays, vm->n_overlays + 1, sizeof(char *));
	vm->overlays[vm->n_overlays++] = hv_xstrdup(path);
}

static char *doubt_text(const char *overlay, const char *disk, const char *why)
{
	return hv_xasprintf("%s lies on its disk %s, and %s", overlay, disk, why);
}

/* Before GATE_NEWEST_CHAIN. Returns the first doubt, or NULL. */
static char *choose_single(struct vm *vm, const Hv__OpResult *res)
{
	overlays_forget(vm);
	for (size_t i = 0; i < res->n_overlays; i++) {
		const Hv__Overlay *o = res->overlays[i];
		const char *why = "";
		enum verdict v = IGNORED;

		/* A merged overlay that could not be removed yet. */
		if (!vm->restored && snapshot_file_find(&vm->snapshots, o->path))
			continue;
		if (lies_on_disk(res, o))
			v = vm->restored ? judge_restored(res, o, &why) : judge(res, o, &why);
		if (v == DOUBTFUL)
			return doubt_text(o->path, o->lies_on, why);
		if (v == USED)
			choose(vm, o->path);
	}
	return NULL;
}

/* True for one overlay of each disk. */
static bool is_first_on_disk(const Hv__OpResult *res, size_t nth)
{
	for (size_t i = 0; i < nth; i++)
		if (strcmp(res->overlays[i]->lies_on, res->overlays[nth]->lies_on) == 0)
			return false;
	return lies_on_disk(res, res->overlays[nth]);
}

/* Has an administrator named the disk itself, or an overlay on it? */
static bool is_decided(const struct vm *vm, const Hv__OpResult *res, const char *disk)
{
	for (size_t i = 0; i < vm->n_overlays; i++) {
		const char *below = overlay_disk_of(res, vm->overlays[i]);

		if (strcmp(below ? below : vm->overlays[i], disk) == 0)
			return true;
	}
	return false;
}

/* Adds the files of all disks to the first doubt, if they fit. */
static char *advice_text(const struct vm *vm, const char *doubt)
{
	_cleanup_buffer_ struct buffer files = {0};
	char *text;

	for (size_t i = 0; i < vm->n_overlays; i++)
		buffer_join(&files, " ", "%s", vm->overlays[i]);
	if (vm->n_overlays == 1)
		return hv_xstrdup(doubt);
	text = hv_xasprintf("%s. FILE is one for each disk: %s", doubt, files.data);
	if (strlen(text) <= HV_TEXT_MAX - ADVICE_ROOM)
		return text;
	free(text);
	return hv_xasprintf(
	    "%zu disks have overlays, and 'latest' as FILE takes the newest of each; %s",
	    vm->n_overlays, doubt);
}

/* Adds a file for each disk that the administrator has not decided. Returns the doubt, or NULL. */
static char *choose_chains(struct vm *vm, const Hv__OpResult *res)
{
	bool latest =
	    vm->overlays_named && texts_have(vm->overlays, vm->n_overlays, OVERLAY_LATEST);
	_cleanup_free_ char *doubt = NULL;

	if (latest || !vm->overlays_named)
		overlays_forget(vm);
	for (size_t i = 0; i < res->n_overlays; i++) {
		const char *disk = res->overlays[i]->lies_on;
		struct overlay_chain chain;

		if (!is_first_on_disk(res, i) || is_decided(vm, res, disk))
			continue;
		chain = overlay_chain_of(vm, res, disk);
		if (chain.top && vm->n_overlays == HV_MAX_OVERLAYS)
			return hv_xstrdup("too many files were named");
		if (chain.top)
			choose(vm, chain.top);
		if (chain.doubt && !latest && !doubt)
			doubt = doubt_text(chain.top, disk, chain.doubt);
	}
	return doubt ? advice_text(vm, doubt) : NULL;
}

void overlay_found(struct cluster *c, struct vm *vm, const Hv__OpResult *res)
{
	bool chains = gate_open(c, GATE_NEWEST_CHAIN);
	_cleanup_free_ char *doubt = NULL;
	hv_node_id node = vm->node;

	vm_absent(c, vm, why_same(&vm->reason));
	/* Without a search the host has refused a chosen file. */
	if (!res->n_overlays || (chains && !vm->find_overlays)) {
		hold(c, vm, res->text, chains && vm->find_overlays);
		return;
	}
	doubt = (chains ? choose_chains : choose_single)(vm, res);
	if (doubt) {
		hold(c, vm, doubt, false);
		return;
	}
	vm->find_overlays = false;
	if (vm->state == VM_PENDING)
		vm->prefer = node;
	for (size_t i = 0; i < vm->n_overlays; i++)
		if (overlay_disk_of(res, vm->overlays[i]) || !chains)
			journal_why(c, SEV_WARNING, "vm", vm->name, "devices", "overlay",
				    WHY(OVERLAY_USED, .text = vm->overlays[i]));
}

/* ---- vm overlay */

/* The files may leave out a disk that has overlays, too. The comparison of snapshots asks by itself. */
static bool searches_again(const struct cluster *c, const struct vm *vm, const Hv__VmOverlay *cmd)
{
	bool unlisted = vm->reason.code == REASON_OVERLAY_HELD && vm->reason.number;

	if (!gate_open(c, GATE_NEWEST_CHAIN) || !cmd->n_files || vm->compare_snapshots)
		return false;
	return !unlisted || texts_have(cmd->files, cmd->n_files, OVERLAY_LATEST);
}

struct answer admin_vm_overlay(struct cluster *c, const char *actor, const Hv__VmOverlay *cmd)
{
	struct vm *vm = vm_find_name(c, cmd->name);
	char hint[128];

	if (!vm)
		return answer_no_vm(cmd->name);
	snprintf(hint, sizeof(hint), "hvcluster vm show %s", vm->name);
	if (vm->node || (!vm->find_overlays && !vm->n_overlays))
		return answer_no(HV_REFUSED, hint, "the disks of VM " SUBJECT " are known",
				 vm->name);
	overlays_forget(vm);
	for (size_t i = 0; i < cmd->n_files; i++)
		choose(vm, cmd->files[i]);
	vm->find_overlays = searches_again(c, vm, cmd);
	vm->overlays_named = vm->find_overlays;
	vm_forget_failures(c, vm);
	journal_why(c, SEV_NOTICE, "vm", vm->name, "devices", cmd->n_files ? "overlay" : "as known",
		    WHY(ADMIN, .subject = actor));
	return answer_ok(0);
}
