/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * swap.h - `trash restore --swap`: the task "replace" with an entry of the trash in place of a restore point. PURE.
 *
 *   check, stop, take, keep, switch, install, end, drop (for each old file), start
 *
 * *take* gives the entry's files their names. *keep* prepares the entry for the present state, with its firmware
 * state and a snapshot of each volume that is to be overwritten. Up to the switch a failure or a cancel puts the
 * files back. After it no step is given up: *install* writes the firmware state and those volumes.
 *
 * A replaced state brings its own snapshots, and the present ones go with the present state. A reverted state,
 * or a disk, joins the present snapshots.
 */
#ifndef HV_RESOURCE_CONTROLLER_TASK_SWAP_H
#define HV_RESOURCE_CONTROLLER_TASK_SWAP_H

#include "resource/controller/task/trash.h"

#define SWAP_KEEP "trash-keep"
#define SWAP_INSTALL "trash-install"

static inline bool files_swap(const Hv__VmFiles *files)
{
	return files->from_trash.len && files->replacement;
}

static inline bool swap_exchanges_snapshots(const Hv__TrashReturn *back)
{
	return strcmp(back->kind, TRASH_REPLACED) == 0;
}

/*
 * The VM's snapshots after the swap, in a zeroed *ret. `lower` (may be NULL) gets the layers that only the
 * replaced files need, as `old_files`. Returns why they do not fit the entry, on the heap; or NULL.
 */
char *swap_tree(const struct vm *vm, const Hv__VmFiles *files, struct snapshot_tree *ret,
		Hv__Replacement *lower);
/* What only a swap is refused for. */
struct answer swap_admit(const struct cluster *c, const struct vm *vm, const Hv__VmTask *cmd,
			 const Hv__VmFiles *files);
/* The VM has its new definition, and gets the snapshots that belong to it. */
void swap_switched(struct cluster *c, struct vm *vm, const Hv__VmFiles *files);

#endif
